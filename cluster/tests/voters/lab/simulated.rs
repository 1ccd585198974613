//! Three voters on tokio's paused clock, with disks whose syncs take as long as the test wants.
//! The witness can be far away.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use futures_util::future::BoxFuture;
use lyncpin_cluster::health::Probe;
use lyncpin_cluster::log::disk::MemoryDisk;
use lyncpin_cluster::log::{Log, Mode};
use lyncpin_cluster::node::{FEATURE_LEVEL, LocalNode, failure_detector, watchdog};
use lyncpin_cluster::raft::{Timers, Types, Vote, Voter};
use lyncpin_cluster::replica::{Parts, Peers, Proposed, Replica};
use lyncpin_cluster::snapshot::SnapshotTransfer;
use lyncpin_cluster::voter_states::VoterState;
use lyncpin_cluster::{Change, Claims, Command, CommitError, FencedStore};
use openraft::async_runtime::WatchReceiver;
use openraft::errors::{RPCError, ReplicationClosed, StreamingError, Unreachable};
use openraft::network::{Backoff, RPCOption, RaftNetworkFactory, RaftNetworkV2};
use openraft::raft::{
    AppendEntriesRequest, AppendResult, SnapshotResponse, TransferLeaderRequest, TransferLeaderResponse, VoteRequest,
    VoteResponse,
};
use openraft::type_config::alias::SnapshotOf;
use tokio::sync::mpsc;
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep, timeout};

use super::voter;

pub const ALL: [u64; 3] = [1, 2, 3];
pub const WITNESS: u64 = 3;
const STEP: Duration = Duration::from_millis(1);
const PATIENCE: Duration = Duration::from_secs(120);

/// Voters 1 and 2 have joined and own a record each. Voter 1 leads.
pub struct Simulated {
    network: Network,
    timers: Timers,
    nodes: BTreeMap<u64, Arc<LocalNode>>,
    syncs: Arc<Mutex<BTreeMap<u64, Duration>>>,
    keys: AtomicU64,
    disks: BTreeMap<u64, MemoryDisk>,
    tasks: BTreeMap<u64, JoinSet<()>>,
}

impl Simulated {
    pub async fn start() -> Self {
        Self::start_with(Timers::DEFAULT).await
    }

    pub async fn start_with(timers: Timers) -> Self {
        let (network, nodes, syncs, keys, disks, tasks) = Default::default();
        let mut lab = Self { network, timers, nodes, syncs, keys, disks, tasks };
        lab.slow(&ALL, STEP);
        for id in ALL {
            lab.boot(id).await;
        }
        let voters = BTreeMap::from(ALL.map(|id| (id, voter(id))));
        lab.replica(1).raft().initialize(voters).await.unwrap();
        lab.replica(1).propose(Command::Raise { level: FEATURE_LEVEL }).await.unwrap();
        for id in [1, 2] {
            lab.nodes[&id].join().await.unwrap();
            lab.put(id, format!("session/{id}")).await.unwrap();
        }
        lab.until("both serve", || lab.replica(1).is_leader() && lab.may_act(1) && lab.may_act(2)).await;
        lab
    }

    /// Starts a voter from what its disk has synced.
    pub async fn boot(&mut self, id: u64) {
        let (Voter { name, role, .. }, mut tasks) = (voter(id), JoinSet::new());
        let log = Log::open(Arc::new(self.disks.entry(id).or_default().clone()), None, Mode::Turns).unwrap();
        let (writer, syncs) = (log.clone(), self.syncs.clone());
        tasks.spawn(async move {
            loop {
                writer.waits().await;
                let sync = syncs.lock().unwrap()[&id];
                sleep(sync).await;
                writer.write_waiting();
            }
        });
        let network = Network { from: id, ..self.network.clone() };
        let (snapshots, peers) = (Arc::new(log.snapshots()), Arc::new(network.clone()));
        let (timers, runtime) = (self.timers, tokio::runtime::Handle::current());
        let parts = Parts { id, role, timers, log: log.clone(), network, snapshots, peers, runtime };
        let replica = Replica::build(parts).await.unwrap();
        replica.run();
        tasks.spawn(replica.clone().watch_health(log));
        let local = Arc::new(LocalNode::new(replica, name));
        tasks.spawn(failure_detector::watch(local.clone(), mpsc::channel(1).1));
        tasks.spawn(watchdog::watch(local.clone()));
        self.nodes.insert(id, local);
        self.tasks.insert(id, tasks);
        self.connect(id);
    }

    pub fn connect(&self, id: u64) {
        self.network.voters.lock().unwrap().insert(id, self.replica(id).clone());
    }

    /// The voter receives no further request.
    pub fn disconnect(&self, id: u64) {
        self.network.voters.lock().unwrap().remove(&id);
    }

    pub fn disconnect_for(&self, id: u64, time: Duration) {
        let (voters, replica) = (self.network.voters.clone(), self.replica(id).clone());
        self.disconnect(id);
        tokio::spawn(async move {
            sleep(time).await;
            voters.lock().unwrap().insert(id, replica);
        });
    }

    pub async fn vote(&self, id: u64) -> Vote {
        self.replica(id).raft().with_raft_state(|state| *state.vote_ref()).await.unwrap()
    }

    pub fn replica(&self, id: u64) -> &Replica {
        self.nodes[&id].replica()
    }

    pub fn may_act(&self, id: u64) -> bool {
        self.nodes[&id].may_act()
    }

    pub fn slow(&self, ids: &[u64], sync: Duration) {
        self.syncs.lock().unwrap().extend(ids.iter().map(|id| (*id, sync)));
    }

    /// From now on, large probes and proposals and all entries are lost on these ways: from, to.
    pub fn lose_large(&self, ways: &[(u64, u64)]) {
        *self.network.lossy.lock().unwrap() = ways.iter().copied().collect();
    }

    /// From now on, entries are lost on these ways, although every probe arrives.
    pub fn lose_entries(&self, ways: &[(u64, u64)]) {
        *self.network.stuck.lock().unwrap() = ways.iter().copied().collect();
    }

    /// From now on, this voter receives the leader's messages, but its answers and its probes' echoes are lost.
    pub fn lose_answers(&self, id: u64) {
        *self.network.mute.lock().unwrap() = Some(id);
    }

    /// Sets the round trip between the witness and each data node.
    pub fn move_witness(&self, round_trip: Duration) {
        self.move_away(WITNESS, round_trip);
    }

    /// Sets the round trip between this voter and the other two, which are near each other.
    pub fn move_away(&self, id: u64, round_trip: Duration) {
        *self.network.away.lock().unwrap() = (id, round_trip / 2 - STEP);
    }

    /// The appends and heartbeats that were sent to this voter.
    pub fn appends_to(&self, id: u64) -> usize {
        self.network.appends.lock().unwrap()[&id]
    }

    /// The voter loses its power, and all writes that are not synced.
    pub async fn fail(&mut self, id: u64) {
        self.disconnect(id);
        self.tasks.remove(&id);
        self.replica(id).stop().await;
    }

    async fn put(&self, id: u64, key: String) -> Result<(), CommitError> {
        let (writer, body) = (self.nodes[&id].incarnation().unwrap(), vec![7].into());
        let change = Change::Put { writer, key: key.into(), expected: 0, claims: Claims::default(), body };
        self.replica(id).propose(Command::Batch { changes: vec![change] }).await.map(drop)
    }

    /// Creates a record with the prefix `load/`.
    pub async fn write(&self, id: u64) -> Result<(), CommitError> {
        self.put(id, format!("load/{}", self.keys.fetch_add(1, Ordering::Relaxed))).await
    }

    /// Writes one record after the other. Returns the duration of each successful commit.
    pub async fn write_for(&self, id: u64, time: Duration) -> Vec<Duration> {
        let (began, mut commits) = (Instant::now(), Vec::new());
        while began.elapsed() < time {
            let asked = Instant::now();
            commits.extend(self.write(id).await.ok().map(|()| asked.elapsed()));
            sleep(STEP * 20).await;
        }
        commits
    }

    /// Runs `work`. Panics if meanwhile a lease expires, a node is fenced or an election begins.
    pub async fn undisturbed<T>(&self, work: impl Future<Output = T>) -> T {
        let terms = || ALL.map(|id| self.replica(id).raft().metrics().borrow_watched().current_term);
        let (began, before) = (Instant::now(), terms());
        let watching = async {
            while self.may_act(1) && self.may_act(2) && terms() == before {
                sleep(STEP * 5).await;
            }
        };
        tokio::select! {
            biased;
            () = watching => panic!("after {:?}: leases {:?}, terms {:?}", began.elapsed(), [1, 2].map(|id| self.may_act(id)), terms()),
            done = work => done,
        }
    }

    pub async fn until(&self, description: &str, is_so: impl Fn() -> bool) {
        let began = Instant::now();
        let mut seen = String::new();
        while !is_so() {
            let now = ALL.map(|id| self.state(id)).join("; ");
            if now != seen {
                // Shown if the test fails.
                println!("{:?}: {now}", began.elapsed());
                seen = now;
            }
            assert!(began.elapsed() < PATIENCE, "{description}: {:?}", self.syncs);
            sleep(STEP * 5).await;
        }
    }

    fn state(&self, id: u64) -> String {
        let metrics = self.replica(id).raft().metrics();
        let metrics = metrics.borrow_watched();
        format!(
            "{:?} in term {}, vote {}, entries to {:?}",
            metrics.state, metrics.current_term, metrics.vote, metrics.last_log_index
        )
    }
}

impl Drop for Simulated {
    fn drop(&mut self) {
        // The clock of the next cluster in this test advances faster without their timers.
        for replica in std::mem::take(&mut *self.network.voters.lock().unwrap()).into_values() {
            tokio::spawn(async move { replica.stop().await });
        }
    }
}

/// Clones reach the same voters.
#[derive(Clone, Default)]
struct Network {
    voters: Arc<Mutex<BTreeMap<u64, Replica>>>,
    /// Added to each way to and from this voter.
    away: Arc<Mutex<(u64, Duration)>>,
    appends: Arc<Mutex<BTreeMap<u64, usize>>>,
    lossy: Arc<Mutex<BTreeSet<(u64, u64)>>>,
    stuck: Arc<Mutex<BTreeSet<(u64, u64)>>>,
    mute: Arc<Mutex<Option<u64>>>,
    from: u64,
    to: u64,
}

impl Network {
    fn is_lossy(&self, to: u64) -> bool {
        self.lossy.lock().unwrap().contains(&(self.from, to))
    }

    fn is_mute(&self, id: u64) -> bool {
        *self.mute.lock().unwrap() == Some(id)
    }

    fn distance(&self, to: u64) -> Duration {
        let (id, distance) = *self.away.lock().unwrap();
        if [self.from, to].contains(&id) { distance } else { Duration::ZERO }
    }

    /// The request is answered, even if its sender stops waiting.
    async fn request<T: Send + 'static, F>(&self, answer: impl FnOnce(Replica) -> F) -> Result<T, RPCError<Types>>
    where
        F: Future<Output = Option<T>> + Send + 'static,
    {
        sleep(STEP + self.distance(self.to)).await;
        let gone = || RPCError::Unreachable(Unreachable::new(&io::Error::from(io::ErrorKind::NotConnected)));
        let replica = self.voters.lock().unwrap().get(&self.to).cloned().ok_or_else(gone)?;
        let answered = timeout(Duration::from_secs(2), tokio::spawn(answer(replica))).await;
        if self.is_mute(self.to) {
            sleep(Duration::from_secs(2)).await;
            return Err(gone());
        }
        sleep(STEP + self.distance(self.to)).await;
        answered.ok().and_then(Result::unwrap).ok_or_else(gone)
    }
}

impl Peers for Network {
    fn propose(&self, to: u64, command: Command) -> BoxFuture<'static, Proposed> {
        let leader = self.voters.lock().unwrap().get(&to).cloned();
        let distance = self.distance(to);
        if self.is_lossy(to) {
            return Box::pin(std::future::pending());
        }
        Box::pin(async move {
            let Some(leader) = leader else { return Proposed::Failed(CommitError::NoQuorum) };
            sleep(distance).await;
            let proposed = leader.propose_here(command).await;
            sleep(distance).await;
            proposed
        })
    }

    fn read_index(&self, to: u64) -> BoxFuture<'static, Result<Option<u64>, CommitError>> {
        let leader = self.voters.lock().unwrap().get(&to).cloned();
        Box::pin(async move { leader.ok_or(CommitError::NoQuorum)?.read_index_here().await })
    }

    fn compare(&self, _: u64, _: VoterState) -> BoxFuture<'static, Option<VoterState>> {
        Box::pin(async { Some(VoterState::default()) })
    }

    fn probe(&self, to: u64, probe: Probe) -> BoxFuture<'static, bool> {
        let is_lost = self.is_mute(to) || self.is_mute(self.from) || (probe.is_large() && self.is_lossy(to));
        let arrives = self.voters.lock().unwrap().contains_key(&to) && !is_lost;
        let round_trip = (STEP + self.distance(to)) * 2;
        Box::pin(async move {
            sleep(if arrives { round_trip } else { Duration::from_secs(2) }).await;
            arrives
        })
    }
}

impl RaftNetworkFactory<Types> for Network {
    type Network = Self;

    async fn new_client(&mut self, to: u64, _: &Voter) -> Self {
        Self { to, ..self.clone() }
    }
}

impl RaftNetworkV2<Types> for Network {
    type SnapshotData = SnapshotTransfer;

    async fn append_entries(
        &mut self,
        request: AppendEntriesRequest<Types>,
        _: RPCOption,
    ) -> Result<AppendResult<Types>, RPCError<Types>> {
        *self.appends.lock().unwrap().entry(self.to).or_default() += 1;
        let is_stuck = self.is_lossy(self.to) || self.stuck.lock().unwrap().contains(&(self.from, self.to));
        if is_stuck && !request.entries.is_empty() {
            sleep(Duration::from_secs(2)).await;
            return Err(RPCError::Unreachable(Unreachable::new(&io::Error::from(io::ErrorKind::TimedOut))));
        }
        let (previous, last) = (request.prev_log_id, request.last_log_id());
        let answer = self.request(|voter| async move { voter.answer_append(request).await.ok() }).await?;
        Ok(answer.into_result(previous, last))
    }

    async fn vote(
        &mut self,
        request: VoteRequest<Types>,
        _: RPCOption,
    ) -> Result<VoteResponse<Types>, RPCError<Types>> {
        self.request(|voter| async move { voter.answer_vote(request).await.ok() }).await
    }

    async fn pre_vote(
        &mut self,
        request: VoteRequest<Types>,
        _: RPCOption,
    ) -> Result<VoteResponse<Types>, RPCError<Types>> {
        self.request(|voter| async move { voter.answer_pre_vote(request).await.ok() }).await
    }

    async fn transfer_leader(
        &mut self,
        request: TransferLeaderRequest<Types>,
        _: RPCOption,
    ) -> Result<TransferLeaderResponse<Types>, RPCError<Types>> {
        self.request(|voter| async move { voter.raft().handle_transfer_leader(request).await.ok() }).await
    }

    async fn full_snapshot(
        &mut self,
        _: Vote,
        _: SnapshotOf<Types, SnapshotTransfer>,
        _: impl Future<Output = ReplicationClosed> + Send + 'static,
        _: RPCOption,
    ) -> Result<SnapshotResponse<Types>, StreamingError<Types>> {
        panic!("no voter of these tests lags behind a purge")
    }

    fn backoff(&self) -> Option<Backoff> {
        Some(Backoff::new(std::iter::repeat(Duration::from_millis(20))))
    }
}
