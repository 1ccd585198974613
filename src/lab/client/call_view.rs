//! A user's view of its calls, computed from events alone (no clock, no I/O).

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use lyncpin_core::numbers::device::is_address;
use lyncpin_protocol::csta::{
    ConnectionId, ConnectionListItem, DeviceRef, Event, EventBody, FORWARDING_TYPES, LocalState, Service,
};
use serde::Serialize;

/// Limit of stored ended calls. They show that an event arrived after its call had ended.
const ENDED_MAX: usize = 16;
/// Event names kept for each call, oldest dropped first.
const EVENTS_MAX: usize = 32;

/// The calls of one monitored line, and its features.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CallView {
    line: Arc<str>,
    calls: Vec<Call>,
    ended: VecDeque<Box<str>>,
    /// The last call that has rung here, unless it was answered here. A bridged appearance can still join it.
    unanswered: Option<Box<str>>,
    /// The forwardings that are on, with their destinations, by their type in [`FORWARDING_TYPES`].
    pub forwardings: BTreeMap<&'static str, Option<String>>,
    pub do_not_disturb: bool,
    pub is_in_service: bool,
    /// False once the switching function stopped the monitor itself, or the gateway ended the dialog.
    pub is_monitored: bool,
}

/// One call as the line sees it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Call {
    pub id: String,
    /// The line's own connection.
    pub local: LocalState,
    /// Whether the line placed it.
    pub is_outgoing: bool,
    pub calling: DeviceRef,
    pub called: DeviceRef,
    /// The other parties.
    pub parties: Vec<Party>,
    /// Cause of a FailedEvent, until the call ends.
    pub failed: Option<String>,
    /// The events of this call, newest last.
    pub events: Vec<&'static str>,
    set_up_rank: u8,
    last: Option<Box<EventBody>>,
}

/// Another party in the call.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Party {
    /// The connection's deviceID; empty when the switch did not name it.
    pub device: String,
    pub state: LocalState,
}

/// The state of a call as a client would show it.
///
/// ```text
/// Initiated → Dialling → Ringing ─┐
///      │          └──► Failed     ├─► Talking ◄──► Held
///      └──────────── Alerting ────┘
/// ```
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Phase {
    Initiated,
    Dialling,
    /// The far phone rings.
    Ringing,
    /// Our phone rings.
    Alerting,
    Queued,
    Talking,
    Held,
    Failed,
    /// All other parties have left.
    Alone,
}

/// An event that does not follow from those before it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub enum UnexpectedEvent {
    /// An event for a call that has ended. Applied only if it opens the line's own connection again. Any other one
    /// would show a call that no longer exists.
    AfterEnd { call: String, event: &'static str },
    /// An event from the middle of a call that never began.
    UnknownCall { call: String, event: &'static str },
    /// An event of an earlier phase than a previous one. Applied, because a real client applies it, too.
    OutOfOrder { call: String, event: &'static str, after: &'static str },
    /// The same event twice in a row.
    Repeated { call: String, event: &'static str },
    /// A connection without a call id: not applied.
    NoCallId { event: &'static str },
}

impl CallView {
    pub fn new(line: impl Into<Arc<str>>) -> Self {
        Self {
            line: line.into(),
            calls: Vec::new(),
            ended: VecDeque::new(),
            unanswered: None,
            forwardings: BTreeMap::new(),
            do_not_disturb: false,
            is_in_service: true,
            is_monitored: true,
        }
    }

    pub fn calls(&self) -> &[Call] {
        &self.calls
    }

    pub fn call(&self, id: &str) -> Option<&Call> {
        self.calls.iter().find(|c| c.id == id)
    }

    /// The id of the first call in this phase.
    pub fn in_phase(&self, phase: Phase) -> Option<String> {
        self.calls.iter().find(|call| call.phase() == phase).map(|call| call.id.clone())
    }

    pub fn phase(&self, id: &str) -> Option<Phase> {
        self.call(id).map(Call::phase)
    }

    pub fn has_ended(&self, id: &str) -> bool {
        self.ended.iter().any(|e| **e == *id)
    }

    pub(super) fn set_forwarding(&mut self, kind: &str, is_on: bool, to: Option<&str>) {
        let Some(kind) = FORWARDING_TYPES.iter().copied().find(|known| *known == kind) else { return };
        if is_on {
            self.forwardings.insert(kind, to.map(str::to_owned));
        } else {
            self.forwardings.remove(kind);
        }
    }

    /// Applies one event. The same view and event always give the same view and surprises.
    pub(crate) fn apply(&mut self, event: &Event) -> Vec<UnexpectedEvent> {
        let mut unexpected = Vec::new();
        let body = &event.body;
        let name = body.name();
        match body {
            EventBody::Forwarding { forwarding_type, on, to, .. } => {
                self.set_forwarding(forwarding_type, *on, to.as_deref());
                return unexpected;
            }
            EventBody::DoNotDisturb { on, .. } => {
                self.do_not_disturb = *on;
                return unexpected;
            }
            EventBody::BackInService { .. } => {
                self.is_in_service = true;
                return unexpected;
            }
            EventBody::OutOfService { .. } => {
                self.is_in_service = false;
                return unexpected;
            }
            EventBody::MonitorStopped => {
                self.is_monitored = false;
                self.calls.clear();
                return unexpected;
            }
            _ => {}
        }
        let (Some(connection), local) = (body.connection(), event.local()) else { return unexpected };
        if connection.call.is_empty() {
            return vec![UnexpectedEvent::NoCallId { event: name }];
        }
        match body {
            EventBody::Transferred { primary, secondary, connections, .. } => {
                self.merge(primary, secondary.as_ref(), connections, local, body, &mut unexpected);
            }
            EventBody::Conferenced { primary, secondary, connections, .. } => {
                let local = local.or(Some(LocalState::Connected));
                self.merge(primary, secondary.as_ref(), connections, local, body, &mut unexpected);
            }
            _ => self.follow(connection, local, body, &mut unexpected),
        }
        unexpected
    }

    /// Applies an event about one call.
    fn follow(
        &mut self,
        connection: &ConnectionId,
        reported: Option<LocalState>,
        body: &EventBody,
        unexpected: &mut Vec<UnexpectedEvent>,
    ) {
        let line = self.line.clone();
        let is_local = connection.device == *line || connection.device.is_empty();
        if is_local {
            self.readmit(connection, body, unexpected);
        }
        let Some(at) = self.place(&connection.call, body, unexpected) else { return };
        let call = &mut self.calls[at];
        call.check(body, is_local, unexpected);
        call.note(body);
        let mut local = reported;
        match body {
            EventBody::ServiceInitiated { .. } => {
                call.is_outgoing = true;
                local = local.or(Some(LocalState::Initiated));
            }
            EventBody::Originated { calling, called, .. } => {
                call.is_outgoing = true;
                call.name(calling, called);
                call.expect_party(called.as_device().unwrap_or_default(), LocalState::Initiated);
                local = local.or(Some(LocalState::Connected));
            }
            EventBody::NetworkReached { calling, called, .. } => {
                call.name(calling, called);
                call.set_party(&connection.device, LocalState::Initiated);
                local = local.or(Some(LocalState::Connected));
            }
            EventBody::Delivered { calling, called, .. } | EventBody::Offered { calling, called, .. } => {
                call.name(calling, called);
                if is_local {
                    call.is_outgoing = false;
                    call.expect_party(calling.as_device().unwrap_or_default(), LocalState::Connected);
                    local = local.or(Some(LocalState::Alerting));
                } else {
                    call.set_party(&connection.device, LocalState::Alerting);
                    local = local.or(Some(LocalState::Connected));
                }
            }
            EventBody::Established { calling, called, .. } => {
                call.name(calling, called);
                let is_caller = calling.as_device() == Some(&*line);
                call.is_outgoing |= is_caller;
                if is_local {
                    let other = if is_caller { called } else { calling };
                    call.expect_party(other.as_device().unwrap_or_default(), LocalState::Connected);
                } else {
                    call.set_party(&connection.device, LocalState::Connected);
                }
                local = local.or(Some(LocalState::Connected));
            }
            EventBody::Held { .. } if is_local => local = local.or(Some(LocalState::Hold)),
            EventBody::Held { .. } => call.set_party(&connection.device, LocalState::Hold),
            EventBody::Retrieved { .. } if is_local => local = local.or(Some(LocalState::Connected)),
            EventBody::Retrieved { .. } => call.set_party(&connection.device, LocalState::Connected),
            EventBody::ConnectionCleared { .. } if is_local => local = Some(LocalState::Null),
            EventBody::ConnectionCleared { .. } => call.drop_party(&connection.device),
            EventBody::CallCleared { .. } => local = Some(LocalState::Null),
            EventBody::Diverted { new_destination, .. } => {
                if is_local {
                    local = local.or(Some(LocalState::Null));
                } else {
                    call.drop_party(&connection.device);
                    call.expect_party(new_destination.as_device().unwrap_or_default(), LocalState::Initiated);
                }
            }
            EventBody::Failed { calling, called, cause, .. } => {
                call.name(calling, called);
                call.failed = Some(cause.clone());
                if !is_local {
                    call.set_party(&connection.device, LocalState::Fail);
                }
            }
            EventBody::Queued { calling, called, .. } => {
                call.name(calling, called);
                if !is_local {
                    call.set_party(&connection.device, LocalState::Queued);
                }
            }
            EventBody::CallInformation { calling: Some(calling), .. } => call.calling = calling.clone(),
            _ => {}
        }

        if let Some(local) = local {
            call.local = local;
        }
        if call.local == LocalState::Null {
            let call = self.calls.remove(at);
            self.remember(call.id);
        }
    }

    /// A call that has left this line returns under its id if it is transferred or forwarded here, or if the user joins
    /// it after another phone has answered. `body`: an event of the line's own connection.
    ///
    /// A call also returns with its server: a session that leaves a hanging server reports the end of its calls, and
    /// later finds them there again. No cause announces that, so it counts as a surprise.
    fn readmit(&mut self, connection: &ConnectionId, body: &EventBody, unexpected: &mut Vec<UnexpectedEvent>) {
        let id = connection.call.as_str();
        let is_joined = matches!(body, EventBody::Established { .. }) && self.unanswered.as_deref() == Some(id);
        let is_announced = is_joined || rings_again(body);
        let is_opened = connection.device == *self.line && opens_connection(body);
        if self.has_ended(id) && (is_announced || is_opened) {
            self.ended.retain(|ended| **ended != *id);
            if !is_announced {
                unexpected.push(UnexpectedEvent::AfterEnd { call: id.to_owned(), event: body.name() });
            }
        }
        if is_joined {
            self.unanswered = None;
        } else if matches!(body, EventBody::Delivered { .. }) && !self.has_ended(id) {
            self.unanswered = Some(id.into());
        }
    }

    /// Applies a transfer or conference: up to two calls become one, or end for this line.
    fn merge(
        &mut self,
        primary: &ConnectionId,
        secondary: Option<&ConnectionId>,
        items: &[ConnectionListItem],
        reported: Option<LocalState>,
        body: &EventBody,
        unexpected: &mut Vec<UnexpectedEvent>,
    ) {
        let Some(at) = self.place(&primary.call, body, unexpected) else { return };
        let mut merged = self.calls.remove(at);
        let mut gone = vec![merged.id.clone()];
        if let Some(secondary) = secondary
            && secondary.call != primary.call
            && !secondary.call.is_empty()
        {
            if let Some(at) = self.calls.iter().position(|c| c.id == secondary.call) {
                let other = self.calls.remove(at);
                gone.push(other.id);
                for party in other.parties {
                    merged.set_party(&party.device, party.state);
                }
            } else if reported == Some(LocalState::Null) {
                unexpected.push(UnexpectedEvent::UnknownCall { call: secondary.call.clone(), event: body.name() });
            }
        }
        if reported == Some(LocalState::Null) {
            for id in gone {
                self.remember(id);
            }
            return;
        }

        if let Some(new) = items.iter().find_map(|item| item.new.as_ref())
            && !new.call.is_empty()
        {
            merged.id = new.call.clone();
            merged.replace_parties(items, &self.line);
        }
        for id in gone {
            if id != merged.id {
                self.remember(id);
            }
        }
        self.ended.retain(|id| **id != *merged.id);
        merged.set_up_rank = 0;
        merged.note(body);
        merged.local = reported.unwrap_or(merged.local);
        match self.calls.iter().position(|c| c.id == merged.id) {
            Some(at) => self.calls[at] = merged,
            None => self.calls.push(merged),
        }
    }

    /// Returns the index of the call. Adds the call if the event may begin one.
    fn place(&mut self, id: &str, body: &EventBody, unexpected: &mut Vec<UnexpectedEvent>) -> Option<usize> {
        if let Some(at) = self.calls.iter().position(|c| c.id == id) {
            return Some(at);
        }
        let event = body.name();
        if self.has_ended(id) {
            unexpected.push(UnexpectedEvent::AfterEnd { call: id.to_owned(), event });
            return None;
        }

        // A forwarded phone gets only this one event, for a call that never rang there.
        let passes_by = matches!(body, EventBody::Diverted { cause, .. } if cause == "callForwardImmediate");
        let begins = matches!(
            body,
            EventBody::ServiceInitiated { .. }
                | EventBody::Originated { .. }
                | EventBody::Delivered { .. }
                | EventBody::Offered { .. }
                | EventBody::Established { .. }
                | EventBody::Failed { .. }
                | EventBody::Queued { .. }
                | EventBody::Bridged { .. }
        );
        if !begins && !passes_by {
            unexpected.push(UnexpectedEvent::UnknownCall { call: id.to_owned(), event });
            if matches!(body, EventBody::ConnectionCleared { .. } | EventBody::CallCleared { .. }) {
                return None;
            }
        }
        self.calls.push(Call::new(id));
        Some(self.calls.len() - 1)
    }

    fn remember(&mut self, id: String) {
        if self.ended.len() >= ENDED_MAX {
            self.ended.pop_front();
        }
        self.ended.push_back(id.into());
    }
}

impl Call {
    fn new(id: &str) -> Self {
        Self {
            id: id.to_owned(),
            local: LocalState::Initiated,
            is_outgoing: false,
            calling: DeviceRef::NotKnown,
            called: DeviceRef::NotKnown,
            parties: Vec::new(),
            failed: None,
            events: Vec::new(),
            set_up_rank: 0,
            last: None,
        }
    }

    pub fn phase(&self) -> Phase {
        let any = |state| self.parties.iter().any(|p| p.state == state);
        match self.local {
            LocalState::Initiated => Phase::Initiated,
            LocalState::Alerting => Phase::Alerting,
            LocalState::Hold => Phase::Held,
            LocalState::Queued => Phase::Queued,
            LocalState::Fail => Phase::Failed,
            LocalState::Null => Phase::Alone,
            LocalState::Connected if self.failed.is_some() => Phase::Failed,
            LocalState::Connected if any(LocalState::Connected) || any(LocalState::Hold) => Phase::Talking,
            LocalState::Connected if any(LocalState::Alerting) => Phase::Ringing,
            LocalState::Connected if any(LocalState::Queued) => Phase::Queued,
            LocalState::Connected if self.parties.is_empty() => Phase::Alone,
            LocalState::Connected => Phase::Dialling,
        }
    }

    /// Reports the event if it cannot follow the previous events of this call.
    fn check(&mut self, body: &EventBody, is_local: bool, unexpected: &mut Vec<UnexpectedEvent>) {
        let event = body.name();
        let call = || self.id.clone();
        if self.last.as_deref() == Some(body) && !may_repeat(body) {
            unexpected.push(UnexpectedEvent::Repeated { call: call(), event });
            return;
        }
        let after = self.events.last().copied().unwrap_or("nothing");
        let rank = set_up_rank(body);
        if rank != 0 && rank < self.set_up_rank && !rings_again(body) {
            unexpected.push(UnexpectedEvent::OutOfOrder { call: call(), event, after });
        }
        let was_held = self.local == LocalState::Hold;
        let is_early = matches!(self.local, LocalState::Initiated | LocalState::Alerting) && !self.events.is_empty();
        match body {
            EventBody::Retrieved { .. } if is_local && !was_held && !self.events.is_empty() => {
                unexpected.push(UnexpectedEvent::OutOfOrder { call: call(), event, after });
            }
            EventBody::Held { .. } if is_local && (was_held || is_early) => {
                unexpected.push(UnexpectedEvent::OutOfOrder { call: call(), event, after });
            }
            _ => {}
        }
        self.set_up_rank = self.set_up_rank.max(rank);
    }

    fn note(&mut self, body: &EventBody) {
        if self.events.len() >= EVENTS_MAX {
            self.events.remove(0);
        }
        self.events.push(body.name());
        self.last = Some(Box::new(body.clone()));
    }

    fn name(&mut self, calling: &DeviceRef, called: &DeviceRef) {
        for (current, reported) in [(&mut self.calling, calling), (&mut self.called, called)] {
            if *reported != DeviceRef::NotKnown {
                *current = reported.clone();
            }
        }
    }

    /// Adds the other party before its own connection is known, or names it if an earlier event could not.
    fn expect_party(&mut self, device: &str, state: LocalState) {
        match self.parties.as_mut_slice() {
            [] => self.parties.push(Party { device: device.to_owned(), state }),
            [only] if only.device.is_empty() => device.clone_into(&mut only.device),
            _ => {}
        }
    }

    /// Sets the state of a party's connection. It replaces a party that was only expected, because that
    /// number may have been written differently, and a ringing one whose number was not known.
    fn set_party(&mut self, device: &str, state: LocalState) {
        if let Some(party) = self.parties.iter_mut().find(|p| p.device == device) {
            party.state = state;
        } else if let [only] = self.parties.as_mut_slice()
            && (only.state == LocalState::Initiated
                || (only.state == LocalState::Alerting && !is_address(&only.device) && is_address(device)))
        {
            *only = Party { device: device.to_owned(), state };
        } else {
            self.parties.push(Party { device: device.to_owned(), state });
        }
    }

    /// Takes the parties from the connection list of a transfer or conference. A known party keeps its state.
    fn replace_parties(&mut self, items: &[ConnectionListItem], line: &str) {
        let previous = std::mem::take(&mut self.parties);
        for item in items {
            let device = match &item.new {
                Some(new) if !new.device.is_empty() => Some(new.device.as_str()),
                _ => item.endpoint.as_ref().and_then(DeviceRef::as_device),
            };
            if let Some(device) = device
                && device != line
            {
                let known = previous.iter().find(|party| party.device == device);
                self.set_party(device, known.map_or(LocalState::Connected, |party| party.state));
            }
        }
    }

    fn drop_party(&mut self, device: &str) {
        if self.parties.iter().any(|p| p.device == device) {
            self.parties.retain(|p| p.device != device);
        } else if self.parties.len() == 1 {
            self.parties.clear();
        }
    }
}

// Properties of events and services that the view and the history need.

/// How far a call is set up; 0 for events that may come at any time.
pub(super) fn set_up_rank(body: &EventBody) -> u8 {
    match body {
        EventBody::ServiceInitiated { .. } => 1,
        EventBody::Originated { .. } => 2,
        EventBody::NetworkReached { .. } => 3,
        EventBody::Delivered { .. } | EventBody::Offered { .. } => 4,
        EventBody::Established { .. } => 5,
        _ => 0,
    }
}

/// Causes for which a phone rings in a call that was set up before (ECMA-269 EventCause).
pub(super) fn rings_again(body: &EventBody) -> bool {
    let (EventBody::Delivered { cause, .. }
    | EventBody::Offered { cause, .. }
    | EventBody::NetworkReached { cause, .. }) = body
    else {
        return false;
    };
    cause.starts_with("recall")
        || cause.starts_with("callForward")
        || matches!(cause.as_str(), "transfer" | "singleStepTransfer" | "redirected" | "distributed" | "conference")
}

/// The events with which the gateway begins to report a call that it has found in a snapshot.
pub(super) fn opens_connection(body: &EventBody) -> bool {
    matches!(
        body,
        EventBody::Originated { .. }
            | EventBody::Offered { .. }
            | EventBody::Delivered { .. }
            | EventBody::Established { .. }
    )
}

pub(super) fn may_repeat(body: &EventBody) -> bool {
    matches!(
        body,
        EventBody::CallInformation { .. } | EventBody::DigitsGenerated { .. } | EventBody::DigitsDialed { .. }
    )
}

/// The target of a service: the number dialled, otherwise the call.
pub(super) fn target(service: &Service) -> Option<String> {
    match service {
        Service::MakeCall { called: number, .. }
        | Service::ConsultationCall { consulted: number, .. }
        | Service::SingleStepTransferCall { to: number, .. }
        | Service::DeflectCall { to: number, .. }
        | Service::SingleStepConferenceCall { join: number, .. } => Some(number.clone()),
        Service::AnswerCall { call }
        | Service::ClearConnection { connection: call, .. }
        | Service::ClearCall { call }
        | Service::HoldCall { call }
        | Service::RetrieveCall { call }
        | Service::AlternateCall { active: call, .. }
        | Service::ReconnectCall { active: call, .. }
        | Service::TransferCall { active: call, .. }
        | Service::ConferenceCall { active: call, .. }
        | Service::GenerateDigits { connection: call, .. }
        | Service::SnapshotCall { call } => Some(call.call.clone()),
        Service::SetForwarding { to, .. } => to.clone(),
        _ => None,
    }
}
