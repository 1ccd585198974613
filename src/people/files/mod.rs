//! Reads and writes the files of users, contacts and dial plans.
//!
//! * `load` merges the `[[user]]` tables with a CSV or TOML users file, and `watch` reloads it after each change.
//! * `import` reads a file that an administrator sends, and `export` writes one.
//! * `contacts` reads people for the phone book, and `dial_plan` the rules for numbers.
//! * `columns` names the columns of all these tables, and `person`, `phone`, `status` and `dates` read their cells.
//!   `vcard` reads cards.
//! * This file has the remedies for a list in another encoding than UTF-8.
//! * `records` and `table` parse separated text, and `workbook` converts Excel and LibreOffice files to it.
//! * `skipped` takes out the rows that cannot be used, and `watch` decides when a much shorter list is held back.
//!
//! [`lyncpin_core::people::user_index`] has the lookups, and `lyncpin_node::memory_limit` decides whether a list fits into memory.

mod columns;
mod completion;
mod contacts;
mod copy;
mod csv;
mod dates;
mod dial_plan;
mod employee_id;
mod export;
mod import;
mod import_columns;
mod load;
mod person;
pub(super) mod phone;
mod records;
mod row;
mod skipped;
mod spreadsheet;
pub(crate) mod status;
mod table;
#[cfg(test)]
mod tests;
mod user_tables;
mod vcard;
mod watch;
pub mod workbook;

use std::sync::Arc;

use lyncpin_config::{Diagnostic, Encoding, NotText, USUAL_ENCODINGS};
pub use lyncpin_core::dialog::refusal::Refusal;
pub use lyncpin_core::people::user_index::{Appearance, AppearanceRef, UserIndex};
use lyncpin_core::people::user_list::People;
pub use lyncpin_node::memory_limit::MemoryLimit;
pub use lyncpin_protocol::text::csv_cell;

pub use columns::{LINE_COLUMN, SIP_COLUMN};
pub use completion::{complete_line, unused_address};
pub(crate) use contacts::{
    ContactColumns, FileContact, FileContacts, NATIONAL_DIGITS_MIN, NUMBERS_MAX, Purpose, before_pin, complete_person,
    import_contacts,
};
pub use contacts::{ContactsFile, LoadedContacts, NewContacts, contacts};
pub use copy::digest;
use copy::{PERSON_TEXTS, digest_of_person};
pub use dial_plan::{UNKNOWN_GROUP, dial_plan, dial_plan_at_start, unknown_groups, unstated_prefix};
pub use export::csv_of;
pub(crate) use import::import_rows;
pub use import::{Import, ImportRules, ImportedRow, faults_of, import};
pub(crate) use import_columns::ColumnChoice;
pub(crate) use load::unlinked_system;
pub use load::{DIAGNOSTICS_MAX, Loaded, load, load_after};
pub(crate) use person::is_no_name;
pub use records::Record;
pub use row::Absent;
pub(crate) use skipped::{CUT_OFF, word_for_phone};
pub(crate) use spreadsheet::{guarded, guarded_in_workbook, visible};
pub(crate) use table::folded;
pub use table::{Column, Table};
pub(crate) use watch::{Loss, USERS_LOST};
pub use watch::{NO_COPY, Reload, UsersFileWatch, UsersList};

/// The rule of a list that cannot be decoded, and the parameter of an import that states its encoding.
const ENCODING: &str = "encoding";

/// How one list is decoded.
#[derive(Clone, Copy)]
pub(crate) struct Decoding {
    pub stated: Option<Encoding>,
    /// The setting that states it. `None`: the list is imported.
    setting: Option<&'static str>,
}

impl Decoding {
    pub fn of_import(stated: Option<Encoding>) -> Self {
        Self { stated, setting: None }
    }

    pub fn of_setting(key: &'static str, stated: Option<Encoding>) -> Self {
        Self { stated, setting: Some(key) }
    }

    /// `is_table`: a spreadsheet can save the file.
    pub fn fault(self, error: NotText, is_table: bool) -> Diagnostic {
        let save = if is_table { "save the file as \"CSV UTF-8\"" } else { "save the file as UTF-8" };
        let how = match self.setting.and_then(|key| key.split_once('.')) {
            Some((section, key)) => format!("({key} = \"NAME\" in [{section}], and restart the node)"),
            None => "(--encoding NAME, in the API encoding=NAME)".to_owned(),
        };
        let names =
            if matches!(error, NotText::Zero { .. }) { "which on Windows is utf-16le" } else { USUAL_ENCODINGS };
        Diagnostic::fault(ENCODING, self.setting.unwrap_or(ENCODING))
            .at(error.line())
            .allowed(format!("{error}, so the file is not read"))
            .remedy(format!("{save}, or state its encoding {how}, {names}"))
    }
}

/// The loaded content of a users file. Clones share it.
#[derive(Clone, Debug, Default)]
pub struct FileUsers {
    pub user_index: Arc<UserIndex>,
    /// In the order of the entries.
    pub people: Arc<People>,
}

impl FileUsers {
    /// A digest of the entries, like [`digest`], and also of the names. Both are the same if the file has none.
    pub(crate) fn digest(&self) -> u64 {
        let entries = self.user_index.iter().enumerate();
        let people = entries.filter_map(|(row, entry)| Some(digest_of_person(&entry, self.people.texts(row)?)));
        people.fold(digest(self.user_index.iter()), u64::wrapping_add)
    }

    pub(crate) fn employee_id(&self, row: usize) -> Option<String> {
        self.people.texts(row)?.nth(PERSON_TEXTS).filter(|id| !id.is_empty()).map(str::to_owned)
    }
}

impl From<Arc<UserIndex>> for FileUsers {
    /// Without names.
    fn from(user_list: Arc<UserIndex>) -> Self {
        Self { user_index: user_list, people: Arc::default() }
    }
}

#[cfg(test)]
mod file_users_tests {
    use lyncpin_core::people::user_index::Appearance;
    use lyncpin_core::people::user_list::Person;

    use super::*;

    #[test]
    fn a_new_name_is_another_list_and_no_names_are_no_difference() {
        let appearance = |user: &str| Appearance::new(format!("sip:{user}@contoso.com"), "tel:5101", "5101");
        let user_list = Arc::new(UserIndex::new([appearance("alice"), appearance("bob")]).unwrap());
        let with = |names: [&str; 2]| {
            let people = names.map(|name| Person { name: name.into(), ..Person::default() });
            FileUsers { user_index: user_list.clone(), people: Arc::new(People::new(&people)) }.digest()
        };
        let plain = digest(user_list.iter());
        assert_eq!((FileUsers::from(user_list.clone()).digest(), with(["", ""])), (plain, plain));
        let digests = [plain, with(["Alice", ""]), with(["", "Alice"]), with(["Alice", "Bob"]), with(["Bob", "Alice"])];
        assert_eq!(digests.iter().collect::<std::collections::BTreeSet<_>>().len(), 5);
    }
}
