//! The round trips and messages that a commit or a takeover needs. Time is simulated. `--nocapture` shows the figures.

use std::time::Duration;

use futures_util::future::join_all;
use lyncpin_cluster::FencedStore;
use lyncpin_cluster::raft::Timers;
use tokio::time::{Instant, sleep};

use crate::lab::simulated::{Simulated, WITNESS};

const MS: Duration = Duration::from_millis(1);
const SECOND: Duration = Duration::from_secs(1);
const ROUND_TRIP: Duration = Duration::from_millis(80);

/// The durations of the commits of eight writers, which do not begin together.
async fn eight_writers(lab: &Simulated, id: u64, time: Duration) -> Vec<Duration> {
    let writers = (0..8).map(|n| async move {
        sleep(MS * 11 * n).await;
        lab.write_for(id, time).await
    });
    join_all(writers).await.concat()
}

/// Node 1 leads, node 2 is lost, and the witness is far away.
async fn with_only_a_distant_witness() -> Simulated {
    let mut lab = Simulated::start_with(Timers::WAN).await;
    lab.move_witness(ROUND_TRIP);
    lab.fail(2).await;
    lab.write_for(1, SECOND).await;
    lab
}

#[tokio::test(start_paused = true)]
async fn a_commit_with_a_distant_witness_takes_one_round_trip() {
    let lab = with_only_a_distant_witness().await;
    let commits = eight_writers(&lab, 1, SECOND).await;
    let mean = commits.iter().sum::<Duration>().div_duration_f32(ROUND_TRIP) / commits.len() as f32;
    let longest = commits.iter().max().unwrap().div_duration_f32(ROUND_TRIP);
    println!("{} commits: {mean:.2} round trips on average, at most {longest:.2}", commits.len());
    assert!(longest < 1.2);
}

#[tokio::test(start_paused = true)]
async fn an_idle_node_keeps_its_lease_through_a_distant_witness() {
    let lab = with_only_a_distant_witness().await;
    for waited in 0..400 {
        assert!(lab.may_act(1), "after {:?}", MS * 5 * waited);
        sleep(MS * 5).await;
    }
    lab.replica(1).catch_up().await.unwrap();
    lab.write(1).await.unwrap();
}

#[tokio::test(start_paused = true)]
async fn a_distant_witness_that_leads_hands_over_although_writers_are_busy() {
    let mut lab = Simulated::start_with(Timers::WAN).await;
    lab.move_witness(ROUND_TRIP);
    lab.disconnect(2);
    lab.write(1).await.unwrap();
    lab.fail(1).await;
    lab.connect(2);
    let leading = async {
        lab.until("the witness leads", || lab.replica(WITNESS).is_leader()).await;
        let began = Instant::now();
        lab.until("it hands over", || lab.replica(2).is_leader()).await;
        began.elapsed().div_duration_f32(ROUND_TRIP)
    };
    let (led, _) = tokio::join!(leading, eight_writers(&lab, 2, SECOND * 3));
    println!("the data node leads {led:.1} round trips after the witness");
    assert!(led < 5.0);
}

#[tokio::test(start_paused = true)]
async fn a_witness_gets_few_messages_until_it_is_needed() {
    let mut lab = Simulated::start().await;
    let before = [2, WITNESS].map(|id| lab.appends_to(id));
    let commits = eight_writers(&lab, 1, SECOND / 2).await.len();
    let (to_node, to_witness) = (lab.appends_to(2) - before[0], lab.appends_to(WITNESS) - before[1]);
    println!("{commits} commits: {to_node} messages to the other node, {to_witness} to the witness");
    assert!(to_witness * 2 < to_node);
    lab.fail(2).await;
    let commits = lab.write_for(1, MS * 200).await;
    assert!(commits[0] <= MS * 15 && commits[1..].iter().all(|took| *took <= MS * 3), "{commits:?}");
}

#[tokio::test(start_paused = true)]
async fn a_silent_node_is_fenced_soon_after_its_lease_and_the_margin() {
    let earliest = Timers::DEFAULT.lease() * 7 / 6;
    for (lost, other) in [(1, 2), (2, 1)] {
        for phase in 0..2 {
            let mut lab = Simulated::start().await;
            sleep(MS * (100 + 13 * phase)).await;
            lab.write(1).await.unwrap();
            lab.fail(lost).await;
            let (failed, mut leads) = (Instant::now(), None);
            while lab.replica(other).members().len() > 1 && failed.elapsed() < SECOND {
                leads = leads.or(lab.replica(other).is_leader().then(|| failed.elapsed()));
                sleep(MS).await;
            }
            let fenced = failed.elapsed();
            println!("node {lost} is lost: node {other} leads after {leads:?}, and has fenced it after {fenced:?}");
            assert!((earliest - MS * 3..earliest + MS * 25).contains(&fenced));
        }
    }
}

#[tokio::test(start_paused = true)]
async fn an_append_that_a_short_outage_has_lost_is_repeated_before_its_time_limit() {
    let lab = Simulated::start().await;
    for _ in 0..2 {
        lab.lose_entries(&[(1, 2), (1, WITNESS)]);
        let repairing = async {
            sleep(Duration::from_millis(100)).await;
            lab.lose_entries(&[]);
        };
        let began = Instant::now();
        assert_eq!(tokio::join!(lab.write(1), repairing).0, Ok(()));
        assert!(began.elapsed() < Duration::from_millis(700), "{:?}", began.elapsed());
        sleep(Duration::from_secs(1)).await;
    }
}

#[tokio::test(start_paused = true)]
async fn an_idle_pair_survives_with_a_witness_at_the_longest_round_trip() {
    for timers in [Timers::LAN, Timers::DEFAULT, Timers::WAN] {
        let mut lab = Simulated::start_with(timers).await;
        lab.move_witness(Duration::from_millis(timers.round_trip_max_ms()));
        lab.undisturbed(sleep(SECOND * 10)).await;
        assert!(lab.replica(1).health_reports()[&1].distant.is_empty());
        lab.fail(1).await;
        sleep(SECOND * 3).await;
        for waited in 0..400 {
            assert!(lab.may_act(2), "{timers:?}, after {:?}", MS * 5 * waited);
            sleep(MS * 5).await;
        }
        lab.write(2).await.unwrap();
    }
}

#[tokio::test(start_paused = true)]
async fn a_node_whose_answers_are_late_for_a_while_is_not_fenced() {
    let lab = Simulated::start().await;
    lab.move_away(2, MS * 70);
    lab.undisturbed(sleep(SECOND * 2)).await;
    assert_eq!(lab.replica(1).members().len(), 2);
}

#[tokio::test(start_paused = true)]
async fn a_voter_that_is_too_far_for_the_pace_is_reported_with_its_round_trip() {
    let lab = Simulated::start().await;
    let distant = || Vec::from_iter(lab.replica(1).health_reports()[&1].distant.clone());
    lab.move_witness(MS * 160);
    lab.until("it is reported", || distant() == [(WITNESS, MS * 160)]).await;
    lab.move_witness(MS * 60);
    lab.until("it is near enough", || distant().is_empty()).await;
}
