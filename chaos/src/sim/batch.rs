//! Runs many seeds on several threads.

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::sync::mpsc;
use std::time::{Duration, Instant};

use super::plan::{Plan, Profile};
use super::run::{Outcome, Violation, run};

const PROGRESS_EVERY: Duration = Duration::from_secs(5);

/// Seeds of one profile, in order.
#[derive(Clone)]
pub struct Batch {
    pub profile: Profile,
    pub seeds: Vec<u64>,
    pub threads: usize,
    /// Stops the batch at the first violation of one of these invariants.
    pub stops_on: Vec<&'static str>,
    /// Prints the progress to standard error.
    pub shows_progress: bool,
    /// The bug that is planted in each run.
    #[cfg(feature = "mutants")]
    pub mutant: Option<lyncpin_cluster::mutant::Mutant>,
}

/// Runs one seed. A panic of the product counts as a violation.
pub fn run_seed(seed: u64, profile: Profile, keeps_log: bool) -> Outcome {
    run_plan(&Plan::of(seed, profile), keeps_log)
}

pub(crate) fn run_plan(plan: &Plan, keeps_log: bool) -> Outcome {
    catch_unwind(AssertUnwindSafe(|| run(plan, keeps_log))).unwrap_or_else(|panic| {
        let text = panic.downcast_ref::<String>().cloned();
        let text = text.or_else(|| panic.downcast_ref::<&str>().map(|text| (*text).to_owned())).unwrap_or_default();
        let violations = vec![Violation { invariant: "panic".to_owned(), description: text }];
        Outcome { seed: plan.seed, violations, ..Outcome::default() }
    })
}

impl Batch {
    /// Seeds of one profile, with progress reports.
    pub(crate) fn new(profile: Profile, seeds: impl IntoIterator<Item = u64>, threads: usize) -> Self {
        Self {
            profile,
            seeds: seeds.into_iter().collect(),
            threads,
            stops_on: Vec::new(),
            shows_progress: true,
            #[cfg(feature = "mutants")]
            mutant: None,
        }
    }

    /// The outcomes in order of the seeds that were run.
    pub(crate) fn run(&self) -> Vec<Outcome> {
        let (next, is_over) = (AtomicUsize::new(0), AtomicBool::new(false));
        let (next, is_over) = (&next, &is_over);
        let (reply, receiver) = mpsc::channel();
        let mut done = std::thread::scope(|scope| {
            for _ in 0..self.threads.max(1) {
                let reply = reply.clone();
                scope.spawn(move || self.work(next, is_over, &reply));
            }
            drop(reply);
            self.collect(receiver)
        });
        done.sort_by_key(|(at, _)| *at);
        done.into_iter().map(|(_, outcome)| outcome).collect()
    }

    fn work(&self, next: &AtomicUsize, is_over: &AtomicBool, reply: &mpsc::Sender<(usize, Outcome)>) {
        #[cfg(feature = "mutants")]
        lyncpin_cluster::mutant::plant(self.mutant);
        while !is_over.load(Ordering::Relaxed) {
            let at = next.fetch_add(1, Ordering::Relaxed);
            let Some(seed) = self.seeds.get(at) else { return };
            let outcome = run_seed(*seed, self.profile, false);
            let ends = outcome.violations.iter().any(|one| self.stops_on.contains(&one.invariant.as_str()));
            is_over.fetch_or(ends, Ordering::Relaxed);
            // Err: the collector panicked.
            let _ = reply.send((at, outcome));
        }
    }

    fn collect(&self, receiver: mpsc::Receiver<(usize, Outcome)>) -> Vec<(usize, Outcome)> {
        let (started_at, mut last) = (Instant::now(), Instant::now());
        let (mut done, mut found) = (Vec::new(), 0);
        for (at, outcome) in receiver {
            if let Some(Violation { invariant, description }) = outcome.violations.first() {
                found += 1;
                if self.shows_progress {
                    eprintln!("seed {}: {invariant} {description}", outcome.seed);
                }
            }
            done.push((at, outcome));
            if self.shows_progress && last.elapsed() >= PROGRESS_EVERY {
                last = Instant::now();
                let rate = done.len() as f64 / started_at.elapsed().as_secs_f64() * 60.0;
                let (profile, count, all) = (self.profile.name(), done.len(), self.seeds.len());
                eprintln!("{profile}: {count} of {all} seeds, {rate:.0} a minute, {found} with a violation");
            }
        }
        done
    }
}
