//! This node's voter, as a node that may serve alone needs it. The simulator provides one without sockets.

use lyncpin_cluster::replica::Replica;

use super::{CommitRefused, Records};

pub trait LocalVoter {
    /// The node's name in the records.
    fn name(&self) -> String;
    fn replica(&self) -> &Replica;
    /// Joins with a new incarnation. Retries until a quorum accepts it. `Err`: the store has failed.
    fn join(&self) -> impl Future<Output = Result<Records, CommitRefused>>;
}
