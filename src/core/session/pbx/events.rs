//! Events of the PBX's monitor. They are translated for the client, and held back until the answer that names
//! their call.

use std::collections::VecDeque;

use lyncpin_protocol::csta::{ConnectionId, DeviceRef, Event, EventBody, LocalState, Service};

use super::super::{Context, LINK_LAG_MS, PendingCommand, Session};
use super::{EARLY_MAX, Pbx, Sync, View};
use crate::call_records::call_journal::is_answered_elsewhere;
use crate::numbers::device::{is_address, is_same_device};
use crate::session::call::{CALLS_MAX, Calls, is_turned_away};
use crate::session::effect::Effect;

/// An event received while a snapshot was pending.
#[derive(Clone, Debug, PartialEq)]
pub(super) struct Since {
    pub event: EventBody,
    /// The client was sent this event, or a later state of its connection. If not, the snapshot must explain it.
    pub is_reported: bool,
}

/// An event that waits for the answer to a MakeCall.
#[derive(Clone, Debug, PartialEq)]
pub(super) struct Early {
    pub event: EventBody,
    /// A snapshot has ended since. It may include this event, and the previous owner may have reported it.
    pub is_before_snapshot: bool,
}

impl Pbx {
    /// Drops the events of a monitor that no longer exists.
    pub(super) fn forget_events(&mut self) {
        self.early.clear();
        self.since.clear();
        self.ended.clear();
        self.has_hidden = false;
    }

    /// The session reports the end of this call. The PBX's own event may still follow.
    pub(in crate::session) fn on_call_end(&mut self, call: &str) {
        self.ended.truncate(CALLS_MAX - 1);
        self.ended.push_front(call.to_owned());
    }

    /// If the snapshot fails, the waiting events are reported. None may follow a later state of its connection.
    fn supersede_waiting(&mut self, reported: &EventBody) {
        if reported.connection().is_none() || is_stateless(reported) {
            return;
        }
        for since in &mut self.since {
            since.is_reported |= since.event.connection() == reported.connection();
        }
    }

    pub(in crate::session) fn has_early(&self) -> bool {
        !self.early.is_empty()
    }

    /// Whether the session has events or a snapshot that its calls do not show yet.
    pub(in crate::session) fn has_unreported(&self) -> bool {
        self.has_early() || matches!(self.view, View::Syncing(_))
    }

    /// Whether events of this call wait for the answer that names it.
    pub(in crate::session) fn awaits_call(&self, call: &str) -> bool {
        self.early.iter().any(|early| early.event.call() == Some(call))
    }
}

impl Session {
    /// The name that the phone system has sent for a party of one of the calls.
    pub fn name_of_party(&self, party: &str) -> Option<&str> {
        self.parties.name_of(party)
    }

    pub(in crate::session) fn on_pbx_event(&mut self, cx: Context<'_>, event: Event, effects: &mut Vec<Effect>) {
        if self.pbx.xref.as_deref() != Some(event.xref.as_str()) {
            return;
        }
        if event.body == EventBody::MonitorStopped {
            self.pbx.xref = None;
            self.pbx.may_lack_settings = true;
            self.start_sync(cx, effects);
            return;
        }

        let mut body = self.translate(cx, event.body);
        self.parties.name_connections(&self.line, &self.calls, &mut body);
        let Some(body) = self.pbx.answered_elsewhere.filter(&self.line, &self.calls, body) else { return };

        if self.is_early(&body) {
            if self.pbx.early.len() < EARLY_MAX {
                self.pbx.early.push_back(Early { event: body, is_before_snapshot: false });
            } else {
                self.on_missed(cx, effects);
            }
            self.resolve_by_events(cx, effects);
            return self.replay_early(cx, effects);
        }

        let was_unregistered = self.is_unregistered;
        self.report_now(cx, body, effects);
        let is_back = was_unregistered && !self.is_unregistered;
        if is_back && !self.pbx.has_snapshot && self.pbx.view == View::Up {
            self.request_snapshot(cx, effects);
        }
        self.flush_events(cx, effects);
    }

    /// Reports an event at once, even while a snapshot is pending: the event is applied to that snapshot later.
    /// Only an event that does not follow from the client's view waits for the snapshot.
    fn report_now(&mut self, cx: Context<'_>, event: EventBody, effects: &mut Vec<Effect>) {
        if matches!(self.pbx.view, View::Syncing(_)) {
            let is_reported =
                self.follows(&event) && !self.is_reported_by_former_owner(&event) && !self.has_just_ended(cx, &event);
            if is_reported {
                self.pbx.supersede_waiting(&event);
            }
            if self.pbx.since.len() < EARLY_MAX {
                self.pbx.since.push_back(Since { event: event.clone(), is_reported });
            } else {
                // The pending snapshot cannot be brought up to date without this event.
                self.pbx.again = true;
            }
            if !is_reported {
                return;
            }
        }
        if !self.is_second_end(&event) {
            self.report(cx, event, effects);
        }
    }

    /// Whether the PBX reports the end of a call that the session has already ended for the client.
    fn is_second_end(&self, event: &EventBody) -> bool {
        if !matches!(event, EventBody::ConnectionCleared { .. } | EventBody::CallCleared { .. }) {
            return false;
        }
        let Some(call) = event.call() else { return false };
        !self.calls.contains(call) && self.pbx.ended.iter().any(|ended| ended == call)
    }

    /// During a switchover both nodes monitor the phone, and the new owner may receive its copy of an event later. Such
    /// a copy precedes the answer to SnapshotDevice.
    fn is_reported_by_former_owner(&self, event: &EventBody) -> bool {
        matches!(self.pbx.view, View::Syncing(Sync::Snapshot(_)))
            && self.pbx.inherited.iter().any(|call| event.call() == Some(call.as_str()))
            && !is_stateless(event)
            && !self.changes_calls(event)
    }

    /// Whether the client has just seen the end of this event's call. Only the snapshot can show whether the event is a
    /// late copy, or the call has returned.
    fn has_just_ended(&self, cx: Context<'_>, event: &EventBody) -> bool {
        let Some(call) = event.call() else { return false };
        !self.calls.contains(call)
            && self.calls_ended.iter().any(|(ended, at)| ended == call && cx.now.ms_from(*at) < LINK_LAG_MS)
    }

    pub(super) fn changes_calls(&self, event: &EventBody) -> bool {
        let mut after = self.calls.clone();
        after.apply(&self.line, event);
        after != self.calls
    }

    /// Whether an event follows from the client's view of its call. After a gap it may not: the client would be
    /// sent Retrieved for a call that was never held.
    fn follows(&self, event: &EventBody) -> bool {
        let Some(id) = event.call() else { return true };
        let Some(call) = self.calls.0.get(id) else {
            return matches!(
                event,
                EventBody::ServiceInitiated { .. }
                    | EventBody::Originated { .. }
                    | EventBody::Offered { .. }
                    | EventBody::Delivered { .. }
                    | EventBody::Established { .. }
                    | EventBody::Failed { .. }
                    | EventBody::Queued { .. }
            );
        };

        let is_local = |connection: &ConnectionId| connection.device == self.line;
        let is_answered = call.parties.values().any(|state| *state == LocalState::Connected);
        match event {
            EventBody::ServiceInitiated { .. } | EventBody::Originated { .. } => call.local == LocalState::Initiated,
            EventBody::Offered { connection, .. } | EventBody::Delivered { connection, .. } if is_local(connection) => {
                matches!(call.local, LocalState::Initiated | LocalState::Alerting)
            }
            // Its Originated was lost. The client may know this call only from the answer to MakeCall.
            EventBody::NetworkReached { .. } if call.local == LocalState::Initiated => false,
            EventBody::Offered { .. } | EventBody::Delivered { .. } | EventBody::NetworkReached { .. } => !is_answered,
            EventBody::Held { connection, .. } if is_local(connection) => call.local == LocalState::Connected,
            EventBody::Retrieved { connection, .. } if is_local(connection) => call.local == LocalState::Hold,
            _ => true,
        }
    }

    /// Whether an event must wait, because its call may belong to a MakeCall without an answer. The client gets
    /// the call's id with that answer. If the answer was lost, a snapshot resolves it.
    pub(super) fn is_early(&self, event: &EventBody) -> bool {
        if let EventBody::Delivered { connection, .. } | EventBody::Offered { connection, .. } = event
            && connection.device == self.line
        {
            return false;
        }
        let Some(call) = event.call() else { return false };
        !self.calls.contains(call) && self.is_placing_call()
    }

    /// The call that this service has begun, if events of it are waiting.
    pub(in crate::session) fn reported_call(&self, cx: Context<'_>, pending: &PendingCommand) -> Option<String> {
        for Early { event, .. } in &self.pbx.early {
            if self.is_early(event) && self.is_event_of(cx, pending, event) {
                return event.call().map(str::to_owned);
            }
        }
        None
    }

    /// Whether the event is about the call that this service has begun.
    fn is_event_of(&self, cx: Context<'_>, pending: &PendingCommand, event: &EventBody) -> bool {
        let is_make_call = matches!(pending.service, Service::MakeCall { .. });
        match event {
            EventBody::ServiceInitiated { cause, .. } => is_make_call && cause == "makeCall",
            EventBody::Originated { calling, called, .. }
            | EventBody::NetworkReached { calling, called, .. }
            | EventBody::Delivered { calling, called, .. }
            | EventBody::Established { calling, called, .. }
            | EventBody::Failed { calling, called, .. } => self.is_call_of(cx, pending, None, (calling, called)),
            _ => false,
        }
    }

    /// Reports the events that no longer have to wait for the answer to a MakeCall.
    pub(in crate::session) fn replay_early(&mut self, cx: Context<'_>, effects: &mut Vec<Effect>) {
        for early in std::mem::take(&mut self.pbx.early) {
            if self.is_early(&early.event) {
                self.pbx.early.push_back(early);
            } else if early.is_before_snapshot && self.pbx.view == View::Up && !self.follows(&early.event) {
                self.replay(cx, early.event, effects);
            } else {
                self.report_now(cx, early.event, effects);
            }
        }

        if !self.is_placing_call() && std::mem::take(&mut self.pbx.has_hidden) {
            self.on_missed(cx, effects);
        }
        if self.wants_monitor() {
            self.serve_waiting(cx, effects);
        }
        self.flush_events(cx, effects);
    }

    /// Translates an event for the client: its line for the monitored device, tel URIs for the others, and the
    /// client's call ids.
    fn translate(&mut self, cx: Context<'_>, mut event: EventBody) -> EventBody {
        let mut calls = Vec::new();
        event.for_each_connection_mut(|connection| {
            connection.call = self.client_call(&connection.call);
            calls.push(connection.call.clone());
        });
        let names = self.names(cx, &calls).event(&mut event);
        self.parties.note_names(names);
        event.name_connection_after_its_device();
        event
    }

    /// Whether the device is this session's phone.
    pub(super) fn is_own_device(&self, device: &str) -> bool {
        is_same_device(device, &self.appearance.device_in_partition())
    }
}

/// Whether the event is about a call, but gives its connection no new state.
fn is_stateless(event: &EventBody) -> bool {
    matches!(
        event,
        EventBody::Bridged { .. }
            | EventBody::CallInformation { .. }
            | EventBody::DigitsDialed { .. }
            | EventBody::DigitsGenerated { .. }
    )
}

// If another phone answers a call that rings here, the call ends for the client.
//
// Some phone systems keep a bridged appearance at this phone after a pickup or coverage. Its monitor then receives the
// other phone's Established, and no event of its own until the call ends. The client gets ConnectionCleared instead,
// and nothing more of that call unless it returns to this phone. A call that finds the phone busy is hidden likewise.

/// The calls that are hidden from the client, newest first.
#[derive(Clone, Debug, Default, PartialEq)]
pub(super) struct AnsweredElsewhere(VecDeque<(String, Reason)>);

#[derive(Clone, Copy, Debug, PartialEq)]
enum Reason {
    Answered,
    /// The call has no appearance here. So if a snapshot shows that it rings, it has returned.
    Busy,
}

impl AnsweredElsewhere {
    /// Whether another phone has answered this call.
    pub fn contains(&self, call: &str) -> bool {
        self.reason(call) == Some(Reason::Answered)
    }

    fn reason(&self, call: &str) -> Option<Reason> {
        self.0.iter().find(|(id, _)| id == call).map(|(_, reason)| *reason)
    }

    fn insert(&mut self, call: &str, reason: Reason) {
        self.0.retain(|(id, _)| id != call);
        self.0.truncate(CALLS_MAX - 1);
        self.0.push_front((call.to_owned(), reason));
    }

    /// Returns the event that the client gets for this translated one, if any.
    pub fn filter(&mut self, line: &str, calls: &Calls, event: EventBody) -> Option<EventBody> {
        let Some(connection) = event.connection() else { return Some(event) };
        let id = connection.call.clone();
        if is_turned_away(line, calls, &event) {
            self.insert(&id, Reason::Busy);
            return None;
        }
        if stops_ringing(line, calls, &event) {
            self.insert(&id, Reason::Answered);
            // A mailbox may have answered, so only the phone system's own cause may claim a pickup.
            let cause = event.cause().filter(|cause| is_answered_elsewhere(cause)).unwrap_or("normalClearing");
            return Some(EventBody::ConnectionCleared {
                connection: ConnectionId::new(id, line),
                releasing: DeviceRef::device(line),
                local: Some(LocalState::Null),
                cause: cause.to_owned(),
            });
        }

        let Some(reason) = self.reason(&id) else { return Some(event) };
        if calls.contains(&id) {
            return Some(event);
        }

        // The call is at another phone. It stays hidden, also under a new id, until it returns to this one.
        match &event {
            EventBody::Transferred { secondary, connections, .. }
            | EventBody::Conferenced { secondary, connections, .. } => {
                if secondary.as_ref().is_some_and(|old| calls.contains(&old.call)) {
                    return Some(event);
                }
                for new in connections.iter().filter_map(|item| item.new.as_ref()) {
                    self.insert(&new.call, reason);
                }
                None
            }
            EventBody::ServiceInitiated { .. }
            | EventBody::Originated { .. }
            | EventBody::Offered { .. }
            | EventBody::Delivered { .. }
            | EventBody::Established { .. }
                if connection.device == line =>
            {
                self.0.retain(|(other, _)| *other != id);
                Some(event)
            }
            _ => None,
        }
    }
}

/// Whether the event is another phone's answer to a call that rings here. A conference rings on when others answer.
fn stops_ringing(line: &str, calls: &Calls, event: &EventBody) -> bool {
    let EventBody::Established { connection, calling, local, cause, .. } = event else { return false };
    let Some(call) = calls.0.get(&connection.call) else { return false };
    if call.local != LocalState::Alerting || matches!(local, Some(LocalState::Connected | LocalState::Hold)) {
        return false;
    }

    let answering = connection.device.as_str();
    let callers = [calling.as_device(), call.calling.as_device()];
    // A phone also rings to prompt its user for an outgoing call.
    if answering == line
        || !is_address(answering)
        || callers.contains(&Some(answering))
        || callers.contains(&Some(line))
    {
        return false;
    }

    if matches!(cause.as_str(), "conference" | "singleStepConference") {
        return false;
    }

    // It is a conference too if the answering party talks already, or if several parties do.
    let mut talking = Vec::new();
    for (party, state) in &call.parties {
        if matches!(state, LocalState::Connected | LocalState::Hold) {
            talking.push(party.as_str());
        }
    }
    talking.len() <= 1 && !talking.contains(&answering)
}
