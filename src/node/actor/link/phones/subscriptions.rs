//! How the table takes the subscriptions and requests of sessions.

use std::mem::discriminant;
use std::sync::Arc;

use lyncpin_core::session::call::Calls;
use lyncpin_cti::{LinkFailed, RequestId};
use lyncpin_protocol::csta::{CallInSnapshot, EventBody, LocalState, Service};
use lyncpin_protocol::id::{SessionId, Timestamp};
use tokio::sync::mpsc;

use super::cache::Part;
use super::phone::Trust;
use super::queue::{Job, Priority};
use super::{MonitorReason, Phones, Receipt, Request, retention_ms};
use crate::actor::messages::{self, Purpose, Synchronise};

impl Phones {
    /// Follows a phone for a session that does not run here. `pending` is dropped when it is followed or refused.
    pub fn expect(
        &mut self,
        wanted: messages::Phone,
        purpose: Purpose,
        pending: Option<mpsc::Sender<!>>,
        now: Timestamp,
    ) {
        let until = now.after_ms(retention_ms(purpose));
        self.sweep_by(until);
        let phone = self.entry(&wanted.device);
        let subscriber = phone.subscribe(&wanted.session);
        let mut expected = Expectation {
            recorded_call: wanted.call,
            pending: Vec::from_iter(pending),
            ..Expectation::new(purpose, until)
        };

        let is_repeated = subscriber.purpose() == Some(purpose) && expected.pending.is_empty();
        if let Stage::Expected(former) = &mut subscriber.stage {
            // A standby's renewal must not replace a subscription that is awaited, or that lasts longer.
            if purpose == Purpose::Standby && (former.is_awaited() || former.until > until) {
                return;
            }
            expected.pending.extend(former.pending.drain(..).filter(|pending| !pending.is_closed()));
            if purpose == Purpose::Switchover {
                expected.call_events = std::mem::take(&mut former.call_events);
            }
        }
        subscriber.has_calls = expected.recorded_call.is_some();
        subscriber.stage = Stage::Expected(expected);
        if is_repeated {
            return;
        }

        if purpose == Purpose::Standby {
            subscriber.undelivered = Vec::new();
        } else {
            phone.retry_at = None;
        }
        self.update(&wanted.device, now);
    }

    /// See [`messages::EndStandby`].
    pub fn end_standby(&mut self, now: Timestamp) {
        for device in self.sorted_devices() {
            if let Some(phone) = self.all.get_mut(&device) {
                phone.subscribers.retain(|subscriber| subscriber.purpose() != Some(Purpose::Standby));
            }
            self.update(&device, now);
        }
    }

    /// See [`messages::Announce`]. A subscription that the table has already stays as it is.
    pub fn announce(&mut self, session: &SessionId, device: &str, has_calls: bool, now: Timestamp) {
        if self.subscriber(session, device).is_none() {
            self.add(session, device).has_calls = has_calls;
            self.update(device, now);
        }
    }

    /// See [`Phone::replay_calls`]. Must precede [`Phones::subscribe`].
    pub fn replay_calls(&mut self, session: &SessionId, device: &str, known_calls: &[String]) {
        if let Some(phone) = self.all.get_mut(device) {
            phone.replay_calls(session, known_calls);
        }
    }

    /// Handles a session's MonitorStart. It is answered when the phone has a monitor, or that has failed.
    pub fn subscribe(
        &mut self,
        session: &SessionId,
        request_id: RequestId,
        device: &str,
        reason: MonitorReason,
        has_calls: bool,
        now: Timestamp,
    ) {
        let is_new = reason != MonitorReason::Recovery;
        // Such a driver must learn of each sign-in, because it then checks the phone, or logs its user on again.
        let is_for_driver = is_new && self.abilities.has_monitors_in_driver;
        let phone = self.entry(&device.into());
        let is_tested = reason == MonitorReason::Test && phone.cache.calls.is_empty();
        if (is_for_driver || is_tested) && phone.xref.is_some() {
            phone.trust = Trust::Renewing;
        }

        let device = phone.device.clone();
        let subscriber = self.add(session, &device);
        subscriber.has_calls = has_calls;
        subscriber.is_new = is_new;
        subscriber.awaits_first_snapshot = reason != MonitorReason::Test;
        if let Stage::Requesting(earlier) = std::mem::replace(&mut subscriber.stage, Stage::Requesting(request_id)) {
            // The new MonitorStart replaces an earlier one, which still needs its result.
            self.answer(session.clone(), earlier, Err(LinkFailed::NotSent));
        }
        self.refuse_if_flapping(&device, now);
        self.update(&device, now);
    }

    /// Handles a session's MonitorStop.
    pub fn unsubscribe(&mut self, session: &SessionId, stopped: &str, now: Timestamp) {
        self.remove_if(session, now, |stage| matches!(stage, Stage::Served { xref } if **xref == *stopped));
    }

    /// The session has ended, or has left this link.
    pub fn leave(&mut self, session: &SessionId, now: Timestamp) {
        self.remove_if(session, now, |_| true);
    }

    /// The session has been notified that the link is up, and will ask for the monitors that it still needs.
    pub fn notified(&mut self, session: &SessionId, now: Timestamp) {
        self.change_subscriptions(session, now, |subscriber| subscriber.stage = Stage::Notified);
    }

    /// The session has asked for all monitors that it needs.
    pub fn recovered(&mut self, session: &SessionId, now: Timestamp) {
        self.remove_if(session, now, |stage| matches!(stage, Stage::Notified));
    }

    pub fn set_has_calls(&mut self, session: &SessionId, has_calls: bool, now: Timestamp) {
        self.change_subscriptions(session, now, |subscriber| subscriber.has_calls = has_calls);
    }

    /// The session's user has sent a request. A missing monitor is requested at once.
    pub fn hurry(&mut self, session: &SessionId, now: Timestamp) {
        for device in self.devices_of(session) {
            if let Some(phone) = self.all.get_mut(&device) {
                phone.is_hurried = true;
            }
            self.update(&device, now);
        }
    }

    /// Answers a session's query from the cache, or queues it.
    pub fn query(&mut self, mut query: Synchronise) {
        let priority = self.prepare_query(&mut query);
        match self.confirm(&query) {
            Some(outcome) => self.answer(query.session, query.request_id, Ok(outcome)),
            None => self.queue.push_back(priority, Job::Query(Box::new(query))),
        }
    }

    /// Returns the priority of a query. For a snapshot, it also decides whether the cache may answer.
    fn prepare_query(&mut self, query: &mut Synchronise) -> Priority {
        let device = match Part::read_by(&query.service) {
            Some((Part::Calls, device)) => device,
            None if matches!(query.service, Service::SnapshotCall { .. }) => return Priority::Calls,
            _ => return Priority::Settings,
        };
        let Some(subscriber) = self.subscriber(&query.session, device) else { return Priority::Calls };

        let is_first = std::mem::take(&mut subscriber.awaits_first_snapshot);
        // A later snapshot checks the events, and so does that of a test. The cache cannot do that.
        query.recorded = if is_first && !subscriber.has_calls { Some(false) } else { None };
        if subscriber.has_calls || (is_first && !subscriber.is_new) {
            return Priority::Calls;
        }
        // Sign-ins that already wait go first, because each is refused if its monitor is late.
        if subscriber.is_new { Priority::SignIn } else { Priority::Unmonitored }
    }

    /// The request for a session's service that goes to the phone system now. The cache learns from its result.
    pub fn pass(&mut self, session: SessionId, request_id: RequestId, service: Service, now: Timestamp) -> Request {
        let read = Part::read_by(&service);
        if service.changes_world() || matches!(read, Some((Part::Calls, _))) {
            self.change_subscriptions(&session, now, |subscriber| subscriber.awaits_first_snapshot = false);
        }
        let receipt =
            read.map(|(part, device)| Receipt::Read { device: device.into(), part, seq: self.seq, is_own: false });
        Request { service, session: Some(session), request_id: Some(request_id), receipt }
    }

    /// See [`messages::Release`].
    pub fn release(&mut self, device: &str) -> Vec<SessionId> {
        let Some(phone) = self.all.get_mut(device) else { return Vec::new() };
        phone.is_released = true;
        // A session that has ended during the last switchover is still expected.
        phone.subscribers.retain(|other| !matches!(other.purpose(), Some(Purpose::Trial | Purpose::Switchover)));
        self.sessions_of(device)
    }
}

/// Kinds of events about the phone itself that are kept. The phone system names the types of forwarding.
const UNDELIVERED_MAX: usize = 16;
/// Events of one call that are kept during a switchover. The session's snapshot shows the result of any further ones.
const CALL_EVENTS_MAX: usize = 8;

/// A session that needs a phone's events, now or soon.
#[derive(Debug)]
pub struct Subscriber {
    pub session: SessionId,
    pub stage: Stage,
    pub has_calls: bool,
    /// It has just signed in, so its user expects no calls yet.
    pub is_new: bool,
    /// The cache may answer its next snapshot: it has sent neither a command nor a snapshot for this monitor.
    pub awaits_first_snapshot: bool,
    /// The last event of each kind about the phone itself, until the monitor is granted. No snapshot shows these.
    pub undelivered: Vec<EventBody>,
}

/// ```text
///   Expected ──MonitorStart──▶ Asking ──granted──▶ Served ──link lost──▶ Interrupted
///                              ▲ │  ▲                │ monitor ended         │ phone followed again
///                              │ ▼  │                ▼                       │
///                         Retrying  └──────────── Notified ◀─────────────────┘
/// ```
#[derive(Debug)]
pub enum Stage {
    /// The session does not run at this node.
    Expected(Expectation),
    Requesting(RequestId),
    /// The session knows its monitor by this id, even if the phone gets another monitor.
    Served {
        xref: Arc<str>,
    },
    /// The session has not been notified that the link is back.
    Interrupted,
    /// The session is about to ask.
    Notified,
    /// The phone system was busy or silent. The session asks again by this time, if it still needs the phone.
    Retrying {
        until: Timestamp,
    },
}

/// Why and how long a phone is followed for a session that does not run here.
#[derive(Debug)]
pub struct Expectation {
    pub purpose: Purpose,
    pub until: Timestamp,
    /// See [`crate::actor::messages::Phone::call`].
    pub recorded_call: Option<Arc<str>>,
    /// The events of present calls. The session may have stopped at the other node before they arrived there.
    pub call_events: Vec<EventBody>,
    /// Dropped when the phone is followed or refused.
    pub pending: Vec<mpsc::Sender<!>>,
}

impl Expectation {
    pub fn new(purpose: Purpose, until: Timestamp) -> Self {
        Self { purpose, until, recorded_call: None, call_events: Vec::new(), pending: Vec::new() }
    }

    /// `calls`: those of the phone after the event.
    pub fn keep_call_event(&mut self, event: &EventBody, calls: &Calls) {
        let kept = self.call_events.iter().filter(|earlier| earlier.call() == event.call()).count();
        if self.purpose == Purpose::Switchover && kept < CALL_EVENTS_MAX {
            self.call_events.push(event.clone());
        }
        self.forget_ended_calls(calls);
    }

    /// The other node may have shown these from their beginning to their end.
    pub fn forget_ended_calls(&mut self, calls: &Calls) {
        self.call_events.retain(|event| event.call().is_some_and(|call| calls.contains(call)));
    }

    /// Whether a switchover or a takeover waits for the phone.
    pub fn is_awaited(&self) -> bool {
        self.pending.iter().any(|pending| !pending.is_closed())
    }

    pub fn is_as_recorded(&self, calls: &[CallInSnapshot]) -> bool {
        match (calls, &self.recorded_call) {
            ([], None) => true,
            ([call], Some(id)) => {
                *call.connection.call == **id && call.states.iter().all(|state| *state == LocalState::Connected)
            }
            _ => false,
        }
    }
}

impl Subscriber {
    pub fn new(session: SessionId) -> Self {
        Self {
            session,
            stage: Stage::Notified,
            has_calls: false,
            is_new: false,
            awaits_first_snapshot: false,
            undelivered: Vec::new(),
        }
    }

    /// `None`: the session runs at this node.
    pub fn purpose(&self) -> Option<Purpose> {
        match &self.stage {
            Stage::Expected(expected) => Some(expected.purpose),
            _ => None,
        }
    }

    /// Whether its user relies on this node to show the phone's calls.
    pub fn relies_on_this_node(&self) -> bool {
        !self.is_new && matches!(self.purpose(), None | Some(Purpose::Takeover))
    }

    /// How urgently the table must follow the phone for it. `None`: the next step is the session's.
    pub fn priority(&self) -> Option<Priority> {
        match (&self.stage, self.purpose()) {
            (Stage::Served { .. } | Stage::Notified | Stage::Retrying { .. }, _) => None,
            (_, Some(Purpose::Standby)) => Some(Priority::Standby),
            (_, Some(Purpose::Switchover | Purpose::Trial)) => Some(Priority::Switchover),
            _ if self.has_calls => Some(Priority::Calls),
            _ if self.is_new => Some(Priority::SignIn),
            _ => Some(Priority::Unmonitored),
        }
    }

    pub fn expires_at(&self) -> Option<Timestamp> {
        match &self.stage {
            Stage::Expected(Expectation { until, .. }) | Stage::Retrying { until } => Some(*until),
            _ => None,
        }
    }

    /// The monitor has ended, so the kept events may be outdated.
    pub fn forget_events(&mut self) {
        self.undelivered = Vec::new();
        if let Stage::Expected(expected) = &mut self.stage {
            expected.call_events = Vec::new();
        }
    }

    /// Keeps an event about the phone itself. A standby and a trial keep none, because another monitor reports them.
    pub fn keep(&mut self, event: &EventBody) {
        self.undelivered.retain(|earlier| !is_of_same_state(earlier, event));
        let is_cached = matches!(event, EventBody::OutOfService { .. });
        let is_onlooker = matches!(self.purpose(), Some(Purpose::Standby | Purpose::Trial));
        if !is_cached && !is_onlooker && self.undelivered.len() < UNDELIVERED_MAX {
            self.undelivered.reserve_exact(1);
            self.undelivered.push(event.clone());
        }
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
