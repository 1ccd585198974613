//! Recognizes refusals that repeat: a client that is refused may try again every few seconds.

use std::collections::VecDeque;

use super::entry::{Entry, Kind};

/// A refusal of the same user for the same reason is recorded again after this time.
const REPEATED_MS: u64 = 600_000;
const KNOWN_MAX: usize = 512;

/// The latest recorded refusals, oldest first.
#[derive(Default)]
pub(super) struct Repeats(VecDeque<Entry>);

impl Repeats {
    /// Whether the entry adds nothing to one that was just recorded.
    pub fn has(&mut self, entry: &Entry) -> bool {
        if entry.kind != Kind::Refusal && entry.reason != Entry::PHONE_REFUSED {
            return false;
        }
        let is_over = |previous: &Entry| entry.at_ms.abs_diff(previous.at_ms) >= REPEATED_MS;
        while self.0.front().is_some_and(is_over) || self.0.len() >= KNOWN_MAX {
            self.0.pop_front();
        }
        let is_same = |previous: &Entry| {
            (&previous.user, &previous.user_name, &previous.reason, &previous.number, &previous.device)
                == (&entry.user, &entry.user_name, &entry.reason, &entry.number, &entry.device)
        };
        if self.0.iter().any(is_same) {
            return true;
        }
        self.0.push_back(entry.clone());
        false
    }
}
