//! Redirects between the front ends of a pool. Each line begins with its connection: `fe02: REGISTER alice`.

use std::collections::VecDeque;

use lyncpin_protocol::id::Timestamp;
use lyncpin_protocol::sip::{Message, reason_of};

use super::rig::{ALICE, categories, line};
use crate::machine::pool::{
    Effect, Effects, FrontEnd, FrontEnds, Input, PoolMemory, PoolRequest, Server, Settings, Topology,
};

const FE02: &str = "<sip:FE02.lab.example:5061;transport=TLS>";

struct Site {
    machine: FrontEnds,
    now: Timestamp,
    open: VecDeque<(FrontEnd, Message)>,
}

fn server(name: &str) -> Server {
    Server { host: format!("{name}.lab.example"), port: 5061 }
}

fn home(name: &str) -> FrontEnd {
    FrontEnd::Home(server(name))
}

impl Site {
    fn new() -> Self {
        let watcher = Some("sip:lyncpin@lab.example".to_owned());
        let settings = Settings { host: server("pool").host, is_secure: true, watcher, ..Settings::default() };
        let topology = Topology {
            address: Some(server("pool")),
            other_pools: vec![server("pool02").host],
            is_trusted: Box::new(|host| host.ends_with(".lab.example")),
        };
        let mut site =
            Self { machine: FrontEnds::new(settings, topology), now: Timestamp(1_000), open: VecDeque::new() };
        assert_eq!(site.tick(), ["first: connect 0"]);
        assert_eq!(site.connected(FrontEnd::First), ["first: up"]);
        site
    }

    fn lines(&mut self, effects: Effects) -> Vec<String> {
        let mut lines = Vec::new();
        for (at, effect) in effects {
            let name = match &at {
                FrontEnd::First => "first",
                FrontEnd::Home(server) => server.host.trim_end_matches(".lab.example"),
            };
            lines.extend(line(&effect).map(|line| format!("{name}: {line}")));
            if let Effect::Send(request) = effect {
                self.open.push_back((at, request));
            }
        }
        lines
    }

    fn step(&mut self, at: FrontEnd, input: Input) -> Vec<String> {
        let effects = self.machine.step(&at, input, self.now);
        self.lines(effects)
    }

    fn tick(&mut self) -> Vec<String> {
        self.now = self.machine.deadline().expect("a deadline").max(self.now);
        let effects = self.machine.tick(self.now);
        self.lines(effects)
    }

    fn connected(&mut self, at: FrontEnd) -> Vec<String> {
        self.step(at, Input::Connected { local: "10.0.0.21:40000".to_owned(), token: format!("t{}", self.now.0) })
    }

    fn request(&mut self, request: PoolRequest) -> Vec<String> {
        let effects = self.machine.request(request, self.now);
        self.lines(effects)
    }

    fn follow(&mut self, sip: &str) -> Vec<String> {
        self.request(PoolRequest::Follow { sip: sip.into(), memory: PoolMemory::default() })
    }

    /// Answers the oldest request with 200, or with a redirect to this Contact.
    fn answer(&mut self, contact: Option<&str>) -> Vec<String> {
        let (at, request) = self.open.pop_front().expect("an open request");
        let status = if contact.is_some() { 301 } else { 200 };
        let mut answer = Message::reply_to(&request, status, reason_of(status));
        answer.headers.tag_to("far");
        contact.into_iter().for_each(|contact| answer.headers.push("Contact", contact));
        self.step(at, Input::Received(Box::new(answer)))
    }

    /// Alice's REGISTER is open at her home server.
    fn redirected() -> Self {
        let mut site = Self::new();
        site.follow(ALICE);
        site.answer(Some(FE02));
        assert_eq!(site.tick(), ["fe02: connect 0"]);
        assert_eq!(site.connected(home("fe02")), ["fe02: REGISTER alice"]);
        site
    }
}

#[test]
fn the_people_of_one_front_end_share_its_connection() {
    let mut site = Site::redirected();
    assert_eq!(site.follow("sip:bob@lab.example"), ["first: REGISTER bob"]);
    assert_eq!(site.answer(None), ["fe02: SUBSCRIBE alice"]);
    assert_eq!(site.answer(Some("<sip:fe02.lab.example>")), ["fe02: REGISTER bob"]);
}

#[test]
fn a_redirected_person_ends_their_subscription_first() {
    let mut site = Site::new();
    site.follow(ALICE);
    site.answer(None);
    let (at, subscribe) = site.open.pop_front().expect("a subscription");
    let mut table = Message::reply_to(&subscribe, 200, "OK");
    table.headers.tag_to("far");
    table.headers.push("Expires", "3600");
    table.body = categories(&[]).into();
    site.step(at, Input::Received(Box::new(table)));
    while site.open.is_empty() {
        site.tick();
    }
    assert_eq!(site.answer(Some(FE02)), ["first: SUBSCRIBE alice"]);
    assert_eq!(site.open[0].1.headers.get("Expires"), Some("0"));
}

#[test]
fn the_watcher_subscribes_at_its_home_server() {
    let mut site = Site::new();
    assert_eq!(site.request(PoolRequest::Watch { sip: ALICE.into() }), ["first: REGISTER lyncpin"]);
    site.answer(Some(FE02));
    site.tick();
    site.connected(home("fe02"));
    assert_eq!(site.answer(None), ["fe02: SUBSCRIBE lyncpin +alice"]);
    site.answer(None);
    assert_eq!(site.request(PoolRequest::Forget { sip: ALICE.into() }), ["fe02: SUBSCRIBE lyncpin -alice"]);
}

#[test]
fn the_people_of_a_failed_front_end_begin_again_and_its_connection_is_dropped() {
    let mut site = Site::redirected();
    site.open.clear();
    let down = "fe02: down: front end fe02.lab.example (port 5061): closed";
    assert_eq!(site.step(home("fe02"), Input::Lost { why: "closed".to_owned() }), [down, "first: REGISTER alice"]);
    assert_eq!(site.machine.next_attempt(), Some(site.now.after_ms(500)));
    assert_eq!(site.answer(None), ["first: SUBSCRIBE alice"]);
    assert_eq!(site.tick(), ["fe02: disconnect", "fe02: up"]);
}

#[test]
fn people_stay_at_a_failed_front_end_while_the_first_one_is_down() {
    let mut site = Site::redirected();
    for at in [FrontEnd::First, home("fe02")] {
        site.step(at, Input::Lost { why: "closed".to_owned() });
    }
    assert_eq!(site.tick(), ["first: connect 1", "fe02: connect 1"]);
    assert_eq!(site.connected(home("fe02")), ["fe02: REGISTER alice"]);
}

#[test]
fn a_circle_of_redirects_has_a_pause_and_a_report() {
    let mut site = Site::redirected();
    let first = "<sip:pool.lab.example:5061>";
    for (contact, next) in [(first, "first"), (FE02, "fe02"), (first, "first")] {
        assert_eq!(site.answer(Some(contact)), [format!("{next}: REGISTER alice")]);
    }
    assert_eq!(site.answer(Some(FE02)), [""; 0]);
    assert!(site.machine.delayed().is_some_and(|delayed| delayed.why.contains("in a circle")));
    assert_eq!((site.tick(), site.now), (vec!["first: REGISTER alice".to_owned()], Timestamp(5_000)));
}

#[test]
fn some_redirects_are_not_followed() {
    for (contact, report) in [
        ("<sip:fe02.lab.example:5060;transport=tcp>", "(port 5060), without TLS"),
        ("<sip:fe02.other.example>", "fe02.other.example (port 5061), which is not trusted"),
        ("<tel:+14255550100>", "which is not trusted"),
        ("<sip:pool02.lab.example>", "alice is at home in pool02.lab.example"),
    ] {
        let mut site = Site::new();
        site.follow(ALICE);
        let output = site.answer(Some(contact));
        assert!(matches!(&output[..], [line] if line.contains(report)), "{contact}: {output:?}");
        assert_eq!(site.tick(), ["first: keep alive"], "{contact}");
    }
}
