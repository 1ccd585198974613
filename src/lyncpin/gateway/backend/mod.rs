//! The admin API's backends. This file has that of a running node; [`starting`] and [`witness`] have the others.

pub(super) mod alone;
mod attempts;
mod clocks;
pub(super) mod cluster_status;
mod drain;
pub(super) mod history;
pub(super) mod links;
pub(super) mod peer_requests;
mod refusals;
mod reload;
mod session_views;
pub(super) mod starting;
pub(super) mod store_alerts;
pub(super) mod trace_target;
mod voter_alerts;
pub(super) mod witness;

use std::any::{Any, TypeId};
use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

use actix_rt::ArbiterHandle;
use futures_util::future::{BoxFuture, join_all};
use lyncpin_config::site::Merged;
use lyncpin_core::alert::Alert;
use lyncpin_http::feature::status::{LOCAL_WAIT, PublishedStatus, Report};
use lyncpin_http::feature::tls::Certificates;
use lyncpin_http::{
    AlertSource, ApiError, Backend, ClusterView, Done, Figures, LinkView, NodeCommand, NodeView, NotReady, Refusal,
    RefusalView, ServiceView, SessionView,
};
use lyncpin_node::actor::node::Node;
use lyncpin_node::memory_limit::MemoryLimit;
use lyncpin_node::store::Records;
use lyncpin_node::store::cluster_node::ClusterNode;
use lyncpin_node::transport::{TlsClient, are_short};
use tokio::sync::oneshot;
use tokio::time::timeout;

use self::cluster_status::{cluster_view, ms, takeover_view};
use self::drain::DrainState;
pub(super) use self::drain::set_drained;
use self::links::{LinkReport, centre_alerts, standby_note};
use self::refusals::NearestEntries;
use super::alerts::MachineAlerts;
use super::features::Features;

/// A session thread that does not answer within this time counts as hung.
const PROBE: Duration = Duration::from_millis(500);

/// Sends a probe to this thread at once. The result is whether it has answered in time.
fn probe_thread(thread: &ArbiterHandle) -> impl Future<Output = bool> + use<> {
    let (reply, receiver) = oneshot::channel();
    let is_taken = thread.spawn_fn(move || {
        // Err: the time-out has passed.
        let _ = reply.send(());
    });
    async move { is_taken && matches!(timeout(PROBE, receiver).await, Ok(Ok(()))) }
}

/// The admin API's access to a running node.
pub struct NodeBackend {
    pub(super) node: Arc<Node>,
    pub(super) arbiters: Arc<[ArbiterHandle]>,
    pub(super) features: Features,
    /// Every TLS engine that loads its certificates from files.
    pub(super) engines: Vec<Arc<dyn TlsClient>>,
    pub(super) alerts: Arc<MachineAlerts>,
    pub(super) certificates: Arc<Certificates>,
    pub(super) name: String,
    pub(super) status: Arc<PublishedStatus>,
    pub(super) started_at: Instant,
    pub(super) may_serve_alone: bool,
    pub(super) admin_ports: BTreeMap<String, u16>,
    pub(super) drain_state: Arc<DrainState>,
    pub(super) nearest: Arc<NearestEntries>,
    pub(super) link_report: parking_lot::Mutex<LinkReport>,
}

impl NodeBackend {
    /// `None`: it is a witness, or a node that is starting.
    pub(super) fn of(backend: &dyn Backend) -> Option<&Self> {
        (backend as &dyn Any).downcast_ref()
    }

    fn reasons(&self) -> Vec<NotReady> {
        let node = &self.node;
        let mut reasons = Vec::new();
        if !node.may_act() {
            reasons.push(NotReady::NoQuorum);
        }
        if node.serves_alone {
            reasons.push(NotReady::ServesAlone);
        }
        if node.is_draining() {
            reasons.push(NotReady::Draining);
        }
        if node.links.are_awaited(node.clock.now()) {
            reasons.push(NotReady::WaitsForLinks);
        }
        if node.is_full() {
            reasons.push(NotReady::Full { sessions_max: node.sessions_max });
        }
        if are_short() {
            reasons.push(NotReady::NoFileDescriptor);
        }
        if self.alerts.has_no_certificate() && node.session_config.load().via_transport == "TLS" {
            reasons.push(NotReady::NoCertificate);
        }
        reasons
    }

    /// Collects the state of all features, for [`PublishedStatus`].
    pub(super) fn report(&self) -> Report {
        let mut service = ServiceView::default();
        let mut alerts = self.alerts.admin_alerts();
        let mut figures = Figures { certificates: self.certificates.expiries(), ..Figures::default() };
        for feature in self.features.iter() {
            feature.describe(&mut service);
            alerts.extend(feature.alerts());
            feature.measure(&mut figures);
        }
        Report { service, alerts, figures, memory_limit: MemoryLimit::own(&self.name, false) }
    }

    /// Whether every session thread accepts work and answers.
    pub(crate) async fn threads_answer(&self) -> bool {
        let answers = join_all(self.arbiters.iter().map(probe_thread)).await;
        !answers.contains(&false)
    }

    pub(crate) fn threads(&self) -> impl Iterator<Item = ArbiterHandle> {
        self.arbiters.iter().cloned()
    }

    /// Resolves when it is this node's turn to replace its gateway by one with these settings.
    pub(crate) async fn next_settings(&self) -> Arc<Merged> {
        self.features.settings.next_settings().await
    }

    pub(super) fn pair(&self) -> Result<&ClusterNode, ApiError> {
        Ok(self.node.pair.as_ref().ok_or(Refusal::NoPair)?)
    }
}

impl Backend for NodeBackend {
    fn node(&self) -> NodeView {
        let node = &self.node;
        let not_ready = NotReady::texts(&self.reasons());
        let links_up = node.links.iter().filter(|link| link.is_up()).count();
        let LinkReport { link_states, unlinked_systems } = self.link_report.lock().clone();
        let published = self.status.latest();
        let service = ServiceView {
            is_ready: not_ready.is_empty(),
            not_ready,
            is_draining: node.is_draining(),
            is_stopping: self.drain_state.is_stopping(),
            drain_ended: self.drain_state.ended(),
            is_starting: false,
            serves_alone: node.serves_alone,
            may_serve_alone: self.may_serve_alone,
            admin_ports: self.admin_ports.clone(),
            sessions: node.routes.sessions_count(),
            calls: node.calls.count(),
            site_calls: node.call_feed.calls_count(),
            flows: node.flows.count_sockets(),
            links_up,
            links: node.links.iter().count(),
            links_down: node.links.iter().filter(|link| !link.is_up()).map(|link| link.name.clone()).collect(),
            link_states,
            unlinked_systems,
            refused_phones: self.refused_phones(),
            last_takeover: node.last_takeover.last().map(takeover_view),
            ..published.service
        };

        let mut alerts = self.alerts.all();
        alerts.extend(alone::alert(node));
        alerts.extend(node.pair.iter().flat_map(voter_alerts::voter_alerts));
        alerts.extend(history::alert(node));
        alerts.extend(node.call_feed.exceeded_budget_mib().map(store_alerts::shortened_lists));
        alerts.extend(self.certificates.expiries().into_iter().filter_map(Alert::for_expiry));
        alerts.extend(node.pair.iter().flat_map(clocks::alerts));
        alerts.extend(standby_note(node));
        alerts.extend(centre_alerts(node).chain(attempts::alerts(node)).chain(attempts::undelivered_events(node)));
        alerts.extend(published.alerts);
        NodeView { alerts, ..cluster_status::node_view(&self.name, self.started_at, node.pair.as_ref(), Some(service)) }
    }

    fn set_admin_alerts(&self, source: AlertSource) {
        self.alerts.set_admin_alerts(source);
    }

    fn not_ready(&self) -> BoxFuture<'_, Vec<NotReady>> {
        Box::pin(async move {
            let mut reasons = self.reasons();
            if !self.threads_answer().await {
                reasons.push(NotReady::SilentThread);
            }
            reasons
        })
    }

    fn cluster(&self) -> BoxFuture<'_, Option<ClusterView>> {
        Box::pin(async move {
            self.status.refresh(LOCAL_WAIT).await;
            let pair = self.node.pair.as_ref()?;
            let cluster = cluster_view(pair, self.node()).await;
            self.remember_takeover(&cluster);
            Some(cluster)
        })
    }

    fn session(&self, id: &str) -> Option<SessionView> {
        self.listed_session(id)
    }

    fn links(&self) -> BoxFuture<'_, Vec<LinkView>> {
        Box::pin(self.link_views())
    }

    fn refusals(&self) -> Vec<RefusalView> {
        self.local_refusals()
    }

    fn cluster_name(&self) -> Option<String> {
        self.node.pair.as_ref().map(|pair| pair.cluster().0)
    }

    fn find_feature(&self, kind: TypeId) -> Result<Arc<dyn Any + Send + Sync>, ApiError> {
        match kind {
            _ if kind == TypeId::of::<PublishedStatus>() => Ok(self.status.clone()),
            _ if kind == TypeId::of::<Node>() => Ok(self.node.clone()),
            _ if kind == TypeId::of::<Records>() => Ok(Arc::new(self.node.records.clone())),
            _ if kind == TypeId::of::<ClusterNode>() => Ok(Arc::new(self.pair()?.clone())),
            _ => Ok(self.features.find(kind).ok_or(Refusal::FeatureOff)?),
        }
    }

    fn figures(&self) -> Figures {
        let node = &self.node;
        let counters = &node.counters;
        Figures {
            services: counters.services(),
            events: counters.events.load(Ordering::Relaxed),
            takeover_last_ms: match node.last_takeover.last() {
                Some(last) if !last.is_planned => ms(last.gap).max(1),
                _ => 0,
            },
            traces: node.tap.traces() as u64,
            trace_lost: node.tap.lost(),
            link_reconnects: node.links.iter().map(|link| (link.name.clone(), link.reconnects())).collect(),
            ..self.status.latest().figures
        }
    }

    fn execute(&self, command: NodeCommand) -> BoxFuture<'_, Result<Done, ApiError>> {
        match command {
            NodeCommand::Reload => Box::pin(self.reload()),
            _ => Box::pin(self.move_users(command)),
        }
    }
}
