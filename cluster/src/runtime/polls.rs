//! Pauses between two polls. Waking a thread costs more than most polls, so the polls of a process wake together.

use std::sync::OnceLock;
use std::time::Duration;

use tokio::time::{Instant, Sleep, sleep_until};

static ORIGIN: OnceLock<Instant> = OnceLock::new();

/// From now on, each pause ends at a multiple of its period. A simulation must not call this: its seed must decide all times.
pub fn align() {
    ORIGIN.get_or_init(Instant::now);
}

/// Lasts one `period` on average, and between half of it and one and a half.
pub fn pause(period: Duration) -> Sleep {
    sleep_until(next(period))
}

/// The end of a [`pause`] that begins now.
pub fn next(period: Duration) -> Instant {
    let due = Instant::now() + period;
    ORIGIN.get().map_or(due, |origin| *origin + nearest_multiple(due - *origin, period))
}

fn nearest_multiple(time: Duration, period: Duration) -> Duration {
    let latest = time + period / 2;
    let excess_ns = latest.as_nanos().checked_rem(period.as_nanos()).unwrap_or_default();
    latest - Duration::from_nanos(excess_ns as u64)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn polls_that_began_at_different_times_meet() {
        let ms = Duration::from_millis;
        let cases = [(451, 100), (549, 100), (376, 250), (749, 500), (550, 100), (7, 0)];
        let ends = cases.map(|(due, period)| nearest_multiple(ms(due), ms(period)));
        assert_eq!(ends, [500, 500, 500, 500, 600, 7].map(ms));
    }
}
