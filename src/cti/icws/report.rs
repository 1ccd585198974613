//! The events that lead from the calls last reported for a phone to its present calls.
//!
//! This file adds the link's own state: which calls the user has joined or sent elsewhere. All other events
//! come from [`reconcile`](lyncpin_core::session::reconcile), so the client always ends with the present calls.

use std::collections::BTreeMap;

use lyncpin_core::numbers::device::is_same_number;
use lyncpin_core::session::call::Calls;
use lyncpin_core::session::reconcile::reconcile;
use lyncpin_protocol::csta::{ConnectionId, ConnectionListItem, DeviceRef, EventBody, LocalState, RedirectionRef};

use super::queue::{Leg, Legs};

/// Why a call leaves the phone, by call id. It is known before the contact centre removes the call.
pub type Endings = BTreeMap<String, Ending>;

/// How a call has left a phone. It decides which event reports that.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Ending {
    /// Its party is joined with that of the other call.
    Joined { active: String },
    /// It was sent to this number.
    SentTo(String),
    /// It was disconnected while it rang, so it does not continue in another queue.
    Abandoned,
}

/// Collects the events for one phone.
struct Report<'a> {
    device: &'a str,
    /// The client's view of the calls after the events so far.
    reported: Calls,
    events: Vec<EventBody>,
}

/// The events that lead from `before` to `after`. Caller and called device of a known call stay as reported.
pub fn events(device: &str, before: &Legs, after: &mut Legs, endings: &mut Endings) -> Vec<EventBody> {
    let mut report = Report { device, reported: calls(before), events: Vec::new() };
    let gone: Vec<(&String, &Leg)> = before.iter().filter(|(id, _)| !after.contains_key(*id)).collect();
    for (id, leg) in gone {
        let continues = |now: &Leg| now.interactions().any(|one| one == id) || now.has_taken_party_of(leg, before);
        match (endings.remove(id), after.iter().find(|(_, now)| continues(now))) {
            (Some(ending), _) => report.left(id, leg, before, &ending),
            (None, Some((into, now))) => report.conferenced(id, leg, into, now),
            (None, None) => {}
        }
    }
    for (id, leg) in &*after {
        match before.get(id) {
            Some(old) if report.reported.contains(id) => report.joined_by_others(id, old, leg),
            None if leg.call.local == LocalState::Initiated => report.initiated(id, "makeCall"),
            None if leg.call.calling.as_device() == Some(device) => report.initiated(id, "newCall"),
            _ => {}
        }
    }
    let Report { reported, mut events, .. } = report;
    for (id, previous) in &reported.0 {
        let Some(leg) = after.get_mut(id) else { continue };
        for (previous, now) in [(&previous.calling, &mut leg.call.calling), (&previous.called, &mut leg.call.called)] {
            if *previous != DeviceRef::NotKnown {
                now.clone_from(previous);
            }
        }
    }
    events.extend(reconcile(device, &reported, &calls(after)));
    events
}

pub fn calls(legs: &Legs) -> Calls {
    Calls(legs.iter().map(|(id, leg)| (id.clone(), leg.call.clone())).collect())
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

pub fn parties(leg: &Leg) -> impl Iterator<Item = &str> {
    leg.call.parties.keys().map(String::as_str)
}

fn first_party(leg: &Leg) -> DeviceRef {
    parties(leg).next().map_or(DeviceRef::NotKnown, DeviceRef::device)
}

impl Report<'_> {
    fn report(&mut self, event: EventBody) {
        self.reported.apply(self.device, &event);
        self.events.push(event);
    }

    fn local_connection(&self, id: &str) -> ConnectionId {
        ConnectionId::new(id, self.device)
    }

    fn initiated(&mut self, id: &str, cause: &str) {
        self.report(EventBody::ServiceInitiated {
            connection: self.local_connection(id),
            device: DeviceRef::device(self.device),
            local: Some(LocalState::Initiated),
            cause: cause.into(),
        });
    }

    /// The call has left the phone for a known reason.
    fn left(&mut self, id: &str, leg: &Leg, before: &Legs, ending: &Ending) {
        let transferring = DeviceRef::device(self.device);
        let event = match ending {
            Ending::Abandoned => EventBody::ConnectionCleared {
                connection: self.local_connection(id),
                releasing: DeviceRef::device(self.device),
                local: Some(LocalState::Null),
                cause: "callCancelled".into(),
            },
            Ending::Joined { active } => {
                let Some(other) = before.get(active) else { return };
                if !self.reported.contains(active) {
                    return;
                }
                EventBody::Transferred {
                    primary: self.local_connection(id),
                    secondary: Some(self.local_connection(active)),
                    transferring,
                    transferred_to: first_party(other),
                    connections: rows(active, parties(leg).chain(parties(other))),
                    local: Some(LocalState::Null),
                    cause: "transfer".into(),
                }
            }
            Ending::SentTo(to) if leg.call.local == LocalState::Alerting => EventBody::Diverted {
                connection: self.local_connection(id),
                diverting: transferring,
                new_destination: DeviceRef::device(to.as_str()),
                calling: Some(leg.call.calling.clone()),
                called: Some(leg.call.called.clone()),
                last_redirection: RedirectionRef::NotRequired,
                local: Some(LocalState::Null),
                cause: "redirected".into(),
            },
            Ending::SentTo(to) => EventBody::Transferred {
                primary: self.local_connection(id),
                secondary: None,
                transferring,
                transferred_to: DeviceRef::device(to.as_str()),
                connections: rows(id, parties(leg).chain([to.as_str()])),
                local: Some(LocalState::Null),
                cause: "singleStepTransfer".into(),
            },
        };
        self.report(event);
    }

    /// Two calls of the phone have become one.
    fn conferenced(&mut self, id: &str, leg: &Leg, into: &str, now: &Leg) {
        self.report(EventBody::Conferenced {
            primary: self.local_connection(id),
            secondary: Some(self.local_connection(into)),
            conferencing: DeviceRef::device(self.device),
            added: first_party(leg),
            connections: rows(into, std::iter::once(self.device).chain(parties(now))),
            local: Some(now.call.local),
            cause: "conference".into(),
        });
    }

    /// Another party has replaced the other end: that one has transferred the call, which may still ring here.
    fn joined_by_others(&mut self, id: &str, old: &Leg, new: &Leg) {
        let mut ends = (parties(old), parties(new));
        let (Some(was), None, Some(is), None) = (ends.0.next(), ends.0.next(), ends.1.next(), ends.1.next()) else {
            return;
        };
        let is_dialling = old.call.local == LocalState::Initiated
            || new.call.local == LocalState::Initiated
            || old.call.parties.get(was) == Some(&LocalState::Alerting);
        if new.conference.is_some() || was == is || is_dialling {
            return;
        }
        let was_ringing = old.call.local == LocalState::Alerting;
        // While a call rings, the contact centre may still add a prefix to the caller's number.
        if was_ringing && is_same_number(&format!("tel:{was}"), &format!("tel:{is}")) {
            return;
        }
        self.report(EventBody::Transferred {
            primary: ConnectionId::new(id, was),
            secondary: None,
            transferring: DeviceRef::device(was),
            transferred_to: DeviceRef::device(if was_ringing { self.device } else { is }),
            connections: rows(id, [self.device, is].into_iter()),
            // An answer in the same message follows as an event of its own.
            local: Some(if was_ringing { LocalState::Alerting } else { new.call.local }),
            cause: "transfer".into(),
        });
    }
}
