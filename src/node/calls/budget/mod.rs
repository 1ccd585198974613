//! All past calls of a site share one budget in bytes, because every machine keeps them in memory.
//!
//! The journals, the earlier calls and the call-backs count. If they exceed the budget, one node deletes the oldest calls
//! of the phones with the longest lists, and the oldest closed call-backs. It never deletes a running call or an open
//! call-back. `plan` decides, and the node commits the plan slowly enough for the witness's line.

#[cfg(test)]
mod tests;

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use lyncpin_config::Config;
use lyncpin_core::call_records::call_back::CallBack;
use lyncpin_core::call_records::call_journal::{Journal, WEEK_MS};
use lyncpin_protocol::id::Timestamp;
use parking_lot::Mutex;
use tokio::time::sleep;
use tracing::{debug, info};

use super::CallFeed;
use super::earlier::EarlierCalls;
use crate::calls::{CALL_BACKS, JOURNALS, earlier};
use crate::runtime;
use crate::store::site::{Edit, EditError};
use crate::store::{Record, RecordBody, Records, job, part_of};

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

// Decides which past calls exceed the budget.
//
// Call-backs come first. The phones divide the rest by max-min fairness: each may use the same share, and a quiet phone
// leaves its unused part to the others. So a flood of calls at some phones never empties another phone's list.

/// A plan frees a little more than necessary, so that the next calls need no further one.
const TARGET_PER_CENT: usize = 90;
/// The part of the budget that closed call-backs keep.
const CLOSED_PER_CENT: usize = 10;
/// Open call-backs beyond this part of the budget do not count, because they would leave no room for any list.
const OPEN_PER_CENT: usize = 50;

/// The records that count for the budget.
struct PastCalls {
    /// The records of each phone: its journal, and then its earlier calls, newest first.
    phones: Vec<Vec<Record>>,
    call_backs: Vec<Record>,
}

/// The changes that bring the past calls within their budget.
#[derive(Debug, Default, PartialEq)]
struct Plan {
    pub budget_bytes: usize,
    /// The most that one phone keeps.
    pub share_bytes: usize,
    /// The keys of the earlier calls to delete, with each phone's oldest first.
    pub earlier: Vec<Arc<str>>,
    /// The keys of the closed call-backs to delete.
    pub call_backs: Vec<Arc<str>>,
    /// The keys of the journals to shorten.
    pub journals: Vec<Arc<str>>,
}

impl PastCalls {
    pub fn read(records: &Records) -> Self {
        let store = records.store();
        let mut phones: BTreeMap<Arc<str>, Vec<Record>> = BTreeMap::new();
        for journal in store.scan(JOURNALS) {
            phones.insert(journal.key.clone(), vec![journal]);
        }
        for record in store.scan(earlier::PREFIX).into_iter().rev() {
            phones.entry(earlier::journal_key_for(&record.key)).or_default().push(record);
        }
        Self { phones: phones.into_values().collect(), call_backs: store.scan(CALL_BACKS) }
    }

    pub fn phones_count(&self) -> usize {
        self.phones.len()
    }

    /// Returns `None` if the calls fit.
    pub fn plan(&self, budget_bytes: usize) -> Option<Plan> {
        let phone_sizes: Vec<usize> = self.phones.iter().map(|records| total_bytes(records)).collect();
        let lists_bytes: usize = phone_sizes.iter().sum();
        let call_backs_bytes = total_bytes(&self.call_backs);
        // The usual case decodes no record.
        if lists_bytes + call_backs_bytes <= budget_bytes {
            return None;
        }
        let closed = self.closed_call_backs();
        let closed_bytes = total_bytes(&closed);
        let open_bytes = (call_backs_bytes - closed_bytes).min(budget_bytes * OPEN_PER_CENT / 100);
        if lists_bytes + closed_bytes + open_bytes <= budget_bytes {
            return None;
        }

        let closed_bytes = closed_bytes.min(budget_bytes * CLOSED_PER_CENT / 100);
        let share_bytes = fair_share(phone_sizes, budget_bytes * TARGET_PER_CENT / 100 - open_bytes - closed_bytes);
        let mut plan = Plan { budget_bytes, share_bytes, ..Plan::default() };
        for record in beyond(&closed, closed_bytes) {
            plan.call_backs.push(record.key.clone());
        }
        for records in &self.phones {
            for record in beyond(records, share_bytes).iter().rev() {
                let keys = if record.key.starts_with(JOURNALS) { &mut plan.journals } else { &mut plan.earlier };
                keys.push(record.key.clone());
            }
        }
        Some(plan)
    }

    /// Returns them newest first. An unreadable call-back counts as open.
    fn closed_call_backs(&self) -> Vec<Record> {
        let mut closed = Vec::new();
        for record in &self.call_backs {
            let Ok(call_back) = part_of::<CallBack, CallBack>(record) else { continue };
            if !call_back.is_pending() {
                closed.push((call_back.last_ms(), record.clone()));
            }
        }
        closed.sort_by_key(|(at_ms, _)| Reverse(*at_ms));
        closed.into_iter().map(|(_, record)| record).collect()
    }
}

fn stored_bytes(record: &Record) -> usize {
    record.key.len() + record.body.len()
}

fn total_bytes(records: &[Record]) -> usize {
    records.iter().map(stored_bytes).sum()
}

/// The records from the first one on that does not fit into `bytes_max`.
fn beyond(records: &[Record], bytes_max: usize) -> &[Record] {
    let mut bytes = 0;
    for (at, record) in records.iter().enumerate() {
        bytes += stored_bytes(record);
        if bytes > bytes_max {
            return &records[at..];
        }
    }
    &[]
}

/// The highest limit for each of the sizes with which their sum is at most `total`.
fn fair_share(mut sizes: Vec<usize>, total: usize) -> usize {
    sizes.sort_unstable();
    let mut left = total;
    for (at, size) in sizes.iter().enumerate() {
        let share = left / (sizes.len() - at);
        if *size > share {
            return share;
        }
        left -= size;
    }
    total
}
