//! A phone that rings during a takeover is shown before the idle sessions have recovered.

use futures_util::future::join_all;
use lyncpin_lab::client::{FrontEnd, Phase, RccUser};
use lyncpin_lab::pbx::{Occurrence, Request};
use lyncpin_protocol::csta::Service;
use serde_json::{Value, json};

use super::{all_go_on, all_sign_in, identities};
use crate::support::pair::{Beside, PATIENCE, Pair, account, device, run};
use crate::support::wait::WAIT;

const USERS: usize = 12;

/// A pair whose node 1 serves all users, without standby monitors, and whose last link has these keys.
async fn pair_with(keys: &str) -> (Pair, FrontEnd, Vec<RccUser>) {
    let links = [1, 2].map(|id| (id, keys.to_owned())).into();
    let beside = Beside { links, has_no_standby: true, ..Beside::default() };
    sign_in_at(Pair::start_beside("wan", USERS, false, None, beside).await).await
}

async fn sign_in_at(pair: Pair) -> (Pair, FrontEnd, Vec<RccUser>) {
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
        .filter(|entry| matches!(&entry.kind, Occurrence::Service { service, .. } if is_meant(service)))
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
        pair.pbx_request(Request::Ring { device: device(n), from: Some("+14165550199".into()) }).await;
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

/// Waits until a node has this many monitors at its two links.
async fn until_monitors(pair: &Pair, id: u32, count: usize) {
    let of_link = |links: &Value, at: usize| links[at]["monitors"].as_u64().unwrap_or_default();
    pair.until_ctl(id, &["links"], |links| of_link(links, 0) + of_link(links, 1) == count as u64).await;
}

async fn until_standby_has_ended(pair: &Pair) {
    for id in [1, 2] {
        pair.until_status(id, |status| status["node"]["troubles"].to_string().contains("standby_ended")).await;
    }
    let is_only_noted =
        |health: &Value| health["level"] == "ok" && health["says"].to_string().contains("ended the standby monitors");
    pair.until_ctl(1, &["check"], is_only_noted).await;
    until_monitors(pair, 2, 0).await;
}

#[test]
fn by_default_a_standby_has_its_monitors_and_starts_none_at_its_takeover() {
    run(async {
        let (pair, _front_end, users) = sign_in_at(Pair::start(USERS).await).await;
        until_monitors(&pair, 2, USERS).await;
        assert_eq!(monitors_for_takeover(&pair, &users).await, 0);
        pair.stop();
    });
}

#[test]
fn standby_monitors_end_where_a_phone_may_have_only_one() {
    run(async {
        let pair = Pair::start(USERS).await;
        pair.phones.control_line(json!({ "op": "habits", "monitors_per_phone_max": 1 })).await;
        let (pair, _front_end, users) = sign_in_at(pair).await;
        until_standby_has_ended(&pair).await;
        assert!(monitors_for_takeover(&pair, &users).await >= USERS);
        pair.stop();
    });
}

#[test]
fn a_standby_gives_up_the_last_monitors_for_a_user_of_the_other_node() {
    run(async {
        let (pair, front_end, _users) = sign_in_at(Pair::start(USERS + 1).await).await;
        until_monitors(&pair, 2, USERS).await;
        pair.phones.control_line(json!({ "op": "habits", "monitors_max": 2 * USERS })).await;
        let latecomer = front_end.user(account(USERS));
        latecomer.sign_in().await.expect("the first attempt gets a monitor");
        until_standby_has_ended(&pair).await;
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
