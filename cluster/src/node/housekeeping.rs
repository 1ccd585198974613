//! Limits the size of the log: takes a snapshot, then cuts. Also stores the feature level beside the store.

use std::time::Duration;

use openraft::async_runtime::WatchReceiver;

use super::{Node, refuse_if_too_old};
use crate::log::store_folder;
use crate::runtime::polls;

/// The log is cut when it is larger than this and larger than the records. Until then every voter keeps it in memory.
const LOG_BYTES_MIN: u64 = 6 * 1024 * 1024;
const POLL_INTERVAL_MS: u64 = 500;
/// Entries kept for voters that lag a little, so that they need no snapshot.
const ENTRIES_SPARED: u64 = 1_000;

/// Cuts the log when it has outgrown the records. So the effort stays in proportion to what is written.
pub(super) async fn keep(node: Node) {
    let mut cut = Cut::default();
    let mut kept = store_folder::feature_level(&node.0.folder);
    loop {
        polls::pause(Duration::from_millis(POLL_INTERVAL_MS)).await;
        let level = node.replica().records().machine().feature_level();
        if level > kept {
            kept = level;
            // Err: the disk fails, and the log store reports it.
            let _ = store_folder::keep_feature_level(&node.0.folder, level);
            if let Err(error) = refuse_if_too_old(level) {
                node.0.exit_reason.send_replace(Some(error.to_string()));
            }
        }
        let log = &node.0.log;
        if log.log_bytes() <= LOG_BYTES_MIN.max(node.0.local.replica().records().machine().bytes()) {
            cut = Cut::default();
            continue;
        }
        let raft = node.0.local.replica().raft();
        let (applied, snapshot) = {
            let metrics = raft.metrics();
            let metrics = metrics.borrow_watched();
            (metrics.last_applied.map(|id| id.index()), metrics.snapshot.map(|id| id.index()))
        };
        // Err, in both cases: the voter has stopped.
        if let Some(upto) = cut.next(applied, snapshot) {
            let _ = raft.trigger().purge_log(upto).await;
        } else {
            let _ = raft.trigger().snapshot().await;
        }
    }
}

/// Where to cut a log that is too large. openraft's own rule is off: if a cut waits for a voter that does not
/// answer, that rule later cuts at an earlier entry, and openraft's assertion then ends consensus.
#[derive(Default)]
struct Cut {
    upto: Option<u64>,
    has_spared: bool,
}

impl Cut {
    /// The entry up to which to cut now, once the snapshot reaches it. The first cut spares some entries. If they are
    /// so large that the log is still too large, the next cut spares none.
    fn next(&mut self, applied: Option<u64>, snapshot: Option<u64>) -> Option<u64> {
        self.upto = self.upto.or(applied);
        let upto = self.upto.filter(|upto| snapshot >= Some(*upto))?;
        match upto.checked_sub(ENTRIES_SPARED).filter(|_| !self.has_spared) {
            Some(spared) => {
                self.has_spared = true;
                Some(spared)
            }
            None => {
                *self = Self::default();
                Some(upto)
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_purge_waits_for_its_snapshot_and_keeps_a_margin_at_first() {
        let mut cut = Cut::default();
        assert_eq!(cut.next(Some(5_000), Some(100)), None, "the snapshot does not reach so far");
        assert_eq!(cut.next(Some(5_200), Some(5_100)), Some(4_000));
        assert_eq!(cut.next(Some(5_300), Some(5_100)), Some(5_000), "the log is too large still");
        assert_eq!(cut.next(Some(5_300), Some(5_100)), None, "the next one begins with a snapshot");
        let mut few = Cut::default();
        assert_eq!(few.next(Some(70), Some(70)), Some(70));
        assert_eq!(Cut::default().next(None, None), None);
    }
}
