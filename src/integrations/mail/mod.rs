//! Alerts by mail. Every node with a mail server follows the verdict, and one of them sends. [`messages`] uses the same
//! server.
//!
//! A node without a quorum cannot know whether another one still runs, so it sends too. A mail is stored before it is
//! sent, and removed after the server has accepted it: a failure in between repeats the same mail, and never loses it.

mod alerts;
mod debounce;
mod error;
mod ledger;
mod letter;
pub(super) mod mailer;
mod messages;
mod outbox;
mod smtp;
#[cfg(test)]
mod tests;

use std::path::PathBuf;
use std::sync::{Arc, Weak};

use axum::extract::State;
use lyncpin_core::alert::Alert;
use lyncpin_core::people::access::Role;
use lyncpin_http::feature::{Context, Feature};
use lyncpin_http::routes::audit::Audit;
use lyncpin_http::routes::openapi::{Executed, Failed, Refused};
use lyncpin_http::routes::state::{AdminState, Shared};
use lyncpin_http::routes::table::RouteTable;
use lyncpin_http::{ApiError, Backend, Done, Refusal};
use lyncpin_node::actor::node::Node;
use lyncpin_node::runtime::run_blocking;
use lyncpin_node::supervision::spec::ChildSpec;
use parking_lot::Mutex;
use utoipa_axum::routes;

use self::ledger::Ledger;
use self::mailer::Mailer;
use self::messages::Refusals;

/// The ledger, below `[node] data_dir`.
const FILE: &str = "mail.json";

/// The feature that mails the changes of the verdict to the administrators, and callers' messages to colleagues.
pub struct Mail {
    pub mailer: Arc<Mailer>,
    node: Arc<Node>,
    backend: Weak<dyn Backend>,
    /// `None`: the node writes no files.
    ledger_file: Option<PathBuf>,
    /// The address of the phone page. `None`: it is off.
    page_url: Option<String>,
    /// Only the node that sends the messages has any.
    refusals: Mutex<Refusals>,
}

impl Feature for Mail {
    fn children(self: Arc<Self>) -> Vec<ChildSpec> {
        vec![
            ChildSpec::task("mail", self.clone(), Self::run),
            ChildSpec::task("message_mail", self, Self::send_messages),
        ]
    }

    fn alerts(&self) -> Vec<Alert> {
        self.mailer.alert().into_iter().chain(self.refused_messages()).collect()
    }
}

impl Mail {
    /// `None`: no mail server is configured.
    pub fn new(context: &Context<'_>) -> Option<Self> {
        Some(Self {
            mailer: Mailer::from_config(context.config)?,
            node: context.node.clone(),
            backend: context.backend.clone(),
            ledger_file: context.data_dir().map(|folder| folder.join(FILE)),
            page_url: context.config.phone_page.url(context.config.sip.fqdn.as_str()),
            refusals: Mutex::default(),
        })
    }

    async fn run(self: Arc<Self>) {
        if let Some(backend) = self.backend.upgrade() {
            let file = self.ledger_file.clone();
            let ledger = run_blocking(move || Ledger::open(file)).await;
            alerts::follow(&self.mailer, &self.node, &*backend, ledger).await;
        }
    }
}

pub fn declare(table: &mut RouteTable<AdminState>) {
    table.add(routes!(test_mail), Role::Operator, Audit::Change("sent a test mail"));
}

/// Send a test mail from this node to the recipients of alerts.
#[utoipa::path(
    post,
    path = "/api/v1/mail/test",
    operation_id = "testMail",
    tag = "Act",
    responses(Executed, Refused, Failed)
)]
async fn test_mail(State(state): Shared) -> Result<Done, ApiError> {
    let backend = state.backend();
    backend.feature::<Node>().map_err(|_| Refusal::SendsNoMail)?;
    backend.feature_or::<Mail>(Refusal::MailOff)?.mailer.test().await
}
