//! The end of a run: a table for people, JSON for scripts.

use std::collections::BTreeMap;
use std::fmt;

use lyncpin_node::client::{FrontEnd, RccUser, Violation};
use serde::Serialize;

use super::meter::Meter;
use super::tally::{Tally, read};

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
