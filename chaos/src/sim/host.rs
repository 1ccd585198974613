//! A machine, its disk, and the node on it. The node is a task set that is polled, paused, or dropped as a whole.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::future::Future;
use std::pin::Pin;
use std::rc::Rc;
use std::sync::Arc;
use std::task::{Context, Poll, Waker};
use std::time::Duration;

use futures_util::FutureExt;
use futures_util::future::LocalBoxFuture;
use lyncpin_cluster::log::{self, Log};
use lyncpin_cluster::mutant::{Mutant, mutant};
use lyncpin_cluster::node::{FEATURE_LEVEL, LocalNode, failure_detector, watchdog};
use lyncpin_cluster::raft::{LogId, Role, Timers, Voter};
use lyncpin_cluster::replica::{Parts, Replica};
use lyncpin_cluster::store::FencedStore;
use lyncpin_cluster::voter_states::ExclusionReason;
use lyncpin_cluster::wire::StopNotice;
use lyncpin_cluster::{Command, CommitError, Incarnation};
use lyncpin_core::failover::alone::Mode;
use lyncpin_node::actor::failover::takeover::Stopped;
use lyncpin_node::store::{CommitRefused, Records};
use openraft::entry::RaftEntry;
use openraft::storage::{RaftLogReader, RaftLogStorage};
use tokio::sync::{mpsc, oneshot};
use tokio::task::LocalSet;
use tokio::time::sleep;

use super::disk::{Handle, Pairs, SimDisk};
use super::gateway::Gateways;
use super::net::Net;
use super::run_log::{RunLog, log_line};
use super::{alone, node_log, random, serve};

const STOP_NOTICES_MAX: usize = 64;
/// Pause before a process that has ended is restarted.
pub(crate) const RESTART_MS: u64 = 60;

/// Work that runs on a node's own task set.
type Job = Box<dyn FnOnce(Rc<Running>)>;

/// A data node that has joined, or a witness.
pub struct Running {
    pub machine: u64,
    pub replica: Replica,
    pub local: Arc<LocalNode>,
    pub incarnation: Cell<Option<Incarnation>>,
    /// Typed access to the records, once joined.
    pub records: RefCell<Option<Records>>,
    pub stop_notices: mpsc::Sender<(u64, StopNotice)>,
    pub log: Log,
}

impl Running {
    /// Joins with a new incarnation. Retries until a quorum accepts it.
    pub(super) async fn join(&self, store: Arc<dyn FencedStore>, run_log: &RunLog) -> Result<Records, CommitRefused> {
        let records = loop {
            match Records::join(store.clone(), self.local.name()).await {
                Ok(records) => break records,
                Err(closed @ CommitRefused::Failed(CommitError::Closed)) => return Err(closed),
                Err(_) => sleep(Duration::from_millis(20)).await,
            }
        };
        let incarnation = records.incarnation();
        self.local.set_incarnation(incarnation);
        self.incarnation.set(Some(incarnation));
        *self.records.borrow_mut() = Some(records.clone());
        log_line!(run_log, "node {} has joined as {incarnation}", self.machine);
        Ok(records)
    }
}

/// Whether a node's tasks are polled.
#[derive(Default)]
struct Power {
    is_off: Cell<bool>,
    is_paused: Cell<bool>,
    waker: RefCell<Option<Waker>>,
}

impl Power {
    fn wake(&self) {
        if let Some(waker) = self.waker.borrow_mut().take() {
            waker.wake();
        }
    }
}

/// Polls the tasks of one node, while it has power.
struct Turn {
    machine: u64,
    tasks: Option<LocalSet>,
    power: Rc<Power>,
}

impl Future for Turn {
    type Output = ();

    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<()> {
        if self.power.is_off.get() {
            self.tasks = None;
            return Poll::Ready(());
        }
        *self.power.waker.borrow_mut() = Some(cx.waker().clone());
        if self.power.is_paused.get() {
            return Poll::Pending;
        }
        node_log::is_from(self.machine);
        match &mut self.tasks {
            Some(tasks) => Pin::new(tasks).poll(cx),
            None => Poll::Ready(()),
        }
    }
}

/// Settings that all nodes of a run share.
#[derive(Clone)]
pub struct Setting {
    pub net: Net,
    pub run_log: RunLog,
    pub timers: Timers,
    /// Maximum delay of a disk write; 0: every write is durable at once.
    pub disk_us: u64,
    /// A node without a quorum serves alone.
    pub serves_alone: bool,
    /// Receives the number of each node whose process has ended by itself.
    pub ended: mpsc::UnboundedSender<u64>,
    pub(super) gateways: Rc<Gateways>,
}

pub struct Machine {
    pub number: u64,
    pub disk: SimDisk,
    /// The voter's id; a new one after its store was lost.
    pub id: u64,
    pub(super) voter: Voter,
    /// Why it was last excluded.
    pub(super) exclusion_reason: Option<ExclusionReason>,
    setting: Setting,
    power: Option<Rc<Power>>,
    jobs: Option<mpsc::UnboundedSender<Job>>,
    running: Rc<RefCell<Option<Rc<Running>>>>,
    /// The store was lost: the node joins an existing cluster.
    joins: bool,
    /// The last entry of its log at the previous check.
    last_seen: Option<LogId>,
}

pub(crate) fn voters() -> BTreeMap<u64, Voter> {
    (1..=3).map(|id| (id, voter(id))).collect()
}

pub(crate) fn voter(machine: u64) -> Voter {
    let role = if machine == 3 { Role::Witness } else { Role::Data };
    Voter { name: format!("node-{machine}"), address: format!("machine-{machine}"), role }
}

impl Machine {
    pub(crate) fn new(number: u64, setting: Setting) -> Self {
        let running = Rc::default();
        let disk = SimDisk::default();
        let voter = voter(number);
        Self {
            number,
            disk,
            id: number,
            voter,
            exclusion_reason: None,
            setting,
            power: None,
            jobs: None,
            running,
            joins: false,
            last_seen: None,
        }
    }

    pub(crate) fn is_up(&self) -> bool {
        self.power.is_some()
    }

    pub(crate) fn is_paused(&self) -> bool {
        self.power.as_ref().is_some_and(|power| power.is_paused.get())
    }

    pub(crate) fn joins(&self) -> bool {
        self.joins
    }

    pub(crate) fn running(&self) -> Option<Rc<Running>> {
        self.running.borrow().clone().filter(|_| self.is_up())
    }

    /// Discards a store that must not be used for votes. The node comes back under a new id.
    pub(crate) fn replace_store(&mut self) {
        self.disk.lose_all();
        if mutant(Mutant::VoteAfterEmptyStore) {
            return;
        }
        self.id += 10;
        self.joins = true;
    }

    /// The store, with the id that it belongs to.
    pub(super) fn copy(&self) -> (u64, bool, Pairs) {
        (self.id, self.joins, self.disk.copy())
    }

    pub(super) fn put_back(&mut self, (id, joins, pairs): (u64, bool, Pairs)) {
        self.id = id;
        self.joins = joins;
        self.disk.put_back(pairs);
    }

    pub(crate) fn start(&mut self) {
        if self.is_up() {
            return;
        }
        log_line!(self.setting.run_log, "node {} starts as voter {}", self.number, self.id);
        self.setting.gateways.clocks.start(self.number);
        let power = Rc::new(Power::default());
        let tasks = LocalSet::new();
        let (jobs, mut waiting) = mpsc::unbounded_channel::<Job>();
        let running = self.running.clone();
        *running.borrow_mut() = None;
        let begin = Begin {
            machine: self.number,
            id: self.id,
            disk: self.disk.open(),
            setting: self.setting.clone(),
            initializes: self.id == 1,
            running: running.clone(),
        };
        tasks.spawn_local(begin.run());
        tasks.spawn_local(async move {
            while let Some(job) = waiting.recv().await {
                // While the node is starting, the job is dropped.
                let now = running.borrow().clone();
                if let Some(now) = now {
                    job(now);
                }
            }
        });
        tokio::task::spawn_local(Turn { machine: self.number, tasks: Some(tasks), power: power.clone() });
        self.power = Some(power);
        self.jobs = Some(jobs);
    }

    /// Drops all tasks of the node at once. If it was excluded, it sets its store aside.
    pub(crate) fn stop(&mut self) {
        let exclusion_reason = self.running().and_then(|running| running.replica.exclusion_reason());
        self.exclusion_reason = exclusion_reason.or(self.exclusion_reason);
        if matches!(exclusion_reason, Some(ExclusionReason::Older | ExclusionReason::Diverged)) {
            self.replace_store();
        }
        if let Some(power) = self.power.take() {
            power.is_off.set(true);
            power.wake();
        }
        self.jobs = None;
        self.setting.net.close(self.number);
        self.setting.gateways.clocks.stop(self.number);
        self.disk.close();
    }

    /// Whether the entry that was the last one at the previous call is no longer in its place.
    pub(crate) fn was_cut(&mut self) -> bool {
        let Some(mut log) = self.running().map(|running| running.log.clone()) else { return false };
        let state = log.get_log_state().now_or_never().and_then(Result::ok);
        let last = state.as_ref().and_then(|state| state.last_log_id);
        let purged = state.and_then(|state| state.last_purged_log_id);
        let Some(before) = std::mem::replace(&mut self.last_seen, last).filter(|before| Some(*before) > purged) else {
            return false;
        };
        let there = log.try_get_log_entries(before.index()..=before.index()).now_or_never().and_then(Result::ok);
        there.is_none_or(|there| there.first().map(|entry| entry.log_id()) != Some(before))
    }

    /// Compares the node's log in memory with the one that a restart would find in its store. `None`: they are equal.
    pub(crate) fn forgets(&self) -> Option<String> {
        let running = self.running().filter(|running| running.log.is_written())?;
        let found = match Log::open(Arc::new(self.disk.peek()), None, log::Mode::Inline) {
            Ok(log) => ends(log),
            Err(error) => return Some(format!("node {} could not read its store: {error}", self.number)),
        };
        let known = ends(running.log.clone());
        (found != known).then(|| format!("node {} reports a log of {known:?}, its store holds {found:?}", self.number))
    }

    pub(crate) fn pause(&self, pauses: bool) {
        if let Some(power) = &self.power {
            power.is_paused.set(pauses);
            if !pauses {
                power.wake();
            }
        }
    }

    /// Runs work on the node's own task set. `None`: the node does not run, or stopped before the work was done.
    pub(crate) fn request<T: 'static, F: Future<Output = T> + 'static>(
        &self,
        work: impl FnOnce(Rc<Running>) -> F + 'static,
    ) -> LocalBoxFuture<'static, Option<T>> {
        let (sender, receiver) = oneshot::channel();
        if let Some(jobs) = &self.jobs {
            let job: Job = Box::new(move |running| {
                let work = work(running);
                tokio::task::spawn_local(async move {
                    // Err: the caller no longer waits.
                    let _ = sender.send(work.await);
                });
            });
            // Err: the node was stopped a moment ago.
            let _ = jobs.send(job);
        }
        Box::pin(async move { receiver.await.ok() })
    }
}

/// Writes the log's queue with simulated delays, until the node is dropped.
async fn turns(log: Log, disk: Arc<Handle>, disk_us: u64) {
    loop {
        log.waits().await;
        sleep(Duration::from_micros(random::within(0..disk_us)) + disk.sync_delay()).await;
        log.write_waiting();
    }
}

/// The last purged entry of a log, and the id of each entry in it.
fn ends(mut log: Log) -> (Option<LogId>, Vec<LogId>) {
    let state = log.get_log_state().now_or_never().and_then(Result::ok);
    let entries = log.try_get_log_entries(..).now_or_never().and_then(Result::ok).unwrap_or_default();
    (state.and_then(|state| state.last_purged_log_id), entries.iter().map(|entry| entry.log_id()).collect())
}

/// A node that is starting.
struct Begin {
    machine: u64,
    id: u64,
    disk: Handle,
    setting: Setting,
    initializes: bool,
    running: Rc<RefCell<Option<Rc<Running>>>>,
}

impl Begin {
    async fn run(self) {
        let Self { machine, id, disk, setting, initializes, running } = self;
        let Setting { net, run_log, timers, disk_us, serves_alone, ended, gateways } = setting;
        let mode = if disk_us == 0 { log::Mode::Inline } else { log::Mode::Turns };
        let disk = Arc::new(disk);
        let log = match Log::open(disk.clone(), None, mode) {
            Ok(log) => log,
            Err(error) => return log_line!(run_log, "node {machine} does not start: {error}"),
        };
        if disk_us > 0 {
            tokio::task::spawn_local(turns(log.clone(), disk, disk_us));
        }
        let is_blank = log.is_blank();
        let parts = Parts {
            id,
            role: voter(machine).role,
            timers,
            log: log.clone(),
            network: net.of(id),
            snapshots: Arc::new(log.snapshots()),
            peers: Arc::new(net.of(id)),
            runtime: tokio::runtime::Handle::current(),
        };
        let replica = match Replica::build(parts).await {
            Ok(replica) => replica,
            Err(error) => return log_line!(run_log, "node {machine} does not start: {error}"),
        };
        tokio::task::spawn_local(serve::serve(replica.clone(), net.open(id), gateways.clone()));
        replica.run();
        if is_blank && initializes {
            // Err: the others have already founded the cluster.
            let _ = replica.raft().initialize(voters()).await;
            drop(replica.propose(Command::Raise { level: FEATURE_LEVEL }));
        }
        let local = Arc::new(LocalNode::new(replica.clone(), voter(machine).name));
        let (stop_notices, left) = mpsc::channel(STOP_NOTICES_MAX);
        tokio::task::spawn_local(failure_detector::watch(local.clone(), left));
        tokio::task::spawn_local(watchdog::watch(local.clone()));
        tokio::task::spawn_local(replica.clone().watch_health(log.clone()));
        tokio::task::spawn_local(replica.clone().compare_voter_states());
        let (excluded, exits, lines) = (replica.clone(), ended.clone(), run_log.clone());
        tokio::task::spawn_local(async move {
            let exclusion_reason = excluded.until_excluded().await.exclusion_reason;
            log_line!(lines, "node {machine} exits: {exclusion_reason:?}");
            // Err: the run is over.
            let _ = exits.send(machine);
        });
        let own = Rc::new(Running {
            machine,
            replica,
            local,
            incarnation: Cell::new(None),
            records: RefCell::default(),
            stop_notices,
            log,
        });
        *running.borrow_mut() = Some(own.clone());
        let is_witness = voter(machine).role == Role::Witness;
        tokio::task::spawn_local(gateways.clocks.clone().follow(machine, is_witness));
        if is_witness {
            return;
        }
        let stopped = match serves_alone {
            true => alone::serve(&own, &gateways, &run_log).await,
            false => {
                // Before the join, so that the node also receives the notice of its own join.
                let notices = own.replica.watch();
                let Ok(records) = own.join(Arc::new(own.replica.clone()), &run_log).await else { return };
                gateways.clocks.join(machine, &records);
                gateways.run(&own, Mode::Paired, records, notices).await
            }
        };
        if let (Stopped::Fenced, Some(incarnation)) = (stopped, own.incarnation.get()) {
            log_line!(run_log, "node {machine} exits: {incarnation} was fenced");
            // Err: the run is over.
            let _ = ended.send(machine);
        }
    }
}
