//! The command line of `chaos`.

use std::path::{Path, PathBuf};
use std::process::ExitCode;

use clap::{Parser, Subcommand};

use crate::fill::FillPart;
use crate::goals::Goals;
use crate::history::{History, OpenError};
use crate::live::{self, BalancerPart, Doctor, Live, Load, ObserverPart, Phones};
use crate::report;
use crate::run_result::judge;
#[cfg(feature = "sim")]
use crate::sim;
use crate::soak::Soak;
use crate::tally::Tally;

/// Breaks a pair of Lyncpin nodes on purpose and reports the effect on its users.
#[derive(Debug, Parser)]
#[command(name = "chaos", version, arg_required_else_help = true, after_help = EXAMPLES)]
pub struct Cli {
    #[command(subcommand)]
    pub command: Command,
}

const EXAMPLES: &str = "\
Examples:
  chaos doctor                           which faults this machine can do
  chaos live --scenario kill             kill the owner while 60 users call
  chaos live --profile ci                six scenarios, as for every change
  chaos live --list                      every scenario
  chaos night --for 2h                   every scenario again and again, and simulated seeds
  chaos replay 7                         the run of seed 7 again, with the same options
  chaos report chaos-runs/kill-7         the page about a run, made again from its history
  chaos load --users 200 --json          services a second, latencies, takeover, memory
  chaos goals                            the goals for speed, beside the last release
  chaos phones                           1,000 phones on a real Asterisk: a burst of calls, and what a call costs";

#[derive(Debug, Subcommand)]
pub enum Command {
    Doctor(Doctor),
    /// Simulate many seeds: consensus, records and sessions on simulated time, network and disks.
    #[cfg(feature = "sim")]
    Sim(sim::cli::SimArgs),
    /// Print the log of one simulated seed.
    #[cfg(feature = "sim")]
    #[command(name = "story")]
    RunLog(sim::cli::ReplayArgs),
    /// Find the fewest faults with which a simulated seed still breaks the same invariant.
    #[cfg(feature = "sim")]
    Shrink(sim::cli::ReplayArgs),
    /// Plant bugs in the product, one at a time, and check that each is found.
    #[cfg(feature = "mutants")]
    Mutants(crate::mutants::MutantsArgs),
    Live(Box<Live>),
    Load(Load),
    Phones(Phones),
    Goals(Goals),
    #[command(name = "night")]
    Soak(Soak),
    /// Add up the results of all runs below these folders.
    Tally {
        #[arg(required = true, value_name = "FOLDER")]
        folders: Vec<PathBuf>,
        /// Print one JSON object instead of a table.
        #[arg(long)]
        json: bool,
    },
    /// Repeat an earlier run: the same faults at the same times.
    Replay {
        seed: u64,
        /// The scenario, if several have a run with this seed.
        #[arg(long)]
        scenario: Option<String>,
        #[arg(long, value_name = "FOLDER", default_value = "chaos-runs")]
        dir: PathBuf,
        #[arg(long, value_name = "FILE")]
        program: Option<PathBuf>,
    },
    /// Create the report of a run again from its history: `report.html` and `verdict.json`.
    Report {
        /// The run's folder.
        folder: PathBuf,
    },
    /// Check a history again. Exit status: 0 green, 1 red, 3 invalid.
    Check {
        /// The history of a run (`history.jsonl`).
        history: PathBuf,
    },
    /// The built-in balancer, as a separate process.
    #[command(hide = true)]
    PartBalancer(BalancerPart),
    /// Reads the admin API of one node.
    #[command(hide = true)]
    PartObserver(ObserverPart),
    /// Fills the stores of a stopped pair.
    #[command(hide = true)]
    PartFill(FillPart),
    /// The product, with a planted bug.
    #[cfg(feature = "mutants")]
    #[command(hide = true)]
    PartProduct {
        #[arg(trailing_var_arg = true, allow_hyphen_values = true)]
        words: Vec<std::ffi::OsString>,
    },
}

pub fn run(cli: Cli) -> ExitCode {
    match cli.command {
        Command::Doctor(doctor) => doctor.run(),
        #[cfg(feature = "sim")]
        Command::Sim(args) => or_one(sim::cli::sim(&args)),
        #[cfg(feature = "sim")]
        Command::RunLog(args) => or_one(sim::cli::replay(&args)),
        #[cfg(feature = "sim")]
        Command::Shrink(args) => or_one(sim::cli::shrink(&args)),
        #[cfg(feature = "mutants")]
        Command::Mutants(args) => or_one(crate::mutants::mutants(&args)),
        Command::Live(live) => live::run(&live),
        Command::Load(load) => or_two("load", load.run()),
        Command::Phones(phones) => phones.run(),
        Command::Goals(goals) => or_two("goals", goals.run()),
        Command::Soak(soak) => or_two("night", soak.run()),
        Command::Tally { folders, json } => {
            or_two("tally", Tally::of(&folders).and_then(|tally| tally.print(json)).map(ExitCode::from))
        }
        Command::PartBalancer(part) => or_two("balancer", part.run().map(|()| ExitCode::SUCCESS)),
        Command::PartFill(part) => or_two("fill", part.run().map(|()| ExitCode::SUCCESS)),
        Command::PartObserver(part) => or_two("observer", part.run().map(|()| ExitCode::SUCCESS)),
        #[cfg(feature = "mutants")]
        Command::PartProduct { words } => {
            or_two("product", lyncpin::cli::run(["lyncpin".into()].into_iter().chain(words)))
        }
        Command::Replay { seed, scenario, dir, program } => replay(seed, scenario.as_deref(), &dir, program),
        Command::Report { folder } => or_two(&folder.display().to_string(), write_report(&folder)),
        Command::Check { history } => or_two(&history.display().to_string(), print_result(&history)),
    }
}

fn or_two(description: &str, result: Result<ExitCode, impl std::fmt::Display>) -> ExitCode {
    result.unwrap_or_else(|error| {
        eprintln!("chaos: {description}: {error}");
        ExitCode::from(2)
    })
}

fn print_result(history: &Path) -> Result<ExitCode, OpenError> {
    let result = judge(&History::open(history)?);
    println!("{result}");
    Ok(ExitCode::from(result.exit_code()))
}

fn write_report(folder: &Path) -> Result<ExitCode, OpenError> {
    let history = History::open(&folder.join("history.jsonl"))?;
    let result = judge(&history);
    let page = folder.join("report.html");
    std::fs::write(&page, report::html(&history, &result))?;
    std::fs::write(folder.join("verdict.json"), serde_json::to_string_pretty(&result).map_err(std::io::Error::from)?)?;
    println!("{}", page.display());
    Ok(ExitCode::from(result.exit_code()))
}

/// The folders of the runs with this seed, sorted by name.
fn runs_of(seed: u64, scenario: Option<&str>, dir: &Path) -> Vec<PathBuf> {
    let Ok(entries) = std::fs::read_dir(dir) else { return Vec::new() };
    let suffix = format!("-{seed}");
    let mut found = Vec::new();
    for entry in entries.flatten() {
        let name = entry.file_name().to_string_lossy().into_owned();
        if let Some(of_run) = name.strip_suffix(&suffix)
            && scenario.is_none_or(|wanted| wanted == of_run)
        {
            found.push(entry.path());
        }
    }
    found.sort();
    found
}

/// Finds the run's own command in its history and runs it again.
fn replay(seed: u64, scenario: Option<&str>, dir: &Path, program: Option<PathBuf>) -> ExitCode {
    let found = runs_of(seed, scenario, dir);
    let folder = match found.as_slice() {
        [one] => one,
        [] => return or_two(&dir.display().to_string(), Err(format!("no run of seed {seed}"))),
        many => {
            let names: Vec<String> = many.iter().map(|folder| folder.display().to_string()).collect();
            return or_two("several runs have that seed; choose with --scenario", Err(names.join(", ")));
        }
    };
    let history = match History::open(&folder.join("history.jsonl")) {
        Ok(history) => history,
        Err(error) => return or_two(&folder.display().to_string(), Err(error)),
    };
    println!("{}", history.run.replay);
    match Cli::try_parse_from(history.run.replay.split_whitespace()) {
        Ok(Cli { command: Command::Live(mut live) }) => {
            live.dir = dir.to_owned();
            live.program = program;
            live::run(&live)
        }
        Ok(_) => or_two("replay", Err("the run's command is not one of ours")),
        Err(error) => or_two("replay", Err(error)),
    }
}

#[cfg(feature = "sim")]
fn or_one(outcome: anyhow::Result<()>) -> ExitCode {
    match outcome {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("chaos: {error:#}");
            ExitCode::FAILURE
        }
    }
}

#[cfg(test)]
mod tests {
    use clap::CommandFactory;

    use super::*;

    #[test]
    fn the_commands_are_well_formed_and_a_replay_line_can_be_read() {
        Cli::command().debug_assert();
        let line = "chaos live --scenario kill --seed 7 --faults-s 10 --calm-s 3 --users 60 --slack 8";
        let parsed = Cli::try_parse_from(line.split_whitespace()).expect("as the runs print it");
        assert!(matches!(parsed.command, Command::Live(live) if live.seed == Some(7) && live.scenario == "kill"));
    }
}
