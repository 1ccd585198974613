//! One session's mailbox as the link sees it: bounded, and sometimes full.

use std::collections::VecDeque;

use actix::Recipient;
use actix::prelude::SendError;

use crate::actor::messages::FromLink;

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
