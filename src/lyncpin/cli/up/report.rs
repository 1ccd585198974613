//! The result of a drill: each promise with its measured value. The exit status is 0 if all of them hold.

use std::fmt;

use serde::Serialize;

use super::Fault;
use super::commands::Commands;

/// Limit of violations that are printed.
const BREACHES_MAX: usize = 10;

const LEGEND: &str = "  re-INVITE    a client had to repair its session
  481 answer   a node did not find a client's session
  ghost call   a client shows a call wrongly
  question     a request that checks whether the session still answers
  blind time   an idle phone rang in the first second, and its client did not show it yet
  p50, p99     50 % or 99 % of the users waited at most this long
";

#[derive(Clone, Debug, Serialize)]
pub struct Report {
    pub(super) fault: Fault,
    pub users: usize,
    /// Users of the node that had the fault.
    pub users_hit: u64,
    pub users_kept: usize,
    /// INVITEs for a new dialog.
    pub sign_ins: usize,
    pub re_invites: usize,
    /// Answers with status 481, from any node.
    pub denials: usize,
    pub calls: usize,
    pub calls_kept: usize,
    /// Users who see other calls than the PBX has.
    pub ghosts: usize,
    pub commands: Commands,
    pub questions: usize,
    pub unanswered: usize,
    /// The longest time without an answer, for each user who sent requests.
    pub longest_pause: Pause,
    /// How long idle phones rang unseen, for calls in the first second after the fault. `None`: no user was idle.
    pub blind_time: Option<Pause>,
    /// From `kill -9` until the kernel had ended the process. Only then do the other voters learn of it.
    pub exited_ms: Option<u128>,
    /// From the fault until the other node owned the records.
    pub records_moved_ms: Option<u128>,
    /// From the first new monitor until the snapshot of the last phone.
    pub monitors_back_ms: Option<u64>,
    /// Time until a request in every dialog was answered. All were sent at once after the fault.
    pub all_answered_ms: u64,
    /// From the restart until the node served again; `None`: it did not.
    pub node_back_ms: Option<u128>,
    /// A text for each violation.
    pub breaches: Vec<String>,
}

/// How long users have waited.
#[derive(Clone, Copy, Debug, Default, Serialize)]
pub struct Pause {
    pub p50_ms: u64,
    pub p99_ms: u64,
    pub max_ms: u64,
}

impl Pause {
    pub fn of(mut longest_ms: Vec<u64>) -> Self {
        longest_ms.sort();
        let at = |per_mille| longest_ms.get((longest_ms.len().max(1) - 1) * per_mille / 1000).copied().unwrap_or(0);
        Self { p50_ms: at(500), p99_ms: at(990), max_ms: at(1000) }
    }
}

/// One line: the promise, the measured value, and whether the promise holds.
type Promise = (&'static str, String, bool);

impl Report {
    fn promises(&self) -> Vec<Promise> {
        let Commands { given, done, refused, unknown, doubled, lost, done_though_refused, .. } = self.commands;
        let all = |kept: usize, all: usize| (format!("{kept} of {all}"), kept == all);
        let none = |count: usize| (count.to_string(), count == 0);
        let found = [
            ("users kept", all(self.users_kept, self.users)),
            ("signed in again", none(self.sign_ins)),
            ("re-INVITEs", none(self.re_invites)),
            ("481 answers", none(self.denials)),
            ("calls kept", all(self.calls_kept, self.calls)),
            ("ghost calls", none(self.ghosts)),
            ("commands done", (format!("{done} of {given}, {refused} refused, {unknown} unknown"), done > 0)),
            ("commands doubled", none(doubled)),
            ("commands lost", none(lost)),
            ("refused, yet done", none(done_though_refused)),
            (
                "without an answer",
                (format!("{} of {} questions", self.unanswered, self.questions), self.unanswered == 0),
            ),
            (
                "node back",
                match self.node_back_ms {
                    Some(ms) => (format!("after {ms} ms"), true),
                    None => ("never".to_owned(), false),
                },
            ),
        ];
        found.into_iter().map(|(description, (figure, holds))| (description, figure, holds)).collect()
    }

    pub fn holds(&self) -> bool {
        self.promises().iter().all(|(.., holds)| *holds)
    }
}

impl fmt::Display for Report {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f)?;
        for (description, figure, holds) in self.promises() {
            writeln!(f, "  {:<8}{description:<19}{figure}", if holds { "ok" } else { "BROKEN" })?;
        }
        writeln!(f)?;
        for (description, pause) in
            [("longest pause of a user", Some(self.longest_pause)), ("blind time", self.blind_time)]
        {
            if let Some(Pause { p50_ms, p99_ms, max_ms }) = pause {
                writeln!(f, "  {description:<27}p50 {p50_ms} ms, p99 {p99_ms} ms, max {max_ms} ms")?;
            }
        }
        if let Some(ms) = self.records_moved_ms {
            writeln!(f, "  {:<27}after {ms} ms", "taken over")?;
        }
        if let Some(ms) = self.monitors_back_ms {
            writeln!(f, "  {:<27}within {ms} ms", "phones monitored again")?;
        }
        writeln!(f, "  {:<27}within {} ms\n", "every session answered", self.all_answered_ms)?;
        writeln!(f, "{LEGEND}")?;
        for breach in self.breaches.iter().take(BREACHES_MAX) {
            writeln!(f, "  {breach}")?;
        }
        if self.breaches.len() > BREACHES_MAX {
            writeln!(f, "  and {} more", self.breaches.len() - BREACHES_MAX)?;
        }
        f.write_str(if self.holds() { "Every promise held." } else { "A promise did NOT hold." })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn good() -> Report {
        Report {
            fault: Fault::Kill,
            users: 200,
            users_hit: 200,
            users_kept: 200,
            sign_ins: 0,
            re_invites: 0,
            denials: 0,
            calls: 25,
            calls_kept: 25,
            ghosts: 0,
            commands: Commands { given: 90, done: 88, refused: 1, unknown: 1, ..Commands::default() },
            questions: 5_000,
            unanswered: 0,
            longest_pause: Pause::of((1..=100).collect()),
            blind_time: None,
            exited_ms: Some(10),
            records_moved_ms: Some(30),
            monitors_back_ms: None,
            all_answered_ms: 12,
            node_back_ms: Some(400),
            breaches: Vec::new(),
        }
    }

    #[test]
    fn each_broken_promise_decides() {
        let report = good();
        assert!(report.holds(), "{report}");
        type Break = fn(&mut Report);
        let breaks: [(&str, Break); 12] = [
            ("users kept", |report| report.users_kept = 199),
            ("signed in again", |report| report.sign_ins = 1),
            ("re-INVITEs", |report| report.re_invites = 1),
            ("481 answers", |report| report.denials = 1),
            ("calls kept", |report| report.calls_kept = 24),
            ("ghost calls", |report| report.ghosts = 1),
            ("commands done", |report| report.commands.done = 0),
            ("commands doubled", |report| report.commands.doubled = 1),
            ("commands lost", |report| report.commands.lost = 1),
            ("refused, yet done", |report| report.commands.done_though_refused = 1),
            ("without an answer", |report| report.unanswered = 1),
            ("node back", |report| report.node_back_ms = None),
        ];
        assert_eq!(breaks.len(), report.promises().len());
        for (description, break_it) in breaks {
            let mut report = good();
            break_it(&mut report);
            let broken: Vec<&str> = report
                .promises()
                .into_iter()
                .filter(|(.., holds)| !holds)
                .map(|(description, ..)| description)
                .collect();
            assert!(!report.holds() && broken == [description], "{report}");
        }
    }

    #[test]
    fn the_pause_is_reported_by_percentile() {
        let Pause { p50_ms, p99_ms, max_ms } = good().longest_pause;
        assert_eq!((p50_ms, p99_ms, max_ms), (50, 99, 100));
    }
}
