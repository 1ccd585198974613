//! The log's vote: when it is stored, what a restart finds of it, and the terms that are reserved for it.

use std::collections::BTreeSet;
use std::io;

use serde::{Deserialize, Serialize};

use super::writer::{Done, Job};
use super::{Log, LogProgress};
use crate::raft::{LeaderId, Vote, Voter};

/// The vote that a start finds. After a crash it is between two bounds.
pub(crate) struct FoundVote {
    pub at_least: Vote,
    pub at_most: Vote,
    /// If a vote above `at_least` was counted, one of these nodes has it.
    pub nodes: Vec<(u64, Voter)>,
}

impl Log {
    /// `None`: this voter has never voted.
    pub(crate) fn found_vote(&self) -> Option<FoundVote> {
        let tail = self.tail();
        let at_most = tail.vote?;
        let nodes: Vec<(u64, Voter)> = tail.membership().nodes().map(|(id, voter)| (*id, voter.clone())).collect();
        let is_known = |id: &u64| nodes.iter().any(|(known, _)| known == id);
        let reservation = tail.stored_votes.last().and_then(|stored| stored.reservation.as_ref());
        let Some(reservation) = reservation.filter(|reservation| reservation.nodes.iter().all(is_known)) else {
            return Some(FoundVote { at_least: at_most, at_most, nodes });
        };
        let followed = tail.last().map(|id| Vote { leader_id: *id.committed_leader_id(), committed: true });
        let at_least = followed.filter(|followed| *followed > reservation.vote).unwrap_or(reservation.vote);
        Some(FoundVote { at_least, at_most, nodes })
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

// Terms that are reserved on the disk ahead of time, so that a vote needs no sync.
//
// Raft needs one thing of a stored vote: after a restart, the voter's vote is not lower than one that was counted. An
// upper bound is enough for that. So the disk has a *ceiling*, some terms above the vote. Votes below it stay in memory.
//
// ```text
// term   5          6   7   ···   20   21
//        stored     └─ reserved ──┘    ceiling
// ```
//
// An orderly stop stores the exact vote. After a crash, `replica/votes.rs` recovers it or continues from the ceiling.
// The ceiling is stored in the vote's place and form. So a stored vote without a reservation is read the same way.

/// The distance of a new ceiling from the vote. It is raised in the background when half of the terms are used.
const TERMS: u64 = 16;
/// The node id in a ceiling. No voter has it.
pub(crate) const NO_CANDIDATE: u64 = 0;

/// The vote on the disk. With a reservation, the first two fields are the ceiling.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct StoredVote {
    leader_id: LeaderId,
    committed: bool,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reservation: Option<Reservation>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Reservation {
    /// The exact vote when this was written.
    pub vote: Vote,
    /// Each later vote was for one of these nodes, and was cast while exactly these were the cluster.
    pub nodes: BTreeSet<u64>,
}

impl StoredVote {
    /// `nodes`: those of the cluster. `None`: no terms are reserved.
    fn new(vote: Vote, nodes: Option<&BTreeSet<u64>>) -> Self {
        let reservation = nodes.map(|nodes| Reservation { vote, nodes: nodes.clone() });
        let bound = if reservation.is_some() { Vote::new(vote.leader_id.term + TERMS, NO_CANDIDATE) } else { vote };
        Self { leader_id: bound.leader_id, committed: bound.committed, reservation }
    }

    /// No vote of this voter was higher.
    pub fn upper_bound(&self) -> Vote {
        Vote { leader_id: self.leader_id, committed: self.committed }
    }

    /// Whether a restart from this would respect `vote`. That its candidate has won is no further promise.
    fn covers(&self, vote: Vote, nodes: Option<&BTreeSet<u64>>) -> bool {
        let Some(reservation) = &self.reservation else { return vote.leader_id == self.leader_id };
        let is_known = nodes == Some(&reservation.nodes) && reservation.nodes.contains(&vote.leader_id.node_id);
        vote.leader_id == reservation.vote.leader_id || is_known && vote.leader_id.term < self.leader_id.term
    }

    fn is_current(&self, vote: Vote, nodes: Option<&BTreeSet<u64>>) -> bool {
        let Some(reservation) = &self.reservation else { return nodes.is_none() && vote == self.upper_bound() };
        let has_room = vote.leader_id.term + TERMS / 2 < self.leader_id.term;
        has_room && nodes == Some(&reservation.nodes) && self.covers(vote, nodes)
    }
}

/// The last two votes that were queued for the disk, each with the number of its change.
#[derive(Debug, Default)]
pub(super) struct StoredVotes {
    last: Option<(u64, StoredVote)>,
    previous: Option<(u64, StoredVote)>,
}

impl StoredVotes {
    pub fn loaded(stored: Option<StoredVote>) -> Self {
        Self { last: stored.map(|stored| (0, stored)), previous: None }
    }

    pub fn last(&self) -> Option<&StoredVote> {
        self.last.as_ref().map(|(_, stored)| stored)
    }

    /// Returns what `change` must write, if the last stored vote is outdated.
    pub fn renew(&mut self, vote: Vote, nodes: Option<&BTreeSet<u64>>, change: u64) -> Option<&StoredVote> {
        if self.last().is_some_and(|stored| stored.is_current(vote, nodes)) {
            return None;
        }
        self.previous = self.last.replace((change, StoredVote::new(vote, nodes)));
        self.last()
    }

    /// The change that must be durable before `vote` counts. Call it after [`StoredVotes::renew`].
    pub fn required_change(&self, vote: Vote, nodes: Option<&BTreeSet<u64>>) -> u64 {
        let previous = self.previous.as_ref().filter(|(_, stored)| stored.covers(vote, nodes));
        previous.or(self.last.as_ref()).map_or(0, |(change, _)| *change)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::log::codec;

    /// After change 1 has reserved terms above 5 for nodes 1 to 3: whether change 2 writes, and which one is awaited.
    fn next(vote: Vote, nodes: &[u64]) -> (bool, u64) {
        let (mut stored, nodes) = (StoredVotes::default(), nodes.iter().copied().collect());
        stored.renew(Vote::new(5, 1), Some(&BTreeSet::from([1, 2, 3])), 1);
        (stored.renew(vote, Some(&nodes), 2).is_some(), stored.required_change(vote, Some(&nodes)))
    }

    #[test]
    fn a_vote_waits_for_a_write_only_outside_its_reservation() {
        assert_eq!(next(Vote::new(6, 2), &[1, 2, 3]), (false, 1));
        assert_eq!(next(Vote::new(20, 2), &[1, 2, 3]), (true, 1), "the ceiling is raised in the background");
        assert_eq!(next(Vote::new(21, 2), &[1, 2, 3]), (true, 2), "above the ceiling");
        assert_eq!(next(Vote::new(6, 4), &[1, 2, 3]), (true, 2), "a restart would not ask this candidate");
        assert_eq!(next(Vote::new(6, 1), &[1, 2, 3, 4]), (true, 2), "nor this voter");
        assert_eq!(next(Vote::new_committed(5, 1), &[1, 2, 3, 4]), (true, 1), "the same promise");
    }

    #[test]
    fn the_ceiling_is_stored_in_the_form_of_a_vote() {
        let vote = Vote::new_committed(5, 1);
        let reserved = codec::encode(&StoredVote::new(vote, Some(&BTreeSet::from([1, 2, 3])))).unwrap();
        assert_eq!(codec::decode::<Vote>(&reserved).unwrap(), Vote::new(21, NO_CANDIDATE));
        assert_eq!(codec::encode(&StoredVote::new(vote, None)).unwrap(), codec::encode(&vote).unwrap());
    }
}
