//! Times for heartbeats, elections and leases.

use std::time::Duration;

/// With values below the LAN profile, a short pause of a busy machine looks like a failed node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Timers {
    pub heartbeat_ms: u64,
    pub election_min_ms: u64,
    /// Also the lease: how long a leader may act after contact with a quorum, or a follower after
    /// contact with its leader.
    pub election_max_ms: u64,
}

impl Timers {
    pub const DEFAULT: Self = Self { heartbeat_ms: 50, election_min_ms: 150, election_max_ms: 300 };
    /// The timers for voters far apart, or on busy machines.
    pub const WAN: Self = Self { heartbeat_ms: 150, election_min_ms: 500, election_max_ms: 1_000 };
    pub const LAN: Self = Self { heartbeat_ms: 30, election_min_ms: 90, election_max_ms: 150 };

    pub(crate) fn heartbeat(self) -> Duration {
        Duration::from_millis(self.heartbeat_ms)
    }

    pub fn lease(self) -> Duration {
        Duration::from_millis(self.election_max_ms)
    }

    /// The longest round trip between two voters. A lease must outlast two of them and one heartbeat, and a connection
    /// must open in time.
    pub fn round_trip_max_ms(self) -> u64 {
        (self.election_max_ms / 3).min(250)
    }

    /// Whether a measured round trip is short enough. It includes the work of both machines.
    pub fn carry(self, round_trip: Duration) -> bool {
        round_trip <= Duration::from_millis(self.round_trip_max_ms() * 11 / 10)
    }

    /// How long after a request its reply still proves that the sender is not fenced. A node is fenced after a lease
    /// without contact, and its last answered heartbeat was at most one beat before the request.
    pub(crate) fn reply_validity(self) -> Duration {
        Duration::from_millis(self.election_max_ms - self.heartbeat_ms)
    }
}
