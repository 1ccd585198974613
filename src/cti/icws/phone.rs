//! One monitored phone: its user's session, its calls, and the last report to its monitors.

use std::collections::{BTreeMap, BTreeSet};

use lyncpin_core::link::InvokeId;
use lyncpin_protocol::csta::{
    CallInSnapshot, ConnectionId, DeviceRef, Event, EventBody, FORWARDING_TYPES, Failure, LocalState, Outcome,
    PartyInSnapshot, Service,
};
use lyncpin_protocol::id::Timestamp;
use serde_json::{Value, json};

use super::queue::{Leg, Legs, Queue, is_disconnected};
use super::refusal::Refusal;
use super::report::{Ending, Endings, events};
use super::status::{Statuses, UserStatus};
use super::wire::segment;
use super::{Output, Received};

/// How far the user's log-in is.
///
/// ```text
/// Out ─▶ LoggingIn ─▶ CheckingStations ─▶ TakingStation ─▶ TakingLicence ─▶ Subscribing ─▶ In ──lost──▶ LoggingIn
///  ▲         │               │                  │                │            │    ▲       ││
///  │         │               │                  │                │            │ Unwatched ◀┘│ logged off
///  └─────────┴───────────────┴─────refused──────┴────────────────┴────────────┴─────────────┘
/// ```
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Stage {
    /// Not yet logged in, or refused.
    Out,
    LoggingIn,
    /// Reads at which stations the user is logged on.
    CheckingStations,
    TakingStation,
    TakingLicence,
    /// Waits for the answer to the subscription (`false`), and for the first list of calls.
    Subscribing {
        is_granted: bool,
    },
    In,
    /// The user is logged on, but the contact centre does not report their calls.
    Unwatched,
}

impl Stage {
    /// Whether the user's session has its station and its licence.
    pub fn is_logged_on(self) -> bool {
        matches!(self, Self::Subscribing { .. } | Self::In | Self::Unwatched)
    }
}

/// A call that was made as the consultation of another one.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Consultation {
    /// The id by which it is concluded.
    pub id: String,
    /// The interaction of the other call.
    pub original: String,
}

/// A device as the driver controls it: through the ICWS session of its user.
#[derive(Debug)]
pub struct Phone {
    pub stage: Stage,
    /// The user's name at the contact centre.
    pub user: String,
    pub station: Station,
    /// Why the phone last failed to come into service.
    pub last_error: String,
    /// The contact centre's own text about the station, until the licence shows the reason.
    pub station_refused: Option<Refusal>,
    /// Monitors that wait for the log-in.
    pub waiting: Vec<InvokeId>,
    /// Other services that wait for it, for example after a switchover.
    pub services: Vec<(InvokeId, Service)>,
    pub xrefs: Vec<String>,
    pub queue: Queue,
    /// When its calls were last checked for a snapshot, or when it began.
    pub checked_at: Timestamp,
    /// A service has timed out, and no snapshot has shown since that the server answers.
    pub has_unanswered_request: bool,
    pub status: UserStatus,
    /// The next action without a message: log in again, keep the session alive, or log out.
    pub due: Timestamp,
    /// The phone is no longer monitored.
    pub leaves_at: Option<Timestamp>,
    reported: Legs,
    pub endings: Endings,
    /// By interaction.
    consultations: BTreeMap<String, Consultation>,
    /// The call of each interaction. A conference keeps its name when a party leaves.
    names: BTreeMap<String, String>,
    /// Calls that the user has left, until the contact centre removes them.
    left: BTreeSet<String>,
    is_out_of_service: bool,
}

impl Phone {
    pub fn new(due: Timestamp) -> Self {
        Self {
            stage: Stage::Out,
            user: String::new(),
            station: Station::default(),
            last_error: String::new(),
            station_refused: None,
            waiting: Vec::new(),
            services: Vec::new(),
            xrefs: Vec::new(),
            queue: Queue::default(),
            status: UserStatus::default(),
            due,
            checked_at: due,
            has_unanswered_request: false,
            leaves_at: None,
            reported: Legs::new(),
            endings: Endings::new(),
            consultations: BTreeMap::new(),
            names: BTreeMap::new(),
            left: BTreeSet::new(),
            is_out_of_service: false,
        }
    }

    pub fn status_path(&self) -> String {
        format!("/status/user-statuses/{}", segment(&self.user))
    }

    /// Whether to log this error. The gateway's own attempts log the same one only once.
    pub fn is_news(&mut self, error: &str) -> bool {
        std::mem::replace(&mut self.last_error, error.to_owned()) != error || !self.waiting.is_empty()
    }

    /// Refuses all services that wait, and reports that the phone is out of service.
    pub fn leave_service(&mut self, device: &str, stage: Stage, failure: &Failure, outputs: &mut Vec<Output>) {
        self.stage = stage;
        for invoke_id in self.waiting.drain(..).chain(self.services.drain(..).map(|(invoke_id, _)| invoke_id)) {
            outputs.push(Output::Received(Received::Answer { invoke_id, outcome: Outcome::Failed(failure.clone()) }));
        }
        self.is_in_service(device, false, outputs);
    }

    pub fn report(&self, body: &EventBody, outputs: &mut Vec<Output>) {
        let of = |xref: &String| Output::Received(Received::Event(Event { xref: xref.clone(), body: body.clone() }));
        outputs.extend(self.xrefs.iter().map(of));
    }

    /// Applies a message about the user's status, and reports the changes.
    pub fn status_changed(&mut self, device: &str, message: &Value, statuses: &Statuses, outputs: &mut Vec<Output>) {
        let after = self.status.after(message);
        let before = std::mem::replace(&mut self.status, after);
        let device = DeviceRef::device(device);
        let on = statuses.is_do_not_disturb(&self.status);
        if on != statuses.is_do_not_disturb(&before) {
            self.report(&EventBody::DoNotDisturb { device: device.clone(), on }, outputs);
        }
        let to = statuses.forwarded_to(&self.status);
        if to != statuses.forwarded_to(&before) {
            let (forwarding_type, to) = (FORWARDING_TYPES[0].to_owned(), to.map(str::to_owned));
            self.report(&EventBody::Forwarding { device, forwarding_type, on: to.is_some(), to }, outputs);
        }
    }

    /// Applies a message about the user's queue, and reports the changes.
    pub fn queue_changed(&mut self, device: &str, message: &Value, outputs: &mut Vec<Output>) {
        self.queue.apply(message);
        let mut legs = self.named(self.queue.legs(device));
        for (held, ending) in &self.endings {
            if let Ending::Joined { active } = ending
                && !(legs.contains_key(held) && legs.contains_key(active))
            {
                self.left.extend([held.clone(), active.clone()]);
            }
        }
        self.left.retain(|id| legs.contains_key(id));
        legs.retain(|id, _| !self.left.contains(id));
        if legs == self.reported {
            return;
        }
        for (id, leg) in &self.reported {
            if leg.call.local == LocalState::Alerting && !legs.contains_key(id) && is_disconnected(message, id) {
                self.endings.entry(id.clone()).or_insert(Ending::Abandoned);
            }
        }
        for event in events(device, &self.reported, &mut legs, &mut self.endings) {
            self.report(&event, outputs);
        }
        self.reported = legs;
    }

    /// Gives each call the name under which it was reported.
    fn named(&mut self, legs: Legs) -> Legs {
        let present = BTreeSet::from_iter(legs.values().flat_map(Leg::interactions));
        let mut ended = Vec::from_iter(&self.reported);
        ended.retain(|(_, former)| former.interactions().all(|one| !present.contains(one)));

        let mut named = Legs::new();
        for (id, leg) in legs {
            let taken = ended.iter().filter(|(_, former)| leg.has_taken_party_of(former, &self.reported));
            let existing = leg.interactions().filter_map(|one| self.names.get(one)).chain(taken.map(|(name, _)| *name));
            let existing = existing.filter(|name| !named.contains_key(*name)).min_by_key(|name| (name.len(), *name));
            named.insert(existing.cloned().unwrap_or(id), leg);
        }
        let of = |(name, leg): (&String, &Leg)| {
            leg.interactions().map(|one| (one.clone(), name.clone())).collect::<Vec<_>>()
        };
        self.names = named.iter().flat_map(of).collect();
        named
    }

    pub fn is_in_service(&mut self, device: &str, is_in_service: bool, outputs: &mut Vec<Output>) {
        if std::mem::replace(&mut self.is_out_of_service, !is_in_service) != is_in_service {
            return;
        }
        let device = DeviceRef::device(device);
        let event = if is_in_service {
            EventBody::BackInService { device, cause: None }
        } else {
            EventBody::OutOfService { device, cause: None }
        };
        self.report(&event, outputs);
    }

    pub fn leg(&self, call: &str) -> Result<&Leg, Failure> {
        self.reported.get(call).ok_or_else(Failure::invalid_connection_id)
    }

    pub fn legs(&self) -> &Legs {
        &self.reported
    }

    pub fn consults(&mut self, interaction: &str, consultation: Consultation) {
        let legs = &self.reported;
        self.consultations.retain(|existing, _| legs.contains_key(existing));
        self.consultations.insert(interaction.to_owned(), consultation);
    }

    /// The consultation that this call is. After a takeover, its attributes alone show it.
    pub fn consultation(&self, leg: &Leg) -> Option<Consultation> {
        let interaction = leg.members.first()?;
        let by_attributes = || Some(Consultation { id: interaction.clone(), original: leg.consults_for.clone()? });
        self.consultations.get(interaction).cloned().or_else(by_attributes)
    }

    pub fn snapshot(&self, device: &str) -> Outcome {
        let listed = |(id, leg): (&String, &Leg)| CallInSnapshot {
            connection: ConnectionId::new(id.as_str(), device),
            states: std::iter::once(leg.call.local).chain(leg.call.parties.values().copied()).collect(),
        };
        Outcome::SnapshotDevice { calls: self.reported.iter().map(listed).collect(), service_xref: None }
    }

    pub fn snapshot_call(&self, call: &ConnectionId) -> Outcome {
        let Some(leg) = self.reported.get(&call.call) else { return Outcome::Failed(Failure::invalid_call_id()) };
        let party = |(device, state): (&str, &LocalState)| PartyInSnapshot {
            connection: ConnectionId::new(call.call.as_str(), device),
            device: DeviceRef::device(device),
            state: Some(*state),
        };
        let local_party = std::iter::once((call.device.as_str(), &leg.call.local));
        let others = leg.call.parties.iter().map(|(device, state)| (device.as_str(), state));
        Outcome::SnapshotCall {
            parties: local_party.chain(others).map(party).collect(),
            calling: Some(leg.call.calling.clone()),
            called: Some(leg.call.called.clone()),
            correlator: leg.intent.clone(),
        }
    }
}

// The station of a phone's user. A user has one station, and a later log-on ends the earlier one. So the gateway
// takes a station only while the user has no other.

/// `supportedMediaTypes`: calls.
const CALLS: [u8; 1] = [1];

#[derive(Debug, Default)]
pub struct Station {
    /// The workstation's name, or the remote number.
    name: String,
    is_remote: bool,
    away: Option<Away>,
}

/// Why the gateway does not log the user on by itself. A new sign-in is always tried.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Away {
    /// Until the user's status no longer has the other station.
    Elsewhere,
    /// The contact centre has ended the session, and does not want it back.
    LoggedOff,
}

impl Station {
    pub fn new(workstation: &str, remote_number: Option<String>) -> Self {
        let is_remote = remote_number.is_some();
        Self { name: remote_number.unwrap_or_else(|| workstation.to_owned()), is_remote, away: None }
    }

    /// The body of the log-on.
    pub fn settings(&self) -> Value {
        let mut settings = match self.is_remote {
            true => json!({
                "__type": "urn:inin.com:connection:remoteNumberSettings",
                "remoteNumber": self.name,
                "persistentConnection": false,
            }),
            false => json!({"__type": "urn:inin.com:connection:workstationSettings", "workstation": self.name}),
        };
        settings["supportedMediaTypes"] = json!(CALLS);
        settings["readyForInteractions"] = true.into();
        settings
    }

    /// The contact centre may write a remote number with another prefix, or with separators.
    fn is(&self, station: &str) -> bool {
        let digits = |text: &str| text.chars().filter(char::is_ascii_digit).collect::<String>();
        let (one, other) = (digits(&self.name), digits(station));
        let is_number = !station.chars().any(char::is_alphabetic) && !one.is_empty() && !other.is_empty();
        self.name.eq_ignore_ascii_case(station)
            || self.is_remote && is_number && (one.ends_with(&other) || other.ends_with(&one))
    }

    /// Whether the user's status has other stations, and not this one.
    pub fn is_user_elsewhere(&self, status: &Value) -> bool {
        status["loggedIn"] != false && listed(status).next().is_some() && !listed(status).any(|one| self.is(one))
    }

    /// Applies a message about the user's status. Returns whether it shows that the user is not at this station.
    pub fn follow(&mut self, status: &Value) -> bool {
        if !status["stations"].is_array() && status["loggedIn"] != false {
            return false;
        }
        self.away = match self.is_user_elsewhere(status) {
            true => Some(Away::Elsewhere),
            false => self.away.filter(|away| *away == Away::LoggedOff),
        };
        !listed(status).any(|one| self.is(one))
    }

    pub fn logged_off(&mut self) {
        self.away.get_or_insert(Away::LoggedOff);
    }

    pub fn is_user_away(&self) -> bool {
        self.away.is_some()
    }
}

fn listed(status: &Value) -> impl Iterator<Item = &str> {
    status["stations"].as_array().into_iter().flatten().filter_map(Value::as_str).filter(|one| !one.is_empty())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_user_is_elsewhere_with_other_stations_only() {
        let (desk, remote) = (Station::new("Desk7", None), Station::new("5101", Some("+14255550163".into())));
        for (station, stations, is_elsewhere) in [
            (&desk, json!(["HomePhone"]), true),
            (&desk, json!(["7"]), true),
            (&desk, json!(["HomePhone", "DESK7"]), false),
            (&desk, json!([""]), false),
            (&desk, Value::Null, false),
            (&remote, json!(["(425) 555-0163"]), false),
            (&remote, json!(["Desk3"]), true),
            (&remote, json!(["5101"]), true),
        ] {
            assert_eq!(station.is_user_elsewhere(&json!({"stations": stations})), is_elsewhere, "{stations}");
        }
    }
}
