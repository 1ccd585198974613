//! The sessions that are bound to one link, and when each is notified that the link is up.
//!
//! After an interruption, a session is notified when the table follows its phone again, or as soon as its user waits.

use std::collections::{HashMap, HashSet, VecDeque};
use std::sync::Arc;

use actix::Recipient;
use actix::prelude::SendError;
use lyncpin_core::failover::server_choice::Presence;
use lyncpin_protocol::id::{SessionId, Timestamp};

use super::phones::Notice;
use super::{LinkActor, outputs, services};
use crate::actor::messages::{FromLink, TRIAL};

/// Sessions that are notified together. The requests of many more would overflow the link's mailbox.
const NOTIFIED_AT_ONCE: usize = 256;

/// Receives a device, and what the link's server now reports about it.
pub(super) type OnPresence = Box<dyn Fn(&Arc<str>, Presence) + Send>;

/// The bound sessions by their ids.
#[derive(Debug, Default)]
pub(super) struct Sessions {
    /// Boxed: a hash table reserves up to twice as many places as it has entries, and an idle user should need
    /// little memory.
    bound: HashMap<SessionId, Box<Bound>>,
    /// Sessions that must synchronise, and do not wait for the table.
    pub(super) to_notify: VecDeque<SessionId>,
    /// Sessions that have waited for the link, and whose phones are not in the table yet.
    unsubscribed: HashSet<SessionId>,
}

/// One bound session.
#[derive(Debug)]
pub(super) struct Bound {
    pub(super) inbox: Inbox,
    pub(super) has_calls: bool,
    /// Its user has sent a request since the link was lost.
    pub(super) is_awaited: bool,
    /// The session was notified that the link is up in this generation.
    pub(super) is_notified_up: bool,
}

impl Sessions {
    /// A second bind replaces the first.
    pub(super) fn bind(&mut self, session: SessionId, inbox: Recipient<FromLink>, has_calls: bool) {
        match self.bound.get_mut(&session) {
            Some(bound) => {
                bound.inbox.replace(inbox);
                bound.has_calls = has_calls;
                bound.is_notified_up = false;
            }
            None => {
                let bound = Bound { inbox: Inbox::new(inbox), has_calls, is_awaited: false, is_notified_up: false };
                self.bound.insert(session, Box::new(bound));
            }
        }
    }

    pub(super) fn unbind(&mut self, session: &SessionId) {
        self.bound.remove(session);
        self.unsubscribed.remove(session);
    }

    /// The link's own probe has no phone, so it does not count.
    pub(super) fn add_unsubscribed(&mut self, session: SessionId) {
        if !services::is_probe(&session) {
            self.unsubscribed.insert(session);
        }
    }

    /// The session has named its phone, or needs none.
    pub(super) fn remove_unsubscribed(&mut self, session: &SessionId) {
        self.unsubscribed.remove(session);
    }

    pub(super) fn of_mut(&mut self, session: &SessionId) -> Option<&mut Bound> {
        self.bound.get_mut(session).map(Box::as_mut)
    }

    /// Those with calls or a waiting user come first. Then they are sorted by id, so that the simulator can repeat a run.
    pub(super) fn in_order(&self, is_meant: impl Fn(&SessionId, &Bound) -> bool) -> Vec<SessionId> {
        let mut meant = Vec::from_iter(self.bound.iter().filter(|(session, bound)| is_meant(session, bound)));
        meant.sort_unstable_by_key(|(session, bound)| (!bound.has_calls && !bound.is_awaited, *session));
        meant.into_iter().map(|(session, _)| session.clone()).collect()
    }

    pub(super) fn is_bound(&self, session: &SessionId) -> bool {
        self.bound.contains_key(session)
    }

    pub(super) fn is_notified_up(&self, session: &SessionId) -> bool {
        self.bound.get(session).is_some_and(|bound| bound.is_notified_up)
    }

    pub(super) fn len(&self) -> usize {
        self.bound.len()
    }
}

impl LinkActor {
    /// The phones whose calls would be hidden now. A session that could not name its phone yet counts as one.
    pub(super) fn unmonitored(&self) -> usize {
        self.phones.unmonitored() + self.sessions.unsubscribed.len()
    }

    /// Notifies a session that the link is up, once in each generation.
    pub(super) fn notify_up(&mut self, session: &SessionId) {
        let Some(bound) = self.sessions.of_mut(session) else { return };
        if std::mem::replace(&mut bound.is_notified_up, true) {
            return;
        }
        bound.is_awaited = false;
        let now = self.clock.now();
        self.phones.notified(session, now);
        if self.deliver(session, FromLink::Up { generation: self.machine.generation() }) == Delivery::Gone {
            self.phones.leave(session, now);
        }
    }

    /// Makes the sessions synchronise, except those that wait for the table.
    pub(super) fn notify_all(&mut self) {
        let is_due =
            |session: &SessionId, bound: &Bound| bound.is_notified_up || !self.phones.has_subscription(session);
        self.sessions.to_notify = self.sessions.in_order(is_due).into();
        self.notify_some();
    }

    pub(super) fn notify_some(&mut self) {
        for _ in 0..NOTIFIED_AT_ONCE {
            let Some(session) = self.sessions.to_notify.pop_front() else { return };
            if self.sessions.is_notified_up(&session) {
                self.deliver(&session, FromLink::Missed);
            } else {
                self.notify_up(&session);
            }
        }
    }

    pub(super) fn notify_down(&mut self, now: Timestamp) {
        self.sessions.to_notify.clear();
        for session in self.sessions.in_order(|_, bound| bound.is_notified_up) {
            if let Some(bound) = self.sessions.of_mut(&session) {
                bound.is_notified_up = false;
            }
            if self.deliver(&session, FromLink::Down) == Delivery::Gone {
                self.phones.leave(&session, now);
            } else if !self.may_follow_unasked() || !self.phones.has_subscription(&session) {
                self.phones.leave(&session, now);
                self.sessions.add_unsubscribed(session);
            }
        }
    }

    /// Carries out what the table has decided.
    pub(super) fn execute_notices(&mut self) {
        for notice in self.phones.take_notices() {
            match notice {
                Notice::Deliver(session, message) => {
                    if let FromLink::Event(event) = &message {
                        outputs::trace_reported(&self.tap, &self.config.name, &session, event);
                    }
                    self.deliver(&session, message);
                }
                Notice::Resume(session) => self.notify_up(&session),
                Notice::Presence(device) => (self.on_presence)(&device, self.phones.presence(&device)),
                Notice::Wake(session) if session.as_str() == TRIAL => {}
                Notice::Wake(session) => (self.wake_session)(&session),
                Notice::Served { xref, is_served } => self.driver.set_standby(&xref, !is_served),
                Notice::MonitorLimit => (self.on_monitor_limit)(),
                Notice::StandbyRefused(result) => self.report_standby_refusal(&result),
            }
        }
    }

    pub(super) fn deliver(&mut self, session: &SessionId, message: FromLink) -> Delivery {
        let Some(bound) = self.sessions.of_mut(session) else { return Delivery::Gone };
        let is_event = matches!(message, FromLink::Event(_));
        let delivery = bound.inbox.deliver(message);
        if delivery == Delivery::Stuck {
            self.missed_events += u64::from(is_event);
            self.stuck.insert(session.clone());
        }
        delivery
    }
}

/// Delivers in order. Events that do not fit are dropped and replaced by one `Missed`. All other messages are
/// kept until there is room: each service has exactly one result, and only the last `Up` and `Down` matter. So
/// the number of kept messages is bounded by the pending services.
///
/// All deliveries use one recipient. actix bounds a mailbox by parking each sender that finds it full, so a new
/// clone for each message would never be refused.
#[derive(Debug)]
pub(super) struct Inbox {
    recipient: Recipient<FromLink>,
    /// Boxed, because it is nearly always absent.
    backlog: Option<Box<Backlog>>,
    missed: bool,
}

/// The messages that wait for room in the mailbox, oldest first.
#[derive(Debug, Default)]
struct Backlog {
    messages: VecDeque<FromLink>,
}

/// The result of a delivery.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Delivery {
    Done,
    /// Some messages are kept or were dropped: call `flush` again later.
    Stuck,
    /// The actor has exited. Its supervisor will bind a new one, or unbind the session.
    Gone,
}

impl Inbox {
    pub(super) fn new(recipient: Recipient<FromLink>) -> Self {
        Self { recipient, backlog: None, missed: false }
    }

    /// The session has a new actor. Kept messages are for the session, so they stay.
    pub(super) fn replace(&mut self, recipient: Recipient<FromLink>) {
        self.recipient = recipient;
    }

    pub(super) fn deliver(&mut self, message: FromLink) -> Delivery {
        if self.is_stuck() {
            self.keep(message);
            return self.flush();
        }
        match self.recipient.try_send(message) {
            Ok(()) => Delivery::Done,
            Err(SendError::Full(message)) => {
                self.keep(message);
                Delivery::Stuck
            }
            Err(SendError::Closed(message)) => {
                self.keep_if_owed(message);
                Delivery::Gone
            }
        }
    }

    pub(super) fn flush(&mut self) -> Delivery {
        while let Some(message) = self.backlog.as_mut().and_then(|backlog| backlog.messages.pop_front()) {
            match self.recipient.try_send(message) {
                Ok(()) => {}
                Err(SendError::Full(message)) => {
                    self.backlog.get_or_insert_default().messages.push_front(message);
                    return Delivery::Stuck;
                }
                Err(SendError::Closed(message)) => {
                    self.backlog.get_or_insert_default().messages.push_front(message);
                    return Delivery::Gone;
                }
            }
        }
        self.backlog = None;
        if self.missed {
            match self.recipient.try_send(FromLink::Missed) {
                Ok(()) => self.missed = false,
                Err(SendError::Full(_)) => return Delivery::Stuck,
                Err(SendError::Closed(_)) => return Delivery::Gone,
            }
        }
        Delivery::Done
    }

    fn is_stuck(&self) -> bool {
        self.missed || self.backlog.is_some()
    }

    fn keep_if_owed(&mut self, message: FromLink) {
        if matches!(message, FromLink::Completed { .. }) {
            self.keep(message);
        }
    }

    fn keep(&mut self, message: FromLink) {
        match &message {
            FromLink::Event(_) | FromLink::Missed => {
                self.missed = true;
                return;
            }
            // After a `Down` or an `Up`, the session takes a snapshot in any case, and needs no `Missed`.
            FromLink::Down => {
                self.missed = false;
                self.forget(|message| matches!(message, FromLink::Up { .. } | FromLink::Down));
            }
            FromLink::Up { .. } => {
                self.missed = false;
                self.forget(|message| matches!(message, FromLink::Up { .. }));
            }
            FromLink::Completed { .. } => {}
        }
        self.backlog.get_or_insert_default().messages.push_back(message);
    }

    fn forget(&mut self, is_stale: impl Fn(&FromLink) -> bool) {
        if let Some(backlog) = &mut self.backlog {
            backlog.messages.retain(|message| !is_stale(message));
        }
    }
}
