//! Moves sessions, or the calls of the trunk, to another node in groups, as planned.
//!
//! ```text
//! this node   serves ─────────────────────▶ stops ─▶ offers a group ─────────────▶ relays what was queued
//! successor   starts the monitors (Prepare)          takes it with one entry ─▶ serves
//! ```
//!
//! Each session stops between two of its inputs. Its messages are queued until the [`successor`](super::successor) has
//! taken it, so clients and PBX notice only a pause.

use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join_all;
use futures_util::{StreamExt, stream};
use lyncpin_proto::id::SessionId;
use lyncpin_proto::machine::input::FlowId;
use tokio::sync::{mpsc, oneshot};
use tokio::time::Instant;
use tracing::{info, warn};

use crate::actor::failover::kept_flows::KeptFlow;
use crate::actor::failover::takeover;
use crate::actor::messages::StopOutcome;
use crate::actor::node::Node;
use crate::actor::node::call_service::Family;
use crate::actor::node::last_takeover::Takeover;
use crate::actor::router::relay::{self, Offer, PeerMessage, RelayError, Taking, send_to_successor};
use crate::actor::{record, router};

/// Sessions that move at the same time. With more, each waits longer for the others to start; with fewer, the switchover
/// takes longer.
const IN_FLIGHT_MAX: usize = 32;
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

/// The result for all sessions.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct HandedOver {
    pub moved: usize,
    pub stayed: usize,
    /// The longest time that a session was without service.
    pub pause_max: Duration,
}

impl HandedOver {
    /// Records the result in the history, if there were sessions.
    #[doc(hidden)]
    pub fn record(self, node: &Node, from: String, to: &str) {
        let Self { moved, stayed, pause_max: gap } = self;
        if moved + stayed > 0 {
            let (at, from, to) = (node.clock.now(), Some(from), to.to_owned());
            node.record_takeover(Takeover { at, is_planned: true, from, to, moved, stayed, gap });
        }
    }
}

/// Moves every session of this node to another one while `is_wanted` returns true. Returns when each has moved
/// or was refused.
pub async fn hand_over(node: &Arc<Node>, successor: &str, is_wanted: impl Fn() -> bool) -> HandedOver {
    hand_over_some(node, successor, || node.routes.ids(), is_wanted).await
}

/// Moves some sessions or calls like [`hand_over`]: those that `select` returns when an earlier switchover has ended.
pub async fn hand_over_some(
    node: &Arc<Node>,
    successor: &str,
    select: impl FnOnce() -> Vec<SessionId>,
    is_wanted: impl Fn() -> bool,
) -> HandedOver {
    let _only_one = node.routes.switchover.lock().await;
    let (started_at, mut sessions) = (Instant::now(), select());
    // So that the simulator can repeat a run.
    sessions.sort_unstable();
    let family = sessions.first().map_or(Family::Sessions, Family::of);
    let (offers, offered) = mpsc::channel(IN_FLIGHT_MAX);
    let (all, ()) = tokio::join!(
        switch_over_all(node, successor, family, sessions, offers, &is_wanted),
        offer_in_groups(node, successor, family, offered)
    );
    if all != HandedOver::default() && family == Family::Sessions {
        let (moved, stayed, ms) = (all.moved, all.stayed, all.pause_max.as_millis());
        info!(
            heir = successor,
            moved,
            stayed,
            pause_max_ms = ms,
            took_ms = started_at.elapsed().as_millis(),
            "sessions handed over"
        );
    }
    all
}

/// A session that has stopped, its client's flow, and the receiver of the successor's answer.
type Offered = (Offer, FlowId, oneshot::Sender<Result<Taking, OfferError>>);

/// Why the successor has not confirmed an offer. The session's record shows which node owns it.
#[derive(Debug, thiserror::Error)]
enum OfferError {
    #[error("it answered {0:?}")]
    NotTaken(Taking),
    #[error(transparent)]
    Relay(#[from] RelayError),
    /// The switchover was dropped.
    #[error(transparent)]
    Cancelled(#[from] oneshot::error::RecvError),
}

/// Offers the sessions that have stopped. Those that stop meanwhile form the next group.
async fn offer_in_groups(node: &Arc<Node>, successor: &str, family: Family, mut offered: mpsc::Receiver<Offered>) {
    // Calls are offered singly, as every version with a trunk expects them.
    let (mut group, mut has_groups) = (Vec::new(), family == Family::Sessions);
    while offered.recv_many(&mut group, IN_FLIGHT_MAX).await > 0 {
        let (offers, flows, callers): (Vec<Offer>, Vec<FlowId>, Vec<_>) = group.drain(..).collect();
        let mut answers = Vec::new();
        if has_groups {
            match offer_all(node, successor, &offers, flows).await {
                Ok(taking) => answers = offers.iter().map(|_| Ok(taking)).collect(),
                // An older version. If the group was taken nevertheless, the offers below are refused.
                Err(_) => has_groups = false,
            }
        }
        if !has_groups {
            let one =
                |Offer { session, version }| send_to_successor(node, successor, PeerMessage::Take { session, version });
            answers = join_all(offers.into_iter().map(one)).await;
        }
        for (caller, answer) in callers.into_iter().zip(answers) {
            // Err: the switchover was dropped.
            let _ = caller.send(answer.map_err(OfferError::Relay));
        }
    }
}

async fn offer_all(
    node: &Arc<Node>,
    successor: &str,
    offers: &[Offer],
    flows: Vec<FlowId>,
) -> Result<Taking, RelayError> {
    let kept = offers.iter().zip(flows).filter_map(|(offer, flow)| KeptFlow::of(node, &offer.session, flow, successor));
    let kept = serde_json::to_vec(&Vec::from_iter(kept)).map_err(|_| RelayError::Encode)?;
    let message = PeerMessage::TakeAll { offers: offers.to_vec() }.with(&kept);
    relay::send(node, successor, message.ok_or(RelayError::Encode)?).await
}

async fn switch_over_all(
    node: &Arc<Node>,
    successor: &str,
    family: Family,
    sessions: Vec<SessionId>,
    offers: mpsc::Sender<Offered>,
    is_wanted: &impl Fn() -> bool,
) -> HandedOver {
    let prepare = |sessions: Vec<SessionId>| async move {
        if family == Family::Sessions && is_wanted() {
            // Err: an older version, whose sessions start their own monitors.
            let _ = send_to_successor(node, successor, PeerMessage::Prepare { sessions: sessions.clone() }).await;
        }
        stream::iter(sessions)
    };
    let prepared = stream::iter(sessions).chunks(IN_FLIGHT_MAX).map(prepare).buffered(2).flatten();
    let offers = &offers;
    let giving =
        |id| async move { if is_wanted() { switch_over_one(node, &id, offers, is_wanted).await } else { None } };
    let mut giving = pin!(prepared.map(giving).buffer_unordered(IN_FLIGHT_MAX));
    let mut all = HandedOver::default();
    while let Some(given) = giving.next().await {
        match given {
            Some(Ok(delay)) => {
                all.moved += 1;
                all.pause_max = all.pause_max.max(delay);
            }
            Some(Err(error)) => {
                all.stayed += 1;
                warn!(reason = %error, "the other node did not accept a session or call; it stays here");
            }
            // It has ended meanwhile, or the switchover was cancelled.
            None => {}
        }
    }
    all
}

/// Returns how long the session was without service. `None`: it has ended, or it stays because the switchover
/// was cancelled.
async fn switch_over_one(
    node: &Arc<Node>,
    id: &SessionId,
    offers: &mpsc::Sender<Offered>,
    is_wanted: impl Fn() -> bool,
) -> Option<Result<Duration, OfferError>> {
    let mut asks = 0;
    let (switching_over, version, flow, stopped) = loop {
        let entry = node.routes_of(id).session(id)?;
        asks += 1;
        // Begins before the session stops: messages that arrive from then on must be queued.
        let switching_over = SwitchingOver::begin(node, id);
        match entry.stop_for_switchover(asks > STOP_ATTEMPTS).await {
            StopOutcome::At { version } => {
                break (switching_over, version, entry.last_flows.received(), Instant::now());
            }
            StopOutcome::Busy => {
                switching_over.ends();
                if !is_wanted() {
                    return None;
                }
                tokio::time::sleep(RETRY_DELAY).await;
            }
            StopOutcome::Gone => {
                switching_over.ends();
                return None;
            }
        }
    };
    let (caller, answer) = oneshot::channel();
    // Err: the switchover was dropped, and `answer` reports that.
    let _ = offers.send((Offer { session: id.clone(), version }, flow, caller)).await;
    let taken = answer.await.unwrap_or_else(|error| Err(error.into()));
    let delay = stopped.elapsed();
    let is_gone = matches!(taken, Ok(Taking::Taken)) && is_owned_elsewhere(node, id).await;
    if !is_gone {
        // The other node may have taken the session although its answer was lost.
        let _ = node.records.store().catch_up().await;
    }
    switching_over.ends();
    let counters = Family::of(id).switchover_counters();
    if is_gone || node.records.owner_of(&record::key(id)) != Some(node.records.incarnation()) {
        node.counters.count(counters, "given");
        return Some(Ok(delay));
    }
    node.counters.count(counters, "kept");
    if Family::of(id) == Family::Sessions {
        node.routes.write().router.keep_flow(id, flow);
    }
    router::start(node, id);
    Some(Err(match taken {
        Ok(taking) => OfferError::NotTaken(taking),
        Err(error) => error,
    }))
}

async fn is_owned_elsewhere(node: &Node, id: &SessionId) -> bool {
    let (key, this_node) = (record::key(id), node.records.incarnation());
    node.routes.until(NEW_OWNER_TIMEOUT, || node.records.owner_of(&key) != Some(this_node)).await
}
