//! Invoke ids of our own requests on one connection.

use std::collections::{BTreeSet, HashMap};

use lyncpin_proto::id::Timestamp;

use super::frame::{REQUEST_ID_MAX, REQUEST_ID_MIN};

/// How long the id of an abandoned request is not reused. A late answer within this time matches no other
/// request. Later answers are not expected: this time is many heartbeat intervals long.
pub(crate) const QUARANTINE_MS: u64 = 600_000;

/// Every id is in use or in quarantine; the service was not sent.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("all invoke ids of the connection are in use")]
pub struct InvokeTableFull;

/// The purpose of each open request, by invoke id. Ids are assigned in a circle, so a free one is reused as
/// late as possible. Each connection has its own table.
#[derive(Debug)]
pub struct InvokeTable<P> {
    next: u16,
    open: HashMap<u16, P>,
    /// Abandoned ids, and when each is free again.
    quarantine: HashMap<u16, Timestamp>,
    /// The abandoned ids by the time when each is free again, earliest first.
    releases: BTreeSet<(Timestamp, u16)>,
}

impl<P> Default for InvokeTable<P> {
    fn default() -> Self {
        Self { next: REQUEST_ID_MIN, open: HashMap::new(), quarantine: HashMap::new(), releases: BTreeSet::new() }
    }
}

impl<P> InvokeTable<P> {
    pub(crate) fn open(&mut self, purpose: P, now: Timestamp) -> Result<u16, InvokeTableFull> {
        while let Some((_, invoke)) = self.releases.first().copied().filter(|(until, _)| *until <= now) {
            self.release(invoke);
        }
        for _ in REQUEST_ID_MIN..=REQUEST_ID_MAX {
            let invoke = self.next;
            self.next = if invoke == REQUEST_ID_MAX { REQUEST_ID_MIN } else { invoke + 1 };
            if !self.open.contains_key(&invoke) && !self.quarantine.contains_key(&invoke) {
                self.open.insert(invoke, purpose);
                return Ok(invoke);
            }
        }
        Err(InvokeTableFull)
    }

    /// Returns the purpose of the request that was answered; `None` if it was abandoned or never existed. A
    /// late answer ends the quarantine of its id. A PBX may answer twice, but not minutes apart.
    pub(crate) fn answered(&mut self, invoke: u16) -> Option<P> {
        self.release(invoke);
        self.open.remove(&invoke)
    }

    /// Gives up the matching requests and puts their ids into quarantine.
    pub(crate) fn abandon(&mut self, now: Timestamp, is_meant: impl Fn(&P) -> bool) {
        let until = now.after_ms(QUARANTINE_MS);
        let mut meant: Vec<u16> =
            self.open.iter().filter(|(_, purpose)| is_meant(purpose)).map(|(invoke, _)| *invoke).collect();
        meant.sort_unstable();
        for invoke in meant {
            self.open.remove(&invoke);
            self.quarantine.insert(invoke, until);
            self.releases.insert((until, invoke));
        }
    }

    fn release(&mut self, invoke: u16) {
        if let Some(until) = self.quarantine.remove(&invoke) {
            self.releases.remove(&(until, invoke));
        }
    }

    #[cfg(test)]
    pub(crate) fn open_count(&self) -> usize {
        self.open.len()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_run_from_1_to_9998_and_round() {
        let mut table = InvokeTable::default();
        for number in 1..=9998u16 {
            assert_eq!(table.open(number, Timestamp(0)), Ok(number));
            assert_eq!(table.answered(number), Some(number));
        }
        assert_eq!(table.open(0, Timestamp(0)), Ok(1));
    }

    #[test]
    fn an_answer_finds_its_request_once() {
        let mut table = InvokeTable::default();
        let invoke = table.open("make call", Timestamp(0)).unwrap();
        assert_eq!(table.answered(invoke), Some("make call"));
        assert_eq!(table.answered(invoke), None);
    }

    #[test]
    fn the_number_of_an_abandoned_request_is_not_reused_while_its_answer_may_come() {
        let mut table = InvokeTable::default();
        let invoke = table.open("late", Timestamp(0)).unwrap();
        table.abandon(Timestamp(0), |purpose| *purpose == "late");
        assert_eq!(table.answered(invoke), None);

        let invoke = table.open("never", Timestamp(0)).unwrap();
        table.abandon(Timestamp(0), |purpose| *purpose == "never");
        for _ in 0..9997 {
            assert_ne!(table.open("other", Timestamp(QUARANTINE_MS - 1)).unwrap(), invoke);
        }
        assert_eq!(table.open("one more", Timestamp(QUARANTINE_MS - 1)), Err(InvokeTableFull));
        assert_eq!(table.open("one more", Timestamp(QUARANTINE_MS)), Ok(invoke));
    }
}
