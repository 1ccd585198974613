//! An entered person yields to the users file or Active Directory, unless the entry is an exception.
//!
//! | [`compare`] finds the person there | the entry |
//! |---|---|
//! | with the same phones | is removed, because it would outlive a change or a disabled account |
//! | with another phone | applies until the question is answered |
//! | only perhaps | applies, and the other rows wait |

use std::collections::BTreeMap;

use lyncpin_proto::machine::person_id::{Address, PersonId};
use lyncpin_proto::machine::tel::Tel;
use lyncpin_proto::machine::user_list::Source;
use lyncpin_users::UserList;
use lyncpin_users::files::is_generated;
use lyncpin_users::identity::{
    Description, Extent, Kind, MatchResult, Person, Question, Resemblances, Rows, Stake, WithoutRow, compare,
};
use lyncpin_users::source_rows::{self, SourceRow};

use super::machine::{Holder, State};
use super::moves::{Decision, Draft};
use super::review::Context;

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
    pub questions: Vec<Question>,
}

fn other_sources(list: &UserList) -> impl Iterator<Item = SourceRow> {
    source_rows::read_from(list, Source::File).chain(source_rows::read_from(list, Source::ActiveDirectory))
}

fn describe(rows: &[SourceRow]) -> Description {
    let mut description = Description::default();
    for row in rows {
        description.add(&row.description());
    }
    description
}

/// The rows of the other sources that share a fact with an entered person, and the entries of those people.
fn similar_rows(list: &UserList) -> (RowsByAddress, RowsByAddress) {
    let (mut entered, mut others) = (RowsByAddress::new(), RowsByAddress::new());
    if source_rows::entered(list).next().is_none() || other_sources(list).next().is_none() {
        return (entered, others);
    }
    let mut addresses = Vec::new();
    let similar = Resemblances::new(source_rows::entered(list).enumerate().map(|(at, entry)| {
        addresses.push(entry.address());
        (at, Description { address: Some(entry.address()), ..entry.description() })
    }));
    for row in other_sources(list) {
        let found = similar.find(&Description { address: Some(row.address()), ..row.description() });
        if !found.is_empty() {
            entered.extend(found.into_iter().map(|at| (addresses[at].clone(), Vec::new())));
            others.entry(row.address()).or_default().push(row);
        }
    }
    for entry in source_rows::entered(list) {
        if let Some(entries) = entered.get_mut(&entry.address()) {
            entries.push(entry);
        }
    }
    (entered, others)
}

fn listed_holder<'d>(draft: &'d Draft, address: &Address) -> Option<&'d Holder> {
    let holder = &draft.records.get(address)?.holder;
    (holder.state == State::Listed).then_some(holder)
}

fn is_same_line(one: &str, other: &str) -> bool {
    if one == other {
        return true;
    }
    let (Ok(one), Ok(other)) = (Tel::parse(one), Tel::parse(other)) else { return false };
    one.is_same_line(&other)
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
    let holder = listed_holder(draft, &address);
    let asked = context.asked.get(&address);
    if entries.iter().any(|entry| entry.is_exception == Some(true)) {
        return None;
    }
    if draft.records.get(&address).is_some_and(|record| record.holder.is_contested) {
        return None;
    }
    // An upgrade changes nothing for people whom an older version has kept apart, or asks about.
    if holder.is_some_and(|holder| holder.description.is_none() || !holder.candidates.is_empty()) {
        return None;
    }

    let mut person = Person {
        address: address.clone(),
        description: describe(entries),
        stake: draft.records.get(&address).map_or(Stake::Nothing, |record| context.stakes.get(record)),
        without_row: WithoutRow::Stays,
        colleagues: holder.map(|holder| draft.colleagues_of(holder)).unwrap_or_default(),
        is_asked: asked.is_some(),
        ..Person::default()
    };
    let Some(rows) = here else { return Some(person) };

    let mut both = describe(rows);
    both.add(&person.description);
    let is_other_phone_asked = asked.is_some_and(|question| question.kind == Kind::OtherPhone);
    let is_identified = !both.is_mixed() || is_other_phone_asked;
    let had_other_source = holder.map(|holder| holder.marks.domain.is_some() || holder.marks.in_file.is_some());
    // An older version has not marked exceptions. A differing entry is one, unless the other source has come later.
    let is_unmarked = entries.iter().any(|entry| entry.is_exception.is_none());
    let is_copy = is_identified && entries.iter().all(|entry| has_phone_of(rows, entry));
    if is_unmarked && !is_copy && !is_other_phone_asked && had_other_source != Some(false) {
        return None;
    }
    // The entry is a stranger at the address of a person from the other source.
    if !is_identified && had_other_source == Some(true) {
        return None;
    }
    person.identified_at = is_identified.then_some(address);
    Some(person)
}

impl Yielding {
    pub fn find(list: &UserList, context: &Context, draft: &Draft) -> Self {
        let (entered, others) = similar_rows(list);
        let mut people = Vec::new();
        for (address, entries) in &entered {
            people.extend(yielding_person(entries, others.get(address), context, draft));
        }
        let mut rows = Vec::new();
        for (address, of_address) in &others {
            let is_compared = people.binary_search_by(|person| person.address.cmp(address)).is_ok();
            // The rows of a known person neither wait nor match another person.
            let is_known = listed_holder(draft, address).is_some() || context.claimed.contains(address);
            if is_compared || (!is_known && !entered.contains_key(address)) {
                let are_established = context.is_new(address) != Some(true);
                rows.push(Rows {
                    address: address.clone(),
                    description: describe(of_address),
                    are_established,
                    ..Rows::default()
                });
            }
        }

        let entered_count = list.in_use().counts.get(&Source::Entered).copied().unwrap_or_default();
        let comparison = compare(&people, &rows, Extent { people_count: entered_count, changed_count: 0 });
        let mut yielding = Self::default();
        for (person, result) in people.iter().zip(&comparison.results) {
            let (own, decision) = match result {
                MatchResult::Same(own) => (&rows[own[0]], Decision::IsAt(rows[own[0]].address.clone())),
                MatchResult::Replaced(own) => (&rows[*own], Decision::HasLeft),
                _ => continue,
            };
            yielding.claimed.push(own.address.clone());
            if yielding.give_way(person, &entered[&person.address], own, &others[&own.address])
                && let Some(record) = draft.records.get(&person.address)
            {
                yielding.decisions.insert(record.holder.id.clone(), decision);
            }
        }
        yielding.hold_back_other_phones(context, entered_count);

        for mut question in comparison.questions.into_values() {
            for (address, _) in &question.candidates {
                question.rows.hidden.extend(others[address].iter().map(|row| (row.source, address.clone())));
            }
            question.rows.hidden.dedup();
            yielding.questions.push(question);
        }
        yielding
    }

    /// If a source gives many people another phone, it probably reads the wrong column, so their access stays open.
    fn hold_back_other_phones(&mut self, context: &Context, people_count: usize) {
        let mut closing = Vec::new();
        for question in &mut self.questions {
            if question.closes() && !context.asked.contains_key(&question.address) {
                closing.push(question);
            }
        }
        let extent = Extent { people_count, changed_count: closing.len() };
        if extent.holds_back(closing.len()) {
            for question in closing {
                question.is_held_back = true;
            }
        }
    }

    /// Handles the entries of a person who has these rows in another source. Returns whether they change.
    fn give_way(&mut self, person: &Person, entries: &[SourceRow], own: &Rows, rows: &[SourceRow]) -> bool {
        let (before, now) = (&person.description, &own.description);
        let has_same_phones = entries.iter().all(|entry| has_phone_of(rows, entry));
        let adds_facts = now.names.len() < before.names.len() || now.mails.len() < before.mails.len();
        // An upgrade deletes no name, and a withdrawn licence is always an exception.
        let must_stay = |entry: &SourceRow| {
            !entry.user.appearance.licensed
                || (adds_facts && entry.is_exception.is_none() && own.address == person.address)
        };
        if has_same_phones && !entries.iter().any(must_stay) {
            self.revisions.extend(entries.iter().map(|entry| (entry.user.id.clone(), None)));
            return true;
        }
        if own.address == person.address {
            if !has_same_phones {
                let candidates = vec![(own.address.clone(), now.clone())];
                let question = Question::new(own.address.clone(), before.clone(), candidates, Kind::OtherPhone);
                self.questions.push(Question { is_listed: true, ..question });
            }
            return false;
        }
        for entry in entries {
            self.revisions.push((entry.user.id.clone(), Some(moved_to(entry.clone(), rows, now))));
        }
        true
    }
}
