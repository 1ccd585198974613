//! `/api/v1/rehearsal`.

use axum::Json;
use axum::extract::State;
use lyncpin_core::people::access::Role;
use lyncpin_http::routes::audit::Audit;
use lyncpin_http::routes::openapi::{Executed, Failed, Refused};
use lyncpin_http::routes::state::{AdminState, Shared};
use lyncpin_http::routes::table::RouteTable;
use lyncpin_http::{ApiError, Done};
use utoipa_axum::routes;

use crate::failover_test::{FailoverTest, RehearsalView};

pub fn declare(table: &mut RouteTable<AdminState>) {
    table.add(routes!(rehearsal), Role::Viewer, Audit::None);
    table.add(routes!(rehearse), Role::Operator, Audit::Change("began a failover test"));
}

/// Whether a failover test is in progress, and the result of the last one.
#[utoipa::path(
    get, path = "/api/v1/rehearsal", operation_id = "rehearsal", tag = "Look",
    responses((status = 200, body = RehearsalView, description = "Empty, except at a running node of a pair.")),
)]
async fn rehearsal(State(state): Shared) -> Json<RehearsalView> {
    Json(state.backend().feature::<FailoverTest>().map(|failover_test| failover_test.view()).unwrap_or_default())
}

/// Begin a failover test: users and the virtual IP move to the standby, and back. It continues after the response.
#[utoipa::path(
    post,
    path = "/api/v1/rehearsal",
    operation_id = "rehearse",
    tag = "Act",
    responses(Executed, Refused, Failed)
)]
async fn rehearse(State(state): Shared) -> Result<Done, ApiError> {
    state.backend().feature::<FailoverTest>()?.begin(u64::MAX).await
}
