//! The daily work at the phone page, through its API: recent calls, colleagues, consultation, and the phone's settings.

use std::io::{BufRead, BufReader};
use std::net::SocketAddr;
use std::sync::{Arc, Mutex};

use lyncpin_lab::pbx::Request;
use serde_json::{Value, json};

use super::people::rows;
use super::rig::PASSWORD;
use super::single_node::{SingleNode, head_of, send_from, token_of};
use crate::phone_page::site::Site;
use crate::support::asterisk::{lab, lab_command};
use crate::support::http::send_request;
use crate::support::pair::run;
use crate::support::wait::{accept_if, until, until_async};

pub const ZOE: &str = "10002";
pub const LINUS: &str = "10003";
const CALLER: &str = "+14165550199";

/// The data of an open event stream so far.
pub struct Stream(Arc<Mutex<Vec<Value>>>);

impl Stream {
    pub async fn open(node: SocketAddr, token: &str, path: &str) -> Self {
        let request = format!("GET /api/v1/phone/{path} HTTP/1.0\r\nAuthorization: Bearer {token}\r\n\r\n");
        let connect = || {
            let mut stream = send_from(1, node, &request);
            head_of(&mut stream).contains(" 200 ").then_some(stream)
        };
        let stream = until("this node has the token", connect).await;
        let events = Arc::new(Mutex::new(Vec::new()));
        let received = events.clone();
        std::thread::spawn(move || {
            for line in BufReader::new(stream).lines().map_while(Result::ok) {
                let event = line.strip_prefix("data: ").and_then(|data| serde_json::from_str::<Value>(data).ok());
                received.lock().unwrap().extend(event);
            }
        });
        Self(events)
    }

    pub fn events(&self) -> Vec<Value> {
        self.0.lock().unwrap().clone()
    }

    pub fn has_ended(&self) -> bool {
        Arc::strong_count(&self.0) == 1
    }

    fn last(&self, member: &str) -> Value {
        self.events().iter().rev().find_map(|event| event.get(member).cloned()).unwrap_or_default()
    }

    async fn until(&self, member: &str, expected: Value) {
        until(format!("{member} is {expected}"), || accept_if(self.last(member), |value| *value == expected)).await;
    }

    /// Waits until a list, or a single object, has these rows.
    async fn until_rows(&self, member: &str, columns: &[&str], expected: &[&str]) {
        let listed = || match self.last(member) {
            list @ Value::Array(_) => rows(&list, columns),
            one => rows(&json!([one]), columns),
        };
        until(format!("{member} is {expected:?}"), || accept_if(listed(), |rows| rows == expected)).await;
    }
}

/// The status and the code of a response.
pub fn coded((status, body): (u16, Value)) -> String {
    format!("{status} {}", body["code"].as_str().unwrap_or("-"))
}

async fn command(node: SocketAddr, token: &str, command: Value) -> String {
    coded(send_request(node, token, "POST", "/api/v1/phone/command", command).await)
}

pub fn hang_up(device: &str) -> Request {
    Request::Hangup { device: device.into(), call: None }
}

/// Asks `colleague` during a call, returns to the caller, asks again, and ends in a conference.
async fn consult_and_confer(page: &Stream, node: SocketAddr, token: &str, colleague: &str, answer: impl AsyncFn()) {
    let order = async |description: Value, states: &[&str]| {
        assert_eq!(command(node, token, description.clone()).await, "200 -", "{description}");
        page.until_rows("calls", &["state"], states).await;
    };
    let id = |at: usize| page.last("calls")[at]["id"].clone();
    page.until_rows("calls", &["state"], &["talking"]).await;
    for end in ["reconnect", "conference"] {
        order(json!({ "do": "consult", "call": id(0), "number": colleague }), &["held", "ringing"]).await;
        answer().await;
        page.until_rows("calls", &["state"], &["held", "talking"]).await;
        order(json!({ "do": "swap", "held": id(0), "active": id(1) }), &["talking", "held"]).await;
        order(json!({ "do": "swap", "held": id(1), "active": id(0) }), &["held", "talking"]).await;
        order(json!({ "do": end, "held": id(0), "active": id(1) }), &["talking"]).await;
    }
    page.until_rows("calls", &["others"], &["2"]).await;
}

#[test]
fn recent_calls_and_colleagues_reach_both_nodes_and_survive_a_kill() {
    run(async {
        let more = "crm_url = \"https://crm.test/{name}?n={number}\"\n[calls]\nwatch = true\nlist = \"full\"";
        let site = Site::start(false, more).await;
        site.pbx_request(Request::Mwi { device: ZOE.into(), on: true }).await;
        let zoe = site.token("zoe").await;
        let (home, other) = site.home_and_other().await;
        let (node, path) = (site.pages[&other], "events?people=true");
        let (at_home, page) = (Stream::open(site.pages[&home], &zoe, path).await, Stream::open(node, &zoe, path).await);
        let order = async |description: Value| assert_eq!(command(node, &zoe, description).await, "200 -");
        let recent = async |expected: &[&str]| {
            for page in [&at_home, &page] {
                page.until_rows("recent", &["result", "is_pending", "is_new"], expected).await;
            }
        };
        let ring = async || {
            site.pbx_request(Request::Ring { device: ZOE.into(), from: Some(CALLER.into()) }).await;
            page.until_rows("calls", &["state", "crm_url"], &["incoming https://crm.test/?n=%2B14165550199"]).await;
            page.last("calls")[0]["id"].clone()
        };
        page.until("has_voicemail", json!(true)).await;

        order(json!({ "do": "end", "call": ring().await })).await;
        recent(&["declined true true"]).await;
        page.until("calls", json!([])).await;
        ring().await;
        site.pbx_request(hang_up(CALLER)).await;
        recent(&["missed true true", "declined true true"]).await;
        page.until_rows("missed", &["is_seen"], &["false"]).await;
        order(json!({ "do": "see_missed" })).await;
        recent(&["missed true false", "declined true false"]).await;
        order(json!({ "do": "call", "number": page.last("recent")[0]["number"] })).await;
        tokio::time::sleep(std::time::Duration::from_millis(lyncpin_core::call_records::call_back::CONVERSATION_MS))
            .await;
        recent(&["missed false false", "declined false false"]).await;
        site.pbx_request(hang_up(ZOE)).await;
        recent(&["answered false false", "missed false false", "declined false false"]).await;
        order(json!({ "do": "clear_recent" })).await;
        recent(&[]).await;

        order(json!({ "do": "add_favourite", "number": LINUS })).await;
        assert_eq!(command(node, &zoe, json!({ "do": "add_favourite", "number": "<b>" })).await, "409 invalid_number");
        page.until_rows("favourites", &["name", "state"], &["Linus <b>Bold</b> idle"]).await;
        page.until_rows("colleagues", &["name"], &["Grace Hopper"]).await;
        site.pbx_request(Request::Dnd { device: LINUS.into(), on: true }).await;
        order(json!({ "do": "call", "number": "100 03" })).await;
        page.until_rows("failed", &["number", "reason"], &["100 03 declined"]).await;
        site.pair.pbx_request(hang_up(ZOE)).await;
        site.pbx_request(Request::Dnd { device: LINUS.into(), on: false }).await;
        recent(&["failed false false"]).await;

        site.pair.kill(home);
        let is_served =
            async || command(node, &zoe, json!({ "do": "do_not_disturb", "is_on": false })).await == "200 -";
        until_async("the other node has taken over", is_served).await;
        let link = "failed https://crm.test/Linus%20%3Cb%3EBold%3C%2Fb%3E?n=%2B142555510003";
        page.until_rows("recent", &["result", "crm_url"], &[link]).await;
        order(json!({ "do": "answer", "call": ring().await })).await;
        let answer = async || site.pbx_request(Request::Answer { device: Some(LINUS.into()), call: None }).await;
        consult_and_confer(&page, node, &zoe, LINUS, answer).await;
        page.until_rows("favourites", &["state"], &["in_call"]).await;
        order(json!({ "do": "remove_favourite", "number": LINUS })).await;
        page.until("favourites", json!([])).await;
        site.pair.stop();
    });
}

#[tokio::test]
#[ignore = "needs Asterisk and root"]
async fn the_view_is_true_for_each_phone_of_an_asterisk() {
    let lab = lab(&["--numbers", "4"]);
    let at_site = |command: &str| drop(lab_command(&lab, command));
    at_site("phones 5000 3");
    at_site("phone 5003 plain");
    let inbox = lab.folders[0].join("spool/voicemail/default/5000/INBOX");
    std::fs::create_dir_all(&inbox).unwrap();
    std::fs::write(inbox.join("msg0000.txt"), "[message]\n").unwrap();
    let secret = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&secret, "lab").unwrap();
    let (host, secret) = (&lab.hosts[0], secret.path().display());
    let link = format!(
        "[[cti]]\nname = \"pbx\"\nsystem = \"office\"\naddress = \"ami://lyncpin@{host}\"\n\
         password_file = \"{secret}\"\nastdb = \"freepbx\"\nside_effects = []"
    );
    let node = SingleNode::start("", &link).await;
    let open = async |device: &str, can_answer: bool| {
        let person = json!({ "name": "Erin", "device": device, "system": "office", "password": PASSWORD });
        node.execute("POST", "/api/v1/people", person).await;
        let token = token_of(node.page, "/api/v1/phone/sign-in", device).await;
        let page = Stream::open(node.page, &token, "events").await;
        page.until("status", json!("ready")).await;
        let is_true = |can: &Value| can.as_array().unwrap().contains(&json!("answer")) == can_answer;
        until("the buttons are those of this phone", || accept_if(page.last("can"), is_true)).await;
        (page, token)
    };
    open("5003", false).await;
    let (page, token) = open("5000", true).await;
    page.until("has_voicemail", json!(true)).await;

    at_site("5002 mode busy");
    assert_eq!(command(node.page, &token, json!({ "do": "call", "number": "50 02" })).await, "200 -");
    page.until_rows("failed", &["number", "reason"], &["50 02 busy"]).await;
    let outlives = |view: &Value| view["calls"] == json!([]) && view["failed"]["reason"] == "busy";
    until("the reason outlives the call", || page.events().iter().any(outlives)).await;

    // By default the list is masked, except for a missed call.
    at_site("5001 dial 5000");
    page.until_rows("calls", &["state"], &["incoming"]).await;
    at_site("5001 hangup");
    page.until_rows("recent", &["result", "can_redial"], &["missed true", "failed false"]).await;
    at_site("5003 dial 5000");
    page.until_rows("calls", &["state"], &["incoming"]).await;
    at_site("5000 answer");
    consult_and_confer(&page, node.page, &token, "5001", async || at_site("5001 answer")).await;

    // No event reports these.
    at_site("cli database put CFB 5000 5003");
    at_site("cli database put DND 5000 YES");
    assert_eq!(command(node.page, &token, json!({ "do": "refresh" })).await, "200 -");
    page.until("is_do_not_disturb", json!(true)).await;
    page.until("forwarded_if_busy", json!("tel:5003")).await;
    assert_eq!(page.last("forwarded_to"), Value::Null);
    at_site("cli database put CF 5000 5003");
    Stream::open(node.page, &token, "events").await.until("forwarded_to", json!("tel:5003")).await;
}
