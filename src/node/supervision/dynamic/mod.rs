//! A supervisor for tens of thousands of children of one kind, each under its own key.
//!
//! This is OTP's `simple_one_for_one` with two differences. Restarts are counted per child, so a thousand children that
//! crash at once all restart. A child that exceeds the restart intensity is given up; the others keep running.
//!
//! ```text
//! let supervisor = DynamicSupervisor::new(
//!     // The factory runs on the child's thread, for the first start and for every restart.
//!     Plan::new(move |key: &Key, starter: Starter| match records.load(key) {
//!         Some(record) => {
//!             let parked = starter.parked().clone();
//!             registry.insert(key, starter.actor(|_, handle| Child::new(record, parked, handle)));
//!         }
//!         None => starter.ignore(),
//!     })
//!     .executors(arbiters),
//! );
//! supervisor.start(key)?;
//! ```
//!
//! A child names the input it processes (`handle.begin_input(fingerprint)`, then `handle.end_input()`). If it
//! crashes three times during the same input, the input is parked: [`Starter::parked`] lists it at the next
//! start, and the child must reject it.

use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use actix_rt::ArbiterHandle;
use parking_lot::{Mutex, MutexGuard};
use tokio::time::{Instant, sleep_until, timeout_at};

use super::child::{ExitReports, Starter, StopSignal};
use super::children::{Children, Launch};
pub use super::children::{DynamicEvent, Key, NotStarted};
use super::spec::{Backoff, Intensity, Restart};
use super::supervisor::Ended;
use crate::runtime::spawn_local;

/// The children's probes are spread over this many ticks of a probe period.
const TICKS: u32 = 8;
/// A killed child is dropped by its thread within this time, or the thread hangs.
const KILL_GRACE_MS: u64 = 1_000;

/// Runs children. Each key is assigned to one executor by its hash.
#[derive(Clone, Debug)]
pub enum Executor {
    /// The caller's thread, in a `LocalSet`: for a process with one thread.
    Local,
    Arbiter(ArbiterHandle),
}

type Factory<K> = Arc<dyn Fn(&K, Starter) + Send + Sync>;
type On<K> = Arc<dyn Fn(&DynamicEvent<K>) + Send + Sync>;

/// The settings that all children share.
#[derive(Clone)]
pub struct Plan<K> {
    factory: Factory<K>,
    on: Option<On<K>>,
    executors: Vec<Executor>,
    pub restart: Restart,
    /// Counted per child.
    pub intensity: Intensity,
    pub backoff: Backoff,
    pub children_max: usize,
    /// For one stopped child, and for all children together at shutdown.
    pub stop_timeout_ms: u64,
    /// If a probe is unanswered when the next one is due, the child counts as hung. Must be longer than the
    /// longest `ctx.wait` of a child.
    pub probe_every_ms: u64,
}

impl<K: Key> Plan<K> {
    /// Transient children on the caller's thread. The factory runs on the child's executor and must start it there by
    /// [`Starter::actor`] or [`Starter::local_task`].
    pub fn new(factory: impl Fn(&K, Starter) + Send + Sync + 'static) -> Self {
        Self {
            factory: Arc::new(factory),
            on: None,
            executors: vec![Executor::Local],
            restart: Restart::Transient,
            intensity: Intensity::default(),
            backoff: Backoff::default(),
            children_max: 100_000,
            stop_timeout_ms: 5_000,
            probe_every_ms: 10_000,
        }
    }

    /// At least one.
    pub(crate) fn executors(self, executors: Vec<Executor>) -> Self {
        assert!(!executors.is_empty(), "children need an executor");
        Self { executors, ..self }
    }

    /// Called for every event, on the supervisor's thread and without a lock held.
    pub fn on(self, on: impl Fn(&DynamicEvent<K>) + Send + Sync + 'static) -> Self {
        Self { on: Some(Arc::new(on)), ..self }
    }
}

/// Starts, watches and restarts children. Cloning is cheap, and all clones are the same supervisor.
pub struct DynamicSupervisor<K>(Arc<Shared<K>>);

impl<K> Clone for DynamicSupervisor<K> {
    fn clone(&self) -> Self {
        Self(self.0.clone())
    }
}

struct Shared<K> {
    factory: Factory<K>,
    on: Option<On<K>>,
    stop_timeout_ms: u64,
    probe_every_ms: u64,
    exit_reports: Arc<ExitReports>,
    children: Mutex<Children<K>>,
    executors: Mutex<Vec<Heartbeat>>,
}

/// An executor and its health check: a task sent with each tick, unless the last one is still unanswered.
struct Heartbeat {
    executor: Executor,
    probes_sent: u64,
    requested_at: Option<Instant>,
    answered: Arc<AtomicU64>,
    is_reported: bool,
}

impl Heartbeat {
    fn new(executor: Executor) -> Self {
        Self { executor, probes_sent: 0, requested_at: None, answered: Arc::default(), is_reported: false }
    }

    fn has_answered(&self) -> bool {
        self.answered.load(Ordering::Acquire) == self.probes_sent
    }
}

impl<K: Key> DynamicSupervisor<K> {
    pub fn new(plan: Plan<K>) -> Self {
        let exit_reports = Arc::<ExitReports>::default();
        let children =
            Children::new(exit_reports.clone(), plan.restart, plan.intensity, plan.backoff, plan.children_max);
        Self(Arc::new(Shared {
            factory: plan.factory,
            on: plan.on,
            stop_timeout_ms: plan.stop_timeout_ms,
            probe_every_ms: plan.probe_every_ms,
            exit_reports,
            children: Mutex::new(children),
            executors: Mutex::new(plan.executors.into_iter().map(Heartbeat::new).collect()),
        }))
    }

    /// Starts a child. Its factory runs later on its executor; if it fails, that counts as an abnormal exit.
    pub fn start(&self, key: K) -> Result<(), NotStarted> {
        let executor = self.executor_of(&key);
        let launch = self.children().start(key, executor)?;
        self.launch(launch);
        Ok(())
    }

    /// Stops a child permanently. `false`: there is none.
    #[cfg(test)]
    pub(crate) fn stop(&self, key: &K) -> bool {
        let kill_at = Instant::now() + Duration::from_millis(self.0.stop_timeout_ms);
        let found = self.children().stop(key, kill_at);
        // The time-out may be earlier than the supervisor's next timer.
        self.0.exit_reports.wake();
        found
    }

    /// Drops a running child, which is then restarted. `false`: none is running.
    pub fn kill(&self, key: &K) -> bool {
        self.children().kill(key)
    }

    /// Also true for a child that waits for a restart, and for one whose exit is not handled yet.
    pub(crate) fn has_child(&self, key: &K) -> bool {
        self.children().has(key)
    }

    /// Includes children that wait for a restart.
    pub fn children_count(&self) -> usize {
        self.children().len()
    }

    /// (child, fingerprint) of every parked input, oldest first.
    pub fn parked(&self) -> Vec<(K, u64)> {
        self.children().poison.list().cloned().collect()
    }

    /// Restarts children until `stop`, then stops them all at once.
    pub async fn run(self, mut stop: StopSignal) -> Ended {
        let tick = Duration::from_millis(self.0.probe_every_ms) / TICKS;
        let (mut tick_at, mut tick_nr) = (Instant::now() + tick, 0);
        loop {
            self.handle_exits();
            let now = Instant::now();
            self.fire(now);
            if tick_at <= now {
                tick_at = now + tick;
                tick_nr = (tick_nr + 1) % TICKS;
                self.probe(now, tick_nr);
            }
            let wake_at = self.children().next_timer().map_or(tick_at, |at| at.min(tick_at));
            tokio::select! {
                biased;
                () = stop.stopped() => break,
                () = self.0.exit_reports.changed() => {}
                () = sleep_until(wake_at) => {}
            }
        }
        self.end().await
    }

    async fn end(&self) -> Ended {
        self.children().stop_all();
        if !self.drained(self.0.stop_timeout_ms).await {
            self.children().kill_all();
            if !self.drained(KILL_GRACE_MS).await {
                self.emit(&DynamicEvent::StillRunning { children: self.children_count() });
                return Ended::Escalated;
            }
        }
        Ended::Stopped
    }

    async fn drained(&self, timeout_ms: u64) -> bool {
        let deadline = Instant::now() + Duration::from_millis(timeout_ms);
        loop {
            self.handle_exits();
            if self.children().len() == 0 {
                return true;
            }
            if timeout_at(deadline, self.0.exit_reports.changed()).await.is_err() {
                return false;
            }
        }
    }

    /// Handles the exits reported so far.
    fn handle_exits(&self) {
        let reports = self.0.exit_reports.take();
        if reports.is_empty() {
            return;
        }
        let mut events = Vec::new();
        {
            let mut children = self.children();
            let now = Instant::now();
            reports.into_iter().for_each(|report| children.on_exit(report, now, &mut events));
        }
        events.iter().for_each(|event| self.emit(event));
    }

    /// Restarts children that are due, and kills those that did not stop in time.
    fn fire(&self, now: Instant) {
        let launches = self.children().fire(now);
        launches.into_iter().for_each(|launch| self.launch(launch));
    }

    fn probe(&self, now: Instant, tick_nr: u32) {
        let mut hung = Vec::new();
        let mut is_awake = Vec::new();
        for (index, heartbeat) in self.executors().iter_mut().enumerate() {
            let Executor::Arbiter(arbiter) = &heartbeat.executor else {
                is_awake.push(true);
                continue;
            };
            // An executor that has answered since the last tick has processed everything sent a period ago.
            is_awake.push(heartbeat.has_answered());
            if heartbeat.has_answered() {
                heartbeat.probes_sent += 1;
                heartbeat.requested_at = Some(now);
                heartbeat.is_reported = false;
                let (answered, probes_sent) = (heartbeat.answered.clone(), heartbeat.probes_sent);
                arbiter.spawn_fn(move || answered.store(probes_sent, Ordering::Release));
            } else if !heartbeat.is_reported
                && heartbeat.requested_at.is_some_and(|at| now - at >= Duration::from_millis(self.0.probe_every_ms))
            {
                heartbeat.is_reported = true;
                hung.push(index);
            }
        }
        self.children().probe(tick_nr, TICKS, &is_awake);
        hung.into_iter().for_each(|executor| self.emit(&DynamicEvent::ExecutorHung { executor }));
    }

    fn launch(&self, launch: Launch<K>) {
        let factory = self.0.factory.clone();
        let start = move || {
            if !launch.starter.is_killed() {
                factory(&launch.key, launch.starter);
            }
        };
        let executor = self.executors()[usize::from(launch.executor)].executor.clone();
        match executor {
            Executor::Local => drop(spawn_local(async move { start() })),
            // An arbiter that has ended drops the starter, which reports a failed start.
            Executor::Arbiter(arbiter) => drop(arbiter.spawn_fn(start)),
        }
    }

    fn executor_of(&self, key: &K) -> u16 {
        let hash = BuildHasherDefault::<DefaultHasher>::default().hash_one(key);
        (hash % self.executors().len() as u64) as u16
    }

    fn emit(&self, event: &DynamicEvent<K>) {
        match event {
            DynamicEvent::Exited { exit, .. } => tracing::warn!(?exit, "child exited and is restarted"),
            DynamicEvent::GivenUp { exit, .. } => tracing::error!(?exit, "child is given up: see why it exits"),
            DynamicEvent::Parked { input, .. } => {
                tracing::error!(input, "an input that crashes its child is refused from now on: report it")
            }
            DynamicEvent::ExecutorHung { executor } => tracing::error!(place = executor, "an arbiter hangs"),
            DynamicEvent::StillRunning { children } => tracing::error!(children, "children could not be stopped"),
        }
        if let Some(on) = &self.0.on {
            on(event);
        }
    }

    fn children(&self) -> MutexGuard<'_, Children<K>> {
        self.0.children.lock()
    }

    fn executors(&self) -> MutexGuard<'_, Vec<Heartbeat>> {
        self.0.executors.lock()
    }
}

#[cfg(test)]
mod tests;
