//! SIP and CSTA as data, with the identifiers and the text that every other crate uses. It has no clock, randomness or I/O.

#![cfg_attr(not(test), deny(clippy::unwrap_used, clippy::disallowed_methods))]

pub mod csta;
pub mod id;
pub mod sip;
pub mod text;
