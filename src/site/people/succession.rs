//! Decides who has each address, by comparing the register with the user list.
//!
//! A row that proves no person always begins a new one. If it resembles a missing person, it becomes that person's
//! candidate, and the answer "same person" merges the two. A missing person whose address has such a row waits at an
//! address without a phone. So a doubt neither grants nor deletes anything.

use std::collections::{BTreeMap, BTreeSet};

use lyncpin_proto::machine::person_id::{Address, PersonId};
use lyncpin_proto::machine::transaction::fingerprint;
use lyncpin_users::identity::Description;

use super::listing::{Fate, Listing};
use super::machine::{Holder, Marks, State, Stay};
use super::review::{AddressRecords, add_vacant};

/// Former addresses, aliases, candidates or colleagues of one person. Of more, the oldest after the first are forgotten.
const REMEMBERED_MAX: usize = 16;
/// The account, calls and favourites of a missing person are kept for this long, and while a question is open.
pub(super) const AWAY_MS_MAX: u64 = 7 * 24 * 3_600_000;

/// A fact about a person that the list does not show. Carrying it out again changes nothing.
#[derive(Clone, Debug)]
pub(super) struct Order {
    pub person: PersonId,
    pub fact: Fact,
}

#[derive(Clone, Debug)]
pub(super) enum Fact {
    /// The person's entries are about to get rows that may be another person's.
    IsOverwritten,
    /// The person may be one of those at these addresses.
    MayBe(Vec<Address>),
    Is(PersonId),
    /// An administrator has confirmed that these rows are the person's.
    HasRows(Description),
    /// All rows at the person's address are the person's, although they differ.
    IsOne,
    /// The person is none of the candidates.
    IsAnother,
    HasLeft,
    /// An administrator has removed an entry. The person ends if it was the last one.
    HasLostEntry,
}

impl Order {
    /// The addresses that need a record.
    pub fn addresses(&self) -> impl Iterator<Item = &Address> {
        let others = if let Fact::MayBe(others) = &self.fact { others.as_slice() } else { &[] };
        others.iter().chain([&self.person.first_address])
    }
}

/// A person who is not proved at the address of the last review.
struct Absentee<'l> {
    address: Address,
    person: PersonId,
    /// The addresses of similar rows, and of those that prove the person.
    similar: Vec<&'l Address>,
    proved: Vec<&'l Address>,
    /// The proof is an id.
    is_identified: bool,
    /// The address with that id also has another person's row.
    meets_other: bool,
    was_listed: bool,
}

pub(super) struct Succession<'s> {
    listing: &'s Listing,
    records: &'s mut AddressRecords,
    now_ms: u64,
    linked: Vec<(Address, Address)>,
}

/// The present address of a person. `None`: the person was removed.
pub(super) fn address_of(records: &AddressRecords, person: &PersonId) -> Option<Address> {
    let moved = records.get(&person.first_address)?.moved.iter().map(|(_, to)| to);
    let has_person = |address: &&Address| records.get(*address).is_some_and(|record| record.holder.has_id(person));
    [&person.first_address].into_iter().chain(moved).find(has_person).cloned()
}

fn remember<T: PartialEq>(list: &mut Vec<T>, more: impl IntoIterator<Item = T>) {
    for one in more {
        if !list.contains(&one) {
            list.push(one);
        }
        if list.len() > REMEMBERED_MAX {
            list.remove(1);
        }
    }
}

impl<'s> Succession<'s> {
    /// Updates the records. Returns the pairs of addresses whose changes must be stored together.
    pub fn decide<'o>(
        listing: &'s Listing,
        records: &'s mut AddressRecords,
        orders: impl Iterator<Item = &'o Order>,
        now_ms: u64,
    ) -> Vec<(Address, Address)> {
        let mut succession = Self { listing, records, now_ms, linked: Vec::new() };
        let absentees = succession.absentees();
        succession.follow(&absentees);
        succession.note_rows();
        orders.for_each(|order| succession.carry_out(order));
        succession.note_rows();
        succession.drop_lapsed_candidates();
        succession.linked
    }

    fn holder(&mut self, address: &Address) -> &mut Holder {
        &mut add_vacant(self.records, address).holder
    }

    /// Ends the people who have certainly left, and returns the others who are not at their addresses.
    fn absentees(&mut self) -> Vec<Absentee<'s>> {
        let listing = self.listing;
        let (mut absentees, mut ended) = (Vec::new(), Vec::new());
        for (address, record) in self.records.iter() {
            let holder = &record.holder;
            let has_expired = holder.left_ms.is_some_and(|left_ms| self.now_ms.saturating_sub(left_ms) > AWAY_MS_MAX);
            let fate = if has_expired && !holder.is_in_doubt() { Fate::Ends } else { listing.fate(record) };
            let (similar, is_identified) = match fate {
                Fate::Stays => continue,
                Fate::Ends => {
                    ended.push(address.clone());
                    continue;
                }
                Fate::MovesTo(to) => (vec![to], true),
                Fate::Missing => (listing.similar_to(record), false),
            };
            let is_proof = |other: &&Address| {
                let rows = &listing.rows[*other].description;
                is_identified || holder.description.as_ref().is_some_and(|before| before.is_proved_by(rows))
            };
            let proved = similar.iter().copied().filter(is_proof).collect();
            let (address, person, was_listed) = (address.clone(), holder.id.clone(), holder.state == State::Listed);
            let meets_other =
                matches!(fate, Fate::MovesTo(to) if listing.rows[to].has_other_than(holder, &self.records[to].holder));
            absentees.push(Absentee { address, person, similar, proved, is_identified, meets_other, was_listed });
        }
        ended.iter().for_each(|address| self.end(address));
        let namesakes = self.namesakes(&absentees);
        for absentee in absentees.iter_mut().filter(|absentee| !absentee.is_identified) {
            absentee.proved.retain(|to| namesakes.iter().all(|namesake| namesake.address != **to));
        }
        absentees.extend(namesakes);
        absentees
    }

    /// The holders whose changed rows fit an absentee of the same name too. Such rows prove neither of them.
    fn namesakes(&self, absentees: &[Absentee<'s>]) -> Vec<Absentee<'s>> {
        let mut addresses = BTreeSet::new();
        for absentee in absentees.iter().filter(|one| one.was_listed && !one.is_identified) {
            let Some(before) = &self.records[&absentee.address].holder.description else { continue };
            addresses.extend(absentee.similar.iter().copied().filter(|other| {
                let (record, rows) = (&self.records[*other], &self.listing.rows[*other]);
                let has_changed = record.holder.description.as_ref().is_some_and(|own| *own != rows.description);
                let fits = before.shares_name(&rows.description) && before.likeness(&rows.description) > 1;
                has_changed
                    && fits
                    && rows.marks.domain.is_none()
                    && !self.is_new(other)
                    && self.listing.fate(record) == Fate::Stays
            }));
        }
        let absentee = |address: &'s Address| Absentee {
            address: address.clone(),
            person: self.records[address].holder.id.clone(),
            similar: vec![address],
            proved: Vec::new(),
            is_identified: false,
            meets_other: false,
            was_listed: true,
        };
        addresses.into_iter().map(absentee).collect()
    }

    /// Moves each absentee to the rows that prove only this person, or else asks.
    fn follow(&mut self, absentees: &[Absentee<'_>]) {
        let mut claims: BTreeMap<(&Address, bool), usize> = BTreeMap::new();
        for absentee in absentees {
            self.set_aside(&absentee.address);
            absentee.proved.iter().for_each(|to| *claims.entry((*to, absentee.is_identified)).or_default() += 1);
        }
        let (identified, others): (Vec<_>, Vec<_>) = absentees.iter().partition(|absentee| absentee.is_identified);
        let mut unproved = Vec::new();
        for absentee in identified.into_iter().chain(others) {
            let Some(from) = address_of(self.records, &absentee.person) else { continue };
            match absentee.proved[..] {
                [to] if claims[&(to, absentee.is_identified)] == 1 && self.is_new(to) && !absentee.meets_other => {
                    self.move_person(&from, to);
                    self.holder(to).state = State::Listed;
                }
                _ => unproved.push((from, absentee)),
            }
        }
        for (address, Absentee { similar, proved, was_listed, .. }) in unproved {
            // The new row may have come before the old one went.
            let is_candidate = |other: &&Address| self.is_new(other) || (*was_listed && proved.contains(other));
            let candidates: Vec<Address> = similar.iter().copied().filter(is_candidate).cloned().collect();
            self.ask(&address, &candidates);
        }
    }

    /// Whether no known person has the rows at this address.
    fn is_new(&self, address: &Address) -> bool {
        let Holder { state, awaits_rows, description, .. } = &self.records[address].holder;
        matches!(state, State::Vacant | State::Unchecked)
            || (*awaits_rows && description.as_ref() != Some(&self.listing.rows[address].description))
    }

    /// Marks a holder as missing, and frees the address if it has rows. Returns where the person waits.
    fn set_aside(&mut self, address: &Address) -> Address {
        let now_ms = self.now_ms;
        let holder = self.holder(address);
        if matches!(holder.state, State::Listed | State::Restored) {
            holder.left_ms = Some(now_ms);
        }
        holder.state = State::Away;
        let waiting = waiting_address(&holder.id);
        if !self.listing.rows.contains_key(address) {
            return address.clone();
        }
        self.move_person(address, &waiting);
        waiting
    }

    fn ask(&mut self, address: &Address, candidates: &[Address]) {
        for other in candidates.iter().filter(|other| *other != address) {
            let candidate = self.holder(other).id.clone();
            let holder = self.holder(address);
            if !holder.colleagues.contains(&candidate) {
                remember(&mut holder.candidates, [candidate]);
                self.linked.push((address.clone(), other.clone()));
            }
        }
    }

    /// Moves a person. A holder at the new address is the same person, and is merged.
    fn move_person(&mut self, from: &Address, to: &Address) {
        let now_ms = self.now_ms;
        let mut holder = add_vacant(self.records, from).vacate(now_ms);
        if *from != waiting_address(&holder.id) {
            remember(&mut holder.former, [Stay { address: from.clone(), from_ms: holder.since_ms, until_ms: now_ms }]);
        }
        let present = self.holder(to).clone();
        if present.state == State::Vacant {
            holder.since_ms = now_ms;
        } else {
            holder = merged(holder, present);
        }
        let ids = Vec::from_iter(holder.aliases.iter().chain([&holder.id]));
        for address in holder.former.iter().map(|stay| &stay.address).chain(ids.iter().map(|id| &id.first_address)) {
            let moved = &mut add_vacant(self.records, address).moved;
            moved.retain(|(id, _)| !holder.has_id(id));
            moved.push((holder.id.clone(), to.clone()));
            self.linked.push((address.clone(), to.clone()));
        }
        self.linked.push((from.clone(), to.clone()));
        *self.holder(to) = holder;
    }

    /// Removes a person, and bars the account of single sign-on from the person's addresses.
    fn end(&mut self, last: &Address) {
        let holder = add_vacant(self.records, last).vacate(self.now_ms);
        let Some((subject, binding)) = holder.bar(last).filter(|_| !holder.is_contested) else { return };
        for Stay { address, .. } in holder.stays(last) {
            add_vacant(self.records, &address).add_bar(&subject, Some(binding.clone()));
            self.linked.push((address, last.clone()));
        }
    }

    /// Stores the rows with the holders of their addresses, who are all proved or new by now.
    fn note_rows(&mut self) {
        for (address, rows) in &self.listing.rows {
            let record = add_vacant(self.records, address);
            let holder = &mut record.holder;
            // The session of a removed person may have had further calls.
            if holder.state == State::Vacant && record.generation > 0 {
                holder.since_ms = self.now_ms;
            }
            if holder.left_ms.take().is_some() {
                holder.candidates.clear();
            }
            let domain = rows.marks.domain.clone().or(holder.marks.domain.take());
            holder.marks = Marks { domain, ..rows.marks.clone() };
            let before = holder.description.replace(rows.description.clone());
            let is_new = matches!(holder.state, State::Vacant | State::Unchecked) || holder.awaits_rows;
            holder.awaits_rows &= before.is_none_or(|before| before == rows.description);
            holder.is_contested |= is_new && rows.may_be_several_people();
            holder.state = State::Listed;
        }
    }

    fn carry_out(&mut self, Order { person, fact }: &Order) {
        let Some(address) = address_of(self.records, person) else { return };
        match fact {
            Fact::IsOverwritten => {
                let waiting = self.set_aside(&address);
                self.holder(&address).awaits_rows = waiting != address;
                self.ask(&waiting, &[address]);
            }
            Fact::MayBe(_) if self.holder(&address).is_contested => {}
            Fact::MayBe(candidates) => self.ask(&address, candidates),
            Fact::Is(other) => {
                if let Some(to) = address_of(self.records, other).filter(|to| *to != address) {
                    self.move_person(&address, &to);
                }
            }
            Fact::IsOne => {
                let holder = self.holder(&address);
                holder.is_contested = false;
                holder.awaits_rows = false;
            }
            Fact::IsAnother => {
                let now_ms = self.now_ms;
                let holder = self.holder(&address);
                remember(&mut holder.colleagues, std::mem::take(&mut holder.candidates));
                holder.left_ms = holder.left_ms.map(|_| now_ms);
            }
            Fact::HasRows(rows) => self.holder(&address).confirmed = Some(rows.clone()),
            Fact::HasLeft => self.end(&address),
            Fact::HasLostEntry => {
                let Holder { state, marks, .. } = self.holder(&address);
                if *state == State::Away && marks.domain.is_none() && marks.in_file.is_none() {
                    self.end(&address);
                }
            }
        }
    }

    /// Drops the candidates who were removed, or have turned out to be another known person.
    fn drop_lapsed_candidates(&mut self) {
        let in_doubt = self.records.values().filter(|record| record.holder.is_in_doubt());
        for address in Vec::from_iter(in_doubt.map(|record| record.address.clone())) {
            let mut candidates = std::mem::take(&mut self.holder(&address).candidates);
            candidates.retain(|candidate| {
                let other = address_of(self.records, candidate).filter(|other| *other != address);
                let holder = other.map(|other| &self.records[&other].holder);
                holder.is_some_and(|holder| holder.id == *candidate && holder.state != State::Vacant)
            });
            self.holder(&address).candidates = candidates;
        }
    }
}

fn waiting_address(person: &PersonId) -> Address {
    Address::of(&format!("waiting.{:016x}@lyncpin.invalid", fingerprint(person.to_string().as_bytes())))
}

/// One person with the id of the earlier holder, the rows of the later one, and the calls and accounts of both.
fn merged(earlier: Holder, later: Holder) -> Holder {
    let Holder { id, mut former, mut aliases, colleagues, invitation, subject, binding, .. } = earlier;
    remember(&mut former, later.former);
    remember(&mut aliases, later.aliases.into_iter().chain([later.id]));
    let (subject, binding) = if subject.is_some() { (subject, binding) } else { (later.subject, later.binding) };
    Holder {
        id,
        former,
        aliases,
        colleagues,
        invitation: later.invitation.or(invitation),
        subject,
        binding,
        awaits_rows: false,
        is_contested: false,
        ..later
    }
}
