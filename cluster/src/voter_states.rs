//! Decides whether a voter's store still belongs to the cluster. A machine can be reverted to an earlier state of its
//! disk, and only the other voters can notice that.
//!
//! | the voter | proof | its [`ExclusionReason`] |
//! |---|---|---|
//! | lacks an entry that it has acknowledged | the leader's record of its answers | `Older` |
//! | has an id that its machine has given up | the lineage of a majority | `Older` |
//! | has committed other entries than a majority | the lineage of that majority | `Diverged` |
//! | was removed, or another machine has its place | any lineage | `Replaced` |
//!
//! A store is given up only while a majority works without it, because only that can admit the new id. Otherwise an
//! older voter catches up under its id, and voters with different histories refuse each other and wait.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use parking_lot::{Mutex, MutexGuard};
use serde::{Deserialize, Serialize};
use tokio::sync::Notify;
use tokio::time::Instant;

use crate::lineage::Lineage;
use crate::mutant::{Mutant, mutant};
use crate::raft::{LogId, Vote, Voter};

/// Time limit of one exchange of standings.
pub const COMPARE_TIMEOUT: Duration = Duration::from_millis(500);
/// A rival or a former member counts for this long after its last message.
const REMEMBERED: Duration = Duration::from_secs(3);

/// One voter's history. Two voters exchange theirs while they do not work together.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct VoterState {
    pub(crate) lineage: Lineage,
    /// The voters that have this history and work together now, as far as the sender has proof.
    pub(crate) supporters: BTreeSet<u64>,
    /// From a leader that has a quorum without the receiver: an entry that the receiver has acknowledged and lost.
    pub(crate) lost: Option<LogId>,
    /// The sender has an [`ExclusionReason`].
    pub(crate) is_out: bool,
}

/// Why a voter must not use its store any more.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ExclusionReason {
    /// The others have all that it has, and more.
    Older,
    /// It has the only copy of committed changes.
    Diverged,
    Replaced,
}

/// A fate, and the members of the cluster that has decided it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Exclusion {
    #[serde(rename = "fate")]
    pub exclusion_reason: ExclusionReason,
    pub members: BTreeMap<u64, Voter>,
}

/// A problem of another machine.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum PeerFault {
    Older(Voter),
    /// Its committed history contradicts this voter's.
    Rival(Voter),
    /// It was replaced or removed, and is running.
    Returned(Voter),
}

impl VoterState {
    /// The fate of the voter `id`, which has this lineage and whose log ends at `last_index`.
    pub(crate) fn decides(&self, id: u64, lineage: &Lineage, last_index: Option<u64>) -> Option<ExclusionReason> {
        if self.lineage.has_left(id) {
            return (!mutant(Mutant::ReplacedLivesOn)).then_some(ExclusionReason::Replaced);
        }
        // A clone has the same id. So the leader's word is not enough: the voter checks its own log.
        if self.lost.is_some_and(|lost| last_index < Some(lost.index)) {
            return Some(ExclusionReason::Older);
        }
        let machines: BTreeSet<&str> = lineage.members.values().map(|voter| voter.name.as_str()).collect();
        let others = self.supporters.iter().filter(|other| **other != id && !lineage.has_left(**other)).count();
        // Never one voter alone: reverted to the time before the others joined, it is its own quorum.
        if others < 2 || others * 2 <= machines.len() {
            return None;
        }
        if lineage.contradicts(&self.lineage) {
            return Some(ExclusionReason::Diverged);
        }
        self.lineage.former(id).map(|_| ExclusionReason::Older)
    }
}

/// This voter's findings about the stores of all voters.
#[derive(Default)]
pub(crate) struct VoterStates {
    state: Mutex<State>,
    excluded: Notify,
}

#[derive(Default)]
pub(crate) struct State {
    pub exclusion: Option<Exclusion>,
    /// The last entry that each voter has acknowledged, and this leader's vote at that time.
    acknowledged: BTreeMap<u64, (Vote, Option<LogId>)>,
    pub older: BTreeMap<u64, Older>,
    /// Voters with a contradicting history, and former members, each with the time of its last message.
    refused: BTreeMap<u64, Instant>,
    /// The newest log that another voter had at this one's start, and until when a candidate must have it.
    pub floor: Option<(LogId, Instant)>,
}

/// A voter that has lost an entry.
#[derive(Clone, Copy)]
pub(crate) struct Older {
    pub lost: LogId,
    /// It keeps its id, and gets the entries again.
    pub catches_up: bool,
}

impl VoterStates {
    pub fn lock(&self) -> MutexGuard<'_, State> {
        self.state.lock()
    }

    /// Only the first one counts.
    pub fn exclude(&self, exclusion: Exclusion) {
        self.lock().exclusion.get_or_insert(exclusion);
        self.excluded.notify_waiters();
    }

    pub async fn until_excluded(&self) -> Exclusion {
        loop {
            let excluded = self.excluded.notified();
            if let Some(exclusion) = self.lock().exclusion.clone() {
                return exclusion;
            }
            excluded.await;
        }
    }
}

impl State {
    /// Call it before an append is sent. A later answer proves nothing: answers may overtake each other.
    pub fn acknowledged(&self, voter: u64, vote: Vote) -> Option<LogId> {
        self.acknowledged.get(&voter).filter(|(then, _)| *then == vote)?.1
    }

    pub fn record_stored(&mut self, voter: u64, vote: Vote, stored: Option<LogId>) {
        let known = self.acknowledged.entry(voter).or_insert((vote, stored));
        if known.0.leader_id <= vote.leader_id {
            *known = (vote, stored.max(known.1.filter(|_| known.0 == vote)));
        }
        if self.older.get(&voter).is_some_and(|older| older.catches_up && stored >= Some(older.lost)) {
            self.older.remove(&voter);
        }
    }

    /// The voter lacks an entry that it has acknowledged. Returns whether it may get it again.
    pub fn record_lost(&mut self, voter: u64, lost: LogId) -> bool {
        let older = self.older.entry(voter).or_insert_with(|| {
            tracing::warn!(node = voter, "a voter has older data than it had: its store has gone back in time");
            Older { lost, catches_up: false }
        });
        older.catches_up
    }

    pub fn refuse(&mut self, voter: u64) {
        self.refused.insert(voter, Instant::now());
    }

    pub fn is_refused(&self, voter: u64) -> bool {
        self.refused.get(&voter).is_some_and(|at| at.elapsed() < REMEMBERED)
    }

    pub fn refused(&self) -> impl Iterator<Item = u64> {
        self.refused.keys().copied().filter(|voter| self.is_refused(*voter))
    }

    pub fn forget_all_but(&mut self, members: &BTreeMap<u64, Voter>, is_leader: bool) {
        self.acknowledged.retain(|voter, _| members.contains_key(voter));
        self.older.retain(|voter, _| is_leader && members.contains_key(voter));
        self.refused.retain(|_, at| at.elapsed() < REMEMBERED);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::lineage::tests::{entry, lineage};

    const THREE: &[(u64, &str)] = &[(1, "a"), (2, "b"), (3, "c")];
    const REPLACED: &[(u64, &str)] = &[(11, "d"), (2, "b"), (3, "c")];
    const REJOINED: &[(u64, &str)] = &[(11, "a"), (2, "b"), (3, "c")];

    fn voter_state(lineage: Lineage, supporters: &[u64]) -> VoterState {
        VoterState { lineage, supporters: supporters.iter().copied().collect(), ..VoterState::default() }
    }

    #[test]
    fn only_two_other_machines_outvote_a_history() {
        let own = lineage("1111", &[THREE]);
        let exclusion_reason =
            |terms, supporters: &[u64]| voter_state(lineage(terms, &[THREE]), supporters).decides(1, &own, Some(3));
        assert_eq!(exclusion_reason("112", &[2, 3]), Some(ExclusionReason::Diverged));
        assert_eq!(
            [exclusion_reason("112", &[2]), exclusion_reason("112", &[1, 2]), exclusion_reason("11112", &[2, 3])],
            [None; 3]
        );
        let first_alone = lineage("12", &[&[(1, "a")]]);
        assert_eq!(voter_state(first_alone.clone(), &[1]).decides(2, &own, Some(3)), None);
        assert_eq!(voter_state(own, &[2, 3]).decides(1, &first_alone, Some(1)), Some(ExclusionReason::Diverged));
    }

    #[test]
    fn a_replaced_machine_supports_no_history() {
        let (old, new) = (lineage("112", &[THREE]), lineage("1111", &[THREE, REPLACED]));
        assert_eq!(voter_state(old.clone(), &[1, 3]).decides(2, &new, Some(3)), None);
        assert_eq!(voter_state(new.clone(), &[]).decides(1, &old, Some(2)), Some(ExclusionReason::Replaced));
        assert_eq!(voter_state(new, &[11, 2]).decides(3, &old, Some(2)), Some(ExclusionReason::Diverged));
    }

    #[test]
    fn a_machine_that_returns_to_its_former_id_has_older_data() {
        let exclusion_reason = |supporters: &[u64]| {
            voter_state(lineage("1111", &[THREE, REJOINED]), supporters).decides(1, &lineage("11", &[THREE]), Some(1))
        };
        assert_eq!([exclusion_reason(&[2, 3]), exclusion_reason(&[])], [Some(ExclusionReason::Older), None]);
    }

    #[test]
    fn a_voter_that_has_the_entry_does_not_leave_for_its_clone() {
        let own = lineage("11", &[THREE]);
        let of_leader = VoterState { lost: Some(entry(1, 5)), ..voter_state(own.clone(), &[2, 3]) };
        assert_eq!([4, 5].map(|last| of_leader.decides(1, &own, Some(last))), [Some(ExclusionReason::Older), None]);
    }

    #[test]
    fn an_acknowledgement_counts_for_one_vote_and_never_falls() {
        let (mut state, first, second) = (State::default(), Vote::new_committed(1, 1), Vote::new_committed(2, 1));
        state.record_stored(2, first, Some(entry(1, 7)));
        state.record_stored(2, first, Some(entry(1, 6)));
        assert_eq!([state.acknowledged(2, first), state.acknowledged(2, second)], [Some(entry(1, 7)), None]);
        state.record_stored(2, second, Some(entry(1, 3)));
        state.record_stored(2, first, Some(entry(1, 8)));
        assert_eq!(state.acknowledged(2, second), Some(entry(1, 3)));
    }
}
