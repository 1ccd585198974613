//! How far the nearest other voter is from the leader.

use std::time::Duration;

use parking_lot::Mutex;
use tokio::time::Instant;

/// A slow line must carry this many entries within the time limit of an append.
pub(super) const WINDOW_MAX: usize = 16;
/// The window has one more entry for each such part of the round trip.
const ENTRY_MS: u128 = 4;
/// Longer than the time between two heartbeats. They wait for no disk, so a slow disk does not count as distance.
const PERIOD: Duration = Duration::from_millis(200);

/// The shortest round trip of an append or heartbeat, in the last two periods.
#[derive(Default)]
pub(crate) struct Distance(Mutex<Periods>);

#[derive(Default)]
struct Periods {
    began: Option<Instant>,
    current: Duration,
    previous: Duration,
}

impl Distance {
    /// A voter has just answered a request that was sent at this time.
    pub(super) fn record_answer(&self, sent_at: Instant) {
        let (now, mut periods) = (Instant::now(), self.0.lock());
        if periods.began.is_some_and(|began| now - began < PERIOD) {
            periods.current = periods.current.min(now - sent_at);
        } else {
            *periods = Periods { began: Some(now), current: now - sent_at, previous: periods.current };
        }
    }

    /// Further entries are sent to a voter while fewer than this many are unanswered. With a near voter it is 1:
    /// few large messages cost less than many small ones.
    pub(crate) fn window(&self) -> usize {
        let periods = self.0.lock();
        let entries = 1 + periods.current.min(periods.previous).as_millis() / ENTRY_MS;
        usize::try_from(entries).map_or(WINDOW_MAX, |entries| entries.min(WINDOW_MAX))
    }
}
