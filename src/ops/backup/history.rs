//! Saves and restores the changes by administrators, which are in the history files of both nodes and in no record.

use std::collections::BTreeSet;
use std::sync::Arc;

use lyncpin_core::restore::{Skip, Tally};
use lyncpin_http::ApiError;
use lyncpin_http::feature::peers::{AdminRequest, request_all};
use lyncpin_node::actor::node::Node;
use lyncpin_node::history::{Entry, Kind, Query};
use lyncpin_node::runtime::run_blocking;
use lyncpin_node::store::kinds::RecordType;
use lyncpin_node::store::{Record, RecordBody, part_of};
use serde::{Deserialize, Serialize};
use tracing::warn;

use super::interrupted;

pub(super) const PREFIX: &str = RecordType::SavedChanges.prefix();
/// The newest changes of each node that a backup has.
const CHANGES_MAX: usize = 10_000;
/// Changes in one record.
const BATCH: usize = 64;

#[derive(Serialize, Deserialize)]
struct SavedChanges {
    entries: Vec<Entry>,
}

impl RecordBody for SavedChanges {
    const KIND: u8 = RecordType::SavedChanges as u8;
}

/// The changes at this node and at each other one that answers. A history that cannot be read prevents no backup.
async fn changes(node: &Arc<Node>, until_ms: u64) -> Vec<Entry> {
    let query = Query { kinds: vec![Kind::Change], until_ms, max: CHANGES_MAX, ..Query::default() };
    let mut all = Vec::new();
    if let Some(pair) = &node.pair {
        for (name, answer) in request_all::<Vec<Entry>>(pair, &AdminRequest::History(query.clone())).await {
            match answer {
                Ok(entries) => all.extend(entries),
                Err(error) => warn!(node = name, reason = %error, "the changes in that node's history are left out"),
            }
        }
    }
    let node = node.clone();
    match run_blocking(move || node.history.select(&query)).await {
        Ok(entries) => all.extend(entries),
        Err(error) => warn!(reason = %error, "the changes in this node's history are left out"),
    }
    all
}

/// The records for a backup.
pub(super) async fn records(node: &Arc<Node>) -> Vec<Record> {
    let mut records = Vec::new();
    for (at, some) in changes(node, u64::MAX).await.chunks(BATCH).enumerate() {
        // Err: never, every member can be written.
        records.extend(node.records.unstored(&format!("{PREFIX}{at:06}"), &SavedChanges { entries: some.to_vec() }));
    }
    records
}

/// Adds the changes that no node has to this node's history.
pub(super) async fn restore(node: &Arc<Node>, saved: &[Record], is_preview: bool) -> Result<Tally, ApiError> {
    let mut tally = Tally::default();
    let mut missing = Vec::new();
    for record in saved {
        match part_of::<SavedChanges, SavedChanges>(record) {
            Ok(saved) => missing.extend(saved.entries),
            Err(_) => tally.skip(Skip::Unreadable, ""),
        }
    }
    let Some(until_ms) = missing.iter().map(|entry| entry.at_ms).max().filter(|_| node.history.has_files()) else {
        return Ok(tally);
    };

    let identity = |entry: &Entry| (entry.at_ms, entry.user.clone(), entry.message.clone());
    let mut present: BTreeSet<_> = changes(node, until_ms).await.iter().map(identity).collect();
    missing.retain(|entry| present.insert(identity(entry)));
    tally.restored = missing.len();
    if !is_preview && !missing.is_empty() {
        let node = node.clone();
        run_blocking(move || node.history.restore(missing)).await.map_err(interrupted)?;
    }
    Ok(tally)
}
