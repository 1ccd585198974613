//! The options of `chaos live`.

use std::path::PathBuf;

use clap::{Args, ValueEnum};

use super::LiveError;
use super::balancer::Make;
use super::plan::{Profile, Scenario};
use super::process::{Product, Products};
use super::site::Site;

/// Break a pair on this machine while users make calls, and report the effect on them.
///
/// Exit status: 0 green, 1 red, 2 the run could not be made, 3 it did too little to prove anything.
#[derive(Args, Clone, Debug)]
pub struct Live {
    /// The faults to apply; `--list` shows all scenarios.
    #[arg(long, default_value = "kill")]
    pub scenario: String,
    /// Run several scenarios, one after the other, instead.
    #[arg(long, value_enum)]
    pub profile: Option<Profile>,
    /// List the scenarios.
    #[arg(long)]
    pub list: bool,
    /// Equal seeds give equal plans [default: from the clock].
    #[arg(long)]
    pub seed: Option<u64>,
    /// Duration of the faults.
    #[arg(long, default_value_t = 10, value_name = "SECONDS", value_parser = clap::value_parser!(u64).range(4..=86_400))]
    pub faults_s: u64,
    #[arg(long, default_value_t = 60, value_parser = clap::value_parser!(u32).range(10..=2_000))]
    pub users: u32,
    /// Factor for the users' pauses. With longer pauses more runs fit on a machine at the same time.
    #[arg(long, default_value_t = 1, value_name = "TIMES", value_parser = clap::value_parser!(u32).range(1..=100))]
    pub ease: u32,
    /// Duration of the load before the first fault.
    #[arg(long, default_value_t = 3, value_name = "SECONDS", value_parser = clap::value_parser!(u64).range(1..=86_400))]
    pub calm_s: u64,
    /// Factor for the recovery goals [default: 2 for an optimised build, 8 otherwise].
    #[arg(long)]
    pub slack: Option<u64>,
    #[arg(long, value_enum, default_value_t = Make::Auto)]
    pub balancer: Make,
    /// Folder for histories, verdicts, reports and logs.
    #[arg(long, value_name = "FOLDER", default_value = "chaos-runs")]
    pub dir: PathBuf,
    /// The product's program [default: beside this one].
    #[arg(long, value_name = "FILE")]
    pub program: Option<PathBuf>,
    /// The previous version's program, with which upgrade scenarios start.
    #[arg(long, value_name = "FILE")]
    pub previous: Option<PathBuf>,
    /// Use processes on loopback, without separate networks and disks, as without root.
    #[arg(long)]
    pub loopback: bool,
    /// Print no progress.
    #[arg(long)]
    pub quiet: bool,
    /// If a run proves nothing because the machine was stalled, repeat it once.
    #[arg(long)]
    pub once_more: bool,
    /// Plant a bug in the nodes, by its name in `chaos mutants --live`.
    #[cfg(feature = "mutants")]
    #[arg(long, value_name = "NAME")]
    pub bug: Option<String>,
    /// Print the verdict to standard error, because the caller uses standard output; with `quiet` only store it.
    #[arg(long, hide = true)]
    pub aside: bool,
    /// Set in the child process that runs in its own namespaces: the folder of the run.
    #[arg(long, hide = true, value_name = "FOLDER")]
    pub inside: Option<PathBuf>,
}

impl Live {
    /// Default factor for the recovery goals.
    pub(crate) const SLACK: u64 = if cfg!(debug_assertions) { 8 } else { 2 };

    /// Parses these strings as arguments of `chaos live`.
    pub(crate) fn of(arguments: impl IntoIterator<Item = String>) -> Result<Self, clap::Error> {
        #[derive(clap::Parser)]
        struct Line {
            #[command(flatten)]
            live: Live,
        }
        let line = std::iter::once("live".to_owned()).chain(arguments);
        <Line as clap::Parser>::try_parse_from(line).map(|line| line.live)
    }

    /// The command that repeats this run.
    pub(crate) fn line(&self, name: &str, seed: u64, slack: u64, balancer: Make) -> String {
        let mut line = format!(
            "chaos live --scenario {name} --seed {seed} --faults-s {} --calm-s {} --users {} --slack {slack} --balancer {}",
            self.faults_s,
            self.calm_s,
            self.users,
            name_of(balancer)
        );
        if self.ease > 1 {
            line += &format!(" --ease {}", self.ease);
        }
        if let Some(previous) = &self.previous {
            line += &format!(" --previous {}", previous.display());
        }
        if self.loopback {
            line += " --loopback";
        }
        #[cfg(feature = "mutants")]
        if let Some(bug) = &self.bug {
            line += &format!(" --bug {bug}");
        }
        line
    }

    /// The program of the nodes, and in an upgrade scenario also the previous one.
    pub(crate) fn products(&self, scenario: &Scenario) -> Result<Products, LiveError> {
        let previous = match (scenario.needs_previous(), &self.previous) {
            (false, _) => None,
            (true, Some(program)) => {
                Some(Product { program: Site::program(Some(program))?, arguments: Vec::new(), environment: Vec::new() })
            }
            (true, None) => return Err(LiveError::Unavailable("an upgrade: --previous names the program before")),
        };
        Ok(Products { own: self.product()?, previous })
    }

    /// The program under test.
    fn product(&self) -> Result<Product, LiveError> {
        #[cfg(feature = "mutants")]
        if let Some(bug) = &self.bug {
            // This program includes the product with all planted bugs.
            let environment = vec![(lyncpin_cluster::mutant::VARIABLE.to_owned(), bug.clone())];
            let program = std::env::current_exe()?;
            return Ok(Product { program, arguments: vec!["part-product".to_owned()], environment });
        }
        let program = Site::program(self.program.as_deref())?;
        Ok(Product { program, arguments: Vec::new(), environment: Vec::new() })
    }
}

pub fn name_of(make: Make) -> String {
    make.to_possible_value().map(|value| value.get_name().to_owned()).unwrap_or_default()
}
