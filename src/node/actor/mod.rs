//! Actors that execute the decisions of the state machines. They contain no rules of their own.
//!
//! The modules follow the way of a request: [`flow`] reads it from a connection, [`router`] routes it to its
//! session or signs a user in, [`session`] steps the session's machine, commits the [`record`] and sends the
//! answer, [`link`] sends services to the phone system. [`failover`] moves sessions to another node, and
//! [`peers`] handles that node's messages.
//!
//! An import may only point to a lower layer; `tests/tidy/` checks it.

// layer 7
pub mod alone;
// layer 6
pub mod failover;
// layer 5
pub mod flow;
pub mod hang_watch;
// layer 3
pub mod history_entries;
pub mod link;
// layer 0
pub mod messages;
// layer 1
pub mod node;
pub mod peer_request;
pub mod peers;
pub mod record;
// layer 4
pub mod router;
pub mod session;
pub mod tasks;
// layer 2
pub mod user_profile;
pub mod watches;
pub mod worker_threads;
