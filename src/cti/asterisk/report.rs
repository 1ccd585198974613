//! The events that lead from the calls last reported for a device to its present calls.
//!
//! This file adds the facts that only Asterisk provides: why a call ended, and who joined whom. All other
//! events come from [`reconcile`](lyncpin_core::session::reconcile), so the client always ends with the present
//! calls.

use std::collections::BTreeMap;
use std::sync::Arc;

use lyncpin_core::numbers::dial_plan::Origin;
use lyncpin_core::session::call::Calls;
use lyncpin_core::session::reconcile::reconcile;
use lyncpin_protocol::csta::{ConnectionId, ConnectionListItem, DeviceRef, EventBody, LocalState, RedirectionRef};
use lyncpin_protocol::id::Timestamp;

use super::channel::Channel;
use super::channels::{Channels, End};
use super::party::{marked, number};
use super::route::{ANSWERED_ELSEWHERE, CALL_REJECTED, USER_BUSY, is_refusal};
use super::view::{ANONYMOUS, Leg, Legs, is_up};

/// How a device's channel ended, by call id.
pub type Endings = BTreeMap<String, Ending>;

/// How a call has left a device. It decides which event reports that.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Ending {
    /// Cause (Q.850).
    pub cause: u16,
    /// The number to which the call was sent instead.
    pub sent_to: Option<Arc<str>>,
    /// When the phone stopped ringing.
    pub at: Option<Timestamp>,
}

/// Collects the events for one device.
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
                report.answered_by_other(id, old, leg);
                if joined.as_ref() != Some(id) {
                    report.joined_by_others(id, old, leg);
                }
            }
            None if leg.call.local == LocalState::Initiated => report.report(initiated(id, device, "makeCall")),
            None if leg.call.calling.as_device() == Some(device) => report.report(initiated(id, device, "newCall")),
            _ => {}
        }
    }

    let Report { reported, mut events, .. } = report;
    if let Some(id) = joined
        && let (Some(leg), Some(call)) = (after.get_mut(&id), reported.0.get(&id))
    {
        leg.call.calling = call.calling.clone();
        leg.call.called = call.called.clone();
    }

    let mut rest = reconcile(device, &reported, &calls(after));
    // A party leaves after its successor has come. A client may end a call that has no other party.
    rest.sort_by_key(
        |event| matches!(event, EventBody::ConnectionCleared { connection, .. } if connection.device != device),
    );
    events.extend(rest);
    for event in &mut events {
        name_refusal(event, channels, after);
        name_late_ringing(event, after);
        name_forwarding(event, channels, after);
    }
    events
}

pub fn initiated(call: &str, device: &str, cause: &str) -> EventBody {
    EventBody::ServiceInitiated {
        connection: ConnectionId::new(call, device),
        device: DeviceRef::device(device),
        local: Some(LocalState::Initiated),
        cause: cause.into(),
    }
}

fn calls(legs: &Legs) -> Calls {
    Calls(legs.iter().map(|(id, leg)| (id.clone(), leg.call.clone())).collect())
}

impl Report<'_> {
    fn report(&mut self, event: EventBody) {
        self.reported.apply(self.device, &event);
        self.events.push(event);
    }

    fn local_connection(&self, id: &str) -> ConnectionId {
        ConnectionId::new(id, self.device)
    }

    /// Reports that this device has joined two of its calls. It has left both (transfer), or is in one with
    /// the parties of both (conference). Returns the call that has become a conference.
    fn joined_by_device(&mut self, gone: &[(&String, &Leg)], after: &Legs) -> Option<String> {
        if let &[one, other] = gone
            && self.are_parties_connected(one.1, other.1)
        {
            let (held, active) = if one.1.call.local == LocalState::Hold { (one, other) } else { (other, one) };
            self.transferred(held, active);
            return None;
        }

        for (id, leg) in gone {
            let joined = after.iter().find(|(_, now)| is_conference_with_party_of(now, leg));
            let Some((into, now)) = joined else { continue };
            let parties = std::iter::once(self.device).chain(now.call.parties.keys().map(String::as_str));
            self.report(EventBody::Conferenced {
                primary: self.local_connection(id),
                secondary: Some(self.local_connection(into)),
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

    /// Whether the other parties of two calls are now in one call.
    fn are_parties_connected(&self, one: &Leg, other: &Leg) -> bool {
        let (Some(one), Some(other)) = (self.remote_channel(one), self.remote_channel(other)) else { return false };
        self.channels.are_connected(one, other)
    }

    /// The first channel of another party that still exists.
    fn remote_channel(&self, leg: &Leg) -> Option<&Channel> {
        leg.remote.iter().find_map(|remote| self.channels.get(remote))
    }

    /// Reports this device's attended transfer.
    fn transferred(&mut self, (held_id, held): (&String, &Leg), (active_id, active): (&String, &Leg)) {
        let parties = held.call.parties.keys().chain(active.call.parties.keys());
        self.report(EventBody::Transferred {
            primary: self.local_connection(held_id),
            secondary: Some(self.local_connection(active_id)),
            transferring: DeviceRef::device(self.device),
            transferred_to: first_party(active),
            connections: rows(active_id, parties.map(String::as_str)),
            local: Some(LocalState::Null),
            cause: "transfer".into(),
        });
    }

    /// Reports that the device has left this call, and why.
    fn ended(&mut self, id: &str, leg: &Leg, ending: Ending) {
        let connection = self.local_connection(id);
        let is_answered = is_up(leg.call.local);
        let sent_to = self.new_destination(leg, &ending).map(|to| marked(&to, Origin::Called));
        if is_answered && let Some(to) = &sent_to {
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

        // An outgoing call that was refused gets Failed before it is cleared.
        let is_prompt = leg.call.local == LocalState::Initiated;
        let is_refused = is_refusal(ending.cause) && (is_prompt || leg.call.calling.as_device() == Some(self.device));
        let was_answered = leg.call.parties.values().copied().any(is_up);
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

    /// The number to which an ended call was sent, or else the phone that has since begun to ring for its caller.
    fn new_destination(&self, leg: &Leg, ending: &Ending) -> Option<Arc<str>> {
        if let Some(to) = &ending.sent_to {
            return Some(to.clone());
        }
        if leg.call.local != LocalState::Alerting || ending.cause == ANSWERED_ELSEWHERE {
            return None;
        }
        let caller = self.remote_channel(leg)?;
        let ringing = self.channels.ringing_for(caller);
        let next = ringing.into_iter().find(|other| other.moved_at >= ending.at && !other.is_called_line())?;
        number(&next.number).map(Arc::from)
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

    /// Reports that another number has answered than the one that was dialled: a member of a group, or the target
    /// of a forwarding.
    fn answered_by_other(&mut self, id: &str, old: &Leg, new: &Leg) {
        let (Some((dialled, LocalState::Alerting)), Some((other, _))) = (only_party(old), only_party(new)) else {
            return;
        };
        if dialled != other {
            self.report(EventBody::Diverted {
                connection: ConnectionId::new(id, dialled),
                diverting: device_ref(dialled),
                new_destination: device_ref(other),
                calling: Some(old.call.calling.clone()),
                called: Some(old.call.called.clone()),
                last_redirection: RedirectionRef::NotRequired,
                local: Some(old.call.local),
                cause: "redirected".into(),
            });
        }
    }

    /// Reports that another party has replaced the other end (transfer), or has joined it (conference).
    fn joined_by_others(&mut self, id: &str, old: &Leg, new: &Leg) {
        let Some((party, LocalState::Connected | LocalState::Hold)) = only_party(old) else { return };
        let Some((first, state)) = new.call.parties.iter().find(|(other, _)| *other != party) else { return };
        if !is_up(old.call.local) || !is_up(new.call.local) {
            return;
        }
        // Without a channel and without ringing, the new party is only the application that was dialled.
        if new.remote.is_empty() && *state != LocalState::Alerting {
            return;
        }

        let connections = rows(id, std::iter::once(self.device).chain(new.call.parties.keys().map(String::as_str)));
        let primary = ConnectionId::new(id, party);
        if new.call.parties.contains_key(party) {
            self.report(EventBody::Conferenced {
                primary,
                secondary: None,
                conferencing: device_ref(party),
                added: device_ref(first),
                connections,
                local: Some(new.call.local),
                cause: "conference".into(),
            });
        } else {
            self.report(EventBody::Transferred {
                primary,
                secondary: None,
                transferring: device_ref(party),
                transferred_to: device_ref(first),
                connections,
                local: Some(new.call.local),
                cause: "transfer".into(),
            });
        }
    }
}

fn is_conference_with_party_of(leg: &Leg, former: &Leg) -> bool {
    leg.remote.len() > 1 && former.remote.iter().any(|remote| leg.remote.contains(remote))
}

pub fn only_party(leg: &Leg) -> Option<(&str, LocalState)> {
    if leg.call.parties.len() != 1 {
        return None;
    }
    let (party, state) = leg.call.parties.first_key_value()?;
    Some((party, *state))
}

fn first_party(leg: &Leg) -> DeviceRef {
    leg.call.parties.keys().next().map_or(DeviceRef::NotKnown, |party| device_ref(party))
}

fn device_ref(party: &str) -> DeviceRef {
    if party == ANONYMOUS { DeviceRef::NotKnown } else { DeviceRef::device(party) }
}

/// The connections of a call that has been joined.
pub fn rows<'a>(id: &str, parties: impl Iterator<Item = &'a str>) -> Vec<ConnectionListItem> {
    let row = |party: &str| ConnectionListItem {
        new: Some(ConnectionId::new(id, party)),
        old: None,
        endpoint: Some(device_ref(party)),
    };
    parties.map(row).collect()
}

/// Adds the cause of a refusal, which `reconcile` does not have.
fn name_refusal(event: &mut EventBody, channels: &Channels, after: &Legs) {
    let EventBody::Failed { connection, cause: reason, .. } = event else { return };
    let Some(leg) = after.get(&connection.call) else { return };
    let Some(device_channel) = channels.get(&leg.local) else { return };
    *reason = cause(refusal_for(channels, device_channel)).into();
}

/// Why the call of this channel has failed (Q.850).
pub fn refusal_for(channels: &Channels, device_channel: &Channel) -> u16 {
    for end in channels.far_ends(device_channel).ends {
        if let End::DialPlan(channel) = end
            && let Some(route) = &channel.route
            && let Some(refusal) = route.refusal
        {
            return refusal;
        }
    }
    USER_BUSY
}

/// Sets the cause when a phone rings in a call that was answered before.
fn name_late_ringing(event: &mut EventBody, after: &Legs) {
    if let EventBody::Delivered { connection, cause, .. } = event
        && after.get(&connection.call).is_some_and(|leg| leg.was_answered)
    {
        *cause = "transfer".into();
    }
}

/// Names the phone that has forwarded a call to this device.
fn name_forwarding(event: &mut EventBody, channels: &Channels, after: &Legs) {
    if let EventBody::Delivered { connection, last_redirection, .. } = event
        && let Some(leg) = after.get(&connection.call)
        && let Some(device_channel) = channels.get(&leg.local)
        && let Some(number) = channels.forwarded_by(device_channel)
    {
        *last_redirection = RedirectionRef::NumberDialed(number.to_owned());
    }
}

/// The CSTA EventCause for a Q.850 cause.
pub fn cause(code: u16) -> &'static str {
    match code {
        1 | 3 | 22 | 28 => "destNotObtainable",
        USER_BUSY => "busy",
        18 | 19 => "callNotAnswered",
        20 | 27 => "destOutOfOrder",
        CALL_REJECTED => "blocked",
        34 | 42 | 44 => "trunksBusy",
        38 | 41 => "networkOutOfOrder",
        ANSWERED_ELSEWHERE => "multipleAlerting",
        _ => "normalClearing",
    }
}
