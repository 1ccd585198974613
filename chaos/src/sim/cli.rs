//! The commands of the simulation.

use std::fs::File;
use std::io::BufWriter;
use std::path::PathBuf;
use std::time::Instant;

use anyhow::ensure;
use clap::{Args, ValueEnum};
use serde_json::json;

use super::batch::{Batch, run_plan};
use super::plan::{Plan, Profile};
use super::run::Outcome;
use super::work_done::Did;

#[derive(Debug, Args)]
pub struct SimArgs {
    /// Number of seeds
    #[arg(long, default_value_t = 200)]
    seeds: u64,
    /// The first seed
    #[arg(long, default_value_t = 1)]
    from: u64,
    #[arg(long, value_enum, default_value_t)]
    profile: Profile,
    #[arg(long, default_value_t = 2)]
    threads: usize,
    /// Run this many of the first seeds twice; both runs must be equal
    #[arg(long, default_value_t = 20)]
    twice: usize,
    /// Print one JSON object instead of text
    #[arg(long)]
    json: bool,
    /// Leave out the seeds that once found a bug
    #[arg(long)]
    no_corpus: bool,
}

#[derive(Debug, Args)]
pub struct ReplayArgs {
    seed: u64,
    #[arg(long, value_enum, default_value_t)]
    profile: Profile,
    /// Apply only these of the plan's faults, by index from 0
    #[arg(long, value_delimiter = ',')]
    faults: Option<Vec<usize>>,
    /// Also write the run's history to this file, for `chaos check`
    #[arg(long, value_name = "FILE")]
    save: Option<PathBuf>,
}

impl ReplayArgs {
    fn plan(&self) -> Plan {
        let mut plan = Plan::of(self.seed, self.profile);
        if let Some(wanted) = &self.faults {
            let mut at = 0..;
            plan.faults.retain(|_| at.next().is_some_and(|at| wanted.contains(&at)));
        }
        plan
    }
}

/// Fails if an invariant was violated, or if two runs of one seed differed.
pub(crate) fn sim(args: &SimArgs) -> anyhow::Result<()> {
    let seeds: Vec<u64> = (args.from..args.from + args.seeds).collect();
    let batch = |profile: Profile, seeds: &[u64]| Batch {
        shows_progress: !args.json,
        ..Batch::new(profile, seeds.iter().copied(), args.threads)
    };
    let mut known = Vec::new();
    for profile in Profile::ALL.into_iter().filter(|_| !args.no_corpus) {
        let seeds: Vec<u64> = corpus()?.into_iter().filter(|(_, own)| *own == profile).map(|(seed, _)| seed).collect();
        known.extend(batch(profile, &seeds).run().into_iter().filter(|one| !one.violations.is_empty()));
    }
    let known: Vec<u64> = known.into_iter().map(|one| one.seed).collect();
    ensure!(known.is_empty(), "seeds {known:?} of the corpus break a promise again: chaos story SEED");
    let started_at = Instant::now();
    let outcomes = batch(args.profile, &seeds).run();
    let took = started_at.elapsed().as_secs_f64();
    let again = batch(args.profile, &seeds[..args.twice.min(seeds.len())]).run();
    let differ: Vec<u64> =
        outcomes.iter().zip(&again).filter(|(one, two)| one.print != two.print).map(|(one, _)| one.seed).collect();
    let bad: Vec<&Outcome> = outcomes.iter().filter(|outcome| !outcome.violations.is_empty()).collect();
    let mut did = Did::default();
    outcomes.iter().for_each(|outcome| did += outcome.did);
    let mut converged: Vec<u64> = outcomes.iter().filter_map(|one| one.converged_ms).collect();
    converged.sort_unstable();
    let p99 = converged.get(converged.len() * 99 / 100).copied().unwrap_or_default();
    if args.json {
        let text = json!({
            "profile": args.profile, "seeds": outcomes.len(), "seconds": took, "did": did, "converged_p99_ms": p99,
            "not_the_same_twice": differ, "violating": bad,
        });
        println!("{text:#}");
    } else {
        for outcome in &bad {
            for violation in outcome.violations.iter().take(3) {
                println!("seed {}: {} {}", outcome.seed, violation.invariant, violation.description);
            }
            println!("    chaos story {} --profile {}", outcome.seed, args.profile.name());
        }
        let Did { records, written, answered, unknown, calls, takeovers, trunk_uses, page_commands } = did;
        let steps: u64 = outcomes.iter().map(|outcome| outcome.checked_steps).sum();
        println!(
            "{} seeds in {took:.1} s ({:.0} a minute), {records} operations on records, {written} writes acknowledged, \
             {answered} requests of users answered, {unknown} unknown, {calls} calls, {takeovers} sessions taken over, {trunk_uses} uses of trunk calls, \
             {page_commands} commands of pages, {steps} steps of sessions and links checked, converged after {p99} ms (p99), {} run twice",
            outcomes.len(),
            outcomes.len() as f64 / took * 60.0,
            again.len()
        );
    }
    ensure!(differ.is_empty(), "seeds {differ:?} were not the same run twice");
    ensure!(bad.is_empty(), "{} of {} seeds broke a promise", bad.len(), outcomes.len());
    let too_little = did.too_little(args.profile, outcomes.len());
    ensure!(too_little.is_empty(), "the runs prove nothing: {}", too_little.join(", "));
    Ok(())
}

/// Prints the plan of a seed, and the log of its run.
pub(crate) fn replay(args: &ReplayArgs) -> anyhow::Result<()> {
    let plan = args.plan();
    println!("{plan:#?}");
    let outcome = run_plan(&plan, true);
    for line in &outcome.run_log {
        println!("{line}");
    }
    if let (Some(path), Some(history)) = (&args.save, &outcome.history) {
        history.save(&mut BufWriter::new(File::create(path)?))?;
    }
    ensure!(outcome.violations.is_empty(), "{} violations", outcome.violations.len());
    Ok(())
}

/// The seeds that once found a bug.
fn corpus() -> anyhow::Result<Vec<(u64, Profile)>> {
    let lines = include_str!("../../corpus.txt").lines().filter(|line| !line.is_empty() && !line.starts_with('#'));
    lines
        .map(|line| {
            let mut words = line.split_whitespace();
            let seed = words.next().unwrap_or_default().parse()?;
            let profile = Profile::from_str(words.next().unwrap_or_default(), false).map_err(anyhow::Error::msg)?;
            Ok((seed, profile))
        })
        .collect()
}

/// Prints the smallest run that breaks the same invariant.
pub(crate) fn shrink(args: &ReplayArgs) -> anyhow::Result<()> {
    let plan = args.plan();
    let Some(small) = super::shrink::shrink(&plan) else {
        println!("seed {} breaks nothing", args.seed);
        return Ok(());
    };
    println!("{:#?}", small.plan);
    for line in run_plan(&small.plan, true).run_log {
        println!("{line}");
    }
    let (faults, left) = (plan.faults.len(), small.plan.faults.len());
    println!(
        "{} of {faults} faults left after {} runs: {} {}",
        left, small.runs, small.violation.invariant, small.violation.description
    );
    Ok(())
}
