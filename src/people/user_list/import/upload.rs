//! The file of an import as text. A workbook is converted in a process with limits.

use std::io;

use lyncpin_config::{NotText, Users};
use lyncpin_node::memory_limit::Room;
use lyncpin_node::runtime::spawn_blocking;

use super::queue::NotReceived;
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

impl Upload {
    pub async fn from_file(
        name: String,
        bytes: Vec<u8>,
        sheet: Option<String>,
        limits: &Users,
    ) -> Result<Self, NotReceived> {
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
