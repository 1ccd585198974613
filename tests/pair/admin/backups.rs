//! Backups of a single node: what a restore leaves alone, damaged and huge files, and the nightly backup.

use std::fs::{self, File};
use std::os::unix::fs::PermissionsExt;
use std::process::Stdio;
use std::time::{Duration, SystemTime};

use lyncpin_cluster::{Body, Claims, Incarnation, Record, backup};
use serde_json::{Value, json};

use super::single_node::{SingleNode, head_of, send_from};
use crate::support::http::TOKEN;
use crate::support::pair::{run, until};
use crate::support::wait::{WAIT_FOR_CTL, accept_if};

const MIB: usize = 1024 * 1024;

/// "anna@contoso.com 5201" for each entered user.
async fn entered(node: &SingleNode) -> Vec<String> {
    let list = node.execute("GET", "/api/v1/users?source=entered", Value::Null).await;
    let entry = |one: &Value| format!("{} {}", &one["user"].as_str().unwrap()[4..], one["device"].as_str().unwrap());
    list["users"].as_array().unwrap().iter().map(entry).collect()
}

async fn lose_disk(node: &mut SingleNode) {
    node.kill();
    fs::remove_dir_all(node.path("data")).unwrap();
    node.start_again().await;
}

/// Returns whether its exit status says that nothing is left out.
fn restore(node: &SingleNode, arguments: &[&str], expected: &[&str]) -> bool {
    let (is_whole, output) = node.ctl(&[&["restore"], arguments].concat());
    assert!(expected.iter().all(|text| output.contains(text)), "{expected:?}: {output}");
    is_whole
}

fn restore_head(length: usize) -> String {
    format!(
        "POST /api/v1/restore HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer {TOKEN}\r\nlyncpin-operator: x\r\n\
         Content-Length: {length}"
    )
}

#[test]
fn a_single_node_restores_its_backup_but_no_removed_right() {
    run(async {
        let mut node = SingleNode::start("", "").await;
        for (name, device) in [("anna", "5201"), ("anna", "5202"), ("bert", "5203"), ("carl", "5204")] {
            node.enter_user(name, device).await;
        }
        node.add_account("root", "administrator").await;
        node.add_account("leaver", "administrator").await;
        let (is_done, output) = node.ctl(&["backup", "older"]);
        assert!(is_done, "{output}");
        node.execute("DELETE", "/api/v1/accounts/leaver", Value::Null).await;
        let second = "/api/v1/users/anna@contoso.com%232";
        let version = node.execute("GET", second, Value::Null).await["version"].clone();
        node.execute("DELETE", &format!("{second}?version={version}"), Value::Null).await;
        let removed =
            ["1 account (leaver): removed after", "1 entered user (sip:anna@contoso.com at 5202): removed after"];
        assert!(restore(&node, &["older"], &[&["0 accounts, 0 entered users"], &removed[..]].concat()));

        // The newer backup has the removals. Bert has moved since, and Dora has Carl's phone.
        assert!(node.ctl(&["backup", "newer"]).0);
        lose_disk(&mut node).await;
        node.enter_user("bert", "5209").await;
        node.enter_user("dora", "5204").await;
        let without_carl = ["1 account, 1 entered user", "at 5203): different here", "at 5204): another user"];
        assert!(!restore(&node, &["newer"], &without_carl));
        assert!(!restore(&node, &["older"], &removed));
        assert_eq!(entered(&node).await, ["anna@contoso.com 5201", "bert@contoso.com 5209", "dora@contoso.com 5204"]);
        assert!(!restore(&node, &["older", "--also-removed"], &["1 account, 1 entered user"]));
        node.kill();
        node.start_again().await;
        assert_eq!(entered(&node).await[..2], ["anna@contoso.com 5201", "anna@contoso.com 5202"]);
        assert!(node.ctl(&["account", "list"]).1.contains("leaver"));
    });
}

/// Pipes a well-formed backup of this many MiB into `lyncpin ctl restore`. Returns its output.
fn restore_huge(node: &SingleNode, prefix: &str, mib: u64) -> String {
    let body = Body::from(vec![7; MIB / 8]);
    let record = |n: u64| {
        let (key, claims) = (format!("{prefix}{n:05}").into(), Claims::default());
        Record { key, owner: Incarnation(1), version: n, claims, body: body.clone() }
    };
    let mut command = node.command(&["ctl", "--admin", &format!("http://{}", node.admin), "restore", "/dev/stdin"]);
    let mut child = command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
    let snapshot = backup::snapshot_of((1..=mib * 8).map(record).collect(), Vec::new(), 4);
    // Err: the node has refused it before its end.
    let _ = backup::write_to(snapshot, &mut child.stdin.take().unwrap());
    let run = child.wait_with_output().unwrap();
    String::from_utf8([run.stdout, run.stderr].concat()).unwrap()
}

/// Repeats an upload that the node refuses, until `lyncpin ctl` has sent all of it. Returns its output.
///
/// After a refusal the node discards the rest for five seconds only, which is too short on a busy machine.
fn upload_whole(upload: impl Fn() -> String) -> String {
    let is_whole = |output: &String| !["Broken pipe", "Connection reset"].iter().any(|cut| output.contains(cut));
    WAIT_FOR_CTL.block_until("the refusal reaches `lyncpin ctl`", || accept_if(upload(), is_whole))
}

#[test]
fn a_damaged_backup_changes_nothing_and_a_huge_one_needs_little_memory() {
    run(async {
        let mut node = SingleNode::start("", "").await;
        let before = node.peak_bytes();
        let of_sources = restore_huge(&node, "site/users/active-directory/", 300);
        assert!(node.peak_bytes() < before + 32 * MIB, "{} MiB", node.peak_bytes() / MIB);
        assert!(of_sources.contains("0 sessions restored"), "{of_sources}");
        let of_users = upload_whole(|| restore_huge(&node, "site/users/entered/", 193));
        assert!(node.peak_bytes() < before + 240 * MIB, "{} MiB", node.peak_bytes() / MIB);
        assert!(of_users.contains("nothing was restored") && of_users.contains("exceed"), "{of_users}");
        let head = restore_head(2_000_000_000);
        assert!(head_of(&mut send_from(1, node.admin, &format!("{head}\r\n\r\n"))).starts_with("http/1.1 413 "));

        node.add_account("anna", "viewer").await;
        assert!(node.ctl(&["backup", "whole"]).0);
        lose_disk(&mut node).await;
        let whole = fs::read(node.path("whole")).unwrap();
        let (mut flipped, last) = (whole.clone(), whole.len() - 1);
        flipped[last] ^= 1;
        for bytes in [&whole[..last], &whole[..17], &[], &flipped, &[&whole[..], b"\n"].concat(), &vec![b'x'; 8 * MIB]]
        {
            fs::write(node.path("damaged"), bytes).unwrap();
            let output = upload_whole(|| {
                let (is_done, output) = node.ctl(&["restore", "damaged"]);
                assert!(!is_done, "{output}");
                output
            });
            assert!(output.contains("nothing was restored: the file is not a whole backup"), "{output}");
        }
        assert!(!node.ctl(&["account", "list"]).1.contains("anna"));
    });
}

#[test]
fn a_backup_whose_users_exceed_the_memory_limit_is_refused() {
    run(async {
        let node = SingleNode::start("", "").await;
        let record = |n: u64| {
            let (id, long) = (format!("user{n}@contoso.com"), "x".repeat(250));
            let appearance = json!({ "sip": format!("sip:{id}"), "line": format!("tel:+1425{n}"), "device": n.to_string(), "licensed": true });
            let person = json!({ "name": long, "department": long, "title": long, "mail": long });
            let entry = json!({ "user": { "id": id, "appearance": appearance, "person": person }, "revision": 1, "node": "node1" });
            // The envelope's version, and the kind of an entered user.
            let body = Body::from([&[1, 20], entry.to_string().as_bytes()].concat());
            Record {
                key: format!("site/users/entered/{id}").into(),
                owner: Incarnation(1),
                version: n,
                claims: Claims::default(),
                body,
            }
        };
        let records: Vec<Record> = (1_000_000..1_100_000).map(record).collect();
        for (name, count) in [("large", records.len()), ("small", 5_000)] {
            fs::write(node.path(name), backup::write(backup::snapshot_of(records[..count].to_vec(), Vec::new(), 4)))
                .unwrap();
        }
        node.limit_memory(512 * MIB);
        let (is_done, output) = node.ctl(&["restore", "large"]);
        assert!(!is_done && output.contains("nothing was restored: with 100000 entered users"), "{output}");
        assert!(restore(&node, &["small"], &["5000 entered users"]));
    });
}

#[test]
fn restores_run_one_at_a_time_and_an_unreadable_record_fails_the_command() {
    run(async {
        let node = SingleNode::start("", "[backup]\nfiles_max = 0\n").await;
        let (key, body) = ("site/users/entered/anna@contoso.com".into(), Body::from(vec![7; 9]));
        let record = Record { key, owner: Incarnation(1), version: 1, claims: Claims::default(), body };
        fs::write(node.path("odd"), backup::write(backup::snapshot_of(vec![record], Vec::new(), 4))).unwrap();
        let (is_done, output) = node.ctl(&["restore", "odd"]);
        assert!(!is_done && output.contains("skipped 1 entered user (anna@contoso.com)"), "{output}");

        let head = restore_head(900);
        until("the second restore is refused", || {
            let _first = send_from(1, node.admin, &format!("{head}\r\n\r\n"));
            node.ctl(&["restore", "odd"]).1.contains("another restore runs at this node")
        })
        .await;
        assert!(!node.path("data/backups").exists(), "nightly backups are turned off");
    });
}

/// `[backup] files_max`.
#[test]
fn a_missed_nightly_backup_is_written_and_only_the_last_ones_are_kept() {
    run(async {
        let mut node = SingleNode::start("", "[backup]\nfolder = \"nightly\"\nfiles_max = 2\n").await;
        node.add_account("anna", "viewer").await;
        assert!(node.ctl(&["status"]).1.contains("node1 has no backup yet"));
        node.kill();
        let folder = node.path("nightly");
        let others = ["node1-mine.backup", "node2-2020-01-01-020000.backup"];
        let own = ["node1-2020-01-02-020000.backup", "node1-2020-01-01-020000.backup"];
        for (days, name) in (2..).zip(own.into_iter().chain(others)) {
            let written = SystemTime::now() - Duration::from_secs(days * 86_400);
            File::create(folder.join(name)).unwrap().set_modified(written).unwrap();
        }
        node.start_again().await;
        until("the backup is written", || node.log().contains("the nightly backup is written")).await;
        let mut files: Vec<_> = fs::read_dir(&folder).unwrap().map(|entry| entry.unwrap().file_name()).collect();
        files.sort();
        let newest = folder.join(files.remove(1));
        assert_eq!(files, [own[0], others[0], others[1]]);
        assert_eq!(fs::metadata(&newest).unwrap().permissions().mode() & 0o777, 0o600);
        let status = node.ctl(&["status"]).1;
        assert!(status.contains("The newest backup of node1 is ") && status.contains(" s old"), "{status}");
        lose_disk(&mut node).await;
        assert!(restore(&node, &[newest.to_str().unwrap()], &["1 account,"]));

        node.kill();
        fs::remove_dir_all(&folder).unwrap();
        fs::write(&folder, "no folder").unwrap();
        node.start_again().await;
        until("it is a trouble", || node.ctl(&["status"]).1.contains("the nightly backup cannot be written")).await;
        let metrics = node.execute("GET", "/metrics", Value::Null).await;
        assert!(metrics.as_str().unwrap().contains("lyncpin_input_broken{input=\"backup\"} 1"));
    });
}
