//! The messages that the trunks of two nodes send each other, beside the router's relayed messages: new calls that a
//! draining node does not accept, and responses for the other node's flows.

use std::collections::{BTreeMap, VecDeque};
use std::future::poll_fn;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use lyncpin_core::session::input::FlowId;
use lyncpin_node::actor::failover::switchover;
use lyncpin_node::actor::node::call_service::CallService;
use lyncpin_node::actor::node::flows::FlowHandle;
use lyncpin_node::actor::peer_request::{Offer, PeerReply, PeerRequest, TrunkRequest};
use lyncpin_node::actor::router::{self, relay};
use lyncpin_node::actor::{record, tasks};
use lyncpin_protocol::sip::Message;

use super::Trunk;
use super::machine::{Key, begins_call, key_of};
use super::mode_change::UNANSWERED_FOR_MAX;
use super::routing::call_id;

/// New calls that are being offered to other nodes, and messages for each. Further ones are refused.
const REDIRECTED_MAX: usize = 4_096;
const REDIRECTED_MESSAGES_MAX: usize = 8;
/// A new call waits this long for the lease. Lync tries its next gateway after 10 s without an answer.
const LEASE_TIMEOUT: Duration = Duration::from_secs(2);

/// The messages that wait behind the one that is being offered, so that no CANCEL overtakes its INVITE.
pub(super) type Redirected = BTreeMap<Key, VecDeque<(FlowId, Box<Message>)>>;

impl Trunk {
    /// Answers a request of another node's trunk.
    pub(super) async fn handle(self: Arc<Self>, request: TrunkRequest, text: Bytes) -> PeerReply {
        let is_taken = match request {
            TrunkRequest::Take { call, version } => {
                let Some(session) = call_id(&call) else { return PeerReply::NotMine };
                return switchover::take_as_successor(&self.node, &[Offer { session, version }]).await;
            }
            TrunkRequest::Sent { flow } => Message::parse(&text).is_ok_and(|sent| {
                self.mode_change.answered(&sent);
                self.respond_over(FlowId(flow), &sent)
            }),
            TrunkRequest::Begins { .. } if !self.is_serving() => return PeerReply::NotNow,
            TrunkRequest::Begins { flow, peer } => self.take_relayed(FlowId(flow), &peer, &text, true),
            TrunkRequest::Received { flow, peer, .. } => self.take_relayed(FlowId(flow), &peer, &text, false),
        };
        if is_taken { PeerReply::Taken } else { PeerReply::NotMine }
    }

    /// False: it is not for a call of this node, and must not begin one.
    fn take_relayed(self: &Arc<Self>, flow: FlowId, peer: &str, text: &Bytes, may_begin: bool) -> bool {
        let Ok(message) = Message::parse(text).map(Box::new) else { return false };
        let records = &self.node.records;
        self.connections.remember(flow, peer);
        match self.call_of(&message) {
            Some(call) if records.owner_of(&record::key(&call)) == Some(records.incarnation()) => {
                router::send_to(&self.node, &call, flow, message);
            }
            Some(call) if self.beginning.lock().contains_key(&call) => {
                router::send_to(&self.node, &call, flow, message)
            }
            None if may_begin && begins_call(&message) => self.begin(flow, message),
            _ => return false,
        }
        true
    }

    /// Offers an INVITE that this node does not accept, or a CANCEL without a known call, to the other nodes. During an
    /// election it waits for the lease. An emergency call waits until the node serves alone, if it may.
    pub(super) fn redirect(self: &Arc<Self>, flow: FlowId, message: Box<Message>) {
        let is_held = !self.node.may_act() && self.holds(flow, &message);
        // After a freeze the request may be old: it may have waited in the socket.
        let may_wait = self.node.peers.is_some() && (is_held || !self.is_cut_off());
        let mut redirected = self.redirected.lock();
        let has_room = is_held || redirected.len() < REDIRECTED_MAX;
        match key_of(&message).map(|key| (redirected.get_mut(&key), key)) {
            Some((Some(waiting), _)) if waiting.len() < REDIRECTED_MESSAGES_MAX => waiting.push_back((flow, message)),
            Some((None, key)) if may_wait && has_room => {
                redirected.insert(key.clone(), VecDeque::from([(flow, message)]));
                let lease_timeout = if is_held { UNANSWERED_FOR_MAX } else { LEASE_TIMEOUT };
                tasks::spawn("new call for another node", self.clone().offer_in_order(key, lease_timeout));
            }
            _ => {
                drop(redirected);
                self.not_redirected(flow, &message);
            }
        }
    }

    async fn offer_in_order(self: Arc<Self>, key: Key, lease_timeout: Duration) {
        let next = || {
            let mut redirected = self.redirected.lock();
            let next = redirected.get_mut(&key)?.pop_front();
            next.or_else(|| redirected.remove(&key).and(None))
        };
        while let Some((flow, message)) = next() {
            let has_lease = self.node.gate().pass_within(lease_timeout).await.is_ok();
            if self.mode_change.is_paused() {
                return;
            }
            if has_lease && (self.call_of(&message).is_some() || (begins_call(&message) && self.is_serving())) {
                self.receive(flow, message);
            } else if !has_lease || !self.offer(flow, &message).await {
                self.not_redirected(flow, &message);
            }
        }
    }

    async fn offer(&self, flow: FlowId, message: &Message) -> bool {
        let (flow, peer) = (flow.0, self.peer_name(flow));
        let request = PeerRequest::Trunk(match begins_call(message) {
            true => TrunkRequest::Begins { flow, peer },
            false => TrunkRequest::Received { call: None, flow, peer },
        });
        let text = message.to_bytes();
        self.count("relayed");
        for node in self.node.peers.as_ref().map(|peers| peers.other_data_nodes()).unwrap_or_default() {
            if relay::is_taken(&self.node, &node, &request, &text).await {
                return true;
            }
        }
        false
    }

    fn not_redirected(self: &Arc<Self>, flow: FlowId, message: &Message) {
        match begins_call(message) {
            true => self.refuse(flow, message, 503, None),
            false => self.answer_stray(flow, message),
        }
    }

    /// Sends a response over a flow of another node.
    pub(super) fn respond_through(self: &Arc<Self>, node: Arc<str>, peer: &str, flow: FlowId, response: Bytes) {
        self.count("relayed");
        self.connections.remember(flow, peer);
        match self.connections.send_remote(flow, response) {
            Ok(None) => {}
            Ok(Some(queue)) => {
                tasks::spawn("flow of another node", self.clone().forward_queue(node, peer.into(), flow, queue))
            }
            Err(response) => self.respond_here(peer, &response),
        }
    }

    async fn forward_queue(self: Arc<Self>, node: Arc<str>, peer: Arc<str>, flow: FlowId, queue: FlowHandle) {
        let request_for = |_: &Bytes| PeerRequest::Trunk(TrunkRequest::Sent { flow: flow.0 });
        let mut refused = relay::forward_queue(&self.node, &node, &queue, request_for).await;
        self.connections.closed(queue.id);
        while let Some(response) = refused {
            self.respond_here(&peer, &response);
            refused = poll_fn(|cx| queue.outgoing.poll_next(cx)).await;
        }
    }

    fn respond_here(self: &Arc<Self>, peer: &str, response: &Bytes) {
        if let Ok(response) = Message::parse(response) {
            self.respond_to_peer(peer, &response);
        }
    }
}
