//! How the table takes the subscriptions and requests of sessions.

use lyncpin_cti::{LinkFailed, RequestId};
use lyncpin_proto::csta::Service;
use lyncpin_proto::id::{SessionId, Timestamp};
use tokio::sync::mpsc;

use super::phone::Trust;
use super::picture::Part;
use super::queue::{Job, Priority};
use super::subscriber::{Expectation, Stage};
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
            Some(_) => return Priority::Settings,
            None => return Priority::Calls,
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
