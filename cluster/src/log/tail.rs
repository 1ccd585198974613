//! The log in memory: all entries that are not purged, and how they are stored on the disk.

use std::collections::{BTreeMap, BTreeSet};
use std::io;

use openraft::entry::RaftEntry;

use super::codec;
use super::disk::Write;
use super::fragments::{Name, put};
use super::high_water_mark::AcknowledgedState;
use super::segments::Segments;
use super::vote::{StoredVote, StoredVotes};
use crate::raft::{Entry, LogId, Membership, Vote};

/// Everything written or queued.
#[derive(Default)]
pub(super) struct Tail {
    pub vote: Option<Vote>,
    pub stored_votes: StoredVotes,
    pub reserves_terms: bool,
    /// The number of queued changes of vote and entries. They become durable in this order.
    pub changes: u64,
    /// The memberships among the entries, by index.
    pub memberships: BTreeMap<u64, Membership>,
    pub snapshot_membership: Membership,
    pub committed: Option<LogId>,
    pub purged: Option<LogId>,
    pub entries: BTreeMap<u64, TailEntry>,
    /// How the entries are stored on the disk.
    pub segments: Segments,
    pub bytes: u64,
}

pub(super) struct TailEntry {
    pub entry: Entry,
    pub bytes: u64,
}

impl Tail {
    pub fn last(&self) -> Option<LogId> {
        self.entries.last_key_value().map(|(_, kept)| kept.entry.log_id()).or(self.purged)
    }

    /// The newest membership, committed or not.
    pub fn membership(&self) -> &Membership {
        self.memberships.values().next_back().unwrap_or(&self.snapshot_membership)
    }

    /// The nodes for which terms are reserved. `None`: each vote is stored.
    pub fn reserved_for(&self) -> Option<BTreeSet<u64>> {
        self.reserves_terms.then(|| self.membership().nodes().map(|(id, _)| *id).collect())
    }

    /// Adds the vote to the writes of the next change, if the stored one is outdated.
    pub fn renew_vote(&mut self, writes: &mut Vec<Write>) -> io::Result<()> {
        let nodes = self.reserved_for();
        if let Some(vote) = self.vote
            && let Some(stored) = self.stored_votes.renew(vote, nodes.as_ref(), self.changes + 1)
        {
            put(writes, Name::Vote, &codec::encode(stored)?);
        }
        Ok(())
    }

    /// Call it once for each change that is queued. Returns the disk's state after that change.
    pub fn count_change(&mut self) -> AcknowledgedState {
        self.changes += 1;
        AcknowledgedState::of(self.stored_votes.last().map(StoredVote::upper_bound), self.last())
    }

    pub fn keep(&mut self, entry: Entry, bytes: u64) {
        self.memberships.extend(entry.get_membership().map(|membership| (entry.index(), membership)));
        self.bytes += bytes;
        self.entries.insert(entry.index(), TailEntry { entry, bytes });
    }

    /// Removes and returns the entries before this one.
    pub fn take_before(&mut self, index: u64) -> BTreeMap<u64, TailEntry> {
        self.memberships.retain(|at, _| *at >= index);
        let rest = self.entries.split_off(&index);
        let gone = std::mem::replace(&mut self.entries, rest);
        self.bytes -= gone.values().map(|kept| kept.bytes).sum::<u64>();
        gone
    }

    /// Removes this entry and all later ones. Returns the writes that remove them from the disk.
    pub fn cut(&mut self, index: u64) -> io::Result<Vec<Write>> {
        let mut writes = Vec::new();
        self.memberships.retain(|at, _| *at < index);
        let from = self.segments.cut(&mut writes, index);
        self.bytes -= self.entries.split_off(&index).values().map(|kept| kept.bytes).sum::<u64>();
        // Earlier entries of the same segment are written again.
        if let Some(first) = self.entries.range(from..).next().map(|(first, _)| *first) {
            let before = self.entries.range(first..).map(|(_, kept)| codec::encode(&kept.entry));
            let before = before.collect::<io::Result<Vec<_>>>()?;
            self.segments.append(&mut writes, first, &before);
        }
        Ok(writes)
    }
}
