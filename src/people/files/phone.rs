//! Reads a user's phone as other programs write it.

use std::collections::BTreeMap;

use lyncpin_config::Diagnostic;
use lyncpin_core::numbers::dial_plan::{DialPlan, has_possible_length};
use lyncpin_core::numbers::tel::Tel;
use lyncpin_core::people::phone_book::uri_of_number;
use lyncpin_protocol::sip::transaction::fingerprint;
use lyncpin_protocol::text::counted;

use super::columns::{DEVICE, LABELLED_PHONES, WORK_PHONE, is_labelled, values};
use super::contacts::NATIONAL_DIGITS_MIN;
use super::records::Record;
use super::row::Row;
use super::spreadsheet::Damage;
use super::table::Table;

/// An extension with more digits is written without separators, unless the dial plan has it.
const GROUPED_DIGITS_MAX: usize = 5;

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

impl<'p> PhoneColumn<'p> {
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

    /// `None`: no business number can name a phone in this table.
    fn plan(self) -> Option<&'p DialPlan> {
        match self {
            Self::WorkNumber(plan) | Self::ExtensionOrNumber(plan) => Some(plan),
            Self::Device | Self::CucmLine => None,
        }
    }

    /// Whether the row has no extension that counts before its business number.
    fn uses_number(self, record: &Record, table: &Table<'_>) -> bool {
        let cell = table.value(record, DEVICE);
        matches!(self, Self::WorkNumber(_))
            || cell.is_empty()
            || Damage::find_in_text(cell) == Some(Damage::Placeholder)
    }

    /// A warning if the phone would come from a business number that is neither whole nor an extension: `425-555-`.
    pub fn unfinished_number(self, record: &Record, table: &Table<'_>) -> Option<Diagnostic> {
        let plan = self.plan().filter(|_| self.uses_number(record, table))?;
        let written = bare_number(work_number(record, table)?);
        let tel = tel_of_number(written, plan)?;
        let digits = tel.number.as_str();
        let is_usable = if tel.ext.is_some() {
            true
        } else if tel.is_global() {
            let extension = extension_of(&tel, plan.settings().company_number.as_deref());
            has_possible_length(digits) || extension.is_some_and(|extension| plan.is_extension(extension))
        } else if digits.len() < NATIONAL_DIGITS_MIN {
            plan.is_extension(digits) || digits.len() <= GROUPED_DIGITS_MAX || written == digits
        } else {
            // With a country, the dial plan makes each whole number global.
            plan.is_extension(digits) || plan.settings().country_code.is_none()
        };
        if is_usable && !written.ends_with('-') {
            return None;
        }
        let warning = Diagnostic::warning("number_unfinished", "device")
            .value(format!("{written:?}"))
            .allowed("this is neither a whole number nor an extension")
            .remedy("enter the extension, or the number with its area code");
        Some(warning)
    }
}

/// Finds the business numbers that several people have, such as the company's main number. Such a number is no phone.
#[derive(Default)]
pub(super) struct BusinessNumbers {
    /// By the hash of each phone that a row names in either column: the hash of its person. `None`: there are several.
    people: BTreeMap<u64, Option<u64>>,
    /// The phone of each row that has only a whole number, by the row's line.
    by_line: BTreeMap<usize, u64>,
}

impl BusinessNumbers {
    pub fn note(&mut self, column: PhoneColumn<'_>, row: &Row, record: &Record, table: &Table<'_>) {
        let Some(plan) = column.plan() else { return };
        let hash = |phone: &str| fingerprint(bare_number(phone).as_bytes());
        let is_whole = |number: &&str| {
            number.bytes().filter(u8::is_ascii_digit).count() >= NATIONAL_DIGITS_MIN
                && tel_of_number(bare_number(number), plan).is_some_and(|tel| tel.ext.is_none())
        };
        let of_number = work_number(record, table).filter(is_whole).map(|number| hash(&device_of_number(number, plan)));

        let person = fingerprint(format!("{}\n{}", row.person.name, row.person.mail).as_bytes());
        for phone in of_number.into_iter().chain([hash(&row.appearance.device)]) {
            let known = self.people.entry(phone).or_insert(Some(person));
            *known = known.filter(|known| *known == person);
        }
        if let Some(phone) = of_number
            && row.fault.is_none()
            && column.uses_number(record, table)
        {
            self.by_line.insert(record.line, phone);
        }
    }

    /// Takes out the rows that have only such a number, and returns a warning about them.
    pub fn take_shared(mut self, rows: &mut Vec<Row>) -> Option<Diagnostic> {
        self.by_line.retain(|_, phone| self.people.get(phone) == Some(&None));
        let (first, _) = self.by_line.first_key_value()?;
        rows.retain(|row| row.line().is_none_or(|line| !self.by_line.contains_key(&line)));
        let warning = Diagnostic::warning("number_shared", "entry")
            .at(Some(*first))
            .value(counted(self.by_line.len(), "row"))
            .allowed("a business number that several people have is no phone, so its rows are left out; this is the first one")
            .remedy("if these people share a phone, enter its extension in their rows");
        Some(warning)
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
    let Some(tel) = tel_of_number(number, plan) else { return number.to_owned() };
    extension_of(&tel, plan.settings().company_number.as_deref()).unwrap_or(&tel.number).to_owned()
}

fn tel_of_number(number: &str, plan: &DialPlan) -> Option<Tel> {
    if number.starts_with(char::is_alphabetic) || Damage::find_in_device(number).is_some() {
        return None;
    }
    Tel::parse(&uri_of_number(plan, number)?).ok()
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
