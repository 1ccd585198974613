//! Collects the contacts of a file from its rows or cards. A bad number is a warning about its row, and never a fault
//! of the file.

use std::collections::BTreeSet;

use lyncpin_config::Diagnostic;
use lyncpin_core::numbers::dial_plan::DialPlan;
use lyncpin_core::people::phone_book::{Contact, Namesakes, contact_uri, name_key, uri_of_number};
use lyncpin_core::people::user_index::USERS_MAX;
use lyncpin_core::people::user_list::Person;

use super::NUMBERS_MAX;
use super::table::{ContactColumns, ContactTable, before_pin, is_italian_mobile, may_lack_zero};
use crate::files::Decoding;
use crate::files::load::DIAGNOSTICS_MAX;
use crate::files::spreadsheet::Damage;
use crate::files::vcard::{Cards, is_vcard};
use crate::user_list::view::ImportColumnView;

/// The most warnings that are kept for one file.
const WARNINGS_MAX: usize = 10_000;

/// Why a file is read, which decides how its numbers are kept.
#[derive(Clone, Copy)]
pub(crate) enum Purpose<'p> {
    /// Numbers become URIs. Doubtful ones are used, because a program writes this file, and no spreadsheet.
    ContactsFile,
    /// Numbers stay as they are written. Doubtful ones are left out, unless they are among the stored ones.
    Import { stored_numbers: &'p BTreeSet<&'p str> },
    /// Numbers are not checked, which saves most of the time.
    Count,
}

/// The content of a file. With a fault, it has no contacts.
#[derive(Default)]
pub(crate) struct FileContacts {
    pub contacts: Vec<FileContact>,
    pub faults: Vec<Diagnostic>,
    pub warnings: Vec<Diagnostic>,
    pub columns: Vec<ImportColumnView>,
    /// The [`name_key`] of each entry of which a number was left out.
    pub incomplete: BTreeSet<String>,
}

/// A contact of a file, from one or more entries.
pub(crate) struct FileContact {
    pub contact: Contact,
    /// The `UID` of its vCard. Empty: it has none.
    pub uid: String,
}

/// A row or a card.
#[derive(Default)]
pub(in crate::files) struct Entry {
    pub line: usize,
    pub person: Person,
    /// In lower case, without `urn:uuid:`. Empty: it has none.
    pub uid: String,
    pub numbers: Vec<Number>,
    /// It has further numbers, which cannot be used.
    pub is_incomplete: bool,
    pub warnings: Vec<Diagnostic>,
}

/// A number as it is written, and its place.
pub(in crate::files) struct Number {
    pub text: String,
    pub line: usize,
    /// `None`: it is on a card, which no spreadsheet has saved.
    pub column: Option<usize>,
}

/// The state while one file is read.
struct Reader<'r> {
    plan: &'r DialPlan,
    purpose: Purpose<'r>,
    file: FileContacts,
    namesakes: Namesakes,
    lines_without_number: Vec<usize>,
}

/// Reads a table or vCards.
pub(super) fn read(
    text: &str,
    decoding: Decoding,
    columns: &ContactColumns,
    plan: &DialPlan,
    purpose: Purpose<'_>,
) -> FileContacts {
    let mut reader = Reader {
        plan,
        purpose,
        file: FileContacts::default(),
        namesakes: Namesakes::default(),
        lines_without_number: Vec::new(),
    };
    if is_vcard(text.as_bytes()) {
        reader.read_cards(text, decoding);
    } else {
        reader.read_table(text, columns);
    }
    if !reader.file.faults.is_empty() {
        reader.file.contacts.clear();
    }
    reader.file
}

impl Reader<'_> {
    fn read_cards(&mut self, text: &str, decoding: Decoding) {
        self.add_all(Cards::new(text, decoding));
        self.warn_of_left_out("card", "", "add the numbers");
    }

    fn read_table(&mut self, text: &str, columns: &ContactColumns) {
        let table = match ContactTable::new(text, columns) {
            Ok(table) => table,
            Err(faults) => {
                self.file.faults = faults;
                return;
            }
        };
        self.file.columns = table.columns();
        if let Some(fault) = table.missing_columns() {
            self.file.faults.push(fault);
            return;
        }
        let place = format!(" in the columns {:?}", table.phone_headings());
        self.add_all(table);
        let remedy = "add the numbers; if another column has them, rename it to `phone`, or choose it in an import";
        self.warn_of_left_out("row", &place, remedy);
    }

    fn add_all(&mut self, entries: impl Iterator<Item = Result<Entry, Diagnostic>>) {
        for entry in entries {
            match entry {
                Ok(entry) => self.add(entry),
                Err(fault) => self.file.faults.push(fault),
            }
            self.file.warnings.truncate(WARNINGS_MAX);
            if self.file.contacts.len() > USERS_MAX || self.file.faults.len() > DIAGNOSTICS_MAX {
                break;
            }
        }
    }

    fn add(&mut self, entry: Entry) {
        let Entry { line, person, uid, numbers, mut is_incomplete, warnings } = entry;
        self.file.warnings.extend(warnings);

        // An earlier entry of the same contact is found by these keys: the URIs of the numbers, and the `UID`.
        let mut keys = Vec::new();
        let mut kept = Vec::new();
        for number in &numbers {
            let Some(uri) = self.checked_uri(number, &person.name) else {
                is_incomplete = true;
                continue;
            };
            let text = self.without_pin(number, &person.name);
            if !keys.contains(&uri) && keys.len() <= NUMBERS_MAX {
                let is_import = matches!(self.purpose, Purpose::Import { .. });
                kept.push(if is_import { text } else { uri.clone() });
                keys.push(uri);
            }
        }
        if is_incomplete && self.file.incomplete.len() < USERS_MAX {
            self.file.incomplete.insert(name_key(&person.name));
        }
        if kept.is_empty() {
            self.lines_without_number.push(line);
            return;
        }

        if !uid.is_empty() {
            keys.push(uid.clone());
        }
        let at = self.namesakes.find(&person, &keys).unwrap_or(self.file.contacts.len());
        if let Some(known) = self.file.contacts.get(at) {
            let uris = Vec::from_iter(known.contact.numbers.iter().map(|number| uri_of_number(self.plan, number)));
            kept.retain(|number| !uris.contains(&uri_of_number(self.plan, number)));
        } else {
            self.file.contacts.push(FileContact { contact: Contact::default(), uid });
        }
        // A full contact gains no keys, so repeated rows cannot fill the memory.
        if self.file.contacts[at].contact.numbers.len() < NUMBERS_MAX {
            self.namesakes.insert(at, &person, &keys);
        }
        if let Some(loss) = merge(&mut self.file.contacts[at].contact, &person, kept) {
            self.file.warnings.push(loss.at(Some(line)));
        }
    }

    /// The URI of a number of the contact with this name. `None`: it is left out, with a warning.
    fn checked_uri(&mut self, number: &Number, name: &str) -> Option<String> {
        let text = number.text.as_str();
        let is_cell = number.column.is_some();
        let is_trusted = match self.purpose {
            Purpose::Count => return Some(text.to_owned()),
            Purpose::ContactsFile => true,
            Purpose::Import { stored_numbers } => stored_numbers.contains(text),
        };
        let mut warn = |rule: &'static str, reason: &str, remedy: &str| {
            let diagnostic = Diagnostic::warning(rule, "phone").value(format!("{text:?}")).at(Some(number.line));
            let diagnostic = diagnostic.allowed(format!("{reason} (contact {name:?})")).remedy(remedy);
            self.file.warnings.push(Diagnostic { column: number.column, ..diagnostic });
        };

        if is_cell && let Some(damage) = Damage::find_in_number(text) {
            warn("contact_number", &damage.to_string(), damage.remedy());
            return None;
        }
        let Some(uri) = contact_uri(self.plan, text) else {
            warn("contact_number", "this number cannot be dialled", "write e.g. +49 89 1234-5130");
            return None;
        };
        if !is_cell || is_trusted || !may_lack_zero(text, &uri, self.plan) {
            return Some(uri);
        }

        let remedy =
            "format the column as text in the spreadsheet, and write the complete number with its zero or plus";
        if is_italian_mobile(&uri) {
            warn("contact_zero", "this is read as a mobile number; a landline would have lost a zero", remedy);
            return Some(uri);
        }
        warn("contact_zero", "this number is left out, because it may have lost a zero or a plus", remedy);
        None
    }

    /// The text that is stored for a number of the contact with this name. It warns if a PIN is left out.
    fn without_pin(&mut self, number: &Number, name: &str) -> String {
        let Some(kept) = before_pin(&number.text) else { return number.text.trim().to_owned() };
        let diagnostic = Diagnostic::warning("contact_pin", "phone").value(format!("{kept:?}")).at(Some(number.line));
        let reason = "the keys after this number are left out, because everybody can read the phone book";
        let diagnostic =
            diagnostic.allowed(format!("{reason} (contact {name:?})")).remedy("dial a PIN with the keypad");
        self.file.warnings.push(Diagnostic { column: number.column, ..diagnostic });
        kept
    }

    fn warn_of_left_out(&mut self, kind: &str, place: &str, remedy: &str) {
        let left_out = match self.lines_without_number.len() {
            0 => return,
            1 => format!("1 {kind} is left out"),
            count => format!("{count} {kind}s are left out, first this one"),
        };
        let diagnostic = Diagnostic::warning("contact_without_number", "entry").at(Some(self.lines_without_number[0]));
        self.file
            .warnings
            .push(diagnostic.allowed(format!("{left_out}: there is no usable number{place}")).remedy(remedy));
    }
}

/// Fills the empty texts of a person from another entry.
pub(crate) fn complete_person(person: &mut Person, other: &Person) {
    let texts = [&mut person.name, &mut person.department, &mut person.title, &mut person.mail];
    for (text, other) in texts.into_iter().zip(other.texts()) {
        if text.is_empty() {
            other.clone_into(text);
        }
    }
}

/// Adds an entry's texts and new numbers to its contact. Warns if a part of the entry is lost.
fn merge(contact: &mut Contact, person: &Person, mut numbers: Vec<String>) -> Option<Diagnostic> {
    complete_person(&mut contact.person, person);
    let room = NUMBERS_MAX - contact.numbers.len();
    let surplus = numbers.split_off(room.min(numbers.len()));
    contact.numbers.reserve_exact(numbers.len());
    contact.numbers.extend(numbers);
    if let Some(number) = surplus.first() {
        let diagnostic = Diagnostic::warning("contact_numbers", "phone").value(format!("{number:?}"));
        let diagnostic =
            diagnostic.allowed(format!("a contact has at most {NUMBERS_MAX} numbers, so the rest is left out"));
        return Some(diagnostic.remedy("make a second contact of them"));
    }

    let mut details = person.texts().into_iter().zip(contact.person.texts()).skip(1);
    let (lost, _) = details.find(|(own, kept)| !own.is_empty() && own != kept)?;
    let diagnostic = Diagnostic::warning("contact_twice", "entry").value(format!("{lost:?}"));
    let diagnostic =
        diagnostic.allowed("an earlier entry has this name and number; both become one contact, without this text");
    Some(diagnostic.remedy("if they are two people, give them different names"))
}
