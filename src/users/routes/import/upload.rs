//! The file of an import as text. A workbook is converted in a process with limits.

use std::io;

use axum::http::StatusCode;
use axum::response::{IntoResponse, Response};
use lyncpin_admin::http::response::problem;
use lyncpin_node::memory_limit::{NoRoom, Room};
use lyncpin_node::runtime::spawn_blocking;
use lyncpin_proto::config::{NotText, Users};

use crate::files::workbook::UsersSheet;
use crate::files::workbook::process::{self, ReadError};

/// The last three members are those of [`UsersSheet`], and empty for other files.
#[derive(Default)]
pub(crate) struct Upload {
    pub name: String,
    pub bytes: Vec<u8>,
    pub sheets: Vec<String>,
    pub notes: Vec<String>,
    pub is_ambiguous: bool,
}

#[derive(Debug, thiserror::Error)]
pub(crate) enum UploadError {
    #[error(transparent)]
    Workbook(#[from] ReadError),
    #[error("{0}; divide the file, or raise the limit")]
    NoRoom(#[from] NoRoom),
}

impl IntoResponse for UploadError {
    fn into_response(self) -> Response {
        let status = match self {
            Self::NoRoom(_) | Self::Workbook(ReadError::TooLong | ReadError::OverLimit { .. }) => {
                StatusCode::PAYLOAD_TOO_LARGE
            }
            Self::Workbook(_) => StatusCode::CONFLICT,
        };
        problem(status, self.to_string())
    }
}

impl Upload {
    pub async fn from_file(
        name: String,
        bytes: Vec<u8>,
        sheet: Option<String>,
        limits: &Users,
    ) -> Result<Self, UploadError> {
        if !NotText::is_workbook(&bytes) {
            return Ok(Self { name, bytes, ..Self::default() });
        }
        let room = Room::now();
        let bytes_max = limits.file_bytes_max as u64;
        let reading = spawn_blocking(move || process::read(bytes.as_slice(), sheet.as_deref(), bytes_max));
        let UsersSheet { table, notes, is_ambiguous, sheets } =
            reading.await.map_err(|error| ReadError::Process(io::Error::other(error)))??;
        room.check_rows(table.as_bytes(), limits.users_max)?;
        Ok(Self { name: "users.csv".to_owned(), bytes: table.into_bytes(), sheets, notes, is_ambiguous })
    }
}
