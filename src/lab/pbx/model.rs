//! The call model: one PBX as a value. It has no clock, no randomness and no I/O. The caller runs its timers.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use lyncpin_protocol::csta::{ConnectionId, EventBody, Failure, LocalState, Outcome, Service};
use serde::{Deserialize, Serialize};

use super::call::{Call, Connection, Device};
use super::front_desk::Desk;
use super::routing::{self, NumberPlan};

/// Behaviour and limits of the PBX. A number that is not a device is outside.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct ModelOptions {
    pub plan: NumberPlan,
    /// The first rule with a matching prefix applies to an outside number. Without one, it answers after
    /// `outside_answer_after_ms`.
    pub outside: Vec<OutsideRule>,
    /// `None`: outside parties ring until the ring timeout.
    pub outside_answer_after_ms: Option<u64>,
    /// `None`: ringing never ends by itself.
    pub ring_timeout_ms: Option<u64>,
    /// How long two outside parties stay connected after a transfer has joined them.
    pub trunk_to_trunk_ms: u64,
    /// A device with this many calls is busy. It is also busy while a call rings or is being dialled.
    pub calls_per_device_max: usize,
    pub conference_parties_max: usize,
    pub calls_max: usize,
    pub devices_max: usize,
}

/// Behaviour of the outside parties whose number starts with `prefix`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct OutsideRule {
    pub prefix: String,
    pub does: OutsideDoes,
}

/// How an outside number reacts to a call.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum OutsideDoes {
    AnswerAfterMs(u64),
    RingOn,
    Busy,
    /// The number is not assigned: Failed with `destNotObtainable`.
    Unobtainable,
}

impl Default for ModelOptions {
    fn default() -> Self {
        Self {
            plan: NumberPlan::default(),
            outside: Vec::new(),
            outside_answer_after_ms: Some(1_000),
            ring_timeout_ms: Some(60_000),
            trunk_to_trunk_ms: 60_000,
            calls_per_device_max: 2,
            conference_parties_max: 16,
            calls_max: 100_000,
            devices_max: 100_000,
        }
    }
}

/// Result of a service: the outcome first, then the events in order, each for the monitors of one device.
#[derive(Clone, Debug, PartialEq)]
pub struct Applied {
    pub outcome: Outcome,
    pub events: Vec<(Arc<str>, EventBody)>,
    pub later: Vec<Later>,
}

/// A timer. The caller must pass `due` to [`Model::due`] after this time. It never needs to be cancelled.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Later {
    pub after_ms: u64,
    pub due: Due,
}

/// The action of a timer. `alert` is the ringing to which it belongs.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Due {
    OutsideAnswers { call: u64, alert: u64 },
    RingTimeout { call: u64, alert: u64 },
    OutsideLeaves { call: u64 },
}

/// Collects events and timers during a service.
#[derive(Debug, Default)]
pub(super) struct Emitted {
    pub events: Vec<(Arc<str>, EventBody)>,
    pub later: Vec<Later>,
}

impl Emitted {
    pub fn later(&mut self, after_ms: u64, due: Due) {
        self.later.push(Later { after_ms, due });
    }

    /// Adds one event for each device in the call. `event` gets that device's own connection.
    pub fn emit(&mut self, call: &Call, event: impl Fn(&Connection) -> EventBody) {
        self.events.extend(call.devices().map(|observer| (observer.party.name.clone(), event(observer))));
    }

    pub fn applied(self, outcome: Outcome) -> Applied {
        Applied { outcome, events: self.events, later: self.later }
    }
}

/// Devices and the calls between them.
#[derive(Clone, Debug, PartialEq)]
pub struct Model {
    pub(super) options: ModelOptions,
    pub(super) devices: BTreeMap<Arc<str>, Device>,
    pub(super) calls: BTreeMap<u64, Call>,
    pub(super) next_call: u64,
    pub(super) next_alert: u64,
    /// `None`: it has no parking lot and no queue.
    pub(super) desk: Option<Desk>,
    /// The calls to a group that no member has answered yet.
    pub(super) ringing_groups: BTreeSet<u64>,
}

/// Devices that could not be added.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum AddDevicesError {
    #[error("{0:?} is not an extension: digits only")]
    NotAnExtension(String),
    #[error("more than {0} devices")]
    TooMany(usize),
}

impl Model {
    pub fn new(options: ModelOptions) -> Self {
        Self {
            options,
            devices: BTreeMap::new(),
            calls: BTreeMap::new(),
            next_call: 1_001,
            next_alert: 1,
            desk: None,
            ringing_groups: BTreeSet::new(),
        }
    }

    /// Adds `count` extensions from `first` on, with as many digits as `first` has; all or none. Devices that exist
    /// stay as they are.
    pub fn add_devices(&mut self, first: &str, count: usize) -> Result<(), AddDevicesError> {
        let is_extension = !first.is_empty() && first.len() <= 12 && first.bytes().all(|b| b.is_ascii_digit());
        let start = if is_extension { first.parse::<u64>().ok() } else { None };
        let Some(start) = start else {
            return Err(AddDevicesError::NotAnExtension(first.to_owned()));
        };
        if count > self.options.devices_max.saturating_sub(self.devices.len()) {
            return Err(AddDevicesError::TooMany(self.options.devices_max));
        }
        for number in start..start + count as u64 {
            let name: Arc<str> = format!("{number:0width$}", width = first.len()).into();
            self.devices.entry(name.clone()).or_insert_with(|| Device::new(name));
        }
        Ok(())
    }

    pub(crate) fn calls(&self) -> impl Iterator<Item = &Call> {
        self.calls.values()
    }

    pub(crate) fn call_with(&self, id: u64) -> Option<&Call> {
        self.calls.get(&id)
    }

    pub(crate) fn calls_count(&self) -> usize {
        self.calls.len()
    }

    pub(crate) fn devices_count(&self) -> usize {
        self.devices.len()
    }

    pub(crate) fn extensions(&self) -> impl Iterator<Item = &Arc<str>> {
        self.devices.keys()
    }

    pub(crate) fn device_named(&self, text: &str) -> Option<&Device> {
        if let Some(device) = self.devices.get(text) {
            return Some(device);
        }
        self.devices.get(&self.number(text)?)
    }

    /// Removes all calls without events, as a restarting PBX does. The devices keep their settings.
    pub(crate) fn forget_calls(&mut self) {
        self.calls.clear();
        self.ringing_groups.clear();
        for device in self.devices.values_mut() {
            device.calls.clear();
        }
    }

    /// Normalizes a number: an extension if the number, its `ext=` or the plan leads to a device, otherwise
    /// the bare outside number. `None`: the text is not a number.
    pub(crate) fn number(&self, text: &str) -> Option<Arc<str>> {
        if let Some((name, _)) = self.devices.get_key_value(text) {
            return Some(name.clone());
        }
        let extension = routing::extension_parameter(text).and_then(|extension| self.devices.get_key_value(extension));
        if let Some((name, _)) = extension {
            return Some(name.clone());
        }
        let bare = routing::bare_number(text)?;
        if let Some((name, _)) = self.devices.get_key_value(bare.as_str()) {
            return Some(name.clone());
        }
        let planned = self.options.plan.extension(&bare);
        match planned.and_then(|extension| self.devices.get_key_value(extension.as_str())) {
            Some((name, _)) => Some(name.clone()),
            None => Some(bare.into()),
        }
    }

    /// Executes one service. `acting` is the device for connections without a device part. A refused service
    /// changes nothing and causes no events.
    ///
    /// The server handles sessions and monitors, so those services are refused here as `serviceNotSupported`.
    pub fn apply(&mut self, service: &Service, acting: Option<&str>) -> Applied {
        let mut output = Emitted::default();
        let outcome = self.serve(service, acting, &mut output).unwrap_or_else(Outcome::Failed);
        output.applied(outcome)
    }

    fn serve(&mut self, service: &Service, acting: Option<&str>, output: &mut Emitted) -> Result<Outcome, Failure> {
        match service {
            Service::MakeCall { calling, called, auto_originate, correlator } => {
                let prompts = auto_originate.as_deref() == Some("prompt");
                self.make_call(calling, called, correlator.clone(), prompts, output)
            }
            Service::AnswerCall { call } => {
                let at = self.at(call, acting)?;
                self.answer(&at, output).map(|()| Outcome::AnswerCall)
            }
            Service::ClearConnection { connection, .. } => {
                let at = self.at(connection, acting)?;
                if self.state(&at) == LocalState::Fail {
                    return Err(state("noConnectionToClear"));
                }
                self.clear(&at, "normalClearing", output);
                Ok(Outcome::ClearConnection)
            }
            Service::ClearCall { call } => {
                let at = self.at(call, acting)?;
                self.clear_call(&at, output);
                Ok(Outcome::ClearCall)
            }
            Service::HoldCall { call } => {
                let at = self.at(call, acting)?;
                self.require(&at, LocalState::Connected, "noActiveCall")?;
                self.hold(&at, "normal", output);
                Ok(Outcome::HoldCall)
            }
            Service::RetrieveCall { call } => {
                let at = self.at(call, acting)?;
                self.require(&at, LocalState::Hold, "noHeldCall")?;
                self.require_no_active(&at.name)?;
                self.retrieve(&at, "normal", output);
                Ok(Outcome::RetrieveCall)
            }
            Service::AlternateCall { held, active } => {
                let (held, active) = self.held_and_active(held, active, acting)?;
                self.hold(&active, "alternate", output);
                self.retrieve(&held, "alternate", output);
                Ok(Outcome::AlternateCall)
            }
            Service::ReconnectCall { active, held } => {
                let (held, active) = self.held_and_active(held, active, acting)?;
                self.clear(&active, "normalClearing", output);
                self.retrieve(&held, "normal", output);
                Ok(Outcome::ReconnectCall)
            }
            Service::ConsultationCall { existing, consulted, correlator } => {
                let at = self.at(existing, acting)?;
                self.consult(&at, consulted, correlator.clone(), output)
            }
            Service::TransferCall { held, active } => {
                let (held, active) = self.held_and_active(held, active, acting)?;
                self.transfer(&held, &active, output)
            }
            Service::SingleStepTransferCall { active, to } => {
                let at = self.at(active, acting)?;
                self.single_step_transfer(&at, to, output)
            }
            Service::DeflectCall { call, to } => {
                let at = self.at(call, acting)?;
                self.deflect(&at, to, output).map(|()| Outcome::DeflectCall)
            }
            Service::ConferenceCall { held, active } => {
                let (held, active) = self.held_and_active(held, active, acting)?;
                self.conference(&held, &active, output)
            }
            Service::SingleStepConferenceCall { active, join, participation } => {
                let at = self.at(active, acting)?;
                self.single_step_conference(&at, join, participation.as_deref(), output)
            }
            Service::GenerateDigits { connection, characters } => {
                let at = self.at(connection, acting)?;
                self.require(&at, LocalState::Connected, "invalidConnectionState")?;
                let is_digit = |c: char| matches!(c, '0'..='9' | '*' | '#' | 'A'..='D' | 'a'..='d' | ',');
                match characters.len() {
                    1..=64 if characters.chars().all(is_digit) => Ok(Outcome::GenerateDigits),
                    _ => Err(operation("valueOutOfRange")),
                }
            }
            other => self.serve_device(other, acting, output),
        }
    }
}

/// A connection that was found: its call and the party's name.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct At {
    pub call: u64,
    pub name: Arc<str>,
}

impl Model {
    /// Finds a connection by both parts. Without a device part, it is that of the acting device, or that of
    /// the call's only device.
    pub(super) fn at(&self, id: &ConnectionId, acting: Option<&str>) -> Result<At, Failure> {
        let number: u64 = id.call.parse().map_err(|_| operation("invalidCallID"))?;
        let call = self.calls.get(&number).ok_or_else(|| operation("invalidCallID"))?;
        let named = if id.device.is_empty() { acting } else { Some(id.device.as_str()) };
        let found = match named {
            Some(name) => call.find(name).or_else(|| call.find(&self.number(name)?)),
            None => {
                let mut devices = call.devices();
                match (devices.next(), devices.next()) {
                    (Some(only), None) => Some(only),
                    _ => None,
                }
            }
        };
        let connection = found.ok_or_else(|| operation("invalidConnectionID"))?;
        Ok(At { call: number, name: connection.party.name.clone() })
    }

    pub(super) fn call(&self, id: u64) -> &Call {
        self.calls.get(&id).expect("the call was found before and not ended since")
    }

    pub(super) fn call_mut(&mut self, id: u64) -> &mut Call {
        self.calls.get_mut(&id).expect("the call was found before and not ended since")
    }

    pub(super) fn state(&self, at: &At) -> LocalState {
        self.call(at.call).find(&at.name).map_or(LocalState::Null, |connection| connection.state)
    }

    pub(super) fn set_state(&mut self, at: &At, to: LocalState) {
        if let Some(connection) = self.call_mut(at.call).find_mut(&at.name) {
            connection.state = to;
        }
    }

    pub(super) fn require(&self, at: &At, expected: LocalState, otherwise: &str) -> Result<(), Failure> {
        if self.state(at) == expected { Ok(()) } else { Err(state(otherwise)) }
    }

    /// Parties outside can ring, answer, hold and leave, but not rearrange calls.
    pub(super) fn require_device(&self, at: &At) -> Result<(), Failure> {
        if self.devices.contains_key(&at.name) { Ok(()) } else { Err(operation("invalidConnectionID")) }
    }

    /// The device's active call, or the one that it is dialling: at most one.
    pub(super) fn active_call(&self, name: &str) -> Option<u64> {
        for id in &self.devices.get(name)?.calls {
            if let Some(connection) = self.call(*id).find(name)
                && matches!(connection.state, LocalState::Connected | LocalState::Initiated)
            {
                return Some(*id);
            }
        }
        None
    }

    pub(super) fn require_no_active(&self, name: &str) -> Result<(), Failure> {
        if self.active_call(name).is_none() { Ok(()) } else { Err(state("connectedCallExists")) }
    }

    /// Two connections of one device, the first on hold and the second connected.
    fn held_and_active(
        &self,
        held: &ConnectionId,
        active: &ConnectionId,
        acting: Option<&str>,
    ) -> Result<(At, At), Failure> {
        let (held, active) = (self.at(held, acting)?, self.at(active, acting)?);
        self.require_device(&held)?;
        if held.name != active.name || held.call == active.call {
            return Err(operation("requestIncompatibleWithConnection"));
        }
        self.require(&held, LocalState::Hold, "invalidHeldConnectionState")?;
        self.require(&active, LocalState::Connected, "invalidActiveConnectionState")?;
        Ok((held, active))
    }

    pub(super) fn attach(&mut self, name: &str, call: u64) {
        if let Some(device) = self.devices.get_mut(name) {
            device.calls.push(call);
        }
    }

    pub(super) fn detach(&mut self, name: &str, call: u64) {
        if let Some(device) = self.devices.get_mut(name) {
            device.calls.retain(|id| *id != call);
        }
    }
}

pub(super) fn operation(value: &str) -> Failure {
    Failure::Operation(value.to_owned())
}

pub(super) fn state(value: &str) -> Failure {
    Failure::StateIncompatibility(value.to_owned())
}
