//! `chaos goals`: the goals for speed in one table, beside a released version. The builds take turns in each round.
//! Clients, phone system and all voters share the machine's cores and its disk.

mod blind;
mod burst;
mod busy;
mod cost;
mod drill;
mod drills;
mod far_witness;
mod front_end;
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

use self::blind::Case;
use self::place::Build;
use self::table::Table;

/// The version that the goals refer to.
const RELEASED: &str = "6265e01";

/// Measure the goals for speed beside a released version, and print them as a table.
#[derive(Args, Clone, Debug)]
#[command(
    after_help = "Exit status: 0 when everything was measured, also if a goal is missed; 1 when a measurement failed."
)]
pub struct Goals {
    #[arg(value_enum, value_name = "PART", default_values = ["witness", "cost", "freeze", "scale"])]
    parts: Vec<Part>,
    /// The build to measure [default: `lyncpin` beside this program]
    #[arg(long, env = "LYNCPIN", value_name = "FILE")]
    program: Option<PathBuf>,
    /// The build to compare it with, or `none` [default: 6265e01, which `.ci/released` builds]
    #[arg(long, env = "BESIDE", value_name = "FILE")]
    beside: Option<PathBuf>,
    /// Users of `freeze`, `memory`, `blind` and the small drill of `scale`. The large ones have ten times as many.
    #[arg(long, default_value_t = 10_000, value_parser = clap::value_parser!(u32).range(20..=10_000))]
    users: u32,
    /// Rounds of the small drills, `blind` and the parts with Asterisk; the table has their median. The large ones run once.
    #[arg(long, default_value_t = 1, value_parser = clap::value_parser!(u32).range(1..))]
    rounds: u32,
    /// A drill that takes longer is stopped, and shown as failed.
    #[arg(long, default_value_t = 600, value_name = "SECONDS")]
    drill_timeout_s: u64,
    /// Duration of `busy`.
    #[arg(long, default_value_t = 3_600, value_name = "SECONDS")]
    busy_s: u64,
    /// Timing of elections, except in `witness`, which uses wan.
    #[arg(long, default_value = "default")]
    pace: String,
    /// TLS between the voters and for SIP, as after `lyncpin init`. The drills have none.
    #[arg(long)]
    tls: bool,
    /// Folder for the pairs. Those of a part that has failed are kept.
    #[arg(long, value_name = "FOLDER", default_value = "chaos-runs")]
    dir: PathBuf,
}

#[derive(Clone, Copy, Debug, ValueEnum)]
enum Part {
    /// Round trips of a command while one node is lost and the witness is 80 ms away.
    Witness,
    /// Processor time and rate of commands, calls and questions.
    Cost,
    /// The pause when a machine is lost without a farewell.
    Freeze,
    /// A drill with 100,000 users against one with 10,000.
    Scale,
    /// Memory, processor time and disk in drills with 1,000 and 25,000 users; this build only.
    Sizes,
    /// False takeovers beside 40 busy processes, at the priority of the systemd units; this build only. Needs root.
    Busy,
    /// The pause at a planned switchover.
    Switchover,
    /// Memory for a signed-in user.
    Memory,
    /// How long idle phones ring unseen after `kill -9`, without and with `standby_monitors`.
    Blind,
    /// The same with ten times as many users.
    BlindLarge,
    /// The same on a real Asterisk with 2,000 phones, whose standby always has monitors. Needs root.
    BlindAsterisk,
    /// The delay of ringing in a burst of events on a real Asterisk. Needs root.
    Burst,
}

impl Goals {
    pub(crate) fn run(&self) -> Result<ExitCode> {
        let (programs, began) = (self.programs()?, Instant::now());
        let (mut table, mut has_failed) = (Table::default(), false);
        for part in &self.parts {
            let name = format!("{part:?}").to_lowercase();
            eprintln!("{name}, after {} s ...", began.elapsed().as_secs());
            let folder = self.dir.join(format!("goals-{}-{name}", std::process::id()));
            std::fs::create_dir_all(&folder)?;
            let build = |(name, program): (&'static str, &PathBuf)| Build {
                name,
                is_reference: name == "beside",
                program: program.clone(),
                pace: self.pace.clone(),
                has_tls: self.tls,
                folder: folder.join(name),
            };
            let builds: Vec<Build> = ["this", "beside"].into_iter().zip(&programs).map(build).collect();
            // The tasks of a part end with its runtime.
            let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
            match runtime.block_on(self.measure(*part, &builds, &mut table)) {
                Ok(()) => std::fs::remove_dir_all(&folder)
                    .unwrap_or_else(|error| eprintln!("{} is not removed: {error}", folder.display())),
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

    async fn measure(&self, part: Part, builds: &[Build], table: &mut Table) -> Result<()> {
        let timeout = Duration::from_secs(self.drill_timeout_s);
        let drills = drills::Drills { builds, timeout, failures: Vec::new() };
        let case = Case { users: self.users as usize, has_asterisk: false, rounds: self.rounds, goal_ms: 300.0 };
        match part {
            Part::Witness => far_witness::measure(builds, table).await,
            Part::Cost => cost::measure(builds, table).await,
            Part::Freeze => drills.freeze(self.users, self.rounds, table).await,
            Part::Scale => drills.scale(self.users, self.rounds, table).await,
            Part::Sizes => drills.sizes(table).await,
            Part::Busy => busy::measure(&builds[0], Duration::from_secs(self.busy_s), table).await,
            Part::Switchover => switchover::measure(builds, table).await,
            Part::Memory => memory::measure(builds, self.users as usize, table).await,
            Part::Blind => blind::measure(builds, case, table).await,
            Part::BlindLarge => {
                blind::measure(builds, Case { users: 10 * case.users, rounds: 1, goal_ms: 1_000.0, ..case }, table)
                    .await
            }
            Part::BlindAsterisk => {
                blind::measure(builds, Case { users: 2_000, has_asterisk: true, ..case }, table).await
            }
            Part::Burst => burst::measure(builds, self.rounds, table).await,
        }
    }

    /// This build, then the other one if a part needs it.
    fn programs(&self) -> Result<Vec<PathBuf>> {
        let mut programs = vec![self.program.clone().unwrap_or(std::env::current_exe()?.with_file_name("lyncpin"))];
        match &self.beside {
            _ if self.parts.iter().all(|part| matches!(part, Part::Sizes | Part::Busy)) => {}
            Some(beside) if beside.as_os_str() == "none" => {}
            Some(beside) => programs.push(beside.clone()),
            None => {
                let built = Command::new(".ci/released").arg(RELEASED).stderr(Stdio::inherit()).output();
                let built = built.context("run this in the project's folder, or name a build with --beside")?;
                ensure!(built.status.success(), "{RELEASED} was not built; name a build with --beside");
                programs.push(String::from_utf8_lossy(&built.stdout).trim().into());
            }
        }
        let found =
            |program: &PathBuf| program.canonicalize().with_context(|| format!("no program {}", program.display()));
        programs.iter().map(found).collect()
    }
}
