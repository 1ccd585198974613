//! A voter's requests to the others, apart from those of consensus.

use futures_util::future::BoxFuture;

use crate::health::Probe;
use crate::machine::{Command, Reply};
use crate::standings::VoterState;
use crate::store::CommitError;

/// Sends commands to the leader.
pub trait Peers: Send + Sync + 'static {
    fn propose(&self, leader: u64, command: Command) -> BoxFuture<'static, Proposed>;

    /// The leader's commit index, confirmed by a quorum after this call.
    fn read_index(&self, leader: u64) -> BoxFuture<'static, Result<Option<u64>, CommitError>>;

    /// Whether the probe has reached this voter.
    fn probe(&self, voter: u64, probe: Probe) -> BoxFuture<'static, bool>;

    /// Sends this voter's standing, and returns the other's. `None`: no answer.
    fn compare(&self, voter: u64, voter_state: VoterState) -> BoxFuture<'static, Option<VoterState>>;
}

/// The outcome of a command at the node that received it.
#[derive(Clone, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub enum Proposed {
    /// `index`: of the command's entry in the log.
    Reply {
        reply: Reply,
        index: u64,
    },
    /// Definite: that node does not lead. `leader`: the leader that it follows.
    Elsewhere {
        leader: Option<u64>,
    },
    Failed(CommitError),
}
