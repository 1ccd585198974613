//! A backup of all records.

use lyncpin_cluster::backup;

use super::ClusterNode;
use crate::store::{CommitError, FencedStore};

impl ClusterNode {
    /// All records at one moment, in the format of a backup file.
    pub async fn backup(&self) -> Result<Vec<u8>, CommitError> {
        self.0.node.replica().catch_up().await?;
        Ok(backup::write(self.0.node.replica().records().machine().snapshot()))
    }
}
