//! A voter's answers to candidates: an election succeeds, however long the disks take.
//!
//! A vote must be durable before it is granted, but a candidate waits only `election_min_ms` for it. On slow disks
//! every election would time out. So a voter with a slow disk stores its vote when it grants the *pre-vote*. The
//! candidate repeats pre-votes in one term until one is answered in time. Its real request then needs no sync.
//!
//! ```text
//! candidate   pre-vote ···· pre-vote ── stores its vote ── vote ─▶ leads
//! voter          └─ stores the vote ─┘ supports the candidate ─┘
//! ```
//!
//! This changes only when a vote is stored and which pre-votes are refused. Raft is safe with any timing of both.

use std::time::Duration;

use openraft::errors::RaftError;
use openraft::raft::{VoteRequest, VoteResponse};
use parking_lot::Mutex;
use tokio::time::{Instant, sleep};

use super::Replica;
use crate::raft::{Role, Types};

/// A disk counts as slow for this long after a write that took longer than a heartbeat.
const SLOW_FOR: Duration = Duration::from_secs(10);
/// A candidate is supported for this many times the voter's own write. It ends one batch, then stores its vote.
const SUPPORT_WRITES: u32 = 3;

#[derive(Default)]
pub(super) struct Votes {
    slow_at: Mutex<Option<Instant>>,
    /// Locked while a request is answered, so that the next one sees the outcome.
    support: tokio::sync::Mutex<Option<Support>>,
}

/// This voter has stored its vote for a candidate, and does not disturb that election.
#[derive(Clone, Copy)]
struct Support {
    candidate: u64,
    /// Until then the candidate may count the vote. It needs no further pre-vote.
    counted_until: Instant,
    /// Until then this voter grants no pre-vote to another candidate, and does not campaign.
    until: Instant,
}

impl Votes {
    pub(super) fn note_slow_disk(&self) {
        *self.slow_at.lock() = Some(Instant::now());
    }

    fn is_disk_slow(&self) -> bool {
        self.slow_at.lock().is_some_and(|at| at.elapsed() < SLOW_FOR)
    }
}

impl Replica {
    pub async fn answer_vote(&self, request: VoteRequest<Types>) -> Result<VoteResponse<Types>, RaftError<Types>> {
        let counted_until = self.awaited_until();
        self.store_vote(request, counted_until, &mut *self.0.votes.support.lock().await).await
    }

    pub async fn answer_pre_vote(&self, request: VoteRequest<Types>) -> Result<VoteResponse<Types>, RaftError<Types>> {
        let awaited_until = self.awaited_until();
        let (candidate, last) = (request.vote.leader_id, request.last_log_id);
        if candidate.term > last.map_or(0, |id| id.committed_leader_id().term) + 1 {
            // A candidate whose own write was slow sends its request and its next pre-vote together. The request
            // must be first, or the candidate gives up an election that it has won.
            sleep(self.0.timers.heartbeat() / 2).await;
        }
        let mut support = self.0.votes.support.lock().await;
        let asked = Instant::now();
        let mut response = self.0.raft.pre_vote(request.clone()).await?;
        self.notice_older_log(&request, &response);
        if asked.elapsed() > self.0.timers.heartbeat() {
            // Consensus has waited for a write.
            self.0.votes.note_slow_disk();
        }
        let (now, is_slow) = (Instant::now(), self.0.votes.is_disk_slow());
        let disturbs = support.is_some_and(|support| match support.candidate == candidate.node_id {
            true => now < support.counted_until,
            false => now < support.until,
        });
        // Two voters that store each other's vote begin again, and each attempt takes several writes.
        let is_candidate = response.vote.leader_id.node_id == self.0.id && !response.vote.committed;
        let insists = is_slow && is_candidate && self.0.role == Role::Data && response.last_log_id >= last;
        response.vote_granted &= now < awaited_until && !disturbs && !insists;
        match response.vote_granted && is_slow {
            true => self.store_vote(request, now, &mut support).await,
            false => Ok(response),
        }
    }

    /// Until then the candidate waits for the answer to a request that arrives now.
    fn awaited_until(&self) -> Instant {
        Instant::now() + Duration::from_millis(self.0.timers.election_min_ms)
    }

    /// Whether this voter is storing a vote, or waits for the candidate that has it.
    pub(crate) fn supports_a_candidate(&self) -> bool {
        let Ok(support) = self.0.votes.support.try_lock() else { return true };
        support.is_some_and(|support| Instant::now() < support.until)
    }

    async fn store_vote(
        &self,
        request: VoteRequest<Types>,
        counted_until: Instant,
        support: &mut Option<Support>,
    ) -> Result<VoteResponse<Types>, RaftError<Types>> {
        let started_at = Instant::now();
        let response = self.0.raft.vote(request.clone()).await?;
        self.notice_older_log(&request, &response);
        if response.vote_granted {
            let (candidate, took) = (request.vote.leader_id.node_id, started_at.elapsed());
            let mut until = support.map_or(counted_until, |support| support.until.max(counted_until));
            if took > self.0.timers.heartbeat() {
                self.0.votes.note_slow_disk();
                until = Instant::now() + self.0.timers.lease() + took * SUPPORT_WRITES;
            }
            *support = Some(Support { candidate, counted_until, until });
        }
        Ok(response)
    }

    fn notice_older_log(&self, request: &VoteRequest<Types>, own: &VoteResponse<Types>) {
        if !own.vote_granted && own.last_log_id > request.last_log_id {
            self.0.lease.notify_older_log();
        }
    }
}
