//! openraft's type parameters and configuration.

use std::time::Duration;
use std::{fmt, io};

use openraft::{Config, SnapshotPolicy};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::machine::{Command, Reply};
use crate::mutant::{Mutant, mutant};

openraft::declare_raft_types!(
    /// Records replicated by openraft.
    pub Types:
        D = Command,
        R = Reply,
        NodeId = u64,
        Node = Voter,
        AsyncRuntime = crate::runtime::Turns,
);

pub type LeaderId = openraft::type_config::alias::LeaderIdOf<Types>;
pub type LogId = openraft::type_config::alias::LogIdOf<Types>;
pub type Entry = openraft::type_config::alias::EntryOf<Types>;
pub type Vote = openraft::type_config::alias::VoteOf<Types>;
pub type SnapshotMeta = openraft::type_config::alias::SnapshotMetaOf<Types>;
pub type StoredMembership = openraft::type_config::alias::StoredMembershipOf<Types>;
pub(crate) type Snapshot = openraft::type_config::alias::SnapshotOf<Types, crate::snapshot::SnapshotTransfer>;
pub(crate) type Membership = openraft::Membership<u64, Voter>;

/// A voter in the membership, stored beside its id.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Voter {
    /// The node's name in the configuration. It stays the same when a node without a store rejoins under a new id.
    pub name: String,
    /// host:port of its cluster listener.
    pub address: String,
    #[schema(inline)]
    pub role: Role,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum Role {
    /// Serves telephony.
    #[default]
    Data,
    /// Votes and keeps the log. It leads only while no data node has all of the log.
    Witness,
}

impl fmt::Display for Role {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Data => "data",
            Self::Witness => "witness",
        })
    }
}

/// Describes a command for openraft's own log lines.
impl fmt::Display for Command {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Join { node } => write!(f, "join {node}"),
            Self::Fence { incarnation, successor } => write!(f, "fence {incarnation}, successor {successor}"),
            Self::Batch { changes } => write!(f, "batch of {}", changes.len()),
            Self::Raise { level } => write!(f, "raise to level {level}"),
            Self::Group { batches } => write!(f, "group of {}", batches.len()),
        }
    }
}

/// Entries in one message of the leader.
pub(crate) const APPEND_ENTRIES_MAX: u64 = 512;
/// openraft's own time limit for an append is one heartbeat. After a slow fsync it would send the same entries again.
pub(crate) const APPEND_TIMEOUT: Duration = Duration::from_secs(2);

/// Whether this voter campaigns when its election time-out has passed.
fn campaigns(role: Role) -> bool {
    role == Role::Data && !mutant(Mutant::StuckElection)
}

/// openraft's settings for this voter.
pub(crate) fn config(role: Role, timers: Timers) -> io::Result<Config> {
    let config = Config {
        cluster_name: "lyncpin".into(),
        heartbeat_interval: timers.heartbeat_ms,
        election_timeout_min: timers.election_min_ms,
        election_timeout_max: timers.election_max_ms,
        enable_elect: campaigns(role),
        enable_pre_vote: Some(true),
        // A restarted leader would campaign without a pre-vote, and so depose its successor.
        enable_leader_restore: Some(false),
        // Takes effect only if `voter_states.rs` lets a reverted voter catch up.
        allow_log_reversion: Some(true),
        // The node itself takes snapshots and cuts the log, by size; see `node/housekeeping.rs`.
        snapshot_policy: SnapshotPolicy::Never,
        max_in_snapshot_log_to_keep: u64::MAX,
        max_payload_entries: APPEND_ENTRIES_MAX,
        install_snapshot_timeout: 60_000,
        ..Config::default()
    };
    config.validate().map_err(io::Error::other)
}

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
