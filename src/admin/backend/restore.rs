//! The file of a restore, and the default for a backend that cannot read it in parts.

use std::io;

use axum::body::Bytes;
use futures_util::TryStreamExt;
use futures_util::stream::BoxStream;

use super::refusal::Refusal;
use super::{AdminCommand, Backend, NotDone};
use crate::view::backup::RestoredView;

/// Limit for a file that a backend needs in one piece.
const WHOLE_BYTES_MAX: usize = 64 * 1024 * 1024;

/// A backup file as it arrives.
pub type BackupParts = BoxStream<'static, io::Result<Bytes>>;

/// Passes the file to [`Backend::execute`] in one piece.
pub(super) async fn restore_whole(
    backend: &(impl Backend + ?Sized),
    mut parts: BackupParts,
) -> Result<RestoredView, NotDone> {
    let mut bytes = Vec::new();
    while let Some(part) = parts.try_next().await.map_err(NotDone::refused)? {
        if bytes.len() + part.len() > WHOLE_BYTES_MAX {
            return Err(Refusal::TakesNoBackup.into());
        }
        bytes.extend(part);
    }
    Ok(RestoredView { done: backend.execute(AdminCommand::Restore { bytes }).await?, ..RestoredView::default() })
}
