//! A follower's answer to its leader: in time for the lease, however long its disk takes.
//!
//! openraft answers an append only when its entries are durable, and until then the leader sends no newer ones. So the
//! follower answers earlier, with the part of the log that *is* durable.
//!
//! An answer means two things, and both still hold:
//!
//! * "These entries are durable." An early answer names only entries that were synced under this leader.
//! * "I follow you, and grant no vote for one lease." This promise was never on disk. openraft makes it in memory,
//!   when it accepts the append. An early answer is sent only after that.
//!
//! The leader counts its lease from the sending, the follower from the arrival. Neither includes a sync.

use std::time::Duration;

use openraft::async_runtime::WatchReceiver;
use openraft::errors::{Fatal, RaftError};
use openraft::raft::AppendEntriesRequest;
use openraft::type_config::TypeConfigExt;
use openraft::type_config::alias::InstantOf;
use tokio::time::{Instant, sleep};

use super::{NO_LEADER_DELAY_MS, Proposed, Replica};
use crate::log::LogProgress;
use crate::machine::Command;
use crate::raft::{APPEND_ENTRIES_MAX, LogId, Types, Vote};
use crate::runtime;
use crate::store::CommitError;
use crate::wire::AppendAnswer;

/// One message cannot carry more. This node gets no newer entry while its disk hangs, so it cannot serve. It answers
/// only after the sync, and so loses its lease.
fn is_left_behind(committed: u64, synced: Option<u64>) -> bool {
    committed > synced.unwrap_or(0) + APPEND_ENTRIES_MAX
}

impl Replica {
    /// Answers the leader's entries or heartbeat, and renews the lease.
    pub async fn answer_append(&self, request: AppendEntriesRequest<Types>) -> Result<AppendAnswer, RaftError<Types>> {
        self.refuse_if_cut(&request.vote, true).await?;
        if self.refuses_append(&request).await {
            return self.refuse().await;
        }
        let (arrived, offered) = (Instant::now(), Types::now());
        let (vote, previous) = (request.vote, request.prev_log_id);
        let last = request.entries.last().map(|entry| entry.log_id);
        let response = tokio::select! {
            biased;
            response = self.answer_when_durable(request) => response?,
            Some(response) = self.answer_early(vote, previous, last, offered), if last.is_some() => response,
        };
        if !matches!(response, AppendAnswer::HigherVote(_)) {
            self.renew_from(arrived);
        }
        Ok(response)
    }

    async fn answer_when_durable(
        &self,
        request: AppendEntriesRequest<Types>,
    ) -> Result<AppendAnswer, RaftError<Types>> {
        // A new leader's heartbeats name no entry.
        let names_entries = request.prev_log_id.is_some() || !request.entries.is_empty();
        let committed = request.leader_commit.map_or(0, |id| id.index());
        let answer = AppendAnswer::of(self.0.raft.append_entries(request).await?);
        let Some(log) = self.0.log.as_ref().filter(|_| answer == AppendAnswer::Success) else { return Ok(answer) };
        if is_left_behind(committed, log.synced_index()) {
            log.all_synced().await.map_err(|_| Fatal::Stopped)?;
        }
        if names_entries && log.is_overtaken() {
            log.caught_up().await.map_err(|_| Fatal::Stopped)?;
        }
        Ok(answer)
    }

    /// The log, while openraft counts entries as durable that are not.
    fn overtaken_log(&self) -> Option<&LogProgress> {
        self.0.log.as_ref().filter(|log| log.is_overtaken())
    }

    /// The answer before the sync. `None`: there is none, and the leader must wait. `last`: of the new entries.
    ///
    /// After a partial answer the leader sends the rest again, with its newer entries. So this node applies what the
    /// other two have committed, and its own users do not wait for its disk.
    async fn answer_early(
        &self,
        vote: Vote,
        previous: Option<LogId>,
        last: Option<LogId>,
        offered: InstantOf<Types>,
    ) -> Option<AppendAnswer> {
        sleep(self.0.timers.heartbeat()).await;
        let following = self.0.raft.with_raft_state(move |state| {
            let is_accepted = *state.vote_ref() == vote && state.vote_last_modified() >= Some(offered);
            is_accepted.then(|| state.cluster_committed().map_or(0, |id| id.index()))
        });
        let committed = following.await.ok()??;
        let durable = self.0.raft.watch_log_progress().get().filter(|flushed| flushed.vote == vote)?.last_log_id;
        let durable = durable.filter(|_| self.overtaken_log().is_none());
        let synced = self.0.log.as_ref().map_or(durable.map(|id| id.index()), LogProgress::synced_index);
        if durable < previous || is_left_behind(committed, synced) {
            return None;
        }
        Some(if durable >= last { AppendAnswer::Success } else { AppendAnswer::PartialSuccess(durable) })
    }

    fn renew_from(&self, arrived: Instant) {
        let Some(gap) = self.0.lease.renew_from(arrived) else { return };
        let replica = self.clone();
        let catching_up = move || {
            let replica = replica.clone();
            async move {
                while let Err(error) = replica.follow_up().await {
                    // A voter that has stopped applies nothing more, whatever its leader answers.
                    let has_stopped = replica.0.raft.metrics().borrow_watched().running_state.is_err();
                    if error == CommitError::Closed || has_stopped {
                        return;
                    }
                    sleep(Duration::from_millis(NO_LEADER_DELAY_MS)).await;
                }
                replica.0.lease.close_gap(gap);
            }
        };
        runtime::spawn_on(&self.0.runtime, runtime::again_after_panic("catching up", catching_up));
    }

    /// Whether the cluster commits an entry within one lease. The entry changes nothing.
    pub(crate) async fn commits_promptly(&self) -> bool {
        let Some(leader) = self.leader() else { return false };
        let nothing = Command::Raise { level: 0 };
        let committing = async {
            match leader == self.0.id {
                true => self.propose_here(nothing).await,
                false => self.0.peers.propose(leader, nothing).await,
            }
        };
        matches!(tokio::time::timeout(self.0.timers.lease(), committing).await, Ok(Proposed::Reply { .. }))
    }
}
