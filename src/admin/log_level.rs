//! `/api/v1/log-level`: the log filter. A change applies for a given time or until the next change.

use std::time::Duration;

use axum::extract::ConnectInfo;
use axum::http::StatusCode;
use axum::response::{IntoResponse, Response};
use axum::{Extension, Json};
use serde::{Deserialize, Serialize};
use tracing::info;

use super::identity::Identity;
use super::json_body::{JsonBody, RequestBody};
use super::problem::problem;
use super::state::Caller;
use crate::logging::{self, AUDIT, Filter};

/// The longest time after which the configured filter is restored.
const FOR_S_MAX: u64 = 7 * 24 * 3600;

/// The log filter in use.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LogLevelView {
    pub filter: String,
    pub configured: String,
    /// When the configured filter is restored.
    pub returns_in_s: Option<u64>,
}

/// A request to change the log filter.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct LogLevelRequest {
    /// `None`: restore the configured filter.
    pub filter: Option<String>,
    #[serde(default)]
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
    problem(StatusCode::CONFLICT, "this process does not write a log of its own")
}

pub(super) async fn show() -> Response {
    logging::filter().map_or_else(not_ours, view)
}

pub(super) async fn change(
    ConnectInfo(Caller(from)): ConnectInfo<Caller>,
    Extension(Identity { name: operator, .. }): Extension<Identity>,
    JsonBody(wish): JsonBody<LogLevelRequest>,
) -> Response {
    if wish.for_s.is_some_and(|seconds| !(1..=FOR_S_MAX).contains(&seconds)) {
        return problem(StatusCode::BAD_REQUEST, format!("expected \"for_s\" from 1 to {FOR_S_MAX}"));
    }
    let Some(filter) = logging::filter() else { return not_ours() };
    let wanted = wish.filter.as_deref().unwrap_or(filter.configured());
    let length = wish.for_s.map(Duration::from_secs).filter(|_| wish.filter.is_some());
    match filter.take(wanted, length) {
        Ok(change) => {
            let for_s = length.map(|length| length.as_secs());
            info!(target: AUDIT, operator, peer = %from, filter = wanted, for_s, "audit: an operator changed the log level");
            if let Some(length) = length {
                tokio::spawn(async move {
                    tokio::time::sleep(length).await;
                    if filter.come_back(change) {
                        info!(target: AUDIT, filter = filter.configured(), "the log level is as configured again");
                    }
                });
            }
            view(filter)
        }
        Err(why) => problem(StatusCode::BAD_REQUEST, why.to_string()),
    }
}
