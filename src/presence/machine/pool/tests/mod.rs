//! Conversations with a pool, step by step. Each effect is one line: see `rig.rs`.

mod front_ends;
mod lost;
mod publish;
mod recovery;
mod rig;
mod watch;

use rig::{ALICE, Rig, categories, presence, shown};

use super::*;

#[test]
fn a_person_is_registered_and_their_presence_is_reported() {
    let mut rig = Rig::connected();
    assert_eq!(rig.follow(ALICE), ["REGISTER alice"]);
    let register = &rig.open[0].headers;
    assert!(register.get("Contact").is_some_and(|contact| contact.contains("proxy=replace;+sip.instance=")));
    assert_eq!((register.get("Expires"), register.get("Event")), (Some("600"), Some("registration")));
    let registered = rig.answer_with(200, |answer, request| {
        let contact = request.headers.get("Contact").unwrap_or_default();
        answer.headers.push("Contact", format!("{contact};expires=300;gruu=\"sip:alice@lab.example;gruu\""));
    });
    assert_eq!(registered, ["SUBSCRIBE alice"]);
    assert_eq!(rig.open[0].headers.get("Contact"), Some("<sip:alice@lab.example;gruu>"));
    let table = rig.table(&[shown(15_500, "")]);
    assert_eq!(table, ["presence alice 15500"]);
    // Three quarters of the 300 s.
    assert_eq!(rig.pass(224_999), ["keep alive"]);
    assert_eq!(rig.pass(1), ["REGISTER alice"]);
    assert_eq!(rig.answer(200), Vec::<String>::new());
}

#[test]
fn fifty_people_sign_in_at_a_time() {
    let mut rig = Rig::connected();
    for n in 0..60 {
        rig.follow(&format!("sip:user{n}@lab.example"));
    }
    assert_eq!(rig.open.len(), 50);
    assert_eq!(rig.answer(200), ["SUBSCRIBE user0"]);
    while rig.open[0].method() != Some("SUBSCRIBE") {
        rig.answer(200);
    }
    assert_eq!(rig.table(&[]), ["REGISTER user50"]);
}

#[test]
fn an_unknown_application_is_reported_and_retries_rarely() {
    let mut rig = Rig::connected();
    rig.follow(ALICE);
    let output = rig.answer(401);
    assert!(output[0] == "disconnect" && output[1].contains("Get-CsTrustedApplicationPool"), "{output:?}");
    for wait_ms in [2_000, 4_000, 8_000, 16_000, 32_000, 60_000, 60_000] {
        assert_eq!(rig.until_next().0, wait_ms);
        rig.connect();
        assert_eq!(rig.answer(401), ["disconnect"]);
    }
}

#[test]
fn a_server_that_does_not_serve_is_left_for_the_next_one() {
    let mut rig = Rig::new();
    rig.follow(ALICE);
    rig.connect();
    assert_eq!(rig.answer(503), ["disconnect", "down: the pool answers 503 Service Unavailable"]);
    assert_eq!(rig.until_next(), (500, vec!["connect 1".to_owned()]));
    assert_eq!(rig.step(Input::Lost { why: "refused".to_owned() }), ["down: refused"]);
    assert_eq!(rig.until_next(), (1_000, vec!["connect 2".to_owned()]));
    assert_eq!(rig.step(Input::Lost { why: "refused".to_owned() }), Vec::<String>::new(), "it is known");
    rig.pass(2_000);
    rig.connect();
    assert_eq!(rig.answer(200), ["up", "SUBSCRIBE alice"]);
    assert_eq!(rig.step(Input::Lost { why: "closed".to_owned() }), ["down: closed"]);
    assert_eq!(rig.until_next().0, 500, "the wait is short again");
}

#[test]
fn a_person_in_trouble_waits_and_a_refused_one_waits_for_an_administrator() {
    for (status, header, waits_ms, expected_start) in [
        (480, None, 1_000, None),
        (504, None, 1_000, None),
        (500, None, 1_000, None),
        (503, Some("7"), 7_000, None),
        (404, None, 3_600_000, Some("refused alice: the pool answers 404 Not Found. The address is not enabled")),
        (403, None, 3_600_000, Some("refused alice: the pool answers 403 Forbidden")),
        (301, None, 3_600_000, Some("refused alice: the person is homed in another pool")),
    ] {
        let mut rig = Rig::connected();
        rig.follow(ALICE);
        let output = rig.answer_with(status, |answer, _| {
            header.into_iter().for_each(|value| answer.headers.push("Retry-After", value));
        });
        assert_eq!(output.len(), usize::from(expected_start.is_some()), "{status}: {output:?}");
        assert!(
            expected_start.is_none_or(|expected_start| output[0].starts_with(expected_start)),
            "{status}: {output:?}"
        );
        let before = rig.now;
        while !rig.until_next().1.contains(&"REGISTER alice".to_owned()) {}
        assert_eq!(rig.now.ms_from(before), waits_ms, "{status}");
    }
}

/// The publications are in the other pool now, so nothing must be cleared here.
#[test]
fn a_person_of_another_pool_is_reported_with_it_and_can_leave_at_once() {
    let mut rig = Rig::connected();
    rig.memory.published = Some(presence(6_500, ""));
    rig.follow(ALICE);
    let output = rig.answer_with(301, |answer, _| answer.headers.push("Contact", "<sip:Pool02.lab.example:5061>"));
    assert_eq!(output, ["alice is at home in pool02.lab.example"]);
    assert_eq!(rig.step(Input::Request(PoolRequest::Forget { sip: ALICE.into() })), Vec::<String>::new());
    assert!(rig.pool.people.is_empty());
}

#[test]
fn the_wait_grows_with_each_failure_and_ends_with_a_success() {
    let mut rig = Rig::signed_in(&[]);
    let mut waits = Vec::new();
    rig.pass(450_000);
    for _ in 0..8 {
        rig.answer(500);
        waits.push(rig.until_next().0);
    }
    assert_eq!(waits, [1_000, 2_000, 4_000, 4_000, 4_000, 4_000, 4_000, 4_000]);
    rig.answer(200);
    rig.table(&[]);
    rig.pass(450_000);
    rig.answer(500);
    assert_eq!(rig.until_next().0, 1_000);
}

#[test]
fn a_silent_server_is_left() {
    let mut rig = Rig::connected();
    rig.follow(ALICE);
    assert_eq!(
        rig.until_next(),
        (3_000, vec!["disconnect".to_owned(), "down: the server has stopped answering".to_owned()])
    );
}

#[test]
fn an_idle_connection_is_kept_alive_as_the_server_asks() {
    let mut rig = Rig::connected();
    rig.follow(ALICE);
    rig.answer_with(200, |answer, _| answer.headers.push("ms-keep-alive", "UAS; tcp=no; hop-hop=yes; timeout=300"));
    rig.table(&[]);
    assert_eq!(rig.until_next(), (150_000, vec!["keep alive".to_owned()]));
    assert_eq!(rig.until_next(), (150_000, vec!["keep alive".to_owned()]));
}

#[test]
fn requests_of_the_pool_are_answered_as_it_expects() {
    let mut rig = Rig::signed_in(&[]);
    for (method, answered) in [
        ("OPTIONS", &["200 OPTIONS"][..]),
        ("NEGOTIATE", &["488 NEGOTIATE"]),
        ("INVITE", &["480 INVITE"]),
        ("MESSAGE", &["480 MESSAGE"]),
        ("REFER", &["405 REFER"]),
        ("ACK", &[]),
        ("NOTIFY", &["481 NOTIFY"]),
        ("BENOTIFY", &[]),
    ] {
        assert_eq!(rig.receive(Message::request(method, "sip:here")), answered, "{method}");
    }
    let change = categories(&[shown(3_500, "")]);
    assert_eq!(rig.notify("NOTIFY", &change), ["presence alice 3500", "200 NOTIFY"]);
    assert_eq!(rig.notify("BENOTIFY", &categories(&[shown(6_500, "")])), ["presence alice 6500"]);
}

#[test]
fn an_ended_subscription_or_registration_is_made_again() {
    for (event, body, waits_ms, expected_start) in [
        (None, "", 1_000, 0),
        (Some("registration-notify"), "deregistered;event=deactivated", 1_000, 0),
        (Some("registration-notify"), "deregistered;event=rejected", 3_600_000, 1),
    ] {
        let mut rig = Rig::signed_in(&[]);
        let mut request = rig.notification("BENOTIFY");
        request.headers.push("Subscription-State", "terminated;expires=0");
        event.into_iter().for_each(|event| request.headers.set("Event", event));
        request.body = body.into();
        assert_eq!(rig.receive(request).len(), expected_start, "{body}");
        let before = rig.now;
        while !rig.until_next().1.contains(&"REGISTER alice".to_owned()) {}
        assert_eq!(rig.now.ms_from(before), waits_ms, "{body}");
    }
}

#[test]
fn an_extension_that_a_proxy_rejects_is_left_out() {
    let mut rig = Rig::connected();
    rig.follow(ALICE);
    rig.answer(200);
    assert_eq!(rig.open[0].headers.get("Proxy-Require"), Some("ms-benotify"));
    assert_eq!(rig.answer(420), ["SUBSCRIBE alice"]);
    assert_eq!(rig.open[0].headers.get("Proxy-Require"), None);
    assert_eq!(rig.table(&[shown(3_500, "")]), ["presence alice 3500"]);
}
