//! `GET /api/v1/backup` and `POST /api/v1/restore`.

use std::io;

use axum::body::{Body, Bytes, HttpBody};
use axum::extract::{Query, State};
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse, Response};
use axum::{Extension, Json};
use futures_util::stream::BoxStream;
use futures_util::{StreamExt, TryStreamExt};
use serde::Deserialize;

use super::api::answer;
use super::backend::{AdminCommand, Backend, NotDone};
use super::changes::AuditDetail;
use super::problem::problem;
use super::state::Shared;
use super::view::backup::RestoredView;

/// Limit for a file that is read in parts.
const FILE_BYTES_MAX: u64 = 1024 * 1024 * 1024;
/// Limit for a file that a backend needs in one piece.
const WHOLE_BYTES_MAX: usize = 64 * 1024 * 1024;

/// A backup file as it arrives.
pub type BackupParts = BoxStream<'static, io::Result<Bytes>>;

pub(super) async fn download(State(state): Shared) -> Response {
    match state.backend().backup().await {
        Ok(bytes) => ([(header::CONTENT_TYPE, "application/octet-stream")], bytes).into_response(),
        Err(why) => answer(Err(why)),
    }
}

#[derive(Deserialize)]
pub(super) struct RestoreOptions {
    /// Also restore accounts and entered users that were removed after the backup.
    #[serde(default)]
    also_removed: bool,
}

pub(super) async fn restore(State(state): Shared, Query(options): Query<RestoreOptions>, body: Body) -> Response {
    if body.size_hint().lower() > FILE_BYTES_MAX {
        let why = format!("nothing was restored: a backup has at most {} MiB; check the file", FILE_BYTES_MAX >> 20);
        return problem(StatusCode::PAYLOAD_TOO_LARGE, why);
    }
    let limited = Body::new(http_body_util::Limited::new(body, FILE_BYTES_MAX as usize));
    let parts = limited.into_data_stream().map_err(io::Error::other).boxed();
    match state.backend().restore(parts, options.also_removed).await {
        Ok(restored) => (Extension(AuditDetail(restored.done.done.clone())), Json(restored)).into_response(),
        Err(why) => answer(Err(why)),
    }
}

/// Passes the file to [`Backend::execute`] in one piece.
pub(super) async fn restore_whole(
    backend: &(impl Backend + ?Sized),
    mut parts: BackupParts,
) -> Result<RestoredView, NotDone> {
    let mut bytes = Vec::new();
    while let Some(part) = parts.try_next().await.map_err(|why| NotDone::Refused(why.to_string()))? {
        if bytes.len() + part.len() > WHOLE_BYTES_MAX {
            return Err(NotDone::Refused("send a backup to a node that has started and serves users".to_owned()));
        }
        bytes.extend(part);
    }
    Ok(RestoredView { done: backend.execute(AdminCommand::Restore { bytes }).await?, ..RestoredView::default() })
}
