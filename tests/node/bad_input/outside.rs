//! INVITE and CANCEL of clients that give up, retry, or send one request over two routes.

use lyncpin::gateway::Options;
use lyncpin_protocol::sip::Message;

use super::raw::{CSTA, HandMade, Raw, invite, service, whole};
use super::rig::{account, config_text, run, run_with};
use crate::support::wait::until;

/// Another INVITE with the same Call-ID, without the gateway's tag.
fn next_invite(text: &str, cseq: u32, branch: &str) -> String {
    let own_branch = text.split("branch=").nth(1).and_then(|rest| rest.split("\r\n").next()).expect("a branch");
    text.replace(own_branch, branch).replace("CSeq: 1 INVITE", &format!("CSeq: {cseq} INVITE"))
}

fn cancel(call_id: &str, branch: &str) -> String {
    let user = &account(2).user;
    whole(
        format!(
            "CANCEL sip:rccgw@localhost SIP/2.0\r\nVia: SIP/2.0/TCP 127.0.0.66:5060;branch={branch}\r\nMax-Forwards: 70\r\n\
             From: <{user}>;tag=m1;epid={call_id}\r\nTo: <sip:rccgw@localhost>\r\nCall-ID: {call_id}\r\nCSeq: 1 CANCEL\r\n"
        ),
        "",
    )
}

fn status_and_tag(answer: &Message) -> (String, Option<String>) {
    let method = answer.headers.cseq().unwrap().method;
    (format!("{} {method}", answer.status().unwrap()), answer.headers.to().unwrap().tag().map(str::to_owned))
}

#[test]
fn a_cancel_right_behind_its_invite_ends_the_sign_in() {
    // RFC 3261 §9.2: 200 to the CANCEL and 487 to the INVITE, with the same tag. On one thread, so that the
    // CANCEL is always faster.
    run_with(&config_text("", ""), Options::default(), async |rig| {
        let mut raw = Raw::connect(rig.address()).await;
        let carol = account(2);
        raw.send(invite(&carol.user, &carol.line, "gone", "") + &cancel("gone", "z9hG4bKigone")).await;
        let mut answers = [raw.answer().await.unwrap(), raw.answer().await.unwrap()].map(|one| status_and_tag(&one));
        answers.sort();
        assert_eq!([&answers[0].0, &answers[1].0], ["200 CANCEL", "487 INVITE"]);
        assert!(answers[0].1.is_some() && answers[0].1 == answers[1].1, "{answers:?}");
        assert_eq!(rig.counted("sign_in_refused", "cancelled"), 1);
        until("no record stays", || rig.gateway.node().records.store().scan("session/").is_empty()).await;
        assert_eq!(rig.sessions_count(), 0);
    });
}

#[test]
fn a_late_cancel_changes_nothing_and_an_unmatched_one_is_denied() {
    // RFC 3261 §8.2.6.2, §9.2.
    run("", "", async |rig| {
        let mut made = HandMade::sign_in(rig.address(), 2, "stays").await;
        made.raw.send(cancel("stays", "z9hG4bKistays")).await;
        let answer = status_and_tag(&made.raw.answer().await.unwrap());
        assert_eq!(answer, ("200 CANCEL".into(), Some(made.to_tag.clone())));
        for (call_id, branch) in [("stays", "z9hG4bKother"), ("nobody", "z9hG4bKinobody")] {
            made.raw.send(cancel(call_id, branch)).await;
            let (status, tag) = status_and_tag(&made.raw.answer().await.unwrap());
            assert!(status == "481 CANCEL" && tag.is_some(), "{call_id} {branch}: {status} {tag:?}");
        }
        assert_eq!(made.exchange(&service("GetCSTAFeatures", "")).await.status(), Some(200));
        made.bye().await;
    });
}

#[test]
fn a_new_attempt_is_another_sign_in_and_a_forked_copy_is_merged() {
    // RFC 3261 §8.2.2.2: 482 is for the same From tag, Call-ID and CSeq.
    run("", "", async |rig| {
        let mut made = HandMade::sign_in(rig.address(), 2, "again").await;
        let first = invite(&made.user, &made.line, "again", "");
        assert_eq!(made.raw.request(next_invite(&first, 1, "z9hG4bKfork")).await, Some(482));
        made.raw.send(next_invite(&first, 2, "z9hG4bKnext")).await;
        let (status, tag) = status_and_tag(&made.raw.answer().await.unwrap());
        assert_eq!(status, "200 INVITE");
        let old = std::mem::replace(&mut made.to_tag, tag.expect("our tag"));
        assert_ne!(made.to_tag, old, "another dialog");
        made.cseq = 2;
        let ack = made.request("ACK", 2, "ACK", "", "");
        made.raw.send(ack).await;
        assert_eq!(made.exchange(&service("GetCSTAFeatures", "")).await.status(), Some(200));
        let left = made.request("INFO", 9, "INFO", CSTA, &service("GetCSTAFeatures", "")).replace(&made.to_tag, &old);
        assert_eq!(made.raw.request(left).await, Some(481), "the dialog that was given up");
        assert_eq!(rig.sessions_count(), 1);
        made.bye().await;
    });
}
