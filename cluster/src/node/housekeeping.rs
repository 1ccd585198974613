//! Limits the size of the log: takes a snapshot, then cuts. Also raises a feature level that is too low, and
//! stores the level beside the store.
//!
//! Every voter keeps its log in memory, where it needs up to three times its stored size. Each cut writes all records.
//! [`Limit`] weighs these two costs. It only decides when to cut, and a cut never passes the durable snapshot.

use std::time::Duration;

use openraft::async_runtime::WatchReceiver;

use super::{FEATURE_LEVEL_MIN, Node, refuse_if_too_old};
use crate::log::store_folder;
use crate::machine::Command;
use crate::runtime::polls;
use crate::store::FencedStore;

const MIB: u64 = 1024 * 1024;
/// A smaller log is never cut.
const LOG_BYTES_MIN: u64 = 6 * MIB;
/// Up to this size, the log may become as large as the records.
const LOG_BYTES_USUAL: u64 = 24 * MIB;
/// Snapshots write at most this many bytes for each byte of the log.
const WRITE_AMPLIFICATION_MAX: u64 = 4;
const POLL_INTERVAL_MS: u64 = 500;
/// After the last chunk of a snapshot, its receiver has a minute to install it.
const TRANSFER_POLLS: u64 = 60_000 / POLL_INTERVAL_MS;
/// Entries kept for voters that lag a little, so that they need no snapshot.
const ENTRIES_SPARED: u64 = 1_000;

/// Cuts the log whenever it exceeds its [`Limit`].
pub(super) async fn keep(node: Node) {
    let mut cut = Cut::default();
    let mut limit = Limit::default();
    let mut kept = store_folder::feature_level(&node.0.folder);
    loop {
        polls::pause(Duration::from_millis(POLL_INTERVAL_MS)).await;
        let level = node.replica().records().machine().feature_level();
        if level < FEATURE_LEVEL_MIN && node.replica().is_leader() && node.replica().may_act() {
            tracing::info!(from = level, to = FEATURE_LEVEL_MIN, "raising the feature level");
            // Not awaited: the next poll repeats it.
            drop(node.replica().propose(Command::Raise { level: FEATURE_LEVEL_MIN }));
        }
        if level > kept {
            kept = level;
            // Err: the disk fails, and the log store reports it.
            let _ = store_folder::keep_feature_level(&node.0.folder, level);
            if let Err(error) = refuse_if_too_old(level) {
                node.0.exit_reason.send_replace(Some(error.to_string()));
            }
        }

        let log = &node.0.log;
        let records_bytes = node.0.local.replica().records().machine().bytes();
        if log.log_bytes() <= limit.poll(records_bytes, log.snapshots().chunks_sent()) {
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

/// The size at which the log is cut.
///
/// While a leader sends its snapshot, its log may become as large as the records. A new snapshot would abort the
/// transfer, so a voter behind a slow line would never catch up.
#[derive(Default)]
struct Limit {
    chunks_sent: u64,
    /// The number of polls for which the last transfer still counts as running.
    transfer_polls: u64,
}

impl Limit {
    /// Returns the limit in bytes. Call it once for each poll.
    fn poll(&mut self, records_bytes: u64, chunks_sent: u64) -> u64 {
        if chunks_sent != self.chunks_sent {
            self.chunks_sent = chunks_sent;
            self.transfer_polls = TRANSFER_POLLS;
        }
        if self.transfer_polls > 0 {
            self.transfer_polls -= 1;
            return records_bytes.max(LOG_BYTES_MIN);
        }
        records_bytes.clamp(LOG_BYTES_MIN, LOG_BYTES_USUAL).max(records_bytes / WRITE_AMPLIFICATION_MAX)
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
        // The target stays fixed while its snapshot is taken.
        self.upto = self.upto.or(applied);
        let upto = self.upto?;
        if snapshot? < upto {
            return None;
        }

        if !self.has_spared && upto >= ENTRIES_SPARED {
            self.has_spared = true;
            return Some(upto - ENTRIES_SPARED);
        }
        *self = Self::default();
        Some(upto)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_log_of_a_large_store_stays_far_smaller_than_its_records() {
        for (records_mib, log_mib) in [(0, 6), (10, 10), (30, 24), (96, 24), (400, 100)] {
            assert_eq!(Limit::default().poll(records_mib * MIB, 0), log_mib * MIB, "{records_mib} MiB of records");
        }
    }

    #[test]
    fn a_snapshot_is_kept_longer_only_while_its_transfer_advances() {
        let mut limit = Limit::default();
        for chunks_sent in 1..=3 {
            for _ in 0..TRANSFER_POLLS {
                assert_eq!(limit.poll(80 * MIB, chunks_sent), 80 * MIB);
            }
        }
        assert_eq!(limit.poll(80 * MIB, 3), LOG_BYTES_USUAL);
    }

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
