//! The events that lead from the calls last reported for a device to its present calls.
//!
//! This file adds the facts that only Asterisk provides: why a call ended, and who joined whom. All other
//! events come from [`reconcile`](crate::machine::reconcile), so the client always ends with the present
//! calls.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::channel::{Channel, Stage};
use super::channels::{Channels, is_refusal};
use super::view::{Leg, Legs};
use crate::csta::{ConnectionId, ConnectionListItem, DeviceRef, EventBody, LocalState, RedirectionRef};
use crate::machine::call::Calls;
use crate::machine::reconcile::reconcile;

/// How a device's channel ended, by call id.
pub type Endings = BTreeMap<String, Ending>;

#[derive(Clone, Debug, Default, PartialEq)]
pub struct Ending {
    /// Cause (Q.850).
    pub cause: u16,
    /// The number to which the call was sent instead.
    pub sent_to: Option<Arc<str>>,
}

struct Report<'a> {
    device: &'a str,
    channels: &'a Channels,
    /// The client's view of the calls after the events so far.
    reported: Calls,
    events: Vec<EventBody>,
}

/// The events that lead from `before` to `after`. If the device has joined two calls, the conference in
/// `after` gets the caller and called device that follow from the events.
pub fn events(device: &str, channels: &Channels, before: &Legs, after: &mut Legs, endings: &Endings) -> Vec<EventBody> {
    let reported = calls(before);
    let mut report = Report { device, channels, reported, events: Vec::new() };
    let gone: Vec<(&String, &Leg)> = before.iter().filter(|(id, _)| !after.contains_key(*id)).collect();
    let joined = report.joined_by_device(&gone, after);
    for (id, leg) in &gone {
        if report.reported.contains(id) {
            report.ended(id, leg, endings.get(*id).cloned().unwrap_or_default());
        }
    }
    for (id, leg) in &*after {
        match before.get(id) {
            Some(old) if report.reported.contains(id) => {
                report.retrieved_by_others(id, old, leg);
                if joined.as_ref() != Some(id) {
                    report.joined_by_others(id, old, leg);
                }
            }
            None if leg.call.local == LocalState::Initiated => report.initiated(id, "makeCall"),
            None if leg.call.calling.as_device() == Some(device) => report.initiated(id, "newCall"),
            _ => {}
        }
    }
    let Report { reported, mut events, .. } = report;
    if let Some(id) = joined
        && let (Some(leg), Some(call)) = (after.get_mut(&id), reported.0.get(&id))
    {
        (leg.call.calling, leg.call.called) = (call.calling.clone(), call.called.clone());
    }
    events.extend(reconcile(device, &reported, &calls(after)));
    for event in &mut events {
        name_refusal(event, channels, after);
        name_late_ringing(event, before);
    }
    events
}

pub fn calls(legs: &Legs) -> Calls {
    Calls(legs.iter().map(|(id, leg)| (id.clone(), leg.call.clone())).collect())
}

impl Report<'_> {
    fn report(&mut self, event: EventBody) {
        self.reported.apply(self.device, &event);
        self.events.push(event);
    }

    fn own(&self, id: &str) -> ConnectionId {
        ConnectionId::new(id, self.device)
    }

    fn initiated(&mut self, id: &str, cause: &str) {
        self.report(EventBody::ServiceInitiated {
            connection: self.own(id),
            device: DeviceRef::device(self.device),
            local: Some(LocalState::Initiated),
            cause: cause.into(),
        });
    }

    /// Reports that this device has joined two of its calls. It has left both (transfer), or is in one with
    /// the parties of both (conference). Returns the call that has become a conference.
    fn joined_by_device(&mut self, gone: &[(&String, &Leg)], after: &Legs) -> Option<String> {
        let linked_id = |leg: &Leg| leg.far.iter().find_map(|far| self.channels.get(far)).map(|far| far.linked.clone());
        if let [(first, one), (second, other)] = gone {
            let is_joined = linked_id(one).is_some_and(|linked| Some(linked) == linked_id(other));
            if is_joined {
                let one_held = one.call.local == LocalState::Hold;
                let ((held, old), (active, new)) =
                    if one_held { ((first, one), (second, other)) } else { ((second, other), (first, one)) };
                let parties = old.call.parties.keys().chain(new.call.parties.keys());
                let connections = rows(active, parties.map(String::as_str));
                let transferred_to = first_party(new);
                self.report(EventBody::Transferred {
                    primary: self.own(held),
                    secondary: Some(self.own(active)),
                    transferring: DeviceRef::device(self.device),
                    transferred_to,
                    connections,
                    local: Some(LocalState::Null),
                    cause: "transfer".into(),
                });
                return None;
            }
        }
        for (id, leg) in gone {
            let joined =
                after.iter().find(|(_, now)| now.far.len() > 1 && leg.far.iter().any(|far| now.far.contains(far)));
            let Some((into, now)) = joined else { continue };
            let parties = std::iter::once(self.device).chain(now.call.parties.keys().map(String::as_str));
            self.report(EventBody::Conferenced {
                primary: self.own(id),
                secondary: Some(self.own(into)),
                conferencing: DeviceRef::device(self.device),
                added: first_party(leg),
                connections: rows(into, parties),
                local: Some(now.call.local),
                cause: "conference".into(),
            });
            return Some(into.clone());
        }
        None
    }

    /// Reports that the device has left this call, and why.
    fn ended(&mut self, id: &str, leg: &Leg, ending: Ending) {
        let connection = self.own(id);
        let is_answered = matches!(leg.call.local, LocalState::Connected | LocalState::Hold);
        let far = leg.far.iter().find_map(|far| self.channels.get(far));
        let rings_elsewhere = || {
            let far = far.filter(|_| !is_answered && ending.cause != ANSWERED_ELSEWHERE)?;
            let others =
                self.channels.linked(&far.linked).filter(|other| other.stage == Stage::Ringing && other.id != far.id);
            others.map(|other| Arc::from(other.shown())).next()
        };
        let sent_to = ending.sent_to.clone().or_else(rings_elsewhere);
        if let (Some(to), true) = (&sent_to, is_answered) {
            return self.report(EventBody::Transferred {
                primary: connection,
                secondary: None,
                transferring: DeviceRef::device(self.device),
                transferred_to: DeviceRef::device(&**to),
                connections: rows(id, leg.call.parties.keys().map(String::as_str).chain([&**to])),
                local: Some(LocalState::Null),
                cause: "singleStepTransfer".into(),
            });
        }
        if let Some(to) = sent_to {
            return self.report(EventBody::Diverted {
                connection,
                diverting: DeviceRef::device(self.device),
                new_destination: DeviceRef::device(&*to),
                calling: Some(leg.call.calling.clone()),
                called: Some(leg.call.called.clone()),
                last_redirection: RedirectionRef::NotRequired,
                local: Some(LocalState::Null),
                cause: "redirected".into(),
            });
        }
        let is_prompt = leg.call.local == LocalState::Initiated;
        let is_refused = is_refusal(ending.cause) && (is_prompt || leg.call.calling.as_device() == Some(self.device));
        let was_answered =
            leg.call.parties.values().any(|state| matches!(state, LocalState::Connected | LocalState::Hold));
        let is_reported = leg.call.parties.values().any(|state| *state == LocalState::Fail);
        if is_refused && !was_answered && !is_reported {
            let failing = if is_prompt { self.device } else { leg.call.called.as_device().unwrap_or_default() };
            self.report(EventBody::Failed {
                connection: ConnectionId::new(id, failing),
                failing: DeviceRef::device(failing),
                calling: leg.call.calling.clone(),
                called: leg.call.called.clone(),
                last_redirection: RedirectionRef::NotRequired,
                local: Some(if is_prompt { LocalState::Fail } else { leg.call.local }),
                cause: cause(ending.cause).into(),
            });
        }
        self.report(EventBody::ConnectionCleared {
            connection,
            releasing: DeviceRef::device(self.device),
            local: Some(LocalState::Null),
            cause: cause(ending.cause).into(),
        });
    }

    /// Reports the parties that have resumed the call.
    fn retrieved_by_others(&mut self, id: &str, old: &Leg, new: &Leg) {
        for (party, state) in &old.call.parties {
            if *state == LocalState::Hold && new.call.parties.get(party) == Some(&LocalState::Connected) {
                self.report(EventBody::Retrieved {
                    connection: ConnectionId::new(id, party.as_str()),
                    retrieving: DeviceRef::device(party.as_str()),
                    local: Some(old.call.local),
                    cause: "normal".into(),
                });
            }
        }
    }

    /// Reports that another party has replaced the other end (transfer), or has joined it (conference).
    fn joined_by_others(&mut self, id: &str, old: &Leg, new: &Leg) {
        let is_up = |leg: &Leg| matches!(leg.call.local, LocalState::Connected | LocalState::Hold);
        let (1, true, true) = (old.far.len(), is_up(old), is_up(new)) else { return };
        let Some((party, LocalState::Connected | LocalState::Hold)) = old.call.parties.iter().next() else { return };
        let added: Vec<&String> = new.call.parties.keys().filter(|other| *other != party).collect();
        let (Some(first), false) = (added.first(), new.far.is_empty()) else { return };
        let own = self.device;
        let connections = rows(id, std::iter::once(own).chain(new.call.parties.keys().map(String::as_str)));
        let primary = ConnectionId::new(id, party.as_str());
        let (by, local) = (DeviceRef::device(party.as_str()), Some(new.call.local));
        let added = DeviceRef::device(first.as_str());
        self.report(if new.call.parties.contains_key(party) {
            let (secondary, cause) = (None, "conference".into());
            EventBody::Conferenced { primary, secondary, conferencing: by, added, connections, local, cause }
        } else {
            let (secondary, cause) = (None, "transfer".into());
            EventBody::Transferred {
                primary,
                secondary,
                transferring: by,
                transferred_to: added,
                connections,
                local,
                cause,
            }
        });
    }
}

fn first_party(leg: &Leg) -> DeviceRef {
    leg.call.parties.keys().next().map_or(DeviceRef::NotKnown, DeviceRef::device)
}

/// The connections of a call that has been joined.
pub fn rows<'a>(id: &str, parties: impl Iterator<Item = &'a str>) -> Vec<ConnectionListItem> {
    let row = |party: &str| ConnectionListItem {
        new: Some(ConnectionId::new(id, party)),
        old: None,
        endpoint: Some(DeviceRef::device(party)),
    };
    parties.map(row).collect()
}

/// Adds the cause of a refusal, which `reconcile` does not have.
fn name_refusal(event: &mut EventBody, channels: &Channels, after: &Legs) {
    let EventBody::Failed { connection, cause: why, .. } = event else { return };
    let own = after.get(&connection.call).and_then(|leg| channels.get(&leg.own));
    match own {
        Some(Channel { refused: Some((code, _)), .. }) => *why = cause(*code).into(),
        Some(Channel { stage: Stage::Busy, .. }) => *why = cause(USER_BUSY).into(),
        _ => {}
    }
}

/// Sets the cause when a phone rings in a call that was answered before.
fn name_late_ringing(event: &mut EventBody, before: &Legs) {
    let EventBody::Delivered { connection, cause, .. } = event else { return };
    if let Some(leg) = before.get(&connection.call).filter(|leg| leg.was_answered) {
        // A caller without another party was in a queue or a menu.
        let was_waiting = leg.far.is_empty() && !leg.call.parties.is_empty();
        *cause = if was_waiting { "distributed" } else { "transfer" }.into();
    }
}

const USER_BUSY: u16 = 17;
const ANSWERED_ELSEWHERE: u16 = 26;

/// The CSTA EventCause for a Q.850 cause.
fn cause(code: u16) -> &'static str {
    match code {
        1 | 3 | 22 | 28 => "destNotObtainable",
        USER_BUSY => "busy",
        18 | 19 => "callNotAnswered",
        20 | 27 => "destOutOfOrder",
        21 => "blocked",
        34 | 42 | 44 => "trunksBusy",
        38 | 41 => "networkOutOfOrder",
        ANSWERED_ELSEWHERE => "multipleAlerting",
        _ => "normalClearing",
    }
}
