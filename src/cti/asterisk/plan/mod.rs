//! The actions that carry out a service, and the events that prove it.
//!
//! A plan is a pure function of the channels and of Asterisk's answers. If it needs an answer that it does not have,
//! it stops with the query, and is made again when the answer has come. A user's service remembers nothing from
//! earlier ones, so a changed context or another phone counts at once.

mod answering;
mod contacts;
mod dialling;
mod features;
mod holding;
mod joining;
mod users;

use std::collections::BTreeSet;

use lyncpin_config::{Cti, SideEffect};
use lyncpin_core::link::InvokeId;
use lyncpin_protocol::csta::{ConnectionId, Failure, LocalState, MonitorObject, Outcome, Service};
use lyncpin_protocol::id::Timestamp;

pub use self::features::offered;
pub use self::users::logged_in_user;
use super::actions::read;
use super::block::Action;
use super::channel::{Channel, DialState};
use super::channels::Channels;
use super::examination::Module;
use super::job::{Answers, Fallback, Finish, Goal, Step};
use super::phones::Phones;
use super::refusal::Refusal;
use super::view::{Leg, view};
use crate::asterisk::actions::{NORMAL_CLEARING, hang_up, read_on};
use crate::asterisk::dial_plan::local_pair;
use crate::asterisk::originated::{hang_up_id, is_join_of};
use crate::asterisk::route::USER_BUSY;

/// The data from which a plan is made.
pub struct Planner<'a> {
    pub link: &'a Cti,
    pub channels: &'a Channels,
    pub phones: &'a Phones,
    pub missing: &'a BTreeSet<Module>,
    pub answers: &'a Answers,
    /// The calls that this service has held so far.
    pub held: &'a [ConnectionId],
    /// The phone has refused a second call in this service.
    pub takes_one_call: bool,
    pub invoke_id: InvokeId,
    pub now: Timestamp,
}

/// Why there is no plan.
#[derive(Debug)]
pub enum Stop {
    /// Asterisk must answer these queries first.
    Query(Vec<Action>),
    /// A channel is in the middle of a step.
    Await(Goal),
    Refuse(Refusal),
}

impl<R: Into<Refusal>> From<R> for Stop {
    fn from(refusal: R) -> Self {
        Self::Refuse(refusal.into())
    }
}

pub type Planned<T> = Result<T, Stop>;
type Plan = Planned<(Vec<Step>, Finish)>;
type Steps = Planned<Vec<Step>>;

impl<'a> Planner<'a> {
    pub fn plan(&self, service: &Service) -> Plan {
        let is = |steps: Steps, outcome: Outcome| Ok((steps?, Finish::Is(outcome)));
        match service {
            Service::MonitorStart { object: MonitorObject::Device(device), .. } => {
                Ok((Vec::new(), Finish::Monitor(self.endpoint(device)?)))
            }
            Service::MakeCall { calling, called, auto_originate, correlator } => {
                let prompts = auto_originate.as_deref() == Some("prompt");
                let (steps, id) = self.dial(calling, called, correlator.as_deref(), prompts)?;
                Ok((steps, Finish::Is(Outcome::MakeCall { calling: ConnectionId::new(id, calling.as_str()) })))
            }
            Service::ConsultationCall { existing, consulted, correlator } => {
                let (steps, id) = self.consult(existing, consulted, correlator.as_deref())?;
                let initiated = ConnectionId::new(id, existing.device.as_str());
                is(Ok(steps), Outcome::ConsultationCall { initiated })
            }
            Service::AnswerCall { call } => is(self.answer(call), Outcome::AnswerCall),
            Service::ClearConnection { connection, .. } => is(self.clear(connection), Outcome::ClearConnection),
            Service::ClearCall { call } => is(self.clear_all(call), Outcome::ClearCall),
            Service::HoldCall { call } => is(self.hold(call), Outcome::HoldCall),
            Service::RetrieveCall { call } => is(self.retrieve(call, false), Outcome::RetrieveCall),
            Service::AlternateCall { held, active } => {
                let retrieve = self.retrieve(held, false)?;
                is(Ok([self.hold(active)?, retrieve].concat()), Outcome::AlternateCall)
            }
            Service::ReconnectCall { active, held } => {
                let retrieve = self.retrieve(held, true)?;
                is(Ok([self.clear(active)?, retrieve].concat()), Outcome::ReconnectCall)
            }
            Service::GenerateDigits { connection, characters } => {
                is(self.digits(connection, characters), Outcome::GenerateDigits)
            }
            Service::TransferCall { held, active } => self.transfer(held, active),
            Service::SingleStepTransferCall { active, to } => self.single_step_transfer(active, to),
            Service::DeflectCall { call, to } => is(self.deflect(call, to), Outcome::DeflectCall),
            Service::ConferenceCall { held, active } => self.conference(held, active),
            Service::SetForwarding { device, forwarding_type, activate, to } => {
                self.set_forwarding(device, forwarding_type, activate.then(|| to.as_deref().unwrap_or_default()))
            }
            Service::GetForwarding { device } => self.forwarding(device),
            Service::SetDoNotDisturb { device, on } => self.set_do_not_disturb(device, *on),
            Service::GetDoNotDisturb { device } => self.do_not_disturb(device),
            Service::GetMessageWaitingIndicator { device } => self.messages(device),
            Service::GetCstaFeatures { line: Some(device) } => self.features(device),
            _ => Err(Failure::service_not_supported().into()),
        }
    }

    /// Resumes the call that a failed service has held, unless the user is in another call by now.
    pub fn undo(&self, failure: &Failure) -> Plan {
        let mut steps = Vec::new();
        if let Some(call) = self.held.last() {
            let legs = view(self.channels, &call.device, self.now).legs;
            if legs.values().all(|leg| matches!(leg.call.local, LocalState::Hold | LocalState::Alerting)) {
                steps = self.retrieve(call, false)?;
            }
        }
        Ok((steps, Finish::Is(Outcome::Failed(failure.clone()))))
    }

    /// Asterisk's answers, which are asked for together.
    fn request_all(&self, queries: Vec<Action>) -> Planned<Vec<&'a str>> {
        let answers = queries.iter().map(|query| self.answers.get(query).map(String::as_str));
        answers
            .collect::<Option<_>>()
            .ok_or_else(|| Stop::Query(queries.into_iter().filter(|query| !self.answers.contains_key(query)).collect()))
    }

    fn query<const N: usize>(&self, queries: [Action; N]) -> Planned<[&'a str; N]> {
        let answers = self.request_all(queries.into())?;
        Ok(std::array::from_fn(|at| answers[at]))
    }

    /// A call with the device's own channel.
    fn leg(&self, connection: &ConnectionId) -> Planned<(Leg, &'a Channel)> {
        let leg = view(self.channels, &connection.device, self.now).legs.remove(&connection.call);
        let channel = leg.as_ref().and_then(|leg| self.channels.get(&leg.local));
        Ok(leg.zip(channel).ok_or_else(Failure::invalid_connection_id)?)
    }

    /// Waits for the bridges of a call that was answered a moment ago.
    fn settled(&self, device_channel: &Channel) -> Planned<()> {
        let answered = self
            .channels
            .called_by(device_channel)
            .chain(self.channels.called_by(self.channels.stand_in(device_channel)))
            .chain([device_channel])
            .filter(|one| one.dial_is(DialState::Answered));
        let mut both = answered.filter_map(|called| Some([called, self.channels.caller_of(called)?])).flatten();
        match both.find(|channel| channel.bridge.is_none()) {
            Some(channel) => Err(Stop::Await(Goal::Bridged(channel.id.clone()))),
            None => Ok(()),
        }
    }

    fn allowed(&self, side_effect: SideEffect) -> Planned<()> {
        if self.link.side_effects.contains(&side_effect) {
            Ok(())
        } else {
            Err(Refusal::of_side_effect(side_effect).into())
        }
    }

    fn loaded(&self, module: Module) -> Planned<()> {
        let refusal = || Refusal { failure: Failure::service_not_supported(), advice: Some(module.advice()) };
        if self.missing.contains(&module) { Err(refusal().into()) } else { Ok(()) }
    }
}

/// Keeps a refusal for the case that these steps are needed.
fn fallback(steps: Steps) -> Planned<Fallback> {
    match steps {
        Ok(steps) => Ok(Ok(steps)),
        Err(Stop::Refuse(refusal)) => Ok(Err(refusal)),
        Err(stop) => Err(stop),
    }
}

/// The query for a setting of an endpoint. Unlike `PJSIPShowEndpoint`, its answer has no password.
pub fn setting(device: &str, name: &str) -> Action {
    read(&format!("PJSIP_ENDPOINT({device},{name})"))
}

/// The query for the device state of an endpoint. It is `INVALID` for any other name.
fn state_of(device: &str) -> Action {
    read(&format!("DEVICE_STATE(PJSIP/{device})"))
}

/// Whether the text can be one argument of a dial plan function.
fn is_plain(text: &str) -> bool {
    !text.is_empty() && text.chars().all(|c| c.is_alphanumeric() || "+*#_-.@".contains(c))
}

/// The device that requests the service.
pub fn device_of(service: &Service) -> &str {
    match service {
        Service::MonitorStart { object: MonitorObject::Device(device), .. }
        | Service::SetForwarding { device, .. }
        | Service::GetForwarding { device }
        | Service::SetDoNotDisturb { device, .. }
        | Service::GetDoNotDisturb { device }
        | Service::GetMessageWaitingIndicator { device }
        | Service::GetCstaFeatures { line: Some(device) }
        | Service::MakeCall { calling: device, .. } => device,
        Service::AnswerCall { call }
        | Service::RetrieveCall { call }
        | Service::DeflectCall { call, .. }
        | Service::ConsultationCall { existing: call, .. }
        | Service::AlternateCall { held: call, .. }
        | Service::ReconnectCall { held: call, .. }
        | Service::ConferenceCall { held: call, .. }
        | Service::TransferCall { held: call, .. }
        | Service::SingleStepTransferCall { active: call, .. } => &call.device,
        _ => "",
    }
}

impl<'a> Planner<'a> {
    /// The channels of a call at its device. It may ring at several contacts.
    fn channels_of(&self, call: &ConnectionId) -> impl Iterator<Item = &'a Channel> {
        self.channels.of_device(&call.device).filter(|channel| *channel.call == *call.call)
    }

    fn clear(&self, call: &ConnectionId) -> Steps {
        let (leg, channel) = self.leg(call)?;
        if leg.call.local == LocalState::Alerting {
            // With the cause "busy", the caller's dial plan continues as if the phone had refused.
            return Ok(end(self.channels_of(call), USER_BUSY));
        }
        let steps = end(self.channels_of(call), NORMAL_CLEARING);
        if channel.dialled.is_some() || !self.is_queue_member(channel)? {
            return Ok(steps);
        }
        // A queue does not notice the action `Hangup`, and would log that the caller has hung up.
        let (writes, originate) = local_pair(
            &hang_up_id(&channel.id),
            ("SoftHangup", &channel.name),
            "brief",
            &[("Answer", ""), ("Wait", "2")],
        );
        Ok(vec![Step::Try(writes), Step::Command(originate, Goal::Ended(channel.id.clone()), Ok(steps))])
    }

    /// Whether a queue has called this channel directly, without a Local pair.
    fn is_queue_member(&self, channel: &Channel) -> Planned<bool> {
        Ok(self.query([read_on(&channel.id, "CHANNEL(appname)")])? == ["AppQueue"])
    }

    /// Only the host of a conference ends it for all. In every other call the phone could only leave.
    fn clear_all(&self, call: &ConnectionId) -> Steps {
        let (_, channel) = self.leg(call)?;
        let far_ends = self.channels.far_ends(channel);
        let is_host =
            !far_ends.has_room && self.channels.bridged_with(channel).any(|member| is_join_of(&channel.id, &member.id));
        let others = far_ends.parties().filter(|_| is_host).map(|party| hang_up(&party.id, NORMAL_CLEARING));
        Ok([vec![Step::Try(others.collect())], self.clear(call)?].concat())
    }
}

/// Hangs up these channels and waits for their ends. One that ends by itself meanwhile is no failure.
fn end<'a>(channels: impl IntoIterator<Item = &'a Channel>, cause: u16) -> Vec<Step> {
    let ended = |channel: &Channel| (hang_up(&channel.id, cause), Step::Until(Goal::Ended(channel.id.clone())));
    let (actions, ends): (Vec<_>, Vec<_>) = channels.into_iter().map(ended).unzip();
    [vec![Step::Try(actions)], ends].concat()
}

// Digits that a user presses in the client during a call.

/// Duration of each digit.
const DIGIT_MS: u64 = 100;
const DIGITS_MAX: usize = 32;

impl Planner<'_> {
    /// Asterisk receives the digits on the user's own channel, as from the phone's keys. So they reach a prompt that
    /// runs before the call is connected. To send them on another channel is unsafe: `PlayDTMF` then calls the channel
    /// driver without a lock, also if the channel has just ended.
    fn digits(&self, call: &ConnectionId, characters: &str) -> Steps {
        let (leg, channel) = self.leg(call)?;
        if leg.call.local != LocalState::Connected {
            return Err(Failure::invalid_connection_state().into());
        }
        let is_digit = |c: char| c.is_ascii_digit() || matches!(c, '*' | '#' | 'A'..='D');
        if characters.is_empty() || characters.len() > DIGITS_MAX || !characters.chars().all(is_digit) {
            return Err(Failure::invalid_parameter_value().into());
        }
        let play = |digit: char| {
            let play = Action::new("PlayDTMF").with("Channel", &channel.id).with("Digit", &digit.to_string());
            let play = play.with("Duration", &DIGIT_MS.to_string()).with("Receive", "true");
            // Asterisk only queues the digit.
            [Step::Send(vec![play]), Step::Pause(DIGIT_MS)]
        };
        Ok(characters.chars().flat_map(play).collect())
    }
}
