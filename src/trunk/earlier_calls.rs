//! Calls that began before their node began to serve alone. Another node may have taken them over, so this node leaves
//! them alone. It continues only an emergency call in set-up, and only when a peer shows that no node attends to it.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use lyncpin_core::session::input::FlowId;
use lyncpin_node::actor::{record, router, tasks};
use lyncpin_protocol::id::SessionId;
use lyncpin_protocol::sip::Message;
use parking_lot::Mutex;
use tokio::time::Instant;
use tracing::info;

use super::Trunk;
use super::machine::{Call, begins_emergency_call};
use super::mode_change::UNANSWERED_FOR_MAX;
use super::routing::RETRY_AFTER_S;

/// When a node has served alone for this long, another node with a quorum has acknowledged or cancelled its INVITEs.
const TAKEN_OVER_AFTER: Duration = Duration::from_secs(3);
const REFUSALS_MAX: usize = 16_384;

pub(super) struct EarlierCalls {
    mode_began_at: Instant,
    /// The latest refusals of INVITEs, oldest first. A peer does not repeat them (RFC 3261 §17.2.1), and a call that
    /// cannot commit drops them.
    refusals: Mutex<VecDeque<Refusal>>,
}

pub(super) struct Refusal {
    received_at: Instant,
    flow: FlowId,
    response: Box<Message>,
}

impl EarlierCalls {
    pub fn new() -> Self {
        Self { mode_began_at: Instant::now(), refusals: Mutex::default() }
    }

    pub fn take_refusals(&self) -> VecDeque<Refusal> {
        std::mem::take(&mut self.refusals.lock())
    }

    pub fn inherit(&self, refusals: VecDeque<Refusal>) {
        *self.refusals.lock() = refusals;
    }

    pub fn expire(&self) {
        let mut refusals = self.refusals.lock();
        let expired = refusals.partition_point(|refusal| refusal.received_at.elapsed() >= UNANSWERED_FOR_MAX);
        refusals.drain(..expired);
    }

    fn would_be_taken_over(&self) -> bool {
        self.mode_began_at.elapsed() >= TAKEN_OVER_AFTER
    }
}

/// The status of a response to an INVITE. A 487 does not count: another node may have cancelled to call again.
fn invite_status(message: &Message) -> Option<u16> {
    let is_for_invite = message.headers.cseq().is_ok_and(|cseq| cseq.method == "INVITE");
    message.status().filter(|status| is_for_invite && *status != 487)
}

impl Trunk {
    /// Whether this node serves alone, and the call is from the time before.
    pub(super) fn is_earlier_call(&self, call: &SessionId) -> bool {
        let records = &self.node.records;
        self.node.serves_alone
            && records.owner_of(&record::key(call)).is_some_and(|owner| owner != records.incarnation())
    }

    /// Must see each message from a peer.
    pub(super) fn note_refusal(&self, flow: FlowId, message: &Message) {
        if self.mode_change.may_serve_alone && invite_status(message).is_some_and(|status| status >= 300) {
            let mut refusals = self.mode_change.earlier.refusals.lock();
            if refusals.len() == REFUSALS_MAX {
                refusals.pop_front();
            }
            refusals.push_back(Refusal { received_at: Instant::now(), flow, response: Box::new(message.clone()) });
        }
    }

    /// Gives earlier calls the refusals that they have missed. Call it regularly.
    pub(super) fn continue_refused_calls(self: &Arc<Self>) {
        let earlier = &self.mode_change.earlier;
        if !self.node.serves_alone || self.mode_change.is_paused() || !earlier.would_be_taken_over() {
            return;
        }
        for Refusal { flow, response, .. } in earlier.take_refusals() {
            let Some(call) = self.call_of(&response) else { continue };
            let Ok(Some(stored)) = self.node.records.load::<Call>(&record::key(&call)) else { continue };
            // The call may have been continued for a message of its caller.
            if stored.value.is_emergency_in_set_up() && stored.value.depends_on(&response) {
                self.clone().continue_earlier(call, self.connections.present_id(flow), response);
            }
        }
    }

    /// Refuses a request of an earlier call at once, because silence would end the call (RFC 3261 §12.2.1.2).
    ///
    /// The call is continued if the caller cancels it or sends PRACK, or if the called side repeats a response that no
    /// node has acknowledged. The store lets only an emergency call in set-up be taken.
    pub(super) fn route_earlier(self: Arc<Self>, call: SessionId, flow: FlowId, message: Box<Message>) {
        if begins_emergency_call(&message, &self.settings()) {
            self.mode_change.abandon(&call);
            return self.begin(flow, message);
        }
        let needs_acknowledgement = invite_status(&message).is_some_and(|status| {
            (200..300).contains(&status) || status < 200 && message.headers.get("RSeq").is_some()
        });
        let is_unattended = needs_acknowledgement && self.mode_change.earlier.would_be_taken_over();
        if is_unattended || matches!(message.method(), Some("CANCEL" | "PRACK")) {
            self.continue_earlier(call, flow, message);
        } else {
            self.refuse(flow, &message, 500, Some(RETRY_AFTER_S));
        }
    }

    fn continue_earlier(self: Arc<Self>, call: SessionId, flow: FlowId, message: Box<Message>) {
        tasks::spawn("earlier emergency call", async move {
            if self.is_earlier_call(&call) {
                let (records, key) = (&self.node.records, record::key(&call));
                let version = records.store().read(&key).map_or(0, |record| record.version);
                if records.take(&key, version).await.is_err() {
                    return self.refuse(flow, &message, 500, Some(RETRY_AFTER_S));
                }
                info!(%call, "an emergency call that began with a quorum is continued without one");
                self.mode_change.add_continued(&call);
            }
            router::send_to(&self.node, &call, flow, message);
        });
    }
}
