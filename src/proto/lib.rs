//! Messages, settings and decisions. Only `config` reads files; nothing else here has a clock, randomness or I/O.
//!
//! | module | holds |
//! |---|---|
//! | [`sip`], [`csta`], [`lync_presence`] | messages as data |
//! | [`config`] | the settings, and the files that they name |
//! | [`machine`] | decisions: `step(state, input, now) -> effects` |
//! | [`id`], [`alert`], [`text`] | identifiers, alerts, and text for people |
//!
//! This crate may use `lyncpin-cluster`, for back-off and planted bugs.

#![cfg_attr(not(test), deny(clippy::unwrap_used, clippy::disallowed_methods))]

pub mod alert;
pub mod config;
pub mod csta;
pub mod id;
pub mod lync_presence;
pub mod machine;
pub mod sip;
pub mod text;
