//! The phone page while nodes fail: one session for each person, and no command after its deadline.

use std::io::{BufRead, BufReader, Read, Write};
use std::net::{SocketAddr, TcpStream};

use lyncpin::csta::Service;
use lyncpin::lab::pbx::{Occurrence, Request};
use serde_json::{Value, json};

use super::appearance::is_legible_everywhere;
use super::browser::{Browser, ENTER, TAB};
use super::fake_node::PASSWORD;
use super::phone_site::Site;
use crate::support::http::ask;
use crate::support::pair::PATIENCE;
use crate::support::wait::{until, until_async};

/// Zoë's only phone.
const PHONE: &str = "10002";

/// A request whose answer is read later. A frozen node finds it in its socket.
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
        let (_, found) = ask(self.pair.admin_address(node), "", "GET", &path, Value::Null).await;
        found["sessions"].as_array().cloned().unwrap_or_default()
    }

    /// The node that has Zoë's session before any page is open, and the other node.
    pub async fn home_and_other(&self) -> (u32, u32) {
        self.until_session(PHONE, |session| session["monitors"] == 1 && session["client"] == "phone_page").await;
        if self.sessions(1).await[0]["node"] == "node1" { (1, 2) } else { (2, 1) }
    }

    async fn until_at(&self, node: u32, token: &str, is_so: impl Fn(&Value) -> bool) -> Value {
        let phone = async || ask(self.pages[&node], token, "GET", "/api/v1/phone", Value::Null).await.1;
        until_async("the page at that node shows it", async || is_so(&phone().await)).await;
        phone().await
    }

    async fn begin_call(&self) {
        self.ask_pbx(Request::Ring { device: PHONE.into(), from: Some("+14165550199".into()) }).await;
        self.ask_pbx(Request::Answer { device: Some(PHONE.into()), call: None }).await;
    }

    /// How often the PBX has received such a service.
    async fn received(&self, is_meant: impl Fn(&Service) -> bool) -> usize {
        let history = self.pair.history(0).await;
        history
            .iter()
            .filter(|one| matches!(&one.what, Occurrence::Service { service, .. } if is_meant(service)))
            .count()
    }
}

fn talks(phone: &Value) -> bool {
    phone["calls"][0]["state"] == "talking"
}

async fn signed_in_page(at: SocketAddr) -> Browser {
    let browser = Browser::start().await;
    browser.resize(1280, 1000).await;
    // This computer's clock is three hours ahead.
    let script = "{ const now = Date.now; Date.now = () => now() + 3 * 3600e3; }";
    browser.devtools("Page.addScriptToEvaluateOnNewDocument", json!({ "source": script })).await;
    browser.open(&format!("http://{at}/")).await;
    browser.until("document.activeElement.id === 'phone-account'").await;
    browser.type_in("zoe").await;
    browser.press(&[TAB]).await;
    browser.type_in(PASSWORD).await;
    browser.press(&[ENTER]).await;
    browser.until("document.getElementById('dial').checkVisibility()").await;
    browser
}

pub async fn a_person_has_one_session_at_both_nodes_and_after_a_takeover() {
    let site = Site::open().await;
    let zoe = site.token("zoe").await;
    let (home, other) = site.home_and_other().await;
    site.begin_call().await;
    for node in [home, other] {
        site.until_at(node, &zoe, talks).await;
    }
    let before = site.sessions(other).await;
    assert_eq!(before.len(), 1, "with a page at each node: {before:?}");

    // The session moves to the other node, and its client stays.
    site.pair.order(home, "drain").await;
    let call = site.until_at(other, &zoe, talks).await["calls"][0]["id"].clone();
    for what in ["hold", "resume"] {
        let command = json!({ "do": what, "call": call });
        assert_eq!(Sent::command(site.pages[&other], &zoe, "", &command).status().await, Some(200), "{what}");
        site.until_at(other, &zoe, |phone| talks(phone) == (what == "resume")).await;
    }

    site.pair.kill(home);
    let is_replaced = async || matches!(&site.sessions(other).await[..], [one] if one["id"] != before[0]["id"]);
    until_async("a new session has replaced the one of the lost client", is_replaced).await;
    site.until_at(other, &zoe, talks).await;
    site.pair.start_again(&[home]).await;
    site.until_at(home, &zoe, talks).await;
    assert_eq!(site.sessions(other).await.len(), 1, "with a page at the restarted node");

    site.ask_pbx(Request::Hangup { device: PHONE.into(), call: None }).await;
    let path = format!("/api/v1/history?kind=call&like={PHONE}");
    let calls = async || ask(site.pair.admin_address(other), "", "GET", &path, Value::Null).await.1["entries"].clone();
    until_async("the call is in the history", async || calls().await[0].is_object()).await;
    let calls = calls().await;
    assert!(calls[1].is_null() && calls[0]["says"].as_str().unwrap().contains("talked"), "{calls}");
    site.pair.stop();
}

pub async fn copies_of_a_command_dial_once_at_either_node_and_after_a_takeover() {
    let site = Site::open().await;
    let zoe = site.token("zoe").await;
    let (home, other) = site.home_and_other().await;
    let dial = json!({ "do": "call", "number": "+12065550100" });
    let send = async |node: u32, headers: &str| Sent::command(site.pages[&node], &zoe, headers, &dial).status().await;

    let late = stamped(site.pages[&other], &zoe, "late", 0).await;
    assert_eq!((send(home, &late).await, send(other, &late).await), (Some(412), Some(412)));
    assert_eq!(send(home, "lyncpin-deadline: soon\r\n").await, Some(400));
    let first = stamped(site.pages[&other], &zoe, "first", 9_000).await;
    assert_eq!(tokio::join!(send(home, &first), send(other, &first)), (Some(200), Some(200)));
    site.until_at(other, &zoe, talks).await;

    site.pair.kill(home);
    until_async("the other node has taken over", async || send(other, &first).await == Some(412)).await;
    let copy = stamped(site.pages[&other], &zoe, "first", 9_000).await;
    assert_eq!(send(other, &copy).await, Some(503), "the result is not known there");
    assert_eq!(site.pair.dialled().await.len(), 1);
    site.pair.stop();
}

pub async fn the_page_leaves_a_frozen_node_and_its_command_is_carried_out_once() {
    let site = Site::open_with_nodes().await;
    site.token("zoe").await;
    let (home, other) = site.home_and_other().await;
    // As with a name whose first address is the frozen node, the page's own address never leads to the other one.
    let browser = signed_in_page(site.pages[&home]).await;
    site.begin_call().await;
    browser.until_text("#calls", "talking").await;

    site.pair.freeze(home);
    browser.run("document.querySelector('[data-do=hold]').click()").await;
    browser.until_text("#calls", "on hold").await;
    browser.until("!document.querySelector('[aria-busy]')").await;
    browser.run("document.querySelector('[data-do=resume]').click()").await;
    browser.until_text("#calls", "talking").await;

    site.pair.thaw(home);
    until("the fenced node exits", || site.pair.has_ended(home)).await;
    browser.run("document.querySelector('[data-do=end]').click()").await;
    browser.until("document.querySelectorAll('#calls li').length === 0").await;
    assert_eq!(site.received(|service| matches!(service, Service::HoldCall { .. })).await, 1);
    assert_eq!(browser.text("#phone-outcome").await, "");
    assert_eq!(site.sessions(other).await.len(), 1);
    site.pair.stop();
}

/// All three machines stand still, so none is fenced: each node wakes with its sessions and the requests in its sockets.
pub async fn a_command_without_an_answer_is_reported_and_not_carried_out_by_a_node_that_wakes() {
    let site = Site::open().await;
    let zoe = site.token("zoe").await;
    let (home, other) = site.home_and_other().await;
    let browser = signed_in_page(site.pages[&home]).await;
    site.begin_call().await;
    browser.until_text("#calls", "talking").await;
    let end = json!({ "do": "end", "call": site.until_at(other, &zoe, talks).await["calls"][0]["id"] });

    (1..=3).for_each(|id| site.pair.signal(id, "STOP"));
    let without_deadline = [home, other].map(|node| Sent::command(site.pages[&node], &zoe, "", &end));
    browser.run("document.querySelector('[data-do=end]').click(); document.getElementById('quiet').click()").await;
    browser.until("document.querySelector('[data-do=end]').ariaBusy").await;
    browser.until("document.getElementById('phone-lost').checkVisibility()").await;
    browser.pictures("phone-waiting").await;
    for name in ["Hang up", "Do not disturb"] {
        browser.until_text("#phone-outcome", &format!("“{name}” will not be carried out later")).await;
    }
    assert_eq!(browser.text(".clock").await.matches(':').count(), 1, "the call's timer shows no hours");
    browser.until("!document.querySelector('[aria-busy]') && !document.getElementById('quiet').checked").await;
    browser.pictures("phone-too-late").await;
    is_legible_everywhere(&browser, "a command without an answer").await;

    (1..=3).for_each(|id| site.pair.signal(id, "CONT"));
    for request in without_deadline {
        assert_ne!(request.status().await, Some(200));
    }
    browser.until("!document.getElementById('phone-lost').checkVisibility()").await;
    browser.until("document.querySelector('[data-do=hold]')").await;
    browser.run("document.querySelector('[data-do=hold]').click()").await;
    browser.until_text("#calls", "on hold").await;
    let is_late =
        |service: &Service| matches!(service, Service::ClearConnection { .. } | Service::SetDoNotDisturb { .. });
    assert_eq!(site.received(is_late).await, 0);
    site.pair.stop();
}
