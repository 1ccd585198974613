//! `GET /api/v1/backup` and `POST /api/v1/restore`.

use std::io;

use axum::body::{Body, HttpBody};
use axum::extract::{Query, State};
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse, Response};
use axum::{Extension, Json};
use futures_util::{StreamExt, TryStreamExt};
use lyncpin_admin::http::response::{AuditDetail, ErrorBody, error_response};
use lyncpin_admin::routes::audit::Audit;
use lyncpin_admin::routes::responses::{Failed, Refused};
use lyncpin_admin::routes::state::{AdminState, Shared};
use lyncpin_admin::routes::table::{Access, RouteTable};
use lyncpin_admin::view::role::Role;
use lyncpin_admin::{ApiError, Refusal};
use lyncpin_node::store::cluster_node::ClusterNode;
use utoipa_axum::routes;

use super::Backups;
use super::view::{RestoreTerms, RestoredView};

/// Limit for a file that is read in parts.
const FILE_BYTES_MAX: u64 = 1024 * 1024 * 1024;

pub fn declare(table: &mut RouteTable<AdminState>) {
    table.add(
        routes!(download),
        Access::Secrets,
        Audit::Download("downloaded a backup, which has the hashes of passwords"),
    );
    super::recovery_key::declare(table);
    table.add(routes!(restore), Role::Administrator, Audit::DetailedChange("restored a backup"));
}

/// All records, as they are at one moment, and the changes in the history.
#[utoipa::path(
    get, path = "/api/v1/backup", operation_id = "backup", tag = "Look",
    responses(
        (
            status = 200,
            body = serde_json::Value,
            content_type = "application/octet-stream",
            description = "A file for restore.",
        ),
        Refused,
        Failed,
    ),
)]
async fn download(State(state): Shared) -> Result<Response, ApiError> {
    let backend = state.backend();
    let bytes = match backend.feature::<Backups>() {
        Ok(backups) => backups.backup_file().await?,
        // A witness has the records, too.
        Err(_) => backend.feature::<ClusterNode>()?.backup().await.map_err(ApiError::failed)?,
    };
    Ok(([(header::CONTENT_TYPE, "application/octet-stream")], bytes).into_response())
}

/// Add all data of a backup that is missing here, except sign-ins, and use its settings where they were not changed here.
#[utoipa::path(
    post, path = "/api/v1/restore", operation_id = "restore", tag = "Act",
    params(RestoreTerms),
    request_body(content = serde_json::Value, content_type = "application/octet-stream"),
    responses(
        (status = 200, body = RestoredView, description = "It was done."),
        Refused,
        (status = 413, body = ErrorBody, description = "The file is too long."),
        Failed,
    ),
)]
async fn restore(State(state): Shared, Query(terms): Query<RestoreTerms>, body: Body) -> Result<Response, ApiError> {
    if body.size_hint().lower() > FILE_BYTES_MAX {
        let reason = format!("nothing was restored: a backup has at most {} MiB; check the file", FILE_BYTES_MAX >> 20);
        return Ok(error_response(StatusCode::PAYLOAD_TOO_LARGE, reason));
    }
    let limited = Body::new(http_body_util::Limited::new(body, FILE_BYTES_MAX as usize));
    let parts = limited.into_data_stream().map_err(io::Error::other).boxed();
    let restored = state.backend().feature_or::<Backups>(Refusal::TakesNoBackup)?.restore_file(parts, terms).await?;
    Ok((Extension(AuditDetail(restored.done.done.clone())), Json(restored)).into_response())
}
