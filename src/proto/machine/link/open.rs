//! Requests a PBX has not answered yet.

use std::collections::{BTreeMap, BTreeSet};

use super::io::Ticket;
use super::silence::ServiceKind;
use crate::id::Moment;

/// Tickets by deadline. Each ticket is removed exactly once.
#[derive(Debug, Default)]
pub struct OpenAsks {
    open: BTreeMap<Ticket, (Moment, ServiceKind)>,
    order: BTreeSet<(Moment, Ticket)>,
}

impl OpenAsks {
    pub(crate) fn put(&mut self, ticket: Ticket, kind: ServiceKind, deadline: Moment) {
        self.take(ticket);
        self.open.insert(ticket, (deadline, kind));
        self.order.insert((deadline, ticket));
    }

    /// `None`: it is no longer open.
    pub(crate) fn take(&mut self, ticket: Ticket) -> Option<ServiceKind> {
        let (deadline, kind) = self.open.remove(&ticket)?;
        self.order.remove(&(deadline, ticket));
        Some(kind)
    }

    pub(crate) fn kind(&self, ticket: Ticket) -> Option<ServiceKind> {
        self.open.get(&ticket).map(|(_, kind)| *kind)
    }

    /// Removes an expired ticket, the one with the earliest deadline first.
    pub(crate) fn take_expired(&mut self, now: Moment) -> Option<(Ticket, ServiceKind)> {
        let (deadline, ticket) = *self.order.first()?;
        if deadline > now {
            return None;
        }
        self.take(ticket).map(|kind| (ticket, kind))
    }

    /// All of them, oldest ticket first.
    pub(crate) fn take_all(&mut self) -> Vec<Ticket> {
        self.order.clear();
        std::mem::take(&mut self.open).into_keys().collect()
    }

    pub(crate) fn deadline(&self) -> Option<Moment> {
        self.order.first().map(|(deadline, _)| *deadline)
    }

    /// Whether `order` has exactly the open tickets, each with its deadline.
    pub(super) fn has_all_deadlines(&self) -> bool {
        self.order.len() == self.open.len()
            && self.open.iter().all(|(ticket, (deadline, _))| self.order.contains(&(*deadline, *ticket)))
    }

    pub(crate) fn len(&self) -> usize {
        self.open.len()
    }

    pub fn is_empty(&self) -> bool {
        self.open.is_empty()
    }
}
