//! A voter's answers to candidates, and the recovery of its vote at a start.
//!
//! A vote is granted from memory, below a ceiling on the disk (`log/vote.rs`). After a crash the voter may always
//! continue from that ceiling, but its higher term would depose a working leader. So it first asks *all* other nodes for
//! their votes, and continues from the highest. That is as safe:
//!
//! * A forgotten vote for another node matters only if that node has counted it. Then its own vote is at least as high.
//! * A forgotten vote for itself matters only if another node has granted or followed it. Then that node has it.
//! * A node answers only after its own recovery. If two have forgotten a vote, the first one uses its ceiling.
//!
//! No start can tell whether its store has gone back in time. So every start asks, and takes two precautions:
//!
//! * If it lacks the answers, it skips a random number of terms. Otherwise two reverted voters could use a term again,
//!   and give the same ids to other entries. No comparison of ids would show that.
//! * For a moment it elects no candidate whose log is older than one that it was shown. It may have acknowledged that log.
//!
//! A follower has also promised its leader to grant no vote for one lease. openraft renews that promise at a start, if the
//! vote still names that leader as elected. Otherwise the start waits for one lease.

use futures_util::future::join_all;
use openraft::errors::RaftError;
use openraft::network::{NetVote, RPCOption, RaftNetworkFactory};
use openraft::raft::{VoteRequest, VoteResponse};
use tokio::time::{Instant, sleep_until, timeout};

use super::Replica;
use crate::log::{FoundVote, Log, NO_CANDIDATE};
use crate::raft::{LogId, Timers, Types, Vote};
use crate::runtime;
use crate::voter_states::VoterStates;

/// A starting voter waits this many leases for the others' votes. It must connect to them first.
const RECOVERY_LEASES: u32 = 3;
/// Two starts from the same store skip to the same term once in this many times.
const SKIPPED_TERMS: u64 = 65_536;

/// The vote from which this voter continues. `None`: it has never voted.
pub(super) async fn recover(
    id: u64,
    log: &Log,
    network: &mut impl RaftNetworkFactory<Types>,
    timers: Timers,
    voter_states: &VoterStates,
) -> Option<Vote> {
    let FoundVote { at_least, at_most, nodes } = log.found_vote()?;
    let (within, promised_until) = (timers.lease() * RECOVERY_LEASES, Instant::now() + timers.lease());
    // Every voter refuses this pre-vote, and returns its own vote. With an older log, a witness would campaign.
    let newest = LogId::new(Vote::new(u64::MAX, NO_CANDIDATE).leader_id, 0);
    let mut requests = Vec::new();
    for (other, voter) in nodes.iter().filter(|(other, _)| *other != id) {
        // The other node sends no requests on this connection. They would wait for the end of the recovery.
        let mut client = network.new_heartbeat_client(*other, voter).await;
        let request = VoteRequest::new(Vote::new(0, NO_CANDIDATE), Some(newest));
        requests.push(async move { timeout(within, client.pre_vote(request, RPCOption::new(within))).await });
    }
    let requested = requests.len();
    // A network without pre-votes grants them without asking.
    let answers = join_all(requests).await.into_iter().flatten().flatten().filter(|answer| !answer.vote_granted);
    let answers: Vec<VoteResponse<Types>> = answers.collect();
    let newest_log = answers.iter().filter_map(|answer| answer.last_log_id).max();
    voter_states.lock().floor = newest_log.map(|last| (last, Instant::now() + within));
    let votes = answers.iter().map(|answer| answer.vote);
    let highest = votes.fold(at_least, |highest, vote| if vote > highest { vote } else { highest });
    let is_exact = at_least == at_most;
    // A voter without a membership is joining, and does not campaign.
    let is_recovered =
        (!answers.is_empty() && (is_exact || answers.len() == requested)) || (nodes.is_empty() && is_exact);
    if requested > 0 && !(is_recovered && highest.committed) {
        sleep_until(promised_until).await;
    }
    if is_recovered {
        return Some(highest);
    }
    if !is_exact && requested > 0 {
        tracing::info!("this voter was not stopped in order, and another one does not answer: an election follows");
    }
    let skipped = 1 + runtime::random().unwrap_or_default() % SKIPPED_TERMS;
    // A single voter is elected without a time-out only if it has voted for itself.
    let candidate = if requested == 0 && !nodes.is_empty() { id } else { NO_CANDIDATE };
    Some(Vote::new(highest.leader_id.term.max(at_most.leader_id.term) + skipped, candidate))
}

impl Replica {
    pub async fn answer_vote(&self, request: VoteRequest<Types>) -> Result<VoteResponse<Types>, RaftError<Types>> {
        self.refuse_if_cut(&request.vote, false).await?;
        if self.refuses_candidate(&request) {
            return self.refuse().await;
        }
        let last = request.last_log_id;
        self.0.raft.vote(request).await.inspect(|response| self.notice_older_log(last, response))
    }

    pub async fn answer_pre_vote(&self, request: VoteRequest<Types>) -> Result<VoteResponse<Types>, RaftError<Types>> {
        self.refuse_if_cut(&request.vote, false).await?;
        if self.refuses_candidate(&request) {
            return self.refuse().await;
        }
        let last = request.last_log_id;
        self.0.raft.pre_vote(request).await.inspect(|response| self.notice_older_log(last, response))
    }

    fn refuses_candidate(&self, request: &VoteRequest<Types>) -> bool {
        let floor = self.0.voter_states.lock().floor.filter(|(_, until)| Instant::now() < *until);
        let is_older = floor.is_some_and(|(floor, _)| request.last_log_id < Some(floor));
        is_older || self.refuses(request.vote.leader_id.node_id)
    }

    /// Whether this voter's term comes from a ceiling. No candidate stands in such a term.
    pub(crate) async fn has_no_candidate(&self) -> bool {
        self.0.raft.with_raft_state(|state| state.vote_ref().leader_id.node_id).await == Ok(NO_CANDIDATE)
    }

    fn notice_older_log(&self, last_of_candidate: Option<LogId>, response: &VoteResponse<Types>) {
        if !response.vote_granted && response.last_log_id > last_of_candidate {
            self.0.lease.notify_older_log();
        }
    }
}
