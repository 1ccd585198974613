//! The calls of a controlled watch as a person sees them.
//!
//! [`Calls`] has the state of each connection. [`CallDetails`] adds what only the course of the events shows, such as
//! whether a call without a party is still being dialled, or has lost its party.

use lyncpin_protocol::csta::{ConnectionId, DeviceRef, EventBody, LocalState};
use lyncpin_protocol::id::Timestamp;
use serde::{Deserialize, Serialize};

use super::Session;
use super::call::{Call, Calls, joined_id};
use super::command::Placing;
use super::control::Control;
use super::reconcile::is_up;
use crate::numbers::device::is_address;

/// The types of each kind of forwarding: for all callers, for external ones, and for internal ones.
pub const IMMEDIATE: [&str; 3] = ["forwardImmediate", "forwardImmExt", "forwardImmInt"];
pub const BUSY: [&str; 3] = ["forwardBusy", "forwardBusyExt", "forwardBusyInt"];
pub const NO_ANSWER: [&str; 3] = ["forwardNoAns", "forwardNoAnsExt", "forwardNoAnsInt"];

/// A failed call stays in the record for this long, because it may end at once.
const FAILURE_SHOWN_MS: u64 = 10_000;

/// ```text
/// Dialling ─▶ Ringing ─┐
///    └──▶ Failed       ├─▶ Talking ◀──▶ Held
///            Incoming ─┘
/// ```
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Phase {
    /// This phone rings.
    Incoming,
    Dialling,
    /// The other phone rings.
    Ringing,
    Talking,
    Held,
    Failed,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ShownCall {
    pub id: String,
    pub phase: Phase,
    pub is_outgoing: bool,
    /// The number of the other party. Empty: not known.
    pub party: String,
    /// More than one in a conference.
    pub others: usize,
    pub began: Timestamp,
    pub held_at: Option<Timestamp>,
    /// The cause, if the phase is [`Phase::Failed`] and the phone system has given one.
    pub failure: Option<String>,
    /// The number in the command that has placed it.
    pub typed: Option<String>,
    /// The held call about which this one asks.
    pub consults_for: Option<String>,
}

/// An outgoing call, as it was when it failed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FailedCall {
    pub id: String,
    pub at: Timestamp,
    pub party: String,
    pub typed: Option<String>,
    pub cause: String,
}

/// The furthest that the set-up of a call has come.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
enum Progress {
    #[default]
    Begun,
    Dialled,
    /// The other phone has rung. A trunk that is reached does not count, although its connection is alerting too.
    Rung,
    Answered,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct CallDetails {
    is_outgoing: bool,
    progress: Progress,
    /// The other end as the events have last named it. `None`: a transfer has outdated it, until the next answer.
    named: Option<String>,
    held_at: Option<Timestamp>,
    failure: Option<String>,
    placed: Option<Placing>,
}

fn number_of(device: &DeviceRef) -> String {
    device.as_device().filter(|device| is_address(device)).unwrap_or_default().to_owned()
}

impl CallDetails {
    fn begun() -> Self {
        Self { named: Some(String::new()), ..Self::default() }
    }

    /// For a call that began before the watch was controlled.
    fn from_state(line: &str, call: &Call) -> Self {
        let is_outgoing = call.calling.as_device() == Some(line) || call.local == LocalState::Initiated;
        let is_answered = if is_outgoing { call.parties.values().copied().any(is_up) } else { is_up(call.local) };
        let progress = match (is_answered, is_outgoing) {
            (true, _) => Progress::Answered,
            (false, true) => Progress::Rung,
            (false, false) => Progress::Begun,
        };
        let named = Some(number_of(if is_outgoing { &call.called } else { &call.calling }));
        Self { is_outgoing, progress, named, ..Self::default() }
    }

    fn advance(&mut self, progress: Progress) {
        self.progress = self.progress.max(progress);
    }

    fn name(&mut self, calling: &DeviceRef, called: &DeviceRef) {
        let other = if self.is_outgoing { called } else { calling };
        if let Some(named) = &mut self.named
            && *other != DeviceRef::NotKnown
        {
            *named = number_of(other);
        }
    }

    /// `is_own`: the event is about this phone's connection.
    fn apply(&mut self, line: &str, is_own: bool, event: &EventBody) {
        match event {
            EventBody::ServiceInitiated { .. } => self.is_outgoing = true,
            EventBody::Originated { calling, called, .. } => {
                self.is_outgoing = true;
                self.advance(Progress::Dialled);
                self.name(calling, called);
            }
            EventBody::NetworkReached { calling, called, .. } | EventBody::Queued { calling, called, .. } => {
                self.name(calling, called);
            }
            EventBody::Delivered { calling, called, .. } | EventBody::Offered { calling, called, .. } => {
                if is_own {
                    self.is_outgoing = false;
                } else {
                    self.advance(Progress::Rung);
                }
                self.failure = None;
                self.name(calling, called);
            }
            EventBody::Established { calling, called, .. } => {
                self.is_outgoing |= calling.as_device() == Some(line);
                // A phone that prompts its user connects before the called party does.
                if !is_own || self.progress == Progress::Begun {
                    self.advance(Progress::Answered);
                }
                self.failure = None;
                self.named.get_or_insert_default();
                self.name(calling, called);
            }
            EventBody::Failed { calling, called, cause, .. } => {
                self.is_outgoing |= calling.as_device() == Some(line);
                self.failure = Some(cause.clone());
                self.name(calling, called);
            }
            EventBody::CallInformation { calling: Some(calling), .. } => self.name(calling, &DeviceRef::NotKnown),
            _ => {}
        }
    }

    fn phase(&self, call: &Call) -> Phase {
        let has_party = |wanted: fn(LocalState) -> bool| call.parties.values().copied().any(wanted);
        match call.local {
            LocalState::Alerting => Phase::Incoming,
            LocalState::Initiated => Phase::Dialling,
            LocalState::Hold => Phase::Held,
            LocalState::Fail => Phase::Failed,
            _ if call.local == LocalState::Connected && has_party(is_up) => Phase::Talking,
            _ if self.failure.is_some() => Phase::Failed,
            _ if self.progress >= Progress::Rung && has_party(|state| state == LocalState::Alerting) => Phase::Ringing,
            // The other party has parked the call, passed it to a queue, or left it.
            _ if self.progress == Progress::Answered => Phase::Talking,
            _ => Phase::Dialling,
        }
    }

    /// A party that talks goes first.
    fn party(&self, call: Option<&Call>) -> String {
        let parties = call.into_iter().flat_map(|call| &call.parties).filter(|(device, _)| is_address(device));
        let first = parties.min_by_key(|(_, state)| !is_up(**state)).map(|(device, _)| device);
        first.or(self.named.as_ref()).cloned().unwrap_or_default()
    }
}

impl Control {
    /// Call it before the event is applied to `calls`.
    pub(super) fn note_event(&mut self, line: &str, calls: &Calls, event: &EventBody, now: Timestamp) {
        match event {
            EventBody::Forwarding { forwarding_type, on, to, .. } => {
                self.set_forwarding(forwarding_type, *on, to.clone())
            }
            EventBody::MessageWaiting { on, .. } => self.has_voicemail = *on,
            EventBody::Transferred { primary, secondary, connections, .. }
            | EventBody::Conferenced { primary, secondary, connections, .. } => {
                let mut former = [Some(primary), secondary.as_ref()].into_iter().flatten();
                let Some(former) = former.find_map(|old| self.calls.get(&old.call)) else { return };
                let joined = CallDetails {
                    is_outgoing: former.is_outgoing,
                    progress: Progress::Answered,
                    named: former.named.clone().filter(|_| matches!(event, EventBody::Conferenced { .. })),
                    ..CallDetails::default()
                };
                self.calls.insert(joined_id(primary, secondary.as_ref(), connections), joined);
            }
            _ => {
                let Some(ConnectionId { call: id, device, .. }) = event.connection() else { return };
                let details = self.calls.entry(id.clone()).or_insert_with(CallDetails::begun);
                details.apply(line, device == line || device.is_empty(), event);
                if let EventBody::Failed { cause, .. } = event
                    && details.is_outgoing
                {
                    let party = details.party(calls.0.get(id));
                    let typed = details.placed.as_ref().map(|placed| placed.number.clone());
                    self.failed = Some(FailedCall { id: id.clone(), at: now, party, typed, cause: cause.clone() });
                }
            }
        }
    }

    pub(super) fn note_placed(&mut self, call: &str, placed: Placing) {
        let details = self.calls.entry(call.to_owned()).or_insert_with(CallDetails::begun);
        details.is_outgoing = true;
        details.placed = Some(placed);
    }

    /// When the failed call is no longer shown.
    pub(super) fn deadline(&self) -> Option<Timestamp> {
        Some(self.failed.as_ref()?.at.after_ms(FAILURE_SHOWN_MS))
    }

    /// Call it after each step.
    pub(super) fn note_calls(&mut self, line: &str, calls: &Calls, now: Timestamp) {
        if self.deadline().is_some_and(|deadline| deadline <= now) {
            self.failed = None;
        }
        self.calls.retain(|id, _| calls.contains(id));
        for (id, call) in &calls.0 {
            let details = self.calls.entry(id.clone()).or_insert_with(|| CallDetails::from_state(line, call));
            details.held_at = (call.local == LocalState::Hold).then(|| details.held_at.unwrap_or(now));
        }
    }
}

impl Session {
    /// Oldest first. Empty unless the watch is controlled.
    pub fn shown_calls(&self) -> Vec<ShownCall> {
        let mut shown = Vec::new();
        for (id, details) in self.control.iter().flat_map(|control| &control.calls) {
            let Some(call) = self.calls.0.get(id) else { continue };
            let (phase, placed) = (details.phase(call), details.placed.as_ref());
            shown.push(ShownCall {
                id: id.clone(),
                phase,
                is_outgoing: details.is_outgoing,
                party: details.party(Some(call)),
                others: call.parties.values().filter(|state| is_up(**state)).count().max(1),
                began: self.calls_began.get(id).copied().unwrap_or_default(),
                held_at: details.held_at,
                failure: details.failure.clone().filter(|_| phase == Phase::Failed),
                typed: placed.map(|placed| placed.number.clone()),
                consults_for: placed.and_then(|placed| placed.held.clone()).filter(|held| self.calls.contains(held)),
            });
        }
        shown.sort_by_key(|call| call.began);
        shown
    }

    /// The destination of the first of these types of forwarding that is on.
    pub fn forwarding(&self, types: [&str; 3]) -> Option<&str> {
        let forwardings = &self.control.as_ref()?.forwardings;
        types.iter().find_map(|one| forwardings.get(*one)?.as_deref())
    }

    /// This phone's connection to a call, as a command names it.
    pub fn connection(&self, call: &str) -> ConnectionId {
        ConnectionId::new(call, self.line.as_str())
    }
}
