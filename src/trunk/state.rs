//! The trunk's state at one node, for administrators.

use std::sync::{Arc, Mutex, PoisonError};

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

/// Clones share one state.
#[derive(Clone, Debug, Default)]
pub struct TrunkState(Arc<Mutex<State>>);

impl TrunkState {
    pub fn get(&self) -> State {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    pub(super) fn set(&self, state: State) {
        *self.0.lock().unwrap_or_else(PoisonError::into_inner) = state;
    }
}
