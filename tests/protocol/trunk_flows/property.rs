//! Properties of any inputs in any order: each message is good (the rig checks it), no side keeps a call that the
//! other side has ended, and every call ends.

use std::collections::BTreeMap;

use lyncpin_protocol::sip::Message;
use lyncpin_trunk::machine::{Input, key_of};
use proptest::prelude::*;

use super::phone::State;
use super::rig::Rig;
use super::standard::Raw;

/// One random input: its kind, and two numbers that choose the details.
type Act = (u8, u8, u8);

const STATUSES: [u16; 15] = [100, 180, 183, 180, 200, 200, 200, 200, 486, 503, 302, 487, 401, 408, 420];
const METHODS: [&str; 10] =
    ["BYE", "INVITE", "INVITE", "UPDATE", "PRACK", "INFO", "OPTIONS", "REFER", "REFER", "SUBSCRIBE"];
/// The longest time that a message is on its way (RFC 3261 §17.1.2.2).
const T4_MS: u64 = 5_000;
const PAUSES_MS: [u64; 6] = [10, 600, 4_100, 11_000, 33_000, 901_000];

/// A session description with a media key. Its author, version and direction depend on the number.
fn description(who: &str, by: usize) -> String {
    let direction = ["sendrecv", "sendonly", "inactive"][by % 3];
    format!(
        "v=0\r\no={who} {} {} IN IP4 192.0.2.1\r\nm=audio 400{} RTP/AVP 0\r\na=crypto:1 S inline:KEY\r\na={direction}\r\n",
        by % 2,
        by % 5,
        by % 4
    )
}

fn act(rig: &mut Rig, (kind, a, b): Act) {
    let (who, a, b) = (["lync", "pbx1", "pbx2"][usize::from(a % 3)], usize::from(a / 3), usize::from(b));
    let body = description(who, a + b);
    let text = match kind % 16 {
        0..=4 => return deliver(rig, who),
        5 => {
            let number = ["+14255550202", "5101", "5303", "112"][b % 4];
            let rest = if b % 5 == 0 { String::new() } else { format!("Supported: 100rel, timer || {body}") };
            let rest = if b % 7 == 0 { format!("Require: 100rel | {rest}") } else { rest };
            Some(rig.phone(who).calls(number, &rest))
        }
        6..=8 => {
            let status = STATUSES[b % STATUSES.len()];
            let phone = rig.phone(who);
            let Some(method) = phone.open.get(a % phone.open.len().max(1)).map(|open| open.method().to_owned()) else {
                return;
            };
            let rest = match (status, b % 7) {
                (302, _) => "Contact: <sip:5303@pbx2.phones.example>, <sip:5304@pbx1.phones.example>".to_owned(),
                (401, _) => format!("WWW-Authenticate: Digest realm=\"r\", nonce=\"{a}\", stale={}", a % 2 == 0),
                (420, _) => "Unsupported: 100rel".to_owned(),
                (180 | 183, 0..=2) if method == "INVITE" => format!("Require: 100rel | RSeq: {} || {body}", a % 3 + 1),
                (200, 0..=4) if method != "BYE" => format!("|| {body}"),
                _ => String::new(),
            };
            phone.answers(&method, status, ["a", "b", "c", "d"][a % 4], &rest)
        }
        9 | 10 => {
            let phone = rig.phone(who);
            let alive: Vec<usize> =
                (0..phone.dialogs.len()).filter(|at| phone.dialogs[*at].state != State::Over).collect();
            let Some(at) = alive.get(a % alive.len().max(1)) else { return };
            let (method, dialog) = (METHODS[b % METHODS.len()], &phone.dialogs[*at]);
            // RFC 3261 §15: a phone that rings sends no BYE.
            if method == "BYE" && dialog.state == State::Early && !dialog.has_ack {
                return;
            }
            let rest = match method {
                "PRACK" => format!("RAck: {} 1 INVITE", a % 3 + 1),
                "REFER" => format!("Refer-To: <sip:5303@{}>", ["gw.contoso.com", "med01.lync.example"][a % 2]),
                "SUBSCRIBE" => format!("Event: refer | Expires: {}", a % 2 * 60),
                "INVITE" | "UPDATE" if b % 3 > 0 => format!("|| {body}"),
                _ => String::new(),
            };
            Some(phone.asks(*at, method, &rest))
        }
        // RFC 3261 §13.2.2: only a final response gets an ACK. This one would confirm a 200 that has not arrived.
        11 if rig.phone(who).is_proceeding() => return,
        11 => rig.phone(who).follows("ACK", ""),
        12 => rig.phone(who).follows("CANCEL", ""),
        13 => return pass(rig, PAUSES_MS[b % PAUSES_MS.len()]),
        14 => return undeliverable(rig, b),
        _ if b % 8 == 0 => {
            let ids: Vec<String> = rig.calls.keys().cloned().collect();
            return ids.iter().take(1).for_each(|id| rig.step(id, Input::End, None));
        }
        _ if b % 8 < 3 => return hangs_up_unheard(rig, who, a),
        _ => return rig.resume(),
    };
    if let Some(text) = text {
        rig.receive(who, &text);
    }
}

/// A while after a takeover, a peer sends its BYE into the connection of the failed node.
fn hangs_up_unheard(rig: &mut Rig, peer: &str, by: usize) {
    rig.resume();
    pass(rig, PAUSES_MS[by % 5]);
    let up = rig.phone(peer).dialogs.iter_mut().filter(|dialog| dialog.state == State::Up);
    up.for_each(|dialog| dialog.state = State::Over);
}

/// The next message to this peer arrives.
fn deliver(rig: &mut Rig, peer: &str) {
    if let Some(at) = rig.wire.iter().position(|packet| packet.peer == peer) {
        arrives(rig, at);
    }
}

fn arrives(rig: &mut Rig, at: usize) {
    let packet = rig.wire.remove(at).expect("it is there");
    for reply in rig.phone(&packet.peer).receive(&packet.text) {
        rig.receive(&packet.peer, &reply);
    }
}

/// Time passes. What becomes due on the way happens, and no message takes longer than T4.
fn pass(rig: &mut Rig, ms: u64) {
    let end = rig.now.after_ms(ms);
    let arrival = |rig: &Rig| rig.wire.iter().map(|packet| packet.sent_at.after_ms(T4_MS)).min();
    while let Some(next) = arrival(rig).into_iter().chain(rig.deadline()).min().filter(|next| *next <= end) {
        rig.now = next.max(rig.now);
        while let Some(at) = rig.wire.iter().position(|packet| packet.sent_at.after_ms(T4_MS) <= rig.now) {
            arrives(rig, at);
        }
        rig.tick();
    }
    rig.now = end;
}

fn undeliverable(rig: &mut Rig, by: usize) {
    let requests: Vec<usize> = (0..rig.wire.len()).filter(|at| rig.wire[*at].is_request).collect();
    let Some(at) = requests.get(by % requests.len().max(1)) else { return };
    let packet = rig.wire.remove(*at).expect("it is there");
    let message = Message::parse(&packet.text.into()).expect("our own message");
    // Our tag is in From here, as in a response.
    let tag = message.headers.from().expect("From").tag().expect("our tag").to_owned();
    let id = tag.split('-').next().unwrap_or_default().to_owned();
    assert!(key_of(&message).is_some());
    rig.step(&id, Input::Undeliverable { message: Box::new(message) }, None);
}

/// From now on every side does what the standard demands: it answers, confirms, and repeats what was not confirmed.
fn settle(rig: &mut Rig) {
    for _ in 0..8 {
        rig.settle();
        for peer in ["lync", "pbx1", "pbx2"] {
            rig.phone(peer).confirms_itself = true;
            while let Some(open) = rig.phone(peer).open.first().cloned() {
                let phone = rig.phone(peer);
                let has_answered = phone.has_answered(&open);
                let is_new = open.method() == "INVITE" && open.tag("To").is_empty();
                let answer = (!has_answered).then(|| phone.refuses(&open, if is_new { 486 } else { 488 }));
                phone.open.retain(|other| other.branch() != open.branch() || other.method() != open.method());
                if let Some(text) = answer {
                    rig.receive(peer, &text);
                }
            }
            for text in rig.phone(peer).unconfirmed() {
                rig.receive(peer, &text);
            }
        }
        rig.wait(9_000);
    }
    // RFC 3261 §13.3.1.4.
    for peer in ["lync", "pbx1", "pbx2"] {
        for at in 0..rig.phone(peer).dialogs.len() {
            let phone = rig.phone(peer);
            if phone.dialogs[at].state == State::Up && !phone.dialogs[at].has_ack {
                let bye = phone.asks(at, "BYE", "");
                rig.receive(peer, &bye);
            }
        }
    }
    rig.settle();
    rig.wait(70_000);
}

fn both_sides_agree(rig: &Rig) {
    let live: usize = rig.phones.iter().map(|phone| phone.live()).sum();
    let up = rig.calls.values().filter(|call| call.view().is_answered).count();
    assert_eq!(live, 2 * up, "dialogs of the sides, and twice the calls of the gateway\n{}", rig.transcript);
}

/// No key leaves over TCP (RFC 4568 §8.3). The descriptions of a dialog have one origin, and each of its versions has
/// one content (RFC 3264 §8).
fn descriptions_are_consistent(rig: &Rig) {
    let mut origins = BTreeMap::new();
    let mut contents = BTreeMap::new();
    for raw in rig.sent.iter().map(|packet| Raw::read(&packet.text)) {
        assert!(!raw.body.contains("KEY"), "a key in clear text\n{}", rig.transcript);
        // RFC 6337 §2.1: a body in INFO is neither offer nor answer.
        let origin = raw.body.lines().find(|line| line.starts_with("o="));
        let Some(origin) = origin.filter(|_| raw.method() != "INFO") else { continue };
        let mut tags = [raw.tag("From"), raw.tag("To")].map(str::to_owned);
        tags.sort();
        let dialog = (raw.get("Call-ID").to_owned(), tags);
        let mut fields: Vec<String> = origin.split(' ').map(str::to_owned).collect();
        let version = fields.remove(2);
        assert_eq!(*origins.entry(dialog.clone()).or_insert(fields.clone()), fields, "{}", rig.transcript);
        assert_eq!(*contents.entry((dialog, version)).or_insert(raw.body.clone()), raw.body, "{}", rig.transcript);
    }
}

/// A call that is up, and whose transfer has begun. Random inputs alone seldom get so far.
fn transfers(rig: &mut Rig, host: &str) {
    let inputs = [
        format!("lync calls 5202 || {}", description("lync", 0)),
        format!("pbx1 200 || {}", description("pbx1", 0)),
        "lync ack".to_owned(),
        format!("lync refer Refer-To: <sip:5303@{host}>"),
    ];
    inputs.iter().for_each(|input| super::run(rig, input));
}

#[test]
fn a_takeover_repeats_the_answer_that_a_caller_has_not_received() {
    let mut rig = Rig::new("");
    for one in [(5, 151, 51), (0, 0, 0), (13, 0, 33), (6, 231, 16), (6, 3, 79), (0, 1, 0), (11, 1, 0), (15, 0, 3)] {
        act(&mut rig, one);
    }
    settle(&mut rig);
    both_sides_agree(&rig);
    assert_eq!(rig.phone("pbx1").live(), 1, "{}", rig.transcript);
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(crate::size::size(40, 300) as u32))]

    #[test]
    fn no_side_keeps_a_call_that_the_other_has_ended(
        acts in prop::collection::vec(any::<Act>(), 1..60),
        transfer_to in prop::option::of(prop::sample::select(&["gw.contoso.com", "med01.lync.example"][..])),
    ) {
        let mut rig = Rig::new("");
        rig.set_account("pbx1", "gw secret");
        if let Some(host) = transfer_to {
            transfers(&mut rig, host);
        }
        for one in acts {
            act(&mut rig, one);
        }
        settle(&mut rig);
        both_sides_agree(&rig);
        descriptions_are_consistent(&rig);
        // One side hangs up each call that is left.
        for peer in ["lync", "pbx1", "pbx2"] {
            let phone = rig.phone(peer);
            if let Some(at) = phone.dialogs.iter().position(|dialog| dialog.state == State::Up) {
                let bye = phone.asks(at, "BYE", "");
                rig.receive(peer, &bye);
                rig.settle();
                rig.wait(70_000);
                both_sides_agree(&rig);
            }
        }
        // Both sides vanish without a BYE.
        rig.phones.iter_mut().for_each(|phone| phone.is_silent = true);
        rig.wait(3 * 3_600_000);
        assert!(rig.calls.is_empty(), "every call ends\n{}", rig.transcript);
    }
}
