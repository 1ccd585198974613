//! `POST /api/v1/mail/test`.

use axum::extract::State;
use lyncpin_admin::routes::audit::Audit;
use lyncpin_admin::routes::responses::{Executed, Failed, Refused};
use lyncpin_admin::routes::state::{AdminState, Shared};
use lyncpin_admin::routes::table::RouteTable;
use lyncpin_admin::view::role::Role;
use lyncpin_admin::{ApiError, Done, Refusal};
use lyncpin_node::actor::node::Node;
use utoipa_axum::routes;

use super::Mail;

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
