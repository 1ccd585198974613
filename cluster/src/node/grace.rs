//! After a pause or an outage of the leader itself, every other node seems silent. They get one more lease to answer.
//! Otherwise the witness's first answer would be enough to fence a healthy node. A later fence is always safe.

use std::time::Duration;

use tokio::time::Instant;

/// Leases between the starts of two grace periods. So a leader whose quorum comes and goes still fences a failed node.
const LEASES_BETWEEN: u32 = 4;

/// One leader's contact with its quorum.
#[derive(Default)]
pub(super) struct Grace {
    /// When it was last seen to have a quorum.
    confirmed_at: Option<Instant>,
    has_lost_quorum: bool,
    began_at: Option<Instant>,
}

impl Grace {
    /// Call it at each tick. Returns whether silent nodes are spared.
    pub fn observe(&mut self, now: Instant, has_quorum: bool, lease: Duration) -> bool {
        // A new leader has lost nothing. A long time between two ticks is a pause of this process.
        self.has_lost_quorum |= self.confirmed_at.is_some_and(|at| !has_quorum || now - at >= lease);
        if !has_quorum {
            return self.has_lost_quorum;
        }
        self.confirmed_at = Some(now);
        let is_back = std::mem::take(&mut self.has_lost_quorum);
        if is_back && self.began_at.is_none_or(|at| now - at >= lease * LEASES_BETWEEN) {
            self.began_at = Some(now);
        }
        self.began_at.is_some_and(|at| now - at < lease)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Three ticks are a lease. In: `+` quorum, `-` none, a space for no tick. Out: `s` spared, `.` not spared.
    fn spared(ticks: &str) -> String {
        let (mut grace, start, tick) = (Grace::default(), Instant::now(), Duration::from_millis(100));
        let observe = |(nth, state): (u32, char)| match state {
            ' ' => ' ',
            _ if grace.observe(start + tick * nth, state == '+', tick * 3) => 's',
            _ => '.',
        };
        (0..).zip(ticks.chars()).map(observe).collect()
    }

    #[test]
    fn a_new_leader_fences_at_once() {
        assert_eq!(spared("--++++"), "......");
    }

    #[test]
    fn silent_nodes_get_one_lease_after_an_outage_or_a_pause() {
        assert_eq!(spared("++--+++++"), "..sssss..");
        assert_eq!(spared("++   +++++"), "..   sss..");
    }

    #[test]
    fn a_quorum_that_comes_and_goes_does_not_prevent_a_fence() {
        assert_eq!(spared("+-+-+-+-+-+-+-+"), ".sssss.s.s.s.ss");
    }
}
