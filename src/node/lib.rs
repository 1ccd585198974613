//! The core of a node: it carries out the decisions of `lyncpin-core`. Only the moves of sessions in `actor::failover` and
//! the call-backs in `calls` decide here, because they need the records of the whole node.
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
//! | [`entra`] | signs an application in to Entra ID |
//! | [`actor`] | flows, router, sessions, links and failover |

#![cfg_attr(not(test), deny(clippy::unwrap_used, clippy::disallowed_methods))]

pub mod actor;
pub mod calls;
pub mod clock;
pub mod counters;
pub mod disk_space;
pub mod entra;
pub mod history;
pub mod logging;
pub mod memory_limit;
pub mod runtime;
pub mod stall_timer;
pub mod store;
pub mod supervision;
pub mod trace;
pub mod transport;
