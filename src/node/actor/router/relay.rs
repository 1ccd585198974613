//! Relays requests to the node that owns their session. A load balancer may send a connection to any node.
//! Requests for a session of another node are relayed there, and the session's messages return over the same
//! connection. A healthy owner keeps its sessions.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use lyncpin_proto::id::{Moment, SessionId};
use lyncpin_proto::machine::deadline;
use lyncpin_proto::machine::effect::NextHop;
use lyncpin_proto::machine::input::FlowId;
use lyncpin_proto::sip::Message;
use serde::{Deserialize, Serialize};

use crate::actor::node::Node;
use crate::actor::node::flows::FlowHandle;
use crate::actor::node::gates::PeerSendError;
use crate::actor::router;
use crate::actor::tasks;

/// How long the answer to a relayed sign-in is awaited. A node that cannot commit is fenced sooner.
const SIGN_IN_TIMEOUT: Duration = Duration::from_secs(5);

/// Messages between nodes. The fields have names, so that a later version can add some.
#[derive(Debug, Serialize, Deserialize)]
pub enum PeerMessage {
    /// A message for a session of the receiver. It arrived on this flow of the sender.
    Message { flow: u64, peer: SocketAddr, secure: bool },
    /// A message from a session of the sender, to be sent over this flow of the receiver.
    Outgoing { flow: u64 },
    /// A message for a front end that the sender cannot reach. The receiver may have a flow to it.
    ToHop { host: String, port: u16, secure: bool },
    /// A sign-in that arrived on this flow of the sender, which accepts no more users or lacks their phone system.
    SignIn { flow: u64, peer: SocketAddr, secure: bool },
    /// A session has stopped at the sender. The receiver takes it over if its record has this version.
    Take { session: SessionId, version: u64 },
    /// Offers several sessions, each like `Take`.
    TakeAll { offers: Vec<Offer> },
    /// A session of the sender has signed in. The receiver ends an older session of the same endpoint.
    Supersede { endpoint: String, by: SessionId, began: Moment },
    /// This flow of the sender has closed. Messages from it were relayed to the receiver.
    Closed { flow: u64, is_broken: bool },
}

/// A session that has stopped, and the version of its record.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Offer {
    pub session: SessionId,
    pub version: u64,
}

impl PeerMessage {
    /// Encodes one line of JSON, followed by the unchanged SIP message.
    pub fn with(&self, text: &[u8]) -> Option<Vec<u8>> {
        let mut bytes = serde_json::to_vec(self).ok()?;
        bytes.push(b'\n');
        bytes.extend(text);
        Some(bytes)
    }

    /// Decodes the JSON line and returns the rest as the SIP message, which may be empty.
    pub fn read(bytes: &[u8]) -> Result<(Self, Bytes), String> {
        let end = memchr::memchr(b'\n', bytes).ok_or("a peer message without its JSON line")?;
        let peer_message = serde_json::from_slice(&bytes[..end]).map_err(|error| error.to_string())?;
        Ok((peer_message, Bytes::copy_from_slice(&bytes[end + 1..])))
    }
}

/// The aliases are the spelling in replies about calls.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum PeerReply {
    #[serde(alias = "taken")]
    Taken,
    /// The receiver does not own the session, or the flow has closed.
    #[serde(alias = "not_mine")]
    NotMine,
    /// The receiver is draining, full, or without a quorum.
    #[serde(alias = "not_now")]
    NotNow,
}

/// The answer to the messages of a switchover.
pub type Taking = PeerReply;

/// Why a [`PeerMessage`] has no [`PeerReply`].
#[derive(Debug, thiserror::Error)]
pub(crate) enum RelayError {
    /// Definite: nothing was sent.
    #[error("a session that cannot be named")]
    Encode,
    #[error(transparent)]
    Send(#[from] PeerSendError),
    /// Unsettled: the other node may have acted on the message.
    #[error(transparent)]
    MalformedReply(#[from] serde_json::Error),
}

/// A connection of this node has closed. Sessions here and at the other nodes check what they sent over it.
pub(crate) fn flow_closed(node: &Arc<Node>, flow: FlowId, is_broken: bool) {
    if node.flows.closed(flow) {
        router::flow_closed(node, flow, is_broken);
    }
    let Some(peers) = node.peers.clone() else { return };
    if !node.far_flows.relayed().remove(&flow) {
        return;
    }
    let Some(peer_message) = (PeerMessage::Closed { flow: flow.0, is_broken }).with(&[]) else { return };
    let node = node.clone();
    tasks::spawn("closed flow sent to the other nodes", async move {
        for name in peers.other_data_nodes() {
            // Err: the node does not answer. Its sessions notice it with their next message.
            let _ = send(&node, &name, peer_message.clone()).await;
        }
    });
}

/// Relays a message to the node that owns its session. True: the owner has accepted it, or the client's
/// connection has closed.
pub async fn relay_to(node: &Arc<Node>, owner: &str, flow: FlowId, text: &[u8]) -> bool {
    let Some((peer, secure)) = node.flows.peer_of(flow) else { return true };
    node.far_flows.relayed().insert(flow);
    let peer_message = PeerMessage::Message { flow: flow.0, peer, secure };
    let Some(bytes) = peer_message.with(&deadline::for_other_node(text, node.clock.now())) else { return false };
    node.counters.count("relay", "sent");
    matches!(send(node, owner, bytes).await, Ok(PeerReply::Taken))
}

/// Relays a message to the node that owns its call. [`relay_to`] does this for a session.
pub(super) async fn to_call(node: &Arc<Node>, owner: &str, call: &SessionId, flow: FlowId, text: &[u8]) -> bool {
    let Some(bytes) = node.trunk().map(|trunk| trunk.relay_message(call, flow, text)) else { return false };
    node.counters.count("trunk", "relayed");
    matches!(send(node, owner, bytes).await, Ok(PeerReply::Taken))
}

/// Sends the messages that are queued at `handle` to the node that has its connection, in order, until the queue is
/// closed. Returns the first message that this node has not taken.
pub async fn forward_queue(
    node: &Arc<Node>,
    to: &str,
    handle: &FlowHandle,
    encode: impl Fn(&Bytes) -> Option<Vec<u8>>,
) -> Option<Bytes> {
    while let Some(bytes) = std::future::poll_fn(|cx| handle.outgoing.poll_next(cx)).await {
        let Some(peer_message) = encode(&bytes) else { return Some(bytes) };
        if !is_taken(node, to, peer_message).await {
            return Some(bytes);
        }
    }
    None
}

/// Whether the node takes this message. A frozen node does not answer, so its fence counts as a refusal.
pub async fn is_taken(node: &Arc<Node>, to: &str, peer_message: Vec<u8>) -> bool {
    tokio::select! {
        biased;
        () = node.fenced(to) => false,
        reply = send(node, to, peer_message) => matches!(reply, Ok(PeerReply::Taken)),
    }
}

/// Relays a sign-in to another node, because this one cannot serve the user. False: that node has refused it, or was
/// fenced before it answered. The caller must then answer, because over TCP the client does not repeat its INVITE.
pub(crate) async fn bring_sign_in(node: &Arc<Node>, to: &str, flow: FlowId, invite: &Message) -> bool {
    let Some((peer, secure)) = node.flows.peer_of(flow) else { return true };
    node.far_flows.relayed().insert(flow);
    let Some(bytes) = (PeerMessage::SignIn { flow: flow.0, peer, secure }).with(&invite.to_bytes()) else {
        return false;
    };
    node.counters.count("relay", "sign_in");

    let answered = node.far_flows.await_sign_in(flow, invite);
    let is_served = match send(node, to, bytes).await {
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
    let Some(bytes) = (PeerMessage::ToHop { host, port, secure }).with(message) else { return false };
    for name in peers.other_data_nodes() {
        if is_taken(node, &name, bytes.clone()).await {
            node.counters.count("relay", "to_hop");
            return true;
        }
    }
    false
}

/// Sends a message of a switchover to the node that takes the sessions.
pub(crate) async fn send_to_successor(
    node: &Arc<Node>,
    successor: &str,
    peer_message: PeerMessage,
) -> Result<Taking, RelayError> {
    let bytes = match &peer_message {
        PeerMessage::Take { session, version } if session.call().is_some() => {
            node.trunk().map(|trunk| trunk.offer_message(session, *version))
        }
        _ => peer_message.with(&[]),
    };
    send(node, successor, bytes.ok_or(RelayError::Encode)?).await
}

/// Notifies every other data node of a sign-in. This may end an older session of the same endpoint there.
pub(crate) fn supersede_elsewhere(node: &Arc<Node>, endpoint: String, by: SessionId, started_at: Moment) {
    let Some(peers) = node.peers.clone() else { return };
    let Some(bytes) = (PeerMessage::Supersede { endpoint, by, began: started_at }).with(&[]) else { return };
    let node = node.clone();
    tasks::spawn("sign-in sent to the other nodes", async move {
        for name in peers.other_data_nodes() {
            // Err: the node has failed. Its older session is superseded when it is taken over.
            let _ = send(&node, &name, bytes.clone()).await;
        }
    });
}

pub(crate) async fn send(node: &Arc<Node>, to: &str, peer_message: Vec<u8>) -> Result<PeerReply, RelayError> {
    let answer = node.send_to_peer(to, peer_message).await?;
    Ok(serde_json::from_slice(&answer)?)
}
