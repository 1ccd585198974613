//! Backup files of any store: that of a pair, of a single node, or of a node that serves alone.

pub use lyncpin_cluster::Snapshot;
use lyncpin_cluster::backup::snapshot_of;
pub use lyncpin_cluster::backup::{Reader, write, write_to};

use super::{Record, Records};

impl Records {
    /// All records of this node's copy at one moment, and their approximate size in a file.
    pub fn snapshot(&self) -> (Snapshot, usize) {
        let records = self.store().scan("");
        let bytes = records.iter().map(bytes_of).sum();
        (snapshot_of(records, self.store().members(), self.store().feature_level()), bytes)
    }
}

/// The approximate size of a record, in a file and in memory.
pub fn bytes_of(record: &Record) -> usize {
    const OVERHEAD: usize = 96;
    let claims = record.claims.iter().map(|claim| OVERHEAD + claim.name.len() + claim.holder.len());
    OVERHEAD + record.key.len() + record.body.len() + claims.sum::<usize>()
}
