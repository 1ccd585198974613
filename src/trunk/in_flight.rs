//! The requests of one call that wait for a response, and the connections that they were written to. A request may be
//! lost with its connection (RFC 3261 §17.1.4).

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use lyncpin_proto::machine::input::FlowId;
use lyncpin_proto::sip::Message;

use super::machine::{Call, Outgoing, begins_call};

/// The flow that a request was written to, once it has one. Clones share it.
#[derive(Clone)]
pub(super) struct WrittenTo(Arc<AtomicU64>);

impl WrittenTo {
    pub fn set(&self, flow: FlowId) {
        self.0.store(flow.0, Ordering::Relaxed);
    }

    fn is(&self, flow: FlowId) -> bool {
        self.0.load(Ordering::Relaxed) == flow.0
    }
}

struct Request {
    peer: String,
    message: Box<Message>,
    flow: WrittenTo,
}

/// The requests of a call that a closed connection may have lost.
pub(super) enum Loss {
    Nothing,
    /// The INVITE that begins a dialog, for the first time at this peer.
    Invite,
    /// The INVITE that begins a dialog was also lost over a new connection, so the peer cannot be reached.
    InviteAgain(Box<Message>),
    Others,
}

#[derive(Default)]
pub(super) struct InFlight {
    requests: Vec<Request>,
    /// The peers at which an INVITE was lost.
    retried: Vec<String>,
}

impl InFlight {
    /// Adds a request, or replaces the one that it repeats.
    pub fn add(&mut self, Outgoing { peer, message, .. }: &Outgoing) -> WrittenTo {
        let flow = WrittenTo(Arc::new(AtomicU64::new(FlowId::GONE.0)));
        if message.method() != Some("ACK") {
            let is_same = |other: &Message| {
                ["Via", "CSeq"].iter().all(|name| other.headers.get(name) == message.headers.get(name))
            };
            self.requests.retain(|request| !is_same(&request.message));
            self.requests.push(Request { peer: peer.clone(), message: Box::new(message.clone()), flow: flow.clone() });
        }
        flow
    }

    /// Removes the requests for which the call no longer waits.
    pub fn update(&mut self, call: &Call) {
        self.requests.retain(|request| call.awaits(&request.message));
        if self.requests.is_empty() {
            self.requests.shrink_to_fit();
        }
    }

    pub fn lost_with(&mut self, flow: FlowId) -> Loss {
        let requests = &self.requests;
        let lost = || requests.iter().filter(|request| request.flow.is(flow));
        match lost().find(|request| begins_call(&request.message)) {
            Some(invite) if self.retried.contains(&invite.peer) => {
                invite.flow.set(FlowId::GONE);
                Loss::InviteAgain(invite.message.clone())
            }
            Some(invite) => {
                self.retried.push(invite.peer.clone());
                Loss::Invite
            }
            None if lost().next().is_some() => Loss::Others,
            None => Loss::Nothing,
        }
    }
}
