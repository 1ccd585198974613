//! Properties of any inputs in any order: each message is good (the rig checks it), no side keeps a call that the
//! other side has ended, and every call ends.

use lyncpin::machine::trunk::{Input, key_of};
use lyncpin::sip::Message;
use proptest::prelude::*;

use super::phone::State;
use super::rig::Rig;

/// One random input: its kind, and two numbers that choose the details.
type Act = (u8, u8, u8);

const STATUSES: [u16; 12] = [100, 180, 183, 180, 200, 200, 200, 200, 486, 503, 302, 487];
const METHODS: [&str; 8] = ["BYE", "INVITE", "INVITE", "UPDATE", "PRACK", "INFO", "OPTIONS", "REFER"];
/// The longest time that a message is on its way (RFC 3261 §17.1.2.2).
const T4_MS: u64 = 5_000;
const PAUSES_MS: [u64; 6] = [10, 600, 4_100, 11_000, 33_000, 901_000];

fn act(rig: &mut Rig, (kind, a, b): Act) {
    let (who, a, b) = (["lync", "pbx1", "pbx2"][usize::from(a % 3)], usize::from(a / 3), usize::from(b));
    let text = match kind % 16 {
        0..=4 => return deliver(rig, who),
        5 => {
            let number = ["+14255550202", "5101", "5303", "112"][b % 4];
            let rest = if b % 5 == 0 { "" } else { "Supported: 100rel, timer || offer" };
            Some(rig.phone(who).calls(number, rest))
        }
        6..=8 => {
            let status = STATUSES[b % STATUSES.len()];
            let phone = rig.phone(who);
            let Some(method) = phone.open.get(a % phone.open.len().max(1)).map(|open| open.method().to_owned()) else {
                return;
            };
            let rest = match (status, b % 7) {
                (302, _) => "Contact: <sip:5303@pbx2.phones.example>".to_owned(),
                (180 | 183, 0..=2) if method == "INVITE" => format!("Require: 100rel | RSeq: {} || answer", a % 3 + 1),
                (200, 0..=4) if method != "BYE" => "|| answer".to_owned(),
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
                "REFER" => "Refer-To: <sip:5303@gw.contoso.com>".to_owned(),
                "INVITE" | "UPDATE" if b % 3 > 0 => "|| offer 2".to_owned(),
                _ => String::new(),
            };
            Some(phone.asks(*at, method, &rest))
        }
        11 => rig.phone(who).follows("ACK", ""),
        12 => rig.phone(who).follows("CANCEL", ""),
        13 => return pass(rig, PAUSES_MS[b % PAUSES_MS.len()]),
        14 => return undeliverable(rig, b),
        _ if b % 8 == 0 => {
            let ids: Vec<String> = rig.calls.keys().cloned().collect();
            return ids.iter().take(1).for_each(|id| rig.step(id, Input::End, None));
        }
        _ => return rig.resume(),
    };
    if let Some(text) = text {
        rig.receive(who, &text);
    }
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

proptest! {
    #![proptest_config(ProptestConfig { cases: 300, ..ProptestConfig::default() })]

    #[test]
    fn no_side_keeps_a_call_that_the_other_has_ended(acts in prop::collection::vec(any::<Act>(), 1..60)) {
        let mut rig = Rig::new("");
        for one in acts {
            act(&mut rig, one);
        }
        settle(&mut rig);
        both_sides_agree(&rig);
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
