//! The voter's findings about stores that went back in time, and about replaced machines.

use std::path::PathBuf;

use lyncpin_cluster::standings::ExclusionReason;
pub use lyncpin_cluster::standings::PeerFault;

use super::ClusterNode;

impl ClusterNode {
    /// Whether the pair has replaced or removed this machine. It must serve no user then.
    pub fn is_replaced(&self) -> bool {
        self.0.node.replica().exclusion_reason() == Some(ExclusionReason::Replaced)
    }

    pub fn peer_faults(&self) -> Vec<PeerFault> {
        self.0.node.replica().peer_faults()
    }

    /// The names of the voters that have lost their data, and have not joined again.
    pub fn emptied_voters(&self) -> Vec<String> {
        let node = &self.0.node;
        let is_emptied = |id: u64| id != node.id() && node.links().to(id).is_some_and(|link| link.has_lost_its_store());
        node.voters().into_iter().filter(|(id, _)| is_emptied(*id)).map(|(_, voter)| voter.name).collect()
    }

    /// Backups with changes that the pair has lost, and that only this machine had.
    pub fn lost_backups(&self) -> Vec<PathBuf> {
        self.0.node.lost_backups()
    }
}
