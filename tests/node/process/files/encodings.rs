//! Lists in a code page, at each place where they come in.

use std::fs;

use encoding_rs::WINDOWS_1250;

use super::{assert_reply, import, listed, start, troubles, until_it_serves};

const USERS: &str =
    "sip;line;device;name\r\neve@contoso.com;tel:5101;5101;Eve\r\nl@contoso.com;tel:5102;5102;Łukasz Wąsik\r\n";
const CONTACTS: &str = "name;phone\r\nŁucja Żak;+48 22 5550100\r\n";

fn in_1250(text: &str) -> Vec<u8> {
    WINDOWS_1250.encode(text).0.into_owned()
}

#[test]
fn users_are_imported_only_with_their_encoding() {
    let node = start("", &[]);
    let import = |bytes: &[u8], flags: &[&str]| import(&node, "users.csv", bytes, flags);
    let refusal = ["line 3 is not valid UTF-8", "\"CSV UTF-8\"", "--encoding NAME", "encoding=NAME"];
    assert_reply(import(&in_1250(USERS), &[]), false, &refusal);
    assert_reply(import(&in_1250(USERS), &["--encoding", "ansi"]), false, &["there is no encoding \"ansi\""]);
    assert_eq!(listed(&node, "", &["name"]), [""; 0]);

    assert_reply(import(&in_1250(USERS), &["--encoding", "windows-1252"]), true, &["names: £ukasz W¹sik", "2 new"]);
    let stated = ["--encoding", "windows-1250"];
    assert_reply(import(&in_1250(USERS), &stated), true, &["names: Łukasz Wąsik", "0 new, 1 changed"]);
    assert_reply(import(USERS.as_bytes(), &stated), true, &["2 as before"]);
    assert_eq!(listed(&node, "", &["name"]), ["Eve", "Łukasz Wąsik"]);
}

#[test]
fn contacts_are_imported_only_with_their_encoding() {
    let node = start("", &[("contacts.csv", &in_1250(CONTACTS))]);
    let admin = format!("http://{}", node.admin);
    let import =
        |flags: &[&str]| node.run(&[&["contacts", "--admin", &admin, "import", "contacts.csv"], flags].concat());
    assert_reply(import(&[]), false, &["line 2 is not valid UTF-8", "\"CSV UTF-8\"", "--encoding NAME"]);
    assert_reply(import(&["--encoding", "windows-1252"]), true, &["names: £ucja ¯ak", "1 new"]);
    assert_reply(import(&["--encoding", "windows-1250"]), true, &["0 new, 1 changed", "£ucja ¯ak → Łucja Żak"]);
}

#[test]
fn files_in_a_code_page_keep_their_last_good_lists_until_it_is_stated() {
    let keys = |label: &str| format!("file_encoding = \"{label}\"\ncontacts_encoding = \"{label}\"\n");
    let settings = format!("[users]\nfile = \"users.csv\"\ncontacts_file = \"contacts.csv\"\n{}", keys("windows-1252"));
    let mut node = start(&settings, &[("users.csv", &in_1250(USERS)), ("contacts.csv", &in_1250(CONTACTS))]);
    assert_reply(node.ctl(&["reload"]), true, &["2 users, 1 contact and"]);
    // The files keep their content and their time.
    let config = fs::read_to_string(node.path("node.toml")).unwrap();
    fs::write(node.path("node.toml"), config.replace(&keys("windows-1252"), "")).unwrap();
    node.restart();
    until_it_serves(&node);
    let named = ["line 3 is not valid UTF-8", "file_encoding = ", "line 2 is not valid UTF-8", "contacts_encoding = "];
    node.until("the status names both files", || named.iter().all(|part| troubles(&node).contains(part)));
    assert_reply(node.run(&["check-config", "node.toml"]), false, &named);
    assert_eq!(listed(&node, "", &["name"]), ["Eve", "£ukasz W¹sik"]);
    assert!(node.get("/api/v1/directory?search=ucja").contains("£ucja"));

    fs::write(node.path("node.toml"), config.replace("windows-1252", "windows-1250")).unwrap();
    node.restart();
    until_it_serves(&node);
    node.until("the contact is corrected", || node.get("/api/v1/directory?search=5550100").contains("Łucja Żak"));
    assert_eq!(listed(&node, "", &["name"]), ["Eve", "Łukasz Wąsik"]);
    assert_eq!(troubles(&node), "[]");
}
