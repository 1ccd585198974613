//! An election needs no disk, and a voter that loses its power still keeps its promises. Time is simulated.

use std::time::Duration;

use lyncpin_cluster::raft::{Entry, LogId, Timers, Vote};
use lyncpin_cluster::wire::AppendAnswer;
use openraft::entry::RaftEntry;
use openraft::raft::{AppendEntriesRequest, VoteRequest};
use tokio::time::{Instant, sleep, timeout};

use crate::lab::simulated::{ALL, Simulated};

const HANGS: Duration = Duration::from_secs(3_600);
const FAST: Duration = Duration::from_millis(1);
const WATCHED: Duration = Duration::from_secs(5);

/// Voter 1 has failed, and voter 3 has elected voter 2. No disk has synced anything since voter 1 led.
async fn elected_without_disks(entries: usize) -> Simulated {
    let mut lab = Simulated::start().await;
    for _ in 0..entries {
        lab.write(1).await.unwrap();
    }
    sleep(WATCHED).await;
    lab.slow(&ALL, HANGS);
    if entries > 0 {
        timeout(Duration::from_millis(200), lab.write(1)).await.unwrap_err();
    }
    lab.fail(1).await;
    lab.until("voter 2 leads", || lab.replica(2).is_leader() && lab.may_act(2)).await;
    lab
}

#[tokio::test(start_paused = true)]
async fn a_leader_is_elected_and_keeps_its_lease_without_a_sync() {
    // The long log has more entries than one message carries.
    for entries in [0, 600] {
        let lab = elected_without_disks(entries).await;
        let vote = lab.vote(2).await;
        // Ten leases. A second later, the disks count as hung.
        sleep(Duration::from_secs(3)).await;
        assert_eq!((lab.may_act(2), lab.vote(2).await, lab.vote(3).await), (true, vote, vote), "{entries} entries");
    }
}

#[tokio::test(start_paused = true)]
async fn reserved_terms_do_not_run_out_on_slow_disks() {
    let lab = Simulated::start().await;
    lab.slow(&ALL, Duration::from_millis(400));
    for (from, to) in [(1, 2), (2, 1)].repeat(20) {
        lab.replica(from).raft().trigger().transfer_leader(to).await.unwrap();
        sleep(Duration::from_millis(100)).await;
        assert!(lab.replica(to).is_leader(), "{}", lab.vote(to).await);
        lab.undisturbed(sleep(Duration::from_secs(2))).await;
    }
}

#[tokio::test(start_paused = true)]
async fn a_vote_that_no_disk_has_holds_after_a_power_cut() {
    for lost in [&[3][..], &[2], &[2, 3], &[3, 2]] {
        let mut lab = elected_without_disks(0).await;
        let promised = lab.vote(3).await.leader_id;
        lab.boot(1).await;
        for id in lost {
            lab.fail(*id).await;
        }
        for id in lost {
            lab.slow(&[*id], FAST);
            lab.boot(*id).await;
            assert!(lab.vote(*id).await.leader_id >= promised, "voter {id} of {lost:?}");
        }
    }
}

#[tokio::test(start_paused = true)]
async fn a_voter_returns_from_a_power_cut_without_an_election() {
    let mut lab = Simulated::start().await;
    let vote = lab.vote(1).await;
    lab.fail(3).await;
    lab.boot(3).await;
    sleep(WATCHED).await;
    assert_eq!([lab.vote(1).await, lab.vote(3).await], [vote, vote]);
}

/// The leader may still act by the witness's last answer.
#[tokio::test(start_paused = true)]
async fn a_restarted_follower_grants_no_vote_while_its_leader_may_act() {
    for reaches_leader in [true, false] {
        let mut lab = Simulated::start().await;
        sleep(WATCHED).await;
        lab.fail(3).await;
        let promised_until = Instant::now() + Timers::DEFAULT.lease();
        if !reaches_leader {
            lab.disconnect(1);
        }
        lab.boot(3).await;
        let vote = Vote::new(lab.vote(3).await.leader_id.term + 1, 2);
        let newest = LogId::new(vote.leader_id, 1_000);
        let answer = lab.replica(3).answer_vote(VoteRequest::new(vote, Some(newest))).await.unwrap();
        assert!(!answer.vote_granted || Instant::now() >= promised_until, "it reaches the leader: {reaches_leader}");
    }
}

#[tokio::test(start_paused = true)]
async fn a_voter_that_returns_with_its_ceiling_costs_no_lease() {
    let mut lab = Simulated::start().await;
    let vote = lab.vote(1).await;
    lab.fail(3).await;
    // Voter 2 misses the question about its vote.
    lab.disconnect_for(2, FAST * 10);
    lab.boot(3).await;
    for _ in 0..1_000 {
        sleep(FAST).await;
        assert!(lab.may_act(1) && lab.may_act(2));
    }
    assert!(lab.replica(1).is_leader() && lab.vote(1).await > vote);
}

#[tokio::test(start_paused = true)]
async fn a_vote_does_not_acknowledge_the_entries_that_it_overtakes() {
    let mut lab = Simulated::start().await;
    sleep(WATCHED).await;
    let old = lab.vote(1).await;
    lab.fail(1).await;
    lab.fail(2).await;
    lab.slow(&[3], HANGS);
    let witness = lab.replica(3);
    let durable = witness.raft().watch_log_progress().get().unwrap().last_log_id;
    let unsynced = LogId::new(old.leader_id, durable.unwrap().index() + 1);
    let append = async |vote, prev_log_id, entries| {
        let request = AppendEntriesRequest { vote, prev_log_id, entries, leader_commit: None };
        timeout(Duration::from_millis(200), witness.answer_append(request)).await.ok().map(Result::unwrap)
    };
    let term = old.leader_id.term + 1;
    let voting = async {
        sleep(FAST).await;
        let request =
            VoteRequest { leadership_transfer_from: Some(old), ..VoteRequest::new(Vote::new(term, 2), Some(unsynced)) };
        timeout(WATCHED, witness.answer_vote(request)).await.unwrap().unwrap().vote_granted
    };
    assert_eq!(tokio::join!(append(old, durable, vec![Entry::new_blank(unsynced)]), voting), (None, true));
    let new = Vote::new_committed(term, 2);
    assert_eq!(append(new, Some(unsynced), Vec::new()).await, None, "nor to the new leader");
    assert_eq!(append(new, None, Vec::new()).await, Some(AppendAnswer::Success), "its heartbeat");
}
