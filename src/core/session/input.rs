//! Everything that can happen to a session: a closed list.

use std::sync::Arc;

use lyncpin_protocol::csta::{Event, Features, Outcome};
use lyncpin_protocol::sip::Message;
use lyncpin_protocol::sip::transaction::fingerprint;
use serde::{Deserialize, Serialize};

use super::command::Command;
use super::control::Assignment;
use super::effect::{LinkFailed, RequestId};
use crate::people::appearance::Appearance;

/// Identifies a flow (one TCP or TLS connection) on this node. It is not part of a
/// session's record.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Default, Serialize, Deserialize)]
pub struct FlowId(pub u64);

impl FlowId {
    /// The request's flow was closed before the session received the request. No flow has this number.
    pub const GONE: Self = Self(0);
}

/// One input of `step`, which accepts each in every state.
#[derive(Clone, Debug)]
pub enum Input {
    /// A request of this dialog, over any flow.
    Request {
        flow: FlowId,
        message: Box<Message>,
    },
    /// A final or provisional response to one of our requests.
    Response {
        message: Box<Message>,
    },
    /// Our request could not be sent: no connection to the next hop.
    Undeliverable {
        cseq: u32,
    },
    /// Our requests can be delivered again: a flow to the front end is open.
    Reachable,
    /// The flow of our last requests was closed, or the dialog has moved to another one. Requests without a
    /// response may be lost.
    FlowLost,
    /// A command of the phone page or of a program. [`super::effect::Effect::Answer`] follows by its deadline.
    Command(Box<Command>),
    /// A watch is needed for something else now.
    Assign(Box<Assignment>),
    /// A controlled watch must read the settings that can change at a phone without an event.
    ReadSettings,
    /// The link is up. `features`: those of its PBX; `None`: not known.
    LinkUp {
        features: Option<Arc<Features>>,
    },
    LinkDown,
    /// The result of a service requested from the PBX.
    Completed {
        request_id: RequestId,
        result: Result<Outcome, LinkFailed>,
    },
    /// An event of the PBX, with the PBX's own cross-reference id.
    PbxEvent {
        event: Event,
    },
    /// Events of this session were lost: request a snapshot.
    Missed,
    /// The user has chosen another phone, which this link leads to.
    Chosen {
        appearance: Box<Appearance>,
        link: String,
    },
    /// A deadline of [`super::Session::deadline`] has passed.
    Tick,
    /// The node ends the session.
    Retire {
        why: Retire,
    },
}

impl Input {
    /// Identifies an input that is received again, to count the crashes it causes; 0 for internal inputs.
    pub fn fingerprint(&self) -> u64 {
        match self {
            Self::Request { message, .. } | Self::Response { message } => {
                let cseq = message.headers.get("CSeq").unwrap_or_default();
                fingerprint(cseq.as_bytes()) ^ fingerprint(&message.body).rotate_left(1)
            }
            Self::Command(command) => command.id.0,
            Self::PbxEvent { event } => {
                let call = event.call().unwrap_or_default();
                fingerprint(event.body.name().as_bytes()) ^ fingerprint(call.as_bytes()).rotate_left(1)
            }
            _ => 0,
        }
    }
}

/// Why the session is ended from outside.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Retire {
    /// The same endpoint (user and epid) signed in again on this line. The older dialog ends without a BYE.
    Superseded,
    /// An administrator closed it. The client gets a BYE.
    Closed,
}
