//! Answering on phones without remote control.

use lyncpin_lab::client::Phase::{Alerting, Talking};

use super::rig::{Wanted, done, refused, with_all, with_wanted};
use super::site::until_queue_log;
use crate::support::asterisk::{lab, lab_command};

fn accepted(mode: &str) -> Wanted<'_> {
    Wanted { mode, ..Wanted::default() }
}

#[test]
#[ignore = "needs Asterisk and root"]
fn the_answer_is_refused_if_the_site_does_not_accept_its_call_records() {
    with_all(Wanted { cti: "side_effects = []", ..accepted("plain") }, async |_, [ann]| {
        let customer = ann.customer();
        customer.dial(&ann.phone);
        assert_eq!(refused(ann.answer(&ann.shows_one(Alerting).await).await), "privilegeViolationSpecifiedDevice");
        assert_eq!((ann.desk().calls("state"), ann.desk().count("rings")), (vec!["ringing".to_owned()], 1));
        customer.act("hangup");
    });
}

#[test]
#[ignore = "needs Asterisk and root"]
fn a_queue_gets_its_answer_and_the_phone_counts_no_missed_call() {
    for queue in ["62", "63"] {
        with_all(accepted("brittle"), async |site, [ann]| {
            let customer = ann.customer();
            customer.dial(&format!("{queue}{}", ann.phone));
            let call = ann.shows_one(Alerting).await;
            done(ann.answer(&call).await);
            assert_eq!(ann.talks_to_numbers(&[&customer.number]).await, call);
            ann.phone_has(&["up"]).await;
            assert_eq!((ann.desk().calls("party"), ann.desk().count("missed")), (vec![customer.number.clone()], 0));
            done(ann.hold(&call).await);
            done(ann.retrieve(&call).await);
            done(ann.hang_up(&call).await);
            until_queue_log(site.lab, &ann.phone, &["ENTERQUEUE", "CONNECT", "COMPLETEAGENT"]).await;
        });
    }
}

#[test]
#[ignore = "needs Asterisk and root"]
fn a_colleague_who_answers_first_keeps_the_caller() {
    with_all(accepted("plain slow"), async |_, [ann, bob]| {
        let customer = ann.customer();
        customer.dial(&format!("*1{}", ann.phone));
        let call = ann.shows_one(Alerting).await;
        bob.shows_one(Alerting).await;
        let lifts = async {
            ann.phone_has(&["ringing", "ringing"]).await;
            bob.at_phone("answer");
        };
        let (answer, ()) = tokio::join!(ann.answer(&call), lifts);
        refused(answer);
        ann.phone_has(&[]).await;
        done(bob.hang_up(&bob.talks_to_numbers(&[&customer.number]).await).await);
    });
}

#[test]
#[ignore = "needs Asterisk and root"]
fn a_phone_that_does_not_pick_up_goes_on_ringing() {
    with_all(accepted("plain manual"), async |_, [ann]| {
        let customer = ann.customer();
        customer.dial(&ann.phone);
        let call = ann.shows_one(Alerting).await;
        assert_eq!(refused(ann.answer(&call).await), "requestIncompatibleWithDevice");
        ann.phone_has(&["ringing"]).await;
        ann.at_phone("answer");
        done(ann.hang_up(&ann.shows_one(Talking).await).await);
    });
}

#[test]
#[ignore = "needs Asterisk and root"]
fn without_the_module_for_notify_a_phone_with_remote_control_is_answered_like_any_other() {
    let lab = lab(&[]);
    with_wanted(&lab, Wanted { phones: 1, ..accepted("") }, async |site| {
        site.sign_in().await;
        lab_command(&lab, "unload res_pjsip_notify");
        let ann = &site.people[0];
        ann.customer().dial(&ann.phone);
        done(ann.answer(&ann.shows_one(Alerting).await).await);
        done(ann.hang_up(&ann.shows_one(Talking).await).await);
    });
}
