//! Regular work that only one node does: it checks the accounts of all who are signed in, and removes expired keys.

use std::time::Duration;

use lyncpin_core::people::user_profile::UserProfile;
use lyncpin_node::actor::user_profile::PREFIX;
use lyncpin_node::runtime::spawn_blocking;
use tokio::time::{Instant, sleep};

use crate::PhonePage;

/// After a check of the domain accounts, the pause before the next one is this many times as long.
const ACCOUNTS_DELAY_FACTOR: u32 = 20;
/// The limit of that pause for each thousand people. Without it, one slow commit would keep a disabled account signed in.
const ACCOUNTS_DELAY_MAX: Duration = Duration::from_secs(10);
const EXPIRE_KEYS_EVERY: Duration = Duration::from_secs(3_600);

impl PhonePage {
    pub(super) async fn keep_up(&self, period: Duration) -> ! {
        // An address must not pass to another account while its record has unconverted calls.
        self.people.migration.wait().await;
        let (mut next_check, mut next_expiry) = (Instant::now(), Instant::now());
        loop {
            self.pages.forget_closed();
            // The node that has run longest does it, unless its phone page is off.
            let is_worker = self.users.reads_active_directory() || !self.has_other_page().await;
            if is_worker && next_expiry <= Instant::now() {
                self.expire_keys().await;
                next_expiry = Instant::now() + EXPIRE_KEYS_EVERY;
            }
            if is_worker && next_check <= Instant::now() {
                let records = self.all_records().await;
                let started_at = Instant::now();
                self.check_accounts(&records).await;
                let thousands = u32::try_from(records.len().div_ceil(1_000)).unwrap_or(u32::MAX);
                let pause = (started_at.elapsed() * ACCOUNTS_DELAY_FACTOR).min(ACCOUNTS_DELAY_MAX * thousands);
                next_check = Instant::now() + pause;
            }
            sleep(period).await;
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
}
