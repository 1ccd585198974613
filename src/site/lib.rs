//! The features with which a site is set up, and with which its people sign in and use the phone page.
//!
//! A feature imports only from those in the rows before it.
//!
//! | feature | holds |
//! |---|---|
//! | [`setup`], [`pair_address`], [`page_certificate`] | joining machines, their one address, and the pages' certificate |
//! | [`turn`] | which machine may stop or apply settings next |
//! | [`accounts`], [`phone_check`] | who may sign in; the tests of links and phones |
//! | [`people`], [`settings`] | which person has each address; the site's stored settings |
//! | [`sign_on`] | single sign-on by OpenID Connect |
//! | [`phone_page`] | the routes of the phone page, a client for each person, and tokens for programs |
//! | [`backup`] | backup and restore |
//!
//! `migration` converts the records of older releases. [`people`] runs it, and [`backup`] passes old backups through it.
//!
//! This crate may use `lyncpin-users` and the crates below it.

#![cfg_attr(not(test), deny(clippy::unwrap_used, clippy::disallowed_methods))]

pub mod accounts;
pub mod backup;
mod migration;
pub mod node_status;
pub mod page_certificate;
pub mod pair_address;
pub mod people;
pub mod phone_check;
pub mod phone_page;
pub mod settings;
pub mod setup;
pub mod sign_on;
pub mod turn;
