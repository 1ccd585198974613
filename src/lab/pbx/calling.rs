//! The start of a call: an outside caller rings, a user dials, or a service dials for the user.

use std::sync::Arc;

use lyncpin_protocol::csta::{ConnectionId, DeviceRef, EventBody, Failure, LocalState, Outcome};

use super::call::{Call, Connection, Party, PartyKind};
use super::model::{Applied, At, Due, Emitted, Model, operation, state};
use super::routing::{Route, Target};

/// The code for a call pickup. It is dialled before an extension, as at FreePBX.
const PICKUP_CODE: &str = "**";

impl Model {
    /// Calls a device from outside; `from: None` withholds the number. The outcome contains the caller's
    /// connection. If the device is busy or does not want to be disturbed, it refuses and there is no call.
    pub fn ring(&mut self, device: &str, from: Option<&str>) -> Applied {
        let mut emitted = Emitted::default();
        let outcome = self.ring_in(device, from, &mut emitted).unwrap_or_else(Outcome::Failed);
        emitted.applied(outcome)
    }

    fn ring_in(&mut self, device: &str, from: Option<&str>, emitted: &mut Emitted) -> Result<Outcome, Failure> {
        let called = self.device_named(device).ok_or_else(|| operation("invalidCalledDeviceID"))?.name.clone();
        let party = match from {
            Some(from) => {
                let from = self.number(from).ok_or_else(|| operation("invalidCallingDeviceID"))?;
                if self.devices.contains_key(&from) {
                    self.may_call(&from, &called)?;
                    return self.originate(&from, &called, None, "newCall", "newCall", emitted);
                }
                Party::outside(from)
            }
            None => Party { name: format!("T{}", self.next_call).into(), kind: PartyKind::Withheld },
        };
        let route = self.route(called.clone());
        if let Target::Unreachable(_, cause) = route.target {
            return Err(state(if cause == "busy" { "invalidCalledDeviceState" } else { "generic" }));
        }
        if route.target.party().name == party.name {
            return Err(operation("invalidCallingDeviceID"));
        }
        let mut call = self.new_call(party.shown(), DeviceRef::device(&*called), "newCall")?;
        let id = call.id;
        let calling = call.connection_id(&party.name);
        call.connections.push(Connection::connected(party));
        self.calls.insert(id, call);
        self.place(id, route, "newCall", emitted);
        Ok(Outcome::MakeCall { calling })
    }

    /// The user dials at the phone itself.
    pub(crate) fn dial(&mut self, device: &str, to: &str) -> Applied {
        let mut emitted = Emitted::default();
        let outcome = match self.may_call(device, to) {
            Ok((from, to)) => self.originate(&from, &to, None, "newCall", "newCall", &mut emitted),
            Err(failure) => Err(failure),
        };
        emitted.applied(outcome.unwrap_or_else(Outcome::Failed))
    }

    pub(super) fn make_call(
        &mut self,
        calling: &str,
        called: &str,
        correlator: Option<String>,
        prompts: bool,
        emitted: &mut Emitted,
    ) -> Result<Outcome, Failure> {
        let (from, to) = self.may_call(calling, called)?;
        if let Some(colleague) = to.strip_prefix(PICKUP_CODE) {
            self.pick_up(&from, &self.ringing_at(colleague)?, correlator, emitted)
        } else if let Some(parked) = self.desk.as_ref().and_then(|desk| desk.parked_at(&to)) {
            self.pick_up(&from, &parked, correlator, emitted)
        } else if self.desk.as_mut().is_some_and(|desk| desk.dial_code(&from, &to)) {
            let code = self.off_hook(&from, &to, correlator, "makeCall", "newCall", emitted)?;
            self.clear(&code, "normalClearing", emitted);
            Ok(self.outcome_of(&code))
        } else if prompts {
            self.prompt(&from, &to, correlator, emitted)
        } else {
            self.originate(&from, &to, correlator, "makeCall", "newCall", emitted)
        }
    }

    fn ringing_at(&self, colleague: &str) -> Result<At, Failure> {
        let device = self.device_named(colleague).ok_or_else(|| operation("invalidCalledDeviceID"))?;
        let mut calls = device.calls.iter().map(|call| At { call: *call, name: device.name.clone() });
        calls.find(|at| self.state(at) == LocalState::Alerting).ok_or_else(|| state("noCallToAnswer"))
    }

    /// The call with the code ends at once, and the ringing call moves to this device.
    fn pick_up(
        &mut self,
        from: &Arc<str>,
        ringing: &At,
        correlator: Option<String>,
        emitted: &mut Emitted,
    ) -> Result<Outcome, Failure> {
        if self.call_with(ringing.call).is_none() {
            return Err(state("noCallToAnswer"));
        }
        let call = self.call(ringing.call);
        if self.state(ringing) != LocalState::Alerting || call.connections.len() > 2 || call.find(from).is_some() {
            return Err(operation("requestIncompatibleWithConnection"));
        }
        let mut pickup = Emitted::default();
        self.room_for_a_call()?;
        // Neither forwarding nor do-not-disturb applies to a call that the device takes itself.
        let route = Route { via: Vec::new(), target: Target::Device(from.clone()) };
        self.divert_along(ringing, from, route, "callPickup", &mut pickup);
        let code = self.off_hook(from, PICKUP_CODE, correlator, "makeCall", "newCall", emitted)?;
        self.clear(&code, "normalClearing", emitted);
        emitted.events.append(&mut pickup.events);
        self.answer(&At { call: ringing.call, name: from.clone() }, emitted)?;
        Ok(self.outcome_of(&code))
    }

    /// Checks that the device has no active or ringing call, and that the number is not its own.
    fn may_call(&self, calling: &str, called: &str) -> Result<(Arc<str>, Arc<str>), Failure> {
        let device = self.device_named(calling).ok_or_else(|| operation("invalidCallingDeviceID"))?;
        let to = self.number(called).ok_or_else(|| operation("invalidCalledDeviceID"))?;
        if to == device.name {
            return Err(operation("invalidCalledDeviceID"));
        }
        let is_held = |id: &u64| self.call(*id).find(&device.name).is_some_and(|c| c.state == LocalState::Hold);
        if !device.calls.iter().all(is_held) || device.calls.len() > self.options.calls_per_device_max {
            return Err(state("invalidCallingDeviceState"));
        }
        Ok((device.name.clone(), to))
    }

    pub(super) fn room_for_a_call(&self) -> Result<(), Failure> {
        if self.calls.len() < self.options.calls_max {
            return Ok(());
        }
        Err(Failure::SystemResource("resourceLimitExceeded".to_owned()))
    }

    pub(super) fn new_call(
        &mut self,
        calling: DeviceRef,
        called: DeviceRef,
        cause: &'static str,
    ) -> Result<Call, Failure> {
        self.room_for_a_call()?;
        let id = self.next_call;
        self.next_call += 1;
        Ok(Call::new(id, calling, called, cause))
    }

    /// The device goes off hook (`initiated_by` is the cause) and dials. Then the call is routed.
    pub(super) fn originate(
        &mut self,
        from: &Arc<str>,
        to: &Arc<str>,
        correlator: Option<String>,
        initiated_by: &str,
        cause: &'static str,
        emitted: &mut Emitted,
    ) -> Result<Outcome, Failure> {
        let at = self.off_hook(from, to, correlator, initiated_by, cause, emitted)?;
        self.originated(&at, to.clone(), emitted);
        Ok(self.outcome_of(&at))
    }

    /// The phone asks its user to lift the handset; the call waits for it.
    fn prompt(
        &mut self,
        from: &Arc<str>,
        to: &Arc<str>,
        correlator: Option<String>,
        emitted: &mut Emitted,
    ) -> Result<Outcome, Failure> {
        let at = self.off_hook(from, to, correlator, "makeCall", "newCall", emitted)?;
        let alert = self.next_alert;
        self.next_alert += 1;
        let call = self.call_mut(at.call);
        call.prompted_to = Some(to.clone());
        call.connections[0].alert = alert;
        if let Some(after_ms) = self.options.ring_timeout_ms {
            emitted.later(after_ms, Due::RingTimeout { call: at.call, alert });
        }
        Ok(self.outcome_of(&at))
    }

    fn outcome_of(&self, at: &At) -> Outcome {
        Outcome::MakeCall { calling: ConnectionId::new(at.call.to_string(), &*at.name) }
    }

    fn off_hook(
        &mut self,
        from: &Arc<str>,
        to: &str,
        correlator: Option<String>,
        initiated_by: &str,
        cause: &'static str,
        emitted: &mut Emitted,
    ) -> Result<At, Failure> {
        let mut call = self.new_call(DeviceRef::device(&**from), DeviceRef::device(to), cause)?;
        call.correlator = correlator;
        let local_side = Connection { party: Party::device(from.clone()), state: LocalState::Initiated, alert: 0 };
        call.connections.push(local_side);
        emitted.emit(&call, |local_side| EventBody::ServiceInitiated {
            connection: call.connection_id(from),
            device: DeviceRef::device(&**from),
            local: Some(local_side.state),
            cause: initiated_by.to_owned(),
        });
        let at = At { call: call.id, name: from.clone() };
        self.calls.insert(call.id, call);
        self.attach(from, at.call);
        Ok(at)
    }

    pub(super) fn originated(&mut self, at: &At, to: Arc<str>, emitted: &mut Emitted) {
        self.set_state(at, LocalState::Connected);
        let call = self.call(at.call);
        emitted.emit(call, |observer| EventBody::Originated {
            connection: call.connection_id(&at.name),
            calling: call.calling.clone(),
            called: call.called.clone(),
            local: Some(observer.state),
            cause: call.cause.to_owned(),
        });
        let (route, cause) = (self.route(to), call.cause);
        self.place(at.call, route, cause, emitted);
    }
}
