//! Carries out the synchronisation of all people, while this node is the one that does so.
//!
//! A person's record is written before the effects that follow from it are carried out. Meanwhile the person's next
//! inputs wait. If the store refuses a change, the worker begins again with what is stored. No panic leaves the worker.
//! A panic or a lost commit in one person's step concerns only that person.

use std::collections::{BTreeMap, BTreeSet};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::pin::{Pin, pin};
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::LocalBoxFuture;
use futures_util::stream::FuturesUnordered;
use futures_util::{FutureExt, StreamExt};
use lyncpin_config::PresencePool;
use lyncpin_core::people::user_index::UserIndex;
use lyncpin_cti::centre::{CentreBoard, CentreReport, CentreRequest, Phone};
use lyncpin_node::clock::Clock;
use lyncpin_node::store::changes::Changes;
use lyncpin_node::store::{CommitRefused, Records};
use tokio::sync::mpsc::{Receiver, Sender, channel};
use tokio::task::JoinSet;
use tokio::time::{MissedTickBehavior, interval, sleep};
use tracing::{error, info, warn};

use super::RulesFile;
use super::calls::Calls;
use super::home_pools::HomePools;
use super::machine::EndpointStates;
use super::machine::rules::Rules;
use super::machine::sync::{Context, Effect, Input, Sync};
use super::person::{Member, PREFIX, PersonRecord, Step, address_of, remove, store};
use super::pool::{PoolEvent, PoolMemory, PoolRequest};
use super::pool_entry::{PoolEntry, PoolRole};
use super::working_node::{release, until_chosen};
use crate::feature::{Notices, PresenceState, State};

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
/// Consecutive commits of one person that may fail before the worker restarts.
const FAILED_COMMITS_MAX: u32 = 3;

/// Sends a request to the contact centre of this name.
pub type ToCentre = Box<dyn Fn(&Option<Arc<str>>, CentreRequest)>;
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
    pub user_index: Box<dyn Fn() -> Arc<UserIndex>>,
    pub send_to_centre: ToCentre,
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

/// Synchronises presence whenever this node is chosen, until the node stops.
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
    user_index: Arc<UserIndex>,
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
        let mut pool_entries = Vec::new();
        let mut connections = JoinSet::new();
        for (at, pool) in setup.pools.iter().enumerate() {
            let (requests, waiting) = channel(POOL_QUEUE_MAX);
            let (reply, mut pool_reports) = channel(POOL_QUEUE_MAX);
            pool_entries.push(PoolEntry::new(&pool.name, requests));
            let connection = (setup.connect)(pool.clone(), waiting, reply);
            let report = report.clone();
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
            user_index: Arc::default(),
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
                    let address: Arc<str> = loaded.key.trim_prefix(PREFIX).into();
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
            let Some(sip) = self.calls.sessions_of(address).next().map(|session| session.sip.clone()) else { return };
            self.enter(address, sip);
        }
        let Some(member) = self.people.get_mut(address) else { return };
        member.refresh(self.calls.sessions_of(address), |system| self.setup.centres.contains(&system.cloned()));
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
        let entry = &mut self.pool_entries[at];
        let sip = &member.record.sip;
        let must_be_followed = self.setup.pools[at].watcher.is_none() || self.rules.may_publish_for(&member.who);
        let desired = if !self.rules.apply_to(&member.who) || member.is_stopped() {
            None
        } else if must_be_followed {
            Some(PoolRole::Followed)
        } else {
            Some(PoolRole::Watched)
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
        let rules = self.setup.rules.current();
        let user_list = (self.setup.user_index)();
        let is_new = !Arc::ptr_eq(&rules, &self.rules);
        self.rules = rules;
        if is_new {
            self.check_statuses();
        }
        if !Arc::ptr_eq(&user_list, &self.user_index) {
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
        if people.is_empty() {
            return;
        }
        for _ in 0..STOP_POLLS {
            sleep(POLL_INTERVAL).await;
            self.pool_entries.iter_mut().for_each(PoolEntry::send);
        }
    }

    fn centre_reported(&mut self, phone: Phone, news: CentreReport) {
        let Some(sip) = self.phones.get(&phone).cloned() else {
            let unlisted = &mut self.notices.unlisted;
            match news {
                CentreReport::Shown { device, account, .. } if unlisted.insert(device.clone()) => {
                    warn!(%device, user = %account.user, "no presence for this account: its phone is not in the list of users");
                }
                CentreReport::Gone { device } => drop(unlisted.remove(&device)),
                _ => {}
            }
            return;
        };
        let Some(address) = address_of(&sip) else { return };
        if matches!(news, CentreReport::Shown { .. }) {
            self.enter(&address, sip);
        }
        let Some(member) = self.people.get_mut(&address) else { return };
        // A person with two phones has two accounts. The first one counts.
        if member.centre.as_ref().is_some_and(|(existing, ..)| *existing != phone) {
            return;
        }
        match news {
            CentreReport::Shown { account, status, .. } => member.centre = Some((phone, account, status)),
            CentreReport::Gone { .. } => return member.dismiss(),
            CentreReport::NotSet { status, why: cause, .. } => {
                warn!(user = %address, status, reason = %cause, "the contact centre does not accept the status");
                member.take(Input::NotSet { status });
            }
        }
        self.refresh(&address);
    }

    /// Finds the statuses of the rules file that no contact centre has. The built-in rules name some that a site may lack.
    fn check_statuses(&mut self) {
        let Some(existing) = self.setup.board.statuses(self.setup.centres.len()) else { return };
        if self.setup.rules.path().is_none() {
            return;
        }
        let unknown: BTreeSet<Arc<str>> = self.rules.statuses_beyond(&existing).map(Arc::from).collect();
        for status in unknown.difference(&self.notices.unknown_statuses) {
            warn!(%status, "the rules of presence name a status that the contact centre does not have");
        }
        self.notices.unknown_statuses = unknown;
    }

    /// The list of users has changed, or is read for the first time.
    fn read_user_list(&mut self) {
        self.user_index = (self.setup.user_index)();
        self.phones.clear();
        if self.setup.centres.is_empty() {
            return;
        }
        for entry in self.user_index.iter() {
            let system: Option<Arc<str>> = entry.system.map(Arc::from);
            if self.setup.centres.contains(&system) {
                self.phones.entry((system, entry.device.into())).or_insert_with(|| entry.sip.into());
            }
        }
        self.notices.unlisted.retain(|device| {
            !self.setup.centres.iter().any(|system| self.phones.contains_key(&(system.clone(), device.clone())))
        });
        let phones = &self.phones;
        let mut changed = Vec::new();
        for (address, member) in &mut self.people {
            let is_theirs = |phone: &Phone| phones.get(phone).and_then(|sip| address_of(sip)).as_ref() == Some(address);
            if member.centre.as_ref().is_some_and(|(phone, ..)| !is_theirs(phone)) {
                member.centre = None;
                changed.push(address.clone());
            }
        }
        changed.iter().for_each(|address| self.refresh(address));
        for system in &self.setup.centres {
            (self.setup.send_to_centre)(system, CentreRequest::Follow);
        }
    }

    /// Lets the machine decide on what has happened, and stores the result.
    fn advance(&mut self, address: &Arc<str>) {
        let Some(member) = self.people.get_mut(address).filter(|member| member.step.is_none()) else { return };
        let is_changed = member.memory.is_some() || !member.inputs.is_empty();
        if !is_changed || member.waits() || member.is_stopped() || !self.rules.apply_to(&member.who) {
            return;
        }
        let context = Context { rules: &self.rules, person: &member.who, now: self.setup.clock.now() };
        // The machine changes a copy, so a panic leaves the record as it is stored.
        let mut record = member.record.clone();
        let decided = catch_unwind(AssertUnwindSafe(|| {
            #[cfg(test)]
            crate::machine::crash::if_planted("sync", address);
            let inputs = member.inputs.iter().cloned();
            let mut effects: Vec<Effect> = inputs.flat_map(|input| record.sync.step(input, &context)).collect();
            effects.retain(|effect| !record.sync.is_obsolete(effect));
            (effects, record.sync.endpoint(&context))
        }));
        let Ok((effects, states)) = decided else { return self.crashed(address) };
        let inputs = std::mem::take(&mut member.inputs);
        if let Some(memory) = member.memory.take() {
            record.memory = memory;
        }
        let before = std::mem::replace(&mut member.record, record);
        if effects.is_empty()
            && member.version > 0
            && member.record == before
            && member.states.as_ref() == Some(&states)
        {
            return;
        }
        // After a crash, a change of ours that the record lacks would count as the person's. A publication without its
        // confirmation would be repeated over their later choice.
        let must_be_saved = !effects.is_empty() || inputs.iter().any(|input| matches!(input, Input::Published(_)));
        member.step = Some(Step { before, inputs, effects, states });
        let writing = store(self.setup, address.clone(), (member.version, member.is_owner), member.record.clone());
        let address = address.clone();
        let setup = self.setup;
        self.storing.push(Box::pin(async move {
            let result = writing.await;
            if must_be_saved {
                // Err: the store is closed, which the worker's watch shows too.
                let _ = setup.records.store().save().await;
            }
            (address, result)
        }));
    }

    /// The person restarts from their record at the next tick. This spends nothing of the node's restart budget.
    fn crashed(&mut self, address: &Arc<str>) {
        let Some(member) = self.people.get_mut(address) else { return };
        member.restart();
        if member.is_stopped() {
            error!(user = %address, "this person's presence is stopped after repeated crashes: report this as a bug");
        } else {
            warn!(user = %address, "this person's presence has crashed and restarts from its record");
        }
    }

    /// Err: the worker must restart, because another node writes these records or none can be written.
    fn committed(&mut self, address: &Arc<str>, result: Result<u64, CommitRefused>) -> Result<(), CommitRefused> {
        match (result, self.people.get_mut(address)) {
            (Ok(version), _) => self.stored(address, version),
            (Err(CommitRefused::Failed(cause)), Some(member)) if member.failed_commits < FAILED_COMMITS_MAX => {
                warn!(user = %address, reason = %cause, "this person's change was not stored and is repeated");
                member.undo_step();
            }
            (Err(cause), _) => return Err(cause),
        }
        Ok(())
    }

    /// The record is written: its effects may be carried out.
    fn stored(&mut self, address: &Arc<str>, version: u64) {
        if version == 0 {
            return;
        }
        let at = self.pool_of(address);
        let Some(member) = self.people.get_mut(address) else { return };
        let Some(Step { inputs, effects, states, .. }) = member.step.take() else { return };
        // If the contact centre has reported since, the next step decides whether a status is still to be repeated.
        let is_outdated_repeat = inputs.iter().all(|input| matches!(input, Input::Tick | Input::Resume))
            && member.inputs.iter().any(|input| matches!(input, Input::Centre(_)));
        member.version = version;
        member.is_owner = true;
        member.failed_commits = 0;
        let sip = member.record.sip.clone();
        let phone = member.centre.as_ref().map(|(phone, ..)| phone.clone());
        let entry = at.map(|at| &mut self.pool_entries[at]);
        let mut entry = entry.filter(|entry| entry.role_of(&sip) == Some(PoolRole::Followed));
        let before = member.states.replace(states.clone());
        if let Some(entry) = &mut entry
            && before.as_ref() != Some(&states)
        {
            if before.and_then(|before| before.call) != states.call {
                (self.setup.count)("to_lync");
            }
            entry.publish_states(&sip, states);
        }
        for effect in effects {
            match (effect, &mut entry) {
                (Effect::Publish(presence), Some(entry)) => {
                    (self.setup.count)("to_lync");
                    entry.publish(&sip, presence);
                }
                // Our choice was deleted when the person's registration ended.
                (Effect::Publish(presence), None) if presence.availability == 0 => member.take(Input::NotPublished),
                (Effect::Publish(_), None) => {}
                (Effect::SetStatus(_), _) if is_outdated_repeat => {}
                (Effect::SetStatus(status), _) => {
                    // Without a phone, the status is set when the contact centre reports the person again.
                    let Some((system, device)) = phone.clone() else { continue };
                    (self.setup.count)("to_centre");
                    (self.setup.send_to_centre)(&system, CentreRequest::SetStatus { device, status });
                }
                (Effect::NeverSet(status), _) => {
                    warn!(user = %address, status, "the contact centre does not show this status yet");
                }
            }
        }
        self.advance(address);
    }

    /// The person is in no source any more.
    fn leave(&mut self, address: &Arc<str>) {
        // While the record is being written, the person stays until the next time.
        if self.people.get(address).is_none_or(|member| member.step.is_some()) {
            return;
        }
        let Some(member) = self.people.remove(address) else { return };
        if let Some(at) = self.pool_of(address) {
            self.pool_entries[at].remove(&member.record.sip);
        }
        self.homes.forget(address);
        if member.version > 0 {
            let removing = remove(self.setup, address.clone(), (member.version, member.is_owner));
            let address = address.clone();
            // Version 0: there is no record any more.
            self.storing.push(Box::pin(async move { (address, removing.await.map(|_| 0)) }));
        }
    }
}
