//! A backup of all records, and its restore into an empty cluster.

use std::io;

use lyncpin_cluster::backup;
use lyncpin_cluster::compression::COMPRESSED_SINCE;

use super::ClusterNode;
use crate::store::site::SITE;
use crate::store::{Change, Command, CommitError, FencedStore, Record, Reply};

/// Records in one batch of a restore.
const RESTORE_BATCH_MAX: usize = 64;

impl ClusterNode {
    /// All records at one moment, in the format of a backup file.
    pub async fn backup(&self) -> Result<Vec<u8>, CommitError> {
        self.0.node.replica().catch_up().await?;
        Ok(backup::write(self.0.node.replica().records().machine().snapshot()))
    }

    /// Writes the records of a backup into this cluster. The cluster must be empty, except for records of the
    /// same backup that an interrupted restore has written, and for users and accounts, which stay as they are.
    /// This node becomes the owner. Returns the number of records. It also copies sign-ins: a gateway merges instead.
    pub async fn restore(&self, file: &[u8]) -> io::Result<usize> {
        let invalid = |reason: String| io::Error::new(io::ErrorKind::InvalidInput, reason);
        let snapshot = backup::read(file)?;
        let replica = self.0.node.replica();
        let writer =
            self.0.node.incarnation().ok_or_else(|| invalid("a witness owns no records: ask a node".into()))?;
        replica.catch_up().await.map_err(io::Error::other)?;
        if snapshot.feature_level() >= COMPRESSED_SINCE && replica.feature_level() < COMPRESSED_SINCE {
            return Err(invalid("this backup needs a higher feature level: run raise-feature-level first".into()));
        }
        let (mut of_site, mut records): (Vec<Record>, Vec<Record>) =
            backup::records_of(snapshot).into_iter().partition(|record| record.key.starts_with(SITE));
        let count = records.len();
        let others = {
            let machine = replica.records().machine();
            of_site.retain(|record| machine.read(&record.key).is_none());
            let is_there = |record: &Record| {
                machine
                    .read(&record.key)
                    .is_some_and(|stored| stored.claims == record.claims && stored.body == record.body)
            };
            records.retain(|record| !is_there(record));
            machine.scan("").filter(|record| !record.key.starts_with(SITE)).count() - (count - records.len())
        };
        let count = count + of_site.len();
        if others > 0 {
            return Err(invalid(format!(
                "cannot restore: this pair is not empty. Records that are not in the backup: {others}"
            )));
        }
        let mut changes = Vec::new();
        for Record { key, claims, body, .. } in records.into_iter().chain(of_site) {
            changes.push(Change::Put { writer, key, expected: 0, claims, body });
            if changes.len() == RESTORE_BATCH_MAX {
                self.put_back(std::mem::take(&mut changes)).await?;
            }
        }
        self.put_back(changes).await?;
        Ok(count)
    }

    async fn put_back(&self, changes: Vec<Change>) -> io::Result<()> {
        match self.0.node.replica().propose(Command::Batch { changes }).await.map_err(io::Error::other)? {
            Reply::Applied { .. } => Ok(()),
            other => Err(io::Error::other(format!("a record was refused: {other:?}"))),
        }
    }
}
