//! Writes contacts as a table that an import reads again, also after a spreadsheet has saved it.

use std::io;

use lyncpin_core::numbers::dial_plan::{DialPlan, is_uncertain};
use lyncpin_core::people::phone_book::{contact_uri, uri_of_number};
use lyncpin_protocol::text::csv_cell;

use super::{ContactFields, ContactsView};
use crate::files::workbook::write::xlsx;
use crate::files::{NATIONAL_DIGITS_MIN, guarded, guarded_in_workbook};

const HEADER: [&str; 7] = ["name", "company", "title", "mail", "phone", "phone 2", "other phone"];

impl ContactsView {
    /// A CSV file for programs. It begins with a byte order mark, by which Excel recognizes UTF-8.
    pub(super) fn csv(self, plan: &DialPlan) -> String {
        let mut table = format!("\u{feff}{}\r\n", HEADER.join(","));
        for mut listed in self.contacts {
            let ContactFields { name, company, title, .. } = &mut listed.contact;
            for text in [name, company, title] {
                *text = if needs_apostrophe(text) { format!("'{text}") } else { guarded(text) };
            }
            table += &row(listed.contact, plan).map(|cell| csv_cell(&cell)).join(",");
            table += "\r\n";
        }
        table
    }

    /// A workbook for people. Unlike a CSV file, it does not depend on a country's separator.
    pub(super) fn workbook(self, plan: &DialPlan) -> io::Result<Vec<u8>> {
        let rows =
            self.contacts.into_iter().map(|listed| row(listed.contact, plan).map(|cell| guarded_in_workbook(&cell)));
        xlsx(std::iter::once(HEADER.map(str::to_owned)).chain(rows))
    }
}

/// A spreadsheet makes a figure of `007`. It saves `#1 Pizza` without quotes, and an import skips that row as a remark.
fn needs_apostrophe(text: &str) -> bool {
    text.starts_with('#') || (text.starts_with(|c: char| c.is_ascii_digit()) && !text.contains(char::is_alphabetic))
}

fn row(ContactFields { name, company, title, mail, numbers }: ContactFields, plan: &DialPlan) -> [String; 7] {
    let mut numbers = numbers.into_iter().map(|number| exported_number(number, plan));
    let [first, second] = [numbers.next(), numbers.next()].map(Option::unwrap_or_default);
    [name, company, title, mail, first, second, Vec::from_iter(numbers).join(" ::: ")]
}

/// A form that no spreadsheet reads as another figure or a date: E.164 if the number is whole, otherwise a `tel:` URI.
fn exported_number(number: String, plan: &DialPlan) -> String {
    let is_figure = !number.starts_with('0') && number.bytes().all(|byte| byte.is_ascii_digit());
    // A cell with a plus is marked as text, so the number can keep its blanks.
    if number.starts_with('+') || (is_figure && number.len() < NATIONAL_DIGITS_MIN) {
        return number;
    }
    // An import of one reading would end the doubt.
    let uri_of =
        |text: &str| contact_uri(plan, text).filter(|uri| is_uncertain(uri)).or_else(|| uri_of_number(plan, text));
    let Some(uri) = uri_of(&number) else { return number };
    let readable = match uri.strip_prefix("tel:+") {
        Some(digits) => format!("+{}", digits.replace(";ext=", " x")),
        None => format!("tel:{}", number.trim_start_matches("tel:")),
    };
    if readable == number || uri_of(&readable).as_ref() == Some(&uri) { readable } else { uri }
}
