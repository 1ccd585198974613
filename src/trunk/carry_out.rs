//! Executes the effects of a call after its record was written: messages to peers, notes, and its end.

use std::io;
use std::sync::Arc;

use tracing::{debug, warn};

use super::connections::{Sending, Waiting, Way, own_address, permitted};
use super::lanes::Queued;
use super::worker::Worker;
use crate::machine::input::FlowId;
use crate::machine::trunk::{Effect, Input, Outgoing};
use crate::sip::Message;
use crate::transport::Stream;

impl Worker<'_> {
    pub(super) fn carry_out(&mut self, id: &Arc<str>, effects: Vec<Effect>) {
        for effect in effects {
            match effect {
                Effect::Request(outgoing) => self.request(Some(id.clone()), outgoing),
                Effect::Respond { peer, flow, message } => self.respond(&peer, flow, message),
                Effect::Tried { peer, is_good } => {
                    let now = self.now();
                    self.peers.tried(&peer, is_good, now);
                }
                Effect::AnsweredInLync(answered) => (self.setup.answered_in_lync)(answered),
                Effect::Note(note) => {
                    debug!(call = %id, ?note, "call");
                    (self.setup.count)(note.name());
                }
                Effect::Ended(reason) => {
                    debug!(call = %id, ?reason, "call ended");
                    (self.setup.count)(reason.name());
                    self.calls.remove(id);
                }
            }
        }
    }

    /// `call`: informed if the request cannot be sent.
    pub fn request(&mut self, call: Option<Arc<str>>, outgoing: Outgoing) {
        let Outgoing { peer, hop, message } = outgoing;
        let waiting = Waiting { call, message: Box::new(message) };
        match self.setup.trunk.peer(&peer) {
            Some(known) => self.send(Way { peer: peer.into(), hop: permitted(known, &hop) }, waiting),
            // The configuration has changed since the call began.
            None => self.undeliverable(waiting),
        }
    }

    fn send(&mut self, way: Way, waiting: Waiting) {
        match self.connections.send_to_hop(way, waiting) {
            Sending::Done => {}
            Sending::Refused(waiting) => self.undeliverable(waiting),
            Sending::Open(way) => {
                let Some(peer) = self.setup.trunk.peer(&way.peer) else { return };
                let opening = (self.setup.connect)(peer.clone(), way.hop.clone());
                self.opening.push(Box::pin(async move { (way, opening.await) }));
            }
        }
    }

    /// The caller lets the call advance.
    fn undeliverable(&mut self, Waiting { call, message }: Waiting) {
        (self.setup.count)("undeliverable");
        if let Some(entry) = call.and_then(|call| self.calls.get_mut(&call)) {
            entry.waiting.push_back(Input::Undeliverable { message });
        }
    }

    pub(super) fn opened(&mut self, way: Way, stream: io::Result<Stream>) {
        if let Err(why) = &stream {
            warn!(peer = %way.peer, host = %way.hop.host, port = way.hop.port, reason = %why, "cannot connect to a peer of the trunk");
            self.probes.failed(&way.peer, why);
        }
        for waiting in self.connections.opened(way, stream.ok()) {
            let call = waiting.call.clone();
            self.undeliverable(waiting);
            if let Some(call) = call {
                self.advance(&call);
            }
        }
    }

    /// Sends a response over the connection of its request, at whichever node that is, or else over another one with
    /// the peer.
    pub(super) fn respond(&mut self, peer: &str, flow: FlowId, message: Message) {
        let is_elsewhere =
            self.connections.elsewhere(flow).is_some_and(|node| self.setup.records.node_of(node).is_some());
        match is_elsewhere {
            true => self.pass_back(flow, Queued::Sent { peer: peer.into(), message: Box::new(message) }),
            false => self.respond_here(peer, flow, message),
        }
    }

    pub(super) fn respond_here(&mut self, peer: &str, flow: FlowId, message: Message) {
        let bytes = message.to_bytes();
        if self.connections.send(flow, bytes.clone()) || self.connections.send_to_peer(peer, &bytes) {
            return;
        }
        if let Some(known) = self.setup.trunk.peer(peer) {
            let way = Way { peer: peer.into(), hop: own_address(known) };
            self.send(way, Waiting { call: None, message: Box::new(message) });
        }
    }
}
