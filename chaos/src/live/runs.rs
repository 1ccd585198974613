//! `chaos live`: makes the runs, each in its own namespaces and with its own folder.

use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::{Instant, SystemTime, UNIX_EPOCH};

use super::conductor::Conductor;
use super::options::{Live, name_of};
use super::plan::SCENARIOS;
use super::shell;
use super::site::Site;
use crate::run_result::RunResult;

/// Carries out the command line.
pub fn run(live: &Live) -> ExitCode {
    if live.list {
        SCENARIOS.iter().for_each(|scenario| println!("{:<18}{}", scenario.name, scenario.about));
        return ExitCode::SUCCESS;
    }
    let seed = live.seed.unwrap_or_else(|| {
        SystemTime::now().duration_since(UNIX_EPOCH).map_or(1, |since| since.as_micros() as u64 % 1_000_000)
    });
    let names: Vec<&str> = match live.profile {
        Some(profile) => profile.scenarios(live.previous.is_some()).iter().map(|scenario| scenario.name).collect(),
        None => vec![live.scenario.as_str()],
    };
    let mut codes = Vec::new();
    for (n, name) in names.iter().enumerate() {
        if names.len() > 1 {
            println!("== {name} ({} of {})", n + 1, names.len());
        }
        let started_at = Instant::now();
        let (mut code, folder) = live.make(name, seed);
        if live.once_more && RunResult::open(&folder).is_ok_and(|result| result.is_worth_another_try()) {
            println!("{name}: the machine stalled, so the run is invalid; retrying");
            code = live.make(name, seed).0;
        }
        codes.push((name, code, started_at.elapsed()));
    }
    if names.len() > 1 {
        println!("\n== {} scenarios, seed {seed}", names.len());
        for (name, code, took) in &codes {
            let label = ["green", "RED", "not made", "invalid"].get(usize::from(*code)).copied().unwrap_or("not made");
            println!("{name:<18}{label:<10}{:>4} s", took.as_secs());
        }
    }
    // A broken invariant is worse than a run that proves nothing.
    let worst = [1, 2, 3].into_iter().find(|worst| codes.iter().any(|(_, code, _)| code == worst));
    ExitCode::from(worst.unwrap_or(0))
}

impl Live {
    /// Makes one run. Returns its exit status and its folder.
    pub(crate) fn make(&self, name: &str, seed: u64) -> (u8, PathBuf) {
        let folder = self.inside.clone().unwrap_or_else(|| free_folder(&self.dir, &format!("{name}-{seed}")));
        let code = match Site::can_create_namespaces() && self.inside.is_none() && !self.loopback {
            true => self.in_namespaces(name, seed, &folder),
            false => self.here(name, seed, &folder),
        };
        (code, folder)
    }

    /// Makes the run in a child process with its own namespaces. They are removed when it ends.
    fn in_namespaces(&self, name: &str, seed: u64, folder: &Path) -> u8 {
        let mut arguments: Vec<OsString> = vec!["live".into(), "--scenario".into(), name.into()];
        let mut option = |key: &str, value: OsString| arguments.extend([key.into(), value]);
        option("--inside", folder.into());
        option("--seed", seed.to_string().into());
        option("--faults-s", self.faults_s.to_string().into());
        option("--calm-s", self.calm_s.to_string().into());
        option("--users", self.users.to_string().into());
        option("--ease", self.ease.to_string().into());
        option("--balancer", name_of(self.balancer).into());
        if let Some(slack) = self.slack {
            option("--slack", slack.to_string().into());
        }
        if let Some(program) = &self.program {
            option("--program", program.into());
        }
        if let Some(previous) = &self.previous {
            option("--previous", previous.into());
        }
        #[cfg(feature = "mutants")]
        if let Some(bug) = &self.bug {
            option("--bug", bug.into());
        }
        let flags = [(self.quiet, "--quiet"), (self.aside, "--aside")];
        arguments.extend(flags.into_iter().filter(|(is_on, _)| *is_on).map(|(_, flag)| flag.into()));
        shell::in_namespaces(&arguments)
    }

    fn here(&self, name: &str, seed: u64, folder: &Path) -> u8 {
        let runtime = match tokio::runtime::Builder::new_multi_thread().worker_threads(2).enable_all().build() {
            Ok(runtime) => runtime,
            Err(error) => {
                eprintln!("chaos: {error}");
                return 2;
            }
        };
        match runtime.block_on(Conductor::lead(self, name, seed, folder)) {
            Ok(result) => result.exit_code(),
            Err(error) => {
                eprintln!("chaos: {name}: {error}");
                2
            }
        }
    }
}

/// An unused folder with this name, followed by a number if necessary. Files of earlier runs are kept as evidence.
pub fn free_folder(dir: &Path, name: &str) -> PathBuf {
    let first = dir.join(name);
    match first.exists() {
        false => first,
        true => (2..).map(|n| dir.join(format!("{name}.{n}"))).find(|folder| !folder.exists()).unwrap_or(first),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_run_keeps_the_files_of_an_earlier_one() {
        let dir = std::env::temp_dir().join(format!("chaos-folders-{}", std::process::id()));
        for wanted in ["kill-7", "kill-7.2", "kill-7.3"] {
            let folder = free_folder(&dir, "kill-7");
            assert_eq!(folder, dir.join(wanted));
            std::fs::create_dir_all(folder).expect("a folder");
        }
        std::fs::remove_dir_all(&dir).expect("ours");
    }
}
