//! A session's interest in one phone.

use std::mem::discriminant;
use std::sync::Arc;

use lyncpin_cti::RequestId;
use lyncpin_proto::csta::{CallInSnapshot, EventBody, LocalState};
use lyncpin_proto::id::{SessionId, Timestamp};
use lyncpin_proto::machine::call::Calls;
use tokio::sync::mpsc;

use super::queue::Priority;
use crate::actor::messages::Purpose;

/// Kinds of events about the phone itself that are kept. The phone system names the types of forwarding.
const UNDELIVERED_MAX: usize = 16;
/// Events of one call that are kept during a switchover. The session's snapshot shows the result of any further ones.
const CALL_EVENTS_MAX: usize = 8;

/// A session that needs a phone's events, now or soon.
#[derive(Debug)]
pub struct Subscriber {
    pub session: SessionId,
    pub stage: Stage,
    pub has_calls: bool,
    /// It has just signed in, so its user expects no calls yet.
    pub is_new: bool,
    /// The cache may answer its next snapshot: it has sent neither a command nor a snapshot for this monitor.
    pub awaits_first_snapshot: bool,
    /// The last event of each kind about the phone itself, until the monitor is granted. No snapshot shows these.
    pub undelivered: Vec<EventBody>,
}

/// ```text
///   Expected ──MonitorStart──▶ Asking ──granted──▶ Served ──link lost──▶ Interrupted
///                              ▲ │  ▲                │ monitor ended         │ phone followed again
///                              │ ▼  │                ▼                       │
///                         Retrying  └──────────── Notified ◀─────────────────┘
/// ```
#[derive(Debug)]
pub enum Stage {
    /// The session does not run at this node.
    Expected(Expectation),
    Requesting(RequestId),
    /// The session knows its monitor by this id, even if the phone gets another monitor.
    Served {
        xref: Arc<str>,
    },
    /// The session has not been notified that the link is back.
    Interrupted,
    /// The session is about to ask.
    Notified,
    /// The phone system was busy or silent. The session asks again by this time, if it still needs the phone.
    Retrying {
        until: Timestamp,
    },
}

/// Why and how long a phone is followed for a session that does not run here.
#[derive(Debug)]
pub struct Expectation {
    pub purpose: Purpose,
    pub until: Timestamp,
    /// See [`crate::actor::messages::Phone::call`].
    pub recorded_call: Option<Arc<str>>,
    /// The events of present calls. The session may have stopped at the other node before they arrived there.
    pub call_events: Vec<EventBody>,
    /// Dropped when the phone is followed or refused.
    pub pending: Vec<mpsc::Sender<!>>,
}

impl Expectation {
    pub fn new(purpose: Purpose, until: Timestamp) -> Self {
        Self { purpose, until, recorded_call: None, call_events: Vec::new(), pending: Vec::new() }
    }

    /// `calls`: those of the phone after the event.
    pub fn keep_call_event(&mut self, event: &EventBody, calls: &Calls) {
        let kept = self.call_events.iter().filter(|earlier| earlier.call() == event.call()).count();
        if self.purpose == Purpose::Switchover && kept < CALL_EVENTS_MAX {
            self.call_events.push(event.clone());
        }
        self.forget_ended_calls(calls);
    }

    /// The other node may have shown these from their beginning to their end.
    pub fn forget_ended_calls(&mut self, calls: &Calls) {
        self.call_events.retain(|event| event.call().is_some_and(|call| calls.contains(call)));
    }

    /// Whether a switchover or a takeover waits for the phone.
    pub fn is_awaited(&self) -> bool {
        self.pending.iter().any(|pending| !pending.is_closed())
    }

    pub fn is_as_recorded(&self, calls: &[CallInSnapshot]) -> bool {
        match (calls, &self.recorded_call) {
            ([], None) => true,
            ([call], Some(id)) => {
                *call.connection.call == **id && call.states.iter().all(|state| *state == LocalState::Connected)
            }
            _ => false,
        }
    }
}

impl Subscriber {
    pub fn new(session: SessionId) -> Self {
        Self {
            session,
            stage: Stage::Notified,
            has_calls: false,
            is_new: false,
            awaits_first_snapshot: false,
            undelivered: Vec::new(),
        }
    }

    /// `None`: the session runs at this node.
    pub fn purpose(&self) -> Option<Purpose> {
        match &self.stage {
            Stage::Expected(expected) => Some(expected.purpose),
            _ => None,
        }
    }

    /// Whether its user relies on this node to show the phone's calls.
    pub fn relies_on_this_node(&self) -> bool {
        !self.is_new && matches!(self.purpose(), None | Some(Purpose::Takeover))
    }

    /// How urgently the table must follow the phone for it. `None`: the next step is the session's.
    pub fn priority(&self) -> Option<Priority> {
        match (&self.stage, self.purpose()) {
            (Stage::Served { .. } | Stage::Notified | Stage::Retrying { .. }, _) => None,
            (_, Some(Purpose::Standby)) => Some(Priority::Standby),
            (_, Some(Purpose::Switchover | Purpose::Trial)) => Some(Priority::Switchover),
            _ if self.has_calls => Some(Priority::Calls),
            _ if self.is_new => Some(Priority::SignIn),
            _ => Some(Priority::Unmonitored),
        }
    }

    pub fn expires_at(&self) -> Option<Timestamp> {
        match &self.stage {
            Stage::Expected(Expectation { until, .. }) | Stage::Retrying { until } => Some(*until),
            _ => None,
        }
    }

    /// The monitor has ended, so the kept events may be outdated.
    pub fn forget_events(&mut self) {
        self.undelivered = Vec::new();
        if let Stage::Expected(expected) = &mut self.stage {
            expected.call_events = Vec::new();
        }
    }

    /// Keeps an event about the phone itself. A standby and a trial keep none, because another monitor reports them.
    pub fn keep(&mut self, event: &EventBody) {
        self.undelivered.retain(|earlier| !is_of_same_state(earlier, event));
        let is_cached = matches!(event, EventBody::OutOfService { .. });
        let is_onlooker = matches!(self.purpose(), Some(Purpose::Standby | Purpose::Trial));
        if !is_cached && !is_onlooker && self.undelivered.len() < UNDELIVERED_MAX {
            self.undelivered.reserve_exact(1);
            self.undelivered.push(event.clone());
        }
    }
}

/// Whether the later of two events about a phone makes the earlier one obsolete.
fn is_of_same_state(one: &EventBody, other: &EventBody) -> bool {
    use EventBody::{BackInService, Forwarding, OutOfService};
    match (one, other) {
        (Forwarding { forwarding_type: one, .. }, Forwarding { forwarding_type: other, .. }) => one == other,
        (BackInService { .. } | OutOfService { .. }, BackInService { .. } | OutOfService { .. }) => true,
        _ => discriminant(one) == discriminant(other),
    }
}
