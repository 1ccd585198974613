//! Reads the name and the details of a person from a row of any table.

use lyncpin_core::people::user_list::{PERSON_CHARS_MAX, Person};

use super::columns::{
    CUCM_LABELS, DEPARTMENT, DISPLAY_NAME, FIRST_NAME, FULL_NAME, JOB_TITLE, LAST_NAME, MAIL, NAME, TITLE, values,
};
use super::records::Record;
use super::spreadsheet::is_error_value;
use super::table::{Table, folded};

pub(super) fn read(record: &Record, table: &Table<'_>) -> Person {
    Person {
        name: short(&name(record, table)),
        department: short(table.value(record, DEPARTMENT)),
        title: short(table.first_value(record, [JOB_TITLE, TITLE]).unwrap_or_default()),
        mail: short(values(table.value(record, MAIL)).next().unwrap_or_default()),
        mobile: String::new(),
    }
}

/// Whether a cell stands for a missing name, such as `#N/A` or `-`. A look-up of an empty cell gives `0`.
pub(crate) fn is_no_name(cell: &str) -> bool {
    is_error_value(cell)
        || cell.chars().all(|c| "-–—._0".contains(c))
        || matches!(cell, "?" | "N/A" | "n/a" | "NULL" | "null" | "NaN")
}

fn name(record: &Record, table: &Table<'_>) -> String {
    let mut wholes = [DISPLAY_NAME, FULL_NAME].into_iter().map(|column| table.value(record, column));
    if let Some(whole) = wholes.find(|cell| !is_no_name(cell)) {
        return whole.to_owned();
    }
    let parts = [NAME, FIRST_NAME, LAST_NAME].map(|column| table.value(record, column));
    // Half a name would replace the stored one.
    if is_no_name(parts[0]) && parts[1..].iter().copied().any(is_error_value) {
        return String::new();
    }
    match parts.map(|cell| if is_no_name(cell) { "" } else { cell }) {
        ["", "", ""] => table.first_value(record, CUCM_LABELS).unwrap_or_default().to_owned(),
        ["", first, last] => whole_name(first, last),
        // `Name` is the last name beside `Vorname`, and the first name beside `Surname`.
        [name, first, ""] if !table.has(LAST_NAME) && lacks(name, first) => whole_name(first, name),
        [name, "", last] if !table.has(FIRST_NAME) && lacks(name, last) => whole_name(name, last),
        [name, ..] => name.to_owned(),
    }
}

/// Whether a name is incomplete without this part. "Jansen" lacks "Jan", and "Jansen, Jan" does not.
fn lacks(name: &str, part: &str) -> bool {
    if part.is_empty() || is_east_asian(name) {
        return !name.contains(part);
    }
    let words = |text: &str| -> Vec<String> { short(text).split([' ', ',']).map(folded).collect() };
    let of_name = words(name);
    !words(part).iter().all(|word| of_name.contains(word))
}

/// Chinese, Japanese and Korean names begin with the family name, and need no blank.
fn is_east_asian(name: &str) -> bool {
    name.starts_with(|c: char| ('\u{3040}'..='\u{d7af}').contains(&c))
}

pub(super) fn whole_name(first: &str, last: &str) -> String {
    joined(if is_east_asian(last) { [last, first] } else { [first, last] }, " ")
}

/// Adds the company of an outside contact. A supplier's switchboard has no other name.
pub(super) fn with_company(person: Person, company: &str) -> Person {
    let department = short(&joined([company, &person.department], ", "));
    let name = if person.name.is_empty() { department.clone() } else { person.name };
    Person { name, department, ..person }
}

fn joined(texts: [&str; 2], between: &str) -> String {
    texts.into_iter().filter(|text| !text.is_empty()).collect::<Vec<_>>().join(between)
}

pub(super) fn short(text: &str) -> String {
    text.chars().take(PERSON_CHARS_MAX).collect()
}
