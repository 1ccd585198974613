//! Whether all recent attempts of one kind have failed, such as the calls over one link.
//!
//! One person may mistype any number of times, so it takes several people. One success clears all failures before it.

use std::collections::BTreeMap;

use lyncpin_protocol::id::Timestamp;

/// A failure counts for this long.
const RECENT_MS: u64 = 300_000;
/// A person is dropped after this long without an attempt.
const KEPT_MS: u64 = 3_600_000;
const PEOPLE_MAX: usize = 1_024;
/// It takes this many people. Two are enough if each of them has failed this many times.
const SEVERAL: usize = 3;

/// Whether a further failure of the same person shows anything new.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Repeats {
    Count,
    /// The client retries by itself. Otherwise a few clients that were never set up would cause a permanent alarm.
    Ignore,
}

#[derive(Debug, Default)]
pub struct Attempts {
    successes: u64,
    /// The people whose latest attempt has failed.
    failed: BTreeMap<String, Failures>,
    last_cause: String,
}

#[derive(Debug)]
struct Failures {
    /// The value of `successes` while they were counted.
    round: u64,
    count: usize,
    counted_at: Timestamp,
    tried_at: Timestamp,
}

#[derive(Debug, PartialEq, Eq)]
pub struct AllFailed {
    pub people: usize,
    pub last_cause: String,
}

impl Failures {
    fn recent(&self, round: u64, now: Timestamp) -> usize {
        if self.round == round && now.ms_from(self.counted_at) < RECENT_MS { self.count } else { 0 }
    }
}

impl Attempts {
    pub fn succeeded(&mut self, person: &str) {
        self.successes += 1;
        self.failed.remove(person);
    }

    pub fn failed(&mut self, person: &str, cause: &str, repeats: Repeats, now: Timestamp) {
        let mut count = 1;
        if let Some(earlier) = self.failed.get_mut(person) {
            earlier.tried_at = now;
            if repeats == Repeats::Ignore {
                return;
            }
            count += earlier.recent(self.successes, now);
        } else {
            self.failed.retain(|_, failures| now.ms_from(failures.tried_at) < KEPT_MS);
            if self.failed.len() >= PEOPLE_MAX {
                return;
            }
        }
        let failures = Failures { round: self.successes, count, counted_at: now, tried_at: now };
        self.failed.insert(person.to_owned(), failures);
        cause.clone_into(&mut self.last_cause);
    }

    pub fn all_failed(&self, now: Timestamp) -> Option<AllFailed> {
        let people_with = |count: usize| {
            self.failed.values().filter(|failures| failures.recent(self.successes, now) >= count).count()
        };
        let people = people_with(1);
        (people >= SEVERAL || people_with(SEVERAL) >= 2)
            .then(|| AllFailed { people, last_cause: self.last_cause.clone() })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A letter is a person: `a` fails, `A` succeeds. A dot is a minute. Returns the people of the alarm at the end.
    fn alarm(script: &str, repeats: Repeats) -> Option<usize> {
        let mut attempts = Attempts::default();
        let mut now = Timestamp(0);
        for step in script.chars() {
            let person = step.to_ascii_lowercase().to_string();
            match step {
                '.' => now = now.after_ms(60_000),
                'a'..='z' => attempts.failed(&person, "refused", repeats, now),
                _ => attempts.succeeded(&person),
            }
        }
        attempts.all_failed(now).map(|failed| failed.people)
    }

    #[test]
    fn it_takes_several_people_and_no_success() {
        for (script, expected) in [
            ("aaaaaaaaaa", None),
            ("aaaaaaaaab", None),
            ("ababab", Some(2)),
            ("Dabc", Some(3)),
            ("abcD", None),
            ("abDc", None),
            ("abcDabc", Some(3)),
            ("abc....", Some(3)),
            ("abc.....", None),
            ("a...b...c", None),
            ("abc....abc....", Some(3)),
        ] {
            assert_eq!(alarm(script, Repeats::Count), expected, "{script}");
        }
    }

    #[test]
    fn clients_that_retry_count_once() {
        for (script, expected) in
            [("abc", Some(3)), ("ababab", None), ("abcDabc", None), ("abc...abc...abc", None), ("abcABCabc", Some(3))]
        {
            assert_eq!(alarm(script, Repeats::Ignore), expected, "{script}");
        }
    }
}
