//! The client shows the party that the phone shows, and no number that is withheld.

use lyncpin_lab::client::Phase::{Alerting, Ringing, Talking};
use lyncpin_protocol::csta::DeviceRef;

use super::rig::{Person, Wanted, done, with, with_all};
use super::site::Phone;
use crate::support::asterisk::lab_command;

/// Answers the ringing call, in which `number` must occur nowhere. Returns its caller.
async fn hidden_caller(ann: &Person<'_>, number: &str) -> DeviceRef {
    let call = ann.shows_one(Alerting).await;
    let ringing = ann.view().call(&call).cloned();
    done(ann.answer(&call).await);
    ann.shows_one(Talking).await;
    let shown = format!("{ringing:?} {:?} {:?}", ann.view().calls(), ann.snapshot_call(&call).await.unwrap().outcome);
    assert!(!shown.contains(&format!("tel:{number}")) && !shown.contains(&format!("={number}")), "{shown}");
    assert_eq!(ann.events_of(&call), ["DeliveredEvent", "EstablishedEvent"]);
    done(ann.hang_up(&call).await);
    ann.shows(&[]).await;
    ringing.unwrap().calling
}

#[test]
#[ignore = "needs Asterisk and root"]
fn a_withheld_number_stays_withheld() {
    with_all(Wanted { special: &[("4106", 4106)], ..Wanted::default() }, async |_, [colleague, ann]| {
        let customer = ann.customer();
        customer.act("mode withheld");
        for prefix in ["", "62"] {
            customer.dial(&format!("{prefix}{}", ann.phone));
            assert_eq!(hidden_caller(ann, &customer.number).await, DeviceRef::Restricted);
            customer.has(&[]).await;
        }
        done(colleague.make_call(&ann.line()).await);
        assert_eq!(hidden_caller(ann, "4106").await, DeviceRef::Restricted);
    });
}

#[test]
#[ignore = "needs Asterisk and root"]
fn a_caller_without_a_number_is_not_known_and_not_the_providers_account() {
    with("", async |_, [ann]| {
        ann.customer().act(&format!("dial {} anonymous", ann.phone));
        assert_eq!(hidden_caller(ann, "1234567").await, DeviceRef::NotKnown);
    });
}

#[test]
#[ignore = "needs Asterisk and root"]
fn a_second_endpoint_is_shown_with_its_users_number() {
    with("", async |site, [ann]| {
        lab_command(site.lab, "phone 984105");
        let second = Phone::named(site.lab, "984105");
        second.dial(&ann.phone);
        done(ann.answer(&ann.shows_one(Alerting).await).await);
        done(ann.hang_up(&ann.talks_to_numbers(&["4105"]).await).await);
    });
}

#[test]
#[ignore = "needs Asterisk and root"]
fn in_device_and_user_mode_the_user_is_shown_and_not_the_device() {
    with("", async |site, [ann, device, user]| {
        lab_command(site.lab, &format!("cli database put DEVICE {}/user {}", device.phone, user.phone));
        lab_command(site.lab, &format!("cli database put AMPUSER {}/device {}", user.phone, device.phone));
        device.at_phone(&format!("dial {}", ann.phone));
        done(ann.answer(&ann.shows_one(Alerting).await).await);
        done(ann.hang_up(&ann.talks_to(&[user]).await).await);
        device.shows(&[]).await;
        done(ann.make_call(&user.line()).await);
        device.phone_has(&["ringing"]).await;
        device.at_phone("answer");
        done(ann.hang_up(&ann.talks_to(&[user]).await).await);
    });
}

#[test]
#[ignore = "needs Asterisk and root"]
fn follow_me_does_not_show_the_colleagues_mobile() {
    with("", async |site, [ann, bob]| {
        let (dialled, mobile) = (format!("61{}", bob.phone), Phone::outside(site.lab, &format!("0171{}2", bob.phone)));
        let call = done(ann.make_call(&format!("tel:{dialled}")).await);
        mobile.has(&["ringing"]).await;
        bob.shows_one(Alerting).await;
        ann.shows_one(Ringing).await;
        assert_eq!(ann.parties_of(&call), [dialled.clone()].into());
        mobile.act("answer");
        done(ann.hang_up(&ann.talks_to_numbers(&[&dialled]).await).await);
    });
}

#[test]
#[ignore = "needs Asterisk and root"]
fn a_forwarded_call_shows_the_colleague_who_answers() {
    with("", async |_, [ann, bob, carol]| {
        done(bob.forward(Some(&carol.line())).await);
        let call = done(ann.make_call(&bob.line()).await);
        ann.shows_one(Ringing).await;
        done(carol.answer(&carol.shows_one(Alerting).await).await);
        done(ann.hang_up(&ann.talks_to(&[carol]).await).await);
        assert!(!ann.events_of(&call).contains(&"FailedEvent"));
    });
}
