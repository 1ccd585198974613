//! Tests the live checkers with bugs that only real processes, disks and sockets show. They are planted in the
//! nodes one at a time. Each has a scenario, and an invariant that it must break. If a bug is not found, a
//! checker does not work.

use std::collections::BTreeSet;
use std::path::Path;
use std::time::Instant;

use anyhow::{Context, ensure};
use lyncpin_cluster::mutant::Mutant;
use serde_json::json;

use super::options::Live;
use super::site::Site;
use crate::run_result::RunResult;

/// Number of attempts. Whether a bug has an effect depends on the moment of the fault.
const SEEDS: u64 = 4;

/// `bug: None`: the checkers must detect the fault itself.
struct Planted {
    bug: Option<Mutant>,
    scenario: &'static str,
    faults_s: u64,
    breaks: &'static str,
    /// Text of the expected breach. Another breach of the same invariant does not count.
    expected_text: &'static str,
}

const fn planted(bug: Mutant, scenario: &'static str, breaks: &'static str, expected_text: &'static str) -> Planted {
    Planted { bug: Some(bug), scenario, faults_s: 10, breaks, expected_text }
}

const ALL: &[Planted] = &[
    // The sessions began before the lie, so they return from older records.
    Planted { bug: None, scenario: "lying-disk", faults_s: 10, breaks: "I6", expected_text: "was used for two things" },
    planted(Mutant::NoFsync, "power-all", "I9", "did not come back"),
    planted(Mutant::DamageIgnored, "truncation", "I10", "did not notice"),
    planted(Mutant::HeadUnbounded, "slowloris", "I11", "bytes; at most"),
    planted(Mutant::HeadNeverTimesOut, "slowloris", "I11", "ms; at most"),
    planted(Mutant::AnyCertificate, "doors", "I12", "VoterTlsOfStrangers"),
    planted(Mutant::NodeIdIgnored, "doors", "I12", "VoterUnderAnotherId"),
    planted(Mutant::SystemResolverOnly, "name-servers", "I8", "first name server silent"),
    planted(Mutant::VerdictAlwaysWell, "long-outage", "I29", "could not telephone"),
    Planted { faults_s: 16, ..planted(Mutant::RecordsDieWithOwner, "kill", "I29", "promised to survive") },
    // The fault must last longer than the time within which it must become visible.
    Planted {
        bug: Some(Mutant::DiskErrorIgnored),
        scenario: "disk-error",
        faults_s: 14,
        breaks: "I15",
        expected_text: " showed",
    },
    // Enough changes for the count, and time until one counts as lost.
    Planted {
        bug: Some(Mutant::StatusEchoed),
        scenario: "presence",
        faults_s: 60,
        breaks: "I16",
        expected_text: "publications were sent for",
    },
    Planted {
        bug: Some(Mutant::StatusStale),
        scenario: "presence",
        faults_s: 60,
        breaks: "I16",
        expected_text: "a change of person",
    },
];

impl Planted {
    fn name(&self) -> String {
        self.bug.map_or_else(|| self.scenario.to_owned(), |bug| format!("{bug:?}"))
    }
}

/// Fails if a bug is not found, or if nodes without it break the same invariant in the same run.
pub(crate) fn prove(names: &[String], is_json: bool) -> anyhow::Result<()> {
    ensure!(Site::can_create_namespaces(), "needs root, /dev/net/tun, unshare and ip; see `chaos doctor`");
    let dir = std::env::temp_dir().join(format!("lyncpin-planted-{}", std::process::id()));
    let wanted: Vec<&Planted> = ALL.iter().filter(|one| names.is_empty() || names.contains(&one.name())).collect();
    ensure!(!wanted.is_empty(), "there is no such bug");
    let (mut rows, mut wrong, mut seeds) = (Vec::new(), Vec::new(), Vec::new());
    let mut report = |name: &str, one: &Planted, is_caught: bool, result: String, started_at: Instant| {
        if !is_json {
            println!(
                "{name:<20}{:<12}{:<5}{result} ({:.0} s)",
                one.scenario,
                one.breaks,
                started_at.elapsed().as_secs_f64()
            );
        }
        rows.push(json!({ "bug": name, "scenario": one.scenario, "invariant": one.breaks, "is_broken": is_caught, "says": result }));
    };
    for one in &wanted {
        let (started_at, name) = (Instant::now(), one.name());
        let (mut seed, mut broken) = (0, None);
        while seed < SEEDS && broken.is_none() {
            seed += 1;
            broken = run(&dir, one, one.bug, seed).with_context(|| name.clone())?;
        }
        seeds.push(seed);
        report(
            &name,
            one,
            broken.is_some(),
            broken.clone().map_or("SURVIVED".to_owned(), |breach| format!("caught: {breach}")),
            started_at,
        );
        if broken.is_none() {
            wrong.push(format!("{name} survived"));
        }
    }
    let mut tried = BTreeSet::new();
    let again = wanted.iter().zip(seeds).filter(|(one, _)| one.bug.is_some());
    for (one, seed) in again.filter(|(one, seed)| tried.insert((one.scenario, one.expected_text, *seed))) {
        let started_at = Instant::now();
        let broken = run(&dir, one, None, seed).with_context(|| one.scenario)?;
        report(
            "no bug",
            one,
            broken.is_some(),
            broken.clone().map_or("holds".to_owned(), |breach| format!("BROKEN: {breach}")),
            started_at,
        );
        if broken.is_some() {
            wrong.push(format!("{} breaks {} without a bug", one.scenario, one.breaks));
        }
    }
    if is_json {
        println!("{:#}", json!({ "runs": rows }));
    }
    ensure!(wrong.is_empty(), "{}; the runs are in {}", wrong.join("; "), dir.display());
    // Err: the folder stays until the system cleans up its temporary files.
    let _ = std::fs::remove_dir_all(&dir);
    Ok(())
}

/// Makes one run. Returns how the invariant was broken, if it was.
fn run(dir: &Path, one: &Planted, bug: Option<Mutant>, seed: u64) -> anyhow::Result<Option<String>> {
    let mut arguments = vec![
        format!("--dir={}", dir.join(bug.map_or("none".to_owned(), |bug| format!("{bug:?}"))).display()),
        format!("--faults-s={}", one.faults_s),
        "--calm-s=1".to_owned(),
        "--users=30".to_owned(),
        "--quiet".to_owned(),
        "--aside".to_owned(),
    ];
    arguments.extend(bug.map(|bug| format!("--bug={bug:?}")));
    let (code, folder) = Live::of(arguments)?.make(one.scenario, seed);
    ensure!(code != 2, "the run of {} could not be made", one.scenario);
    let result = RunResult::open(&folder).with_context(|| folder.display().to_string())?;
    let finding = result.findings.into_iter().find(|finding| finding.id == one.breaks);
    let finding = finding.context("no such invariant")?;
    ensure!(finding.observed > 0, "{} was not checked in {}", one.breaks, folder.display());
    Ok(finding
        .breaches
        .into_iter()
        .map(|breach| breach.description)
        .find(|description| description.contains(one.expected_text)))
}
