//! `GET /api/v1/directory`: the company directory.

use std::sync::Arc;

use axum::extract::{Query, State};
use axum::response::{IntoResponse, Response};
use axum::routing::get;
use axum::{Json, Router};
use serde::{Deserialize, Serialize};

use super::backend::Backend;
use super::state::{AdminState, Shared};
use super::view::directory::{DirectoryColumn, DirectoryEntryView};
use crate::machine::order::Order;

/// Entries in one answer.
const LIMIT_MAX: usize = 1_000;
const LIMIT_USUAL: usize = 50;

pub(super) fn routes() -> Router<Arc<AdminState>> {
    Router::new().route("/api/v1/directory", get(find))
}

#[derive(Deserialize)]
struct Parameters {
    #[serde(default)]
    search: String,
    sort: Option<Order<DirectoryColumn>>,
    limit: Option<usize>,
}

#[derive(Serialize)]
struct Directory {
    total: usize,
    entries: Vec<DirectoryEntryView>,
}

async fn find(State(state): Shared, Query(wanted): Query<Parameters>) -> Response {
    let limit = wanted.limit.unwrap_or(LIMIT_USUAL).min(LIMIT_MAX);
    let find = move |backend: &dyn Backend| backend.directory(&wanted.search, wanted.sort, limit);
    let found = state.scans.run(state.backend(), find);
    match found.await {
        Ok((entries, total)) => Json(Directory { total, entries }).into_response(),
        Err(unanswered) => unanswered.into_response(),
    }
}
