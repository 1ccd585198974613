//! Runs the connections with peers, and sends messages over them.
//!
//! A request uses a connection that leads to its next hop. If there is none, one is opened, and the request waits. A
//! response uses the connection of its request, at whichever node; if that is closed, any other with the same peer.

use std::sync::Arc;
use std::time::Duration;

use actix::Recipient;
use tokio::time::{sleep, timeout};
use tracing::{debug, warn};

use super::Trunk;
use super::addresses::{own_address, permitted, whose};
use super::connections::{NOWHERE, Sending, Target, Waiting};
use super::routing::call_id;
use crate::actor::flow;
use crate::actor::messages::SessionNotice;
use crate::actor::node::flows::FlowHandle;
use crate::actor::tasks::{self, has_panicked};
use crate::config::TrunkPeer;
use crate::machine::effect::NextHop;
use crate::machine::input::FlowId;
use crate::machine::trunk::Outgoing;
use crate::sip::Message;
use crate::transport::{Accepted, Stream};

/// Trunk → call: there is no connection for this request of it.
#[derive(actix::Message)]
#[rtype(result = "()")]
pub(super) struct Undeliverable(pub Box<Message>);

impl Trunk {
    /// Runs a connection that a peer has opened, until it closes.
    pub async fn accept(self: Arc<Self>, Accepted { stream, peer }: Accepted) {
        let Some(configured) = whose(&self.options.config.peers, &peer) else {
            warn!(peer = %peer.address, "connection closed: this peer of the trunk must use TLS, see its address in [[trunk.peers]]");
            return self.count("peer_refused");
        };
        let handle = self.connections.accepted(&configured.name, stream.local_address(), peer.address, peer.secure);
        self.run_flow(stream, handle).await;
    }

    /// Closes all connections, and waits at most this long for their last messages.
    pub(crate) async fn close(&self, within: Duration) {
        self.connections.close_all();
        let written = async {
            while !self.connections.is_empty() {
                sleep(Duration::from_millis(5)).await;
            }
        };
        // Err: messages that are not yet written are lost.
        let _ = timeout(within, written).await;
    }

    async fn run_flow(self: &Arc<Self>, stream: Stream, handle: FlowHandle) {
        let (node, stream) = (&self.node, stream.behind(self.node.sip_gate()));
        let mut has_calls = false;
        let on_message = |message: Box<Message>| {
            has_calls |= message.method() != Some("OPTIONS");
            self.receive(handle.id, message);
        };
        has_panicked("connection with a peer of the trunk", async {
            let end = flow::run(stream, &handle, node.flow_options, &node.tap, on_message).await;
            debug!(peer = %handle.peer, flow = handle.id.0, reason = end.name(), "flow of the trunk closed");
        })
        .await;
        self.connections.closed(handle.id);
        if has_calls && node.may_act() {
            node.call_routes.notify_all(&SessionNotice::FlowClosed { flow: handle.id, is_broken: true });
        }
    }

    /// `call`: informed if the request cannot be sent.
    pub(super) fn request(self: &Arc<Self>, outgoing: Outgoing, call: Option<Recipient<Undeliverable>>) {
        let waiting = Waiting { message: Box::new(outgoing.message), call };
        match self.options.config.peer(&outgoing.peer) {
            Some(peer) => self.send(peer, permitted(peer, &outgoing.hop), waiting),
            // The configuration has changed since the call began.
            None => self.undeliverable(waiting),
        }
    }

    fn send(self: &Arc<Self>, peer: &TrunkPeer, hop: NextHop, waiting: Waiting) {
        let target = Target { peer: peer.name.as_str().into(), hop };
        match self.connections.send_to(&target, peer.address.port, waiting) {
            Sending::Done => {}
            Sending::Refused(waiting) => self.undeliverable(waiting),
            Sending::MustOpen => tasks::spawn("connection to a peer", self.clone().open(peer.clone(), target)),
        }
    }

    async fn open(self: Arc<Self>, peer: TrunkPeer, target: Target) {
        match (self.options.connect)(peer, target.hop.clone()).await {
            Ok(stream) => {
                self.connected(&target.peer);
                let handle =
                    self.connections.opened(target, stream.local_address(), stream.remote_address().unwrap_or(NOWHERE));
                self.run_flow(stream, handle).await;
            }
            Err(error) => {
                self.cannot_connect(&target, &error);
                for waiting in self.connections.not_opened(&target) {
                    // Another connection with the peer may still work.
                    if !self.connections.send_to_peer(&target.peer, &waiting.message.to_bytes()) {
                        self.undeliverable(waiting);
                    }
                }
            }
        }
    }

    fn undeliverable(&self, Waiting { message, call }: Waiting) {
        self.count("undeliverable");
        if let Some(call) = call {
            // Ignores the mailbox's bound: sent once per request.
            call.do_send(Undeliverable(message));
        }
    }

    /// `peer`: empty if only the flow shows it.
    pub(super) fn respond(self: &Arc<Self>, peer: &str, flow: FlowId, response: &Message) {
        let of_flow = peer.is_empty().then(|| self.connections.peer_of(flow)).flatten();
        let peer = of_flow.as_deref().unwrap_or(peer);
        match self.connections.node_of(flow).and_then(|node| self.node.records.node_of(node)) {
            Some(node) => self.respond_through(node, peer, flow, response.to_bytes()),
            None if self.respond_over(flow, response) => {}
            None => self.respond_to_peer(peer, response),
        }
    }

    /// Sends a response over a flow of this node. False: it has closed.
    pub(super) fn respond_over(&self, flow: FlowId, response: &Message) -> bool {
        let routes = &self.node.call_routes;
        if routes.has_relayed()
            && let Ok(to) = response.headers.to()
            && let Some(call) = to.tag().and_then(|tag| call_id(tag.rsplit_once('-')?.0))
        {
            routes.answered(&call, self.node.clock.now(), flow, response);
        }
        self.connections.send(flow, response.to_bytes())
    }

    /// Sends a response whose flow has closed.
    pub(super) fn respond_to_peer(self: &Arc<Self>, peer: &str, response: &Message) {
        if !self.connections.send_to_peer(peer, &response.to_bytes())
            && let Some(peer) = self.options.config.peer(peer)
        {
            self.send(peer, own_address(peer), Waiting { message: Box::new(response.clone()), call: None });
        }
    }
}
