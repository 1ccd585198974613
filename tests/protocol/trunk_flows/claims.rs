//! Which call gets a request without our tag, if several calls share Call-ID and From tag (RFC 3261 §8.2.2.2, §16.7).

use lyncpin_protocol::sip::Message;

use super::rig::Rig;
use super::standard::Raw;

const NONE: [&str; 0] = [];

/// A gateway with one call, `c1`, and the INVITE that began it. The caller confirms nothing by itself.
fn calling() -> (Rig, String) {
    let mut rig = Rig::new("");
    rig.phone("lync").is_silent = true;
    let invite = rig.phone("lync").calls("5303", "|| offer");
    rig.receive("lync", &invite);
    rig.settle();
    (rig, invite)
}

fn answer(rig: &mut Rig, status: u16) {
    let response = rig.phone("pbx1").answers("INVITE", status, "t", "").expect("an INVITE");
    rig.receive("pbx1", &response);
    rig.settle();
}

fn claimed(rig: &Rig, text: &str) -> Vec<String> {
    rig.calls_of(&Message::parse(&text.to_owned().into()).expect("a message"))
}

fn with_new_branch(invite: &str) -> String {
    invite.replace(Raw::read(invite).branch(), "z9hG4bKnew")
}

fn cancel_of(invite: &str) -> String {
    invite.replace("INVITE sip:", "CANCEL sip:").replace(" INVITE\r\n", " CANCEL\r\n")
}

#[test]
fn a_call_claims_its_own_invite_until_it_ends() {
    let (mut rig, invite) = calling();
    let again = with_new_branch(&invite);
    let check = |rig: &Rig, stage: &str| {
        assert_eq!(claimed(rig, &invite), ["c1"], "a retransmission, {stage}");
        assert_eq!(claimed(rig, &again), ["c1"], "over another connection, {stage}");
        assert_eq!(claimed(rig, &again.replacen("@gw.", "@gw2.", 1)), ["c1"], "to the other node's name, {stage}");
        assert_eq!(claimed(rig, &again.replacen("5303", "5304", 1)), NONE, "another number, {stage}");
        assert_eq!(claimed(rig, &again.replace("CSeq: 1", "CSeq: 2")), NONE, "a higher CSeq, {stage}");
        assert_eq!(claimed(rig, &cancel_of(&again)), NONE, "the CANCEL of another branch, {stage}");
    };
    check(&rig, "calling");
    answer(&mut rig, 180);
    check(&rig, "ringing");
    answer(&mut rig, 200);
    check(&rig, "answered");
    let ack = rig.phone("lync").follows("ACK", "").expect("a response");
    rig.receive("lync", &ack);
    check(&rig, "up");
    let bye = rig.phone("lync").asks(0, "BYE", "");
    rig.receive("lync", &bye);
    assert_eq!(claimed(&rig, &again), NONE);
}

#[test]
fn a_new_branch_after_a_refusal_or_cancel_is_a_new_call() {
    for is_cancelled in [false, true] {
        let (mut rig, invite) = calling();
        match is_cancelled {
            true => rig.receive("lync", &cancel_of(&invite)),
            false => answer(&mut rig, 486),
        }
        assert_eq!(claimed(&rig, &invite), ["c1"]);
        assert_eq!(claimed(&rig, &with_new_branch(&invite)), NONE);
    }
}

#[test]
fn each_cancel_reaches_the_call_of_its_branch() {
    let (mut rig, first) = calling();
    let second = with_new_branch(&first).replacen("5303", "5304", 1);
    rig.receive("lync", &second);
    assert_eq!(claimed(&rig, &cancel_of(&first)), ["c1"]);
    assert_eq!(claimed(&rig, &cancel_of(&second)), ["c2"]);
    rig.receive("lync", &cancel_of(&first));
    assert_eq!(claimed(&rig, &cancel_of(&first)), ["c1"], "until the ACK to its 487");
    assert_eq!(claimed(&rig, &second), ["c2"]);
}
