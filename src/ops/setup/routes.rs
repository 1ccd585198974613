//! `/api/v1/join-tokens` and `/api/v1/balancer`: the steps from one node to a pair.

use std::time::Duration;

use axum::extract::State;
use axum::http::StatusCode;
use axum::response::{IntoResponse, Response};
use axum::{Extension, Json};
use lyncpin_core::people::access::Role;
use lyncpin_http::ApiError;
use lyncpin_http::exchange::{AuditDetail, JsonBody, RequestBody, error_response};
use lyncpin_http::routes::audit::Audit;
use lyncpin_http::routes::openapi::{Failed, Refused};
use lyncpin_http::routes::state::{AdminState, Shared};
use lyncpin_http::routes::table::{Access, RouteTable};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;
use utoipa_axum::routes;

use super::feature::Setup;
use crate::setup::authority::DAY_S;
use crate::setup::token::MachineRole;

const VALID_S_MAX: u64 = 7 * DAY_S;

pub fn declare(table: &mut RouteTable<AdminState>) {
    table.add(routes!(create_token), Access::Secrets, Audit::DetailedChange("created a join token"));
    table.add(routes!(balancer), Role::Operator, Audit::None);
}

#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct JoinTokenRequest {
    role: MachineRole,
    /// Seconds until it expires. Default: one day.
    #[schema(minimum = 1, maximum = 604800)]
    for_s: Option<u64>,
}

impl RequestBody for JoinTokenRequest {
    const EXAMPLE: &str = r#"{"role": "node"}"#;
}

/// Create the command with which one machine joins the pair, or replaces a lost one.
#[utoipa::path(
    post, path = "/api/v1/join-tokens", operation_id = "createJoinToken", tag = "Act",
    request_body(content = JoinTokenRequest),
    responses((status = 200, body = JoinTokenView, description = "The command, with its token."), Refused, Failed),
)]
async fn create_token(
    State(state): Shared,
    JsonBody(JoinTokenRequest { role, for_s }): JsonBody<JoinTokenRequest>,
) -> Result<Response, ApiError> {
    let for_s = for_s.unwrap_or(DAY_S);
    if !(1..=VALID_S_MAX).contains(&for_s) {
        return Ok(error_response(StatusCode::BAD_REQUEST, "a token is valid for one second to seven days"));
    }
    let token = state.backend().feature::<Setup>()?.create_token(role, Duration::from_secs(for_s)).await?;
    Ok((Extension(AuditDetail(format!("for a {}", role.name()))), Json(token)).into_response())
}

/// The HAProxy configuration for this pair: both pages and SIP under one name.
#[utoipa::path(
    get, path = "/api/v1/balancer", operation_id = "balancer", tag = "Look",
    responses((status = 200, body = BalancerView, description = "The file, and the page's address."), Refused, Failed),
)]
async fn balancer(State(state): Shared) -> Result<Json<BalancerView>, ApiError> {
    state.backend().feature::<Setup>()?.balancer().map(Json)
}

/// A new join token. It is shown only once.
#[derive(Serialize, Deserialize, ToSchema)]
pub struct JoinTokenView {
    /// To run as root on the new machine.
    pub command: String,
    pub expires_at_ms: u64,
}

/// The balancer of this pair.
#[derive(Serialize, Deserialize, ToSchema)]
pub struct BalancerView {
    /// The whole of haproxy.cfg.
    pub haproxy: String,
    /// The admin page, through the balancer.
    pub address: String,
}
