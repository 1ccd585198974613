//! The views of a pair in states that a single node in a test does not reach.

use serde_json::{Value, json};

/// A healthy pair.
pub fn well() -> Value {
    let voters = json!({
        "1": { "name": "node1", "address": "10.0.0.1:7400", "role": "data" },
        "2": { "name": "node2", "address": "10.0.0.2:7400", "role": "data" },
        "3": { "name": "node3", "address": "10.0.0.3:7400", "role": "witness" },
    });
    let voter = |id: u64, role: &str| {
        json!({
            "id": id, "name": format!("node{id}"), "role": role, "leader": 1, "term": 3, "may_act": true, "incarnation": id,
            "applied": 90, "last": 90, "records": 2, "log_bytes": 1000, "disk_bytes": 2000, "voters": voters, "voting": [1, 2, 3],
            "feature_level": 1,
        })
    };
    let service = json!({
        "is_ready": true, "not_ready": [], "is_draining": false, "is_starting": false, "sessions": 1, "calls": 1, "flows": 1, "links_up": 2,
        "links": 2, "links_down": [], "backup": { "folder": "/backups", "files": 7, "newest_at_ms": 1 },
        "last_takeover": {
            "at_ms": 1, "is_planned": false, "from": "node2", "to": "node1", "moved": 1, "stayed": 1,
            "gap_ms": 41,
        },
    });
    let node = |id: u64, role: &str, service: Value| {
        json!({
            "id": id, "name": format!("node{id}"), "role": role, "address": format!("10.0.0.{id}:7400"), "lag": 0,
            "says": {
                "name": format!("node{id}"), "version": "0.9.0", "commit": "3028f06", "feature_level_max": 1, "uptime_s": 7200,
                "voter": voter(id, role), "service": service,
            },
        })
    };
    let link = |name: &str| {
        json!({
            "name": name, "address": "csta://10.0.0.9:1234", "state": "up", "generation": 1,
            "last_error": null, "next_try_in_ms": null, "sessions": 1, "monitors": 1, "recovering": 0, "outstanding": 0,
            "heartbeat_rtt_ms": 2,
        })
    };
    let call = |state: &str| json!({ "state": state, "with": ["xxx02"], "since_ms": 1_700_000_000_000_u64 });
    let session = |user: &str, calls: Value| {
        json!({
            "id": user, "user": format!("sip:{user}@contoso.com"), "device": "5101",
            "line": "tel:5101", "link": "cm1", "node": "node1",
            "client": "lync2013", "since_ms": 1_700_000_000_000_u64, "is_out_of_service": false, "monitors": 1,
            "calls": calls,
        })
    };
    let happened = |at: u64, kind: &str, is_problem: bool, by: &str, message: &str| {
        let is_of_user = !matches!(kind, "takeover" | "node" | "link");
        let of_user = |text: &str| if is_of_user { text.to_owned() } else { String::new() };
        json!({
            "at_ms": 1_700_000_000_000_u64 + at * 1_000, "node": "node1", "kind": kind, "is_problem": is_problem,
            "user": of_user("sip:alice@contoso.com"), "by": by,
            "present_user": of_user("sip:alice@contoso.com"),
            "user_name": of_user("Alice Ager"), "device": of_user("5101"),
            "number": if kind == "call" { "xxx02" } else { "" },
            "name": if kind == "call" { "Bob Ager" } else { "" },
            "says": message, "reason": if kind == "refusal" { "line_unknown" } else { "" },
            "remedy": if kind == "refusal" { "give the line to a user here" } else { "" },
        })
    };
    let function = |name: &str, works: &str, is_needed: bool, trouble: Value| json!({ "name": name, "works": works, "is_needed": is_needed, "trouble": trouble });
    let source = |name: &str, problem: Option<&str>| json!({ "source": name, "users": 1, "read_at_ms": 1_700_000_000_000_u64, "remedy": problem, "problem": problem });
    let mut user_index = source("active_directory", None);
    user_index["left_out"] = json!([{
        "why": "there is no Line URI", "remedy": "enter it", "accounts": 7,
        "named": (1..=7).map(|user| format!("sip:left{user}@contoso.com")).collect::<Vec<_>>(),
    }]);
    json!({
        "sources": [
            source("entered", None),
            source("file", Some("users.csv, line 7")),
            user_index,
        ],
        "cluster": {
            "name": "contoso", "epoch": 0, "feature_level": 1, "leader": 1,
            "nodes": [node(1, "data", service.clone()), node(2, "data", service), node(3, "witness", Value::Null)],
            "spare_failures": 1, "ready_for_switchover": { "is_so": true, "reasons": [] },
            "ready_for_upgrade": { "is_so": true, "reasons": [] },
        },
        "links": [link("cm1"), link("cm2")],
        "sessions": [
            session("alice", json!([call("connected"), call("hold"), call("odd")])),
            session("bob", json!([call("alerting")])),
            session("carol", json!([])),
        ],
        "history": { "has_more": false, "missing": [], "entries": [
            happened(9, "takeover", true, "", "node1 was lost; node2 took over 34 sessions within 412 ms"),
            happened(8, "change", false, "grace", "changed a user"),
            happened(7, "call", false, "", "called, talked for 3 min 12 s"),
            happened(6, "session", false, "", "signed in with Lync 2013, link cm1"),
            happened(5, "refusal", true, "", "the sign-in was refused"),
            happened(4, "link", true, "", "cm2 is down: the connection was refused"),
            happened(3, "node", false, "", "started, version 0.9.0"),
        ] },
        "test": {
            "link": "", "system": null, "address": "csta://10.0.0.9:1234", "logged_in_ms": 12, "trouble": null,
            "advice": null, "phones": [{ "phone": "", "functions": [
                function("see calls", "yes", true, Value::Null),
                function("make calls", "offered", true, Value::Null),
                function("conference", "no", false, json!({
                    "cause": "the phone system does not offer it", "remedy": "look into the manual",
                })),
            ] }],
        },
        "refusals": [{
            "at_ms": 1_700_000_000_000_u64, "user": "sip:dave@contoso.com",
            "node": "node2", "line": "tel:+xxxxxxxxx99",
            "reason": "line_unknown", "remedy": "give the line to a user here",
            "client": "UCCAPI/16.0",
            "nearest": {
                "user": "sip:dave@contoso.com", "name": "Dave Ager", "line": "tel:+14255555104",
                "device": "5104", "source": "file",
            },
        }],
    })
}
