//! Wall-clock time that also follows tokio's paused clock in tests. Deadlines in records are wall-clock time,
//! timers are tokio's.

use std::time::{Duration, SystemTime, UNIX_EPOCH};

use time::UtcDateTime;
use tokio::time::Instant;

use crate::id::Moment;

/// The wall clock's time since 1970. Unlike [`Clock`], it jumps if the clock is adjusted.
pub(crate) fn since_epoch() -> Duration {
    SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default()
}

/// The wall clock's time in milliseconds since 1970. Unlike [`Clock`], it jumps if the clock is adjusted.
pub fn now_ms() -> u64 {
    u64::try_from(since_epoch().as_millis()).unwrap_or(u64::MAX)
}

/// Seconds until this Unix time. Negative if it has passed.
pub fn seconds_until(unix_s: i64) -> i64 {
    unix_s.saturating_sub(i64::try_from(since_epoch().as_secs()).unwrap_or(i64::MAX))
}

/// Reads the wall clock once and then adds monotonic time, so a jump of the wall clock moves no deadline of
/// this process. Copies share the origin.
#[derive(Clone, Copy, Debug)]
pub struct Clock {
    origin: Instant,
    origin_ms: u64,
}

impl Clock {
    pub fn start() -> Self {
        Self::starting_at(Moment(now_ms()))
    }

    /// A clock that shows this time now.
    pub fn starting_at(now: Moment) -> Self {
        Self { origin: Instant::now(), origin_ms: now.0 }
    }

    /// The clock of another machine, which is ahead by this time.
    #[cfg(test)]
    pub fn ahead(self, ms: u64) -> Self {
        Self { origin_ms: self.origin_ms + ms, ..self }
    }

    pub fn now(&self) -> Moment {
        let passed = Instant::now().saturating_duration_since(self.origin);
        Moment(self.origin_ms.saturating_add(u64::try_from(passed.as_millis()).unwrap_or(u64::MAX)))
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
