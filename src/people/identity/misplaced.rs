//! Finds employee ids that stand in the wrong rows, as after a column has slipped or was sorted alone.
//!
//! An id is misplaced if the rest of its row is plainly another listed person, or if its holder is plainly another row.
//! It would give its holder a colleague's phone, so the next key decides instead.

use std::cell::LazyCell;
use std::collections::{BTreeMap, BTreeSet};

use super::comparison::{HANDFUL, Person, Rows, WithoutRow};
use super::description::{Description, Resemblances};

/// Removes the misplaced ids, and returns the positions of their rows.
///
/// Rows that otherwise repeat one listed person are compared with that person's id, which tells them from a predecessor.
pub fn remove_misplaced_ids(people: &[Person], rows: &mut [Rows]) -> BTreeSet<usize> {
    let misplaced = find(people, rows);
    let listed = people.iter().enumerate().filter(|(_, person)| person.without_row != WithoutRow::CannotWait);
    let similar = LazyCell::new(|| Resemblances::new(listed.map(|(at, person)| (at, person.description.clone()))));
    for at in &misplaced {
        let now = &mut rows[*at].description;
        now.employee_id = None;
        let similar = similar.find(now).into_iter().map(|person| &people[person].description);
        if let [before] = Vec::from_iter(similar.filter(|before| before.is_repeated_by(now)))[..] {
            now.employee_id.clone_from(&before.employee_id);
        }
    }
    misplaced
}

fn find(people: &[Person], rows: &[Rows]) -> BTreeSet<usize> {
    let mut by_id = BTreeMap::new();
    for (at, rows) in rows.iter().enumerate() {
        by_id.extend(rows.description.employee_id.as_ref().map(|id| (id, at)));
    }
    // Each holder of an id with the rows that state it, and apart from them the pairs in which the other keys agree.
    let mut doubtful = Vec::new();
    let mut confirmed = BTreeMap::new();
    for (person_index, Person { description, .. }) in people.iter().enumerate() {
        let Some(&at) = description.employee_id.as_ref().and_then(|id| by_id.get(id)) else { continue };
        if description.is_contradicted_by(&rows[at].description) {
            doubtful.push((person_index, at));
        } else {
            confirmed.insert(person_index, at);
        }
    }
    let mut misplaced = BTreeSet::new();
    if doubtful.is_empty() {
        return misplaced;
    }

    let confirmed_rows = BTreeSet::from_iter(confirmed.values());
    let similar_people = Resemblances::new(people.iter().map(|person| person.description.clone()).enumerate());
    let similar_rows = Resemblances::new(rows.iter().map(|rows| rows.description.clone()).enumerate());
    for &(person_index, at) in &doubtful {
        let (before, now) = (&people[person_index].description, &rows[at].description);
        // The holder may have moved to the desk and the address of a namesake who has left.
        let others = if before.shares_name(now) { BTreeSet::new() } else { similar_people.find(now) };
        for other in others {
            let is_listed = people[other].without_row != WithoutRow::CannotWait;
            let has_other_rows = confirmed.get(&other).is_some_and(|own| *own != at);
            if is_listed && !has_other_rows && is_plainly(now, &people[other].description, before) {
                misplaced.insert(at);
            }
        }
        for other in similar_rows.find(before) {
            if !confirmed_rows.contains(&other) && is_plainly(before, &rows[other].description, now) {
                misplaced.extend([at, other]);
            }
        }
    }
    // One person may take over a colleague's address and desk. If many do, the ids were sorted together with the names.
    let is_at_colleague = |(person_index, at): &&(usize, usize)| {
        let now = &rows[*at].description;
        let mut others = similar_people.find(now).into_iter().map(|other| &people[other].description);
        !people[*person_index].description.shares_mail(now)
            && others.any(|one| one.shares_mail(now) && one.shares_phone(now))
    };
    let displaced = Vec::from_iter(doubtful.iter().filter(is_at_colleague).map(|(_, at)| *at));
    if displaced.len() > HANDFUL {
        misplaced.extend(displaced);
    }

    // In a column that has slipped, a leaver's id may stand in a newcomer's row.
    if !misplaced.is_empty() {
        doubtful.retain(|(person_index, at)| {
            people[*person_index].description.has_entirely_other_name(&rows[*at].description)
        });
        misplaced.extend(doubtful.iter().map(|(_, at)| at));
    }
    misplaced
}

/// Whether `one` is `other` by its next key and its name, and fits it clearly better than the `rival` with its id.
fn is_plainly(one: &Description, other: &Description, rival: &Description) -> bool {
    let without_id = Description { employee_id: None, ..one.clone() };
    // After a marriage, or among namesakes, the names are similar. Then the phone must point to `other` too.
    let fits_better = one.shares_phone(other) && one.likeness(other) > one.likeness(rival).max(1);
    without_id.shared_key(other).is_some()
        && !one.differs_in_name(other)
        && (one.has_entirely_other_name(rival) || fits_better)
}
