//! Measures whether this voter can store, also while no user changes anything. [`crate::health`] has the consequences.
//!
//! The frequent probes are not entries of the log. So they name the cause, and also work without a leader.

use std::collections::{BTreeMap, BTreeSet};
use std::future::pending;
use std::time::Duration;

use futures_util::future::join_all;
use openraft::async_runtime::WatchReceiver;
use openraft::errors::{Fatal, RaftError};
use openraft::{Instant as _, ServerState};
use tokio::time::{Instant, sleep, timeout};

use super::{PROPOSAL_MS, Replica};
use crate::health::{LEADER_STALLS, Obstacle, PROBE_TIMEOUT, Probe, Report};
use crate::log::Log;
use crate::machine::Command;
use crate::membership;
use crate::raft::{Timers, Types, Vote};
use crate::record::{Change, Claims, Incarnation};
use crate::runtime::polls;
use crate::store::FencedStore;

/// More than a jumbo frame carries.
const LARGE_BYTES: usize = 9_100;
/// At this interval, the probes cause about as much traffic as the heartbeats.
const PROBE_INTERVAL: Duration = Duration::from_secs(2);
/// Longer than one probe's time limit, so that a single failure decides nothing.
const LOST_AFTER: Duration = Duration::from_secs(3);
/// With syncs of this length, every command fails.
const HANGS_AFTER: Duration = Duration::from_millis(PROPOSAL_MS);
const IDLE_SYNC_INTERVAL: Duration = Duration::from_secs(1);
/// A leader commits a probe if nothing was committed for this long.
const IDLE_COMMIT_INTERVAL: Duration = Duration::from_secs(30);
/// Ticks are counted instead of time, so that a frozen process blames nothing else.
const TICK: Duration = Duration::from_millis(250);
/// An exit waits this long for the other voters to receive its reason.
const LAST_REPORT_TIMEOUT: Duration = Duration::from_millis(100);

impl Replica {
    /// Whether this node may carry out effects: it can store, and the other voters cannot have fenced it yet.
    pub fn may_act(&self) -> bool {
        self.has_lease() && self.0.health.can_store()
    }

    fn has_lease(&self) -> bool {
        let acked = {
            let metrics = self.0.raft.metrics();
            let metrics = metrics.borrow_watched();
            // openraft records acknowledgements of other voters. A leader that votes alone is always its own quorum.
            let voters = metrics.membership_config.membership().get_joint_config();
            let is_quorum =
                metrics.state == ServerState::Leader && voters.iter().all(|ids| ids.iter().eq([&self.0.id]));
            if is_quorum { Some(Duration::ZERO) } else { metrics.last_quorum_acked.map(|at| at.elapsed()) }
        };
        self.0.lease.is_valid(acked)
    }

    /// Lets the lease of a fenced node expire. If only its answers are lost, heartbeats would still renew that lease,
    /// while the entry that fences it waits behind an unanswered one. `pause` must be longer than the lease.
    pub(crate) fn let_lease_expire(&self, voter: u64, pause: Duration) {
        self.0.health.pause_heartbeats(voter, pause);
    }

    /// Whether this voter's own disk hangs or has failed.
    pub fn has_bad_disk(&self) -> bool {
        matches!(self.0.health.obstacle(), Some(Obstacle::DiskHangs | Obstacle::DiskFails))
    }

    /// This voter's report and the last one of each other voter, by id.
    pub fn health_reports(&self) -> BTreeMap<u64, Report> {
        self.0.health.reports(self.0.id)
    }

    /// Runs until it is dropped. `log`: this voter's.
    pub async fn watch_health(self, log: Log) {
        futures_util::future::join3(self.watch_disk(&log), self.watch_voters(), self.watch_commits()).await;
    }

    pub(crate) fn answer_probe(&self, from: u64, probe: Probe) {
        self.0.health.receive(from, probe.report);
    }

    /// Sends the reason of this voter's exit to the others, which show it in their status.
    pub(crate) async fn report_exit(&self, obstacle: Obstacle) {
        self.0.health.set_disk(Some(obstacle));
        let sending = join_all(self.other_voters().into_iter().map(|voter| self.probe(voter, 0)));
        // Err: a voter does not answer.
        let _ = timeout(LAST_REPORT_TIMEOUT, sending).await;
    }

    /// Fails as a stopped voter does, if this one has cut itself off from the sender of `vote`.
    pub(super) async fn refuse_if_cut(&self, vote: &Vote, is_append: bool) -> Result<(), RaftError<Types>> {
        if self.0.health.accepts(vote.leader_id.node_id, is_append) {
            return Ok(());
        }
        // The sender repeats a refused append at once.
        sleep(self.0.timers.heartbeat()).await;
        Err(Fatal::Stopped.into())
    }

    async fn watch_disk(&self, log: &Log) {
        loop {
            tokio::select! {
                biased;
                () = log.hangs_for(HANGS_AFTER) => {}
                () = log.sync_while_idle(IDLE_SYNC_INTERVAL) => {}
            }
            self.0.health.set_disk(Some(Obstacle::DiskHangs));
            // The end of the slow sync proves nothing: the next one may take as long.
            while log.sync().await.is_err() || !matches!(timeout(HANGS_AFTER, log.sync()).await, Ok(Ok(()))) {
                sleep(TICK).await;
            }
            self.0.health.set_disk(None);
        }
    }

    fn other_voters(&self) -> BTreeSet<u64> {
        membership::nodes_of(self).into_keys().filter(|id| *id != self.0.id).collect()
    }

    async fn watch_voters(&self) {
        loop {
            let voters = self.other_voters();
            self.0.health.keep_only(&voters);
            let probing = async {
                join_all(voters.iter().map(|voter| self.watch_voter(*voter))).await;
                pending().await
            };
            let unchanged = async {
                while self.other_voters() == voters {
                    polls::pause(TICK).await;
                }
            };
            tokio::select! {
                biased;
                () = unchanged => {}
                () = probing => {}
            }
        }
    }

    async fn watch_voter(&self, voter: u64) {
        let health = &self.0.health;
        let mut lost_for = Duration::ZERO;
        let mut slow_probes = SlowProbes::default();
        loop {
            let sent_at = Instant::now();
            let has_large_arrived = self.probe(voter, LARGE_BYTES).await;
            let took = sent_at.elapsed().min(PROBE_TIMEOUT);
            // Also after a success, to keep its connection open: a TLS handshake may need large packets.
            let sent_at = Instant::now();
            let has_small_arrived = self.probe(voter, 0).await;
            slow_probes.record(has_small_arrived.then(|| sent_at.elapsed()), self.0.timers);
            health.set_distant(voter, slow_probes.round_trip());
            if has_large_arrived {
                lost_for = Duration::ZERO;
                health.set_reached(voter);
            } else if has_small_arrived {
                lost_for += took + TICK;
                if lost_for >= LOST_AFTER {
                    health.set_lossy(voter);
                }
            } else {
                lost_for = Duration::ZERO;
                health.set_silent(voter);
            }
            let is_in_doubt = !lost_for.is_zero() || health.is_lossy(voter) || slow_probes.is_in_doubt();
            polls::pause(if is_in_doubt { TICK } else { PROBE_INTERVAL }).await;
        }
    }

    async fn probe(&self, voter: u64, bytes: usize) -> bool {
        let probe = Probe { report: self.0.health.report(), padding: vec![0; bytes].into() };
        self.0.peers.probe(voter, probe).await
    }

    /// Notices every stall that the probes do not explain.
    async fn watch_commits(&self) {
        let health = &self.0.health;
        let mut before = None;
        let mut waited = Duration::ZERO;
        let mut idle_for = Duration::ZERO;
        loop {
            polls::pause(TICK).await;
            let (applied, known, vote) = {
                let metrics = self.0.raft.metrics();
                let metrics = metrics.borrow_watched();
                let known = metrics.last_log_index.max(metrics.cluster_committed.map(|id| id.index()));
                (metrics.last_applied.map(|id| id.index()), known, metrics.vote)
            };
            let (applied_before, vote_before) = before.replace((applied, vote)).unwrap_or((applied, vote));
            let has_advanced = applied != applied_before;
            idle_for = if has_advanced { Duration::ZERO } else { idle_for + TICK };
            if has_advanced || known <= applied {
                waited = Duration::ZERO;
                health.end_stall();
            } else {
                let is_stalled = health.obstacle() == Some(Obstacle::Stalled);
                waited = if vote == vote_before && (is_stalled || self.has_lease()) {
                    waited + TICK
                } else if is_stalled && !self.is_leader() {
                    // Its users have waited already, so the new leader gets only the rest of a follower's time.
                    LEADER_STALLS
                } else {
                    // An election or the lack of a quorum explains the wait.
                    Duration::ZERO
                };
                health.set_waited(waited, self.is_leader());
            }
            if idle_for >= IDLE_COMMIT_INTERVAL && known <= applied && self.has_current_state() {
                idle_for = Duration::ZERO;
                drop(self.propose(empty_command()));
            }
        }
    }
}

/// Every voter stores this command and then refuses it, because no node has the incarnation 0.
fn empty_command() -> Command {
    let body = Vec::new().into();
    let change =
        Change::Put { writer: Incarnation(0), key: "probe".into(), expected: 1, claims: Claims::default(), body };
    Command::Batch { changes: vec![change] }
}

// Decides whether a voter is too far away for the pace. One quick answer proves that it is not.

/// About five seconds of probes. A busy machine or a full line answers one of them quickly.
const IN_A_ROW: u32 = 10;

/// The slow answers since the last quick or missing one.
#[derive(Default)]
pub(super) struct SlowProbes {
    count: u32,
    quickest: Option<Duration>,
}

impl SlowProbes {
    /// `None`: the probe was not answered.
    pub fn record(&mut self, took: Option<Duration>, timers: Timers) {
        *self = match took.filter(|took| !timers.carry(*took)) {
            Some(took) => {
                Self { count: self.count.saturating_add(1), quickest: Some(self.quickest.unwrap_or(took).min(took)) }
            }
            None => Self::default(),
        };
    }

    pub fn is_in_doubt(&self) -> bool {
        (1..IN_A_ROW).contains(&self.count)
    }

    /// `Some`: the voter is too far away.
    pub fn round_trip(&self) -> Option<Duration> {
        self.quickest.filter(|_| self.count >= IN_A_ROW)
    }
}
