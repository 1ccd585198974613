//! The frame that all features share. A feature is one folder, and joins the node in `gateway/features.rs`.
//!
//! | a feature needs | it uses |
//! |---|---|
//! | a task that is restarted if it fails | [`Feature::children`] and [`ChildSpec::task`] |
//! | to report a problem | [`Feature::alerts`], or [`Alerts::set`] from a task |
//! | a job that one node does | [`Roster::while_chosen`](lyncpin_node::store::job::Roster::while_chosen) |
//! | to follow its records | [`Records::follow`](lyncpin_node::store::Records::follow) |
//! | routes and metrics | static lists, because the admin server outlives a gateway: see [`crate::Api`] |
//! | a file | [`lyncpin_proto::config::files`], because any file may hang |
//! | the other node | [`peers`] |

pub mod alerts;
pub mod certificates;
pub mod listen;
pub mod peers;
pub mod rules;
pub mod start_error;
pub mod status;
pub mod tls;

use std::any::Any;
use std::path::Path;
use std::sync::{Arc, Weak};

use lyncpin_node::actor::node::Node;
use lyncpin_node::actor::worker_threads::WorkerThreads;
use lyncpin_node::store::cluster_node::ClusterNode;
use lyncpin_node::supervision::spec::ChildSpec;
use lyncpin_proto::alert::Alert;
use lyncpin_proto::config::{Cluster, Config, LastGood};

pub use self::alerts::Alerts;
use self::certificates::Certificates;
use self::tls::Engines;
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
