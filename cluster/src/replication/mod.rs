//! Decides when the leader sends its entries. It wraps any network, real or simulated.
//! It sends none to a voter from which [`Health`] has cut this one off.

mod contact;
mod heartbeat;
mod pipeline;

use std::collections::BTreeMap;
use std::io;
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::{BoxFuture, ready};
use futures_util::stream::{self, BoxStream};
use futures_util::{Stream, StreamExt};
use openraft::errors::{RPCError, ReplicationClosed, StreamingError, Unreachable};
use openraft::network::{
    Backoff, NetBackoff, NetSnapshot, NetStreamAppend, NetTransferLeader, NetVote, RPCOption, RaftNetworkFactory,
};
use openraft::raft::{
    AppendError, SnapshotResponse, TransferLeaderRequest, TransferLeaderResponse, VoteRequest, VoteResponse,
};
use openraft::type_config::alias::SnapshotOf;
use parking_lot::Mutex;
use tokio::time::Instant;

use self::contact::Contact;
use self::pipeline::{Outcome, Pipeline, Request, Route};
use crate::health::Health;
use crate::log::{LogProgress, NO_CANDIDATE};
use crate::membership::node_number;
use crate::mutant::{Mutant, mutant};
use crate::raft::{LogId, Types, Vote, Voter};
use crate::voter_states::VoterStates;

/// A network whose appends go through a [`Pipeline`].
pub(crate) struct Replication<N> {
    network: N,
    pub distance: Arc<Distance>,
    pub health: Arc<Health>,
    voter_states: Arc<VoterStates>,
    /// By node number.
    contacts: BTreeMap<u64, Arc<Contact>>,
    prompt_at: Arc<Mutex<Option<Instant>>>,
    log: Option<LogProgress>,
}

/// The way to one voter.
pub(crate) struct Client<C> {
    /// At least one. Each carries one request at a time.
    lanes: Vec<C>,
    route: Route,
}

/// Stops the messages to one voter while this one has cut itself off from it.
#[derive(Default)]
struct Gate {
    health: Arc<Health>,
    voter_states: Arc<VoterStates>,
    target: u64,
    is_heartbeat: bool,
}

impl Gate {
    #[allow(clippy::result_large_err, reason = "the error is openraft's")]
    fn check(&self) -> Result<(), RPCError<Types>> {
        if self.health.sends(self.target, self.is_heartbeat) && self.voter_states.lock().exclusion.is_none() {
            return Ok(());
        }
        Err(Unreachable::new(&io::Error::other("this voter cannot store with that one")).into())
    }

    /// Sends one append or heartbeat, and returns its outcome.
    async fn exchange<C: NetStreamAppend<Types>>(
        &self,
        lane: &mut C,
        request: Request,
        option: RPCOption,
    ) -> Option<Outcome> {
        if let Err(error) = self.check() {
            return Some(Err(error));
        }
        let vote = request.vote;
        let before = self.voter_states.lock().acknowledged(self.target, vote);
        let outcome = match lane.stream_append(stream::iter([request]), option).await {
            Ok(mut outcomes) => outcomes.next().await?,
            Err(error) => Err(error),
        };
        Some(self.inspect(vote, before, outcome))
    }

    /// Withholds a conflict at an entry that the voter had acknowledged `before` the append was sent.
    #[allow(clippy::result_large_err, reason = "the error is openraft's")]
    fn inspect(&self, vote: Vote, before: Option<LogId>, outcome: Outcome) -> Outcome {
        let mut voter_states = self.voter_states.lock();
        match &outcome {
            Ok(Ok(stored)) => voter_states.record_stored(self.target, vote, *stored),
            Ok(Err(AppendError::Conflict { log_id: lost, .. }))
                if Some(*lost) <= before && !voter_states.record_lost(self.target, *lost) =>
            {
                return Err(Unreachable::new(&io::Error::other("that voter has older data than it had")).into());
            }
            Ok(Err(AppendError::HigherVote(higher))) => {
                return Ok(Err(AppendError::HigherVote(past_forgotten_term(*higher, vote))));
            }
            _ => {}
        }
        outcome
    }
}

/// The vote that a leader or candidate takes from an answer. If a higher vote names the sender itself, its store has gone
/// back in time. It must skip that term, in which it would give the ids of committed entries to other ones.
fn past_forgotten_term(answered: Vote, sent: Vote) -> Vote {
    let is_forgotten = answered.leader_id.node_id == sent.leader_id.node_id && answered.leader_id > sent.leader_id;
    if is_forgotten && !mutant(Mutant::ForgottenTermResumed) {
        Vote::new(answered.leader_id.term + 1, NO_CANDIDATE)
    } else {
        answered
    }
}

impl<N> Replication<N> {
    pub fn new(network: N, log: Option<LogProgress>, voter_states: Arc<VoterStates>) -> Self {
        let (distance, health, contacts, prompt_at) = Default::default();
        Self { network, distance, health, voter_states, contacts, prompt_at, log }
    }

    fn client<C>(&mut self, lanes: Vec<C>, target: u64, voter: &Voter, is_heartbeat: bool) -> Client<C> {
        let (distance, prompt_at) = (self.distance.clone(), self.prompt_at.clone());
        let gate = Gate { health: self.health.clone(), voter_states: self.voter_states.clone(), target, is_heartbeat };
        let contact = self.contacts.entry(node_number(target)).or_default().clone();
        Client { lanes, route: Route { role: voter.role, distance, prompt_at, log: self.log.clone(), gate, contact } }
    }
}

impl<N: RaftNetworkFactory<Types>> RaftNetworkFactory<Types> for Replication<N> {
    type Network = Client<N::Network>;

    async fn new_client(&mut self, target: u64, voter: &Voter) -> Self::Network {
        let mut lanes = Vec::with_capacity(WINDOW_MAX);
        for _ in 0..WINDOW_MAX {
            lanes.push(self.network.new_client(target, voter).await);
        }
        self.client(lanes, target, voter, false)
    }

    async fn new_heartbeat_client(&mut self, target: u64, voter: &Voter) -> Self::Network {
        let mut lanes = Vec::with_capacity(heartbeat::COPIES_MAX);
        for _ in 0..heartbeat::COPIES_MAX {
            lanes.push(self.network.new_heartbeat_client(target, voter).await);
        }
        self.client(lanes, target, voter, true)
    }

    async fn new_snapshot_client(&mut self, target: u64, voter: &Voter) -> Self::Network {
        let lane = self.network.new_snapshot_client(target, voter).await;
        self.client(vec![lane], target, voter, false)
    }
}

impl<C: NetStreamAppend<Types>> NetStreamAppend<Types> for Client<C> {
    fn stream_append<'s, S>(
        &'s mut self,
        mut requests: S,
        option: RPCOption,
    ) -> BoxFuture<'s, Result<BoxStream<'s, Outcome>, RPCError<Types>>>
    where
        S: Stream<Item = Request> + Send + Unpin + 'static,
    {
        if self.route.gate.is_heartbeat {
            let outcome =
                async move { heartbeat::send(&mut self.lanes, &self.route, requests.next().await?, option).await };
            return Box::pin(ready(Ok(stream::once(outcome).filter_map(ready).boxed())));
        }
        let pipeline = Pipeline::new(&mut self.lanes, &self.route, requests.boxed(), option);
        let outcomes = stream::unfold(pipeline, |mut pipeline| async { Some((pipeline.next().await?, pipeline)) });
        Box::pin(ready(Ok(outcomes.boxed())))
    }
}

impl<C: NetVote<Types>> NetVote<Types> for Client<C> {
    async fn vote(
        &mut self,
        request: VoteRequest<Types>,
        option: RPCOption,
    ) -> Result<VoteResponse<Types>, RPCError<Types>> {
        self.route.gate.check()?;
        let sent = request.vote;
        let response = self.lanes[0].vote(request, option).await?;
        Ok(VoteResponse { vote: past_forgotten_term(response.vote, sent), ..response })
    }

    async fn pre_vote(
        &mut self,
        request: VoteRequest<Types>,
        option: RPCOption,
    ) -> Result<VoteResponse<Types>, RPCError<Types>> {
        self.route.gate.check()?;
        let sent = request.vote;
        let response = self.lanes[0].pre_vote(request, option).await?;
        Ok(VoteResponse { vote: past_forgotten_term(response.vote, sent), ..response })
    }
}

impl<C: NetSnapshot<Types>> NetSnapshot<Types> for Client<C> {
    type SnapshotData = C::SnapshotData;

    async fn full_snapshot(
        &mut self,
        vote: Vote,
        snapshot: SnapshotOf<Types, Self::SnapshotData>,
        cancel: impl Future<Output = ReplicationClosed> + Send + 'static,
        option: RPCOption,
    ) -> Result<SnapshotResponse<Types>, StreamingError<Types>> {
        let response = self.lanes[0].full_snapshot(vote, snapshot, cancel, option).await?;
        Ok(SnapshotResponse::new(past_forgotten_term(response.vote, vote)))
    }
}

impl<C: NetTransferLeader<Types>> NetTransferLeader<Types> for Client<C> {
    async fn transfer_leader(
        &mut self,
        request: TransferLeaderRequest<Types>,
        option: RPCOption,
    ) -> Result<TransferLeaderResponse<Types>, RPCError<Types>> {
        self.lanes[0].transfer_leader(request, option).await
    }
}

impl<C: NetBackoff<Types>> NetBackoff<Types> for Client<C> {
    fn backoff(&self) -> Option<Backoff> {
        self.lanes[0].backoff()
    }
}

/// A slow line must carry this many entries within the time limit of an append.
const WINDOW_MAX: usize = 16;
/// The window has one more entry for each such part of the round trip.
const ENTRY_MS: u128 = 4;
/// Longer than the time between two heartbeats. They wait for no disk, so a slow disk does not count as distance.
const PERIOD: Duration = Duration::from_millis(200);

/// The shortest round trip of an append or heartbeat, in the last two periods.
#[derive(Default)]
pub(crate) struct Distance(Mutex<Periods>);

#[derive(Default)]
struct Periods {
    began: Option<Instant>,
    current: Duration,
    previous: Duration,
}

impl Distance {
    /// A voter has just answered a request that was sent at this time.
    fn record_answer(&self, sent_at: Instant) {
        let (now, mut periods) = (Instant::now(), self.0.lock());
        if periods.began.is_some_and(|began| now - began < PERIOD) {
            periods.current = periods.current.min(now - sent_at);
        } else {
            *periods = Periods { began: Some(now), current: now - sent_at, previous: periods.current };
        }
    }

    /// Further entries are sent to a voter while fewer than this many are unanswered. With a near voter it is 1:
    /// few large messages cost less than many small ones.
    pub(crate) fn window(&self) -> usize {
        let periods = self.0.lock();
        let entries = 1 + periods.current.min(periods.previous).as_millis() / ENTRY_MS;
        usize::try_from(entries).map_or(WINDOW_MAX, |entries| entries.min(WINDOW_MAX))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_leader_does_not_resume_a_term_that_it_has_forgotten() {
        let answer = |higher| {
            let outcome = Ok(Err(AppendError::HigherVote(higher)));
            Gate::default().inspect(Vote::new_committed(5, 2), None, outcome).unwrap().unwrap_err()
        };
        assert_eq!(answer(Vote::new_committed(9, 2)), AppendError::HigherVote(Vote::new(10, NO_CANDIDATE)));
        assert_eq!(answer(Vote::new_committed(9, 1)), AppendError::HigherVote(Vote::new_committed(9, 1)));
    }
}
