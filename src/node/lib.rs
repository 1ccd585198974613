//! The core of a node: it carries out the decisions of `lyncpin-proto`, and has no rules of its own.
//!
//! A module imports only from those in the rows before it.
//!
//! | module | holds |
//! |---|---|
//! | [`clock`], [`runtime`], [`disk_space`] | time, tasks and random numbers, which the simulator can replace; free space |
//! | [`transport`], [`store`], [`history`] | connections, replicated records, and what happened on this node |
//! | [`supervision`], [`memory_limit`] | restarts, and the memory that the process may use |
//! | [`counters`], [`trace`], [`logging`] | counters, traces, log |
//! | [`calls`] | the replicated calls of all phones |
//! | [`client`] | signs in like Lync, for the phone page and for tests |
//! | [`entra`] | signs an application in to Entra ID |
//! | [`actor`] | flows, router, sessions, links and failover |
//!
//! This crate may use `lyncpin-cti`, `lyncpin-proto` and `lyncpin-cluster`.

#![cfg_attr(not(test), deny(clippy::unwrap_used, clippy::disallowed_methods))]

pub mod actor;
pub mod calls;
pub mod client;
pub mod clock;
pub mod countdown;
pub mod counters;
pub mod disk_space;
pub mod entra;
pub mod history;
pub mod logging;
pub mod memory_limit;
pub mod runtime;
pub mod store;
pub mod supervision;
pub mod trace;
pub mod transport;
