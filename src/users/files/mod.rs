//! The user list's files: users from `[[user]]` tables and from a CSV or TOML file beside the configuration.
//! They are read at start and after each change of the file. `records` splits a table, `table` finds its
//! header, `csv` reads users from its rows, and `spreadsheet` detects how spreadsheets damage values. `import` reads a
//! file that an administrator sends, and `export` writes one. `workbook` makes a table of a spreadsheet's own file.
//! `import_columns` guesses the columns of an import, and `completion` adds what people without Lync lack.
//! `contacts` reads people for the phone book. `loss` decides when a much shorter list is held back, and
//! `memory` when one is too large.
//! [`crate::machine::directory`] has the lookups.

pub(super) mod boolean;
mod completion;
mod contact_columns;
mod contacts;
mod copy;
mod csv;
mod dial_plan;
mod export;
mod file_users;
mod import;
mod import_columns;
mod load;
mod loss;
mod records;
mod row;
mod seen_file;
mod spreadsheet;
mod table;
mod user_tables;
mod watch;
pub mod workbook;

pub use crate::csv_cell::csv_cell;
pub use crate::machine::directory::{Appearance, AppearanceRef, Directory};
pub use crate::machine::refusal::Refusal;
pub use crate::memory::MemoryLimit;
pub(crate) use completion::{complete_line, generated_address, is_generated};
pub use contacts::{ContactsFile, LoadedContacts, NewContacts, contacts};
pub use copy::digest;
pub use csv::{LINE_COLUMN, SIP_COLUMN};
pub(crate) use dial_plan::{UNKNOWN_GROUP, unknown_groups};
pub use dial_plan::{dial_plan, dial_plan_at_start};
pub use export::csv_of;
pub use file_users::FileUsers;
pub use import::{Import, faults_of, import};
pub(crate) use import::{ImportRules, ImportedRow, import_rows};
pub(crate) use import_columns::{ColumnChoice, ImportColumn};
pub(crate) use load::unlinked_system;
pub use load::{Loaded, PROBLEMS_MAX, load};
pub(crate) use loss::{Loss, USERS_LOST};
pub use records::Record;
pub use table::{Column, Table};
pub use watch::{DirectoryWatch, NO_COPY, Reload, UsersList};
