//! Lookouts: monitors for sessions that do not run here yet. A lookout costs far less than a session. If its phone's calls
//! change, it wakes the session. The session then continues with this monitor instead of starting one. If the phone has been
//! idle since the lookout's snapshot, that snapshot also replaces the session's.
//!
//! ```text
//!   Queued ──▶ Starting ──▶ Running ──the session requests its monitor──▶ (the session's)
//!                 ▼            │
//!              Refused         └──not requested again for RETENTION_MS──▶ (stopped)
//! ```

use std::collections::{HashMap, VecDeque};
use std::convert::Infallible;
use std::mem::discriminant;
use std::sync::Arc;

use actix::prelude::*;
use lyncpin_cti::{LinkFailed, ServiceId};
use lyncpin_proto::csta::{Event, EventBody, LocalState, MonitorObject, Outcome, Service};
use lyncpin_proto::id::{Moment, SessionId};
use lyncpin_proto::machine::link::LinkState;
use tokio::sync::mpsc;

use super::{LinkActor, Owner};
use crate::actor::messages::{FromLink, LookOut, Phone, Prepare, Purpose};

/// Lookouts that a switchover may have at a time. Further sessions start their own monitors.
const PREPARED_MAX: usize = 512;
/// A lookout is stopped if its session has not come within this time, unless it is requested again.
pub(super) const RETENTION_MS: u64 = 10_000;
/// A standby asks for a refused or unanswered monitor again after this time.
pub(super) const REFUSED_MS: u64 = 300_000;
/// Shortest interval between two searches for expired lookouts.
const SWEEP_MS: u64 = 1_000;
/// Kinds of events about the phone itself that are kept. The phone system names the types of forwarding.
const PHONE_STATE_MAX: usize = 16;

#[derive(Debug, Default)]
pub(super) struct Lookouts {
    /// Boxed, because a hash table has up to twice as many places as entries.
    all: HashMap<SessionId, Box<Lookout>>,
    /// By cross-reference id.
    running: HashMap<Arc<str>, SessionId>,
    /// The lookouts that need a service, in order.
    queue: VecDeque<Errand>,
    sweep_at: Option<Moment>,
    /// An event for one of these lookouts may be missing, so none of their snapshots is handed over.
    has_lost_events: bool,
}

#[derive(Debug)]
struct Lookout {
    device: Arc<str>,
    stage: Stage,
    /// A call may have begun while no node had a monitor.
    needs_snapshot: bool,
    /// See [`Phone::call`].
    recorded_call: Option<Arc<str>>,
    /// Its snapshot has shown no call.
    was_idle: bool,
    /// When the phone system last reported a call.
    call_at: Option<Moment>,
    /// It was last requested for a standby, so the other node still sends the phone's events to the client.
    is_for_standby: bool,
    /// The last event of each kind about the phone itself. No snapshot shows these.
    phone_state: Vec<EventBody>,
    until: Moment,
}

impl Lookout {
    fn keep_state(&mut self, event: EventBody) {
        self.phone_state.retain(|earlier| !is_of_same_state(earlier, &event));
        if self.phone_state.len() < PHONE_STATE_MAX {
            self.phone_state.reserve_exact(1);
            self.phone_state.push(event);
        }
        self.drop_shown_state();
    }

    /// The client must not get an event from both nodes. Only OutOfService stays, because a new monitor would begin
    /// with that, too.
    fn drop_shown_state(&mut self) {
        if self.is_for_standby {
            self.phone_state.retain(|event| matches!(event, EventBody::OutOfService { .. }));
            self.phone_state.shrink_to_fit();
        }
    }
}

/// See the diagram above.
#[derive(Debug, PartialEq, Eq)]
enum Stage {
    Queued,
    Starting,
    Running { xref: Arc<str> },
    Refused,
}

/// A lookout's place in the queue, and then its service.
#[derive(Debug)]
pub(super) struct Errand {
    pub session: SessionId,
    /// See [`Prepare::pending`].
    _pending: mpsc::Sender<Infallible>,
}

impl Lookouts {
    /// Adds a lookout or keeps it longer. Returns whether its monitor is yet to be requested.
    fn request(&mut self, session: &SessionId, device: &Arc<str>, purpose: Purpose, now: Moment) -> bool {
        let until = now.after_ms(RETENTION_MS);
        self.sweep_at = Some(self.sweep_at.map_or(until, |at| at.min(until)));
        let Some(lookout) = self.all.get_mut(session) else {
            let lookout = Lookout {
                device: device.clone(),
                stage: Stage::Queued,
                needs_snapshot: purpose == Purpose::Takeover,
                recorded_call: None,
                was_idle: false,
                call_at: None,
                is_for_standby: purpose == Purpose::Standby,
                phone_state: Vec::new(),
                until,
            };
            self.all.insert(session.clone(), Box::new(lookout));
            return true;
        };
        // The user has chosen another phone. This lookout expires, and the next request adds the right one.
        if lookout.device != *device {
            return false;
        }
        lookout.is_for_standby = purpose == Purpose::Standby;
        lookout.drop_shown_state();
        let is_retried = lookout.stage == Stage::Refused && purpose != Purpose::Standby;
        if is_retried {
            lookout.stage = Stage::Queued;
        }
        if lookout.stage != Stage::Refused {
            lookout.until = until;
        }
        lookout.needs_snapshot |= lookout.stage == Stage::Queued && purpose == Purpose::Takeover;
        is_retried || (lookout.stage == Stage::Queued && purpose == Purpose::Switchover)
    }

    /// The service that this lookout needs next. The caller must send it.
    fn next_service(&mut self, session: &SessionId) -> Option<Service> {
        let lookout = self.all.get_mut(session)?;
        let device = lookout.device.to_string();
        match lookout.stage {
            Stage::Queued => {
                lookout.stage = Stage::Starting;
                Some(Service::MonitorStart { object: MonitorObject::Device(device), line: None })
            }
            Stage::Running { .. } if lookout.needs_snapshot => {
                lookout.needs_snapshot = false;
                Some(Service::SnapshotDevice { device })
            }
            _ => None,
        }
    }

    fn remove(&mut self, session: &SessionId) -> Option<Box<Lookout>> {
        let lookout = self.all.remove(session)?;
        if let Stage::Running { xref } = &lookout.stage {
            self.running.remove(xref);
        }
        Some(lookout)
    }

    /// Removes a lookout. Returns its monitor, which the caller must stop.
    pub(super) fn end(&mut self, session: &SessionId) -> Option<Arc<str>> {
        match self.remove(session)?.stage {
            Stage::Running { xref } => Some(xref),
            _ => None,
        }
    }

    /// The phone system no longer has this monitor.
    pub(super) fn forget(&mut self, xref: &str) {
        if let Some(session) = self.running.remove(xref) {
            self.all.remove(&session);
        }
    }

    pub(super) fn lose_events(&mut self) {
        self.has_lost_events = !self.all.is_empty();
    }

    /// Removes all lookouts. Returns their monitors, which the caller must stop.
    pub(super) fn clear(&mut self) -> Vec<Arc<str>> {
        let mut monitors: Vec<_> = std::mem::take(self).running.into_keys().collect();
        // So that the simulator can repeat a run.
        monitors.sort_unstable();
        monitors
    }

    /// Removes the expired lookouts, except those of sessions that have come. The caller must stop their monitors.
    pub(super) fn expire(&mut self, now: Moment, has_come: impl Fn(&SessionId) -> bool) -> Vec<Arc<str>> {
        if self.sweep_at.is_none_or(|at| now < at) {
            return Vec::new();
        }
        let expired = self.all.iter().filter(|(session, lookout)| lookout.until <= now && !has_come(session));
        let mut expired: Vec<SessionId> = expired.map(|(session, _)| session.clone()).collect();
        expired.sort_unstable();
        let monitors = expired.iter().filter_map(|session| self.end(session)).collect();
        self.sweep_at = self.all.values().map(|lookout| lookout.until.max(now.after_ms(SWEEP_MS))).min();
        if self.all.is_empty() {
            // Frees the tables.
            *self = Self::default();
        }
        monitors
    }

    pub(super) fn deadline(&self) -> Option<Moment> {
        self.sweep_at
    }

    pub(super) fn has_recent_call(&self, session: &SessionId, now: Moment) -> bool {
        self.all.get(session).and_then(|lookout| lookout.call_at).is_some_and(|at| now < at.after_ms(RETENTION_MS))
    }

    pub(super) fn has(&self, xref: &str) -> bool {
        self.running.contains_key(xref)
    }

    pub(super) fn monitors(&self) -> usize {
        self.running.len()
    }
}

/// Whether the later of two events about a phone makes the earlier one obsolete.
fn is_of_same_state(one: &EventBody, other: &EventBody) -> bool {
    use EventBody::{BackInService, Forwarding, OutOfService};
    match (one, other) {
        (Forwarding { forwarding_type: one, .. }, Forwarding { forwarding_type: other, .. }) => one == other,
        (BackInService { .. } | OutOfService { .. }, BackInService { .. } | OutOfService { .. }) => true,
        _ => discriminant(one) == discriminant(other),
    }
}

impl LinkActor {
    /// A contact centre would log the user on to a station that another node may still use.
    fn may_look_out(&self) -> bool {
        self.machine.state() == LinkState::Up && !self.config.address.system.facts().is_contact_centre
    }

    /// Sends the services of queued lookouts. Those of sessions count against the window too, so sessions come first.
    pub(super) fn start_lookouts(&mut self, ctx: &mut Context<Self>) {
        let window = self.config.recovery_window.min(self.config.outstanding_max.div_ceil(2));
        while self.machine.state() == LinkState::Up && self.asks.len() < window {
            let Some(errand) = self.lookouts.queue.pop_front() else { return };
            self.run_errand(errand, ctx);
        }
    }

    fn run_errand(&mut self, errand: Errand, ctx: &mut Context<Self>) {
        if let Some(service) = self.lookouts.next_service(&errand.session) {
            self.ask(Owner::Lookout(errand), service, self.config.request_timeout_ms, ctx);
        }
    }

    /// The result of a lookout's MonitorStart at this device.
    pub(super) fn on_lookout_started(&mut self, errand: Errand, device: &str, result: Result<Outcome, LinkFailed>) {
        let Lookouts { all, running, queue, .. } = &mut self.lookouts;
        let lookout = all.get_mut(&errand.session);
        match (lookout.filter(|lookout| lookout.stage == Stage::Starting && *lookout.device == *device), result) {
            (Some(lookout), Ok(Outcome::MonitorStart { xref, .. })) => {
                self.driver.set_lookout(&xref, true);
                let xref: Arc<str> = xref.into();
                running.insert(xref.clone(), errand.session.clone());
                lookout.stage = Stage::Running { xref };
                if lookout.needs_snapshot {
                    queue.push_front(errand);
                }
            }
            (None, Ok(Outcome::MonitorStart { xref, .. })) => self.to_stop.push_back(xref.into()),
            (Some(lookout), result) => {
                (lookout.stage, lookout.until) = (Stage::Refused, self.clock.now().after_ms(REFUSED_MS));
                // A lost link has a warning of its own.
                let is_link_lost = matches!(result, Err(LinkFailed::Lost | LinkFailed::NotSent));
                // Where monitors cost nothing, a refusal is no limit of the phone system. The serving node reports the phone.
                let is_limited = self.config.standby_monitors && !self.config.has_whole_calls();
                if is_limited && !lookout.needs_snapshot && !is_link_lost {
                    // By then it has been requested again.
                    let until = lookout.until.after_ms(RETENTION_MS + self.config.request_timeout_ms);
                    self.report_standby_refusal(&result, until);
                }
            }
            (None, _) => {}
        }
    }

    /// Handles an event of a monitor that belongs to no session. False: it is no lookout's either.
    pub(super) fn on_lookout_event(&mut self, event: Event) -> bool {
        let Some(session) = self.lookouts.running.get(event.xref.as_str()).cloned() else { return false };
        if event.body == EventBody::MonitorStopped {
            self.lookouts.forget(&event.xref);
        } else if event.body.call().is_some() {
            self.on_lookout_call(&session);
        } else if let Some(lookout) = self.lookouts.all.get_mut(&session) {
            lookout.keep_state(event.body);
        }
        true
    }

    /// The result of a lookout's SnapshotDevice. If that has failed, the session's own snapshot shows the calls.
    pub(super) fn on_lookout_snapshot(&mut self, session: &SessionId, result: Result<Outcome, LinkFailed>) {
        let Ok(Outcome::SnapshotDevice { calls, service_xref }) = result else { return };
        let Some(lookout) = self.lookouts.all.get_mut(session) else { return };
        // With this id, the phone system would list the calls later.
        lookout.was_idle = calls.is_empty() && service_xref.is_none();
        let is_as_recorded = match (calls.as_slice(), &lookout.recorded_call) {
            ([], None) => true,
            ([call], Some(id)) => {
                *call.connection.call == **id && call.states.iter().all(|state| *state == LocalState::Connected)
            }
            _ => false,
        };
        if !is_as_recorded {
            self.on_lookout_call(session);
        }
    }

    /// The phone's calls have changed. The event is not kept, because the session takes a snapshot.
    fn on_lookout_call(&mut self, session: &SessionId) {
        let Some(lookout) = self.lookouts.all.get_mut(session) else { return };
        lookout.call_at = Some(self.clock.now());
        if self.sessions.is_bound(session) {
            self.recovery.hurry(session);
        } else {
            (self.wake_session)(session);
        }
    }

    /// Answers a session's MonitorStart with the monitor of its lookout. False: the caller must start one.
    pub(super) fn hand_over_lookout(&mut self, session: &SessionId, ask: ServiceId, device: &str) -> bool {
        if self.lookouts.all.get(session).is_none_or(|lookout| *lookout.device != *device) {
            return false;
        }
        let Some(lookout) = self.lookouts.remove(session) else { return false };
        match lookout.stage {
            Stage::Running { xref } => {
                self.driver.set_lookout(&xref, false);
                self.sessions.route(session, &xref, device);
                let is_idle = lookout.was_idle && lookout.call_at.is_none() && !self.lookouts.has_lost_events;
                if let Some(bound) = self.sessions.of_mut(session) {
                    bound.is_known_idle = is_idle && !bound.has_calls;
                }
                let result = Ok(Outcome::MonitorStart { xref: xref.to_string(), existing_calls: None });
                self.deliver(session, FromLink::Settled { ask, result });
                for body in lookout.phone_state {
                    self.report(Event { xref: xref.to_string(), body });
                }
                true
            }
            // A second request would be a second monitor, which the phone system may refuse.
            Stage::Starting => self.redirect_monitor_start(session, ask, device),
            Stage::Queued | Stage::Refused => false,
        }
    }

    /// Answers a session's first SnapshotDevice with the empty one of its lookout. False: the caller must send the service.
    pub(super) fn hand_over_snapshot(&mut self, session: &SessionId, ask: ServiceId, service: &Service) -> bool {
        let Some(bound) = self.sessions.of_mut(session) else { return false };
        let is_answered = bound.is_known_idle && matches!(service, Service::SnapshotDevice { .. });
        bound.is_known_idle &= service.is_question() && !is_answered;
        if is_answered {
            let result = Ok(Outcome::SnapshotDevice { calls: Vec::new(), service_xref: None });
            self.deliver(session, FromLink::Settled { ask, result });
        }
        is_answered
    }
}

impl Handler<Prepare> for LinkActor {
    type Result = ();

    fn handle(&mut self, Prepare { session, device, pending }: Prepare, ctx: &mut Self::Context) {
        let has_room = self.lookouts.all.len() < PREPARED_MAX || self.lookouts.all.contains_key(&session);
        if !self.may_look_out() || !has_room || self.sessions.is_bound(&session) {
            return;
        }
        if self.lookouts.request(&session, &device.into(), Purpose::Switchover, self.clock.now()) {
            // The switchover has its own window, and must not wait behind the queue.
            self.run_errand(Errand { session, _pending: pending }, ctx);
        }
        self.after_step(ctx);
    }
}

impl Handler<LookOut> for LinkActor {
    type Result = ();

    fn handle(&mut self, LookOut { purpose, phones, pending }: LookOut, ctx: &mut Self::Context) {
        // These sessions recover all at once, so lookouts would only delay them.
        let are_few = purpose == Purpose::Takeover && phones.len() <= self.config.recovery_window;
        if !self.may_look_out() || are_few {
            return;
        }
        let now = self.clock.now();
        for Phone { session, device, call, .. } in phones {
            if self.sessions.is_bound(&session) {
                continue;
            }
            let is_new = self.lookouts.request(&session, &device, purpose, now);
            if let Some(call) = call.filter(|_| purpose == Purpose::Takeover)
                && let Some(lookout) = self.lookouts.all.get_mut(&session)
            {
                lookout.recorded_call = Some(call);
            }
            if is_new {
                self.lookouts.queue.push_back(Errand { session, _pending: pending.clone() });
            }
        }
        self.start_lookouts(ctx);
        self.after_step(ctx);
    }
}
