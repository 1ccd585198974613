//! The call-backs of the site, as this node has read them.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use lyncpin_core::call_records::call_back::{CallBack, Owner, Shortlist};
use lyncpin_core::people::person_id::{Address, PersonId};
use lyncpin_core::people::user_profile::{MISSED_MAX, OPEN_CALL_BACKS_MAX};
use lyncpin_node::calls::CALL_BACKS;
use lyncpin_node::store::Records;
use lyncpin_people::accounts::domain_sign_ins::Review;
use lyncpin_people::accounts::phone_problem::PhoneError;

use crate::PhonePage;

/// The lists of one owner. Each has its own limit, so missed calls displace no message.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum List {
    Closed,
    Pending { is_owed: bool, is_message: bool },
}

/// The [last time](CallBack::last_ms) of a call-back, and the key of its record.
type Place = (u64, Arc<str>);

/// Finds call-backs by their owners, their senders and their callers.
#[derive(Default)]
pub(crate) struct CallBackIndex {
    by_key: BTreeMap<Arc<str>, Arc<CallBack>>,
    by_owner: BTreeMap<Owner, BTreeMap<List, BTreeSet<Place>>>,
    /// The caller's number and the key of each.
    by_caller: BTreeSet<(String, Arc<str>)>,
    /// The keys of the [unattended](super::unattended) ones.
    unattended: Arc<BTreeSet<Arc<str>>>,
}

/// The owners whose lists have this call-back. The sender of a message is among them.
fn viewers(call_back: &CallBack, is_unattended: bool) -> impl Iterator<Item = Owner> {
    let sender = call_back.sender().cloned().map(Owner::Person);
    call_back.owed_by.iter().cloned().chain(sender).chain(is_unattended.then_some(Owner::FrontDesk))
}

impl CallBackIndex {
    pub fn read(records: &Records) -> Self {
        let mut index = Self::default();
        for stored in records.load_all::<CallBack>(CALL_BACKS).flatten() {
            index.replace(&stored.key, Some(stored.value));
        }
        index
    }

    /// `None`: the record is deleted. Returns the owners whose lists change.
    pub fn replace(&mut self, key: &Arc<str>, next: Option<CallBack>) -> BTreeSet<Owner> {
        let place = |one: &CallBack| (one.last_ms(), key.clone());
        let is_unattended = self.unattended.contains(key);
        let mut concerned = BTreeSet::new();
        if let Some(before) = self.by_key.remove(key) {
            self.by_caller.remove(&(before.call.number.clone(), key.clone()));
            for owner in viewers(&before, is_unattended) {
                self.list(&owner, &before).remove(&place(&before));
                concerned.insert(owner);
            }
        }
        if let Some(next) = next {
            self.by_caller.insert((next.call.number.clone(), key.clone()));
            for owner in viewers(&next, is_unattended) {
                self.list(&owner, &next).insert(place(&next));
                concerned.insert(owner);
            }
            self.by_key.insert(key.clone(), Arc::new(next));
        }
        concerned
    }

    fn list(&mut self, owner: &Owner, call_back: &CallBack) -> &mut BTreeSet<Place> {
        let list = if call_back.is_pending() {
            List::Pending { is_owed: call_back.owed_by.contains(owner), is_message: call_back.message.is_some() }
        } else {
            List::Closed
        };
        self.by_owner.entry(owner.clone()).or_default().entry(list).or_default()
    }

    pub fn unattended(&self) -> Arc<BTreeSet<Arc<str>>> {
        self.unattended.clone()
    }

    /// Returns the owners whose lists change.
    pub fn replace_unattended(&mut self, keys: BTreeSet<Arc<str>>) -> BTreeSet<Owner> {
        let mut concerned = BTreeSet::new();
        let mut changed = Vec::new();
        for key in &*self.unattended ^ &keys {
            let call_back = self.by_key.get(&key).map(|one| CallBack::clone(one));
            concerned.extend(self.replace(&key, None));
            changed.push((key, call_back));
        }
        self.unattended = Arc::new(keys);
        for (key, call_back) in changed {
            concerned.extend(self.replace(&key, call_back));
        }
        concerned
    }

    /// The newest pending and closed call-backs of each owner, without duplicates.
    pub fn newest_of(&self, owners: &[Owner]) -> Vec<Arc<CallBack>> {
        let mut keys = BTreeSet::new();
        for (list, places) in owners.iter().filter_map(|owner| self.by_owner.get(owner)).flatten() {
            let newest = places.iter().rev().map(|(_, key)| key);
            if *list == List::Closed {
                keys.extend(newest.take(MISSED_MAX));
                continue;
            }
            let mut shortlist = Shortlist::default();
            keys.extend(newest.filter(|key| shortlist.admit(self.by_key[*key].caller())).take(OPEN_CALL_BACKS_MAX));
        }
        keys.into_iter().map(|key| self.by_key[key].clone()).collect()
    }

    pub fn of_caller(&self, number: &str) -> Vec<Arc<CallBack>> {
        let found = self.by_caller.range((number.to_owned(), "".into())..).take_while(|(other, _)| other == number);
        found.map(|(_, key)| self.by_key[key].clone()).collect()
    }

    /// The messages whose numbers are extensions behind this one.
    pub fn behind_switchboard(&self, number: &str) -> Vec<Arc<CallBack>> {
        let prefix = format!("{number};ext=");
        let found =
            self.by_caller.range((prefix.clone(), "".into())..).take_while(|(other, _)| other.starts_with(&prefix));
        found.map(|(_, key)| self.by_key[key].clone()).filter(|one| one.message.is_some()).collect()
    }

    /// The queues that have had call-backs, whether or not the settings still list them.
    pub fn queues(&self) -> Vec<Owner> {
        let first = Owner::Queue { system: None, name: String::new() };
        self.by_owner.range(first..Owner::FrontDesk).map(|(queue, _)| queue.clone()).collect()
    }

    /// The open ones whose mail is due, if their calls have ended by this time. Oldest first.
    pub fn with_mail_due(&self, ended_ms: u64) -> Vec<Arc<CallBack>> {
        let is_due = |one: &&Arc<CallBack>| one.is_mail_due && one.is_pending() && one.call.last_ms() <= ended_ms;
        let mut due: Vec<Arc<CallBack>> = self.by_key.values().filter(is_due).cloned().collect();
        due.sort_by_key(|one| one.call.started_ms);
        due
    }

    pub fn all(&self) -> Vec<Arc<CallBack>> {
        self.by_key.values().cloned().collect()
    }
}

// A call-back follows its owner's domain account to a new address.
//
// This is needed for accounts that the user list does not have. Every other person keeps the same id at a new address.

/// The call-backs of one owner, by the objectGUID of the domain account that they were for.
type ByAccount = BTreeMap<String, Vec<Arc<CallBack>>>;

impl PhonePage {
    /// The call-backs that name a domain account, for each owner.
    pub(crate) fn call_backs_of_accounts(&self) -> BTreeMap<PersonId, ByAccount> {
        let all = self.call_backs.lock().all();
        let mut found: BTreeMap<PersonId, ByAccount> = BTreeMap::new();
        for call_back in all {
            for (account, person) in &call_back.accounts {
                found.entry(person.clone()).or_default().entry(account.clone()).or_default().push(call_back.clone());
            }
        }
        found
    }

    /// Moves the call-backs of the accounts that have left this address.
    pub(crate) async fn pass_call_backs_on(
        &self,
        user: &str,
        all: &BTreeMap<PersonId, ByAccount>,
        review: &Review,
    ) -> Result<(), PhoneError> {
        let from = self.people.registry.person_at(&Address::of(user));
        let Some(by_account) = all.get(&from) else { return Ok(()) };
        for (account, call_backs) in by_account {
            if self.record(user).domain_owner() == Some(account.as_str()) {
                continue;
            }
            let Some(person) = review.person(account) else { continue };
            let Some(present) = self.user_of(person) else { continue };
            let to = self.people.registry.person_at(&Address::of(&present));
            if to == from || self.is_in_doubt(&present) {
                continue;
            }
            // The former holder of the new address must lose it first.
            self.change_record(&present, |phone| phone.assign_to_domain(account)).await?;
            self.change_call_backs(call_backs, &|one| one.move_account(account, &to)).await?;
        }
        Ok(())
    }
}
