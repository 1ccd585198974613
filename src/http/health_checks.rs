//! The answer of `/livez`, and when a balancer has last checked this process. A node that gets no checks gets no users
//! after a takeover.

use std::sync::LazyLock;
use std::time::{Duration, Instant};

use parking_lot::Mutex;

use crate::Backend;

/// With this query, `/livez` names the pair.
pub const PAIR_QUERY: &str = "pair";
/// The answer without that query.
const ALIVE: &str = "ok\n";

/// The last check or the first use of this value, and the time between the last two checks.
static LAST: LazyLock<Mutex<(Instant, Option<Duration>)>> = LazyLock::new(|| Mutex::new((Instant::now(), None)));

pub struct Seen {
    pub none_for: Duration,
    pub interval: Option<Duration>,
}

pub fn pair_answer(cluster_name: &str) -> String {
    format!("Lyncpin {cluster_name}\n")
}

pub fn livez_answer(backend: &dyn Backend, query: Option<&str>) -> String {
    match query {
        Some(PAIR_QUERY) => pair_answer(&backend.cluster_name().unwrap_or_default()),
        _ => ALIVE.to_owned(),
    }
}

pub(super) fn note() {
    let mut last = LAST.lock();
    *last = (Instant::now(), Some(last.0.elapsed()));
}

pub fn seen() -> Seen {
    let (at, interval) = *LAST.lock();
    Seen { none_for: at.elapsed(), interval }
}
