//! The queue of events for the client: INFO requests, in order and bounded.
//!
//! ```text
//!            send                     200, 500, other 4xx, no answer
//!   Idle ───────────▶ InFlight ──────────────────────────────────────────▶ Idle
//!                      │   │ 480, 408, 503, 504, undeliverable
//!                      │   └────────────▶ Resting(until) ── until ──▶ InFlight (same event, next attempt)
//!                      │                      │ after 64 s in all
//!                      │ 430 wait             ▼
//!                      └────────────────▶ Held ── UPDATE, re-INVITE ──▶ Idle
//! ```
//!
//! A client that answers events gets one at a time. Any other client gets each event at once, and the lane stays
//! idle. The transport is reliable, so an event without an answer is only sent again if its flow was lost.

use std::collections::VecDeque;

use lyncpin_cluster::mutant::{Mutant, mutant};
use lyncpin_protocol::csta::EventBody;
use lyncpin_protocol::id::Timestamp;
use serde::{Deserialize, Serialize};

/// Most events waiting in one session. If one more follows, all events of calls are dropped. When the client can be
/// reached again, it gets the events that lead from its view to the present calls, which are never more than a few.
pub const WAITING_MAX: usize = 64;
/// After this many unanswered requests in a row, the gateway no longer waits for the client's answers. For a
/// client that has never answered, the first one is enough.
pub(crate) const UNANSWERED_IN_A_ROW_MAX: u8 = 3;
/// Most unanswered events kept; the oldest is dropped first.
pub(crate) const UNANSWERED_MAX: usize = 16;
/// An unanswered event counts as delivered this long after its wait has ended, if its flow is still open. The
/// transport closes a flow after 5 s without an acknowledgement; the other 5 s are for a takeover.
const ARRIVED_AFTER_MS: u64 = 10_000;
/// How long an event is repeated while its client is temporarily unavailable.
pub(crate) const REST_TOTAL_MAX_MS: u64 = 64_000;

/// One request to be sent.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Outgoing {
    /// An event for the monitor with this cross-reference id.
    Event { xref: String, body: Box<EventBody> },
    /// An INFO without body, which shows both sides that the other one still has the dialog.
    KeepAlive,
    /// An UPDATE without Route: the front end then records a new route set.
    RepairRoute,
}

impl Outgoing {
    /// The call the event is about.
    pub(crate) fn call(&self) -> Option<&str> {
        match self {
            Self::Event { body, .. } => body.call(),
            Self::KeepAlive | Self::RepairRoute => None,
        }
    }
}

/// A request that was sent and has no answer yet.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct InFlight {
    pub cseq: u32,
    pub outgoing: Outgoing,
    /// When to continue without an answer.
    pub wait_until: Timestamp,
}

/// Whether the next request may be sent, or else what it waits for. The diagram above has the transitions.
#[derive(Clone, Debug, PartialEq, Eq, Default, Serialize, Deserialize)]
pub enum Lane {
    #[default]
    Idle,
    InFlight(InFlight),
    Resting {
        until: Timestamp,
        outgoing: Outgoing,
    },
    Held,
}

/// The queue and its lane.
#[derive(Clone, Debug, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct Outbox {
    pub lane: Lane,
    /// An event that was sent and not delivered. It precedes all waiting ones, and is never dropped, because
    /// the client's view ([`crate::session::Session::shown`]) includes it already.
    #[serde(default)]
    pub returned: Option<Outgoing>,
    pub waiting: VecDeque<Outgoing>,
    /// Total delay of the present event over all its attempts.
    pub rested_ms: u64,
    /// The event to be sent again has its CSeq already. It may have been delivered before a restart, and the
    /// client recognises a retransmission by its number.
    #[serde(default)]
    pub is_numbered: bool,
    /// Call events were dropped: reconcile when the lane is free.
    pub is_stale: bool,
    /// The route was repaired, and no request has been answered since.
    #[serde(default)]
    pub is_repaired: bool,
    /// Undelivered events that follow `returned`. Never dropped, for the same reason.
    #[serde(default, skip_serializing_if = "VecDeque::is_empty")]
    pub returned_next: VecDeque<Outgoing>,
    /// The client answers events, so the gateway waits for each answer. Known from its product or its first
    /// answer. pidgin-sipe never answers, whatever product it claims to be.
    #[serde(default)]
    pub is_answering: bool,
    /// Earlier events without an answer. They may be lost if their flow is.
    #[serde(default, skip_serializing_if = "VecDeque::is_empty")]
    pub unanswered: VecDeque<InFlight>,
    /// Requests since the client's last answer that have timed out.
    #[serde(default)]
    pub unanswered_in_a_row: u8,
    /// The flow of the `unanswered` events was lost: they are sent again before anything else.
    #[serde(default)]
    pub is_flow_lost: bool,
}

impl Outbox {
    /// The outbox of a new session.
    pub(crate) fn new(is_answering: bool) -> Self {
        Self { is_answering, unanswered_in_a_row: UNANSWERED_IN_A_ROW_MAX - 1, ..Self::default() }
    }

    /// Queues a request; `false`: the queue overflowed. All events of calls are then dropped, because a
    /// reconciliation replaces them. Nothing replaces the others, so only the oldest of them is dropped.
    pub(crate) fn push(&mut self, outgoing: Outgoing) -> bool {
        if self.is_stale && outgoing.call().is_some() {
            return true;
        }
        if mutant(Mutant::EventOutOfOrder) && self.waiting.len() < WAITING_MAX {
            self.waiting.push_front(outgoing);
            return true;
        }
        if self.waiting.len() < WAITING_MAX {
            self.waiting.push_back(outgoing);
            return true;
        }
        if outgoing == Outgoing::KeepAlive {
            return true;
        }
        self.make_stale();
        if outgoing.call().is_none() {
            if self.waiting.len() >= WAITING_MAX {
                self.waiting.pop_front();
            }
            self.waiting.push_back(outgoing);
        }
        false
    }

    /// Drops the events of calls. A reconciliation replaces them when the lane is free.
    pub(crate) fn make_stale(&mut self) {
        self.waiting.retain(|waiting| waiting.call().is_none());
        self.is_stale = true;
    }

    /// The next request to send. A route repair comes first, because nothing else is delivered without it.
    pub(crate) fn pop(&mut self) -> Option<Outgoing> {
        if self.waiting.front() == Some(&Outgoing::RepairRoute) {
            return self.waiting.pop_front();
        }
        if self.returned.is_some() {
            return self.returned.take();
        }
        self.returned_next.pop_front().or_else(|| self.waiting.pop_front())
    }

    /// Drops the events of stopped monitors.
    pub(crate) fn drop_events(&mut self, is_gone: impl Fn(&Outgoing) -> bool) {
        self.waiting.retain(|waiting| !is_gone(waiting));
        self.returned_next.retain(|returned| !is_gone(returned));
        self.unanswered.retain(|sent| !is_gone(&sent.outgoing));
        if self.returned.as_ref().is_some_and(&is_gone) {
            self.returned = None;
        }
        if matches!(&self.lane, Lane::Resting { outgoing, .. } if is_gone(outgoing)) {
            self.lane = Lane::Idle;
        }
    }

    /// Nothing waits, and no failure is pending.
    pub(crate) fn is_quiet(&self) -> bool {
        let is_empty = self.waiting.is_empty() && self.returned.is_none() && self.returned_next.is_empty();
        let has_all_arrived = self.unanswered.is_empty() && !self.is_stale && !self.is_flow_lost;
        is_empty && has_all_arrived && !self.is_numbered && !self.is_repaired && self.rested_ms == 0
    }

    /// Whether a request of the client changes nothing here: it neither releases a request of ours nor sends one.
    pub(crate) fn is_at_rest(&self) -> bool {
        let is_empty = self.waiting.is_empty() && self.returned.is_none() && self.returned_next.is_empty();
        match self.lane {
            Lane::Idle => is_empty && !self.is_stale && !self.is_flow_lost,
            Lane::InFlight(_) => !self.is_flow_lost,
            Lane::Resting { .. } | Lane::Held => false,
        }
    }

    pub(crate) fn has_call_events(&self) -> bool {
        self.waiting.iter().any(|waiting| waiting.call().is_some())
    }

    pub(crate) fn room(&self) -> usize {
        WAITING_MAX.saturating_sub(self.waiting.len())
    }

    /// Keeps an event that was sent to a client whose answers are not awaited.
    pub(crate) fn leave_unanswered(&mut self, sent: InFlight) {
        if !matches!(sent.outgoing, Outgoing::Event { .. }) {
            return;
        }
        if self.unanswered.len() >= UNANSWERED_MAX {
            self.unanswered.pop_front();
        }
        self.unanswered.push_back(sent);
    }

    /// The client has answered this request, so it has also received all earlier ones.
    pub(crate) fn answered(&mut self, cseq: u32) {
        self.unanswered.retain(|sent| sent.cseq > cseq);
        self.unanswered_in_a_row = 0;
        self.is_answering = true;
        self.rested_ms = 0;
        self.is_repaired = false;
    }

    /// Drops unanswered events that count as delivered by now. True if there were any.
    pub(crate) fn forget_arrived(&mut self, now: Timestamp) -> bool {
        let before = self.unanswered.len();
        if !self.is_flow_lost {
            self.unanswered.retain(|sent| now < sent.wait_until.after_ms(ARRIVED_AFTER_MS));
        }
        self.unanswered.len() < before
    }

    /// Whether one more time-out shows that this client does not answer events. A wrong conclusion does no harm.
    pub(crate) fn is_in_doubt(&self) -> bool {
        self.unanswered_in_a_row + 1 >= UNANSWERED_IN_A_ROW_MAX
    }

    /// A request has timed out. True if this shows that the client does not answer events.
    pub(crate) fn is_silent_now(&mut self) -> bool {
        let was_silent = self.unanswered_in_a_row >= UNANSWERED_IN_A_ROW_MAX;
        self.unanswered_in_a_row = (self.unanswered_in_a_row + 1).min(UNANSWERED_IN_A_ROW_MAX);
        let is_silent = self.unanswered_in_a_row >= UNANSWERED_IN_A_ROW_MAX;
        self.is_answering &= !is_silent;
        is_silent && !was_silent
    }

    /// An event was not delivered, and neither were those sent after it. Returns the event; the others are sent
    /// again after it. `None`: it was answered or dropped.
    pub(crate) fn take_back(&mut self, cseq: u32) -> Option<Outgoing> {
        let at = self.unanswered.iter().position(|sent| sent.cseq == cseq)?;
        let mut back = self.unanswered.split_off(at);
        match std::mem::take(&mut self.lane) {
            Lane::InFlight(flight) if matches!(flight.outgoing, Outgoing::Event { .. }) => back.push_back(flight),
            lane => self.lane = lane,
        }
        let first = back.pop_front()?.outgoing;
        for sent in back.into_iter().rev() {
            self.returned_next.push_front(sent.outgoing);
        }
        Some(first)
    }

    /// Whether a later event reports a newer state of the same phone feature.
    pub(crate) fn is_outdated(&self, sent: &InFlight) -> bool {
        let in_flight = match &self.lane {
            Lane::InFlight(flight) => Some(flight),
            _ => None,
        };
        for other in self.unanswered.iter().chain(in_flight) {
            if other.cseq > sent.cseq && is_same_feature(&sent.outgoing, &other.outgoing) {
                return true;
            }
        }
        let mut unsent = self.returned_next.iter().chain(&self.waiting);
        unsent.any(|later| is_same_feature(&sent.outgoing, later))
    }

    pub(crate) fn deadline(&self) -> Option<Timestamp> {
        match &self.lane {
            Lane::Idle | Lane::Held => None,
            Lane::InFlight(flight) => Some(flight.wait_until),
            Lane::Resting { until, .. } => Some(*until),
        }
    }

    /// The client can be reached again: a held or delayed event is sent next.
    pub(crate) fn release(&mut self) {
        match std::mem::take(&mut self.lane) {
            Lane::Resting { outgoing, .. } => self.returned = Some(outgoing),
            Lane::Idle | Lane::Held => {}
            lane @ Lane::InFlight(_) => self.lane = lane,
        }
        self.rested_ms = 0;
    }
}

fn is_same_feature(one: &Outgoing, other: &Outgoing) -> bool {
    let (Outgoing::Event { xref, body }, Outgoing::Event { xref: other_xref, body: other }) = (one, other) else {
        return false;
    };
    let is_same = match (&**body, &**other) {
        (EventBody::DoNotDisturb { .. }, EventBody::DoNotDisturb { .. })
        | (EventBody::MessageWaiting { .. }, EventBody::MessageWaiting { .. }) => true,
        (EventBody::Forwarding { forwarding_type: one, .. }, EventBody::Forwarding { forwarding_type: other, .. }) => {
            one == other
        }
        _ => false,
    };
    is_same && xref == other_xref
}
