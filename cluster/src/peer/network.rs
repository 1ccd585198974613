//! The links to the other voters, as openraft and the replica use them.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use futures_util::future::BoxFuture;
use openraft::errors::{NetworkError, RPCError, ReplicationClosed, StreamingError, Unreachable};
use openraft::network::{Backoff, RPCOption, RaftNetworkFactory, RaftNetworkV2};
use openraft::raft::{
    AppendEntriesRequest, AppendResult, SnapshotResponse, TransferLeaderRequest, TransferLeaderResponse, VoteRequest,
    VoteResponse,
};
use parking_lot::{Mutex, MutexGuard};
use serde::Serialize;
use serde::de::DeserializeOwned;
use tokio::sync::{mpsc, watch};

use super::inbound::Inbound;
use super::link::{Link, LinkOptions, RequestError};
use super::security::Security;
use crate::health::{PROBE_TIMEOUT, Probe};
use crate::machine::Command;
use crate::membership::node_number;
use crate::raft::{APPEND_TIMEOUT, Snapshot, Types, Vote, Voter};
use crate::replica::{PROPOSAL_MS, Peers, Proposed};
use crate::snapshot::SnapshotTransfer;
use crate::store::CommitError;
use crate::voter_states::{COMPARE_TIMEOUT, VoterState};
use crate::wire::{self, AppendAnswer, Hello, Kind, StopNotice};

const CHUNK_MS: u64 = 10_000;
const INSTALL_MS: u64 = 60_000;

/// All links of one node. Each other voter has one each for requests, heartbeats, snapshots and large probes.
#[derive(Clone)]
pub struct Links(Arc<Shared>);

struct Shared {
    security: Security,
    hello: Hello,
    stop_notices: mpsc::Sender<(u64, StopNotice)>,
    inbound: Inbound,
    epochs: watch::Sender<u64>,
    open: Mutex<BTreeMap<(u64, RequestKind), Link>>,
    /// By voter id: the address in the configuration or the membership, then its alternative.
    addresses: Mutex<BTreeMap<u64, Vec<String>>>,
    /// By node number, until the first voter of that number takes it. See [`Links::also_try`].
    alternatives: Mutex<BTreeMap<u64, String>>,
    /// Addresses by node number, from this node's configuration. They take precedence over those in the membership.
    configured: BTreeMap<u64, String>,
    /// Whether these links belong to a running voter, which answers requests over them.
    is_voter: bool,
    is_closed: AtomicBool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum RequestKind {
    Requests,
    Heartbeat,
    Snapshot,
    /// A busy connection would delay a probe, and a lost probe would block a shared one.
    LargeProbe,
}

impl Links {
    /// Links that only send requests. `stop_notices` receives those of other voters, each with the voter's id.
    pub fn new(security: Security, hello: Hello, stop_notices: mpsc::Sender<(u64, StopNotice)>) -> Self {
        Self::build(security, hello, stop_notices, BTreeMap::new(), false)
    }

    /// The links of a voter. `configured`: addresses by node number, from its configuration.
    pub fn with(
        security: Security,
        hello: Hello,
        stop_notices: mpsc::Sender<(u64, StopNotice)>,
        configured: BTreeMap<u64, String>,
    ) -> Self {
        Self::build(security, hello, stop_notices, configured, true)
    }

    fn build(
        security: Security,
        hello: Hello,
        stop_notices: mpsc::Sender<(u64, StopNotice)>,
        configured: BTreeMap<u64, String>,
        is_voter: bool,
    ) -> Self {
        let epochs = watch::Sender::new(hello.epoch);
        Self(Arc::new(Shared {
            security,
            hello,
            stop_notices,
            inbound: Inbound::default(),
            epochs,
            open: Mutex::default(),
            addresses: Mutex::default(),
            alternatives: Mutex::default(),
            configured,
            is_voter,
            is_closed: AtomicBool::new(false),
        }))
    }

    /// Keeps a connection to this voter up from now on.
    pub fn add_peer(&self, id: u64, address: &str) {
        let address = self.configured(id).unwrap_or(address);
        let is_known = self.addresses().get(&id).is_some_and(|known| known[0] == address);
        if !is_known {
            let addresses = self.with_alternative(id, address);
            self.addresses().insert(id, addresses.clone());
            self.open().iter().filter(|((to, _), _)| *to == id).for_each(|(_, link)| link.set_addresses(&addresses));
        }
        self.link(id, RequestKind::Requests).keep_up();
    }

    /// Tries these addresses besides those in the membership, until that has a new one. If most voters have moved, no
    /// quorum can correct the membership before they find each other.
    pub(crate) fn also_try(&self, voters: &BTreeMap<u64, Voter>) {
        *self.0.alternatives.lock() = voters.iter().map(|(number, voter)| (*number, voter.address.clone())).collect();
    }

    fn with_alternative(&self, id: u64, address: &str) -> Vec<String> {
        let alternative = self.0.alternatives.lock().remove(&node_number(id)).filter(|other| other != address);
        std::iter::once(address.to_owned()).chain(alternative).collect()
    }

    /// This node's address, if its configuration lists no other voter. The others then have it from the membership.
    pub(crate) fn address_to_announce(&self) -> Option<&str> {
        if self.0.configured.len() == 1 { self.configured(self.0.hello.from) } else { None }
    }

    /// The newest epoch that any other voter of this cluster has reported.
    pub(crate) fn epochs(&self) -> watch::Receiver<u64> {
        self.0.epochs.subscribe()
    }

    /// Closes the links to all voters but these.
    pub(crate) fn keep_only(&self, ids: impl Fn(u64) -> bool) {
        self.addresses().retain(|id, _| ids(*id));
        let mut open = self.open();
        let gone: Vec<_> = open.keys().copied().filter(|(id, _)| !ids(*id)).collect();
        gone.iter().filter_map(|key| open.remove(key)).for_each(|link| link.close());
    }

    /// A link to the voter with this node number, whatever its id. For a node with an empty store, which
    /// has no ids yet.
    pub(crate) fn link_to_number(&self, node_number: u64, address: &str) -> Link {
        let link = Link::new(LinkOptions {
            to: node_number,
            address: address.to_owned(),
            security: self.0.security.clone(),
            hello: Hello { to: node_number, any: true, ..self.0.hello.clone() },
            inbound: Inbound::default(),
            epochs: None,
        });
        link.keep_up();
        link
    }

    /// The link for requests to this voter, if its address is known.
    pub fn to(&self, id: u64) -> Option<Link> {
        let is_known = self.addresses().contains_key(&id);
        is_known.then(|| self.link(id, RequestKind::Requests))
    }

    /// Closes all links permanently, also those that a task requests later.
    pub fn close(&self) {
        self.0.is_closed.store(true, Ordering::Relaxed);
        std::mem::take(&mut *self.open()).into_values().for_each(|link| link.close());
    }

    fn link(&self, to: u64, purpose: RequestKind) -> Link {
        let mut open = self.open();
        let new = || {
            let addresses = self.addresses().get(&to).cloned().unwrap_or_default();
            let link = Link::new(LinkOptions {
                to,
                address: addresses.first().cloned().unwrap_or_default(),
                security: self.0.security.clone(),
                hello: Hello {
                    to,
                    answers: self.0.is_voter && purpose == RequestKind::Requests,
                    ..self.0.hello.clone()
                },
                inbound: self.0.inbound.clone(),
                epochs: Some(self.0.epochs.clone()),
            });
            link.set_addresses(&addresses);
            if purpose == RequestKind::Snapshot {
                // Its chunks fill a narrow line, which then loses packets. A new connection would begin the snapshot again.
                link.allow_unacknowledged_ms(CHUNK_MS);
            }
            if self.0.is_closed.load(Ordering::Relaxed) {
                link.close();
            }
            link
        };
        open.entry((to, purpose)).or_insert_with(new).clone()
    }

    pub(crate) fn hello(&self) -> &Hello {
        &self.0.hello
    }

    /// The addresses that this node connects to, by voter id.
    pub(crate) fn addresses_of_others(&self) -> BTreeMap<u64, String> {
        self.addresses().iter().map(|(id, addresses)| (*id, addresses[0].clone())).collect()
    }

    /// The connections that other voters have opened.
    pub fn inbound(&self) -> &Inbound {
        &self.0.inbound
    }

    /// Another voter has sent its stop notice.
    pub(super) fn left(&self, id: u64, stop_notice: StopNotice) {
        // Err: the queue is full. The voter is fenced when its lease has expired.
        let _ = self.0.stop_notices.try_send((id, stop_notice));
    }

    fn configured(&self, id: u64) -> Option<&str> {
        self.0.configured.get(&node_number(id)).map(String::as_str)
    }

    fn open(&self) -> MutexGuard<'_, BTreeMap<(u64, RequestKind), Link>> {
        self.0.open.lock()
    }

    fn addresses(&self) -> MutexGuard<'_, BTreeMap<u64, Vec<String>>> {
        self.0.addresses.lock()
    }

    fn network(&self, target: u64, node: &Voter, purpose: RequestKind) -> Network {
        let addresses = || self.with_alternative(target, self.configured(target).unwrap_or(&node.address));
        self.addresses().entry(target).or_insert_with(addresses);
        Network { link: self.link(target, purpose) }
    }
}

impl Peers for Links {
    fn propose(&self, leader: u64, command: Command) -> BoxFuture<'static, Proposed> {
        let link = self.to(leader);
        Box::pin(async move {
            let Some(link) = link else { return Proposed::Elsewhere { leader: None } };
            match link.request(Kind::Propose, &wire::encode(&command), Duration::from_millis(PROPOSAL_MS)).await {
                Ok(body) => wire::decode(&body).unwrap_or(Proposed::Failed(CommitError::Lost)),
                Err(RequestError::NotSent { .. }) => Proposed::Failed(CommitError::NoQuorum),
                Err(RequestError::TimedOut(_)) => Proposed::Failed(CommitError::TimedOut),
                Err(RequestError::Lost(_) | RequestError::Refused { .. }) => Proposed::Failed(CommitError::Lost),
            }
        })
    }

    fn read_index(&self, leader: u64) -> BoxFuture<'static, Result<Option<u64>, CommitError>> {
        let link = self.to(leader);
        Box::pin(async move {
            let link = link.ok_or(CommitError::NoQuorum)?;
            match link.request(Kind::ReadIndex, &[], Duration::from_millis(PROPOSAL_MS)).await {
                Ok(body) => wire::decode(&body).unwrap_or(Err(CommitError::Lost)),
                Err(_) => Err(CommitError::NoQuorum),
            }
        })
    }

    fn compare(&self, voter: u64, voter_state: VoterState) -> BoxFuture<'static, Option<VoterState>> {
        let link = self.to(voter);
        Box::pin(async move {
            wire::decode(&link?.request(Kind::VoterState, &wire::encode(&voter_state), COMPARE_TIMEOUT).await.ok()?)
                .ok()
        })
    }

    fn probe(&self, voter: u64, probe: Probe) -> BoxFuture<'static, bool> {
        let purpose = if probe.is_large() { RequestKind::LargeProbe } else { RequestKind::Heartbeat };
        let is_known = self.addresses().contains_key(&voter);
        let link = is_known.then(|| self.link(voter, purpose));
        Box::pin(async move {
            let Some(link) = link else { return false };
            let answer = link.request(Kind::Probe, &wire::encode(&probe), PROBE_TIMEOUT).await;
            if probe.is_large() && matches!(answer, Err(RequestError::TimedOut(_))) {
                // The next probe must not wait behind this one.
                link.hang_up();
            }
            matches!(answer, Ok(_) | Err(RequestError::Refused { .. }))
        })
    }
}

impl RaftNetworkFactory<Types> for Links {
    type Network = Network;

    async fn new_client(&mut self, target: u64, node: &Voter) -> Network {
        self.network(target, node, RequestKind::Requests)
    }

    async fn new_heartbeat_client(&mut self, target: u64, node: &Voter) -> Network {
        self.network(target, node, RequestKind::Heartbeat)
    }

    async fn new_snapshot_client(&mut self, target: u64, node: &Voter) -> Network {
        self.network(target, node, RequestKind::Snapshot)
    }
}

/// One of the links to one voter.
pub struct Network {
    link: Link,
}

impl Network {
    async fn request<Q: Serialize, A: DeserializeOwned>(
        &self,
        kind: Kind,
        request: &Q,
        within: Duration,
    ) -> Result<A, RPCError<Types>> {
        let answered = self.link.request(kind, &wire::encode(request), within).await;
        let body = answered.map_err(|error| match error {
            RequestError::NotSent { .. } => RPCError::Unreachable(Unreachable::new(&error)),
            other => RPCError::Network(NetworkError::new(&other)),
        })?;
        wire::decode(&body).map_err(|error| RPCError::Network(NetworkError::new(&error)))
    }
}

impl RaftNetworkV2<Types> for Network {
    type SnapshotData = SnapshotTransfer;

    async fn append_entries(
        &mut self,
        request: AppendEntriesRequest<Types>,
        option: RPCOption,
    ) -> Result<AppendResult<Types>, RPCError<Types>> {
        let within = option.hard_ttl().max(APPEND_TIMEOUT);
        let answer: AppendAnswer = self.request(Kind::Append, &request, within).await?;
        Ok(answer.into_result(request.prev_log_id, request.last_log_id()))
    }

    async fn vote(
        &mut self,
        request: VoteRequest<Types>,
        option: RPCOption,
    ) -> Result<VoteResponse<Types>, RPCError<Types>> {
        self.request(Kind::Vote, &request, option.hard_ttl()).await
    }

    async fn pre_vote(
        &mut self,
        request: VoteRequest<Types>,
        option: RPCOption,
    ) -> Result<VoteResponse<Types>, RPCError<Types>> {
        self.request(Kind::PreVote, &request, option.hard_ttl()).await
    }

    async fn full_snapshot(
        &mut self,
        vote: Vote,
        snapshot: Snapshot,
        cancel: impl Future<Output = ReplicationClosed> + Send + 'static,
        _option: RPCOption,
    ) -> Result<SnapshotResponse<Types>, StreamingError<Types>> {
        let lost = |error: RequestError| StreamingError::Unreachable(Unreachable::new(&error));
        let sending = async {
            let chunk = Duration::from_millis(CHUNK_MS);
            self.link
                .request(Kind::SnapshotBegin, &wire::encode(&(&vote, &snapshot.meta)), chunk)
                .await
                .map_err(lost)?;
            for bytes in snapshot.snapshot.chunks() {
                let bytes = bytes.map_err(|error| StreamingError::Network(NetworkError::new(&error)))?;
                self.link.request(Kind::SnapshotChunk, &bytes, chunk).await.map_err(lost)?;
            }
            let ended =
                self.link.request(Kind::SnapshotEnd, &[], Duration::from_millis(INSTALL_MS)).await.map_err(lost)?;
            wire::decode(&ended).map_err(|error| StreamingError::Network(NetworkError::new(&error)))
        };
        tokio::select! {
            sent = sending => sent,
            closed = cancel => Err(closed.into()),
        }
    }

    async fn transfer_leader(
        &mut self,
        request: TransferLeaderRequest<Types>,
        option: RPCOption,
    ) -> Result<TransferLeaderResponse<Types>, RPCError<Types>> {
        self.request(Kind::TransferLeader, &request, option.hard_ttl()).await
    }

    fn backoff(&self) -> Option<Backoff> {
        Some(Backoff::new(std::iter::repeat(Duration::from_millis(20))))
    }
}
