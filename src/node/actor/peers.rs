//! Answers each [`PeerRequest`] of the other nodes.

use std::error::Error;
use std::net::SocketAddr;
use std::sync::{Arc, Weak};

use bytes::Bytes;
use futures_util::FutureExt;
use futures_util::future::BoxFuture;
use lyncpin_core::routing::is_out_of_dialog;
use lyncpin_core::session::effect::NextHop;
use lyncpin_core::session::input::{FlowId, Retire};
use lyncpin_protocol::sip::Message;
use serde::Serialize;
use serde_json::value::RawValue;

use super::failover::switchover::{self, KeptFlow};
use crate::actor::failover::{following, reports};
use crate::actor::messages::SessionNotice;
use crate::actor::node::Node;
use crate::actor::node::flows::FlowHandle;
use crate::actor::peer_request::{Offer, PeerReply, PeerRequest};
use crate::actor::record;
use crate::actor::router::{self, relay, sign_in};
use crate::actor::tasks::{self, has_panicked};
use crate::actor::watches::control::{self, WatchReply};
use crate::store::PeerHandler;

/// Flows of other nodes that sessions here can use.
const REMOTE_FLOWS_MAX: usize = 50_000;
const STOPPED: &str = "this node has stopped";

/// A reply as JSON. The sender receives an error as its text.
pub type EncodedReply = Result<Vec<u8>, Box<dyn Error + Send + Sync>>;

pub fn encode_reply(reply: &impl Serialize) -> EncodedReply {
    Ok(serde_json::to_vec(reply)?)
}

/// Answers the requests whose types are defined above this crate.
pub trait FeatureService: Send + Sync {
    fn answer_admin(self: Arc<Self>, from: String, request: Box<RawValue>) -> BoxFuture<'static, EncodedReply>;
    fn answer_phone_page(self: Arc<Self>, request: Box<RawValue>) -> BoxFuture<'static, EncodedReply>;
}

/// Receives the requests of the other nodes.
pub struct PeerReceiver(pub Weak<Node>);

impl PeerHandler for PeerReceiver {
    fn handle(&self, from: String, message: Vec<u8>) -> BoxFuture<'static, Result<Vec<u8>, String>> {
        let node = self.0.upgrade();
        Box::pin(async move {
            let node = node.ok_or(STOPPED)?;
            dispatch(&node, from, &message).await.map_err(|error| error.to_string())
        })
    }
}

/// Executes a request of the node `from`. Requests about sessions and calls are rejected if that node was fenced.
async fn dispatch(node: &Arc<Node>, from: String, message: &[u8]) -> EncodedReply {
    let (request, text) = PeerRequest::decode(message)?;
    let features = || node.features.get().and_then(Weak::upgrade).ok_or(STOPPED);
    let reply = match request {
        PeerRequest::Reachability(report) => return encode_reply(&reports::answer(node, &report)),
        PeerRequest::Follow(question) => return encode_reply(&following::answer(node, question).await),
        PeerRequest::Admin(request) => return features()?.answer_admin(from, request).await,
        PeerRequest::PhonePage(request) => return features()?.answer_phone_page(request).await,
        PeerRequest::Watch(_) if !node.is_member(&from) => return encode_reply(&WatchReply::NotHere),
        PeerRequest::Watch(request) => return encode_reply(&control::answer(node, *request).await),
        PeerRequest::Trunk(request) => {
            let trunk = node.trunk().ok_or("this node has no trunk")?;
            if !node.is_member(&from) {
                return Err("the sender was fenced".into());
            }
            return encode_reply(&match trunk.answer(request, text).await {
                PeerReply::Taken => "taken",
                PeerReply::NotMine => "not_mine",
                PeerReply::NotNow => "not_now",
            });
        }
        // It was sent before the fence, or after a freeze between the check of the lease and the write.
        _ if !node.is_member(&from) => PeerReply::NotNow,
        PeerRequest::Message { flow, peer, secure } => take(node, from, flow, peer, secure, &text),
        PeerRequest::Outgoing { flow } => send_outgoing(node, FlowId(flow), text),
        PeerRequest::ToHop { host, port, secure } => match node.flows.to_hop(&NextHop { host, port, secure }) {
            Some(flow) => send(node, flow, text),
            None => PeerReply::NotMine,
        },
        PeerRequest::SignIn { .. } if node.takes_no_more_users() || !node.may_act() => PeerReply::NotNow,
        PeerRequest::SignIn { flow, peer, secure } => match remote_flow(node, from, flow, peer, secure) {
            Some(local_flow) => sign_in::take_sign_in(node, &local_flow, &text),
            None => PeerReply::NotNow,
        },
        PeerRequest::Closed { flow, is_broken } => {
            let remote = node.far_flows.lock().remove(&(from, flow));
            if let Some(handle) = remote
                && node.flows.closed(handle.id)
            {
                router::flow_closed(node, handle.id, is_broken);
            }
            PeerReply::Taken
        }
        PeerRequest::Take { session, version } => {
            switchover::take_as_successor(node, &[Offer { session, version }]).await
        }
        PeerRequest::TakeAll { offers } => take_with_flows(node, &from, &offers, &text).await,
        PeerRequest::Supersede { endpoint, by, began: started_at } => {
            if let Some(older) = node.routes.older_at_endpoint(&endpoint, &by, started_at) {
                older.notify(SessionNotice::End(Retire::Superseded));
            }
            PeerReply::Taken
        }
    };
    encode_reply(&reply)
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
    let reply = switchover::take_as_successor(node, offers).await;
    if reply != PeerReply::Taken {
        for flow in &flows {
            node.routes.forget_flow(&flow.session);
        }
    }
    reply
}

/// Accepts a relayed SIP message if this node owns its session, or has the INVITE that it cancels.
fn take(node: &Arc<Node>, from: String, flow: u64, peer: SocketAddr, secure: bool, text: &Bytes) -> PeerReply {
    let Ok(message) = Message::parse(text) else { return PeerReply::NotMine };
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
    let request_for = |bytes: &Bytes| {
        node.tap.sent(|| handle.ends(), bytes);
        PeerRequest::Outgoing { flow }
    };
    has_panicked("flow of another node", relay::forward_queue(&node, &from, &handle, request_for).map(drop)).await;
    if handle.outgoing.is_cut() {
        tracing::warn!(peer = %handle.peer, node = from, "messages dropped: the node with this connection is too slow");
    }

    node.far_flows.lock().remove(&(from, flow));
    if node.flows.closed(handle.id) {
        // The message that the other node did not accept is lost.
        router::flow_closed(&node, handle.id, true);
    }
}
