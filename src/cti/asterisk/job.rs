//! A service that takes several exchanges: first the queries of its plan, then its steps.
//!
//! A service is done whole or refused whole. The plan refuses what it can foresee before the first step. If a step
//! fails or the service times out, the job ends the channels that it has opened, and resumes the calls that it has held.

use std::collections::{BTreeMap, VecDeque};

use lyncpin_core::link::InvokeId;
use lyncpin_protocol::csta::{ConnectionId, Failure, Outcome, Service};
use lyncpin_protocol::id::Timestamp;

use super::Output;
use super::block::Action;
use super::channel::{ChannelId, DialState, Stage};
use super::channels::Channels;
use super::monitors::Endpoint;
use super::originated::Purpose;
use super::refusal::Refusal;
use super::setting_changes::MonitorReason;

/// Time-out of a step that events must confirm. It must end before the time-out of the whole service (5 s by
/// default).
pub const STEP_TIMEOUT_MS: u64 = 3_000;
/// Time-out of a phone that is to answer, hold or resume. Most take milliseconds, a busy one more than a second.
pub const PHONE_TIMEOUT_MS: u64 = 2_500;

/// Time for a phone whose call has ended to be free for the next one.
pub const FREE_AFTER_MS: u64 = 150;
/// See [`Step::RepeatIfBusy`]. Together the repeats wait as long as any other step waits for a phone.
pub const REPEATS_MAX: u8 = (PHONE_TIMEOUT_MS / FREE_AFTER_MS) as u8;

/// The steps that replace another one, or the reason why there are none.
pub type Fallback = Result<Vec<Step>, Refusal>;

#[derive(Clone, Debug)]
pub enum Step {
    /// Sends the actions in one piece, so that a failing node sends all or none. Continues when Asterisk has accepted
    /// them. Most responses report no more than that.
    Send(Vec<Action>),
    /// Sends the actions like `Send`, but ignores refusals.
    Try(Vec<Action>),
    /// Waits until events show that the goal is reached.
    Until(Goal),
    /// Sends the phone a request, then continues as `AwaitPhone`.
    Command(Action, Goal, Fallback),
    /// Like `Until`, for something that the phone has to do.
    AwaitPhone(Goal, Fallback),
    Pause(u64),
    /// From here on, a failure sends these actions.
    OnFailure(Vec<Action>),
    /// From here on, a failure must not leave this call on hold.
    ResumeOnFailure(ConnectionId),
    /// From here on, a call that the phone refuses as busy is repeated. Asterisk delays its BYE while a re-INVITE is
    /// open, so the phone may still have a call that has ended.
    RepeatIfBusy,
    /// Records that the call with this id is being sent to that number.
    Sent(String, String),
    /// Plans the service again.
    Replan,
}

/// The state that a channel has to reach.
#[derive(Clone, Debug, PartialEq)]
pub enum Goal {
    Begun(ChannelId),
    /// Its phone has accepted or refused it. See [`silent_phones`](super::silent_phones) for one that does neither.
    Acknowledged(ChannelId),
    /// Its phone rings, or has picked up.
    Accepted(ChannelId),
    Up(ChannelId),
    Held(ChannelId),
    Resumed(ChannelId),
    Bridged(ChannelId),
    /// In the same bridge as the second channel.
    Together(ChannelId, ChannelId),
    /// No longer in a call with the second channel. It is not enough that the second one has left the bridge: it
    /// returns from a parking lot that is full.
    Parted(ChannelId, ChannelId),
    /// This replacement has taken the call of the channel that it replaces.
    Replaced(ChannelId),
    Ended(ChannelId),
}

impl Goal {
    fn channel(&self) -> &str {
        let (Self::Begun(id)
        | Self::Acknowledged(id)
        | Self::Accepted(id)
        | Self::Up(id)
        | Self::Held(id)
        | Self::Resumed(id)
        | Self::Bridged(id)
        | Self::Together(id, _)
        | Self::Parted(id, _)
        | Self::Replaced(id)
        | Self::Ended(id)) = self;
        id
    }

    /// The second channel on which it depends.
    fn other(&self) -> Option<&str> {
        match (self, Purpose::of(self.channel())) {
            (Self::Together(_, other) | Self::Parted(_, other), _) => Some(other),
            (Self::Replaced(_), Some(Purpose::Replaces(replaced))) => Some(replaced),
            _ => None,
        }
    }

    /// Whether an event of this channel can reach the goal, or make it impossible.
    pub fn concerns(&self, channel: &str) -> bool {
        self.channel() == channel || self.other() == Some(channel)
    }

    /// `None`: the goal cannot be reached any more.
    pub fn is_reached(&self, channels: &Channels) -> Option<bool> {
        let (channel, other) = (channels.get(self.channel()), self.other().and_then(|other| channels.get(other)));
        Some(match self {
            Self::Begun(_) => channel.is_some(),
            Self::Ended(_) => channel.is_none(),
            Self::Acknowledged(_) => channel.is_none_or(|channel| channel.stage > Stage::Down),
            Self::Accepted(_) => channel?.stage >= Stage::Ringing,
            Self::Up(_) => channel?.stage == Stage::Up,
            Self::Held(_) => channel?.is_held,
            Self::Resumed(_) => !channel?.is_held,
            Self::Bridged(_) => channel?.bridge.is_some(),
            Self::Together(..) => channel?.bridge == other?.bridge && other?.bridge.is_some(),
            Self::Parted(..) => match (channel.and_then(|channel| channel.bridge.as_ref()), other) {
                (Some(bridge), Some(other)) => other.bridge.as_ref().is_some_and(|entered| entered != bridge),
                _ => true,
            },
            Self::Replaced(_) if channel?.stage == Stage::Up => channel?.is_attached(),
            Self::Replaced(_) => {
                return other.filter(|replaced| !replaced.dial_is(DialState::Cancelled)).map(|_| false);
            }
        })
    }

    /// Why it was not reached. `is_late`: it timed out.
    pub fn refusal(&self, channels: &Channels, is_late: bool) -> Refusal {
        let is_there = |id: &str| channels.get(id).is_some_and(|channel| !channel.dial_is(DialState::Cancelled));
        match self {
            Self::Replaced(_) if self.other().is_some_and(is_there) => Refusal::no_auto_answer(),
            Self::Begun(_) => Refusal::no_events(),
            Self::Parted(..) => Failure::resource_busy().into(),
            Self::Accepted(_) => Refusal::no_second_call(),
            _ if is_late => Failure::device_out_of_service().into(),
            _ => Failure::invalid_connection_id().into(),
        }
    }
}

/// How the outcome of the service is made after its last step.
#[derive(Clone, Debug)]
pub enum Finish {
    Is(Outcome),
    /// Starts a monitor on the device.
    Monitor(Endpoint),
    /// The outcome of a service for the user with this extension.
    ForUser(String, Outcome),
    /// Also reports the forwarding of this type to this number, because Asterisk has no event for it.
    Forwarded {
        extension: String,
        forwarding_type: String,
        to: String,
    },
}

/// Asterisk's answers to the queries of a plan.
pub type Answers = BTreeMap<Action, String>;

#[derive(Debug)]
pub struct Job {
    pub service: Service,
    pub occasion: MonitorReason,
    pub answers: Answers,
    pub steps: VecDeque<Step>,
    /// `None` while the plan is not complete.
    pub finish: Option<Finish>,
    /// The actions without a response, by their numbers.
    pub open: BTreeMap<u32, Action>,
    /// The number of actions so far.
    pub sent: u32,
    /// The first refusal among the actions of this step.
    pub refusal: Option<Refusal>,
    /// Deadline of the current step, if it has one.
    pub until: Option<Timestamp>,
    pub on_failure: Vec<Action>,
    /// The calls that a failure must not leave on hold.
    pub held: Vec<ConnectionId>,
    /// Set when the service has failed. The remaining steps undo it.
    pub failure: Option<Failure>,
    /// The number of actions when the phone last refused a call as busy.
    pub busy_after: Option<u32>,
    pub repeats_left: u8,
    /// Asterisk has reported a failed call whose channel it had not shown. That channel may never exist.
    pub has_failed_call: bool,
    /// The actions of the latest step that has sent any.
    last_sent: Vec<Action>,
    /// No session waits for the outcome any more.
    pub is_abandoned: bool,
}

impl Job {
    pub fn new(service: Service) -> Self {
        Self {
            service,
            occasion: MonitorReason::Service,
            answers: Answers::new(),
            steps: [Step::Replan].into(),
            finish: None,
            open: BTreeMap::new(),
            sent: 0,
            refusal: None,
            until: None,
            on_failure: Vec::new(),
            held: Vec::new(),
            failure: None,
            busy_after: None,
            repeats_left: 0,
            has_failed_call: false,
            last_sent: Vec::new(),
            is_abandoned: false,
        }
    }

    pub fn on(self, occasion: MonitorReason) -> Self {
        Self { occasion, ..self }
    }

    /// Resumes a call although no session has asked for it.
    pub fn resuming(call: ConnectionId) -> Self {
        Self { is_abandoned: true, ..Self::new(Service::RetrieveCall { call }) }
    }

    pub fn has_steps_to_undo(&self) -> bool {
        !self.on_failure.is_empty() || !self.held.is_empty()
    }

    /// Replaces the remaining steps by those that undo the service. They begin with the next tick.
    pub fn undo(&mut self, failure: Failure, now: Timestamp) {
        let on_failure = std::mem::take(&mut self.on_failure);
        self.plan_again(on_failure, now);
        self.failure = Some(failure);
        self.answers.clear();
    }

    /// Drops the remaining steps, and refuses the service at this time.
    pub fn fail_at(&mut self, failure: Failure, at: Timestamp) {
        self.steps = [Step::Pause(0)].into();
        self.until = Some(at);
        self.finish = Some(Finish::Is(Outcome::Failed(failure)));
    }

    /// Drops the remaining steps. With the next tick, it sends these actions and makes a new plan.
    fn plan_again(&mut self, actions: Vec<Action>, now: Timestamp) {
        self.steps = [Step::Pause(0), Step::Try(actions), Step::Replan].into();
        self.until = Some(now);
        self.finish = None;
        self.refusal = None;
        self.open.clear();
    }

    /// Whether one of its remaining steps waits for this.
    pub fn awaits(&self, goal: &Goal) -> bool {
        self.steps.iter().any(|step| matches!(step, Step::Until(awaited) if awaited == goal))
    }

    /// Whether it goes on if the phone refuses the call with this id as busy.
    pub fn survives_busy(&self, id: &ChannelId) -> bool {
        let is_second_call = self.awaits(&Goal::Accepted(id.clone()));
        if self.repeats_left > 0 {
            is_second_call || self.awaits(&Goal::Replaced(id.clone()))
        } else {
            is_second_call && self.busy_after.is_none()
        }
    }

    /// Repeats the call that the phone has refused as busy, or makes a plan for a phone that takes only one call.
    pub fn go_on_after_busy(&mut self, id: &ChannelId, now: Timestamp) {
        self.busy_after = Some(self.sent);
        if self.repeats_left == 0 {
            return self.plan_again(Vec::new(), now);
        }
        self.repeats_left -= 1;
        self.open.clear();
        self.until = Some(now.after_ms(FREE_AFTER_MS));
        let call = Step::Send(self.last_sent.clone());
        self.insert(vec![Step::Pause(FREE_AFTER_MS), call, Step::Until(Goal::Begun(id.clone()))]);
    }

    /// Writes the actions, and waits for their responses.
    pub fn send(&mut self, invoke_id: InvokeId, actions: Vec<Action>, now: Timestamp) -> Output {
        let mut bytes = Vec::new();
        for action in &actions {
            self.sent += 1;
            bytes.extend(action.clone().written(&format!("{}.{}", invoke_id.0, self.sent)));
            self.open.insert(self.sent, action.clone());
        }
        self.last_sent = actions;
        if !self.is_abandoned {
            return Output::WriteFor { invoke_id, bytes };
        }
        // The time-out of the service no longer ends this job.
        self.until = Some(now.after_ms(STEP_TIMEOUT_MS));
        Output::WriteToAct(bytes)
    }

    pub fn insert(&mut self, steps: Vec<Step>) {
        steps.into_iter().rev().for_each(|step| self.steps.push_front(step));
    }

    /// The goal that it waits for.
    pub fn goal(&self) -> Option<&Goal> {
        match self.steps.front()? {
            Step::Until(goal) | Step::AwaitPhone(goal, _) => Some(goal),
            _ => None,
        }
    }
}

/// The invoke id and the number of the action in an ActionID.
pub fn invoke_id_of(action_id: &str) -> Option<(InvokeId, u32)> {
    let (invoke_id, number) = action_id.split_once('.')?;
    Some((InvokeId(invoke_id.parse().ok()?), number.parse().ok()?))
}
