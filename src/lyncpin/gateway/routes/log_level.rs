//! `/api/v1/log-level`: the log filter. A change applies for a given time or until the next change.

use std::time::Duration;

use axum::extract::ConnectInfo;
use axum::http::StatusCode;
use axum::response::{IntoResponse, Response};
use axum::{Extension, Json};
use lyncpin_core::people::access::Role;
use lyncpin_http::auth::identity::Identity;
use lyncpin_http::exchange::{Caller, JsonBody, RequestBody, error_response};
use lyncpin_http::routes::audit::Audit;
use lyncpin_http::routes::openapi::Refused;
use lyncpin_http::routes::state::AdminState;
use lyncpin_http::routes::table::RouteTable;
use lyncpin_node::logging::{self, AUDIT, Filter};
use lyncpin_node::runtime::spawn_task;
use serde::{Deserialize, Serialize};
use tracing::info;
use utoipa::ToSchema;
use utoipa_axum::routes;

/// The longest time after which the configured filter is restored.
const FOR_S_MAX: u64 = 7 * 24 * 3600;

pub fn declare(table: &mut RouteTable<AdminState>) {
    table.add(routes!(show), Role::Viewer, Audit::None);
    table.add(routes!(change), Role::Administrator, Audit::Change("changed the log level"));
}

/// The log filter in use.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct LogLevelView {
    /// As tracing-subscriber's EnvFilter reads it.
    pub filter: String,
    pub configured: String,
    /// When the configured filter is restored.
    #[schema(required)]
    pub returns_in_s: Option<u64>,
}

/// A request to change the log filter.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = LogLevelWish)]
pub struct LogLevelRequest {
    /// `None`: restore the configured filter.
    pub filter: Option<String>,
    #[serde(default)]
    #[schema(maximum = 604800, minimum = 1)]
    pub for_s: Option<u64>,
}

impl RequestBody for LogLevelRequest {
    const EXAMPLE: &str = r#"{"filter": "info,lyncpin::actor=debug", "for_s": 600}"#;
}

fn view(filter: &Filter) -> Response {
    let (now, left) = filter.now();
    let returns_in_s = left.map(|left| left.as_secs());
    Json(LogLevelView { filter: now, configured: filter.configured().to_owned(), returns_in_s }).into_response()
}

fn not_ours() -> Response {
    error_response(StatusCode::CONFLICT, "this process does not write a log of its own")
}

/// The current log level.
#[utoipa::path(
    get, path = "/api/v1/log-level", operation_id = "logLevel", tag = "Look",
    responses((status = 200, body = LogLevelView, description = "What is written now."), Refused),
)]
async fn show() -> Response {
    logging::filter().map_or_else(not_ours, view)
}

/// Change the log level, for a time or until the next change.
#[utoipa::path(
    put, path = "/api/v1/log-level", operation_id = "setLogLevel", tag = "Act",
    request_body = LogLevelRequest,
    responses((status = 200, body = LogLevelView, description = "What is written now."), Refused),
)]
async fn change(
    ConnectInfo(Caller(from)): ConnectInfo<Caller>,
    Extension(Identity { name: operator, .. }): Extension<Identity>,
    JsonBody(request): JsonBody<LogLevelRequest>,
) -> Response {
    if request.for_s.is_some_and(|seconds| !(1..=FOR_S_MAX).contains(&seconds)) {
        return error_response(StatusCode::BAD_REQUEST, format!("expected \"for_s\" from 1 to {FOR_S_MAX}"));
    }
    let Some(filter) = logging::filter() else { return not_ours() };
    let directives = request.filter.as_deref().unwrap_or(filter.configured());
    let length = request.for_s.map(Duration::from_secs).filter(|_| request.filter.is_some());
    match filter.take(directives, length) {
        Ok(change) => {
            let for_s = length.map(|length| length.as_secs());
            info!(target: AUDIT, operator, peer = %from, filter = directives, for_s, "audit: an operator changed the log level");
            if let Some(length) = length {
                spawn_task(async move {
                    tokio::time::sleep(length).await;
                    if filter.come_back(change) {
                        info!(target: AUDIT, filter = filter.configured(), "the log level is as configured again");
                    }
                });
            }
            view(filter)
        }
        Err(error) => error_response(StatusCode::BAD_REQUEST, error.to_string()),
    }
}
