//! Decides when a session that is in a call takes a snapshot. If the event of a call's end is lost, only that ends it.

use std::collections::{BTreeSet, HashMap};

use lyncpin_protocol::id::{SessionId, Timestamp};

const CHECK_AFTER_MS: u64 = 55_000;
const ROUND_MS: u64 = 1_000;
/// Sessions that are due together, as after a takeover, are spread over this many rounds.
const ROUNDS_MAX: usize = 55;

/// The time of the next snapshot, for each session that is in a call.
#[derive(Debug, Default)]
pub(super) struct LongCalls {
    due_at: HashMap<SessionId, Timestamp>,
    in_order: BTreeSet<(Timestamp, SessionId)>,
    next_round: Timestamp,
}

impl LongCalls {
    pub fn note(&mut self, session: &SessionId, has_calls: bool, now: Timestamp) {
        if let Some(at) = self.due_at.remove(session) {
            self.in_order.remove(&(at, session.clone()));
        }
        if has_calls {
            let at = now.after_ms(CHECK_AFTER_MS);
            self.due_at.insert(session.clone(), at);
            self.in_order.insert((at, session.clone()));
        }
    }

    pub fn deadline(&self) -> Option<Timestamp> {
        self.in_order.first().map(|(at, _)| self.next_round.max(*at))
    }

    /// The sessions that take their snapshot now.
    pub fn take_due(&mut self, now: Timestamp) -> Vec<SessionId> {
        if self.deadline().is_none_or(|at| now < at) {
            return Vec::new();
        }
        self.next_round = now.after_ms(ROUND_MS);

        let round_max = self.in_order.len().div_ceil(ROUNDS_MAX);
        let mut due = Vec::new();
        for (at, session) in self.in_order.iter().take(round_max) {
            if now < *at {
                break;
            }
            due.push(session.clone());
        }
        for session in &due {
            self.note(session, true, now);
        }
        due
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn calls_that_began_together_are_checked_a_few_at_a_time_within_two_minutes() {
        let sessions = BTreeSet::from_iter((0..1_100).map(|n| SessionId::new(format!("s{n}"))));
        let (mut calls, mut checked) = (LongCalls::default(), BTreeSet::new());
        sessions.iter().for_each(|session| calls.note(session, true, Timestamp(0)));
        while let Some(now) = calls.deadline().filter(|at| at.0 < 115_000) {
            let due = calls.take_due(now);
            assert_eq!((due.len(), calls.take_due(now).len()), (20, 0));
            checked.extend(due);
        }
        assert_eq!(checked, sessions);
        sessions.iter().for_each(|session| calls.note(session, false, Timestamp(115_000)));
        assert_eq!(calls.deadline(), None);
    }
}
