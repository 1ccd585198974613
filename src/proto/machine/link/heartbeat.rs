//! Heartbeat: tests a silent connection, and reports it as failed after too many missed answers.

use crate::id::Timestamp;

/// Heartbeat of one connection. Everything received counts as an answer, so a busy link sends no heartbeats. A frozen
/// PBX, whose kernel keeps the connection open, is detected after `(misses_max + 1) * interval_ms` of silence. Each
/// heartbeat has its whole interval, so a node that was frozen itself does not give up the PBX when it resumes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Heartbeat {
    interval_ms: u64,
    misses_max: u32,
    due: Timestamp,
    unanswered: u32,
    requested_at: Option<Timestamp>,
}

/// The action that the heartbeat's timer requires.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Beat {
    /// Nothing to do.
    Quiet,
    /// Send a heartbeat now.
    Send,
    /// Too many heartbeats were missed.
    Dead,
}

impl Heartbeat {
    pub(crate) fn new(interval_ms: u64, misses_max: u32, now: Timestamp) -> Self {
        let interval_ms = interval_ms.max(1);
        Self {
            interval_ms,
            misses_max: misses_max.max(1),
            due: now.after_ms(interval_ms),
            unanswered: 0,
            requested_at: None,
        }
    }

    pub(crate) fn received(&mut self, now: Timestamp) {
        self.due = now.after_ms(self.interval_ms);
        self.unanswered = 0;
    }

    /// A heartbeat was answered. Returns the round-trip time in ms, if one was open.
    pub(crate) fn answered(&mut self, now: Timestamp) -> Option<u64> {
        self.requested_at.take().map(|requested_at| now.ms_from(requested_at))
    }

    /// A request was sent for another reason than silence. Its round-trip time is measured too.
    pub(crate) fn sent(&mut self, now: Timestamp) {
        self.requested_at = Some(now);
    }

    pub(crate) fn beat(&mut self, now: Timestamp) -> Beat {
        if now < self.due {
            return Beat::Quiet;
        }
        if self.unanswered >= self.misses_max {
            return Beat::Dead;
        }
        self.unanswered += 1;
        self.requested_at = Some(now);
        self.due = now.after_ms(self.interval_ms);
        Beat::Send
    }

    pub(crate) fn deadline(&self) -> Timestamp {
        self.due
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn three_missed_answers_are_a_failure_and_any_message_counts_as_one() {
        let mut heartbeat = Heartbeat::new(100, 3, Timestamp(0));
        assert_eq!(heartbeat.beat(Timestamp(99)), Beat::Quiet);
        for at in [100, 200, 300] {
            assert_eq!(heartbeat.beat(Timestamp(at)), Beat::Send);
        }
        assert_eq!(heartbeat.clone().beat(Timestamp(400)), Beat::Dead);
        heartbeat.received(Timestamp(399));
        assert_eq!(heartbeat.beat(Timestamp(400)), Beat::Quiet);
        assert_eq!(heartbeat.deadline(), Timestamp(499));
    }

    #[test]
    fn a_resumed_node_sends_a_heartbeat_before_it_fails_the_link() {
        let mut heartbeat = Heartbeat::new(100, 1, Timestamp(0));
        assert_eq!(heartbeat.beat(Timestamp(100)), Beat::Send);
        let mut heartbeat = Heartbeat::new(100, 1, Timestamp(0));
        assert_eq!(heartbeat.beat(Timestamp(9_000)), Beat::Send);
        assert_eq!(heartbeat.beat(Timestamp(9_000)), Beat::Quiet);
        assert_eq!(heartbeat.beat(Timestamp(9_100)), Beat::Dead);
    }

    #[test]
    fn a_busy_link_asks_nothing() {
        let mut heartbeat = Heartbeat::new(100, 3, Timestamp(0));
        for at in (0..10_000).step_by(99) {
            assert_eq!(heartbeat.beat(Timestamp(at)), Beat::Quiet);
            heartbeat.received(Timestamp(at));
        }
    }
}
