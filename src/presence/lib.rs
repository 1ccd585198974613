//! Presence synchronisation of one node.
//!
//! ```text
//! contact centre ─▶ cti::centre ─┐                                    ┌─▶ pool ─▶ Lync
//! sessions' calls ─▶ calls ──────┴─▶ worker ─▶ machine::sync ─────────┤
//!                                      │                              └─▶ cti::centre ─▶ contact centre
//!                                      └─▶ store: a record for each person
//! ```
//!
//! One node of the pair does the work for all people, see [`working_node`]. When it is lost or drained, another one
//! continues with the same records. `machine` decides without I/O, and `feature` starts the worker in a node.

#![cfg_attr(not(test), deny(clippy::unwrap_used, clippy::disallowed_methods))]

mod calls;
pub mod document;
pub mod feature;
mod home_pools;
mod lync_presences;
pub mod machine;
mod person;
pub mod pool;
mod pool_entry;
mod rules_file;
#[cfg(test)]
mod tests;
mod worker;
mod working_node;

pub use feature::{PoolState, PresenceState, State};
pub use home_pools::domains_without_pool;
pub use lync_presences::LyncPresences;
pub use rules_file::{RulesFile, check};
pub(crate) use worker::run_until;
pub use worker::{ConnectPool, Setup, ToCentre};
