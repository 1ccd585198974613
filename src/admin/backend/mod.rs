//! The interface between the admin API and a node.

pub mod not_ready;
pub mod refusal;

use std::any::{Any, TypeId};
use std::error::Error;
use std::sync::Arc;

use futures_util::future::BoxFuture;
use lyncpin_node::actor::node::Node;
use lyncpin_node::history::Entry;
use lyncpin_proto::alert::Alert;
use serde::{Deserialize, Serialize};

use self::not_ready::NotReady;
use super::view::figures::Figures;
use super::view::{ClusterView, Done, LinkView, NodeView, RefusalView, SessionView};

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
