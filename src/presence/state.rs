//! The state of the synchronisation, as the page and `lyncpin ctl` show it.

use std::sync::Arc;

use parking_lot::Mutex;

use super::notices::Notices;

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct State {
    /// Whether this node does the work.
    pub works_here: bool,
    /// People who are synchronised, if it does.
    pub people: usize,
    pub pools: Vec<PoolState>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct PoolState {
    pub name: String,
    pub is_up: bool,
    /// Why it is down.
    pub why: Option<String>,
    pub people: usize,
    /// People for whom the pool accepts nothing, and the reason for the last one.
    pub refused: usize,
    pub last_refusal: Option<String>,
}

/// Clones share one state.
#[derive(Clone, Debug, Default)]
pub struct PresenceState(Arc<Mutex<(State, Notices)>>);

impl PresenceState {
    pub(crate) fn get(&self) -> State {
        self.0.lock().0.clone()
    }

    pub(crate) fn notices(&self) -> Notices {
        self.0.lock().1.clone()
    }

    pub(super) fn set(&self, state: State, notices: Notices) {
        *self.0.lock() = (state, notices);
    }
}
