//! Moves people between the addresses of the registry, and ends them.
//!
//! A person keeps the id in a move, and each former address points to the new one. If another person takes the address
//! of a missing one, the missing person waits at an address without a phone.

use lyncpin_core::people::person_id::{Address, PersonId};
use lyncpin_protocol::sip::transaction::fingerprint;

use super::listing::ListedRows;
use super::machine::{AddressPeriod, AddressRecord, Marks, RegisteredPerson, State};
use super::review::{AddressRecords, add_vacant};

/// The most former addresses, aliases or colleagues of one person. Beyond it, the second oldest is dropped.
const REMEMBERED_MAX: usize = 16;

/// A fact about a person that the list does not show. Carrying it out again changes nothing.
#[derive(Clone, Debug)]
pub(super) enum Decision {
    /// The rows at this address are the person's.
    IsAt(Address),
    /// The rows at these addresses are other people's.
    IsNoneOf(Vec<Address>),
    HasLeft,
    /// An administrator has removed an entry. The person ends if it was the last one.
    HasLostEntry,
    /// An answer is undone. This was the person's record before it.
    Returns(Box<AddressRecord>),
}

/// A copy of the registry that a review changes.
pub(crate) struct Draft {
    pub records: AddressRecords,
    /// The pairs of addresses whose changes must be stored together.
    pub linked: Vec<(Address, Address)>,
    pub now_ms: u64,
}

/// The present address of a person. `None`: the person was removed.
pub(crate) fn address_of(records: &AddressRecords, person: &PersonId) -> Option<Address> {
    let first = records.get(&person.first_address)?;
    if first.person.has_id(person) {
        return Some(person.first_address.clone());
    }
    for (_, address) in &first.moved {
        if let Some(record) = records.get(address)
            && record.person.has_id(person)
        {
            return Some(address.clone());
        }
    }
    None
}

fn remember<T: PartialEq>(list: &mut Vec<T>, one: T) {
    if !list.contains(&one) {
        list.push(one);
    }
    if list.len() > REMEMBERED_MAX {
        list.remove(1);
    }
}

/// An address without a phone, for a missing person whose own address has gone to another one.
pub(super) fn parking_address(person: &PersonId) -> Address {
    Address::of(&format!("waiting.{:016x}@lyncpin.invalid", fingerprint(person.to_string().as_bytes())))
}

impl Draft {
    pub fn person_mut(&mut self, address: &Address) -> &mut RegisteredPerson {
        &mut add_vacant(&mut self.records, address).person
    }

    /// The present addresses of the people who are known not to be this holder.
    pub fn colleagues_of(&self, registered: &RegisteredPerson) -> Vec<Address> {
        let mut addresses = Vec::new();
        for person in &registered.colleagues {
            if self.records.contains_key(&person.first_address) {
                addresses.extend(address_of(&self.records, person));
            } else {
                // An address without a record has its first holder.
                addresses.push(person.first_address.clone());
            }
        }
        addresses
    }

    /// Carries out the part of a decision that needs no rows.
    pub(super) fn prepare(&mut self, person: &PersonId, decision: &Decision) {
        match (address_of(&self.records, person), decision) {
            (present, Decision::Returns(saved)) => self.bring_back(present, saved),
            (None, _) | (_, Decision::IsAt(_)) => {}
            (Some(address), Decision::HasLeft) => self.end(&address),
            (Some(address), Decision::IsNoneOf(others)) => {
                for other in others.iter().filter(|other| **other != address) {
                    let colleague = self.person_mut(other).id.clone();
                    remember(&mut self.person_mut(&address).colleagues, colleague);
                }
            }
            (Some(address), Decision::HasLostEntry) => {
                let RegisteredPerson { state, marks, .. } = self.person_mut(&address);
                if *state == State::Away && marks.domain.is_none() && marks.in_file.is_none() {
                    self.end(&address);
                }
            }
        }
    }

    /// Marks a holder as missing, and returns the holder's next address. `is_taken`: the present one has other rows.
    pub fn mark_missing(&mut self, address: &Address, is_taken: bool) -> Address {
        let now_ms = self.now_ms;
        let person = self.person_mut(address);
        if matches!(person.state, State::Listed | State::Restored) {
            person.left_ms = Some(now_ms);
        }
        person.state = State::Away;
        if !is_taken {
            return address.clone();
        }
        let parking = parking_address(&person.id);
        self.move_person(address, &parking);
        parking
    }

    /// Moves a person to an address that no known person has.
    pub fn move_person(&mut self, from: &Address, to: &Address) {
        let now_ms = self.now_ms;
        let mut person = add_vacant(&mut self.records, from).vacate(now_ms);
        if *from != parking_address(&person.id) {
            let period = AddressPeriod { address: from.clone(), from_ms: person.since_ms, until_ms: now_ms };
            remember(&mut person.former, period);
        }
        person.since_ms = now_ms;
        // A call or a sign-in may have reached the new address before this review.
        let present = self.person_mut(to);
        if present.state == State::Unchecked {
            person.since_ms = present.since_ms;
            remember(&mut person.aliases, present.id.clone());
            person.disputed.passed.append(&mut present.disputed.passed);
        }
        self.linked.push((from.clone(), to.clone()));
        self.place(person, to);
    }

    /// Stores a holder at an address, to which all the person's earlier addresses then point.
    fn place(&mut self, person: RegisteredPerson, to: &Address) {
        let first_addresses = person.aliases.iter().chain([&person.id]).map(|id| &id.first_address);
        for address in person.former.iter().map(|stay| &stay.address).chain(first_addresses) {
            let moved = &mut add_vacant(&mut self.records, address).moved;
            moved.retain(|(id, _)| !person.has_id(id));
            moved.push((person.id.clone(), to.clone()));
            self.linked.push((address.clone(), to.clone()));
        }
        *self.person_mut(to) = person;
    }

    /// Removes a person, and bars the account of single sign-on from the person's addresses.
    pub fn end(&mut self, last: &Address) {
        let record = add_vacant(&mut self.records, last);
        let person = record.vacate(self.now_ms);
        record.ended_names.extend(person.names_in_settings.keys().cloned());
        let Some((subject, binding)) = person.bar(last) else { return };
        for AddressPeriod { address, .. } in person.stays(last) {
            add_vacant(&mut self.records, &address).add_bar(&subject, Some(binding.clone()));
            self.linked.push((address, last.clone()));
        }
    }

    /// Gives a person the former address and rows again. `present`: the address, unless the person has ended.
    fn bring_back(&mut self, present: Option<Address>, AddressRecord { address, person: saved, .. }: &AddressRecord) {
        if present.as_ref() != Some(address) && self.person_mut(address).state != State::Vacant {
            self.mark_missing(address, true);
        }
        match present {
            Some(present) if present == *address => {}
            Some(present) => self.move_person(&present, address),
            None => {
                if let Some(subject) = &saved.subject {
                    for stay in saved.stays(address) {
                        add_vacant(&mut self.records, &stay.address).forget(subject);
                    }
                }
                self.place(saved.clone(), address);
            }
        }
        let person = self.person_mut(address);
        let RegisteredPerson { state, left_ms, marks, description, file_rows, colleagues, .. } = saved.clone();
        *person = RegisteredPerson { state, left_ms, marks, description, file_rows, colleagues, ..person.clone() };
    }

    /// Stores rows with the holder of their address, who has their key or is new.
    pub(super) fn note_rows(&mut self, address: &Address, rows: &ListedRows) {
        let record = add_vacant(&mut self.records, address);
        let person = &mut record.person;
        // The session of a removed person may have had further calls.
        if person.state == State::Vacant && record.generation > 0 {
            person.since_ms = self.now_ms;
        }
        person.left_ms = None;
        let (mut description, entries) = rows.own_part(person);
        if let Some(before) = &person.description {
            description = description.or_names_of(before);
        }
        let domain = rows.marks.domain.clone().or(person.marks.domain.take());
        person.marks = Marks { domain, entries, ..rows.marks.clone() };
        person.description = Some(description);
        person.file_rows.clone_from(&rows.in_file);
        person.state = State::Listed;
    }
}
