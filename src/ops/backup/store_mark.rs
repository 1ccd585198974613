//! Identifies a store. If a backup is of this store, or was restored here before, its missing sessions have ended.

use lyncpin_config::Machine;
use lyncpin_node::actor::node::Node;
use lyncpin_node::store::kinds::RecordType;
use lyncpin_node::store::site::{Edit, EditError};
use lyncpin_node::store::{Record, RecordBody, Records, part_of};
use lyncpin_protocol::sip::transaction::fingerprint;
use serde::{Deserialize, Serialize};

pub(super) const KEY: &str = RecordType::StoreMark.prefix();
/// Restored backups that are remembered.
const RESTORED_MAX: usize = 64;

/// The record that holds a store's id, its nodes, and hashes of the latest backups restored in it.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
struct StoreMark {
    /// Random.
    id: u64,
    /// For each restored backup a hash of its sessions and one of its webhooks, the latest last.
    #[serde(default)]
    restored: Vec<u64>,
    /// The nodes at the latest backup. A restore checks that they no longer run.
    #[serde(default)]
    nodes: Vec<Machine>,
}

impl RecordBody for StoreMark {
    const KIND: u8 = RecordType::StoreMark as u8;
}

/// Marks the store, unless it has a mark with the present nodes.
pub(super) async fn set(node: &Node) -> Result<(), EditError<!>> {
    let mut present = node.pair.as_ref().map(|pair| pair.machines()).unwrap_or_default();
    present.retain(|machine| !machine.is_witness);
    if node.records.store().read(KEY).is_some_and(|record| nodes(&record) == present) {
        return Ok(());
    }
    update(&node.records, |mark| mark.nodes.clone_from(&present)).await
}

pub(super) fn nodes(record: &Record) -> Vec<Machine> {
    part_of::<StoreMark, StoreMark>(record).map(|mark| mark.nodes).unwrap_or_default()
}

/// Identifies these records of a backup.
pub(super) fn hash_of(saved: &[Record]) -> u64 {
    saved.iter().fold(0, |hash: u64, one| hash.rotate_left(7) ^ fingerprint(one.key.as_bytes()) ^ one.version)
}

pub(super) async fn note_restored(records: &Records, backup: u64) -> Result<(), EditError<!>> {
    let note = |mark: &mut StoreMark| {
        mark.restored.push(backup);
        mark.restored.drain(..mark.restored.len().saturating_sub(RESTORED_MAX));
    };
    update(records, note).await
}

async fn update(records: &Records, apply: impl Fn(&mut StoreMark) + Send + Sync) -> Result<(), EditError<!>> {
    let new = StoreMark {
        id: lyncpin_node::runtime::random().unwrap_or_else(lyncpin_node::history::now_ms),
        restored: Vec::new(),
        nodes: Vec::new(),
    };
    let change = |stored: Option<&StoreMark>| {
        let mut mark = stored.unwrap_or(&new).clone();
        apply(&mut mark);
        Ok(Edit::Put(mark))
    };
    records.edit(KEY, change).await
}

/// Whether this store has had the records with the hash `backup`. `saved`: its mark, if it has one.
pub(super) fn has_had(records: &Records, saved: Option<&Record>, backup: u64) -> bool {
    let Ok(Some(stored)) = records.load::<StoreMark>(KEY) else { return false };
    if let Some(record) = saved
        && let Ok(mark) = part_of::<StoreMark, StoreMark>(record)
        && mark.id == stored.value.id
    {
        return true;
    }
    stored.value.restored.contains(&backup)
}
