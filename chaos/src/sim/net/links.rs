//! The simulated network, as openraft and the replica use it.

use std::time::Duration;

use futures_util::future::BoxFuture;
use lyncpin_cluster::health::{PROBE_TIMEOUT, Probe};
use lyncpin_cluster::machine::Command;
use lyncpin_cluster::raft::{Types, Vote, Voter};
use lyncpin_cluster::replica::{PROPOSAL_MS, Peers, Proposed};
use lyncpin_cluster::snapshot::SnapshotTransfer;
use lyncpin_cluster::store::CommitError;
use lyncpin_cluster::voter_states::{COMPARE_TIMEOUT, VoterState};
use openraft::errors::{NetworkError, RPCError, ReplicationClosed, StreamingError, Unreachable};
use openraft::network::{Backoff, RPCOption, RaftNetworkFactory, RaftNetworkV2};
use openraft::raft::{
    AppendEntriesRequest, AppendResult, SnapshotResponse, TransferLeaderRequest, TransferLeaderResponse, VoteRequest,
    VoteResponse,
};
use openraft::type_config::alias::SnapshotOf;

use super::{Answer, Net, NoAnswer, PeerRequest};

/// The time limit for an append, as in the product's links. openraft's own time limit for an append is one heartbeat.
const APPEND_MS: u64 = 2_000;
const INSTALL_MS: u64 = 60_000;

/// The network as one node's consensus sees it.
#[derive(Clone)]
pub struct Links {
    pub(super) net: Net,
    pub(super) own: u64,
}

impl Peers for Links {
    fn propose(&self, leader: u64, command: Command) -> BoxFuture<'static, Proposed> {
        let Self { net, own } = self.clone();
        Box::pin(async move {
            let within = Duration::from_millis(PROPOSAL_MS);
            match net.request(own, leader, PeerRequest::Propose(command), within).await {
                Ok(Answer::Propose(proposed)) => proposed,
                Err(NoAnswer::TimedOut) => Proposed::Failed(CommitError::TimedOut),
                _ => Proposed::Failed(CommitError::Lost),
            }
        })
    }

    fn read_index(&self, leader: u64) -> BoxFuture<'static, Result<Option<u64>, CommitError>> {
        let Self { net, own } = self.clone();
        Box::pin(async move {
            match net.request(own, leader, PeerRequest::ReadIndex, Duration::from_millis(PROPOSAL_MS)).await {
                Ok(Answer::ReadIndex(read)) => read,
                _ => Err(CommitError::NoQuorum),
            }
        })
    }

    fn compare(&self, voter: u64, voter_state: VoterState) -> BoxFuture<'static, Option<VoterState>> {
        let Self { net, own } = self.clone();
        Box::pin(async move {
            match net.request(own, voter, PeerRequest::VoterState(voter_state), COMPARE_TIMEOUT).await {
                Ok(Answer::VoterState(answer)) => Some(answer),
                _ => None,
            }
        })
    }

    fn probe(&self, voter: u64, probe: Probe) -> BoxFuture<'static, bool> {
        let Self { net, own } = self.clone();
        Box::pin(async move { net.request(own, voter, PeerRequest::Probe(probe), PROBE_TIMEOUT).await.is_ok() })
    }
}

impl RaftNetworkFactory<Types> for Links {
    type Network = Network;

    async fn new_client(&mut self, target: u64, _: &Voter) -> Network {
        Network { links: self.clone(), target, asks: PeerRequest::Append }
    }

    async fn new_heartbeat_client(&mut self, target: u64, _: &Voter) -> Network {
        Network { links: self.clone(), target, asks: PeerRequest::Heartbeat }
    }
}

pub struct Network {
    links: Links,
    target: u64,
    /// The kind of request that carries an append.
    asks: fn(AppendEntriesRequest<Types>) -> PeerRequest,
}

impl Network {
    async fn request(&self, request: PeerRequest, within: Duration) -> Result<Answer, NoAnswer> {
        self.links.net.request(self.links.own, self.target, request, within).await
    }
}

fn failed(reason: NoAnswer) -> RPCError<Types> {
    match reason {
        NoAnswer::Gone => RPCError::Unreachable(Unreachable::new(&reason)),
        NoAnswer::TimedOut | NoAnswer::Failed => RPCError::Network(NetworkError::new(&reason)),
    }
}

impl RaftNetworkV2<Types> for Network {
    type SnapshotData = SnapshotTransfer;

    async fn append_entries(
        &mut self,
        request: AppendEntriesRequest<Types>,
        option: RPCOption,
    ) -> Result<AppendResult<Types>, RPCError<Types>> {
        let within = option.hard_ttl().max(Duration::from_millis(APPEND_MS));
        let (previous, last) = (request.prev_log_id, request.last_log_id());
        match self.request((self.asks)(request), within).await {
            Ok(Answer::Append(answer)) => Ok(answer.into_result(previous, last)),
            Ok(_) => Err(failed(NoAnswer::Failed)),
            Err(error) => Err(failed(error)),
        }
    }

    async fn vote(
        &mut self,
        request: VoteRequest<Types>,
        option: RPCOption,
    ) -> Result<VoteResponse<Types>, RPCError<Types>> {
        match self.request(PeerRequest::Vote(request), option.hard_ttl()).await {
            Ok(Answer::Vote(answer)) => Ok(answer),
            Ok(_) => Err(failed(NoAnswer::Failed)),
            Err(error) => Err(failed(error)),
        }
    }

    async fn pre_vote(
        &mut self,
        request: VoteRequest<Types>,
        option: RPCOption,
    ) -> Result<VoteResponse<Types>, RPCError<Types>> {
        match self.request(PeerRequest::PreVote(request), option.hard_ttl()).await {
            Ok(Answer::Vote(answer)) => Ok(answer),
            Ok(_) => Err(failed(NoAnswer::Failed)),
            Err(error) => Err(failed(error)),
        }
    }

    async fn full_snapshot(
        &mut self,
        vote: Vote,
        snapshot: SnapshotOf<Types, SnapshotTransfer>,
        cancel: impl Future<Output = ReplicationClosed> + Send + 'static,
        _option: RPCOption,
    ) -> Result<SnapshotResponse<Types>, StreamingError<Types>> {
        // The chunks are sent over the network: the other host cannot read this one's disk.
        let image = snapshot.snapshot.open().map_err(|error| StreamingError::Network(NetworkError::new(&error)))?;
        let snapshot =
            openraft::storage::Snapshot { meta: snapshot.meta, snapshot: SnapshotTransfer::SnapshotImage(image) };
        let sending = self.request(PeerRequest::Snapshot(vote, snapshot), Duration::from_millis(INSTALL_MS));
        tokio::select! {
            biased;
            sent = sending => match sent {
                Ok(Answer::Snapshot(answer)) => Ok(answer),
                Ok(_) => Err(StreamingError::Network(NetworkError::new(&NoAnswer::Failed))),
                Err(error) => Err(StreamingError::Unreachable(Unreachable::new(&error))),
            },
            closed = cancel => Err(closed.into()),
        }
    }

    async fn transfer_leader(
        &mut self,
        request: TransferLeaderRequest<Types>,
        option: RPCOption,
    ) -> Result<TransferLeaderResponse<Types>, RPCError<Types>> {
        match self.request(PeerRequest::TransferLeader(request), option.hard_ttl()).await {
            Ok(Answer::TransferLeader(answer)) => Ok(answer),
            Ok(_) => Err(failed(NoAnswer::Failed)),
            Err(error) => Err(failed(error)),
        }
    }

    fn backoff(&self) -> Option<Backoff> {
        Some(Backoff::new(std::iter::repeat(Duration::from_millis(20))))
    }
}
