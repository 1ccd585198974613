//! This node's voter, as a node that may serve alone needs it. The simulator provides one without sockets.

use lyncpin_cluster::replica::Replica;

use super::{CommitRefused, Records};

pub trait LocalVoter {
    /// The node's name in the records.
    fn name(&self) -> String;
    fn replica(&self) -> &Replica;
    /// Joins with a new incarnation. Retries until a quorum accepts it. `Err`: the store has failed.
    fn join(&self) -> impl Future<Output = Result<Records, CommitRefused>>;
    /// Whether the other voters cannot form a quorum without this one.
    fn is_needed_for_quorum(&self) -> bool {
        false
    }
    /// Takes over the pair's time, after a join and while no actor runs. Returns the size of the step in milliseconds.
    fn set_time(&self, _: &Records) -> impl Future<Output = i64> {
        async { 0 }
    }
    /// The node begins to serve alone, so its time is no longer that of the replicated records.
    fn keep_time(&self) {}
}
