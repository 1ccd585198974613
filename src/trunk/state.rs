//! The trunk's state at one node, for administrators.

use std::time::Duration;

use super::Trunk;

/// After this time without a message of a peer, no exchange is in progress.
const BUSY_FOR: Duration = Duration::from_secs(1);

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct State {
    /// Calls that this node handles.
    pub calls: usize,
    pub peers: Vec<PeerState>,
    /// A peer has just sent something other than OPTIONS, so an exchange of messages may be in progress.
    pub is_busy: bool,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct PeerState {
    pub name: String,
    /// Whether calls are sent to it.
    pub is_up: bool,
    /// Why the last OPTIONS request failed. `None`: it was answered.
    pub why: Option<String>,
    /// Calls of this node with the peer.
    pub calls: usize,
}

impl Trunk {
    pub(crate) fn state(&self) -> State {
        let peer = |name: &String| {
            let (reason, load) = (self.probes.lock().error(name), self.load());
            PeerState { name: name.clone(), is_up: load.peers.is_up(name), why: reason, calls: load.calls_of(name) }
        };
        let peers = self.options.config.peers.iter().map(|configured| peer(&configured.name)).collect();
        let is_busy = self.last_message.lock().is_some_and(|at| at.elapsed() < BUSY_FOR);
        State { calls: self.load().calls, peers, is_busy }
    }
}
