//! What a transcript cannot show well after a change of node: intervals, and responses that only real peers send.

use super::phone::State;
use super::rig::Rig;
use super::run;
use super::standard::Raw;

const ANSWERED: [&str; 4] = ["lync calls 5202 || offer", "pbx1 180", "pbx1 200 || answer", "lync ack"];

fn after(inputs: &[&str]) -> Rig {
    let mut rig = Rig::new("");
    inputs.iter().for_each(|input| run(&mut rig, input));
    rig.transcript.clear();
    rig
}

#[test]
fn a_bye_into_the_old_connection_is_noticed_soon() {
    for (hangs_up_ms, noticed_ms) in
        [(100, 2_000), (5_000, 2_000), (30_000, 8_000), (120_000, 30_000), (800_000, 60_000)]
    {
        for (one, other) in [("pbx1", "lync"), ("lync", "pbx1")] {
            let mut rig = after(&ANSWERED);
            run(&mut rig, "resume");
            rig.wait(hangs_up_ms);
            rig.phone(one).dialogs[0].state = State::Over;
            rig.wait(noticed_ms);
            assert_eq!(rig.phone(other).live(), 0, "{one} after {hangs_up_ms} ms\n{}", rig.transcript);
        }
    }
}

#[test]
fn the_checks_end_and_are_slower_on_a_full_node() {
    let queries = |calls: usize, within_ms: u64| {
        let mut rig = after(&ANSWERED);
        rig.peers.set_calls("pbx1", calls);
        run(&mut rig, "resume");
        rig.wait(within_ms);
        assert_eq!(rig.phone("lync").live() + rig.phone("pbx1").live(), 2);
        rig.transcript.matches("< pbx1: UPDATE").count()
    };
    assert_eq!(queries(1, 10_000), 6);
    assert_eq!(queries(5_000, 60_000), 3);
    assert_eq!(queries(1, 1_800_000), queries(1, 1_100_000));
}

/// A planned switchover: the peers work, and repeat their last response to a repeated INVITE (RFC 3261 §17.2.1).
#[test]
fn a_healthy_call_survives_a_change_of_node_at_each_stage() {
    let inputs =
        ["lync calls 5202 || offer", "pbx1 100", "pbx1 183 || answer", "pbx1 200 to INVITE || answer", "lync ack"];
    for stage in 1..=inputs.len() {
        let mut rig = after(&inputs[..stage]);
        run(&mut rig, "resume");
        match stage {
            1 | 2 => run(&mut rig, "pbx1 100"),
            3 => run(&mut rig, inputs[2]),
            _ => {}
        }
        rig.wait(9_000);
        inputs[stage..].iter().for_each(|input| run(&mut rig, input));
        rig.wait(3_600_000);
        assert!(!rig.transcript.contains("BYE") && !rig.transcript.contains("CANCEL"), "{}", rig.transcript);
        assert_eq!((rig.phone("lync").live(), rig.phone("pbx1").live()), (1, 1), "stage {stage}");
    }
}

#[test]
fn an_ack_that_is_lost_with_the_node_ends_only_the_call_of_a_silent_peer() {
    let held = [&ANSWERED[..], &["lync invite || hold", "pbx1 200 || held"]].concat();
    for inputs in [&ANSWERED[..3], &held] {
        for (is_silent, calls) in [(false, 1), (false, 20_000), (true, 1)] {
            let mut rig = after(inputs);
            rig.peers.set_calls("pbx1", calls);
            rig.phone("lync").is_silent = is_silent;
            run(&mut rig, "resume");
            rig.wait(16_000);
            // The other side is asked only after it has got its own ACK.
            assert_eq!(rig.transcript.contains("< pbx1: UPDATE"), !is_silent, "{}", rig.transcript);
            rig.wait(60_000);
            assert_eq!(rig.transcript.contains("BYE"), is_silent, "{}", rig.transcript);
        }
    }
}

/// Answers the next checks of a peer with 500 and this reason phrase.
fn refuses_checks(rig: &mut Rig, peer: &str, reason: &str) {
    rig.phone(peer).is_silent = true;
    run(rig, "resume");
    run(rig, "pbx1 180 to INVITE");
    for _ in 0..6 {
        let is_check = |open: &&Raw| matches!(open.method(), "UPDATE" | "OPTIONS");
        let method = rig.phone(peer).open.iter().find(is_check).map(|open| open.method().to_owned());
        if let Some(text) = method.and_then(|method| rig.phone(peer).answers(&method, 500, "t", "")) {
            rig.receive(peer, &text.replacen("Any", reason, 1));
        }
        rig.settle();
        rig.wait(1_000);
    }
}

/// Asterisk answers so for a call that it has just ended. Another 500 proves nothing.
#[test]
fn only_the_500_of_an_ended_dialog_ends_the_call() {
    for (reason, ends) in [("Unhandled by dialog usages", true), ("Server Internal Error", false)] {
        for (stage, request) in [(2, "< pbx1: CANCEL"), (4, "< pbx1: BYE")] {
            let mut rig = after(&ANSWERED[..stage]);
            refuses_checks(&mut rig, "lync", reason);
            assert_eq!(rig.transcript.contains(request), ends, "{reason}\n{}", rig.transcript);
        }
    }
}

/// A re-INVITE without an offer would make the peer offer, and the gateway has no answer that keeps the media.
#[test]
fn a_call_from_an_older_node_is_not_refreshed_without_an_offer() {
    let answer =
        "pbx1 200 Contact: <sip:pbx1.phones.example> | Allow: INVITE | Session-Expires: 90;refresher=uac || v=0";
    let mut rig = after(&["lync calls 5202 || v=0", answer, "lync ack"]);
    let mut record = serde_json::to_value(&rig.calls["c1"]).expect("JSON");
    for leg in record["legs"].as_array_mut().expect("two legs") {
        leg.as_object_mut().expect("a leg").remove("described").expect("this version stores it");
    }
    rig.calls.insert("c1".to_owned(), serde_json::from_value(record).expect("an older record"));
    rig.wait(45_000);
    assert_eq!(rig.transcript, "< pbx1: OPTIONS sip:pbx1.phones.example | 2 OPTIONS\n");
}
