//! Restores the events that still waited for their receivers, once, into a site that has lost its store.
//!
//! An event that was delivered after the backup is repeated with the same id, as after a failover.

use std::collections::BTreeMap;
use std::sync::Arc;

use lyncpin_core::restore::{Skip, Tally};
use lyncpin_node::calls::QueuedEvent;
use lyncpin_node::store::site::{Edit, EditError};
use lyncpin_node::store::{Record, Records, part_of};

use super::store_mark;

/// Records in one change.
const BATCH: usize = 64;

/// `mark`: that of the backup's store.
pub(super) async fn restore(
    records: &Records,
    saved: &[Record],
    mark: Option<&Record>,
    now_ms: u64,
) -> Result<Tally, EditError<!>> {
    let mut tally = Tally::default();
    let backup = store_mark::hash_of(saved);
    if saved.is_empty() || store_mark::has_had(records, mark, backup) {
        return Ok(tally);
    }
    for some in saved.chunks(BATCH) {
        let mut events: BTreeMap<Arc<str>, QueuedEvent> = BTreeMap::new();
        for record in some {
            match part_of::<QueuedEvent, QueuedEvent>(record) {
                Ok(queued) => {
                    _ = events.insert(record.key.clone(), QueuedEvent { restored_ms: Some(now_ms), ..queued })
                }
                Err(_) => tally.skip(Skip::Unreadable, ""),
            }
        }
        let keys: Vec<Arc<str>> = events.keys().cloned().collect();
        let decide = |key: &str, stored: Option<&QueuedEvent>| Ok(Edit::Put(stored.unwrap_or(&events[key]).clone()));
        records.edit_all(&keys, decide).await?;
        tally.restored += keys.len();
    }
    store_mark::note_restored(records, backup).await?;
    Ok(tally)
}
