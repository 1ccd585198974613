//! Adds up the results of all runs below some folders, of one soak test or of several.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::{fmt, fs, io};

use serde::{Deserialize, Serialize};

use crate::run_result::{Outcome, RunResult};

/// The file with the results of a batch of simulated seeds.
pub(crate) const SIMULATED: &str = "simulated.json";
/// The first file that every live run writes.
const BEGUN: &str = "node1.toml";

/// A batch of simulated seeds.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Simulated {
    pub profile: String,
    pub from: u64,
    pub seeds: u64,
    pub broken: Vec<Unkept>,
}

/// A broken invariant, or a run that proves nothing.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Unkept {
    #[serde(rename = "what")]
    pub description: String,
    /// The command that repeats it.
    pub again: String,
}

/// All runs of a scenario.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Row {
    pub green: usize,
    pub red: usize,
    pub invalid: usize,
    pub lasted_ms: u64,
    pub acknowledged: usize,
    /// The longest pause of any user, after any fault.
    pub longest_pause_ms: u64,
}

#[derive(Clone, Debug, Default, Serialize)]
pub struct Tally {
    pub scenarios: BTreeMap<String, Row>,
    /// Seeds by profile.
    pub simulated: BTreeMap<String, u64>,
    /// Builds of the product that were tested.
    pub products: BTreeSet<String>,
    /// Runs that were not green, by folder.
    pub unkept: BTreeMap<PathBuf, Unkept>,
    /// Runs without a verdict: they failed to start, or are still in progress.
    pub unfinished: Vec<PathBuf>,
    /// Verdicts counted so far. A copied folder is not counted twice.
    #[serde(skip)]
    known: BTreeSet<Vec<u8>>,
}

impl Tally {
    /// `Err`: a folder or verdict cannot be read.
    pub(crate) fn of(folders: &[PathBuf]) -> io::Result<Self> {
        let mut tally = Self::default();
        folders.iter().try_for_each(|folder| tally.add(folder))?;
        Ok(tally)
    }

    fn add(&mut self, folder: &Path) -> io::Result<()> {
        let papers = ["verdict.json", SIMULATED].map(|name| folder.join(name));
        if let Some(paper) = papers.iter().find(|paper| paper.exists()) {
            let text = fs::read(paper)?;
            if self.known.insert(text.clone()) {
                match paper.ends_with(SIMULATED) {
                    true => self.count_seeds(folder, serde_json::from_slice(&text)?),
                    false => self.count(folder, serde_json::from_slice(&text)?),
                }
            }
            return Ok(());
        }
        if folder.join(BEGUN).exists() {
            self.unfinished.push(folder.to_owned());
            return Ok(());
        }
        let mut inside: Vec<PathBuf> =
            fs::read_dir(folder)?.map(|entry| Ok(entry?.path())).collect::<io::Result<_>>()?;
        inside.sort();
        inside.iter().filter(|path| path.is_dir()).try_for_each(|path| self.add(path))
    }

    fn count(&mut self, folder: &Path, result: RunResult) {
        let row = self.scenarios.entry(result.scenario.clone()).or_default();
        match result.outcome {
            Outcome::Green => row.green += 1,
            Outcome::Red => row.red += 1,
            Outcome::Invalid => row.invalid += 1,
        }
        row.lasted_ms += result.lasted_ms;
        row.acknowledged += result.operations.acknowledged;
        let pauses = result.recoveries.iter().map(|recovery| recovery.max_ms);
        row.longest_pause_ms = pauses.fold(row.longest_pause_ms, u64::max);
        self.products.insert(result.product.clone());
        if let Some(description) = result.first_reason() {
            self.unkept.insert(folder.to_owned(), Unkept { description, again: result.replay });
        }
    }

    fn count_seeds(&mut self, folder: &Path, batch: Simulated) {
        *self.simulated.entry(batch.profile).or_default() += batch.seeds;
        for (n, broken) in batch.broken.into_iter().enumerate() {
            self.unkept.insert(folder.join(n.to_string()), broken);
        }
    }

    fn all(&self) -> Row {
        self.scenarios.values().fold(Row::default(), |sum, row| Row {
            green: sum.green + row.green,
            red: sum.red + row.red,
            invalid: sum.invalid + row.invalid,
            lasted_ms: sum.lasted_ms + row.lasted_ms,
            acknowledged: sum.acknowledged + row.acknowledged,
            longest_pause_ms: sum.longest_pause_ms.max(row.longest_pause_ms),
        })
    }

    fn seeds(&self) -> u64 {
        self.simulated.values().sum()
    }

    /// A summary in one line.
    pub(crate) fn brief(&self) -> String {
        let Row { green, red, invalid, lasted_ms, .. } = self.all();
        let broken = self.unkept.len() - red - invalid;
        format!(
            "{} of live chaos, {green} runs green, {red} RED, {invalid} invalid; {} seeds simulated, {broken} BROKEN",
            time(lasted_ms / 1000),
            self.seeds()
        )
    }

    /// Prints the table or JSON object. Returns the exit status.
    pub(crate) fn print(&self, is_json: bool) -> io::Result<u8> {
        match is_json {
            true => println!("{}", serde_json::to_string_pretty(self)?),
            false => println!("{self}"),
        }
        Ok(self.exit_code())
    }

    /// 0: no invariant was broken. 1: one was. 2: a run could not be made. 3: all runs of some
    /// scenario prove nothing.
    pub(crate) fn exit_code(&self) -> u8 {
        if self.unkept.len() > self.all().invalid {
            return 1;
        }
        match (self.unfinished.is_empty(), self.scenarios.values().any(|row| row.green == 0)) {
            (false, _) => 2,
            (true, true) => 3,
            (true, false) => 0,
        }
    }
}

/// `1 h 02 min`, `2 min 05 s`.
pub(crate) fn time(seconds: u64) -> String {
    match (seconds / 3600, seconds / 60 % 60, seconds % 60) {
        (0, minutes, seconds) => format!("{minutes} min {seconds:02} s"),
        (hours, minutes, _) => format!("{hours} h {minutes:02} min"),
    }
}

impl fmt::Display for Tally {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(
            f,
            "{:<18}{:>7}{:>6}{:>9}{:>14}{:>12}{:>16}",
            "scenario", "green", "RED", "invalid", "time", "answered", "longest pause"
        )?;
        let mut line = |name: &str, row: &Row| {
            let Row { green, red, invalid, lasted_ms, acknowledged, longest_pause_ms } = row;
            let time = time(lasted_ms / 1000);
            writeln!(f, "{name:<18}{green:>7}{red:>6}{invalid:>9}{time:>14}{acknowledged:>12}{longest_pause_ms:>13} ms")
        };
        self.scenarios.iter().try_for_each(|(name, row)| line(name, row))?;
        line("all", &self.all())?;
        for (profile, seeds) in &self.simulated {
            writeln!(f, "simulated, {profile}: {seeds} seeds")?;
        }
        if self.products.len() > 1 {
            writeln!(f, "These runs are of {} builds of the product.", self.products.len())?;
        }
        for (folder, Unkept { description, again }) in &self.unkept {
            writeln!(f, "\n{}\n  {description}\n  again: {again}", folder.display())?;
        }
        for folder in &self.unfinished {
            writeln!(f, "\n{}\n  no verdict: it could not be made, or is under way", folder.display())?;
        }
        write!(f, "\n{}", self.brief())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::check::golden::Golden;
    use crate::history::Phase;
    use crate::run_result::judge;

    fn put(folder: &Path, name: &str, paper: &impl Serialize) {
        fs::create_dir_all(folder).expect("a folder");
        fs::write(folder.join(name), serde_json::to_vec(paper).expect("json")).expect("written");
    }

    #[test]
    fn runs_are_counted_once_and_failed_ones_are_named() {
        let dir = std::env::temp_dir().join(format!("chaos-tally-{}", std::process::id()));
        let run = |ms| {
            let begun = Golden::default().phase(Phase::Calm).signed_in("10001", "a", "t").wait_ms(ms);
            judge(&begun.refused("10001", 481).history())
        };
        put(&dir.join("one/kill-1"), "verdict.json", &run(2_000));
        put(&dir.join("two/kill-1"), "verdict.json", &run(3_000));
        put(&dir.join("copy/kill-1"), "verdict.json", &run(3_000));
        put(&dir.join("two/kill-2"), BEGUN, &"");
        let broken = vec![Unkept { description: "I5".to_owned(), again: "chaos story 7".to_owned() }];
        put(&dir.join("two/sim-1"), SIMULATED, &Simulated { profile: "fence".to_owned(), from: 1, seeds: 400, broken });
        let tally = Tally::of(&[dir.clone(), dir.join("one")]).expect("it can be read");
        fs::remove_dir_all(&dir).expect("ours");
        let row = &tally.scenarios[""];
        assert_eq!((row.green, row.red, row.invalid, row.lasted_ms / 1000), (0, 2, 0, 5), "{tally}");
        assert_eq!((tally.seeds(), tally.unkept.len(), tally.unfinished.len()), (400, 3, 1), "{tally}");
        assert_eq!(tally.exit_code(), 1);
        assert!(tally.brief().contains("2 RED") && tally.brief().contains("1 BROKEN"), "{tally}");
    }

    #[test]
    fn a_scenario_that_was_proven_once_may_have_invalid_runs_as_well() {
        let with = |green| Tally {
            scenarios: [("kill".to_owned(), Row { green, invalid: 1, ..Row::default() })].into(),
            unkept: [(PathBuf::new(), Unkept { description: String::new(), again: String::new() })].into(),
            ..Tally::default()
        };
        assert_eq!((with(1).exit_code(), with(0).exit_code()), (0, 3));
    }
}
