//! Handles the messages of the other nodes: SIP for sessions and calls here, sign-ins, and what is handed over.

use std::net::SocketAddr;
use std::sync::{Arc, Weak};

use bytes::Bytes;
use futures_util::FutureExt;
use futures_util::future::BoxFuture;
use lyncpin_proto::machine::deadline;
use lyncpin_proto::machine::effect::NextHop;
use lyncpin_proto::machine::input::{FlowId, Retire};
use lyncpin_proto::machine::routing::is_out_of_dialog;
use lyncpin_proto::sip::Message;

use crate::actor::failover::kept_flows::KeptFlow;
use crate::actor::failover::{following, reports, successor};
use crate::actor::messages::SessionNotice;
use crate::actor::node::flows::FlowHandle;
use crate::actor::node::{Node, call_service};
use crate::actor::record;
use crate::actor::router::relay::{self, Offer, PeerMessage, PeerReply};
use crate::actor::router::{self, sign_in};
use crate::actor::tasks::{self, has_panicked};
use crate::store::peers::PeerHandler;

/// Flows of other nodes that sessions here can use.
const REMOTE_FLOWS_MAX: usize = 50_000;

/// Handles the messages of the other nodes.
pub struct PeerReceiver(pub Weak<Node>);

impl PeerHandler for PeerReceiver {
    fn handle(&self, from: String, peer_message: Vec<u8>) -> BoxFuture<'static, Result<Vec<u8>, String>> {
        let node = self.0.upgrade();
        Box::pin(async move {
            let node = node.ok_or("this node has stopped")?;
            if peer_message.starts_with(reports::BEGIN) {
                return reports::answer(&node, &peer_message).map_err(|reason| reason.to_string());
            }
            if peer_message.starts_with(following::BEGIN) {
                return following::answer(&node, &peer_message).await.map_err(|reason| reason.to_string());
            }
            if peer_message.starts_with(call_service::BEGIN) {
                let trunk = node.trunk().ok_or("this node has no trunk")?;
                if !node.is_member(&from) {
                    return Err("the sender was fenced".into());
                }
                return trunk.answer(peer_message).await.map_err(|error| error.to_string());
            }
            let (peer_message, text) = PeerMessage::read(&peer_message)?;
            let answer = execute(&node, from, peer_message, text).await;
            serde_json::to_vec(&answer).map_err(|reason| reason.to_string())
        })
    }
}

/// Executes a message of the node `from`, unless that node was fenced. `text` is the message's payload.
async fn execute(node: &Arc<Node>, from: String, peer_message: PeerMessage, text: Bytes) -> PeerReply {
    if !node.is_member(&from) {
        // It was sent before the fence, or after a freeze between the check of the lease and the write.
        return PeerReply::NotNow;
    }
    match peer_message {
        PeerMessage::Message { flow, peer, secure } => take(node, from, flow, peer, secure, &text),
        PeerMessage::Outgoing { flow } => send_outgoing(node, FlowId(flow), text),
        PeerMessage::ToHop { host, port, secure } => match node.flows.to_hop(&NextHop { host, port, secure }) {
            Some(flow) => send(node, flow, text),
            None => PeerReply::NotMine,
        },
        PeerMessage::SignIn { .. } if node.takes_no_more_users() || !node.may_act() => PeerReply::NotNow,
        PeerMessage::SignIn { flow, peer, secure } => match remote_flow(node, from, flow, peer, secure) {
            Some(local_flow) => sign_in::take_sign_in(node, &local_flow, &text),
            None => PeerReply::NotNow,
        },
        PeerMessage::Closed { flow, is_broken } => {
            let remote = node.far_flows.lock().remove(&(from, flow));
            if let Some(handle) = remote
                && node.flows.closed(handle.id)
            {
                router::flow_closed(node, handle.id, is_broken);
            }
            PeerReply::Taken
        }
        PeerMessage::Take { session, version } => successor::take(node, &[Offer { session, version }]).await,
        PeerMessage::TakeAll { offers } => take_with_flows(node, &from, &offers, &text).await,
        PeerMessage::Supersede { endpoint, by, began: started_at } => {
            if let Some(older) = node.routes.older_at_endpoint(&endpoint, &by, started_at) {
                older.notify(SessionNotice::End(Retire::Superseded));
            }
            PeerReply::Taken
        }
    }
}

/// Sends another node's SIP message over a flow of this node. A malformed or unwanted one is accepted and dropped.
fn send_outgoing(node: &Node, flow: FlowId, text: Bytes) -> PeerReply {
    let now = node.clock.now();
    let Ok(message) = Message::parse(&text) else { return PeerReply::Taken };
    node.far_flows.forget_sign_in(flow, &message);
    if !node.routes.may_answer(now, flow, &message) {
        return PeerReply::Taken;
    }
    send(node, flow, text)
}

fn send(node: &Node, flow: FlowId, text: Bytes) -> PeerReply {
    if node.flows.send(flow, text) { PeerReply::Taken } else { PeerReply::NotMine }
}

async fn take_with_flows(node: &Arc<Node>, from: &str, offers: &[Offer], flows: &[u8]) -> PeerReply {
    // Err: the sessions move without their connections, and open new ones.
    let flows: Vec<KeptFlow> = serde_json::from_slice(flows).unwrap_or_default();
    for flow in &flows {
        flow.adopt(node, from);
    }
    let reply = successor::take(node, offers).await;
    if reply != PeerReply::Taken {
        for flow in &flows {
            node.routes.forget_flow(&flow.session);
        }
    }
    reply
}

/// Accepts a relayed SIP message if this node owns its session, or has the INVITE that it cancels.
fn take(node: &Arc<Node>, from: String, flow: u64, peer: SocketAddr, secure: bool, text: &Bytes) -> PeerReply {
    let Ok(mut message) = Message::parse(text) else { return PeerReply::NotMine };
    deadline::from_other_node(&mut message, node.clock.now());
    if is_out_of_dialog(&message) && message.method() == Some("CANCEL") {
        let Some(local_flow) = remote_flow(node, from, flow, peer, secure) else { return PeerReply::NotMine };
        let has_invite = sign_in::cancel_here(node, &local_flow, message);
        return if has_invite { PeerReply::Taken } else { PeerReply::NotMine };
    }

    let Some(id) = node.routes.session_of(&message) else { return PeerReply::NotMine };
    if node.records.owner_of(&record::key(&id)) != Some(node.records.incarnation()) {
        return PeerReply::NotMine;
    }
    node.counters.count("relay", "taken");
    let Some(local_flow) = remote_flow(node, from, flow, peer, secure) else { return PeerReply::NotMine };
    node.tap.received(|| local_flow.ends(), &message);
    router::receive(node, local_flow.id, Box::new(message));
    PeerReply::Taken
}

/// The flow of this node that represents a flow of another node.
pub(super) fn remote_flow(
    node: &Arc<Node>,
    from: String,
    flow: u64,
    peer: SocketAddr,
    secure: bool,
) -> Option<FlowHandle> {
    let mut flows = node.far_flows.lock();
    if let Some(handle) = flows.get(&(from.clone(), flow)) {
        return Some(handle.clone());
    }
    if flows.len() >= REMOTE_FLOWS_MAX {
        return None;
    }
    let handle = node.flows.open(None, peer, secure);
    flows.insert((from.clone(), flow), handle.clone());
    drop(flows);
    tasks::spawn("flow of another node", run_remote_flow(node.clone(), from, flow, handle.clone()));
    Some(handle)
}

/// Sends the messages of `handle` to the node `from`, which has their connection as `flow`. Then closes the handle.
async fn run_remote_flow(node: Arc<Node>, from: String, flow: u64, handle: FlowHandle) {
    let encode = |bytes: &Bytes| {
        node.tap.sent(|| handle.ends(), bytes);
        PeerMessage::Outgoing { flow }.with(bytes)
    };
    has_panicked("flow of another node", relay::forward_queue(&node, &from, &handle, encode).map(drop)).await;
    if handle.outgoing.is_cut() {
        tracing::warn!(peer = %handle.peer, node = from, "messages dropped: the node with this connection is too slow");
    }

    node.far_flows.lock().remove(&(from, flow));
    if node.flows.closed(handle.id) {
        // The message that the other node did not accept is lost.
        router::flow_closed(&node, handle.id, true);
    }
}
