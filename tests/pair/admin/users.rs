//! The list of users over the API: changes, conflicts and imports.

use std::process::Command;

use serde_json::{Value, json};

use super::openapi::{Answer, BOB, at_bobs_version, send};
use super::rig::AdminRig;
use crate::support::http::TOKEN;

fn names(rig: &AdminRig) -> Vec<String> {
    let answer = send(rig, "GET", "/api/v1/users", "");
    let users = answer.body["users"].as_array().expect("users").clone();
    users.iter().map(|user| user["user"].as_str().expect("an address").replace("@contoso.com", "")).collect()
}

fn import(rig: &AdminRig, how: &str, rows: &str) -> Answer {
    send(rig, "POST", &format!("/api/v1/users/import?{how}"), &format!("sip,line,device\n{rows}"))
}

fn counts(body: &Value) -> [&Value; 6] {
    ["is_entered", "new", "changed", "unchanged", "removed", "faults"].map(|name| &body[name])
}

#[tokio::test(flavor = "multi_thread")]
async fn users_are_found_by_part_and_source_and_never_more_than_asked_for() {
    let rig = AdminRig::open().await;
    for (query, total, first) in [
        ("like=AGER&max=2", 4, "sip:alice@contoso.com"),
        ("like=10103", 1, "sip:carol@contoso.com"),
        ("source=entered", 1, "sip:bob@contoso.com"),
    ] {
        let found = send(&rig, "GET", &format!("/api/v1/users?{query}"), "").body;
        assert_eq!((&found["total"], &found["users"][0]["user"]), (&json!(total), &json!(first)), "{query}");
        assert!(found["users"].as_array().is_some_and(|users| users.len() <= 2), "{query}");
    }
    assert_eq!(send(&rig, "GET", "/api/v1/users?source=nowhere", "").status, 400);
}

#[tokio::test(flavor = "multi_thread")]
async fn an_entry_that_was_changed_meanwhile_is_not_overwritten() {
    let rig = AdminRig::open().await;
    let bob = |device: &str| json!({ "user": "bob@contoso.com", "line": "tel:5102", "device": device }).to_string();
    let seen = at_bobs_version(&rig);
    assert_eq!(send(&rig, "PUT", &seen, &bob("first")).status, 200);
    let late = send(&rig, "PUT", &seen, &bob("second"));
    assert_eq!((late.status, &late.body["current"]["device"]), (409, &json!("first")));
    assert_eq!(late.body["current"], send(&rig, "GET", BOB, "").body);
    let late = send(&rig, "DELETE", &seen, "");
    assert_eq!((late.status, &late.body["current"]["user"]), (409, &json!("sip:bob@contoso.com")));
    assert_eq!(send(&rig, "DELETE", &at_bobs_version(&rig), "").status, 200);
    assert_eq!(send(&rig, "GET", BOB, "").status, 404);
    // Without a version, it is unknown which list the change was made from.
    assert_eq!(send(&rig, "PUT", BOB, &bob("third")).status, 400);
}

#[tokio::test(flavor = "multi_thread")]
async fn each_wrong_field_is_named_with_its_remedy() {
    let rig = AdminRig::open().await;
    let body = json!({ "user": "erin", "line": "5105", "device": " ", "name": "x".repeat(129) }).to_string();
    let answer = send(&rig, "POST", "/api/v1/users", &body);
    let fields = answer.body["fields"].as_array().expect("fields").clone();
    assert_eq!(answer.status, 422);
    assert_eq!(
        fields.iter().map(|one| one["field"].as_str().unwrap()).collect::<Vec<_>>(),
        ["user", "line", "device", "name"]
    );
    assert!(fields.iter().all(|one| one["remedy"] != ""), "{fields:?}");
    assert_eq!(names(&rig).len(), 4);
}

#[tokio::test(flavor = "multi_thread")]
async fn an_import_is_previewed_then_entered_without_its_faulty_rows() {
    let rig = AdminRig::open().await;
    let rows = "sip:bob@contoso.com,tel:+14255555102;ext=5102,SEP5102\nsip:erin@contoso.com,tel:5105,5105\nfrank,tel:5106,5106\n";
    let preview = import(&rig, "dry_run=true", rows).body;
    assert_eq!(counts(&preview), [&json!(false), &json!(1), &json!(1), &json!(0), &json!(0), &json!(1)]);
    assert_eq!(
        preview["changes"][0],
        json!({
            "change": "changed", "user": "sip:bob@contoso.com", "name": "Bob Ager", "person": "bob@contoso.com#0",
            "details": ["device: 5102 → SEP5102"],
        })
    );
    assert_eq!((&preview["problems"][0]["line"], &preview["problems"][0]["field"]), (&json!(4), &json!("sip")));
    assert_eq!(names(&rig).len(), 4, "a preview changes nothing");
    assert_eq!(import(&rig, "", rows).body["is_entered"], true);
    assert_eq!(names(&rig), ["sip:alice", "sip:bob", "sip:carol", "sip:dave", "sip:erin"]);
    assert_eq!(send(&rig, "GET", BOB, "").body["name"], "Bob Ager", "the file has no names");
    assert_eq!(counts(&import(&rig, "dry_run=true", rows).body)[3], &json!(2), "the same file again changes nothing");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_replacing_import_removes_no_user_because_of_a_faulty_row() {
    let rig = AdminRig::open().await;
    let cut = import(&rig, "replace=true", "sip:erin@contoso.com,tel:5105,5105\nsip:ca");
    assert!(cut.status == 409 && cut.body["error"].to_string().contains("ends within a row"), "{}", cut.body);
    assert_eq!(import(&rig, "replace=true", "").status, 409, "an empty file");
    assert_eq!(names(&rig), ["sip:alice", "sip:bob", "sip:carol", "sip:dave"]);
    let faulty =
        import(&rig, "replace=true", "sip:erin@contoso.com,tel:5105,5105\nsip:bob@contoso.com,tel:5102\n").body;
    assert_eq!(counts(&faulty), [&json!(true), &json!(1), &json!(0), &json!(0), &json!(0), &json!(1)]);
    let done = import(&rig, "replace=true", "sip:erin@contoso.com,tel:5105,5105\n").body;
    assert_eq!(counts(&done), [&json!(true), &json!(0), &json!(0), &json!(1), &json!(1), &json!(0)]);
    assert_eq!(names(&rig), ["sip:alice", "sip:carol", "sip:dave", "sip:erin"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_faulty_row_costs_no_user_a_line() {
    let rig = AdminRig::open().await;
    assert_eq!(
        import(&rig, "", "sip:erin@contoso.com,tel:5105,5105\nsip:erin@contoso.com,tel:5106,5106\n").status,
        200
    );
    let faulty = import(&rig, "", "sip:erin@contoso.com,tel:5105,5105\nsip:erin@contoso.com,5106,5106\n").body;
    assert_eq!((counts(&faulty)[4], names(&rig).len()), (&json!(0), 6));
    let good = import(&rig, "", "sip:erin@contoso.com,tel:5105,5105\n").body;
    assert_eq!((counts(&good)[4], names(&rig).len()), (&json!(1), 5), "the file has all lines of a user");
}

#[tokio::test(flavor = "multi_thread")]
async fn an_import_is_limited_as_the_users_file_is() {
    let rig = AdminRig::open().await;
    let rows = |count: usize| (0..count).map(|n| format!("u{n}@c.com,tel:{n},{n}\n")).collect::<String>();
    // users_max of this node is 1,000, file_bytes_max 64 KiB. One user is entered already.
    let full = import(&rig, "", &rows(1_000));
    assert!(full.status == 409 && full.body["error"].to_string().contains("users_max"), "{}", full.body);
    let long = import(&rig, "", &rows(2_700));
    assert!(long.status == 413 && long.body["error"].to_string().contains("file_bytes_max"), "{}", long.body);
    assert_eq!(names(&rig).len(), 4);
}

/// Runs `lyncpin users`: whether it succeeded, and what it printed.
fn lyncpin(rig: &AdminRig, arguments: &[&str]) -> (bool, String) {
    let mut command = Command::new(env!("CARGO_BIN_EXE_lyncpin"));
    let output = command
        .arg("users")
        .args(arguments)
        .args(["--admin", &rig.url()])
        .env("LYNCPIN_TOKEN", TOKEN)
        .output()
        .unwrap();
    let printed = [output.stdout, output.stderr].concat();
    (output.status.success(), String::from_utf8(printed).unwrap())
}

#[tokio::test(flavor = "multi_thread")]
async fn the_command_line_enters_exports_imports_and_removes() {
    let rig = AdminRig::open().await;
    let (_, listed) = lyncpin(&rig, &["list", "ager"]);
    assert!(
        listed.contains("carol@contoso.com")
            && listed.contains("users file")
            && listed.contains("-> if they do not share"),
        "{listed}"
    );
    let erin = ["add", "erin@contoso.com", "tel:5105", "5105", "--name", "=1+1"];
    assert!(lyncpin(&rig, &erin).0);
    let (is_done, reply) = lyncpin(&rig, &["add", "frank", "tel:5106", "5106"]);
    assert!(!is_done && reply.contains("user: this is not a SIP address"), "{reply}");

    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("users.csv");
    let path = file.to_str().unwrap();
    let (_, table) = lyncpin(&rig, &["list", "--csv"]);
    assert!(table.contains("\"'=1+1\""), "no formula: {table}");
    std::fs::write(&file, &table).unwrap();
    let (is_done, reply) = lyncpin(&rig, &["import", path, "--dry-run"]);
    assert!(is_done && reply.contains("5 valid users: 0 new, 0 changed, 5 as before; 0 to remove"), "{reply}");
    assert!(lyncpin(&rig, &["remove", "ERIN@contoso.com"]).0);
    assert_eq!(names(&rig).len(), 4);

    std::fs::write(&file, "sip,line,device\nerin@contoso.com,tel:5105,5105\nfrank,tel:5106,5106\n").unwrap();
    let (is_done, reply) = lyncpin(&rig, &["import", path]);
    assert!(!is_done && reply.contains("line 3, sip") && reply.contains("1 row is faulty"), "{reply}");
    assert_eq!(names(&rig).len(), 5, "the other row was entered");
    assert!(!lyncpin(&rig, &["remove", "alice@contoso.com"]).0, "the user is from the users file");
}
