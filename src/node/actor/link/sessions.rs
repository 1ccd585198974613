//! The sessions bound to one link, and the session of each monitor.

use std::collections::HashMap;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::sync::Arc;

use actix::Recipient;
use lyncpin_proto::id::SessionId;

use super::inbox::Inbox;
use crate::actor::messages::FromLink;

/// Bound sessions and their monitors. The PBX assigns cross-reference ids. They are unique only within one
/// generation of its connection: measured, they start at `0` again each time.
#[derive(Debug, Default)]
pub(super) struct Sessions {
    /// Boxed: a hash table reserves up to twice as many places as it has entries, and an idle user should need
    /// little memory.
    bound: HashMap<SessionId, Box<Bound>>,
    routes: HashMap<Arc<str>, SessionId>,
}

#[derive(Debug)]
pub(super) struct Bound {
    pub(super) inbox: Inbox,
    pub(super) has_calls: bool,
    /// The session was notified that the link is up in this generation.
    pub(super) is_notified_up: bool,
    /// The snapshot of the session's lookout was empty, and neither an event nor a command has followed.
    pub(super) is_known_idle: bool,
    monitors: Monitors,
}

/// Nearly every session has one.
#[derive(Debug, Default)]
enum Monitors {
    #[default]
    None,
    One(Monitor),
    Several(Vec<Monitor>),
}

#[derive(Debug)]
struct Monitor {
    xref: Arc<str>,
    /// A hash, compared only within one session.
    device: u64,
    /// Started for an earlier run of the session or of the connection, and still running.
    inherited: bool,
    /// The session has requested MonitorStop. A second one must not follow: the PBX may already have reused the
    /// cross-reference id.
    is_stopping: bool,
}

impl Monitors {
    fn as_mut_slice(&mut self) -> &mut [Monitor] {
        match self {
            Self::None => &mut [],
            Self::One(monitor) => std::slice::from_mut(monitor),
            Self::Several(monitors) => monitors,
        }
    }

    fn take(&mut self) -> Vec<Monitor> {
        match std::mem::take(self) {
            Self::None => Vec::new(),
            Self::One(monitor) => vec![monitor],
            Self::Several(monitors) => monitors,
        }
    }

    fn put(&mut self, monitor: Monitor) {
        *self = match std::mem::take(self) {
            Self::None => Self::One(monitor),
            Self::One(first) => Self::Several(vec![first, monitor]),
            Self::Several(mut monitors) => {
                monitors.push(monitor);
                Self::Several(monitors)
            }
        };
    }

    /// Removes and returns the matching monitors.
    fn extract(&mut self, is_meant: impl Fn(&Monitor) -> bool) -> Vec<Monitor> {
        let (meant, retained): (Vec<_>, Vec<_>) = self.take().into_iter().partition(is_meant);
        retained.into_iter().for_each(|monitor| self.put(monitor));
        meant
    }
}

fn fingerprint(device: &str) -> u64 {
    let mut hasher = DefaultHasher::new();
    device.hash(&mut hasher);
    hasher.finish()
}

impl Sessions {
    /// A second bind replaces the first. Running monitors are kept until the session takes them up again.
    pub(super) fn bind(&mut self, session: SessionId, inbox: Recipient<FromLink>, has_calls: bool) {
        match self.bound.get_mut(&session) {
            Some(bound) => {
                bound.inbox.replace(inbox);
                bound.has_calls = has_calls;
                bound.is_notified_up = false;
                bound.is_known_idle = false;
                bound.monitors.as_mut_slice().iter_mut().for_each(|monitor| monitor.inherited = true);
            }
            None => {
                let inbox = Inbox::new(inbox);
                let bound =
                    Bound { inbox, has_calls, is_notified_up: false, is_known_idle: false, monitors: Monitors::None };
                self.bound.insert(session, Box::new(bound));
            }
        }
    }

    /// Removes the session. Returns the cross-reference ids of its monitors, which the caller must stop.
    pub(super) fn unbind(&mut self, session: &SessionId) -> Vec<Arc<str>> {
        let Some(mut bound) = self.bound.remove(session) else { return Vec::new() };
        let monitors = bound.monitors.take().into_iter().inspect(|monitor| drop(self.routes.remove(&monitor.xref)));
        monitors.filter(|monitor| !monitor.is_stopping).map(|monitor| monitor.xref).collect()
    }

    /// MonitorStop was sent for this monitor. False: it could not be sent after all.
    pub(super) fn is_stopping(&mut self, xref: &str, is_stopping: bool) {
        let bound = self.routes.get(xref).and_then(|session| self.bound.get_mut(session));
        let monitors = bound.into_iter().flat_map(|bound| bound.monitors.as_mut_slice());
        monitors.filter(|monitor| &*monitor.xref == xref).for_each(|monitor| monitor.is_stopping = is_stopping);
    }

    pub(super) fn of_mut(&mut self, session: &SessionId) -> Option<&mut Bound> {
        self.bound.get_mut(session).map(Box::as_mut)
    }

    /// Sorted by id, so that the simulator can repeat a run.
    pub(super) fn all_mut(&mut self) -> impl Iterator<Item = (&SessionId, &mut Bound)> {
        let mut all: Vec<_> = self.bound.iter_mut().map(|(session, bound)| (session, bound.as_mut())).collect();
        all.sort_unstable_by_key(|(session, _)| *session);
        all.into_iter()
    }

    pub(super) fn is_bound(&self, session: &SessionId) -> bool {
        self.bound.contains_key(session)
    }

    /// Routes all later messages with this cross-reference id to the session.
    pub(super) fn route(&mut self, session: &SessionId, xref: &str, device: &str) {
        self.unroute(xref);
        let Some(bound) = self.bound.get_mut(session) else { return };
        let xref: Arc<str> = xref.into();
        self.routes.insert(xref.clone(), session.clone());
        bound.monitors.put(Monitor { xref, device: fingerprint(device), inherited: false, is_stopping: false });
    }

    pub(super) fn routed(&self, xref: &str) -> Option<&SessionId> {
        self.routes.get(xref)
    }

    pub(super) fn unroute(&mut self, xref: &str) {
        if let Some(session) = self.routes.remove(xref)
            && let Some(bound) = self.bound.get_mut(&session)
        {
            bound.monitors.extract(|monitor| &*monitor.xref == xref);
        }
    }

    /// Returns a running monitor of an earlier run on this device, each only once.
    pub(super) fn take_up(&mut self, session: &SessionId, device: &str) -> Option<String> {
        let device = fingerprint(device);
        let monitors = self.bound.get_mut(session)?.monitors.as_mut_slice();
        let is_running = |monitor: &&mut Monitor| monitor.inherited && !monitor.is_stopping && monitor.device == device;
        let monitor = monitors.iter_mut().find(is_running)?;
        monitor.inherited = false;
        Some(monitor.xref.as_ref().to_owned())
    }

    /// Removes the running monitors that the session has not taken up again. The caller must stop them.
    pub(super) fn drop_inherited(&mut self, session: &SessionId) -> Vec<Arc<str>> {
        let Some(bound) = self.bound.get_mut(session) else { return Vec::new() };
        let dropped = bound.monitors.extract(|monitor| monitor.inherited && !monitor.is_stopping);
        let dropped: Vec<_> = dropped.into_iter().map(|monitor| monitor.xref).collect();
        for xref in &dropped {
            self.routes.remove(xref);
        }
        dropped
    }

    /// A new generation begins. Unless `resumed`, the PBX has removed all earlier monitors.
    pub(super) fn begin_generation(&mut self, resumed: bool) {
        if !resumed {
            self.routes.clear();
        }
        for bound in self.bound.values_mut() {
            bound.is_notified_up = false;
            if resumed {
                // A MonitorStop may have been lost with the connection, so the monitor counts as running.
                let monitors = bound.monitors.as_mut_slice().iter_mut();
                monitors.for_each(|monitor| (monitor.inherited, monitor.is_stopping) = (true, false));
            } else {
                bound.monitors = Monitors::None;
            }
        }
    }

    pub(super) fn len(&self) -> usize {
        self.bound.len()
    }

    pub(super) fn monitors(&self) -> usize {
        self.routes.len()
    }
}
