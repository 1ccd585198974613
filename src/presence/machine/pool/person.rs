//! One registered person: sign-in, refreshes and publications.
//!
//! A failed request is retried after a pause, and a lasting failure is reported.

use std::sync::Arc;

use lyncpin_cluster::backoff::Backoff;
use lyncpin_protocol::id::Timestamp;
use lyncpin_protocol::sip::{Message, NameAddr};

use super::answer::Disposition;
use super::connection::{Connection, Owner, RequestKind, Timer};
use super::io::{PoolEvent, PoolMemory};
use super::own::{Endpoint, Next, OwnPresence, Repair};
use super::series::{Series, add_notification_extensions, expires_s};
use crate::document::{Fault, PUBLISH_TYPE, Publish, ROAMING_SELF, ROAMING_SELF_TYPE, RoamingData, roaming_list};
use crate::machine::{EndpointStates, LyncPresence};

const REGISTRATION_S: u64 = 600;
/// The first notification must arrive in this time.
const TABLE_MS_MAX: u64 = 32_000;
/// The methods that this endpoint receives. Without INVITE and MESSAGE, the pool offers it no calls and no conversations.
const METHODS: &str = "OPTIONS, NOTIFY, BENOTIFY";
/// A server that needs longer pauses names them in `Retry-After`.
const RETRY: Backoff = Backoff { first_ms: 1_000, ceiling_ms: 4_000 };
/// An administrator must act first.
const REFUSED_MS: u64 = 3_600_000;
/// Failures in a row after which the status names the person.
const FAILURES_UNREPORTED_MAX: u32 = 2;
/// Conflicts in a row without a pause. The table is read again after half of them.
const CONFLICTS_MAX: u32 = 6;
/// A director, a pool and its home server need two.
const REDIRECTS_MAX: u32 = 4;

/// ```text
///             free place             200            the table
///  Waiting ─▶ Queued ─▶ Registering ─────▶ Reading ──────────▶ Ready
///     ▲                      │                │                  │
///     └────── trouble ───────┴────────────────┴──────────────────┤ forgotten
///                                                                ▼
///                                                    Leaving ──▶ gone
/// ```
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Phase {
    Waiting {
        until: Timestamp,
    },
    Queued,
    Registering,
    /// The table of publications is requested.
    Reading {
        until: Timestamp,
    },
    Ready,
    /// Publications are cleared, then the registration ends.
    Leaving,
    Gone,
}

/// Failures since the last success of each kind.
#[derive(Default)]
struct Failures {
    sign_ins: u32,
    publications: u32,
    redirects: u32,
    /// The reason of the last one. `None`: it was reported as a refusal.
    reason: Option<String>,
    /// Nothing is published until the table has been read again.
    is_paused: bool,
}

impl Failures {
    fn signed_in(&mut self) {
        self.sign_ins = 0;
        self.redirects = 0;
        self.is_paused = false;
    }

    fn published(&mut self) {
        self.publications = 0;
    }

    fn not_published(&mut self) {
        self.publications = self.publications.saturating_add(1);
    }

    fn in_a_row(&self) -> u32 {
        self.sign_ins.max(self.publications)
    }
}

pub(super) struct Person {
    sip: Arc<str>,
    owner: Owner,
    endpoint: Endpoint,
    /// The application's own endpoint: registered, but without a presence of its own.
    is_watcher: bool,
    phase: Phase,
    registration: Option<Series>,
    /// The registrar's address for this endpoint.
    gruu: Option<String>,
    register_at: Option<Timestamp>,
    subscription: Option<Series>,
    /// The pool has accepted the subscription.
    is_subscribed: bool,
    /// The subscription's refresh is open. Its answer has the whole table, so notifications before it are outdated.
    is_refreshing: bool,
    subscribe_at: Option<Timestamp>,
    /// The pool has refused the extension for notifications without answers.
    is_plain: bool,
    own: OwnPresence,
    failures: Failures,
    is_leaving: bool,
}

impl Person {
    pub fn new(sip: Arc<str>, key: Arc<str>, pool: &str, memory: PoolMemory) -> Self {
        let endpoint = Endpoint::new(pool, &sip);
        Self {
            sip,
            owner: Owner::Person(key),
            own: OwnPresence::new(endpoint.device, memory),
            endpoint,
            is_watcher: false,
            phase: Phase::Queued,
            registration: None,
            gruu: None,
            register_at: None,
            subscription: None,
            is_subscribed: false,
            is_refreshing: false,
            subscribe_at: None,
            is_plain: false,
            failures: Failures::default(),
            is_leaving: false,
        }
    }

    pub fn watcher(sip: Arc<str>, key: Arc<str>, pool: &str) -> Self {
        Self { is_watcher: true, ..Self::new(sip, key, pool, PoolMemory::default()) }
    }

    pub fn is_gone(&self) -> bool {
        self.phase == Phase::Gone
    }

    /// Whether it can subscribe to others.
    pub fn is_ready(&self) -> bool {
        self.phase == Phase::Ready
    }

    /// From and Contact of its requests.
    pub fn identity(&self, connection: &Connection) -> (&str, &str, String) {
        let contact = self.gruu.clone().unwrap_or_else(|| connection.contact(&self.endpoint.id));
        (&self.sip, &self.endpoint.id, contact)
    }

    fn key(&self) -> Arc<str> {
        match &self.owner {
            Owner::Person(key) | Owner::Batch(key) => Arc::clone(key),
        }
    }

    fn enter(&mut self, phase: Phase, connection: &mut Connection) {
        self.phase = phase;
        match phase {
            Phase::Registering | Phase::Reading { .. } => connection.signing_in.insert(self.key()),
            _ => connection.signing_in.remove(&self.key()),
        };
        if phase == Phase::Queued {
            connection.queue.push_back(self.key());
        }
        self.set_timer(connection);
    }

    fn set_timer(&self, connection: &mut Connection) {
        let refresh = || self.register_at.into_iter().chain(self.subscribe_at).min();
        let at = match self.phase {
            Phase::Waiting { until } => Some(until),
            Phase::Reading { until } => refresh().into_iter().chain([until]).min(),
            Phase::Ready => refresh().into_iter().chain(self.own.report_at()).min(),
            Phase::Queued | Phase::Registering | Phase::Leaving | Phase::Gone => None,
        };
        connection.timers.set(Timer::Owner(self.owner.clone()), at);
    }

    /// The connection is open.
    pub fn connected(&mut self, connection: &mut Connection) {
        self.enter(Phase::Queued, connection);
    }

    /// The connection has ended, and all dialogs with it.
    pub fn disconnected(&mut self, connection: &mut Connection) {
        self.registration = None;
        self.gruu = None;
        self.drop_subscription(connection);
        self.register_at = None;
        self.subscribe_at = None;
        self.own.failed(false);
        self.phase = if self.is_leaving && self.own.memory.published.is_none() { Phase::Gone } else { Phase::Queued };
        self.set_timer(connection);
    }

    /// There is a place for this sign-in.
    pub fn sign_in(&mut self, connection: &mut Connection) {
        if self.phase == Phase::Queued {
            self.enter(Phase::Registering, connection);
            self.register(REGISTRATION_S, RequestKind::Register, connection);
        }
    }

    pub fn want(&mut self, presence: LyncPresence, connection: &mut Connection) {
        self.own.want(presence);
        self.proceed(connection);
    }

    pub fn want_states(&mut self, states: EndpointStates, connection: &mut Connection) {
        self.own.want_states(states);
        self.proceed(connection);
    }

    pub fn forget(&mut self, connection: &mut Connection) {
        self.is_leaving = true;
        let is_signed_out = matches!(self.phase, Phase::Waiting { .. } | Phase::Queued);
        if is_signed_out && self.own.memory.published.is_none() {
            self.enter(Phase::Gone, connection);
        }
        self.proceed(connection);
    }

    /// The person is followed again before they have left.
    pub fn stay(&mut self) {
        self.is_leaving = false;
    }

    fn register(&mut self, seconds: u64, purpose: RequestKind, connection: &mut Connection) {
        let contact = format!(
            "<{}>;methods=\"{METHODS}\";proxy=replace;+sip.instance=\"<urn:uuid:{}>\"",
            connection.contact(&self.endpoint.id),
            self.endpoint.instance
        );
        let owner = self.owner.clone();
        let registration = self.registration.get_or_insert_with(|| connection.series(owner));
        let domain = format!("sip:{}", self.sip.split_once('@').map_or(&*self.sip, |(_, domain)| domain));
        let mut request = registration.request("REGISTER", &domain, (&self.sip, &self.endpoint.id), &self.sip);
        request.headers.push("Contact", contact);
        request.headers.push("Supported", "gruu-10, adhoclist, msrtc-event-categories");
        request.headers.push("Event", "registration");
        request.headers.push("ms-keep-alive", "UAC;hop-hop=yes");
        request.headers.push("Expires", seconds.to_string());
        self.register_at = None;
        connection.send(request, self.owner.clone(), purpose);
    }

    fn subscribe_request(&mut self, connection: &mut Connection) -> Message {
        let contact = format!("<{}>", self.identity(connection).2);
        let owner = self.owner.clone();
        let subscription = self.subscription.get_or_insert_with(|| connection.series(owner));
        let mut request = subscription.request("SUBSCRIBE", &self.sip, (&self.sip, &self.endpoint.id), &self.sip);
        let headers = &mut request.headers;
        headers.push("Contact", contact);
        headers.push("Event", ROAMING_SELF);
        headers.push("Accept", ROAMING_SELF_TYPE);
        request
    }

    /// Subscribes to the person's own data, or refreshes that subscription. The answer holds the whole table.
    fn read_table(&mut self, connection: &mut Connection) {
        let mut request = self.subscribe_request(connection);
        self.is_refreshing = self.is_subscribed;
        add_notification_extensions(&mut request, self.is_plain);
        request.headers.push("Content-Type", ROAMING_SELF_TYPE);
        request.body = roaming_list(&["categories"]).into();
        self.subscribe_at = None;
        connection.send(request, self.owner.clone(), RequestKind::Subscribe);
        self.enter(Phase::Reading { until: connection.now.after_ms(TABLE_MS_MAX) }, connection);
    }

    pub fn answered(&mut self, purpose: RequestKind, answer: &Message, connection: &mut Connection) {
        let disposition = match Disposition::new(answer, &connection.settings.host) {
            // The answer to a REGISTER shows where the person is at home.
            Disposition::Elsewhere { reason, .. } if purpose != RequestKind::Register => Disposition::Lost { reason },
            disposition => disposition,
        };
        match (purpose, disposition) {
            (RequestKind::Register, Disposition::Done) => self.registered(answer, connection),
            (RequestKind::Subscribe, Disposition::Done) => self.subscribed(answer, connection),
            (RequestKind::Subscribe, Disposition::Simpler) if !self.is_plain => {
                self.is_plain = true;
                self.read_table(connection);
            }
            (RequestKind::Subscribe, Disposition::Lost { reason }) if self.is_subscribed => {
                self.subscription_lost(reason, answer, connection);
            }
            (RequestKind::Unsubscribe, _) => {}
            (RequestKind::Publish, disposition) => self.publish_answered(disposition, answer, connection),
            (RequestKind::Clear, _) => self.register(0, RequestKind::Unregister, connection),
            (RequestKind::Unregister, _) => self.left(connection),
            (_, disposition) => self.on_failure(disposition, connection),
        }
        self.set_timer(connection);
    }

    fn registered(&mut self, answer: &Message, connection: &mut Connection) {
        connection.keep_alive_as(answer);
        let mut contacts = answer.headers.values("Contact").filter_map(|contact| NameAddr::parse(contact).ok());
        let ours = |contact: &NameAddr| {
            contact.param("+sip.instance").is_some_and(|instance| instance.contains(&self.endpoint.instance))
        };
        let contact = contacts.find(ours);
        let param = |name| contact.as_ref().and_then(|contact| contact.param(name));
        self.gruu = param("gruu").map(|gruu| gruu.trim_matches('"').to_owned()).filter(|gruu| !gruu.is_empty());
        let expires =
            param("expires").or(answer.headers.get("Expires")).and_then(|seconds| seconds.trim().parse().ok());
        let expires_s: u64 = expires.filter(|seconds| *seconds > 0).unwrap_or(REGISTRATION_S);
        self.register_at = Some(connection.now.after_ms(expires_s.saturating_mul(750)));
        if self.phase != Phase::Registering {
            // A refresh.
            return;
        }
        if self.is_watcher {
            self.failures.signed_in();
            self.enter(Phase::Ready, connection);
        } else {
            self.read_table(connection);
        }
    }

    fn subscribed(&mut self, answer: &Message, connection: &mut Connection) {
        if let Some(subscription) = &mut self.subscription {
            subscription.established_by(answer);
        }
        self.is_subscribed = self.subscription.is_some();
        self.is_refreshing = false;
        let expires_s = expires_s(answer).filter(|seconds| *seconds > 0).unwrap_or(REGISTRATION_S);
        self.subscribe_at = Some(connection.now.after_ms(expires_s.saturating_mul(750)));
        if !answer.body.is_empty() {
            self.take_table(answer, connection);
        }
    }

    /// A notification of this person's subscription.
    pub fn notified(&mut self, notification: &Message, connection: &mut Connection) {
        let state = notification.headers.get("Subscription-State").unwrap_or_default();
        if state.trim().to_ascii_lowercase().starts_with("terminated") {
            self.drop_subscription(connection);
            if matches!(self.phase, Phase::Reading { .. } | Phase::Ready) {
                self.on_failure(
                    Disposition::Lost { reason: "the pool has ended the subscription".to_owned() },
                    connection,
                );
            }
        } else if !self.is_refreshing && matches!(self.phase, Phase::Reading { .. } | Phase::Ready) {
            self.take_table(notification, connection);
        }
    }

    fn take_table(&mut self, message: &Message, connection: &mut Connection) {
        let Ok(data) = RoamingData::read(&message.body) else {
            // The versions in it are needed. Reading them again also finds out whether that helps.
            let reason = "the pool's list of publications cannot be read".to_owned();
            return self.on_failure(Disposition::Later { reason, after_ms: None }, connection);
        };
        let is_first = matches!(self.phase, Phase::Reading { .. });
        self.own.notified(&data.categories, is_first);
        if is_first {
            self.failures.signed_in();
            self.enter(Phase::Ready, connection);
        }
        self.proceed(connection);
    }

    /// Reports and publishes what is due.
    fn proceed(&mut self, connection: &mut Connection) {
        if self.phase != Phase::Ready || self.is_watcher {
            return;
        }
        if self.is_leaving {
            self.enter(Phase::Leaving, connection);
            match self.own.withdrawal(&self.sip) {
                Some(publish) => self.send(&publish, RequestKind::Clear, connection),
                None => self.register(0, RequestKind::Unregister, connection),
            }
            return;
        }
        if !self.failures.is_paused {
            let next = self.own.next(&self.sip);
            self.act(next, connection);
        }
        self.own.report(&self.sip, connection.now).into_iter().flatten().for_each(|event| connection.report(event));
        self.report_memory(connection);
        self.set_timer(connection);
    }

    fn act(&mut self, next: Next, connection: &mut Connection) {
        match next {
            Next::Nothing => {}
            Next::Send(publish) => self.send(&publish, RequestKind::Publish, connection),
            Next::Published(presence) => self.report_published(presence, connection),
        }
    }

    fn report_memory(&mut self, connection: &mut Connection) {
        if let Some(memory) = self.own.new_memory() {
            connection.report(PoolEvent::Remember { sip: Arc::clone(&self.sip), memory });
        }
    }

    fn report_published(&mut self, presence: LyncPresence, connection: &mut Connection) {
        self.failures.published();
        self.report_memory(connection);
        connection.report(PoolEvent::Published { sip: Arc::clone(&self.sip), presence });
    }

    fn send(&self, publish: &Publish, purpose: RequestKind, connection: &mut Connection) {
        let mut request = connection.single().request("SERVICE", &self.sip, (&self.sip, &self.endpoint.id), &self.sip);
        request.headers.push("Contact", format!("<{}>", self.identity(connection).2));
        request.headers.push("Content-Type", PUBLISH_TYPE);
        request.body = publish.write().into();
        connection.send(request, self.owner.clone(), purpose);
    }

    fn publish_answered(&mut self, disposition: Disposition, answer: &Message, connection: &mut Connection) {
        match disposition {
            Disposition::Done => {
                self.failures.published();
                let data = RoamingData::read(&answer.body).ok();
                if let Some(presence) = self.own.published(data.as_ref().map(|data| &data.categories), connection.now) {
                    self.report_published(presence, connection);
                }
            }
            Disposition::Conflict if self.back_off_if_contested(connection) => {}
            Disposition::Conflict => match self.own.conflict(&Fault::read(&answer.body).unwrap_or_default(), &self.sip)
            {
                Repair::Continue(next) => return self.act(next, connection),
                Repair::ReadTable => return self.read_table(connection),
                Repair::Refused { reason } => self.report_refused(reason, connection),
            },
            Disposition::Refused { reason } => {
                self.own.failed(true);
                self.report_refused(reason, connection);
            }
            disposition => {
                self.failures.not_published();
                return self.on_failure(disposition, connection);
            }
        }
        self.proceed(connection);
    }

    fn report_refused(&self, reason: String, connection: &mut Connection) {
        connection.report(PoolEvent::Refused { sip: Arc::clone(&self.sip), why: reason });
    }

    fn left(&mut self, connection: &mut Connection) {
        if let Some(registration) = self.registration.take() {
            connection.end(&registration);
        }
        self.drop_subscription(connection);
        self.register_at = None;
        self.subscribe_at = None;
        self.own.memory = PoolMemory::default();
        self.enter(if self.is_leaving { Phase::Gone } else { Phase::Queued }, connection);
    }

    /// A deadline has passed.
    pub fn due(&mut self, connection: &mut Connection) {
        let now = connection.now;
        let is_due = |at: Option<Timestamp>| at.is_some_and(|at| at <= now);
        match self.phase {
            Phase::Waiting { .. } => return self.enter(Phase::Queued, connection),
            Phase::Reading { until } if until <= now => {
                let reason = "the pool does not send the list of publications".to_owned();
                self.end_subscription(connection);
                return self.on_failure(Disposition::Lost { reason }, connection);
            }
            _ => {}
        }
        if is_due(self.register_at) {
            self.register(REGISTRATION_S, RequestKind::Register, connection);
        }
        if is_due(self.subscribe_at) {
            self.read_table(connection);
        }
        self.proceed(connection);
        self.set_timer(connection);
    }

    /// The person's address, and why their requests fail again and again. `None`: they do not.
    pub fn lasting_failure(&self) -> Option<(&Arc<str>, &str)> {
        let waits = self.phase != Phase::Ready || self.failures.is_paused;
        let is_lasting = waits && self.failures.in_a_row() > FAILURES_UNREPORTED_MAX;
        if !is_lasting {
            return None;
        }
        Some((&self.sip, self.failures.reason.as_deref()?))
    }

    /// Signs in again after a while. The subscription is refreshed then, because an endpoint may have only one.
    pub fn on_failure(&mut self, disposition: Disposition, connection: &mut Connection) {
        if !self.is_subscribed {
            self.drop_subscription(connection);
        }
        self.register_at = None;
        self.subscribe_at = None;
        self.own.failed(false);
        self.failures.sign_ins = self.failures.sign_ins.saturating_add(1);
        self.failures.redirects = 0;
        let growing_ms = RETRY.delay_ms(self.failures.in_a_row());
        let (wait_ms, reason) = match disposition {
            Disposition::Elsewhere { host, reason } if !self.is_watcher => {
                self.own.memory = PoolMemory::default();
                connection.report(PoolEvent::Elsewhere { sip: Arc::clone(&self.sip), host, why: reason });
                (REFUSED_MS, None)
            }
            Disposition::Refused { reason } | Disposition::Elsewhere { reason, .. } => {
                self.end_subscription(connection);
                self.report_refused(reason, connection);
                (REFUSED_MS, None)
            }
            Disposition::Later { reason, after_ms } => {
                (after_ms.unwrap_or(growing_ms).max(RETRY.first_ms), Some(reason))
            }
            Disposition::Lost { reason } | Disposition::NotTrusted { reason } => (growing_ms, Some(reason)),
            Disposition::Done | Disposition::Conflict | Disposition::Simpler => {
                (growing_ms, Some("the pool's answer does not fit the request".to_owned()))
            }
        };
        self.failures.reason = reason;
        self.enter(Phase::Waiting { until: connection.now.after_ms(wait_ms) }, connection);
    }

    /// The pool has ended the registration (MS-SIPREGE).
    pub fn unregistered(&mut self, notification: &Message, connection: &mut Connection) {
        if matches!(self.phase, Phase::Leaving | Phase::Gone) {
            return;
        }
        self.drop_subscription(connection);
        let is_rejected = memchr::memmem::find(&notification.body, b"event=rejected").is_some();
        let reason = "the pool has ended the registration".to_owned();
        let disposition = if is_rejected {
            Disposition::Refused { reason: format!("{reason}: the account is disabled for Lync. See Get-CsUser") }
        } else {
            Disposition::Lost { reason }
        };
        self.on_failure(disposition, connection);
    }

    /// The refresh of the subscription has failed, because its dialog or its route is gone.
    fn subscription_lost(&mut self, reason: String, answer: &Message, connection: &mut Connection) {
        if answer.status() == Some(481) && matches!(self.phase, Phase::Reading { .. }) {
            self.drop_subscription(connection);
            return self.read_table(connection);
        }
        self.end_subscription(connection);
        self.on_failure(Disposition::Lost { reason }, connection);
    }

    /// Ends a subscription that the pool may still have (RFC 6665 §4.1.2.3).
    fn end_subscription(&mut self, connection: &mut Connection) {
        if self.is_subscribed {
            let mut request = self.subscribe_request(connection);
            request.headers.push("Expires", "0");
            connection.send(request, self.owner.clone(), RequestKind::Unsubscribe);
        }
        self.drop_subscription(connection);
    }

    /// Forgets a subscription that the pool does not have.
    fn drop_subscription(&mut self, connection: &mut Connection) {
        self.is_subscribed = false;
        self.is_refreshing = false;
        if let Some(subscription) = self.subscription.take() {
            connection.end(&subscription);
        }
    }

    /// Handles a conflict. True: there were too many, so the table is read again after a pause.
    fn back_off_if_contested(&mut self, connection: &Connection) -> bool {
        self.failures.not_published();
        let Some(excess) = self.failures.publications.checked_sub(CONFLICTS_MAX) else { return false };
        self.own.failed(false);
        self.failures.is_paused = true;
        self.failures.reason = Some("the pool answers each publication with 409 and another version".to_owned());
        self.subscribe_at = Some(connection.now.after_ms(RETRY.delay_ms(excess + 1)));
        true
    }

    /// Counts a redirect. False: there were too many in a row, and the person waits here.
    pub fn may_follow_redirect(&mut self, to: &str, connection: &mut Connection) -> bool {
        self.failures.redirects += 1;
        let may_follow = self.failures.redirects <= REDIRECTS_MAX;
        if !may_follow {
            self.failures.sign_ins = self.failures.sign_ins.max(FAILURES_UNREPORTED_MAX);
            self.on_failure(
                Disposition::Lost { reason: format!("the front ends redirect in a circle, last to {to}") },
                connection,
            );
        }
        may_follow
    }

    /// The person leaves this connection for another one. `is_new_start`: not because of a redirect.
    pub fn detach(&mut self, is_new_start: bool, connection: &mut Connection) {
        self.end_subscription(connection);
        if let Some(registration) = &self.registration {
            connection.end(registration);
        }
        connection.signing_in.remove(&self.key());
        self.disconnected(connection);
        if is_new_start {
            self.failures.redirects = 0;
        }
    }

    /// Ends a pause: an administrator may have removed its cause.
    pub fn retry(&mut self, connection: &mut Connection) {
        if matches!(self.phase, Phase::Waiting { .. }) {
            self.enter(Phase::Queued, connection);
        }
    }
}
