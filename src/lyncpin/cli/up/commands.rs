//! Compares the results that users got for their commands with the history of the PBX.

use std::collections::{BTreeSet, HashMap};
use std::fmt;

use lyncpin_lab::load_generator::{CommandResult, name_of};
use lyncpin_lab::pbx::{Did, Entry, Occurrence};
use serde::Serialize;

/// `doubled`, `lost` and `done_though_refused` must be 0.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Commands {
    pub given: usize,
    pub done: usize,
    /// The user got a definite refusal.
    pub refused: usize,
    pub unknown: usize,
    /// Sent to the PBX more than once.
    pub doubled: usize,
    /// Reported as done, but not done by the PBX.
    pub lost: usize,
    /// Refused definitely, but done by the PBX.
    pub done_though_refused: usize,
    /// The result is unknown, and the command has not reached the PBX yet. It still may.
    #[serde(skip)]
    pub(super) open: BTreeSet<String>,
}

/// The phone system's history of one command.
#[derive(Clone, Copy, Debug, Default)]
pub struct Account {
    received: usize,
    done: usize,
}

/// The phone system's history, grouped by command.
pub fn accounts(history: &[Entry]) -> HashMap<String, Account> {
    let mut accounts: HashMap<String, Account> = HashMap::new();
    for entry in history {
        if let Occurrence::Service { service, did, .. } = &entry.kind
            && let Some(name) = name_of(service)
        {
            let account = accounts.entry(name).or_default();
            account.received += 1;
            account.done += usize::from(!matches!(did, Did::Refused(_)));
        }
    }
    accounts
}

impl Commands {
    /// Counts one round, from the results that users got and the requests that the PBX received meanwhile.
    /// Returns a text for each violation.
    pub fn count(
        &mut self,
        reported: Vec<(String, CommandResult)>,
        mut accounts: HashMap<String, Account>,
    ) -> Vec<String> {
        let mut breaches = Vec::new();
        self.given += reported.len();
        for (name, reported) in reported {
            let Account { received, done } = accounts.remove(&name).unwrap_or_default();
            if received > 1 {
                self.doubled += 1;
                breaches.push(format!("{name}: sent to the phone system {received} times"));
            }
            match reported {
                CommandResult::Done => {
                    self.done += 1;
                    if done == 0 {
                        self.lost += 1;
                        breaches.push(format!("{name}: acknowledged and never done"));
                    }
                }
                CommandResult::Refused(reason) => {
                    self.refused += 1;
                    if done > 0 {
                        self.done_though_refused += 1;
                        breaches.push(format!("{name}: refused ({reason}), but done"));
                    }
                }
                CommandResult::Unknown => {
                    self.unknown += 1;
                    if received == 0 {
                        self.open.insert(name);
                    }
                }
            }
        }
        for (name, Account { received, .. }) in accounts {
            if !self.open.remove(&name) || received > 1 {
                self.doubled += 1;
                breaches.push(format!("{name}: sent to the phone system again, after its round"));
            }
        }
        breaches
    }

    /// Whether no command was doubled or lost. At least one must be done; otherwise the run proves nothing.
    pub fn hold(&self) -> bool {
        self.doubled + self.lost + self.done_though_refused == 0 && self.done > 0
    }
}

impl fmt::Display for Commands {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { given, done, refused, unknown, doubled, lost, done_though_refused, .. } = self;
        write!(
            f,
            "{given} commands: {done} done, {refused} refused, {unknown} unknown\n\
             doubled {doubled}, acknowledged and lost {lost}, refused and done {done_though_refused}"
        )
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_breach_is_counted() {
        let reported = [
            ("1".to_owned(), CommandResult::Done),
            ("2".to_owned(), CommandResult::Done),
            ("3".to_owned(), CommandResult::Refused("busy".to_owned())),
            ("4".to_owned(), CommandResult::Unknown),
        ];
        let accounts = |seen: &[(&str, usize, usize)]| {
            seen.iter()
                .map(|(name, received, done)| ((*name).to_owned(), Account { received: *received, done: *done }))
                .collect()
        };
        let mut good = Commands::default();
        let breaches = good.count(reported.to_vec(), accounts(&[("1", 1, 1), ("2", 1, 1), ("3", 1, 0)]));
        assert!(good.hold() && breaches.is_empty(), "{good}");
        // A command with an unknown result may still be done after its round, once.
        let late = [(); 2].map(|()| good.count(Vec::new(), accounts(&[("4", 1, 1)])).len());
        assert_eq!((late, good.doubled), ([0, 1], 1));
        for bad in [
            accounts(&[("1", 2, 1), ("2", 1, 1)]),
            accounts(&[("1", 1, 1)]),
            accounts(&[("1", 1, 0), ("2", 1, 1)]),
            accounts(&[("1", 1, 1), ("2", 1, 1), ("3", 1, 1)]),
            accounts(&[("1", 1, 1), ("2", 1, 1), ("4", 2, 2)]),
        ] {
            let mut commands = Commands::default();
            let breaches = commands.count(reported.to_vec(), bad);
            assert!(!commands.hold() && breaches.len() == 1, "{commands} {breaches:?}");
        }
        assert!(!Commands::default().hold(), "nothing was shown");
    }
}
