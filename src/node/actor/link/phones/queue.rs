//! The order in which a link spends the phone system's capacity. A user's own service never waits here.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use crate::actor::messages::Synchronise;

/// Why a request is needed, the most urgent reason first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Priority {
    /// A command needs this monitor, so it is requested at once. So is a stop for which the other node waits.
    Command,
    /// The phone has calls, or a snapshot must show whether it has. Stray and replaced monitors are also stopped here.
    Calls,
    /// A new session waits for its monitor.
    SignIn,
    /// An existing session without calls needs its monitor again, as after a failover or a lost link.
    Unmonitored,
    /// A session is about to move to this node, or may move to this server.
    Switchover,
    /// A monitor has no subscriber left.
    Stop,
    /// A session needs do-not-disturb or forwarding, or a monitored phone's calls are checked again.
    Settings,
    /// A phone of the other node gets a standby monitor.
    Standby,
    /// The settings of such a phone are read in advance.
    StandbySettings,
    /// A probe checks that an idle phone's monitor still exists.
    Audit,
}

impl Priority {
    /// Whether no call is hidden while the request waits. It then also yields to the other node.
    pub fn is_background(self) -> bool {
        self >= Self::Stop
    }

    /// Whether the request has another cause than a user's command or sign-in.
    pub fn is_routine(self) -> bool {
        !matches!(self, Self::Command | Self::SignIn)
    }
}

/// A place in the queue.
#[derive(Debug)]
pub enum Job {
    /// The request that this phone needs when its turn comes.
    Phone(Arc<str>),
    /// A session's request for its phone's calls or settings.
    Query(Box<Synchronise>),
    /// The cross-reference id of a monitor that belongs to no phone of the table.
    Stop(Arc<str>),
}

/// The jobs of each priority, in order of arrival. A phone or a session has only a few.
#[derive(Debug, Default)]
pub struct Queue(BTreeMap<Priority, VecDeque<Job>>);

impl Queue {
    pub fn push_back(&mut self, priority: Priority, job: Job) {
        self.0.entry(priority).or_default().push_back(job);
    }

    pub fn push_front(&mut self, priority: Priority, job: Job) {
        self.0.entry(priority).or_default().push_front(job);
    }

    pub fn next_priority(&self) -> Option<Priority> {
        self.0.keys().next().copied()
    }

    pub fn pop(&mut self) -> Option<(Priority, Job)> {
        let mut first = self.0.first_entry()?;
        let next = (*first.key(), first.get_mut().pop_front()?);
        if first.get().is_empty() {
            first.remove();
        }
        Some(next)
    }
}
