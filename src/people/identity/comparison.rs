//! Compares the present people with the new rows of a source. The first case that fits a person applies.
//!
//! | the new rows | result |
//! |---|---|
//! | have the person's domain account or edited entry, or the answer "same person" | `Same` |
//! | have the person's [key](Description::shared_key) | `Same`, or `Disabled` if they are |
//! | resemble the person, and many people lose their keys in this way | `HeldBack` |
//! | have the name and the phone of a person who has nothing to inherit | `Same` |
//! | have the SIP address of such a person | `Replaced` |
//! | anything else | `Absent` |
//!
//! If several people or rows have one key, such as namesakes, an equal name and phone decide between them.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use lyncpin_core::people::person_id::Address;

use super::{Answer, Description, IdentityConflict, Key, Kind, Resemblances};

/// Rows that a question offers.
const CANDIDATES_MAX: usize = 8;
/// A change of this many people is never held back, however small the site is.
pub(super) const HANDFUL: usize = 5;
/// A change of at most half of the people is held back only if this many have something to lose.
const AT_RISK_MIN: usize = 10;

/// The data that a successor would inherit from a person.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum InheritedData {
    #[default]
    Nothing,
    /// Recent calls, which the person would find after a first sign-in to the phone page.
    Calls,
    /// An account, a sign-in, a token, an invitation, or a right that the settings give by name.
    Access,
}

/// The effect on a person if none of the rows is theirs.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum WithoutRow {
    #[default]
    Leaves,
    /// The rows are only a part of the list, but they state all people of their phones.
    KeepsOtherPhones,
    /// The rows are those of another source, and may share the person's phone.
    Stays,
    /// No former row can be kept for the person, who is already missing, or belongs to another source.
    CannotWait,
}

/// A person before the change.
#[derive(Clone, Debug, Default)]
pub struct Person {
    pub address: Address,
    pub description: Description,
    pub has_domain_account: bool,
    /// The address that now has the person's domain account or edited entry.
    pub identified_at: Option<Address>,
    pub inherited_data: InheritedData,
    pub without_row: WithoutRow,
    /// The addresses of people who are known to be others.
    pub colleagues: Vec<Address>,
    pub answer: Option<Answer>,
    /// The kind of the open question about this person. It stays open, however few other ones remain.
    pub conflict_kind: Option<Kind>,
}

/// All new rows of one address.
#[derive(Clone, Debug, Default)]
pub struct Rows {
    pub address: Address,
    pub description: Description,
    pub has_domain_account: bool,
    /// The address is provisional, because the rows state none. A person may have several such groups of rows.
    pub lack_address: bool,
    /// The address was in use before the change, by none of the compared people.
    pub are_established: bool,
    pub are_disabled: bool,
}

/// The result for one person. The numbers are positions among the rows.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum MatchResult {
    Same(Vec<usize>),
    Disabled,
    /// These candidates wait for an answer. The closest one is first.
    HeldBack(Vec<usize>),
    /// The rows take the place of the person's entries, and inherit no account or call.
    Replaced(usize),
    Absent,
}

/// The size of the whole list and of its change, including the people whom the caller has left out.
#[derive(Clone, Copy, Debug, Default)]
pub struct Extent {
    pub people_count: usize,
    /// 0: only the compared people have changed.
    pub changed_count: usize,
}

impl Extent {
    /// Whether these are more than a fifth of the people, and more than a handful.
    pub(crate) fn are_many(self, count: usize) -> bool {
        count > HANDFUL && count * 5 > self.people_count
    }

    /// `at_risk_count`: those of the changed people who have something to lose.
    fn holds_back(self, changed_count: usize, at_risk_count: usize) -> bool {
        let changed_count = changed_count.max(self.changed_count);
        let are_most = changed_count * 2 > self.people_count;
        self.are_many(changed_count) && (at_risk_count >= AT_RISK_MIN || (are_most && at_risk_count > 0))
    }
}

/// The results of [`compare`].
pub struct Comparison {
    /// In the order of the people.
    pub results: Vec<MatchResult>,
    /// For each person, the rows that share a fact.
    pub similar: Vec<Vec<usize>>,
    /// By the person's position. Those that are not held back are only for a preview.
    pub conflicts: BTreeMap<usize, IdentityConflict>,
}

/// Applies the table above. The caller may leave out people whose rows are unchanged, together with those rows.
pub fn compare(people: &[Person], rows: &[Rows], extent: Extent) -> Comparison {
    let mut matching = Matching::new(people, rows);
    matching.pair(|person, rows| matches!(&person.answer, Some(Answer::Same(address)) if *address == rows.address));
    matching.pair(|person, rows| person.identified_at.as_ref() == Some(&rows.address));
    // After a column has slipped, a leaver and a colleague may have the same id.
    matching.pair(|person, rows| {
        key_of(person, rows) == Some(Key::EmployeeId) && !person.description.is_contradicted_by(&rows.description)
    });
    matching.pair(|person, rows| key_of(person, rows) == Some(Key::EmployeeId));
    matching.pair_by_key(Description::is_repeated_by);
    matching.pair_by_key(Description::shares_name);
    // A leaver's own disabled row counts before that of a successor with a similar name.
    matching.find_disabled(is_named_by);
    matching.pair_by_key(|_, _| true);
    matching.find_disabled(|person, rows| key_of(person, rows).is_some());

    let conflicts = matching.find_conflicts(extent);
    matching.pair(is_correction);
    matching.replace();
    Comparison { results: matching.results, similar: matching.similar, conflicts }
}

/// A comparison in progress.
struct Matching<'m> {
    people: &'m [Person],
    rows: &'m [Rows],
    /// The enabled rows.
    by_address: BTreeMap<&'m Address, usize>,
    /// For each person, the rows that may be theirs. The closest ones are first.
    similar: Vec<Vec<usize>>,
    results: Vec<MatchResult>,
    is_taken: Vec<bool>,
}

impl<'m> Matching<'m> {
    fn new(people: &'m [Person], rows: &'m [Rows]) -> Self {
        let resemblances = Resemblances::new(rows.iter().map(|rows| rows.description.clone()).enumerate());
        let enabled = rows.iter().enumerate().filter(|(_, rows)| !rows.are_disabled);
        let by_address: BTreeMap<&Address, usize> = enabled.map(|(at, rows)| (&rows.address, at)).collect();

        let mut similar = Vec::new();
        for person in people {
            let mut found = resemblances.find(&person.description);
            found.extend(by_address.get(&person.address));
            found.retain(|at| !is_another_person(person, &rows[*at]));
            // An identified or confirmed address counts, whatever its rows state.
            if let Some(address) = &person.identified_at {
                found.extend(by_address.get(address));
            }
            if let Some(Answer::Same(address)) = &person.answer {
                found.extend(by_address.get(address));
            }
            let mut found = Vec::from_iter(found);
            found.sort_by_cached_key(|at| {
                let Rows { address, description, .. } = &rows[*at];
                (Reverse(person.description.likeness(description)), *address != person.address, address)
            });
            similar.push(found);
        }

        let results = vec![MatchResult::Absent; people.len()];
        Self { people, rows, by_address, similar, results, is_taken: vec![false; rows.len()] }
    }

    /// The people without a result, except those who have no row according to an answer.
    fn undecided_people(&self) -> Vec<usize> {
        let has_no_row = |at: usize| matches!(self.people[at].answer, Some(Answer::Successor | Answer::Colleague));
        (0..self.people.len()).filter(|at| self.results[*at] == MatchResult::Absent && !has_no_row(*at)).collect()
    }

    /// The enabled rows that have no person yet, and pass this test.
    fn free_rows(&self, person: usize, fits: impl Fn(&Person, &Rows) -> bool) -> Vec<usize> {
        let mut rows = Vec::new();
        for &at in &self.similar[person] {
            let is_free = !self.is_taken[at] && !self.rows[at].are_disabled;
            if is_free && fits(&self.people[person], &self.rows[at]) {
                rows.push(at);
            }
        }
        rows
    }

    fn pair_by_key(&mut self, is_close: fn(&Description, &Description) -> bool) {
        for key in [Key::Address, Key::Mail, Key::Name, Key::Phone] {
            self.pair(|person, rows| {
                is_close(&person.description, &rows.description) && key_of(person, rows) == Some(key)
            });
        }
    }

    /// Gives each person the rows that fit them, unless those fit another person too.
    fn pair(&mut self, fits: impl Fn(&Person, &Rows) -> bool) {
        let mut claims = vec![0_usize; self.rows.len()];
        let mut fitting = Vec::new();
        for person in self.undecided_people() {
            let rows = self.free_rows(person, &fits);
            for at in &rows {
                claims[*at] += 1;
            }
            fitting.push((person, rows));
        }

        for (person, mut rows) in fitting {
            rows.retain(|at| claims[*at] == 1);
            // Several groups of rows may be namesakes, unless they only list this person's phones.
            if rows.len() > 1 {
                let own = &self.people[person].description;
                rows.retain(|at| self.rows[*at].lack_address && own.is_repeated_by(&self.rows[*at].description));
            }
            if rows.is_empty() {
                continue;
            }
            for at in &rows {
                self.is_taken[*at] = true;
            }
            self.results[person] = MatchResult::Same(rows);
        }
    }

    fn find_disabled(&mut self, fits: fn(&Person, &Rows) -> bool) {
        for person in self.undecided_people() {
            let mut similar = self.similar[person].iter().map(|at| &self.rows[*at]);
            if similar.any(|rows| rows.are_disabled && fits(&self.people[person], rows)) {
                self.results[person] = MatchResult::Disabled;
            }
        }
    }

    /// `None`: no free row resembles this person.
    fn conflict_about(&self, at: usize) -> Option<IdentityConflict> {
        let Person { address, description, without_row, .. } = &self.people[at];
        let mut candidates = Vec::new();
        for rows in self.free_rows(at, is_candidate).into_iter().take(CANDIDATES_MAX) {
            candidates.push((self.rows[rows].address.clone(), self.rows[rows].description.clone()));
        }
        let kind = Kind::of_change(description, &candidates.first()?.1);
        let conflict = IdentityConflict::new(address.clone(), description.clone(), candidates, kind);
        Some(IdentityConflict {
            is_listed: matches!(without_row, WithoutRow::KeepsOtherPhones | WithoutRow::Stays),
            ..conflict
        })
    }

    /// Returns the questions that are held back, and those about people who have something to lose.
    fn find_conflicts(&mut self, extent: Extent) -> BTreeMap<usize, IdentityConflict> {
        let people = self.undecided_people().into_iter();
        let mut conflicts = BTreeMap::from_iter(people.filter_map(|at| Some((at, self.conflict_about(at)?))));
        let mass_change = self.mass_change(&conflicts, extent);
        for (at, conflict) in &mut conflicts {
            let person = &self.people[*at];
            let candidates = Vec::from_iter(conflict.candidates.iter().map(|(address, _)| self.by_address[address]));
            let is_displaced = self.by_address.get(&person.address).is_some_and(|own| !candidates.contains(own));
            let stays_open =
                person.conflict_kind.is_some_and(|kind| kind == conflict.kind || !suggests_successor(conflict));
            conflict.is_held_back = (stays_open || mass_change.contains(at)) && !is_displaced;
            if conflict.is_held_back {
                for rows in &candidates {
                    self.is_taken[*rows] = true;
                }
                self.results[*at] = MatchResult::HeldBack(candidates);
            }
        }
        conflicts.retain(|at, conflict| conflict.is_held_back || is_at_risk(&self.people[*at], conflict));
        conflicts
    }

    /// The people who have just lost their keys, if they are so many that a whole column has probably changed.
    fn mass_change(&self, conflicts: &BTreeMap<usize, IdentityConflict>, extent: Extent) -> BTreeSet<usize> {
        let is_sharer =
            |at: usize| self.people[at].without_row == WithoutRow::Stays && conflicts[&at].kind == Kind::Phone;
        let new = conflicts.keys().filter(|at| self.people[**at].conflict_kind.is_none() && !is_sharer(**at));
        let (mut leavers, mut changed): (BTreeSet<usize>, BTreeSet<usize>) =
            new.copied().partition(|at| suggests_successor(&conflicts[at]));
        // A few leavers within a large change are no part of it, and lose their access at once.
        if changed.is_empty() || extent.are_many(leavers.len()) {
            changed.append(&mut leavers);
        }
        let at_risk_count = changed.iter().filter(|at| is_at_risk(&self.people[**at], &conflicts[*at])).count();
        if extent.holds_back(changed.len(), at_risk_count) { changed } else { BTreeSet::new() }
    }

    /// Lets rows overwrite the entries at their address if nothing must be kept, so that Lync stays signed in.
    fn replace(&mut self) {
        for (at, person) in self.people.iter().enumerate() {
            let keeps_nothing =
                person.inherited_data == InheritedData::Nothing || person.answer == Some(Answer::Successor);
            if keeps_nothing
                && self.results[at] == MatchResult::Absent
                && let [rows] = self.free_rows(at, |person, rows| person.address == rows.address)[..]
            {
                self.results[at] = MatchResult::Replaced(rows);
            }
        }
    }
}

fn key_of(person: &Person, rows: &Rows) -> Option<Key> {
    let (before, now) = (&person.description, &rows.description);
    let key = before.shared_key(now)?;
    // A leaver's id may have slipped into the row of a colleague who is not among the compared people.
    if key == Key::EmployeeId && rows.are_established {
        return (before.likeness(now) > 0).then_some(key);
    }
    // A leaver must not become a namesake, or a colleague with the same mailbox, who was in the list before.
    let may_be_colleague = rows.are_established && !(before.shares_name(now) && before.likeness(now) > 1);
    (matches!(key, Key::EmployeeId | Key::Address) || !may_be_colleague).then_some(key)
}

/// Whether rows have the person's name and key. The domain of the addresses may have changed.
fn is_named_by(person: &Person, rows: &Rows) -> bool {
    let (before, now) = (&person.description, &rows.description);
    before.shares_name(now) && (before.shared_key(now).is_some() || before.differs_only_in_domains(now))
}

fn is_another_person(person: &Person, rows: &Rows) -> bool {
    let (before, now) = (&person.description, &rows.description);
    (person.has_domain_account && rows.has_domain_account)
        || (before.differs_in_employee_id(now) && before.differs_in_name(now))
        || (person.colleagues.contains(&rows.address) && !before.is_repeated_by(now))
}

/// Whether rows resemble a person enough for a question.
fn is_candidate(person: &Person, rows: &Rows) -> bool {
    let (before, now) = (&person.description, &rows.description);
    match person.without_row {
        WithoutRow::CannotWait => false,
        _ if person.address == rows.address => true,
        _ if rows.are_established => false,
        WithoutRow::Leaves => true,
        WithoutRow::KeepsOtherPhones if before.differs_in_address(now) => before.shares_phone(now),
        // Colleagues with their own addresses may share a name, a mailbox or a phone.
        WithoutRow::Stays if before.differs_in_address(now) => {
            before.shares_phone(now) && !before.has_entirely_other_name(now)
        }
        WithoutRow::KeepsOtherPhones | WithoutRow::Stays => before.shares_name(now) || before.shares_phone(now),
    }
}

fn is_at_risk(person: &Person, conflict: &IdentityConflict) -> bool {
    person.inherited_data == InheritedData::Access
        || (person.inherited_data == InheritedData::Calls && conflict.kind != Kind::Phone)
}

fn suggests_successor(IdentityConflict { before, candidates, kind, .. }: &IdentityConflict) -> bool {
    *kind == Kind::Phone || candidates.iter().all(|(_, now)| before.has_entirely_other_name(now))
}

/// Whether rows only correct the key of a person who has nothing to inherit, and who would otherwise be listed twice.
fn is_correction(person: &Person, rows: &Rows) -> bool {
    let (before, now) = (&person.description, &rows.description);
    person.inherited_data == InheritedData::Nothing
        && (before.shares_name(now) || before.has_respelt_name(now))
        && before.shares_phone(now)
        && !before.differs_in_address(now)
}
