//! A voter that cannot store gives up its lease, whatever its role, and also if it is idle. Time is simulated.

use std::time::Duration;

use lyncpin_cluster::FencedStore;
use lyncpin_cluster::health::Obstacle;
use lyncpin_cluster::raft::Timers;
use openraft::async_runtime::WatchReceiver;
use tokio::time::{Instant, sleep};

use crate::lab::Lab;
use crate::lab::simulated::{ALL, Simulated, WITNESS};

const HANGS: Duration = Duration::from_secs(20);
const NORMAL: Duration = Duration::from_millis(1);

/// Waits until `lost` is fenced and the other node commits. Returns how long that took.
async fn until_replaced(lab: &Simulated, lost: u64) -> Duration {
    let (began, other) = (Instant::now(), 3 - lost);
    let is_replaced = || !lab.may_act(lost) && lab.may_act(other) && lab.replica(other).members().len() == 1;
    lab.until("the other node takes over", is_replaced).await;
    lab.write(other).await.unwrap();
    began.elapsed()
}

fn obstacle(lab: &Simulated, id: u64) -> Option<Obstacle> {
    lab.replica(id).health_reports()[&id].obstacle
}

#[tokio::test(start_paused = true)]
async fn an_idle_node_whose_large_packets_are_lost_is_replaced_and_returns_after_the_repair() {
    for lost in [1, 2] {
        let outward = [(lost, 3 - lost), (lost, WITNESS)];
        let inward = outward.map(|(from, to)| (to, from));
        for ways in [outward.to_vec(), inward.to_vec(), [outward, inward].concat()] {
            let lab = Simulated::start().await;
            lab.lose_large(&ways);
            let took = until_replaced(&lab, lost).await;
            assert!(took < Duration::from_secs(8), "{ways:?}: {took:?}");
            for _ in 0..60 {
                sleep(Duration::from_millis(250)).await;
                assert!(!lab.replica(lost).may_act() && lab.may_act(3 - lost), "{ways:?}: the roles must stay");
            }
            for (from, to) in &ways {
                assert!(lab.replica(*from).health_reports()[from].unreached.contains(to), "{ways:?}");
            }
            lab.lose_large(&[]);
            lab.until("it has a lease again", || lab.replica(lost).may_act()).await;
        }
    }
}

/// The node does not learn of its fence, because that entry waits behind an unanswered one.
#[tokio::test(start_paused = true)]
async fn heartbeats_do_not_renew_the_lease_of_a_fenced_node_whose_answers_are_lost() {
    let lab = Simulated::start().await;
    lab.lose_answers(2);
    lab.lose_entries(&[(1, 2)]);
    lab.until("node 2 is fenced", || lab.replica(1).members().len() == 1).await;
    sleep(Timers::DEFAULT.lease() + Duration::from_millis(10)).await;
    for _ in 0..100 {
        assert!(!lab.may_act(2) && lab.may_act(1));
        sleep(Duration::from_millis(50)).await;
    }
}

#[tokio::test(start_paused = true)]
async fn a_witness_that_cannot_store_disturbs_no_node() {
    let lab = Simulated::start().await;
    lab.lose_large(&[(1, WITNESS), (2, WITNESS), (WITNESS, 1), (WITNESS, 2)]);
    lab.undisturbed(lab.write_for(2, Duration::from_secs(8))).await;
    assert!(!lab.may_act(WITNESS));
}

#[tokio::test(start_paused = true)]
async fn a_witness_that_leads_and_cannot_store_gives_up_the_lead() {
    let lab = Simulated::start().await;
    lab.lose_large(&[(WITNESS, 1), (WITNESS, 2)]);
    lab.replica(1).raft().trigger().transfer_leader(WITNESS).await.unwrap();
    lab.until("the witness leads", || lab.replica(WITNESS).is_leader()).await;
    let began = Instant::now();
    lab.until("a node leads", || [1, 2].iter().any(|id| lab.replica(*id).is_leader() && lab.may_act(*id))).await;
    assert!(began.elapsed() < Duration::from_secs(8), "{:?}", began.elapsed());
}

#[tokio::test(start_paused = true)]
async fn an_idle_node_whose_disk_hangs_is_replaced_and_returns_after_a_normal_sync() {
    for lost in [1, 2] {
        let lab = Simulated::start().await;
        lab.slow(&[lost], HANGS);
        let took = until_replaced(&lab, lost).await;
        assert!(took < Duration::from_secs(8), "node {lost}: {took:?}");
        sleep(HANGS - took + Duration::from_secs(3)).await;
        assert_eq!(obstacle(&lab, lost), Some(Obstacle::DiskHangs), "one sync has ended, and the next one hangs");
        lab.slow(&[lost], NORMAL);
        lab.until("it has a lease again", || lab.replica(lost).may_act()).await;
    }
}

/// When it has lost the lease, the healthy node begins to count the time until it serves alone.
#[tokio::test(start_paused = true)]
async fn of_two_voters_both_lose_the_lease_if_one_disk_hangs() {
    for hung in [1, 2] {
        let mut lab = Simulated::start().await;
        lab.fail(WITNESS).await;
        lab.slow(&[hung], HANGS);
        let began = Instant::now();
        lab.until("no lease is left", || !lab.may_act(1) && !lab.may_act(2)).await;
        assert!(began.elapsed() < Duration::from_secs(8), "node {hung}: {:?}", began.elapsed());
        assert_eq!([1, 2].map(|id| lab.replica(id).has_bad_disk()), [1, 2].map(|id| id == hung));
    }
}

#[tokio::test(start_paused = true)]
async fn a_stall_that_no_probe_explains_costs_the_lease_too() {
    for lost in [1, 2] {
        let lab = Simulated::start().await;
        lab.lose_entries(&[(lost, 3 - lost), (lost, WITNESS), (3 - lost, lost), (WITNESS, lost)]);
        let (_, took) = tokio::join!(lab.write(1), until_replaced(&lab, lost));
        assert!(took < Duration::from_secs(13), "node {lost}: {took:?}");
        lab.lose_entries(&[]);
        lab.until("it has a lease again", || lab.replica(lost).may_act()).await;
        assert_eq!(ALL.map(|id| obstacle(&lab, id)), [None; 3]);
    }
}

#[tokio::test(start_paused = true)]
async fn a_leader_that_only_cannot_send_entries_continues_as_a_follower() {
    let lab = Simulated::start().await;
    lab.lose_entries(&[(1, 2), (1, WITNESS)]);
    lab.write(1).await.unwrap_err();
    lab.until("the other node leads", || lab.replica(2).is_leader() && lab.may_act(1)).await;
    assert_eq!(lab.undisturbed(lab.write(1)).await, Ok(()));
}

#[tokio::test(start_paused = true)]
async fn an_idle_cluster_commits_a_rare_probe_that_changes_no_record() {
    let lab = Simulated::start().await;
    let applied = || lab.replica(2).raft().metrics().borrow_watched().last_applied.unwrap().index();
    sleep(Duration::from_secs(1)).await;
    let (index, records) = (applied(), lab.replica(2).records().machine().clone());
    lab.undisturbed(sleep(Duration::from_secs(35))).await;
    assert_eq!(applied(), index + 1);
    assert_eq!(*lab.replica(2).records().machine(), records);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn probes_carry_each_voters_report_to_the_others() {
    let lab = Lab::start().await;
    let has_all = |id| lab.node(id).replica().health_reports().len() == 3;
    lab.until("all have three reports", || ALL.into_iter().all(has_all).then_some(())).await;
}
