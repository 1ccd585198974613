//! `chaos night`: a soak test that repeats all scenarios for hours, with a table at the end.

use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};
use std::{fs, io, thread};

use anyhow::ensure;
use clap::Args;

use crate::live::{Live, Profile, free_folder};
use crate::run_result::RunResult;
use crate::tally::{Tally, time};

/// Approximate time for sign-in, healing and convergence in a live run.
const AROUND_FAULTS_S: u64 = 15;
/// Live runs of each lab before the next simulations.
const RUNS_IN_A_ROW: u64 = 6;
#[cfg(feature = "sim")]
const SEEDS_IN_A_ROW: u64 = 500;
/// Processors that a lab uses.
const PROCESSORS_A_LAB: usize = 2;
/// Files kept of a green run. Its seed reproduces the others.
const KEPT: [&str; 2] = ["verdict.json", "report.html"];

/// Run all live scenarios and simulations in turn for hours, then print a table.
///
/// Exit status: 0 no invariant was broken, 1 one was, 2 a run could not be made, 3 some scenario proved nothing.
#[derive(Args, Clone, Debug)]
pub struct Soak {
    /// Total time. No run starts that would end later.
    #[arg(long = "for", value_name = "TIME", default_value = "8h", value_parser = duration)]
    pub lasts: Duration,
    /// Seed of the first round of scenarios; each round uses the next one [default: from the clock].
    #[arg(long)]
    pub seed: Option<u64>,
    /// Duration of the faults in each live run.
    #[arg(long, default_value_t = 20, value_name = "SECONDS", value_parser = clap::value_parser!(u64).range(4..=3_600))]
    pub faults_s: u64,
    /// Number of concurrent live runs. If they share processors, the recovery goals are extended accordingly.
    #[arg(long, default_value_t = 1, value_parser = clap::value_parser!(u64).range(1..=16))]
    pub labs: u64,
    /// Factor for the users' pauses, as in a live run. With longer pauses more labs fit on the machine.
    #[arg(long, default_value_t = 1, value_name = "TIMES", value_parser = clap::value_parser!(u32).range(1..=100))]
    pub ease: u32,
    /// The product's program [default: beside this one].
    #[arg(long, value_name = "FILE")]
    pub program: Option<PathBuf>,
    /// The previous version's program. It adds upgrades to the scenarios.
    #[arg(long, value_name = "FILE")]
    pub previous: Option<PathBuf>,
    /// Where this soak test creates its folder. Green runs keep only verdict and report, all others keep every file.
    #[arg(long, value_name = "FOLDER", default_value = "chaos-runs")]
    pub dir: PathBuf,
    /// Only live runs, no simulations.
    #[cfg(feature = "sim")]
    #[arg(long)]
    pub live_only: bool,
    /// Print one JSON object instead of a table.
    #[arg(long)]
    pub json: bool,
}

/// `90s`, `20m`, `2h`.
fn duration(text: &str) -> Result<Duration, &'static str> {
    const FORM: &str = "a number with s, m or h behind it, such as 90m";
    let (number, unit) = text.split_at(text.len() - text.chars().next_back().map_or(0, char::len_utf8));
    let number: u64 = number.parse().map_err(|_| FORM)?;
    let seconds = match unit {
        "s" => 1,
        "m" => 60,
        "h" => 3_600,
        _ => return Err(FORM),
    };
    number.checked_mul(seconds).map(Duration::from_secs).ok_or(FORM)
}

/// A soak test in progress.
struct Watch<'a> {
    soak: &'a Soak,
    folder: PathBuf,
    began: Instant,
    live: Live,
    first_seed: u64,
    /// Live runs begun so far.
    runs: AtomicU64,
}

impl Soak {
    /// Makes runs until the time is over, and prints the results. Returns the exit status.
    pub(crate) fn run(&self) -> anyhow::Result<ExitCode> {
        let seed = self.seed.unwrap_or_else(|| {
            SystemTime::now().duration_since(UNIX_EPOCH).map_or(1, |since| since.as_secs() % 1_000_000)
        });
        let folder = free_folder(&self.dir, &format!("night-{seed}"));
        fs::create_dir_all(&folder)?;
        let live = self.live(&folder)?;
        let watch =
            Watch { soak: self, folder, began: Instant::now(), live, first_seed: seed, runs: AtomicU64::new(0) };
        #[cfg(feature = "sim")]
        let mut rows = 0;
        while watch.has_time() {
            thread::scope(|scope| {
                for _ in 0..self.labs {
                    scope.spawn(|| watch.break_pairs());
                }
            });
            ensure!(!watch.tally()?.scenarios.is_empty(), "no run can be made here; see `chaos doctor`");
            #[cfg(feature = "sim")]
            if !self.live_only && watch.has_time() {
                watch.simulate(rows)?;
                rows += 1;
            }
        }
        Ok(ExitCode::from(watch.tally()?.print(self.json)?))
    }

    fn live(&self, folder: &Path) -> Result<Live, clap::Error> {
        let processors = thread::available_parallelism().map_or(1, usize::from);
        let share = (self.labs as usize * PROCESSORS_A_LAB).div_ceil(processors.max(PROCESSORS_A_LAB));
        let arguments = [
            format!("--dir={}", folder.display()),
            format!("--faults-s={}", self.faults_s),
            format!("--ease={}", self.ease),
            format!("--slack={}", Live::SLACK * share as u64),
            "--quiet".to_owned(),
            "--aside".to_owned(),
        ];
        let program = self.program.iter().map(|program| format!("--program={}", program.display()));
        let previous = self.previous.iter().map(|program| format!("--previous={}", program.display()));
        Live::of(arguments.into_iter().chain(program).chain(previous))
    }
}

impl Watch<'_> {
    fn has_time(&self) -> bool {
        self.began.elapsed() + Duration::from_secs(self.soak.faults_s + AROUND_FAULTS_S) < self.soak.lasts
    }

    fn tally(&self) -> io::Result<Tally> {
        Tally::of(std::slice::from_ref(&self.folder))
    }

    /// The runs of one lab before the next simulations.
    fn break_pairs(&self) {
        let scenarios = Profile::All.scenarios(self.soak.previous.is_some());
        for _ in 0..RUNS_IN_A_ROW {
            if !self.has_time() {
                return;
            }
            let run = self.runs.fetch_add(1, Ordering::Relaxed);
            let name = scenarios[run as usize % scenarios.len()].name;
            let seed = self.first_seed + run / scenarios.len() as u64;
            let (code, folder) = self.live.make(name, seed);
            let came_of_it = match RunResult::open(&folder) {
                Ok(result) => result.first_reason().unwrap_or_else(|| "green".to_owned()),
                Err(error) => format!("no verdict: {error}"),
            };
            if code == 0
                && let Err(error) = thin_out(&folder)
            {
                eprintln!("chaos: {}: {error}", folder.display());
            }
            self.print(&format!("{name}, seed {seed}: {came_of_it}"));
        }
    }

    /// Prints the last result, and the totals so far.
    fn print(&self, last: &str) {
        let so_far = self.tally().map_or_else(|error| error.to_string(), |tally| tally.brief());
        eprintln!(
            "{} of {}  {last}\n    {so_far}",
            time(self.began.elapsed().as_secs()),
            time(self.soak.lasts.as_secs())
        );
    }

    /// Simulates a row of seeds. Each row uses the next profile.
    #[cfg(feature = "sim")]
    fn simulate(&self, row: u64) -> anyhow::Result<()> {
        use crate::sim::Profile;
        use crate::sim::batch::Batch;
        use crate::tally::{SIMULATED, Simulated, Unkept};

        let all = Profile::ALL.len() as u64;
        let (profile, from) = (Profile::ALL[(row % all) as usize], self.first_seed + row / all * SEEDS_IN_A_ROW);
        let threads = thread::available_parallelism().map_or(1, usize::from);
        let batch = Batch::new(profile, from..from + SEEDS_IN_A_ROW, threads);
        let outcomes = Batch { shows_progress: false, ..batch }.run();
        let broken = outcomes.iter().filter_map(|outcome| {
            let first = outcome.violations.first()?;
            Some(Unkept {
                description: format!("{} broken: {}", first.invariant, first.description),
                again: format!("chaos story {} --profile {}", outcome.seed, profile.name()),
            })
        });
        let (seeds, broken) = (outcomes.len() as u64, broken.collect());
        let simulated = Simulated { profile: profile.name().to_owned(), from, seeds, broken };
        let folder = self.folder.join(format!("simulated-{}-{from}", profile.name()));
        fs::create_dir_all(&folder)?;
        fs::write(folder.join(SIMULATED), serde_json::to_vec_pretty(&simulated)?)?;
        self.print(&format!("{seeds} seeds simulated, {}", profile.name()));
        Ok(())
    }
}

fn thin_out(folder: &Path) -> io::Result<()> {
    for entry in fs::read_dir(folder)? {
        let path = entry?.path();
        match path.is_dir() {
            true => fs::remove_dir_all(&path)?,
            false if KEPT.iter().any(|kept| path.ends_with(kept)) => {}
            false => fs::remove_file(&path)?,
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_time_is_a_number_and_a_unit() {
        assert_eq!(duration("90s"), Ok(Duration::from_secs(90)));
        assert_eq!(duration("2h"), Ok(Duration::from_secs(7_200)));
        for wrong in ["", "2", "h", "2 h", "-1m", "2µ", "99999999999999999999h", "9999999999999999999m"] {
            assert!(duration(wrong).is_err(), "{wrong}");
        }
    }

    #[test]
    fn a_green_run_keeps_only_its_verdict_and_page() {
        let folder = std::env::temp_dir().join(format!("chaos-thin-{}", std::process::id()));
        fs::create_dir_all(folder.join("data1/store")).expect("a folder");
        for name in ["verdict.json", "report.html", "history.jsonl", "data1/store/db"] {
            fs::write(folder.join(name), "x").expect("written");
        }
        thin_out(&folder).expect("ours");
        let mut left: Vec<_> = fs::read_dir(&folder).expect("there").flatten().map(|entry| entry.file_name()).collect();
        left.sort();
        fs::remove_dir_all(&folder).expect("ours");
        assert_eq!(left, ["report.html", "verdict.json"]);
    }
}
