//! Calls that move to another node: planned, or because their node can do nothing with them.
//!
//! ```text
//! this node: the call stops between two messages ─▶ the other node takes the record and continues ─▶ messages follow
//! ```
//! The former node keeps its connections and passes on what arrives, so nothing of the call is lost.

use std::collections::{HashMap, HashSet};
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures_util::StreamExt;
use futures_util::future::LocalBoxFuture;
use futures_util::stream::FuturesUnordered;
use tokio::sync::oneshot;
use tokio::time::{Instant, sleep};
use tracing::info;

use super::Request;
use super::calls::{CallEntry, PREFIX, key};
use super::peer_message::{Answer, PeerMessage};
use super::serving_nodes;
use super::worker::Worker;
use crate::machine::input::FlowId;
use crate::machine::trunk::{Call, Input, begins_call, key_of};
use crate::sip::Message;

/// Calls that move at the same time.
const AT_ONCE: usize = 16;
/// After this time the other calls stay.
const PATIENCE: Duration = Duration::from_secs(20);
/// How often, and at what interval, the record of a refused call is looked for.
const LOOKS_MAX: usize = 120;
const LOOK: Duration = Duration::from_millis(500);

/// The result of a planned switchover.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Moved {
    pub moved: usize,
    pub stayed: usize,
    /// Keys of the records of calls that were not answered yet. Their answers may arrive at this node's connections.
    pub in_set_up: Vec<String>,
}

/// The result of offering or taking a call.
pub enum OfferOutcome {
    /// Offered to the node to which all calls go.
    Offered { id: Arc<str>, is_taken: bool },
    /// Taken from another node. `answer`: to the node that has offered it.
    Taken { id: Arc<str>, is_taken: bool, answer: Option<oneshot::Sender<Answer>> },
    /// Its record is removed, or has never appeared.
    Forgotten { id: Arc<str> },
}

#[derive(Default)]
pub struct Switchover {
    plan: Option<Plan>,
    /// Calls that were offered.
    giving: HashMap<Arc<str>, CallEntry>,
    /// Calls that are being taken from other nodes.
    taking: HashSet<Arc<str>>,
    asking: FuturesUnordered<LocalBoxFuture<'static, OfferOutcome>>,
}

struct Plan {
    successor: String,
    until: Instant,
    moved: Moved,
    done: oneshot::Sender<Moved>,
}

impl Switchover {
    pub fn is_asking(&self) -> bool {
        !self.asking.is_empty()
    }

    /// Whether the call is changing its node. Its messages wait until then.
    pub fn is_moving(&self, id: &str) -> bool {
        self.giving.contains_key(id) || self.taking.contains(id)
    }

    pub async fn next(&mut self) -> Option<OfferOutcome> {
        self.asking.next().await
    }
}

impl Worker<'_> {
    pub(super) fn requested(&mut self, request: Request) {
        match request {
            Request::HandOver { successor, done } => {
                let until = Instant::now() + PATIENCE;
                self.switchover.plan = Some(Plan { successor, until, moved: Moved::default(), done });
                self.offer_calls();
            }
            Request::PeerMessage { peer_message: PeerMessage::Take { call, version }, answer, .. } => {
                if !self.may_act() || (self.setup.is_leaving)() {
                    // Err: the other node does not wait any more.
                    let _ = answer.send(Answer::NotNow);
                    return;
                }
                self.take(call.into(), version, Some(answer));
            }
            Request::PeerMessage { peer_message, text, answer } => {
                let reply = self.on_relayed(peer_message, &text);
                // Err: the other node does not wait any more.
                let _ = answer.send(reply);
            }
        }
    }

    /// Another node passes a message on.
    fn on_relayed(&mut self, peer_message: PeerMessage, text: &Bytes) -> Answer {
        if let PeerMessage::Sent { flow } = peer_message {
            return match self.connections.send(FlowId(flow), text.clone()) {
                true => Answer::Taken,
                false => Answer::NotMine,
            };
        }
        let Ok(message) = Message::parse(text).map(Box::new) else { return Answer::NotMine };
        match peer_message {
            PeerMessage::Begins { flow, peer } if begins_call(&message) => {
                if !self.may_act() || (self.setup.is_leaving)() {
                    return Answer::NotNow;
                }
                self.begin(FlowId(flow), &peer.into(), message);
                Answer::Taken
            }
            PeerMessage::Received { call, flow, .. } => {
                let id = match call {
                    Some(call) => {
                        Some(Arc::<str>::from(call)).filter(|id| !self.switchover.is_moving(id) && self.resume(id))
                    }
                    None => key_of(&message).and_then(|key| self.calls.find(&key)),
                };
                let Some(id) = id.filter(|_| self.may_act()) else { return Answer::NotMine };
                self.input(&id, Input::Message { flow: FlowId(flow), message });
                Answer::Taken
            }
            _ => Answer::NotMine,
        }
    }

    /// Offers the next calls to the node to which all go. A call whose record is being written is offered later.
    pub(super) fn offer_calls(&mut self) {
        let Some(plan) = &self.switchover.plan else { return };
        let is_late = Instant::now() > plan.until;
        let successor = plan.successor.clone();
        for id in self.calls.ids() {
            if is_late || self.switchover.giving.len() >= AT_ONCE {
                break;
            }
            if !self.calls.get(&id).is_some_and(|entry| entry.is_idle() && entry.version > 0) {
                continue;
            }
            let Some(entry) = self.calls.remove(&id) else { continue };
            let peer_message = PeerMessage::Take { call: id.to_string(), version: entry.version };
            let (asking, records) = ((self.setup.ask)(&successor, peer_message.with(&[])), self.setup.records.clone());
            self.switchover.giving.insert(id.clone(), entry);
            self.switchover.asking.push(Box::pin(async move {
                let answer = asking.await;
                // The other node may have taken it although its answer was lost.
                let is_known = records.store().catch_up().await.is_ok();
                let is_own = records.owner_of(&key(&id)) == Some(records.incarnation());
                let is_accepted = answer.is_ok_and(|answer| {
                    serde_json::from_slice(&answer).is_ok_and(|output: Answer| output == Answer::Taken)
                });
                OfferOutcome::Offered { id, is_taken: if is_known { !is_own } else { is_accepted } }
            }));
        }
        if self.switchover.giving.is_empty()
            && (is_late || self.calls.is_empty())
            && let Some(Plan { successor, mut moved, done, .. }) = self.switchover.plan.take()
        {
            moved.stayed = self.calls.going_on();
            if moved.moved + moved.stayed > 0 {
                info!(heir = successor, moved = moved.moved, stayed = moved.stayed, "calls of the trunk handed over");
            }
            // Err: the switchover was given up.
            let _ = done.send(moved);
        }
    }

    pub(super) fn given(&mut self, given: OfferOutcome) {
        match given {
            OfferOutcome::Forgotten { id } => {
                self.switchover.taking.remove(&id);
            }
            OfferOutcome::Offered { id, is_taken } => {
                let Some(entry) = self.switchover.giving.remove(&id) else { return };
                if !is_taken {
                    // It is offered again with the next tick.
                    return self.calls.insert(id, entry);
                }
                if let Some(plan) = &mut self.switchover.plan {
                    plan.moved.moved += usize::from(!entry.call.has_ended());
                    if entry.call.is_in_set_up() {
                        plan.moved.in_set_up.push(key(&id));
                    }
                }
                self.offer_calls();
            }
            OfferOutcome::Taken { id, is_taken, answer } => {
                self.switchover.taking.remove(&id);
                let loaded = self.setup.records.load::<Call>(&key(&id)).ok().flatten().filter(|_| is_taken);
                let output = match loaded {
                    Some(loaded) => {
                        (self.setup.count)("taken_over");
                        self.calls.insert(id.clone(), CallEntry::new(Box::new(loaded.value), loaded.version));
                        Answer::Taken
                    }
                    None => Answer::NotMine,
                };
                match answer {
                    // Err: the other node does not wait any more. It sees the new owner in the records.
                    Some(answer) => drop(answer.send(output)),
                    // Its former node has not handled it.
                    None => self.input(&id, Input::Resume),
                }
            }
        }
    }

    fn take(&mut self, id: Arc<str>, version: u64, answer: Option<oneshot::Sender<Answer>>) {
        let taking = self.setup.records.take(&key(&id), version);
        self.switchover.taking.insert(id.clone());
        self.switchover
            .asking
            .push(Box::pin(async move { OfferOutcome::Taken { id, is_taken: taking.await.is_ok(), answer } }));
    }

    /// Removes the record of a refused call whenever it appears: the store has not answered in time. Otherwise a later
    /// takeover would continue the call.
    pub(super) fn forget(&mut self, id: &Arc<str>) {
        let (id, records) = (id.clone(), self.setup.records.clone());
        self.switchover.taking.insert(id.clone());
        self.switchover.asking.push(Box::pin(async move {
            for _ in 0..LOOKS_MAX {
                sleep(LOOK).await;
                if let Some(record) = records.store().read(&key(&id))
                    && records.remove(&key(&id), record.version).await.is_ok()
                {
                    break;
                }
            }
            OfferOutcome::Forgotten { id }
        }));
    }

    /// A node has ended. Phones may ring for calls that have moved here from it, and would answer over its connections.
    /// A repeated INVITE shows them another one.
    pub(super) fn repeat_invites(&mut self) {
        for id in self.calls.ids() {
            if self.calls.get(&id).is_some_and(|entry| entry.call.is_in_set_up()) {
                self.input(&id, Input::Resume);
            }
        }
    }

    /// Takes the calls of nodes that handle none.
    pub(super) fn take_over_orphans(&mut self) {
        let nodes = serving_nodes::all(&self.setup.records);
        let records = self.setup.records.store().scan(PREFIX);
        for record in records.into_iter().filter(|record| !nodes.contains(&record.owner)) {
            let id = record.key.strip_prefix(PREFIX).unwrap_or(&record.key).into();
            self.take(id, record.version, None);
        }
    }
}
