//! Observations of a pair whose nodes may serve alone.

use std::time::Duration;

use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "seen", rename_all = "snake_case")]
pub enum AloneSeen {
    /// A data node has changed how it serves.
    Node {
        node: u32,
        #[serde(rename = "standing")]
        mode: ServingMode,
    },
    /// A node that is alone was asked to change a replicated record.
    Edit { node: u32, key: String, was_accepted: bool },
    /// A node that is alone has received the ordinary health check.
    HealthCheck { node: u32, has_passed: bool },
    /// This user sends no requests, except to sign in.
    Idle { user: String },
    /// An idle user has signed in again, this long after the last node had a quorum.
    Recalled { user: String, after_ms: u64 },
    /// An idle user's phone has rung, after a node had been the last resort for 7 s.
    Called { user: String, has_seen: bool },
    /// After the pair is whole again: the client's dialog, and the user's sessions in the pair. Each is the gateway's
    /// tag.
    Sessions { user: String, dialog: String, sessions: Vec<String> },
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ServingMode {
    /// It takes no users.
    #[default]
    Out,
    Paired,
    Alone,
}

/// Idle users are called when a node has been the last resort for this long. It was without a quorum for 5 s before.
pub const CALLED_AFTER: Duration = Duration::from_secs(7);
/// The rest of 15 s.
pub const SEEN_WITHIN: Duration = Duration::from_secs(3);

/// Whether users depend on a node that is alone.
pub fn is_last_resort(nodes: [ServingMode; 2]) -> bool {
    nodes.contains(&ServingMode::Alone) && !nodes.contains(&ServingMode::Paired)
}

impl std::fmt::Display for AloneSeen {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Node { node, mode } => write!(f, "node {node}: {mode:?}"),
            Self::Edit { node, key, was_accepted: true } => write!(f, "node {node} has changed {key}"),
            Self::Edit { node, key, .. } => write!(f, "node {node} has refused to change {key}"),
            Self::HealthCheck { node, has_passed: true } => {
                write!(f, "node {node} is alone and passes the health check")
            }
            Self::HealthCheck { node, .. } => write!(f, "node {node} is alone and fails the health check"),
            Self::Idle { user } => write!(f, "user {user} is idle"),
            Self::Recalled { user, after_ms } => write!(f, "idle user {user} has signed in again after {after_ms} ms"),
            Self::Called { user, has_seen: true } => write!(f, "idle user {user} has seen a call"),
            Self::Called { user, .. } => write!(f, "idle user {user} has not seen a call"),
            Self::Sessions { user, dialog, sessions } => {
                write!(f, "user {user} is in dialog {dialog}, and the pair has the sessions {sessions:?}")
            }
        }
    }
}
