//! Exponential back-off. It only computes delays, so state machines can use it, too.

use std::time::Duration;

/// The delay after a failure: `first_ms`, doubled with each further failure in a row, at most `ceiling_ms`.
///
/// The caller counts the failures, because only it knows what a success is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Backoff {
    pub first_ms: u64,
    pub ceiling_ms: u64,
}

/// The delays between a supervisor's restarts.
impl Default for Backoff {
    fn default() -> Self {
        Self { first_ms: 1, ceiling_ms: 5_000 }
    }
}

impl Backoff {
    /// The delay after the `nth` failure in a row. `nth` counts from 1.
    pub fn delay_ms(self, nth: u32) -> u64 {
        let factor = 1u64.checked_shl(nth.saturating_sub(1)).unwrap_or(u64::MAX);
        self.first_ms.saturating_mul(factor).min(self.ceiling_ms)
    }

    /// [`Self::delay_ms`], for a timer.
    pub fn delay(self, nth: u32) -> Duration {
        Duration::from_millis(self.delay_ms(nth))
    }

    /// The delay that follows `last_ms`, for a caller that stores the delay and not the count. 0: there was none.
    pub fn after_ms(self, last_ms: u64) -> u64 {
        last_ms.saturating_mul(2).max(self.first_ms).min(self.ceiling_ms)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const BACKOFF: Backoff = Backoff { first_ms: 10, ceiling_ms: 65 };

    #[test]
    fn the_delay_doubles_up_to_its_ceiling() {
        assert_eq!([1, 2, 3, 4, 64, u32::MAX].map(|nth| BACKOFF.delay_ms(nth)), [10, 20, 40, 65, 65, 65]);
    }

    #[test]
    fn a_stored_delay_gives_the_same_series() {
        assert_eq!([0, 10, 20, 40, 65, u64::MAX].map(|last_ms| BACKOFF.after_ms(last_ms)), [10, 20, 40, 65, 65, 65]);
    }
}
