//! Reads and changes the registry in the store. An address without a record has its first holder.
//!
//! If a record is unreadable, its address has no phone page, and the data of the people whom it may name is kept. An account
//! or a name that it may bind is given to no other person.

use std::collections::HashSet;
use std::sync::Arc;

use lyncpin_core::people::person_id::{Address, PersonId};
use lyncpin_core::people::phone_book::Search;
use lyncpin_core::people::user_index::user_hash;
use lyncpin_core::people::user_profile::UserProfile;
use lyncpin_node::calls::PhoneCall;
use lyncpin_node::history::{People, Tenure};
use lyncpin_node::store::kinds::RecordType;
use lyncpin_node::store::site::{Edit, EditError};
use lyncpin_node::store::{RecordBody, Records, Unreadable, part_of};
use lyncpin_protocol::sip::transaction::fingerprint;
use serde_json::Value;

use super::machine::{AddressRecord, State};
use super::moves::parking_address;
use super::tracker::Tracker;
use crate::identity::Description;
use crate::migration::keeps_calls_of;
use crate::user_list::UserList;

pub const PREFIX: &str = RecordType::AddressRecord.prefix();

/// The key of an address's record. It has a hash, because an address may be longer than a key.
pub fn key(address: &Address) -> Arc<str> {
    format!("{PREFIX}{:016x}", fingerprint(address.as_str().as_bytes())).into()
}

impl RecordBody for AddressRecord {
    const KIND: u8 = RecordType::AddressRecord as u8;
}

/// A view of the store that maps addresses to people, and people to addresses.
#[derive(Clone)]
pub struct PersonRegistry(pub Records);

impl PersonRegistry {
    /// If the record is unreadable, it returns a substitute without access.
    pub fn address_record(&self, address: &Address) -> AddressRecord {
        self.load(address).unwrap_or_else(|_| AddressRecord::unreadable(address.clone()))
    }

    pub fn load(&self, address: &Address) -> Result<AddressRecord, Unreadable> {
        match self.0.load::<AddressRecord>(&key(address))? {
            Some(stored) => Ok(stored.value),
            None => Ok(AddressRecord::first(address.clone(), State::Vacant)),
        }
    }

    pub(super) fn is_unreadable(&self, address: &Address) -> bool {
        self.load(address).is_err()
    }

    /// Whether the record with this key is unreadable, and may bind or bar this account or name.
    pub(crate) fn may_hide(&self, key: &str, bound: &str) -> bool {
        let Some(record) = self.0.store().read(key) else { return false };
        if part_of::<AddressRecord, AddressRecord>(&record).is_ok() {
            return false;
        }
        // A newer version's record is still JSON.
        let Ok(members) = part_of::<AddressRecord, Value>(&record) else { return true };
        members.to_string().contains(&Value::from(bound).to_string())
    }

    /// Whether an unreadable record leaves it open where this person is, or whether the person was removed.
    pub(super) fn is_untraceable(&self, person: &PersonId) -> bool {
        self.address_of(person).is_none() && self.places(&person.first_address).any(|place| self.is_unreadable(&place))
    }

    /// Whether this person was removed, and has no calls that a successor may still inherit.
    pub fn is_forgotten(&self, person: &PersonId) -> bool {
        for address in self.places(&person.first_address) {
            let Ok(record) = self.load(&address) else { return false };
            if record.person.has_id(person) || keeps_calls_of(&self.0, &address, person) {
                return false;
            }
        }
        true
    }

    /// Reads every record, and skips unreadable ones.
    pub fn all(&self) -> impl Iterator<Item = AddressRecord> {
        self.0.load_partial::<AddressRecord, AddressRecord>(PREFIX).flatten().map(|stored| stored.value)
    }

    pub fn person_at(&self, address: &Address) -> PersonId {
        self.address_record(address).person.id
    }

    /// `None`: the person was removed, or is untraceable.
    pub fn address_of(&self, person: &PersonId) -> Option<Address> {
        let first = self.address_record(&person.first_address);
        if first.person.has_id(person) {
            return Some(person.first_address.clone());
        }
        first.moved.into_iter().map(|(_, to)| to).find(|address| self.address_record(address).person.has_id(person))
    }

    /// This address, and those that its former holders have now.
    pub fn places(&self, address: &Address) -> impl Iterator<Item = Address> + use<> {
        let moved = self.address_record(address).moved.into_iter().map(|(_, to)| to);
        [address.clone()].into_iter().chain(moved)
    }

    /// The record that is stored at this address, or an empty one if it belongs to a former holder.
    pub fn own_record(&self, address: &Address, stored: UserProfile) -> UserProfile {
        if let Some(person) = &stored.person
            && !self.address_record(address).person.has_id(person)
        {
            return stored.left_behind();
        }
        stored
    }

    /// The holder's entries in the journals, newest first. `calls_at` returns those of one of the person's addresses.
    pub fn own_calls(
        &self,
        address: &Address,
        record: &UserProfile,
        calls_at: impl Fn(&str) -> Vec<PhoneCall>,
    ) -> Vec<PhoneCall> {
        if record.marks.is_of_former_owner {
            return Vec::new();
        }
        let person = self.address_record(address).person;
        let mut calls: Vec<PhoneCall> = Vec::new();
        for stay in person.stays_with_calls(address) {
            calls.extend(calls_at(stay.address.as_str()).into_iter().filter(|call| person.has_made(call, &stay)));
        }
        // A person can return to a former address.
        calls.sort_by(|one, other| (other.started_ms, &other.id).cmp(&(one.started_ms, &one.id)));
        calls.dedup_by(|one, other| one.id == other.id);
        calls.retain(|call| call.last_ms() > record.marks.cleared_ms);
        calls
    }

    /// Changes the address records of listed addresses, all or none.
    pub async fn edit<E>(
        &self,
        addresses: &[Address],
        change: impl Fn(&mut AddressRecord) -> Result<(), E>,
    ) -> Result<(), EditError<E>> {
        let keys: Vec<Arc<str>> = addresses.iter().map(key).collect();
        let decide = |key: &str, stored: Option<&AddressRecord>| -> Result<Edit<AddressRecord>, E> {
            let Some(at) = keys.iter().position(|other| **other == *key) else { return Ok(Edit::Keep) };
            let mut record = match stored {
                Some(stored) => stored.clone(),
                None => AddressRecord::first(addresses[at].clone(), State::Unchecked),
            };
            change(&mut record)?;
            Ok(Edit::Put(record))
        };
        self.0.edit_all(&keys, decide).await
    }
}

/// Gives the history the people who have had an address.
pub(super) struct PeopleForHistory {
    pub registry: PersonRegistry,
    pub tracker: Arc<Tracker>,
    pub list: Arc<UserList>,
}

impl People for PeopleForHistory {
    fn name_at(&self, user: &str, at_ms: u64) -> String {
        self.list.name_at(user, at_ms)
    }

    fn tenures(&self, user: &str) -> Vec<Tenure> {
        // A refusal or a trace may name any text.
        if !user.contains('@') {
            return Vec::new();
        }
        let address = Address::of(user);
        let book = self.list.phone_book_at_hand();
        let mut tenures = Vec::new();
        for place in self.registry.places(&address) {
            let person = self.registry.address_record(&place).person;
            let has_no_person = person.state == State::Vacant && person.id.generation > 0;
            if has_no_person || place == parking_address(&person.id) {
                continue;
            }
            let user = place.sip();
            let name = book.name_of(&user).unwrap_or_default();
            tenures.extend(person.stays(&place).filter(|stay| stay.address == address).map(|stay| Tenure {
                period_ms: stay.from_ms..stay.until_ms,
                user: user.clone(),
                name: name.to_owned(),
            }));
        }
        tenures
    }

    fn candidates(&self, names: Option<&Search>) -> HashSet<u64> {
        let book = self.list.phone_book_at_hand();
        let left = self.tracker.left_addresses().into_iter().filter_map(|address| user_hash(address.as_str()));
        left.chain(names.into_iter().flat_map(|names| book.users_like(names))).collect()
    }

    fn are_different(&self, name: &str, other: &str) -> bool {
        let named = |name: &str| Description { names: vec![name.to_owned()], ..Description::default() };
        !name.is_empty() && !other.is_empty() && named(name).has_entirely_other_name(&named(other))
    }
}
