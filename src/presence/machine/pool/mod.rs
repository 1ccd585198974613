//! The connection to one Lync pool, as its trusted application: registrations, subscriptions and publications.
//!
//! The machine has no clock and no I/O: [`Pool::step`] takes one input and returns the effects. Each person is signed in
//! with an endpoint of their own ([`person`]), which reads and publishes their presence ([`own`]). People who are only
//! watched share one subscription ([`watch`]). A [`Pool`] has one connection; `front_ends` has one of them for each server
//! that people are redirected to.

mod answer;
mod changes;
mod connection;
mod front_ends;
mod io;
mod own;
mod person;
mod series;
mod table;
#[cfg(test)]
mod tests;
mod watch;

use std::collections::{BTreeMap, BTreeSet};
use std::ops::{Deref, DerefMut};
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::sync::Arc;

use lyncpin_cluster::backoff::Backoff;
use lyncpin_protocol::id::Timestamp;
use lyncpin_protocol::sip::{Message, reason_of};

use self::answer::Disposition;
use self::connection::{Connection, Owner, RequestKind, Silence, Timer};
pub(crate) use self::front_ends::{Delayed, Effects, FrontEnd, FrontEnds, Server, Topology};
pub use self::io::{Choice, Effect, Input, PoolEvent, PoolMemory, PoolRequest, Settings};
use self::person::Person;
use self::watch::Watch;

/// Sign-ins that are open at the same time.
const SIGN_INS_MAX: usize = 50;
/// The wait before the next attempt to connect.
const RECONNECT: Backoff = Backoff { first_ms: 500, ceiling_ms: 3_000 };
/// The wait before the next attempt to connect if the topology must be changed first.
const NOT_TRUSTED: Backoff = Backoff { first_ms: 2_000, ceiling_ms: 60_000 };
/// Refusals without a served request after which another server is tried.
const UNSERVED_MAX: u32 = 3;
const ALLOW: &str = "OPTIONS, NOTIFY, BENOTIFY";

/// ```text
///         deadline             Connected          first request served
///  Down ───────────▶ Connecting ───────▶ Open ─────────────────────────▶ up
///    ▲                    │                │                              │
///    └──── Lost, or this server does not serve: the next one of the pool ─┘
/// ```
pub struct Pool {
    connection: Connection,
    people: People,
    watch: Watch,
    /// Attempts to connect since the pool last served us.
    tries: u32,
    /// Requests refused for now, before any was served.
    unserved: u32,
    last_trouble: Option<String>,
    silence: Silence,
    /// When to connect. `None`: the connection is open, or being opened.
    attempt_at: Option<Timestamp>,
    /// Redirects are left to the caller.
    is_front_end: bool,
    /// The redirect of this step, with the person's key.
    redirect: Option<(Arc<str>, Message)>,
}

impl Pool {
    /// The first deadline has already passed: the first [`Input::Tick`] connects.
    pub fn new(settings: Settings) -> Self {
        let mut pool = Self {
            connection: Connection::new(settings),
            people: People::default(),
            watch: Watch::default(),
            tries: 0,
            unserved: 0,
            last_trouble: None,
            silence: Silence::default(),
            attempt_at: None,
            is_front_end: false,
            redirect: None,
        };
        pool.connect_at(Timestamp(0));
        pool
    }

    fn for_front_end(settings: Settings) -> Self {
        Self { is_front_end: true, ..Self::new(settings) }
    }

    /// When the next [`Input::Tick`] is due.
    pub fn deadline(&self) -> Option<Timestamp> {
        self.connection.timers.next().into_iter().chain(self.silence.deadline()).min()
    }

    pub fn step(&mut self, input: Input, now: Timestamp) -> Vec<Effect> {
        self.stepping(now, |pool| pool.handle(input)).1
    }

    /// Makes a change at this time, and returns its effects.
    fn stepping<T: Default>(&mut self, now: Timestamp, change: impl FnOnce(&mut Self) -> T) -> (T, Vec<Effect>) {
        self.connection.now = now;
        let result = self.isolating(change);
        self.isolating(Self::admit);
        let effects = std::mem::take(&mut self.connection.effects);
        let is_request = |effect: &&Effect| matches!(effect, Effect::Send(message) if message.method().is_some());
        if self.connection.is_open() {
            effects.iter().filter(is_request).for_each(|_| self.silence.sent(now));
        }
        (result, effects)
    }

    fn handle(&mut self, input: Input) {
        let now = self.connection.now;
        match input {
            Input::Request(request) => self.request(request),
            Input::Connected { local, token } => self.connected(local, token),
            Input::Lost { why: reason } => self.lost(reason, RECONNECT),
            Input::Received(message) => self.received(&message),
            Input::Tick => {
                if self.silence.expire(now) {
                    self.leave_server("the server has stopped answering".to_owned(), RECONNECT);
                }
                while let Some(timer) = self.connection.timers.pop_due(now) {
                    self.due(timer);
                }
            }
        }
    }

    /// Ends the pauses of the connection and of all people.
    fn retry(&mut self) {
        if self.attempt_at.is_some() {
            self.connect_at(self.connection.now);
        }
        self.people.values_mut().for_each(|person| person.retry(&mut self.connection));
        self.watch.retry();
        self.proceed_watching();
    }

    fn connect_at(&mut self, at: Timestamp) {
        self.attempt_at = Some(at);
        self.connection.timers.set(Timer::Link, Some(at));
    }

    fn request(&mut self, request: PoolRequest) {
        match request {
            PoolRequest::Follow { sip, memory } => {
                let key = key_of(&sip);
                if let Some(person) = self.people.get_mut(&key) {
                    return person.stay();
                }
                let person = Person::new(sip, Arc::clone(&key), &self.connection.settings.name, memory);
                self.add(key, person);
            }
            PoolRequest::Watch { sip } => self.watch(&sip),
            PoolRequest::Forget { sip } => {
                let key = key_of(&sip);
                self.watch.remove(&key);
                if let Some(person) = self.people.get_mut(&key) {
                    person.forget(&mut self.connection);
                }
                self.remove_if_gone(&key);
                self.proceed_watching();
            }
            PoolRequest::Publish { sip, presence } => {
                if let Some(person) = self.people.get_mut(&key_of(&sip)) {
                    person.want(presence, &mut self.connection);
                }
            }
            PoolRequest::Endpoint { sip, states } => {
                if let Some(person) = self.people.get_mut(&key_of(&sip)) {
                    person.want_states(states, &mut self.connection);
                }
            }
        }
    }

    fn add(&mut self, key: Arc<str>, mut person: Person) {
        if self.connection.is_open() {
            person.connected(&mut self.connection);
        }
        self.people.insert(key, person);
    }

    fn watch(&mut self, sip: &Arc<str>) {
        let Some(watcher) = self.connection.settings.watcher.clone() else {
            let reason = "no address of the application is configured, which would subscribe to this person".to_owned();
            return self.connection.report(PoolEvent::Refused { sip: Arc::clone(sip), why: reason });
        };
        let watcher: Arc<str> = watcher.into();
        if !self.watch.add(sip, key_of(sip), &watcher) {
            let reason = "more people are watched than one subscription can hold".to_owned();
            return self.connection.report(PoolEvent::Refused { sip: Arc::clone(sip), why: reason });
        }
        let key = key_of(&watcher);
        if !self.people.contains_key(&key) {
            let person = Person::watcher(watcher, Arc::clone(&key), &self.connection.settings.name);
            self.add(key, person);
        }
        self.proceed_watching();
    }

    fn proceed_watching(&mut self) {
        let watcher = self.connection.settings.watcher.as_deref().map(key_of);
        if let Some(watcher) = watcher.and_then(|key| self.people.get(&key)) {
            self.watch.proceed(watcher, &mut self.connection);
        }
    }

    fn connected(&mut self, local: String, token: String) {
        self.connection.opened(local, token);
        self.unserved = 0;
        if self.people.is_empty() {
            self.connection.served();
        }
        for person in self.people.values_mut() {
            person.connected(&mut self.connection);
        }
    }

    /// The connection is gone.
    fn lost(&mut self, reason: String, backoff: Backoff) {
        if self.connection.is_up() {
            self.tries = 0;
            self.last_trouble = None;
        }
        self.connection.closed();
        self.silence.closed();
        for person in self.people.values_mut() {
            person.disconnected(&mut self.connection);
        }
        self.people.retain(|_, person| !person.is_gone());
        let home = self.connection.settings.watcher.as_deref().map(Arc::from);
        self.watch.disconnected(home.as_ref(), &mut self.connection);
        self.tries = self.tries.saturating_add(1);
        self.connect_at(self.connection.now.after_ms(backoff.delay_ms(self.tries)));
        // The same trouble is reported once, not at every attempt.
        if self.last_trouble.as_ref() != Some(&reason) {
            self.last_trouble = Some(reason.clone());
            self.connection.report(PoolEvent::Down { why: reason });
        }
    }

    fn leave_server(&mut self, reason: String, backoff: Backoff) {
        self.connection.effects.push(Effect::Disconnect);
        self.lost(reason, backoff);
    }

    fn due(&mut self, timer: Timer) {
        match timer {
            Timer::Link => {
                self.attempt_at = None;
                self.connection.effects.push(Effect::Connect { turn: self.tries as usize });
            }
            Timer::KeepAlive => {
                self.connection.effects.push(Effect::KeepAlive);
                self.connection.touched();
            }
            Timer::Request(number) => {
                if let Some((owner, purpose)) = self.connection.overdue(number) {
                    self.answered(&owner, purpose, &Message::response(408, reason_of(408)));
                }
            }
            Timer::Owner(Owner::Person(key)) => {
                if let Some(person) = self.people.get_mut(&key) {
                    person.due(&mut self.connection);
                }
                self.remove_if_gone(&key);
            }
            Timer::Owner(Owner::Batch(at)) => {
                self.watch.due(&at, &self.connection);
                self.proceed_watching();
            }
        }
    }

    fn received(&mut self, message: &Message) {
        self.silence.received(self.connection.now);
        match message.status() {
            Some(100..200) => {}
            Some(_) => {
                if let Some((owner, purpose)) = self.connection.request_of(message) {
                    self.answered(&owner, purpose, message);
                }
            }
            None => self.on_request(message),
        }
    }

    fn answered(&mut self, owner: &Owner, purpose: RequestKind, answer: &Message) {
        self.silence.answered();
        let disposition = Disposition::new(answer, &self.connection.settings.host);
        let is_redirect = purpose == RequestKind::Register && matches!(disposition, Disposition::Elsewhere { .. });
        match disposition {
            Disposition::NotTrusted { reason } => return self.leave_server(reason, NOT_TRUSTED),
            Disposition::Later { reason, .. } | Disposition::Lost { reason } if !self.connection.is_up() => {
                self.unserved += 1;
                // Others who wait may have more luck.
                if self.unserved >= UNSERVED_MAX.min(u32::try_from(self.people.len()).unwrap_or(u32::MAX)) {
                    return self.leave_server(reason, RECONNECT);
                }
            }
            _ => self.connection.served(),
        }
        match owner {
            Owner::Person(key) if is_redirect && self.is_front_end => {
                self.redirect = Some((Arc::clone(key), answer.clone()));
            }
            Owner::Person(key) => {
                if let Some(person) = self.people.get_mut(key) {
                    person.answered(purpose, answer, &mut self.connection);
                }
                self.remove_if_gone(key);
            }
            Owner::Batch(at) => self.watch.answered(at, answer, &mut self.connection),
        }
        if !self.watch.is_empty() {
            self.proceed_watching();
        }
    }

    /// Answers a request that the pool sends to us.
    fn on_request(&mut self, request: &Message) {
        let status = match request.method().unwrap_or_default() {
            "ACK" => return,
            // MS-SIP: this kind of notification is never answered.
            "BENOTIFY" => {
                self.take_notification(request);
                return;
            }
            "NOTIFY" => {
                let is_ours = self.take_notification(request);
                if is_ours { 200 } else { 481 }
            }
            "OPTIONS" => 200,
            // MS-SIPCOMP: the connection continues without compression.
            "NEGOTIATE" => 488,
            // Not 6xx: that would end the call on the person's other devices, too (RFC 3261 §21.6).
            "INVITE" | "MESSAGE" => 480,
            _ => 405,
        };
        let mut answer = Message::reply_to(request, status, reason_of(status));
        answer.headers.tag_to(self.connection.tag());
        if matches!(status, 200 | 405) {
            answer.headers.push("Allow", ALLOW);
        }
        self.connection.effects.push(Effect::Send(answer));
    }

    /// False: it belongs to no subscription of ours.
    fn take_notification(&mut self, request: &Message) -> bool {
        let event = request.headers.get("Event").unwrap_or_default();
        if event.eq_ignore_ascii_case("registration-notify") {
            let person = request.headers.to().ok().map(|to| key_of(&to.uri.text));
            let Some(person) = person.and_then(|key| self.people.get_mut(&key)) else { return false };
            person.unregistered(request, &mut self.connection);
            return true;
        }
        match self.connection.owner_of(request) {
            Some(Owner::Person(key)) => {
                let Some(person) = self.people.get_mut(&key) else { return false };
                person.notified(request, &mut self.connection);
            }
            Some(Owner::Batch(_)) => {
                self.watch.notified(request, &mut self.connection);
                self.proceed_watching();
            }
            None => return false,
        }
        true
    }

    fn remove_if_gone(&mut self, key: &Arc<str>) {
        if self.people.get(key).is_some_and(Person::is_gone) {
            self.people.remove(key);
        }
    }

    /// Begins as many sign-ins as there are places.
    fn admit(&mut self) {
        while self.connection.signing_in.len() < SIGN_INS_MAX {
            let Some(key) = self.connection.queue.pop_front() else { break };
            if let Some(person) = self.people.get_mut(&key) {
                person.sign_in(&mut self.connection);
            }
        }
    }
}

/// Addresses compare without case.
fn key_of(sip: &str) -> Arc<str> {
    sip.to_ascii_lowercase().into()
}

// The registered people of one connection. A panic in one person's step removes only that person.

/// By address, in lower case.
#[derive(Default)]
struct People {
    all: BTreeMap<Arc<str>, Person>,
    /// The person who was changed last in this step.
    stepping: Option<Arc<str>>,
}

impl People {
    /// From now on, a panic of this step counts as that person's.
    pub fn get_mut(&mut self, key: &Arc<str>) -> Option<&mut Person> {
        self.stepping = Some(Arc::clone(key));
        #[cfg(test)]
        crate::machine::crash::if_planted("pool", key);
        self.all.get_mut(key)
    }
}

impl Deref for People {
    type Target = BTreeMap<Arc<str>, Person>;

    fn deref(&self) -> &Self::Target {
        &self.all
    }
}

impl DerefMut for People {
    fn deref_mut(&mut self) -> &mut Self::Target {
        &mut self.all
    }
}

impl Pool {
    /// Makes a change. After a panic the person is removed and reported, and the result is the default. Other panics
    /// pass, also those of the watcher, whose subscription serves many people.
    fn isolating<T: Default>(&mut self, change: impl FnOnce(&mut Self) -> T) -> T {
        self.people.stepping = None;
        catch_unwind(AssertUnwindSafe(|| change(self))).unwrap_or_else(|panic| {
            let watcher = self.connection.settings.watcher.as_deref().unwrap_or_default();
            let key = self.people.stepping.take().filter(|key| !key.eq_ignore_ascii_case(watcher));
            let Some((key, person)) = key.and_then(|key| self.people.remove_entry(&key)) else { resume_unwind(panic) };
            self.connection.signing_in.remove(&key);
            self.connection.timers.set(Timer::Owner(Owner::Person(key)), None);
            let sip = person.identity(&self.connection).0.into();
            self.connection.report(PoolEvent::Crashed { sip });
            T::default()
        })
    }
}

/// Deadlines of many subjects, each with at most one.
#[derive(Debug)]
struct Timers<S> {
    by_time: BTreeSet<(Timestamp, S)>,
    by_subject: BTreeMap<S, Timestamp>,
}

impl<S: Ord + Clone> Timers<S> {
    pub fn new() -> Self {
        Self { by_time: BTreeSet::new(), by_subject: BTreeMap::new() }
    }

    /// Replaces the subject's deadline. `None` removes it.
    pub fn set(&mut self, subject: S, at: Option<Timestamp>) {
        let previous = match at {
            Some(at) => self.by_subject.insert(subject.clone(), at),
            None => self.by_subject.remove(&subject),
        };
        if previous == at {
            return;
        }
        if let Some(previous) = previous {
            self.by_time.remove(&(previous, subject.clone()));
        }
        if let Some(at) = at {
            self.by_time.insert((at, subject));
        }
    }

    pub fn next(&self) -> Option<Timestamp> {
        self.by_time.first().map(|(at, _)| *at)
    }

    /// Removes and returns a subject whose deadline has passed, the earliest first.
    pub fn pop_due(&mut self, now: Timestamp) -> Option<S> {
        let (at, _) = self.by_time.first()?;
        if *at > now {
            return None;
        }
        let (_, subject) = self.by_time.pop_first()?;
        self.by_subject.remove(&subject);
        Some(subject)
    }
}

#[cfg(test)]
mod timers_tests {
    use super::*;

    #[test]
    fn a_subject_has_one_deadline_and_the_earliest_comes_first() {
        let mut timers = Timers::new();
        timers.set("a", Some(Timestamp(30)));
        timers.set("b", Some(Timestamp(20)));
        timers.set("a", Some(Timestamp(10)));
        timers.set("c", Some(Timestamp(15)));
        timers.set("c", None);
        assert_eq!(timers.next(), Some(Timestamp(10)));
        assert_eq!(timers.pop_due(Timestamp(9)), None);
        assert_eq!([timers.pop_due(Timestamp(20)), timers.pop_due(Timestamp(20))], [Some("a"), Some("b")]);
        assert_eq!((timers.next(), timers.pop_due(Timestamp(99))), (None, None));
    }
}
