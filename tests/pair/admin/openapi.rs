//! The node matches its OpenAPI document: each response and each event has exactly the documented fields.

use std::collections::BTreeSet;
use std::io::{BufRead, BufReader, Write};
use std::net::TcpStream;
use std::time::Duration;

use lyncpin::gateway::routes::history::HistoryView;
use lyncpin_core::alert::{Alert, AlertKind};
use lyncpin_http::{
    BackupView, CallView, ClusterView, Done, DrainEndedView, DrainedView, Event, LinkView, NodeEvent, Readiness,
    RefusalView, Role, SessionView, TakeoverView,
};
use lyncpin_ops::backup::view::{RestoredView, SkippedView};
use lyncpin_ops::phone_check::phone_systems::LinkTestView;
use lyncpin_people::phone_book::view::{Availability, DirectoryEntryView, ShownPresenceView};
use lyncpin_people::user_list::view::UserSourceView;
use lyncpin_phone_page::view::{MissedCallView, PhoneView};
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

use super::rig::{AdminRig, PASSWORD};
use super::samples::well;
use crate::support::http::TOKEN;
use crate::support::wait::until;

/// The part of JSON Schema that the document uses, but stricter: an object has every required property, and no
/// unnamed one.
struct Document(Value);

impl Document {
    fn resolved<'a>(&'a self, schema: &'a Value) -> &'a Value {
        match schema["$ref"].as_str() {
            Some(name) => self.0.pointer(name.trim_start_matches('#')).unwrap_or_else(|| panic!("{name} is not there")),
            None => schema,
        }
    }

    /// The differences, with their positions.
    fn faults(&self, value: &Value, schema: &Value, at: &str) -> Vec<String> {
        let schema = self.resolved(schema);
        if let Some(ways) = schema["oneOf"].as_array() {
            let tried: Vec<Vec<String>> = ways.iter().map(|way| self.faults(value, way, at)).collect();
            let fitting = tried.iter().filter(|faults| faults.is_empty()).count();
            return if fitting == 1 { Vec::new() } else { vec![format!("{at}: fits {fitting} of {tried:?}")] };
        }
        let kind = match value {
            Value::Null => "null",
            Value::Bool(_) => "boolean",
            Value::Number(_) => "integer",
            Value::String(_) => "string",
            Value::Array(_) => "array",
            Value::Object(_) => "object",
        };
        let is_kind = match &schema["type"] {
            Value::String(one) => one == kind,
            Value::Array(some) => some.iter().any(|one| one == kind),
            _ => false,
        };
        if !is_kind {
            return vec![format!("{at}: {value} is no {}", schema["type"])];
        }
        let is_named = schema["enum"].as_array().is_none_or(|some| some.contains(value));
        if !is_named || schema.get("const").is_some_and(|one| one != value) {
            return vec![format!("{at}: {value} is none of {} {}", schema["enum"], schema["const"])];
        }
        match value {
            Value::Array(all) => {
                all.iter().flat_map(|one| self.faults(one, &schema["items"], &format!("{at}[]"))).collect()
            }
            Value::Object(fields) => match schema["properties"].as_object() {
                Some(named) => {
                    let (there, reply): (BTreeSet<&String>, BTreeSet<&String>) =
                        (fields.keys().collect(), named.keys().collect());
                    let is_required =
                        |name: &str| schema["required"].as_array().is_some_and(|all| all.contains(&json!(name)));
                    let odd =
                        there.symmetric_difference(&reply).filter(|name| there.contains(*name) || is_required(name));
                    let odd = odd.map(|name| format!("{at}.{name} stands on one side alone"));
                    let inner = fields.iter().filter_map(|(name, value)| Some((name, value, named.get(name)?)));
                    let inner =
                        inner.flat_map(|(name, value, schema)| self.faults(value, schema, &format!("{at}.{name}")));
                    odd.chain(inner).collect()
                }
                None => {
                    let each = &schema["additionalProperties"];
                    fields.iter().flat_map(|(name, value)| self.faults(value, each, &format!("{at}.{name}"))).collect()
                }
            },
            _ => Vec::new(),
        }
    }

    fn fits(&self, value: &Value, schema: &Value, description: &str) {
        let faults = self.faults(value, schema, description);
        assert!(faults.is_empty(), "{description}: {faults:#?}");
    }

    /// Compares an answer with those of its operation. Returns whether it has a schema.
    fn has(&self, description: &str, operation: &Value, answer: &Answer) -> bool {
        let reply = self.resolved(&operation["responses"][answer.status.to_string()]);
        assert!(reply.is_object(), "{description}: {} is not in the document", answer.status);
        let Some(content) = reply["content"][&answer.kind].as_object() else {
            panic!("{description}: {} as {:?} is not in the document", answer.status, answer.kind)
        };
        let has_schema = answer.kind == "application/json" && !description.ends_with("/api/openapi.json");
        if has_schema {
            self.fits(&answer.body, &content["schema"], description);
        }
        has_schema
    }
}

pub struct Answer {
    pub status: u16,
    kind: String,
    pub body: Value,
}

fn send_request(rig: &AdminRig, method: &str, path: &str) -> Answer {
    send(rig, method, path, "")
}

/// Sends a request, with the token unless it is for the phone page. The body of the response is parsed if it is JSON.
pub fn send(rig: &AdminRig, method: &str, path: &str, body: &str) -> Answer {
    send_with(rig, if path.starts_with("/api/v1/phone") { "" } else { TOKEN }, method, path, body)
}

/// `token`: empty for none.
fn send_with(rig: &AdminRig, token: &str, method: &str, path: &str, body: &str) -> Answer {
    let sign_in = if token.is_empty() { String::new() } else { format!("Authorization: Bearer {token}\r\n") };
    let mut stream = TcpStream::connect(rig.address()).unwrap();
    stream.set_read_timeout(Some(Duration::from_secs(20))).unwrap();
    write!(
        stream,
        "{method} {path} HTTP/1.1\r\nHost: localhost\r\nlyncpin-operator: test\r\n{sign_in}Content-Length: {}\r\nConnection: close\r\n\r\n{body}",
        body.len()
    )
    .unwrap();
    let mut lines = BufReader::new(stream);
    let mut head = String::new();
    while !head.ends_with("\r\n\r\n") {
        assert!(lines.read_line(&mut head).unwrap() > 0, "{method} {path}: {head}");
    }
    let status = head.split(' ').nth(1).unwrap().parse().unwrap();
    let kind =
        head.lines().find_map(|line| line.to_ascii_lowercase().strip_prefix("content-type: ").map(str::to_owned));
    let kind = kind.unwrap_or_default().split(';').next().unwrap_or_default().to_owned();
    let body = match kind.as_str() {
        "application/json" if method != "HEAD" => serde_json::from_reader(lines).unwrap(),
        _ => Value::Null,
    };
    Answer { status, kind, body }
}

pub const BOB: &str = "/api/v1/users/bob@contoso.com";

/// The address for a change of Bob's present entry.
pub fn at_bobs_version(rig: &AdminRig) -> String {
    format!("{BOB}?version={}", send(rig, "GET", BOB, "").body["version"])
}

/// A node with the accounts that the examples name.
async fn rig_for_examples() -> AdminRig {
    let rig = AdminRig::open().await;
    for name in ["grace", "linus"] {
        rig.add_account(name, Role::Viewer).await;
    }
    rig
}

/// The request that the document gives as an example: path with parameters, and body. `None`: it gives none.
fn example(path: &str, operation: &Value) -> Option<(String, String)> {
    let text = |value: &Value| value.as_str().map_or_else(|| value.to_string(), str::to_owned);
    let (mut real, mut query, mut has_any) = (path.to_owned(), Vec::new(), false);
    for parameter in operation["parameters"].as_array().into_iter().flatten() {
        let (Some(value), Some(name)) = (parameter.get("example"), parameter["name"].as_str()) else { continue };
        has_any = true;
        match parameter["in"] == "path" {
            true => real = real.replace(&format!("{{{name}}}"), &text(value)),
            false => query.push(format!("{name}={}", text(value))),
        }
    }
    let mut contents = operation["requestBody"]["content"].as_object().into_iter().flat_map(|kinds| kinds.values());
    let body = contents.find_map(|content| content.get("example")).map(text);
    (has_any || body.is_some()).then(|| (format!("{real}?{}", query.join("&")), body.unwrap_or_default()))
}

async fn document(rig: &AdminRig) -> Document {
    Document(send_request(rig, "GET", "/api/openapi.json").body)
}

#[tokio::test(flavor = "multi_thread")]
async fn every_response_matches_the_document() {
    let rig = rig_for_examples().await;
    let document = document(&rig).await;
    let paths = document.0["paths"].as_object().expect("paths").clone();
    let mut checked = 0;
    for (path, methods) in &paths {
        for method in ["get", "post", "put", "delete", "patch"] {
            let real = path
                .replace("{part}", "main.js")
                .replace("{id}", "2")
                .replace("{name}", "grace")
                .replace("{user}", "zoe");
            let example = example(path, &methods[method]);
            let (real, body) = example.clone().unwrap_or((real, String::new()));
            // The examples are about the same people, so each change gets a node of its own.
            let own = if example.is_some() && method != "get" { Some(rig_for_examples().await) } else { None };
            let rig = own.as_ref().unwrap_or(&rig);
            let real = if example.is_some() && path == "/api/v1/users/{id}" { at_bobs_version(rig) } else { real };
            let answer = send(rig, &method.to_uppercase(), &real, &body);
            // The phone page's routes first ask who it is.
            let is_of_phone = path.starts_with("/api/v1/phone");
            assert!(
                example.is_none() || is_of_phone || answer.status == 200,
                "the example of {method} {path}: {} {}",
                answer.status,
                answer.body
            );
            let Some(operation) = methods.get(method) else {
                let refused = if is_of_phone { 401 } else { 405 };
                assert_eq!(answer.status, refused, "{method} {path} is not in the document");
                continue;
            };
            checked += usize::from(document.has(&format!("{method} {path}"), operation, &answer));
        }
    }
    assert!(checked >= 20, "{checked} answers were held against their schema");
}

#[tokio::test(flavor = "multi_thread")]
async fn every_route_refuses_the_roles_below_its_own_and_a_viewer_changes_nothing() {
    let rig = AdminRig::open().await;
    let document = document(&rig).await;
    let mut refused = 0;
    for (name, role) in [("grace", Role::Viewer), ("linus", Role::Operator)] {
        rig.add_account(name, role).await;
        let credentials = json!({ "name": name, "password": PASSWORD }).to_string();
        let signed_in = send(&rig, "POST", "/api/v1/sign-in", &credentials);
        let token = signed_in.body["token"].as_str().expect("a token");
        for (path, methods) in document.0["paths"].as_object().expect("paths") {
            for (method, operation) in methods.as_object().expect("methods") {
                let Some(least) = operation.get("x-lyncpin-role") else {
                    let is_open = !path.starts_with("/api/v1") && path != "/metrics";
                    let signs_in = method == "post" && (path.ends_with("/sign-in") || path.ends_with("/invitation"));
                    assert!(is_open || signs_in || path.ends_with("/sign-on"), "{method} {path} has no role");
                    continue;
                };
                let least: Role = serde_json::from_value(least.clone()).unwrap();
                let is_personal = ["/api/v1/sign-in", "/api/v1/me/password"].contains(&path.as_str());
                assert!(least != Role::Viewer || method == "get" || is_personal, "a viewer may {method} {path}");
                if least > role {
                    let answer = send_with(&rig, token, &method.to_uppercase(), &path.replace(['{', '}'], ""), "");
                    assert_eq!(answer.status, 403, "{method} {path} as {role}");
                    refused += 1;
                }
            }
        }
        for (method, path, status) in
            [("PATCH", "/api/v1/node", 403), ("HEAD", "/api/v1/backup", 403), ("HEAD", "/api/v1/node", 200)]
        {
            assert_eq!(send_with(&rig, token, method, path, "").status, status, "{method} {path} as {role}");
        }
    }
    assert!(refused >= 35, "{refused} requests were refused");
}

#[tokio::test(flavor = "multi_thread")]
async fn every_response_of_the_phone_page_matches_the_document() {
    let rig = AdminRig::open().await;
    let document = document(&rig).await;
    rig.add_phone_account("zoe", Role::User).await;
    let credentials = json!({ "name": "zoe", "password": PASSWORD }).to_string();
    let signed_in = send(&rig, "POST", "/api/v1/phone/sign-in", &credentials);
    let token = signed_in.body["token"].as_str().expect("a token");
    until("the phone is ready", || send_with(&rig, token, "GET", "/api/v1/phone", "").body["status"] == "ready").await;

    let paths = document.0["paths"].as_object().expect("paths").iter();
    let of_phone = paths.filter(|(path, _)| path.starts_with("/api/v1/phone"));
    let methods = of_phone.flat_map(|(path, how)| how.as_object().expect("methods").iter().map(move |one| (path, one)));
    let mut operations: Vec<_> = methods.collect();
    // The example of a sign-in needs the old password. Signing out comes last.
    operations.sort_by_key(|(path, (method, _))| {
        (*method == "delete", path.ends_with("password"), path.ends_with("command"))
    });
    let mut checked = 0;
    for (path, (method, operation)) in operations {
        let (real, body) = example(path, operation).unwrap_or((path.replace("{id}", "2"), String::new()));
        let answer = send_with(&rig, token, &method.to_uppercase(), &real, &body);
        // These have no example, or one that names a colleague who cannot be asked. The phone is busy after `/dial`.
        let refused = [
            "/tokens",
            "/tokens/{id}",
            "/invitation",
            "/sign-on",
            "/call-back",
            "/done",
            "/done-all",
            "/not-reached",
            "/contact",
            "/command",
        ];
        let may_be_refused =
            refused.iter().any(|end| path.ends_with(end)) && (method != "get" || path.ends_with("/call-back"));
        assert!(answer.status == 200 || may_be_refused, "{method} {path}: {}", answer.body);
        checked += usize::from(document.has(&format!("{method} {path}"), operation, &answer));
    }
    assert_eq!(checked, 30, "answers were compared with their schema");
}

#[tokio::test(flavor = "multi_thread")]
async fn every_command_result_matches_the_document() {
    let rig = AdminRig::open().await;
    let document = document(&rig).await;
    let drained = DrainedView { can_be_stopped: "node1".into(), served_by: "node2".into() };
    let done =
        Done { done: "drained".into(), moved: 2, pause_max_ms: Some(3), drained: Some(drained), ..Done::default() };
    let ended = DrainEndedView { at_ms: 1, why: "node1 does not answer".into() };
    let alert = Alert::new(AlertKind::UsersFile, "x", "y");
    let (kind, reason, names) = ("accounts".into(), "removed".into(), vec!["anna".into()]);
    let skipped =
        SkippedView { kind, reason, count: 1, names, subject: "x".into(), message: "x".into(), is_problem: false };
    for (name, value) in [
        ("RestoredView", serde_json::to_value(RestoredView { skipped: vec![skipped], ..RestoredView::default() })),
        ("BackupView", serde_json::to_value(BackupView::default())),
        ("Done", serde_json::to_value(done)),
        ("DrainEndedView", serde_json::to_value(ended)),
        ("TroubleView", serde_json::to_value(alert)),
    ] {
        document.fits(&value.unwrap(), &document.0["components"]["schemas"][name], name);
    }
}

/// As the node writes this sample.
fn written<T: Serialize + DeserializeOwned>(sample: &Value) -> Value {
    json!(serde_json::from_value::<T>(sample.clone()).unwrap())
}

#[tokio::test(flavor = "multi_thread")]
async fn the_views_of_a_busy_pair_match_the_document() {
    let document = document(&AdminRig::open().await).await;
    let samples = well();
    let call = json!({ "id": "7", "state": "talking", "is_outgoing": false, "number": "tel:+14255550102",
        "name": "Bob Ager", "others": 1, "since_ms": 1 });
    let missed = MissedCallView { number: String::new(), name: String::new(), at_ms: 1, is_seen: false };
    let phone =
        PhoneView { calls: vec![serde_json::from_value(call).unwrap()], missed: vec![missed], ..PhoneView::default() };
    let presence = Some(ShownPresenceView { availability: Availability::Away, text: "At Lunch".into() });
    for (name, value) in [
        ("ClusterView", written::<ClusterView>(&samples["cluster"])),
        ("SessionView", written::<SessionView>(&samples["sessions"][0])),
        ("HistoryView", written::<HistoryView>(&samples["history"])),
        ("LinkTestView", written::<LinkTestView>(&samples["test"])),
        ("UserSourceView", written::<UserSourceView>(&samples["sources"][1])),
        ("UserSourceView", written::<UserSourceView>(&samples["sources"][2])),
        ("PhoneView", json!(phone)),
        ("DirectoryEntryView", json!(DirectoryEntryView { presence, ..DirectoryEntryView::default() })),
    ] {
        document.fits(&value, &document.0["components"]["schemas"][name], name);
    }
}

/// The next kind of event after this one, so that none is left out.
fn after(event: &Event, reply: &Value) -> Option<Event> {
    let call =
        || CallView { state: "hold".into(), with: vec!["5102".into()], names: vec!["Bob".into()], since_ms: None };
    let judgement = || Readiness::of(vec!["node2 does not answer".into()]);
    let one = |name: &str| reply[name][0].clone();
    let takeover =
        TakeoverView { at_ms: 1, is_planned: true, from: None, to: "node1".into(), moved: 1, stayed: 0, gap_ms: 1 };
    Some(match event {
        Event::Hello { .. } => Event::Gap { why: "x".into() },
        Event::Gap { .. } => Event::Node(NodeEvent {
            node: "node1".into(),
            role: "data".into(),
            is_answering: true,
            version: None,
            may_act: Some(true),
            is_ready: None,
            not_ready: vec!["x".into()],
            is_draining: false,
        }),
        Event::Node(_) => Event::Leader { leader: None, term: 3 },
        Event::Leader { .. } => {
            Event::Pair { spare_failures: 0, ready_for_switchover: judgement(), ready_for_upgrade: judgement() }
        }
        Event::Pair { .. } => Event::Load { node: "node1".into(), sessions: 1, calls: 1, flows: 1 },
        Event::Load { .. } => {
            let link: LinkView = serde_json::from_value(one("links")).unwrap();
            Event::Link { node: "node1".into(), link }
        }
        Event::Link { .. } => {
            let session: SessionView = serde_json::from_value(one("sessions")).unwrap();
            Event::Session { session }
        }
        Event::Session { .. } => Event::Calls { id: "1".into(), user: "x".into(), calls: vec![call()] },
        Event::Calls { .. } => Event::SessionEnded { id: "1".into() },
        Event::SessionEnded { .. } => Event::Sessions { changed: 500 },
        Event::Sessions { .. } => {
            let refusal: RefusalView = serde_json::from_value(one("refusals")).unwrap();
            Event::Refusal { refusal }
        }
        Event::Refusal { .. } => Event::Takeover { takeover },
        Event::Takeover { .. } => return None,
    })
}

#[tokio::test(flavor = "multi_thread")]
async fn every_event_matches_the_document() {
    let rig = AdminRig::open().await;
    let document = document(&rig).await;
    let schema = &document.0["components"]["schemas"]["Event"];
    let reply = well();
    let mut kinds = BTreeSet::new();
    let mut next = Some(Event::Hello { node: "node1".into(), version: "1".into() });
    while let Some(event) = next {
        document.fits(&serde_json::to_value(&event).unwrap(), schema, event.kind());
        kinds.insert(event.kind().to_owned());
        next = after(&event, &reply);
    }
    let mapped = schema["discriminator"]["mapping"].as_object().expect("kinds");
    assert_eq!(kinds, mapped.keys().cloned().collect());
    assert_eq!(kinds.len(), schema["oneOf"].as_array().map_or(0, Vec::len));
}
