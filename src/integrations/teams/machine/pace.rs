//! The rate limit for one quota of Graph.

use lyncpin_cluster::backoff::Backoff;
use lyncpin_proto::id::Timestamp;

/// A caller that is late may catch up on this much time.
const BURST_MS: u64 = 200;
const IN_FLIGHT_MAX: usize = 64;
const BACKOFF: Backoff = Backoff { first_ms: 100, ceiling_ms: 15_000 };

/// Spaces requests evenly. It starts without credit, so a successor need not know what was sent before.
#[derive(Debug)]
pub(super) struct Pace {
    interval_us: u64,
    next_us: u64,
    in_flight: usize,
    /// In a row. Requests that were in flight together count once.
    failures: u32,
    failed_at: Timestamp,
}

impl Pace {
    pub fn new(per_second: u32, now: Timestamp) -> Self {
        let interval_us = 1_000_000_u64.div_ceil(per_second.max(1).into());
        Self { interval_us, next_us: now.0 * 1_000, in_flight: 0, failures: 0, failed_at: now }
    }

    pub fn allows(&self, now: Timestamp) -> bool {
        let backs_off = self.failures > 0 && now < self.failed_at.after_ms(BACKOFF.delay_ms(self.failures));
        !backs_off && self.in_flight < IN_FLIGHT_MAX && self.next_us <= now.0 * 1_000
    }

    pub fn sent(&mut self, now: Timestamp) {
        self.in_flight += 1;
        self.next_us = self.next_us.max(now.0.saturating_sub(BURST_MS) * 1_000) + self.interval_us;
    }

    pub fn answered(&mut self, has_failed: bool, sent_at: Timestamp, now: Timestamp) {
        self.in_flight -= 1;
        if !has_failed {
            self.failures = 0;
        } else if sent_at >= self.failed_at {
            self.failures = self.failures.saturating_add(1);
            self.failed_at = now;
        }
    }
}
