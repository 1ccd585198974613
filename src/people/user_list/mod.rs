//! The user list that all nodes share. [`crate::phone_book`] is made from it.
//!
//! Users come from administrators (`manual_users`), from `files` and from `active_directory`. `feature` runs the tasks
//! that read these sources, `routes` serves the admin API, and `machine` compares an import with the manual users.
//! `identity` decides whether two rows are one person. `contacts` has the outside contacts of the admin page.
//!
//! The records are in the store, under `site/users/`:
//!
//! | key | holds |
//! |---|---|
//! | `entered/ID` | a user whom an administrator has entered |
//! | `file/000` … `file/fff` | users of the users file, divided by a hash of their ids |
//! | `active-directory/000` … | the same for Active Directory |
//! | `contacts/000` … | people of Active Directory without remote call control, for the phone book |
//! | `contacts-file/000` … | people of the contacts file |
//! | `leavers/000` … | hashes of the people whom an import has marked as having left |
//! | `blocked/000` … | hashes of the people who were blocked when an import removed them |
//! | `waiting/…`, `held/…`, `answered/…` | open questions with their rows, an import that is held back, and answers that can be undone |
//! | `head/file`, `head/active-directory`, `head/contacts-file` | when a source was read, by which node, and why it cannot be read now |
//!
//! [`UserList`] merges them into the user list with which users sign in, and follows every change.
//! [`lyncpin_core::people::user_list`] has the rules.

pub mod alerts;
pub(crate) mod builder;
pub mod feature;
mod file_source;
pub mod held_back;
pub mod import;
pub(crate) mod index;
pub(crate) mod leavers;
pub(crate) mod list;
pub mod machine;
pub(crate) mod manual_users;
pub(crate) mod records;
mod requests;
mod restore;
pub mod routes;
pub mod source_rows;
pub(crate) mod sources;
#[cfg(test)]
mod tests;
pub mod view;

pub use crate::contacts::file::OwnContacts;
pub use crate::phone_book::view::entry_view;
pub use builder::ListedEntry;
pub use file_source::FileRead;
pub use leavers::Leavers;
pub use list::{InUse, UserList, write_records};
pub use manual_users::Imported;
pub use records::{Head, SourceTrouble};
pub use requests::{Difference, FaultyUser, UserRefused, api_error, shared_phone};
