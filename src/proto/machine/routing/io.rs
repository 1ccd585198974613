//! Inputs and effects of the router.

use bytes::Bytes;

use super::Sequence;
use crate::id::{SessionId, Timestamp};
use crate::machine::input::FlowId;
use crate::machine::refusal::TryLater;
use crate::sip::Message;

/// The state of the node at the time of a step.
pub trait View {
    fn now(&self) -> Timestamp;
    /// False without a quorum: another node may have taken over.
    fn may_act(&self) -> bool;
    /// Whether there are other nodes that may own sessions.
    fn has_peers(&self) -> bool;
    fn owner(&self, session: &SessionId) -> Owner;
    /// Whether this incarnation of a node has not been fenced.
    fn is_running(&self, node: u64) -> bool;
    fn is_open(&self, flow: FlowId) -> bool;
}

/// The owner of a session's record.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Owner {
    ThisNode,
    /// By its incarnation.
    Node(u64),
    Unowned {
        /// The record was removed recently.
        has_ended: bool,
    },
}

/// Where a session is, as this node sees it. `H` is the handle of its actor.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Location<H> {
    /// Its first record is being committed.
    SigningIn,
    /// This node owns it, and its actor does not run yet.
    Starting,
    Here(H),
    /// It has stopped here, and another node is about to become its owner.
    SwitchingOver,
    Remote {
        node: u64,
    },
    Ended {
        has_ended: bool,
    },
}

#[derive(Debug)]
pub enum Input {
    /// A message of this session was received, or returned by an actor that has exited.
    Received { sequence: Sequence, flow: FlowId, message: Box<Message> },
    /// The actor has accepted the message of [`Effect::Deliver`].
    Delivered,
    /// The actor has exited or its mailbox is full; [`super::Router::tick`] tries again.
    Undelivered { message: Box<Message> },
    /// The result of [`Effect::Relay`].
    Relayed { sequence: Sequence, node: u64, is_taken: bool },
    /// The result of [`Effect::Confirm`].
    Confirmed { is_current: bool },
    /// The session has started or stopped, or its record has another owner.
    Moved,
}

#[derive(Debug, PartialEq, Eq)]
pub enum Effect<H> {
    /// Put the message into the actor's mailbox: [`Input::Delivered`] or [`Input::Undelivered`] follows.
    Deliver {
        session: SessionId,
        to: H,
        sequence: Sequence,
        flow: FlowId,
        message: Box<Message>,
    },
    /// Start the session's actor from its record. This has no effect if it is starting already.
    Start {
        session: SessionId,
    },
    /// Send the message to the node that owns the session: [`Input::Relayed`] follows.
    Relay {
        session: SessionId,
        sequence: Sequence,
        node: u64,
        flow: FlowId,
        text: Bytes,
    },
    /// A relayed request had no answer and is routed again. For the counters.
    Repeated,
    /// Bring the records up to date with the leader's: [`Input::Confirmed`] follows.
    Confirm {
        session: SessionId,
    },
    /// The message belongs to no dialog: [`crate::machine::out_of_dialog`] decides.
    OutOfDialog {
        flow: FlowId,
        message: Box<Message>,
    },
    Refuse {
        flow: FlowId,
        message: Box<Message>,
        why: NotRouted,
    },
}

/// Why a message has not reached its session.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NotRouted {
    /// A temporary reason: the client's dialog continues.
    Later(TryLater),
    /// There is no such dialog.
    NoDialog { has_ended: bool },
}
