//! The voter continues while the node changes between serving in the pair and serving alone.

use lyncpin_cluster::replica::Replica;

use super::ClusterNode;
use crate::store::voter::LocalVoter;
use crate::store::{CommitRefused, Records};

impl ClusterNode {
    /// Rejects the messages of other nodes until the next [`ClusterNode::set_peer_handler`].
    pub fn clear_peer_handler(&self) {
        *self.0.handlers.peer_handler.lock() = None;
    }
}

impl LocalVoter for ClusterNode {
    fn name(&self) -> String {
        Self::name(self)
    }

    fn replica(&self) -> &Replica {
        self.0.node.replica()
    }

    async fn join(&self) -> Result<Records, CommitRefused> {
        Self::join(self).await
    }

    fn is_needed_for_quorum(&self) -> bool {
        self.0.node.voters().len() <= 2
    }

    async fn set_time(&self, records: &Records) -> i64 {
        self.adopt_time(records).await
    }

    fn keep_time(&self) {
        self.0.clock.leave();
    }
}
