//! Signals from service managers, terminals and administrators.

use std::fs;
use std::process::Stdio;
use std::time::Duration;

use super::node::Node;

const HEAD: &str = "sip,line,device\n";
const ALICE: &str = "sip:alice@contoso.com,tel:+14255550101;ext=5101,5101\n";
const BOB: &str = "sip:bob@contoso.com,tel:+14255550102;ext=5102,5102\n";

fn has_logged(node: &Node, words: &str) -> bool {
    node.lines().iter().any(|line| line.contains(words))
}

#[test]
fn a_hangup_reloads_the_users_and_a_quit_stops_in_order() {
    // The file is not watched, so only the signal reloads it.
    let (folder, admin) = Node::files("[users]\nfile = \"users.csv\"\nreload_s = 0\n");
    let users = folder.path().join("users.csv");
    fs::write(&users, [HEAD, ALICE].concat()).unwrap();
    let log = fs::File::create(folder.path().join("node.log")).unwrap();
    let mut node = Node::spawn(folder, admin, log.into());
    node.until("it serves", || has_logged(&node, "listening for SIP"));

    fs::write(&users, [HEAD, ALICE, BOB].concat()).unwrap();
    node.signal("HUP");
    node.until("it has both users", || has_logged(&node, "reloaded: 2 users"));
    fs::write(&users, [HEAD, ALICE, "x\n"].concat()).unwrap();
    node.signal("HUP");
    node.until("it logs the fault", || has_logged(&node, "not reloaded: "));
    // Other programs reopen their log on these signals.
    node.signal("USR1");
    node.signal("USR2");
    std::thread::sleep(Duration::from_millis(200));
    assert_eq!(node.status(), None, "it runs");

    node.signal("QUIT");
    assert!(node.ended().success());
    assert!(has_logged(&node, "stopping"));
}

#[test]
fn a_node_continues_when_its_log_pipe_is_closed() {
    let (folder, admin) = Node::files("");
    let (reader, log) = std::io::pipe().unwrap();
    drop(reader);
    let mut node = Node::spawn(folder, admin, Stdio::from(log));
    node.until("it answers", || node.ctl(&["log-level", "debug"]).0);
    // Its link logs each attempt meanwhile.
    std::thread::sleep(Duration::from_millis(500));
    assert!(node.ctl(&["links"]).0);
    assert_eq!(node.status(), None, "it runs");
}
