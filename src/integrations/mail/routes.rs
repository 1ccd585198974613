//! `POST /api/v1/mail/test`.

use axum::extract::State;
use axum::response::Response;
use lyncpin_admin::http::response::answer;
use lyncpin_admin::routes::audit::Audit;
use lyncpin_admin::routes::responses::{Executed, Failed, Refused};
use lyncpin_admin::routes::state::{AdminState, Shared};
use lyncpin_admin::routes::table::RouteTable;
use lyncpin_admin::view::role::Role;
use utoipa_axum::routes;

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
async fn test_mail(State(state): Shared) -> Response {
    answer(state.backend().test_mail().await)
}
