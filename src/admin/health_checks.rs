//! When a balancer has last checked this process. A node that gets no checks gets no users after a takeover.

use std::sync::LazyLock;
use std::time::{Duration, Instant};

use parking_lot::Mutex;

/// The last check or the first use of this value, and the time between the last two checks.
static LAST: LazyLock<Mutex<(Instant, Option<Duration>)>> = LazyLock::new(|| Mutex::new((Instant::now(), None)));

pub struct Seen {
    pub none_for: Duration,
    pub interval: Option<Duration>,
}

pub(super) fn note() {
    let mut last = LAST.lock();
    *last = (Instant::now(), Some(last.0.elapsed()));
}

pub fn seen() -> Seen {
    let (at, interval) = *LAST.lock();
    Seen { none_for: at.elapsed(), interval }
}
