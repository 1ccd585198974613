//! A manual user yields to the users file or Active Directory, unless the entry is an exception.
//!
//! | [`compare`] finds the person there | the entry |
//! |---|---|
//! | by the key | is removed, because it would outlive a change or a disabled account |
//! | with only some of the entered phones | stays, because a directory may have room for only one |
//! | replaced by another person at the address | is removed |
//! | only perhaps, like many others | applies, and the other rows wait |

use std::collections::BTreeMap;

use lyncpin_core::people::generated_address::is_generated;
use lyncpin_core::people::person_id::{Address, PersonId};
use lyncpin_core::people::user_list::Source;

use super::machine::{RegisteredPerson, State};
use super::moves::{Decision, Draft};
use super::review::Context;
use super::scope::Scope;
use crate::identity::{
    Description, Extent, IdentityConflict, InheritedData, MatchResult, Person, Resemblances, Rows, WithoutRow, compare,
};
use crate::user_list::import::is_same_line;
use crate::user_list::source_rows::SourceRow;

/// Rows grouped by their SIP address.
type RowsByAddress = BTreeMap<Address, Vec<SourceRow>>;

/// The effects of the table above.
#[derive(Default)]
pub(super) struct Yielding {
    /// The changed entries by id. `None`: it is removed.
    pub revisions: Vec<(String, Option<SourceRow>)>,
    /// For the people of those entries.
    pub decisions: BTreeMap<PersonId, Decision>,
    /// The addresses of the rows to which those entries have yielded.
    pub claimed: Vec<Address>,
    pub conflicts: Vec<IdentityConflict>,
}

fn other_sources(scope: &Scope) -> impl Iterator<Item = SourceRow> {
    scope.rows_from(Source::File).chain(scope.rows_from(Source::ActiveDirectory))
}

fn describe(rows: &[SourceRow]) -> Description {
    let mut description = Description::default();
    for row in rows {
        description.add(&row.description());
    }
    description
}

/// The rows of the other sources that share a fact with a manual user, and the entries of those people.
fn similar_rows(scope: &Scope) -> (RowsByAddress, RowsByAddress) {
    let (mut manual, mut others) = (RowsByAddress::new(), RowsByAddress::new());
    if scope.rows_from(Source::Manual).next().is_none() || other_sources(scope).next().is_none() {
        return (manual, others);
    }
    let mut addresses = Vec::new();
    let similar = Resemblances::new(scope.rows_from(Source::Manual).enumerate().map(|(at, entry)| {
        addresses.push(entry.address());
        (at, Description { address: Some(entry.address()), ..entry.description() })
    }));
    for row in other_sources(scope) {
        let found = similar.find(&Description { address: Some(row.address()), ..row.description() });
        if !found.is_empty() {
            manual.extend(found.into_iter().map(|at| (addresses[at].clone(), Vec::new())));
            others.entry(row.address()).or_default().push(row);
        }
    }
    for entry in scope.rows_from(Source::Manual) {
        if let Some(entries) = manual.get_mut(&entry.address()) {
            entries.push(entry);
        }
    }
    (manual, others)
}

fn listed_person<'d>(draft: &'d Draft, address: &Address) -> Option<&'d RegisteredPerson> {
    let person = &draft.records.get(address)?.person;
    (person.state == State::Listed).then_some(person)
}

/// Whether these rows give the same phone and line as an entry.
fn has_phone_of(rows: &[SourceRow], entry: &SourceRow) -> bool {
    let own = &entry.user.appearance;
    for row in rows {
        let other = &row.user.appearance;
        // The line of a person without Lync is only derived from the phone.
        if own.phone_hash() == other.phone_hash() && (is_same_line(&own.line, &other.line) || is_generated(&own.sip)) {
            return true;
        }
    }
    false
}

/// Gives an entry the address, line, name and mail address of its person's rows, which `now` describes.
fn moved_to(mut entry: SourceRow, rows: &[SourceRow], now: &Description) -> SourceRow {
    let appearance = &mut entry.user.appearance;
    appearance.sip.clone_from(&rows[0].user.appearance.sip);
    if let Some(row) = rows.iter().find(|row| row.user.appearance.phone_hash() == appearance.phone_hash()) {
        appearance.line.clone_from(&row.user.appearance.line);
    }
    if let Some(name) = now.names.first() {
        entry.user.person.name.clone_from(name);
    }
    if let Some(mail) = now.mails.first() {
        entry.user.person.mail.clone_from(mail);
    }
    entry.is_exception = Some(false);
    entry
}

/// The person of these entries. `None`: they do not yield. `here`: the rows of other sources at the same address.
fn yielding_person(
    entries: &[SourceRow],
    here: Option<&Vec<SourceRow>>,
    context: &Context,
    draft: &Draft,
) -> Option<Person> {
    let address = entries.first()?.address();
    let registered = listed_person(draft, &address);
    if entries.iter().any(|entry| entry.is_exception == Some(true)) {
        return None;
    }
    // Without a description, nothing shows that the two are one person.
    if registered.is_some_and(|registered| registered.description.is_none()) {
        return None;
    }

    let person = Person {
        address: address.clone(),
        description: describe(entries),
        inherited_data: draft
            .records
            .get(&address)
            .map_or(InheritedData::Nothing, |record| context.page_users.get(record)),
        without_row: WithoutRow::Stays,
        colleagues: registered.map(|registered| draft.colleagues_of(registered)).unwrap_or_default(),
        conflict_kind: context.conflict_kinds.get(&address).copied(),
        ..Person::default()
    };
    let Some(rows) = here else { return Some(person) };

    let at_address = |rows: &[SourceRow]| Description { address: Some(address.clone()), ..describe(rows) };
    let is_identified = at_address(entries).shared_key(&at_address(rows)).is_some();
    let had_other_source =
        registered.map(|registered| registered.marks.domain.is_some() || registered.marks.in_file.is_some());
    // An unmarked entry that differs is an exception, unless the other source has come later.
    let is_unmarked = entries.iter().any(|entry| entry.is_exception.is_none());
    let is_copy = is_identified && entries.iter().all(|entry| has_phone_of(rows, entry));
    if is_unmarked && !is_copy && had_other_source != Some(false) {
        return None;
    }
    // The entry is a stranger at the address of a person from the other source.
    if !is_identified && had_other_source == Some(true) {
        return None;
    }
    Some(Person { identified_at: is_identified.then_some(address), ..person })
}

impl Yielding {
    pub fn find(scope: &Scope, context: &Context, draft: &Draft) -> Self {
        let (manual, others) = similar_rows(scope);
        let mut people = Vec::new();
        for (address, entries) in &manual {
            people.extend(yielding_person(entries, others.get(address), context, draft));
        }
        let mut rows = Vec::new();
        for (address, of_address) in &others {
            let is_compared = people.binary_search_by(|person| person.address.cmp(address)).is_ok();
            // The rows of a known person neither wait nor match another person.
            let is_known = listed_person(draft, address).is_some() || context.last.claimed.contains(address);
            if is_compared || (!is_known && !manual.contains_key(address)) {
                let are_established = context.is_new(address) != Some(true);
                rows.push(Rows {
                    address: address.clone(),
                    description: describe(of_address),
                    are_established,
                    ..Rows::default()
                });
            }
        }

        let manual_count = scope.list.in_use().counts.get(&Source::Manual).copied().unwrap_or_default();
        let comparison = compare(&people, &rows, Extent { people_count: manual_count, changed_count: 0 });
        let mut yielding = Self::default();
        for (person, result) in people.iter().zip(&comparison.results) {
            let entries = &manual[&person.address];
            match result {
                MatchResult::Same(own) => {
                    let own = &rows[own[0]];
                    yielding.claimed.push(own.address.clone());
                    if yielding.give_way(person, entries, own, &others[&own.address])
                        && let Some(record) = draft.records.get(&person.address)
                    {
                        yielding.decisions.insert(record.person.id.clone(), Decision::IsAt(own.address.clone()));
                    }
                }
                MatchResult::HeldBack(_) => {}
                _ if others.contains_key(&person.address) => yielding.remove(entries),
                _ => {}
            }
        }

        for mut conflict in comparison.conflicts.into_values() {
            // Only the registry can remember an answer.
            if !conflict.is_held_back || !draft.records.contains_key(&conflict.address) {
                continue;
            }
            for (address, _) in &conflict.candidates {
                conflict.rows.hidden.extend(others[address].iter().map(|row| (row.source, address.clone())));
            }
            conflict.rows.hidden.dedup();
            yielding.conflicts.push(conflict);
        }
        yielding
    }

    fn remove(&mut self, entries: &[SourceRow]) {
        self.revisions.extend(entries.iter().map(|entry| (entry.user.id.clone(), None)));
    }

    /// Handles the entries of a person who has these rows in another source. Returns whether they change.
    fn give_way(&mut self, person: &Person, entries: &[SourceRow], own: &Rows, rows: &[SourceRow]) -> bool {
        let (before, now) = (&person.description, &own.description);
        let has_further_phone = entries.len() > rows.len() && entries.iter().any(|entry| has_phone_of(rows, entry));
        let adds_facts = now.names.len() < before.names.len() || now.mails.len() < before.mails.len();
        // An upgrade deletes no name, and a withdrawn licence is always an exception.
        let must_stay = |entry: &SourceRow| {
            !entry.user.appearance.licensed
                || (adds_facts && entry.is_exception.is_none() && own.address == person.address)
        };
        if !has_further_phone && !entries.iter().any(must_stay) {
            self.remove(entries);
            return true;
        }
        if own.address == person.address {
            return false;
        }
        for entry in entries {
            self.revisions.push((entry.user.id.clone(), Some(moved_to(entry.clone(), rows, now))));
        }
        true
    }
}
