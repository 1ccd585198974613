//! Ends calls that no link follows any more, and deletes old ones. One node does it, but each
//! node looks at its own links.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use lyncpin_core::call_records::call_journal::Journal;
use lyncpin_protocol::id::Timestamp;
use tokio::time::sleep;
use tracing::debug;

use super::writer::{AT_ONCE, KeyedUpdate, Update};
use super::{CallFeed, JOURNALS};
use crate::runtime;
use crate::store::job;

const CHECK_EVERY: Duration = Duration::from_secs(4);
/// Time for another link to find a call at the phone system.
const ABANDONED_AFTER_MS: u64 = 7_500;
const TIDY_EVERY_MS: u64 = 3_600_000;

/// The state that the clean-up of the journals keeps between its rounds.
#[derive(Default)]
struct Upkeep {
    /// Since when no link has had a call, by its id.
    unseen: BTreeMap<String, Timestamp>,
}

impl CallFeed {
    pub async fn keep_up(self: &Arc<Self>) -> ! {
        let mut upkeep = Upkeep::default();
        let mut tidy_at = Timestamp::default();
        loop {
            sleep(CHECK_EVERY).await;
            self.links.forget_ended(self.clock.now());
            let is_worker = job::is_worker(&self.records);
            let is_tidying = is_worker && self.clock.now() >= tidy_at;

            let feed = self.clone();
            let looking = runtime::run_blocking(move || {
                let mut updates = upkeep.abandoned(&feed, is_worker);
                if is_worker {
                    updates.extend(feed.outdated(feed.clock.now()).into_iter().map(|key| (key, Update::Tidy)));
                }
                if is_tidying {
                    updates.extend(feed.untidy_journals());
                }
                (upkeep, updates)
            });
            let (next, updates) = looking.await;
            upkeep = next;

            for some in updates.chunks(AT_ONCE) {
                self.write(some).await;
            }
            if is_tidying {
                tidy_at = self.clock.now().after_ms(TIDY_EVERY_MS);
                if let Err(error) = self.tidy_earlier().await.and(self.tidy_call_backs().await) {
                    debug!(reason = %error, "old calls are deleted later");
                }
            }
        }
    }

    fn untidy_journals(&self) -> Vec<KeyedUpdate> {
        let now = self.clock.now();
        let mut updates = Vec::new();
        for stored in self.records.load_partial::<Journal, Journal>(JOURNALS).flatten() {
            let mut tidy = stored.value.clone();
            tidy.tidy(&|call| self.privacy.keep(call, now));
            if tidy != stored.value || (tidy.recent.is_empty() && tidy.monitored.is_none()) {
                updates.push((stored.key, Update::Tidy));
            }
        }
        updates
    }
}

impl Upkeep {
    fn abandoned(&mut self, feed: &CallFeed, is_worker: bool) -> Vec<KeyedUpdate> {
        let now = feed.clock.now();
        let unseen = std::mem::take(&mut self.unseen);
        let mut updates = Vec::new();
        let open_calls = feed.open_calls();
        feed.links.keep_lost(&open_calls.iter().map(|(_, open)| open.call.pbx_id.as_str()).collect());
        for (key, open) in open_calls {
            let is_gone = match &open.source {
                Some(source) => feed.links.show_end_of(&open, source),
                // Only its stored call could end this entry.
                None => is_worker && !feed.monitored.has(&open.call.key),
            };
            if !is_gone {
                continue;
            }

            let since = unseen.get(&open.call.id).copied().unwrap_or(now);
            self.unseen.insert(open.call.id.clone(), since);
            if now.ms_from(since) >= ABANDONED_AFTER_MS {
                let ended_at = feed.links.last_answer_about(&open).unwrap_or(since);
                updates.push((key, Update::Abandoned(open, ended_at)));
            }
        }
        updates
    }
}
