//! Measures the performance of a pair from outside: services per second, latencies, the cost of a takeover, memory.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::path::PathBuf;
use std::process::ExitCode;

use anyhow::Context;
use clap::Args;
use serde::Serialize;

use super::options::Live;
use crate::check::{Recovery, recoveries};
use crate::history::{Done, EntryKind, History, Phase};

/// Measure a pair under load, then with one node killed. Prints a table, or JSON with `--json`.
#[derive(Args, Clone, Debug)]
pub struct Load {
    #[arg(long, default_value_t = 200, value_parser = clap::value_parser!(u32).range(10..=2_000))]
    pub users: u32,
    /// Duration of the load before the kill.
    #[arg(long, default_value_t = 20, value_name = "SECONDS", value_parser = clap::value_parser!(u64).range(1..=86_400))]
    pub duration_s: u64,
    /// Equal seeds give equal plans [default: 1].
    #[arg(long)]
    pub seed: Option<u64>,
    /// Print one JSON object instead of a table.
    #[arg(long)]
    pub json: bool,
    /// Folder for the history, the report and the logs.
    #[arg(long, value_name = "FOLDER", default_value = "chaos-runs")]
    pub dir: PathBuf,
    /// The product's program [default: beside this one].
    #[arg(long, value_name = "FILE")]
    pub program: Option<PathBuf>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct LoadReport {
    pub users: usize,
    pub calm_s: u64,
    pub services_per_s: u64,
    /// By service, measured before the kill.
    pub latencies: BTreeMap<String, Latency>,
    pub takeover: Option<Recovery>,
    /// Maximum of each gateway's process.
    pub rss_bytes_max: BTreeMap<u32, u64>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Latency {
    pub count: usize,
    pub p50_us: u64,
    pub p90_us: u64,
    pub p99_us: u64,
    pub max_us: u64,
}

impl Load {
    /// The exit status is that of `chaos live`.
    pub(crate) fn run(&self) -> anyhow::Result<ExitCode> {
        let (code, folder) = self.as_live()?.make("kill", self.seed.unwrap_or(1));
        let history = History::open(&folder.join("history.jsonl")).context("the run has left no history")?;
        let report = LoadReport::from(&history);
        if self.json {
            println!("{}", serde_json::to_string_pretty(&report)?);
        } else {
            print!("{report}");
        }
        Ok(ExitCode::from(code))
    }

    fn as_live(&self) -> Result<Live, clap::Error> {
        Ok(Live {
            users: self.users,
            calm_s: self.duration_s,
            dir: self.dir.clone(),
            program: self.program.clone(),
            // Standard output is reserved for the table.
            aside: true,
            ..Live::of([])?
        })
    }
}

impl From<&History> for LoadReport {
    fn from(history: &History) -> Self {
        let from_us = history.phase_at(Phase::Calm).unwrap_or(0);
        let to_us = history.phase_at(Phase::Faults).unwrap_or(from_us);
        let mut took: BTreeMap<String, Vec<u64>> = BTreeMap::new();
        let mut count = 0;
        for (at_us, operation) in history.operations() {
            if (from_us..to_us).contains(&at_us) && matches!(operation.result, Done::Ok | Done::Failed(0, _)) {
                took.entry(operation.op.clone()).or_default().push(at_us.saturating_sub(operation.start_us));
                count += 1;
            }
        }
        let latencies = took.into_iter().map(|(op, mut took)| {
            took.sort_unstable();
            let at = |per_cent: usize| took[(took.len() * per_cent).div_ceil(100).clamp(1, took.len()) - 1];
            let latency =
                Latency { count: took.len(), p50_us: at(50), p90_us: at(90), p99_us: at(99), max_us: at(100) };
            (op, latency)
        });
        let latencies = latencies.collect();
        let mut users = BTreeSet::new();
        let mut rss_bytes_max: BTreeMap<u32, u64> = BTreeMap::new();
        for entry in &history.entries {
            match &entry.kind {
                EntryKind::SignedIn { user, .. } => drop(users.insert(user)),
                EntryKind::Sample { node, rss_bytes, .. } => {
                    let max = rss_bytes_max.entry(*node).or_default();
                    *max = (*max).max(*rss_bytes);
                }
                _ => {}
            }
        }
        Self {
            users: users.len(),
            calm_s: (to_us - from_us) / 1_000_000,
            services_per_s: count * 1_000_000 / (to_us - from_us).max(1),
            latencies,
            takeover: recoveries(history).into_iter().next(),
            rss_bytes_max,
        }
    }
}

impl fmt::Display for LoadReport {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "{} users, {} s: {} services/s", self.users, self.calm_s, self.services_per_s)?;
        writeln!(f, "{:<22}{:>8}{:>12}{:>12}{:>12}{:>12}", "", "count", "p50", "p90", "p99", "max")?;
        for (op, latency) in &self.latencies {
            let [p50, p90, p99, max] = [latency.p50_us, latency.p90_us, latency.p99_us, latency.max_us]
                .map(|us| format!("{:.1} ms", us as f64 / 1000.0));
            writeln!(f, "{op:<22}{:>8}{p50:>12}{p90:>12}{p99:>12}{max:>12}", latency.count)?;
        }
        if let Some(takeover) = &self.takeover {
            writeln!(
                f,
                "takeover after kill -9: longest pause of {} users p50 {} ms, p99 {} ms, max {} ms",
                takeover.users, takeover.p50_ms, takeover.p99_ms, takeover.max_ms
            )?;
        }
        for (node, bytes) in &self.rss_bytes_max {
            writeln!(f, "memory of node {node}: {:.1} MiB at most", *bytes as f64 / 1_048_576.0)?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use clap::Parser;

    use super::*;
    use crate::check::golden::Golden;
    use crate::cli::{Cli, Command};

    #[test]
    fn the_released_flags_reach_the_run() {
        let line = "chaos load --users 30 --duration-s 5 --seed 7 --json --dir runs --program old/lyncpin";
        let Command::Load(load) = Cli::parse_from(line.split(' ')).command else { panic!("another command") };
        let live = load.as_live().unwrap();
        assert_eq!((load.seed, load.json, live.users, live.calm_s, live.aside), (Some(7), true, 30, 5, true));
        assert_eq!((live.dir, live.program), ("runs".into(), Some("old/lyncpin".into())));
    }

    #[test]
    fn only_answers_before_the_faults_count() {
        let golden = Golden::default().signed_in("10001", "a", "t").asked_ok("10001").phase(Phase::Calm);
        let golden = golden.asked_slowly("10001", 100).asked_ok("10001").refused("10001", 503).wait_ms(890);
        let golden = golden.phase(Phase::Faults).asked_slowly("10001", 900).sample(1, 1 << 20, 9);
        let report = LoadReport::from(&golden.history());
        let latency = &report.latencies["GetDoNotDisturb"];
        assert_eq!((report.users, latency.count, latency.max_us / 1000), (1, 2, 101));
        assert_eq!((report.services_per_s, report.rss_bytes_max[&1]), (2, 1 << 20));
    }
}
