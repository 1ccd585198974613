//! Keeps the clients of people signed in while their page is closed. When they open it, it lists the missed calls.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use lyncpin_cluster::runtime::polls;
use lyncpin_core::people::user_profile::UserProfile;
use lyncpin_node::actor::user_profile::{PREFIX, key};
use lyncpin_node::runtime::spawn_blocking;
use lyncpin_node::store::changes::Changed;
use lyncpin_people::registry::machine::AddressRecord;
use lyncpin_people::registry::records;
use tokio::time::{Instant, sleep, timeout};
use tracing::warn;

use crate::PhonePage;

/// A page counts as closed after this time, which is longer than the interval of an open page's polls. Its client then
/// yields the phone to Lync, and ends unless this node keeps watch for all.
const LINGER: Duration = Duration::from_secs(60);
/// Pause before each client of a closed page starts. After a takeover, the users of Lync and open pages come first.
const START_DELAY: Duration = Duration::from_millis(5);
/// After a check of the domain accounts, the pause before the next one is this many times as long.
const ACCOUNTS_DELAY_FACTOR: u32 = 20;
/// The limit of that pause for each thousand people. Without it, one slow commit would keep a disabled account signed in.
const ACCOUNTS_DELAY_MAX: Duration = Duration::from_secs(10);
/// Interval between two checks whether the user list or the accounts have changed.
const RIGHTS_EVERY: Duration = Duration::from_millis(250);
const EXPIRE_KEYS_EVERY: Duration = Duration::from_secs(3_600);

impl PhonePage {
    /// Records have changed; `None`: any of them.
    pub(super) fn changed(&self, key: Option<&str>) {
        let clients = self.clients();
        match key {
            Some(key) => {
                if let Some(running) = clients.get(key) {
                    running.client.record_changed();
                }
            }
            None => {
                for running in clients.values() {
                    running.client.record_changed();
                }
            }
        }
    }

    /// After a change of the users, accounts or contacts, each client checks whether it may keep its phone, and shows it.
    pub(super) async fn follow_rights(&self) -> ! {
        let present = || (self.node.session_config.load().user_index.clone(), self.accounts.load().unwrap_or_default());
        let (mut users, mut book) = present();
        let mut names = Arc::downgrade(&self.users.phone_book_at_hand());
        let mut front_desk = self.people.rights.front_desk();
        loop {
            polls::pause(RIGHTS_EVERY).await;
            let former_desk = std::mem::replace(&mut front_desk, self.people.rights.front_desk());
            for key in front_desk.symmetric_difference(&former_desk) {
                self.changed(Some(key));
            }
            let former_names = std::mem::replace(&mut names, Arc::downgrade(&self.users.phone_book_at_hand()));
            let former_users = users;
            let former_book = book;
            (users, book) = present();
            if !Arc::ptr_eq(&users, &former_users)
                || book.accounts() != former_book.accounts()
                || !names.ptr_eq(&former_names)
            {
                for running in self.clients().values() {
                    running.client.check_phone();
                }
            }
        }
    }

    /// A client leaves its phone when its person leaves the address, and returns with the person. Ends with the store.
    pub(super) async fn follow_registry(&self) {
        let mut changes = self.node.records.follow(records::PREFIX);
        while let Some(changed) = changes.next().await {
            match changed {
                Changed::Put(stored) => match self.node.records.load::<AddressRecord>(&stored) {
                    Ok(Some(record)) => self.changed(Some(&key(record.value.address.as_str()))),
                    Ok(None) => {}
                    Err(_) => self.changed(None),
                },
                Changed::Deleted(_) => {}
                Changed::All => self.changed(None),
            }
        }
    }

    pub(super) async fn keep_watch(&self, period: Duration) {
        // An address must not pass to another account while its record has unconverted calls.
        self.people.migration.wait().await;
        let mut next_check = Instant::now();
        let mut is_home = false;
        let mut next_expiry = Instant::now();
        loop {
            // Err: time for the next round. Ok: the home node has changed.
            let _ = timeout(period, self.home.until_here(!is_home)).await;
            is_home = self.home.is_here();
            self.learn_names().await;
            // The node that has run longest keeps the clients of all signed-in people. If its phone page is off, the
            // home node still checks their accounts.
            let is_oldest = self.users.reads_active_directory();
            let records = if is_oldest || is_home { self.all_records().await } else { Vec::new() };

            let mut signed_in: BTreeMap<String, &str> = BTreeMap::new();
            for (user, phone) in &records {
                if is_oldest && self.is_signed_in(user, phone) {
                    signed_in.insert(key(user), user.as_str());
                }
            }
            self.start_needed(&signed_in).await;
            self.end_unused(&signed_in).await;

            if is_home && next_expiry <= Instant::now() {
                self.expire_keys().await;
                next_expiry = Instant::now() + EXPIRE_KEYS_EVERY;
            }
            if (is_oldest || is_home) && next_check <= Instant::now() {
                let started_at = Instant::now();
                self.check_accounts(&records).await;
                let thousands = u32::try_from(records.len().div_ceil(1_000)).unwrap_or(u32::MAX);
                let pause = (started_at.elapsed() * ACCOUNTS_DELAY_FACTOR).min(ACCOUNTS_DELAY_MAX * thousands);
                next_check = Instant::now() + pause;
            }
        }
    }

    /// The records of all people, each with its user.
    async fn all_records(&self) -> Vec<(String, UserProfile)> {
        let records = self.node.records.clone();
        let reading = spawn_blocking(move || {
            let all = records.load_all::<UserProfile>(PREFIX).filter_map(Result::ok);
            all.map(|loaded| (format!("sip:{}", loaded.key.trim_start_matches(PREFIX)), loaded.value)).collect()
        });
        reading.await.unwrap_or_default()
    }

    /// Starts the missing clients, one at a time. `needed`: the users, by the keys of their records.
    async fn start_needed(&self, needed: &BTreeMap<String, &str>) {
        for (key, user) in needed {
            if !self.clients().contains_key(key) {
                sleep(START_DELAY).await;
            }
            if let Err(error) = self.client(user) {
                warn!(reason = %error, "missed calls of some people are not noticed");
                break;
            }
        }
    }

    /// Whether this person's client runs only for a closed page. A program that needs its call events keeps the phone.
    pub(super) fn is_closed_page(&self, user: &str) -> bool {
        let mut only_tokens = self.record(user);
        only_tokens.end(|_| true);
        !self.is_signed_in(user, &only_tokens)
            && self.clients().get(&key(user)).is_none_or(|one| !one.client.was_used_within(LINGER))
    }

    /// Ends the other clients if no page has used them for [`LINGER`].
    async fn end_unused(&self, needed: &BTreeMap<String, &str>) {
        let unused: Vec<_> =
            self.clients().extract_if(|key, one| !needed.contains_key(key) && one.client.idle() > LINGER).collect();
        for (_, running) in unused {
            running.task.abort();
            running.client.end().await;
        }
    }
}
