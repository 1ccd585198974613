//! Signals from service managers, terminals and administrators.

use std::fs;
use std::process::Command;
use std::time::Duration;

use crate::support::node::Node;
use crate::support::voters::PROGRAM;

const HEAD: &str = "sip,line,device\n";
const ALICE: &str = "sip:alice@contoso.com,tel:+14255550101;ext=5101,5101\n";
const BOB: &str = "sip:bob@contoso.com,tel:+14255550102;ext=5102,5102\n";

#[test]
fn a_hangup_reloads_the_users_and_a_quit_stops_in_order() {
    // The file is not watched, so only the signal reloads it.
    let node = Node::without_phones("[users]\nfile = \"users.csv\"\nreload_s = 0\n");
    let mut node = node.with_file("users.csv", [HEAD, ALICE].concat()).start();
    let users = node.path("users.csv");
    node.until_logged("listening for SIP");

    fs::write(&users, [HEAD, ALICE, BOB].concat()).unwrap();
    node.signal("HUP");
    node.until_logged("reloaded: 2 users");
    fs::write(&users, [HEAD, ALICE, "x"].concat()).unwrap();
    node.signal("HUP");
    node.until_logged("not reloaded: ");
    // Other programs reopen their log on these signals.
    node.signal("USR1");
    node.signal("USR2");
    std::thread::sleep(Duration::from_millis(200));
    assert_eq!(node.status(), None, "it runs");

    node.signal("QUIT");
    assert!(node.ended().success());
    assert!(node.has_logged("stopping"));
}

#[test]
fn a_node_continues_when_its_log_pipe_is_closed() {
    let mut node = Node::without_phones("");
    let (reader, log) = std::io::pipe().unwrap();
    drop(reader);
    node.spawn_as(Command::new(PROGRAM), log.into());
    node.until("it answers", || node.ctl(&["log-level", "debug"]).0);
    // Its link logs each attempt meanwhile.
    std::thread::sleep(Duration::from_millis(500));
    assert!(node.ctl(&["links"]).0);
    assert_eq!(node.status(), None, "it runs");
}
