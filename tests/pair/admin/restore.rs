//! Restoring a backup into a pair that is in use, as docs/operate/backup.md describes it.

use std::io::Write;
use std::process::Stdio;

use serde_json::{Value, json};

use super::rig::PASSWORD;
use super::single_node::token_of;
use crate::phone_page::site::{SECOND_PHONE, Site, line};
use crate::support::http::send_request;
use crate::support::pair::{Pair, run};
use crate::support::voters::Voters;

/// Runs `lyncpin ctl` at node 2, with a password as its input.
pub async fn ctl(pair: &Pair, arguments: &[&str]) -> Value {
    let mut command = pair.ctl_command(2);
    command.arg("--json").args(arguments).current_dir(pair.folder()).stdin(Stdio::piped()).stdout(Stdio::piped());
    let mut child = command.spawn().unwrap();
    // Err: it has ended without reading.
    let _ = writeln!(child.stdin.take().unwrap(), "{PASSWORD}");
    let run = tokio::task::spawn_blocking(move || child.wait_with_output().unwrap()).await.unwrap();
    let output = serde_json::from_slice(&run.stdout).unwrap();
    assert!(run.status.success(), "{arguments:?}: {output:#}");
    output
}

pub async fn lose_all_disks(pair: &Pair) {
    for id in 1..=3 {
        pair.kill(id);
        pair.wipe(id);
    }
    pair.start_again(&[1, 2, 3]).await;
}

/// "accounts changed grace" for each name.
fn skipped(report: &Value) -> Vec<String> {
    let text = |value: &Value| value.as_str().unwrap().to_owned();
    let names = |one: &Value| {
        let names = one["names"].as_array().unwrap().iter();
        names.map(|name| format!("{} {} {}", text(&one["what"]), text(&one["reason"]), text(name))).collect::<Vec<_>>()
    };
    report["skipped"].as_array().unwrap().iter().flat_map(names).collect()
}

fn accounts(list: &Value) -> Vec<String> {
    let account = |one: &Value| format!("{} {}", one["name"].as_str().unwrap(), one["role"].as_str().unwrap());
    list.as_array().unwrap().iter().map(account).collect()
}

#[test]
fn a_restore_brings_everything_back_while_clients_sign_in() {
    run(async {
        let mut site = Site::open().await;
        let users = site.pair.users(3, 1).await;
        for user in &users[1..] {
            user.sign_in().await.unwrap();
        }
        let token = site.token("grace").await;
        let choice = json!({ "line": line(SECOND_PHONE), "device": SECOND_PHONE });
        assert_eq!(send_request(site.page, &token, "PUT", "/api/v1/phone/appearance", choice).await.0, 200);
        site.until_session("user10001", |session| session["device"] == SECOND_PHONE).await;
        ctl(&site.pair, &["backup", "FILE"]).await;
        lose_all_disks(&site.pair).await;
        // One client finds its dialog gone, and signs in again by itself.
        site.pair.user(crate::support::pair::account(1)).sign_in().await.unwrap();

        ctl(&site.pair, &["account", "add", "rescue", "--role", "administrator"]).await;
        let report = &ctl(&site.pair, &["restore", "FILE"]).await;
        let list = ctl(&site.pair, &["account", "list"]).await;
        assert_eq!(accounts(&list), ["grace user", "rescue administrator", "zoe user"]);
        assert_eq!(report["done"], "2 accounts, 4 entered users, 1 chosen phone, 1 session restored, 1 skipped");
        assert_eq!(skipped(report), ["sessions signed_in sip:user10002@contoso.com"]);
        users[2].refresh().await.expect("the other client continues in its dialog");
        assert_eq!(send_request(site.pages[&2], &token, "GET", "/api/v1/phone", Value::Null).await.0, 401);
        let token = token_of(site.pages[&2], "/api/v1/phone/sign-in", "grace").await;
        site.until(&token, "the page controls a phone", |phone| phone.to_string().contains(SECOND_PHONE)).await;
        site.until_session("user10001", |session| session["device"] == SECOND_PHONE).await;

        // A second restore undoes nothing that has happened since.
        ctl(&site.pair, &["account", "remove", "zoe"]).await;
        users[2].sign_out().await.unwrap();
        site.until_session("user10003", Value::is_null).await;
        let report = ctl(&site.pair, &["restore", "FILE"]).await;
        assert!(
            report["done"].as_str().unwrap().starts_with("0 accounts, 0 entered users, 0 chosen phones, 0 sessions")
        );
        assert!(skipped(&report).contains(&"accounts removed zoe".to_owned()), "{report:#}");
        site.pair.stop();
    });
}

#[test]
fn a_restore_brings_no_sign_in_back_and_no_session_of_a_former_user() {
    run(async {
        let mut pair = Pair::start(2).await;
        let users = pair.users(2, 1).await;
        users[1].sign_in().await.unwrap();
        for name in ["desk", "anna"] {
            ctl(&pair, &["account", "add", name, "--role", "administrator"]).await;
        }
        let at = pair.admin_address(2);
        let token = token_of(at, "/api/v1/sign-in", "anna").await;
        ctl(&pair, &["backup", "FILE"]).await;
        assert_eq!(send_request(at, &token, "DELETE", "/api/v1/sign-in", Value::Null).await.0, 200);
        std::fs::write(pair.folder().join("users.csv"), Voters::users_csv(1)).unwrap();
        lose_all_disks(&pair).await;
        let report = ctl(&pair, &["restore", "FILE"]).await;
        assert_eq!(send_request(at, &token, "GET", "/api/v1/me", Value::Null).await.0, 401, "she has signed out");
        assert_eq!(skipped(&report), ["sessions no_right sip:user10002@contoso.com"]);
        token_of(at, "/api/v1/sign-in", "anna").await;
        pair.stop();
    });
}

#[test]
fn the_accounts_of_a_backup_are_added_beside_those_that_are_there() {
    run(async {
        let pair = Pair::start(1).await;
        for name in ["desk", "anna"] {
            ctl(&pair, &["account", "add", name, "--role", "administrator"]).await;
        }
        ctl(&pair, &["backup", "FILE"]).await;
        lose_all_disks(&pair).await;
        ctl(&pair, &["account", "add", "rescue", "--role", "administrator"]).await;
        ctl(&pair, &["account", "add", "desk", "--role", "viewer"]).await;
        let report = ctl(&pair, &["restore", "FILE"]).await;
        let list = ctl(&pair, &["account", "list"]).await;
        assert_eq!(accounts(&list), ["anna administrator", "desk viewer", "rescue administrator"]);
        assert_eq!(skipped(&report), ["accounts changed desk"]);
        pair.stop();
    });
}
