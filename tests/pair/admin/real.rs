//! An operator's requests and commands at a real pair: two nodes and a witness as processes, a
//! PBX, and users with calls.

use std::io::Write;
use std::net::TcpStream;
use std::time::Duration;

use futures_util::future::join_all;
use lyncpin_lab::client::RccUser;
use serde_json::{Value, json};

use super::stranger::intrude;
use crate::support::http::{self, Response};
use crate::support::pair::{Pair, run, until};
use crate::support::retry::sign_in;

async fn signed_in(pair: &mut Pair, count: usize) -> Vec<RccUser> {
    let users = pair.users(count, 2).await;
    // On a busy machine a node may lose its quorum for a moment. It then asks the clients to try again later.
    join_all(users.iter().map(sign_in)).await;
    users
}

/// Regression: hyper drops a handler when its client disconnects. The switchover stopped half-way, and no node
/// served the sessions that had already left theirs.
#[test]
fn a_switchover_whose_operator_goes_away_continues_to_its_end() {
    run(async {
        let mut pair = Pair::start(16).await;
        let users = signed_in(&mut pair, 16).await;
        pair.until_status(1, |status| status["cluster"]["ready_for_switchover"]["is_so"] == true).await;
        // Sessions with open services cannot move yet. The operator disconnects meanwhile.
        pair.delay(1_000).await;
        let numbers: Vec<String> = (0..4).map(|n| format!("tel:+1206555000{n}")).collect();
        let placing = join_all(users.iter().zip(&numbers).map(|(user, number)| user.make_call(number)));
        let going_away = async {
            tokio::time::sleep(Duration::from_millis(100)).await;
            let mut operator = TcpStream::connect(pair.admin_address(1)).unwrap();
            let head = format!(
                "POST /api/v1/switchover HTTP/1.1\r\nHost: localhost\r\nlyncpin-operator: grace\r\n\
                 Authorization: Bearer {}\r\nContent-Length: 0\r\n\r\n",
                http::TOKEN
            );
            operator.write_all(head.as_bytes()).unwrap();
            until("it has begun", || pair.count_logged(1, "an operator begins to change something") == 1).await;
            assert_eq!(pair.count_logged(1, "an operator changed something"), 0, "it is under way");
            drop(operator);
        };
        let (placed, ()) = tokio::join!(placing, going_away);
        assert!(placed.into_iter().all(|placed| placed.expect("an answer").is_done()), "each call is placed");
        pair.delay(0).await;
        until("its end is audited", || pair.count_logged(1, "an operator changed something") == 1).await;
        let found = pair.until_ctl(2, &["sessions"], |found| found["total"] == 16).await;
        let elsewhere: Vec<&Value> =
            found["sessions"].as_array().unwrap().iter().filter(|session| session["node"] != "node2").collect();
        assert!(elsewhere.is_empty(), "{elsewhere:#?}");
        for refreshed in join_all(users.iter().map(RccUser::refresh)).await {
            refreshed.expect("a node serves it");
        }
        pair.views_are_true(&users).await;
        pair.stop();
    });
}

#[test]
fn calls_refusals_a_broken_users_file_and_a_start_without_a_quorum_are_reported() {
    run(async {
        let mut pair = Pair::start(4).await;
        let users = signed_in(&mut pair, 4).await;
        assert!(users[0].make_call("tel:+12065550100").await.unwrap().is_done());
        // The caller's side may already be connected while the called phone still rings.
        let is_talking = |found: &Value| found["sessions"][0]["calls"][0]["with"][0].is_string();
        let found = pair.until_ctl(2, &["sessions", "user10001"], is_talking).await;
        let call = &found["sessions"][0]["calls"][0];
        assert!(call["with"][0].as_str().is_some_and(|with| with.ends_with("xx00")), "{call:#}");
        assert!(call["since_ms"].as_u64() > Some(1_700_000_000_000), "{call:#}");

        intrude(pair.sip_address(1)).await;
        for asked in [1, 2, 3] {
            let refusals = pair.until_ctl(asked, &["refusals"], |refusals| refusals[0].is_object()).await;
            let refused = &refusals[0];
            assert_eq!((&refused["node"], &refused["line"]), (&json!("node1"), &json!("tel:+14255559999;ext=9999")));
            assert_eq!(refusals.as_array().map(Vec::len), Some(1), "{refusals:#}");
        }

        // An operator whose file is cut off gets the error at once.
        let file = pair.folder().join("users.csv");
        let good = std::fs::read_to_string(&file).unwrap();
        std::fs::write(&file, format!("{good}new,tel:+1")).unwrap();
        let (is_done, output) = pair.ctl(1, &["reload"]).await;
        let why = output["error"].as_str().unwrap_or_default();
        assert!(!is_done && why.contains("the old one stays in use") && why.contains("line 6"), "{output:#}");
        std::fs::write(&file, &good).unwrap();
        let (is_done, output) = pair.ctl(1, &["reload"]).await;
        assert!(is_done && output["done"].as_str().is_some_and(|done| done.starts_with("4 users")), "{output:#}");

        // Both nodes are restarted with this file, as happens by design after fencing.
        std::fs::write(&file, format!("{good}x")).unwrap();
        for id in [1, 2] {
            pair.kill(id);
            pair.restart(id).await;
        }
        let status = pair.until_status(1, |status| {
            let nodes = status["cluster"]["nodes"].as_array();
            nodes.is_some_and(|nodes| nodes.iter().filter(|node| node["says"]["troubles"][0].is_object()).count() == 2)
        });
        let status = status.await;
        let trouble = &status["node"]["troubles"][0];
        let (message, remedy) = (trouble["says"].as_str().unwrap(), trouble["remedy"].as_str().unwrap());
        assert!(message.contains("the last good one with 4 users") && message.contains("line 6"), "{trouble:#}");
        assert!(remedy.contains("check-config"), "{trouble:#}");
        assert_eq!(pair.metric(1, "lyncpin_input_broken{input=\"users_file\"}"), 1.0);
        assert!(
            pair.count_logged(1, "starting with the last good copy") > 0 && pair.count_logged(1, "csv_fields") == 0
        );
        for user in &users {
            user.refresh().await.expect("its users are served");
        }

        // The file is corrected, and node2 gets another one.
        std::fs::write(&file, &good).unwrap();
        let own = pair.folder().join("node2.toml");
        let text = std::fs::read_to_string(&own).unwrap().replace("\"users.csv\"", "\"other.csv\"");
        std::fs::write(&own, text).unwrap();
        let more = format!("{good}sip:newcomer@contoso.com,tel:+14255559998;ext=9998,9998\n");
        std::fs::write(pair.folder().join("other.csv"), more).unwrap();
        pair.kill(2);
        pair.restart(2).await;
        assert!(pair.ctl(1, &["reload"]).await.0);
        let differ = |status: &Value| status["cluster"]["troubles"][0]["what"] == "users_differ";
        let status = pair.until_status(1, differ).await;
        let message = status["cluster"]["troubles"][0]["says"].as_str().unwrap();
        assert!(message.contains("node1 has 4 users, node2 has 5 users"), "{message}");
        assert_eq!(status["node"]["troubles"], json!([]));
        intrude(pair.sip_address(1)).await;
        for asked in [1, 2, 3] {
            let refusals = pair.until_ctl(asked, &["refusals"], |refusals| refusals[0].is_object()).await;
            let remedy = refusals[0]["remedy"].as_str().unwrap();
            assert!(remedy.contains("node1 has 4 users, node2 has 5 users"), "{remedy}");
        }

        // After a power cut, one machine starts before the others.
        (1..=3).for_each(|id| pair.kill(id));
        pair.spawn(1);
        let waits = "starting: waits for a quorum; voters 2 and 3 do not answer";
        until("its admin API listens", || pair.page(1, "/livez").is_ok_and(|page| page.status == 200)).await;
        until("it reports what it waits for", || pair.page(1, "/readyz").is_ok_and(|page| page.text.contains(waits)))
            .await;
        let readiness = pair.page(1, "/readyz").unwrap();
        assert!(readiness.status == 503, "{readiness:?}");
        let (_, status) = pair.ctl(1, &["status"]).await;
        assert_eq!(status["node"]["service"]["not_ready"], json!([waits]), "{status:#}");
        let (is_done, output) = pair.ctl(1, &["drain"]).await;
        assert!(!is_done && output["error"].as_str().is_some_and(|why| why.contains(waits)), "{output:#}");
        pair.spawn(2);
        pair.until_it_serves(1).await;
        pair.until_status(1, |status| status["cluster"]["leader"].is_u64()).await;
        pair.stop();
    });
}

/// Sends a request that changes something, as the administrator grace.
/// It must not block this thread, because a drain waits for the phone system that runs on it.
async fn execute(pair: &Pair, id: u32, path: &str) -> Response {
    http::Request::new(pair.admin_address(id), "POST", path).operator("grace").send_async().await.unwrap()
}

#[test]
fn the_history_of_both_nodes_is_shown_by_either_and_commands_reach_the_other_one() {
    run(async {
        let mut pair = Pair::start(4).await;
        let users = signed_in(&mut pair, 4).await;
        assert!(users[0].make_call("tel:+12065550100").await.unwrap().is_done());
        intrude(pair.sip_address(1)).await;
        let has = |found: &Value, kind: &str, node: &str, message: &str| {
            let mut entries = found["entries"].as_array().unwrap().iter();
            entries.any(|entry| {
                entry["kind"] == kind && entry["node"] == node && entry["says"].as_str().unwrap().contains(message)
            })
        };
        for asked in [1, 2, 3] {
            pair.until_ctl(asked, &["history"], |found| {
                let kinds = [("refusal", "refused"), ("node", "started, version")];
                kinds.iter().all(|(kind, message)| has(found, kind, "node1", message))
                    && has(found, "node", "node2", "started")
                    && (has(found, "session", "node1", "signed in") || has(found, "session", "node2", "signed in"))
            })
            .await;
        }

        let answer = execute(&pair, 1, "/api/v1/nodes/node2/reload").await;
        assert!(answer.status == 200 && answer.text.contains("certificates are reloaded"), "{answer:?}");
        until("node 2 writes the audit line", || pair.count_logged(2, "an operator changed something") == 1).await;
        let reloaded = |found: &Value| has(found, "change", "node2", "reloaded users and certificates");
        let found = pair.until_ctl(1, &["history", "grace"], reloaded).await;
        assert_eq!((found["entries"].as_array().unwrap().len(), &found["entries"][0]["by"]), (1, &json!("grace")));
        let answer = execute(&pair, 1, "/api/v1/nodes/node9/drain").await;
        assert!(answer.status == 409 && answer.text.contains("no node node9"), "{answer:?}");

        pair.until_status(1, |status| status["cluster"]["ready_for_switchover"]["is_so"] == true).await;
        let answer = execute(&pair, 1, "/api/v1/nodes/node2/drain").await;
        assert!(answer.text.contains("node2 can be stopped now"), "{answer:?}");
        pair.until_status(1, |status| status["cluster"]["drained"]["can_be_stopped"] == "node2").await;

        // Entries are written within a second. A process that is killed earlier loses them.
        let files = || std::fs::read_dir(pair.folder().join("data2/history")).into_iter().flatten().flatten();
        let has_written = |words: &str| {
            files()
                .any(|file| std::fs::read(file.path()).is_ok_and(|text| String::from_utf8_lossy(&text).contains(words)))
        };
        until("node 2 has written its history", || has_written("drained the node")).await;
        pair.kill(2);
        let is_missing = |found: &Value| {
            found["missing"][0]["node"] == "node2" && has(found, "node", "node1", "node2 does not answer")
        };
        pair.until_ctl(1, &["history"], is_missing).await;
        pair.restart(2).await;
        // Its entries from before are still there.
        pair.until_ctl(1, &["history"], |found| found["missing"] == json!([]) && reloaded(found)).await;
        let (_, table) = pair.command(1, &["ctl", "--config"], &["history", "--csv"]);
        assert!(table.contains("\"grace\"") && table.contains("\"refusal\""), "{table}");
        pair.stop();
    });
}

/// A node starts with the last good copy, so its stop makes nothing worse.
#[test]
fn a_broken_users_file_is_no_obstacle_to_an_upgrade() {
    run(async {
        let pair = Pair::start(2).await;
        let is_ready = |status: &Value| status["cluster"]["ready_for_upgrade"]["is_so"] == true;
        pair.until_status(1, is_ready).await;
        let file = pair.folder().join("users.csv");
        std::fs::write(&file, std::fs::read_to_string(&file).unwrap() + "x").unwrap();
        assert!(!pair.ctl(1, &["reload"]).await.0);
        pair.until_status(1, |status| is_ready(status) && status["node"]["troubles"][0]["what"] == "users_file").await;
        pair.stop();
    });
}

fn limit_files(pid: u32, files: usize) {
    let command = ["--pid".to_owned(), pid.to_string(), format!("--nofile={files}:")];
    assert!(std::process::Command::new("prlimit").args(command).status().unwrap().success());
}

/// Regression: in two of four runs the node's API could not report this, because it accepted no connections.
#[test]
fn a_node_without_file_descriptors_reports_it_and_still_answers_its_operator() {
    run(async {
        let mut pair = Pair::start(2).await;
        let users = signed_in(&mut pair, 2).await;
        let pid = pair.pid(1);
        let open = std::fs::read_dir(format!("/proc/{pid}/fd")).unwrap().count();
        limit_files(pid, open + 1);
        let is_reported = |page: &str, words: &str| pair.page(1, page).is_ok_and(|page| page.text.contains(words));
        until("it is not ready", || is_reported("/readyz", "no file descriptor")).await;
        // Operators with open connections do not lock others out.
        let held: Vec<TcpStream> = (0..5).map(|_| TcpStream::connect(pair.admin_address(1)).unwrap()).collect();
        assert_eq!(pair.metric(1, "lyncpin_ready"), 0.0);
        assert_eq!(pair.metric(1, "lyncpin_open_files_max"), (open + 1) as f64);
        for asked in [1, 2] {
            let why = |status: &Value| status["cluster"]["nodes"][0]["says"]["service"]["not_ready"].to_string();
            pair.until_status(asked, |status| why(status).contains("LimitNOFILE")).await;
        }
        drop(held);
        for user in &users {
            user.refresh().await.expect("who is connected is served");
        }
        limit_files(pid, 4_096);
        until("it is ready again", || pair.page(1, "/readyz").is_ok_and(|page| page.status == 200)).await;
        pair.stop();
    });
}

#[test]
fn a_node_that_cannot_open_the_file_of_its_token_accepts_it_until_it_is_replaced() {
    run(async {
        let pair = Pair::start(2).await;
        // It keeps its connection.
        let agent = ureq::Agent::from(ureq::Agent::config_builder().http_status_as_error(false).proxy(None).build());
        let status = || {
            let request = agent.get(format!("http://{}/api/v1/me", pair.admin_address(1)));
            let mut response = request.header("authorization", format!("Bearer {}", http::TOKEN)).call().unwrap();
            response.body_mut().read_to_string().unwrap();
            response.status()
        };
        assert_eq!(status(), 200);
        limit_files(pair.pid(1), 3);
        assert_eq!(status(), 200);
        std::fs::write(pair.folder().join("admin-token"), "another long enough token").unwrap();
        until("the former token has ended", || status() == 401).await;
        limit_files(pair.pid(1), 4_096);
        http::write_token(pair.folder());
        pair.stop();
    });
}
