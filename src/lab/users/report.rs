//! The end of a run: a table for people, JSON for scripts.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use hdrhistogram::Histogram;
use parking_lot::Mutex;
use serde::Serialize;

use crate::client::{FrontEnd, RccUser, Reply, Unanswered, Violation};
use crate::workload::{Results, Step};

/// All durations in microseconds.
#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub struct Report {
    pub users: usize,
    pub signed_in: u64,
    pub calls: u64,
    pub calls_ok: u64,
    /// Calls that were not placed, because all users were busy.
    pub calls_skipped: u64,
    pub unknown: u64,
    pub ghosts: u64,
    pub events: u64,
    pub connections_lost: u64,
    /// Messages for no user.
    pub strays: u64,
    pub malformed: u64,
    pub history_lost: u64,
    pub failures: BTreeMap<String, u64>,
    pub violations: BTreeMap<String, u64>,
    /// The first violation of each kind, with its user.
    pub examples: BTreeMap<String, String>,
    pub sign_in: Timing,
    pub service: Timing,
    pub refresh: Timing,
    pub ring: Timing,
    pub ring_outside: Timing,
    pub answer: Timing,
}

/// The values of one meter.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Timing {
    pub count: u64,
    pub p50_us: u64,
    pub p90_us: u64,
    pub p99_us: u64,
    pub max_us: u64,
}

impl From<&Meter> for Timing {
    fn from(meter: &Meter) -> Self {
        Self {
            count: meter.count(),
            p50_us: meter.quantile_us(500),
            p90_us: meter.quantile_us(900),
            p99_us: meter.quantile_us(990),
            max_us: meter.max_us(),
        }
    }
}

impl Report {
    pub(super) fn of(tally: &Tally, users: &[RccUser], front_ends: &[FrontEnd]) -> Self {
        let connections_lost: u64 = front_ends.iter().map(FrontEnd::flows_lost).sum();
        // A session that moves to the other node skips numbers, also if it keeps its connection (RFC 3261 §12.2.2).
        let is_explained = |violation: &Violation| {
            matches!(violation, Violation::CSeqGap { .. })
                || (connections_lost > 0 && violation.is_explained_by_takeover())
        };
        let mut violations = BTreeMap::<String, u64>::new();
        let mut examples = BTreeMap::new();
        for user in users {
            let lost = user.violations_lost();
            if lost > 0 {
                *violations.entry("not kept".to_owned()).or_default() += lost;
            }
            let found = user.violations();
            for one in found.iter().filter(|violation| !is_explained(violation)) {
                *violations.entry(one.name().to_owned()).or_default() += 1;
                examples.entry(one.name().to_owned()).or_insert_with(|| format!("{}: {one:?}", user.name()));
            }
        }
        Self {
            users: users.len(),
            signed_in: read(&tally.signed_in),
            calls: read(&tally.calls),
            calls_ok: read(&tally.calls_ok),
            calls_skipped: read(&tally.calls_skipped),
            unknown: read(&tally.unknown),
            ghosts: read(&tally.ghosts),
            events: users.iter().map(RccUser::events).sum(),
            connections_lost,
            strays: front_ends.iter().map(FrontEnd::strays).sum(),
            malformed: front_ends.iter().map(FrontEnd::malformed).sum(),
            history_lost: 0,
            failures: tally.failures(),
            violations,
            examples,
            sign_in: Timing::from(&tally.sign_in),
            service: Timing::from(&tally.service),
            refresh: Timing::from(&tally.refresh),
            ring: Timing::from(&tally.ring),
            ring_outside: Timing::from(&tally.ring_outside),
            answer: Timing::from(&tally.answer),
        }
    }

    /// Whether nothing failed, no call was left over, and the gateway broke no rule. If connections were
    /// lost, skipped numbers and repeated events are accepted, because a takeover causes them.
    pub(crate) fn is_clean(&self) -> bool {
        self.failures.is_empty()
            && self.violations.is_empty()
            && self.ghosts == 0
            && self.malformed == 0
            && self.history_lost == 0
            && self.signed_in == self.users as u64
    }

    /// 0 for a clean run, otherwise 1.
    pub fn exit_code(&self) -> u8 {
        u8::from(!self.is_clean())
    }
}

impl fmt::Display for Report {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "users signed in    {} of {}", self.signed_in, self.users)?;
        writeln!(
            f,
            "calls              {} ok of {} ({} skipped, all busy)",
            self.calls_ok, self.calls, self.calls_skipped
        )?;
        writeln!(f, "events             {}", self.events)?;
        writeln!(f, "results unknown    {}", self.unknown)?;
        writeln!(f, "calls left over    {}", self.ghosts)?;
        writeln!(f, "connections lost   {}", self.connections_lost)?;
        if self.malformed > 0 {
            writeln!(f, "malformed messages {}", self.malformed)?;
        }
        if self.history_lost > 0 {
            writeln!(f, "history lines lost {}: this history proves nothing", self.history_lost)?;
        }
        writeln!(f)?;
        writeln!(f, "{:<34}{:>9}{:>11}{:>11}{:>11}{:>11}", "", "count", "p50", "p90", "p99", "max")?;
        for (name, timing) in [
            ("sign-in", &self.sign_in),
            ("service round trip", &self.service),
            ("refresh", &self.refresh),
            ("MakeCall → Delivered at the peer", &self.ring),
            ("MakeCall → Delivered, outside", &self.ring_outside),
            ("AnswerCall → Established, caller", &self.answer),
        ] {
            if timing.count > 0 {
                let [p50, p90, p99, max] = [timing.p50_us, timing.p90_us, timing.p99_us, timing.max_us].map(format_ms);
                writeln!(f, "{name:<34}{:>9}{p50:>11}{p90:>11}{p99:>11}{max:>11}", timing.count)?;
            }
        }
        for (title, counts) in [("failures", &self.failures), ("rules broken by the gateway", &self.violations)] {
            if !counts.is_empty() {
                writeln!(f, "\n{title}")?;
                counts.iter().try_for_each(|(kind, count)| writeln!(f, "{count:>9}  {kind}"))?;
            }
        }
        self.examples.values().try_for_each(|example| writeln!(f, "for example {example}"))?;
        Ok(())
    }
}

fn format_ms(us: u64) -> String {
    format!("{}.{:02} ms", us / 1000, us % 1000 / 10)
}

/// Longer durations count as this.
const LONGEST_US: u64 = 24 * 3_600 * 1_000_000;
const SIGNIFICANT_DIGITS: u8 = 2;

/// Written by many tasks at once.
#[derive(Debug)]
pub struct Meter(Mutex<Recorded>);

#[derive(Debug)]
struct Recorded {
    histogram: Histogram<u64>,
    /// Exact, unlike that of the histogram.
    max_us: u64,
}

impl Default for Meter {
    fn default() -> Self {
        let histogram = Histogram::new_with_max(LONGEST_US, SIGNIFICANT_DIGITS).expect("the bounds are valid");
        Self(Mutex::new(Recorded { histogram, max_us: 0 }))
    }
}

impl Meter {
    pub(crate) fn record(&self, took: Duration) {
        let us = u64::try_from(took.as_micros()).unwrap_or(u64::MAX);
        let mut recorded = self.0.lock();
        recorded.histogram.saturating_record(us);
        recorded.max_us = recorded.max_us.max(us);
    }

    pub(crate) fn count(&self) -> u64 {
        self.0.lock().histogram.len()
    }

    pub(crate) fn max_us(&self) -> u64 {
        self.0.lock().max_us
    }

    /// The value that `per_mille` of all are at or below, rounded up to its bucket's end; 0 when empty.
    pub(crate) fn quantile_us(&self, per_mille: u64) -> u64 {
        let recorded = self.0.lock();
        recorded.histogram.value_at_quantile(per_mille as f64 / 1000.0).min(recorded.max_us)
    }
}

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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn quantiles_of_one_to_a_thousand_are_within_two_percent() {
        let meter = Meter::default();
        (1..=1000).for_each(|ms| meter.record(Duration::from_millis(ms)));
        assert_eq!(meter.count(), 1000);
        assert_eq!(meter.max_us(), 1_000_000);
        for (per_mille, us) in [(500, 500_000), (900, 900_000), (990, 990_000)] {
            let got = meter.quantile_us(per_mille);
            assert!(got >= us && got <= us + us / 50, "{per_mille}: {got}");
        }
    }

    #[test]
    fn an_empty_meter_returns_zero() {
        assert_eq!(Meter::default().quantile_us(990), 0);
    }
}
