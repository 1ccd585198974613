//! Varies the model's events where phone systems differ, or where no document gives their order.
//!
//! * The events of one monitor keep their order. The order between monitors and the pauses are random.
//! * A ringing member of a group may or may not get the events of the other members.
//! * A member that stops ringing may get only ConnectionCleared with `normalClearing`.
//!
//! Avaya's rules are from the CallVisor ASAI Technical Reference (555-230-220): "Call Redirected Event Report",
//! "Temporary Bridged Appearances" and "Terminating Extension Group". After a pickup, coverage or another member's
//! answer, a multifunction phone keeps a bridged appearance. It gets the events of the others, and none of its own until
//! the call ends. An analog phone gets Diverted instead. A phone that forwards all calls gets nothing.
//!
//! Two things are assumed: an appearance ends with its call's id, and snapshots do not list it.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use lyncpin_protocol::csta::{ConnectionId, DeviceRef, EventBody, LocalState, RedirectionRef};

use super::actions::{HUNTED_ON, OTHER_MEMBER_ANSWERED};
use super::model::Model;
use crate::random::Rng;

const PAUSE_MS_MAX: u64 = 10;
/// The share of Avaya's phones that can keep a bridged appearance.
const MULTIFUNCTION_PERCENT: u64 = 75;

/// Events, each for the monitors of one device.
type Events = Vec<(Arc<str>, EventBody)>;

/// The random choices of one phone system, and its bridged appearances.
pub(super) struct Reporting {
    random: Rng,
    is_avaya: bool,
    /// The call and the phone of each bridged appearance.
    appearances: BTreeSet<(String, Arc<str>)>,
}

impl Reporting {
    pub fn new(seed: u64, is_avaya: bool) -> Self {
        Self { random: Rng::new(seed), is_avaya, appearances: BTreeSet::new() }
    }

    /// The time between two events.
    pub fn pause(&mut self) -> Duration {
        Duration::from_millis(self.random.between(0, PAUSE_MS_MAX))
    }

    /// Rewrites the events of one step. `model` is the state after that step.
    pub fn vary(&mut self, model: &Model, events: Events) -> Events {
        let shows_other_members = self.is_avaya || self.random.percent(50);
        let mut reported = Events::new();
        for (device, event) in events {
            if !shows_other_members && is_of_other_member(&device, &event) {
                continue;
            }
            let Some(event) = self.rewrite(&device, event) else { continue };
            self.copy_to_appearances(&event, &mut reported);
            reported.push((device, event));
        }
        for (call, device) in std::mem::take(&mut self.appearances) {
            match call.parse().ok().and_then(|id| model.call_with(id)) {
                None => reported.push((device.clone(), cleared(ConnectionId::new(call, &*device)))),
                Some(lasting) if lasting.find(&device).is_some() => {}
                Some(_) => {
                    self.appearances.insert((call, device));
                }
            }
        }
        self.interleave(reported)
    }

    /// Chooses how the end of a ringing is reported. `None`: it is not reported.
    fn rewrite(&mut self, device: &Arc<str>, event: EventBody) -> Option<EventBody> {
        let (EventBody::Diverted { connection, cause, .. } | EventBody::ConnectionCleared { connection, cause, .. }) =
            &event
        else {
            return Some(event);
        };
        let (connection, cause) = (connection.clone(), cause.clone());
        if connection.device != **device {
            return Some(event);
        }
        let may_bridge = ["callPickup", "callForwardNoAnswer", OTHER_MEMBER_ANSWERED].contains(&cause.as_str());
        if self.is_avaya && may_bridge && self.random.percent(MULTIFUNCTION_PERCENT) {
            self.appearances.insert((connection.call, device.clone()));
            return None;
        }
        match cause.as_str() {
            "callForwardImmediate" if self.is_avaya => None,
            OTHER_MEMBER_ANSWERED | HUNTED_ON if self.is_avaya => Some(redirected(connection)),
            OTHER_MEMBER_ANSWERED => Some(cleared(connection)),
            HUNTED_ON if self.random.percent(50) => Some(cleared(connection)),
            _ => Some(event),
        }
    }

    fn copy_to_appearances(&self, event: &EventBody, reported: &mut Events) {
        let mut copy = event.clone();
        let (EventBody::Delivered { connection, local, .. }
        | EventBody::Established { connection, local, .. }
        | EventBody::ConnectionCleared { connection, local, .. }) = &mut copy
        else {
            return;
        };
        // CSTA has no state for a bridged appearance, so the last reported one stays.
        *local = Some(LocalState::Alerting);
        let subject = connection.clone();
        for (call, device) in &self.appearances {
            let entry = (device.clone(), copy.clone());
            if *call == subject.call && subject.device != **device && !reported.contains(&entry) {
                reported.push(entry);
            }
        }
    }

    /// Draws a monitor, and takes its oldest event, until none is left.
    fn interleave(&mut self, mut events: Events) -> Events {
        let mut ordered = Events::new();
        while let Some((drawn, _)) = self.random.pick(&events) {
            let oldest = events.iter().position(|(device, _)| device == drawn).expect("it was drawn from this list");
            ordered.push(events.remove(oldest));
        }
        ordered
    }
}

/// Whether the device rings, and the event reports that another party rings or has answered.
fn is_of_other_member(device: &str, event: &EventBody) -> bool {
    match event {
        EventBody::Delivered { connection, local, .. } | EventBody::Established { connection, local, .. } => {
            connection.device != device && *local == Some(LocalState::Alerting)
        }
        _ => false,
    }
}

fn cleared(connection: ConnectionId) -> EventBody {
    let releasing = DeviceRef::device(connection.device.as_str());
    let cause = "normalClearing".to_owned();
    EventBody::ConnectionCleared { connection, releasing, local: Some(LocalState::Null), cause }
}

/// Avaya's Call Redirected report has only the call's id.
fn redirected(connection: ConnectionId) -> EventBody {
    EventBody::Diverted {
        diverting: DeviceRef::device(connection.device.as_str()),
        connection,
        new_destination: DeviceRef::NotKnown,
        calling: None,
        called: None,
        last_redirection: RedirectionRef::NotRequired,
        local: Some(LocalState::Null),
        cause: "redirected".to_owned(),
    }
}
