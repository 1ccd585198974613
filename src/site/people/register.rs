//! Reads and changes the register in the store. An address without a record has its first holder.

use std::sync::Arc;

use lyncpin_node::runtime::run_blocking;
use lyncpin_node::store::kinds::RecordType;
use lyncpin_node::store::site::{Edit, EditError};
use lyncpin_node::store::{RecordBody, Records};
use lyncpin_proto::machine::person_id::{Address, PersonId};
use lyncpin_proto::machine::personal_phone::PersonalPhone;
use lyncpin_proto::machine::transaction::fingerprint;

use super::machine::{AddressRecord, State};

pub(crate) const PREFIX: &str = RecordType::AddressRecord.prefix();

impl RecordBody for AddressRecord {
    const KIND: u8 = RecordType::AddressRecord as u8;
}

/// An address may be longer than a key.
pub(crate) fn key(address: &Address) -> Arc<str> {
    format!("{PREFIX}{:016x}", fingerprint(address.as_str().as_bytes())).into()
}

/// A view of the store that maps addresses to people, and people to addresses.
#[derive(Clone)]
pub struct Register(pub Records);

impl Register {
    pub fn address_record(&self, address: &Address) -> AddressRecord {
        match self.0.load::<AddressRecord>(&key(address)) {
            Ok(Some(stored)) => stored.value,
            Ok(None) | Err(_) => AddressRecord::first(address.clone(), State::Vacant),
        }
    }

    /// Reads every record.
    pub fn all(&self) -> impl Iterator<Item = AddressRecord> {
        self.0.load_all::<AddressRecord>(PREFIX).flatten().map(|stored| stored.value)
    }

    /// The records that bind or bar this account of single sign-on. Reads every record, on another thread.
    pub async fn naming(&self, subject: &str) -> Vec<AddressRecord> {
        let (register, subject) = (self.clone(), subject.to_owned());
        run_blocking(move || register.all().filter(|one| one.is_bound_to(&subject) || one.bars(&subject)).collect())
            .await
    }

    pub fn person_at(&self, address: &Address) -> PersonId {
        self.address_record(address).holder.id
    }

    /// `None`: the person was removed.
    pub fn address_of(&self, person: &PersonId) -> Option<Address> {
        let mut places = self.places(&person.first_address);
        places.find(|address| self.address_record(address).holder.has_id(person))
    }

    /// This address, and those that its former holders have now.
    pub fn places(&self, address: &Address) -> impl Iterator<Item = Address> + use<> {
        let moved = self.address_record(address).moved.into_iter().map(|(_, to)| to);
        [address.clone()].into_iter().chain(moved)
    }

    /// The record that is stored at this address, or an empty one if it belongs to a former holder.
    pub fn own_record(&self, address: &Address, stored: PersonalPhone) -> PersonalPhone {
        if let Some(person) = &stored.person
            && !self.address_record(address).holder.has_id(person)
        {
            return stored.left_behind();
        }
        stored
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
