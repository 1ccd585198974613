//! What a stored token for monitoring permits, and when it ends.

use std::fs;
use std::io::{copy, sink};

use serde_json::{Value, json};

use super::single_node::{SingleNode, head_of, send_from};
use crate::support::http::send_request;
use crate::support::wait::until;

const TOKENS: &str = "/api/v1/tokens";

async fn add(node: &SingleNode) -> String {
    let created = node.execute("POST", TOKENS, json!({ "name": "nagios", "scope": "read" })).await;
    created["token"].as_str().unwrap().to_owned()
}

#[tokio::test]
async fn it_changes_nothing_and_reads_no_secret_or_whole_number() {
    let node = SingleNode::start("", "").await;
    let token = add(&node).await;
    for (method, path) in [
        ("GET", "backup"),
        ("GET", "settings"),
        ("GET", "accounts"),
        ("GET", "tokens"),
        ("GET", "users.csv"),
        ("POST", "tokens"),
        ("POST", "drain"),
        ("DELETE", "sign-in"),
    ] {
        let (status, _) = send_request(node.admin, &token, method, &format!("/api/v1/{path}"), Value::Null).await;
        assert_eq!(status, 403, "{method} {path}");
    }
    assert_eq!(send_request(node.page, &token, "GET", "/api/v1/phone/call-events", Value::Null).await.0, 401);
    let users = send_request(node.admin, &token, "GET", "/api/v1/users", Value::Null).await.1.to_string();
    assert!(users.contains("alice") && !users.contains("4255550101"), "{users}");
    assert_eq!(node.request("POST", TOKENS, json!({ "name": "nagios", "scope": "dial" })).await.0, 409);
}

#[tokio::test]
async fn it_needs_no_phone_page_and_a_revocation_is_final() {
    let mut node = SingleNode::start("", "").await;
    node.kill();
    let config = fs::read_to_string(node.path("node.toml")).unwrap();
    fs::write(node.path("node.toml"), config.replace(&format!("\"tcp://{}\"", node.page), "")).unwrap();
    // The start waits for this port.
    node.page = node.admin;
    node.start_again().await;
    assert_eq!(node.request("POST", TOKENS, json!({ "name": "crm", "scope": "dial" })).await.0, 409);

    let token = add(&node).await;
    let backup = node.path("backup").display().to_string();
    assert!(node.ctl(&["backup", &backup]).0);
    let request = format!("GET /api/v1/events HTTP/1.0\r\nHost: localhost\r\nAuthorization: Bearer {token}\r\n\r\n");
    let mut events = send_from(1, node.admin, &request);
    assert!(head_of(&mut events).contains(" 200 "));
    events.set_read_timeout(None).unwrap();
    let reader = std::thread::spawn(move || copy(&mut events, &mut sink()));

    assert!(node.ctl(&["token", "revoke", "nagios"]).0);
    assert!(node.ctl(&["restore", &backup, "--also-removed"]).0);
    assert_eq!(send_request(node.admin, &token, "GET", "/metrics", Value::Null).await.0, 401);
    until("the open stream has ended", || reader.is_finished()).await;
}
