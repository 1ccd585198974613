//! A service that takes several exchanges: its steps, one after the other.

use std::collections::VecDeque;
use std::sync::Arc;

use super::block::Action;
use super::channel::Stage;
use super::channels::Channels;
use crate::csta::{Failure, Outcome};
use crate::id::Moment;
use crate::machine::link::Ticket;

/// Time-out of a step that events must confirm. It must end before the time-out of the whole service (5 s by
/// default).
pub const PATIENCE_MS: u64 = 3_000;
/// Time-out of a phone that was ordered to answer or hold, which normally takes milliseconds. After it, Asterisk
/// answers or holds the call instead.
pub const OBEDIENCE_MS: u64 = 1_000;

#[derive(Clone, Debug)]
pub enum Step {
    /// Continues when Asterisk accepts the action. Most responses report no more than that.
    Ask(Action),
    /// Like `Ask`, but ignores a refusal.
    Try(Action),
    /// Stores the value from the response, or from the event that follows it.
    Read(Action),
    /// Fails unless the value in the response is 1.
    Require(Action, Failure),
    /// Records that the call of this channel is being sent to that number.
    Sent(Arc<str>, String),
    /// Waits until events show that the goal is reached.
    Until(Goal),
    /// Like `Until`, for a phone that was ordered to do it. If it does not, these steps replace this one.
    Obeyed(Goal, Vec<Step>),
}

/// The state that a channel has to reach.
#[derive(Clone, Debug, PartialEq)]
pub enum Goal {
    Begun(Arc<str>),
    Up(Arc<str>),
    Held(Arc<str>),
    Resumed(Arc<str>),
    /// Out of its bridge, with music on hold.
    Parked(Arc<str>),
    /// No longer on hold with music.
    Moved(Arc<str>),
    Bridged(Arc<str>),
    /// In the same bridge as the second channel.
    Together(Arc<str>, Arc<str>),
    Ended(Arc<str>),
}

impl Goal {
    fn channel(&self) -> &str {
        let (Self::Begun(id)
        | Self::Up(id)
        | Self::Held(id)
        | Self::Resumed(id)
        | Self::Parked(id)
        | Self::Moved(id)
        | Self::Bridged(id)
        | Self::Together(id, _)
        | Self::Ended(id)) = self;
        id
    }

    /// Whether an event of this channel can reach the goal, or make it impossible.
    pub fn concerns(&self, channel: &str) -> bool {
        self.channel() == channel || matches!(self, Self::Together(_, other) if **other == *channel)
    }

    /// `None`: the goal cannot be reached any more.
    pub fn is_reached(&self, channels: &Channels) -> Option<bool> {
        let channel = channels.get(self.channel());
        match self {
            Self::Begun(_) => return Some(channel.is_some()),
            Self::Ended(_) => return Some(channel.is_none()),
            _ => {}
        }
        let channel = channel?;
        Some(match self {
            Self::Up(_) => channel.stage == Stage::Up,
            Self::Held(_) => channel.is_held,
            Self::Resumed(_) => !channel.is_held,
            Self::Parked(_) => channel.is_parked,
            Self::Moved(_) => !channel.is_parked,
            Self::Bridged(_) => channel.bridge.is_some(),
            Self::Together(_, other) => channel.bridge.is_some() && channel.bridge == channels.get(other)?.bridge,
            Self::Begun(_) | Self::Ended(_) => true,
        })
    }
}

/// How the outcome of the service is made after its last step.
#[derive(Clone, Debug)]
pub enum Finish {
    Is(Outcome),
    /// Starts a monitor on the device.
    Monitor,
    /// From the values read: always, busy, no answer, as far as the site has them.
    Forwarding,
    /// Also sends the event to the monitors, because Asterisk has none for it.
    Forwarded {
        forwarding_type: String,
        to: Option<String>,
    },
    DoNotDisturb,
    Messages,
}

#[derive(Debug)]
pub struct Job {
    pub ticket: Ticket,
    pub device: Arc<str>,
    pub steps: VecDeque<Step>,
    pub finish: Finish,
    pub values: Vec<String>,
    /// Deadline of the current step, if it has one.
    pub until: Option<Moment>,
    /// Number of the last action. It matches a response to its action.
    pub asked: u32,
    /// An action awaits its response.
    pub is_asking: bool,
}

impl Job {
    pub fn new(ticket: Ticket, device: &str, steps: Vec<Step>, finish: Finish) -> Self {
        Self {
            ticket,
            device: device.into(),
            steps: steps.into(),
            finish,
            values: Vec::new(),
            until: None,
            asked: 0,
            is_asking: false,
        }
    }

    /// The ActionID of the open action.
    pub fn action_id(&self) -> String {
        format!("{}.{}", self.ticket.0, self.asked)
    }
}

/// The ticket and the number of the action in an ActionID.
pub fn ticket_of(action_id: &str) -> Option<(Ticket, u32)> {
    let (ticket, asked) = action_id.split_once('.')?;
    Some((Ticket(ticket.parse().ok()?), asked.parse().ok()?))
}
