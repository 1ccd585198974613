//! Relays requests to the node that owns their session. A load balancer may send a connection to any node.
//! Requests for a session of another node are relayed there, and the session's messages return over the same
//! connection. A healthy owner keeps its sessions.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use lyncpin_core::session::effect::NextHop;
use lyncpin_core::session::input::FlowId;
use lyncpin_protocol::id::{SessionId, Timestamp};
use lyncpin_protocol::sip::Message;

use crate::actor::node::Node;
use crate::actor::node::flows::FlowHandle;
use crate::actor::peer_request::{PeerReply, PeerRequest, TrunkRequest};
use crate::actor::{router, tasks};

/// How long the answer to a relayed sign-in is awaited. A node that cannot commit is fenced sooner.
const SIGN_IN_TIMEOUT: Duration = Duration::from_secs(5);

/// A connection of this node has closed. Sessions here and at the other nodes check what they sent over it.
pub(crate) fn flow_closed(node: &Arc<Node>, flow: FlowId, is_broken: bool) {
    if node.flows.closed(flow) {
        router::flow_closed(node, flow, is_broken);
    }
    if node.far_flows.relayed().remove(&flow) {
        // A node that does not answer notices it with the next message of its sessions.
        notify_all(node, "closed flow sent to the other nodes", PeerRequest::Closed { flow: flow.0, is_broken });
    }
}

/// Relays a message to the node that owns its session. True: the owner has accepted it, or the client's
/// connection has closed.
pub async fn relay_to(node: &Arc<Node>, owner: &str, flow: FlowId, text: &[u8]) -> bool {
    let Some((peer, secure)) = node.flows.peer_of(flow) else { return true };
    node.far_flows.relayed().insert(flow);
    let request = PeerRequest::Message { flow: flow.0, peer, secure };
    node.counters.count("relay", "sent");
    matches!(node.call_with_lease(owner, &request, text).await, Ok(PeerReply::Taken))
}

/// Relays a message to the node that owns its call. [`relay_to`] does this for a session.
pub(super) async fn to_call(node: &Arc<Node>, owner: &str, call: &SessionId, flow: FlowId, text: &[u8]) -> bool {
    let Some(peer) = node.trunk().map(|trunk| trunk.peer_name(flow)) else { return false };
    let request =
        PeerRequest::Trunk(TrunkRequest::Received { call: call.call().map(str::to_owned), flow: flow.0, peer });
    node.counters.count("trunk", "relayed");
    matches!(node.call_with_lease(owner, &request, text).await, Ok(PeerReply::Taken))
}

/// Sends the messages that are queued at `handle` to the node that has its connection, in order, until the queue is
/// closed. Returns the first message that this node has not taken.
pub async fn forward_queue(
    node: &Arc<Node>,
    to: &str,
    handle: &FlowHandle,
    request_for: impl Fn(&Bytes) -> PeerRequest,
) -> Option<Bytes> {
    while let Some(bytes) = std::future::poll_fn(|cx| handle.outgoing.poll_next(cx)).await {
        if !is_taken(node, to, &request_for(&bytes), &bytes).await {
            return Some(bytes);
        }
    }
    None
}

/// Whether the node takes this message. A frozen node does not answer, so its fence counts as a refusal.
pub async fn is_taken(node: &Arc<Node>, to: &str, request: &PeerRequest, text: &[u8]) -> bool {
    tokio::select! {
        biased;
        () = node.fenced(to) => false,
        reply = node.call_with_lease(to, request, text) => matches!(reply, Ok(PeerReply::Taken)),
    }
}

/// Relays a sign-in to another node, because this one cannot serve the user. False: that node has refused it, or was
/// fenced before it answered. The caller must then answer, because over TCP the client does not repeat its INVITE.
pub(crate) async fn bring_sign_in(node: &Arc<Node>, to: &str, flow: FlowId, invite: &Message) -> bool {
    let Some((peer, secure)) = node.flows.peer_of(flow) else { return true };
    node.far_flows.relayed().insert(flow);
    let (request, text) = (PeerRequest::SignIn { flow: flow.0, peer, secure }, invite.to_bytes());
    node.counters.count("relay", "sign_in");

    let answered = node.far_flows.await_sign_in(flow, invite);
    let is_served = match node.call_with_lease(to, &request, &text).await {
        Ok(PeerReply::Taken) => tokio::select! {
            biased;
            _ = tokio::time::timeout(SIGN_IN_TIMEOUT, answered) => true,
            // A client whose connection has closed needs no answer.
            () = node.fenced(to) => node.flows.if_open(flow) == FlowId::GONE,
        },
        _ => false,
    };
    node.far_flows.forget_sign_in(flow, invite);
    is_served
}

/// Asks the other nodes to send a request over one of their flows to this hop. True: a node has sent it.
pub async fn send_to_hop(node: &Arc<Node>, hop: &NextHop, message: &[u8]) -> bool {
    let Some(peers) = node.peers.clone() else { return false };
    let NextHop { host, port, secure } = hop.clone();
    let request = PeerRequest::ToHop { host, port, secure };
    for name in peers.other_data_nodes() {
        if is_taken(node, &name, &request, message).await {
            node.counters.count("relay", "to_hop");
            return true;
        }
    }
    false
}

/// Notifies every other data node of a sign-in. This may end an older session of the same endpoint there.
pub(crate) fn supersede_elsewhere(node: &Arc<Node>, endpoint: String, by: SessionId, started_at: Timestamp) {
    // If a node has failed, its older session is superseded when it is taken over.
    notify_all(node, "sign-in sent to the other nodes", PeerRequest::Supersede { endpoint, by, began: started_at });
}

/// Sends a request to every other data node in a task of this name, and ignores the results.
fn notify_all(node: &Arc<Node>, task: &'static str, request: PeerRequest) {
    let Some(peers) = node.peers.clone() else { return };
    let node = node.clone();
    tasks::spawn(task, async move {
        for name in peers.other_data_nodes() {
            let _ = node.call_with_lease::<PeerReply>(&name, &request, &[]).await;
        }
    });
}
