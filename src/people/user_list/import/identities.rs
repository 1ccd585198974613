//! Passes the rows of an import through [`compare`], and turns its results into changes of the manual users.

use std::borrow::Cow;
use std::cell::LazyCell;
use std::collections::{BTreeMap, BTreeSet};

use lyncpin_config::Diagnostic;
use lyncpin_core::people::generated_address::is_generated;
use lyncpin_core::people::person_id::Address;
use lyncpin_core::people::user_index::user_hash;
use lyncpin_core::people::user_list::{ListedUser, Source};
use lyncpin_protocol::text::counted;

use super::plan::key;
use super::present_list::PresentList;
use crate::files::{ImportedRow, unused_address};
use crate::identity::{
    Answer, Comparison, Description, Extent, IdentityConflict, InheritedData, Key, MatchResult, Person, Resemblances,
    Rows, WithoutRow, compare, remove_misplaced_ids,
};
use crate::user_list::source_rows::SourceRow;

/// The changes of an import that concern who the manual users are. Each person has the address before the import.
#[derive(Debug, Default)]
pub struct Identities {
    /// The new SIP addresses of manual users. `None`: the entries are removed.
    pub moves: BTreeMap<Address, Option<String>>,
    /// The results that the registry cannot read from the list. `Same` has the person's address after the import.
    pub decisions: BTreeMap<Address, Answer>,
    /// For each removed person, the addresses of other rows with the same key. The registry would take them for a
    /// return, because it lacks the people who have nothing to lose.
    pub namesakes: BTreeMap<Address, Vec<Address>>,
    /// The ids of the entries whose phones the rows give to other people. They are removed.
    pub lost_entries: BTreeSet<String>,
    /// The entries whose people share a phone with the rows, according to an answer. No later import questions that.
    pub shared_entries: Vec<SourceRow>,
    /// The questions that are held back, with their rows.
    pub waiting: Vec<IdentityConflict>,
    /// The hashes of the addresses whose rows may be a successor's, and so inherit no name, mail address or id.
    pub(super) replaced: BTreeSet<u64>,
}

impl Identities {
    /// The SIP address of a manual user after the import. `None`: the entry is removed.
    pub(super) fn next_address<'e>(&'e self, entry: &'e ListedUser) -> Option<&'e str> {
        let sip = entry.appearance.sip.as_str();
        self.moves.get(&Address::of(sip)).map_or(Some(sip), Option::as_deref)
    }

    /// Notes a person who has no enabled row. `is_displaced`: the rows of another person have the address now.
    fn note_without_row(&mut self, person: &Person, is_disabled: bool, is_displaced: bool) {
        let has_successor = person.answer == Some(Answer::Successor);
        if is_disabled || is_displaced || has_successor || person.without_row == WithoutRow::Leaves {
            self.moves.insert(person.address.clone(), None);
        }
        if is_disabled && !has_successor {
            // No new row is this person. Unlike `Successor`, this answer keeps the person's data for a week.
            self.decisions.insert(person.address.clone(), Answer::Colleague);
        } else if let Some(answer) = &person.answer {
            self.decisions.insert(person.address.clone(), answer.clone());
        }
    }

    /// Notes that the rows at the SIP address `next` are those of a manual user, or of the person's replacement.
    fn note_with_rows(&mut self, person: &Person, next: String, is_replaced: bool) {
        if is_replaced {
            self.replaced.extend(user_hash(&next));
            self.decisions.insert(person.address.clone(), Answer::Successor);
        } else if person.answer.is_some() {
            self.decisions.insert(person.address.clone(), Answer::Same(Address::of(&next)));
        }
        if Address::of(&next) != person.address {
            self.moves.insert(person.address.clone(), Some(next));
        }
    }
}

/// The two sides of the comparison, without the people whose rows are unchanged.
#[derive(Default)]
pub(super) struct Sides {
    /// The listed people who resemble a changed row. Those whom another source has too cannot wait.
    people: Vec<Person>,
    /// Their SIP addresses as they are written.
    sips: BTreeMap<Address, String>,
    groups: Vec<Rows>,
    /// For each group, the positions of its rows in the file.
    positions: Vec<Vec<usize>>,
    pub extent: Extent,
    /// The lines of the file whose ids are ignored, because they are misplaced.
    pub misplaced_lines: BTreeSet<Option<usize>>,
    /// The rows have waited for an answer, so the other people of their phones are missing among them.
    pub is_resumed: bool,
}

/// An export of the list has the generated addresses, and then they count like others.
fn with_address(user: &ListedUser, employee_id: Option<String>) -> Description {
    Description { address: Some(Address::of(&user.appearance.sip)), employee_id, ..user.into() }
}

fn describe(rows: &[ImportedRow], positions: &[usize]) -> Description {
    let mut description = Description::default();
    for row in positions.iter().map(|at| &rows[*at]) {
        let mut user = Cow::Borrowed(&row.user);
        if let Some(phone) = &row.skipped_phone {
            user.to_mut().appearance.device.clone_from(phone);
        }
        description.add(&with_address(&user, row.employee_id.clone()));
        if row.absent.address {
            description.address = None;
        }
    }
    description
}

/// Sets aside the rows that have the key and the name of the only entry at their address, so that a large list takes
/// little memory. Returns the positions of the rows of each other address, and the hashes of the unchanged addresses.
///
/// If a changed row's generated address already belongs to a listed person, the row gets an unused one.
fn changed_groups(
    list: &PresentList,
    rows: &mut [ImportedRow],
    describe_entry: &dyn Fn(SourceRow) -> Description,
) -> (Vec<Vec<usize>>, BTreeSet<u64>) {
    let mut groups: BTreeMap<(u64, bool), Vec<usize>> = BTreeMap::new();
    for (at, row) in rows.iter().enumerate() {
        groups.entry((key(&row.user), row.is_disabled)).or_default().push(at);
    }

    let mut listed = BTreeSet::new();
    let mut unchanged = BTreeSet::new();
    for entry in list.entries() {
        let user = key(&entry.user);
        // A person with several entries is always compared.
        if !listed.insert(user) {
            unchanged.remove(&user);
            continue;
        }
        let Some(group) = groups.get(&(user, false)) else { continue };
        let (before, now) = (describe_entry(entry), describe(rows, group));
        let has_own_key = matches!(before.shared_key(&now), Some(Key::EmployeeId | Key::Address));
        if (has_own_key && !before.differs_in_name(&now)) || before.is_repeated_by(&now) {
            unchanged.insert(user);
        }
    }
    groups.retain(|(user, is_disabled), _| *is_disabled || !unchanged.contains(user));

    let others = list.others.users.iter().chain(groups.keys().map(|(user, _)| user));
    let mut taken: BTreeSet<u64> = listed.iter().chain(others).copied().collect();
    for ((user, _), group) in &groups {
        let first = &rows[group[0]];
        if first.absent.address && listed.contains(user) {
            let sip = unused_address(&first.user.person.name, &first.user.appearance, &mut taken);
            for at in group {
                rows[*at].user.appearance.sip.clone_from(&sip);
            }
        }
    }
    (groups.into_values().collect(), unchanged)
}

impl Sides {
    /// `replaces`: entered people without a row are removed.
    pub fn read(list: &PresentList, rows: &mut [ImportedRow], replaces: bool) -> Self {
        let has_ids = rows.iter().any(|row| row.employee_id.is_some());
        let lacks_partitions = rows.iter().all(|row| row.absent.partition);
        let lacks_systems = rows.iter().all(|row| row.absent.system);
        // A missing column does not change the phone.
        let describe_entry = |SourceRow { user: mut entry, employee_id, .. }| {
            if lacks_partitions {
                entry.appearance.partition = None;
            }
            if lacks_systems {
                entry.appearance.system = None;
            }
            with_address(&entry, if has_ids { employee_id } else { None })
        };
        let (groups, unchanged) = changed_groups(list, rows, &describe_entry);
        let mut sides = Self::default();
        if groups.is_empty() {
            return sides;
        }

        // Only the changed rows and the listed people that resemble each other take part in the comparison.
        let index = LazyCell::new(|| Resemblances::new(groups.iter().map(|group| describe(rows, group)).enumerate()));
        let mut similar = BTreeSet::new();
        let mut concerned = BTreeSet::new();
        let mut manual = BTreeSet::new();
        for entry in list.entries() {
            let user = key(&entry.user);
            if entry.source == Source::Manual {
                manual.insert(user);
            }
            if !unchanged.contains(&user) {
                for group in index.find(&describe_entry(entry)) {
                    similar.insert(group);
                    concerned.insert(user);
                }
            }
        }
        sides.extent = Extent { people_count: manual.len() + list.others.manual_people, changed_count: 0 };

        for group in similar.into_iter().map(|at| &groups[at]) {
            let first = &rows[group[0]];
            sides.positions.push(group.clone());
            sides.groups.push(Rows {
                address: Address::of(&first.user.appearance.sip),
                description: describe(rows, group),
                lack_address: first.absent.address,
                are_disabled: first.is_disabled,
                ..Rows::default()
            });
        }

        let without_row = if replaces { WithoutRow::Leaves } else { WithoutRow::KeepsOtherPhones };
        let mut people: BTreeMap<Address, Person> = BTreeMap::new();
        for entry in list.entries().filter(|entry| concerned.contains(&key(&entry.user))) {
            let address = entry.address();
            sides.sips.entry(address.clone()).or_insert_with(|| entry.user.appearance.sip.clone());
            let inherited_data = (list.inherited_data_at)(&address);
            let person = people.entry(address.clone()).or_insert(Person {
                address,
                inherited_data,
                without_row,
                ..Person::default()
            });
            if entry.source != Source::Manual {
                person.inherited_data = InheritedData::Nothing;
                person.without_row = WithoutRow::CannotWait;
            }
            person.description.add(&describe_entry(entry));
        }
        sides.people = people.into_values().collect();
        for group in remove_misplaced_ids(&sides.people, &mut sides.groups) {
            for at in &sides.positions[group] {
                rows[*at].employee_id = None;
                sides.misplaced_lines.insert(rows[*at].line);
            }
        }
        sides
    }

    pub fn misplaced_ids_warning(&self) -> Option<Diagnostic> {
        let warning = Diagnostic::warning("id_misplaced", "employee_id")
            .at(*self.misplaced_lines.first()?)
            .value(counted(self.misplaced_lines.len(), "row"))
            .allowed("an id is ignored if it has slipped into another person's row, first in this one")
            .remedy("give each person their own id again, because the next import stores the ids that it has");
        Some(warning)
    }

    /// Continues the comparison that has raised these questions.
    pub fn resume(&mut self, conflicts: &[IdentityConflict], is_whole_file: bool) {
        self.is_resumed = true;
        let asked: BTreeMap<&Address, &IdentityConflict> = conflicts.iter().map(|one| (&one.address, one)).collect();
        let stated: BTreeSet<&Address> = self.groups.iter().map(|rows| &rows.address).collect();
        // Any other person has had their own rows in the same file.
        self.people.retain(|one| is_whole_file || asked.contains_key(&one.address) || stated.contains(&one.address));
        for person in self.people.iter_mut().filter(|person| person.without_row != WithoutRow::CannotWait) {
            if let Some(conflict) = asked.get(&person.address) {
                person.conflict_kind = conflict.is_held_back.then_some(conflict.kind);
                person.without_row = if conflict.is_listed { WithoutRow::KeepsOtherPhones } else { WithoutRow::Leaves };
            }
        }
    }

    /// Compares the sides, and gives each question its rows.
    pub fn compare(&mut self, rows: &[ImportedRow], answered: &[(IdentityConflict, Answer)]) -> Comparison {
        let answers = BTreeMap::from_iter(answered.iter().map(|(one, answer)| (&one.address, answer)));
        for person in &mut self.people {
            person.answer = answers.get(&person.address).copied().cloned();
        }
        let mut comparison = compare(&self.people, &self.groups, self.extent);
        let enabled = self.enabled_groups();
        for conflict in comparison.conflicts.values_mut() {
            let groups = Vec::from_iter(conflict.candidates.iter().map(|(address, _)| enabled[address]));
            conflict.rows.imported = self.rows_of(&groups).map(|at| rows[at].clone()).collect();
        }
        comparison
    }

    /// Warns of each move that only a name supports. In a part of the list, a new namesake looks the same.
    pub fn moves_by_name(&self, comparison: &Comparison, rows: &[ImportedRow]) -> Vec<Diagnostic> {
        let mut warnings = Vec::new();
        for (person, result) in self.people.iter().zip(&comparison.results) {
            let MatchResult::Same(groups) = result else { continue };
            let (before, now) = (&person.description, &self.groups[groups[0]].description);
            let row = &rows[self.positions[groups[0]][0]];
            let is_move_by_name =
                !row.is_skipped() && !before.shares_phone(now) && before.shared_key(now) == Some(Key::Name);
            if is_move_by_name
                && person.without_row == WithoutRow::KeepsOtherPhones
                && person.inherited_data != InheritedData::Nothing
            {
                let warning = Diagnostic::warning("moved_by_name", "name")
                    .at(row.line)
                    .allowed(format!("a listed person has this name, and moves to this phone: {before}"))
                    .remedy("if they are two people, import the earlier person's row alone, and then both rows");
                warnings.push(warning);
            }
        }
        warnings
    }

    fn enabled_groups(&self) -> BTreeMap<&Address, usize> {
        let enabled = self.groups.iter().enumerate().filter(|(_, rows)| !rows.are_disabled);
        enabled.map(|(at, rows)| (&rows.address, at)).collect()
    }

    fn rows_of(&self, groups: &[usize]) -> impl Iterator<Item = usize> {
        groups.iter().flat_map(|group| &self.positions[*group]).copied()
    }

    /// Gives the rows the addresses of their people, and takes out those that wait or are disabled.
    pub fn apply(self, comparison: Comparison, rows: &mut Vec<ImportedRow>) -> Identities {
        let mut is_left_out: Vec<bool> = rows.iter().map(|row| row.is_disabled).collect();
        let stated = self.enabled_groups();
        let mut identities = Identities::default();

        for (person, result) in self.people.iter().zip(&comparison.results) {
            let is_only_manual = person.without_row != WithoutRow::CannotWait;
            let groups = match result {
                MatchResult::Same(groups) => groups.as_slice(),
                MatchResult::Replaced(_) if !is_only_manual => continue,
                MatchResult::Replaced(at) if !rows[self.positions[*at][0]].is_skipped() => std::slice::from_ref(at),
                MatchResult::HeldBack(groups) => {
                    for at in self.rows_of(groups) {
                        is_left_out[at] = true;
                    }
                    continue;
                }
                MatchResult::Disabled | MatchResult::Absent | MatchResult::Replaced(_) => {
                    let is_disabled = *result == MatchResult::Disabled;
                    let is_displaced = is_only_manual && stated.contains_key(&person.address);
                    identities.note_without_row(person, is_disabled, is_displaced);
                    continue;
                }
            };

            // Rows without an address get that of their person, unless other rows of the file state it. So do skipped ones.
            let are_skipped = self.rows_of(groups).all(|at| rows[at].is_skipped());
            let lack_address = self.groups[groups[0]].lack_address || are_skipped;
            let keeps_address = lack_address && !stated.contains_key(&person.address);
            let of_rows = &rows[self.positions[groups[0]][0]].user.appearance.sip;
            let next = if keeps_address { self.sips[&person.address].clone() } else { of_rows.clone() };
            for at in self.rows_of(groups) {
                if are_skipped || is_generated(&rows[at].user.appearance.sip) {
                    rows[at].user.appearance.sip.clone_from(&next);
                }
            }
            if is_only_manual {
                identities.note_with_rows(person, next, matches!(result, MatchResult::Replaced(_)));
            }
        }

        for (person, similar) in self.people.iter().zip(&comparison.similar) {
            if identities.moves.get(&person.address) != Some(&None) {
                continue;
            }
            for at in self.rows_of(similar) {
                if !is_left_out[at] && person.description.shared_key(&describe(rows, &[at])).is_some() {
                    let namesakes = identities.namesakes.entry(person.address.clone()).or_default();
                    namesakes.push(Address::of(&rows[at].user.appearance.sip));
                }
            }
        }

        let mut is_left_out = is_left_out.into_iter();
        rows.retain(|_| is_left_out.next() == Some(false));
        identities.waiting = comparison.conflicts.into_values().filter(|conflict| conflict.is_held_back).collect();
        identities
    }
}
