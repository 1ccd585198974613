//! Backup files of any store: that of a pair, of a single node, or of a node that serves alone.

use std::sync::Arc;

pub use lyncpin_cluster::Snapshot;
use lyncpin_cluster::backup::snapshot_of;
pub use lyncpin_cluster::backup::{Reader, write, write_to};

use super::{Claims, CommitRefused, EnvelopeError, MemoryStore, Record, RecordBody, Records};

impl Records {
    /// All records of this node's copy at one moment with the `further` ones, and their approximate size in a file.
    pub fn snapshot(&self, further: Vec<Record>) -> (Snapshot, usize) {
        let mut records = self.store().scan("");
        records.extend(further);
        records.sort_by(|one, other| one.key.cmp(&other.key));
        let bytes = records.iter().map(bytes_of).sum();
        (snapshot_of(records, self.store().members(), self.store().feature_level()), bytes)
    }

    /// A record for [`Self::snapshot`] that is in no store.
    pub fn unstored<T: RecordBody>(&self, key: &str, value: &T) -> Result<Record, EnvelopeError> {
        let body = self.body_of(key, value)?.into();
        Ok(Record { key: key.into(), owner: self.incarnation(), version: 1, claims: Claims::default(), body })
    }

    /// A copy of the site's records in memory, for a preview.
    pub async fn copy_of_site(&self) -> Result<Self, CommitRefused> {
        let store = MemoryStore::restore(self.snapshot(Vec::new()).0.of_site());
        Self::join(Arc::new(store), "preview").await
    }
}

/// The approximate size of a record, in a file and in memory.
pub fn bytes_of(record: &Record) -> usize {
    const OVERHEAD: usize = 96;
    let claims = record.claims.iter().map(|claim| OVERHEAD + claim.name.len() + claim.holder.len());
    OVERHEAD + record.key.len() + record.body.len() + claims.sum::<usize>()
}
