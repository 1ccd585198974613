//! The link's table of phones. It decides without I/O, and never in the order of a hash table.
//!
//! * A phone has one monitor, however many sessions subscribe to it. The monitor stops after the last one has left.
//! * A phone is *followed* when it has a monitor and a snapshot. Events then keep its [`picture`] current.
//! * No monitor outlasts an interruption of the link. The subscriptions do, so the table follows their phones again.
//! * A running monitor is trusted, unless a snapshot contradicts it. Only the [`audit`] checks a silent one.
//! * Every request that no user has sent waits in one [`queue`].
//!
//! After each call, the link carries out [`Phones::take_notices`]. It sends [`Phones::next_request`] at its own pace.

mod audit;
mod phone;
mod picture;
mod queue;
mod subscriber;

#[cfg(test)]
mod tests;

use std::collections::{BTreeSet, HashMap};
use std::convert::Infallible;
use std::sync::Arc;

use lyncpin_cti::{LinkFailed, ServiceId};
use lyncpin_proto::config::Cti;
use lyncpin_proto::csta::{Event, EventBody, Failure, Features, MonitorObject, Outcome, Service};
use lyncpin_proto::id::{Moment, SessionId};
use lyncpin_proto::machine::server_choice::Presence;
use tokio::sync::mpsc;

use self::audit::Audit;
use self::phone::{Phone, Step, Trust};
use self::picture::{Part, Picture, Validity};
pub use self::queue::Priority;
use self::queue::{Job, Queue};
use self::subscriber::{Expectation, Stage, Subscriber};
use crate::actor::messages::{self, FromLink, PhoneState, Purpose, Synchronise, TRIAL};

/// The subscription of a session that does not run here ends after this time, unless it is repeated.
pub const RETENTION_MS: u64 = 10_000;
/// The same for a switchover, from the time at which the phone is followed.
pub const SWITCHOVER_RETENTION_MS: u64 = 60_000;
/// The table asks for a refused monitor again after this time.
pub const REFUSED_MS: u64 = 300_000;
/// The same if the phone system was only busy, or has ended the monitor.
const RETRY_MS: u64 = 2_000;
/// Events may be this much later than a snapshot that shows their result.
const EVENT_DELAY_MAX_MS: u64 = 2_000;
/// Shortest interval between two searches for expired subscriptions.
const SWEEP_MS: u64 = 1_000;

fn retention_ms(purpose: Purpose) -> u64 {
    if purpose == Purpose::Switchover { SWITCHOVER_RETENTION_MS } else { RETENTION_MS }
}

/// Whether this result of a MonitorStop shows that the monitor had ended before. Phone systems differ in the error.
fn is_unknown_monitor(result: &Result<Outcome, LinkFailed>) -> bool {
    let Ok(Outcome::Failed(failure)) = result else { return false };
    !failure.means_busy() && *failure != Failure::service_not_supported()
}

/// Why a session asks for a monitor.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Occasion {
    /// The session has had a monitor before, or is a watch.
    Recovery,
    /// A user waits for the session's first monitor.
    SignIn,
    /// The monitor is renewed, unless it is reporting a call.
    Test,
}

/// What the link must do for the table.
#[derive(Debug, PartialEq)]
pub enum Notice {
    Deliver(SessionId, FromLink),
    /// Notify this session that the link is back.
    Resume(SessionId),
    /// The calls of a session that does not run here have changed.
    Wake(SessionId),
    /// Whether a session of this node uses the monitor.
    Served {
        xref: Arc<str>,
        is_served: bool,
    },
    StandbyRefused(Result<Outcome, LinkFailed>),
    /// [`Phones::presence`] of this device has changed.
    Presence(Arc<str>),
}

/// A service for the phone system.
#[derive(Debug)]
pub struct Request {
    pub service: Service,
    /// The session of this node for which it is sent.
    pub session: Option<SessionId>,
    /// Set if that session receives the result.
    pub ask: Option<ServiceId>,
    /// Must be returned to [`Phones::settle`] with the result.
    pub receipt: Option<Receipt>,
}

/// What the result of a request means to the table.
#[derive(Debug)]
pub enum Receipt {
    Start {
        device: Arc<str>,
    },
    Probe {
        device: Arc<str>,
    },
    StopReplaced {
        device: Arc<str>,
        xref: Arc<str>,
    },
    /// `device`: `None` for a monitor that belongs to no phone.
    Stop {
        device: Option<Arc<str>>,
        xref: Arc<str>,
    },
    /// `seq`: the table's sequence number at the request. `is_own`: no session has asked.
    Read {
        device: Arc<str>,
        part: Part,
        seq: u64,
        is_own: bool,
    },
}

/// The facts about the phone system that change the table's requests.
#[derive(Debug, Default)]
pub struct Abilities {
    /// The driver derives all events from a picture of its own, so its monitors cost nothing and cannot get lost.
    has_monitors_in_driver: bool,
    /// Cisco's connector grants a further monitor of an open line by itself.
    has_monitors_in_connector: bool,
    /// No other server reports the calls of this one.
    has_own_calls: bool,
    /// Another server could serve a phone, so the node needs each [`Notice::Presence`].
    has_siblings: bool,
    /// The settings that can be read.
    settings: Vec<Part>,
}

impl Abilities {
    /// Whether a probe of the audit would reach the phone system.
    fn can_probe(&self) -> bool {
        !self.has_monitors_in_driver && !self.has_monitors_in_connector
    }
}

/// The phones of one link, with their indexes, their timers and the queue of their requests.
#[derive(Debug, Default)]
pub struct Phones {
    abilities: Abilities,
    /// By device. Boxed, because a hash table has up to twice as many places as entries.
    all: HashMap<Arc<str>, Box<Phone>>,
    /// The device of each monitor. A phone system uses a cross-reference id again as soon as its monitor has ended.
    by_xref: HashMap<Arc<str>, Arc<str>>,
    /// The devices of each session that runs here.
    by_session: HashMap<SessionId, Vec<Arc<str>>>,
    queue: Queue,
    audit: Audit,
    timers: BTreeSet<(Moment, Arc<str>)>,
    sweep_at: Option<Moment>,
    /// Counts starts of monitors and events, to order them against requests.
    seq: u64,
    unmonitored: usize,
    notices: Vec<Notice>,
}

/// The subscribers' side.
impl Phones {
    pub fn new(link: &Cti) -> Self {
        let abilities = Abilities {
            has_monitors_in_driver: link.has_whole_calls() || link.address.system.facts().is_contact_centre,
            has_monitors_in_connector: link.address.socket.is_some(),
            has_own_calls: link.has_whole_calls(),
            ..Abilities::default()
        };
        Self { abilities, ..Self::default() }
    }

    /// The phone system has further servers.
    pub fn report_presence(&mut self) {
        self.abilities.has_siblings = true;
    }

    /// `None`: the phone system does not list its features.
    pub fn set_features(&mut self, features: Option<&Features>) {
        self.abilities.settings.clear();
        for (part, service) in [(Part::DoNotDisturb, "getDoNotDisturb"), (Part::Forwarding, "getForwarding")] {
            if features.is_none_or(|features| features.offers(service)) {
                self.abilities.settings.push(part);
            }
        }
    }

    /// Follows a phone for a session that does not run here. `pending` is dropped when it is followed or refused.
    pub fn expect(
        &mut self,
        wanted: messages::Phone,
        purpose: Purpose,
        pending: Option<mpsc::Sender<Infallible>>,
        now: Moment,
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

    /// See [`messages::Announce`]. A subscription that the table has already stays as it is.
    pub fn announce(&mut self, session: &SessionId, device: &str, has_calls: bool, now: Moment) {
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
        ask: ServiceId,
        device: &str,
        occasion: Occasion,
        has_calls: bool,
        now: Moment,
    ) {
        let is_new = occasion != Occasion::Recovery;
        // Such a driver must learn of each sign-in, because it then checks the phone, or logs its user on again.
        let is_for_driver = is_new && self.abilities.has_monitors_in_driver;
        let phone = self.entry(&device.into());
        let is_tested = occasion == Occasion::Test && phone.picture.calls.is_empty();
        if (is_for_driver || is_tested) && phone.xref.is_some() {
            phone.trust = Trust::Renewing;
        }

        let device = phone.device.clone();
        let subscriber = self.add(session, &device);
        subscriber.has_calls = has_calls;
        subscriber.is_new = is_new;
        subscriber.awaits_first_snapshot = occasion != Occasion::Test;
        if let Stage::Asking(earlier) = std::mem::replace(&mut subscriber.stage, Stage::Asking(ask)) {
            // The new MonitorStart replaces an earlier one, which still needs its result.
            self.answer(session.clone(), earlier, Err(LinkFailed::NotSent));
        }
        self.refuse_if_flapping(&device, now);
        self.update(&device, now);
    }

    /// Handles a session's MonitorStop.
    pub fn unsubscribe(&mut self, session: &SessionId, stopped: &str, now: Moment) {
        self.remove_if(session, now, |stage| matches!(stage, Stage::Served { xref } if **xref == *stopped));
    }

    /// The session has ended, or has left this link.
    pub fn leave(&mut self, session: &SessionId, now: Moment) {
        self.remove_if(session, now, |_| true);
    }

    /// The session has been notified that the link is up, and will ask for the monitors that it still needs.
    pub fn notified(&mut self, session: &SessionId, now: Moment) {
        self.change_subscriptions(session, now, |subscriber| subscriber.stage = Stage::Notified);
    }

    /// The session has asked for all monitors that it needs.
    pub fn recovered(&mut self, session: &SessionId, now: Moment) {
        self.remove_if(session, now, |stage| matches!(stage, Stage::Notified));
    }

    pub fn set_has_calls(&mut self, session: &SessionId, has_calls: bool, now: Moment) {
        self.change_subscriptions(session, now, |subscriber| subscriber.has_calls = has_calls);
    }

    /// The session's user has sent a request. A missing monitor is requested at once.
    pub fn hurry(&mut self, session: &SessionId, now: Moment) {
        for device in self.devices_of(session) {
            if let Some(phone) = self.all.get_mut(&device) {
                phone.is_hurried = true;
            }
            self.update(&device, now);
        }
    }

    /// Answers a session's question from the picture, or queues it.
    pub fn ask(&mut self, mut question: Synchronise) {
        let priority = self.prepare_question(&mut question);
        match self.confirm(&question) {
            Some(outcome) => self.answer(question.session, question.ask, Ok(outcome)),
            None => self.queue.push_back(priority, Job::Question(Box::new(question))),
        }
    }

    /// Returns the priority of a question. For a snapshot, it also decides whether the picture may answer.
    fn prepare_question(&mut self, question: &mut Synchronise) -> Priority {
        let device = match Part::read_by(&question.service) {
            Some((Part::Calls, device)) => device,
            Some(_) => return Priority::Settings,
            None => return Priority::Calls,
        };
        let Some(subscriber) = self.subscriber(&question.session, device) else { return Priority::Calls };

        let is_first = std::mem::take(&mut subscriber.awaits_first_snapshot);
        // A later snapshot checks the events, and so does that of a test. The picture cannot do that.
        question.recorded = if is_first && !subscriber.has_calls { Some(false) } else { None };
        if subscriber.has_calls || (is_first && !subscriber.is_new) {
            return Priority::Calls;
        }
        // Sign-ins that already wait go first, because each is refused if its monitor is late.
        if subscriber.is_new { Priority::SignIn } else { Priority::Unmonitored }
    }

    /// The request for a session's service that goes to the phone system now. The picture learns from its result.
    pub fn pass(&mut self, session: SessionId, ask: ServiceId, service: Service, now: Moment) -> Request {
        let read = Part::read_by(&service);
        if service.changes_world() || matches!(read, Some((Part::Calls, _))) {
            self.change_subscriptions(&session, now, |subscriber| subscriber.awaits_first_snapshot = false);
        }
        let receipt =
            read.map(|(part, device)| Receipt::Read { device: device.into(), part, seq: self.seq, is_own: false });
        Request { service, session: Some(session), ask: Some(ask), receipt }
    }

    /// See [`messages::Release`].
    pub fn release(&mut self, device: &str) -> Vec<SessionId> {
        let Some(phone) = self.all.get_mut(device) else { return Vec::new() };
        phone.is_released = true;
        phone.subscribers.retain(|subscriber| subscriber.purpose() != Some(Purpose::Trial));
        self.sessions_of(device)
    }

    pub fn presence(&self, device: &str) -> Presence {
        self.all.get(device).map_or(Presence::Unknown, |phone| phone.presence(&self.abilities))
    }

    pub fn state(&self, device: &str) -> Option<PhoneState> {
        let phone = self.all.get(device)?;
        let running = phone.subscribers.iter().filter(|subscriber| subscriber.purpose().is_none());
        Some(PhoneState {
            is_followed: phone.is_followed(),
            presence: phone.presence(&self.abilities),
            sessions: running.map(|subscriber| subscriber.session.clone()).collect(),
            has_calls: !phone.picture.calls.is_empty(),
        })
    }

    /// Whether the phone system has reported a phone of this session as out of service.
    pub fn is_out_of_service(&self, session: &SessionId) -> bool {
        let devices = self.devices_of(session);
        devices.iter().filter_map(|device| self.all.get(device)).any(|phone| phone.picture.out_of_service.is_some())
    }

    pub fn device_of_monitor(&self, xref: &str) -> Option<Arc<str>> {
        self.by_xref.get(xref).cloned()
    }

    /// When the phone's last monitor began. `None`: the phone is not in the table.
    pub fn monitored_since(&self, device: &str) -> Option<Moment> {
        self.all.get(device).map(|phone| phone.monitored_since)
    }

    pub fn sessions_of(&self, device: &str) -> Vec<SessionId> {
        let Some(phone) = self.all.get(device) else { return Vec::new() };
        let real = phone.subscribers.iter().filter(|subscriber| subscriber.purpose() != Some(Purpose::Trial));
        real.map(|subscriber| subscriber.session.clone()).collect()
    }

    pub fn has_subscription(&self, session: &SessionId) -> bool {
        self.by_session.contains_key(session)
    }

    pub fn monitors(&self) -> usize {
        self.by_xref.len()
    }

    /// Phones that are not followed, although their users rely on this node.
    pub fn unmonitored(&self) -> usize {
        self.unmonitored
    }

    pub fn take_notices(&mut self) -> Vec<Notice> {
        std::mem::take(&mut self.notices)
    }
}

/// The phone system's side.
impl Phones {
    /// `None`: the queue is empty.
    pub fn next_priority(&self) -> Option<Priority> {
        self.queue.next_priority()
    }

    /// Takes the first job of the queue. `None`: it needs no request any more.
    pub fn next_request(&mut self, now: Moment) -> Option<Request> {
        match self.queue.pop()? {
            (priority, Job::Phone(device)) => self.request_for(device, priority, now),
            (_, Job::Question(question)) => {
                if let Some(outcome) = self.confirm(&question) {
                    self.answer(question.session, question.ask, Ok(outcome));
                    return None;
                }
                Some(self.pass(question.session, question.ask, question.service, now))
            }
            // The id belongs to the monitor of a phone by now.
            (_, Job::Stop(xref)) if self.by_xref.contains_key(&xref) => None,
            (_, Job::Stop(xref)) => {
                let service = Service::MonitorStop { xref: xref.to_string() };
                Some(Request { service, session: None, ask: None, receipt: Some(Receipt::Stop { device: None, xref }) })
            }
        }
    }

    fn request_for(&mut self, device: Arc<str>, priority: Priority, now: Moment) -> Option<Request> {
        let phone = self.all.get_mut(&device)?;
        if phone.queued != Some(priority) {
            // The phone's priority has changed since this job was queued.
            return None;
        }
        phone.queued = None;

        let (_, step) = phone.next_step(&self.abilities)?;
        let (service, receipt) = match step {
            Step::Start => {
                let object = MonitorObject::Device(device.to_string());
                (Service::MonitorStart { object, line: None }, Receipt::Start { device })
            }
            Step::Probe => {
                phone.needs_probe = false;
                let object = MonitorObject::Device(device.to_string());
                (Service::MonitorStart { object, line: None }, Receipt::Probe { device })
            }
            Step::StopReplaced => {
                phone.needs_probe = false;
                let xref = phone.replaced.take()?;
                if self.by_xref.contains_key(&xref) {
                    // The id was free, and belongs to another monitor by now.
                    self.replaced_was_lost(&device, now);
                    self.update(&device, now);
                    return None;
                }
                (Service::MonitorStop { xref: xref.to_string() }, Receipt::StopReplaced { device, xref })
            }
            Step::Read(part) => {
                (part.service(device.to_string()), Receipt::Read { device, part, seq: self.seq, is_own: true })
            }
            Step::Stop => {
                let xref = phone.xref.clone()?;
                // A session that subscribes from now on must wait for the next monitor.
                phone.trust = Trust::Renewing;
                (Service::MonitorStop { xref: xref.to_string() }, Receipt::Stop { device: Some(device), xref })
            }
        };
        phone.has_open_request = true;
        Some(Request { service, session: phone.requester(), ask: None, receipt: Some(receipt) })
    }

    /// Handles the result of a request. [`Phones::interrupt`] must follow a lost one.
    pub fn settle(&mut self, receipt: Receipt, result: &Result<Outcome, LinkFailed>, now: Moment) {
        if *result == Err(LinkFailed::Lost) {
            return;
        }
        let device = match receipt {
            Receipt::Start { device } => {
                match result {
                    Ok(Outcome::MonitorStart { xref, .. }) => {
                        if let Some(former) = self.started(&device, xref.as_str().into(), now) {
                            self.stop_stray(former);
                        }
                    }
                    _ => self.refused(&device, result, now),
                }
                device
            }
            Receipt::Probe { device } => {
                self.probed(&device, result, now);
                device
            }
            Receipt::StopReplaced { device, xref } => {
                self.suspect_new_holder(&xref, now);
                if is_unknown_monitor(result) {
                    self.replaced_was_lost(&device, now);
                } else if *result != Ok(Outcome::MonitorStop) {
                    // The next round repeats the stop instead of the probe, so monitors cannot pile up.
                    self.entry(&device).replaced = Some(xref);
                }
                device
            }
            Receipt::Stop { device: Some(device), .. } if *result == Err(LinkFailed::NotSent) => {
                self.refused(&device, result, now);
                self.retry_at(&device, now.after_ms(RETRY_MS));
                device
            }
            Receipt::Stop { device: None, xref } => return self.suspect_new_holder(&xref, now),
            Receipt::Stop { device: Some(device), xref } => {
                self.end_monitor(&device);
                self.suspect_new_holder(&xref, now);
                if is_unknown_monitor(result) {
                    self.audit.monitor_lost(now);
                }
                device
            }
            Receipt::Read { device, part, seq, is_own } => {
                self.read(&device, part, seq, result, now);
                if !is_own {
                    return self.update(&device, now);
                }
                device
            }
        };
        let Some(phone) = self.all.get_mut(&device) else { return };
        phone.has_open_request = false;
        // A phone is finished before the next one begins, because only its snapshot shows a call that already rings.
        self.update_with(&device, now, Queue::push_front);
    }

    /// If the id of a MonitorStop belongs to another monitor by now, the request may have stopped that one.
    fn suspect_new_holder(&mut self, xref: &str, now: Moment) {
        if let Some(other) = self.by_xref.get(xref).cloned() {
            self.suspect(&other, now);
        }
    }

    /// A refused probe changes nothing. After a granted one, a snapshot finds any call that the first monitor has missed.
    fn probed(&mut self, device: &Arc<str>, result: &Result<Outcome, LinkFailed>, now: Moment) {
        let Ok(Outcome::MonitorStart { xref, .. }) = result else { return };
        let replaced = self.started(device, xref.as_str().into(), now);
        let phone = self.entry(device);
        phone.needs_check = true;
        phone.needs_probe = replaced.is_some();
        phone.replaced = replaced;
    }

    fn replaced_was_lost(&mut self, device: &str, now: Moment) {
        self.audit.monitor_lost(now);
        if let Some(phone) = self.all.get_mut(device) {
            phone.synchronise_again(&mut self.notices);
        }
    }

    /// Returns the phone's former monitor, which the caller must stop.
    fn started(&mut self, device: &Arc<str>, xref: Arc<str>, now: Moment) -> Option<Arc<str>> {
        self.audit.monitor_started(now);
        if let Some(other) = self.by_xref.insert(xref.clone(), device.clone())
            && other != *device
            && let Some(phone) = self.all.get_mut(&other)
        {
            // The id was free, so the other phone's monitor has ended without a message.
            phone.xref = None;
            phone.trust = Trust::Trusted;
            phone.picture = Picture::default();
            self.suspect(&other, now);
            self.retry_at(&other, now.after_ms(RETRY_MS));
            self.update(&other, now);
            self.audit.monitor_lost(now);
        }

        let phone = self.all.get_mut(device)?;
        if phone.xref.is_none() {
            phone.end_monitor(&mut self.notices);
            self.seq += 1;
            phone.started_seq = self.seq;
            phone.monitored_since = now;
        }
        phone.trust = Trust::Trusted;
        phone.retry_at = None;
        phone.without_monitor = Presence::Unknown;
        phone.is_served = None;
        phone.silent_since = now;

        let former = phone.xref.replace(xref.clone())?;
        if former == xref {
            return None;
        }
        self.by_xref.remove(&former);
        Some(former)
    }

    fn refused(&mut self, device: &Arc<str>, result: &Result<Outcome, LinkFailed>, now: Moment) {
        let Some(phone) = self.all.get_mut(device) else { return };
        if self.abilities.has_siblings && phone.requester().is_some() {
            // The refusal must outlast the session's subscription, or the session would return here from the next server.
            let until = now.after_ms(RETENTION_MS);
            phone.subscribe(&SessionId::new(TRIAL)).stage = Stage::Expected(Expectation::new(Purpose::Trial, until));
        }
        let retry_at = phone.refuse(result, now, &mut self.notices);
        if phone.xref.is_none() {
            phone.end_monitor(&mut self.notices);
            self.retry_at(device, retry_at);
        }
        self.sweep_by(now.after_ms(RETENTION_MS));
    }

    /// A refusal makes the sessions wait before they ask again, and shows the fault to their users and in the status.
    fn refuse_if_flapping(&mut self, device: &Arc<str>, now: Moment) {
        if self.all.get(device).is_some_and(|phone| phone.is_flapping(now)) {
            self.refused(device, &Ok(Outcome::Failed(Failure::resource_generic())), now);
        }
    }

    fn read(&mut self, device: &Arc<str>, part: Part, seq: u64, result: &Result<Outcome, LinkFailed>, now: Moment) {
        let Some(phone) = self.all.get_mut(device) else { return };
        if part == Part::Calls {
            phone.needs_check = false;
        }
        // Events keep an answer current only if their monitor was running at the request.
        if phone.xref.is_none() || seq < phone.started_seq {
            return;
        }

        let is_overtaken = seq < phone.event_seq;
        let is_contradicted = !is_overtaken && phone.is_contradicted_by(result);
        phone.picture.read(part, result, is_overtaken);
        for subscriber in &mut phone.subscribers {
            if part == Part::Calls && matches!(subscriber.stage, Stage::Served { .. }) {
                subscriber.is_new = false;
            }
        }

        if let Ok(Outcome::SnapshotDevice { calls, .. }) = result {
            for subscriber in &phone.subscribers {
                if matches!(&subscriber.stage, Stage::Expected(expected) if !expected.is_as_recorded(calls)) {
                    self.notices.push(Notice::Wake(subscriber.session.clone()));
                }
            }
        }
        if is_contradicted && !self.abilities.has_monitors_in_driver {
            self.suspect(device, now);
        }
    }

    /// Stops a monitor, unless a phone has it. It would use a licence, and could block its phone's next monitor.
    pub fn stop_stray(&mut self, xref: Arc<str>) {
        self.queue.push_back(Priority::Calls, Job::Stop(xref));
    }

    /// Passes an event to the subscribers of its phone. False: its monitor is unknown.
    pub fn report(&mut self, event: &Event, now: Moment) -> bool {
        let Some(device) = self.by_xref.get(event.xref.as_str()).cloned() else { return false };
        if event.body == EventBody::MonitorStopped {
            self.end_monitor(&device);
            self.retry_at(&device, now.after_ms(RETRY_MS));
            self.entry(&device).count_end(now);
            self.refuse_if_flapping(&device, now);
        } else if let Some(phone) = self.all.get_mut(&device) {
            self.seq += 1;
            phone.event_seq = self.seq;
            phone.report(&event.body, now, &mut self.notices);
        }
        self.update(&device, now);
        true
    }

    /// An event of this monitor could not be read.
    pub fn miss_event(&mut self, xref: &str) {
        let Some(phone) = self.by_xref.get(xref).and_then(|device| self.all.get_mut(device)) else { return };
        phone.picture.outdate(Validity::Uncertain);
        for subscriber in &phone.subscribers {
            if matches!(subscriber.stage, Stage::Served { .. }) {
                self.notices.push(Notice::Deliver(subscriber.session.clone(), FromLink::Missed));
            }
        }
    }

    /// A message could not be read. It may have been an event of any phone.
    pub fn miss_message(&mut self) {
        for phone in self.all.values_mut() {
            phone.picture.outdate(Validity::Uncertain);
        }
    }

    /// The phone system reports that it has dropped events. The caller must make the sessions take snapshots.
    pub fn lose_events(&mut self, now: Moment) {
        for device in self.sorted_devices() {
            if let Some(phone) = self.all.get_mut(&device) {
                phone.picture.outdate(Validity::Unread);
            }
            self.update(&device, now);
        }
    }

    /// The link is lost, with all monitors and open requests. The queue is filled for its return.
    pub fn interrupt(&mut self, now: Moment) {
        while let Some((_, job)) = self.queue.pop() {
            if let Job::Question(question) = job {
                self.answer(question.session, question.ask, Err(LinkFailed::Lost));
            }
        }
        self.by_xref.clear();
        self.timers.clear();
        self.audit = Audit::default();
        for device in self.sorted_devices() {
            if let Some(phone) = self.all.get_mut(&device) {
                phone.interrupt(&mut self.notices);
            }
            self.update(&device, now);
        }
    }
}

/// Timers, and the bookkeeping after each change.
impl Phones {
    /// When to call [`Phones::tick`].
    pub fn deadline(&self) -> Option<Moment> {
        let audit_at = if self.abilities.can_probe() { self.audit.deadline() } else { None };
        [self.timers.first().map(|(at, _)| *at), self.sweep_at, audit_at].into_iter().flatten().min()
    }

    pub fn tick(&mut self, now: Moment) {
        while self.timers.first().is_some_and(|(at, _)| *at <= now) {
            let Some((at, device)) = self.timers.pop_first() else { break };
            let Some(phone) = self.all.get_mut(&device) else { continue };
            // Timers are not cancelled, so one counts only if the phone still has its time.
            if phone.retry_at == Some(at) {
                phone.retry_at = None;
            }
            if phone.trust == Trust::Suspected(at) {
                phone.trust = Trust::Renewing;
                if phone.xref.is_none() {
                    phone.end_monitor(&mut self.notices);
                }
            }
            self.update(&device, now);
        }

        if self.sweep_at.is_some_and(|at| at <= now) {
            self.sweep(now);
        }
        if self.abilities.can_probe()
            && let Some((silent_since, device)) = self.audit.take_due(self.all.values().map(Box::as_ref), now)
            && let Some(phone) = self.all.get_mut(&device)
            && phone.silent_since == silent_since
        {
            phone.plan_probe(now);
            self.update(&device, now);
        }
    }

    /// Ends the expired subscriptions. One for which a switchover still waits does not expire.
    fn sweep(&mut self, now: Moment) {
        let mut expired = Vec::new();
        let mut next = None;
        for phone in self.all.values() {
            for subscriber in &phone.subscribers {
                let Some(at) = subscriber.expires_at() else { continue };
                let is_awaited = matches!(
                    &subscriber.stage,
                    Stage::Expected(expected) if expected.is_awaited()
                );
                if at <= now && !is_awaited {
                    expired.push((phone.device.clone(), subscriber.session.clone()));
                } else {
                    next = Some(at.min(next.unwrap_or(at)));
                }
            }
        }

        self.sweep_at = next.map(|at| now.after_ms(SWEEP_MS).max(at));
        expired.sort_unstable();
        for (device, session) in expired {
            self.remove(&session, &device, now);
        }
    }

    fn sweep_by(&mut self, at: Moment) {
        self.sweep_at = Some(at.min(self.sweep_at.unwrap_or(at)));
    }

    fn retry_at(&mut self, device: &Arc<str>, at: Moment) {
        let Some(phone) = self.all.get_mut(device) else { return };
        phone.retry_at = Some(at);
        self.timers.insert((at, device.clone()));
    }

    fn suspect(&mut self, device: &Arc<str>, now: Moment) {
        let Some(phone) = self.all.get_mut(device) else { return };
        if phone.trust == Trust::Trusted {
            let at = now.after_ms(EVENT_DELAY_MAX_MS);
            phone.trust = Trust::Suspected(at);
            self.timers.insert((at, device.clone()));
        }
    }

    fn end_monitor(&mut self, device: &str) {
        if let Some(phone) = self.all.get_mut(device)
            && let Some(xref) = phone.end_monitor(&mut self.notices)
        {
            self.by_xref.remove(&xref);
        }
    }

    fn confirm(&self, question: &Synchronise) -> Option<Outcome> {
        let (part, device) = Part::read_by(&question.service)?;
        self.all.get(device)?.picture.confirm(part, question.recorded?)
    }

    fn answer(&mut self, session: SessionId, ask: ServiceId, result: Result<Outcome, LinkFailed>) {
        self.notices.push(Notice::Deliver(session, FromLink::Settled { ask, result }));
    }

    fn entry(&mut self, device: &Arc<str>) -> &mut Phone {
        let new = || Box::new(Phone { device: device.clone(), ..Phone::default() });
        self.all.entry(device.clone()).or_insert_with(new)
    }

    fn sorted_devices(&self) -> Vec<Arc<str>> {
        let mut devices = Vec::from_iter(self.all.keys().cloned());
        devices.sort_unstable();
        devices
    }

    pub fn devices_of(&self, session: &SessionId) -> Vec<Arc<str>> {
        self.by_session.get(session).cloned().unwrap_or_default()
    }

    fn subscriber(&mut self, session: &SessionId, device: &str) -> Option<&mut Subscriber> {
        self.all.get_mut(device)?.subscriber(session)
    }

    /// Subscribes a session that runs here, unless that was done before.
    fn add(&mut self, session: &SessionId, device: &str) -> &mut Subscriber {
        let known = self.all.get(device).map(|phone| phone.device.clone());
        let device = known.unwrap_or_else(|| device.into());
        let devices = self.by_session.entry(session.clone()).or_default();
        if !devices.contains(&device) {
            devices.reserve_exact(1);
            devices.push(device.clone());
        }
        self.entry(&device).subscribe(session)
    }

    fn change_subscriptions(&mut self, session: &SessionId, now: Moment, change: impl Fn(&mut Subscriber)) {
        for device in self.devices_of(session) {
            if let Some(subscriber) = self.subscriber(session, &device) {
                change(subscriber);
            }
            self.update(&device, now);
        }
    }

    fn remove_if(&mut self, session: &SessionId, now: Moment, is_meant: impl Fn(&Stage) -> bool) {
        for device in self.devices_of(session) {
            if self.subscriber(session, &device).is_some_and(|subscriber| is_meant(&subscriber.stage)) {
                self.remove(session, &device, now);
            }
        }
    }

    fn remove(&mut self, session: &SessionId, device: &Arc<str>, now: Moment) {
        if let Some(devices) = self.by_session.get_mut(session) {
            devices.retain(|other| other != device);
            if devices.is_empty() {
                self.by_session.remove(session);
            }
        }
        if let Some(phone) = self.all.get_mut(device) {
            phone.subscribers.retain(|subscriber| subscriber.session != *session);
        }
        self.update(device, now);
    }

    /// Must follow each change of a phone: serves its subscribers, counts it, and queues or removes it.
    fn update(&mut self, device: &str, now: Moment) {
        self.update_with(device, now, Queue::push_back);
    }

    fn update_with(&mut self, device: &str, now: Moment, enqueue: fn(&mut Queue, Priority, Job)) {
        let Some(phone) = self.all.get_mut(device) else { return };
        phone.serve(now, &mut self.notices);

        self.unmonitored -= usize::from(phone.is_counted);
        phone.is_counted = phone.is_unmonitored(&self.abilities);
        self.unmonitored += usize::from(phone.is_counted);

        let priority = phone.next_step(&self.abilities).map(|(priority, _)| priority);
        if phone.queued != priority {
            // An earlier job stays in the queue, and `request_for` skips it.
            phone.queued = priority;
            if let Some(priority) = priority {
                enqueue(&mut self.queue, priority, Job::Phone(phone.device.clone()));
            }
        }

        let is_unused = phone.subscribers.is_empty() && phone.xref.is_none() && !phone.has_open_request;
        let presence = if is_unused { Presence::Unknown } else { phone.presence(&self.abilities) };
        if self.abilities.has_siblings && std::mem::replace(&mut phone.reported_presence, presence) != presence {
            // A session that receives a refusal looks for another server at once. It must not leave at the end of a
            // call before it has received that end.
            let at = if presence < Presence::Unknown { 0 } else { self.notices.len() };
            self.notices.insert(at, Notice::Presence(phone.device.clone()));
        }

        if is_unused {
            if let Some(replaced) = phone.replaced.take() {
                self.stop_stray(replaced);
            }
            self.all.remove(device);
        }
    }
}
