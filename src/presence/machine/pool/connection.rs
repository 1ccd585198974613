//! The shared state of all parts of the machine: the connection, the open requests, the deadlines, and the effects of
//! the present step.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;

use lyncpin_cluster::backoff::Backoff;
use lyncpin_core::dialog::transaction::timeout_at;
use lyncpin_protocol::id::Timestamp;
use lyncpin_protocol::sip::{Message, transaction};

use super::Timers;
use super::io::{Effect, PoolEvent, Settings};
use super::series::Series;

/// How often an idle connection is kept alive if the server names no time.
const KEEP_ALIVE_MS: u64 = 120_000;
const KEEP_ALIVE_MS_MIN: u64 = 10_000;

/// The owner of an answer or a notification.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Owner {
    /// By their address in lower case.
    Person(Arc<str>),
    /// The subscription at this address.
    Batch(Arc<str>),
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Timer {
    /// The next attempt to connect.
    Link,
    KeepAlive,
    Request(u64),
    Owner(Owner),
}

/// The purpose of a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum RequestKind {
    Register,
    Subscribe,
    Unsubscribe,
    Publish,
    /// Our publications are deleted, because the person leaves.
    Clear,
    Unregister,
}

pub(super) struct Connection {
    pub settings: Settings,
    pub now: Timestamp,
    pub timers: Timers<Timer>,
    /// People who wait for their sign-in.
    pub queue: VecDeque<Arc<str>>,
    /// People whose sign-in has begun.
    pub signing_in: BTreeSet<Arc<str>>,
    pub effects: Vec<Effect>,
    line: Option<Line>,
    requests: BTreeMap<u64, (Owner, RequestKind)>,
    calls: BTreeMap<String, Owner>,
}

/// The open connection.
struct Line {
    local: String,
    token: String,
    /// Number of the last request, Call-ID or tag.
    last: u64,
    keep_alive_ms: u64,
    /// A request has been served.
    is_up: bool,
}

impl Connection {
    pub fn new(settings: Settings) -> Self {
        Self {
            settings,
            now: Timestamp(0),
            timers: Timers::new(),
            queue: VecDeque::new(),
            signing_in: BTreeSet::new(),
            effects: Vec::new(),
            line: None,
            requests: BTreeMap::new(),
            calls: BTreeMap::new(),
        }
    }

    pub fn report(&mut self, event: PoolEvent) {
        self.effects.push(Effect::Report(event));
    }

    pub fn is_open(&self) -> bool {
        self.line.is_some()
    }

    pub fn is_up(&self) -> bool {
        self.line.as_ref().is_some_and(|line| line.is_up)
    }

    pub fn opened(&mut self, local: String, token: String) {
        self.line = Some(Line { local, token, last: 0, keep_alive_ms: KEEP_ALIVE_MS, is_up: false });
        self.touched();
    }

    /// Forgets everything that belongs to the connection.
    pub fn closed(&mut self) {
        self.line = None;
        for (number, _) in std::mem::take(&mut self.requests) {
            self.timers.set(Timer::Request(number), None);
        }
        self.timers.set(Timer::KeepAlive, None);
        self.calls.clear();
        self.queue.clear();
        self.signing_in.clear();
    }

    /// The pool has served a request.
    pub fn served(&mut self) {
        if let Some(line) = self.line.as_mut().filter(|line| !line.is_up) {
            line.is_up = true;
            self.report(PoolEvent::Up);
        }
    }

    /// Reads `ms-keep-alive: UAS; tcp=no; hop-hop=yes; end-end=no; timeout=300`, in seconds. Half of it leaves time for
    /// a lost one.
    pub fn keep_alive_as(&mut self, answer: &Message) {
        let value = answer.headers.get("ms-keep-alive").unwrap_or_default();
        let params = value.split(';').filter_map(|param| param.trim().split_once('='));
        let seconds = params.filter(|(name, _)| name.eq_ignore_ascii_case("timeout")).find_map(|(_, s)| s.parse().ok());
        if let (Some(line), Some(seconds)) = (&mut self.line, seconds) {
            let half_ms = u64::saturating_mul(seconds, 500);
            line.keep_alive_ms = half_ms.clamp(KEEP_ALIVE_MS_MIN, 10 * KEEP_ALIVE_MS);
        }
    }

    /// The connection carries a message, so the next keep-alive can wait.
    pub fn touched(&mut self) {
        let at = self.line.as_ref().map(|line| self.now.after_ms(line.keep_alive_ms));
        self.timers.set(Timer::KeepAlive, at);
    }

    /// A series that receives no requests.
    pub fn single(&mut self) -> Series {
        let call_id = self.line.as_mut().map_or(String::new(), |line| {
            line.last += 1;
            format!("{}-{}@{}", line.token, line.last, line.local)
        });
        Series::new(call_id)
    }

    /// A new registration or subscription. Its notifications go to the owner.
    pub fn series(&mut self, owner: Owner) -> Series {
        let series = self.single();
        self.calls.insert(series.call_id().to_owned(), owner);
        series
    }

    /// Notifications of this series are refused from now on.
    pub fn end(&mut self, series: &Series) {
        self.calls.remove(series.call_id());
    }

    /// Our Contact, unless the registrar has named another one.
    pub fn contact(&self, endpoint: &str) -> String {
        let local = self.line.as_ref().map_or("", |line| &line.local);
        let transport = if self.settings.is_secure { "tls" } else { "tcp" };
        format!("sip:{local};transport={transport};ms-opaque={endpoint}")
    }

    /// Sends a request. Its answer, or a 408 of our own, goes to the owner.
    pub fn send(&mut self, mut request: Message, owner: Owner, purpose: RequestKind) {
        let Some(line) = &mut self.line else { return };
        line.last += 1;
        let transport = if self.settings.is_secure { "TLS" } else { "TCP" };
        let via = transaction::via(transport, &line.local, &format!("{}.{}", line.token, line.last));
        request.headers.insert_first("Via", via);
        request.headers.push("User-Agent", &self.settings.product);
        let number = line.last;
        self.requests.insert(number, (owner, purpose));
        self.timers.set(Timer::Request(number), Some(timeout_at(self.now)));
        self.effects.push(Effect::Send(request));
        self.touched();
    }

    /// The request of an answer. `None`: we have not sent it, or its time is over.
    pub fn request_of(&mut self, answer: &Message) -> Option<(Owner, RequestKind)> {
        let token = &self.line.as_ref()?.token;
        let number = transaction::own_id(answer)?.strip_prefix(token.as_str())?.strip_prefix('.')?.parse().ok()?;
        self.timers.set(Timer::Request(number), None);
        self.requests.remove(&number)
    }

    /// A request whose time is over.
    pub fn overdue(&mut self, number: u64) -> Option<(Owner, RequestKind)> {
        self.requests.remove(&number)
    }

    /// The owner of this notification.
    pub fn owner_of(&self, notification: &Message) -> Option<Owner> {
        self.calls.get(notification.headers.call_id().ok()?).cloned()
    }

    /// A tag for our answers.
    pub fn tag(&self) -> &str {
        self.line.as_ref().map_or("", |line| &line.token)
    }
}

// Detects a server that has stopped answering, long before a request's own time-out.

/// How long a server may send nothing while a request is open. A slow server needs more with each silence.
const RESPONSE_TIMEOUT: Backoff = Backoff { first_ms: 3_000, ceiling_ms: 32_000 };
/// An answer after this time shows that the server is still slow.
const SLOW_MS: u64 = 1_500;
/// After this time without a silence or a slow answer, the patience is the first one again.
const FORGOTTEN_MS: u64 = 600_000;

#[derive(Debug, Default)]
pub(super) struct Silence {
    open_requests: usize,
    /// The beginning of the present silence. `None`: no request is open.
    since: Option<Timestamp>,
    /// Silences that have ended a connection, and until when they count.
    recent: Option<(u32, Timestamp)>,
}

impl Silence {
    pub fn sent(&mut self, now: Timestamp) {
        self.open_requests += 1;
        self.since.get_or_insert(now);
    }

    /// Any message has been received.
    pub fn received(&mut self, now: Timestamp) {
        let Some(since) = &mut self.since else { return };
        if let Some((_, until)) = &mut self.recent
            && now.ms_from(*since) >= SLOW_MS
        {
            *until = now.after_ms(FORGOTTEN_MS);
        }
        *since = now;
    }

    /// A request has its final answer, or has timed out.
    pub fn answered(&mut self) {
        self.open_requests = self.open_requests.saturating_sub(1);
        if self.open_requests == 0 {
            self.since = None;
        }
    }

    pub fn closed(&mut self) {
        self.open_requests = 0;
        self.since = None;
    }

    pub fn deadline(&self) -> Option<Timestamp> {
        self.since.map(|since| since.after_ms(RESPONSE_TIMEOUT.delay_ms(self.count(since) + 1)))
    }

    /// Whether the connection must end now.
    pub fn expire(&mut self, now: Timestamp) -> bool {
        let is_over = self.deadline().is_some_and(|deadline| deadline <= now);
        if is_over {
            self.recent = Some((self.count(now).min(30) + 1, now.after_ms(FORGOTTEN_MS)));
        }
        is_over
    }

    fn count(&self, at: Timestamp) -> u32 {
        self.recent.filter(|(_, until)| at < *until).map_or(0, |(count, _)| count)
    }
}
