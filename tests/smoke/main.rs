//! The main promises, tested with real processes: a call, a killed node, a drain and a restore.
//!
//! The README's test command runs this program, so it must stay small. Further tests of a pair belong in `tests/pair`.

mod drain;
mod failover;
mod recovery;
#[path = "../support/mod.rs"]
mod support;
