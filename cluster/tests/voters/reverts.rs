//! Stores that go back in time, and machines that return after they were replaced.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

use lyncpin_cluster::membership::node_number;
use lyncpin_cluster::raft::{Timers, Voter};
use lyncpin_cluster::replica::{Peers, Proposed};
use lyncpin_cluster::voter_states::{ExclusionReason, PeerFault};
use lyncpin_cluster::{Command, FencedStore, SITE, backup};
use openraft::async_runtime::WatchReceiver;
use tempfile::TempDir;
use tokio::time::sleep;

use crate::lab::{Lab, free_address, put};

fn copy(from: &Path) -> TempDir {
    let to = tempfile::tempdir().unwrap();
    copy_into(from, to.path());
    to
}

fn copy_into(from: &Path, to: &Path) {
    for entry in fs::read_dir(from).unwrap().map(Result::unwrap) {
        let target = to.join(entry.file_name());
        if entry.file_type().unwrap().is_dir() {
            fs::create_dir(&target).unwrap();
            copy_into(&entry.path(), &target);
        } else {
            fs::copy(entry.path(), target).unwrap();
        }
    }
}

impl Lab {
    /// Stops a voter for a copy of its folder, and starts it again.
    async fn copy_of(&mut self, number: u64) -> TempDir {
        self.crash(number).await;
        let copy = copy(self.folders[&number].path());
        self.restart(number).await;
        copy
    }

    /// Stops a voter and puts the copy back.
    async fn revert(&mut self, number: u64, to: &TempDir) {
        self.crash(number).await;
        self.folders.insert(number, copy(to.path()));
    }

    fn users(&self, number: u64, group: &str) -> usize {
        self.node(number).replica().scan(&format!("{SITE}{group}/")).len()
    }

    /// Returns when every running voter has them, and the leader has its answer.
    async fn add_users(&self, group: &str, count: usize) {
        let leader = self.node(self.leader().await);
        let writer = loop {
            if let Ok(writer) = leader.join().await {
                break writer;
            }
        };
        for n in 0..count {
            put(leader, writer, &format!("{SITE}{group}/{n}"), 0).await.unwrap();
        }
        let is_stored = |number: &u64| {
            let metrics = leader.replica().raft().metrics().borrow_watched().clone();
            let stored = metrics.replication.and_then(|all| *all.get(&self.node(*number).id())?);
            self.users(*number, group) == count && stored.map(|id| id.index) == metrics.last_log_index
        };
        self.until("all have the users", || self.nodes.keys().all(is_stored).then_some(())).await;
    }

    async fn until_exit(&self, number: u64) -> Option<ExclusionReason> {
        self.until("it exits", || self.node(number).failed().borrow().clone()).await;
        self.node(number).replica().exclusion_reason()
    }

    /// Restarts each voter that exits, until all vote together and have these users. Returns the numbers of the former.
    async fn until_whole(&mut self, group: &str, count: usize) -> Vec<u64> {
        let mut restarted = Vec::new();
        loop {
            let exited = self.until("the cluster is whole", || {
                let ids: BTreeSet<u64> = self.nodes.values().map(|node| node.id()).collect();
                let is_whole = self.nodes.iter().all(|(number, node)| {
                    let is_listed = node.status().voting == ids && node.voters().len() == ids.len();
                    let has_problem = !node.replica().peer_faults().is_empty();
                    is_listed && node.replica().may_act() && self.users(*number, group) == count && !has_problem
                });
                let exited = self.nodes.iter().find(|(_, node)| node.failed().borrow().is_some());
                (is_whole || exited.is_some()).then(|| exited.map(|(number, _)| *number))
            });
            let Some(number) = exited.await else { return restarted };
            restarted.push(number);
            self.crash(number).await;
            self.restart(number).await;
        }
    }

    fn problems(&self, number: u64) -> Vec<PeerFault> {
        self.node(number).replica().peer_faults()
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_reverted_voter_joins_again_under_a_new_id_each_time() {
    for (number, other) in [(3, 2), (2, 3)] {
        let mut lab = Lab::start().await;
        lab.add_users("early", 1).await;
        let snapshot = lab.copy_of(number).await;
        lab.lead(1).await;
        lab.add_users("late", 20).await;
        // The second time, it returns under an id that the cluster has removed.
        for _ in 0..2 {
            let before = lab.node(number).id();
            lab.revert(number, &snapshot).await;
            lab.restart(number).await;
            assert_eq!(lab.until_exit(number).await, Some(ExclusionReason::Older));
            let older = [PeerFault::Older(lab.voters[&number].clone())];
            lab.until("another voter reports it", || {
                [1, other].iter().any(|at| lab.problems(*at) == older).then_some(())
            })
            .await;
            assert_eq!(lab.until_whole("late", 20).await, [number]);
            assert!(lab.node(number).id() != before && node_number(lab.node(number).id()) == number);
            assert!(lab.folders[&number].path().join("older-1/records").exists());
            assert!(lab.node(number).lost_backups().is_empty());
        }
        lab.crash(other).await;
        lab.add_users("after the next failure", 1).await;
    }
}

/// An empty voter could not be admitted: the other one has no quorum.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn of_two_machines_the_reverted_one_catches_up() {
    for number in [2, 1] {
        let mut lab = Lab::prepared();
        lab.voters.remove(&3);
        lab.restart_together(&[1, 2]).await;
        lab.add_users("early", 1).await;
        let snapshot = lab.copy_of(number).await;
        lab.lead(1).await;
        lab.add_users("late", 20).await;
        lab.revert(number, &snapshot).await;
        lab.restart(number).await;
        assert_eq!(lab.until_whole("late", 20).await, [0; 0]);
        lab.add_users("later", 1).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn two_reverted_voters_lose_nothing_while_the_third_runs() {
    let mut lab = Lab::start().await;
    lab.add_users("early", 1).await;
    let snapshots = [(2, lab.copy_of(2).await), (3, lab.copy_of(3).await)];
    lab.add_users("late", 20).await;
    for (number, snapshot) in &snapshots {
        lab.revert(*number, snapshot).await;
    }
    lab.restart_together(&[2, 3]).await;
    assert!(!lab.until_whole("late", 20).await.contains(&1));
}

/// Node 1 has the only copy of 40 users. The other two have continued without it, with `added` other users.
async fn diverged(added: usize) -> Lab {
    let mut lab = Lab::start().await;
    lab.add_users("early", 1).await;
    for number in 1..=3 {
        lab.crash(number).await;
    }
    let snapshots = [2, 3].map(|number| (number, copy(lab.folders[&number].path())));
    // Node 2 leads first in both histories. Its entries must not get the same ids.
    lab.restart_together(&[2, 3]).await;
    lab.leader().await;
    lab.restart(1).await;
    lab.add_users("lost", 40).await;
    lab.crash(1).await;
    for (number, snapshot) in &snapshots {
        lab.revert(*number, snapshot).await;
    }
    lab.restart_together(&[2, 3]).await;
    lab.add_users("new", added).await;
    lab
}

async fn saves_the_lost_users(mut lab: Lab, added: usize) {
    lab.restart(1).await;
    assert_eq!(lab.until_exit(1).await, Some(ExclusionReason::Diverged));
    assert_eq!((lab.users(1, "lost"), lab.users(1, "new")), (40, 0));
    assert_eq!(lab.until_whole("new", added).await, [1]);
    let [file] = &lab.node(1).lost_backups()[..] else { panic!("there is one backup") };
    let saved = backup::records_of(backup::read(&fs::read(file).unwrap()).unwrap());
    assert_eq!(saved.iter().filter(|record| record.key.contains("lost/")).count(), 40);
    fs::remove_dir_all(file.parent().unwrap()).unwrap();
    assert!(lab.node(1).lost_backups().is_empty());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_only_copy_of_committed_entries_is_saved_and_not_cut() {
    saves_the_lost_users(diverged(5).await, 5).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_store_moves_only_when_its_backup_is_whole() {
    let mut lab = diverged(5).await;
    lab.restart(1).await;
    lab.until_exit(1).await;
    lab.crash(1).await;
    let folder = lab.folders[&1].path().to_owned();
    std::os::unix::fs::symlink("/dev/full", folder.join("lost.backup")).unwrap();
    let refusal = lab.try_node(1).await.err().expect("the disk is full");
    assert!(format!("{refusal:?}").contains("free space"), "{refusal:?}");
    assert!(folder.join("records").exists() && !folder.join("diverged-1").exists());
    lab.restart(1).await;
    let saved = backup::records_of(backup::read(&fs::read(&lab.node(1).lost_backups()[0]).unwrap()).unwrap());
    assert_eq!(saved.iter().filter(|record| record.key.contains("lost/")).count(), 40);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_store_that_a_full_disk_has_left_unfinished_is_not_kept() {
    let mut lab = Lab::start().await;
    lab.crash(2).await;
    let folder = tempfile::tempdir().unwrap();
    fs::write(folder.path().join("mark"), "").unwrap();
    lab.folders.insert(2, folder);
    lab.restart(2).await;
    assert!(!lab.folders[&2].path().join("damaged-1").exists());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_only_copy_of_committed_entries_is_not_replaced_by_a_snapshot() {
    let lab = diverged(60).await;
    let raft = lab.node(2).replica().raft();
    raft.trigger().snapshot().await.unwrap();
    let last = lab.until("it has a snapshot", || raft.metrics().borrow_watched().snapshot).await;
    let snapshot = raft.get_snapshot().await.unwrap().unwrap();
    // The snapshot is ahead in term and index, and arrives before any other message.
    let mut apart = Lab::prepared();
    apart.folders.insert(1, copy(lab.folders[&1].path()));
    apart.voters.insert(1, lab.voters[&1].clone());
    apart.voters.get_mut(&1).unwrap().address = free_address().to_string();
    apart.restart(1).await;
    let mut vote = raft.metrics().borrow_watched().vote;
    vote.leader_id.term += 1_000_000;
    assert!(apart.node(1).replica().answer_snapshot(vote, snapshot).await.is_err());
    assert_eq!(apart.users(1, "lost"), 40);
    apart.crash(1).await;
    raft.trigger().purge_log(last.index).await.unwrap();
    saves_the_lost_users(lab, 60).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_first_node_from_before_the_others_joined_does_not_expel_them() {
    let mut lab = Lab::prepared();
    let all = lab.voters.clone();
    lab.voters.retain(|number, _| *number == 1);
    lab.restart(1).await;
    lab.add_users("early", 1).await;
    let snapshot = lab.copy_of(1).await;
    lab.voters = all;
    lab.restart_together(&[2, 3]).await;
    lab.until_whole("early", 1).await;
    lab.add_users("late", 20).await;
    lab.revert(1, &snapshot).await;
    // Its files name no other voter.
    lab.voters.retain(|number, _| *number == 1);
    lab.restart(1).await;
    assert_eq!(lab.until_whole("late", 20).await, [1]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_replaced_node_stays_out_even_with_a_reverted_witness() {
    let mut lab = Lab::start().await;
    lab.add_users("early", 1).await;
    let witness = lab.copy_of(3).await;
    lab.crash(1).await;
    let mut old = Lab::prepared();
    old.voters = lab.voters.clone();
    old.folders.insert(1, lab.folders.insert(1, tempfile::tempdir().unwrap()).unwrap());
    // The others take its address from the membership.
    let successor = Voter { address: free_address().to_string(), ..old.voters[&1].clone() };
    lab.voters.remove(&1);
    for number in [2, 3] {
        lab.crash(number).await;
    }
    lab.restart_together(&[2, 3]).await;
    lab.voters.insert(1, successor);
    lab.restart(1).await;
    lab.until_whole("early", 1).await;
    lab.add_users("late", 20).await;

    // The old node and the old witness are a quorum of the old membership.
    lab.revert(3, &witness).await;
    for number in [1, 2] {
        lab.crash(number).await;
    }
    old.folders.insert(3, lab.folders.remove(&3).unwrap());
    old.restart_together(&[1, 3]).await;
    old.add_users("stray", 1).await;
    lab.nodes.extend(old.nodes.remove_entry(&3));
    lab.folders.extend(old.folders.remove_entry(&3));
    lab.restart_together(&[1, 2]).await;
    assert_eq!(old.until_exit(1).await, Some(ExclusionReason::Replaced));
    old.crash(1).await;
    assert_eq!(lab.until_whole("late", 20).await, [3]);

    old.restart(1).await;
    assert_eq!(old.node(1).replica().exclusion_reason(), Some(ExclusionReason::Replaced), "from its start");
    let returned = [PeerFault::Returned(old.voters[&1].clone())];
    lab.until("the pair reports it", || (lab.problems(2) == returned).then_some(())).await;
    lab.lead(2).await;
    let members = lab.node(2).replica().members();
    let join = Command::Join { node: "a".into() };
    let proposed = Peers::propose(old.node(1).links(), 2, join).await;
    assert!(matches!(proposed, Proposed::Failed(_)), "{proposed:?}");
    assert!(lab.node(2).replica().members().iter().all(|member| members.contains(member)));
    assert!(old.node(1).failed().borrow().is_none() && !old.node(1).may_act());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_clone_with_older_data_does_not_cost_the_original_its_store() {
    let mut lab = Lab::start().await;
    lab.add_users("early", 1).await;
    let mut clone = Lab::prepared();
    clone.folders.insert(2, lab.copy_of(2).await);
    lab.lead(1).await;
    lab.add_users("late", 20).await;
    clone.voters = lab.voters.clone();
    clone.voters.get_mut(&2).unwrap().address = free_address().to_string();
    clone.restart(2).await;
    sleep(Timers::DEFAULT.lease()).await;
    // While the original is down, the leader uses the connection that the clone has opened.
    lab.crash(2).await;
    assert_eq!(clone.until_exit(2).await, Some(ExclusionReason::Older));
    clone.crash(2).await;
    lab.restart(2).await;
    assert_eq!(lab.until_whole("late", 20).await, [0; 0]);
    assert_eq!(lab.node(2).id(), 2);
}
