//! Compares this voter's history with those of the others, and keeps a foreign history out of its log.
//! [`crate::voter_states`] has the decisions.

use std::collections::BTreeSet;
use std::io;
use std::time::Duration;

use futures_util::future::join_all;
use openraft::Instant as _;
use openraft::async_runtime::WatchReceiver;
use openraft::errors::{Fatal, RaftError};
use openraft::raft::{AppendEntriesRequest, SnapshotResponse};
use openraft::type_config::alias::SnapshotOf;
use tokio::time::sleep;

use super::Replica;
use crate::lineage::Lineage;
use crate::membership;
use crate::mutant::{Mutant, mutant};
use crate::raft::{Types, Vote};
use crate::runtime::polls;
use crate::snapshot::SnapshotTransfer;
use crate::voter_states::{Exclusion, ExclusionReason, PeerFault, VoterState};

const COMPARE_INTERVAL: Duration = Duration::from_millis(250);

impl Replica {
    /// `Some`: this voter takes no part any more.
    pub fn exclusion_reason(&self) -> Option<ExclusionReason> {
        self.0.voter_states.lock().exclusion.as_ref().map(|exclusion| exclusion.exclusion_reason)
    }

    /// Resolves when this voter has an [`ExclusionReason`].
    pub async fn until_excluded(&self) -> Exclusion {
        self.0.voter_states.until_excluded().await
    }

    pub(crate) fn exclude(&self, exclusion: Exclusion) {
        self.leave();
        self.0.voter_states.exclude(exclusion);
    }

    pub fn peer_faults(&self) -> Vec<PeerFault> {
        let (members, lineage) = (membership::nodes_of(self), self.0.lineage.lock().clone());
        let state = self.0.voter_states.lock();
        let older = state.older.keys().filter_map(|id| members.get(id).cloned().map(PeerFault::Older));
        let refused = state.refused().filter_map(|id| match lineage.former(id).cloned() {
            Some(former) if lineage.has_left(id) => Some(PeerFault::Returned(former)),
            Some(former) => Some(PeerFault::Older(former)),
            None => members.get(&id).cloned().map(PeerFault::Rival),
        });
        older.chain(refused).collect()
    }

    /// Runs until it is dropped. It sends nothing while all voters work together.
    pub async fn compare_voter_states(self) {
        // The first round must not wait. A node with another history joins, finds no trace of that in its own records,
        // and exits as if it were fenced.
        let mut metrics = self.0.raft.metrics();
        while metrics.borrow_watched().membership_config.nodes().next().is_none() && metrics.changed().await.is_ok() {}
        loop {
            let (members, is_leader) = (membership::nodes_of(&self), self.is_leader());
            self.0.voter_states.lock().forget_all_but(&members, is_leader);
            let (may_act, supporters) = (self.may_act(), self.supporters());
            let is_in_doubt = |voter: &u64| {
                let state = self.0.voter_states.lock();
                let is_suspect = state.is_refused(*voter) || state.older.contains_key(voter);
                *voter != self.0.id && (!may_act || is_suspect || (is_leader && !supporters.contains(voter)))
            };
            let in_doubt: Vec<u64> = members.into_keys().filter(is_in_doubt).collect();
            join_all(in_doubt.into_iter().map(|voter| self.compare_with(voter))).await;
            polls::pause(COMPARE_INTERVAL).await;
        }
    }

    async fn compare_with(&self, voter: u64) {
        let mut own = self.voter_state();
        let older = self.0.voter_states.lock().older.get(&voter).copied();
        let is_spare = self.has_quorum_of(&own.supporters);
        own.lost = older.filter(|older| is_spare && !older.catches_up).map(|older| older.lost);
        let was_told = own.lost.is_some();
        let answer = self.0.peers.compare(voter, own).await;
        // It stays if its clone has lost the entry.
        let stays = was_told && answer.as_ref().is_some_and(|answer| !answer.is_out);
        if (stays || !is_spare)
            && !mutant(Mutant::RevertIgnored)
            && let Some(older) = self.0.voter_states.lock().older.get_mut(&voter)
        {
            older.catches_up = true;
        }
        if let Some(answer) = answer {
            self.judge(voter, &answer);
        }
    }

    pub fn answer_voter_state(&self, from: u64, voter_state: &VoterState) -> VoterState {
        self.judge(from, voter_state);
        self.voter_state()
    }

    fn judge(&self, from: u64, voter_state: &VoterState) {
        let lineage = self.0.lineage.lock().clone();
        let is_rival = lineage.contradicts(&voter_state.lineage) && !mutant(Mutant::CommittedCut);
        if is_rival || lineage.former(from).is_some() {
            self.0.voter_states.lock().refuse(from);
        }
        if lineage.has_left(from) || mutant(Mutant::RevertIgnored) {
            return;
        }
        let last_index = self.0.raft.metrics().borrow_watched().last_log_index;
        let exclusion_reason = voter_state.decides(self.0.id, &lineage, last_index);
        if let Some(exclusion_reason) =
            exclusion_reason.filter(|exclusion_reason| *exclusion_reason != ExclusionReason::Diverged || is_rival)
        {
            self.exclude(Exclusion { exclusion_reason, members: voter_state.lineage.members.clone() });
        }
    }

    fn voter_state(&self) -> VoterState {
        let (supporters, is_out) = (self.supporters(), self.exclusion_reason().is_some());
        // Read last, so that it has the entry which the supporters vouch for.
        VoterState { lineage: self.0.lineage.lock().clone(), supporters, lost: None, is_out }
    }

    /// A voter that has stored an entry of the present leader has all of that leader's history.
    fn supporters(&self) -> BTreeSet<u64> {
        if !self.may_act() {
            return BTreeSet::new();
        }
        let applied = self.0.lineage.lock().last;
        let older: Vec<u64> = self.0.voter_states.lock().older.keys().copied().collect();
        let metrics = self.0.raft.metrics();
        let metrics = metrics.borrow_watched();
        let leader = metrics.vote.leader_id;
        if applied.is_none_or(|applied| applied.leader_id != leader) {
            return BTreeSet::new();
        }
        let follows = |voter: &u64| {
            let answered_at = metrics.heartbeat.as_ref().and_then(|all| *all.get(voter)?);
            let stored = metrics.replication.as_ref().and_then(|all| *all.get(voter)?);
            answered_at.is_some_and(|at| at.elapsed() < self.0.timers.lease())
                && stored.is_some_and(|stored| stored.leader_id == leader)
                && !older.contains(voter)
        };
        metrics
            .membership_config
            .nodes()
            .map(|(id, _)| *id)
            .filter(follows)
            .chain([self.0.id, leader.node_id])
            .collect()
    }

    fn has_quorum_of(&self, voters: &BTreeSet<u64>) -> bool {
        let metrics = self.0.raft.metrics();
        let metrics = metrics.borrow_watched();
        let configs = metrics.membership_config.membership().get_joint_config();
        configs.iter().all(|config| config.intersection(voters).count() * 2 > config.len())
    }

    /// Whether the requests of this voter must be refused. A former member could otherwise fence its successor.
    pub fn refuses(&self, voter: u64) -> bool {
        let is_former = self.0.lineage.lock().former(voter).is_some();
        let mut state = self.0.voter_states.lock();
        if is_former {
            state.refuse(voter);
        }
        state.is_refused(voter) || state.exclusion.is_some()
    }

    /// Fails as a stopped voter does, after a pause: the sender repeats a refused request at once.
    pub(super) async fn refuse<T>(&self) -> Result<T, RaftError<Types>> {
        sleep(self.0.timers.heartbeat()).await;
        Err(Fatal::Stopped.into())
    }

    /// Whether this append must not reach consensus, which would cut committed entries for it.
    pub(super) async fn refuses_append(&self, request: &AppendEntriesRequest<Types>) -> bool {
        let leader = request.vote.leader_id;
        let is_foreign = {
            let lineage = self.0.lineage.lock();
            let mut entries = request.prev_log_id.into_iter().chain(request.entries.iter().map(|entry| entry.log_id));
            entries.any(|entry| lineage.excludes(entry)) && !mutant(Mutant::CommittedCut)
        };
        // A deposed leader may have other entries. Consensus answers it with the higher vote.
        if is_foreign
            && self.0.raft.with_raft_state(move |state| state.vote_ref().leader_id <= leader).await == Ok(true)
        {
            self.0.voter_states.lock().refuse(leader.node_id);
        }
        self.refuses(leader.node_id)
    }

    /// Installs the leader's snapshot, unless it lacks entries that are committed here.
    pub async fn answer_snapshot(
        &self,
        vote: Vote,
        mut snapshot: SnapshotOf<Types, SnapshotTransfer>,
    ) -> io::Result<SnapshotResponse<Types>> {
        let image = snapshot.snapshot.open()?;
        let offered = Lineage::at_snapshot(image.lineage(), &snapshot.meta);
        let is_foreign = self.0.lineage.lock().contradicts(&offered) && !mutant(Mutant::CommittedCut);
        if is_foreign {
            self.0.voter_states.lock().refuse(vote.leader_id.node_id);
        }
        if self.refuses(vote.leader_id.node_id) {
            return self.refuse().await.map_err(io::Error::other);
        }
        snapshot.snapshot = SnapshotTransfer::SnapshotImage(image);
        self.0.raft.install_full_snapshot(vote, snapshot).await.map_err(io::Error::other)
    }
}
