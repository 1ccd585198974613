//! An outline of a voter's committed history: which leader wrote which entries, and which voters have left.
//!
//! In Raft, all committed histories are prefixes of one. That fails if the stores of a majority go back in time. Two
//! lineages show it, also after the entries were purged: each snapshot carries one. Pure: no clock, no I/O.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::raft::{LogId, Membership, SnapshotMeta, Voter};

/// Older terms are forgotten, and nothing contradicts them.
const TERMS_MAX: usize = 64;
const FORMER_MAX: usize = 16;

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Lineage {
    /// The first known entry of each leader, oldest first.
    terms: Vec<LogId>,
    /// The last applied entry.
    pub last: Option<LogId>,
    /// Voters and learners.
    pub members: BTreeMap<u64, Voter>,
    /// Members that were removed, oldest first.
    former: Vec<(u64, Voter)>,
}

impl Lineage {
    /// The lineage at a snapshot. `stored` is `None` if an older version has written it.
    pub fn at_snapshot(stored: Option<&Self>, meta: &SnapshotMeta) -> Self {
        let mut lineage = stored.cloned().unwrap_or_default();
        if let Some(last) = meta.last_log_id {
            lineage.advance(last);
        }
        lineage.set_members(meta.last_membership.membership());
        lineage
    }

    pub fn advance(&mut self, applied: LogId) {
        if self.terms.last().is_none_or(|first| first.leader_id != applied.leader_id) {
            self.terms.push(applied);
            self.terms.drain(..self.terms.len().saturating_sub(TERMS_MAX));
        }
        self.last = Some(applied);
    }

    pub fn set_members(&mut self, membership: &Membership) {
        let members = membership.nodes().map(|(id, voter)| (*id, voter.clone())).collect();
        self.former.extend(std::mem::replace(&mut self.members, members));
        self.former.retain(|(id, _)| !self.members.contains_key(id));
        self.former.drain(..self.former.len().saturating_sub(FORMER_MAX));
    }

    /// Whether no log can hold both this history and this entry.
    pub fn excludes(&self, entry: LogId) -> bool {
        let (Some(oldest), Some(last)) = (self.terms.first(), self.last) else { return false };
        if entry.index > last.index {
            return entry.leader_id < last.leader_id;
        }
        match self.terms.iter().rfind(|first| first.index <= entry.index) {
            Some(first) => entry.leader_id != first.leader_id,
            None => entry.leader_id > oldest.leader_id,
        }
    }

    /// Whether neither history is a prefix of the other.
    pub fn contradicts(&self, other: &Self) -> bool {
        other.known_entries().any(|entry| self.excludes(entry))
            || self.known_entries().any(|entry| other.excludes(entry))
    }

    /// The last entry is not enough: a reverted voter may have led again in a term of the history that it has lost.
    fn known_entries(&self) -> impl Iterator<Item = LogId> {
        self.terms.iter().copied().chain(self.last)
    }

    /// The removed member that had this id.
    pub fn former(&self, id: u64) -> Option<&Voter> {
        self.former.iter().find(|(former, _)| *former == id).map(|(_, voter)| voter)
    }

    /// Whether the machine of this id has left the cluster. False if it has only taken a new id.
    pub fn has_left(&self, id: u64) -> bool {
        self.former(id).is_some_and(|former| !self.members.values().any(|member| member == former))
    }
}

#[cfg(test)]
pub(crate) mod tests {
    use super::*;
    use crate::raft::Vote;

    pub fn entry(term: u64, index: u64) -> LogId {
        LogId::new(Vote::new(term, 1).leader_id, index)
    }

    /// One digit for each entry: its term. Each membership lists ids and hosts; an id's last digit is its node number.
    pub fn lineage(terms: &str, memberships: &[&[(u64, &str)]]) -> Lineage {
        let mut lineage = Lineage::default();
        for (index, term) in (0..).zip(terms.chars()) {
            lineage.advance(entry(term.to_digit(10).unwrap().into(), index));
        }
        for members in memberships {
            let voter = |(id, host): &(u64, &str)| {
                (*id, Voter { name: format!("node{}", id % 10), address: (*host).to_owned(), ..Voter::default() })
            };
            let nodes: BTreeMap<u64, Voter> = members.iter().map(voter).collect();
            lineage.set_members(&Membership::new(vec![nodes.keys().copied().collect()], nodes).unwrap());
        }
        lineage
    }

    #[test]
    fn histories_contradict_unless_one_is_a_prefix_of_the_other() {
        let histories = ["", "1", "111", "1112", "11122233", "112", "1111", "11144444444", "2", "13333", "123"];
        for one in histories {
            for other in histories {
                let is_prefix = one.starts_with(other) || other.starts_with(one);
                assert_eq!(lineage(one, &[]).contradicts(&lineage(other, &[])), !is_prefix, "{one} and {other}");
            }
        }
    }

    #[test]
    fn only_the_order_is_known_of_entries_before_terms_max() {
        let mut long = Lineage::default();
        (1..=100).for_each(|term| long.advance(entry(term, term * 10)));
        assert_eq!(long.terms.len(), TERMS_MAX);
        assert_eq!([2, 37, 38].map(|term| long.excludes(entry(term, 15))), [false, false, true]);
    }

    #[test]
    fn a_machine_with_a_new_id_has_not_left_and_at_most_former_max_are_kept() {
        let mut lineage = lineage("1", &[&[(1, "a"), (2, "b"), (3, "c")], &[(11, "d"), (12, "b"), (3, "c")]]);
        assert_eq!([1, 2, 3, 4].map(|id| lineage.former(id).is_some()), [true, true, false, false]);
        assert_eq!([1, 2, 3, 4].map(|id| lineage.has_left(id)), [true, false, false, false]);
        for id in 100..200 {
            lineage.set_members(&Membership::new_with_defaults(vec![[id].into()], [id]));
        }
        assert_eq!(lineage.former.len(), FORMER_MAX);
    }
}
