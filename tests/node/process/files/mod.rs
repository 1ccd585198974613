//! Files as people have them, and files that are far too large: users, contacts, imports and workbooks.

mod checks;
mod encodings;
mod imports;
mod limits;
mod losses;
mod workbooks;

use std::fs;

use serde_json::Value;

use crate::support::node::Node;

/// A single node whose configuration ends with `settings`, beside these files.
fn start(settings: &str, files: &[(&str, &[u8])]) -> Node {
    let mut node = Node::without_phones(&format!("[node]\ndata_dir = \"data\"\nstop_linger_s = 0\n{settings}"));
    for (name, bytes) in files {
        fs::write(node.path(name), bytes).unwrap();
    }
    node.spawn();
    until_it_serves(&node);
    node
}

fn until_it_serves(node: &Node) {
    node.until_logged("listening for operators");
    node.until_logged("listening for SIP");
}

/// A table with the users `u0`, `u1` and so on.
fn table(users: usize) -> String {
    let row = |n: usize| format!("sip:u{n}@contoso.com,tel:+1425{n:07},7{n}\n");
    "sip,line,device\n".to_owned() + &(0..users).map(row).collect::<String>()
}

/// Writes a file and imports it.
fn import(node: &Node, name: &str, bytes: impl AsRef<[u8]>, flags: &[&str]) -> (bool, String) {
    fs::write(node.path(name), bytes).unwrap();
    node.users(&[&["import", name], flags].concat())
}

fn json((is_done, output): (bool, String)) -> Value {
    assert!(is_done, "{output}");
    serde_json::from_str(&output).unwrap()
}

/// These members of each entry whose address contains `like`, joined by blanks.
fn listed(node: &Node, like: &str, members: &[&str]) -> Vec<String> {
    let found = json(node.users(&["--json", "list", like, "--max", "1000"]));
    let text = |value: &Value| value.as_str().map_or_else(|| value.to_string(), str::to_owned);
    let entry = |user: &Value| members.iter().map(|member| text(&user[member])).collect::<Vec<_>>().join(" ");
    found["users"].as_array().unwrap().iter().map(entry).collect()
}

fn troubles(node: &Node) -> String {
    serde_json::from_str::<Value>(&node.get("/api/v1/node")).unwrap()["troubles"].to_string()
}

fn users(node: &Node) -> usize {
    listed(node, "", &["user"]).len()
}

#[track_caller]
fn assert_reply((is_done, output): (bool, String), is_expected_done: bool, parts: &[&str]) {
    assert!(is_done == is_expected_done && parts.iter().all(|part| output.contains(part)), "{parts:?} in:\n{output}");
}
