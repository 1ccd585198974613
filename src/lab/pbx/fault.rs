//! Simulated faults of one link.

use std::time::Duration;

use serde::{Deserialize, Serialize};

/// The active faults of one link. Freezing and refusing also concern sleeping tasks, which are notified separately.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Faults {
    /// New connections are refused, because the port is closed.
    pub refuses: bool,
    /// Nothing is read or written. Connections stay open, and the kernel continues to accept new ones.
    pub frozen: bool,
    /// Delay of answers. Events behind them wait, too.
    pub answer_delay_ms: u64,
    /// Every n-th answer is dropped; 0: none.
    pub drop_answer_every: u64,
    pub answers_twice: bool,
    /// The status in the answer to RequestSystemStatus; `normal` without a fault.
    pub system_status: String,
    #[serde(skip)]
    answers: u64,
}

impl Default for Faults {
    fn default() -> Self {
        Self {
            refuses: false,
            frozen: false,
            answer_delay_ms: 0,
            drop_answer_every: 0,
            answers_twice: false,
            system_status: "normal".to_owned(),
            answers: 0,
        }
    }
}

impl Faults {
    /// How many times to send the next answer.
    pub(crate) fn copies_of_next_answer(&mut self) -> usize {
        self.answers += 1;
        if self.drop_answer_every > 0 && self.answers.is_multiple_of(self.drop_answer_every) {
            return 0;
        }
        1 + usize::from(self.answers_twice)
    }

    /// Counts from now: the `every`-th answer from here is the first to be dropped.
    pub(crate) fn drop_every(&mut self, every: u64) {
        self.drop_answer_every = every;
        self.answers = 0;
    }

    pub(crate) fn answer_delay(&self) -> Option<Duration> {
        (self.answer_delay_ms > 0).then(|| Duration::from_millis(self.answer_delay_ms))
    }
}
