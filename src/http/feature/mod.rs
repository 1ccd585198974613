//! The frame that all features share. A feature is one folder, and joins the node in `gateway/features.rs`.
//!
//! | a feature needs | it uses |
//! |---|---|
//! | a task that is restarted if it fails | [`Feature::children`] and [`ChildSpec::task`] |
//! | to report a problem | [`Feature::alerts`], or [`Alerts::set`] from a task |
//! | a job that one node does | [`Roster::while_chosen`](lyncpin_node::store::job::Roster::while_chosen) |
//! | to follow its records | [`Records::follow`](lyncpin_node::store::Records::follow) |
//! | routes and metrics | static lists, because the admin server outlives a gateway: see [`crate::Api`] |
//! | a file | [`lyncpin_config::files`], because any file may hang |
//! | the other node | [`peers`] |

pub mod alerts;
pub mod peers;
pub mod session_config;
pub mod status;
pub mod tls;

use std::any::Any;
use std::path::Path;
use std::sync::{Arc, Weak};

use lyncpin_config::{Cluster, Config, Diagnostic, LastGood};
use lyncpin_core::alert::Alert;
use lyncpin_node::actor::node::Node;
use lyncpin_node::actor::worker_threads::WorkerThreads;
use lyncpin_node::store::CommitRefused;
use lyncpin_node::store::cluster_node::{ClusterNode, ClusterNodeError};
use lyncpin_node::supervision::spec::ChildSpec;
use lyncpin_node::transport::TlsError;

pub use self::alerts::Alerts;
use self::tls::{Certificates, Engines};
use crate::{Backend, Figures, ServiceView};

/// A running feature. It lasts as long as its gateway.
///
/// Only [`status`] calls the methods that report its state, and publishes their results.
pub trait Feature: Any + Send + Sync {
    /// The tasks that the node supervises.
    fn children(self: Arc<Self>) -> Vec<ChildSpec> {
        Vec::new()
    }

    /// The present problems.
    fn alerts(&self) -> Vec<Alert> {
        Vec::new()
    }

    /// Fills in the feature's part of the node's status.
    fn describe(&self, _service: &mut ServiceView) {}

    /// Adds values that only the metrics contain.
    fn measure(&self, _figures: &mut Figures) {}
}

/// The parts of a node from which a feature is built.
pub struct Context<'a> {
    pub config: &'a Config,
    pub node: &'a Arc<Node>,
    /// This node's voter, also while it serves alone. `None`: it is a single node.
    pub voter: Option<&'a ClusterNode>,
    /// The last good copies of files. `None`: this node writes no files, as in the demo and in tests.
    pub copies: Option<&'a LastGood>,
    pub alerts: &'a Arc<Alerts>,
    pub threads: &'a WorkerThreads,
    /// TLS with the certificate of `[sip.tls]`.
    pub engines: &'a Engines,
    pub certificates: &'a Arc<Certificates>,
    /// The whole node, as administrators see it. It is available once the children have started.
    pub backend: Weak<dyn Backend>,
}

impl Context<'_> {
    pub fn node_name(&self) -> String {
        Cluster::voter_name(self.config.node.id)
    }

    /// `None`: this node writes no files.
    pub fn data_dir(&self) -> Option<&Path> {
        self.copies.is_some().then_some(&self.config.node.data_dir)
    }
}

/// Why the gateway did not start. Each text names what to check.
#[derive(Debug, thiserror::Error)]
pub enum StartError {
    #[error("cannot listen on {address}: is the port taken, or the address not this machine's?")]
    Listen {
        address: String,
        #[source]
        source: std::io::Error,
    },
    #[error("the certificates cannot be used")]
    Tls(#[from] TlsError),
    #[error("this build has no OpenSSL: build with --features legacy-tls, or set [sip.tls] legacy = false")]
    NoLegacyTls,
    #[error("the dial plan cannot be used: {}", first_of(.0))]
    DialPlan(Vec<Diagnostic>),
    #[error(transparent)]
    ClusterNode(#[from] ClusterNodeError),
    #[error("the record store does not accept this node")]
    Store(#[from] CommitRefused),
    #[error("the thread that copies SIP for [trace] hep cannot be started")]
    Collector(#[source] std::io::Error),
    #[error("no [[cti]] link is configured, or more than eight")]
    Links(#[from] lyncpin_node::actor::node::links::LinkCountRefused),
    #[error("a part of the gateway does not start")]
    Part(#[from] lyncpin_node::supervision::supervisor::SupervisorNotStarted),
}

fn first_of(diagnostics: &[Diagnostic]) -> String {
    diagnostics.first().map(Diagnostic::to_string).unwrap_or_default()
}
