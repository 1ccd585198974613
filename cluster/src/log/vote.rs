//! The log's vote: when it is stored, and what a restart finds of it.

use std::io;

use super::writer::{Done, Job};
use super::{Log, LogProgress};
use crate::raft::{Vote, Voter};

/// After a crash, the vote is between this one and the ceiling.
pub(crate) struct UncertainVote {
    pub at_least: Vote,
    /// If a higher vote was counted, one of these nodes has it.
    pub nodes: Vec<(u64, Voter)>,
}

impl Log {
    /// `None`: the vote is exact, or cannot be recovered.
    pub(crate) fn uncertain_vote(&self) -> Option<UncertainVote> {
        let tail = self.tail();
        let reservation = tail.stored_votes.last()?.reservation.as_ref()?;
        let followed = tail.last().map(|id| Vote { leader_id: *id.committed_leader_id(), committed: true });
        let nodes = reservation.nodes.iter().map(|id| Some((*id, tail.membership().get_node(id)?.clone())));
        Some(UncertainVote {
            at_least: followed.filter(|followed| *followed > reservation.vote).unwrap_or(reservation.vote),
            nodes: nodes.collect::<Option<_>>()?,
        })
    }

    /// From now on votes wait for no sync. `recovered` replaces the ceiling. The caller must obey
    /// [`LogProgress::is_overtaken`].
    pub(crate) async fn reserve_terms(&self, recovered: Option<Vote>) -> io::Result<LogProgress> {
        let vote = {
            let mut tail = self.tail();
            tail.reserves_terms = true;
            recovered.or(tail.vote)
        };
        if let Some(vote) = vote {
            self.store_vote(vote).await?;
        }
        Ok(self.0.progress.clone())
    }

    /// Resolves when a restart would respect this vote.
    pub(super) async fn store_vote(&self, vote: Vote) -> io::Result<()> {
        let mut writes = Vec::new();
        let (acknowledged, required) = {
            let mut tail = self.tail();
            tail.vote = Some(vote);
            self.0.progress.set_overtaken(tail.changes);
            tail.renew_vote(&mut writes)?;
            let acknowledged = (!writes.is_empty()).then(|| tail.count_change());
            (acknowledged, tail.stored_votes.required_change(vote, tail.reserved_for().as_ref()))
        };
        if acknowledged.is_some() {
            self.0.queue.push(Job { writes, acknowledged, done: Done::Nothing });
        }
        self.0.progress.synced(required).await
    }

    /// Ends the reservation. Resolves when everything queued is durable.
    pub(super) async fn store_exact_vote(&self) -> io::Result<()> {
        let mut writes = Vec::new();
        let acknowledged = {
            let mut tail = self.tail();
            if std::mem::take(&mut tail.reserves_terms) {
                tail.renew_vote(&mut writes)?;
            }
            (!writes.is_empty()).then(|| tail.count_change())
        };
        self.durable(writes, acknowledged).await
    }
}
