//! The people of a site: who they are, which phones they have, and how they sign in.
//!
//! [`user_list`] merges the users of administrators, [`files`] and [`active_directory`]. [`identity`] decides whether two rows
//! are one person, and [`registry`] remembers which person has each address. [`accounts`] and [`sign_on`] let people sign in.
//! [`migration`] converts the records of older releases, also those in a backup.

#![cfg_attr(not(test), deny(clippy::unwrap_used, clippy::disallowed_methods))]

pub mod accounts;
pub mod active_directory;
pub mod contacts;
pub mod files;
pub mod identity;
pub mod migration;
pub mod phone_book;
pub mod registry;
pub mod sign_on;
pub mod user_list;
