//! Groups, timeouts and the feature keys of a phone, as the control port triggers them.
//!
//! The test decides when a phone has rung long enough, so none of these needs a timer.

use lyncpin_protocol::csta::{DeviceRef, Failure, LocalState, Outcome};
use serde::Deserialize;

use super::call::{Connection, Party};
use super::model::{Applied, At, Emitted, Model, operation, state};
use super::routing::Target;

/// The cause with which a member of a group stops ringing, because another one has answered.
pub(super) const OTHER_MEMBER_ANSWERED: &str = "multipleAlerting";
/// The cause with which a hunt group leaves a member.
pub(super) const HUNTED_ON: &str = "distributed";

/// A request of the control port, such as `{"op":"blind_transfer","device":"5101","to":"5102"}`.
#[derive(Debug, Deserialize)]
pub(super) struct Action {
    /// The phone that acts, or the pilot number of a group.
    pub device: String,
    #[serde(flatten)]
    kind: ActionKind,
}

/// What happens at the device.
#[derive(Debug, Deserialize)]
#[serde(tag = "op", rename_all = "snake_case")]
enum ActionKind {
    /// An outside party calls the group, and its free members ring together.
    RingGroup { from: String, members: Vec<String> },
    /// The hunt group tries its next member.
    Hunt { to: String },
    /// The ringing call is forwarded on no answer, which Avaya calls coverage.
    Cover { to: String },
    /// Answers the call that rings at a colleague's phone.
    PickUp { from: String },
    /// Holds the active call, and dials.
    Consult { to: String },
    /// Transfers the active call without a consultation.
    BlindTransfer { to: String },
    /// Connects the held call with the active one, and leaves.
    Transfer,
    /// Connects the held call with the active one, and stays.
    Conference,
}

impl Model {
    pub(super) fn carry_out(&mut self, action: &Action) -> Applied {
        let mut emitted = Emitted::default();
        let outcome = self.try_action(action, &mut emitted).unwrap_or_else(Outcome::Failed);
        emitted.applied(outcome)
    }

    fn try_action(&mut self, action: &Action, emitted: &mut Emitted) -> Result<Outcome, Failure> {
        let device = action.device.as_str();
        let active = self.connection_in(device, LocalState::Connected);
        let held = self.connection_in(device, LocalState::Hold);
        match &action.kind {
            ActionKind::RingGroup { from, members } => self.ring_group(device, from, members, emitted),
            ActionKind::Hunt { to } => self.pass_on(device, to, HUNTED_ON, emitted),
            ActionKind::Cover { to } => self.pass_on(device, to, "callForwardNoAnswer", emitted),
            ActionKind::PickUp { from } => self.make_call(device, &format!("**{from}"), None, false, emitted),
            ActionKind::Consult { to } => self.consult(&active?, to, None, emitted),
            ActionKind::BlindTransfer { to } => self.single_step_transfer(&active?, to, emitted),
            ActionKind::Transfer => self.transfer(&held?, &active?, emitted),
            ActionKind::Conference => self.conference(&held?, &active?, emitted),
        }
    }

    fn connection_in(&self, device: &str, wanted: LocalState) -> Result<At, Failure> {
        let device = self.device_named(device).ok_or_else(|| operation("invalidDeviceID"))?;
        for call in &device.calls {
            let at = At { call: *call, name: device.name.clone() };
            if self.state(&at) == wanted {
                return Ok(at);
            }
        }
        Err(state("invalidConnectionState"))
    }

    fn pass_on(&mut self, device: &str, to: &str, cause: &str, emitted: &mut Emitted) -> Result<Outcome, Failure> {
        let ringing = self.connection_in(device, LocalState::Alerting)?;
        let (to, route) = self.reachable(to, self.call(ringing.call))?;
        self.divert_along(&ringing, &to, route, cause, emitted);
        Ok(Outcome::DeflectCall)
    }

    fn ring_group(
        &mut self,
        pilot: &str,
        from: &str,
        members: &[String],
        emitted: &mut Emitted,
    ) -> Result<Outcome, Failure> {
        let mut routes = Vec::new();
        for member in members {
            let route = self.route(member.as_str().into());
            if route.via.is_empty() && matches!(route.target, Target::Device(_)) {
                routes.push(route);
            }
        }
        if routes.is_empty() {
            return Err(state("invalidCalledDeviceState"));
        }
        let caller = Party::outside(from.into());
        let mut call = self.new_call(caller.shown(), DeviceRef::device(pilot), "newCall")?;
        let id = call.id;
        let calling = call.connection_id(from);
        call.connections.push(Connection::connected(caller));
        self.calls.insert(id, call);
        self.ringing_groups.insert(id);
        for route in routes {
            self.place(id, route, "newCall", emitted);
        }
        Ok(Outcome::MakeCall { calling })
    }

    /// If the answered call has rung a group, the other members stop ringing.
    pub(super) fn release_group(&mut self, call: u64, emitted: &mut Emitted) {
        if !self.ringing_groups.remove(&call) {
            return;
        }
        for member in self.call(call).connections.clone() {
            if member.state == LocalState::Alerting {
                self.clear(&At { call, name: member.party.name }, OTHER_MEMBER_ANSWERED, emitted);
            }
        }
    }
}
