//! A limit of requests a second, as a real phone system has. Requests are served in order of arrival, at even intervals,
//! for all connections together. Idle time is not saved for a burst. Answers and events do not count.

use std::time::Duration;

use tokio::time::Instant;

/// Gives each request the time at which it is served. The default has no limit.
#[derive(Debug, Default)]
pub struct RequestLimit {
    interval: Duration,
    /// The earliest time for the next request.
    free_at: Option<Instant>,
}

impl RequestLimit {
    /// 0 removes the limit. Requests that wait already keep their times.
    pub fn set(&mut self, requests_per_s: u32) {
        self.interval = Duration::from_secs(1).checked_div(requests_per_s).unwrap_or_default();
    }

    /// Returns the time for a request that arrives now.
    pub fn reserve(&mut self, now: Instant) -> Instant {
        let at = self.free_at.unwrap_or(now).max(now);
        self.free_at = Some(at + self.interval);
        at
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn requests_are_spaced_evenly_and_idle_time_is_not_saved() {
        let (began, mut limit) = (Instant::now(), RequestLimit::default());
        for (requests_per_s, arrives_ms, served_ms) in [
            (0, 0, 0),
            (200, 0, 0),
            (200, 0, 5),
            (200, 1, 10),
            (200, 900, 900),
            (200, 900, 905),
            (0, 900, 910),
            (0, 900, 910),
            (0, 911, 911),
        ] {
            limit.set(requests_per_s);
            let at = limit.reserve(began + Duration::from_millis(arrives_ms));
            assert_eq!(at - began, Duration::from_millis(served_ms));
        }
    }
}
