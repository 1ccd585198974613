//! A histogram of durations: bounded memory, under 1 % error, from a microsecond to a day.

use std::time::Duration;

use hdrhistogram::Histogram;
use parking_lot::Mutex;

/// Longer durations count as this.
const LONGEST_US: u64 = 24 * 3_600 * 1_000_000;
const SIGNIFICANT_DIGITS: u8 = 2;

/// Written by many tasks at once.
#[derive(Debug)]
pub struct Meter(Mutex<Recorded>);

#[derive(Debug)]
struct Recorded {
    histogram: Histogram<u64>,
    /// Exact, unlike that of the histogram.
    max_us: u64,
}

impl Default for Meter {
    fn default() -> Self {
        let histogram = Histogram::new_with_max(LONGEST_US, SIGNIFICANT_DIGITS).expect("the bounds are valid");
        Self(Mutex::new(Recorded { histogram, max_us: 0 }))
    }
}

impl Meter {
    pub(crate) fn record(&self, took: Duration) {
        let us = u64::try_from(took.as_micros()).unwrap_or(u64::MAX);
        let mut recorded = self.0.lock();
        recorded.histogram.saturating_record(us);
        recorded.max_us = recorded.max_us.max(us);
    }

    pub(crate) fn count(&self) -> u64 {
        self.0.lock().histogram.len()
    }

    pub(crate) fn max_us(&self) -> u64 {
        self.0.lock().max_us
    }

    /// The value that `per_mille` of all are at or below, rounded up to its bucket's end; 0 when empty.
    pub(crate) fn quantile_us(&self, per_mille: u64) -> u64 {
        let recorded = self.0.lock();
        recorded.histogram.value_at_quantile(per_mille as f64 / 1000.0).min(recorded.max_us)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn quantiles_of_one_to_a_thousand_are_within_two_percent() {
        let meter = Meter::default();
        (1..=1000).for_each(|ms| meter.record(Duration::from_millis(ms)));
        assert_eq!(meter.count(), 1000);
        assert_eq!(meter.max_us(), 1_000_000);
        for (per_mille, us) in [(500, 500_000), (900, 900_000), (990, 990_000)] {
            let got = meter.quantile_us(per_mille);
            assert!(got >= us && got <= us + us / 50, "{per_mille}: {got}");
        }
    }

    #[test]
    fn an_empty_meter_returns_zero() {
        assert_eq!(Meter::default().quantile_us(990), 0);
    }
}
