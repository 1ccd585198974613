//! Calls of the trunk are routed, relayed, taken over and switched over by the same code as sessions. This is all that
//! differs.

use std::sync::Arc;

use bytes::Bytes;
use futures_util::future::BoxFuture;
use lyncpin_core::routing::{NotRouted, Sequence};
use lyncpin_core::session::input::FlowId;
use lyncpin_protocol::id::SessionId;
use lyncpin_protocol::sip::Message;

use crate::actor::peer_request::{PeerReply, TrunkRequest};
use crate::store::{Record, Records, Unreadable};

/// The kinds of supervised dialogs. Each has its own routes and its own supervisor.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Family {
    Sessions,
    Calls,
}

impl Family {
    pub const ALL: [Self; 2] = [Self::Sessions, Self::Calls];

    pub fn of(id: &SessionId) -> Self {
        if id.call().is_some() { Self::Calls } else { Self::Sessions }
    }

    /// The group of its counters for switchovers.
    pub fn switchover_counters(self) -> &'static str {
        match self {
            Self::Sessions => "handover",
            Self::Calls => "trunk_handover",
        }
    }
}

/// How soon a takeover must start a call.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CallStage {
    /// A peer waits for a response or an ACK, and ends the call 32 s after its request.
    Young,
    Up,
    Ended,
}

/// Reads the records of calls, whose type only the trunk has.
#[derive(Clone, Copy)]
pub struct CallReader {
    pub stage: fn(&Record) -> Result<CallStage, Unreadable>,
    /// Whether a node that begins to serve alone continues this call.
    pub continues_alone: fn(&Record) -> bool,
    /// The record's body with all its times later by these milliseconds. `None`: it cannot be read.
    pub move_times: fn(&Records, &Record, i64) -> Option<Vec<u8>>,
}

/// The trunk of a node, as the router and the failover need it.
pub trait CallService: Send + Sync {
    fn record_reader(&self) -> CallReader;
    /// Starts the actor of a call that this node owns. Has no effect if it runs.
    fn start(&self, call: &SessionId);
    /// Whether this is an open flow of this node's trunk.
    fn is_open(&self, flow: FlowId) -> bool;
    /// Finds the call of a message, and routes it there.
    fn route(self: Arc<Self>, sequence: Sequence, flow: FlowId, message: Box<Message>);
    /// Answers a message that has not reached its call.
    fn not_routed(self: Arc<Self>, flow: FlowId, message: Box<Message>, reason: NotRouted);
    /// Answers a request of another node's trunk. `text` is its SIP message.
    fn answer(self: Arc<Self>, request: TrunkRequest, text: Bytes) -> BoxFuture<'static, PeerReply>;
    /// The name of the peer at the other end of a flow. Empty if the flow has closed.
    fn peer_name(&self, flow: FlowId) -> String;
}
