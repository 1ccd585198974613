//! How much of the log is durable.
//!
//! openraft assumes that a saved vote has made all earlier entries durable. A vote in a reserved term overtakes them.

use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use tokio::sync::watch;

use super::writer::{Synced, gone};

/// Clones watch the same log. They do not keep its store open.
#[derive(Clone)]
pub(crate) struct LogProgress {
    synced: watch::Receiver<Synced>,
    failed: watch::Receiver<Option<String>>,
    /// The last change that was queued before the last vote.
    overtaken: Arc<AtomicU64>,
}

impl LogProgress {
    pub(super) fn new(synced: watch::Receiver<Synced>, failed: watch::Receiver<Option<String>>) -> Self {
        Self { synced, failed, overtaken: Arc::default() }
    }

    pub(super) fn set_overtaken(&self, change: u64) {
        self.overtaken.store(change, Ordering::Release);
    }

    /// The index of the last durable entry.
    pub(crate) fn synced_index(&self) -> Option<u64> {
        self.synced.borrow().index
    }

    /// Whether entries from before the last vote are not durable yet. Then no entry may be acknowledged to a leader.
    pub(crate) fn is_overtaken(&self) -> bool {
        self.synced.borrow().changes < self.overtaken.load(Ordering::Acquire)
    }

    /// Resolves when all entries from before the last vote are durable.
    pub(crate) async fn caught_up(&self) -> io::Result<()> {
        self.synced(self.overtaken.load(Ordering::Acquire)).await
    }

    /// Resolves when this change is durable.
    pub(super) async fn synced(&self, change: u64) -> io::Result<()> {
        let (mut synced, mut failed) = (self.synced.clone(), self.failed.clone());
        tokio::select! {
            biased;
            Ok(reason) = failed.wait_for(Option::is_some) => Err(io::Error::other(reason.clone().unwrap_or_default())),
            synced = synced.wait_for(|synced| synced.changes >= change) => synced.map(drop).map_err(|_| gone()),
        }
    }
}
