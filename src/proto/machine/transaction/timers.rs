//! The timers of a transaction over a reliable transport (RFC 3261 §17), for sessions, calls and subscriptions.

use lyncpin_cluster::backoff::Backoff;

use crate::id::Timestamp;
use crate::machine::rules::{T1_MS, T2_MS, TIMER_F_MS};

/// When a transaction that begins at this time is given up: Timer B, F or H.
pub fn timeout_at(start: Timestamp) -> Timestamp {
    start.after_ms(TIMER_F_MS)
}

/// The next time at which a response to an INVITE is sent, until its ACK or PRACK arrives.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Retransmission {
    pub at: Timestamp,
    /// Between the last transmission and this one.
    pub interval_ms: u64,
}

impl Retransmission {
    /// For a response that is sent now for the first time.
    pub fn first(now: Timestamp) -> Self {
        Self { at: now.after_ms(T1_MS), interval_ms: T1_MS }
    }

    /// For a response that is sent again now, after `interval_ms`. The interval doubles: for a final response up to T2
    /// (RFC 3261 §13.3.1.4), for a provisional one without a limit (RFC 3262 §3).
    pub fn next(status: u16, interval_ms: u64, now: Timestamp) -> Self {
        let ceiling_ms = if status >= 200 { T2_MS } else { u64::MAX };
        let interval_ms = Backoff { first_ms: T1_MS, ceiling_ms }.after_ms(interval_ms);
        Self { at: now.after_ms(interval_ms), interval_ms }
    }
}

#[cfg(test)]
mod tests {
    use std::iter::successors;

    use super::*;

    fn times(status: u16) -> Vec<u64> {
        let next = |last: &Retransmission| Some(Retransmission::next(status, last.interval_ms, last.at));
        let all = successors(Some(Retransmission::first(Timestamp(0))), next);
        all.take_while(|one| one.at < timeout_at(Timestamp(0))).map(|one| one.at.0).collect()
    }

    #[test]
    fn only_a_final_response_has_a_longest_interval() {
        // RFC 3261 §13.3.1.4, RFC 3262 §3.
        assert_eq!(times(200), [500, 1_500, 3_500, 7_500, 11_500, 15_500, 19_500, 23_500, 27_500, 31_500]);
        assert_eq!(times(183), [500, 1_500, 3_500, 7_500, 15_500, 31_500]);
    }
}
