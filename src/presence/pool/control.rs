//! The progress of the pools' connections as administrators see it, and their requests to retry.

use std::collections::BTreeMap;
use std::sync::Arc;

use parking_lot::Mutex;
use tokio::sync::watch;
use tokio::time::Instant;

use crate::machine::pool::Delayed;

#[derive(Clone, Debug, Default)]
pub(crate) struct Progress {
    /// When the connection that is down is tried again.
    pub next_attempt: Option<Instant>,
    pub delayed: Option<Delayed>,
}

/// Clones share one state.
#[derive(Clone, Debug, Default)]
pub struct Control {
    /// By the pool's name.
    progress: Arc<Mutex<BTreeMap<String, Progress>>>,
    retries: watch::Sender<()>,
}

impl Control {
    pub(crate) fn progress(&self, pool: &str) -> Progress {
        self.progress.lock().get(pool).cloned().unwrap_or_default()
    }

    /// Ends the pauses of all connections and people.
    pub(crate) fn retry(&self) {
        self.retries.send_replace(());
    }

    pub(super) fn retries(&self) -> watch::Receiver<()> {
        self.retries.subscribe()
    }

    pub(super) fn update(&self, pool: &str, change: impl FnOnce(&mut Progress)) {
        change(self.progress.lock().entry(pool.to_owned()).or_default());
    }
}
