//! The outcome of a restore for one kind of thing: how many came back, and why the others did not.

use std::collections::BTreeMap;

/// Names that are listed for each reason. The rest is counted.
const NAMED_MAX: usize = 20;
const NAME_CHARS_MAX: usize = 128;

/// Why something in a backup is not restored.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Skip {
    Present,
    Changed,
    Removed,
    PhoneTaken,
    NoPerson,
    SignedIn,
    NoRight,
    Ended,
    Expired,
    Limit,
    NoKey,
    Unreadable,
}

impl Skip {
    /// Whether the administrator misses something that neither is here in a newer form, nor was removed on purpose.
    pub fn is_problem(self) -> bool {
        matches!(self, Self::PhoneTaken | Self::NoPerson | Self::Expired | Self::Limit | Self::NoKey | Self::Unreadable)
    }

    /// A stable name, and the reason in words.
    pub fn describe(self) -> (&'static str, &'static str) {
        match self {
            Self::Present => ("present", "already here"),
            Self::Changed => ("changed", "different here, and left as it is here"),
            Self::Removed => ("removed", "removed after the backup; restore with --also-removed if that was a mistake"),
            Self::PhoneTaken => ("phone_taken", "another user has that phone now"),
            Self::NoPerson => ("no_person", "the person was not restored; correct the user list and restore again"),
            Self::SignedIn => ("signed_in", "the user has signed in again"),
            Self::NoRight => ("no_right", "the list of users does not give the user that phone"),
            Self::Ended => ("ended", "ended; a client that still runs signs in again by itself"),
            Self::Expired => ("ended", "expired; install a new one"),
            Self::Limit => ("limit", "the limit of their number is reached"),
            Self::NoKey => (
                "no_key",
                "the recovery key is missing; copy it into settings/keys of the data folder and restore again, or enter each one again",
            ),
            Self::Unreadable => ("unreadable", "this version cannot read it; use the version that wrote the backup"),
        }
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Tally {
    pub restored: usize,
    /// For each reason: how many, and the first names.
    pub skipped: BTreeMap<Skip, (usize, Vec<String>)>,
}

impl Tally {
    /// `name`: empty if the thing has none that people know.
    pub fn skip(&mut self, reason: Skip, name: &str) {
        let (count, names) = self.skipped.entry(reason).or_default();
        *count += 1;
        if !name.is_empty() && names.len() < NAMED_MAX {
            names
                .push(name.chars().take(NAME_CHARS_MAX).map(|c| if c.is_control() { '\u{fffd}' } else { c }).collect());
        }
    }
}
