//! Back-off before a lost connection is opened again.

use std::time::Duration;

use lyncpin_cluster::backoff::Backoff;

/// A connection that lasts this long counts as successful. A load balancer without a server accepts a
/// connection and closes it; without a back-off the client would retry thousands of times a second.
const STAYED_MS: u64 = 100;
const REFUSED: Backoff = Backoff { first_ms: 20, ceiling_ms: 1_000 };
const ENDED_EARLY: Backoff = Backoff { first_ms: 1, ceiling_ms: STAYED_MS };

/// The failed attempts in a row.
pub(super) struct Redial {
    refused: u32,
    ended_early: u32,
}

impl Redial {
    pub const FIRST: Self = Self { refused: 0, ended_early: 0 };

    pub fn refused(&mut self) -> Duration {
        self.refused = self.refused.saturating_add(1);
        REFUSED.delay(self.refused)
    }

    /// The wait after a connection has ended: none if it lasted `STAYED_MS`.
    pub fn ended(&mut self, lasted: Duration) -> Duration {
        if lasted >= Duration::from_millis(STAYED_MS) {
            *self = Self::FIRST;
            return Duration::ZERO;
        }
        *self = Self { refused: 0, ended_early: self.ended_early.saturating_add(1) };
        ENDED_EARLY.delay(self.ended_early)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_short_connection_is_retried_after_a_pause_and_a_long_one_at_once() {
        let mut redial = Redial::FIRST;
        let mut ended = |lasted_ms| redial.ended(Duration::from_millis(lasted_ms)).as_millis();
        let short: Vec<u128> = (0..9).map(|_| ended(3)).collect();
        assert_eq!(short, [1, 2, 4, 8, 16, 32, 64, 100, 100]);
        assert_eq!(ended(STAYED_MS), 0);
        assert_eq!(ended(3), 1, "it begins again");
        let refused: Vec<u128> = (0..7).map(|_| redial.refused().as_millis()).collect();
        assert_eq!(refused, [20, 40, 80, 160, 320, 640, 1_000]);
    }
}
