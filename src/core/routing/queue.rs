//! Messages that wait for their session, in order of arrival. Only one message of a session is delivered at a
//! time, so none overtakes another.

use std::collections::BTreeMap;

use lyncpin_protocol::id::{SessionId, Timestamp};
use lyncpin_protocol::sip::Message;

use super::{QUEUED_MAX, Sequence};
use crate::dialog::refusal::TryLater;
use crate::session::input::FlowId;

/// Most messages queued for all sessions together.
const ALL_QUEUED_MAX: usize = 4_096;

#[derive(Debug)]
pub struct Queued {
    pub sequence: Sequence,
    pub flow: FlowId,
    /// When it was queued.
    pub since: Timestamp,
    pub message: Box<Message>,
}

/// The present delivery of a session's queue.
#[derive(Debug)]
pub enum Outgoing {
    ToActor { sequence: Sequence, flow: FlowId, since: Timestamp },
    ToNode { node: u64, queued: Queued },
    Confirming,
}

#[derive(Debug, Default)]
struct Queue {
    messages: BTreeMap<Sequence, Queued>,
    /// The present delivery, and its start.
    outgoing: Option<(Outgoing, Timestamp)>,
    /// The records were brought up to date for these messages.
    is_confirmed: bool,
}

#[derive(Debug, Default)]
pub struct Queues {
    by_session: BTreeMap<SessionId, Queue>,
    /// Number of messages.
    count: usize,
}

impl Queues {
    pub fn is_empty(&self) -> bool {
        self.by_session.is_empty()
    }

    /// Whether the session's next message must wait behind others.
    pub fn has(&self, session: &str) -> bool {
        self.by_session.contains_key(session)
    }

    pub fn sessions_count(&self) -> usize {
        self.by_session.len()
    }

    pub fn sessions(&self) -> Vec<SessionId> {
        self.by_session.keys().cloned().collect()
    }

    /// `Err`: the queue of this session or of the node is full.
    pub fn push(&mut self, session: &SessionId, queued: Queued) -> Result<(), (Queued, TryLater)> {
        let session_queued = self.by_session.get(session).map_or(0, |queue| queue.messages.len());
        if session_queued >= QUEUED_MAX {
            return Err((queued, TryLater::QueueFull));
        }
        if self.count >= ALL_QUEUED_MAX {
            return Err((queued, TryLater::Overloaded));
        }
        self.put_back(session, queued);
        Ok(())
    }

    /// Puts back a message that was taken out, even if the queue is full by now.
    pub fn put_back(&mut self, session: &SessionId, queued: Queued) {
        self.count += 1;
        self.by_session.entry(session.clone()).or_default().messages.insert(queued.sequence, queued);
    }

    pub fn pop(&mut self, session: &SessionId) -> Option<Queued> {
        let queue = self.by_session.get_mut(session)?;
        let popped = queue.messages.pop_first().map(|(_, queued)| queued);
        self.count -= usize::from(popped.is_some());
        self.tidy(session);
        popped
    }

    /// When the first message was queued. `None`: there is none, or another one is being delivered.
    pub fn first_since(&self, session: &SessionId) -> Option<Timestamp> {
        let queue = self.by_session.get(session).filter(|queue| queue.outgoing.is_none())?;
        queue.messages.first_key_value().map(|(_, queued)| queued.since)
    }

    /// Removes the first message, for the session's actor; [`Queues::finish`] or [`Queues::undelivered`] follows.
    pub fn deliver(&mut self, session: &SessionId, now: Timestamp) -> Option<Queued> {
        let queue = self.by_session.get_mut(session)?;
        let (sequence, queued) = queue.messages.pop_first()?;
        self.count -= 1;
        queue.outgoing = Some((Outgoing::ToActor { sequence, flow: queued.flow, since: queued.since }, now));
        Some(queued)
    }

    /// Removes the first message, for another node, and keeps it until [`Queues::finish`].
    pub fn relay(&mut self, session: &SessionId, node: u64, now: Timestamp) -> Option<&Queued> {
        let queue = self.by_session.get_mut(session)?;
        let (_, queued) = queue.messages.pop_first()?;
        self.count -= 1;
        match queue.outgoing.insert((Outgoing::ToNode { node, queued }, now)) {
            (Outgoing::ToNode { queued, .. }, _) => Some(queued),
            _ => None,
        }
    }

    pub fn confirm(&mut self, session: &SessionId, now: Timestamp) {
        if let Some(queue) = self.by_session.get_mut(session) {
            queue.outgoing = Some((Outgoing::Confirming, now));
        }
    }

    pub fn confirmed(&mut self, session: &SessionId) {
        if let Some(queue) = self.by_session.get_mut(session) {
            (queue.outgoing, queue.is_confirmed) = (None, true);
        }
    }

    pub fn is_confirmed(&self, session: &SessionId) -> bool {
        self.by_session.get(session).is_some_and(|queue| queue.is_confirmed)
    }

    /// The present delivery, and its start.
    pub fn outgoing(&self, session: &SessionId) -> Option<&(Outgoing, Timestamp)> {
        self.by_session.get(session)?.outgoing.as_ref()
    }

    pub fn is_relaying(&self, session: &SessionId, sequence: Sequence, to: u64) -> bool {
        let outgoing = self.outgoing(session);
        outgoing.is_some_and(|(outgoing, _)| match outgoing {
            Outgoing::ToNode { node, queued } => *node == to && queued.sequence == sequence,
            Outgoing::ToActor { .. } | Outgoing::Confirming => false,
        })
    }

    /// Ends the present delivery. Returns the message if it was relayed.
    pub fn finish(&mut self, session: &SessionId) -> Option<Queued> {
        let outgoing = self.by_session.get_mut(session)?.outgoing.take();
        self.tidy(session);
        match outgoing {
            Some((Outgoing::ToNode { queued, .. }, _)) => Some(queued),
            _ => None,
        }
    }

    /// The actor has not accepted the message of [`Queues::deliver`].
    pub fn undelivered(&mut self, session: &SessionId, message: Box<Message>) {
        let outgoing = self.by_session.get_mut(session).and_then(|queue| queue.outgoing.take());
        if let Some((Outgoing::ToActor { sequence, flow, since }, _)) = outgoing {
            self.put_back(session, Queued { sequence, flow, since, message });
        }
    }

    fn tidy(&mut self, session: &SessionId) {
        let is_done = |queue: &Queue| queue.messages.is_empty() && queue.outgoing.is_none();
        if self.by_session.get(session).is_some_and(is_done) {
            self.by_session.remove(session);
        }
    }
}
