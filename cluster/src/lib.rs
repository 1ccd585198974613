//! The record store: each node's records, replicated, and the rules for changing them. It is independent of telephony.
//!
//! [`record`] is the contract, [`machine`] the deterministic state machine that keeps it. The gateway uses
//! [`store`]; [`envelope`] is the format of a record's body.
//!
//! The state machine's few rules do not depend on the gateway's rules. So an upgrade of the gateway's rules need
//! not reach all nodes at once. Data that makes the gateway panic costs one session on one node, never every node.

#![cfg_attr(not(test), deny(clippy::unwrap_used))]

pub mod apply;
pub mod backoff;
pub mod backup;
pub mod compression;
pub mod dns;
pub mod envelope;
pub mod health;
pub mod lease;
mod lineage;
pub mod log;
pub mod machine;
pub mod membership;
pub mod memory;
pub mod mutant;
pub mod node;
pub mod notices;
pub mod peer;
pub mod raft;
pub mod record;
pub mod records;
pub mod recover;
pub mod replica;
mod replication;
pub mod runtime;
pub mod snapshot;
pub mod stop_notice;
pub mod store;
pub mod voter_states;
pub mod wire;

pub use envelope::{EnvelopeError, Unknown};
pub use machine::{Command, Machine, Reply, Snapshot};
pub use memory::MemoryStore;
pub use notices::{Notice, Watch, Watched};
pub use record::{Body, Change, Claim, Claims, Incarnation, Limit, Record, Refusal, SITE};
pub use store::{CommitError, FencedStore, Member, Pending};
