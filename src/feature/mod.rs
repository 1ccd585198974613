//! The frame that all features share. A feature is one folder, and joins the node in `gateway/features.rs`.
//!
//! | a feature needs | it uses |
//! |---|---|
//! | a task that is restarted if it fails | [`Feature::children`] and [`ChildSpec::task`] |
//! | to report a problem | [`Feature::alerts`], or [`Alerts::set`] from a task |
//! | a job that one node does | [`Roster::while_chosen`](crate::store::job::Roster::while_chosen) |
//! | to follow its records | [`Records::follow`](crate::store::Records::follow) |
//! | routes and metrics | static lists, because the admin server outlives a gateway: see [`crate::admin::Api`] |
//! | the other node | [`peers`] |

pub(crate) mod alerts;
pub(crate) mod certificates;
pub(crate) mod listen;
pub(crate) mod peers;
pub(crate) mod rules;
pub(crate) mod start_error;
pub(crate) mod tls;

use std::any::Any;
use std::path::Path;
use std::sync::{Arc, Weak};

pub(crate) use self::alerts::Alerts;
use self::certificates::Certificates;
use self::tls::Engines;
use crate::actor::node::Node;
use crate::actor::worker_threads::WorkerThreads;
use crate::admin::{Backend, Figures, ServiceView, TroubleView};
use crate::config::{Cluster, Config, LastGood};
use crate::store::cluster_node::ClusterNode;
use crate::supervision::spec::ChildSpec;

/// A running feature. It lasts as long as its gateway.
pub(crate) trait Feature: Any + Send + Sync {
    /// The tasks that the node supervises.
    fn children(self: Arc<Self>) -> Vec<ChildSpec> {
        Vec::new()
    }

    /// The present problems. Each status request calls it, so it must not block.
    fn alerts(&self) -> Vec<TroubleView> {
        Vec::new()
    }

    /// Fills in the feature's part of the node's status.
    fn describe(&self, _service: &mut ServiceView) {}

    /// Adds values that only the metrics contain.
    fn measure(&self, _figures: &mut Figures) {}
}

/// The parts of a node from which a feature is built.
pub(crate) struct Context<'a> {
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
