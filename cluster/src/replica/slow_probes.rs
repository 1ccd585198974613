//! Decides whether a voter is too far away for the pace. One quick answer proves that it is not.

use std::time::Duration;

use crate::timers::Timers;

/// About five seconds of probes. A busy machine or a full line answers one of them quickly.
const IN_A_ROW: u32 = 10;

/// The slow answers since the last quick or missing one.
#[derive(Default)]
pub(super) struct SlowProbes {
    count: u32,
    quickest: Option<Duration>,
}

impl SlowProbes {
    /// `None`: the probe was not answered.
    pub fn record(&mut self, took: Option<Duration>, timers: Timers) {
        *self = match took.filter(|took| !timers.carry(*took)) {
            Some(took) => {
                Self { count: self.count.saturating_add(1), quickest: Some(self.quickest.unwrap_or(took).min(took)) }
            }
            None => Self::default(),
        };
    }

    pub fn is_in_doubt(&self) -> bool {
        (1..IN_A_ROW).contains(&self.count)
    }

    /// `Some`: the voter is too far away.
    pub fn round_trip(&self) -> Option<Duration> {
        self.quickest.filter(|_| self.count >= IN_A_ROW)
    }
}
