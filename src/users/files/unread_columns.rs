//! Finds telephone numbers, or their prefixes, in the columns of a contacts table that are not read.

use lyncpin_proto::config::Diagnostic;

use super::columns::COLUMNS;
use super::records::Record;
use super::spreadsheet::Damage;
use super::table::{Table, folded};

/// Parts of folded names.
const PREFIX_NAMES: [&str; 7] = ["areacode", "countrycode", "dialcode", "vorwahl", "indicatif", "prefijo", "市外局番"];
const FAX_NAMES: [&str; 2] = ["fax", "telecopie"];
/// A postcode has fewer digits.
const NUMBER_DIGITS_MIN: usize = 7;

/// The columns that no field of a contact uses, without those of fax numbers. They are counted from 0.
pub(super) struct UnreadColumns {
    prefixes: Vec<usize>,
    /// Those without a warning so far.
    others: Vec<usize>,
}

impl UnreadColumns {
    pub fn new(table: &Table<'_>) -> Self {
        let read = Vec::from_iter((0..COLUMNS.len()).filter_map(|column| table.field(column)));
        let mut prefixes = Vec::new();
        let mut others = Vec::new();
        for (field, name) in table.header.iter().enumerate() {
            if read.contains(&field) || is_named(name, &FAX_NAMES) {
                continue;
            }
            if is_named(name, &PREFIX_NAMES) {
                prefixes.push(field);
            } else {
                others.push(field);
            }
        }
        Self { prefixes, others }
    }

    /// Whether this row has an area code or country code in a cell of its own.
    pub fn has_prefix(&self, record: &Record) -> bool {
        self.prefixes.iter().filter_map(|field| record.fields.get(*field)).any(|cell| digits(cell) > 0)
    }

    /// Warns of each column whose first number is in this row.
    pub fn warnings(&mut self, record: &Record, table: &Table<'_>) -> Vec<Diagnostic> {
        let has_number = |field: &mut usize| record.fields.get(*field).is_some_and(|cell| is_like_a_number(cell));
        let mut warnings = Vec::new();
        for field in self.others.extract_if(.., has_number) {
            let warning = Diagnostic::warning("contact_column", "header")
                .at(Some(record.line))
                .value(format!("{:?}", table.header[field]))
                .allowed("this column is not read, but seems to have numbers")
                .remedy("rename it to `phone 2`, `mobile` or `other phone`, or choose it in an import (--columns)");
            warnings.push(warning);
        }
        warnings
    }
}

fn is_named(name: &str, parts: &[&str]) -> bool {
    let name = folded(name);
    parts.iter().any(|part| name.contains(part))
}

fn digits(cell: &str) -> usize {
    cell.bytes().filter(u8::is_ascii_digit).count()
}

fn is_like_a_number(cell: &str) -> bool {
    cell.chars().all(|c| c.is_ascii_digit() || "+-/(). ".contains(c))
        && digits(cell) >= NUMBER_DIGITS_MIN
        && Damage::find_in_text(cell).is_none()
}
