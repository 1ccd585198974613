//! The flows of this node: [`run`] gives the loop of `transport` its queue and shows its messages to the traces.

pub mod outbound;

use std::mem::DropGuard;
use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use lyncpin_cluster::mutant::{Mutant, mutant};
use lyncpin_core::dialog::profile::is_former_page;
use lyncpin_protocol::sip::Message;
use tokio::io::{AsyncRead, AsyncWrite};
use tracing::{debug, warn};

use crate::actor::node::Node;
use crate::actor::node::flows::FlowHandle;
pub use crate::actor::node::flows::FlowOptions;
use crate::actor::router::{self, relay};
use crate::trace::Tap;
pub(crate) use crate::transport::flow::WRITE_TIMEOUT_MS;
use crate::transport::flow::{Closed, Event, Flow};
use crate::transport::{SlowPeerStream, Stream};

/// Why a flow ended; stable names for the counters.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FlowEnd {
    ClosedByPeer,
    ClosedByUs,
    Malformed,
    HeadTimeout,
    /// The peer has read nothing for `WRITE_TIMEOUT_MS`.
    WriteTimeout,
    /// The queue of messages for this peer was full, although its requests were no longer read.
    TooSlow,
    Broken,
}

impl FlowEnd {
    /// Whether the peer did not close the flow: it may not have read the last messages.
    pub fn is_broken(self) -> bool {
        matches!(self, Self::HeadTimeout | Self::WriteTimeout | Self::TooSlow | Self::Broken)
    }

    pub fn name(self) -> &'static str {
        match self {
            Self::ClosedByPeer => "closed_by_peer",
            Self::ClosedByUs => "closed_by_us",
            Self::Malformed => "malformed",
            Self::HeadTimeout => "head_timeout",
            Self::WriteTimeout => "write_timeout",
            Self::TooSlow => "too_slow",
            Self::Broken => "broken",
        }
    }
}

/// Runs a flow until it ends. `on_message` receives each message in order. Answers are sent through
/// `handle.outgoing`.
pub(crate) async fn run<S>(
    stream: S,
    handle: &FlowHandle,
    mut options: FlowOptions,
    tap: &Tap,
    on_message: impl FnMut(Box<Message>),
) -> FlowEnd
where
    S: AsyncRead + AsyncWrite + Unpin,
{
    if mutant(Mutant::HeadUnbounded) {
        options.limits.head_bytes_max = usize::MAX;
    }
    let mut flow = Flow::new(stream, handle.outgoing.clone(), options, Some(handle.peer));
    run_flow(&mut flow, handle, tap, on_message).await
}

/// Runs a flow until it ends, like [`run`]. If the future is dropped, the flow can be run again, and loses nothing.
pub async fn run_flow<S: AsyncRead + AsyncWrite + Unpin>(
    flow: &mut Flow<S>,
    handle: &FlowHandle,
    tap: &Tap,
    mut on_message: impl FnMut(Box<Message>),
) -> FlowEnd {
    let on_event = |event: Event<'_>| match event {
        Event::Received(message) => {
            tap.received(|| handle.ends(), &message);
            on_message(message);
        }
        Event::Sending(bytes) => tap.sent(|| handle.ends(), bytes),
        Event::Malformed => {}
    };
    match flow.run(on_event).await {
        Closed::ByPeer => FlowEnd::ClosedByPeer,
        Closed::ByUs => FlowEnd::ClosedByUs,
        Closed::Malformed(_) => FlowEnd::Malformed,
        Closed::HeadTimeout => FlowEnd::HeadTimeout,
        Closed::WriteTimeout => FlowEnd::WriteTimeout,
        Closed::TooSlow => FlowEnd::TooSlow,
        Closed::Broken(_) => FlowEnd::Broken,
    }
}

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

/// Rewrites the `User-Agent` of an INVITE from a socket if it names the phone page of 0.9.0.
///
/// That client connects in memory, and its node checks the access. The session's record keeps the header, so the
/// distinction also holds after a relay or a failover.
fn mark_outside_client(invite: &mut Message) {
    let agent = invite.headers.get("User-Agent").unwrap_or_default();
    if is_former_page(agent) {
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

async fn run_connection(node: Arc<Node>, stream: Stream, handle: FlowHandle) {
    debug!(peer = %handle.peer, flow = handle.id.0, "flow opened");
    // Notifies the sessions that this flow has closed, even after a panic.
    let close_guard = DropGuard::new(handle.id, |flow| relay::flow_closed(&node, flow, true));
    // The handle of a connection that was opened ahead has no local address, even if it is a socket.
    let is_socket = stream.local_address().is_some();
    let mut stream = SlowPeerStream::new(stream.behind(node.sip_gate()), KERNEL_TIMEOUT);
    let on_message = |message| receive(&node, &handle, is_socket, message);
    let end = run(&mut stream, &handle, node.flow_options, &node.tap, on_message).await;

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
