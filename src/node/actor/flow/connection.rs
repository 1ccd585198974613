//! Runs one SIP connection, accepted or opened by this node, until it closes.

use std::mem::DropGuard;
use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use lyncpin_proto::sip::Message;
use tracing::{debug, warn};

use crate::actor::flow::{self, FlowEnd, WRITE_TIMEOUT_MS};
use crate::actor::node::Node;
use crate::actor::node::flows::FlowHandle;
use crate::actor::node::recent_attempts::is_own_client;
use crate::actor::router;
use crate::actor::router::relay;
use crate::transport::{SlowPeerStream, Stream};

/// The kernel's time-out for a slow peer. The flow's own one usually comes first.
const KERNEL_TIMEOUT: Duration = Duration::from_millis(WRITE_TIMEOUT_MS + 5_000);

/// Runs an accepted connection on this thread until it closes.
pub async fn accept(node: Arc<Node>, stream: Stream, peer: SocketAddr, secure: bool) {
    let handle = node.flows.open(stream.local_address(), peer, secure);
    // Not by address, because a socket for IPv6 spells that of an IPv4 peer differently.
    if node.serves_alone && stream.remote_address().is_some_and(|remote| remote.port() != peer.port()) {
        node.flows.set_balanced(handle.id);
    }
    run_connection(node, stream, handle).await;
}

/// Rewrites the `User-Agent` of an INVITE from a socket if it names one of the node's own clients.
///
/// Those clients connect in memory, and their features check the access. The session's record keeps the header, so the
/// distinction also holds after a relay or a failover.
fn mark_outside_client(invite: &mut Message) {
    let agent = invite.headers.get("User-Agent").unwrap_or_default();
    if is_own_client(agent) {
        let marked = format!("(outside) {agent}");
        invite.headers.set("User-Agent", marked);
    }
}

/// Counts a received message, and passes it to the router.
fn receive(node: &Arc<Node>, handle: &FlowHandle, is_socket: bool, mut message: Box<Message>) {
    let counter = if message.method().is_some() { &node.counters.requests } else { &node.counters.responses };
    counter.fetch_add(1, Ordering::Relaxed);
    if handle.local.is_some() && message.method() == Some("INFO") {
        node.hops.front_ends.requests.fetch_add(1, Ordering::Relaxed);
    }
    if is_socket && message.method() == Some("INVITE") {
        mark_outside_client(&mut message);
    }
    router::receive(node, handle.id, message);
}

pub(super) async fn run_connection(node: Arc<Node>, stream: Stream, handle: FlowHandle) {
    debug!(peer = %handle.peer, flow = handle.id.0, "flow opened");
    // Notifies the sessions that this flow has closed, even after a panic.
    let close_guard = DropGuard::new(handle.id, |flow| relay::flow_closed(&node, flow, true));
    // The handle of a connection that was opened ahead has no local address, even if it is a socket.
    let is_socket = stream.local_address().is_some();
    let mut stream = SlowPeerStream::new(stream.behind(node.sip_gate()), KERNEL_TIMEOUT);
    let on_message = |message| receive(&node, &handle, is_socket, message);
    let end = flow::run(&mut stream, &handle, node.flow_options, &node.tap, on_message).await;

    // The kernel counts from the full window, and the flow only from the full buffer. At a busy node that is seconds later.
    let end = if stream.has_timed_out() && stream.is_slow() { FlowEnd::WriteTimeout } else { end };
    relay::flow_closed(&node, handle.id, end.is_broken());
    drop(close_guard);

    let peer = handle.peer;
    match end {
        FlowEnd::TooSlow => {
            warn!(%peer, "connection closed: too much was queued for it, because its peer reads too slowly")
        }
        FlowEnd::WriteTimeout => {
            warn!(%peer, "connection closed: its peer has read nothing for {} s", WRITE_TIMEOUT_MS / 1000)
        }
        _ if stream.has_timed_out() => warn!(%peer, "connection closed: its peer is unreachable, or accepts nothing"),
        _ => {}
    }
    node.counters.count("flow_end", end.name());
    debug!(peer = %handle.peer, flow = handle.id.0, reason = end.name(), "flow closed");
}
