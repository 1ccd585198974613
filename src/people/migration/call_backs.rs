//! Stores the call-backs for [`super::missed_calls`], and removes the old forms.
//!
//! The order is: the call-backs, `is_decided` in the journals, the people's records. So an interruption loses no caller.
//! And a node of 0.9.0 never finds an undecided call without `converted_ms`, which it would convert again.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use lyncpin_core::call_records::call_back::{CallBack, Owner};
use lyncpin_core::call_records::call_journal::{CallResult, RECENT_MAX};
use lyncpin_core::call_records::monitored_call::journal_of_call;
use lyncpin_core::people::person_id::{Address, PersonId};
use lyncpin_core::people::user_profile::UserProfile;
use lyncpin_http::ApiError;
use lyncpin_node::actor::user_profile::{self, PREFIX};
use lyncpin_node::calls::{CALL_BACKS, CallFeed, PhoneCall, accepts_call_backs, call_back_key, keep_call_back};
use lyncpin_node::runtime::run_blocking;
use lyncpin_node::store::kinds::RecordType;
use lyncpin_node::store::site::Edit;
use lyncpin_node::store::{Record, RecordBody, Records, part_of};
use serde::Deserialize;
use serde::de::IgnoredAny;
use serde_json::{Value, json};
use tracing::info;

use super::missed_calls::{NAMES, OldRecord, is_copy, is_undecided, strip_record};
use super::{BATCH, EARLIER_CALLS, JOURNAL, Raw, all_with_names, elements, is_changed_by, rewrite, strip};
use crate::registry::People;
use crate::registry::records::PersonRegistry;

const PHONE: u8 = UserProfile::KIND;
const JOURNALS: &str = RecordType::CallJournal.prefix();

/// The people's records that have old members.
pub(super) fn old_records(records: &Records) -> Vec<(Arc<str>, Value)> {
    let mut found = all_with_names::<PHONE>(records, PREFIX, &NAMES);
    found.retain(|(_, record)| is_changed_by(record, strip_record));
    found
}

/// Whether a person's record in a backup has missed calls. See [`People::restore_missed_calls`].
pub fn has_missed_calls(saved: &Record) -> bool {
    part_of::<UserProfile, OldRecord>(saved).is_ok_and(|old| old.has_entries())
}

/// The ended calls in a journal, or in a record of earlier calls.
#[derive(Default, Deserialize)]
#[serde(default)]
struct EndedCalls {
    #[serde(alias = "calls")]
    recent: Vec<PhoneCall>,
    /// The sessions that wrote the journal, up to version 0.6.
    reporters: Option<IgnoredAny>,
}

/// An index of the journals, or of the records of earlier calls.
#[derive(Default)]
struct Journals<const KIND: u8> {
    by_user: BTreeMap<Address, Vec<Record>>,
    /// The keys of those with old forms.
    old: Vec<Arc<str>>,
    /// The users of the undecided calls.
    undecided: BTreeSet<Address>,
}

impl<const KIND: u8> Journals<KIND> {
    fn read(records: &Records, kind: RecordType) -> Self {
        let mut journals = Self::default();
        for record in records.store().scan(kind.prefix()) {
            let EndedCalls { recent, reporters } = Self::calls_in(&record);
            let undecided =
                Vec::from_iter(recent.iter().filter(|call| is_undecided(call)).flat_map(|call| &call.users));
            if reporters.is_some() || !undecided.is_empty() {
                journals.old.push(record.key.clone());
            }
            journals.undecided.extend(undecided.into_iter().map(|user| Address::of(user)));
            for user in BTreeSet::from_iter(recent.iter().flat_map(|call| &call.users)) {
                journals.by_user.entry(Address::of(user)).or_default().push(record.clone());
            }
        }
        journals
    }

    fn calls_in(record: &Record) -> EndedCalls {
        part_of::<Raw<KIND>, EndedCalls>(record).unwrap_or_default()
    }

    /// Newest first.
    fn calls_at(&self, user: &str) -> Vec<PhoneCall> {
        let address = Address::of(user);
        let records = self.by_user.get(&address).into_iter().flatten();
        let mut calls = Vec::from_iter(records.flat_map(|record| Self::calls_in(record).recent));
        calls.retain(|call| call.users.iter().any(|other| Address::of(other) == address));
        calls.sort_by_key(|call| std::cmp::Reverse(call.started_ms));
        calls
    }
}

/// The calls of an address in the journals. The node's feed may not have read them yet.
pub(super) fn calls_at(records: &Records, address: &Address) -> Vec<PhoneCall> {
    Journals::<JOURNAL>::read(records, RecordType::CallJournal).calls_at(address.as_str())
}

/// A person whose calls are converted.
struct Person {
    /// The present one.
    address: Address,
    phone: UserProfile,
    old: OldRecord,
}

/// The changes that the old forms require.
struct Conversion {
    registry: PersonRegistry,
    feed: Arc<CallFeed>,
    journals: Journals<JOURNAL>,
    earlier: Journals<EARLIER_CALLS>,
    /// The stored call-backs, by their callers.
    stored: BTreeMap<String, Vec<CallBack>>,
    call_backs: BTreeMap<Arc<str>, CallBack>,
    /// The results of undecided calls that only the people's records have, by the ids of the calls.
    results: BTreeMap<String, CallResult>,
}

impl Conversion {
    /// Reads all past calls: call it on a thread that serves no session.
    fn new(registry: PersonRegistry, feed: Arc<CallFeed>) -> Self {
        let mut stored: BTreeMap<String, Vec<CallBack>> = BTreeMap::new();
        for one in registry.0.load_partial::<CallBack, CallBack>(CALL_BACKS).flatten() {
            stored.entry(one.value.call.number.clone()).or_default().push(one.value);
        }
        let journals = Journals::read(&registry.0, RecordType::CallJournal);
        let earlier = Journals::read(&registry.0, RecordType::EarlierCalls);
        Self { registry, feed, journals, earlier, stored, call_backs: BTreeMap::new(), results: BTreeMap::new() }
    }

    /// The people who have missed calls in their records, or undecided ones in the journals.
    fn people(&self) -> Vec<Person> {
        let users = self.journals.undecided.iter().chain(&self.earlier.undecided);
        let concerned = BTreeSet::from_iter(users.flat_map(|user| self.registry.places(user)));
        let mut without_record = concerned.clone();
        let mut people = Vec::new();
        for record in self.registry.0.store().scan(PREFIX) {
            let Ok(mut phone) = part_of::<UserProfile, UserProfile>(&record) else { continue };
            let mut old = part_of::<UserProfile, OldRecord>(&record).unwrap_or_default();
            let mut address = Address::of(record.key.trim_start_matches(PREFIX));
            // A review may have been interrupted before it moved or removed the record.
            match phone.person.as_ref().map(|person| self.registry.address_of(person)) {
                Some(Some(present)) => address = present,
                Some(None) => {
                    phone = phone.left_behind();
                    old.missed.clear();
                }
                None => {}
            }
            without_record.remove(&address);
            if old.has_entries() || concerned.contains(&address) {
                people.push(Person { address, phone, old });
            }
        }
        let without_record = without_record.into_iter();
        people.extend(without_record.map(|address| Person {
            address,
            phone: Default::default(),
            old: Default::default(),
        }));
        people
    }

    fn add(&mut self, Person { address, phone, old }: &Person) {
        let last_calls = |user: &str| Vec::from_iter(self.journals.calls_at(user).into_iter().take(RECENT_MAX));
        let recent = self.registry.own_calls(address, phone, last_calls);
        let all_calls = |user: &str| [self.journals.calls_at(user), self.earlier.calls_at(user)].concat();
        for call in self.registry.own_calls(address, phone, all_calls).into_iter().filter(is_undecided) {
            // If one user of a shared phone has missed the call, it stays missed.
            match old.result_of(&call) {
                Some(result) if result == call.result() => _ = self.results.insert(call.id, result),
                Some(result) => _ = self.results.entry(call.id).or_insert(result),
                None => {}
            }
        }

        let person = self.registry.person_at(address);
        for call_back in old.call_backs(recent) {
            self.add_call_back(call_back, &person, phone.domain_owner().map(|account| (account, &person)));
        }
        for set_aside in &old.owners.set_aside {
            for call_back in set_aside.calls.call_backs(Vec::new()) {
                // It follows the account from this address. Until then, the address's holder must not see it.
                let is_hidden =
                    phone.marks.is_of_former_owner || phone.marks.owner_since_ms > Some(call_back.call.last_ms());
                let no_person = PersonId { first_address: Address::of("set.aside@lyncpin.invalid"), generation: 0 };
                self.add_call_back(
                    call_back,
                    if is_hidden { &person } else { &no_person },
                    Some((&set_aside.id, &person)),
                );
            }
        }
    }

    /// `account`: the owner's domain account, and the person at its address.
    fn add_call_back(&mut self, mut call_back: CallBack, owner: &PersonId, account: Option<(&str, &PersonId)>) {
        let owner = Owner::Person(owner.clone());
        let is_own = |one: &CallBack| {
            one.owed_by.contains(&owner) || account.is_some_and(|(account, _)| one.accounts.contains_key(account))
        };
        let mut of_caller = self.stored.get(&call_back.call.number).into_iter().flatten();
        if of_caller.any(|one| is_own(one) && is_copy(&call_back.call, &one.call)) {
            return;
        }
        call_back.closed_by = self.closed_by(&call_back.call.key).or(call_back.closed_by);
        let key = call_back_key(&call_back.call);
        let is_kept = accepts_call_backs(&self.feed) && keep_call_back(&self.feed, &mut call_back);
        // An unreadable record would stop the commit of all others.
        if is_kept && self.registry.0.load::<CallBack>(&key).is_ok() {
            let call_back = self.call_backs.entry(key).or_insert(call_back);
            call_back.owed_by.push(owner);
            call_back.accounts.extend(account.map(|(account, person)| (account.to_owned(), person.clone())));
        }
    }

    /// The line with which version 0.5 has closed the missed call with this key. Empty: the site's lists are masked.
    fn closed_by(&self, key: &str) -> Option<String> {
        let record = self.registry.0.store().read(&format!("{JOURNALS}{:016x}", journal_of_call(key)))?;
        Some(Journals::<JOURNAL>::calls_in(&record).recent.pop()?.answered_by)
    }

    /// A call-back that exists keeps its state. It only gains the owners, who may share the phone.
    async fn store_call_backs(&self) -> Result<(), ApiError> {
        let decide = |key: &str, stored: Option<&CallBack>| -> Result<Edit<CallBack>, !> {
            let converted = &self.call_backs[key];
            let mut call_back =
                stored.cloned().unwrap_or_else(|| CallBack { owed_by: Vec::new(), ..converted.clone() });
            for owner in &converted.owed_by {
                if !call_back.owed_by.contains(owner) {
                    call_back.owed_by.push(owner.clone());
                }
            }
            call_back.accounts.extend(converted.accounts.clone());
            Ok(Edit::Put(call_back))
        };
        for some in Vec::from_iter(self.call_backs.keys().cloned()).chunks(BATCH) {
            self.registry.0.edit_all(some, decide).await.map_err(ApiError::failed)?;
        }
        Ok(())
    }

    /// Gives the undecided calls in the list at this pointer their results.
    fn decide_calls(&self, journal: &mut Value, pointer: &str) {
        strip(journal, "", &["reporters", "just_ended"]);
        for entry in elements(journal, pointer) {
            let Some(call) = PhoneCall::deserialize(&*entry).ok().filter(is_undecided) else { continue };
            entry["is_decided"] = json!(true);
            if let Some(result) = self.results.get(&call.id) {
                entry["result"] = json!(result);
            }
        }
    }
}

impl People {
    /// `has_old_journals`: false if they are converted already.
    pub(super) async fn convert_missed_calls(&self, has_old_journals: bool) -> Result<(), ApiError> {
        let (registry, feed) = (self.registry.clone(), self.calls.clone());
        let planning = run_blocking(move || {
            let old = old_records(&registry.0);
            let has_entries =
                old.iter().any(|(_, json)| OldRecord::deserialize(json).is_ok_and(|old| old.has_entries()));
            let conversion = (has_old_journals || has_entries).then(|| {
                let mut conversion = Conversion::new(registry, feed);
                conversion.people().iter().for_each(|person| conversion.add(person));
                conversion
            });
            (Vec::from_iter(old.into_iter().map(|(key, _)| key)), conversion)
        });
        let (keys, conversion) = planning.await;

        let records = &self.registry.0;
        if let Some(conversion) = conversion {
            conversion.store_call_backs().await?;
            let Conversion { journals, earlier, call_backs, .. } = &conversion;
            rewrite::<JOURNAL>(records, &journals.old, |_, json| conversion.decide_calls(json, "/recent")).await?;
            rewrite::<EARLIER_CALLS>(records, &earlier.old, |_, json| conversion.decide_calls(json, "/calls")).await?;
            if !call_backs.is_empty() {
                info!(count = call_backs.len(), "the missed calls of an older release are call-backs now");
            }
        }
        let convert = |key: &str, record: &mut Value| {
            strip_record(record);
            // Only a record that names its person gives that person a list of call-backs of the full length.
            if let Some(members) = record.as_object_mut()
                && let Ok(present) = self.registry.load(&Address::of(key.trim_start_matches(PREFIX)))
            {
                members.entry("person").or_insert(json!(present.person.id));
            }
        };
        rewrite::<PHONE>(records, &keys, convert).await
    }

    /// Converts the missed calls in these records of a backup, and returns the number of new call-backs. Call it after the
    /// rest of each record has been restored at the address beside it.
    pub async fn restore_missed_calls(&self, saved: Vec<(Address, Record)>) -> Result<usize, ApiError> {
        if saved.is_empty() {
            return Ok(0);
        }
        let (registry, feed) = (self.registry.clone(), self.calls.clone());
        let planning = run_blocking(move || {
            let people = Vec::from_iter(saved.into_iter().filter_map(|(at, record)| restored(&registry, at, &record)));
            let mut conversion = Conversion::new(registry, feed);
            people.iter().for_each(|person| conversion.add(person));
            conversion
        });
        let conversion = planning.await;
        conversion.store_call_backs().await?;
        Ok(conversion.call_backs.len())
    }
}

/// The person at this address, with those missed calls of a backup whose preferences the restore has admitted or set aside.
fn restored(registry: &PersonRegistry, address: Address, saved: &Record) -> Option<Person> {
    let mut old = part_of::<UserProfile, OldRecord>(saved).ok()?;
    let saved = part_of::<UserProfile, UserProfile>(saved).ok()?;
    let phone = registry.0.load::<UserProfile>(&user_profile::key(address.as_str())).ok()??.value;
    if !phone.clone().admit(&saved) {
        let mut alone = UserProfile::default();
        alone.admit(&saved);
        old = old.into_set_aside(alone.domain_owner()?);
    }
    old.owners.set_aside.retain(|one| phone.set_aside().iter().any(|preferences| preferences.id == one.id));
    Some(Person { address, phone, old })
}
