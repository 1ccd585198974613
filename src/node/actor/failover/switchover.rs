//! Moves sessions to another node as planned. A session moves only when that node follows its phone, so the phone
//! system sets the pace, and no call is hidden.
//!
//! ```text
//! this node   serves ───────────────────────────▶ stops ─▶ offers a group ───────▶ relays what was queued
//! successor   starts a monitor, takes a snapshot           takes it with one entry ─▶ serves
//! ```
//!
//! | the phone | its session |
//! |---|---|
//! | is followed by the successor | moves |
//! | is not followed by this node either | moves, because it has nothing to lose |
//! | is refused there, as a second monitor or at a contact centre | gives up its monitor first, a few phones at a time |
//! | is still pending when the move has stalled | stays, unless this node stops |
//!
//! If a session moves before its phone is followed, its reported pause lasts until then.

use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join_all;
use futures_util::stream;
use lyncpin_core::session::input::FlowId;
use lyncpin_protocol::id::SessionId;
use serde::{Deserialize, Serialize};
use tokio::sync::mpsc;
use tokio::time::{Instant, sleep};
use tracing::{info, warn};

use super::following::{self, Answer, FollowRequest, Following, SessionPhone};
use super::handover;
use super::offers::{Offers, Paused};
use crate::actor::node::Node;
use crate::actor::node::call_service::Family;
use crate::actor::node::takeovers::Takeover;
use crate::actor::peer_request::{Offer, PeerReply};
use crate::actor::peers::remote_flow;
use crate::actor::{record, router};

/// A move has stalled if the successor has followed no further phone for this long.
pub(super) const STALLED_AFTER: Duration = Duration::from_secs(15);
/// Phones that the successor prepares at a time.
const PREPARING_MAX: usize = 64;
/// After this time, a phone no longer holds the next ones back. Some phone systems never answer for an unknown phone.
const OVERDUE_AFTER: Duration = Duration::from_secs(2);
/// The most phones in one request, including the overdue ones.
pub(super) const PHONES_PER_REQUEST_MAX: usize = 1_024;
/// Phones that are without a monitor at a time, if only one node can have it.
const UNMONITORED_MAX: usize = 16;
/// If the PBX refuses the successor this many working phones and grants none, its CTI account lacks the rights.
const REFUSED_MAX: usize = 16;
const POLL_INTERVAL: Duration = Duration::from_millis(20);
/// The pause after a request that has let no session move.
const RETRY_DELAY: Duration = Duration::from_millis(100);

/// The result for all sessions.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct HandedOver {
    pub moved: usize,
    pub stayed: usize,
    /// The longest time that a session was without service, or its phone without a monitor.
    pub pause_max: Duration,
}

impl HandedOver {
    /// Records the result in the history, if there were sessions.
    pub fn record(self, node: &Node, from: String, to: &str) {
        let Self { moved, stayed, pause_max: gap } = self;
        if moved + stayed > 0 {
            let at = node.clock.now();
            let to = to.to_owned();
            node.record_takeover(Takeover { at, is_planned: true, from: Some(from), to, moved, stayed, gap });
        }
    }
}

/// Moves every session of this node to another one while `is_wanted` returns true. Returns when each has moved
/// or must stay.
pub async fn hand_over(node: &Arc<Node>, successor: &str, is_wanted: impl Fn() -> bool) -> HandedOver {
    let mut switchover = Switchover::new(node, successor);
    switchover.move_when_followed(&is_wanted).await;
    switchover.finish().await
}

/// Moves every call of the trunk to another node. Calls need no monitor.
pub async fn hand_over_calls(node: &Arc<Node>, successor: &str) {
    let _only_one = node.routes.switchover.lock().await;
    let calls = BTreeSet::from_iter(node.call_routes.ids());
    Offers::new(node, successor, Family::Calls).give(stream::iter(calls), &|| true).await;
}

/// Why the remaining sessions cannot move without hiding calls.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Obstacle {
    #[error("it does not answer")]
    NoAnswer,
    #[error("it takes no users")]
    NoRoom,
    #[error("it cannot monitor their phones; check its CTI links")]
    Stalled,
    #[error("the phone system refuses its monitors; check the rights of its CTI account")]
    Refused,
}

/// One planned move of sessions, which may take several rounds.
pub struct Switchover {
    /// This node cannot keep any session, or take one back.
    pub is_stopping: bool,
    node: Arc<Node>,
    successor: String,
    offers: Arc<Offers>,
    started_at: Instant,
    /// The time of the last progress, from which [`STALLED_AFTER`] counts.
    progress_at: Instant,
    /// The smallest backlog of the successor's own phones since it has last followed one of this move.
    backlog_min: usize,
    /// Sessions that have moved, and whose phones the successor does not follow yet.
    unfollowed: Vec<Paused>,
    /// The successor has reported a phone of this move as followed.
    has_followed_any: bool,
    /// Sessions whose phones were refused after their move, too.
    refused_after_move: usize,
    obstacle: Option<Obstacle>,
}

/// The sessions of a round that have not been passed on. In order, so that the simulator can repeat a run.
struct Remaining {
    unrequested: BTreeSet<SessionId>,
    /// With the time of the first request.
    requested: BTreeMap<SessionId, Instant>,
}

impl Remaining {
    /// Fills the window, and returns the sessions of the next request.
    fn next_request(&mut self) -> Vec<SessionId> {
        let awaited = self.requested.values().filter(|requested_at| requested_at.elapsed() < OVERDUE_AFTER).count();
        let room = (PREPARING_MAX - awaited).min(PHONES_PER_REQUEST_MAX - self.requested.len());
        for _ in 0..room {
            let Some(session) = self.unrequested.pop_first() else { break };
            self.requested.insert(session, Instant::now());
        }
        self.requested.keys().cloned().collect()
    }

    /// Queues a session for its offer to the successor.
    async fn pass_on(&mut self, session: SessionId, ready: &mpsc::Sender<SessionId>) {
        self.remove(&session);
        // Err: never, the receiver lasts for the whole round.
        let _ = ready.send(session).await;
    }

    /// False: the session was passed on before.
    fn remove(&mut self, session: &SessionId) -> bool {
        self.requested.remove(session).is_some() || self.unrequested.remove(session)
    }

    fn count(&self) -> usize {
        self.requested.len() + self.unrequested.len()
    }
}

impl Switchover {
    pub fn new(node: &Arc<Node>, successor: &str) -> Self {
        Self {
            is_stopping: false,
            node: node.clone(),
            successor: successor.to_owned(),
            offers: Arc::new(Offers::new(node, successor, Family::Sessions)),
            started_at: Instant::now(),
            progress_at: Instant::now(),
            backlog_min: usize::MAX,
            unfollowed: Vec::new(),
            has_followed_any: false,
            refused_after_move: 0,
            obstacle: None,
        }
    }

    /// Why the last round has left sessions here without offering them.
    pub fn obstacle(&self) -> Option<Obstacle> {
        self.obstacle
    }

    /// One round over all sessions of this node, by the rules above.
    pub async fn move_when_followed(&mut self, is_wanted: &impl Fn() -> bool) {
        let node = self.node.clone();
        let offers = self.offers.clone();
        let _only_one = node.routes.switchover.lock().await;
        self.note_progress();
        let mut remaining =
            Remaining { unrequested: node.routes.ids().into_iter().collect(), requested: BTreeMap::new() };

        // Both run side by side, so the successor prepares the next phones while the ready sessions move.
        let (ready, mut to_offer) = mpsc::channel(PREPARING_MAX);
        let (chosen, _) = tokio::join!(
            self.choose(&mut remaining, ready, is_wanted),
            offers.give(stream::poll_fn(move |cx| to_offer.poll_recv(cx)), is_wanted)
        );

        self.obstacle = chosen.err();
        if let Some(reason) = self.obstacle {
            warn!(heir = self.successor, stayed = remaining.count(), %reason, "the other node is not ready for some sessions");
        }
    }

    /// Moves sessions that this node cannot serve any longer: those that `select` returns when an earlier switchover
    /// has ended. False: the successor has not accepted all of them.
    pub async fn move_at_once(
        &mut self,
        select: impl FnOnce() -> Vec<SessionId>,
        is_wanted: &impl Fn() -> bool,
    ) -> bool {
        let _only_one = self.node.routes.switchover.lock().await;
        let sessions = BTreeSet::from_iter(select());
        let moved = self.offers.give(stream::iter(sessions), is_wanted).await;
        self.unfollowed.extend(moved);
        !self.offers.has_kept_any()
    }

    /// Waits for the phones of the moved sessions while there is progress, and returns the result of all rounds.
    pub async fn finish(mut self) -> HandedOver {
        let mut unfollowed = std::mem::take(&mut self.unfollowed);
        self.await_phones(&mut unfollowed, Duration::MAX).await;
        for paused in &unfollowed {
            self.offers.note_pause(paused.since.elapsed());
        }

        let mut all = self.offers.result().await;
        if self.obstacle.is_some() {
            // The offers do not count the sessions that were never offered.
            all.stayed = all.stayed.max(self.node.routes.sessions_count());
        }
        if all != HandedOver::default() {
            info!(
                heir = self.successor,
                moved = all.moved,
                stayed = all.stayed,
                pause_max_ms = all.pause_max.as_millis(),
                took_ms = self.started_at.elapsed().as_millis(),
                "sessions handed over"
            );
        }
        all
    }

    /// Passes each session on to `ready` when it may move.
    async fn choose(
        &mut self,
        remaining: &mut Remaining,
        ready: mpsc::Sender<SessionId>,
        is_wanted: &impl Fn() -> bool,
    ) -> Result<(), Obstacle> {
        while remaining.count() > 0 && is_wanted() {
            let count_before = remaining.count();
            let request = FollowRequest::new(remaining.next_request(), false);
            let states = match following::send_request(&self.node, &self.successor, &request).await {
                // A fenced node may still answer, but its records are outdated.
                _ if !self.node.is_member(&self.successor) => return Err(Obstacle::NoAnswer),
                Ok(Answer { phones, unmonitored, .. }) => {
                    self.note_backlog(unmonitored);
                    phones.ok_or(Obstacle::NoRoom)?
                }
                Err(_) if self.is_stalled() => return Err(Obstacle::NoAnswer),
                // The request is repeated after a pause.
                Err(_) => Vec::new(),
            };

            let refused = self.pass_on_ready(request.follow, states, remaining, &ready).await;
            for group in refused.chunks(UNMONITORED_MAX) {
                self.break_before_make(group, remaining, is_wanted).await?;
            }

            if remaining.count() < count_before {
                self.note_progress();
            } else if self.is_stalled() || self.must_take_users_back().await {
                return Err(Obstacle::Stalled);
            } else {
                sleep(RETRY_DELAY).await;
            }
        }
        Ok(())
    }

    /// Passes on the sessions that can move without hiding a call. Returns those whose phones the PBX has refused to the
    /// successor. `states`: the successor's answer for each session.
    async fn pass_on_ready(
        &mut self,
        sessions: Vec<SessionId>,
        states: Vec<Following>,
        remaining: &mut Remaining,
        ready: &mpsc::Sender<SessionId>,
    ) -> Vec<SessionId> {
        let mut refused = Vec::new();
        for (session, at_successor) in sessions.into_iter().zip(states) {
            if at_successor == Following::Followed {
                self.has_followed_any = true;
                remaining.pass_on(session, ready).await;
            } else if !self.is_followed_here(&session).await {
                // Neither node follows the phone, so the session loses nothing by moving.
                remaining.pass_on(session, ready).await;
            } else if at_successor == Following::Refused {
                refused.push(session);
            }
        }
        refused
    }

    /// Moves these sessions with all others of their phones, which frees the monitors. Then waits for the new ones.
    async fn break_before_make(
        &mut self,
        sessions: &[SessionId],
        remaining: &mut Remaining,
        is_wanted: &impl Fn() -> bool,
    ) -> Result<(), Obstacle> {
        if self.refused_after_move >= REFUSED_MAX && !self.has_followed_any {
            return Err(Obstacle::Refused);
        }

        let mut group = Vec::new();
        for session in sessions {
            group.push(session.clone());
            if let Ok(phone) = SessionPhone::find(&self.node, session) {
                group.extend(phone.release().await);
            }
        }
        group.retain(|session| remaining.remove(session));

        let mut moved = self.offers.give(stream::iter(group), is_wanted).await;
        self.await_phones(&mut moved, OVERDUE_AFTER).await;
        if moved.len() >= UNMONITORED_MAX {
            // The PBX is slow or has no monitors left, so no further phone may give up its monitor yet.
            self.await_phones(&mut moved, Duration::MAX).await;
        }
        let is_stalled = moved.len() >= UNMONITORED_MAX;
        self.unfollowed.append(&mut moved);
        if is_stalled { Err(Obstacle::Stalled) } else { Ok(()) }
    }

    /// Removes each moved session when its phone is followed or refused, which ends its pause.
    async fn await_phones(&mut self, moved: &mut Vec<Paused>, time_max: Duration) {
        let started_at = Instant::now();
        while !moved.is_empty() && started_at.elapsed() < time_max && self.node.is_member(&self.successor) {
            let follow = moved.iter().take(PREPARING_MAX).map(|paused| paused.session.clone()).collect();
            let request = FollowRequest::new(follow, true);
            let states = match following::send_request(&self.node, &self.successor, &request).await {
                Ok(Answer { phones, unmonitored, .. }) => {
                    self.note_backlog(unmonitored);
                    phones.unwrap_or_default()
                }
                Err(_) => Vec::new(),
            };

            let count_before = moved.len();
            self.remove_decided(moved, states);
            if moved.len() < count_before {
                self.note_progress();
            } else if self.is_stalled() {
                return;
            } else {
                sleep(POLL_INTERVAL).await;
            }
        }
    }

    /// Applies the successor's `states` to the first sessions of `moved`. A pending session goes to the end of the
    /// list, so that the next request covers the others.
    fn remove_decided(&mut self, moved: &mut Vec<Paused>, states: Vec<Following>) {
        let answered_count = states.len().min(moved.len());
        let answered: Vec<Paused> = moved.drain(..answered_count).collect();
        for (paused, state) in answered.into_iter().zip(states) {
            match state {
                Following::Pending => moved.push(paused),
                Following::Refused => self.refused_after_move += 1,
                Following::Followed => {
                    self.has_followed_any = true;
                    self.offers.note_pause(paused.since.elapsed());
                }
            }
        }
    }

    /// If the successor has lost a phone system, the users that have moved need this node again.
    async fn must_take_users_back(&self) -> bool {
        if self.is_stopping || self.progress_at.elapsed() < OVERDUE_AFTER {
            return false;
        }
        handover::needed_for(&self.node).await.is_some()
    }

    async fn is_followed_here(&self, session: &SessionId) -> bool {
        let (state, _) = following::look_up(&self.node, session).await;
        state == Following::Followed
    }

    /// The successor serves its own users first, so a shrinking backlog there is progress, too.
    fn note_backlog(&mut self, backlog: usize) {
        if backlog > 0 && backlog < self.backlog_min {
            self.backlog_min = backlog;
            self.progress_at = Instant::now();
        }
    }

    fn note_progress(&mut self) {
        self.backlog_min = usize::MAX;
        self.progress_at = Instant::now();
    }

    fn is_stalled(&self) -> bool {
        self.progress_at.elapsed() >= STALLED_AFTER
    }
}

// A session that moves keeps its client's connection. The successor may be unable to open one to the front end.

/// A list of these follows `TakeAll`, in the place of a SIP message.
#[derive(Serialize, Deserialize)]
pub(in crate::actor) struct KeptFlow {
    pub session: SessionId,
    place: Place,
}

#[derive(Serialize, Deserialize)]
enum Place {
    Sender { flow: u64, peer: SocketAddr, secure: bool },
    Successor { flow: u64 },
}

impl KeptFlow {
    /// `None`: the flow has closed.
    pub(super) fn of(node: &Node, session: &SessionId, flow: FlowId, successor: &str) -> Option<Self> {
        let (peer, secure) = node.flows.peer_of(flow)?;
        let far = node.far_flows.lock().iter().find(|(_, handle)| handle.id == flow).map(|(far, _)| far.clone());
        let place = match far {
            Some((at, flow)) => (at == successor).then_some(Place::Successor { flow })?,
            None => {
                node.far_flows.relayed().insert(flow);
                Place::Sender { flow: flow.0, peer, secure }
            }
        };
        Some(Self { session: session.clone(), place })
    }

    /// At the successor, before the session starts. If it does not start, `Routes::forget_flow` must follow.
    pub fn adopt(&self, node: &Arc<Node>, sender: &str) {
        let handle = match self.place {
            Place::Sender { flow, peer, secure } => remote_flow(node, sender.to_owned(), flow, peer, secure),
            Place::Successor { flow } => node.flows.handle(FlowId(flow)),
        };
        if let Some(handle) = handle {
            node.routes.write().router.keep_flow(&self.session, handle.id);
        }
    }
}

pub(super) fn has_room(node: &Node) -> bool {
    !node.is_draining() && node.may_act() && !node.is_full()
}

/// Takes sessions or calls that have stopped at the other node, with one entry of the log, and starts them.
pub async fn take_as_successor(node: &Arc<Node>, offers: &[Offer]) -> PeerReply {
    let family = offers.first().map_or(Family::Sessions, |offer| Family::of(&offer.session));
    let has_room = match family {
        Family::Sessions => has_room(node),
        Family::Calls => !node.is_draining() && node.may_act(),
    };
    if !has_room {
        return PeerReply::NotNow;
    }
    let records = offers.iter().map(|offer| (record::key(&offer.session), offer.version));
    match node.records.take_all(records).await {
        Ok(_) => {
            node.counters.add(family.switchover_counters(), "taken", offers.len() as u64);
            for offer in offers {
                router::start(node, &offer.session);
            }
            PeerReply::Taken
        }
        // One record that has changed must not keep the others back.
        Err(refused) if refused.is_definite() && offers.len() > 1 => {
            let each = join_all(offers.chunks(1).map(|one| Box::pin(take_as_successor(node, one)))).await;
            each.into_iter().find(|taking| *taking != PeerReply::Taken).unwrap_or(PeerReply::Taken)
        }
        Err(refused) => {
            info!(sessions = offers.len(), reason = %refused, "sessions of a switchover were not accepted");
            // If the outcome is unknown, they may belong to this node nevertheless.
            super::takeover::take_over_soon(node);
            PeerReply::NotMine
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn phones_that_are_never_answered_hold_the_others_back_only_until_they_are_overdue() {
        let unrequested = (0..2 * PHONES_PER_REQUEST_MAX).map(|n| SessionId::new(format!("{n:05}"))).collect();
        let mut remaining = Remaining { unrequested, requested: BTreeMap::new() };
        let first = remaining.next_request();
        assert_eq!((first.len(), &remaining.next_request()), (PREPARING_MAX, &first));
        assert!(remaining.remove(&first[0]) && !remaining.remove(&first[0]));
        assert_eq!(remaining.next_request().len(), PREPARING_MAX);
        for round in 2..20 {
            tokio::time::advance(OVERDUE_AFTER).await;
            assert_eq!(remaining.next_request().len(), PHONES_PER_REQUEST_MAX.min(round * PREPARING_MAX));
        }
    }
}
