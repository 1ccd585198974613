//! Finds the call of a message. The router then takes it there, on this node or another one.

use std::sync::Arc;

use bytes::Bytes;
use futures_util::future::BoxFuture;
use lyncpin_core::routing::{Input, NotRouted, Sequence};
use lyncpin_core::session::input::FlowId;
use lyncpin_node::actor::node::call_service::{CallReader, CallService};
use lyncpin_node::actor::peer_request::{PeerReply, TrunkRequest};
use lyncpin_node::actor::{record, router};
use lyncpin_protocol::id::SessionId;
use lyncpin_protocol::sip::Message;
use tokio::time::Instant;

use super::Trunk;
use super::machine::{Call, Side, begins_call, id_of, key_of, key_replaced, refusal, stray};
use super::records::CALL_READER;

/// The peer repeats a refused request within a call after this time (RFC 3261 §21.5.1).
pub(super) const RETRY_AFTER_S: u32 = 2;
/// Hex digits of a call's id.
const ID_DIGITS: usize = 16;

impl Trunk {
    /// Handles a message from a connection of this node.
    pub(super) fn receive(self: &Arc<Self>, flow: FlowId, message: Box<Message>) {
        if self.take_probe_response(&message) {
            return;
        }
        if message.method() != Some("OPTIONS") {
            *self.last_message.lock() = Some(Instant::now());
        }
        let sequence = self.node.call_routes.next_sequence();
        self.note_request(sequence, flow, &message);
        self.note_refusal(flow, &message);
        self.clone().route(sequence, flow, message);
    }

    /// The call that our tag names, or that an INVITE repeats or a CANCEL gives up. A peer that loses its connection
    /// sends these to the next node (RFC 3263 §4.3), so the calls of all nodes count.
    pub(super) fn call_of(&self, message: &Message) -> Option<SessionId> {
        if let Some(call) = id_of(message) {
            return call_id(&call);
        }
        let first = key_of(message).filter(|_| matches!(message.method(), Some("INVITE" | "CANCEL")))?;
        let prefix = SessionId::of_call(&first.mark());
        let is_its = |call: &Call| {
            call.keys().contains(&first)
                && call.claims(message)
                && !self.mode_change.is_abandoned(&SessionId::of_call(call.id()))
        };
        self.beginning_call(&prefix, is_its).or_else(|| {
            let mut stored = self.node.records.load_all::<Call>(prefix.as_str()).flatten();
            record::id_of(&stored.find(|stored| is_its(&stored.value))?.key)
        })
    }

    /// The call, of any node, with the dialog that this INVITE or REFER replaces (RFC 3891 §3).
    pub(super) fn replaced_by(&self, message: &Message) -> Option<Call> {
        let key = key_replaced(message)?;
        let (_, our_tag) = key.0.rsplit_once(' ')?;
        let id = call_id(our_tag.rsplit_once('-')?.0)?;
        Some(self.node.records.load::<Call>(&record::key(&id)).ok()??.value)
    }

    /// Whether a request replaces a dialog that this node's copy of the records does not show. The other node may have
    /// committed it a moment ago, so the request is refused only after the node has caught up.
    pub(super) fn lacks_replaced_dialog(&self, message: &Message) -> bool {
        key_replaced(message).is_some()
            && !self.replaced_by(message).is_some_and(|call| call.can_be_replaced_by(message))
    }

    /// The side of the peer at the other end of a flow. `None`: it has closed.
    pub(super) fn side_of(&self, flow: FlowId) -> Option<Side> {
        Some(self.options.config.peer(&self.connections.peer_of(flow)?)?.side.into())
    }

    /// Answers a request that belongs to no call and begins none.
    pub(super) fn answer_stray(self: &Arc<Self>, flow: FlowId, message: &Message) {
        if let Some(response) = stray(message, self.is_serving(), &self.settings()) {
            self.respond("", flow, &response);
        }
    }

    pub(super) fn refuse(self: &Arc<Self>, flow: FlowId, request: &Message, status: u16, retry_after_s: Option<u32>) {
        // The next trunk may be able to serve it.
        if self.mode_change.is_paused() {
            return;
        }
        if let Some(response) = refusal(request, status, retry_after_s, &self.settings()) {
            self.count("refused");
            self.respond("", flow, &response);
        }
    }
}

/// `None`: no call has such an id.
pub(super) fn call_id(text: &str) -> Option<SessionId> {
    (text.len() == ID_DIGITS && text.bytes().all(|byte| byte.is_ascii_hexdigit())).then(|| SessionId::of_call(text))
}

impl CallService for Trunk {
    fn record_reader(&self) -> CallReader {
        CALL_READER
    }

    fn start(&self, call: &SessionId) {
        self.request_start(call);
    }

    fn is_open(&self, flow: FlowId) -> bool {
        self.connections.is_open(flow)
    }

    fn route(self: Arc<Self>, sequence: Sequence, flow: FlowId, message: Box<Message>) {
        if self.mode_change.is_paused() {
            return;
        }
        match self.call_of(&message) {
            Some(call) if self.is_earlier_call(&call) => self.route_earlier(call, flow, message),
            Some(call) => router::step(&self.node, &call, Input::Received { sequence, flow, message }),
            None if begins_call(&message) && self.is_serving() => self.begin(flow, message),
            None if begins_call(&message) || message.method() == Some("CANCEL") => self.redirect(flow, message),
            None => self.answer_stray(flow, &message),
        }
    }

    fn not_routed(self: Arc<Self>, flow: FlowId, message: Box<Message>, reason: NotRouted) {
        match reason {
            // The call has ended while its caller's next INVITE was queued.
            NotRouted::NoDialog { .. } if begins_call(&message) => self.receive(flow, message),
            NotRouted::NoDialog { .. } => self.answer_stray(flow, &message),
            NotRouted::Later(_) => {
                self.count("not_relayed");
                self.refuse(flow, &message, 500, Some(RETRY_AFTER_S));
            }
        }
    }

    fn answer(self: Arc<Self>, request: TrunkRequest, text: Bytes) -> BoxFuture<'static, PeerReply> {
        Box::pin(self.handle(request, text))
    }

    fn peer_name(&self, flow: FlowId) -> String {
        self.connections.peer_of(flow).unwrap_or_default().to_string()
    }
}
