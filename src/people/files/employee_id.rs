//! The id column of a table: an employee number, or the GUID of an account.
//!
//! An id proves who a row is, so a doubtful value counts as no id: a placeholder, a remark, a number that a spreadsheet has
//! rounded, and a value that the file gives to different names. A column that is only called `id` may number the rows,
//! so it counts only if it has GUIDs.

use std::collections::{BTreeMap, BTreeSet};

use lyncpin_core::people::user_list::PERSON_CHARS_MAX;

use super::columns::{EMPLOYEE_ID, GUID};
use super::records::Record;
use super::row::{REMARK_SIGNS, Row};
use super::spreadsheet::Damage;
use super::table::Table;

/// Prefers a column of GUIDs to the employee number, because every account has a GUID.
pub(super) fn choose_column(table: &mut Table<'_>) {
    if table.has(GUID) && table.peek_row().is_some_and(|first| is_guid(table.value(&first, GUID))) {
        table.set_field(EMPLOYEE_ID, table.field(GUID));
    }
}

fn is_guid(text: &str) -> bool {
    let text = text.trim_matches(['{', '}']);
    text.split('-').map(str::len).eq([8, 4, 4, 4, 12]) && text.chars().all(|c| c == '-' || c.is_ascii_hexdigit())
}

/// The id of a row in lower case. A number has no leading zeros, because a spreadsheet drops them.
pub(super) fn read(record: &Record, table: &Table<'_>) -> Option<String> {
    let cell = table.value(record, EMPLOYEE_ID).trim_matches(['{', '}']);
    // "0", "tbd" and "extern" stand for no id.
    let has_number = cell.contains(|c: char| matches!(c, '1'..='9'));
    if !has_number
        || cell.contains(REMARK_SIGNS)
        || cell.len() > PERSON_CHARS_MAX
        || Damage::find_in_device(cell).is_some()
    {
        return None;
    }
    if cell.bytes().all(|byte| byte.is_ascii_digit()) {
        return Some(cell.trim_start_matches('0').to_owned());
    }
    Some(cell.to_lowercase())
}

/// Removes each id whose rows differ in name or address, such as the `99999` of all temporary staff.
pub(super) fn remove_shared(rows: &mut [Row]) {
    let mut first_rows = BTreeMap::new();
    let mut shared = BTreeSet::new();
    for row in rows.iter() {
        let Some(id) = &row.employee_id else { continue };
        let first = *first_rows.entry(id).or_insert(row);
        if first.person.name != row.person.name || !first.appearance.sip.eq_ignore_ascii_case(&row.appearance.sip) {
            shared.insert(id.clone());
        }
    }
    for row in rows {
        if row.employee_id.as_ref().is_some_and(|id| shared.contains(id)) {
            row.employee_id = None;
        }
    }
}
