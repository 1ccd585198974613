//! Observations of a pair whose nodes may serve alone.

use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "seen", rename_all = "snake_case")]
pub enum AloneSeen {
    /// A data node has changed how it serves.
    Node { node: u32, standing: Standing },
    /// A node that is alone was asked to change a replicated record.
    Edit { node: u32, key: String, was_accepted: bool },
    /// A node that is alone has received the ordinary health check.
    HealthCheck { node: u32, has_passed: bool },
    /// After the pair is whole again: the client's dialog, and the user's sessions in the pair. Each is the gateway's
    /// tag.
    Sessions { user: String, dialog: String, sessions: Vec<String> },
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Standing {
    /// It takes no users.
    #[default]
    Out,
    Paired,
    Alone,
}

impl std::fmt::Display for AloneSeen {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Node { node, standing } => write!(f, "node {node}: {standing:?}"),
            Self::Edit { node, key, was_accepted: true } => write!(f, "node {node} has changed {key}"),
            Self::Edit { node, key, .. } => write!(f, "node {node} has refused to change {key}"),
            Self::HealthCheck { node, has_passed: true } => {
                write!(f, "node {node} is alone and passes the health check")
            }
            Self::HealthCheck { node, .. } => write!(f, "node {node} is alone and fails the health check"),
            Self::Sessions { user, dialog, sessions } => {
                write!(f, "user {user} is in dialog {dialog}, and the pair has the sessions {sessions:?}")
            }
        }
    }
}
