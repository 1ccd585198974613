//! The outcome of a restore for one kind of thing: how many came back, and why the others did not.

use std::collections::BTreeMap;

/// Names that are listed for each reason. The rest is counted.
const NAMED_MAX: usize = 20;
const NAME_CHARS_MAX: usize = 128;

/// Why something in a backup is not restored.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Skip {
    Present,
    Changed,
    Removed,
    PhoneTaken,
    SignedIn,
    NoRight,
    Ended,
    Limit,
    NoKey,
    Unreadable,
}

impl Skip {
    /// A stable name, and the reason in words.
    pub fn describe(self) -> (&'static str, &'static str) {
        match self {
            Self::Present => ("present", "already here"),
            Self::Changed => ("changed", "different here, and left as it is here"),
            Self::Removed => ("removed", "removed after the backup; restore with --also-removed if that was a mistake"),
            Self::PhoneTaken => ("phone_taken", "another user has that phone now"),
            Self::SignedIn => ("signed_in", "the user has signed in again"),
            Self::NoRight => ("no_right", "the list of users does not give the user that phone"),
            Self::Ended => ("ended", "ended; a client that still runs signs in again by itself"),
            Self::Limit => ("limit", "the limit of their number is reached"),
            Self::NoKey => ("no_key", "copy the saved folder settings/keys into the data folder, and restore again"),
            Self::Unreadable => ("unreadable", "this version cannot read it; use the version that wrote the backup"),
        }
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Tally {
    pub restored: usize,
    /// For each reason: how many, and the first names.
    pub skipped: BTreeMap<Skip, (usize, Vec<String>)>,
}

impl Tally {
    pub fn skip(&mut self, reason: Skip, name: &str) {
        let (count, names) = self.skipped.entry(reason).or_default();
        *count += 1;
        if names.len() < NAMED_MAX {
            names
                .push(name.chars().take(NAME_CHARS_MAX).map(|c| if c.is_control() { '\u{fffd}' } else { c }).collect());
        }
    }
}
