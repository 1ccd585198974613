//! The list of users that all nodes share. Its records are in the store, under `site/users/`:
//!
//! | key | holds |
//! |---|---|
//! | `entered/ID` | a user whom an administrator has entered |
//! | `file/000` … `file/fff` | users of the users file, divided by a hash of their ids |
//! | `active-directory/000` … | the same for Active Directory |
//! | `contacts/000` … | people of Active Directory without remote call control, for the phone book |
//! | `contacts-file/000` … | people of the contacts file |
//! | `head/file`, `head/active-directory`, `head/contacts-file` | when a source was read, by which node, and why it cannot be read now |
//!
//! [`UserList`] merges them into the user list with which users sign in, and follows every change.
//! [`crate::machine::user_list`] has the rules.

mod accounts;
mod build;
mod contacts;
mod contacts_file;
mod entered;
mod file_source;
mod index;
mod list;
mod phone_book;
mod phone_names;
mod records;
mod refused;
mod restore;
mod sources;
#[cfg(test)]
mod tests;

pub use build::ListedEntry;
pub use contacts_file::OwnContacts;
pub use entered::Imported;
pub use file_source::FileRead;
pub use list::{InUse, UserList};
pub use records::{Head, SourceTrouble};
pub use refused::{Difference, FaultyUser, UserRefused};
