//! Reports to the scheduler of watches who is signed in, and at which phone. A person keeps the phone while the page is
//! closed. Every node computes this from its copy of the records.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use lyncpin_cluster::runtime::polls;
use lyncpin_core::people::user_index::{Appearance, UserIndex};
use lyncpin_node::actor::user_profile::{PREFIX, key};
use lyncpin_node::actor::watches::machine::SignedIn;
use lyncpin_node::runtime::run_blocking;
use lyncpin_node::store::changes::Changed;
use lyncpin_people::accounts::account_book::AccountBook;
use lyncpin_people::registry::machine::AddressRecord;
use lyncpin_people::registry::records;
use parking_lot::Mutex;
use tokio::sync::Notify;
use tokio::time::Instant;

use crate::{PhonePage, shared_phone};

/// Interval between two checks whether the user list, the accounts or the phone book have changed.
const CHECK_EVERY: Duration = Duration::from_millis(250);

/// The people who must be reviewed again.
#[derive(Default)]
pub(super) struct Unreviewed {
    /// The keys of their records. `None`: all people.
    keys: Mutex<Option<BTreeSet<String>>>,
    has_more: Notify,
}

/// The keys of the people whose entries or accounts have changed, and of those who share their phones. `None`: any person's
/// may have.
pub(super) fn changed_people(
    [former_users, users]: [&UserIndex; 2],
    [former_book, book]: [&Arc<AccountBook>; 2],
) -> Option<BTreeSet<String>> {
    let mut keys = BTreeSet::new();
    for entry in users.changes_since(former_users)? {
        keys.insert(key(entry.sip));
        keys.extend(users.entries_of_device(entry.device, entry.system).map(|sharer| key(sharer.sip)));
    }
    if !Arc::ptr_eq(book, former_book) {
        keys.extend(book.changes_since(former_book).iter().filter_map(|account| account.user.as_deref()).map(key));
    }
    Some(keys)
}

impl PhonePage {
    /// The person with this key may have another phone now, or none; `None`: any person.
    pub(super) fn person_changed(&self, key: Option<&str>) {
        match (&mut *self.unreviewed.keys.lock(), key) {
            (Some(keys), Some(key)) => _ = keys.insert(key.to_owned()),
            (keys, _) => *keys = None,
        }
        self.unreviewed.has_more.notify_one();
        self.changed(key);
    }

    /// `period`: the longest time between two reviews of all people, because a sign-in expires without a change.
    pub(super) async fn follow_sign_ins(&self, period: Duration) {
        self.people.migration.wait().await;
        let present = || (self.node.session_config.load().user_index.clone(), self.accounts.load().unwrap_or_default());
        let (mut users, mut book) = present();
        let mut names = Arc::downgrade(&self.users.phone_book_at_hand());
        let mut front_desk = self.people.rights.front_desk();
        let mut all_due = Instant::now();
        loop {
            let former_desk = std::mem::replace(&mut front_desk, self.people.rights.front_desk());
            for key in front_desk.symmetric_difference(&former_desk) {
                self.changed(Some(key));
            }
            let (former_users, former_book) = (users, book);
            (users, book) = present();
            match changed_people([&former_users, &users], [&former_book, &book]) {
                Some(keys) => keys.iter().for_each(|key| self.person_changed(Some(key))),
                None => self.person_changed(None),
            }

            let mut keys = self.unreviewed.keys.lock().replace(BTreeSet::new());
            if keys.is_none() || all_due <= Instant::now() {
                (keys, all_due) = (None, Instant::now() + period);
            }
            if keys.as_ref().is_none_or(|keys| !keys.is_empty()) {
                let Some(page) = self.itself.upgrade() else { return };
                for phone in run_blocking(move || page.review(keys)).await {
                    // Err: there is no quorum. The next review tries again.
                    let _ = shared_phone::begin_shift(self, &phone).await;
                }
                self.learn_names().await;
            }
            let former_names = std::mem::replace(&mut names, Arc::downgrade(&self.users.phone_book_at_hand()));
            if !names.ptr_eq(&former_names) {
                self.changed(None);
            }
            tokio::select! {
                () = polls::pause(CHECK_EVERY) => {}
                () = self.unreviewed.has_more.notified() => {}
            }
        }
    }

    /// `keys`: `None` for all people. Returns the entries of those who have just got a shared phone.
    fn review(&self, keys: Option<BTreeSet<String>>) -> Vec<Appearance> {
        let keys = keys.unwrap_or_else(|| {
            let stored = self.node.records.store().scan(PREFIX).into_iter().map(|record| record.key.to_string());
            let known = self.node.watches.lock().users();
            stored.chain(known).collect()
        });
        let (mut new_shifts, mut has_changed) = (Vec::new(), false);
        for key in keys {
            let user = format!("sip:{}", key.trim_start_matches(PREFIX));
            let record = self.record(&user);
            self.absences.set(&user, record.absence.clone());
            let phone = self.is_signed_in(&user, &record).then(|| self.own_phone(&user).ok()).flatten();
            new_shifts.extend(phone.clone().filter(|phone| shared_phone::lacks_shift(self, phone)));
            let signed_in = phone.map(|phone| SignedIn { phone, shift: record.shift });
            has_changed |= self.node.watches.lock().set_signed_in(&key, signed_in, self.node.clock.now());
        }
        self.node.watches.lock().confirm_users();
        if has_changed {
            self.node.watches_are_due.notify_one();
        }
        new_shifts
    }

    /// A person leaves their phone when they leave the address, and gets it back on their return. Ends with the store.
    pub(super) async fn follow_registry(&self) {
        let mut changes = self.node.records.follow(records::PREFIX);
        while let Some(changed) = changes.next().await {
            match changed {
                Changed::Put(stored) => match self.node.records.load::<AddressRecord>(&stored) {
                    Ok(Some(record)) => self.person_changed(Some(&key(record.value.address.as_str()))),
                    Ok(None) => {}
                    Err(_) => self.person_changed(None),
                },
                Changed::Deleted(_) => {}
                Changed::All => self.person_changed(None),
            }
        }
    }
}
