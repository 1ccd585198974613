//! One list of users for both nodes, while nodes are killed.

use std::collections::BTreeSet;
use std::fs;
use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::time::Duration;

use serde_json::{Value, json};

use crate::support::http::{Request, Response, TOKEN};
use crate::support::memory::limit_memory;
use crate::support::pair::{PATIENCE, Pair, run, until};
use crate::support::retry::sign_in;
use crate::support::size;
use crate::support::voters::PROGRAM;
use crate::support::wait::{WAIT, accept_if};

/// The users file without its last user.
fn three_of(all: &str) -> String {
    all.lines().take(4).map(|line| format!("{line}\n")).collect()
}

fn count(status: &Value) -> Option<u64> {
    status["node"]["service"]["users"]["count"].as_u64()
}

#[test]
fn a_users_file_changed_on_one_node_serves_at_both_and_an_old_one_does_not_come_back() {
    run(async {
        let mut pair = Pair::start(4).await;
        let users = pair.users(4, 1).await;
        let file = |name: &str| pair.folder().join(name);
        let all = fs::read_to_string(file("users.csv")).unwrap();
        // Each node has a file of its own, as on two machines.
        fs::write(file("other.csv"), &all).unwrap();
        let own = fs::read_to_string(file("node2.toml")).unwrap().replace("\"users.csv\"", "\"other.csv\"");
        fs::write(file("node2.toml"), own).unwrap();
        pair.kill(2);
        pair.restart(2).await;

        fs::write(file("users.csv"), three_of(&all)).unwrap();
        assert!(pair.ctl(1, &["reload"]).await.0);
        pair.until_status(2, |status| count(status) == Some(3)).await;
        assert!(users[3].sign_in().await.is_err(), "removed at node 1, and refused by both");
        let differ = |status: &Value| status["cluster"]["troubles"][0]["what"] == "users_differ";
        let seen = pair.until_status(2, |status| differ(status)).await;
        let message = seen["cluster"]["troubles"][0]["says"].as_str().unwrap();
        assert!(message.contains("node1 has 3 users, node2 has 4 users; all nodes use the file of node1"), "{message}");
        pair.kill(2);
        pair.restart(2).await;
        assert_eq!(
            count(&pair.until_status(2, |status| count(status).is_some()).await),
            Some(3),
            "its file is an old one"
        );

        fs::write(file("users.csv"), &all).unwrap();
        assert!(pair.ctl(1, &["reload"]).await.0);
        pair.until_status(2, |status| count(status) == Some(4)).await;
        pair.kill(1);
        sign_in(&users[3]).await;
        pair.stop();
    });
}

#[test]
fn a_loss_of_most_users_is_accepted_once_for_both_nodes_and_no_new_machine_causes_one() {
    run(async {
        let pair = Pair::start(40).await;
        let file = |name: &str| pair.folder().join(name);
        let all = fs::read_to_string(file("users.csv")).unwrap();
        let own = fs::read_to_string(file("node2.toml")).unwrap().replace("\"users.csv\"", "\"other.csv\"");
        fs::write(file("node2.toml"), own).unwrap();
        let is_held_back = |status: &Value| status["node"]["troubles"].to_string().contains("3 of 40 users");

        // Node 2 starts with a newer, short file and without a copy of an earlier one.
        pair.kill(2);
        fs::write(file("other.csv"), three_of(&all)).unwrap();
        fs::remove_file(file("data2/last-good/users.csv")).unwrap();
        pair.restart(2).await;
        let seen =
            pair.until_status(2, |status| status["cluster"]["troubles"].to_string().contains("users_differ")).await;
        assert_eq!(count(&seen), Some(40), "{seen:#}");

        fs::write(file("other.csv"), &all).unwrap();
        assert!(pair.ctl(2, &["reload"]).await.0);
        for (id, name) in [(1, "users.csv"), (2, "other.csv")] {
            fs::write(file(name), three_of(&all)).unwrap();
            assert!(!pair.ctl(id, &["reload"]).await.0);
            assert_eq!(count(&pair.until_status(id, is_held_back).await), Some(40));
        }
        let (is_done, output) = pair.command(1, &["users", "--config"], &["accept-loss"]);
        assert!(is_done, "{output}");
        for id in [1, 2] {
            pair.until_status(id, |status| count(status) == Some(3) && !is_held_back(status)).await;
        }
        pair.stop();
    });
}

/// One request of an administrator. `None`: no answer.
fn send_request(node: SocketAddr, method: &str, path: &str, body: &Value) -> Option<(u16, Value)> {
    let request = Request::new(node, method, path).operator("grace").json(body);
    request.timeout(Duration::from_secs(20)).send().ok().map(Response::status_and_json)
}

fn entry(title: &str) -> Value {
    json!({ "user": "sip:user10004@contoso.com", "line": "tel:+142555510004;ext=10004", "device": "10004", "title": title })
}

const ID: &str = "user10004@contoso.com";

/// Counts up in one entry until stopped. Returns the changes that were acknowledged, and those whose outcome is
/// unknown.
fn count_up(
    node: SocketAddr,
    administrator: &str,
    is_over: &AtomicBool,
    count: &AtomicUsize,
) -> (Vec<String>, Vec<String>) {
    let (mut done, mut unknown) = (Vec::new(), Vec::new());
    let path = format!("/api/v1/users/{}", ID.replace('@', "%40"));
    while !is_over.load(Ordering::Relaxed) {
        let Some((200, entry_now)) = send_request(node, "GET", &path, &Value::Null) else {
            std::thread::sleep(Duration::from_millis(20));
            continue;
        };
        let (title, version) = (entry_now["title"].as_str().unwrap_or_default(), &entry_now["version"]);
        let number: usize = title.split(' ').next().and_then(|number| number.parse().ok()).unwrap_or(0);
        let next = format!("{} {administrator}", number + 1);
        match send_request(node, "PUT", &format!("{path}?version={version}"), &entry(&next)) {
            Some((200, _)) => {
                count.fetch_add(1, Ordering::Relaxed);
                done.push(next);
            }
            Some((409, _)) => {}
            _ => unknown.push(next),
        }
    }
    (done, unknown)
}

/// Two administrators have read the same entry and change it at different nodes: the second one is shown what the first one
/// has done.
async fn conflict(pair: &Pair, path: &str) {
    // Without an answer, or with 503, the outcome is unknown: the entry is read again.
    let change = |node: u32, version: &Value, title: &str| {
        send_request(pair.admin_address(node), "PUT", &format!("{path}?version={version}"), &entry(title))
    };
    let both = || {
        let (200, seen) = send_request(pair.admin_address(1), "GET", path, &Value::Null)? else { return None };
        let (200, _) = change(1, &seen["version"], "first")? else { return None };
        let (409, refused) = change(2, &seen["version"], "second")? else { return None };
        Some(refused)
    };
    let refused = WAIT.every_ms(20).until("the second change is refused", both).await;
    assert_eq!(refused["current"]["title"], "first");
}

#[test]
fn entered_users_survive_their_node_and_no_acknowledged_change_is_lost() {
    run(async {
        let mut pair = Pair::start(4).await;
        let users = pair.users(4, 1).await;
        let file = pair.folder().join("users.csv");
        let all = fs::read_to_string(&file).unwrap();
        fs::write(&file, three_of(&all)).unwrap();
        assert!(pair.ctl(1, &["reload"]).await.0);
        pair.until_status(2, |status| count(status) == Some(3)).await;
        let entered = send_request(pair.admin_address(1), "POST", "/api/v1/users", &entry("0")).unwrap();
        assert_eq!((entered.0, &entered.1["id"]), (200, &json!(ID)), "{entered:?}");
        let at_node_2 = |path| send_request(pair.admin_address(2), "GET", path, &Value::Null).unwrap().1;
        until("node 2 lists the user", || at_node_2("/api/v1/users?source=entered")["total"] == 1).await;
        assert_eq!(at_node_2("/api/v1/node")["service"]["users"]["count"], 4, "a listed user is in use");
        pair.kill(1);
        sign_in(&users[3]).await;
        pair.restart(1).await;

        let (is_over, count) = (Arc::new(AtomicBool::new(false)), Arc::new(AtomicUsize::new(0)));
        let changing: Vec<_> = [(1, "grace"), (2, "ada")]
            .map(|(id, name)| {
                let (node, is_over, count) = (pair.admin_address(id), is_over.clone(), count.clone());
                tokio::task::spawn_blocking(move || count_up(node, name, &is_over, &count))
            })
            .into();
        for victim in [1, 2, 1] {
            tokio::time::sleep(Duration::from_millis(500)).await;
            pair.kill(victim);
            tokio::time::sleep(Duration::from_millis(500)).await;
            pair.restart(victim).await;
        }
        until("more than ten changes are acknowledged", || count.load(Ordering::Relaxed) > 10).await;
        is_over.store(true, Ordering::Relaxed);
        let (mut done, mut unknown) = (Vec::new(), Vec::new());
        for changes in changing {
            let (some, others) = tokio::time::timeout(PATIENCE, changes).await.expect("they end").unwrap();
            done.extend(some);
            unknown.extend(others);
        }
        let numbers: BTreeSet<_> = done.iter().map(|title| title.split(' ').next()).collect();
        assert_eq!(numbers.len(), done.len(), "an acknowledged change was overwritten: {done:?}");
        // Each change counts one further, so the last number is that of all changes.
        let path = format!("/api/v1/users/{}", ID.replace('@', "%40"));
        for id in [1, 2] {
            let read = || -> usize {
                let (_, entry) = send_request(pair.admin_address(id), "GET", &path, &Value::Null).unwrap();
                entry["title"].as_str().and_then(|title| title.split(' ').next()?.parse().ok()).unwrap()
            };
            // A node answers from its own copy, which may lag behind a change that the other node has acknowledged.
            let has_all = || accept_if(read(), |last| *last >= done.len());
            let last = WAIT.every_ms(20).until(format!("node {id} has {} changes", done.len()), has_all).await;
            assert!(
                (done.len()..=done.len() + unknown.len()).contains(&last),
                "node {id}: {last} of {} and {unknown:?}",
                done.len()
            );
        }
        conflict(&pair, &path).await;
        pair.stop();
    });
}

#[test]
fn an_import_is_refused_if_another_voter_has_too_little_memory() {
    run(async {
        let pair = Pair::start(1).await;
        let long = ["x@xx".repeat(32).as_str(); 4].join(",");
        let rows = (0..48_000).map(|n| format!("u{n}@contoso.com,tel:7{n},7{n},{long}\n"));
        let file = pair.folder().join("large.csv");
        fs::write(&file, "sip,line,device,name,department,title,mail\n".to_owned() + &rows.collect::<String>())
            .unwrap();
        for (id, name, mb) in [(3, "node3", 140), (2, "node2", 220)].into_iter().take(size(1, 2)) {
            limit_memory(pair.pid(id), mb << 20);
            // A busy voter may miss one request for its status.
            until("the preview names the voter", || {
                let mut preview = std::process::Command::new(PROGRAM);
                preview.args(["users", "--admin", &format!("http://{}", pair.admin_address(1)), "import", "--dry-run"]);
                preview.env("LYNCPIN_TOKEN", TOKEN);
                let report = String::from_utf8(preview.arg(&file).output().unwrap().stdout).unwrap();
                report.contains(&format!("{name} needs about")) && report.contains(&format!("limited to {mb} MB"))
            })
            .await;
        }
        pair.stop();
    });
}
