//! A copy of the records that a node uses without the other voters.

use crate::machine::Snapshot;

/// Added to the incarnations of a copy. Connections are numbered by incarnation, and records of the copy may enter the
/// cluster later. So the cluster must never assign the same number.
const DETACHED_INCARNATIONS: u64 = 1 << 23;

impl Snapshot {
    /// The records whose keys are kept. No node is active, so each record has an owner that never returns.
    pub fn detached(mut self, is_kept: impl Fn(&str) -> bool) -> Self {
        self.incarnation += DETACHED_INCARNATIONS;
        self.live.clear();
        self.records.retain(|record| is_kept(&record.key));
        self
    }
}
