//! Calls between Lync's Mediation Servers and the phone systems, as one node carries them out.
//!
//! ```text
//! peer ─▶ connection ─▶ worker ─▶ machine::trunk ─▶ store: a record for each call ─▶ connection ─▶ other peer
//!                        │  ▲
//!                        ▼  │
//!                     other node: it has the call, or the connection
//! ```
//!
//! Each call belongs to one node. If that node is lost, the other one continues with the record. Messages that arrive
//! at the wrong node are passed on.

mod calls;
mod carry_out;
mod connection;
mod connections;
mod lanes;
mod peer_message;
mod probes;
mod serving_nodes;
mod state;
mod switchover;
#[cfg(test)]
mod tests;
mod worker;
mod writing;

use std::io;
use std::sync::Arc;

use bytes::Bytes;
use futures_util::future::BoxFuture;
use tokio::sync::{Mutex, mpsc, oneshot};

pub use self::calls::{PREFIX, is_in_set_up};
pub use self::connection::Reading;
pub use self::connections::connect;
pub use self::peer_message::{Answer, BEGIN, PeerMessage};
pub use self::state::{PeerState, State, TrunkState};
pub use self::switchover::Moved;
pub use self::worker::run;
use crate::clock::Clock;
use crate::config::{Trunk, TrunkPeer};
use crate::machine::effect::NextHop;
use crate::machine::rules::Rules;
use crate::machine::trunk::AnsweredInLync;
use crate::store::Records;
use crate::trace::Tap;
use crate::transport::{Accepted, Stream};

/// Requests of the node that can wait for the worker.
pub const REQUESTS_MAX: usize = 1_024;

/// Opens a connection to a server of a peer.
pub type Connect = Box<dyn Fn(TrunkPeer, NextHop) -> BoxFuture<'static, io::Result<Stream>>>;
/// Sends a message to another node, and returns its answer.
pub type Ask = Box<dyn Fn(&str, Vec<u8>) -> BoxFuture<'static, Result<Vec<u8>, String>>>;

/// A request of the node to the worker.
pub enum Request {
    /// Another node has sent this.
    PeerMessage { peer_message: PeerMessage, text: Bytes, answer: oneshot::Sender<Answer> },
    /// Gives all calls to this node, as planned.
    HandOver { successor: String, done: oneshot::Sender<Moved> },
}

/// The parts that the node provides.
pub struct Setup {
    /// The name of this node.
    pub name: String,
    pub records: Records,
    pub clock: Clock,
    pub tap: Arc<Tap>,
    pub trunk: Trunk,
    /// The present rules: directory and dial plan.
    pub rules: Box<dyn Fn() -> Arc<Rules>>,
    /// Host and port of our listeners, as peers see them. Empty: there is none.
    pub tcp: String,
    pub tls: String,
    pub reading: Reading,
    /// Connections of peers. Locked by the worker that runs.
    pub accepted: Arc<Mutex<mpsc::Receiver<Accepted>>>,
    pub requests: Arc<Mutex<mpsc::Receiver<Request>>>,
    pub connect: Connect,
    pub may_act: Box<dyn Fn() -> bool>,
    /// Whether new calls go to another node.
    pub is_leaving: Box<dyn Fn() -> bool>,
    /// The other nodes that may serve users.
    pub others: Box<dyn Fn() -> Vec<String>>,
    pub ask: Ask,
    /// Adds one to a counter.
    pub count: Box<dyn Fn(&'static str)>,
    /// Calls that were answered in Lync, for the missed calls of desk phones.
    pub answered_in_lync: Box<dyn Fn(AnsweredInLync)>,
    pub state: TrunkState,
}
