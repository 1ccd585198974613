//! `chaos goals`: the goals for speed in one table, beside the previous release. The builds take turns in each round.
//! Clients, phone system and all voters share the machine's cores and its disk.

mod asterisk;
mod burst;
mod busy;
mod cost;
mod drill;
mod drills;
mod failover;
mod far_witness;
mod front_end;
mod machines;
mod memory;
mod place;
mod relay;
mod switchover;
mod table;

use std::path::PathBuf;
use std::process::{Command, ExitCode, Stdio};
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use clap::{Args, ValueEnum};

use self::failover::capacity::Capacity;
use self::place::Build;
use self::table::Table;
use crate::live::shell;

/// Measure the goals for speed beside the previous release, and print them as a table.
#[derive(Args, Clone, Debug)]
#[command(
    after_help = "Exit status: 0 when everything was measured, also if a goal is missed; 1 when a measurement failed."
)]
pub struct Goals {
    /// [default: those with a goal, which are failover, failover-large, pages, capacity, scale and cost; the first three only as root]
    #[arg(value_enum, value_name = "PART")]
    parts: Vec<Part>,
    /// The build to measure [default: `lyncpin` beside this program]
    #[arg(long, env = "LYNCPIN", value_name = "FILE")]
    program: Option<PathBuf>,
    /// The build to compare it with, or `none` [default: the previous release, which `.ci/released` builds]
    #[arg(long, env = "BESIDE", value_name = "FILE")]
    beside: Option<PathBuf>,
    /// Users of `failover`, `pages`, `capacity`, `asterisk`, `freeze`, `memory`, `blind` and the small drill of `scale`. The large ones have ten times as many.
    /// [default: 10000, 2000 for `pages` and `capacity`, and 1000 for `asterisk`]
    #[arg(long, value_parser = clap::value_parser!(u32).range(20..=10_000))]
    users: Option<u32>,
    #[command(flatten)]
    capacity: Capacity,
    /// Faults of each kind, and rounds of `burst`. The large ones, `pages` and `capacity` run once.
    #[arg(long, default_value_t = 1, value_parser = clap::value_parser!(u32).range(1..))]
    rounds: u32,
    /// A drill that takes longer is stopped, and shown as failed.
    #[arg(long, default_value_t = 600, value_name = "SECONDS")]
    drill_timeout_s: u64,
    /// Duration of `busy` for each build.
    #[arg(long, default_value_t = 3_600, value_name = "SECONDS")]
    busy_s: u64,
    /// Timing of elections, except in `witness`, which uses wan.
    #[arg(long, default_value = "default")]
    pace: String,
    /// TLS between the voters and for SIP, as after `lyncpin init`. The drills never have it, and `failover`, `pages` and `busy` always.
    #[arg(long)]
    tls: bool,
    /// Folder for the pairs. Those of a part that has failed are kept.
    #[arg(long, value_name = "FOLDER", default_value = "chaos-runs")]
    dir: PathBuf,
    /// This process has its own namespaces.
    #[arg(long, hide = true)]
    inside: bool,
}

/// A group of measurements that can run alone.
#[derive(Clone, Copy, Debug, ValueEnum)]
enum Part {
    /// Commands, new calls and ends of calls when the recommended installation loses its node. Needs root and keepalived.
    Failover,
    /// The same with ten times as many users, and only with `kill -9`.
    FailoverLarge,
    /// Calls and commands when a node is lost while all users have the phone page open. Needs root and keepalived.
    Pages,
    /// Planned moves, a killed machine, a lost link and a lost server at a phone system with a limit of requests a second.
    Capacity,
    /// Round trips of a command while one node is lost and the witness is 80 ms away.
    Witness,
    /// Processor time and rate of commands, calls and questions.
    Cost,
    /// The time until a frozen node is taken over.
    Freeze,
    /// A drill with 100,000 users against one with 10,000.
    Scale,
    /// Memory, processor time and disk in drills with 1,000 and 25,000 users; this build only.
    Sizes,
    /// False takeovers and moves of the address beside 40 busy processes. Needs root and keepalived.
    Busy,
    /// The pause at a planned switchover.
    Switchover,
    /// Memory for a signed-in user.
    Memory,
    /// Like `failover` with `kill -9`, but with idle users and without the pair's address, so it needs no root.
    Blind,
    /// The same with ten times as many users.
    BlindLarge,
    /// The same on a real Asterisk with 2,000 phones, whose standby always has monitors. Needs root.
    BlindAsterisk,
    /// The delay of ringing in a burst of events on a real Asterisk. Needs root.
    Burst,
    /// Calls, dialling, the front desk and forwardings while phones move between a real Asterisk and its spare, and a node or the witness is killed. Needs root.
    Asterisk,
}

impl Part {
    fn needs_machines(&self) -> bool {
        matches!(self, Self::Failover | Self::FailoverLarge | Self::Pages | Self::Busy)
    }
}

fn can_have_machines() -> bool {
    shell::is_root() && ["keepalived", "unshare", "ip"].into_iter().all(shell::has)
}

impl Goals {
    pub(crate) fn run(&self) -> Result<ExitCode> {
        let parts = self.parts();
        let needs_machines = parts.iter().any(Part::needs_machines);
        ensure!(!needs_machines || can_have_machines(), "this needs root, keepalived and iproute2");
        // A build may need the network, so it comes before the namespaces.
        let programs = self.programs()?;
        let began = Instant::now();
        if self.inside {
            machines::create_bridge()?;
        } else if needs_machines {
            let arguments = Vec::from_iter(std::env::args_os().skip(1).chain(["--inside".into()]));
            return Ok(ExitCode::from(shell::in_namespaces(&arguments)));
        }
        let mut table = Table::default();
        let mut has_failed = false;
        for part in &parts {
            let name = format!("{part:?}").to_lowercase();
            eprintln!("{name}, after {} s ...", began.elapsed().as_secs());
            let folder = self.dir.join(format!("goals-{}-{name}", std::process::id()));
            std::fs::create_dir_all(&folder)?;
            let mut builds = Vec::new();
            for (name, program) in ["this", "beside"].into_iter().zip(&programs) {
                builds.push(Build {
                    name,
                    is_reference: name == "beside",
                    program: program.clone(),
                    pace: self.pace.clone(),
                    has_tls: self.tls,
                    folder: folder.join(name),
                });
            }

            // The tasks of a part end with its runtime.
            let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
            match runtime.block_on(self.measure(*part, &builds, &mut table)) {
                Ok(()) => {
                    if let Err(error) = std::fs::remove_dir_all(&folder) {
                        eprintln!("{} is not removed: {error}", folder.display());
                    }
                }
                Err(error) => {
                    has_failed = true;
                    table.note(format!("`{name}` has FAILED: {error:#}. See {}.", folder.display()));
                }
            }
        }
        let names: Vec<String> = programs.iter().map(|program| program.display().to_string()).collect();
        println!("{}, in {} s\n\n{table}", names.join(" beside "), began.elapsed().as_secs());
        Ok(ExitCode::from(u8::from(has_failed)))
    }

    fn parts(&self) -> Vec<Part> {
        if !self.parts.is_empty() {
            return self.parts.clone();
        }
        let with_goals = [Part::Failover, Part::FailoverLarge, Part::Pages, Part::Capacity, Part::Scale, Part::Cost];
        with_goals.into_iter().filter(|part| !part.needs_machines() || can_have_machines()).collect()
    }

    async fn measure(&self, part: Part, builds: &[Build], table: &mut Table) -> Result<()> {
        let timeout = Duration::from_secs(self.drill_timeout_s);
        let drills = drills::Drills { builds, timeout, failures: Vec::new() };
        let count = self.users.unwrap_or(match part {
            Part::Asterisk => 1_000,
            Part::Pages | Part::Capacity => 2_000,
            _ => 10_000,
        });
        let users = count as usize;
        match part {
            Part::Failover => failover::RECOMMENDED.measure(builds, users, self.rounds, table).await,
            Part::FailoverLarge => failover::ONLY_KILLS.measure(builds, 10 * users, 1, table).await,
            Part::Pages => failover::pages::measure(builds, users, self.capacity.requests_per_s, table).await,
            Part::Capacity => self.capacity.measure(builds, users, table).await,
            Part::Witness => far_witness::measure(builds, table).await,
            Part::Cost => cost::measure(builds, table).await,
            Part::Freeze => drills.freeze(count, self.rounds, table).await,
            Part::Scale => drills.scale(count, self.rounds, table).await,
            Part::Sizes => drills.sizes(table).await,
            Part::Busy => busy::measure(builds, Duration::from_secs(self.busy_s), table).await,
            Part::Switchover => switchover::measure(builds, table).await,
            Part::Memory => memory::measure(builds, users, table).await,
            Part::Blind => failover::IDLE.measure(builds, users, self.rounds, table).await,
            Part::BlindLarge => failover::IDLE.measure(builds, 10 * users, 1, table).await,
            Part::BlindAsterisk => failover::ASTERISK.measure(builds, 2_000, self.rounds, table).await,
            Part::Burst => burst::measure(builds, self.rounds, table).await,
            Part::Asterisk => asterisk::measure(builds, users, table),
        }
    }

    /// This build, then the other one if a part needs it.
    fn programs(&self) -> Result<Vec<PathBuf>> {
        let mut programs = vec![self.program.clone().unwrap_or(std::env::current_exe()?.with_file_name("lyncpin"))];
        match &self.beside {
            _ if matches!(self.parts[..], [Part::Sizes]) => {}
            Some(beside) if beside.as_os_str() == "none" => {}
            Some(beside) => programs.push(beside.clone()),
            None => {
                let built = Command::new(".ci/released").stderr(Stdio::inherit()).output();
                let built = built.context("run this in the project's folder, or name a build with --beside")?;
                ensure!(built.status.success(), "the previous release was not built; name a build with --beside");
                programs.push(String::from_utf8_lossy(&built.stdout).trim().into());
            }
        }
        let found =
            |program: &PathBuf| program.canonicalize().with_context(|| format!("no program {}", program.display()));
        programs.iter().map(found).collect()
    }
}
