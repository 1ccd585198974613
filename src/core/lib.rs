//! Decisions as pure functions: from a state and an input to a new state and effects. No async, no clock, no
//! randomness, no I/O, no logging; time and ids are inputs.
//!
//! [`session::Session::step`] is the centre: it takes one input, changes the record and returns a list of
//! effects. The session actor commits the changed record before it carries out any effect. [`link::Link`] is
//! the counterpart for the connection to the PBX.

#![cfg_attr(not(test), deny(clippy::unwrap_used, clippy::disallowed_methods))]

pub mod alert;
pub mod attempts;
pub mod call_records;
pub mod dialog;
pub mod failover;
pub mod link;
pub mod numbers;
pub mod people;
pub mod restore;
pub mod routing;
pub mod session;
pub mod sort_order;
