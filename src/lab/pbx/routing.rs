//! Finds the destination of a number, and brings a call there.

use std::sync::Arc;

use lyncpin_proto::csta::{DeviceRef, EventBody, LocalState, RedirectionRef};

use super::call::{Connection, Party};
use super::model::{Due, Emitted, Model, OutsideDoes};

/// Limit of forwardings of one call. After that, the call fails.
const FORWARDS_MAX: usize = 8;

/// The route of a number: the devices that forward it, and the destination.
pub(super) struct Route {
    pub via: Vec<Arc<str>>,
    pub target: Target,
}

pub(super) enum Target {
    Device(Arc<str>),
    Outside(Arc<str>, OutsideDoes),
    /// Cannot be reached, with the cause (an ECMA-323 EventCause).
    Unreachable(Party, &'static str),
}

impl Target {
    pub fn party(&self) -> Party {
        match self {
            Self::Device(name) => Party::device(name.clone()),
            Self::Outside(number, _) => Party::outside(number.clone()),
            Self::Unreachable(party, _) => party.clone(),
        }
    }
}

impl Model {
    fn is_busy(&self, name: &str) -> bool {
        let Some(device) = self.devices.get(name) else { return false };
        let taken = |id: &u64| {
            let state = self.call(*id).find(name).map(|connection| connection.state);
            matches!(state, Some(LocalState::Alerting | LocalState::Initiated))
        };
        device.calls.len() >= self.options.calls_per_device_max || device.calls.iter().any(taken)
    }

    pub(super) fn route(&self, to: Arc<str>) -> Route {
        let (mut via, mut to) = (Vec::new(), to);
        while let Some(device) = self.devices.get(&to) {
            let Some(next) = device.forwarded_to() else {
                let party = Party::device(to.clone());
                let target = match (device.do_not_disturb, self.is_busy(&to)) {
                    (true, _) => Target::Unreachable(party, "doNotDisturb"),
                    (false, true) => Target::Unreachable(party, "busy"),
                    (false, false) => Target::Device(to),
                };
                return Route { via, target };
            };
            if via.len() == FORWARDS_MAX {
                return Route { via, target: Target::Unreachable(Party::device(to), "destNotObtainable") };
            }
            via.push(std::mem::replace(&mut to, next.clone()));
        }
        if self.desk.as_ref().is_some_and(|desk| desk.keeps_waiting(&to)) {
            return Route { via, target: Target::Outside(to, OutsideDoes::RingOn) };
        }
        let rule = self.options.outside.iter().find(|rule| to.starts_with(rule.prefix.as_str()));
        let by_default = self.options.outside_answer_after_ms.map_or(OutsideDoes::RingOn, OutsideDoes::AnswerAfterMs);
        let target = match rule.map_or(by_default, |rule| rule.does) {
            OutsideDoes::Busy => Target::Unreachable(Party::outside(to), "busy"),
            OutsideDoes::Unobtainable => Target::Unreachable(Party::outside(to), "destNotObtainable"),
            does => Target::Outside(to, does),
        };
        Route { via, target }
    }

    /// Sends the call along its route. Forwarding devices get Diverted, then the target rings or fails.
    pub(super) fn place(&mut self, id: u64, route: Route, cause: &'static str, output: &mut Emitted) {
        let mut party = route.target.party();
        let mut cause = cause;
        let destinations = route.via.iter().skip(1).chain([&party.name]);
        for (forwarder, next) in route.via.iter().zip(destinations) {
            let call = self.call_mut(id);
            let event = EventBody::Diverted {
                connection: call.connection_id(forwarder),
                diverting: DeviceRef::device(&**forwarder),
                new_destination: DeviceRef::device(&**next),
                calling: Some(call.calling.clone()),
                called: Some(call.called.clone()),
                last_redirection: call.last_redirection.clone(),
                local: Some(LocalState::Null),
                cause: "callForwardImmediate".to_owned(),
            };
            call.last_redirection = RedirectionRef::NumberDialed(forwarder.to_string());
            // A forwarding device that is in the call itself keeps its view, so it gets no event.
            if call.find(forwarder).is_none() {
                output.events.push((forwarder.clone(), event));
            }
            cause = "callForwardImmediate";
        }
        let call = self.call(id);
        if call.find(&party.name).is_some() {
            // The call was forwarded back to a party that is in it already, so the last forwarding device
            // counts as busy.
            if let Some(last) = route.via.last() {
                party = Party::device(last.clone());
            }
            return self.fail(id, party, "busy", output);
        }
        match route.target {
            Target::Unreachable(_, cause) => self.fail(id, party, cause, output),
            Target::Device(name) => {
                self.attach(&name, id);
                self.alert(id, party, cause, self.options.ring_timeout_ms, output);
            }
            Target::Outside(_, does) => {
                self.reach_network(id, &party, output);
                let alert = self.alert(id, party, cause, self.options.ring_timeout_ms, output);
                if let OutsideDoes::AnswerAfterMs(after_ms) = does {
                    output.later(after_ms, Due::OutsideAnswers { call: id, alert });
                }
            }
        }
    }

    fn reach_network(&self, id: u64, party: &Party, output: &mut Emitted) {
        let call = self.call(id);
        output.emit(call, |observer| EventBody::NetworkReached {
            connection: call.connection_id(&party.name),
            interface: DeviceRef::NotKnown,
            calling: call.calling.clone(),
            called: call.called.clone(),
            last_redirection: call.last_redirection.clone(),
            local: Some(observer.state),
            cause: "normal".to_owned(),
        });
    }

    /// Adds a ringing party. Every device in the call gets Delivered, including the ringing one.
    fn alert(&mut self, id: u64, party: Party, cause: &str, timeout_ms: Option<u64>, output: &mut Emitted) -> u64 {
        let alert = self.next_alert;
        self.next_alert += 1;
        let (name, alerting) = (party.name.clone(), party.shown());
        let call = self.call_mut(id);
        call.connections.push(Connection { party, state: LocalState::Alerting, alert });
        output.emit(call, |observer| EventBody::Delivered {
            connection: call.connection_id(&name),
            alerting: alerting.clone(),
            calling: call.calling.clone(),
            called: call.called.clone(),
            last_redirection: call.last_redirection.clone(),
            local: Some(observer.state),
            cause: cause.to_owned(),
        });
        if let Some(after_ms) = timeout_ms {
            output.later(after_ms, Due::RingTimeout { call: id, alert });
        }
        alert
    }

    /// The party stays in the call as a failed connection until the caller hangs up.
    pub(super) fn fail(&mut self, id: u64, party: Party, cause: &str, output: &mut Emitted) {
        let call = self.call_mut(id);
        let (name, failing) = (party.name.clone(), party.shown());
        if call.find(&name).is_none() {
            call.connections.push(Connection { party, state: LocalState::Fail, alert: 0 });
        }
        output.emit(call, |observer| EventBody::Failed {
            connection: call.connection_id(&name),
            failing: failing.clone(),
            calling: call.calling.clone(),
            called: call.called.clone(),
            last_redirection: call.last_redirection.clone(),
            local: Some(observer.state),
            cause: cause.to_owned(),
        });
    }
}
