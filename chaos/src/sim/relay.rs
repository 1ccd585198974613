//! Relays requests that reached the wrong node to the owner, and sends the responses back, as the product does.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::rc::Rc;
use std::time::Duration;

use lyncpin::actor::node::flows::FlowHandle;
use lyncpin::machine::effect::NextHop;
use lyncpin::machine::input::FlowId;
use lyncpin::sip::Message;
use serde::{Deserialize, Serialize};
use tokio::task::spawn_local;

use super::gateway::Node;
use super::host::voter;
use super::net::{Answer, Question};
use super::plan::DATA;
use super::router;

/// As in the product: time limit for the reply to a message between nodes.
const WORD_MS: u64 = 2_000;

#[derive(Serialize, Deserialize)]
enum PeerMessage {
    /// A message for a session of the receiver. It arrived on this flow of the sender.
    Message { flow: u64, text: String },
    /// A session of the sender sends this over a flow of the receiver.
    Outgoing { flow: u64, text: String },
    /// A session of the sender sends this to a front end that the sender cannot reach. The receiver may
    /// have a flow from there.
    ToHop { host: String, port: u16, secure: bool, text: String },
    /// This flow of the sender has ended.
    Closed { flow: u64 },
}

/// Flows of other machines, by machine and number. Each has a local flow that represents it.
pub type FarFlows = RefCell<BTreeMap<(u64, u64), FlowHandle>>;

/// Relays a message of a session to the node that owns it. `true`: the owner has it, or no client waits
/// for a response any more.
pub async fn relay_to(node: &Rc<Node>, owner: &str, flow: FlowId, text: &[u8]) -> bool {
    if node.flows.peer_of(flow).is_none() {
        return true;
    }
    let text = String::from_utf8_lossy(text).into_owned();
    say(node, owner, &PeerMessage::Message { flow: flow.0, text }).await
}

/// Asks the other nodes to send a request over a flow to this hop. `true`: one of them did.
pub async fn send_to_hop(node: &Rc<Node>, hop: &NextHop, message: &[u8]) -> bool {
    let NextHop { host, port, secure } = hop.clone();
    let word = PeerMessage::ToHop { host, port, secure, text: String::from_utf8_lossy(message).into_owned() };
    let others = DATA.into_iter().filter(|other| *other != node.running.machine).map(|other| voter(other).name);
    for name in others {
        if say(node, &name, &word).await {
            return true;
        }
    }
    false
}

/// A connection of this node has ended.
pub fn flow_closed(node: &Rc<Node>, flow: FlowId) {
    node.flow_closed(flow);
    let node = node.clone();
    spawn_local(async move {
        for other in DATA.into_iter().filter(|other| *other != node.running.machine) {
            say(&node, &voter(other).name, &PeerMessage::Closed { flow: flow.0 }).await;
        }
    });
}

async fn say(node: &Rc<Node>, to: &str, word: &PeerMessage) -> bool {
    let Some(id) = node.running.life.named(to) else { return false };
    let Ok(word) = serde_json::to_vec(word) else { return false };
    let own = node.running.replica.id();
    let asked = node.common.net.ask(own, id, Question::PeerMessage(word), Duration::from_millis(WORD_MS)).await;
    matches!(asked, Ok(Answer::PeerMessage(answer)) if answer == b"taken")
}

/// Handles a message of another node; `None`: this node is starting.
pub fn hear(node: Option<Rc<Node>>, from: u64, word: &[u8]) -> Vec<u8> {
    let taken = node.is_some_and(|node| match serde_json::from_slice(word) {
        Ok(PeerMessage::Message { flow, text }) => take(&node, from, flow, text),
        Ok(PeerMessage::Outgoing { flow, text }) => {
            let (flow, text) = (FlowId(flow), text.into_bytes().into());
            let is_wanted = Message::parse(&text).is_ok_and(|message| node.may_answer(flow, &message));
            !is_wanted || node.flows.send(flow, text)
        }
        Ok(PeerMessage::ToHop { host, port, secure, text }) => {
            let flow = node.flows.to_hop(&NextHop { host, port, secure });
            flow.is_some_and(|flow| node.flows.send(flow, text.into_bytes().into()))
        }
        Ok(PeerMessage::Closed { flow }) => {
            let far = node.far_flows.borrow_mut().remove(&(from, flow));
            far.iter().for_each(|handle| node.flow_closed(handle.id));
            true
        }
        Err(_) => false,
    });
    if taken { b"taken".to_vec() } else { Vec::new() }
}

fn take(node: &Rc<Node>, from: u64, flow: u64, text: String) -> bool {
    let Ok(message) = Message::parse(&text.into_bytes().into()) else { return false };
    let session = node.router.borrow().session_of(&message);
    if !session.is_some_and(|id| node.is_ours(&id)) {
        return false;
    }
    let own = far_flow(node, from, flow);
    router::receive(node, own.id, Box::new(message));
    true
}

/// The local flow that represents another node's flow.
fn far_flow(node: &Rc<Node>, from: u64, flow: u64) -> FlowHandle {
    if let Some(handle) = node.far_flows.borrow().get(&(from, flow)) {
        return handle.clone();
    }
    let handle = node.flows.open(None, ([10, 0, 0, 8], 5060).into(), false);
    node.far_flows.borrow_mut().insert((from, flow), handle.clone());
    spawn_local(carry(node.clone(), from, flow, handle.clone()));
    handle
}

/// Sends the messages of local sessions to the node that has the connection, in order, until
/// the connection is gone.
async fn carry(node: Rc<Node>, to: u64, flow: u64, handle: FlowHandle) {
    while let Some(bytes) = std::future::poll_fn(|cx| handle.outgoing.poll_next(cx)).await {
        let name = node.running.life.voters().get(&to).map(|voter| voter.name.clone()).unwrap_or_default();
        let text = String::from_utf8_lossy(&bytes).into_owned();
        if !say(&node, &name, &PeerMessage::Outgoing { flow, text }).await {
            break;
        }
    }
    node.far_flows.borrow_mut().remove(&(to, flow));
    node.flow_closed(handle.id);
}
