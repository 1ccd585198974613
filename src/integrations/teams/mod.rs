//! "In a call" in Microsoft Teams. Every node signs in, so a fault shows before a takeover; one of them sends.
//!
//! `machine` decides without I/O, and `sender` carries out its actions through Microsoft Graph (`graph`).

pub mod graph;
pub mod health;
mod machine;
mod sender;

use std::sync::Arc;
use std::time::Duration;

use lyncpin_core::alert::{Alert, AlertKind};
use lyncpin_http::feature::{Alerts, Context, Feature};
use lyncpin_http::{Figures, ServiceView};
use lyncpin_node::actor::node::Node;
use lyncpin_node::clock::seconds_until;
use lyncpin_node::supervision::spec::ChildSpec;
use lyncpin_node::transport::CertificateFacts;
use parking_lot::Mutex;
use tokio::time::sleep;

use self::graph::{GraphClient, Step};
use self::health::Health;
use self::sender::{Access, ROSTER};

const REPORT_INTERVAL: Duration = Duration::from_millis(500);

pub struct Teams {
    settings: lyncpin_config::Teams,
    node: Arc<Node>,
    alerts: Arc<Alerts>,
    /// A copy of [`Health::without_account`].
    without_account: Mutex<Vec<String>>,
}

impl Feature for Teams {
    fn children(self: Arc<Self>) -> Vec<ChildSpec> {
        vec![ChildSpec::task("teams", self, Self::run)]
    }

    /// No call depends on the certificate, so its alert has a name that is never critical.
    fn alerts(&self) -> Vec<Alert> {
        let reworded = |alert| Alert {
            id: AlertKind::TeamsCertificate.into(),
            remedy: "upload a new one to Entra ID, then replace cert and key in [teams]".to_owned(),
            ..alert
        };
        self.expiry().and_then(Alert::for_expiry).map(reworded).into_iter().collect()
    }

    fn describe(&self, service: &mut ServiceView) {
        service.without_teams_account.clone_from(&self.without_account.lock());
    }

    fn measure(&self, figures: &mut Figures) {
        figures.certificates.extend(self.expiry());
    }
}

impl Teams {
    /// `None`: `[teams]` is off.
    pub fn new(context: &Context<'_>) -> Option<Self> {
        let Context { config, node, alerts, .. } = *context;
        config.teams.is_on().then(|| Self {
            settings: config.teams.clone(),
            node: node.clone(),
            alerts: alerts.clone(),
            without_account: Mutex::default(),
        })
    }

    /// The section of the application's certificate, and the seconds until it expires.
    fn expiry(&self) -> Option<(&'static str, i64)> {
        let certificate = CertificateFacts::of_file(self.settings.cert.as_ref()?).ok()?;
        Some(("teams", seconds_until(certificate.not_after_unix_s)))
    }

    async fn run(self: Arc<Self>) -> ! {
        let access = Access::default();
        let health = Health::default();
        let client = GraphClient::new(&self.settings).behind(self.node.gate());
        // The other node may serve alone, too.
        let rate = self.settings.requests_per_second / if self.node.serves_alone { 2 } else { 1 };
        let send = async || sender::run(&client, &self.node, &access, &health, rate).await;
        tokio::select! {
            never = access.keep(&client, &self.node, &health) => never,
            never = ROSTER.while_chosen(&self.node.records, || self.is_fit(&access, &health), send) => never,
            never = self.report(&health) => never,
        }
    }

    /// A node that is drained, or fails to renew its token, sends only if no other one can.
    fn is_fit(&self, access: &Access, health: &Health) -> bool {
        let records = &self.node.records;
        let is_needed = || ROSTER.candidates(records).iter().all(|member| member.incarnation == records.incarnation());
        let is_well = !self.node.is_draining() && !health.is_failing(Step::SignIn);
        access.token().is_some() && (is_well || is_needed())
    }

    async fn report(&self, health: &Health) -> ! {
        loop {
            sleep(REPORT_INTERVAL).await;
            if !ROSTER.is_chosen(&self.node.records) {
                health.stopped_sending();
            }
            self.alerts.set(AlertKind::Teams, health.alert());
            *self.without_account.lock() = health.without_account();
        }
    }
}
