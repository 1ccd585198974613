//! A phone that rings during a takeover is shown before the idle sessions have recovered.

use futures_util::future::join_all;
use lyncpin_lab::pbx::{Occurrence, Request};
use lyncpin_node::client::{FrontEnd, Phase, RccUser};
use lyncpin_proto::csta::Service;

use super::{all_go_on, all_sign_in, identities};
use crate::support::pair::{Beside, PATIENCE, Pair, account, device, run};
use crate::support::wait::WAIT;

const USERS: usize = 12;

/// A pair whose node 1 serves all users, and whose last link has these keys.
async fn pair_with(keys: &str) -> (Pair, FrontEnd, Vec<RccUser>) {
    let links = [1, 2].map(|id| (id, keys.to_owned())).into();
    let pair = Pair::start_beside("wan", USERS, false, None, Beside { links, ..Beside::default() }).await;
    for id in [1, 2] {
        pair.until_ctl(id, &["links"], |links| links[0]["state"] == "up" && links[1]["state"] == "up").await;
    }
    // The users send nothing after the takeover, so node 2 must be able to connect to their front end.
    let front_end = pair.listening_front_end().await;
    let users: Vec<_> = (0..USERS).map(|n| front_end.user(account(n))).collect();
    all_sign_in(&users).await;
    (pair, front_end, users)
}

/// The number of requests of one service that the phone system has received after this entry of its history.
async fn count(pair: &Pair, after: u64, is_meant: fn(&Service) -> bool) -> usize {
    let history = pair.history(after).await;
    history
        .iter()
        .filter(|entry| matches!(&entry.what, Occurrence::Service { service, .. } if is_meant(service)))
        .count()
}

async fn history_end(pair: &Pair) -> u64 {
    pair.history(0).await.last().map_or(0, |entry| entry.seq)
}

/// All phones ring after the kill. Returns the number of monitors that node 2 has started for its takeover.
async fn monitors_for_takeover(pair: &Pair, users: &[RccUser]) -> usize {
    let were = identities(users);
    let before = history_end(pair).await;
    pair.kill(1);
    for n in 0..USERS {
        pair.ask_pbx(Request::Ring { device: device(n), from: Some("+14165550199".into()) }).await;
    }
    let shown = join_all(users.iter().map(|user| user.until(PATIENCE, |view| view.in_phase(Phase::Alerting)))).await;
    assert!(shown.iter().all(Option::is_some), "{shown:?}");
    all_go_on(pair, users, &were).await;
    count(pair, before, |service| matches!(service, Service::MonitorStart { .. })).await
}

#[test]
fn each_phone_gets_one_monitor_after_a_takeover() {
    run(async {
        let (pair, _front_end, users) = pair_with("recovery_window = 1\n").await;
        let before = history_end(&pair).await;
        assert_eq!(monitors_for_takeover(&pair, &users).await, USERS);
        let snapshots = count(&pair, before, |service| matches!(service, Service::SnapshotDevice { .. })).await;
        assert!(snapshots > USERS, "the links have taken snapshots too: {snapshots}");
        pair.stop();
    });
}

#[test]
fn a_standby_with_monitors_starts_none_at_its_takeover() {
    run(async {
        let (pair, _front_end, users) = pair_with("standby_monitors = true\n").await;
        let monitors = |links: &serde_json::Value| links[1]["monitors"].as_u64();
        let at_link = monitors(&pair.ctl(1, &["links"]).await.1).expect("a count");
        assert!(at_link > 0);
        pair.until_ctl(2, &["links"], |links| monitors(links) == Some(at_link)).await;
        assert_eq!(
            monitors_for_takeover(&pair, &users).await,
            USERS - at_link as usize,
            "only those of the first link"
        );
        pair.stop();
    });
}

#[test]
fn a_drain_during_a_takeover_also_moves_the_sessions_that_wait_for_their_turn() {
    run(async {
        let (pair, _front_end, _users) = pair_with("recovery_window = 1\n").await;
        pair.delay(400).await;
        pair.kill(1);
        pair.restart(1).await;
        WAIT.until_async("node 2 is drained", async || pair.ctl(2, &["drain"]).await.0).await;
        pair.until_status(1, |status| status["node"]["service"]["sessions"] == USERS).await;
        pair.stop();
    });
}
