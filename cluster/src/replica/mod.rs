//! One voter: its copy of the records, its part in consensus, and the forwarding of commands to the leader.

mod appends;
mod comparison;
mod group_commit;
mod probes;
mod votes;

use std::any::Any;
use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};
use std::time::Duration;

use futures_util::future::BoxFuture;
use openraft::ServerState;
use openraft::async_runtime::WatchReceiver;
use openraft::errors::{LinearizableReadError, RaftError};
use openraft::network::{NetSnapshot, RaftNetworkFactory};
use openraft::raft::ReadPolicy;
use openraft::storage::RaftLogStorage;
use parking_lot::Mutex;
use tokio::runtime::Handle;
use tokio::sync::oneshot;
use tokio::time::Instant;

use self::group_commit::Queue;
use crate::apply::{Applier, Opened, Raft};
use crate::health::{Health, Probe};
use crate::lease::Lease;
use crate::lineage::Lineage;
use crate::log::{Log, LogProgress};
use crate::machine::{Command, Reply};
use crate::mutant::{Mutant, mutant};
use crate::notices::Watch;
use crate::raft::{self, Role, Timers, Types};
use crate::record::{Limit, Record, Refusal};
use crate::records::Records;
use crate::replication::Replication;
use crate::runtime;
use crate::snapshot::{SnapshotStore, SnapshotTransfer};
use crate::store::{CommitError, FencedStore, Member, Pending};
use crate::voter_states::{VoterState, VoterStates};

/// Commands of this node in progress at once; beyond that the caller gets `Full`.
pub(crate) const PROPOSALS_MAX: usize = 8_192;
/// Time limit for finding a leader and getting its reply. After that the outcome is unknown, and the caller reads
/// the record. Below 5 s, because a client's view must be correct again 5 s after a fault.
pub const PROPOSAL_MS: u64 = 4_000;
/// Pause before a command looks for the leader again.
const NO_LEADER_DELAY_MS: u64 = 5;

/// A leader that hands over still replies to earlier requests: wait this long for the reply.
const DEPOSED_MS: u64 = 50;

/// Everything needed to build a voter.
pub struct Parts<L, N> {
    pub id: u64,
    pub role: Role,
    pub timers: Timers,
    pub log: L,
    pub network: N,
    pub snapshots: Arc<dyn SnapshotStore>,
    pub peers: Arc<dyn Peers>,
    /// Where consensus runs: a multi-thread runtime of its own, never an actor's arbiter.
    pub runtime: Handle,
}

/// Clones are the same voter.
#[derive(Clone)]
pub struct Replica(Arc<Inner>);

struct Inner {
    id: u64,
    role: Role,
    timers: Timers,
    raft: Raft,
    records: Arc<Records>,
    peers: Arc<dyn Peers>,
    runtime: Handle,
    lease: Lease,
    health: Arc<Health>,
    lineage: Arc<Mutex<Lineage>>,
    voter_states: Arc<VoterStates>,
    in_flight: AtomicUsize,
    /// Locked while this node, as leader, changes the membership.
    changing: tokio::sync::Mutex<()>,
    rounds: Rounds,
    queue: Mutex<Queue>,
    /// `None`: the log is not a [`Log`], and syncs each vote.
    log: Option<LogProgress>,
}

/// Requests to the leader for its commit index. Callers that arrive during one request share the next one.
#[derive(Default)]
struct Rounds {
    begun: AtomicU64,
    /// The last request that succeeded. Locked while one is in progress.
    done: tokio::sync::Mutex<u64>,
}

impl Replica {
    /// Builds the voter. It takes no part in consensus before [`Replica::run`].
    ///
    /// It asks the other voters for their votes. Refuse their connections meanwhile: they may be asking, too.
    pub async fn build<L, N>(parts: Parts<L, N>) -> io::Result<Self>
    where
        L: RaftLogStorage<Types>,
        N: RaftNetworkFactory<Types>,
        N::Network: NetSnapshot<Types, SnapshotData = SnapshotTransfer>,
    {
        let Parts { id, role, timers, log, mut network, snapshots, peers, runtime } = parts;
        let config = Arc::new(raft::config(role, timers)?);
        let Opened { applier, records } = Applier::open(snapshots).await?;
        let reserving = (&log as &dyn Any).downcast_ref::<Log>().cloned();
        let voter_states = Arc::new(VoterStates::default());
        let progress = match reserving {
            Some(log) => {
                let recovered = votes::recover(id, &log, &mut network, timers, &voter_states).await;
                Some(log.reserve_terms(recovered).await?)
            }
            None => None,
        };
        let network = Replication::new(network, progress.clone(), voter_states.clone());
        let queue = Mutex::new(Queue::new(network.distance.clone()));
        let health = network.health.clone();
        let lineage = applier.lineage.clone();
        let raft = Raft::build(id, config, network, log, applier).await.map_err(io::Error::other)?;
        let lease = Lease::new(timers.lease());
        let (in_flight, changing, rounds) = Default::default();
        let log = progress;
        #[rustfmt::skip]
        let inner = Inner {
            id, role, timers, raft, records, peers, runtime, lease, health, in_flight, changing, rounds, queue, log,
            lineage, voter_states,
        };
        Ok(Self(Arc::new(inner)))
    }

    /// Starts to vote and to follow. Call it on the consensus runtime, when the listener for the other voters is up.
    pub fn run(&self) {
        self.0.raft.run();
    }

    pub fn id(&self) -> u64 {
        self.0.id
    }

    pub(crate) fn role(&self) -> Role {
        self.0.role
    }

    pub fn timers(&self) -> Timers {
        self.0.timers
    }

    pub fn raft(&self) -> &Raft {
        &self.0.raft
    }

    pub fn records(&self) -> &Arc<Records> {
        &self.0.records
    }

    /// Ends this node's lease: from now on it may not carry out effects.
    pub(crate) fn leave(&self) {
        self.0.lease.release();
    }

    /// The lease within which this node may carry out effects.
    pub fn lease(&self) -> &Lease {
        &self.0.lease
    }

    /// Serializes the membership changes of this node, until the guard is dropped.
    pub(crate) async fn one_change(&self) -> tokio::sync::MutexGuard<'_, ()> {
        self.0.changing.lock().await
    }

    pub fn leader(&self) -> Option<u64> {
        self.0.raft.metrics().borrow_watched().current_leader
    }

    pub fn is_leader(&self) -> bool {
        self.leader() == Some(self.0.id)
    }

    /// The commit index, confirmed by a quorum, if this node leads.
    pub async fn read_index_here(&self) -> Result<Option<u64>, CommitError> {
        match self.0.raft.get_read_log_id(ReadPolicy::ReadIndex).await {
            Ok((read, _)) => Ok(Some(read.log_id().index())),
            Err(RaftError::APIError(LinearizableReadError::ForwardToLeader(_))) => Err(CommitError::Lost),
            Err(RaftError::APIError(LinearizableReadError::QuorumNotEnough(_))) => Err(CommitError::NoQuorum),
            Err(RaftError::Fatal(_)) => Err(CommitError::Closed),
        }
    }

    /// Resolves with the reason when consensus has stopped, by itself or by [`Replica::stop`]. From then on no
    /// request is answered, although the process still runs.
    pub(crate) async fn ended(&self) -> String {
        // Not `metrics`, which change several times in each commit.
        let mut states = self.0.raft.server_metrics();
        while states.borrow_watched().state != ServerState::Shutdown && states.changed().await.is_ok() {}
        match self.0.raft.is_initialized().await {
            Err(error) => format!("consensus has ended: {error}"),
            Ok(_) => "consensus has ended".to_owned(),
        }
    }

    /// Stops the voter. Close the listener for the other voters only after this.
    pub async fn stop(&self) {
        // Err: already stopped.
        let _ = self.0.raft.shutdown().await;
    }

    async fn drive(&self, command: Command) -> Result<Reply, CommitError> {
        let deadline = Instant::now() + Duration::from_millis(PROPOSAL_MS);
        let (mut hint, mut is_redirected) = (None, false);
        loop {
            let sent_at = Instant::now();
            let leader = hint.take().or_else(|| self.leader());
            let proposed = match leader {
                Some(leader) if leader == self.0.id => {
                    tokio::time::timeout_at(deadline, self.propose_here(command.clone())).await
                }
                Some(leader) => {
                    let answer = self.0.peers.propose(leader, command.clone());
                    tokio::select! {
                        biased;
                        answer = tokio::time::timeout_at(deadline, answer) => answer,
                        () = self.long_deposed(leader) => Ok(Proposed::Failed(CommitError::Lost)),
                    }
                }
                None => Ok(Proposed::Elsewhere { leader: None }),
            };
            match proposed {
                Ok(Proposed::Reply { reply, index }) => {
                    // The leader has committed it. This node can read it after the leader's next message.
                    let applied = tokio::time::timeout_at(deadline, self.0.records.applied(index)).await;
                    applied.map_err(|_| CommitError::TimedOut)?;
                    return self
                        .is_confirmation_valid(sent_at, &command)
                        .await
                        .then_some(reply)
                        .ok_or(CommitError::Lost);
                }
                Ok(Proposed::Failed(error)) if error != CommitError::NoQuorum => return Err(error),
                // Once: while the leadership moves, the leader names its successor, and the successor the leader.
                Ok(Proposed::Elsewhere { leader: Some(other) }) if leader != Some(other) && !is_redirected => {
                    (hint, is_redirected) = (Some(other), true);
                }
                Ok(_) => {
                    is_redirected = false;
                    tokio::time::sleep(Duration::from_millis(NO_LEADER_DELAY_MS)).await;
                    if Instant::now() >= deadline {
                        return Err(CommitError::NoQuorum);
                    }
                }
                Err(_) => return Err(CommitError::TimedOut),
            }
        }
    }

    /// Whether the caller may act on this reply. A late reply may have been overtaken by a fence of the writer that
    /// this node has not applied yet: it catches up first, then checks.
    async fn is_confirmation_valid(&self, sent_at: Instant, command: &Command) -> bool {
        let Command::Batch { changes } = command else { return true };
        if sent_at.elapsed() < self.0.timers.reply_validity() || self.has_current_state() {
            return true;
        }
        let is_known = self.follow_up_together().await.is_ok();
        let members = self.0.records.members();
        is_known && changes.iter().all(|change| members.iter().any(|member| member.incarnation == change.writer()))
    }

    /// While this node leads and may act, no other node can fence it, and all that it reported as
    /// committed is applied here.
    fn has_current_state(&self) -> bool {
        self.is_leader() && self.may_act()
    }

    /// Resolves when another node leads. The former leader may be frozen and never reply.
    async fn deposed(&self, target: u64) {
        loop {
            tokio::time::sleep(Duration::from_millis(NO_LEADER_DELAY_MS)).await;
            if self.leader().is_some_and(|leader| leader != target) {
                return;
            }
        }
    }

    async fn long_deposed(&self, target: u64) {
        self.deposed(target).await;
        tokio::time::sleep(Duration::from_millis(DEPOSED_MS)).await;
    }

    /// Waits until this node has applied everything that was committed before this call. Unlike in `follow_up`,
    /// concurrent callers share one request.
    async fn follow_up_together(&self) -> Result<(), CommitError> {
        let Rounds { begun, done } = &self.0.rounds;
        let wanted = begun.load(Ordering::Acquire) + 1;
        let timeout = Duration::from_millis(PROPOSAL_MS);
        let mut done = tokio::time::timeout(timeout, done.lock()).await.map_err(|_| CommitError::NoQuorum)?;
        if *done < wanted {
            let round = begun.fetch_add(1, Ordering::AcqRel) + 1;
            self.follow_up().await?;
            *done = round;
        }
        Ok(())
    }

    /// Waits until this node has applied everything that was committed before this call.
    async fn follow_up(&self) -> Result<(), CommitError> {
        if mutant(Mutant::StaleRead) {
            return Ok(());
        }
        let deadline = Instant::now() + Duration::from_millis(PROPOSAL_MS);
        loop {
            // Repeat early: a lost request delays every waiting caller, and a late reply proves too little.
            let error = match tokio::time::timeout(self.0.timers.reply_validity(), self.follow_up_once()).await {
                Ok(Ok(())) => return Ok(()),
                Ok(Err(CommitError::Closed)) => return Err(CommitError::Closed),
                Ok(Err(error)) => error,
                Err(_) => CommitError::TimedOut,
            };
            if Instant::now() >= deadline {
                return Err(error);
            }
            tokio::time::sleep(Duration::from_millis(NO_LEADER_DELAY_MS)).await;
        }
    }

    async fn follow_up_once(&self) -> Result<(), CommitError> {
        let index = match self.leader() {
            Some(leader) if leader == self.0.id => self.read_index_here().await?,
            Some(leader) => tokio::select! {
                biased;
                index = self.0.peers.read_index(leader) => index?,
                () = self.deposed(leader) => return Err(CommitError::NoQuorum),
            },
            None => return Err(CommitError::NoQuorum),
        };
        if let Some(index) = index {
            self.0.records.applied(index).await;
        }
        Ok(())
    }

    /// Runs `work` on the consensus runtime, whichever runtime the caller uses.
    fn on_runtime<T: Send + 'static>(
        &self,
        work: impl Future<Output = Result<T, CommitError>> + Send + 'static,
    ) -> Pending<T> {
        let count = self.0.in_flight.fetch_add(1, Ordering::Relaxed);
        let place = InFlightGuard(self.0.clone());
        if count >= PROPOSALS_MAX {
            return Pending::ready(Err(CommitError::Full));
        }
        let (sender, receiver) = oneshot::channel();
        runtime::spawn_on(&self.0.runtime, async move {
            let outcome = work.await;
            drop(place);
            // Err: the caller no longer waits.
            let _ = sender.send(outcome);
        });
        Pending::waiting(async move { receiver.await.unwrap_or(Err(CommitError::Lost)) })
    }
}

/// Counts as one command in progress until dropped, also by a panic.
struct InFlightGuard(Arc<Inner>);

impl Drop for InFlightGuard {
    fn drop(&mut self) {
        self.0.in_flight.fetch_sub(1, Ordering::Relaxed);
    }
}

impl FencedStore for Replica {
    fn propose(&self, command: Command) -> Pending<Reply> {
        if let Command::Batch { changes } = &command
            && let Some(limit) = Limit::passed_by(changes)
        {
            return Pending::ready(Ok(Reply::Refused { change: 0, refusal: Refusal::TooLarge { limit } }));
        }
        let replica = self.clone();
        self.on_runtime(async move { replica.drive(replica.0.records.shortened(command)).await })
    }

    fn catch_up(&self) -> Pending<()> {
        let replica = self.clone();
        self.on_runtime(async move { replica.follow_up().await })
    }

    fn confirm(&self) -> Pending<()> {
        if self.has_current_state() {
            return Pending::ready(Ok(()));
        }
        let replica = self.clone();
        self.on_runtime(async move { replica.follow_up_together().await })
    }

    fn read(&self, key: &str) -> Option<Record> {
        self.0.records.read(key)
    }

    fn claimants(&self, claim: &str) -> Vec<Record> {
        self.0.records.claimants(claim)
    }

    fn was_removed(&self, key: &str) -> bool {
        self.0.records.was_removed(key)
    }

    fn scan(&self, prefix: &str) -> Vec<Record> {
        self.0.records.scan(prefix)
    }

    fn members(&self) -> Vec<Member> {
        self.0.records.members()
    }

    fn feature_level(&self) -> u32 {
        self.0.records.machine().feature_level()
    }

    fn watch(&self) -> Watch {
        self.0.records.watch()
    }
}

/// Sends commands to the leader.
pub trait Peers: Send + Sync + 'static {
    fn propose(&self, leader: u64, command: Command) -> BoxFuture<'static, Proposed>;

    /// The leader's commit index, confirmed by a quorum after this call.
    fn read_index(&self, leader: u64) -> BoxFuture<'static, Result<Option<u64>, CommitError>>;

    /// Whether the probe has reached this voter.
    fn probe(&self, voter: u64, probe: Probe) -> BoxFuture<'static, bool>;

    /// Sends this voter's standing, and returns the other's. `None`: no answer.
    fn compare(&self, voter: u64, voter_state: VoterState) -> BoxFuture<'static, Option<VoterState>>;
}

/// The outcome of a command at the node that received it.
#[derive(Clone, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub enum Proposed {
    /// `index`: of the command's entry in the log.
    Reply {
        reply: Reply,
        index: u64,
    },
    /// Definite: that node does not lead. `leader`: the leader that it follows.
    Elsewhere {
        leader: Option<u64>,
    },
    Failed(CommitError),
}
