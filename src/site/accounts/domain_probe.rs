//! Each node tests regularly that people could sign in there with their domain account.

use std::sync::Arc;
use std::time::Duration;

use lyncpin_admin::feature::Alerts;
use lyncpin_node::actor::node::Node;
use lyncpin_node::actor::node::recent_attempts::Attempt;
use lyncpin_node::supervision::spec::ChildSpec;
use lyncpin_proto::alert::{Alert, AlertKind};
use lyncpin_proto::machine::user_list::Source;
use lyncpin_users::UserList;
use tokio::time::sleep;

use super::domain_sign_ins::DomainSignIns;

const EVERY_S: u32 = 10;
/// Only the second failure in a row is reported.
const RETRY_AFTER: Duration = Duration::from_secs(1);

#[derive(Clone)]
pub(super) struct DomainProbe {
    pub sign_ins: Arc<DomainSignIns>,
    pub node: Arc<Node>,
    pub users: Arc<UserList>,
    pub alerts: Arc<Alerts>,
    /// The setting `poll_s` of `[active_directory]`.
    pub poll_s: u32,
}

impl DomainProbe {
    pub fn child(self) -> ChildSpec {
        ChildSpec::task("domain_probe", self, Self::run)
    }

    async fn run(self) -> ! {
        let period = Duration::from_secs(self.poll_s.min(EVERY_S).into());
        let mut has_failed = false;
        loop {
            // First, so that the node that reads the users can find a wrong password before this one sends it.
            sleep(period).await;
            let mut alert = self.test().await;
            if alert.is_some() {
                sleep(RETRY_AFTER).await;
                alert = self.test().await;
            }
            if has_failed && alert.is_none() {
                self.node.refusals.attempts.clear(&Attempt::PageSignIn);
            }
            has_failed = alert.is_some();
            self.alerts.set(AlertKind::DomainControllers, alert);
        }
    }

    async fn test(&self) -> Option<Alert> {
        let is_read = self.users.head(Source::ActiveDirectory).is_some_and(|head| head.trouble.is_none());
        let error = self.sign_ins.accounts.probe(is_read).await.err()?;
        let message = format!("people cannot sign in with their domain account: {error}");
        Some(Alert::new(AlertKind::DomainControllers, message, error.remedy()))
    }
}
