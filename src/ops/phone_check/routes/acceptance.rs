//! `/api/v1/acceptance`: begins, follows and stops the acceptance test.

use axum::extract::State;
use axum::response::{IntoResponse, Response};
use axum::{Extension, Json};
use lyncpin_core::people::access::Role;
use lyncpin_http::exchange::{AuditDetail, JsonBody, RequestBody};
use lyncpin_http::routes::audit::Audit;
use lyncpin_http::routes::openapi::{Executed, Refused};
use lyncpin_http::routes::state::{AdminState, Shared};
use lyncpin_http::routes::table::RouteTable;
use lyncpin_http::{ApiError, Done};
use lyncpin_node::trace::masked;
use lyncpin_people::accounts::names::to_sip;
use utoipa_axum::routes;

use crate::phone_check::acceptance::{Acceptance, AcceptanceRequest, AcceptanceView};

pub(super) fn declare(table: &mut RouteTable<AdminState>) {
    table.add(routes!(show), Role::Operator, Audit::None);
    table.add(routes!(begin), Role::Operator, Audit::DetailedChange("requested the acceptance test"));
    table.add(routes!(stop), Role::Operator, Audit::Change("stopped the acceptance test"));
}

impl RequestBody for AcceptanceRequest {
    const EXAMPLE: &str = r#"{"phones": ["5101", "5102", "5103"], "dry_run": true}"#;
}

/// The running or last acceptance test of this node.
#[utoipa::path(
    get, path = "/api/v1/acceptance", operation_id = "acceptance", tag = "Look",
    responses((status = 200, body = AcceptanceView, description = "The results so far."), Refused),
)]
async fn show(State(state): Shared) -> Result<Json<AcceptanceView>, ApiError> {
    Ok(Json(state.backend().feature::<Acceptance>()?.view()))
}

/// Try every service with real calls between three phones.
#[utoipa::path(
    post, path = "/api/v1/acceptance", operation_id = "beginAcceptance", tag = "Act",
    request_body = AcceptanceRequest,
    responses((status = 200, body = AcceptanceView, description = "What the test will do."), Refused),
)]
async fn begin(State(state): Shared, JsonBody(mut request): JsonBody<AcceptanceRequest>) -> Response {
    for name in &mut request.phones {
        *name = to_sip(&*state.backend(), name).await;
    }
    let begun = state.backend().feature::<Acceptance>().and_then(|test| test.begin(&request));
    let detail = if request.dry_run {
        "only its plan".to_owned()
    } else if begun.is_ok() {
        Vec::from_iter(request.phones.iter().map(|phone| masked(phone.trim()))).join(", ")
    } else {
        String::new()
    };
    (Extension(AuditDetail(detail)), begun.map(Json)).into_response()
}

/// Stop the acceptance test after its present step.
#[utoipa::path(
    delete,
    path = "/api/v1/acceptance",
    operation_id = "stopAcceptance",
    tag = "Act",
    responses(Executed, Refused)
)]
async fn stop(State(state): Shared) -> Result<Done, ApiError> {
    Ok(state.backend().feature::<Acceptance>()?.stop())
}
