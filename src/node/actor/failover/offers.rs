//! Stops sessions, or the calls of the trunk, and offers their records to another node in groups.
//!
//! Each session stops between two of its inputs. Its messages are queued until the [`successor`](super::switchover) has
//! taken it, so clients and PBX notice only a pause.

use std::collections::BTreeMap;
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join_all;
use futures_util::{Stream, StreamExt};
use lyncpin_core::session::input::FlowId;
use lyncpin_protocol::id::SessionId;
use parking_lot::Mutex;
use tokio::sync::{mpsc, oneshot};
use tokio::time::Instant;
use tracing::warn;

use super::switchover::KeptFlow;
use crate::actor::failover::switchover::HandedOver;
use crate::actor::failover::takeover;
use crate::actor::messages::StopOutcome;
use crate::actor::node::Node;
use crate::actor::node::call_service::Family;
use crate::actor::peer_request::{Offer, PeerReply, PeerRequest, RequestError, TrunkRequest};
use crate::actor::{record, router};

/// Sessions that move at the same time. With more, each waits longer for the others to start; with fewer, the switchover
/// takes longer.
pub(super) const IN_FLIGHT_MAX: usize = 32;
/// Attempts to stop a session that waits for its PBX. After that it moves anyway: its record contains the
/// pending services.
const STOP_ATTEMPTS: u32 = 100;
const RETRY_DELAY: Duration = Duration::from_millis(20);
/// Time-out until this node's own copy of the records shows the new owner.
const NEW_OWNER_TIMEOUT: Duration = Duration::from_secs(2);

/// Marks a session as switching over until this is dropped.
struct SwitchingOver<'a> {
    node: &'a Arc<Node>,
    id: &'a SessionId,
    /// Set when the caller handles the result. If it is not set, for example after a panic, the session starts
    /// here again if this node still owns it.
    is_handled: bool,
}

impl<'a> SwitchingOver<'a> {
    fn begin(node: &'a Arc<Node>, id: &'a SessionId) -> Self {
        node.routes_of(id).switches_over(id, true);
        Self { node, id, is_handled: false }
    }

    fn ends(mut self) {
        self.is_handled = true;
    }
}

impl Drop for SwitchingOver<'_> {
    fn drop(&mut self) {
        self.node.routes_of(self.id).switches_over(self.id, false);
        router::moved(self.node, self.id);
        if !self.is_handled {
            takeover::take_over_soon(self.node);
        }
    }
}

/// A session that has moved, and when it stopped here.
pub(super) struct Paused {
    pub session: SessionId,
    pub since: Instant,
}

/// The offers of one switchover.
pub(super) struct Offers {
    node: Arc<Node>,
    successor: String,
    family: Family,
    tally: Mutex<Tally>,
}

/// The results so far.
#[derive(Default)]
struct Tally {
    moved: usize,
    pause_max: Duration,
    /// Sessions that have started here again, and when they had stopped. A late commit may still move them.
    kept: BTreeMap<SessionId, Instant>,
}

impl Offers {
    pub fn new(node: &Arc<Node>, successor: &str, family: Family) -> Self {
        Self { node: node.clone(), successor: successor.to_owned(), family, tally: Mutex::default() }
    }

    /// Offers each of these sessions while `is_wanted` returns true. Returns those that have moved.
    pub async fn give(&self, sessions: impl Stream<Item = SessionId>, is_wanted: &impl Fn() -> bool) -> Vec<Paused> {
        let (offers, offered) = mpsc::channel(IN_FLIGHT_MAX);
        let (moved, ()) = tokio::join!(
            self.give_all(sessions, offers, is_wanted),
            offer_in_groups(&self.node, &self.successor, self.family, offered)
        );
        moved
    }

    pub fn note_pause(&self, pause: Duration) {
        let mut tally = self.tally.lock();
        tally.pause_max = tally.pause_max.max(pause);
    }

    pub fn has_kept_any(&self) -> bool {
        !self.tally.lock().kept.is_empty()
    }

    /// The records decide which sessions have stayed, because an offer may have been taken without a confirmation.
    pub async fn result(&self) -> HandedOver {
        let records = &self.node.records;
        if self.has_kept_any() {
            // Err: there is no quorum, so this node's copy is all that is known.
            let _ = records.store().catch_up().await;
        }

        let tally = self.tally.lock();
        let mut all = HandedOver { moved: tally.moved, stayed: 0, pause_max: tally.pause_max };
        for (session, stopped_at) in &tally.kept {
            match records.owner_of(&record::key(session)) {
                Some(owner) if owner == records.incarnation() => all.stayed += 1,
                Some(_) => {
                    all.moved += 1;
                    all.pause_max = all.pause_max.max(stopped_at.elapsed());
                }
                None => {}
            }
        }
        all
    }

    async fn give_all(
        &self,
        sessions: impl Stream<Item = SessionId>,
        offers: mpsc::Sender<Offered>,
        is_wanted: &impl Fn() -> bool,
    ) -> Vec<Paused> {
        let giving = sessions.map(|session| self.give_one(session, &offers, is_wanted));
        let mut giving = pin!(giving.buffer_unordered(IN_FLIGHT_MAX));
        let mut moved = Vec::new();
        while let Some(given) = giving.next().await {
            moved.extend(given);
        }
        moved
    }

    /// `None`: the session has ended, or it stays.
    async fn give_one(
        &self,
        id: SessionId,
        offers: &mpsc::Sender<Offered>,
        is_wanted: &impl Fn() -> bool,
    ) -> Option<Paused> {
        let node = &self.node;
        let (switching_over, version, flow) = stop(node, &id, is_wanted).await?;
        let since = Instant::now();

        let (caller, answer) = oneshot::channel();
        // Err: the switchover was dropped, and `answer` reports that.
        let _ = offers.send((Offer { session: id.clone(), version }, flow, caller)).await;
        let taken = answer.await.unwrap_or_else(|error| Err(error.into()));
        let has_moved = self.has_moved(&id, &taken).await;
        switching_over.ends();

        let kept_since = self.tally.lock().kept.remove(&id);
        if has_moved {
            // If this offer has failed, an earlier one was taken late.
            let since = if matches!(taken, Ok(PeerReply::Taken)) { since } else { kept_since.unwrap_or(since) };
            self.note_pause(since.elapsed());
            self.tally.lock().moved += 1;
            node.counters.count(self.family.switchover_counters(), "given");
            return Some(Paused { session: id, since });
        }

        // This node still owns the record, so the session starts here again.
        node.counters.count(self.family.switchover_counters(), "kept");
        if self.family == Family::Sessions {
            node.routes.write().router.keep_flow(&id, flow);
        }
        router::start(node, &id);
        let reason = match taken {
            Ok(answer) => OfferError::NotTaken(answer),
            Err(error) => error,
        };
        warn!(%reason, "the other node did not accept a session or call; it stays here");
        self.note_pause(since.elapsed());
        self.tally.lock().kept.insert(id, since);
        None
    }

    async fn has_moved(&self, id: &SessionId, taken: &Result<PeerReply, OfferError>) -> bool {
        let key = record::key(id);
        let records = &self.node.records;
        let is_gone = || records.owner_of(&key) != Some(records.incarnation());
        // If the successor is fenced after its answer, the record returns to this node.
        let is_decided = || is_gone() || !self.node.is_member(&self.successor);
        if matches!(taken, Ok(PeerReply::Taken))
            && self.node.routes.until(NEW_OWNER_TIMEOUT, is_decided).await
            && is_gone()
        {
            return true;
        }
        // The other node may have taken the session although its answer was lost.
        let _ = records.store().catch_up().await;
        is_gone()
    }
}

/// A session that has stopped, its client's flow, and the receiver of the successor's answer.
type Offered = (Offer, FlowId, oneshot::Sender<Result<PeerReply, OfferError>>);

/// Why the successor has not confirmed an offer. The session's record shows which node owns it.
#[derive(Debug, thiserror::Error)]
enum OfferError {
    #[error("it answered {0:?}")]
    NotTaken(PeerReply),
    #[error(transparent)]
    Request(#[from] RequestError),
    /// The switchover was dropped.
    #[error(transparent)]
    Cancelled(#[from] oneshot::error::RecvError),
}

/// Offers the sessions that have stopped. Those that stop meanwhile form the next group.
async fn offer_in_groups(node: &Arc<Node>, successor: &str, family: Family, mut offered: mpsc::Receiver<Offered>) {
    let mut group = Vec::new();
    while offered.recv_many(&mut group, IN_FLIGHT_MAX).await > 0 {
        let (offers, flows, callers): (Vec<Offer>, Vec<FlowId>, Vec<_>) = group.drain(..).collect();
        // 0.9.0 accepts calls only singly.
        let taking =
            if family == Family::Sessions { offer_all(node, successor, &offers, flows).await.ok() } else { None };
        let answers = match taking {
            Some(taking) => offers.iter().map(|_| Ok(taking)).collect(),
            // If a group has failed and was taken nevertheless, its single offers are refused.
            None => offer_singly(node, successor, offers).await,
        };

        for (caller, answer) in callers.into_iter().zip(answers) {
            // Err: the switchover was dropped.
            let _ = caller.send(answer.map_err(OfferError::Request));
        }
    }
}

/// Sends one message for each offer, all at once. Returns the answers in the order of the offers.
async fn offer_singly(node: &Arc<Node>, successor: &str, offers: Vec<Offer>) -> Vec<Result<PeerReply, RequestError>> {
    let mut sending = Vec::new();
    for Offer { session, version } in offers {
        let request = match session.call() {
            Some(call) => PeerRequest::Trunk(TrunkRequest::Take { call: call.to_owned(), version }),
            None => PeerRequest::Take { session, version },
        };
        sending.push(async move { node.call_with_lease(successor, &request, &[]).await });
    }
    join_all(sending).await
}

async fn offer_all(
    node: &Arc<Node>,
    successor: &str,
    offers: &[Offer],
    flows: Vec<FlowId>,
) -> Result<PeerReply, RequestError> {
    let mut kept: Vec<KeptFlow> = Vec::new();
    for (offer, flow) in offers.iter().zip(flows) {
        kept.extend(KeptFlow::of(node, &offer.session, flow, successor));
    }
    let kept = serde_json::to_vec(&kept)?;
    node.call_with_lease(successor, &PeerRequest::TakeAll { offers: offers.to_vec() }, &kept).await
}

/// Returns the version of the session's record and its client's flow. `None`: it has ended, or the switchover was
/// cancelled.
async fn stop<'a>(
    node: &'a Arc<Node>,
    id: &'a SessionId,
    is_wanted: &impl Fn() -> bool,
) -> Option<(SwitchingOver<'a>, u64, FlowId)> {
    let mut attempts = 0;
    while is_wanted() {
        let entry = node.routes_of(id).session(id)?;
        attempts += 1;
        // Begins before the session stops: messages that arrive from then on must be queued.
        let switching_over = SwitchingOver::begin(node, id);
        match entry.stop_for_switchover(attempts > STOP_ATTEMPTS).await {
            StopOutcome::At { version } => return Some((switching_over, version, entry.last_flows.received())),
            StopOutcome::Busy => switching_over.ends(),
            StopOutcome::Gone => {
                switching_over.ends();
                return None;
            }
        }
        tokio::time::sleep(RETRY_DELAY).await;
    }
    None
}
