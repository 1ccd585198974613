//! Reads and writes the files of users, contacts and dial plans.
//!
//! * `load` merges the `[[user]]` tables with a CSV or TOML users file, and `watch` reloads it after each change.
//! * `import` reads a file that an administrator sends, and `export` writes one.
//! * `contacts` reads people for the phone book, and `dial_plan` the rules for numbers.
//! * `columns` names the columns of all these tables, and `person`, `phone`, `status` and `dates` read their cells.
//!   `vcard` reads cards.
//! * `decoding` has the remedies for a list in another encoding than UTF-8.
//! * `records` and `table` parse separated text, and `workbook` converts Excel and LibreOffice files to it.
//! * `skipped` takes out the rows that cannot be used, and `loss` decides when a much shorter list is held back.
//!
//! [`lyncpin_proto::machine::directory`] has the lookups, and `lyncpin_node::memory_limit` decides whether a list fits into memory.

pub(super) mod boolean;
mod columns;
mod completion;
mod contacts;
mod copy;
mod csv;
mod dates;
mod decoding;
mod dial_plan;
mod employee_id;
mod export;
mod file_users;
mod import;
mod import_columns;
mod load;
mod loss;
mod person;
pub(super) mod phone;
mod records;
mod row;
mod seen_file;
mod skipped;
mod spreadsheet;
mod status;
mod table;
#[cfg(test)]
mod tests;
mod unread_columns;
mod user_tables;
mod vcard;
mod watch;
pub mod workbook;

pub use columns::{LINE_COLUMN, SIP_COLUMN};
pub use completion::{complete_line, is_generated, unused_address};
pub(crate) use contacts::{
    ContactColumns, FileContact, FileContacts, NATIONAL_DIGITS_MIN, NUMBERS_MAX, Purpose, before_pin, complete_person,
    import_contacts,
};
pub use contacts::{ContactsFile, LoadedContacts, NewContacts, contacts};
pub use copy::digest;
pub use dial_plan::{UNKNOWN_GROUP, dial_plan, dial_plan_at_start, unknown_groups, unstated_prefix};
pub use export::csv_of;
pub use file_users::FileUsers;
pub(crate) use import::import_rows;
pub use import::{Import, ImportRules, ImportedRow, faults_of, import};
pub(crate) use import_columns::ColumnChoice;
pub(crate) use load::unlinked_system;
pub use load::{DIAGNOSTICS_MAX, Loaded, load, load_after};
pub(crate) use loss::{Loss, USERS_LOST};
pub use lyncpin_node::memory_limit::MemoryLimit;
pub use lyncpin_proto::machine::directory::{Appearance, AppearanceRef, UserIndex};
pub use lyncpin_proto::machine::refusal::Refusal;
pub use lyncpin_proto::text::csv_cell::csv_cell;
pub(crate) use person::is_no_name;
pub use records::Record;
pub use row::Absent;
pub(crate) use skipped::{CUT_OFF, word_for_phone};
pub(crate) use table::folded;
pub use table::{Column, Table};
pub use watch::{NO_COPY, Reload, UsersFileWatch, UsersList};

pub(crate) use self::spreadsheet::{guarded, guarded_in_workbook, visible};
