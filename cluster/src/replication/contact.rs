//! What the line to one voter carries: how many bytes may be unanswered, and when an append counts as lost.
//!
//! A narrow line must stay free for heartbeats. But a slow disk, or a long and wide line, needs large appends. So the
//! budget begins small, doubles while the voter answers promptly, and falls back at the first late answer.

use std::future::pending;
use std::time::Duration;

use parking_lot::Mutex;
use tokio::sync::Notify;
use tokio::time::sleep;

/// A follower answers within one heartbeat, and TCP has repeated a lost packet by this time.
const OVERDUE: Duration = Duration::from_millis(500);
/// 2 Mbit/s carry this in 130 ms.
const BUDGET_BYTES_MIN: usize = 32 * 1024;
/// The largest budget is 4 MiB.
const DOUBLINGS_MAX: u32 = 7;

/// Shared by the heartbeats and the appends to one voter.
#[derive(Default)]
pub(super) struct Contact {
    heartbeat_answered: Notify,
    state: Mutex<State>,
}

#[derive(Default)]
struct State {
    /// An append was given up, and none was answered in time since. On a slow link, more repeats would only add load.
    has_given_up: bool,
    doublings: u32,
    /// Rises only slowly, because heartbeats also wait behind appends.
    round_trip: Option<Duration>,
}

impl Contact {
    pub fn budget_bytes(&self) -> usize {
        BUDGET_BYTES_MIN << self.state.lock().doublings
    }

    pub fn record_heartbeat(&self, took: Duration) {
        self.heartbeat_answered.notify_waiters();
        let round_trip = &mut self.state.lock().round_trip;
        *round_trip = Some(round_trip.map_or(took, |before| took.min(before + Duration::from_millis(1))));
    }

    /// `queued_bytes`: of this append and those before it. A voter's disk delays an answer by at most `heartbeat`.
    pub fn record_append(&self, queued_bytes: usize, took: Duration, heartbeat: Duration) {
        let has_used_budget = queued_bytes >= self.budget_bytes();
        let mut state = self.state.lock();
        if took >= OVERDUE {
            state.doublings = 0;
            return;
        }
        state.has_given_up = false;
        if has_used_budget && took < state.round_trip.unwrap_or_default() + heartbeat * 3 / 2 {
            state.doublings = DOUBLINGS_MAX.min(state.doublings + 1);
        }
    }

    pub fn record_failure(&self) {
        self.state.lock().doublings = 0;
    }

    /// Resolves when an append that is sent now is overdue, although the voter answers heartbeats. The network's own
    /// time limit is long, and until it ends, no later entry would reach that voter.
    pub async fn append_is_lost(&self, extra_time: Duration) {
        sleep(OVERDUE + extra_time).await;
        self.heartbeat_answered.notified().await;
        let had_given_up = std::mem::replace(&mut self.state.lock().has_given_up, true);
        if had_given_up {
            pending::<()>().await;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The budget in KiB, after a voter has caught up over such a line for a while.
    fn settled(round_trip_ms: u64, kbit_per_s: u64) -> usize {
        let (contact, ms) = (Contact::default(), Duration::from_millis);
        contact.record_heartbeat(ms(round_trip_ms));
        for _ in 0..20 {
            let bytes = contact.budget_bytes();
            contact.record_append(bytes, ms(round_trip_ms + bytes as u64 * 8 / kbit_per_s), ms(50));
        }
        contact.budget_bytes() / 1024
    }

    #[test]
    fn the_budget_follows_the_bandwidth_and_not_the_distance() {
        assert_eq!([2_000, 10_000, 1_000_000].map(|kbit_per_s| settled(1, kbit_per_s)), [32, 128, 4_096]);
        assert_eq!([2_000, 10_000, 1_000_000].map(|kbit_per_s| settled(100, kbit_per_s)), [32, 128, 4_096]);
    }
}
