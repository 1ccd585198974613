//! The admin API's backend of a witness.

use std::any::{Any, TypeId};
use std::sync::Arc;
use std::time::{Duration, Instant};

use futures_util::future::BoxFuture;
use lyncpin_config::Config;
use lyncpin_core::alert::{Alert, AlertKind};
use lyncpin_http::auth::token::ReadTokens;
use lyncpin_http::backend::refusal::Refusal;
use lyncpin_http::feature::status::{LOCAL_WAIT, PublishedStatus, Report};
use lyncpin_http::feature::tls::Certificates;
use lyncpin_http::{
    AlertSource, ApiError, Backend, ClusterView, Done, Failure, Figures, LinkView, NodeCommand, NodeView, NotReady,
    RefusalView, SessionView,
};
use lyncpin_node::history::History;
use lyncpin_node::memory_limit::MemoryLimit;
use lyncpin_node::runtime::spawn_blocking;
use lyncpin_node::store::Peers;
use lyncpin_node::store::cluster_node::ClusterNode;
use lyncpin_ops::restart_lock::StopLock;
use lyncpin_ops::setup::renewal::Renewal;
use lyncpin_ops::virtual_ip::name_test::NameTest;

use super::cluster_status::{NodeStatusSource, cluster_view, node_view};
use super::voter_alerts::voter_alerts;
use crate::gateway::alerts::MachineAlerts;
use crate::gateway::file_checks::{FileChecks, require_answers};
use crate::gateway::restarts;

/// After its start, a witness without a quorum still counts as ready for this long.
const STARTING: Duration = Duration::from_secs(2);

/// A witness votes and serves no users.
pub struct WitnessBackend {
    pair: ClusterNode,
    certificates: Arc<Certificates>,
    alerts: MachineAlerts,
    /// `None`: the administrator provides the certificates.
    renewal: Option<Renewal>,
    name_test: Arc<NameTest>,
    file_checks: FileChecks,
    stop_lock: Arc<StopLock>,
    status: Arc<PublishedStatus>,
    /// It has only the starts and stops of the witness.
    history: Arc<History>,
    started_at: Instant,
}

impl WitnessBackend {
    /// Creates the witness's backend, which also reports its status to the other nodes.
    pub(crate) fn of(pair: ClusterNode, config: &Config) -> Arc<Self> {
        let certificates = Arc::new(Certificates::new(config, None));
        let alerts = MachineAlerts::new(None, false, Some(&pair));
        let renewal = Renewal::new(config, Some(&pair), &certificates);
        let file_checks = FileChecks::new(config, alerts.reported.clone());
        let name_test = Arc::new(NameTest::new(config, pair.clone()));
        let stop_lock = Arc::new(StopLock::for_witness(pair.clone()));
        let backend = Arc::new(Self {
            pair,
            certificates,
            alerts,
            renewal,
            name_test,
            file_checks,
            stop_lock,
            status: Arc::default(),
            history: Arc::new(crate::gateway::history::open(config, true)),
            started_at: Instant::now(),
        });
        backend.status.start(&backend, Self::report);
        backend.pair.set_status_source(Arc::new(NodeStatusSource(Arc::downgrade(&backend))));
        backend
    }

    /// The tasks of a witness beside its vote.
    pub(crate) async fn run(&self) -> ! {
        tokio::select! {
            never = self.file_checks.clone().run() => never,
            never = self.renew() => never,
            never = self.name_test.follow_nodes() => never,
            never = self.name_test.clone().run() => never,
            never = self.stop_lock.clone().run() => never,
            never = restarts::report_of_witness(self.history.clone(), &self.alerts.reported) => never,
        }
    }

    /// Notes a planned stop, so that the next start does not count as a crash.
    pub(crate) fn note_stop(&self) {
        self.history.close();
    }

    /// Collects the state of those tasks, for [`PublishedStatus`].
    fn report(&self) -> Report {
        let mut alerts = self.alerts.admin_alerts();
        alerts.extend(self.renewal.iter().filter_map(Renewal::alert));
        alerts.extend(self.name_test.alert());
        Report { alerts, memory_limit: MemoryLimit::own(&self.pair.name(), true), ..Report::default() }
    }

    /// Renews the certificate of `lyncpin join` whenever it is due.
    async fn renew(&self) -> ! {
        match self.renewal.clone() {
            Some(renewal) => renewal.run().await,
            None => std::future::pending().await,
        }
    }

    async fn reload(&self) -> Result<Done, ApiError> {
        let pair = self.pair.clone();
        let reloading = spawn_blocking(move || pair.reload_certificates());
        let reloaded = reloading.await.map_err(ApiError::failed)?;
        reloaded.map_err(Failure::VoterCertificates)?;
        self.certificates.cluster_reloaded();
        self.alerts.reported.set(AlertKind::VoterCertificate, None);
        require_answers().map_err(ApiError::failed)?;
        Ok(Done::new("the certificates are reloaded. Other changes to the configuration file need a restart"))
    }
}

impl Backend for WitnessBackend {
    fn node(&self) -> NodeView {
        let mut alerts = self.alerts.all();
        alerts.extend(self.status.latest().alerts);
        alerts.extend(voter_alerts(&self.pair));
        alerts.extend(self.certificates.expiries().into_iter().filter_map(Alert::for_expiry));
        alerts.extend(super::clocks::alerts(&self.pair));
        NodeView { alerts, ..node_view(&self.pair.name(), self.started_at, Some(&self.pair), None) }
    }

    fn set_admin_alerts(&self, source: AlertSource) {
        self.alerts.set_admin_alerts(source);
    }

    fn not_ready(&self) -> BoxFuture<'_, Vec<NotReady>> {
        let is_ready = self.pair.may_act() || self.started_at.elapsed() < STARTING;
        Box::pin(async move { if is_ready { Vec::new() } else { vec![NotReady::NoLeader] } })
    }

    fn cluster(&self) -> BoxFuture<'_, Option<ClusterView>> {
        Box::pin(async move {
            self.status.refresh(LOCAL_WAIT).await;
            Some(cluster_view(&self.pair, self.node()).await)
        })
    }

    fn cluster_name(&self) -> Option<String> {
        None
    }

    fn session(&self, _: &str) -> Option<SessionView> {
        None
    }

    fn links(&self) -> BoxFuture<'_, Vec<LinkView>> {
        Box::pin(async { Vec::new() })
    }

    fn refusals(&self) -> Vec<RefusalView> {
        Vec::new()
    }

    fn find_feature(&self, kind: TypeId) -> Result<Arc<dyn Any + Send + Sync>, ApiError> {
        match kind {
            _ if kind == TypeId::of::<PublishedStatus>() => Ok(self.status.clone()),
            _ if kind == TypeId::of::<StopLock>() => Ok(self.stop_lock.clone()),
            _ if kind == TypeId::of::<ReadTokens>() => Ok(Arc::new(ReadTokens::from_voter(&self.pair))),
            _ if kind == TypeId::of::<ClusterNode>() => Ok(Arc::new(self.pair.clone())),
            _ => Err(Refusal::ServesNoUsers.into()),
        }
    }

    fn figures(&self) -> Figures {
        Figures { certificates: self.certificates.expiries(), ..Figures::default() }
    }

    fn execute(&self, command: NodeCommand) -> BoxFuture<'_, Result<Done, ApiError>> {
        match command {
            NodeCommand::Reload => Box::pin(self.reload()),
            _ => Box::pin(async { Err(Refusal::WitnessServesNoUsers.into()) }),
        }
    }
}
