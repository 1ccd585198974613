//! Runs the connections with peers, and sends messages over them.
//!
//! A request uses a connection that leads to its next hop. If there is none, one is opened, and the request waits. A
//! response uses the connection of its request, at whichever node; if that is closed, any other with the same peer.

use std::io;
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use lyncpin_config::TrunkPeer;
use lyncpin_core::session::effect::NextHop;
use lyncpin_core::session::input::FlowId;
use lyncpin_node::actor::flow::{self, FlowEnd};
use lyncpin_node::actor::messages::SessionNotice;
use lyncpin_node::actor::node::flows::FlowHandle;
use lyncpin_node::actor::tasks::{self, has_panicked};
use lyncpin_node::transport::flow::Flow;
use lyncpin_node::transport::{Accepted, Stream};
use lyncpin_protocol::sip::Message;
use tokio::time::{sleep, timeout};
use tracing::{debug, warn};

use super::Trunk;
use super::addresses::{is_name_of, own_address, permitted, whose};
use super::connections::{NOWHERE, RequestingCall, Sending, Target, Waiting};
use super::machine::{Call, Outgoing, begins_call};
use super::routing::call_id;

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

    /// Closes all connections, and waits at most this long for their last messages. A paused trunk keeps them.
    pub async fn close(self: &Arc<Self>, within: Duration) {
        if self.mode_change.is_paused() {
            return;
        }
        self.refuse_held();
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
        let stream = stream.behind(self.node.sip_gate());
        let flow = Flow::new(stream, handle.outgoing.clone(), self.node.flow_options, Some(handle.peer));
        self.continue_flow(flow, handle).await;
    }

    /// Runs a flow until it closes, or until the mode changes.
    pub(super) async fn continue_flow(self: &Arc<Self>, mut flow: Flow<Stream>, handle: FlowHandle) {
        let on_message = |message: Box<Message>| {
            if message.method() != Some("OPTIONS") {
                handle.outgoing.set_used();
            }
            self.connections.received(handle.id);
            self.receive(handle.id, message);
        };
        let mut end = None;
        let has_panicked = has_panicked("connection with a peer of the trunk", async {
            tokio::select! {
                biased;
                () = self.mode_change.until_paused() => {}
                ended = flow::run_flow(&mut flow, &handle, &self.node.tap, on_message) => end = Some(ended),
            }
        })
        .await;
        match end {
            Some(end) => {
                debug!(peer = %handle.peer, flow = handle.id.0, reason = end.name(), "flow of the trunk closed")
            }
            None if has_panicked => {}
            None => return self.mode_change.keep_flow(handle.id, flow),
        }
        if end.is_some_and(FlowEnd::is_broken)
            && let Some(peer) = self.connections.peer_of(handle.id)
        {
            self.connections.set_doubted(&peer, true);
        }
        self.connections.closed(handle.id);
        // If the node is cut off, all calls resume when the lease returns.
        if handle.outgoing.is_used() && !self.is_cut_off() {
            self.node.call_routes.notify_all(&SessionNotice::FlowClosed { flow: handle.id, is_broken: true });
        }
    }

    pub(super) fn request(self: &Arc<Self>, outgoing: Outgoing, call: Option<RequestingCall>) {
        let waiting = Waiting { message: Box::new(outgoing.message), call };
        match self.options.config.peer(&outgoing.peer) {
            Some(peer) => self.send(peer, permitted(peer, &outgoing.hop), waiting),
            // The configuration has changed since the call began.
            None => self.undeliverable(waiting),
        }
    }

    fn send(self: &Arc<Self>, peer: &TrunkPeer, hop: NextHop, waiting: Waiting) {
        let server = waiting.call.as_ref().filter(|_| is_name_of(peer, &hop)).and_then(|call| call.server);
        let target = Target { peer: peer.name.as_str().into(), hop, server };
        match self.connections.send_to(&target, peer.address.port, waiting) {
            Sending::Done => {}
            Sending::Refused(waiting) => self.undeliverable(waiting),
            // The next trunk sends it again.
            Sending::MustOpen if self.mode_change.is_paused() => {}
            Sending::MustOpen => tasks::spawn("connection to a peer", self.clone().open(peer.clone(), target)),
        }
    }

    async fn open(self: Arc<Self>, peer: TrunkPeer, target: Target) {
        match self.connect_to(peer, &target).await {
            Ok(stream) => {
                self.connected(&target.peer);
                let handle =
                    self.connections.opened(target, stream.local_address(), stream.remote_address().unwrap_or(NOWHERE));
                self.run_flow(stream, handle).await;
            }
            Err(error) => {
                self.cannot_connect(&target, &error);
                // Another connection with the peer may still work, unless one server is meant.
                self.connections.set_doubted(&target.peer, false);
                for waiting in self.connections.not_opened(&target) {
                    if target.server.is_some() || !self.connections.send_to_peer(&target.peer, &waiting) {
                        self.undeliverable(waiting);
                    }
                }
            }
        }
    }

    /// Notes the other addresses of a peer's name, for the calls that the connected server does not accept.
    async fn connect_to(&self, peer: TrunkPeer, Target { hop, server, .. }: &Target) -> io::Result<Stream> {
        let Some(connector) = self.connector.as_ref().filter(|_| is_name_of(&peer, hop)) else {
            return (self.options.connect)(peer, hop.clone()).await;
        };
        let mut others: Vec<IpAddr> = Vec::new();
        let choose = |mut found: Vec<SocketAddr>| {
            others.extend(found.iter().map(SocketAddr::ip));
            found.retain(|address| server.is_none_or(|server| server == address.ip()));
            found
        };
        let stream = connector.connect_among(&hop.host, hop.port, hop.secure, choose).await?;
        if server.is_none()
            && let Some(connected) = stream.remote_address()
        {
            // An address of the other family usually belongs to the same server.
            others.retain(|other| *other != connected.ip() && other.is_ipv4() == connected.is_ipv4());
            self.load_mut().peers.set_other_servers(&peer.name, others);
        }
        Ok(stream)
    }

    fn undeliverable(&self, Waiting { message, call }: Waiting) {
        self.count("undeliverable");
        if let Some(call) = call {
            // Ignores the mailbox's bound: sent once per request.
            call.actor.do_send(Undeliverable(message));
        }
    }

    /// `peer`: empty if only the flow shows it.
    pub(super) fn respond(self: &Arc<Self>, peer: &str, flow: FlowId, response: &Message) {
        self.mode_change.answered(response);
        let flow = self.connections.present_id(flow);
        let of_flow = peer.is_empty().then(|| self.connections.peer_of(flow)).flatten();
        let peer = of_flow.as_deref().unwrap_or(peer);
        match self.connections.node_of(flow).and_then(|node| self.node.records.node_of(node)) {
            Some(node) => self.respond_through(node, peer, flow, response.to_bytes()),
            None if self.respond_over(flow, response) => {}
            None => self.respond_to_peer(peer, response),
        }
    }

    /// Whether this flow has closed here, or has ended with its node.
    pub(super) fn is_lost(&self, flow: FlowId) -> bool {
        let flow = self.connections.present_id(flow);
        match self.connections.node_of(flow) {
            Some(node) => self.node.records.node_of(node).is_none(),
            None => !self.connections.is_open(flow),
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
        let waiting = Waiting { message: Box::new(response.clone()), call: None };
        if !self.connections.send_to_peer(peer, &waiting)
            && let Some(peer) = self.options.config.peer(peer)
        {
            self.send(peer, own_address(peer), waiting);
        }
    }
}

// The requests of one call that wait for a response, and the connections that they were written to. A request may be
// lost with its connection (RFC 3261 §17.1.4).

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
