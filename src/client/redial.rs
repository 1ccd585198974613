//! Back-off before a lost connection is opened again.

use std::time::Duration;

const REDIAL_MS: u64 = 20;
const REDIAL_MS_MAX: u64 = 1_000;
/// A connection that lasts this long counts as successful. A load balancer without a server accepts a
/// connection and closes it; without a back-off the client would retry thousands of times a second.
const STAYED_MS: u64 = 100;

/// The wait before the next attempt.
pub(super) struct Redial {
    refused_ms: u64,
    /// After a connection that ended too early.
    ended_ms: u64,
}

impl Redial {
    pub const FIRST: Self = Self { refused_ms: REDIAL_MS, ended_ms: 1 };

    pub fn refused(&mut self) -> Duration {
        let wait_ms = self.refused_ms;
        self.refused_ms = (wait_ms * 2).min(REDIAL_MS_MAX);
        Duration::from_millis(wait_ms)
    }

    /// The wait after a connection has ended: none if it lasted `STAYED_MS`.
    pub fn ended(&mut self, lasted: Duration) -> Duration {
        self.refused_ms = REDIAL_MS;
        if lasted >= Duration::from_millis(STAYED_MS) {
            *self = Self::FIRST;
            return Duration::ZERO;
        }
        let wait_ms = self.ended_ms;
        self.ended_ms = (wait_ms * 2).min(STAYED_MS);
        Duration::from_millis(wait_ms)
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
