//! Monitors for sessions that another node still serves and is about to hand over. Such a session finds its monitor
//! running, so its first command here does not wait for the phone system to start one.

use std::collections::VecDeque;
use std::sync::Arc;

use actix::prelude::*;

use super::{LinkActor, Owner};
use crate::actor::messages::Prepare;
use crate::csta::{MonitorObject, Service};
use crate::id::{Moment, SessionId};
use crate::machine::link::LinkState;

/// Monitors that wait for their session. Further sessions start their own.
const PREPARED_MAX: usize = 512;
/// A monitor whose session has not come within this time is stopped.
pub(super) const RETENTION_MS: u64 = 10_000;

/// In the order of their deadlines.
#[derive(Debug, Default)]
pub(super) struct Prepared(VecDeque<Monitor>);

#[derive(Debug)]
struct Monitor {
    session: SessionId,
    device: String,
    /// `None`: the phone system has not granted it.
    xref: Option<Arc<str>>,
    until: Moment,
}

impl Prepared {
    /// The phone system has granted a monitor. False: it is no longer wanted, and the caller must stop it.
    pub(super) fn granted(&mut self, session: &SessionId, xref: &str) -> bool {
        let waiting = self.0.iter_mut().find(|monitor| monitor.session == *session && monitor.xref.is_none());
        waiting.map(|monitor| monitor.xref = Some(xref.into())).is_some()
    }

    /// The session has come. Returns cross-reference id and device of its monitor, if that runs.
    pub(super) fn take(&mut self, session: &SessionId) -> Option<(Arc<str>, String)> {
        let monitor = self.0.remove(self.0.iter().position(|monitor| monitor.session == *session)?)?;
        Some((monitor.xref?, monitor.device))
    }

    pub(super) fn has(&self, xref: &str) -> bool {
        self.0.iter().any(|monitor| monitor.xref.as_deref() == Some(xref))
    }

    pub(super) fn forget(&mut self, xref: &str) {
        self.0.retain(|monitor| monitor.xref.as_deref() != Some(xref));
    }

    pub(super) fn deadline(&self) -> Option<Moment> {
        self.0.front().map(|monitor| monitor.until)
    }

    /// Removes the monitors that are kept until `by` at most. The caller must stop them.
    pub(super) fn expire(&mut self, by: Moment) -> impl Iterator<Item = Arc<str>> {
        let due = self.0.partition_point(|monitor| monitor.until <= by);
        self.0.drain(..due).filter_map(|monitor| monitor.xref)
    }
}

impl Handler<Prepare> for LinkActor {
    type Result = ();

    fn handle(&mut self, Prepare { session, device, pending }: Prepare, ctx: &mut Self::Context) {
        let is_known = self.sessions.is_bound(&session) || self.prepared.0.iter().any(|one| one.session == session);
        // A contact centre would log the user on to a station that the other node still uses.
        let is_exclusive = self.config.address.system.facts().is_contact_centre;
        if is_known || is_exclusive || self.machine.state() != LinkState::Up || self.prepared.0.len() >= PREPARED_MAX {
            return;
        }
        let until = self.clock.now().after_ms(RETENTION_MS);
        self.prepared.0.push_back(Monitor { session: session.clone(), device: device.clone(), xref: None, until });
        let start = Service::MonitorStart { object: MonitorObject::Device(device), line: None };
        self.ask(Owner::Prepared { session, _pending: pending }, start, self.config.request_timeout_ms, ctx);
    }
}
