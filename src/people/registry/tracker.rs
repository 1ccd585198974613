//! Notes the addresses that are due for a review, because their rows, accounts, records or calls have changed.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use lyncpin_core::people::person_id::{Address, PersonId};
use lyncpin_core::people::user_index::user_hash;
use lyncpin_core::people::user_list::Source;
use lyncpin_core::people::user_profile::UserProfile;
use lyncpin_node::actor::user_profile;
use lyncpin_node::calls::CallFeed;
use lyncpin_node::store::{Parts, Record, Records, part_of};
use lyncpin_protocol::sip::transaction::fingerprint;
use parking_lot::Mutex;

use super::machine::AddressRecord;
use super::records::PREFIX;
use crate::accounts::account_book::AccountBook;
use crate::user_list::UserList;

/// If more addresses are due, they are reviewed without a request, so that the next request need not wait for them.
const WAITING_MAX: usize = 64;

/// Each method reads the records that have changed: call it on a thread that serves no session.
pub struct Tracker {
    records: Records,
    state: Mutex<State>,
}

#[derive(Default)]
struct State {
    /// `None` within a part: the record is unreadable.
    registry: Parts<Option<RecordOutline>>,
    profiles: Parts<Stake>,
    book: Arc<AccountBook>,
    /// The revision of the user list's index.
    rows: u64,
    due: Due,
}

struct RecordOutline {
    address: Address,
    /// A person has left this address, or has come from another one.
    was_left: bool,
    /// The settings name its person, or a former one.
    has_names: bool,
    /// The hashes of the accounts of single sign-on that it binds or bars.
    subjects: Box<[u64]>,
}

/// The facts of a person's record of the phone page on which a review depends.
#[derive(PartialEq)]
struct Stake {
    has_access: bool,
    person: Option<PersonId>,
    /// By [`user_hash`].
    favourites: Box<[u64]>,
}

/// Each mark has the round in which it was made, so a review removes only those that it has seen.
#[derive(Default)]
struct Due {
    round: u64,
    addresses: BTreeMap<Address, u64>,
    all: Option<u64>,
}

impl Due {
    /// `None`: all addresses.
    fn add(&mut self, addresses: Option<impl IntoIterator<Item = Address>>) {
        match addresses {
            Some(addresses) => self.addresses.extend(addresses.into_iter().map(|address| (address, self.round))),
            None => self.all = self.all.max(Some(self.round)),
        }
    }
}

/// The start of a review.
pub(super) struct Round {
    pub number: u64,
    /// `None`: all addresses are due.
    pub due: Option<BTreeSet<Address>>,
    /// The revision of the rows whose changes are among them.
    pub rows: u64,
}

impl State {
    /// A record that a review has changed is due too, because a further row may fit its new description.
    fn read_registry(&mut self, records: &Records) {
        let due = &mut self.due;
        let read = |stored: &Record| {
            let record = part_of::<AddressRecord, AddressRecord>(stored).ok();
            due.add(record.as_ref().map(|record| [record.address.clone()]));
            Some(record.map(|record| {
                RecordOutline {
                    was_left: !record.is_first() || !record.moved.is_empty(),
                    has_names: !record.person.names_in_settings.is_empty() || !record.ended_names.is_empty(),
                    subjects: record
                        .person
                        .subject
                        .iter()
                        .chain(&record.barred_subjects)
                        .map(|one| fingerprint(one.as_bytes()))
                        .collect(),
                    address: record.address,
                }
            }))
        };
        for (key, former) in self.registry.refresh(records, PREFIX, read) {
            if self.registry.get(&key).is_none() {
                self.due.add(former.flatten().map(|outline| [outline.address]));
            }
        }
    }

    fn read_profiles(&mut self, records: &Records) {
        let mut favourites: BTreeMap<Arc<str>, Vec<Address>> = BTreeMap::new();
        let read = |stored: &Record| {
            let profile = part_of::<UserProfile, UserProfile>(stored).ok()?;
            let named = favourites.entry(stored.key.clone()).or_default();
            named.extend(profile.favourite_addresses().map(|(_, address)| address));
            Some(Stake {
                favourites: named.iter().filter_map(|address| user_hash(address.as_str())).collect(),
                person: profile.person.clone(),
                has_access: has_access(&profile),
            })
        };
        for (key, former) in self.profiles.refresh(records, user_profile::PREFIX, read) {
            if former.as_ref() != self.profiles.get(&key) {
                self.due.add(Some(favourites.remove(&key).into_iter().flatten().chain([address_in(&key)])));
            }
        }
    }
}

/// Whether a record of the phone page has something that a successor must not get.
pub(super) fn has_access(profile: &UserProfile) -> bool {
    *profile != profile.clone().left_behind()
}

/// The address in the key of a record of the phone page.
pub(super) fn address_in(key: &str) -> Address {
    Address::of(key.trim_start_matches(user_profile::PREFIX))
}

impl Tracker {
    pub fn new(records: Records) -> Self {
        Self { records, state: Mutex::default() }
    }

    /// Returns whether many addresses are due.
    pub(super) fn follow(&self) -> bool {
        let mut state = self.state.lock();
        state.read_registry(&self.records);
        state.read_profiles(&self.records);
        state.due.all.is_some() || state.due.addresses.len() > WAITING_MAX
    }

    pub(super) fn begin(&self, list: &UserList, book: &Arc<AccountBook>, calls: &CallFeed) -> Round {
        self.follow();
        let state = &mut *self.state.lock();
        let accounts = book.changes_since(&state.book).into_iter();
        state.due.add(Some(accounts.filter_map(|account| account.user.as_deref()).map(Address::of)));
        state.book = book.clone();
        state.due.add(Some(calls.take_new_users().iter().map(|user| Address::of(user))));

        let index = list.index();
        let rows = index.changed_rows(std::mem::replace(&mut state.rows, index.revision())).map(Vec::from_iter);
        // Only a comparison of the whole file shows that one of its columns has changed.
        let rows = rows.filter(|rows| rows.iter().all(|row| row.source != Source::File));
        state.due.add(rows.map(|rows| rows.into_iter().map(|row| row.address())));

        let due = state.due.all.is_none().then(|| state.due.addresses.keys().cloned().collect());
        state.due.round += 1;
        Round { number: state.due.round - 1, due, rows: state.rows }
    }

    /// The review of this round is complete.
    pub(super) fn finish(&self, round: u64) {
        let mut state = self.state.lock();
        state.due.addresses.retain(|_, marked| *marked > round);
        state.due.all = state.due.all.filter(|marked| *marked > round);
    }

    #[cfg(test)]
    pub(super) fn keep_all_due(&self) {
        self.state.lock().due.all = Some(u64::MAX);
    }

    pub(super) fn add_due(&self, addresses: impl IntoIterator<Item = Address>) {
        self.state.lock().due.add(Some(addresses));
    }

    /// The keys of the phone page's records that have one of these addresses as a favourite.
    pub(super) fn fans_of(&self, addresses: &BTreeSet<Address>) -> Vec<Arc<str>> {
        let users: BTreeSet<u64> = addresses.iter().filter_map(|address| user_hash(address.as_str())).collect();
        let state = self.state.lock();
        let fans = state.profiles.iter().filter(|(_, stake)| stake.favourites.iter().any(|one| users.contains(one)));
        fans.map(|(key, _)| key.clone()).collect()
    }

    /// At least the addresses whose records bind or bar this account of single sign-on.
    pub(super) fn naming(&self, subject: &str) -> BTreeSet<Address> {
        let subject = fingerprint(subject.as_bytes());
        self.find(|_, outline| outline.filter(|one| one.subjects.contains(&subject)).map(|one| one.address.clone()))
    }

    /// At least the addresses that a person has left.
    pub fn left_addresses(&self) -> BTreeSet<Address> {
        self.find(|_, outline| outline.filter(|outline| outline.was_left).map(|outline| outline.address.clone()))
    }

    /// The keys of the records that may bind a name of the settings.
    pub(super) fn with_names(&self) -> BTreeSet<Arc<str>> {
        self.find(|key, outline| outline.is_none_or(|outline| outline.has_names).then(|| key.clone()))
    }

    fn find<T: Ord>(&self, found: impl Fn(&Arc<str>, Option<&RecordOutline>) -> Option<T>) -> BTreeSet<T> {
        let mut state = self.state.lock();
        state.read_registry(&self.records);
        state.registry.iter().filter_map(|(key, outline)| found(key, outline.as_ref())).collect()
    }
}
