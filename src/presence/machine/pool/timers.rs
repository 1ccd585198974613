//! Deadlines of many subjects, each with at most one.

use std::collections::{BTreeMap, BTreeSet};

use lyncpin_proto::id::Timestamp;

#[derive(Debug)]
pub(super) struct Timers<S> {
    by_time: BTreeSet<(Timestamp, S)>,
    by_subject: BTreeMap<S, Timestamp>,
}

impl<S: Ord + Clone> Timers<S> {
    pub fn new() -> Self {
        Self { by_time: BTreeSet::new(), by_subject: BTreeMap::new() }
    }

    /// Replaces the subject's deadline. `None` removes it.
    pub fn set(&mut self, subject: S, at: Option<Timestamp>) {
        let previous = match at {
            Some(at) => self.by_subject.insert(subject.clone(), at),
            None => self.by_subject.remove(&subject),
        };
        if previous == at {
            return;
        }
        if let Some(previous) = previous {
            self.by_time.remove(&(previous, subject.clone()));
        }
        if let Some(at) = at {
            self.by_time.insert((at, subject));
        }
    }

    pub fn next(&self) -> Option<Timestamp> {
        self.by_time.first().map(|(at, _)| *at)
    }

    /// Removes and returns a subject whose deadline has passed, the earliest first.
    pub fn pop_due(&mut self, now: Timestamp) -> Option<S> {
        let (at, _) = self.by_time.first()?;
        if *at > now {
            return None;
        }
        let (_, subject) = self.by_time.pop_first()?;
        self.by_subject.remove(&subject);
        Some(subject)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_subject_has_one_deadline_and_the_earliest_comes_first() {
        let mut timers = Timers::new();
        timers.set("a", Some(Timestamp(30)));
        timers.set("b", Some(Timestamp(20)));
        timers.set("a", Some(Timestamp(10)));
        timers.set("c", Some(Timestamp(15)));
        timers.set("c", None);
        assert_eq!(timers.next(), Some(Timestamp(10)));
        assert_eq!(timers.pop_due(Timestamp(9)), None);
        assert_eq!([timers.pop_due(Timestamp(20)), timers.pop_due(Timestamp(20))], [Some("a"), Some("b")]);
        assert_eq!((timers.next(), timers.pop_due(Timestamp(99))), (None, None));
    }
}
