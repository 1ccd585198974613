//! The voter's findings about stores that went back in time, and about replaced machines.

use std::path::PathBuf;

use lyncpin_cluster::standings::Fate;
pub(crate) use lyncpin_cluster::standings::PeerProblem;

use super::ClusterNode;

impl ClusterNode {
    /// Whether the pair has replaced or removed this machine. It must serve no user then.
    pub(crate) fn is_replaced(&self) -> bool {
        self.0.node.replica().fate() == Some(Fate::Replaced)
    }

    pub(crate) fn peer_problems(&self) -> Vec<PeerProblem> {
        self.0.node.replica().peer_problems()
    }

    /// Backups with changes that the pair has lost, and that only this machine had.
    pub(crate) fn lost_backups(&self) -> Vec<PathBuf> {
        self.0.node.lost_backups()
    }
}
