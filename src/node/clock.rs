//! The time since 1970. Times in records are in the pair's time (`failover::pair_time`), timers are tokio's.

use std::sync::OnceLock;
use std::sync::atomic::{AtomicI64, Ordering};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use lyncpin_protocol::id::Timestamp;
use time::UtcDateTime;
use tokio::time::Instant;

/// The pair's time, in a process that is a voter.
static PAIR: OnceLock<Clock> = OnceLock::new();

/// From now on, [`now_ms`] and [`Clock::start`] return the time that this process's voter keeps.
pub fn use_pair_time() {
    PAIR.get_or_init(|| Clock::starting_at(Timestamp(wall_ms())).adjustable());
}

/// The wall clock's time since 1970. Unlike [`Clock`], it jumps if the clock is adjusted.
#[allow(clippy::disallowed_methods, reason = "this is the one place that reads the wall clock")]
pub fn since_epoch() -> Duration {
    SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default()
}

/// The wall clock's time since 1970 ([`since_epoch`]), in milliseconds. Never for a time that another machine compares
/// with its own.
pub fn wall_ms() -> u64 {
    u64::try_from(since_epoch().as_millis()).unwrap_or(u64::MAX)
}

/// Milliseconds since 1970: the pair's time on a machine of a pair, otherwise the wall clock's.
pub fn now_ms() -> u64 {
    PAIR.get().map_or_else(wall_ms, |clock| clock.now().0)
}

/// The value that [`now_ms`] returned when the wall clock showed this time.
pub fn from_wall_ms(at_ms: u64) -> u64 {
    let Some(clock) = PAIR.get() else { return at_ms };
    at_ms.saturating_add(clock.now().0).saturating_sub(wall_ms())
}

/// Seconds until this Unix time. Negative if it has passed.
pub fn seconds_until(unix_s: i64) -> i64 {
    unix_s.saturating_sub(i64::try_from(since_epoch().as_secs()).unwrap_or(i64::MAX))
}

/// Reads the wall clock once and then adds monotonic time, so a jump of the wall clock moves no deadline of
/// this process. It follows tokio's paused clock in tests. Copies share the origin and the adjustment.
#[derive(Clone, Copy, Debug)]
pub struct Clock {
    origin: Instant,
    origin_ms: u64,
    adjustment_ms: Option<&'static AtomicI64>,
}

impl Clock {
    pub fn start() -> Self {
        PAIR.get().copied().unwrap_or_else(|| Self::starting_at(Timestamp(wall_ms())))
    }

    /// A clock that shows this time now.
    pub fn starting_at(now: Timestamp) -> Self {
        Self { origin: Instant::now(), origin_ms: now.0, adjustment_ms: None }
    }

    /// This clock, with an adjustment that can be set. Its eight bytes are never freed, so that a clock stays `Copy`.
    pub(crate) fn adjustable(self) -> Self {
        Self { adjustment_ms: Some(self.adjustment_ms.unwrap_or_else(|| Box::leak(Box::default()))), ..self }
    }

    pub(crate) fn adjustment_ms(&self) -> i64 {
        self.adjustment_ms.map_or(0, |ms| ms.load(Ordering::Relaxed))
    }

    /// Has no effect unless the clock is [adjustable](Self::adjustable).
    pub(crate) fn set_adjustment_ms(&self, ms: i64) {
        if let Some(adjustment_ms) = self.adjustment_ms {
            adjustment_ms.store(ms, Ordering::Relaxed);
        }
    }

    /// The clock of another machine, which is ahead by this time.
    pub fn ahead(self, ms: u64) -> Self {
        Self { origin_ms: self.origin_ms + ms, ..self }
    }

    pub fn now(&self) -> Timestamp {
        Timestamp(self.unadjusted().0.saturating_add_signed(self.adjustment_ms()))
    }

    pub(crate) fn unadjusted(&self) -> Timestamp {
        let passed = Instant::now().saturating_duration_since(self.origin);
        Timestamp(self.origin_ms.saturating_add(u64::try_from(passed.as_millis()).unwrap_or(u64::MAX)))
    }
}

/// "2025-12-21 06:41:43", for tables.
pub fn utc(at_ms: u64) -> String {
    let at = UtcDateTime::UNIX_EPOCH.saturating_add(time::Duration::seconds((at_ms / 1_000).cast_signed()));
    let ((year, month, day), (hour, minute, second)) = (at.to_calendar_date(), at.as_hms());
    format!("{year:04}-{:02}-{day:02} {hour:02}:{minute:02}:{second:02}", u8::from(month))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn dates_are_right_around_leap_days_and_years() {
        for (at_s, text) in [
            (0, "1970-01-01 00:00:00"),
            (951_782_399, "2000-02-28 23:59:59"),
            (951_782_400, "2000-02-29 00:00:00"),
            (1_709_251_200, "2024-03-01 00:00:00"),
            (1_767_225_599, "2025-12-31 23:59:59"),
            (4_107_542_400, "2100-03-01 00:00:00"),
            (u64::MAX / 1_000, "9999-12-31 23:59:59"),
        ] {
            assert_eq!(utc(at_s * 1_000), text);
        }
    }
}
