//! The connection to one Lync pool, as the worker sees it: the requests that wait for it, and its state.

use std::collections::BTreeMap;
use std::sync::Arc;

use tokio::sync::mpsc::Sender;
use tokio::sync::mpsc::error::TrySendError;

use super::machine::{EndpointStates, LyncPresence};
use super::pool::PoolRequest;
use crate::feature::PoolState;

/// How a person is known at the pool.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PoolRole {
    /// Registered, because a presence may be published for them.
    Followed,
    /// Their presence is only read.
    Watched,
}

/// The kinds of requests for one person, in the order in which they are sent.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Slot {
    Registration,
    Endpoint,
    Choice,
}

pub struct PoolEntry {
    requests: Sender<PoolRequest>,
    /// For each person the last request of each kind.
    waiting: BTreeMap<(Arc<str>, Slot), PoolRequest>,
    /// All people at this pool, with the reason if it accepts nothing for them.
    people: BTreeMap<Arc<str>, (PoolRole, Option<String>)>,
    pub state: PoolState,
}

impl PoolEntry {
    pub fn new(name: &str, requests: Sender<PoolRequest>) -> Self {
        let reason = Some("not connected yet".to_owned());
        let state = PoolState { name: name.to_owned(), why: reason, ..PoolState::default() };
        Self { requests, waiting: BTreeMap::new(), people: BTreeMap::new(), state }
    }

    pub fn role_of(&self, sip: &Arc<str>) -> Option<PoolRole> {
        self.people.get(sip).map(|(role, _)| *role)
    }

    /// Registers a person, or watches them.
    pub fn add(&mut self, sip: &Arc<str>, role: PoolRole, request: PoolRequest) {
        self.people.insert(sip.clone(), (role, None));
        self.waiting.insert((sip.clone(), Slot::Registration), request);
        self.send();
    }

    pub fn remove(&mut self, sip: &Arc<str>) {
        if self.people.remove(sip).is_some() {
            self.waiting.remove(&(sip.clone(), Slot::Choice));
            self.waiting.remove(&(sip.clone(), Slot::Endpoint));
            self.waiting.insert((sip.clone(), Slot::Registration), PoolRequest::Forget { sip: sip.clone() });
            self.send();
        }
    }

    pub fn publish(&mut self, sip: &Arc<str>, presence: LyncPresence) {
        if self.role_of(sip) == Some(PoolRole::Followed) {
            self.waiting.insert((sip.clone(), Slot::Choice), PoolRequest::Publish { sip: sip.clone(), presence });
            self.send();
        }
    }

    pub fn publish_states(&mut self, sip: &Arc<str>, states: EndpointStates) {
        if self.role_of(sip) == Some(PoolRole::Followed) {
            self.waiting.insert((sip.clone(), Slot::Endpoint), PoolRequest::Endpoint { sip: sip.clone(), states });
            self.send();
        }
    }

    /// Sends what waits, as far as there is room. Never waits itself: the connection may wait for the worker.
    pub fn send(&mut self) {
        while let Some((key, request)) = self.waiting.pop_first() {
            if let Err(TrySendError::Full(request) | TrySendError::Closed(request)) = self.requests.try_send(request) {
                self.waiting.insert(key, request);
                return;
            }
        }
    }

    pub fn set_up(&mut self) {
        self.state.is_up = true;
        self.state.why = None;
    }

    pub fn set_down(&mut self, reason: String) {
        self.state.is_up = false;
        self.state.why = Some(reason);
    }

    /// `None`: the pool has accepted a publication.
    pub fn refused(&mut self, sip: &Arc<str>, reason: Option<String>) {
        if let Some((_, refusal)) = self.people.get_mut(sip) {
            *refusal = reason;
        }
    }

    pub fn count(&mut self) {
        let refusals = || self.people.values().filter_map(|(_, refusal)| refusal.as_ref());
        let refused = refusals().count();
        let last_refusal = refusals().next_back().cloned();
        self.state = PoolState { people: self.people.len(), refused, last_refusal, ..self.state.clone() };
    }
}
