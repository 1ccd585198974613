//! Detects failed nodes, and fences them.
//!
//! A node has failed when it has sent its stop notice or its lease has expired. Lost or refused connections prove
//! nothing: firewalls cause them, too.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use openraft::async_runtime::WatchReceiver;
use openraft::raft::TransferLeaderRequest;
use openraft::{Instant as _, ServerState};
use tokio::sync::mpsc;
use tokio::time::{Instant, sleep, sleep_until, timeout};

use super::LocalNode;
use crate::machine::{Command, Reply};
use crate::mutant::{Mutant, mutant};
use crate::raft::Role;
use crate::record::Incarnation;
use crate::replica::{PROPOSAL_MS, Proposed};
use crate::runtime::polls;
use crate::store::{FencedStore, Member};
use crate::wire::StopNotice;

/// The drill of `lyncpin up` times a takeover by this line.
pub const FENCED_LOG_LINE: &str = "a node was fenced: its sessions were taken over";

/// The pause between two looks, when a lease is about to expire. Otherwise it is up to a third of the lease.
const TICK: Duration = Duration::from_millis(10);
/// A sixth of the lease is added before fencing: clocks drift, and a last effect may still be on its way.
const FENCE_MARGIN: u32 = 6;
/// An incarnation without records may still be starting: it is fenced only after this time.
const LOADING_MS: u64 = 10_000;
/// Pause between two pre-votes. The others' leases expire a heartbeat later than this node's.
const CAMPAIGN_INTERVAL_MS: u64 = 25;
/// Delay per data node before it, so that two do not campaign at the same moment.
const CAMPAIGN_TURN_MS: u64 = 20;

struct FailureDetector {
    local: Arc<LocalNode>,
    /// Incarnations that have sent their stop notice. A restarted node has another one.
    ended: BTreeSet<Incarnation>,
    /// When each incarnation last answered, or was first seen. Counted while this node leads.
    seen: BTreeMap<Incarnation, Instant>,
    /// Incarnations that could not be fenced at once. Logged once each.
    unfenced: BTreeSet<Incarnation>,
    /// When a silent incarnation was last found to own no record.
    loading: BTreeMap<Incarnation, Instant>,
    leads_since: Option<Instant>,
    grace: Grace,
    /// When each former leader last answered, since this node led.
    led: BTreeMap<u64, Instant>,
    /// The last leader that this node has followed.
    followed: Option<u64>,
    campaigned: Option<Instant>,
}

/// Runs on data nodes, and with fewer duties on a witness, until it is dropped. `stop_notices`: each with the id of
/// the voter that sent it.
pub async fn watch(local: Arc<LocalNode>, mut stop_notices: mpsc::Receiver<(u64, StopNotice)>) {
    let mut detector = FailureDetector {
        local,
        ended: BTreeSet::new(),
        seen: BTreeMap::new(),
        unfenced: BTreeSet::new(),
        loading: BTreeMap::new(),
        leads_since: None,
        grace: Grace::default(),
        led: BTreeMap::new(),
        followed: None,
        campaigned: None,
    };
    let mut states = detector.local.replica().raft().server_metrics();
    // A new leader may fence after this time. A takeover waits for no tick at its start or at its end.
    let lease = detector.local.replica().timers().lease();
    let wait = lease / FENCE_MARGIN + Duration::from_millis(1);
    let mut pause = Duration::ZERO;
    loop {
        let may_fence_at = detector.leads_since.map(|since| since + wait).filter(|at| *at > Instant::now());
        let has_news = tokio::select! {
            biased;
            Some((id, stop_notice)) = stop_notices.recv() => {
                detector.left(id, stop_notice).await;
                true
            }
            () = if pause < lease / 3 { sleep(pause) } else { polls::pause(pause) } => false,
            Ok(()) = states.changed() => true,
            () = sleep_until(may_fence_at.unwrap_or_else(Instant::now)), if may_fence_at.is_some() => false,
        };
        // The other metrics may follow the server's a moment later.
        let silence = detector.look().await.filter(|_| !has_news).unwrap_or(lease);
        pause = (lease.saturating_sub(silence) / 2).min(lease / 3).max(TICK);
    }
}

impl FailureDetector {
    /// A node has sent its stop notice. If it led, an election starts at once, although its lease is still valid: the
    /// lease protects against a leader that may still act, and this one does not.
    async fn left(&mut self, id: u64, stop_notice: StopNotice) {
        let name = self.local.voters().get(&id).map(|voter| voter.name.clone());
        let members = self.local.replica().members();
        // A stop notice counts only for the sender's own incarnation. A restarted node has a new one.
        match members.iter().find(|member| Some(&*member.node) == name.as_deref()) {
            Some(member) if Some(member.incarnation) == stop_notice.incarnation => {
                _ = self.ended.insert(member.incarnation)
            }
            Some(_) => return,
            None => {}
        }
        let raft = self.local.replica().raft();
        let (leader, vote) = {
            let metrics = raft.metrics();
            let metrics = metrics.borrow_watched();
            (metrics.current_leader, metrics.vote)
        };
        if leader != Some(id) {
            return;
        }
        let voters = self.local.voters();
        let successor = match self.local.replica().role() {
            Role::Data => Some(self.local.replica().id()),
            // A witness ignores the rest of the leader's lease and leaves the election to the data node.
            Role::Witness => {
                voters.iter().find(|(other, voter)| **other != id && voter.role == Role::Data).map(|(other, _)| *other)
            }
        };
        if let Some(successor) = successor {
            tracing::info!(node = id, heir = successor, "the leader has exited: election at once");
            // Err: the vote has changed meanwhile, or the voter has stopped.
            let _ = raft.handle_transfer_leader(TransferLeaderRequest::new(vote, successor, None)).await;
        }
    }

    /// Records the leader's last contact, and campaigns when its lease has expired. openraft alone waits for another
    /// election time-out, which is meant for clusters in which many voters would campaign at once.
    async fn follow(&mut self) -> Option<Duration> {
        let replica = self.local.replica().clone();
        let silence = replica.lease().silence()?;
        let (leader, is_follower) = {
            let metrics = replica.raft().metrics();
            let metrics = metrics.borrow_watched();
            (metrics.current_leader, metrics.state == ServerState::Follower)
        };
        let now = Instant::now();
        self.followed = leader.or(self.followed);
        self.record_contact(self.followed);
        if self.local.replica().role() == Role::Witness || !is_follower {
            return Some(silence);
        }
        let voters = self.local.voters();
        let others = voters.iter().filter(|(id, voter)| Some(**id) != leader && voter.role == Role::Data);
        let before_us = others.take_while(|(id, _)| **id != self.local.replica().id()).count();
        let turn = Duration::from_millis(CAMPAIGN_TURN_MS) * u32::try_from(before_us).unwrap_or(u32::MAX);
        let delay = Duration::from_millis(CAMPAIGN_INTERVAL_MS);
        if silence > self.local.replica().timers().lease() + turn
            && self.campaigned.is_none_or(|last| now.duration_since(last) >= delay)
        {
            self.campaigned = Some(now);
            // Err: the voter has stopped.
            let _ = replica.raft().trigger().elect(true).await;
        }
        Some(silence)
    }

    fn record_contact(&mut self, leader: Option<u64>) {
        let received = self.local.replica().lease().silence().and_then(|silence| Instant::now().checked_sub(silence));
        self.led.extend(leader.zip(received));
    }

    /// Whether a silent incarnation may still be starting. The check visits all records, so it holds for one lease.
    fn is_loading(&mut self, incarnation: Incarnation, silence: Duration) -> bool {
        if !self.loading.contains_key(&incarnation) && !self.local.replica().records().machine().owns(incarnation) {
            self.loading.insert(incarnation, Instant::now());
        }
        silence < Duration::from_millis(LOADING_MS) && self.loading.contains_key(&incarnation)
    }

    /// Returns for how long the leader, or the most silent other node, has not answered. `None`: that is not known.
    async fn look(&mut self) -> Option<Duration> {
        let replica = self.local.replica().clone();
        if !replica.is_leader() || self.local.replica().role() == Role::Witness {
            if self.leads_since.take().is_some() {
                replica.lease().end_leadership();
                // A restarted voter's ceiling has deposed this leader. It is elected again before its lease expires.
                if replica.has_no_candidate().await {
                    // Err: the voter has stopped.
                    let _ = replica.raft().trigger().elect(true).await;
                }
            }
            self.seen.clear();
            self.grace = Grace::default();
            return self.follow().await;
        }
        let followed = self.followed.take();
        self.record_contact(followed);
        let members = replica.members();
        let local = self.local.clone();
        let id_of = |name: &str| local.named(name);
        let leads_since = *self.leads_since.get_or_insert_with(|| {
            // The former leader has been silent for as long as the election took, unless it handed
            // over and still answers.
            let led = std::mem::take(&mut self.led);
            let received = |member: &Member| Some((member.incarnation, *led.get(&id_of(&member.node)?)?));
            self.seen.extend(members.iter().filter_map(received));
            Instant::now()
        });
        let successor = self.local.incarnation()?;
        if !members.iter().any(|member| member.incarnation == successor) {
            return None;
        }
        self.seen.retain(|incarnation, _| members.iter().any(|member| member.incarnation == *incarnation));
        self.loading.retain(|_, checked_at| checked_at.elapsed() < replica.timers().lease());
        self.unfenced.retain(|incarnation| members.iter().any(|member| member.incarnation == *incarnation));
        self.ended.retain(|incarnation| members.iter().any(|member| member.incarnation == *incarnation));
        let acks = {
            let metrics = replica.raft().metrics();
            let metrics = metrics.borrow_watched();
            let acks = metrics.heartbeat.clone().unwrap_or_default();
            acks.into_iter()
                .map(|(id, at)| (id, at.map(|at| at.elapsed())))
                .collect::<BTreeMap<u64, Option<Duration>>>()
        };
        let is_sparing = self.grace.observe(Instant::now(), replica.may_act(), replica.timers().lease());
        let mut longest = Duration::ZERO;
        for Member { incarnation, node } in members {
            if incarnation == successor {
                continue;
            }
            let id = id_of(&node);
            let lease = replica.lease().peer_lease(id);
            let margin = lease / FENCE_MARGIN;
            let silence = id.and_then(|id| acks.get(&id).copied().flatten());
            let observed_for = self.seen.entry(incarnation).or_insert_with(Instant::now).elapsed();
            let has_left = self.ended.contains(&incarnation);
            let silence = silence.unwrap_or(Duration::MAX).min(observed_for);
            longest = longest.max(if has_left { lease } else { silence });
            // `leads_since` counts, too: every running node must have had time to answer this leader's first heartbeat.
            let is_silent =
                silence > lease + margin && leads_since.elapsed() > margin && !self.is_loading(incarnation, silence);
            let is_hurried = mutant(Mutant::FenceWithoutLease) && silence * 4 > lease + margin;
            if id.is_none() || has_left || (is_silent && !is_sparing) || is_hurried {
                self.local.set_lost(incarnation, Instant::now().checked_sub(silence).unwrap_or_else(Instant::now));
                let command = Command::Fence { incarnation, successor };
                let reason = match (id, has_left) {
                    (None, _) => "it is no longer a voter",
                    (_, true) => "its process has ended",
                    _ => "it does not answer",
                };
                // With a time limit: one slow fence must not block the detector.
                match timeout(Duration::from_millis(PROPOSAL_MS), replica.propose_here(command)).await {
                    Ok(Proposed::Reply { reply: Reply::Fenced { moved }, .. }) => {
                        if let Some(id) = id.filter(|_| !has_left) {
                            replica.let_lease_expire(id, lease + margin);
                        }
                        tracing::warn!(
                            %node, %incarnation, moved, why = reason,
                            "{FENCED_LOG_LINE}"
                        );
                    }
                    other if self.unfenced.insert(incarnation) => {
                        tracing::warn!(%node, %incarnation, why = reason, ?other, "a node could not be fenced; retrying");
                    }
                    _ => {}
                }
            }
        }
        Some(longest)
    }
}

// After a pause or an outage of the leader itself, every other node seems silent. They get one more lease to answer.
// Otherwise the witness's first answer would be enough to fence a healthy node. A later fence is always safe.

/// Leases between the starts of two grace periods. So a leader whose quorum comes and goes still fences a failed node.
const LEASES_BETWEEN: u32 = 4;

/// One leader's contact with its quorum.
#[derive(Default)]
pub(super) struct Grace {
    /// When it was last seen to have a quorum.
    confirmed_at: Option<Instant>,
    has_lost_quorum: bool,
    began_at: Option<Instant>,
}

impl Grace {
    /// Call it at each tick. Returns whether silent nodes are spared.
    pub fn observe(&mut self, now: Instant, has_quorum: bool, lease: Duration) -> bool {
        // A new leader has lost nothing. A long time between two ticks is a pause of this process.
        self.has_lost_quorum |= self.confirmed_at.is_some_and(|at| !has_quorum || now - at >= lease);
        if !has_quorum {
            return self.has_lost_quorum;
        }
        self.confirmed_at = Some(now);
        let is_back = std::mem::take(&mut self.has_lost_quorum);
        if is_back && self.began_at.is_none_or(|at| now - at >= lease * LEASES_BETWEEN) {
            self.began_at = Some(now);
        }
        self.began_at.is_some_and(|at| now - at < lease)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Three ticks are a lease. In: `+` quorum, `-` none, a space for no tick. Out: `s` spared, `.` not spared.
    fn spared(ticks: &str) -> String {
        let (mut grace, start, tick) = (Grace::default(), Instant::now(), Duration::from_millis(100));
        let observe = |(nth, state): (u32, char)| match state {
            ' ' => ' ',
            _ if grace.observe(start + tick * nth, state == '+', tick * 3) => 's',
            _ => '.',
        };
        (0..).zip(ticks.chars()).map(observe).collect()
    }

    #[test]
    fn a_new_leader_fences_at_once() {
        assert_eq!(spared("--++++"), "......");
    }

    #[test]
    fn silent_nodes_get_one_lease_after_an_outage_or_a_pause() {
        assert_eq!(spared("++--+++++"), "..sssss..");
        assert_eq!(spared("++   +++++"), "..   sss..");
    }

    #[test]
    fn a_quorum_that_comes_and_goes_does_not_prevent_a_fence() {
        assert_eq!(spared("+-+-+-+-+-+-+-+"), ".sssss.s.s.s.ss");
    }
}
