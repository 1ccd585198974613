//! Two data nodes and a witness over loopback TCP, each with its own store.

use std::net::TcpListener;
use std::time::Duration;

use futures_util::future::join_all;
use lyncpin_cluster::node::{Node, StartError};
use lyncpin_cluster::peer::Security;
use lyncpin_cluster::raft::Timers;
use lyncpin_cluster::recover::{self, RecoverError};
use lyncpin_cluster::{
    Change, Claims, Command, CommitError, FencedStore, Incarnation, Notice, Refusal, Reply, Watched,
};
use openraft::async_runtime::WatchReceiver;
use tokio::time::{Instant, sleep, timeout};

use crate::lab::{Lab, PATIENCE, put};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_command_put_to_any_voter_is_applied_on_all() {
    let lab = Lab::start().await;
    let a = lab.node(1).join().await.unwrap();
    let b = lab.node(2).join().await.unwrap();
    put(lab.node(1), a, "session/1", 0).await.unwrap();
    let version = put(lab.node(2), b, "session/2", 0).await.unwrap();
    for id in 1..=3 {
        lab.node(id).replica().catch_up().await.unwrap();
        let found = lab.node(id).replica().scan("session/");
        assert_eq!(found.iter().map(|record| record.owner).collect::<Vec<_>>(), [a, b], "node {id}");
    }
    assert_eq!(put(lab.node(1), a, "session/2", version).await, Err(Refusal::NotOwner { owner: b }));
    // Messages between gateways.
    let link = lab.node(1).links().to(2).unwrap();
    let reply = link.request(lyncpin_cluster::wire::Kind::Relay, b"INFO", PATIENCE).await.unwrap();
    assert_eq!(reply, b"1>2:INFO");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_killed_leaders_records_move_to_the_other_node() {
    let mut lab = Lab::start().await;
    let mut gaps = Vec::new();
    for _ in 0..5 {
        lab.lead(1).await;
        let a = lab.node(1).join().await.unwrap();
        let b = lab.node(2).join().await.unwrap();
        let key = format!("session/{a}");
        let version = put(lab.node(1), a, &key, 0).await.unwrap();
        let mut watch = lab.node(2).replica().watch();
        let failed_at = Instant::now();
        lab.crash(1).await;
        let fenced = async {
            loop {
                if let Some(Watched::Notice(Notice::Fenced { incarnation, successor, .. })) = watch.next().await {
                    return (incarnation, successor);
                }
            }
        };
        assert_eq!(timeout(PATIENCE, fenced).await.expect("fenced"), (a, b));
        gaps.push(failed_at.elapsed());
        let record = lab.node(2).replica().read(&key).unwrap();
        assert_eq!(record.owner, b);
        assert!(record.version > version);
        put(lab.node(2), b, &key, record.version).await.unwrap();
        lab.restart(1).await;
        // A command that the failed node had still meant to send.
        assert_eq!(put(lab.node(1), a, &key, version).await, Err(Refusal::Fenced { incarnation: a }));
    }
    gaps.sort();
    println!("leader's process gone until its records belong to the other: {gaps:?}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_killed_followers_records_move_to_the_leader() {
    let mut lab = Lab::start().await;
    lab.lead(2).await;
    let a = lab.node(1).join().await.unwrap();
    let b = lab.node(2).join().await.unwrap();
    put(lab.node(1), a, "session/1", 0).await.unwrap();
    let failed_at = Instant::now();
    lab.crash(1).await;
    lab.until("its records move", || (lab.node(2).replica().read("session/1")?.owner == b).then_some(())).await;
    println!("follower's process gone until its records belong to the leader: {:?}", failed_at.elapsed());
}

/// The lease is longer than the test's time limit.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_stop_notice_avoids_the_wait_for_the_lease() {
    let mut lab = Lab::prepared();
    lab.timers.election_max_ms = 2 * PATIENCE.as_millis() as u64;
    let mut lab = lab.started().await;
    for (stops, goes_on) in [(1, 2), (2, 1)] {
        // Once as the leader, once as a follower.
        lab.lead(1).await;
        let left = lab.node(stops).join().await.unwrap();
        let successor = lab.node(goes_on).join().await.unwrap();
        let key = format!("session/{left}");
        put(lab.node(stops), left, &key, 0).await.unwrap();
        lab.stop(stops).await;
        let replica = lab.node(goes_on).replica();
        lab.until("its records move", || (replica.read(&key)?.owner == successor).then_some(())).await;
        lab.restart(stops).await;
    }
}

/// A firewall in front of the leader rejects connections with a reset. To the others this looks like the end of its
/// process. Regression: they took over the sessions of a running node.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_leader_that_others_cannot_connect_to_keeps_its_records_and_takes_their_commands() {
    let mut lab = Lab::prepared().wired().await.started().await;
    lab.lead(1).await;
    let a = lab.node(1).join().await.unwrap();
    let b = lab.node(2).join().await.unwrap();
    let version = put(lab.node(1), a, "session/1", 0).await.unwrap();
    // The process that watches the leader has connections of its own, over which it answers no requests.
    let watch = lab.node(1).exit_message().expect("it has an incarnation");
    let watching = tokio::spawn(async move { watch.send_after(Security::Loopback, std::future::pending()).await });
    sleep(Timers::DEFAULT.lease()).await;
    lab.wires[&(2, 1)].reject();
    lab.wires[&(3, 1)].reject();
    lab.until("its connection is lost", || (!lab.node(2).links().to(1)?.is_up()).then_some(())).await;
    for n in 0..20 {
        put(lab.node(2), b, &format!("session/other.{n}"), 0).await.expect("over the leader's own connection");
        sleep(Timers::DEFAULT.lease() / 5).await;
    }
    assert!(lab.node(1).replica().is_leader());
    put(lab.node(1), a, "session/1", version).await.expect("it is not fenced");
    for from in [2, 3] {
        lab.wires.get_mut(&(from, 1)).unwrap().answer().await;
    }
    lab.until("they connect again", || lab.node(2).links().to(1)?.is_up().then_some(())).await;
    watching.abort();
}

/// This happens while an operator changes `pace` on one node after the other.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_node_with_a_longer_lease_than_the_others_is_fenced_when_it_is_over() {
    let mut lab = Lab::prepared().wired().await;
    lab.timers_of_first = Some(Timers { election_max_ms: 3_000, ..Timers::WAN });
    let lab = lab.started().await;
    lab.lead(2).await;
    let a = lab.node(1).join().await.unwrap();
    lab.node(2).join().await.unwrap();
    put(lab.node(1), a, "session/1", 0).await.unwrap();
    lab.cut(1, 2, true);
    lab.cut(1, 3, true);
    let is_member = || lab.node(2).replica().members().iter().any(|member| member.incarnation == a);
    lab.until("it is fenced", || (!is_member()).then_some(())).await;
    assert!(!lab.node(1).may_act(), "it still acts on its lease");
}

/// The node joins while it reads its store, and may be too busy to answer.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_silent_node_that_owns_nothing_is_waited_for_and_one_that_owns_is_not() {
    let lab = Lab::prepared().wired().await.started().await;
    lab.lead(1).await;
    lab.node(1).join().await.unwrap();
    let b = lab.node(2).join().await.unwrap();
    let is_member = || lab.node(1).replica().members().iter().any(|member| member.incarnation == b);
    lab.cut(1, 2, true);
    sleep(Timers::DEFAULT.lease() * 4).await;
    assert!(is_member());
    lab.cut(1, 2, false);
    put(lab.node(2), b, "session/1", 0).await.unwrap();
    lab.cut(1, 2, true);
    lab.until("it is fenced", || (!is_member()).then_some(())).await;
}

/// The change was committed, but the writer may have been fenced before the reply arrived. A caller that acted on
/// the reply would act at the same time as the successor.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_late_reply_counts_only_if_its_writer_is_not_fenced() {
    let lab = Lab::prepared().wired().await.started().await;
    lab.lead(2).await;
    let a = lab.node(1).join().await.unwrap();
    let successor = lab.node(2).join().await.unwrap();
    for (key, is_fenced) in [("session/1", false), ("session/2", true)] {
        lab.wires[&(1, 2)].hold_answers(true);
        let change =
            Change::Put { writer: a, key: key.into(), expected: 0, claims: Claims::default(), body: vec![].into() };
        let put = tokio::spawn(lab.node(1).replica().propose(Command::Batch { changes: vec![change] }));
        lab.until("it is committed", || lab.node(2).replica().read(key).map(drop)).await;
        if is_fenced {
            let fence = Command::Fence { incarnation: a, successor };
            assert!(matches!(lab.node(2).replica().propose(fence).await, Ok(Reply::Fenced { moved: 2 })));
        }
        sleep(Timers::DEFAULT.lease()).await;
        lab.wires[&(1, 2)].hold_answers(false);
        let answer = timeout(PATIENCE, put).await.expect("answered").unwrap();
        match is_fenced {
            true => assert_eq!(answer, Err(CommitError::Lost)),
            false => assert!(matches!(answer, Ok(Reply::Applied { .. })), "{answer:?}"),
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_node_without_the_others_may_not_act_and_refuses_definitely() {
    let mut lab = Lab::start().await;
    lab.lead(1).await;
    let a = lab.node(1).join().await.unwrap();
    lab.crash(2).await;
    lab.crash(3).await;
    lab.until("its lease runs out", || (!lab.node(1).replica().may_act()).then_some(())).await;
    let change =
        Change::Put { writer: a, key: "k".into(), expected: 0, claims: Claims::default(), body: vec![].into() };
    let refused = lab.node(1).replica().propose(Command::Batch { changes: vec![change] }).await;
    assert!(refused.is_err(), "{refused:?}");
    lab.restart(3).await;
    lab.until("it may act again", || lab.node(1).replica().may_act().then_some(())).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_witness_leads_for_a_moment_when_it_alone_has_the_newest_log() {
    let mut lab = Lab::start().await;
    lab.lead(1).await;
    let a = lab.node(1).join().await.unwrap();
    lab.crash(2).await;
    for n in 0..50 {
        put(lab.node(1), a, &format!("session/{n}"), 0).await.unwrap();
    }
    lab.crash(1).await;
    lab.restart(2).await;
    let back = Instant::now();
    assert_eq!(lab.leader().await, 2);
    println!("the one with the older log leads, after it is back: {:?}", back.elapsed());
    lab.node(2).replica().catch_up().await.unwrap();
    assert_eq!(lab.node(2).replica().scan("session/").len(), 50, "nothing that was acknowledged is lost");
    let b = lab.node(2).join().await.unwrap();
    lab.until("the dead one's records move", || {
        lab.node(2).replica().scan("session/").iter().all(|record| record.owner == b).then_some(())
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_restart_of_all_voters_keeps_acknowledged_records() {
    let mut lab = Lab::start().await;
    let a = lab.node(1).join().await.unwrap();
    for n in 0..20 {
        put(lab.node(1), a, &format!("session/{n}"), 0).await.unwrap();
    }
    for id in 1..=3 {
        lab.crash(id).await;
    }
    for id in 1..=3 {
        lab.restart(id).await;
    }
    lab.leader().await;
    for id in 1..=3 {
        lab.node(id).replica().catch_up().await.unwrap();
        assert_eq!(lab.node(id).replica().scan("session/").len(), 20, "node {id}");
    }
}

/// The failed start had created the store. Regression: the node took that store for a sign of an existing
/// cluster, and never founded it.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_cluster_begins_although_a_first_start_failed_or_was_cut_short() {
    let lab = Lab::prepared();
    for id in 1..=2 {
        let taken = TcpListener::bind(&lab.voters[&id].address).unwrap();
        let refused = lab.try_node(id).await.map(|node| node.id());
        assert!(matches!(refused, Err(StartError::Listen { .. })), "{refused:?}");
        drop(taken);
        assert!(lab.folders[&id].path().join("identity.json").exists());
    }
    // Stopped while it waited for the others.
    assert!(timeout(Duration::from_millis(200), lab.try_node(3)).await.is_err());
    let lab = timeout(PATIENCE, lab.started()).await.expect("the cluster begins");
    let a = lab.node(1).join().await.unwrap();
    put(lab.node(1), a, "session/1", 0).await.unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_leadership_transfer_loses_no_command() {
    let lab = Lab::start().await;
    lab.lead(1).await;
    let a = lab.node(1).join().await.unwrap();
    let writing = async {
        for n in 0..300 {
            put(lab.node(1), a, &format!("session/{n}"), 0).await.unwrap();
        }
    };
    let moving = async {
        for to in [2, 1, 2, 1] {
            sleep(Duration::from_millis(30)).await;
            let leader = lab.leader().await;
            // Err: on a busy machine the successor takes longer.
            let _ = lab.node(leader).hand_over(to).await;
            lab.leader().await;
        }
    };
    tokio::join!(writing, moving);
    lab.node(2).replica().catch_up().await.unwrap();
    assert_eq!(lab.node(2).replica().scan("session/").len(), 300);
}

/// A leader receives no messages from a leader. Regression: after a hand-over it took that for silence and
/// campaigned. Found by `chaos live --scenario switchover`.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_former_leader_starts_no_election_after_a_transfer() {
    let lab = Lab::prepared().wired().await.started().await;
    // So that node 1 has received messages from a leader once.
    lab.lead(2).await;
    lab.lead(1).await;
    let former = lab.node(1).replica();
    let term = || former.raft().metrics().borrow_watched().current_term;
    // Longer than a follower waits for a leader before it campaigns.
    sleep(former.timers().lease() * 3 / 2).await;
    let before = term();
    // The successor asks for votes, and does not receive the responses yet.
    lab.hold_answers(2, true);
    let handing = async {
        // Err: it takes too long, as this test intends.
        let _ = lab.node(1).hand_over(2).await;
    };
    let looking = async {
        lab.until("the leader has voted for its successor", || (term() > before).then_some(())).await;
        let began = Instant::now();
        sleep(Duration::from_millis(60)).await;
        // If the machine paused meanwhile, another election is justified.
        let is_soon = began.elapsed() < Duration::from_millis(former.timers().election_min_ms);
        assert!(term() == before + 1 || !is_soon, "{} elections", term() - before);
        lab.hold_answers(2, false);
    };
    tokio::join!(handing, looking);
    lab.leader().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_recovered_node_starts_a_new_epoch_and_rejects_the_old_voters() {
    let mut lab = Lab::start().await;
    let a = lab.node(1).join().await.unwrap();
    for n in 0..20 {
        put(lab.node(1), a, &format!("session/{n}"), 0).await.unwrap();
    }
    lab.until("all have it", || (lab.node(2).replica().scan("session/").len() == 20).then_some(())).await;
    let folder = lab.folders[&1].path().to_owned();
    assert!(matches!(recover::survey(&folder).await, Err(RecoverError::InUse)));
    for id in [2, 3] {
        lab.crash(id).await;
    }
    // It waits for a store that is just being closed.
    let (survey, ()) = tokio::join!(recover::survey(&folder), lab.crash(1));
    let survey = survey.unwrap();
    assert_eq!((survey.voters.len(), survey.machine.records_count()), (3, 20));
    assert!(survey.last >= survey.committed && survey.last > Some(20), "{:?} {:?}", survey.committed, survey.last);
    let (epoch, aside) = recover::recover(&folder, &survey).await.unwrap();
    assert_eq!(epoch, 1);
    assert!(aside.join("identity.json").exists(), "the old store is kept");
    lab.restart(1).await;
    lab.lead(1).await;
    assert_eq!(lab.node(1).replica().scan("session/").len(), 20);
    sleep(Timers::DEFAULT.lease() * 4).await;
    assert!(lab.node(1).may_act(), "it needs no other voter");
    let next = lab.node(1).join().await.unwrap();
    put(lab.node(1), next, "session/new", 0).await.unwrap();
    // The old side could elect a leader of its own. Each of its nodes learns that the cluster went
    // on without it, and exits.
    let old = tokio::join!(lab.try_node(2), lab.try_node(3));
    for old in [old.0.unwrap(), old.1.unwrap()] {
        // It has only its former members, so a node of the new epoch must inform it.
        let mut failed = old.failed();
        let why = timeout(PATIENCE, failed.wait_for(Option::is_some)).await.unwrap().unwrap().clone();
        assert!(why.as_ref().is_some_and(|why| why.contains("epoch 1")), "{why:?}");
        old.halt().await;
    }
    // After a restart it joins as a new voter of the new epoch.
    lab.restart(2).await;
    lab.until("it is taken in", || (lab.node(1).voters().len() == 2).then_some(())).await;
    lab.until("it has it all", || (lab.node(2).replica().scan("session/").len() == 21).then_some(())).await;
    assert!(lab.node(2).identity().epoch == 1 && lab.node(2).id() > 65_535);
    let [saved] = &lab.node(2).lost_backups()[..] else { panic!("the old side may have had newer data") };
    lyncpin_cluster::backup::read(&std::fs::read(saved).unwrap()).unwrap();
}

/// Writes a record of a quarter of a MB `times` times.
async fn write_large(node: &Node, writer: Incarnation, times: u64, expected: &mut u64) {
    for _ in 0..times {
        let (key, claims, body) = ("session/1".into(), Claims::default(), vec![7; 250_000].into());
        let change = Change::Put { writer, key, expected: *expected, claims, body };
        let proposed = node.replica().propose(Command::Batch { changes: vec![change] }).await;
        let Ok(Reply::Applied { versions }) = proposed else { panic!("{proposed:?}") };
        *expected = versions[0];
    }
}

/// Regression: 1,000 entries were always kept. If they were large, the log was never cut, and a snapshot
/// was taken twice a second.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_log_of_few_large_entries_is_cut() {
    let lab = Lab::start().await;
    let a = lab.node(1).join().await.unwrap();
    write_large(lab.node(1), a, 70, &mut 0).await;
    for id in 1..=3 {
        lab.until("it is cut", || (lab.node(id).status().log_bytes < 1_000_000).then_some(())).await;
    }
}

/// A cut waits for entries on their way to a voter that does not answer. Regression: the next cut was at an earlier
/// entry, and an assertion in openraft ended consensus.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_log_is_cut_repeatedly_while_a_voter_does_not_answer() {
    let lab = Lab::prepared().wired().await.started().await;
    lab.lead(1).await;
    let a = lab.node(1).join().await.unwrap();
    lab.cut(1, 3, true);
    lab.cut(2, 3, true);
    for some in 0..30 {
        let keys: Vec<String> = (0..50).map(|n| format!("session/{some}.{n}")).collect();
        let written = join_all(keys.iter().map(|key| put(lab.node(1), a, key, 0))).await;
        assert!(written.iter().all(Result::is_ok), "{written:?}");
    }
    let mut expected = 0;
    for _ in 0..40 {
        write_large(lab.node(1), a, 20, &mut expected).await;
        sleep(Duration::from_millis(50)).await;
        assert!(lab.node(1).failed().borrow().is_none(), "{:?}", lab.node(1).failed().borrow());
    }
    lab.cut(1, 3, false);
    lab.cut(2, 3, false);
    for id in 1..=3 {
        lab.until("it is cut", || (lab.node(id).status().log_bytes < 20_000_000).then_some(())).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_node_whose_raft_task_has_ended_reports_a_fatal_error() {
    let lab = Lab::start().await;
    let mut failed = lab.node(2).failed();
    assert!(failed.borrow().is_none());
    lab.node(2).replica().stop().await;
    let why =
        timeout(PATIENCE, failed.wait_for(Option::is_some)).await.expect("it reports the failure").unwrap().clone();
    assert!(why.as_deref().is_some_and(|why| why.starts_with("consensus has ended")), "{why:?}");
}
