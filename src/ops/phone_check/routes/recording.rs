//! `POST /api/v1/links/{link}/recording`: the messages of a link and of the clients, without personal data.

use std::time::Duration;

use axum::body::Body;
use axum::extract::{Path, State};
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse, Response};
use futures_util::stream;
use lyncpin_core::people::access::Role;
use lyncpin_cti::recording::RECORDING_S_MAX;
use lyncpin_http::ApiError;
use lyncpin_http::exchange::stream::SILENCE_MAX;
use lyncpin_http::exchange::{JsonBody, RequestBody, error_response};
use lyncpin_http::routes::audit::Audit;
use lyncpin_http::routes::openapi::Refused;
use lyncpin_http::routes::state::{AdminState, Shared};
use lyncpin_http::routes::table::RouteTable;
use lyncpin_node::actor::node::link_status::LinkCheck;
use lyncpin_node::trace::recording::Recording;
use serde::Deserialize;
use tokio::time::timeout;
use utoipa::ToSchema;
use utoipa_axum::routes;

use crate::phone_check::{PhoneCheck, TestRefusal};

pub(super) fn declare(table: &mut RouteTable<AdminState>) {
    table.add(routes!(record), Role::Operator, Audit::Change("recorded the link"));
}

#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct RecordingRequest {
    /// At most 600.
    for_s: u64,
}

impl RequestBody for RecordingRequest {
    const EXAMPLE: &str = r#"{"for_s": 120}"#;
}

/// Record a link at this node, with substitutes for numbers and names.
#[utoipa::path(
    post, path = "/api/v1/links/{link}/recording", operation_id = "recordLink", tag = "Look",
    params(("link" = String, Path)),
    request_body = RecordingRequest,
    responses(
        (status = 200, body = String, content_type = "application/x-ndjson", description = "One message a line, as it happens."),
        Refused,
    ),
)]
async fn record(
    State(state): Shared,
    Path(link): Path<String>,
    JsonBody(RecordingRequest { for_s }): JsonBody<RecordingRequest>,
) -> Result<Response, ApiError> {
    if !(1..=RECORDING_S_MAX).contains(&for_s) {
        return Ok(error_response(
            StatusCode::BAD_REQUEST,
            format!("expected a time from 1 to {RECORDING_S_MAX} seconds"),
        ));
    }
    let recording = begin(&*PhoneCheck::running(&*state.backend())?, &link, for_s)?;
    let kind = [(header::CONTENT_TYPE, "application/x-ndjson"), (header::CACHE_CONTROL, "no-store")];
    Ok((kind, Body::from_stream(stream::unfold(recording, next))).into_response())
}

fn begin(PhoneCheck { link_tests, node, .. }: &PhoneCheck, link: &str, for_s: u64) -> Result<Recording, ApiError> {
    let (config, _) = link_tests.link(link)?;
    let recording = Recording::begin(&node.tap, &config, Duration::from_secs(for_s));
    // The answer shows the link that it is being recorded, before the first call.
    if let Some(link) = node.links.by_name(link) {
        link.check_soon(LinkCheck::Probe);
    }
    recording.ok_or_else(|| ApiError::refused(TestRefusal::Recording))
}

async fn next(mut recording: Recording) -> Option<(Result<Vec<u8>, !>, Recording)> {
    let lines = timeout(SILENCE_MAX, recording.next()).await.unwrap_or_else(|_| Some(b"\n".to_vec()))?;
    Some((Ok(lines), recording))
}
