//! While users call, files and outside services hang. With `LYNCPIN_LONG`, each does so for a minute.

use std::time::Duration;

use lyncpin_lab::accounts::users_csv;
use serde_json::{Value, json};
use tokio::time::sleep;

use super::Callers;
use super::site::{FILES, Site};
use crate::support::http::send_request;
use crate::support::pair::{Pair, run};
use crate::support::size;
use crate::support::voters::FIRST;
use crate::support::wait::{WAIT_FOR_CTL, accept_if};

const USERS: usize = 4;
/// A start waits for the first two. The others are noticed only when the node writes to them.
const OTHER_FILES: [&str; 4] = ["node1.toml", "node-1.key", "node1.log", "data1/last-good"];

fn is_long() -> bool {
    size(0, 1) == 1
}

async fn keep_hanging(callers: &Callers) {
    sleep(Duration::from_secs(size(0, 60) as u64)).await;
    callers.until_all_have_called().await;
}

/// Each node replaces its gateway for it.
async fn save_a_setting(pair: &Pair) {
    let request = async |method, body| send_request(pair.admin_address(1), "", method, "/api/v1/settings", body).await;
    let change = json!({ "base": 0, "sections": { "history": { "days_max": 7 } } });
    let store = async || accept_if(request("POST", change.clone()).await, |(status, _)| *status == 200);
    WAIT_FOR_CTL.until_async("the setting is stored", store).await;
    let is_used = |nodes: &Value| nodes[0]["version"] == 1 && nodes[1]["version"] == 1;
    let nodes = async || accept_if(request("GET", Value::Null).await.1["nodes"].take(), is_used);
    WAIT_FOR_CTL.until_async("both nodes use it", nodes).await;
}

async fn until_listed(pair: &Pair, users: usize) {
    pair.until_status(1, |status| status["node"]["service"]["users"]["file"]["count"] == users).await;
}

/// The long form begins one hang after the other, so that each meets a running node. Their minutes overlap.
async fn hang_in_turn(site: &Site, callers: &Callers, files: &[&str]) {
    for file in files {
        site.hang(&[file]);
        if is_long() && !OTHER_FILES[2..].contains(file) {
            site.until_named(&[file]).await;
            callers.until_all_have_called().await;
        }
    }
}

#[test]
fn users_call_while_all_files_and_services_hang_through_a_reload_a_setting_a_stop_and_a_start() {
    run(async {
        let mut site = Site::start(USERS).await;
        let callers = Callers::sign_in(&mut site.pair, USERS).await;
        let pair = &site.pair;
        let starts = [1, 2, 3].map(|id| pair.starts(id));
        let all = [FILES.as_slice(), &OTHER_FILES].concat();

        let running = async {
            hang_in_turn(&site, &callers, &all).await;
            site.until_named(&["users.csv"]).await;
            let (is_done, answer) = pair.ctl(1, &["reload"]).await;
            assert!(!is_done && answer.to_string().contains("users.csv"), "{answer}");
            keep_hanging(&callers).await;
            if is_long() {
                for service in
                    ["active_directory", "mail", "teams", "sign_on", "webhook", "presence_pool", "trunk_peer"]
                {
                    pair.until_status(1, |status| status.to_string().contains(&format!(r#""what":"{service}""#))).await;
                }
            }
        };
        callers.call_during(running).await;

        let changing = async {
            save_a_setting(pair).await;
            site.until_named(&all).await;
            pair.until_status(2, |status| status.to_string().contains("file_without_copy")).await;
        };
        callers.call_during(changing).await;

        let restarting = async {
            pair.end(1).await;
            site.release(&["node1.toml", "node1.log", "data1/last-good"]);
            pair.spawn(1);
            site.until_named(&["node-1.key"]).await;
            site.release(&["node-1.key"]);
            pair.until_it_serves(1).await;
            until_listed(pair, USERS).await;
            // The node that has started from its copies serves all users.
            pair.end(2).await;
            site.until_named(&FILES).await;
            keep_hanging(&callers).await;
        };
        callers.call_during(restarting).await;

        std::fs::write(pair.folder().join("users.csv"), users_csv(FIRST..FIRST + USERS + 1)).unwrap();
        site.release(&FILES);
        until_listed(pair, USERS + 1).await;
        site.until_files_are_well().await;
        assert_eq!([1, 2, 3].map(|id| pair.starts(id)), [starts[0] + 1, starts[1], starts[2]], "no machine has exited");
    });
}
