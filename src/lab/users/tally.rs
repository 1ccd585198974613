//! The counters of a run.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use lyncpin_node::client::{FrontEnd, Reply, Unanswered};
use parking_lot::Mutex;

use super::meter::Meter;
use crate::workload::{Results, Step};

/// Limit of failure kinds that are counted separately. All others share one counter.
const KINDS_MAX: usize = 64;

/// Written by many tasks at once.
#[derive(Debug, Default)]
pub(super) struct Tally {
    pub sign_in: Meter,
    pub service: Meter,
    pub refresh: Meter,
    pub ring: Meter,
    pub ring_outside: Meter,
    pub answer: Meter,
    pub signed_in: AtomicU64,
    pub calls: AtomicU64,
    pub calls_ok: AtomicU64,
    pub calls_skipped: AtomicU64,
    /// Requests whose result is unknown.
    pub unknown: AtomicU64,
    /// Calls that a user still saw after they had ended.
    pub ghosts: AtomicU64,
    failures: Mutex<BTreeMap<String, u64>>,
}

impl Results for Tally {
    fn answered(&self, _command: &'static str, _about: &str, answer: &Result<Reply, Unanswered>) {
        match answer {
            Ok(reply) => self.service.record(reply.took),
            Err(error) if !error.is_definite() => add(&self.unknown),
            Err(_) => {}
        }
    }

    fn took(&self, step: Step, time: Duration) {
        match step {
            Step::Ring => &self.ring,
            Step::RingOutside => &self.ring_outside,
            Step::Answer => &self.answer,
        }
        .record(time);
    }

    fn left_over(&self) {
        add(&self.ghosts);
    }
}

impl Tally {
    pub fn failed(&self, kind: impl Into<String>) {
        let mut failures = self.failures.lock();
        let kind = kind.into();
        let kind =
            if failures.len() >= KINDS_MAX && !failures.contains_key(&kind) { "others".to_owned() } else { kind };
        *failures.entry(kind).or_default() += 1;
    }

    /// If no user has signed in, adds the reason why the connection failed. It explains more than each user's
    /// own failure.
    pub fn unconnected(&self, front_ends: &[FrontEnd]) {
        if read(&self.signed_in) == 0
            && let Some(reason) = front_ends.iter().find_map(FrontEnd::trouble)
        {
            self.failed(format!("connection: {reason}"));
        }
    }

    pub fn failures(&self) -> BTreeMap<String, u64> {
        self.failures.lock().clone()
    }

    pub fn failures_count(&self) -> u64 {
        self.failures().values().sum()
    }
}

pub(super) fn add(counter: &AtomicU64) {
    counter.fetch_add(1, Ordering::Relaxed);
}

pub(super) fn read(counter: &AtomicU64) -> u64 {
    counter.load(Ordering::Relaxed)
}
