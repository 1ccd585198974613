//! Finds the destination of a number, and brings a call there.

use std::sync::Arc;

use lyncpin_protocol::csta::{DeviceRef, EventBody, LocalState, RedirectionRef};
use serde::{Deserialize, Serialize};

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

/// Longest accepted number, in digits.
pub const DIGITS_MAX: usize = 32;

/// E.164 numbers that belong to extensions. The first rule that fits wins.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct NumberPlan {
    pub rules: Vec<PlanRule>,
}

/// `+1425555` followed by `digits` digits is the extension `extension_prefix` followed by the same digits. With prefix
/// `+14255550`, extension prefix `5` and 3 digits, `+14255550101` is 5101.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PlanRule {
    pub e164_prefix: String,
    pub extension_prefix: String,
    pub digits: usize,
}

impl NumberPlan {
    pub(crate) fn extension(&self, number: &str) -> Option<String> {
        self.rules.iter().find_map(|rule| {
            let rest = number.strip_prefix(rule.e164_prefix.as_str())?;
            (rest.len() == rule.digits).then(|| format!("{}{rest}", rule.extension_prefix))
        })
    }

    #[cfg(test)]
    pub(crate) fn e164(&self, extension: &str) -> Option<String> {
        self.rules.iter().find_map(|rule| {
            let rest = extension.strip_prefix(rule.extension_prefix.as_str())?;
            (rest.len() == rule.digits).then(|| format!("{}{rest}", rule.e164_prefix))
        })
    }
}

/// The bare number: scheme, parameters, host and visual separators (`- . ( ) /` and blanks) removed, and what follows a
/// colon too (`5101:switch::0`, a DMCC device id). `None` when it is no number.
pub fn bare_number(text: &str) -> Option<String> {
    let text = text.trim();
    let text = ["tel:", "sip:", "sips:"].iter().find_map(|scheme| text.strip_prefix(scheme)).unwrap_or(text);
    let text = text.split([';', '@', ':']).next().unwrap_or_default();
    let mut number = String::with_capacity(text.len());
    for c in text.chars() {
        match c {
            '0'..='9' | '*' | '#' => number.push(c),
            '+' if number.is_empty() => number.push(c),
            '-' | '.' | '(' | ')' | '/' | ' ' => {}
            _ => return None,
        }
    }
    let digits = number.trim_start_matches('+').len();
    (1..=DIGITS_MAX).contains(&digits).then_some(number)
}

/// The `ext=` parameter of a `tel:` URI.
pub fn extension_parameter(text: &str) -> Option<&str> {
    text.split(';').skip(1).find_map(|parameter| parameter.strip_prefix("ext="))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn separators_schemes_and_parameters_are_stripped() {
        for (text, number) in [
            ("5102", Some("5102")),
            ("tel:+1 (425) 555-0202;phone-context=x", Some("+14255550202")),
            ("sip:+14255550202@host;user=phone", Some("+14255550202")),
            ("5101:SWITCH::0", Some("5101")),
            ("*31#", Some("*31#")),
            ("", None),
            ("+", None),
            ("12+3", None),
            ("alice", None),
        ] {
            assert_eq!(bare_number(text).as_deref(), number, "{text}");
        }
        assert_eq!(bare_number(&"1".repeat(DIGITS_MAX + 1)), None);
    }

    #[test]
    fn the_plan_maps_both_ways() {
        let plan = NumberPlan {
            rules: vec![PlanRule { e164_prefix: "+14255550".into(), extension_prefix: "5".into(), digits: 3 }],
        };
        assert_eq!(plan.extension("+14255550101").as_deref(), Some("5101"));
        assert_eq!(plan.e164("5101").as_deref(), Some("+14255550101"));
        assert_eq!(plan.extension("+142555501011"), None);
        assert_eq!(plan.e164("6101"), None);
    }
}
