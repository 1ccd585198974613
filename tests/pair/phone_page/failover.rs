//! The phone page while nodes fail: one session for each person, and no command after its deadline.

use std::io::{BufRead, BufReader, Read, Write};
use std::net::{SocketAddr, TcpStream};

use lyncpin_lab::pbx::Request;
use serde_json::{Value, json};

use super::site::{SECOND_PHONE, Site, line};
use crate::support::http::send_request;
use crate::support::pair::{self, PATIENCE};
use crate::support::wait::until_async;

/// Zoë's only phone.
const PHONE: &str = "10002";

/// A request whose answer is read later.
struct Sent(TcpStream);

impl Sent {
    fn to(node: SocketAddr, token: &str, line: &str, headers: &str, body: &str) -> Self {
        let mut stream = TcpStream::connect(node).unwrap();
        stream.set_read_timeout(Some(PATIENCE)).unwrap();
        let length = body.len();
        let head = format!("{line} HTTP/1.0\r\nAuthorization: Bearer {token}\r\n{headers}Content-Length: {length}");
        stream.write_all(format!("{head}\r\n\r\n{body}").as_bytes()).unwrap();
        Self(stream)
    }

    fn command(node: SocketAddr, token: &str, headers: &str, command: &Value) -> Self {
        Self::to(node, token, "POST /api/v1/phone/command", headers, &command.to_string())
    }

    /// `None`: the node has exited without an answer.
    async fn status(mut self) -> Option<u16> {
        let reading = tokio::task::spawn_blocking(move || {
            let mut start = [0; 12];
            self.0.read_exact(&mut start).ok()?;
            std::str::from_utf8(&start[9..]).ok()?.parse().ok()
        });
        reading.await.unwrap()
    }
}

/// The headers with which a page sends a command, with a time from this node's events.
async fn stamped(node: SocketAddr, token: &str, id: &str, left_ms: u64) -> String {
    let events = Sent::to(node, token, "GET /api/v1/phone/events", "", "");
    let reading = tokio::task::spawn_blocking(move || {
        let mut lines = BufReader::new(events.0).lines().map(Result::unwrap).take(200);
        lines.find_map(|line| line.strip_prefix(": time ").map(str::to_owned))
    });
    let time = reading.await.unwrap().expect("the events have the node's time");
    let (clock, ms) = time.split_once('.').unwrap();
    format!("lyncpin-command-id: {id}\r\nlyncpin-deadline: {clock}.{}\r\n", ms.parse::<u64>().unwrap() + left_ms)
}

impl Site {
    /// Zoë's sessions.
    async fn sessions(&self, node: u32) -> Vec<Value> {
        let path = format!("/api/v1/sessions?like={PHONE}");
        let (_, found) = send_request(self.pair.admin_address(node), "", "GET", &path, Value::Null).await;
        found["sessions"].as_array().cloned().unwrap_or_default()
    }

    /// The node that has Zoë's session before any page is open, and the other node.
    pub async fn home_and_other(&self) -> (u32, u32) {
        self.until_session(PHONE, |session| session["monitors"] == 1 && session["client"] == "phone_page").await;
        if self.sessions(1).await[0]["node"] == "node1" { (1, 2) } else { (2, 1) }
    }

    async fn until_session_at(&self, node: u32) {
        let is_there =
            async || self.sessions(node).await.iter().any(|session| session["node"] == format!("node{node}"));
        until_async("that node has taken over", is_there).await;
    }

    async fn until_at(&self, node: u32, token: &str, is_so: impl Fn(&Value) -> bool) -> Value {
        let phone = async || send_request(self.pages[&node], token, "GET", "/api/v1/phone", Value::Null).await.1;
        until_async("the page at that node shows it", async || is_so(&phone().await)).await;
        phone().await
    }

    async fn begin_call(&self) {
        self.pbx_request(Request::Ring { device: PHONE.into(), from: Some("+14165550199".into()) }).await;
        self.pbx_request(Request::Answer { device: Some(PHONE.into()), call: None }).await;
    }
}

fn talks(phone: &Value) -> bool {
    phone["calls"][0]["state"] == "talking"
}

#[test]
fn a_person_has_one_session_at_both_nodes_and_after_a_takeover() {
    pair::run(async {
        let site = Site::open().await;
        let zoe = site.token("zoe").await;
        let (home, other) = site.home_and_other().await;
        site.begin_call().await;
        for node in [home, other] {
            site.until_at(node, &zoe, talks).await;
        }
        let before = site.sessions(other).await;
        assert_eq!(before.len(), 1, "with a page at each node: {before:?}");

        // The session moves to the other node.
        site.pair.execute(home, "drain").await;
        let call = site.until_at(other, &zoe, talks).await["calls"][0]["id"].clone();
        for description in ["hold", "resume"] {
            let command = json!({ "do": description, "call": call });
            assert_eq!(
                Sent::command(site.pages[&other], &zoe, "", &command).status().await,
                Some(200),
                "{description}"
            );
            site.until_at(other, &zoe, |phone| talks(phone) == (description == "resume")).await;
        }

        site.pair.kill(home);
        site.until_at(other, &zoe, talks).await;
        site.pair.start_again(&[home]).await;
        site.until_at(home, &zoe, talks).await;
        site.pair.kill(other);
        let hold = json!({ "do": "hold", "call": call });
        assert_eq!(Sent::command(site.pages[&home], &zoe, "", &hold).status().await, Some(200), "after a takeover");
        site.pair.start_again(&[other]).await;
        site.until_at(other, &zoe, |phone| phone["calls"][0]["state"] == "held").await;
        let ids = Vec::from_iter(site.sessions(other).await.iter().map(|session| session["id"].clone()));
        assert_eq!(ids, [before[0]["id"].clone()], "the same session continues");

        site.pbx_request(Request::Hangup { device: PHONE.into(), call: None }).await;
        let path = format!("/api/v1/history?kind=call&like={PHONE}");
        let calls = async || {
            send_request(site.pair.admin_address(other), "", "GET", &path, Value::Null).await.1["entries"].clone()
        };
        until_async("the call is in the history", async || calls().await[0].is_object()).await;
        let calls = calls().await;
        assert!(calls[1].is_null() && calls[0]["says"].as_str().unwrap().contains("talked"), "{calls}");
        site.pair.stop();
    });
}

#[test]
fn copies_of_a_command_dial_once_at_either_node_and_after_a_takeover() {
    pair::run(async {
        let site = Site::open().await;
        let zoe = site.token("zoe").await;
        let (home, other) = site.home_and_other().await;
        let dial = json!({ "do": "call", "number": "+12065550100" });
        let send =
            async |node: u32, headers: &str| Sent::command(site.pages[&node], &zoe, headers, &dial).status().await;

        let late = stamped(site.pages[&other], &zoe, "late", 0).await;
        assert_eq!((send(home, &late).await, send(other, &late).await), (Some(412), Some(412)));
        assert_eq!(send(home, "lyncpin-deadline: soon\r\n").await, Some(400));
        let first = stamped(site.pages[&other], &zoe, "first", 9_000).await;
        assert_eq!(tokio::join!(send(home, &first), send(other, &first)), (Some(200), Some(200)));
        site.until_at(other, &zoe, talks).await;

        site.pair.kill(home);
        site.until_session_at(other).await;
        let copy = stamped(site.pages[&other], &zoe, "first", 9_000).await;
        assert_eq!(send(other, &copy).await, Some(200), "the record has the result");
        assert_eq!(site.pair.dialled().await.len(), 1);
        site.pair.stop();
    });
}

#[test]
fn a_late_copy_does_not_undo_a_later_choice_or_favourite() {
    pair::run(async {
        let site = Site::open().await;
        let grace = site.token("grace").await;
        let choice = |device: &str| json!({ "line": line(device), "device": device });
        let favourite = |verb: &str| json!({ "do": verb, "number": "+12065550100" });
        for (route, [first, second]) in [
            ("PUT /api/v1/phone/appearance", [SECOND_PHONE, "10001"].map(choice)),
            ("POST /api/v1/phone/command", ["add_favourite", "remove_favourite"].map(favourite)),
        ] {
            for (node, id, body) in [(2, "a", &first), (2, "b", &second), (1, "a", &first)] {
                let headers = format!("lyncpin-command-id: {}-{id}\r\n", &route[..3]);
                let sent = Sent::to(site.pages[&node], &grace, route, &headers, &body.to_string());
                assert_eq!(sent.status().await, Some(200), "{body}");
            }
        }
        assert_eq!(site.until_at(1, &grace, |phone| phone["status"] == "ready").await["device"], "10001");
        let (_, people) = send_request(site.pages[&1], &grace, "GET", "/api/v1/phone/people", Value::Null).await;
        assert_eq!(people["favourites"], json!([]));
        site.pair.stop();
    });
}

#[test]
fn a_node_that_is_alone_shows_calls_and_does_not_repeat_a_command() {
    pair::run(async {
        let site = Site::open_serving_alone().await;
        let zoe = site.token("zoe").await;
        let dial = json!({ "do": "call", "number": "+12065550100" });
        let send = async || Sent::command(site.pages[&1], &zoe, "lyncpin-command-id: first\r\n", &dial).status().await;
        assert_eq!(send().await, Some(200));
        site.until_at(1, &zoe, talks).await;

        [3, 2].into_iter().for_each(|id| site.pair.kill(id));
        site.pair.until_alone(1).await;
        site.pbx_request(Request::Hangup { device: PHONE.into(), call: None }).await;
        site.pbx_request(Request::Ring { device: PHONE.into(), from: Some("+14165550199".into()) }).await;
        site.until_at(1, &zoe, |phone| phone["status"] == "ready" && phone["calls"][0]["state"] == "incoming").await;
        assert_eq!(send().await, Some(200));
        assert_eq!(site.pair.dialled().await.len(), 1);
        site.pair.stop();
    });
}
