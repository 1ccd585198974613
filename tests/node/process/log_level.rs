//! The log of a real process: JSON if it is not a terminal, changes of its level at runtime, and entries
//! about operators' actions.

use std::time::Duration;

use serde_json::Value;

use crate::support::node::Node;

/// At level `debug` the link logs each attempt to connect.
fn attempts(node: &Node) -> usize {
    node.lines().iter().filter(|line| line.contains("\"connecting\"")).count()
}

#[test]
fn the_log_level_changes_while_a_node_runs_and_comes_back_by_itself() {
    let node = Node::with_one_user();
    for line in node.lines() {
        let line: Value =
            serde_json::from_str(&line).unwrap_or_else(|why| panic!("{why}: into a file goes JSON: {line}"));
        assert!(line["level"].is_string() && line["fields"]["message"].is_string(), "{line}");
    }
    assert_eq!(node.ctl(&["log-level"]), (true, "info\n".to_owned()));
    assert_eq!(attempts(&node), 0, "attempts are logged at debug alone");

    // On a busy machine the two seconds may pass without three attempts.
    node.until("attempts are logged", || {
        let (is_done, output) = node.ctl(&["log-level", "debug", "--for", "2s"]);
        assert!(is_done && output.starts_with("debug\n  info again in "), "{output}");
        attempts(&node) >= 3
    });
    node.until("it comes back", || node.ctl(&["log-level"]) == (true, "info\n".to_owned()));
    node.until_logged("as configured again");
    let tries = attempts(&node);
    // There are about 20 attempts in this time, which would be logged at `debug`.
    std::thread::sleep(Duration::from_secs(1));
    assert_eq!(attempts(&node), tries, "no more is logged than before");

    let (is_done, output) = node.ctl(&["log-level", "inof"]);
    assert!(!is_done && output.contains("expected a level (off, error, warn, info, debug, trace)"), "{output}");
    let (is_done, output) = node.ctl(&["log-level", "error"]);
    assert!(is_done && output.contains("configured: info"), "{output}");
    let (is_done, output) = node.ctl(&["trace", "alice", "--for", "1s"]);
    assert!(is_done && output.contains("the trace has ended"), "{output}");
    assert_eq!(node.ctl(&["log-level", "--reset"]), (true, "info\n".to_owned()));

    // These are logged even if only errors are enabled.
    for audited in [
        ["an operator changed the log level", "\"filter\":\"debug\"", "\"operator\":\"olga\"", "\"for_s\":2"],
        ["an operator changed the log level", "\"filter\":\"error\"", "\"operator\":\"olga\"", "\"peer\":\"127.0.0.1"],
        ["an operator follows a user", "\"user\":\"alice\"", "\"operator\":\"olga\"", "\"shows_numbers\":false"],
        ["an operator changed something", "POST /api/v1/trace", "\"operator\":\"olga\"", "\"status\":200"],
    ] {
        let lines = node.lines();
        let found = lines.iter().any(|line| audited.iter().all(|part| line.contains(part)));
        assert!(found, "{audited:?}\n{}", lines.concat());
    }
}
