//! Runs one SIP connection, accepted or opened by this node, until it closes.

use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::Ordering;

use tokio::io::{AsyncRead, AsyncWrite};
use tracing::{debug, warn};

use crate::actor::flow::{self, FlowEnd};
use crate::actor::node::Node;
use crate::actor::node::flows::FlowHandle;
use crate::actor::router;
use crate::actor::router::relay;
use crate::machine::input::FlowId;
use crate::transport::Stream;

/// Runs an accepted connection on this thread until it closes.
pub async fn accept(node: Arc<Node>, stream: Stream, peer: SocketAddr, secure: bool) {
    let handle = node.flows.open(stream.local_address(), peer, secure);
    carry(node, stream, handle).await;
}

pub(super) async fn carry<S>(node: Arc<Node>, stream: S, handle: FlowHandle)
where
    S: AsyncRead + AsyncWrite + Unpin,
{
    /// Notifies the sessions that this flow has closed, even after a panic.
    struct CloseGuard<'a>(&'a Arc<Node>, FlowId);
    impl Drop for CloseGuard<'_> {
        fn drop(&mut self) {
            relay::flow_closed(self.0, self.1, true);
        }
    }
    debug!(peer = %handle.peer, flow = handle.id.0, "flow opened");
    let carried = CloseGuard(&node, handle.id);
    let end = flow::run(stream, &handle, node.flow_options, &node.tap, |message| {
        let counter = if message.method().is_some() { &node.counters.requests } else { &node.counters.responses };
        counter.fetch_add(1, Ordering::Relaxed);
        router::receive(&node, handle.id, message);
    })
    .await;
    relay::flow_closed(&node, handle.id, end.is_broken());
    drop(carried);
    if end == FlowEnd::TooSlow {
        warn!(peer = %handle.peer, "connection closed: more than 1 MiB was queued for it, because its peer reads too slowly");
    }
    node.counters.count("flow_end", end.name());
    debug!(peer = %handle.peer, flow = handle.id.0, reason = end.name(), "flow closed");
}
