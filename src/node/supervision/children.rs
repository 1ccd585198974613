//! The children of a dynamic supervisor: which ones run, restart or stop.

use std::cmp::Reverse;
use std::collections::{BinaryHeap, HashMap};
use std::hash::{BuildHasherDefault, DefaultHasher, Hash};
use std::sync::Arc;

use tokio::time::Instant;

use super::child::{ChildHandle, Exit, ExitReport, ExitReports, Starter};
use super::poison::Poison;
use super::spec::{Backoff, Intensity, Restart, Window};

/// Any type with these traits can be a key.
pub trait Key: Clone + Ord + Hash + Send + 'static {}

impl<K: Clone + Ord + Hash + Send + 'static> Key for K {}

/// For the administrator, and for the owner of the children.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum DynamicEvent<K> {
    /// An abnormal exit; the child is restarted.
    Exited { key: K, exit: Exit },
    /// Too many restarts, or its restart rule forbids one: the supervisor has removed the child.
    GivenUp { key: K, exit: Exit },
    /// The child has crashed three times on this input.
    Parked { key: K, input: u64 },
    /// The thread of an executor is blocked: the process must exit.
    ExecutorHung { executor: usize },
    /// At shutdown: the number of children that did not stop and could not be killed.
    StillRunning { children: usize },
}

/// Why a child was not started.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum NotStarted {
    #[error("there is such a child")]
    Exists,
    #[error("there are children_max children")]
    Full,
    #[error("the supervisor is stopping")]
    Stopping,
}

/// A child that must be started on its executor.
pub(super) struct Launch<K> {
    pub key: K,
    pub executor: u16,
    pub starter: Starter,
}

/// ```text
///   start ──▶ Up ── abnormal end ──▶ Due ── timer ──▶ Up
///             │ stop                  │ stop
///             ▼                       ▼
///          Leaving ── end, kill ──▶ (gone)     also: normal end, one restart too many
/// ```
#[derive(Clone, Copy, PartialEq, Eq)]
enum State {
    Up,
    Due,
    Leaving,
}

struct Entry<K> {
    key: K,
    handle: ChildHandle,
    executor: u16,
    state: State,
}

pub(super) struct Children<K> {
    exit_reports: Arc<ExitReports>,
    restart: Restart,
    intensity: Intensity,
    backoff: Backoff,
    children_max: usize,
    slots: Vec<Option<Entry<K>>>,
    free: Vec<u32>,
    index: HashMap<K, u32, BuildHasherDefault<DefaultHasher>>,
    /// The generation of the last start, counted over all children: no two runs share one.
    generation: u64,
    /// Recent restarts, by slot.
    windows: HashMap<u32, Window, BuildHasherDefault<DefaultHasher>>,
    /// (when, slot, generation): restart if `Due`, kill if `Leaving`. Ignored if the generation has changed.
    timers: BinaryHeap<Reverse<(Instant, u32, u64)>>,
    pub poison: Poison<K>,
    is_stopping: bool,
}

impl<K: Key> Children<K> {
    pub fn new(
        exit_reports: Arc<ExitReports>,
        restart: Restart,
        intensity: Intensity,
        backoff: Backoff,
        children_max: usize,
    ) -> Self {
        Self {
            exit_reports,
            restart,
            intensity,
            backoff,
            children_max,
            slots: Vec::new(),
            free: Vec::new(),
            index: HashMap::default(),
            generation: 0,
            windows: HashMap::default(),
            timers: BinaryHeap::new(),
            poison: Poison::default(),
            is_stopping: false,
        }
    }

    pub fn len(&self) -> usize {
        self.index.len()
    }

    pub fn has(&self, key: &K) -> bool {
        self.index.contains_key(key)
    }

    pub fn start(&mut self, key: K, executor: u16) -> Result<Launch<K>, NotStarted> {
        if self.is_stopping {
            return Err(NotStarted::Stopping);
        }
        if self.index.contains_key(&key) {
            return Err(NotStarted::Exists);
        }
        if self.index.len() >= self.children_max {
            return Err(NotStarted::Full);
        }
        let slot = self.free.pop().unwrap_or_else(|| {
            self.slots.push(None);
            self.slots.len() as u32 - 1
        });
        let handle = self.new_handle(slot);
        let starter = Starter::new(handle.clone(), self.poison.parked(&key));
        self.index.insert(key.clone(), slot);
        self.slots[slot as usize] = Some(Entry { key: key.clone(), handle, executor, state: State::Up });
        Ok(Launch { key, executor, starter })
    }

    #[cfg(test)]
    pub fn stop(&mut self, key: &K, kill_at: Instant) -> bool {
        let Some(&slot) = self.index.get(key) else { return false };
        self.leave(slot, Some(kill_at));
        true
    }

    pub fn kill(&mut self, key: &K) -> bool {
        let entry = self.index.get(key).and_then(|slot| self.slots[*slot as usize].as_ref());
        let Some(entry) = entry.filter(|entry| entry.state != State::Due) else { return false };
        entry.handle.kill();
        true
    }

    /// Refuses further starts and asks all children to end.
    pub fn stop_all(&mut self) {
        self.is_stopping = true;
        for slot in 0..self.slots.len() as u32 {
            self.leave(slot, None);
        }
    }

    pub fn kill_all(&self) {
        self.slots.iter().flatten().for_each(|entry| entry.handle.kill());
    }

    fn leave(&mut self, slot: u32, kill_at: Option<Instant>) {
        let Some(entry) = &mut self.slots[slot as usize] else { return };
        match entry.state {
            State::Leaving => {}
            State::Due => self.remove(slot),
            State::Up => {
                entry.state = State::Leaving;
                if !entry.handle.request_stop() {
                    entry.handle.kill();
                }
                if let Some(at) = kill_at {
                    self.timers.push(Reverse((at, slot, entry.handle.generation())));
                }
            }
        }
    }

    pub fn on_exit(&mut self, report: ExitReport, now: Instant, events: &mut Vec<DynamicEvent<K>>) {
        let Some(entry) = &mut self.slots[report.slot as usize] else { return };
        // Reported by an earlier run: the child was replaced or removed.
        if entry.handle.generation() != report.generation || entry.state == State::Due {
            return;
        }
        let key = entry.key.clone();
        let is_abnormal = report.exit != Exit::Normal;
        if is_abnormal && report.input != 0 && self.poison.crashed(&key, report.input) {
            events.push(DynamicEvent::Parked { key: key.clone(), input: report.input });
        }
        let is_restarted = match self.restart {
            Restart::Permanent => true,
            Restart::Transient => is_abnormal,
            Restart::Temporary => false,
        };
        if entry.state == State::Leaving || !is_restarted {
            self.remove(report.slot);
            if is_abnormal && self.restart == Restart::Temporary {
                events.push(DynamicEvent::GivenUp { key, exit: report.exit });
            }
            return;
        }
        match self.windows.entry(report.slot).or_default().admit(now, self.intensity) {
            Some(nth) => {
                entry.state = State::Due;
                self.timers.push(Reverse((now + self.backoff.delay(nth), report.slot, report.generation)));
                events.push(DynamicEvent::Exited { key, exit: report.exit });
            }
            None => {
                self.remove(report.slot);
                events.push(DynamicEvent::GivenUp { key, exit: report.exit });
            }
        }
    }

    pub fn next_timer(&self) -> Option<Instant> {
        self.timers.peek().map(|Reverse((at, _, _))| *at)
    }

    pub fn fire(&mut self, now: Instant) -> Vec<Launch<K>> {
        let mut launches = Vec::new();
        while self.next_timer().is_some_and(|at| at <= now) {
            let Some(Reverse((_, slot, generation))) = self.timers.pop() else { break };
            let Some(entry) = &self.slots[slot as usize] else { continue };
            if entry.handle.generation() != generation {
                continue;
            }
            match entry.state {
                State::Up => {}
                State::Leaving => entry.handle.kill(),
                State::Due => launches.extend(self.restart(slot)),
            }
        }
        launches
    }

    /// Probes one of `ticks` parts of the children. Kills those that did not answer the last probe while their
    /// executor was running.
    pub fn probe(&mut self, tick_nr: u32, ticks: u32, is_awake: &[bool]) {
        for entry in self.slots.iter().skip(tick_nr as usize).step_by(ticks as usize).flatten() {
            if entry.state != State::Up {
                continue;
            }
            if !entry.handle.is_probed() {
                entry.handle.probe();
            } else if is_awake.get(usize::from(entry.executor)).copied().unwrap_or(true) {
                entry.handle.kill();
            }
        }
        let now = Instant::now();
        self.windows.retain(|_, window| !window.is_quiet(now, self.intensity));
    }

    fn restart(&mut self, slot: u32) -> Option<Launch<K>> {
        let handle = self.new_handle(slot);
        let entry = self.slots[slot as usize].as_mut()?;
        entry.handle = handle.clone();
        entry.state = State::Up;
        let starter = Starter::new(handle, self.poison.parked(&entry.key));
        Some(Launch { key: entry.key.clone(), executor: entry.executor, starter })
    }

    fn new_handle(&mut self, slot: u32) -> ChildHandle {
        self.generation += 1;
        ChildHandle::new(self.exit_reports.clone(), slot, self.generation)
    }

    fn remove(&mut self, slot: u32) {
        if let Some(entry) = self.slots[slot as usize].take() {
            self.index.remove(&entry.key);
            self.windows.remove(&slot);
            self.poison.forget(&entry.key);
            self.free.push(slot);
        }
    }
}
