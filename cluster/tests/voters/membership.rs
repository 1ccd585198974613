//! Membership changes: a voter with a lost store, a voter that replaces another, a removed voter.

use std::collections::BTreeSet;
use std::time::Duration;

use lyncpin_cluster::membership::{fresh_id, node_number};
use lyncpin_cluster::node::{FEATURE_LEVEL, StartError};
use lyncpin_cluster::raft::{Role, Timers, Voter};
use lyncpin_cluster::{Command, FencedStore, Reply, recover};
use openraft::{ChangeMembers, EntryPayload, Membership};
use tokio::time::{sleep, timeout};

use crate::lab::{Lab, PATIENCE, free_address, put, voter};

/// Restarts node 2 and returns its new id, once it votes under that id and its former id is removed.
async fn comes_back_under_a_fresh_id(lab: &mut Lab) -> u64 {
    lab.restart(2).await;
    let id = lab.node(2).id();
    assert!(id > 65_535 && node_number(id) == 2, "{id}");
    lab.until("it is taken in", || {
        let voters: Vec<u64> = lab.node(1).voters().into_keys().collect();
        (voters == [1, 3, id] && lab.node(2).voters().len() == 3).then_some(())
    })
    .await;
    lab.until("it has the records", || (lab.node(2).replica().scan("session/").len() == 1).then_some(())).await;
    id
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_voter_whose_store_is_gone_comes_back_under_a_fresh_id() {
    let mut lab = Lab::start().await;
    let a = lab.node(1).join().await.unwrap();
    put(lab.node(1), a, "session/1", 0).await.unwrap();
    // The others had empty stores themselves when they started: they must report that the cluster now exists.
    lab.crash(2).await;
    lab.folders.insert(2, tempfile::tempdir().unwrap());
    let first = comes_back_under_a_fresh_id(&mut lab).await;
    // Now the others start with a store. And the node with the lost store is stopped while it asks.
    for id in 1..=3 {
        lab.crash(id).await;
    }
    lab.restart(1).await;
    lab.restart(3).await;
    lab.folders.insert(2, tempfile::tempdir().unwrap());
    let _ = timeout(Duration::from_millis(1), lab.try_node(2)).await;
    let second = comes_back_under_a_fresh_id(&mut lab).await;
    assert_ne!(first, second);
    // It keeps the id after a restart, and can lead with it.
    lab.crash(2).await;
    lab.restart(2).await;
    assert_eq!(lab.node(2).id(), second);
    lab.crash(3).await;
    lab.lead(2).await;
    let b = lab.node(2).join().await.unwrap();
    put(lab.node(2), b, "session/2", 0).await.unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_voter_whose_store_is_damaged_sets_it_aside_and_comes_back_under_a_fresh_id() {
    let mut lab = Lab::start().await;
    let a = lab.node(1).join().await.unwrap();
    put(lab.node(1), a, "session/1", 0).await.unwrap();
    lab.crash(2).await;
    let store = lab.folders[&2].path().join("records/db");
    std::fs::write(&store, b"not a store").unwrap();
    comes_back_under_a_fresh_id(&mut lab).await;
    assert!(lab.folders[&2].path().join("damaged-1/records/db").exists());
}

/// openraft records when others have acknowledged. Regression: a leader that voted alone stopped acting when
/// its first lease expired.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_voter_without_others_may_act_permanently() {
    let mut lab = Lab::prepared();
    lab.voters.retain(|id, _| *id == 1);
    lab.restart(1).await;
    lab.lead(1).await;
    let a = lab.node(1).join().await.unwrap();
    sleep(Timers::DEFAULT.lease() * 4).await;
    assert!(lab.node(1).may_act());
    put(lab.node(1), a, "session/1", 0).await.unwrap();
}

/// A second process with a node's certificate must not replace the running voter.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_node_number_of_a_running_voter_is_not_reassigned() {
    let lab = Lab::start().await;
    let leader = lab.leader().await;
    let intruder = voter(2);
    let id = fresh_id(2).unwrap();
    let refused = lab.node(leader).add(id, intruder.clone()).await.unwrap_err();
    assert!(refused.to_string().contains("is running"), "{refused}");
    let other = if leader == 1 { 2 } else { 1 };
    let refused = lab.node(other).add(id, intruder).await.unwrap_err();
    assert!(refused.to_string().contains("is running"), "{refused}");
    assert_eq!(lab.node(1).voters().into_keys().collect::<Vec<_>>(), [1, 2, 3]);
}

/// Regression: a voter that had replaced another kept its first id after it lost its store. With an empty
/// store it voted for a leader that lacked entries which it had helped to commit.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_added_voter_may_lose_its_store_repeatedly() {
    let mut lab = Lab::start().await;
    lab.crash(2).await;
    lab.voters.remove(&2);
    lab.voters.insert(4, Voter { name: "d".into(), address: free_address().to_string(), role: Role::Data });
    lab.folders.insert(4, tempfile::tempdir().unwrap());
    lab.restart(4).await;
    lab.until("it is taken in", || (lab.votes(1) == 4).then_some(())).await;
    lab.node(1).remove(2).await.unwrap();
    let mut ids = BTreeSet::from([lab.node(4).id()]);
    for round in 1..=2 {
        let three = BTreeSet::from([1, 3, lab.node(4).id()]);
        let vote = |id: &u64| lab.node(*id).status().voting == three && lab.votes(*id) == 3;
        lab.until("all three vote", || [1, 3, 4].iter().all(vote).then_some(())).await;
        // Only 1 and 4 have these records; then 4 loses its store.
        lab.crash(3).await;
        lab.lead(1).await;
        let a = lab.node(1).join().await.unwrap();
        for n in 0..10 {
            put(lab.node(1), a, &format!("session/{round}.{n}"), 0).await.unwrap();
        }
        lab.crash(4).await;
        lab.crash(1).await;
        lab.folders.insert(4, tempfile::tempdir().unwrap());
        lab.restart_together(&[3, 4]).await;
        // Long enough for the two to continue without the voter that has the records, if they could.
        sleep(Timers::DEFAULT.lease() * 10).await;
        lab.restart(1).await;
        for id in [1, 4] {
            let has_all = || (lab.node(id).replica().scan("session/").len() == round * 10).then_some(());
            lab.until("nothing that was acknowledged is lost", has_all).await;
        }
        assert!(ids.insert(lab.node(4).id()), "an id comes once: {ids:?}");
    }
    assert!(ids.iter().all(|id| node_number(*id) == 4 && *id > 65_535), "{ids:?}");
}

/// Regression: the node's first id stayed a member that does not answer, and no feature level could be raised.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_node_that_is_lost_again_before_it_votes_leaves_nothing_behind() {
    let mut lab = Lab::prepared().wired().await.started().await;
    lab.lead(1).await;
    lab.crash(2).await;
    lab.folders.insert(2, tempfile::tempdir().unwrap());
    // It asks to be added, and cannot catch up.
    lab.wires[&(1, 2)].cut(true);
    lab.restart(2).await;
    let first = lab.node(2).id();
    lab.until("it has asked", || lab.node(1).voters().contains_key(&first).then_some(())).await;
    lab.crash(2).await;
    lab.folders.insert(2, tempfile::tempdir().unwrap());
    lab.wires[&(1, 2)].cut(false);
    lab.restart(2).await;
    let second = lab.node(2).id();
    let members = || lab.node(1).voters().into_keys().collect::<Vec<_>>();
    lab.until("it is taken in, and the others are gone", || (members() == [1, 3, second]).then_some(())).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_node_that_is_started_again_before_it_votes_comes_to_vote() {
    let mut lab = Lab::start().await;
    lab.lead(1).await;
    // The cluster's first configuration must be committed before it is changed.
    lab.node(1).join().await.unwrap();
    let follows = ChangeMembers::RemoveVoters([2].into());
    lab.node(1).replica().raft().change_membership(follows, true).await.unwrap();
    lab.until("it follows only", || (lab.votes(1) == 2 && lab.votes(2) == 2).then_some(())).await;
    lab.crash(2).await;
    lab.restart(2).await;
    lab.until("it votes", || (lab.votes(1) == 3 && lab.votes(2) == 3).then_some(())).await;
}

/// Regression: with one voter lost, removing a mistyped id took the majority away permanently.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_running_or_needed_voter_is_not_removed() {
    let mut lab = Lab::start().await;
    lab.lead(1).await;
    let refused = |lab: &Lab, id: u64| {
        let node = lab.node(1).clone();
        async move { node.remove(id).await.unwrap_err().to_string() }
    };
    assert!(refused(&lab, 7).await.contains("no voter 7"));
    let why = refused(&lab, 2).await;
    assert!(why.contains("is running: check the id, then drain and stop it first"), "{why}");
    lab.crash(2).await;
    for needed in [1, 3] {
        // For a moment the lost one may still answer.
        let is_needed = async {
            while !refused(&lab, needed).await.contains("too few voters would be running") {
                sleep(Duration::from_millis(20)).await;
            }
        };
        timeout(PATIENCE, is_needed).await.expect("it is needed");
    }
    assert_eq!(lab.votes(1), 3);
    lab.node(1).remove(2).await.unwrap();
    lab.until("two vote", || (lab.votes(1) == 2).then_some(())).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_outdated_node_is_rejected_before_it_reads_a_record() {
    let mut lab = Lab::start().await;
    let level = FEATURE_LEVEL + 1;
    assert!(!lab.node(1).allows(level));
    assert_eq!(lab.node(1).replica().propose(Command::Raise { level }).await, Ok(Reply::Raised { level }));
    assert!(lab.node(1).allows(level) && !lab.node(1).allows(level + 1));
    // As if the others ran a later release.
    let mut failed = lab.node(2).failed();
    let why = timeout(PATIENCE, failed.wait_for(Option::is_some)).await.expect("it ends").unwrap().clone();
    assert!(why.is_some_and(|why| why.contains("install the version that the other nodes run")));
    lab.crash(2).await;
    let is_refused = async |lab: &Lab| {
        let started = lab.try_node(2).await.map(|node| node.id());
        assert!(matches!(started, Err(StartError::TooOld { level }) if level == FEATURE_LEVEL + 1), "{started:?}");
    };
    is_refused(&lab).await;
    assert!(!lab.folders[&2].path().join("damaged-1").exists());
    lab.folders.insert(2, tempfile::tempdir().unwrap());
    is_refused(&lab).await;
}

/// Regression: the second half of a change was refused because the leader's lease had expired for a moment, and the
/// change was never completed.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_change_that_was_left_half_way_is_finished() {
    let lab = Lab::start().await;
    lab.lead(1).await;
    lab.node(1).join().await.unwrap();
    let half_way = Membership::new(vec![[1, 2, 3].into(), [1, 3].into()], lab.node(1).voters()).unwrap();
    lab.node(1).replica().raft().append_membership(half_way, EntryPayload::Blank, []).await.unwrap();
    lab.until("two vote", || [1, 3].iter().all(|id| lab.votes(*id) == 2).then_some(())).await;
    assert_eq!(lab.node(1).voters().into_keys().collect::<Vec<_>>(), [1, 3]);
}

/// The witness hands its leadership to the first data node that has its log. A learner could not take it.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_empty_node_joins_a_recovered_witness() {
    let mut lab = Lab::prepared().wired().await.started().await;
    let writer = lab.node(1).join().await.unwrap();
    put(lab.node(1), writer, "session/1", 0).await.unwrap();
    lab.node(3).replica().catch_up().await.unwrap();
    for id in 1..=3 {
        lab.crash(id).await;
    }
    let survey = recover::survey(lab.folders[&3].path()).await.unwrap();
    recover::recover(lab.folders[&3].path(), &survey).await.unwrap();
    lab.restart(3).await;
    lab.until("it leads", || lab.node(3).replica().is_leader().then_some(())).await;
    lab.folders.insert(1, tempfile::tempdir().unwrap());
    // It asks to be added, and catches up only later.
    lab.wires[&(3, 1)].cut(true);
    lab.restart(1).await;
    lab.until("it has asked", || (lab.node(3).voters().len() == 2).then_some(())).await;
    lab.wires[&(3, 1)].cut(false);
    assert_eq!(lab.leader().await, 1);
    assert!(lab.node(1).replica().read("session/1").is_some());
}

/// The second change must not be based on the membership that the first one read.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn two_voters_added_at_the_same_time_both_vote() {
    let mut lab = Lab::prepared().wired().await.started().await;
    // Regression: after these hand-overs and a recovery, the survivor's term was behind that of its log, and an
    // assertion in openraft ended consensus.
    for id in [2, 1, 2, 1] {
        lab.lead(id).await;
    }
    let a = lab.node(1).join().await.unwrap();
    put(lab.node(1), a, "session/1", 0).await.unwrap();
    for id in 1..=3 {
        lab.crash(id).await;
    }
    let survey = recover::survey(lab.folders[&1].path()).await.unwrap();
    recover::recover(lab.folders[&1].path(), &survey).await.unwrap();
    lab.restart(1).await;
    lab.lead(1).await;
    for id in [2, 3] {
        lab.folders.insert(id, tempfile::tempdir().unwrap());
        // They ask to be added, and cannot catch up yet.
        lab.wires[&(1, id)].cut(true);
    }
    lab.restart_together(&[2, 3]).await;
    lab.until("both have asked", || (lab.node(1).voters().len() == 3).then_some(())).await;
    assert_eq!(lab.votes(1), 1);
    for id in [2, 3] {
        lab.wires[&(1, id)].cut(false);
    }
    lab.until("both vote", || (1..=3).all(|id| lab.votes(id) == 3).then_some(())).await;
    lab.crash(1).await;
    lab.until("one of them leads", || lab.node(2).replica().may_act().then_some(())).await;
}
