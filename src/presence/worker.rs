//! Carries out the synchronisation of all people, while this node is the one that does so.
//!
//! A person's record is written before the effects that follow from it are carried out. Meanwhile the person's next
//! inputs wait. If the store refuses a change, the worker begins again with what is stored. No panic leaves the worker.

mod centres;
mod steps;

use std::collections::{BTreeMap, BTreeSet};
use std::convert::Infallible;
use std::future::pending;
use std::panic::AssertUnwindSafe;
use std::pin::{Pin, pin};
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::LocalBoxFuture;
use futures_util::stream::FuturesUnordered;
use futures_util::{FutureExt, StreamExt};
use tokio::sync::mpsc::{Receiver, Sender, channel};
use tokio::task::JoinSet;
use tokio::time::{MissedTickBehavior, interval, sleep};
use tracing::{error, info, warn};

use super::RulesFile;
use super::calls::Calls;
use super::home_pools::HomePools;
use super::machine::EndpointStates;
use super::machine::rules::Rules;
use super::machine::sync::{Input, Sync};
use super::notices::Notices;
use super::person::{Member, PREFIX, PersonRecord, address_of};
use super::pool::{PoolEvent, PoolMemory, PoolRequest};
use super::pool_entry::{PoolEntry, PoolRole};
use super::state::{PresenceState, State};
use super::working_node::{release, until_chosen};
use crate::clock::Clock;
use crate::config::PresencePool;
use crate::cti::centre::{CentreAsk, CentreBoard, Phone};
use crate::machine::directory::Directory;
use crate::store::changes::Changes;
use crate::store::{CommitRefused, Records};

/// Requests and reports that wait for a pool's connection.
const POOL_QUEUE_MAX: usize = 1_024;
/// Interval of everything that has no event of its own: time-outs, changed rules, a changed list of users.
const POLL_INTERVAL: Duration = Duration::from_millis(100);
/// Pause after the store has refused a change.
const RETRY_DELAY: Duration = Duration::from_millis(100);
/// Pause after a panic that belongs to no single person.
const CRASH_DELAY: Duration = Duration::from_secs(2);
/// The last node of a site waits this many times [`POLL_INTERVAL`] for its last publications.
const STOP_POLLS: u32 = 10;

/// Sends a request to the contact centre of this name.
pub type AskCentre = Box<dyn Fn(&Option<Arc<str>>, CentreAsk)>;
/// Runs the connection to a pool until the requests end.
pub type ConnectPool =
    Box<dyn Fn(PresencePool, Receiver<PoolRequest>, Sender<PoolEvent>) -> LocalBoxFuture<'static, ()>>;

/// The node's parts that the worker uses.
pub struct Setup {
    pub records: Records,
    pub clock: Clock,
    pub pools: Vec<PresencePool>,
    pub rules: Arc<RulesFile>,
    pub board: Arc<CentreBoard>,
    /// Phone systems that are contact centres. They track the calls of their phones.
    pub centres: BTreeSet<Option<Arc<str>>>,
    /// The present list of users.
    pub directory: Box<dyn Fn() -> Arc<Directory>>,
    pub ask_centre: AskCentre,
    pub connect: ConnectPool,
    pub may_act: Box<dyn Fn() -> bool>,
    /// Whether another node should do the work.
    pub is_leaving: Box<dyn Fn() -> bool>,
    /// Counts a change that was sent: `to_lync`, `to_centre`.
    pub count: Box<dyn Fn(&'static str)>,
    pub state: PresenceState,
}

/// Why a worker has ended.
enum End {
    Stops,
    Leaves,
    Crashed,
    Refused(CommitRefused),
    Closed,
}

/// Synchronises presence whenever this node is chosen.
pub async fn run(setup: Setup) -> Infallible {
    run_until(setup, pending()).await;
    pending().await
}

/// The same, until the node stops.
pub(crate) async fn run_until(setup: Setup, stop: impl Future<Output = ()>) {
    let mut stop = pin!(stop);
    loop {
        tokio::select! {
            () = &mut stop => return,
            () = until_chosen(&setup.records, || (setup.may_act)() && !(setup.is_leaving)()) => {}
        }
        info!("this node synchronises presence");
        let working = AssertUnwindSafe(async { Worker::new(&setup).run(stop.as_mut()).await });
        let end = working.catch_unwind().await.unwrap_or(End::Crashed);
        setup.state.set(State::default(), Notices::default());
        match end {
            End::Stops => return,
            End::Leaves => {
                info!("another node synchronises presence");
                release(&setup.records).await;
            }
            End::Refused(cause) => {
                warn!(reason = %cause, "presence begins again with what is stored");
                sleep(RETRY_DELAY).await;
            }
            End::Crashed => {
                error!("presence has crashed and begins again with what is stored: report this as a bug");
                sleep(CRASH_DELAY).await;
            }
            End::Closed => sleep(RETRY_DELAY).await,
        }
    }
}

type Stored = (Arc<str>, Result<u64, CommitRefused>);

struct Worker<'s> {
    setup: &'s Setup,
    changes: Changes,
    rules: Arc<Rules>,
    directory: Arc<Directory>,
    /// The person of each phone of a contact centre.
    phones: BTreeMap<Phone, Arc<str>>,
    calls: Calls,
    people: BTreeMap<Arc<str>, Member>,
    homes: HomePools,
    pool_entries: Vec<PoolEntry>,
    events: Receiver<(usize, PoolEvent)>,
    storing: FuturesUnordered<LocalBoxFuture<'s, Stored>>,
    notices: Notices,
    /// The connections to the pools. They end with the worker.
    connections: JoinSet<()>,
}

impl<'s> Worker<'s> {
    fn new(setup: &'s Setup) -> Self {
        // Before anything is read, so that no change is missed.
        let changes = setup.records.follow(super::calls::SESSIONS);
        let (report, events) = channel(POOL_QUEUE_MAX);
        let (mut pool_entries, mut connections) = (Vec::new(), JoinSet::new());
        for (at, pool) in setup.pools.iter().enumerate() {
            let (requests, waiting) = channel(POOL_QUEUE_MAX);
            let (reply, mut pool_reports) = channel(POOL_QUEUE_MAX);
            pool_entries.push(PoolEntry::new(&pool.name, requests));
            let (connection, report) = ((setup.connect)(pool.clone(), waiting, reply), report.clone());
            let reporting = async move {
                while let Some(event) = pool_reports.recv().await {
                    // Err: the worker has ended.
                    let _ = report.send((at, event)).await;
                }
            };
            connections.spawn_local(async move { tokio::join!(connection, reporting).0 });
        }
        let mut worker = Self {
            setup,
            changes,
            rules: setup.rules.current(),
            directory: Arc::default(),
            phones: BTreeMap::new(),
            calls: Calls::default(),
            people: BTreeMap::new(),
            homes: HomePools::default(),
            pool_entries,
            events,
            storing: FuturesUnordered::new(),
            notices: Notices::default(),
            connections,
        };
        worker.resume();
        worker.check_statuses();
        worker
    }

    /// Continues with what another node, or an earlier worker, has stored.
    fn resume(&mut self) {
        let this_node = self.setup.records.incarnation();
        for loaded in self.setup.records.load_all::<PersonRecord>(PREFIX) {
            match loaded {
                Ok(loaded) => {
                    let address: Arc<str> = loaded.key.strip_prefix(PREFIX).unwrap_or(&loaded.key).into();
                    let member = Member::new(&address, loaded.value, loaded.version, loaded.owner == this_node);
                    self.people.insert(address, member);
                }
                Err(error) => {
                    warn!(key = %error.key, reason = %error, "a person's presence cannot be read and begins again")
                }
            }
        }
        self.read_user_list();
        let mut existing: BTreeSet<Arc<str>> = self.people.keys().cloned().collect();
        existing.extend(self.calls.read_all(&self.setup.records));
        existing.iter().for_each(|address| self.refresh(address));
    }

    async fn run(mut self, mut stop: Pin<&mut impl Future<Output = ()>>) -> End {
        let mut ticks = interval(POLL_INTERVAL);
        ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
        loop {
            tokio::select! {
                () = &mut stop => {
                    // Otherwise another node continues with the same endpoints.
                    if self.setup.records.store().members().len() == 1 {
                        self.end_endpoints().await;
                        // A single node writes its file at once for this change.
                        release(&self.setup.records).await;
                    }
                    return End::Stops;
                }
                Some(Err(_)) = self.connections.join_next() => return End::Crashed,
                noticed = self.changes.next() => {
                    let Some(noticed) = noticed else { return End::Closed };
                    for address in self.calls.noticed(&noticed, &self.setup.records) {
                        self.refresh(&address);
                    }
                }
                () = self.setup.board.changed() => {
                    for (phone, news) in self.setup.board.take() {
                        self.centre_reported(phone, news);
                    }
                    if self.setup.board.take_statuses_changed() {
                        self.check_statuses();
                    }
                }
                Some((at, event)) = self.events.recv() => self.pool_reported(at, event),
                Some((address, stored)) = self.storing.next(), if !self.storing.is_empty() => {
                    if let Err(error) = self.committed(&address, stored) {
                        return End::Refused(error);
                    }
                }
                _ = ticks.tick() => {
                    if (self.setup.is_leaving)() {
                        return End::Leaves;
                    }
                    self.tick();
                }
            }
        }
    }

    fn pool_of(&self, address: &str) -> Option<usize> {
        self.homes.pool_of(address, &self.setup.pools)
    }

    /// Compares the sources for one person.
    fn refresh(&mut self, address: &Arc<str>) {
        if !self.people.contains_key(address) {
            let Some(sip) = self.calls.of(address).next().map(|session| session.sip.clone()) else { return };
            self.enter(address, sip);
        }
        let Some(member) = self.people.get_mut(address) else { return };
        member.refresh(self.calls.of(address), |system| self.setup.centres.contains(&system.cloned()));
        self.register(address);
        self.advance(address);
    }

    fn enter(&mut self, address: &Arc<str>, sip: Arc<str>) {
        if self.pool_of(address).is_some() && !self.people.contains_key(address) {
            let record = PersonRecord { sip, sync: Sync::default(), memory: PoolMemory::default(), account: None };
            self.people.insert(address.clone(), Member::new(address, record, 0, true));
        }
    }

    /// Registers or watches the person at their pool, as the rules require.
    fn register(&mut self, address: &Arc<str>) {
        let Some(at) = self.pool_of(address) else { return };
        let Some(member) = self.people.get_mut(address).filter(|member| member.is_known()) else { return };
        let (entry, sip) = (&mut self.pool_entries[at], &member.record.sip);
        let must_be_followed = self.setup.pools[at].watcher.is_none() || self.rules.may_publish_for(&member.who);
        let desired = match self.rules.apply_to(&member.who) && !member.is_stopped() {
            false => None,
            true if must_be_followed => Some(PoolRole::Followed),
            true => Some(PoolRole::Watched),
        };
        if entry.role_of(sip) == desired {
            return;
        }
        match desired {
            None => entry.remove(sip),
            Some(PoolRole::Watched) => entry.add(sip, PoolRole::Watched, PoolRequest::Watch { sip: sip.clone() }),
            Some(PoolRole::Followed) => {
                let memory = member.record.memory.clone();
                entry.add(sip, PoolRole::Followed, PoolRequest::Follow { sip: sip.clone(), memory });
                member.resume();
            }
        }
    }

    fn pool_reported(&mut self, at: usize, event: PoolEvent) {
        if let PoolEvent::Elsewhere { sip, host, .. } = &event
            && self.homes.moved(sip, at, host, &self.setup.pools)
        {
            return self.pool_entries[at].remove(sip);
        }
        let entry = &mut self.pool_entries[at];
        let (sip, input) = match event {
            PoolEvent::Up => return entry.set_up(),
            PoolEvent::Down { why: reason } => return entry.set_down(reason),
            PoolEvent::Crashed { sip } => {
                entry.remove(&sip);
                return address_of(&sip).iter().for_each(|address| self.crashed(address));
            }
            PoolEvent::Origin { sip, origin } => {
                if let Some(member) = address_of(&sip).and_then(|address| self.people.get_mut(&address)) {
                    member.origin = origin;
                }
                return;
            }
            PoolEvent::Presence { sip, presence, is_own } => {
                let member = address_of(&sip).and_then(|address| self.people.get_mut(&address));
                let origin = member.map(|member| std::mem::take(&mut member.origin)).unwrap_or_default();
                (sip, Input::LyncBecause { presence, is_own, origin })
            }
            PoolEvent::Published { sip, presence } => {
                entry.refused(&sip, None);
                (sip, Input::Published(presence))
            }
            PoolEvent::Refused { sip, why: reason } | PoolEvent::Elsewhere { sip, why: reason, .. } => {
                entry.refused(&sip, Some(reason));
                (sip, Input::NotPublished)
            }
            PoolEvent::Remember { sip, memory } => {
                if let Some(address) = address_of(&sip)
                    && let Some(member) = self.people.get_mut(&address)
                {
                    member.memory = Some(memory);
                    self.advance(&address);
                }
                return;
            }
        };
        let Some(address) = address_of(&sip) else { return };
        if let Some(member) = self.people.get_mut(&address) {
            member.take(input);
            self.advance(&address);
        }
    }

    fn tick(&mut self) {
        let (rules, user_list) = (self.setup.rules.current(), (self.setup.directory)());
        let is_new = !Arc::ptr_eq(&rules, &self.rules);
        self.rules = rules;
        if is_new {
            self.check_statuses();
        }
        if !Arc::ptr_eq(&user_list, &self.directory) {
            self.read_user_list();
        }
        let now = self.setup.clock.now();
        let is_due = |member: &Member| member.record.sync.deadline().is_some_and(|at| at <= now);
        let due =
            self.people.iter().filter(|(_, member)| is_new || member.must_retry || member.has_left() || is_due(member));
        for address in due.map(|(address, _)| address.clone()).collect::<Vec<_>>() {
            let Some(member) = self.people.get_mut(&address) else { continue };
            if member.has_left() {
                self.leave(&address);
                continue;
            }
            member.must_retry = false;
            if is_new {
                member.crashes.clear();
                member.take(Input::RulesChanged);
            }
            if is_due(member) {
                member.take(Input::Tick);
            }
            self.register(&address);
            self.advance(&address);
        }
        while let Some(address) = self.homes.next_moved() {
            self.register(&address);
            self.advance(&address);
        }
        for entry in &mut self.pool_entries {
            entry.send();
            entry.count();
        }
        let people = self.pool_entries.iter().map(|entry| entry.state.people).sum();
        let pools = self.pool_entries.iter().map(|entry| entry.state.clone()).collect();
        let stopped = self.people.iter().filter(|(_, member)| member.is_stopped());
        self.notices.stopped = stopped.map(|(address, _)| address.clone()).collect();
        self.setup.state.set(State { works_here: true, people, pools }, self.notices.clone());
    }

    /// Deletes the calls and computers of all people. The pool would keep them until our registrations expire.
    async fn end_endpoints(&mut self) {
        let has_states =
            |member: &&Member| member.states.as_ref().is_some_and(|states| *states != EndpointStates::default());
        let people: Vec<_> = self.people.values().filter(has_states).map(|member| member.record.sip.clone()).collect();
        for entry in &mut self.pool_entries {
            people.iter().for_each(|sip| entry.publish_states(sip, EndpointStates::default()));
        }
        for _ in (0..STOP_POLLS).filter(|_| !people.is_empty()) {
            sleep(POLL_INTERVAL).await;
            self.pool_entries.iter_mut().for_each(PoolEntry::send);
        }
    }
}
