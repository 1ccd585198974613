//! The time limit of work whose length depends on the phone system: it may take any time while it makes progress.

use std::time::Duration;

use tokio::time::Instant;

/// Watches how much work is left, such as the sessions of a node that drains.
#[derive(Debug)]
pub struct StallTimer {
    left: usize,
    fell_at: Instant,
}

impl StallTimer {
    pub fn begin() -> Self {
        Self { left: 0, fell_at: Instant::now() }
    }

    pub fn observe(&mut self, left: usize) {
        if left < self.left {
            self.fell_at = Instant::now();
        }
        self.left = left;
    }

    /// The time since the work last became less, or since the beginning.
    pub fn stalled_for(&self) -> Duration {
        self.fell_at.elapsed()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn only_less_work_is_progress() {
        let mut stall_timer = StallTimer::begin();
        for (left, stalled_s) in [(9, 100), (8, 0), (8, 100), (20, 200), (19, 0), (0, 0), (0, 100)] {
            tokio::time::advance(Duration::from_secs(100)).await;
            stall_timer.observe(left);
            assert_eq!(stall_timer.stalled_for().as_secs(), stalled_s, "{left}");
        }
    }
}
