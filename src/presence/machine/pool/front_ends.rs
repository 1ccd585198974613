//! The connections to all front ends of one pool.
//!
//! Each person has one home server, and the others answer their REGISTER with a redirect to it. A sign-in begins at the
//! pool's own address. If a home server fails, its people begin there again, because the pool may have moved them.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;

use lyncpin_protocol::id::Timestamp;
use lyncpin_protocol::sip::{Message, Uri};

use super::answer::Disposition;
use super::io::{Effect, Input, PoolEvent, PoolRequest, Settings};
use super::{Pool, key_of};

/// A pool has up to 12 front ends, and can redirect to other pools.
const FRONT_ENDS_MAX: usize = 64;
/// The people of a failed home server begin again after each of its first attempts to connect. Later, they do so once in
/// this many.
const EAGER_ATTEMPTS: u32 = 15;

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Server {
    /// In lower case, and without brackets.
    pub host: String,
    pub port: u16,
}

impl fmt::Display for Server {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} (port {})", self.host, self.port)
    }
}

/// The far end of one connection.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum FrontEnd {
    /// The server that the pool's own address leads to.
    First,
    /// The target of a redirect.
    Home(Server),
}

/// Where redirects may lead.
pub(crate) struct Topology {
    /// The pool's own address, if one is configured.
    pub address: Option<Server>,
    /// The hosts of the other configured pools. Their people are reported as [`PoolEvent::Elsewhere`].
    pub other_pools: Vec<String>,
    /// Whether a host may get a connection.
    pub is_trusted: Box<dyn Fn(&str) -> bool + Send>,
}

/// People whose requests fail again and again.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Delayed {
    pub count: usize,
    /// One of them, and the reason.
    pub sip: Arc<str>,
    pub why: String,
}

pub(crate) type Effects = Vec<(FrontEnd, Effect)>;

/// Reports the pool as up while all of its connections are.
pub(crate) struct FrontEnds {
    settings: Settings,
    topology: Topology,
    /// Always has [`FrontEnd::First`].
    connections: BTreeMap<FrontEnd, Pool>,
    /// The connections that are down, with the reason.
    down: BTreeMap<FrontEnd, String>,
    /// The last `Up` or `Down`.
    reported: Option<PoolEvent>,
    effects: Effects,
}

impl FrontEnds {
    pub fn new(settings: Settings, topology: Topology) -> Self {
        let connections = BTreeMap::from([(FrontEnd::First, Pool::for_front_end(settings.clone()))]);
        Self { settings, topology, connections, down: BTreeMap::new(), reported: None, effects: Vec::new() }
    }

    /// When the next [`Self::tick`] is due.
    pub fn deadline(&self) -> Option<Timestamp> {
        self.connections.values().filter_map(Pool::deadline).min()
    }

    /// When the connection that is reported as down is tried again. `None`: it is being tried, or all are up.
    pub fn next_attempt(&self) -> Option<Timestamp> {
        self.connections.get(self.down.keys().next()?)?.attempt_at
    }

    pub fn delayed(&self) -> Option<Delayed> {
        let people = self.connections.values().flat_map(|pool| pool.people.values());
        let mut failures = people.filter_map(|person| person.lasting_failure());
        let (sip, reason) = failures.next()?;
        Some(Delayed { count: 1 + failures.count(), sip: Arc::clone(sip), why: reason.to_owned() })
    }

    pub fn request(&mut self, request: PoolRequest, now: Timestamp) -> Effects {
        let watcher = self.home_of(self.settings.watcher.as_deref().unwrap_or_default());
        let at = match &request {
            PoolRequest::Watch { .. } => watcher.clone(),
            PoolRequest::Follow { sip, .. }
            | PoolRequest::Publish { sip, .. }
            | PoolRequest::Endpoint { sip, .. }
            | PoolRequest::Forget { sip } => self.home_of(sip),
        };
        if matches!(request, PoolRequest::Forget { .. }) && watcher != at {
            self.run(&watcher, Input::Request(request.clone()), now);
        }
        self.step(&at, Input::Request(request), now)
    }

    /// Handles an input of one connection.
    pub fn step(&mut self, at: &FrontEnd, input: Input, now: Timestamp) -> Effects {
        self.run(at, input, now);
        std::mem::take(&mut self.effects)
    }

    pub fn tick(&mut self, now: Timestamp) -> Effects {
        let due = self.connections.iter().filter(|(_, pool)| pool.deadline().is_some_and(|at| at <= now));
        for at in due.map(|(at, _)| at.clone()).collect::<Vec<_>>() {
            self.run(&at, Input::Tick, now);
        }
        std::mem::take(&mut self.effects)
    }

    /// Ends all pauses: an administrator may have removed their cause.
    pub fn retry(&mut self, now: Timestamp) -> Effects {
        for at in self.connections.keys().cloned().collect::<Vec<_>>() {
            self.change(&at, now, Pool::retry);
        }
        std::mem::take(&mut self.effects)
    }

    fn home_of(&self, sip: &str) -> FrontEnd {
        let key = key_of(sip);
        let home = self.connections.iter().find(|(_, pool)| pool.people.contains_key(&key));
        home.map_or(FrontEnd::First, |(at, _)| at.clone())
    }

    fn run(&mut self, at: &FrontEnd, input: Input, now: Timestamp) {
        let Some((redirect, failed_attempts)) = self.change(at, now, |pool| {
            let was_waiting = pool.attempt_at.is_some();
            pool.handle(input);
            let has_failed = !was_waiting && pool.attempt_at.is_some();
            (pool.redirect.take(), has_failed.then_some(pool.tries))
        }) else {
            return;
        };
        if let Some((key, answer)) = redirect {
            self.redirected(at, &key, &answer, now);
        }
        if failed_attempts.is_some_and(|count| count < EAGER_ATTEMPTS || count.is_multiple_of(EAGER_ATTEMPTS)) {
            self.begin_again(at, now);
        }
    }

    /// Changes the machine of one connection, and collects its effects. `None`: there is no such connection.
    fn change<T: Default>(&mut self, at: &FrontEnd, now: Timestamp, change: impl FnOnce(&mut Pool) -> T) -> Option<T> {
        let pool = self.connections.get_mut(at)?;
        let (result, effects) = pool.stepping(now, change);
        let is_unused = *at != FrontEnd::First && pool.people.is_empty();
        for effect in effects {
            match effect {
                // An unused connection stays for a while: a director redirects one person after the other.
                Effect::Connect { .. } | Effect::KeepAlive if is_unused => {
                    self.connections.remove(at);
                    self.effects.push((at.clone(), Effect::Disconnect));
                    self.set_down(at, None);
                }
                Effect::Report(PoolEvent::Up) => self.set_down(at, None),
                Effect::Report(PoolEvent::Down { why: reason }) => self.set_down(at, Some(reason)),
                effect => self.effects.push((at.clone(), effect)),
            }
        }
        Some(result)
    }

    fn set_down(&mut self, at: &FrontEnd, reason: Option<String>) {
        match (at, reason) {
            (_, None) => self.down.remove(at),
            (FrontEnd::First, Some(reason)) => self.down.insert(at.clone(), reason),
            (FrontEnd::Home(server), Some(reason)) => {
                self.down.insert(at.clone(), format!("front end {server}: {reason}"))
            }
        };
        let state = self.down.values().next().map_or(PoolEvent::Up, |reason| PoolEvent::Down { why: reason.clone() });
        if self.reported.as_ref() != Some(&state) {
            self.reported = Some(state.clone());
            self.effects.push((at.clone(), Effect::Report(state)));
        }
    }

    /// Sends the people of a failed home server to the first one, if that one serves.
    fn begin_again(&mut self, at: &FrontEnd, now: Timestamp) {
        if self.connections.get(&FrontEnd::First).is_some_and(|first| first.connection.is_up()) {
            let people: Vec<_> = self.connections.get(at).into_iter().flat_map(|pool| pool.people.keys()).collect();
            for key in people.into_iter().cloned().collect::<Vec<_>>() {
                self.move_person(&key, at, &FrontEnd::First, true, now);
            }
        }
    }

    fn redirected(&mut self, at: &FrontEnd, key: &Arc<str>, answer: &Message, now: Timestamp) {
        let destination = self.destination(key, answer);
        let to = self.change(at, now, |pool| {
            let person = pool.people.get_mut(key)?;
            match destination {
                Ok((to, server)) => person.may_follow_redirect(&server.to_string(), &mut pool.connection).then_some(to),
                Err(disposition) => {
                    person.on_failure(disposition, &mut pool.connection);
                    None
                }
            }
        });
        if let Some(to) = to.flatten() {
            self.move_person(key, at, &to, false, now);
        }
    }

    /// `Err`: the redirect is not followed.
    fn destination(&self, key: &str, answer: &Message) -> Result<(FrontEnd, Server), Disposition> {
        let Topology { address, other_pools, is_trusted } = &self.topology;
        let unfollowed = || Disposition::new(answer, &self.settings.host);
        let contact = answer.headers.contact().ok().flatten().ok_or_else(unfollowed)?;
        let server = server_of(&contact.uri, self.settings.is_secure);
        let refused =
            |reason: &str| Disposition::Refused { reason: format!("the pool redirects to {server}, {reason}") };
        let is_same_host = address.as_ref().is_some_and(|address| address.host == server.host);
        // Each pool has a watcher of its own, wherever that one is at home.
        let is_watcher = self.settings.watcher.as_deref().is_some_and(|watcher| watcher.eq_ignore_ascii_case(key));
        if other_pools.contains(&server.host) && !is_same_host && !is_watcher {
            return Err(unfollowed());
        }
        if self.settings.is_secure && contact.uri.param("transport").is_some_and(|is| !is.eq_ignore_ascii_case("tls")) {
            return Err(refused("without TLS"));
        }
        if server.port == 0 || !(is_same_host || is_trusted(&server.host)) {
            return Err(refused("which is not trusted. If it is a front end, add it to server_names_allowed"));
        }
        let to = if address.as_ref() == Some(&server) { FrontEnd::First } else { FrontEnd::Home(server.clone()) };
        if !self.connections.contains_key(&to) && self.connections.len() >= FRONT_ENDS_MAX {
            let cause = format!("the pool redirects to more than {FRONT_ENDS_MAX} front ends");
            return Err(Disposition::Later { reason: cause, after_ms: None });
        }
        Ok((to, server))
    }

    /// The watcher takes its subscriptions along.
    fn move_person(&mut self, key: &Arc<str>, from: &FrontEnd, to: &FrontEnd, is_new_start: bool, now: Timestamp) {
        let watcher = self.settings.watcher.as_deref().filter(|watcher| watcher.eq_ignore_ascii_case(key));
        let watcher: Option<Arc<str>> = watcher.map(Arc::from);
        let taken = self.change(from, now, |pool| {
            let mut person = pool.people.remove(key)?;
            person.detach(is_new_start, &mut pool.connection);
            let watch = watcher.map(|watcher| {
                pool.watch.disconnected(Some(&watcher), &mut pool.connection);
                std::mem::take(&mut pool.watch)
            });
            (!person.is_gone()).then_some((person, watch))
        });
        let Some((person, watch)) = taken.flatten() else { return };
        if let FrontEnd::Home(server) = to {
            let settings = || Settings { host: server.host.clone(), ..self.settings.clone() };
            self.connections.entry(to.clone()).or_insert_with(|| Pool::for_front_end(settings()));
        }
        self.change(to, now, |pool| {
            if let Some(watch) = watch {
                pool.watch = watch;
            }
            pool.add(Arc::clone(key), person);
        });
    }
}

fn server_of(uri: &Uri, is_secure: bool) -> Server {
    let host = uri.host.trim_matches(['[', ']']).trim_end_matches('.').to_owned();
    Server { host, port: uri.port.unwrap_or(if is_secure { 5061 } else { 5060 }) }
}
