//! Tests the checkers: plants bugs one at a time. Each must break one of its invariants within its number of seeds.
//! If a bug is not found, a checker does not work.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::time::Instant;

use anyhow::ensure;
use clap::Args;
use lyncpin_cluster::mutant::Mutant;
use parking_lot::Mutex;
use serde::Serialize;
use serde_json::json;

use crate::sim::batch::Batch;
use crate::sim::{Profile, Violation};

#[derive(Debug, Args)]
pub struct MutantsArgs {
    /// Only these bugs, by name
    names: Vec<String>,
    #[arg(long, default_value_t = 2)]
    threads: usize,
    /// Use live runs, as root: for bugs that only real processes, disks and sockets show
    #[arg(long)]
    live: bool,
    /// Print one JSON object instead of text
    #[arg(long)]
    json: bool,
}

/// A bug, the invariants of which it must break one, and the maximum number of seeds.
struct Planted {
    mutant: Mutant,
    profile: Profile,
    breaks: &'static [&'static str],
    seeds: u64,
    /// A seed that found the bug before, tried first. Changes of plans or of the product may change its run. If it no
    /// longer finds the bug, the search continues within the same limit.
    known: u64,
}

const fn planted(mutant: Mutant, breaks: &'static [&'static str], seeds: u64, known: u64) -> Planted {
    Planted { mutant, profile: Profile::Mixed, breaks, seeds, known }
}

const fn late(mutant: Mutant, breaks: &'static [&'static str], seeds: u64, known: u64) -> Planted {
    Planted { profile: Profile::Fence, ..planted(mutant, breaks, seeds, known) }
}

const fn stored(mutant: Mutant, breaks: &'static [&'static str], seeds: u64, known: u64) -> Planted {
    Planted { profile: Profile::Stores, ..planted(mutant, breaks, seeds, known) }
}

const fn alone(mutant: Mutant, breaks: &'static [&'static str], seeds: u64, known: u64) -> Planted {
    Planted { profile: Profile::Alone, ..planted(mutant, breaks, seeds, known) }
}

const ALL: &[Planted] = &[
    late(Mutant::NoFence, &["I5", "I14"], 300, 1),
    Planted { profile: Profile::Lease, ..planted(Mutant::FenceWithoutLease, &["I5"], 100, 13) },
    late(Mutant::FencedLivesOn, &["I13", "I4", "I5"], 100, 1),
    planted(Mutant::OwnJoinEndsLife, &["I13"], 5, 1),
    planted(Mutant::JoinLeavesFormer, &["I13", "I4"], 100, 1),
    planted(Mutant::RecordsDieWithOwner, &["I1", "I9", "I14"], 100, 1),
    planted(Mutant::VersionReused, &["I14"], 5, 1),
    planted(Mutant::SnapshotLosesLast, &["I9", "I13", "I14", "I1"], 300, 56),
    planted(Mutant::StaleRead, &["I14"], 100, 2),
    planted(Mutant::StuckElection, &["I13"], 100, 5),
    planted(Mutant::WitnessKeepsLeading, &["I13"], 100, 21),
    planted(Mutant::NoFsync, &["I9", "I13", "I14", "I1", "panic"], 100, 1),
    planted(Mutant::AnswerBeforeCommit, &["I2", "I5", "I6", "I7", "I4", "I1"], 300, 3),
    planted(Mutant::BlindRepeat, &["I2"], 300, 2),
    Planted { profile: Profile::Pages, ..planted(Mutant::CommandIdForgotten, &["I2"], 100, 2) },
    planted(Mutant::CSeqInMemory, &["I6", "I4", "I3"], 100, 1),
    planted(Mutant::DropEventAtTakeover, &["I4", "I3"], 300, 2),
    planted(Mutant::EventTwice, &["I3"], 300, 2),
    planted(Mutant::EventOutOfOrder, &["I3", "I4"], 100, 2),
    planted(Mutant::NoReconcile, &["I4", "I3"], 100, 1),
    planted(Mutant::SnapshotRenamesParty, &["I30"], 100, 8),
    planted(Mutant::IntentIgnored, &["I2"], 300, 1),
    planted(Mutant::MonitorNotRemade, &["I4"], 100, 1),
    planted(Mutant::StaleVersionAccepted, &["I14"], 100, 1),
    planted(Mutant::RepliesSwapped, &["I14"], 100, 2),
    planted(Mutant::LostIsDefinite, &["I14"], 400, 3),
    planted(Mutant::AskedNotRecorded, &["I7"], 100, 1),
    planted(Mutant::PerNodeTransactionCache, &["I7"], 100, 2),
    Planted { profile: Profile::Churn, ..planted(Mutant::EndForgotten, &["I7"], 200, 25) },
    Planted { profile: Profile::Links, ..planted(Mutant::LinkLossIgnored, &["I21"], 50, 2) },
    Planted { profile: Profile::Links, ..planted(Mutant::HoldDownIgnored, &["I21"], 100, 14) },
    Planted { profile: Profile::Servers, ..planted(Mutant::LinkLossIgnored, &["I33"], 16, 1) },
    Planted { profile: Profile::Servers, ..planted(Mutant::HoldDownIgnored, &["I21"], 32, 12) },
    alone(Mutant::NeverAlone, &["I22"], 40, 15),
    alone(Mutant::HeartbeatsSuffice, &["I22"], 40, 6),
    alone(Mutant::AlonePassesHealthCheck, &["I23"], 100, 1),
    alone(Mutant::AloneContinuesDialogs, &["I24"], 40, 4),
    alone(Mutant::AloneEditsRecords, &["I25"], 5, 1),
    alone(Mutant::SupersededKept, &["I26"], 100, 4),
    alone(Mutant::LocalSessionsDropped, &["I26"], 40, 4),
    alone(Mutant::MergesOldCopy, &["I2"], 500, 15),
    planted(Mutant::OwnClockKept, &["I1"], 40, 22),
    alone(Mutant::LocalTimesKept, &["I26", "I1"], 300, 11),
    alone(Mutant::IdleClientsForgotten, &["I22"], 60, 15),
    alone(Mutant::RecallsWhileCutOff, &["I1"], 60, 10),
    Planted { profile: Profile::Reverts, ..planted(Mutant::RevertIgnored, &["I13"], 20, 3) },
    Planted { profile: Profile::Reverts, ..planted(Mutant::CommittedCut, &["I9", "panic"], 20, 3) },
    Planted { profile: Profile::Reverts, ..planted(Mutant::ReplacedLivesOn, &["I5"], 20, 4) },
    stored(Mutant::TruncateForgotten, &["I9", "I13"], 100, 1),
    stored(Mutant::VoteAfterEmptyStore, &["I9", "I13", "I14", "I1", "panic"], 300, 5),
];

/// Fails if a bug is not found, or if the same seeds fail without a planted bug.
pub(crate) fn mutants(args: &MutantsArgs) -> anyhow::Result<()> {
    if args.live {
        return crate::live::planted::prove(&args.names, args.json);
    }
    let is_named = |planted: &&Planted| args.names.contains(&format!("{:?}", planted.mutant));
    let wanted: Vec<&Planted> =
        if args.names.is_empty() { ALL.iter().collect() } else { ALL.iter().filter(is_named).collect() };
    ensure!(!wanted.is_empty(), "there is no such bug");
    let next = Mutex::new(wanted.iter());
    let reply = Mutex::new(Tally::default());
    std::thread::scope(|scope| {
        for _ in 0..args.threads.max(1) {
            scope.spawn(|| {
                let take = || next.lock().next();
                while let Some(planted) = take() {
                    let proof = planted.prove();
                    if !args.json {
                        println!("{proof}");
                    }
                    reply.lock().add(planted, proof);
                }
            });
        }
    });
    let Tally { found, survived, ran } = reply.into_inner();
    let mut unclean = Vec::new();
    for (profile, seeds) in ran {
        let batch = Batch { shows_progress: !args.json, ..Batch::new(profile, seeds, args.threads) };
        unclean.extend(batch.run().into_iter().filter(|outcome| !outcome.violations.is_empty()));
    }
    if args.json {
        let text = json!({ "caught": found, "survived": survived, "unclean_without_a_bug": unclean });
        println!("{text:#}");
    } else {
        println!("{} caught, {} survived, {} seeds unclean without a bug", found.len(), survived.len(), unclean.len());
    }
    ensure!(survived.is_empty(), "survived: {}", survived.join(", "));
    let seeds: Vec<u64> = unclean.iter().map(|outcome| outcome.seed).collect();
    ensure!(seeds.is_empty(), "without a bug planted, seeds {seeds:?} broke a promise as well");
    Ok(())
}

impl Planted {
    /// Runs seeds until one finds the bug.
    fn prove(&self) -> Proof {
        let started_at = Instant::now();
        let others = (1..=self.seeds).filter(|seed| *seed != self.known);
        let seeds = std::iter::once(self.known).chain(others).take(self.seeds as usize);
        let mutant = Some(self.mutant);
        let stops_on = self.breaks.to_vec();
        let batch = Batch { stops_on, shows_progress: false, mutant, ..Batch::new(self.profile, seeds, 1) };
        let outcomes = batch.run();
        let broken = outcomes.last().and_then(|last| {
            let is_named = |violation: &&Violation| self.breaks.contains(&violation.invariant.as_str());
            last.violations.iter().find(is_named).cloned()
        });
        Proof {
            mutant: format!("{:?}", self.mutant),
            broken,
            profile: self.profile,
            seeds: outcomes.into_iter().map(|outcome| outcome.seed).collect(),
            seeds_max: self.seeds,
            seconds: started_at.elapsed().as_secs_f64(),
        }
    }
}

/// The result for one bug.
#[derive(Serialize)]
struct Proof {
    mutant: String,
    /// `None`: it was not found.
    broken: Option<Violation>,
    profile: Profile,
    /// The seeds that were run. The last one found the bug.
    seeds: Vec<u64>,
    seeds_max: u64,
    seconds: f64,
}

impl fmt::Display for Proof {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { mutant, broken, profile, seeds, seeds_max, seconds } = self;
        let ran = seeds.len();
        let profile = profile.name();
        let Some(Violation { invariant, description }) = broken else {
            return write!(f, "{mutant}: SURVIVED {ran} seeds of {profile} ({seconds:.1} s)");
        };
        let seed = seeds.last().copied().unwrap_or_default();
        let description = description.chars().take(160).collect::<String>();
        write!(
            f,
            "{mutant}: {invariant} broken in {profile} seed {seed}, {ran} of at most {seeds_max} ({seconds:.1} s): {description}"
        )
    }
}

/// The planted bugs that were found, those that survived, and the seeds that ran.
#[derive(Default)]
struct Tally {
    found: Vec<Proof>,
    survived: Vec<String>,
    /// Every seed that was run with a bug. It is run again without one.
    ran: BTreeMap<Profile, BTreeSet<u64>>,
}

impl Tally {
    fn add(&mut self, planted: &Planted, proof: Proof) {
        if proof.broken.is_none() {
            return self.survived.push(proof.mutant);
        }
        self.ran.entry(planted.profile).or_default().extend(&proof.seeds);
        self.found.push(proof);
    }
}
