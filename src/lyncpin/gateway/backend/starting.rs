//! The admin API's backend of a starting node, which reports the voters it waits for.

use std::any::{Any, TypeId};
use std::sync::{Arc, OnceLock};
use std::time::{Duration, Instant};

use futures_util::future::{BoxFuture, join_all};
use lyncpin_config::{Cluster, Config};
use lyncpin_http::auth::token::ReadTokens;
use lyncpin_http::{
    AlertSource, ApiError, Backend, ClusterView, Done, Failure, Figures, LinkView, MissingVoters, NodeCommand,
    NodeView, NotReady, RefusalView, ServiceView, SessionView,
};
use lyncpin_node::store::cluster_node::ClusterNode;
use tokio::net::TcpStream;
use tokio::sync::watch;
use tokio::time::{sleep, timeout};

use super::cluster_status::{NodeStatusSource, node_view};
use super::voter_alerts::voter_alerts;
use crate::gateway::file_checks::unanswered_alert;

/// Interval between two polls of the other voters. A normal start is complete before the first one.
const POLL_INTERVAL: Duration = Duration::from_secs(1);
const PROBE_TIMEOUT: Duration = Duration::from_millis(500);

/// Serves no user yet, and refuses all commands with the reason.
pub struct StartingBackend {
    name: String,
    cluster_name: String,
    started_at: Instant,
    /// The other voters and their addresses.
    others: Vec<(u32, String)>,
    waits: watch::Sender<NotReady>,
    /// This node's voter, after it has started.
    pair: OnceLock<ClusterNode>,
}

impl StartingBackend {
    pub(crate) fn of(config: &Config) -> Arc<Self> {
        // Err: the voter reports it when it starts.
        let unlisted = config.unlisted_voters().unwrap_or_default();
        let others = config.cluster.voter.iter().chain(&unlisted).filter(|voter| voter.id != config.node.id);
        Arc::new(Self {
            name: Cluster::voter_name(config.node.id),
            cluster_name: config.cluster.name.clone(),
            started_at: Instant::now(),
            others: others.map(|voter| (voter.id, voter.address.clone())).collect(),
            waits: watch::Sender::new(NotReady::Starting),
            pair: OnceLock::new(),
        })
    }

    /// While this backend exists, other nodes see that this one is starting. A node that shuts down waits for it.
    pub(crate) fn report_to(self: &Arc<Self>, pair: &ClusterNode) {
        // Err: it is the same voter.
        let _ = self.pair.set(pair.clone());
        pair.set_status_source(Arc::new(NodeStatusSource(Arc::downgrade(self))));
    }

    /// Polls the other voters until dropped. Calls `on_change` when the node waits for something else.
    pub(crate) async fn poll_voters(&self, on_change: impl Fn(&str)) {
        loop {
            sleep(POLL_INTERVAL).await;
            let pending = self.others.iter().map(|(id, address)| async move {
                let addresses = lyncpin_cluster::dns::lookup_with_port(address).await.unwrap_or_default();
                let connected = timeout(PROBE_TIMEOUT, TcpStream::connect(addresses.as_slice())).await;
                (!matches!(connected, Ok(Ok(_)))).then_some(*id)
            });
            let missing_ids: Vec<u32> = join_all(pending).await.into_iter().flatten().collect();
            let is_replaced = self.pair.get().is_some_and(ClusterNode::is_replaced);
            let waits = if is_replaced {
                NotReady::Replaced
            } else if missing_ids.is_empty() {
                NotReady::Starting
            } else {
                NotReady::WaitsForVoters(MissingVoters { ids: missing_ids, voters: self.others.len() + 1 })
            };
            if *self.waits.borrow() != waits {
                on_change(&waits.to_string());
                self.waits.send_replace(waits);
            }
        }
    }

    fn not_yet<T>(&self) -> Result<T, ApiError> {
        Err(match self.waits.borrow().clone() {
            reason @ NotReady::Replaced => ApiError::failed(reason),
            reason => Failure::NotStarted(reason).into(),
        })
    }
}

impl Backend for StartingBackend {
    fn node(&self) -> NodeView {
        let reason = self.waits.borrow().clone();
        let waits_for = if let NotReady::WaitsForVoters(missing) = &reason { Some(missing.to_string()) } else { None };
        let service =
            ServiceView { not_ready: vec![reason.to_string()], waits_for, is_starting: true, ..ServiceView::default() };
        let mut alerts = self.pair.get().map(voter_alerts).unwrap_or_default();
        alerts.extend(unanswered_alert());
        NodeView { alerts, ..node_view(&self.name, self.started_at, self.pair.get(), Some(service)) }
    }

    fn not_ready(&self) -> BoxFuture<'_, Vec<NotReady>> {
        Box::pin(async { vec![self.waits.borrow().clone()] })
    }

    fn cluster(&self) -> BoxFuture<'_, Option<ClusterView>> {
        Box::pin(async { None })
    }

    /// A starting node reports only what delays its start.
    fn set_admin_alerts(&self, _: AlertSource) {}

    fn figures(&self) -> Figures {
        Figures::default()
    }

    fn session(&self, _: &str) -> Option<SessionView> {
        None
    }

    fn cluster_name(&self) -> Option<String> {
        Some(self.cluster_name.clone())
    }

    fn find_feature(&self, kind: TypeId) -> Result<Arc<dyn Any + Send + Sync>, ApiError> {
        match self.pair.get().map(ReadTokens::from_voter) {
            // Monitoring must see a node that waits for a quorum. An empty store may still receive the tokens.
            Some(tokens) if kind == TypeId::of::<ReadTokens>() && !tokens.is_empty() => Ok(Arc::new(tokens)),
            _ => self.not_yet(),
        }
    }

    fn links(&self) -> BoxFuture<'_, Vec<LinkView>> {
        Box::pin(async { Vec::new() })
    }

    fn refusals(&self) -> Vec<RefusalView> {
        Vec::new()
    }

    fn execute(&self, _: NodeCommand) -> BoxFuture<'_, Result<Done, ApiError>> {
        Box::pin(async { self.not_yet() })
    }
}
