//! Reads a user's phone as other programs write it.

use lyncpin_proto::machine::dial_plan::DialPlan;
use lyncpin_proto::machine::phone_book::uri_of_number;
use lyncpin_proto::machine::tel::Tel;

use super::columns::{DEVICE, LABELLED_PHONES, WORK_PHONE, is_labelled, values};
use super::records::Record;
use super::spreadsheet::Damage;
use super::table::Table;

/// What the column with the phones contains.
#[derive(Clone, Copy)]
pub(super) enum PhoneColumn<'p> {
    /// The phone's name at the phone system.
    Device,
    /// A line of CUCM: `\+14255550101`, or `5101 in Internal` with its partition.
    CucmLine,
    /// The business number of an address book, whose extension names the phone.
    WorkNumber(&'p DialPlan),
    /// The extension of an HR export. If its cell is empty or a placeholder such as `-`, the business number serves.
    ExtensionOrNumber(&'p DialPlan),
}

impl PhoneColumn<'_> {
    /// The phone and its partition. `None`: the row has no phone, as is usual in an export.
    pub fn read<'r>(self, record: &'r Record, table: &Table<'_>) -> Option<(String, Option<&'r str>)> {
        let cell = table.value(record, DEVICE);
        match self {
            Self::ExtensionOrNumber(plan) if cell.is_empty() => Self::WorkNumber(plan).read(record, table),
            Self::ExtensionOrNumber(plan) if Damage::find_in_text(cell) == Some(Damage::Placeholder) => {
                Self::WorkNumber(plan).read(record, table).or_else(|| Self::Device.read(record, table))
            }
            Self::Device | Self::ExtensionOrNumber(_) => Some((cell.to_owned(), None)),
            Self::CucmLine if cell.is_empty() => None,
            Self::CucmLine => {
                let (number, partition) = split_cucm_line(cell);
                Some((number.to_owned(), partition))
            }
            Self::WorkNumber(plan) => Some((device_of_number(work_number(record, table)?, plan), None)),
        }
    }
}

fn work_number<'r>(record: &'r Record, table: &Table<'_>) -> Option<&'r str> {
    let is = |phone: usize, word: &str| is_labelled(record, table, phone, word);
    let at_work = LABELLED_PHONES.filter(|phone| is(*phone, "work") && !is(*phone, "fax") && !is(*phone, "mobile"));
    values(table.first_value(record, [WORK_PHONE].into_iter().chain(at_work))?).next()
}

/// A text that is no number stays: it is the name of a phone, or its damage is reported later.
fn device_of_number(number: &str, plan: &DialPlan) -> String {
    let number = bare_number(number);
    if number.starts_with(char::is_alphabetic) || Damage::find_in_device(number).is_some() {
        return number.to_owned();
    }
    let Some(tel) = uri_of_number(plan, number).and_then(|uri| Tel::parse(&uri).ok()) else { return number.to_owned() };
    extension_of(&tel, plan.settings().company_number.as_deref()).unwrap_or(&tel.number).to_owned()
}

/// The extension of a line: `;ext=`, else the digits after the company's number.
pub(crate) fn extension_of<'t>(tel: &'t Tel, company_number: Option<&str>) -> Option<&'t str> {
    let after_company = || tel.number.strip_prefix(company_number?);
    tel.ext.as_deref().or_else(after_company).filter(|extension| !extension.is_empty())
}

/// The number and the partition of `5101 in Internal`.
pub(super) fn split_cucm_line(line: &str) -> (&str, Option<&str>) {
    match line.split_once(" in ") {
        Some((number, partition)) => (bare_number(number), Some(partition.trim())),
        None => (bare_number(line), None),
    }
}

/// Removes the backslash of CUCM's `\+14255550101`, and the label of `x5103` or `Ext. 5103`. Any other text stays.
pub(crate) fn bare_number(text: &str) -> &str {
    if let Some(global) = text.strip_prefix('\\').filter(|rest| rest.starts_with('+')) {
        return global;
    }
    let (label, digits) = text.split_at(text.trim_end_matches(|c: char| c.is_ascii_digit()).len());
    let label = label.trim_end_matches([' ', '.', ':']);
    let is_label = ["x", "ext", "extn", "extension", "dw"].iter().any(|word| label.eq_ignore_ascii_case(word));
    if is_label && !digits.is_empty() { digits } else { text }
}
