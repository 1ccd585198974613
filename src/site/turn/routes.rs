//! `/api/v1/turn`.

use axum::extract::State;
use lyncpin_admin::http::json_body::{JsonBody, RequestBody};
use lyncpin_admin::routes::audit::Audit;
use lyncpin_admin::routes::responses::{Executed, Failed, Refused};
use lyncpin_admin::routes::state::{AdminState, Shared};
use lyncpin_admin::routes::table::RouteTable;
use lyncpin_admin::view::role::Role;
use lyncpin_admin::{ApiError, Done};
use serde::Deserialize;
use utoipa::ToSchema;
use utoipa_axum::routes;

use super::StopLock;

pub fn declare(table: &mut RouteTable<AdminState>) {
    // Renewals would fill the history. They are in the audit log.
    table.add(routes!(take_turn), Role::Operator, Audit::None);
    table.add(routes!(cancel_turn), Role::Operator, Audit::Change("cancelled the turn to stop"));
}

/// A request for the turn.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct NewTurn {
    /// The turn ends by itself after this many seconds, at most 86400.
    hold_s: u64,
    /// Keep the turn until this machine has restarted. After `hold_s`, only its drain ends, and new settings apply again.
    #[serde(default)]
    until_restart: bool,
}

impl RequestBody for NewTurn {
    const EXAMPLE: &str = r#"{"hold_s": 1800}"#;
}

/// Take or renew the pair's turn to stop, if the other machines reach each other. This is only one step of `lyncpin ctl prepare-stop`.
#[utoipa::path(
    post, path = "/api/v1/turn", operation_id = "takeTurn", tag = "Act",
    request_body = NewTurn,
    responses(Executed, Refused, Failed),
)]
async fn take_turn(State(state): Shared, JsonBody(request): JsonBody<NewTurn>) -> Result<Done, ApiError> {
    state.backend().feature::<StopLock>()?.take(request.hold_s, request.until_restart).await
}

/// End the turn of this machine, or of one that does not answer.
#[utoipa::path(
    delete,
    path = "/api/v1/turn",
    operation_id = "cancelTurn",
    tag = "Act",
    responses(Executed, Refused, Failed)
)]
async fn cancel_turn(State(state): Shared) -> Result<Done, ApiError> {
    let backend = state.backend();
    backend.feature::<StopLock>()?.cancel(&*backend).await
}
