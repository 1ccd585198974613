//! `POST /api/v1/trace`: the messages of one user as they are sent and received, one JSON object per line.

use axum::Extension;
use axum::body::{Body, Bytes};
use axum::extract::{ConnectInfo, State};
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse, Response};
use futures_util::stream;
use lyncpin_core::people::access::Role;
use lyncpin_http::auth::identity::Identity;
use lyncpin_http::exchange::stream::SILENCE_MAX;
use lyncpin_http::exchange::{AuditTarget, Caller, JsonBody, RequestBody, error_response};
use lyncpin_http::routes::audit::Audit;
use lyncpin_http::routes::openapi::{Failed, Refused};
use lyncpin_http::routes::state::{AdminState, Shared};
use lyncpin_http::routes::table::RouteTable;
use lyncpin_node::logging::AUDIT;
use lyncpin_node::trace::{Tracing, masked};
use serde::{Deserialize, Serialize};
use tokio::time::timeout;
use tracing::info;
use utoipa::ToSchema;
use utoipa_axum::routes;

use crate::gateway::backend::trace_target::follow;

pub fn declare(table: &mut RouteTable<AdminState>) {
    table.add(routes!(begin), Role::Operator, Audit::Change("followed the messages of a user"));
}

/// A request to trace a user.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = TraceWish)]
pub struct TraceRequest {
    /// A user's mail address, SIP address or its part before the `@`, a Line URI, a number or a device.
    pub who: String,
    /// Show unmasked numbers instead of their last two digits.
    #[serde(default)]
    #[schema(default = false)]
    pub shows_numbers: bool,
    /// Duration in seconds, at most four hours.
    #[serde(default = "trace_s")]
    #[schema(maximum = 14400, minimum = 1)]
    pub for_s: u64,
}

/// The longest trace, in seconds.
pub const TRACE_S_MAX: u64 = 4 * 3600;

fn trace_s() -> u64 {
    600
}

impl RequestBody for TraceRequest {
    const EXAMPLE: &str = r#"{"who": "alice@contoso.com", "shows_numbers": false, "for_s": 600}"#;
}

/// Follow one user's SIP and CSTA as it happens.
#[utoipa::path(
    post, path = "/api/v1/trace", operation_id = "trace", tag = "Look",
    request_body = TraceRequest,
    responses(
        (
            status = 200,
            body = String,
            content_type = "application/x-ndjson",
            description = "One JSON object a line; an empty line after five seconds of silence. Ends after for_s.",
        ),
        Refused,
        Failed,
    ),
)]
async fn begin(
    State(state): Shared,
    ConnectInfo(Caller(from)): ConnectInfo<Caller>,
    Extension(Identity { name: operator, .. }): Extension<Identity>,
    JsonBody(request): JsonBody<TraceRequest>,
) -> Response {
    if request.who.trim().is_empty() || !(1..=TRACE_S_MAX).contains(&request.for_s) {
        let expected = format!("expected the user to follow in \"who\", and \"for_s\" from 1 to {TRACE_S_MAX}");
        return error_response(StatusCode::BAD_REQUEST, expected);
    }
    let TraceRequest { who, shows_numbers, for_s } = request.clone();
    let begun = match state.scans.run(state.backend(), |backend| follow(backend, request)).await {
        Ok(begun) => begun,
        Err(unanswered) => return unanswered.into_response(),
    };
    match begun {
        Ok(tracing) => {
            info!(target: AUDIT, operator, peer = %from, user = %who, shows_numbers, for_s, "audit: an operator follows a user");
            // A number may have been typed instead of an address.
            let user = if who.contains('@') { who } else { masked(&who) };
            let kind = [(header::CONTENT_TYPE, "application/x-ndjson"), (header::CACHE_CONTROL, "no-store")];
            let target = AuditTarget { user, name: String::new() };
            (kind, Extension(target), Body::from_stream(stream::unfold(tracing, next))).into_response()
        }
        Err(error) => error.into_response(),
    }
}

async fn next(mut tracing: Tracing) -> Option<(Result<Bytes, !>, Tracing)> {
    let line = match timeout(SILENCE_MAX, tracing.next()).await {
        Ok(line) => {
            // Err: never, every field can be written.
            let mut line = serde_json::to_vec(&line?).unwrap_or_default();
            line.push(b'\n');
            line
        }
        Err(_) => b"\n".to_vec(),
    };
    Some((Ok(line.into()), tracing))
}
