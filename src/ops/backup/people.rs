//! Restores the person registry and its open questions. It comes first, because accounts and records name its ids.

use std::collections::BTreeMap;
use std::sync::Arc;

use lyncpin_core::people::person_id::{Address, PersonId};
use lyncpin_core::restore::Skip;
use lyncpin_node::calls::PhoneCall;
use lyncpin_node::store::site::{Edit, EditError};
use lyncpin_node::store::{Record, part_of};
use lyncpin_people::identity::IdentityConflict;
use lyncpin_people::migration::held_import;
use lyncpin_people::migration::registry::ConvertedRecord;
use lyncpin_people::registry::binding::right_of;
use lyncpin_people::registry::machine::{AddressRecord, RegisteredPerson, State};
use lyncpin_people::registry::records::{PersonRegistry, key};
use lyncpin_people::user_list::{UserList, UserRefused, held_back};

use super::choices::IsRevoked;

/// Records in one change.
const BATCH: usize = 256;

/// The registry as the backup has it.
pub(super) struct SavedPeople {
    registry: PersonRegistry,
    address_records: BTreeMap<Arc<str>, ConvertedRecord>,
    /// For each address with an entry in the backup: whether that person is in the list after the restore.
    returning: BTreeMap<Address, bool>,
    /// Removals after the backup are undone.
    also_removed: bool,
}

impl SavedPeople {
    /// `named`: the addresses that the backup's other records name. The registry may lack them.
    pub fn new(
        registry: PersonRegistry,
        saved: &[Record],
        named: impl Iterator<Item = Address>,
        returning: BTreeMap<Address, bool>,
        also_removed: bool,
        now_ms: u64,
    ) -> Self {
        let mut address_records: BTreeMap<Arc<str>, ConvertedRecord> = BTreeMap::new();
        for record in saved {
            if let Some(address_record) = ConvertedRecord::from_backup(record, now_ms) {
                address_records.insert(record.key.clone(), address_record);
            }
        }
        for address in named {
            address_records
                .entry(key(&address))
                .or_insert_with(|| AddressRecord::first(address, State::Restored).into());
        }
        Self { registry, address_records, returning, also_removed }
    }

    /// Leaves out the accounts of single sign-on that an administrator has made the site forget since.
    pub fn without_forgotten(mut self, is_revoked: &IsRevoked) -> Self {
        for ConvertedRecord { record, .. } in self.address_records.values_mut() {
            let subjects = record.person.subject.iter().chain(&record.barred_subjects);
            let forgotten: Vec<String> = subjects.filter(|subject| is_revoked(&right_of(subject))).cloned().collect();
            for subject in &forgotten {
                record.forget(subject);
            }
        }
        self
    }

    /// The person who had this address at the time of the backup.
    pub fn person_at(&self, address: &Address) -> PersonId {
        let saved = self.address_records.get(&key(address)).map(|saved| saved.record.clone());
        saved.unwrap_or_else(|| AddressRecord::first(address.clone(), State::Restored)).person.id
    }

    /// `None`: the person has been removed since.
    pub fn address_of(&self, person: &PersonId) -> Option<Address> {
        self.registry.address_of(person)
    }

    /// Whether the backup's person of this address stays out of the list. Their preferences must stay out too, because a
    /// new site cannot tell that person from the one who has the address now, or gets it later.
    pub fn is_left_out(&self, address: &Address) -> bool {
        self.returning.get(address) == Some(&false)
    }

    /// Whether this person of the backup is not at the site after the restore.
    pub fn is_gone(&self, person: &PersonId) -> bool {
        self.address_of(person).is_none_or(|address| self.is_left_out(&address))
    }

    /// Removes the people who are gone from a call, so that no successor sees it. False: no person is left.
    pub fn admit(&self, call: &mut PhoneCall) -> bool {
        if call.people.is_empty() {
            call.users.retain(|user| !self.is_left_out(&Address::of(user)));
            return !call.users.is_empty();
        }
        call.people.retain(|person| !self.is_gone(person));
        !call.people.is_empty()
    }

    /// The new id of the backup's person of this address, who has been removed since. Err: the person stays removed.
    pub fn returned_person(&self, address: &Address) -> Result<PersonId, Skip> {
        if !self.also_removed {
            return Err(Skip::Removed);
        }
        if self.returns_to(address) { Ok(self.registry.person_at(address)) } else { Err(Skip::NoPerson) }
    }

    /// Whether the restore enters the backup's person at an address that is free, or a source lists that person again.
    fn returns_to(&self, address: &Address) -> bool {
        let present = self.registry.address_record(address).person;
        if present.state == State::Vacant {
            return self.returning.get(address) == Some(&true);
        }
        let Some(ConvertedRecord { record: saved, .. }) = self.address_records.get(&key(address)) else { return false };
        self.also_removed && self.address_of(&saved.person.id).is_none() && is_listed_again(&saved.person, &present)
    }

    /// Removals and renames at this site stay. An invitation is not restored, because it may have been used since.
    fn decide(&self, converted: &ConvertedRecord, present: Option<&ConvertedRecord>) -> Edit<ConvertedRecord> {
        let saved = &converted.record;
        if self.is_left_out(&saved.address) {
            return Edit::Keep;
        }
        if let Some(ConvertedRecord { record: present, .. }) = present {
            // The address has had a removal or a rename at this site.
            if !present.is_first() {
                return if self.returns_to(&present.address) { rebound(present, saved) } else { Edit::Keep };
            }
            if saved.is_first() && !lacks_binding(present, saved) {
                return Edit::Keep;
            }
        }

        let mut restored = converted.clone();
        let person = &mut restored.record.person;
        person.invitation = None;
        if matches!(person.state, State::Listed | State::Unchecked) {
            person.state = State::Restored;
        }
        Edit::Put(restored)
    }

    pub async fn restore(&self) -> Result<(), EditError<!>> {
        let decide =
            |key: &str, present: Option<&ConvertedRecord>| Ok::<_, !>(self.decide(&self.address_records[key], present));
        for some in Vec::from_iter(self.address_records.keys().cloned()).chunks(BATCH) {
            self.registry.0.edit_all(some, decide).await?;
        }
        Ok(())
    }
}

/// Whether the list has exactly the rows of the saved person. An entry without a name may be a successor's.
fn is_listed_again(saved: &RegisteredPerson, present: &RegisteredPerson) -> bool {
    let Some(rows) = &saved.description else { return false };
    present.state == State::Listed
        && present.description == saved.description
        && present.marks.domain == saved.marks.domain
        && (present.marks.entries.is_empty() || !rows.names.is_empty())
}

/// A removal has barred the person's account at the provider. It is theirs again when the removal is undone.
fn rebound(present: &AddressRecord, saved: &AddressRecord) -> Edit<ConvertedRecord> {
    let mut address_record = present.clone();
    if let Some(subject) = &saved.person.subject
        && present.bars(subject)
        && present.person.subject.is_none()
    {
        address_record.forget(subject);
        address_record.person.subject = Some(subject.clone());
        address_record.person.binding.clone_from(&saved.person.binding);
    }
    Edit::Put(address_record.into())
}

fn lacks_binding(present: &AddressRecord, saved: &AddressRecord) -> bool {
    present.person.subject.is_none() && saved.person.subject.is_some()
}

// Restores the open questions of imports, whose rows exist nowhere else.
//
// A question returns only together with its person, because it may have been answered otherwise. The review asks again
// about the users file and Active Directory.

/// Call it after the registry is restored, and before the users are.
pub(super) async fn restore_questions(
    list: &UserList,
    registry: &PersonRegistry,
    saved: &[Record],
) -> Result<(), UserRefused> {
    let mut conflicts = Vec::new();
    for record in saved {
        if let Ok(conflict) = part_of::<IdentityConflict, IdentityConflict>(record)
            && conflict.is_of_import()
            && registry.address_record(&conflict.address).person.state == State::Restored
        {
            conflicts.push(conflict);
        }
    }
    if conflicts.iter().any(|conflict| conflict.is_held_back) {
        held_import::restore(list, &registry.0, saved).await?;
    }
    held_back::add_conflicts(list, &[], &conflicts).await?;
    Ok(())
}
