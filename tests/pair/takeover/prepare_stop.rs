//! `lyncpin ctl prepare-stop`, and the words of a drain.

use std::cell::Cell;
use std::process::Stdio;

use futures_util::future::join_all;
use lyncpin_lab::pair::config_of;
use lyncpin_lab::pbx::Request;
use serde_json::{Value, json};

use super::{all_go_on, identities, talk};
use crate::admin::single_node::SingleNode;
use crate::support::http::send_request;
use crate::support::pair::{Beside, Pair, run};
use crate::support::wait::WAIT;

async fn until_ready(pair: &Pair, id: u32) {
    pair.until_status(id, |status| status["cluster"]["ready_for_upgrade"]["is_so"] == true).await;
}

async fn prepare(pair: &Pair, id: u32, hold: &str) {
    let (is_done, output) = pair.ctl(id, &["prepare-stop", "--timeout", "3m", "--hold", hold]).await;
    assert!(is_done && output["done"].as_str().unwrap().contains("can be stopped now"), "{output}");
}

/// The command must fail each time, and in the end for this reason.
async fn is_refused(pair: &Pair, id: u32, reason: &str) {
    let has_reason = |output: &Value| output["error"].as_str().expect("it fails").contains(reason);
    pair.until_ctl(id, &["prepare-stop", "--timeout", "1s"], has_reason).await;
}

fn shows_turn(status: &Value) -> bool {
    status["cluster"]["troubles"].to_string().contains("has the turn")
}

async fn change_settings(pair: &Pair) {
    let change = json!({ "base": 0, "sections": { "history": { "days_max": 7 } } });
    assert_eq!(send_request(pair.admin_address(1), "", "POST", "/api/v1/settings", change).await.0, 200);
}

async fn until_both_use(pair: &Pair, version: u64) {
    let both_use = async || {
        let (_, view) = send_request(pair.admin_address(1), "", "GET", "/api/v1/settings", Value::Null).await;
        view["nodes"][0]["version"] == version && view["nodes"][1]["version"] == version
    };
    WAIT.every_ms(200).until_async(format!("both nodes use version {version}"), both_use).await;
}

/// Runs the command and a restart on these machines at once.
async fn restart_at_once(pair: &Pair, ids: &[u32]) {
    let away = Cell::new(None);
    let restart = async |id: u32| {
        prepare(pair, id, "1h").await;
        assert_eq!(away.replace(Some(id)), None, "machine {id} may stop, too");
        pair.end(id).await;
        away.set(None);
        pair.spawn(id);
    };
    join_all(ids.iter().map(|id| restart(*id))).await;
    until_ready(pair, 1).await;
}

#[test]
fn three_machines_that_are_restarted_at_once_take_turns_and_lose_no_dialog() {
    run(async {
        let (pair, users) = Pair::with_users(6, 2).await;
        talk(&users[0], &users[1]).await;
        let were = identities(&users);
        restart_at_once(&pair, &[1, 2, 3]).await;
        all_go_on(&pair, &users, &were).await;
    });
}

#[test]
fn two_machines_without_a_witness_take_turns() {
    run(async {
        let cluster = "without_quorum = \"serve_alone\"".to_owned();
        let beside = Beside { has_no_witness: true, cluster, ..Beside::default() };
        restart_at_once(&Pair::start_beside("wan", 1, false, None, beside).await, &[1, 2]).await;
    });
}

#[test]
fn without_the_witness_a_drain_succeeds_but_nothing_permits_the_stop() {
    run(async {
        let pair = Pair::start(1).await;
        until_ready(&pair, 1).await;
        pair.end(3).await;
        let (is_done, output) = pair.ctl(1, &["drain"]).await;
        let words = "node1 is drained, but must not be stopped: the witness does not answer";
        assert!(is_done && output["drained"].is_null() && output["done"].to_string().contains(words), "{output}");
        let status = pair.until_ctl(2, &["status"], |status| status["health"]["headline"] == words).await;
        assert!(status["cluster"]["drained"].is_null() && status["health"]["node_to_upgrade"].is_null(), "{status}");
        is_refused(&pair, 1, "the witness does not answer").await;
        pair.spawn(3);
        prepare(&pair, 1, "1h").await;
        pair.execute(1, "undrain").await;
        is_refused(&pair, 2, "node1 has the turn to stop").await;
        assert!(pair.ctl(1, &["prepare-stop", "--cancel"]).await.0);
        until_ready(&pair, 2).await;
    });
}

#[test]
fn a_node_that_is_not_back_or_has_no_link_yet_keeps_the_other_one_running() {
    run(async {
        let pair = Pair::start(1).await;
        prepare(&pair, 2, "1h").await;
        pair.until_status(1, shows_turn).await;
        assert!(!pair.ctl(1, &["prepare-stop", "--cancel"]).await.0, "node2 may still stop");
        pair.end(2).await;
        assert!(pair.ctl(1, &["prepare-stop", "--cancel"]).await.0);
        pair.until_status(1, |status| !shows_turn(status)).await;
        tokio::join!(is_refused(&pair, 1, "node2 does not answer"), is_refused(&pair, 3, "node2 does not answer"));
        for link in ["pbx1", "pbx2"] {
            pair.pbx_request(Request::Refuse { link: link.into(), on: true }).await;
        }
        pair.spawn(2);
        is_refused(&pair, 1, "node2 has no CTI link that is up").await;
    });
}

#[test]
fn a_turn_outlasts_a_repeated_command_and_excludes_machines_and_settings() {
    run(async {
        let pair = Pair::start(1).await;
        let at = pair.admin_address(1);
        prepare(&pair, 3, "1h").await;
        let turn = pair.until_status(1, shows_turn).await;
        change_settings(&pair).await;
        prepare(&pair, 3, "1s").await;
        is_refused(&pair, 1, "the witness has the turn to stop").await;
        assert_eq!(send_request(at, "", "POST", "/api/v1/turn", json!({ "hold_s": 60 })).await.0, 409);
        let end = |status: &Value| status["cluster"]["troubles"][0]["remedy"].to_string();
        pair.until_status(1, |status| shows_turn(status) && end(status) >= end(&turn)).await;
        until_both_use(&pair, 0).await;
        assert!(pair.ctl(3, &["prepare-stop", "--cancel"]).await.0);
        until_both_use(&pair, 1).await;
    });
}

#[test]
fn after_its_hold_a_turn_admits_users_and_settings_but_no_other_stop() {
    run(async {
        let pair = Pair::start(1).await;
        for id in [3, 1] {
            prepare(&pair, id, "1s").await;
            pair.until_status(2, |status| shows_turn(status) && !status.to_string().contains("settings wait")).await;
            pair.until_status(1, |status| status["node"]["service"]["is_draining"] == false).await;
            if id == 1 {
                change_settings(&pair).await;
                until_both_use(&pair, 1).await;
            }
            is_refused(&pair, 2, "has the turn to stop").await;
            pair.end(id).await;
            pair.spawn(id);
            until_ready(&pair, 2).await;
        }
    });
}

#[test]
fn a_command_that_is_killed_does_not_keep_the_turn() {
    run(async {
        let pair = Pair::start(1).await;
        until_ready(&pair, 1).await;
        let mut command = pair.ctl_command(1).arg("prepare-stop").stderr(Stdio::null()).spawn().unwrap();
        pair.until_status(1, shows_turn).await;
        command.kill().unwrap();
        command.wait().unwrap();
        until_ready(&pair, 1).await;
    });
}

#[test]
fn a_machine_whose_configuration_would_not_start_keeps_running() {
    run(async {
        let pair = Pair::start(1).await;
        for id in [2, 3] {
            let file = config_of(pair.folder(), id);
            std::fs::write(&file, std::fs::read_to_string(&file).unwrap() + "\nlevle = \"debug\"\n").unwrap();
            let (is_done, output) = pair.ctl(id, &["--config", file.to_str().unwrap(), "prepare-stop"]).await;
            let error = output["error"].to_string();
            assert!(!is_done && error.contains("would not start again") && error.contains("levle"), "{output}");
        }
    });
}

#[test]
fn a_cut_between_the_other_machines_counts_before_the_status_shows_it() {
    run(async {
        let pair = Pair::start_at("wan", 1, true).await;
        until_ready(&pair, 1).await;
        // While node1 leads, the others keep their leases without each other.
        pair.execute(2, "switchover").await;
        pair.cut_between(2, 3);
        let (status, answer) =
            send_request(pair.admin_address(1), "", "POST", "/api/v1/turn", json!({ "hold_s": 60 })).await;
        assert_eq!(status, 503, "{answer}");
        is_refused(&pair, 1, "from node2 to the witness").await;
    });
}

#[test]
fn a_single_node_has_nothing_to_wait_for_and_keeps_accepting_users() {
    run(async {
        let node = SingleNode::start("", "").await;
        let (is_done, output) = node.ctl(&["prepare-stop"]);
        assert!(is_done && output.contains("its users have no service while it is stopped"), "{output}");
        assert_eq!(node.request("GET", "/api/v1/node", Value::Null).await.1["service"]["is_draining"], false);
    });
}
