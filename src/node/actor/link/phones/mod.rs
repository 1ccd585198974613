//! The link's table of phones. It decides without I/O, and never in the order of a hash table.
//!
//! * A phone has one monitor, however many sessions subscribe to it. The monitor stops after the last one has left.
//! * A phone is *followed* when it has a monitor and a snapshot. Events then keep its [`cache`] current.
//! * No monitor outlasts an interruption of the link. The subscriptions do, so the table follows their phones again.
//! * A running monitor is trusted, unless a snapshot contradicts it. Only the probe in [`phone`] checks a silent one.
//! * Every request that no user has sent waits in one [`queue`].
//!
//! After each call, the link carries out [`Phones::take_notices`]. It sends [`Phones::next_request`] at its own pace.

mod cache;
mod phone;
mod phone_system;
mod queue;
mod subscriptions;
#[cfg(test)]
mod tests;

use std::collections::{BTreeSet, HashMap};
use std::sync::Arc;

use lyncpin_config::Cti;
use lyncpin_core::failover::server_choice::Presence;
use lyncpin_cti::{LinkFailed, RequestId};
use lyncpin_protocol::csta::{Features, Outcome, Service};
use lyncpin_protocol::id::{SessionId, Timestamp};

use self::cache::{Part, Validity};
use self::phone::{Audit, Phone, Trust};
pub use self::queue::Priority;
use self::queue::{Job, Queue};
use self::subscriptions::{Stage, Subscriber};
use crate::actor::messages::{FromLink, PhoneState, Purpose, Synchronise};

/// The subscription of a session that does not run here ends after this time, unless it is repeated.
pub const RETENTION_MS: u64 = 10_000;
/// The same for a switchover, from the time at which the phone is followed.
pub const SWITCHOVER_RETENTION_MS: u64 = 60_000;
/// The table asks for a refused monitor again after this time.
pub const REFUSED_MS: u64 = 300_000;
/// The same if the phone system was only busy, or has ended the monitor.
const RETRY_MS: u64 = 2_000;
/// At a limit of monitors, a sign-in repeats its request at this interval, while the standby monitors stop.
const ROOM_RETRY_MS: u64 = 500;
/// Events may be this much later than a snapshot that shows their result.
const EVENT_DELAY_MAX_MS: u64 = 2_000;
/// Shortest interval between two searches for expired subscriptions.
const SWEEP_MS: u64 = 1_000;

fn retention_ms(purpose: Purpose) -> u64 {
    if purpose == Purpose::Switchover { SWITCHOVER_RETENTION_MS } else { RETENTION_MS }
}

/// Why a session asks for a monitor.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MonitorReason {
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
    /// The phone system has refused a monitor because of a limit.
    MonitorLimit,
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
    pub request_id: Option<RequestId>,
    /// Must be returned to [`Phones::complete`] with the result.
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
    /// The driver derives all events from a cache of its own, so its monitors cost nothing and cannot get lost.
    has_monitors_in_driver: bool,
    /// A standby of either node may hold monitors that it gives up at a limit.
    has_standby: bool,
    /// No other server reports the calls of this one.
    has_own_calls: bool,
    /// Another server could serve a phone, so the node needs each [`Notice::Presence`].
    has_siblings: bool,
    /// The settings that can be read.
    settings: Vec<Part>,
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
    timers: BTreeSet<(Timestamp, Arc<str>)>,
    sweep_at: Option<Timestamp>,
    /// Counts starts of monitors and events, to order them against requests.
    seq: u64,
    unmonitored: usize,
    notices: Vec<Notice>,
}

/// Its settings, and what the link asks about it.
impl Phones {
    pub fn new(link: &Cti) -> Self {
        let abilities = Abilities {
            has_monitors_in_driver: link.has_whole_calls() || link.address.system.facts().is_contact_centre,
            has_own_calls: link.has_whole_calls(),
            ..Abilities::default()
        };
        Self { abilities, ..Self::default() }
    }

    /// The phone system has further servers.
    pub fn report_presence(&mut self) {
        self.abilities.has_siblings = true;
    }

    /// The nodes have standby monitors, which end when the phone system reaches a limit.
    pub fn expect_room_from_standby(&mut self) {
        self.abilities.has_standby = true;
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
            has_calls: !phone.cache.calls.is_empty(),
        })
    }

    /// Whether the phone system has reported a phone of this session as out of service.
    pub fn is_out_of_service(&self, session: &SessionId) -> bool {
        let devices = self.devices_of(session);
        devices.iter().filter_map(|device| self.all.get(device)).any(|phone| phone.cache.out_of_service.is_some())
    }

    pub fn device_of_monitor(&self, xref: &str) -> Option<Arc<str>> {
        self.by_xref.get(xref).cloned()
    }

    /// When the phone's last monitor began. `None`: the phone is not in the table.
    pub fn monitored_since(&self, device: &str) -> Option<Timestamp> {
        self.all.get(device).map(|phone| phone.monitored_since)
    }

    /// Whether a snapshot and the events since have shown all calls of the phone.
    pub fn has_snapshot(&self, device: &str) -> bool {
        self.all.get(device).is_some_and(|phone| phone.cache.validity(Part::Calls) == Validity::Current)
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

/// Timers, and the bookkeeping after each change.
impl Phones {
    /// When to call [`Phones::tick`].
    pub fn deadline(&self) -> Option<Timestamp> {
        let audit_at = if self.abilities.has_monitors_in_driver { None } else { self.audit.deadline() };
        [self.timers.first().map(|(at, _)| *at), self.sweep_at, audit_at].into_iter().flatten().min()
    }

    pub fn tick(&mut self, now: Timestamp) {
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
        if !self.abilities.has_monitors_in_driver
            && let Some((silent_since, device)) = self.audit.take_due(self.all.values().map(Box::as_ref), now)
            && let Some(phone) = self.all.get_mut(&device)
            && phone.silent_since == silent_since
        {
            phone.plan_probe(now);
            self.update(&device, now);
        }
    }

    /// Ends the expired subscriptions. One for which a switchover still waits does not expire.
    fn sweep(&mut self, now: Timestamp) {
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

    fn sweep_by(&mut self, at: Timestamp) {
        self.sweep_at = Some(at.min(self.sweep_at.unwrap_or(at)));
    }

    fn retry_at(&mut self, device: &Arc<str>, at: Timestamp) {
        let Some(phone) = self.all.get_mut(device) else { return };
        phone.retry_at = Some(at);
        self.timers.insert((at, device.clone()));
    }

    fn suspect(&mut self, device: &Arc<str>, now: Timestamp) {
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

    fn confirm(&self, query: &Synchronise) -> Option<Outcome> {
        let (part, device) = Part::read_by(&query.service)?;
        self.all.get(device)?.cache.confirm(part, query.recorded?)
    }

    fn answer(&mut self, session: SessionId, request_id: RequestId, result: Result<Outcome, LinkFailed>) {
        self.notices.push(Notice::Deliver(session, FromLink::Completed { request_id, result }));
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

    fn change_subscriptions(&mut self, session: &SessionId, now: Timestamp, change: impl Fn(&mut Subscriber)) {
        for device in self.devices_of(session) {
            if let Some(subscriber) = self.subscriber(session, &device) {
                change(subscriber);
            }
            self.update(&device, now);
        }
    }

    fn remove_if(&mut self, session: &SessionId, now: Timestamp, is_meant: impl Fn(&Stage) -> bool) {
        for device in self.devices_of(session) {
            if self.subscriber(session, &device).is_some_and(|subscriber| is_meant(&subscriber.stage)) {
                self.remove(session, &device, now);
            }
        }
    }

    fn remove(&mut self, session: &SessionId, device: &Arc<str>, now: Timestamp) {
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
    fn update(&mut self, device: &str, now: Timestamp) {
        self.update_with(device, now, Queue::push_back);
    }

    fn update_with(&mut self, device: &str, now: Timestamp, enqueue: fn(&mut Queue, Priority, Job)) {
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
