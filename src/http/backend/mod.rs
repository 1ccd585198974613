//! The interface between the admin API and a node.

pub mod refusal;

use std::any::{Any, TypeId};
use std::error::Error;
use std::fmt;
use std::sync::Arc;

use futures_util::future::BoxFuture;
use lyncpin_core::alert::Alert;
use lyncpin_node::actor::node::Node;
use lyncpin_node::history::Entry;
use serde::{Deserialize, Serialize};

use super::view::{ClusterView, Done, LinkView, NodeView, RefusalView, SessionView};
use crate::view::Figures;

/// A command for a node as a whole. The page of either node can give it to either node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum NodeCommand {
    /// Hand all sessions to the other node, accept no new ones, and fail the load balancer's health checks.
    Drain,
    /// Accept users again.
    Undrain,
    /// Hand all sessions and the leadership to the other node, and continue to accept users.
    Switchover,
    /// Reload the users file and the certificates now.
    Reload,
}

impl NodeCommand {
    /// The command's name, for the audit line.
    pub fn name(self) -> &'static str {
        match self {
            Self::Drain => "drain",
            Self::Undrain => "undrain",
            Self::Switchover => "switchover",
            Self::Reload => "reload",
        }
    }
}

/// The administrator who gives a command to another node, for its audit lines.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Author {
    pub name: String,
    /// How the name was proved: `password`, `token`, `nothing`.
    pub proof: String,
}

/// Why a command was not executed, and what to do about it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
pub enum ApiError {
    /// It does not apply in this state.
    #[error("{0}")]
    Refused(String),
    /// It may work later.
    #[error("{0}")]
    Failed(String),
}

/// Problems with the files of the admin API.
pub type AlertSource = Arc<dyn Fn() -> Vec<Alert> + Send + Sync>;

/// The status of a witness, a starting node or a running node. For all else, a route calls its `feature`.
pub trait Backend: Any + Send + Sync {
    fn node(&self) -> NodeView;

    /// The admin API uses this backend from now on. Its own problems are reported with the node's.
    fn set_admin_alerts(&self, alerts: AlertSource);

    /// Every reason why the node cannot serve users. Checks every part that a user's request needs.
    fn not_ready(&self) -> BoxFuture<'_, Vec<NotReady>>;

    /// `None`: the node runs alone, or has no contact with the others yet.
    fn cluster(&self) -> BoxFuture<'_, Option<ClusterView>>;

    /// The name of its cluster. `None`: it is a single node or a witness.
    fn cluster_name(&self) -> Option<String>;

    /// Values that only the metrics contain.
    fn figures(&self) -> Figures;

    fn links(&self) -> BoxFuture<'_, Vec<LinkView>>;

    /// The latest refused sign-ins of this node, newest first.
    fn refusals(&self) -> Vec<RefusalView>;

    /// One session. `None`: it has ended, or this machine shows no sessions.
    fn session(&self, id: &str) -> Option<SessionView>;

    fn execute(&self, command: NodeCommand) -> BoxFuture<'_, Result<Done, ApiError>>;

    /// The running feature of this type. Err: this machine serves no users, or not yet.
    ///
    /// The parts of the core are found in the same way: `Node`, its `Records`, and the voter, `ClusterNode`.
    fn find_feature(&self, kind: TypeId) -> Result<Arc<dyn Any + Send + Sync>, ApiError>;
}

impl dyn Backend {
    /// The running feature, for its routes and metrics.
    pub fn feature<F: Any + Send + Sync>(&self) -> Result<Arc<F>, ApiError> {
        Ok(self.find_feature(TypeId::of::<F>())?.downcast().expect("it was found by this type"))
    }

    /// Like [`Self::feature`], with the feature's own reason if this machine does not have it. A starting node still fails.
    pub fn feature_or<F: Any + Send + Sync>(&self, absent: impl Error) -> Result<Arc<F>, ApiError> {
        self.feature().map_err(|error| match error {
            ApiError::Refused(_) => ApiError::refused(absent),
            ApiError::Failed(_) => error,
        })
    }

    /// Adds to the history, if this is a running node.
    pub fn record(&self, entry: Entry) {
        if let Ok(node) = self.feature::<Node>() {
            node.history.record(entry);
        }
    }
}

/// Why a machine accepts no users.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum NotReady {
    #[error("starting")]
    Starting,
    #[error("starting: {0}")]
    WaitsForVoters(MissingVoters),
    #[error("this machine was replaced or removed, and serves no users")]
    Replaced,
    #[error("no quorum")]
    NoQuorum,
    #[error("no leader")]
    NoLeader,
    /// The health check for the last resort ignores this reason.
    #[error("serves alone")]
    ServesAlone,
    /// During and after a drain.
    #[error("it is draining")]
    Draining,
    #[error("it waits for its CTI links")]
    WaitsForLinks,
    #[error("it has reached its limit of {sessions_max} sessions")]
    Full { sessions_max: usize },
    #[error("it has no file descriptor left for new connections; raise LimitNOFILE of its unit")]
    NoFileDescriptor,
    #[error("it has no certificate that can be used")]
    NoCertificate,
    #[error("a session thread does not answer")]
    SilentThread,
}

impl NotReady {
    /// The form in which the reasons reach a client or another node.
    pub fn texts(reasons: &[Self]) -> Vec<String> {
        reasons.iter().map(Self::to_string).collect()
    }
}

/// The voters that a starting node cannot reach.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MissingVoters {
    pub ids: Vec<u32>,
    /// The number of all voters.
    pub voters: usize,
}

impl fmt::Display for MissingVoters {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let ids: Vec<String> = self.ids.iter().map(u32::to_string).collect();
        let missing = match ids.as_slice() {
            [one] => format!("voter {one} does not answer"),
            several => format!("voters {} do not answer", lyncpin_protocol::text::listed(several)),
        };
        if self.voters - self.ids.len() > self.voters / 2 {
            write!(f, "{missing}, and the first start of a pair needs all of them")
        } else {
            write!(f, "waits for a quorum; {missing}")
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_starting_node_names_the_missing_voters() {
        let text =
            |ids: &[u32], voters| NotReady::WaitsForVoters(MissingVoters { ids: ids.to_vec(), voters }).to_string();
        assert_eq!(text(&[2, 3], 3), "starting: waits for a quorum; voters 2 and 3 do not answer");
        assert_eq!(text(&[3], 3), "starting: voter 3 does not answer, and the first start of a pair needs all of them");
        assert_eq!(text(&[2, 3, 4], 5), "starting: waits for a quorum; voters 2, 3 and 4 do not answer");
    }
}
