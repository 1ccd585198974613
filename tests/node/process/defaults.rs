//! Without settings, no program on the node's machine has any access.

use std::fs;
use std::io::{BufRead, BufReader};
use std::os::unix::fs::PermissionsExt;
use std::process::{Command, Stdio};

use lyncpin_lab::process::free_address;
use serde_json::json;

use crate::support::http::Request;
use crate::support::node::Node;
use crate::support::pair::answers;
use crate::support::programs::{Program, require};
use crate::support::signal;
use crate::support::users::FRONT_ENDS;
use crate::support::voters::{PROGRAM, run};

/// A node whose file lacks this line.
fn without(line: &str, settings: &str) -> Node {
    let node = Node::without_phones(settings);
    let text = fs::read_to_string(node.path("node.toml")).unwrap();
    assert!(text.contains(line));
    node.with_file("node.toml", text.replace(line, ""))
}

fn without_token(settings: &str) -> Node {
    without("secret_file = \"admin-token\"\n", settings)
}

fn ctl_finds_the_token(node: &Node) -> bool {
    let mut ctl = node.command(&["ctl", "--config", "node.toml", "status"]);
    ctl.env_remove("LYNCPIN_TOKEN").output().unwrap().status.success()
}

#[test]
fn a_node_without_a_token_creates_one_that_ctl_finds() {
    let mut node = without_token("");
    let names_the_token = |node: &Node| node.run(&["check-config", "node.toml"]).1.contains("data/admin-token");
    assert!(names_the_token(&node));
    node.spawn();
    node.until_logged("listening for SIP");
    assert!(!names_the_token(&node));

    let account = json!({ "name": "mallory", "role": "administrator", "password": "a long and rare phrase" });
    for (method, path) in [("GET", "/api/v1/backup"), ("GET", "/metrics"), ("POST", "/api/v1/accounts")] {
        let request = Request::new(node.admin, method, path).without_token().operator("mallory").json(&account);
        assert_eq!(request.send().unwrap().status, 401, "{path}");
    }
    let file = node.path("data/admin-token");
    assert_eq!(fs::metadata(&file).unwrap().permissions().mode() & 0o777, 0o600);
    let token = fs::read_to_string(&file).unwrap();
    assert!(ctl_finds_the_token(&node) && !node.log().contains(token.trim()));

    node.restart();
    node.until_logged("listening for SIP");
    assert_eq!(Request::get(node.admin, "/metrics").token(token.trim()).send().unwrap().status, 200);
}

#[test]
fn a_witness_without_a_token_creates_one_that_ctl_finds() {
    let voter = |id: u32| format!("[[cluster.voter]]\nid = {id}\naddress = \"{}\"\n", free_address().unwrap());
    let node = Node::new("");
    let text = format!("[node]\nid = 3\n[admin]\nlisten = [\"tcp://{}\"]\n", node.admin);
    let node = node.with_file("node.toml", [text, voter(1), voter(2), voter(3)].concat() + "role = \"witness\"\n");
    let mut witness = node.command(&["witness", "--until-input-ends", "--config", "node.toml"]);
    let mut witness = witness.stdin(Stdio::piped()).stderr(Stdio::null()).spawn().unwrap();
    node.until("ctl gets an answer", || ctl_finds_the_token(&node));
    assert_eq!(Request::get(node.admin, "/api/v1/node").without_token().send().unwrap().status, 401);
    witness.kill().unwrap();
    witness.wait().unwrap();
}

#[test]
fn a_node_that_cannot_create_its_token_serves_and_accepts_none() {
    let node = without_token("[node]\ndata_dir = \"/proc/self/lyncpin\"\n").start();
    node.until_logged("listening for SIP");
    assert!(node.has_logged("the admin API accepts no token"));
    assert_eq!(Request::get(node.admin, "/api/v1/node").without_token().send().unwrap().status, 401);
}

#[test]
fn no_front_end_is_trusted_until_one_is_entered() {
    let node = without(FRONT_ENDS, "");
    let (is_good, report) = node.run(&["check-config", "node.toml"]);
    assert!(is_good && report.contains("no front end may connect"), "{report}");
    let node = node.start();
    node.until_logged("listening for SIP");
    run(async { assert!(!answers(node.sip).await) });
    node.until_logged("peer_not_trusted");
}

/// The demonstration has fixed ports, so it gets a network of its own.
#[test]
#[ignore = "needs root"]
fn the_demonstration_prints_a_link_with_its_token_and_lets_its_users_in() {
    require(Program::MountNamespace);
    let home = tempfile::tempdir().unwrap();
    let mut demo = Command::new("unshare");
    demo.args(["--net", "sh", "-c", "ip link set lo up && exec \"$0\" serve --until-input-ends", PROGRAM]);
    let mut demo = demo
        .env("HOME", home.path())
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::null())
        .spawn()
        .unwrap();
    let mut lines = BufReader::new(demo.stdout.take().unwrap()).lines().map(Result::unwrap);
    let link = lines.find(|line| line.contains("admin page")).unwrap();
    let token = fs::read_to_string(home.path().join(".local/state/lyncpin-demo/admin-token")).unwrap();
    assert!(link.ends_with(&format!("http://127.0.0.1:8480/#token={}", token.trim())), "{link}");

    let beside = |arguments: &str| {
        let mut command = Command::new("nsenter");
        command.arg(format!("--net=/proc/{}/ns/net", demo.id())).arg(PROGRAM).args(arguments.split(' '));
        let run = command.env("HOME", home.path()).output().unwrap();
        assert!(run.status.success(), "{arguments}: {run:?}");
    };
    beside("ctl status");
    beside("lab users --demo");
    signal(demo.id(), "TERM");
    demo.wait().unwrap();
}
