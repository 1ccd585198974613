//! All past calls of a site share one budget in bytes, because every machine keeps them in memory.
//!
//! The journals, the earlier calls and the call-backs count. If they exceed the budget, one node deletes the oldest calls
//! of the phones with the longest lists, and the oldest closed call-backs. It never deletes a running call or an open
//! call-back. [`plan`] decides, and this file commits the plan slowly enough for the witness's line.

mod plan;
#[cfg(test)]
mod tests;

use std::sync::Arc;
use std::time::Duration;

use lyncpin_proto::config::Config;
use lyncpin_proto::id::Timestamp;
use lyncpin_proto::machine::call_back::CallBack;
use lyncpin_proto::machine::call_journal::{Journal, WEEK_MS};
use parking_lot::Mutex;
use tokio::time::sleep;
use tracing::{debug, info};

use self::plan::{PastCalls, Plan, stored_bytes};
use super::CallFeed;
use super::earlier::EarlierCalls;
use crate::runtime;
use crate::store::site::{Edit, EditError};
use crate::store::{RecordBody, job};

const MIB: usize = 1024 * 1024;
/// The budget is this, and [`PHONE_BYTES`] for each phone. docs/install/sizing.md is measured with both.
const SITE_BYTES: usize = 24 * MIB;
const PHONE_BYTES: usize = 2 * 1024;
/// The default of `[sip] sessions_max`. A site that has raised it has machines for at least half as many
/// phones, because watches may take half of the sessions.
const DEFAULT_SESSIONS_MAX: usize = 25_000;
/// Each journal keeps at least this many calls. The feed reads the calls that have just ended there.
const RECENT_MIN: usize = 5;

const CHECK_EVERY: Duration = Duration::from_secs(60);
/// With these three, a store shrinks with about 1 Mbit/s of changes.
const COMMIT_EVERY: Duration = Duration::from_millis(250);
const JOURNALS_AT_ONCE: usize = 16;
const DELETIONS_AT_ONCE: usize = 64;

/// The size of the budget, and its last effect.
pub(super) struct Budget {
    sessions_max: usize,
    /// When this node last found the budget exceeded, and the budget's bytes at that time.
    exceeded: Mutex<Option<(Timestamp, usize)>>,
}

impl Budget {
    pub fn new(config: &Config) -> Self {
        Self { sessions_max: config.sip.sessions_max, exceeded: Mutex::default() }
    }

    /// The budget of a site at which this many phones have past calls.
    fn bytes(&self, phones: usize) -> usize {
        let phones_min = if self.sessions_max > DEFAULT_SESSIONS_MAX { self.sessions_max / 2 } else { 0 };
        SITE_BYTES + PHONE_BYTES * phones.clamp(phones_min, self.sessions_max)
    }
}

impl CallFeed {
    /// The budget in MiB, if this node has shortened the lists for it within the last week.
    pub fn exceeded_budget_mib(&self) -> Option<usize> {
        let (at, bytes) = (*self.budget.exceeded.lock())?;
        (self.clock.now().ms_from(at) < WEEK_MS).then_some(bytes / MIB)
    }

    /// Keeps the past calls within their budget, whenever this node has that job.
    pub async fn enforce_budget(self: &Arc<Self>) -> ! {
        loop {
            sleep(CHECK_EVERY).await;
            if !job::is_worker(&self.records) {
                continue;
            }
            let feed = self.clone();
            let planning = runtime::run_blocking(move || {
                let calls = PastCalls::read(&feed.records);
                calls.plan(feed.budget.bytes(calls.phones_count()))
            });
            let Some(plan) = planning.await else { continue };
            if let Err(error) = self.shorten(&plan).await {
                debug!(reason = %error, "the lists of past calls are shortened later");
            }
        }
    }

    /// A phone's earlier calls are deleted before its recent ones, so an interruption leaves no gap in a list.
    async fn shorten(&self, plan: &Plan) -> Result<(), EditError<!>> {
        if self.exceeded_budget_mib().is_none() {
            info!(budget_mib = plan.budget_bytes / MIB, "past calls exceed their budget: shortening the longest lists");
        }
        *self.budget.exceeded.lock() = Some((self.clock.now(), plan.budget_bytes));
        self.edit_slowly::<EarlierCalls>(&plan.earlier, DELETIONS_AT_ONCE, |_, _| Edit::Remove).await?;
        self.edit_slowly::<CallBack>(&plan.call_backs, DELETIONS_AT_ONCE, |_, stored| remove_if_closed(stored)).await?;
        let decide = |key: &str, stored: Option<&Journal>| self.shortened(key, stored, plan.share_bytes);
        self.edit_slowly(&plan.journals, JOURNALS_AT_ONCE, decide).await
    }

    /// An unreadable record holds back only its own commit.
    async fn edit_slowly<T: RecordBody + PartialEq>(
        &self,
        keys: &[Arc<str>],
        at_once: usize,
        decide: impl Fn(&str, Option<&T>) -> Edit<T>,
    ) -> Result<(), EditError<!>> {
        for some in keys.chunks(at_once) {
            match self.records.edit_all(some, |key, stored: Option<&T>| Ok(decide(key, stored))).await {
                Ok(()) | Err(EditError::Unreadable(_)) => sleep(COMMIT_EVERY).await,
                Err(error) => return Err(error),
            }
        }
        Ok(())
    }

    /// Removes the oldest calls in proportion to the journal's excess.
    fn shortened(&self, key: &str, stored: Option<&Journal>, share_bytes: usize) -> Edit<Journal> {
        let (Some(stored), Some(record)) = (stored, self.records.store().read(key)) else { return Edit::Keep };
        let count = stored.recent.len();
        let kept = (count * share_bytes / stored_bytes(&record)).max(RECENT_MIN);
        let mut journal = stored.clone();
        journal.recent.drain(..count.saturating_sub(kept));
        journal.tidy(&|_| true);
        Edit::Put(journal)
    }
}

/// A person may have reopened the call-back since the plan was made.
fn remove_if_closed(stored: Option<&CallBack>) -> Edit<CallBack> {
    match stored {
        Some(call_back) if !call_back.is_pending() => Edit::Remove,
        _ => Edit::Keep,
    }
}
