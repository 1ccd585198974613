//! The trunk while its node begins or ends serving alone. Each mode has a [`Trunk`] of its own, but the peers must not
//! notice that: a phone system ends a ringing call whose connection closes.
//!
//! ```text
//! pause ─▶ the actors stop ─▶ bequeath ─▶ the next trunk is installed ─▶ inherit
//! ```
//!
//! The next trunk continues the connections, and receives again each request that has had no response. So a request
//! that waits for the lease is handled as soon as the node serves alone.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use lyncpin_core::routing::Sequence;
use lyncpin_core::session::input::FlowId;
use lyncpin_node::actor::tasks;
use lyncpin_node::transport::Stream;
use lyncpin_node::transport::flow::Flow;
use lyncpin_protocol::id::SessionId;
use lyncpin_protocol::sip::{Message, transaction};
use parking_lot::Mutex;
use tokio::sync::watch;
use tokio::time::Instant;

use super::Trunk;
use super::connections::Kept;
use super::earlier_calls::{EarlierCalls, Refusal};
use super::machine::{begins_emergency_call, refusal};

/// The sender of a request gives it up after this time (RFC 3261 §17.1.2.2).
pub(super) const UNANSWERED_FOR_MAX: Duration = Duration::from_secs(32);
/// Further requests are not kept for the next trunk, unless they begin an emergency call.
const UNANSWERED_MAX: usize = 16_384;
const ABANDONED_MAX: usize = 1_024;

/// The state that only a change of mode needs.
pub(super) struct ModeChange {
    /// False: the mode never changes.
    pub may_serve_alone: bool,
    pub earlier: EarlierCalls,
    is_paused: watch::Sender<bool>,
    paused_flows: Mutex<Vec<(FlowId, Flow<Stream>)>>,
    unanswered: Mutex<BTreeMap<TransactionKey, Unanswered>>,
    /// Calls that have kept their connections, until their actors start.
    continued: Mutex<BTreeSet<SessionId>>,
    /// Calls that must not start when the quorum returns: they have begun again, or their first commit has timed out
    /// and may still be applied.
    abandoned: Mutex<VecDeque<SessionId>>,
}

/// The branch, and whether the method is CANCEL.
type TransactionKey = (u64, bool);

/// A request of a peer without any response.
struct Unanswered {
    sequence: Sequence,
    received_at: Instant,
    flow: FlowId,
    peer: Arc<str>,
    message: Box<Message>,
}

/// The part of a trunk that the next one continues. Dropping it closes the connections.
pub(crate) struct Inheritance {
    connections: Kept,
    flows: Vec<(FlowId, Flow<Stream>)>,
    unanswered: Vec<Unanswered>,
    refusals: VecDeque<Refusal>,
    continued: BTreeSet<SessionId>,
    abandoned: VecDeque<SessionId>,
}

/// A key that is the same for a request and its responses.
fn transaction_key(message: &Message) -> Option<TransactionKey> {
    Some((transaction::invite_key(message)?, message.headers.cseq().ok()?.method == "CANCEL"))
}

impl ModeChange {
    pub fn new(may_serve_alone: bool) -> Self {
        Self {
            may_serve_alone,
            earlier: EarlierCalls::new(),
            is_paused: watch::Sender::new(false),
            paused_flows: Mutex::default(),
            unanswered: Mutex::default(),
            continued: Mutex::default(),
            abandoned: Mutex::default(),
        }
    }

    pub fn is_paused(&self) -> bool {
        *self.is_paused.borrow()
    }

    pub async fn until_paused(&self) {
        // Err: impossible, because `self` has the sender.
        let _ = self.is_paused.subscribe().wait_for(|is_paused| *is_paused).await;
    }

    pub fn keep_flow(&self, id: FlowId, flow: Flow<Stream>) {
        self.paused_flows.lock().push((id, flow));
    }

    /// Must see each response to a peer.
    pub fn answered(&self, response: &Message) {
        if self.may_serve_alone
            && let Some(key) = transaction_key(response)
        {
            self.unanswered.lock().remove(&key);
        }
    }

    /// Forgets the requests that their senders have given up.
    pub fn expire(&self) {
        self.unanswered.lock().retain(|_, request| request.received_at.elapsed() < UNANSWERED_FOR_MAX);
        self.earlier.expire();
    }

    pub fn add_continued(&self, call: &SessionId) {
        self.continued.lock().insert(call.clone());
    }

    /// True only once for a call.
    pub fn take_continued(&self, call: &SessionId) -> bool {
        self.continued.lock().remove(call)
    }

    pub fn abandon(&self, call: &SessionId) {
        let mut abandoned = self.abandoned.lock();
        abandoned.push_front(call.clone());
        abandoned.truncate(ABANDONED_MAX);
    }

    pub fn is_abandoned(&self, call: &SessionId) -> bool {
        self.abandoned.lock().contains(call)
    }
}

impl Trunk {
    /// Stops reading. Call it before the actors stop, so that no message is left in their mailboxes.
    pub(crate) fn pause(&self) {
        self.mode_change.is_paused.send_replace(true);
        if self.node.serves_alone {
            self.mode_change.continued.lock().extend(self.node.call_routes.ids());
        }
    }

    /// Call it after the actors have stopped. This trunk then has no connections, and opens none.
    pub(crate) fn bequeath(&self) -> Inheritance {
        let state = &self.mode_change;
        let mut unanswered: Vec<Unanswered> = std::mem::take(&mut *state.unanswered.lock()).into_values().collect();
        unanswered.sort_by_key(|request| request.sequence);
        let mut abandoned = state.abandoned.lock().clone();
        abandoned.extend(self.beginning.lock().iter().filter(|(_, call)| call.version == 0).map(|(id, _)| id.clone()));
        Inheritance {
            connections: self.connections.take_all(),
            flows: std::mem::take(&mut *state.paused_flows.lock()),
            unanswered,
            refusals: state.earlier.take_refusals(),
            continued: std::mem::take(&mut *state.continued.lock()),
            abandoned,
        }
    }

    /// Call it before any call starts.
    pub(crate) fn inherit(self: &Arc<Self>, inheritance: Inheritance) {
        let Inheritance { mut connections, flows, unanswered, refusals, continued, abandoned } = inheritance;
        self.mode_change.earlier.inherit(refusals);
        *self.mode_change.continued.lock() = continued;
        *self.mode_change.abandoned.lock() = abandoned;
        for (former_id, mut flow) in flows {
            let Some(handle) = self.connections.keep(&mut connections, former_id) else { continue };
            flow.stream_mut().set_gate(self.node.sip_gate());
            let trunk = self.clone();
            tasks::spawn("connection with a peer", async move { trunk.continue_flow(flow, handle).await });
        }
        for Unanswered { flow, peer, message, .. } in unanswered {
            let flow = self.connections.present_id(flow);
            if self.connections.is_open(flow) {
                self.receive(flow, message);
            } else if message.method() == Some("CANCEL") || begins_emergency_call(&message, &self.settings()) {
                // The sender may not repeat these. The responses go over a new connection (RFC 3261 §18.2.2).
                self.connections.remember(flow, &peer);
                self.receive(flow, message);
            }
        }
    }

    /// Keeps a request for the next trunk, until it has a response.
    pub(super) fn note_request(&self, sequence: Sequence, flow: FlowId, message: &Message) {
        if !self.mode_change.may_serve_alone || matches!(message.method(), None | Some("ACK")) {
            return;
        }
        let (Some(key), Some(peer)) = (transaction_key(message), self.connections.peer_of(flow)) else { return };
        let count = self.mode_change.unanswered.lock().len();
        if count < UNANSWERED_MAX || (count < 2 * UNANSWERED_MAX && begins_emergency_call(message, &self.settings())) {
            let request =
                Unanswered { sequence, received_at: Instant::now(), flow, peer, message: Box::new(message.clone()) };
            self.mode_change.unanswered.lock().entry(key).or_insert(request);
        }
    }

    /// If this is a new emergency call that may wait until the node serves alone, answers 100 Trying and returns true.
    pub(super) fn holds(&self, flow: FlowId, invite: &Message) -> bool {
        let Some((branch, _)) = transaction_key(invite) else { return false };
        let is_wanted = {
            let unanswered = self.mode_change.unanswered.lock();
            unanswered.contains_key(&(branch, false)) && !unanswered.contains_key(&(branch, true))
        };
        let settings = self.settings();
        if !is_wanted || !begins_emergency_call(invite, &settings) {
            return false;
        }
        // Not through `respond`, because the request must stay among the unanswered ones.
        refusal(invite, 100, None, &settings).is_some_and(|trying| self.connections.send(flow, trying.to_bytes()))
    }

    /// The peer of a new emergency call that has waited for the lease. Its connection may have closed meanwhile.
    pub(super) fn peer_of_held(&self, invite: &Message) -> Option<Arc<str>> {
        let key = transaction_key(invite).filter(|_| begins_emergency_call(invite, &self.settings()))?;
        Some(self.mode_change.unanswered.lock().get(&key)?.peer.clone())
    }

    /// Answers 503 to each new emergency call that still waits, so that its caller tries another gateway. After
    /// 100 Trying the caller has no timer that would do so. False: none waits.
    pub fn refuse_held(self: &Arc<Self>) -> bool {
        let settings = self.settings();
        let mut held = std::mem::take(&mut *self.mode_change.unanswered.lock());
        held.retain(|_, request| begins_emergency_call(&request.message, &settings));
        for request in held.values() {
            self.refuse(request.flow, &request.message, 503, None);
        }
        !held.is_empty()
    }
}
