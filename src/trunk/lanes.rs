//! Messages that belong to another node, each lane in order: those of peers for a call there, and those of calls here
//! for a connection there.
//!
//! A call's node may change at any time. So the first message of a lane is offered to the present one until it is
//! taken.

use std::collections::{HashMap, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use futures_util::StreamExt;
use futures_util::future::LocalBoxFuture;
use futures_util::stream::FuturesUnordered;
use tokio::time::{Instant, sleep};

use super::calls::key;
use super::peer_message::{Answer, PeerMessage};
use super::worker::Worker;
use crate::machine::input::FlowId;
use crate::machine::trunk::{Call, Input, Key, begins_call, id_of, key_of};
use crate::sip::Message;

/// Messages that wait in one lane. Further requests are answered 500.
const WAITING_MAX: usize = 256;
/// After this time a message is given up. A lost node is replaced earlier.
const PATIENCE: Duration = Duration::from_secs(10);
/// Pause before a message is offered again.
const PAUSE: Duration = Duration::from_millis(50);
/// The peer repeats a refused request within a call after this time (RFC 3261 §21.5.1).
const RETRY_AFTER_S: u32 = 2;

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Lane {
    /// To the node that has this call.
    Call(Arc<str>),
    /// To a node that accepts new calls: the INVITE and its CANCEL.
    New(Key),
    /// To the node that has this connection.
    Flow(FlowId),
}

pub enum Queued {
    /// From a peer.
    Received { flow: FlowId, peer: Arc<str>, message: Box<Message> },
    /// From a call of this node.
    Sent { peer: Arc<str>, message: Box<Message> },
}

struct Waits {
    queued: Queued,
    since: Instant,
    /// This node's copy of the records is as new as the message.
    is_caught_up: bool,
}

/// The result for the first message of a lane.
pub enum Outcome {
    Answered(Answer),
    CaughtUp,
    /// It is time to look again.
    Again,
}

#[derive(Default)]
pub struct Lanes {
    waiting: HashMap<Lane, VecDeque<Waits>>,
    asking: FuturesUnordered<LocalBoxFuture<'static, (Lane, Outcome)>>,
}

impl Lanes {
    pub fn is_asking(&self) -> bool {
        !self.asking.is_empty()
    }

    pub async fn next(&mut self) -> Option<(Lane, Outcome)> {
        self.asking.next().await
    }

    /// `Ok(true)`: it is the first one. `Err`: too many wait.
    fn push(&mut self, lane: &Lane, queued: Queued) -> Result<bool, Queued> {
        let waiting = self.waiting.entry(lane.clone()).or_default();
        if waiting.len() >= WAITING_MAX {
            return Err(queued);
        }
        waiting.push_back(Waits { queued, since: Instant::now(), is_caught_up: false });
        Ok(waiting.len() == 1)
    }

    fn first(&mut self, lane: &Lane) -> Option<&mut Waits> {
        self.waiting.get_mut(lane)?.front_mut()
    }

    fn pop(&mut self, lane: &Lane) -> Option<Queued> {
        let waiting = self.waiting.get_mut(lane)?;
        let first = waiting.pop_front();
        if waiting.is_empty() {
            self.waiting.remove(lane);
        }
        first.map(|first| first.queued)
    }

    fn then(&mut self, lane: &Lane, outcome: impl Future<Output = Outcome> + 'static) {
        let lane = lane.clone();
        self.asking.push(Box::pin(async move { (lane, outcome.await) }));
    }
}

/// The node that has a call.
enum Place {
    Here,
    At(Arc<str>),
    Nowhere,
    /// It is changing its node, or this one cannot determine its owner.
    Unclear,
}

impl Worker<'_> {
    /// Passes a message on to the node that has its call.
    pub(super) fn pass_on(&mut self, id: Arc<str>, flow: FlowId, peer: &Arc<str>, message: Box<Message>) {
        self.enter(Lane::Call(id), Queued::Received { flow, peer: peer.clone(), message });
    }

    /// The call of another node that this INVITE has begun, or that this CANCEL gives up. A peer that loses its
    /// connection sends its request to the next node (RFC 3263 §4.3), perhaps before that node has taken the call over.
    pub(super) fn begun_elsewhere(&self, message: &Message) -> Option<Arc<str>> {
        if !matches!(message.method(), Some("INVITE" | "CANCEL")) || id_of(message).is_some() {
            return None;
        }
        let first = key_of(message)?;
        let prefix = key(&first.mark());
        let mut found = self.setup.records.load_all::<Call>(&prefix).flatten();
        let found = found.find(|found| !found.value.has_ended() && found.value.keys().contains(&first))?;
        Some(found.value.id().into())
    }

    /// Passes an INVITE, or its CANCEL, on to a node that accepts new calls.
    pub(super) fn pass_on_new(&mut self, flow: FlowId, peer: &Arc<str>, message: Box<Message>) {
        match key_of(&message) {
            Some(key) => self.enter(Lane::New(key), Queued::Received { flow, peer: peer.clone(), message }),
            None => self.answer_stray(flow, peer, &message),
        }
    }

    /// A call has left this node: its messages follow it.
    pub(super) fn pass_on_waiting(&mut self, id: &Arc<str>, waiting: VecDeque<Input>) {
        for input in waiting {
            if let Input::Message { flow, message } = input {
                let peer = self.connections.peer_of(flow).cloned().unwrap_or_default();
                self.pass_on(id.clone(), flow, &peer, message);
            }
        }
    }

    pub(super) fn pass_back(&mut self, flow: FlowId, queued: Queued) {
        self.enter(Lane::Flow(flow), queued);
    }

    fn enter(&mut self, lane: Lane, queued: Queued) {
        match self.lanes.push(&lane, queued) {
            Ok(true) => self.drive(&lane),
            Ok(false) => {}
            Err(queued) => self.give_up(queued, 500),
        }
    }

    pub(super) fn answered(&mut self, lane: &Lane, outcome: Outcome) {
        match (outcome, lane) {
            (Outcome::Answered(Answer::Taken), _) => {
                self.lanes.pop(lane);
            }
            (Outcome::Answered(_), Lane::Flow(flow)) => {
                if let Some(Queued::Sent { peer, message }) = self.lanes.pop(lane) {
                    self.respond_here(&peer, *flow, *message);
                }
            }
            (Outcome::Answered(_), Lane::New(_)) => {
                if let Some(queued) = self.lanes.pop(lane) {
                    self.give_up(queued, 503);
                }
            }
            (Outcome::Answered(_), Lane::Call(_)) => return self.lanes.then(lane, look_again()),
            (Outcome::CaughtUp, _) => {
                if let Some(first) = self.lanes.first(lane) {
                    first.is_caught_up = true;
                }
            }
            (Outcome::Again, _) => {}
        }
        self.drive(lane);
    }

    /// Offers the first message of a lane to its node.
    fn drive(&mut self, lane: &Lane) {
        while let Some(first) = self.lanes.first(lane) {
            let (is_late, is_caught_up) = (first.since.elapsed() > PATIENCE, first.is_caught_up);
            match lane {
                Lane::Flow(flow) => {
                    let node = self.connections.elsewhere(*flow).and_then(|node| self.setup.records.node_of(node));
                    if let Some(node) = node {
                        return self.offer(lane, vec![node]);
                    }
                    let Some(Queued::Sent { peer, message }) = self.lanes.pop(lane) else { return };
                    self.respond_here(&peer, *flow, *message);
                }
                Lane::New(_) => return self.offer(lane, (self.setup.others)().into_iter().map(Arc::from).collect()),
                Lane::Call(id) => match self.place_of(id) {
                    Place::Here => {
                        let Some(Queued::Received { flow, message, .. }) = self.lanes.pop(lane) else { return };
                        self.input(id, Input::Message { flow, message });
                    }
                    Place::Nowhere if is_caught_up => {
                        let Some(Queued::Received { flow, peer, message }) = self.lanes.pop(lane) else { return };
                        match begins_call(&message) {
                            // The call has ended meanwhile, and its caller has had no answer.
                            true => self.received(flow, &peer, message),
                            false => self.answer_stray(flow, &peer, &message),
                        }
                    }
                    _ if is_late => {
                        let Some(queued) = self.lanes.pop(lane) else { return };
                        self.give_up(queued, 500);
                    }
                    Place::Nowhere => {
                        let records = self.setup.records.clone();
                        return self.lanes.then(lane, async move {
                            match records.store().catch_up().await {
                                Ok(()) => Outcome::CaughtUp,
                                // There is no quorum.
                                Err(_) => look_again().await,
                            }
                        });
                    }
                    Place::At(node) => return self.offer(lane, vec![node]),
                    Place::Unclear => return self.lanes.then(lane, look_again()),
                },
            }
        }
    }

    fn place_of(&mut self, id: &Arc<str>) -> Place {
        if self.calls.get(id).is_some() {
            return Place::Here;
        }
        let records = &self.setup.records;
        match records.owner_of(&key(id)) {
            None => Place::Nowhere,
            Some(owner) if owner == records.incarnation() => {
                let may_resume = self.may_act() && !self.switchover.is_moving(id);
                if may_resume && self.resume(id) { Place::Here } else { Place::Unclear }
            }
            Some(owner) => records.node_of(owner).map_or(Place::Unclear, Place::At),
        }
    }

    /// Offers the first message of a lane to these nodes, one after the other.
    fn offer(&mut self, lane: &Lane, nodes: Vec<Arc<str>>) {
        let Some(first) = self.lanes.first(lane) else { return };
        let bytes = match (&first.queued, lane) {
            (Queued::Sent { message, .. }, Lane::Flow(flow)) => {
                PeerMessage::Sent { flow: flow.0 }.with(&message.to_bytes())
            }
            (Queued::Received { flow, peer, message }, lane) => {
                let (flow, peer) = (flow.0, peer.to_string());
                let peer_message = match lane {
                    Lane::New(_) if message.method() == Some("INVITE") => PeerMessage::Begins { flow, peer },
                    Lane::Call(id) => PeerMessage::Received { call: Some(id.to_string()), flow, peer },
                    _ => PeerMessage::Received { call: None, flow, peer },
                };
                peer_message.with(&message.to_bytes())
            }
            // Only responses are passed back.
            (Queued::Sent { .. }, _) => return,
        };
        (self.setup.count)("relayed");
        let asking: Vec<_> = nodes.iter().map(|node| (self.setup.ask)(node, bytes.clone())).collect();
        self.lanes.then(lane, async move {
            for asking in asking {
                let answer = asking.await.ok().and_then(|answer| serde_json::from_slice(&answer).ok());
                if answer == Some(Answer::Taken) {
                    return Outcome::Answered(Answer::Taken);
                }
            }
            Outcome::Answered(Answer::NotMine)
        });
    }

    fn give_up(&mut self, queued: Queued, status: u16) {
        (self.setup.count)("not_relayed");
        if let Queued::Received { flow, peer, message } = queued {
            match message.method() {
                Some("CANCEL") => self.answer_stray(flow, &peer, &message),
                _ => self.refuse(flow, &peer, &message, status, (status == 500).then_some(RETRY_AFTER_S)),
            }
        }
    }
}

async fn look_again() -> Outcome {
    sleep(PAUSE).await;
    Outcome::Again
}
