//! Restart intensity and back-off.

use std::collections::VecDeque;
use std::time::Duration;

pub use lyncpin_cluster::backoff::Backoff;
use tokio::time::Instant;

/// OTP's `intensity` and `period`: at most `restarts_max` restarts within `period_ms`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Intensity {
    pub restarts_max: u32,
    pub period_ms: u64,
}

impl Default for Intensity {
    fn default() -> Self {
        Self { restarts_max: 5, period_ms: 10_000 }
    }
}

/// The restarts of the last period, at most `restarts_max`.
#[derive(Clone, Debug, Default)]
pub struct Window {
    restarts: VecDeque<Instant>,
}

impl Window {
    /// Counts a restart. Returns its number within the period, from 1. `None`: this is one restart too many.
    pub(crate) fn admit(&mut self, now: Instant, intensity: Intensity) -> Option<u32> {
        let period = Duration::from_millis(intensity.period_ms);
        while self.restarts.pop_front_if(|at| now.duration_since(*at) > period).is_some() {}
        let nth = u32::try_from(self.restarts.len()).ok()?.checked_add(1)?;
        if nth > intensity.restarts_max {
            return None;
        }
        self.restarts.push_back(now);
        Some(nth)
    }

    /// Whether the last restart was more than a period ago.
    pub(crate) fn is_quiet(&self, now: Instant, intensity: Intensity) -> bool {
        self.restarts.back().is_none_or(|at| now.duration_since(*at) > Duration::from_millis(intensity.period_ms))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const TWICE_A_SECOND: Intensity = Intensity { restarts_max: 2, period_ms: 1000 };

    #[test]
    fn one_restart_more_than_the_intensity_within_the_period_is_too_many() {
        let start = Instant::now();
        let at = |ms| start + Duration::from_millis(ms);
        let mut window = Window::default();
        assert_eq!(window.admit(at(0), TWICE_A_SECOND), Some(1));
        assert_eq!(window.admit(at(900), TWICE_A_SECOND), Some(2));
        assert_eq!(window.admit(at(1000), TWICE_A_SECOND), None);
    }

    #[test]
    fn the_period_slides() {
        let start = Instant::now();
        let at = |ms| start + Duration::from_millis(ms);
        let mut window = Window::default();
        for (ms, nth) in [(0, Some(1)), (900, Some(2)), (1001, Some(2)), (1800, None), (1901, Some(2))] {
            assert_eq!(window.admit(at(ms), TWICE_A_SECOND), nth, "at {ms} ms");
        }
        assert!(!window.is_quiet(at(2901), TWICE_A_SECOND));
        assert!(window.is_quiet(at(2902), TWICE_A_SECOND));
    }
}
