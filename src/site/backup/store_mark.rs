//! Identifies a store. If a backup is of this store, or was restored here before, its missing sessions have ended.

use std::convert::Infallible;

use lyncpin_node::store::kinds::RecordType;
use lyncpin_node::store::site::{Edit, EditError};
use lyncpin_node::store::{Record, RecordBody, Records, part_of};
use serde::{Deserialize, Serialize};

pub(super) const KEY: &str = RecordType::StoreMark.prefix();
/// Restored backups that are remembered.
const RESTORED_MAX: usize = 64;

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
struct StoreMark {
    /// Random.
    id: u64,
    /// For each restored backup a hash of its sessions, the latest last.
    #[serde(default)]
    restored: Vec<u64>,
}

impl RecordBody for StoreMark {
    const KIND: u8 = RecordType::StoreMark as u8;
}

/// Marks the store, unless it has a mark.
pub(super) async fn set(records: &Records) -> Result<(), EditError<Infallible>> {
    if records.store().read(KEY).is_some() { Ok(()) } else { note_restored(records, None).await }
}

pub(super) async fn note_restored(records: &Records, backup: Option<u64>) -> Result<(), EditError<Infallible>> {
    let new = StoreMark {
        id: lyncpin_node::runtime::random().unwrap_or_else(lyncpin_node::history::now_ms),
        restored: Vec::new(),
    };
    let change = |stored: Option<&StoreMark>| {
        let mut mark = stored.unwrap_or(&new).clone();
        mark.restored.extend(backup);
        mark.restored.drain(..mark.restored.len().saturating_sub(RESTORED_MAX));
        Ok(Edit::Put(mark))
    };
    records.edit(KEY, change).await
}

/// Whether this store has had the sessions of a backup. `saved`: its mark; older versions wrote none.
pub(super) fn has_had(records: &Records, saved: Option<&Record>, backup: u64) -> bool {
    let Ok(Some(stored)) = records.load::<StoreMark>(KEY) else { return false };
    let saved = saved.and_then(|record| part_of::<StoreMark, StoreMark>(record).ok());
    saved.is_some_and(|saved| saved.id == stored.value.id) || stored.value.restored.contains(&backup)
}
