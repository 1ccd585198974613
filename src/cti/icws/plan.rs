//! The requests that carry out a service. Each goes out in the session of the phone's user, because the contact
//! centre lets a session control its own user's calls only.

use std::collections::VecDeque;

use lyncpin_protocol::csta::{ConnectionId, FORWARDING_TYPES, Failure, LocalState, Outcome, Service};
use serde_json::{Value, json};

use super::phone::Phone;
use super::queue::{DIALLED, INTENT, Leg};
use super::report::{Ending, parties, rows};
use super::status::{Setting, Statuses};
use super::wire::{Method, segment};

/// Limit of one GenerateDigits.
const DIGITS_MAX: usize = 32;

#[derive(Clone, Debug, PartialEq)]
pub struct Step {
    pub method: Method,
    pub path: String,
    pub body: Value,
    /// The path to use instead if the contact centre refuses this one.
    pub otherwise: Option<String>,
}

/// How the outcome is made from the last answer.
#[derive(Clone, Debug, PartialEq)]
pub enum Finish {
    Is(Outcome),
    /// The answer names the new call. `existing`: it was made as the consultation of this interaction.
    MakeCall {
        existing: Option<String>,
    },
    ConsultationCall {
        existing: String,
    },
    /// The answer is the user's status.
    Forwarding,
    DoNotDisturb,
    /// The answer is the user's status, which is changed only if this setting is on.
    SwitchOff(Setting),
}

#[derive(Debug)]
pub struct Plan {
    pub steps: VecDeque<Step>,
    pub finish: Finish,
    /// The call that leaves the phone, and why.
    pub ending: Option<(String, Ending)>,
}

pub struct Planner<'a> {
    pub device: &'a str,
    pub phone: &'a Phone,
    pub statuses: &'a Statuses,
}

fn post(path: String, body: Value) -> Step {
    Step { method: Method::Post, path, body, otherwise: None }
}

fn act(interaction: &str, action: &str, body: Value) -> Step {
    post(format!("/interactions/{}/{action}", segment(interaction)), body)
}

/// Plans one action for each of the user's own interactions in the call. In a conference, it never reaches the others.
fn each(leg: &Leg, action: &str, body: &Value) -> Vec<Step> {
    leg.members.iter().map(|member| act(member, action, body.clone())).collect()
}

fn hold(leg: &Leg, on: bool) -> Vec<Step> {
    each(leg, "hold", &json!({"on": on}))
}

fn is_up(leg: &Leg) -> bool {
    matches!(leg.call.local, LocalState::Connected | LocalState::Hold)
}

impl Planner<'_> {
    pub fn plan(&self, service: &Service) -> Result<Plan, Failure> {
        let is = |steps: Vec<Step>, outcome: Outcome| {
            Ok(Plan { steps: steps.into(), finish: Finish::Is(outcome), ending: None })
        };
        match service {
            Service::MakeCall { called, correlator, .. } => Ok(self.dial(called, correlator.as_deref())),
            Service::ConsultationCall { existing, consulted, correlator } => {
                let leg = self.leg(existing)?;
                if !is_up(leg) {
                    return Err(Failure::invalid_active_connection_state());
                }
                Ok(consult(leg, consulted, correlator.as_deref()))
            }
            Service::AnswerCall { call } => {
                let leg = self.in_state(call, LocalState::Alerting, Failure::no_call_to_answer)?;
                is(each(leg, "pickup", &Value::Null), Outcome::AnswerCall)
            }
            Service::ClearConnection { connection, .. } => {
                let leg = self.leg(connection)?;
                let steps = match leg.call.local {
                    // The caller of a contact centre is not cut off when one person declines the call.
                    LocalState::Alerting => {
                        each(leg, "send-to-voicemail", &Value::Null).into_iter().map(or_end).collect()
                    }
                    _ => each(leg, "disconnect", &Value::Null),
                };
                is(steps, Outcome::ClearConnection)
            }
            Service::ClearCall { call } => is(each(self.leg(call)?, "disconnect", &Value::Null), Outcome::ClearCall),
            Service::HoldCall { call } => {
                let leg = self.in_state(call, LocalState::Connected, Failure::no_active_call)?;
                is(hold(leg, true), Outcome::HoldCall)
            }
            Service::RetrieveCall { call } => {
                let leg = self.in_state(call, LocalState::Hold, Failure::no_held_call)?;
                is(hold(leg, false), Outcome::RetrieveCall)
            }
            Service::AlternateCall { held, active } => {
                let (first, second) = self.two(held, active)?;
                is([hold(second, true), hold(first, false)].concat(), Outcome::AlternateCall)
            }
            Service::ReconnectCall { active, held } => {
                let (first, second) = self.two(held, active)?;
                is([each(second, "disconnect", &Value::Null), hold(first, false)].concat(), Outcome::ReconnectCall)
            }
            Service::GenerateDigits { connection, characters } => {
                let leg = self.in_state(connection, LocalState::Connected, Failure::invalid_connection_state)?;
                let is_digit = |c: char| c.is_ascii_digit() || matches!(c, '*' | '#' | 'A'..='D');
                if characters.is_empty() || characters.len() > DIGITS_MAX || !characters.chars().all(is_digit) {
                    return Err(Failure::invalid_parameter_value());
                }
                is(each(leg, "send-digits", &json!({"dtmfDigits": characters})), Outcome::GenerateDigits)
            }
            Service::TransferCall { held, active } => self.transfer(held, active),
            Service::SingleStepTransferCall { active, to } => {
                let leg = self.leg(active)?;
                if !is_up(leg) {
                    return Err(Failure::invalid_active_connection_state());
                }
                let transferred = ConnectionId::new(active.call.as_str(), to.as_str());
                let connections = rows(&active.call, parties(leg).chain([to.as_str()]));
                self.send(leg, active, to, Outcome::SingleStepTransferCall { transferred, connections })
            }
            Service::DeflectCall { call, to } => {
                let leg = self.in_state(call, LocalState::Alerting, Failure::invalid_connection_state)?;
                self.send(leg, call, to, Outcome::DeflectCall)
            }
            Service::ConferenceCall { held, active } => self.conference(held, active),
            Service::SetForwarding { forwarding_type, activate, to, .. } => {
                if forwarding_type != FORWARDING_TYPES[0] {
                    return Err(Failure::invalid_forwarding_type());
                }
                if !*activate {
                    return Ok(self.read_status(Finish::SwitchOff(Setting::Forwarding)));
                }
                let to =
                    to.as_deref().filter(|to| !to.is_empty()).ok_or_else(Failure::invalid_forwarding_destination)?;
                is(vec![self.set_status(self.statuses.forward(to))?], Outcome::SetForwarding)
            }
            Service::SetDoNotDisturb { on: true, .. } => {
                is(vec![self.set_status(self.statuses.do_not_disturb())?], Outcome::SetDoNotDisturb)
            }
            Service::SetDoNotDisturb { .. } => Ok(self.read_status(Finish::SwitchOff(Setting::DoNotDisturb))),
            Service::GetForwarding { .. } => Ok(self.read_status(Finish::Forwarding)),
            Service::GetDoNotDisturb { .. } => Ok(self.read_status(Finish::DoNotDisturb)),
            _ => Err(Failure::service_not_supported()),
        }
    }

    fn leg(&self, connection: &ConnectionId) -> Result<&Leg, Failure> {
        self.phone.leg(&connection.call)
    }

    fn in_state(&self, call: &ConnectionId, state: LocalState, otherwise: fn() -> Failure) -> Result<&Leg, Failure> {
        self.leg(call).and_then(|leg| if leg.call.local == state { Ok(leg) } else { Err(otherwise()) })
    }

    /// Two calls of the phone: the first on hold, the second not.
    fn two(&self, held: &ConnectionId, active: &ConnectionId) -> Result<(&Leg, &Leg), Failure> {
        let first = self.in_state(held, LocalState::Hold, Failure::invalid_held_connection_state)?;
        let second = self.leg(active)?;
        if held.call == active.call || second.call.local == LocalState::Hold {
            return Err(Failure::invalid_active_connection_state());
        }
        Ok((first, second))
    }

    /// The contact centre can only join a call with its consultation. So a call that is made while another one is
    /// on hold is made as its consultation: Lync may transfer them later.
    fn dial(&self, called: &str, correlator: Option<&str>) -> Plan {
        let legs = self.phone.legs();
        let made = legs.iter().find(|(_, leg)| correlator.is_some() && leg.intent.as_deref() == correlator);
        if let Some((id, _)) = made {
            let calling = ConnectionId::new(id.as_str(), self.device);
            return Plan { steps: VecDeque::new(), finish: Finish::Is(Outcome::MakeCall { calling }), ending: None };
        }
        let mut held = legs.values().filter(|leg| leg.call.local == LocalState::Hold);
        if let (Some(only), None) = (held.next(), held.next()) {
            let finish = Finish::MakeCall { existing: only.members.first().cloned() };
            return Plan { finish, ..consult(only, called, correlator) };
        }
        let body = json!({
            "__type": "urn:inin.com:interactions:createCallParameters",
            "target": called,
            "additionalAttributes": attributes(called, correlator),
        });
        let steps = [post("/interactions".to_owned(), body)].into();
        Plan { steps, finish: Finish::MakeCall { existing: None }, ending: None }
    }

    fn transfer(&self, held: &ConnectionId, active: &ConnectionId) -> Result<Plan, Failure> {
        let (first, second) = (self.leg(held)?, self.leg(active)?);
        if !is_up(first) {
            return Err(Failure::invalid_held_connection_state());
        }
        let of = |one: &Leg, other: &Leg| {
            self.phone.consultation(one).filter(|consultation| other.members.contains(&consultation.original))
        };
        let consultation = of(second, first).or_else(|| of(first, second));
        let consultation = consultation.ok_or_else(Failure::request_incompatible_with_connection)?;
        let action = format!("consult/{}/conclude", segment(&consultation.id));
        let conclude = act(&consultation.original, &action, Value::Null);
        let connections = rows(&active.call, parties(first).chain(parties(second)));
        let transferred = ConnectionId::new(active.call.as_str(), parties(second).next().unwrap_or_default());
        let finish = Finish::Is(Outcome::TransferCall { transferred, connections });
        let ending = Some((held.call.clone(), Ending::Joined { active: active.call.clone() }));
        Ok(Plan { steps: [conclude].into(), finish, ending })
    }

    fn send(&self, leg: &Leg, call: &ConnectionId, to: &str, outcome: Outcome) -> Result<Plan, Failure> {
        let ([only], []) = (&leg.members[..], &leg.children[..]) else {
            return Err(Failure::request_incompatible_with_connection());
        };
        let steps = [act(only, "blind-transfer", json!({"target": to}))].into();
        let ending = Some((call.call.clone(), Ending::SentTo(to.to_owned())));
        Ok(Plan { steps, finish: Finish::Is(outcome), ending })
    }

    fn conference(&self, held: &ConnectionId, active: &ConnectionId) -> Result<Plan, Failure> {
        let (first, second) = (self.leg(held)?, self.leg(active)?);
        if !is_up(first) || second.call.local != LocalState::Connected || held.call == active.call {
            return Err(Failure::invalid_active_connection_state());
        }
        let step = match (&first.conference, &second.conference) {
            (Some(conference), _) => add(conference, second),
            (None, Some(conference)) => add(conference, first),
            (None, None) => {
                let all = [&first.members[..], &second.members[..]].concat();
                post("/interactions/conferences".to_owned(), json!({"interactions": all}))
            }
        };
        // The conference is named after its lowest interaction.
        let into = [&held.call, &active.call].into_iter().min_by_key(|id| (id.len(), *id)).unwrap_or(&active.call);
        let connections = rows(into, [self.device].into_iter().chain(parties(first)).chain(parties(second)));
        let conference = ConnectionId::new(into.as_str(), self.device);
        let finish = Finish::Is(Outcome::ConferenceCall { conference, connections });
        Ok(Plan { steps: [step].into(), finish, ending: None })
    }

    /// The request that switches the setting off, if it is on in this answer about the user's status.
    pub fn switch_off(&self, setting: Setting, answer: &Value) -> Result<Option<Step>, Failure> {
        let status = self.phone.status.after(answer);
        self.statuses.is_on(setting, &status).then(|| self.set_status(self.statuses.free(&status))).transpose()
    }

    fn set_status(&self, body: Option<Value>) -> Result<Step, Failure> {
        let body = body.ok_or_else(Failure::service_not_supported)?;
        Ok(Step { method: Method::Put, path: self.phone.status_path(), body, otherwise: None })
    }

    fn read_status(&self, finish: Finish) -> Plan {
        let step = Step { method: Method::Get, path: self.phone.status_path(), body: Value::Null, otherwise: None };
        Plan { steps: [step].into(), finish, ending: None }
    }
}

fn attributes(called: &str, correlator: Option<&str>) -> Value {
    let mut attributes = json!({DIALLED: called});
    if let Some(correlator) = correlator {
        attributes[INTENT] = correlator.into();
    }
    attributes
}

fn consult(existing: &Leg, called: &str, correlator: Option<&str>) -> Plan {
    let existing = &existing.members[0];
    let body = json!({"target": called, "additionalAttributes": attributes(called, correlator)});
    let finish = Finish::ConsultationCall { existing: existing.clone() };
    Plan { steps: [act(existing, "consult", body)].into(), finish, ending: None }
}

fn add(conference: &str, leg: &Leg) -> Step {
    let path = format!("/interactions/conferences/{}", segment(conference));
    Step { method: Method::Put, path, body: json!({"interactions": leg.members}), otherwise: None }
}

/// A user without voicemail ends the call.
fn or_end(step: Step) -> Step {
    let otherwise = step.path.rsplit_once('/').map(|(interaction, _)| format!("{interaction}/disconnect"));
    Step { otherwise, ..step }
}
