//! Converts the records of releases before 0.9.0 to the forms that 0.9.0 writes. Only this module has the old types.
//!
//! | module | version | has stored | conversion |
//! |---|---|---|---|
//! | [`call_backs`] | up to 0.6 | missed calls in a person's record and in the journals | one call-back for each |
//! | [`registry`] | 0.6 | a doubtful row as a new person, the former one's candidate | with one key, they become one |
//! | [`conflicts`] | 0.7 | a doubtful row outside the list, and a closed page | the row applies, and the page opens |
//! | [`kept_calls`] | 0.7 | the calls during such a question | they follow their phone |
//! | [`held_import`] | 0.7 | an import that is held back as a whole | the first answer imports it |
//!
//! [`People::convert_records`] precedes the first review. [`People::finish_conflicts`] needs the user list, so it follows
//! each review until nothing waits for an answer. One node works at a time, and each commit can be repeated.
//!
//! The store preserves the members that a type lacks. So an old member must be removed here, or it stays permanently.
//!
//! The mark states that the journals are converted, which are most of the store, and which no restore brings back. A
//! node of 0.9.0 can restore the other forms after the mark is set. So each start searches the people's records for the
//! names of old members, without delaying the phone page.

pub mod call_backs;
mod conflicts;
pub mod held_import;
mod kept_calls;
mod missed_calls;
pub mod registry;
#[cfg(test)]
mod tests;

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Duration;

use lyncpin_core::call_records::call_journal::Journal;
use lyncpin_http::ApiError;
use lyncpin_node::runtime::run_blocking;
use lyncpin_node::store::job::Roster;
use lyncpin_node::store::kinds::RecordType;
use lyncpin_node::store::site::Edit;
use lyncpin_node::store::{Record, RecordBody, Records, part_of};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use tokio::sync::watch;
use tokio::time::{Instant, sleep, timeout_at};

pub use self::call_backs::has_missed_calls;
pub(crate) use self::kept_calls::keeps_calls_of;
pub use self::registry::ConvertedRecord;
use crate::registry::People;

const MARK: &str = RecordType::MigrationMark.prefix();
/// It has one seat, whose holder works.
const WORKER: Roster<{ RecordType::MigrationSeat as u8 }> = Roster { prefix: RecordType::MigrationSeat.prefix() };
const SEAT: &str = "seat";
const SEAT_INTERVAL: Duration = Duration::from_millis(100);
/// The phone page waits at most for this time after the start.
const ADMISSION_TIMEOUT: Duration = Duration::from_secs(10);
/// Conversions in a row. A thread that loads a record during its commit can make the store preserve the old members.
const ROUNDS_MAX: usize = 3;
/// Records in one commit.
const BATCH: usize = 32;

/// The progress of the migration at one node.
pub struct Migration {
    /// The start and each restore count as one request.
    requests: AtomicU64,
    converted_requests: AtomicU64,
    /// Some forms need the user list, or an administrator's answer.
    is_waiting: AtomicBool,
    /// A review has begun since those forms were last examined.
    is_reviewed: AtomicBool,
    admits: watch::Sender<bool>,
    admits_at: Instant,
}

impl Migration {
    /// A node that serves alone cannot change the registry, so it converts nothing.
    pub fn new(records: &Records, serves_alone: bool) -> Self {
        Self {
            requests: AtomicU64::new(1),
            converted_requests: AtomicU64::new(0),
            is_waiting: AtomicBool::new(false),
            is_reviewed: AtomicBool::new(false),
            admits: watch::Sender::new(serves_alone || is_marked(records)),
            admits_at: Instant::now() + ADMISSION_TIMEOUT,
        }
    }

    /// Repeats the migration with the next review.
    pub fn request(&self) {
        self.requests.fetch_add(1, Ordering::Relaxed);
    }

    /// Waits until the first attempt has ended, also if it has failed for lack of a quorum. The members that decide access
    /// need no conversion, so only older missed calls are absent then.
    pub async fn wait(&self) {
        if !*self.admits.borrow() {
            let _ = timeout_at(self.admits_at, self.admits.subscribe().wait_for(|admits| *admits)).await;
        }
    }

    /// Ends [`Self::wait`].
    pub fn admit(&self) {
        self.admits.send_replace(true);
    }
}

impl People {
    /// Converts the forms that a review would misread. Call it before each review, with other reviews locked out.
    pub(crate) async fn convert_records(&self) -> Result<(), ApiError> {
        let (migration, records) = (&self.migration, &self.registry.0);
        let requests = migration.requests.load(Ordering::Relaxed);
        if migration.converted_requests.load(Ordering::Relaxed) != requests {
            records.store().catch_up().await.map_err(ApiError::failed)?;
            let is_waiting = self.has_waiting_forms().await;
            // An attempt that was cancelled still holds the seat.
            if is_waiting || !is_marked(records) || WORKER.is_chosen(records) || self.has_old_members().await {
                as_worker(records, Box::pin(self.convert_all())).await?;
            }
            remove::<{ RecordType::CallFollowerSeat as u8 }>(records, RecordType::CallFollowerSeat.prefix()).await?;
            migration.is_waiting.store(is_waiting, Ordering::Relaxed);
            migration.converted_requests.store(requests, Ordering::Relaxed);
        }
        migration.is_reviewed.store(true, Ordering::Relaxed);
        Ok(())
    }

    async fn convert_all(&self) -> Result<(), ApiError> {
        let records = &self.registry.0;
        for _ in 0..ROUNDS_MAX {
            // The calls come first, because their records name people at the addresses that they have now.
            self.convert_missed_calls(!is_marked(records)).await?;
            self.convert_registry().await?;
            let mark = |_: Option<&Raw<{ RecordType::MigrationMark as u8 }>>| Ok::<_, !>(Edit::Put(Raw(json!({}))));
            records.edit(MARK, mark).await.map_err(ApiError::failed)?;
            if !self.has_old_members().await {
                break;
            }
        }
        Ok(())
    }

    async fn has_old_members(&self) -> bool {
        let records = self.registry.0.clone();
        run_blocking(move || !call_backs::old_records(&records).is_empty() || registry::has_old_members(&records)).await
    }

    /// Converts the forms that need the user list. Call it after each review.
    pub(crate) async fn finish_conflicts(&self) -> Result<(), ApiError> {
        let Migration { is_waiting, is_reviewed, .. } = &self.migration;
        if !is_waiting.load(Ordering::Relaxed)
            || !self.is_current().await
            || !is_reviewed.swap(false, Ordering::Relaxed)
        {
            return Ok(());
        }
        let _guard = self.answering.lock().await;
        let finished = as_worker(&self.registry.0, Box::pin(self.finish_waiting_forms())).await;
        if finished.is_err() {
            is_reviewed.store(true, Ordering::Relaxed);
            return finished;
        }
        // A restore may have ended meanwhile, whose conversion must have the last word.
        let _no_review = self.reviewed.lock().await;
        is_waiting.store(self.has_waiting_forms().await, Ordering::Relaxed);
        Ok(())
    }
}

fn is_marked(records: &Records) -> bool {
    records.store().read(MARK).is_some()
}

/// Does the work as soon as no other node does.
async fn as_worker(records: &Records, work: impl Future<Output = Result<(), ApiError>>) -> Result<(), ApiError> {
    loop {
        WORKER.enter(records, SEAT).await.map_err(ApiError::failed)?;
        if WORKER.is_chosen(records) {
            break;
        }
        sleep(SEAT_INTERVAL).await;
    }
    let worked = work.await;
    WORKER.leave(records, SEAT).await.map_err(ApiError::failed)?;
    worked
}

/// A record with all its members. A commit stores exactly these.
#[derive(Clone, PartialEq, Serialize, Deserialize)]
struct Raw<const KIND: u8>(Value);

impl<const KIND: u8> RecordBody for Raw<KIND> {
    const KIND: u8 = KIND;
    const DICTIONARY: &'static [u8] = if KIND == JOURNAL || KIND == EARLIER_CALLS { Journal::DICTIONARY } else { &[] };
}

const JOURNAL: u8 = RecordType::CallJournal as u8;
const EARLIER_CALLS: u8 = RecordType::EarlierCalls as u8;

/// The JSON of a record that is not compressed, if its text has one of these names. Most records need no decoding.
fn with_names<const KIND: u8>(record: &Record, names: &[&str]) -> Option<Value> {
    let text = String::from_utf8_lossy(&record.body);
    if names.iter().any(|name| text.contains(name)) { part_of::<Raw<KIND>, Value>(record).ok() } else { None }
}

/// The same for all records with this prefix.
fn all_with_names<const KIND: u8>(records: &Records, prefix: &str, names: &[&str]) -> Vec<(Arc<str>, Value)> {
    let all = records.store().scan(prefix);
    all.iter().filter_map(|record| Some((record.key.clone(), with_names::<KIND>(record, names)?))).collect()
}

/// Whether this change alters the JSON.
fn is_changed_by(json: &Value, change: impl FnOnce(&mut Value)) -> bool {
    let mut changed = json.clone();
    change(&mut changed);
    changed != *json
}

/// Removes members from the object at this pointer, if there is one.
fn strip(json: &mut Value, pointer: &str, names: &[&str]) {
    if let Some(Value::Object(members)) = json.pointer_mut(pointer) {
        members.retain(|name, _| !names.contains(&name.as_str()));
    }
}

/// The elements of the list at this pointer, if there is one.
fn elements<'j>(json: &'j mut Value, pointer: &str) -> &'j mut [Value] {
    match json.pointer_mut(pointer) {
        Some(Value::Array(elements)) => elements,
        _ => &mut [],
    }
}

/// Changes those of these records that exist.
async fn rewrite<const KIND: u8>(
    records: &Records,
    keys: &[Arc<str>],
    change: impl Fn(&str, &mut Value) + Sync,
) -> Result<(), ApiError> {
    let decide = |key: &str, stored: Option<&Raw<KIND>>| -> Result<Edit<Raw<KIND>>, !> {
        let Some(mut raw) = stored.cloned() else { return Ok(Edit::Keep) };
        change(key, &mut raw.0);
        Ok(Edit::Put(raw))
    };
    for some in keys.chunks(BATCH) {
        records.edit_all(some, decide).await.map_err(ApiError::failed)?;
    }
    Ok(())
}

/// Removes all records with this prefix.
async fn remove<const KIND: u8>(records: &Records, prefix: &str) -> Result<(), ApiError> {
    let keys = Vec::from_iter(records.store().scan(prefix).into_iter().map(|record| record.key));
    for some in keys.chunks(BATCH) {
        let decide = |_: &str, _: Option<&Raw<KIND>>| Ok::<_, !>(Edit::Remove);
        records.edit_all(some, decide).await.map_err(ApiError::failed)?;
    }
    Ok(())
}
