//! Connections to front ends for our requests, when the dialog's last connection has closed, as after a
//! takeover. One connection is opened for all messages that need it. If that fails, the other nodes are asked
//! to send over theirs. Sessions that still cannot be served are notified when a connection is open. Answers
//! use the same way.
//!
//! A connection that a front end has opened serves its own dialogs only. Several front ends may share one name,
//! and the wrong one would answer 481.

use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

use lyncpin_core::session::effect::NextHop;
use lyncpin_core::session::input::FlowId;
use tracing::{debug, warn};

use crate::actor::node::Node;
use crate::actor::node::hops::{DeliveryStatus, Wanted};
use crate::actor::router::relay;
use crate::actor::tasks::{self, has_panicked};
use crate::runtime::spawn_local;
use crate::transport::Stream;

/// Time-out for opening a connection when there is another hop to try. A front end may write the port of the
/// lost connection into its Via, and its firewall may drop packets to that port.
const NEXT_AFTER_MS: u64 = 1_000;

/// Registers a flow that was opened to this hop, and notifies the sessions that could not reach it.
fn register_flow(node: &Node, hop: NextHop, flow: FlowId) {
    if !node.flows.leads_to(flow, hop.clone()) {
        return;
    }
    for inbox in node.hops.served(&hop) {
        // Ignores the mailbox's bound: sent once per failure. A session that has ended needs no notification.
        inbox.do_send(DeliveryStatus::Reachable);
    }
}

/// Sends a message over an open flow or a new one. Returns the flow. `None`: the session is notified of the
/// result later.
pub(crate) fn send(node: &Arc<Node>, hop: NextHop, wanted: Wanted) -> Option<FlowId> {
    if let Some(flow) = node.flows.to_hop(&hop)
        && node.flows.send(flow, wanted.message.clone())
    {
        return Some(flow);
    }

    let has_next = wanted.has_next;
    match node.hops.wait(&hop, wanted) {
        Ok(true) => {
            let node = node.clone();
            spawn_local(async move {
                if has_panicked("connection to a front end", open(node.clone(), hop.clone(), has_next)).await {
                    let waiting = node.hops.opened(&hop, false);
                    send_elsewhere(node, hop, waiting).await;
                }
            });
        }
        // The connection is already being opened for an earlier message.
        Ok(false) => {}
        Err(wanted) => {
            tasks::spawn("event over another node", send_elsewhere(node.clone(), hop, vec![wanted]));
        }
    }
    None
}

/// Opens a connection for all waiting messages, then runs it until it closes.
async fn open(node: Arc<Node>, hop: NextHop, has_next: bool) {
    match connect(&node, &hop, has_next).await {
        Ok(stream) => {
            let nowhere = SocketAddr::new(IpAddr::V4(Ipv4Addr::UNSPECIFIED), hop.port);
            let peer = stream.remote_address().unwrap_or(nowhere);
            let handle = node.flows.open(stream.local_address(), peer, hop.secure);
            for Wanted { cseq, message, inbox, .. } in node.hops.opened(&hop, true) {
                node.flows.send(handle.id, message.clone());
                // Ignores the mailbox's bound: sent once per message.
                inbox.do_send(DeliveryStatus::Sent { cseq, message, flow: handle.id });
            }
            register_flow(&node, hop, handle.id);
            super::run_connection(node, stream, handle).await;
        }
        Err(error) => {
            node.counters.count("connect", "failed");
            let waiting = node.hops.opened(&hop, false);
            if has_next {
                debug!(peer = %hop.host, port = hop.port, reason = %error, "no connection to the front end on this node");
            } else {
                warn!(peer = %hop.host, port = hop.port, reason = %error, events = waiting.len(), "cannot reach the front end; its events are tried again");
            }
            send_elsewhere(node, hop, waiting).await;
        }
    }
}

async fn connect(node: &Node, hop: &NextHop, has_next: bool) -> std::io::Result<Stream> {
    if hop.host.is_empty() {
        return Err(std::io::Error::other("the dialog names no host"));
    }
    let connecting = (node.connect)(hop.clone());
    if !has_next {
        return connecting.await;
    }
    match tokio::time::timeout(Duration::from_millis(NEXT_AFTER_MS), connecting).await {
        Ok(result) => result,
        Err(_) => Err(std::io::ErrorKind::TimedOut.into()),
    }
}

/// Opens a connection to a hop before it is needed, and runs it until it closes. The other nodes can then send over it.
pub async fn open_ahead(node: &Arc<Node>, hop: NextHop) -> std::io::Result<()> {
    let stream = (node.connect)(hop.clone()).await?;
    let handle = node.flows.open(None, SocketAddr::new(IpAddr::V4(Ipv4Addr::UNSPECIFIED), hop.port), hop.secure);
    register_flow(node, hop, handle.id);
    super::run_connection(node.clone(), stream, handle).await;
    Ok(())
}

/// Asks the other nodes to send these messages, because the front end may be connected to one of them. After the first
/// failure, the remaining messages are reported as undelivered without an attempt.
async fn send_elsewhere(node: Arc<Node>, hop: NextHop, waiting: Vec<Wanted>) {
    let mut is_reachable = true;
    for Wanted { session, cseq, message, inbox, .. } in waiting {
        is_reachable = is_reachable && relay::send_to_hop(&node, &hop, &message).await;
        let reported = if is_reachable {
            DeliveryStatus::Sent { cseq, message, flow: FlowId::GONE }
        } else {
            node.hops.unserved(&hop, session, inbox.clone());
            DeliveryStatus::Undelivered { cseq, message }
        };
        // Ignores the mailbox's bound: sent once per message.
        inbox.do_send(reported);
    }
}
