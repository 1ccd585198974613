//! Which peer gets a call, limits, emergency numbers, and codes of the configuration.

use std::collections::BTreeMap;

use lyncpin_core::session::input::FlowId;
use lyncpin_trunk::machine::probe;

use super::rig::Rig;
use super::standard::{Raw, faults};

/// The peers that a call to this number is offered to, and the answer to the caller if there is none.
fn place(rig: &mut Rig, number: &str) -> String {
    rig.transcript.clear();
    let invite = rig.phone("lync").calls(number, "|| offer");
    rig.receive("lync", &invite);
    let lines = rig.transcript.lines().filter(|line| !line.contains("100 Trying"));
    lines.map(|line| line[2..].split(' ').take(2).collect::<Vec<_>>().join(" ")).collect()
}

#[test]
fn calls_are_shared_by_weight_among_the_peers_of_the_first_priority() {
    let mut rig = Rig::new("");
    let pbx2 = rig.settings.trunk.peers.iter_mut().find(|peer| peer.name == "pbx2").expect("it is there");
    (pbx2.priority, pbx2.weight) = (1, 3);
    rig.settings.trunk.calls_per_second_max = 10_000;
    let mut shares: BTreeMap<String, usize> = BTreeMap::new();
    for _ in 0..400 {
        *shares.entry(place(&mut rig, "5303")).or_default() += 1;
    }
    let share = shares["pbx2: INVITE"];
    assert!((260..=340).contains(&share), "about 300 of 400: {shares:?}");
}

#[test]
fn a_peer_that_is_down_or_has_failed_comes_last() {
    let mut rig = Rig::new("");
    assert_eq!(place(&mut rig, "5303"), "pbx1: INVITE");
    for _ in 0..4 {
        rig.peers.probed("pbx1", None);
    }
    assert_eq!(place(&mut rig, "5303"), "pbx1: INVITE", "four misses");
    rig.peers.probed("pbx1", Some(503));
    assert!(!rig.peers.is_up("pbx1"));
    assert_eq!(place(&mut rig, "5303"), "pbx2: INVITE", "five misses");
    rig.peers.probed("pbx1", Some(405));
    assert_eq!(place(&mut rig, "5303"), "pbx1: INVITE", "any other answer shows that it works");
    rig.peers.tried("pbx1", false, rig.now);
    assert_eq!(place(&mut rig, "5303"), "pbx2: INVITE");
    rig.now = rig.now.after_ms(30_000);
    assert_eq!(place(&mut rig, "5303"), "pbx1: INVITE", "after 30 s it gets calls again");
}

#[test]
fn limits_refuse_calls_with_503_but_never_an_emergency() {
    // calls_max of the trunk is 50 here.
    let mut rig = Rig::new("calls_per_second_max = 2");
    rig.peers.set_calls("pbx1", 49);
    assert_eq!(place(&mut rig, "5303"), "pbx1: INVITE");
    rig.peers.set_calls("pbx1", 50);
    assert_eq!(place(&mut rig, "5303"), "lync: SIP/2.0");
    assert_eq!(place(&mut rig, "112"), "pbx1: INVITE");
    assert_eq!(place(&mut rig, "+911"), "pbx1: INVITE");
    assert_eq!(place(&mut rig, "9911"), "pbx1: INVITE", "with the access code");
    rig.peers.set_calls("pbx1", 0);
    assert_eq!(place(&mut rig, "5303"), "lync: SIP/2.0", "calls_per_second_max");
    assert_eq!(place(&mut rig, "112"), "pbx1: INVITE");
    rig.now = rig.now.after_ms(1_000);
    assert_eq!(place(&mut rig, "5303"), "pbx1: INVITE");
    // A full peer: the next one gets the call.
    rig.settings.trunk.peers.iter_mut().for_each(|peer| peer.calls_max = 10);
    rig.peers.set_calls("pbx1", 10);
    assert_eq!(place(&mut rig, "5303"), "pbx2: INVITE");
}

#[test]
fn the_emergency_numbers_of_the_country_pass_the_limits() {
    for (country, number, expected) in [
        ("44", "999", "pbx1: INVITE"),
        ("44", "9999", "pbx1: INVITE"),
        ("44", "+44999", "pbx1: INVITE"),
        ("44", "112", "pbx1: INVITE"),
        ("44", "2222", "pbx1: INVITE"),
        ("44", "110", "lync: SIP/2.0"),
        ("49", "110", "pbx1: INVITE"),
        ("49", "999", "lync: SIP/2.0"),
        ("61", "000", "pbx1: INVITE"),
    ] {
        let mut rig = Rig::new("emergency_numbers = [\"2222\"]");
        rig.set_dial_plan(&format!("country_code = \"{country}\"\noutside_line = \"9\""));
        rig.peers.set_calls("pbx1", 50);
        assert_eq!(place(&mut rig, number), expected, "{number} in {country}");
    }
}

#[test]
fn a_code_of_the_configuration_replaces_the_answer() {
    let code = "code = [{ received = 486, cause = 17, sent = 600 }, { received = 404, sent = 503 }]";
    let mut rig = Rig::new(code);
    let mut refuse = |status: u16, reason: &str| {
        assert_eq!(place(&mut rig, "5303"), "pbx1: INVITE");
        rig.settle();
        rig.transcript.clear();
        let answer = rig.phone("pbx1").answers("INVITE", status, "t", reason).expect("an INVITE");
        rig.receive("pbx1", &answer);
        let last =
            rig.transcript.lines().last().expect("an answer").split('|').next().expect("a start").trim().to_owned();
        rig.settle();
        rig.now = rig.now.after_ms(60_000);
        last
    };
    assert_eq!(refuse(486, "Reason: Q.850;cause=17"), "< lync: SIP/2.0 600 Busy Everywhere");
    assert_eq!(refuse(486, ""), "< lync: SIP/2.0 486 Busy Here");
    assert!(refuse(404, "").starts_with("< pbx2: INVITE"));
}

/// RFC 3263 §4.3: a peer that loses its connection sends the request again over another one, with a new branch. The
/// answer names the branch that came last.
#[test]
fn a_request_that_comes_again_gets_its_answer() {
    let mut rig = Rig::new("");
    let answers = |rig: &mut Rig| {
        let answer = rig.phone("pbx1").answers("INVITE", 200, "t", "|| answer").expect("an INVITE");
        rig.receive("pbx1", &answer);
    };
    let last_branch = |rig: &Rig| {
        let last = rig.wire.iter().rfind(|packet| packet.peer == "lync").expect("an answer");
        Raw::read(&last.text).branch().to_owned()
    };
    rig.phone("lync").confirms_itself = true;
    let invite = rig.phone("lync").calls("5303", "|| offer");
    rig.receive("lync", &invite);
    rig.settle();
    answers(&mut rig);
    rig.settle();

    let hold = rig.phone("lync").asks(0, "INVITE", "|| hold");
    let branch = Raw::read(&hold).branch().to_owned();
    rig.receive("lync", &hold);
    rig.receive("lync", &hold.replace(&branch, "z9hG4bKsecond"));
    rig.settle();
    answers(&mut rig);
    assert_eq!(last_branch(&rig), "z9hG4bKsecond", "it was open");
    rig.receive("lync", &hold.replace(&branch, "z9hG4bKthird"));
    assert_eq!(last_branch(&rig), "z9hG4bKthird", "it was answered");
}

/// The same for the INVITE that begins a call: no phone rings twice. Over the same connection it is a second request
/// (RFC 3261 §8.2.2.2).
#[test]
fn a_caller_that_has_lost_its_connection_calls_once() {
    let mut rig = Rig::new("");
    let invite = rig.phone("lync").calls("5303", "|| offer");
    let branch = Raw::read(&invite).branch().to_owned();
    rig.receive("lync", &invite);
    rig.settle();
    let ringing = rig.phone("pbx1").answers("INVITE", 180, "t", "").expect("an INVITE");
    rig.receive("pbx1", &ringing);
    rig.settle();
    let again = |rig: &mut Rig, flow: u64, branch_now: &str| {
        rig.transcript.clear();
        rig.flow = FlowId(flow);
        rig.receive("lync", &invite.replace(&branch, branch_now));
        let answer = rig.wire.drain(..).next_back().expect("an answer");
        assert_eq!(Raw::read(&answer.text).branch(), branch_now);
        rig.transcript.clone()
    };
    assert!(again(&mut rig, 7, "z9hG4bKsecond").starts_with("< lync: SIP/2.0 482"));
    let transcript = "< lync: SIP/2.0 100 Trying | 1 INVITE\n< lync: SIP/2.0 180 Ringing | 1 INVITE | tag 1\n";
    assert_eq!(again(&mut rig, 8, "z9hG4bKthird"), transcript);

    let answer = rig.phone("pbx1").answers("INVITE", 200, "t", "|| answer").expect("an INVITE");
    rig.receive("pbx1", &answer);
    let last = rig.wire.drain(..).next_back().expect("an answer");
    assert_eq!(Raw::read(&last.text).branch(), "z9hG4bKthird");
    assert_eq!(again(&mut rig, 9, "z9hG4bKfourth"), "< lync: SIP/2.0 200 OK | 1 INVITE | tag 1 || answer\n");
}

/// Each node may have a trunk of its own in Lync, and so a name of its own.
#[test]
fn after_a_takeover_both_sides_get_the_name_of_the_other_node() {
    let mut rig = Rig::new("");
    rig.phone("lync").confirms_itself = true;
    let invite = rig.phone("lync").calls("5303", "|| offer");
    rig.receive("lync", &invite);
    rig.settle();
    let answer = rig.phone("pbx1").answers("INVITE", 200, "t", "|| answer").expect("an INVITE");
    rig.receive("pbx1", &answer);
    rig.settle();
    rig.settings.tcp = "gw2.contoso.com:5066".into();
    rig.resume();
    let contact = |text: &str| Raw::read(text).get("Contact").to_owned();
    let transcript: BTreeMap<&str, String> =
        rig.wire.iter().map(|packet| (packet.peer.as_str(), contact(&packet.text))).collect();
    let name = "<sip:gw2.contoso.com:5066;transport=tcp>".to_owned();
    assert_eq!(transcript, BTreeMap::from([("lync", name.clone()), ("pbx1", name)]));
}

/// RFC 5373, RFC 3261 §20.4: whether Lync's client answers by itself is its own decision.
#[test]
fn an_auto_answer_request_reaches_lync() {
    let mut rig = Rig::new("");
    let wish = "Answer-Mode: Auto | Alert-Info: <http://pbx1.example>;info=alert-autoanswer || offer";
    let invite = rig.phone("pbx1").calls("5101", wish);
    rig.receive("pbx1", &invite);
    let invite = rig.wire.iter().find(|packet| packet.peer == "lync").map(|packet| Raw::read(&packet.text));
    let invite = invite.expect("an INVITE");
    assert_eq!(invite.get("Answer-Mode"), "Auto");
    assert_eq!(invite.get("Alert-Info"), "<http://pbx1.example>;info=alert-autoanswer");
}

/// RFC 4475 §3.3.2, §3.3.5.
#[test]
fn options_with_an_unknown_scheme_or_extension_are_refused() {
    for (uri, more, expected) in [
        ("sip:gw.contoso.com", "Require: timer\r\n", "200 OK | 1 OPTIONS | tag none\n"),
        (
            "sip:gw.contoso.com",
            "Require: timer, novel\r\n",
            "420 Bad Extension | 1 OPTIONS | tag none | Unsupported: novel",
        ),
        ("x-desk:5101", "", "416 "),
    ] {
        let mut rig = Rig::new("");
        let dialog =
            "From: <sip:pbx1.phones.example>;tag=1\r\nTo: <sip:gw.contoso.com>\r\nCall-ID: o\r\nCSeq: 1 OPTIONS";
        let via = "Via: SIP/2.0/TCP pbx1.phones.example;branch=z9hG4bKo\r\nMax-Forwards: 70";
        rig.receive("pbx1", &format!("OPTIONS {uri} SIP/2.0\r\n{via}\r\n{dialog}\r\n{more}Content-Length: 0\r\n\r\n"));
        assert!(rig.transcript.starts_with(&format!("< pbx1: SIP/2.0 {expected}")), "{}", rig.transcript);
    }
}

#[test]
fn options_to_a_peer_are_good() {
    let rig = Rig::new("");
    let outgoing = probe("pbx1", "o7", &rig.settings).expect("a peer");
    assert_eq!((outgoing.hop.host.as_str(), outgoing.hop.port), ("pbx1.phones.example", 5060));
    let text = String::from_utf8(outgoing.message.to_bytes().to_vec()).expect("text");
    assert_eq!(faults(&text), [""; 0], "{text}");
    assert_eq!(probe("none", "o8", &rig.settings), None);
}
