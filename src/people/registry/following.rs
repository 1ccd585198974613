//! Passes the registry's people and the rows of all sources through [`compare`], and applies the results to the registry.
//!
//! | result | the person |
//! |---|---|
//! | `Same` | gets the rows, and moves to their address |
//! | `HeldBack` | keeps the address and the former rows, while the question masks the new ones |
//! | any other | is missing, and ends after a week |

use std::collections::{BTreeMap, BTreeSet};

use lyncpin_core::people::person_id::{Address, PersonId};
use lyncpin_core::people::user_list::{ListedUser, Source};
use tracing::warn;

use super::conflicts::candidate_addresses;
use super::listing::Listing;
use super::machine::{AWAY_MS_MAX, AddressRecord, RegisteredPerson, State};
use super::moves::{Decision, Draft};
use super::review::Context;
use super::scope::Scope;
use crate::identity::{
    Answer, Description, Extent, IdentityConflict, MatchResult, Person, Resemblances, Rows, WithoutRow, compare,
    remove_misplaced_ids,
};
use crate::user_list::held_back::Mask;

/// Updates the draft, and returns the open questions and the rows that were read.
pub(super) fn follow(
    scope: &Scope,
    mask: &Mask,
    context: &Context,
    decisions: &BTreeMap<PersonId, Decision>,
    draft: &mut Draft,
) -> (Vec<IdentityConflict>, Listing) {
    let mut listing = Listing::read(scope, mask, &draft.records, None);
    let (people, settled) = find_changes(&listing, context, decisions, draft);
    if !people.is_empty() {
        let similar = Resemblances::new(people.iter().map(|person| person.description.clone()).enumerate());
        listing = Listing::read(scope, mask, &draft.records, Some(&similar));
    }
    let mut rows = unsettled_rows(&listing, &people, &settled, context);
    let misplaced = remove_misplaced_ids(&people, &mut rows);
    if let Some(first) = misplaced.first() {
        let (user, rows) = (rows[*first].address.as_str(), misplaced.len());
        warn!(user, rows, "employee ids have slipped into other people's rows, and are ignored; correct that column");
    }
    let listed_count = draft.records.values().filter(|record| record.person.state == State::Listed).count();
    let extent = Extent { people_count: listed_count.max(context.file.people_count), ..context.file };
    let mut comparison = compare(&people, &rows, extent);
    comparison.conflicts.retain(|_, conflict| conflict.is_held_back);

    let mut moves = Vec::new();
    for (at, (Person { address, .. }, result)) in people.iter().zip(&comparison.results).enumerate() {
        let is_taken = listing.rows.contains_key(address);
        if let Some(conflict) = comparison.conflicts.get_mut(&at) {
            let_rows_wait(conflict, &listing, draft.person_mut(address));
            continue;
        }
        match result {
            MatchResult::Same(own) if rows[own[0]].address == *address => {}
            MatchResult::Same(own) => moves.push((draft.mark_missing(address, is_taken), &rows[own[0]].address)),
            _ => {
                // A restored person's source may not be set up yet.
                let awaits_source = draft.person_mut(address).state == State::Restored && !is_taken;
                if !awaits_source {
                    draft.mark_missing(address, is_taken);
                }
            }
        }
    }
    for (from, to) in moves {
        draft.move_person(&from, to);
    }

    let conflicts = Vec::from_iter(comparison.conflicts.into_values());
    note_listed_rows(&listing, &conflicts, draft);
    (conflicts, listing)
}

/// The sources' side of the comparison.
fn unsettled_rows(listing: &Listing, people: &[Person], settled: &BTreeSet<Address>, context: &Context) -> Vec<Rows> {
    let addresses: BTreeSet<&Address> = people.iter().map(|person| &person.address).collect();
    // After a start there is no earlier list. Every row then counts as new if a listed person without an open question
    // has changed.
    let has_changed =
        people.iter().any(|person| person.without_row == WithoutRow::Leaves && person.conflict_kind.is_none());
    let mut rows = Vec::new();
    for (address, listed) in &listing.rows {
        if settled.contains(address) {
            continue;
        }
        let is_new = addresses.contains(address) || context.is_new(address).unwrap_or(has_changed);
        rows.push(Rows {
            address: address.clone(),
            description: listed.description.clone(),
            has_domain_account: listed.marks.domain.is_some(),
            are_established: !is_new,
            ..Rows::default()
        });
    }
    rows
}

/// Stores the rows at each address of the registry with its holder, unless they wait for an answer.
fn note_listed_rows(listing: &Listing, conflicts: &[IdentityConflict], draft: &mut Draft) {
    let waiting: BTreeSet<&Address> = candidate_addresses(conflicts).collect();
    for (address, listed) in &listing.rows {
        if !waiting.contains(address) && draft.records.contains_key(address) {
            draft.note_rows(address, listed);
        }
    }
}

/// Finds the people whose rows have changed. Also ends those who have certainly left.
///
/// The second result has the addresses of those who need no comparison, because their rows or their ids are unchanged.
fn find_changes(
    listing: &Listing,
    context: &Context,
    decisions: &BTreeMap<PersonId, Decision>,
    draft: &mut Draft,
) -> (Vec<Person>, BTreeSet<Address>) {
    let mut people = Vec::new();
    let mut settled = BTreeSet::new();
    let mut ended = Vec::new();
    for record in draft.records.values().filter(|record| record.person.state != State::Vacant) {
        let AddressRecord { address, person, .. } = record;
        let here = listing.rows.get(address);
        let has_expired = person.left_ms.is_some_and(|left_ms| draft.now_ms.saturating_sub(left_ms) > AWAY_MS_MAX);
        if has_expired || listing.shows_end_of(record) {
            ended.push(address.clone());
            continue;
        }

        let mut identified_at = listing.identify(record, &draft.records).cloned();
        let mut answer = None;
        match decisions.get(&person.id) {
            Some(Decision::IsAt(other)) => identified_at = Some(other.clone()),
            Some(Decision::IsNoneOf(_)) => answer = Some(Answer::Colleague),
            _ => {}
        }

        let stays = match (here, &identified_at, &person.description) {
            (None, ..) => false,
            (Some(_), Some(other), _) => other == address,
            (Some(here), None, Some(before)) => {
                *before == here.description.clone().or_names_of(before) || person.state == State::Unchecked
            }
            (Some(here), None, None) => person.has_rows(&here.marks),
        };
        if stays {
            // A person from another address may turn out to have the rows of an unchecked holder.
            if person.state != State::Unchecked {
                settled.insert(address.clone());
            }
            continue;
        }

        // An entered row cannot be masked.
        let can_wait =
            here.is_none_or(|here| here.marks.entries.is_empty()) && !former_rows(address, person).is_empty();
        people.push(Person {
            address: address.clone(),
            description: person.describe(),
            has_domain_account: person.marks.domain.is_some(),
            identified_at,
            inherited_data: context.page_users.get(record),
            without_row: if can_wait { WithoutRow::Leaves } else { WithoutRow::CannotWait },
            colleagues: draft.colleagues_of(person),
            answer,
            conflict_kind: context.conflict_kinds.get(address).copied(),
        });
    }
    for address in ended {
        draft.end(&address);
    }
    (people, settled)
}

/// The rows that a listed person had in the users file.
fn former_rows(address: &Address, person: &RegisteredPerson) -> Vec<ListedUser> {
    if person.state == State::Away {
        return Vec::new();
    }
    let own = person.describe();
    let mut rows = person.file_rows.clone();
    // The stored rows may be those of an earlier holder.
    rows.retain(|row| Address::of(&row.appearance.sip) == *address && own.is_repeated_by(&Description::from(row)));
    rows
}

/// Masks the candidates' rows, and keeps the person's former ones in the list.
fn let_rows_wait(conflict: &mut IdentityConflict, listing: &Listing, person: &RegisteredPerson) {
    conflict.rows.kept = former_rows(&conflict.address, person);
    for (other, _) in &conflict.candidates {
        let marks = &listing.rows[other].marks;
        if marks.in_file.is_some() {
            conflict.rows.hidden.push((Source::File, other.clone()));
        }
        if marks.domain.is_some() && marks.domain != person.marks.domain {
            conflict.rows.hidden.push((Source::ActiveDirectory, other.clone()));
        }
    }
}
