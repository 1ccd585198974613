//! Sends answers and requests to the client over any connection that leads there. If an answer is lost with its
//! connection, the client believes that its command failed, and dials a second time.

use std::collections::VecDeque;

use actix::{AsyncContext, Context};
use bytes::Bytes;
use lyncpin_core::session::LyncClient;
use lyncpin_core::session::config::TIMER_F_MS;
use lyncpin_core::session::effect::NextHop;
use lyncpin_core::session::input::{FlowId, Input};
use lyncpin_protocol::id::Timestamp;
use lyncpin_protocol::sip::Message;

use super::SessionActor;
use crate::actor::flow::outbound;
use crate::actor::node::Node;
use crate::actor::node::hops::{DeliveryStatus, Wanted};

/// An answer that was sent this long before its connection broke may be lost: the transport waits 5 s for an
/// acknowledgement.
const RECENT_MS: u64 = 6_000;
/// A longer answer does not belong to a command and is not kept.
const RECENT_BYTES_MAX: usize = 2_048;
/// Answers that wait for a connection. When there are more, the oldest is dropped.
const UNDELIVERED_MAX: usize = 4;

/// Answers that the client may not have received.
#[derive(Default)]
pub(super) struct Answers {
    /// The last one that was sent.
    recent: Option<SentAnswer>,
    /// Answers for which a connection is being opened.
    in_flight: VecDeque<Rerouted>,
    /// Answers that no connection accepted. They are sent over the dialog's next connection.
    undelivered: VecDeque<(Timestamp, Bytes)>,
    /// Our requests that must not overtake an answer.
    behind: VecDeque<(Message, NextHop)>,
    /// Since our last request, the client has used another connection. That one may have closed again.
    has_client_moved: bool,
}

impl Answers {
    /// When to call [`Self::forget_old`].
    pub(super) fn deadline(&self) -> Option<Timestamp> {
        self.recent.as_ref().map(|recent| recent.sent_at.after_ms(RECENT_MS))
    }

    pub(super) fn forget_old(&mut self, now: Timestamp) {
        if self.deadline().is_some_and(|deadline| deadline <= now) {
            self.recent = None;
        }
    }
}

/// An answer that a flow has accepted. It is sent again if that flow breaks within [`RECENT_MS`].
struct SentAnswer {
    bytes: Bytes,
    flow: FlowId,
    sent_at: Timestamp,
}

/// An answer whose request's connection has closed, and for which another one is being opened.
struct Rerouted {
    answer: Bytes,
    /// Hops that have not been tried.
    hops: VecDeque<NextHop>,
}

/// Whether both answer the same request of a dialog with the same status.
fn is_copy(bytes: &Bytes, answer: &Message) -> bool {
    let Ok(other) = Message::parse(bytes) else { return false };
    other.headers.cseq().ok() == answer.headers.cseq().ok() && other.status() == answer.status()
}

impl SessionActor {
    /// Answers over every connection on which the request arrived. Each connection gets one answer, from
    /// whichever node.
    pub(super) fn respond(
        &mut self,
        flow: FlowId,
        message: &Message,
        others: &[(FlowId, Message)],
        ctx: &mut Context<Self>,
    ) {
        let Node { routes, flows, .. } = &*self.node;
        // The record names a flow of the former owner, also if this node had relayed the request.
        let awaiting = routes.read().router.flow_awaiting(&self.session.id, message);
        let flow = match awaiting {
            Some(awaiting) if !self.is_open(flow) => awaiting,
            _ => flow,
        };

        let mut is_elsewhere = false;
        for (other, copy) in others {
            if routes.may_answer(self.now(), *other, copy) && flows.send(*other, copy.to_bytes()) {
                is_elsewhere = true;
            }
        }

        if !routes.may_answer(self.now(), flow, message) {
            return;
        }
        let bytes = message.to_bytes();
        if flows.send(flow, bytes.clone()) {
            self.answered_over(flow, bytes);
            self.drop_copies_of(message, ctx);
        } else if !is_elsewhere && !self.is_answered(message) {
            self.answer_elsewhere(bytes, ctx);
        }
    }

    /// The client has repeated a request over a new connection, and has its answer now. The answer to the first copy
    /// would arrive much later, and hold back the session's events until then.
    fn drop_copies_of(&mut self, answer: &Message, ctx: &mut Context<Self>) {
        self.answers.undelivered.retain(|(_, other)| !is_copy(other, answer));
        self.answers.in_flight.retain(|rerouted| !is_copy(&rerouted.answer, answer));
        self.send_behind(ctx);
    }

    /// Whether another copy of the request has just been answered, over a connection that is still open.
    fn is_answered(&self, answer: &Message) -> bool {
        let Some(recent) = &self.answers.recent else { return false };
        self.is_open(recent.flow) && is_copy(&recent.bytes, answer)
    }

    fn has_client_that(&self, is_so: impl FnOnce(&LyncClient) -> bool) -> bool {
        self.session.client.as_deref().is_some_and(is_so)
    }

    fn is_open(&self, flow: FlowId) -> bool {
        self.node.flows.if_open(flow) != FlowId::GONE
    }

    /// The request's connection has closed, or belonged to the session's former owner. Tries the dialog's last
    /// connection, then one to the sender, then one along the route.
    fn answer_elsewhere(&mut self, answer: Bytes, ctx: &mut Context<Self>) {
        for flow in [self.last_flows.received(), self.last_flows.sent()] {
            if self.node.flows.send(flow, answer.clone()) {
                return self.answered_over(flow, answer);
            }
        }

        let hops = match (&self.session.client, Message::parse(&answer)) {
            (Some(client), Ok(message)) => client.hops_of_answer(&self.node.session_config.load(), &message),
            _ => Vec::new(),
        };
        self.answers.in_flight.push_back(Rerouted { answer, hops: hops.into() });
        self.try_next_hop(self.answers.in_flight.len() - 1, ctx);
    }

    fn try_next_hop(&mut self, at: usize, ctx: &mut Context<Self>) {
        let Some(rerouted) = self.answers.in_flight.get_mut(at) else { return };
        let answer = rerouted.answer.clone();
        if let Some(hop) = rerouted.hops.pop_front() {
            let wanted = Wanted {
                session: self.session.id.clone(),
                cseq: None,
                message: answer.clone(),
                inbox: ctx.address().recipient(),
                has_next: !rerouted.hops.is_empty(),
            };
            if let Some(flow) = outbound::send(&self.node, hop, wanted) {
                self.answer_sent(&answer, flow, ctx);
            }
            return;
        }

        // No hop is left, so the answer waits for the dialog's next connection.
        self.answers.in_flight.remove(at);
        if self.answers.undelivered.len() >= UNDELIVERED_MAX {
            self.answers.undelivered.pop_front();
        }
        self.answers.undelivered.push_back((self.now(), answer));
        self.node.counters.count("session", "answer_undelivered");
        self.send_behind(ctx);
    }

    fn answer_sent(&mut self, answer: &Bytes, flow: FlowId, ctx: &mut Context<Self>) {
        self.answers.in_flight.retain(|rerouted| rerouted.answer != answer);
        self.answered_over(flow, answer.clone());
        self.send_behind(ctx);
    }

    fn answered_over(&mut self, flow: FlowId, answer: Bytes) {
        self.note_sent(flow);
        if answer.len() <= RECENT_BYTES_MAX {
            self.answers.recent = Some(SentAnswer { bytes: answer, flow, sent_at: self.now() });
        }
    }

    /// The next messages use the same connection, unless events are in progress on another one.
    fn note_sent(&self, flow: FlowId) {
        if !self.has_client_that(LyncClient::is_in_series) || !self.is_open(self.last_flows.sent()) {
            self.last_flows.set_sent(flow);
        }
    }

    /// A request has arrived over this connection.
    pub(super) fn received_over(&mut self, flow: FlowId) {
        self.answers.has_client_moved |= flow != self.last_flows.requested();
        self.last_flows.set(flow);
        self.unreached = None;
        self.note_sent(flow);
        let now = self.now();
        for (since, answer) in std::mem::take(&mut self.answers.undelivered) {
            // After Timer F the client no longer waits for an answer.
            if since.after_ms(TIMER_F_MS) > now {
                self.node.flows.send(flow, answer);
            }
        }
    }

    /// Sends a request of ours, after the last message to the client.
    pub(super) fn send(&mut self, message: Message, next_hop: NextHop, ctx: &mut Context<Self>) {
        if !self.answers.in_flight.is_empty() {
            return self.answers.behind.push_back((message, next_hop));
        }
        self.node.counters.count("sip_sent", "requests");
        self.answers.has_client_moved = false;
        let bytes = message.to_bytes();

        let flows = [self.last_flows.sent(), self.last_flows.received()];
        for flow in flows {
            if self.node.flows.send(flow, bytes.clone()) {
                self.last_flows.set_requested(flow);
                return;
            }
        }
        let wanted = Wanted {
            session: self.session.id.clone(),
            cseq: message.headers.cseq().ok().map(|cseq| cseq.number),
            message: bytes,
            inbox: ctx.address().recipient(),
            has_next: false,
        };
        if let Some(flow) = outbound::send(&self.node, next_hop, wanted) {
            self.last_flows.set_requested(flow);
        }
    }

    fn send_behind(&mut self, ctx: &mut Context<Self>) {
        if self.answers.in_flight.is_empty() {
            for (message, next_hop) in std::mem::take(&mut self.answers.behind) {
                self.send(message, next_hop, ctx);
            }
        }
    }

    /// Handles the result of a message that needed a connection, or a change of a connection.
    pub(super) fn on_delivery(&mut self, status: DeliveryStatus, ctx: &mut Context<Self>) {
        // Only our requests are reported with a CSeq. The other messages are answers.
        match status {
            DeliveryStatus::Sent { cseq: Some(_), flow, .. } => self.last_flows.set_requested(flow),
            DeliveryStatus::Undelivered { cseq: Some(cseq), .. } => self.step(Input::Undeliverable { cseq }, ctx),
            DeliveryStatus::Sent { cseq: None, message, flow } => self.answer_sent(&message, flow, ctx),
            DeliveryStatus::Undelivered { cseq: None, message } => {
                let at = self.answers.in_flight.iter().position(|rerouted| rerouted.answer == message);
                if let Some(at) = at {
                    self.try_next_hop(at, ctx);
                }
            }
            DeliveryStatus::Reachable => {
                for (_, answer) in std::mem::take(&mut self.answers.undelivered) {
                    self.answer_elsewhere(answer, ctx);
                }
                if self.has_client_that(LyncClient::is_held_back) {
                    self.step(Input::Reachable, ctx);
                }
            }
        }
    }

    /// A flow has closed. If it broke, the last answer over it may be lost.
    pub(super) fn flow_closed(&mut self, flow: FlowId, is_broken: bool, ctx: &mut Context<Self>) {
        let now = self.now();
        let may_be_lost = |recent: &mut SentAnswer| recent.flow == flow && now < recent.sent_at.after_ms(RECENT_MS);
        if is_broken && let Some(lost) = self.answers.recent.take_if(may_be_lost) {
            self.answer_elsewhere(lost.bytes, ctx);
        }
        if self.last_flows.requested() == flow && self.has_client_that(LyncClient::has_unanswered) {
            self.step(Input::FlowLost, ctx);
        }
    }

    /// Runs before a deadline is checked. If the client does not answer an event and now uses another
    /// connection, the event's connection counts as lost.
    pub(super) fn has_left_flow(&mut self, now: Timestamp) -> bool {
        let received_on = self.last_flows.received();
        let has_moved = received_on != self.last_flows.requested() && self.is_open(received_on);
        let is_lost =
            (has_moved || self.answers.has_client_moved) && self.has_client_that(|client| client.is_event_overdue(now));
        if is_lost {
            self.last_flows.set_sent(received_on);
        }
        is_lost
    }
}
