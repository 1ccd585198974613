//! An import that version 0.7 has held back as a whole. No row of it applies before an administrator's first answer.

use std::collections::BTreeMap;

use lyncpin_http::ApiError;
use lyncpin_node::store::kinds::RecordType;
use lyncpin_node::store::{Record, RecordBody, Records, part_of};
use serde::{Deserialize, Serialize};

use crate::files::ImportedRow;
use crate::user_list::{UserList, UserRefused, write_records};

pub const PREFIX: &str = RecordType::HeldRows.prefix();

/// Some rows of the import.
#[derive(Clone, PartialEq, Serialize, Deserialize)]
struct HeldRows {
    rows: Vec<ImportedRow>,
    /// The number of all rows. An import that was stored only in part must not replace the list.
    count: usize,
    replaces: bool,
}

impl RecordBody for HeldRows {
    const KIND: u8 = RecordType::HeldRows as u8;
}

/// All rows, and whether they replace the list. `None`: no such import waits.
pub fn read(records: &Records) -> Option<(Vec<ImportedRow>, bool)> {
    let mut parts = records.load_all::<HeldRows>(PREFIX).flatten();
    let HeldRows { mut rows, count, replaces } = parts.next()?.value;
    rows.extend(parts.flat_map(|part| part.value.rows));
    (rows.len() == count).then_some((rows, replaces))
}

/// Call it when the rows are imported, or when a newer import has replaced them.
pub(crate) async fn remove(records: &Records) -> Result<(), ApiError> {
    super::remove::<{ RecordType::HeldRows as u8 }>(records, PREFIX).await
}

/// Restores the import among these records of a backup, unless one waits here.
pub async fn restore(list: &UserList, records: &Records, saved: &[Record]) -> Result<(), UserRefused> {
    if !records.store().scan(PREFIX).is_empty() {
        return Ok(());
    }
    let parts = saved.iter().filter(|record| record.key.starts_with(PREFIX));
    let parts = parts.map(|record| (record.key.clone(), part_of::<HeldRows, HeldRows>(record).ok()));
    write_records(list, &BTreeMap::from_iter(parts), 1).await
}
