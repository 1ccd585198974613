//! Requests that were relayed to the node that owns their session, until they are answered. The client keeps its flow
//! to this node and sends the request once. If the owner fails before it answers, or a message between the nodes is
//! lost, the request is routed again. If the session's record includes it already, it counts as a retransmission.

use std::collections::BTreeMap;

use lyncpin_protocol::id::{SessionId, Timestamp};
use lyncpin_protocol::sip::transaction::branch;
use lyncpin_protocol::sip::{CSeq, Message};

use super::queue::Queued;
use super::{View, is_out_of_dialog};
use crate::dialog::transaction::client_branch;
use crate::session::input::FlowId;

/// Most requests kept. Any further ones are relayed, but not repeated.
const RELAYED_MAX: usize = 65_536;
/// A running owner that has not answered after this time may not have received the request.
pub const REPEAT_MS: u64 = 2_000;
/// Timer F (RFC 3261 §17.1.2.2): after this time the client no longer waits.
const REMEMBERED_MS: u64 = 32_000;
/// How long to suppress the copy of a response. With [`REMEMBERED_MS`], a busy node would reach [`RELAYED_MAX`].
const ANSWERED_MS: u64 = 4_000;
/// Interval between checks for late requests.
const SWEEP_MS: u64 = 250;

/// One relayed request, with the flow on which its response must be sent.
#[derive(Debug)]
struct Relayed {
    flow: FlowId,
    call_id: String,
    cseq: CSeq,
    /// Distinguishes two requests with one number if the client has restarted its CSeq.
    branch: u64,
    /// The owner's incarnation.
    node: u64,
    first: Timestamp,
    /// When it was relayed last, or answered.
    since: Timestamp,
    stage: Stage,
    /// It got 504. However long a takeover takes, the new owner must not add another result.
    has_timed_out: bool,
}

/// How far a relayed request has come.
#[derive(Debug)]
enum Stage {
    /// Queued, or being relayed to the owner.
    InHand,
    WithOwner(Queued),
    /// It was answered, and the client expects no other response.
    Answered,
}

/// The requests that this node has relayed, by session.
#[derive(Debug, Default)]
pub struct Relays {
    by_session: BTreeMap<SessionId, Vec<Relayed>>,
    count: usize,
    next_sweep: Timestamp,
}

impl Relays {
    pub fn is_empty(&self) -> bool {
        self.by_session.is_empty()
    }

    pub fn has(&self, session: &str) -> bool {
        self.by_session.contains_key(session)
    }

    /// A request is about to be relayed; [`Relays::taken`] or [`Relays::is_answered`] follows.
    pub fn begin(&mut self, session: &SessionId, queued: &Queued, node: u64, now: Timestamp) {
        let Queued { flow, message, .. } = queued;
        // The response to a call's first INVITE or its CANCEL need not have the call's tag.
        if matches!(message.method(), None | Some("ACK")) || (session.call().is_some() && is_out_of_dialog(message)) {
            return;
        }
        if let Some(relayed) = self.find(session, *flow, message) {
            relayed.node = node;
            relayed.since = now;
            return relayed.goes_on_to(Stage::InHand);
        }

        let (Ok(call_id), Ok(cseq)) = (message.headers.call_id(), message.headers.cseq()) else { return };
        if self.count < RELAYED_MAX {
            let relayed = Relayed {
                flow: *flow,
                call_id: call_id.to_owned(),
                cseq,
                branch: client_branch(message),
                node,
                first: now,
                since: now,
                stage: Stage::InHand,
                has_timed_out: false,
            };
            self.by_session.entry(session.clone()).or_default().push(relayed);
            self.count += 1;
        }
    }

    /// The owner has received the request.
    pub fn taken(&mut self, session: &SessionId, queued: Queued) {
        if let Some(relayed) = self.find(session, queued.flow, &queued.message) {
            // The response may arrive before the owner's confirmation.
            relayed.goes_on_to(Stage::WithOwner(queued));
        }
    }

    /// Whether the request was answered, so that it need not be routed again.
    pub fn is_answered(&mut self, session: &SessionId, queued: &Queued) -> bool {
        let Some(relayed) = self.find(session, queued.flow, &queued.message) else { return false };
        relayed.is_answered()
    }

    /// Whether the request was relayed and has no response, so that its owner may have carried it out.
    pub fn is_unresolved(&self, session: &str, flow: FlowId, request: &Message) -> bool {
        let Some(relayed) = self.by_session.get(session) else { return false };
        relayed.iter().any(|one| one.is_that(flow, request) && !one.is_answered())
    }

    /// The flow of a request that an owner has received, and that waits for this response. A copy from another front
    /// end has another Via, and needs its own response.
    pub fn flow_awaiting(&self, session: &SessionId, response: &Message) -> Option<FlowId> {
        for relayed in self.by_session.get(session)?.iter().rev() {
            let Stage::WithOwner(queued) = &relayed.stage else { continue };
            if relayed.is_that(relayed.flow, response) && branch(&queued.message) == branch(response) {
                return Some(relayed.flow);
            }
        }
        None
    }

    /// A request was received on this flow. If it is a retransmission, it may be answered again.
    pub fn received(&mut self, session: &SessionId, flow: FlowId, request: &Message) {
        if let Some(relayed) = self.find(session, flow, request)
            && relayed.is_answered()
        {
            relayed.stage = Stage::InHand;
        }
    }

    pub fn may_answer(&mut self, now: Timestamp, flow: FlowId, response: &Message) -> bool {
        if self.is_empty() || response.status().is_none_or(|status| status < 200) {
            return true;
        }
        let Ok(to) = response.headers.to() else { return true };
        let Some(tag) = to.tag() else { return true };
        self.answered(&SessionId::new(tag), now, flow, response)
    }

    /// Notes the response to a request, if that was relayed. False: it had one before.
    pub fn answered(&mut self, session: &SessionId, now: Timestamp, flow: FlowId, response: &Message) -> bool {
        let Some(relayed) = self.find(session, flow, response) else { return true };
        let is_first = !relayed.is_answered();
        relayed.stage = Stage::Answered;
        relayed.since = now;
        relayed.has_timed_out |= response.status() == Some(504);
        is_first
    }

    pub fn is_sweep_due(&self, now: Timestamp) -> bool {
        !self.is_empty() && self.next_sweep <= now
    }

    /// Requests to be routed again, because their owner has failed or has not answered in time. Drops entries that
    /// are too old. After a switchover, the previous owner still runs, and relays the requests that it has received.
    pub fn due(&mut self, view: &dyn View) -> Vec<(SessionId, Queued)> {
        let now = view.now();
        self.next_sweep = now.after_ms(SWEEP_MS);
        let mut due = Vec::new();
        for (session, relayed) in &mut self.by_session {
            for one in relayed.iter_mut() {
                if one.is_due(view)
                    && let Stage::WithOwner(queued) = std::mem::replace(&mut one.stage, Stage::InHand)
                {
                    one.since = now;
                    if view.is_open(one.flow) {
                        due.push((session.clone(), Queued { since: now, ..queued }));
                    }
                }
            }
            relayed.retain(|one| !one.is_forgotten(now));
        }

        self.by_session.retain(|_, relayed| !relayed.is_empty());
        self.count = self.by_session.values().map(Vec::len).sum();
        due
    }

    fn find(&mut self, session: &SessionId, flow: FlowId, message: &Message) -> Option<&mut Relayed> {
        self.by_session.get_mut(session)?.iter_mut().find(|relayed| relayed.is_that(flow, message))
    }
}

impl Relayed {
    /// Whether `other` is this request or its response. A copy on another flow is a different one, with its own
    /// response.
    fn is_that(&self, flow: FlowId, other: &Message) -> bool {
        self.flow == flow
            && other.headers.call_id().is_ok_and(|id| id == self.call_id)
            && other.headers.cseq().is_ok_and(|cseq| cseq == self.cseq)
            && client_branch(other) == self.branch
    }

    fn is_answered(&self) -> bool {
        matches!(self.stage, Stage::Answered)
    }

    fn goes_on_to(&mut self, next: Stage) {
        if !self.is_answered() {
            self.stage = next;
        }
    }

    fn is_due(&self, view: &dyn View) -> bool {
        let is_late = self.since.after_ms(REPEAT_MS) <= view.now();
        matches!(self.stage, Stage::WithOwner(_)) && (is_late || !view.is_running(self.node))
    }

    fn is_forgotten(&self, now: Timestamp) -> bool {
        match self.stage {
            Stage::Answered if self.has_timed_out => self.since.after_ms(REMEMBERED_MS) <= now,
            Stage::Answered => self.since.after_ms(ANSWERED_MS) <= now,
            Stage::InHand | Stage::WithOwner(_) => self.first.after_ms(REMEMBERED_MS) <= now,
        }
    }
}
