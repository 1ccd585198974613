//! A voter's status, for its operator.

use std::collections::{BTreeMap, BTreeSet};

use openraft::async_runtime::WatchReceiver;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::Node;
use crate::raft::{Role, Voter};

/// A line of 2 Mbit/s carries this in a second.
const MISSING_BYTES_MAX: u64 = 256 * 1024;

/// A voter, as reported by itself.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Status {
    pub id: u64,
    pub name: String,
    #[schema(inline)]
    pub role: Role,
    #[schema(required)]
    pub leader: Option<u64>,
    pub term: u64,
    /// Its lease holds: it has contact with a quorum, or with the leader.
    pub may_act: bool,
    /// The number of its current start; `None`: a witness has none.
    #[schema(required)]
    pub incarnation: Option<u64>,
    #[schema(required)]
    pub applied: Option<u64>,
    #[schema(required)]
    pub last: Option<u64>,
    pub records: usize,
    pub log_bytes: u64,
    pub disk_bytes: u64,
    /// By id, including voters that are being added.
    #[schema(value_type = BTreeMap<String, Voter>)]
    pub voters: BTreeMap<u64, Voter>,
    /// Whose vote counts.
    pub voting: BTreeSet<u64>,
    pub feature_level: u32,
}

impl Node {
    /// Whether a commit could wait for seconds, if it needed the other voter. `own` must be read before `other`.
    pub fn is_far_behind(&self, other: &Status, own: &Status) -> bool {
        let missing = self.0.log.bytes_between(other.last.unwrap_or_default(), own.applied.unwrap_or_default());
        other.last < own.applied && missing.is_none_or(|bytes| bytes > MISSING_BYTES_MAX)
    }

    pub fn status(&self) -> Status {
        let replica = self.0.local.replica();
        let metrics = replica.raft().metrics();
        let metrics = metrics.borrow_watched().clone();
        // Separate statements: two read guards on one thread deadlock if a writer waits between them.
        let records = replica.records().machine().records_count();
        let feature_level = replica.records().machine().feature_level();
        Status {
            id: self.id(),
            name: self.0.local.name().to_owned(),
            role: self.0.options.role,
            leader: metrics.current_leader,
            term: metrics.current_term,
            may_act: self.may_act(),
            incarnation: self.incarnation().map(|incarnation| incarnation.0),
            applied: metrics.last_applied.map(|id| id.index()),
            last: metrics.last_log_index,
            records,
            log_bytes: self.0.log.log_bytes(),
            disk_bytes: self.0.log.disk_bytes(),
            voters: self.voters(),
            // Until a change is committed, the former voters must still agree.
            voting: metrics
                .committed_membership_config
                .membership()
                .get_joint_config()
                .first()
                .cloned()
                .unwrap_or_default(),
            feature_level,
        }
    }
}
