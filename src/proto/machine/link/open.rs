//! Requests a PBX has not answered yet.

use std::collections::{BTreeMap, BTreeSet};

use super::io::InvokeId;
use super::silence::ServiceKind;
use crate::id::Timestamp;

/// Invoke ids by deadline. Each invoke id is removed exactly once.
#[derive(Debug, Default)]
pub struct OpenInvokes {
    open: BTreeMap<InvokeId, (Timestamp, ServiceKind)>,
    order: BTreeSet<(Timestamp, InvokeId)>,
}

impl OpenInvokes {
    pub(crate) fn put(&mut self, invoke_id: InvokeId, kind: ServiceKind, deadline: Timestamp) {
        self.take(invoke_id);
        self.open.insert(invoke_id, (deadline, kind));
        self.order.insert((deadline, invoke_id));
    }

    /// `None`: it is no longer open.
    pub(crate) fn take(&mut self, invoke_id: InvokeId) -> Option<ServiceKind> {
        let (deadline, kind) = self.open.remove(&invoke_id)?;
        self.order.remove(&(deadline, invoke_id));
        Some(kind)
    }

    pub(crate) fn kind(&self, invoke_id: InvokeId) -> Option<ServiceKind> {
        self.open.get(&invoke_id).map(|(_, kind)| *kind)
    }

    /// Removes an expired invoke id, the one with the earliest deadline first.
    pub(crate) fn take_expired(&mut self, now: Timestamp) -> Option<(InvokeId, ServiceKind)> {
        let (deadline, invoke_id) = *self.order.first()?;
        if deadline > now {
            return None;
        }
        self.take(invoke_id).map(|kind| (invoke_id, kind))
    }

    /// All of them, oldest invoke id first.
    pub(crate) fn take_all(&mut self) -> Vec<InvokeId> {
        self.order.clear();
        std::mem::take(&mut self.open).into_keys().collect()
    }

    pub(crate) fn deadline(&self) -> Option<Timestamp> {
        self.order.first().map(|(deadline, _)| *deadline)
    }

    /// Whether `order` has exactly the open invoke ids, each with its deadline.
    pub(super) fn has_all_deadlines(&self) -> bool {
        self.order.len() == self.open.len()
            && self.open.iter().all(|(invoke_id, (deadline, _))| self.order.contains(&(*deadline, *invoke_id)))
    }

    pub(crate) fn len(&self) -> usize {
        self.open.len()
    }

    pub fn is_empty(&self) -> bool {
        self.open.is_empty()
    }
}
