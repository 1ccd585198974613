//! A started supervisor: watches its children and restarts them.

use std::collections::VecDeque;
use std::error::Error;
use std::ops::Range;
use std::panic::AssertUnwindSafe;
use std::sync::Arc;
use std::time::Duration;

use futures_util::FutureExt;
use tokio::time::{Instant, sleep_until, timeout_at};

use super::child::{ChildHandle, Exit, ExitReport, ExitReports, Starter, StopSignal};
use super::spec::{Backoff, ChildSpec, Intensity, Restart, StartFailed, Window};
use super::supervisor::{Ended, Strategy, Supervisor, SupervisorEvent, SupervisorNotStarted};

/// A killed child is dropped by its thread within this time, or the thread hangs.
const KILL_GRACE_MS: u64 = 1_000;

/// Kills its children when dropped.
pub struct RunningSupervisor {
    strategy: Strategy,
    intensity: Intensity,
    backoff: Backoff,
    children: Vec<Child>,
    on: Option<Arc<dyn Fn(SupervisorEvent) + Send + Sync>>,
    exit_reports: Arc<ExitReports>,
    /// Reports received and not yet handled.
    inbox: VecDeque<ExitReport>,
    /// The generation of the last start, counted over all children: no two runs share one.
    generation: u64,
    window: Window,
}

struct Child {
    spec: ChildSpec,
    state: State,
    probe_at: Option<Instant>,
}

/// ```text
///            start                    exit
///   Ended ──────────▶ Up ───────────────────────▶ Due (restart) ──▶ Up
///     ▲               │ normal end of Transient      │
///     └───────────────┴──────── stop ────────────────┘      Temporary: Gone
/// ```
enum State {
    Up(ChildHandle),
    Due(Instant),
    /// Not running; starts again when its siblings restart it.
    Ended,
    /// Never starts again.
    Gone,
}

/// The supervisor cannot continue.
struct Escalation;

impl Supervisor {
    /// Starts the children one after the other, on this thread's `LocalSet` or arbiter unless their factory
    /// uses another one.
    pub async fn start(self) -> Result<RunningSupervisor, SupervisorNotStarted> {
        RunningSupervisor::start(self).await
    }
}

impl RunningSupervisor {
    async fn start(plan: Supervisor) -> Result<Self, SupervisorNotStarted> {
        let mut supervisor = Self {
            strategy: plan.strategy,
            intensity: plan.intensity,
            backoff: plan.backoff,
            children: plan.specs.into_iter().map(|spec| Child { spec, state: State::Ended, probe_at: None }).collect(),
            on: plan.on,
            exit_reports: Arc::default(),
            inbox: VecDeque::new(),
            generation: 0,
            window: Window::default(),
        };
        for index in 0..supervisor.children.len() {
            if let Err(error) = supervisor.start_child(index).await {
                // Err: a child hangs, which is logged. The start has failed either way.
                let _ = supervisor.stop_all().await;
                return Err(SupervisorNotStarted { child: supervisor.children[index].spec.id, why: error });
            }
        }
        Ok(supervisor)
    }

    /// Restarts children until `stop` or until it must escalate. Dropping the future kills the children.
    pub async fn run(mut self, mut stop: StopSignal) -> Ended {
        let ended = match self.supervise(&mut stop).await {
            Ok(()) => Ended::Stopped,
            Err(Escalation) => Ended::Escalated,
        };
        match self.stop_all().await {
            Ok(()) => ended,
            Err(Escalation) => Ended::Escalated,
        }
    }

    async fn supervise(&mut self, stop: &mut StopSignal) -> Result<(), Escalation> {
        let exit_reports = self.exit_reports.clone();
        loop {
            while let Some(report) = self.next_exit() {
                self.on_exit(report).await?;
            }
            self.start_due().await?;
            self.probe().await?;
            let wake_at = self.children.iter().flat_map(|child| {
                let due = if let State::Due(at) = child.state { Some(at) } else { None };
                [due, child.probe_at].into_iter().flatten()
            });
            // Without a timer, any wake-up time will do.
            let wake_at = wake_at.min().unwrap_or_else(|| Instant::now() + Duration::from_secs(3600));
            tokio::select! {
                biased;
                () = stop.stopped() => return Ok(()),
                () = exit_reports.changed() => {}
                () = sleep_until(wake_at) => {}
            }
        }
    }

    async fn on_exit(&mut self, report: ExitReport) -> Result<(), Escalation> {
        let index = report.slot as usize;
        let Child { spec, state, probe_at } = &mut self.children[index];
        // Reported by an earlier run: it was replaced, stopped, or counted as a failed start.
        if !matches!(state, State::Up(handle) if handle.generation() == report.generation) {
            return Ok(());
        }
        let (child, restart) = (spec.id, spec.restart);
        *state = if restart == Restart::Temporary { State::Gone } else { State::Ended };
        *probe_at = None;
        self.emit(SupervisorEvent::Exited { child, exit: report.exit });
        match restart {
            Restart::Temporary => Ok(()),
            Restart::Transient if report.exit == Exit::Normal => Ok(()),
            Restart::Permanent | Restart::Transient => self.restart(index).await,
        }
    }

    /// Stops the children that the strategy names, and schedules the restart of all of them.
    async fn restart(&mut self, index: usize) -> Result<(), Escalation> {
        let child = self.children[index].spec.id;
        let Some(nth) = self.window.admit(Instant::now(), self.intensity) else {
            self.emit(SupervisorEvent::Escalated { child });
            return Err(Escalation);
        };
        let affected = match self.strategy {
            Strategy::OneForOne => index..index + 1,
            Strategy::RestForOne => index..self.children.len(),
            Strategy::OneForAll => 0..self.children.len(),
        };
        self.stop(affected.clone()).await?;
        let delay = self.backoff.delay(nth);
        self.emit(SupervisorEvent::RestartIn { child, delay_ms: delay.as_millis() as u64 });
        let at = Instant::now() + delay;
        for child in &mut self.children[affected] {
            if !matches!(child.state, State::Gone) {
                child.state = State::Due(at);
            }
        }
        Ok(())
    }

    async fn start_due(&mut self) -> Result<(), Escalation> {
        let now = Instant::now();
        for index in 0..self.children.len() {
            if !matches!(self.children[index].state, State::Due(at) if at <= now) {
                continue;
            }
            if self.start_child(index).await.is_err() {
                self.restart(index).await?;
                if self.strategy != Strategy::OneForOne {
                    return Ok(());
                }
            }
        }
        Ok(())
    }

    async fn start_child(&mut self, index: usize) -> Result<(), StartFailed> {
        self.generation += 1;
        let handle = ChildHandle::new(self.exit_reports.clone(), index as u32, self.generation);
        let starter = Starter::new(handle.clone(), Arc::default());
        let Child { spec, state, probe_at } = &mut self.children[index];
        let child = spec.id;
        let deadline = Instant::now() + Duration::from_millis(spec.start_timeout_ms);
        let starting = AssertUnwindSafe(async { (spec.factory)(starter).await }).catch_unwind();
        let failed = match timeout_at(deadline, starting).await {
            Ok(Ok(Ok(()))) => {
                *probe_at = spec.probe_every_ms.map(|ms| Instant::now() + Duration::from_millis(ms));
                *state = State::Up(handle);
                self.emit(SupervisorEvent::Started { child });
                return Ok(());
            }
            Ok(Ok(Err(reason))) => reason,
            Ok(Err(_panic)) => StartFailed::Panicked,
            Err(_elapsed) => StartFailed::TimedOut,
        };
        // Its exit report is ignored: this generation was never up.
        handle.kill();
        *state = State::Ended;
        tracing::warn!(child, error = &failed as &dyn Error, "factory failed");
        self.emit(SupervisorEvent::StartFailed { child });
        Err(failed)
    }

    async fn stop_all(&mut self) -> Result<(), Escalation> {
        self.stop(0..self.children.len()).await
    }

    /// Stops children in reverse order. If one hangs, the others are still stopped.
    async fn stop(&mut self, children: Range<usize>) -> Result<(), Escalation> {
        let mut result = Ok(());
        for index in children.rev() {
            if self.stop_child(index).await.is_err() {
                result = Err(Escalation);
            }
        }
        result
    }

    async fn stop_child(&mut self, index: usize) -> Result<(), Escalation> {
        let Child { spec, state, probe_at } = &mut self.children[index];
        let (child, stop_timeout_ms) = (spec.id, spec.stop_timeout_ms);
        let next = if spec.restart == Restart::Temporary { State::Gone } else { State::Ended };
        *probe_at = None;
        let State::Up(handle) = std::mem::replace(state, next) else { return Ok(()) };
        let generation = handle.generation();
        if handle.request_stop() && self.exits_within(generation, stop_timeout_ms).await {
            self.emit(SupervisorEvent::Stopped { child, was_killed: false });
            return Ok(());
        }
        handle.kill();
        if self.exits_within(generation, KILL_GRACE_MS).await {
            self.emit(SupervisorEvent::Stopped { child, was_killed: true });
            return Ok(());
        }
        self.emit(SupervisorEvent::Hung { child });
        Err(Escalation)
    }

    /// Sends the probes that are due, and kills children that have not answered the previous one.
    async fn probe(&mut self) -> Result<(), Escalation> {
        let now = Instant::now();
        for index in 0..self.children.len() {
            let Child { spec, state, probe_at } = &mut self.children[index];
            let (State::Up(handle), Some(ms)) = (state, spec.probe_every_ms) else { continue };
            if probe_at.is_none_or(|at| at > now) {
                continue;
            }
            *probe_at = Some(now + Duration::from_millis(ms));
            if !handle.is_probed() {
                handle.probe();
                continue;
            }
            let (child, handle) = (spec.id, handle.clone());
            handle.kill();
            let Some(report) = self.wait_for_exit(handle.generation(), KILL_GRACE_MS).await else {
                self.children[index].state = State::Gone;
                self.emit(SupervisorEvent::Hung { child });
                self.emit(SupervisorEvent::Escalated { child });
                return Err(Escalation);
            };
            self.on_exit(report).await?;
        }
        Ok(())
    }

    async fn exits_within(&mut self, generation: u64, timeout_ms: u64) -> bool {
        self.wait_for_exit(generation, timeout_ms).await.is_some()
    }

    /// Waits for one report; the others stay in the inbox.
    async fn wait_for_exit(&mut self, generation: u64, timeout_ms: u64) -> Option<ExitReport> {
        let deadline = Instant::now() + Duration::from_millis(timeout_ms);
        let exit_reports = self.exit_reports.clone();
        loop {
            self.inbox.extend(exit_reports.take());
            if let Some(at) = self.inbox.iter().position(|report| report.generation == generation) {
                return self.inbox.remove(at);
            }
            timeout_at(deadline, exit_reports.changed()).await.ok()?;
        }
    }

    fn next_exit(&mut self) -> Option<ExitReport> {
        self.inbox.extend(self.exit_reports.take());
        self.inbox.pop_front()
    }

    fn emit(&self, event: SupervisorEvent) {
        event.log();
        if let Some(on) = &self.on {
            on(event);
        }
    }
}

impl Drop for RunningSupervisor {
    fn drop(&mut self) {
        for child in &self.children {
            if let State::Up(handle) = &child.state {
                handle.kill();
            }
        }
    }
}

#[cfg(test)]
mod tests;
