//! Reads the rows of a table of contacts. Its columns are guessed from the header, or chosen by the administrator.

use lyncpin_config::{CallerNumbers, Diagnostic};
use lyncpin_core::numbers::dial_plan::DialPlan;
use lyncpin_core::numbers::tel::Tel;
use lyncpin_core::numbers::written_number::WrittenNumber;
use lyncpin_core::people::phone_book::uri_of_number;
use serde::Deserialize;

use super::NUMBERS_MAX;
use super::reader::{Entry, Number};
use crate::files::columns::{
    COLUMNS, COMPANY, CUCM_LINE, DEPARTMENT, DISPLAY_NAME, EXTENSION, FIRST_NAME, FULL_NAME, HOME_PHONE, HOME_PHONE_2,
    LAST_NAME, MAIL, MOBILE, MOBILE_2, NAME, OTHER_PHONE, PHONES, TITLE, UnreadColumns, WORK_PHONE, WORK_PHONE_2,
    is_labelled, resolve_ambiguous, values,
};
use crate::files::csv::swallowed_rows;
use crate::files::import_columns::{BadChoice, ColumnChoice, offered_columns};
use crate::files::person::{self, with_company};
use crate::files::phone::split_cucm_line;
use crate::files::records::Record;
use crate::files::table::{Table, folded};
use crate::user_list::view::ImportColumnView;

/// Names of a header that a message lists.
const SHOWN_NAMES_MAX: usize = 100;

/// The fields whose column can be chosen.
const FIELDS: [(&str, usize); 14] = [
    ("name", NAME),
    ("first_name", FIRST_NAME),
    ("last_name", LAST_NAME),
    ("company", COMPANY),
    ("department", DEPARTMENT),
    ("title", TITLE),
    ("mail", MAIL),
    ("phone", WORK_PHONE),
    ("phone_2", WORK_PHONE_2),
    ("mobile", MOBILE),
    ("mobile_2", MOBILE_2),
    ("home", HOME_PHONE),
    ("home_2", HOME_PHONE_2),
    ("other", OTHER_PHONE),
];

/// Folded headings that omit the word "phone", as those of 3CX do. Beside `Phone`, `Business` may be a company.
const SHORT_HEADINGS: [(&str, usize); 8] = [
    ("business", WORK_PHONE),
    ("work", WORK_PHONE),
    ("business2", WORK_PHONE_2),
    ("cell", MOBILE),
    ("mobile2", MOBILE_2),
    ("home", HOME_PHONE),
    ("home2", HOME_PHONE_2),
    ("other", OTHER_PHONE),
];

/// Corrections of the guess: `phone=Office,name=2,home=`.
#[derive(Default, Deserialize)]
#[serde(try_from = "String")]
pub(crate) struct ContactColumns(ColumnChoice);

impl TryFrom<String> for ContactColumns {
    type Error = BadChoice;

    fn try_from(text: String) -> Result<Self, BadChoice> {
        ColumnChoice::parse(&text, &FIELDS).map(Self)
    }
}

/// The entries of a table.
pub(super) struct ContactTable<'t> {
    table: Table<'t>,
    /// The columns with numbers.
    phones: Vec<usize>,
    unread: UnreadColumns,
}

impl<'t> ContactTable<'t> {
    pub fn new(text: &'t str, choice: &ContactColumns) -> Result<Self, Vec<Diagnostic>> {
        // Not `open`: among the hundred columns of an export, a similar name is not misspelt.
        let mut table = Table::find_widest(text, &COLUMNS)?;
        resolve_ambiguous(&mut table);
        if table.has(NAME) {
            table.set_field(DISPLAY_NAME, None);
            table.set_field(FULL_NAME, None);
        }
        if !table.has(WORK_PHONE) {
            for (heading, column) in SHORT_HEADINGS {
                let position = table.header.iter().position(|name| folded(name) == heading);
                table.set_field(column, table.field(column).or(position));
            }
        }
        choice.0.apply(&mut table)?;
        Ok(Self { phones: phone_columns(&table), unread: UnreadColumns::new(&table), table })
    }

    /// The columns for a preview. A further column of numbers fills the field `number`.
    pub fn columns(&self) -> Vec<ImportColumnView> {
        let mut fields = FIELDS.to_vec();
        for phone in &self.phones {
            if FIELDS.iter().all(|(_, column)| column != phone) {
                fields.push(("number", *phone));
            }
        }
        offered_columns(&self.table, &fields)
    }

    pub fn phone_headings(&self) -> Vec<&String> {
        self.phones.iter().filter_map(|column| self.table.header.get(self.table.field(*column)?)).collect()
    }

    pub fn missing_columns(&self) -> Option<Diagnostic> {
        let table = &self.table;
        let has_name = (DISPLAY_NAME..=LAST_NAME).chain([COMPANY]).any(|column| table.has(column));
        let missing = match (has_name, !self.phones.is_empty()) {
            (true, true) => return None,
            (false, true) => "the column `name` is missing",
            (true, false) => "the column `phone` is missing",
            (false, false) => "the columns `name` and `phone` are missing",
        };
        let found = table.header.iter().filter(|name| !name.is_empty()).take(SHOWN_NAMES_MAX);
        let found = found.map(String::as_str).collect::<Vec<_>>().join(", ");
        let diagnostic = Diagnostic::fault("csv_header", "header").at(Some(table.line)).value(format!("{found:?}"));
        let hint = "rename the columns in this line to name, phone, mobile, company, department, title and mail, \
                    or choose them in an import (--columns); if the file has no header, add one";
        Some(diagnostic.allowed(missing).remedy(hint))
    }

    /// Leaves out the numbers that could reach another person.
    fn read_row(&mut self, record: &Record) -> Entry {
        let table = &self.table;
        let mut person = with_company(person::read(record, table), table.value(record, COMPANY));
        let mut numbers = numbers(record, table, &self.phones);
        let written = numbers.len();
        let mut warnings = Vec::from_iter(swallowed_rows(record, table));
        if !warnings.is_empty() && person.texts().iter().any(|text| text.contains('\n')) {
            numbers.clear();
        }
        for text in [&mut person.name, &mut person.department, &mut person.title, &mut person.mail] {
            *text = text.replace(char::is_control, " ");
        }

        if self.unread.has_prefix(record) {
            for part in numbers.extract_if(.., |number| !number.text.starts_with('+')) {
                let diagnostic = Diagnostic::warning("contact_prefix", "phone")
                    .at(Some(part.line))
                    .value(format!("{:?}", part.text));
                let diagnostic =
                    diagnostic.allowed("this number is left out, because its prefix may be in another column");
                warnings.push(
                    diagnostic.remedy("write each complete number in one cell, and remove the column of prefixes"),
                );
            }
        }

        warnings.extend(self.unread.warnings(record, table));
        let is_incomplete = numbers.len() < written;
        Entry { line: record.line, person, uid: String::new(), numbers, is_incomplete, warnings }
    }
}

impl Iterator for ContactTable<'_> {
    type Item = Result<Entry, Diagnostic>;

    fn next(&mut self) -> Option<Self::Item> {
        let row = self.table.next_row()?;
        Some(row.map(|record| self.read_row(&record)))
    }
}

/// The table's columns with numbers. An extension counts only alone: beside a supplier's number, it would name a
/// colleague's phone.
fn phone_columns(table: &Table<'_>) -> Vec<usize> {
    let columns: Vec<usize> = PHONES.chain([CUCM_LINE]).filter(|column| table.has(*column)).collect();
    if columns.is_empty() && table.has(EXTENSION) { vec![EXTENSION] } else { columns }
}

/// The numbers of a row, without those of fax machines.
fn numbers(record: &Record, table: &Table<'_>, phones: &[usize]) -> Vec<Number> {
    let mut numbers = Vec::new();
    for &phone in phones.iter().filter(|phone| !is_labelled(record, table, **phone, "fax")) {
        let column = table.field(phone).map(|field| field + 1);
        for value in values(table.value(record, phone)).take(NUMBERS_MAX + 1) {
            let text = if phone == CUCM_LINE { split_cucm_line(value).0 } else { value.trim_start_matches('\\') };
            numbers.push(Number { text: text.to_owned(), line: record.line, column });
        }
    }
    numbers
}

// The written numbers of contacts. A spreadsheet reads some of them as figures, and drops their zeros.

/// Shorter numbers are extensions, queues or local ones.
pub(crate) const NATIONAL_DIGITS_MIN: usize = 7;
const AREA_CODE_DIGITS_MAX: usize = 5;

/// The number before a PIN. `None`: the text has no PIN. No contact has one, because everybody can read the phone book.
pub(crate) fn before_pin(text: &str) -> Option<String> {
    WrittenNumber::read(text).ok().filter(|written| written.pin.is_some()).map(|written| written.text)
}

/// Whether a cell may have held another number than `uri` before a spreadsheet saved it.
pub(super) fn may_lack_zero(cell: &str, uri: &str, plan: &DialPlan) -> bool {
    let groups = Vec::from_iter(cell.split(['.', ',', ' ', '\'', '’']));
    let digits = groups.concat();
    if digits.len() < NATIONAL_DIGITS_MIN || digits.starts_with(['0', '+']) || digits.parse::<u64>().is_err() {
        return false;
    }
    if groups.len() == 2 && cell.contains(['.', ',']) {
        // `069.5550120` becomes `69.555012`. North America has no zero in front, and writes `555.0123`.
        let is_american = uri.starts_with("tel:+1") && groups[1].len() == 4;
        return groups[0].len() <= AREA_CODE_DIGITS_MAX && !cell.ends_with('0') && !is_american;
    }
    let has_thousands = groups[0].len() <= 3 && groups[1..].iter().all(|group| group.len() == 3);
    if groups.len() > 1 && !has_thousands {
        return false;
    }
    let Some(with_zero) = uri_of_number(plan, &format!("0{digits}")) else { return false };
    with_zero.starts_with("tel:+") && (with_zero != uri || needs_prefix(&digits, uri, plan))
}

/// Whether the dial plan has found `uri` only by assuming a missing prefix. The digits may also be a number abroad.
fn needs_prefix(digits: &str, uri: &str, plan: &DialPlan) -> bool {
    let (Ok(written), Ok(found)) = (Tel::parse(digits), Tel::parse(uri)) else { return false };
    let forms = plan.forms_of_caller(&written, &found);
    !forms.is_empty() && !forms.contains(&CallerNumbers::National)
}

/// Italy's mobile numbers have no zero, although a few area codes begin with a zero and the same digits.
pub(super) fn is_italian_mobile(uri: &str) -> bool {
    uri.strip_prefix("tel:+39").is_some_and(|national| national.starts_with('3') && national.len() == 10)
}
