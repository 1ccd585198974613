//! The site's settings at running nodes: `lyncpin ctl config` and `/api/v1/settings`.

use std::fs;
use std::net::{SocketAddr, TcpListener};
use std::path::Path;

use lyncpin_lab::client::{FrontEnd, FrontEndOptions, RccUser, UserOptions};
use lyncpin_lab::pair::config_of;
use lyncpin_lab::process::free_address;
use lyncpin_lab::workload;
use serde_json::{Value, json};

use super::single_node::SingleNode;
use crate::support::http::Request;
use crate::support::pair::{self, Beside, PATIENCE, Pair};
use crate::support::retry::sign_in;
use crate::support::voters::{Phones, device};
use crate::support::wait::{WAIT, Wait, accept_if};

/// Slow enough for the rate limit.
const POLL: Wait = WAIT.every_ms(100);

/// Repeats a request while the node is replacing its gateway or has no quorum.
async fn send(at: SocketAddr, author: &str, method: &str, path: &str, body: &Value) -> (u16, Value) {
    let probe = async || {
        let request = Request::new(at, method, &format!("/api/v1/{path}")).operator(author).json(body);
        let answer = request.send_async().await.map_or((503, Value::Null), |answer| answer.status_and_json());
        accept_if(answer, |(status, _)| ![429, 503].contains(status))
    };
    POLL.until_async(format!("{method} {path} is answered"), probe).await
}

async fn get(at: SocketAddr, path: &str) -> Value {
    send(at, "test", "GET", path, &Value::Null).await.1
}

async fn change(at: SocketAddr, author: &str, base: u64, sections: Value) -> (u16, Value) {
    send(at, author, "POST", "settings", &json!({ "base": base, "sections": sections })).await
}

/// The rule and the key of the first fault.
fn refusal((status, body): (u16, Value)) -> String {
    assert_eq!(status, 422, "{body}");
    let fault = body["problems"].as_array().unwrap().iter().find(|problem| problem["severity"] == "fault").unwrap();
    format!("{} {}", fault["rule"].as_str().unwrap(), fault["key"].as_str().unwrap())
}

async fn until_in_use(at: SocketAddr, version: u64) -> Value {
    let is_in_use = |view: &Value| view["nodes"].as_array().unwrap().iter().all(|node| node["version"] == version);
    POLL.until_async("all nodes use the version", async || accept_if(get(at, "settings").await, is_in_use)).await
}

async fn adopt(pair: &Pair, id: u32) -> (bool, Value) {
    pair.ctl(id, &["--config", config_of(pair.folder(), id).to_str().unwrap(), "config", "adopt"]).await
}

async fn until_phone_answers(user: &RccUser) {
    let probe = async || accept_if(user.do_not_disturb().await, |reply| reply.as_ref().is_ok_and(|one| one.is_done()));
    POLL.until_async("the session has its phone", probe).await.unwrap();
}

fn has_text(path: &Path, text: &str) -> bool {
    match fs::read_dir(path) {
        Ok(entries) => entries.flatten().any(|entry| has_text(&entry.path(), text)),
        Err(_) => memchr::memmem::find(&fs::read(path).unwrap_or_default(), text.as_bytes()).is_some(),
    }
}

#[test]
fn files_move_into_the_store_and_a_change_reaches_both_nodes_during_a_call() {
    pair::run(async {
        let mut pair = Pair::start(3).await;
        let (users, at) = (pair.users(3, 1).await, pair.admin_address(1));
        for user in &users {
            sign_in(user).await;
        }
        let tags: Vec<_> = users.iter().map(RccUser::remote_tag).collect();
        workload::talk(&users[0], &users[1], PATIENCE).await.unwrap();
        for id in [1, 2] {
            let read_only = change(at, "grace", u64::from(id) - 1, json!({ "sip": { "keepalive_s": 9 } })).await;
            assert_eq!(refusal(read_only), "in_file sip");
            let (is_done, output) = adopt(&pair, id).await;
            assert!(is_done, "{output}");
        }

        let nowhere = json!([{ "name": "cm1", "address": format!("csta://{}", free_address().unwrap()) }]);
        for (sections, expected) in [
            (json!({ "cti": nowhere }), "stops_service cti"),
            (json!({ "cti": null }), "stops_service cti"),
            (json!({ "sip": { "trusted_peers": ["192.0.2.1"] } }), "stops_service sip.trusted_peers"),
            (json!({ "dial_plan": { "extension_digits": 11 } }), "range dial_plan.extension_digits"),
            (json!({ "admin": { "listen": [] } }), "not_of_site admin"),
        ] {
            assert_eq!(refusal(change(at, "grace", 1, sections).await), expected);
        }

        let file = pair.folder().join("site.toml");
        let stored = String::from_utf8(pair.ctl_command(1).args(["config", "show"]).output().unwrap().stdout).unwrap();
        let rule = "[[dial_plan.rule]]\npattern = '\\+1999(\\d+)'\ntranslation = '+1503$1'\n";
        fs::write(&file, stored.replace("\"cm", "\"renamed") + rule).unwrap();
        for (command, succeeds, keys) in [("diff", false, 4), ("apply", true, 4), ("diff", true, 0)] {
            let (is_done, output) = pair.ctl(2, &["config", command, file.to_str().unwrap()]).await;
            assert_eq!((is_done, output["changes"].as_array().map(Vec::len)), (succeeds, Some(keys)), "{output}");
        }
        assert_eq!([1, 2].map(|id| pair.starts(id)), [1, 1]);

        // A node without its disk gets the settings from the store, and takes the users over.
        pair.kill(2);
        pair.wipe(2);
        pair.restart(2).await;
        until_in_use(at, 2).await;
        pair.until_status(1, |status| status["cluster"]["ready_for_upgrade"]["is_so"] == true).await;
        pair.kill(1);
        until_phone_answers(&users[2]).await;
        assert!(users[2].make_call("tel:+19995550100").await.unwrap().is_done());
        assert_eq!(pair.dialled().await.last().unwrap(), "+15035550100");
        pair.views_are_true(&users).await;
        assert_eq!(users.iter().map(RccUser::remote_tag).collect::<Vec<_>>(), tags);
    });
}

#[test]
fn changes_of_two_administrators_during_a_takeover_are_both_kept() {
    pair::run(async {
        let pair = Pair::start(1).await;
        let [first, second] = [1, 2].map(|id| pair.admin_address(id));
        let rules = json!({ "text": "# a-private-remark\n(\\d{4})\n+1425555$1\n" });
        let of_grace = json!({ "dial_plan": { "country_code": "1", "address_book_rules": rules } });
        assert_eq!(change(first, "grace", 0, of_grace.clone()).await.0, 200);
        pair.kill(1);
        // Grace repeats her request, as if its answer was lost.
        let answers = tokio::join!(
            change(second, "grace", 0, of_grace),
            change(second, "linus", 0, json!({ "dial_plan": { "outside_line": "9" } })),
            change(second, "grace", 0, json!({ "history": { "days_max": 7 } })),
        );
        assert_eq!([answers.0.0, answers.1.0, answers.2.0], [200; 3], "{answers:?}");
        let same_key = change(second, "linus", 0, json!({ "dial_plan": { "country_code": "49" } })).await;
        assert_eq!(refusal(same_key), "conflict dial_plan.country_code");

        pair.spawn(1);
        let view = until_in_use(first, 3).await;
        let keys = ["/dial_plan/country_code", "/dial_plan/outside_line", "/history/days_max"];
        assert_eq!(json!(keys.map(|key| view["sections"].pointer(key))), json!(["1", "9", 7]));
        let versions = get(first, "settings/versions").await;
        let mut authors = [0, 1, 2].map(|n| versions[n]["author"].as_str().unwrap());
        authors.sort_unstable();
        assert_eq!(authors, ["grace", "grace", "linus"]);
        assert!(!pair.folder().join("data3/settings").exists(), "the witness has no key");
        assert!(!has_text(&pair.folder().join("data3"), "a-private-remark"));
    });
}

#[test]
fn files_that_differ_are_reported_key_by_key_and_not_adopted() {
    pair::run(async {
        let plan = |line| format!("[dial_plan]\ncountry_code = \"1\"\noutside_line = \"{line}\"\n");
        let beside = Beside { links: [(1, plan(0)), (2, plan(9))].into(), ..Beside::default() };
        let pair = Pair::start_beside("wan", 1, false, None, beside).await;
        let expected = json!([{ "node": "node2", "key": "dial_plan.outside_line", "here": "\"0\"", "there": "\"9\"" }]);
        pair.until_ctl(1, &["config", "diff"], |differences| *differences == expected).await;
        let (is_well, health) = pair.ctl(1, &["check"]).await;
        assert!(!is_well && health.to_string().contains("differ: dial_plan.outside_line"), "{health}");

        assert!(adopt(&pair, 1).await.0);
        let before = fs::read(config_of(pair.folder(), 2)).unwrap();
        let (is_done, output) = adopt(&pair, 2).await;
        assert!(!is_done && output.to_string().contains("dial_plan.outside_line"), "{output}");
        assert_eq!(fs::read(config_of(pair.folder(), 2)).unwrap(), before);
    });
}

#[test]
fn a_single_node_rolls_a_taken_port_back_and_keeps_its_session() {
    pair::run(async {
        let phones = Phones::start(1).await;
        let node = SingleNode::start("", "").await;
        assert!(node.ctl(&["--config", "node.toml", "config", "adopt"]).0);
        let link = json!([{ "name": "cm1", "address": format!("csta://{}", phones.pbx.addresses()[0]) }]);
        assert_eq!(change(node.admin, "grace", 1, json!({ "cti": link })).await.0, 200);
        until_in_use(node.admin, 2).await;
        node.enter_user("bob", &device(0)).await;
        let front_end = FrontEnd::new(FrontEndOptions::front_end("fe01.contoso.com"));
        front_end.connect(node.sip).await.unwrap();
        let bob = front_end.user(UserOptions::new(
            "sip:bob@contoso.com",
            format!("tel:+1425555{}", device(0)),
            "sip:rccgw@localhost",
        ));
        POLL.until_async("the link is up", async || get(node.admin, "links").await[0]["state"] == "up").await;
        bob.sign_in().await.unwrap();

        let taken = TcpListener::bind("127.0.0.1:0").unwrap();
        let peer = |side, n| json!({ "name": side, "side": side, "address": format!("tcp://127.0.0.{n}:1") });
        let listen = format!("tcp://{}", taken.local_addr().unwrap());
        let trunk = json!({ "trunk": { "listen": [listen], "peers": [peer("lync", 2), peer("phones", 3)] } });
        let (status, answer) = change(node.admin, "grace", 2, trunk).await;
        assert_eq!(status, 200, "{answer}");
        assert_eq!(until_in_use(node.admin, 4).await["sections"].get("trunk"), None);
        front_end.connect(node.sip).await.unwrap();
        until_phone_answers(&bob).await;

        let (is_done, output) = node.ctl(&["config", "restore", "3"]);
        assert!(!is_done && output.contains("rolled back version 5 to version 4: cannot listen on"), "{output}");
    });
}

#[test]
fn a_password_is_in_no_answer_and_no_file_and_its_restore_needs_the_key() {
    const PASSWORD: &str = "never-to-be-seen-again";
    pair::run(async {
        let lost = SingleNode::start("", "").await;
        let server = format!("ldap://{}", free_address().unwrap());
        let domain =
            json!({ "servers": [server], "user": "lyncpin@contoso.test", "password_file": { "text": PASSWORD } });
        let (status, answer) = change(lost.admin, "grace", 0, json!({ "active_directory": domain })).await;
        assert_eq!(status, 200, "{answer}");
        let view = until_in_use(lost.admin, 1).await;
        assert!(!format!("{answer}{view}{}", get(lost.admin, "settings/versions").await).contains(PASSWORD));
        assert!(lost.ctl(&["backup", "site.backup"]).0);
        assert!(has_text(&lost.path("site.backup"), "lyncpin@contoso.test") && !has_text(&lost.path(""), PASSWORD));

        let new = SingleNode::start("", "").await;
        let restore = || new.ctl(&["restore", lost.path("site.backup").to_str().unwrap()]);
        let (is_done, output) = restore();
        assert!(!is_done && output.contains("settings/keys"), "{output}");
        let newest = async || {
            let version = get(new.admin, "settings").await["version"].as_u64().unwrap();
            until_in_use(new.admin, version).await
        };
        assert_eq!(newest().await["sections"]["active_directory"]["servers"], json!([server]));
        for key in fs::read_dir(lost.path("data/settings/keys")).unwrap().map(Result::unwrap) {
            fs::copy(key.path(), new.path("data/settings/keys").join(key.file_name())).unwrap();
        }
        assert!(restore().0);
        assert_eq!(newest().await["sections"]["active_directory"], view["sections"]["active_directory"]);
    });
}
