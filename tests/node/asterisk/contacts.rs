//! Several phones at one endpoint, phones that are replaced, and a forwarding in the phone's own menu.

use lyncpin_lab::client::Phase::{Alerting, Held, Initiated, Talking};

use super::rig::{Wanted, done, refused, with, with_all};
use crate::support::wait::until;

#[test]
#[ignore = "needs Asterisk and root"]
fn a_call_that_rings_at_two_phones_is_one_call() {
    with("", async |_, [ann]| {
        let (softphone, customer) = (ann.desk().with_other("soft", "brittle"), ann.customer());
        customer.dial(&ann.phone);
        softphone.has(&["ringing"]).await;
        ann.phone_has(&["ringing"]).await;
        let call = ann.shows_one(Alerting).await;
        done(ann.answer(&call).await);
        ann.phone_has(&["up"]).await;
        softphone.has(&[]).await;
        assert_eq!(ann.events_of(&ann.shows_one(Talking).await), ["DeliveredEvent", "EstablishedEvent"]);
        done(ann.hang_up(&call).await);

        ann.shows(&[]).await;
        customer.dial(&ann.phone);
        softphone.has(&["ringing"]).await;
        done(ann.hang_up(&ann.shows_one(Alerting).await).await);
        softphone.has(&[]).await;
    });
}

#[test]
#[ignore = "needs Asterisk and root"]
fn remote_control_is_decided_for_the_phone_that_has_the_call() {
    with("", async |_, [ann]| {
        let (softphone, customer) = (ann.desk().with_other("soft", "brittle"), ann.customer());
        for is_replaced in [false, true] {
            if is_replaced {
                ann.desk().unregister().await;
            }
            customer.dial(&ann.phone);
            softphone.has(&["ringing"]).await;
            let call = ann.shows_one(Alerting).await;
            softphone.act("answer");
            assert_eq!(ann.shows_one(Talking).await, call);
            done(ann.hold(&call).await);
            ann.shows_one(Held).await;
            done(ann.retrieve(&call).await);
            ann.talks_to_numbers(&[&customer.number]).await;
            softphone.act("hangup");
            ann.shows(&[]).await;
            customer.has(&[]).await;
        }
    });
}

#[test]
#[ignore = "needs Asterisk and root"]
fn a_call_from_the_client_begins_at_the_desk_phone_or_at_the_one_that_the_site_names() {
    for cti in ["", "desk_phones = [\"~B@\"]"] {
        with_all(Wanted { cti, mode: "plain", ..Wanted::default() }, async |_, [ann]| {
            let phones = [ann.desk(), ann.desk().with_other("a", ""), ann.desk().with_other("b", "plain")];
            let number = ann.customer().number;
            for _ in 0..3 {
                done(ann.make_call(&format!("tel:{number}")).await);
                done(ann.hang_up(&ann.shows_one(Talking).await).await);
                ann.shows(&[]).await;
            }
            assert_eq!(phones.map(|phone| phone.count("rings")), if cti.is_empty() { [0, 3, 0] } else { [0, 0, 3] });
        });
    }
}

#[test]
#[ignore = "needs Asterisk and root"]
fn of_two_equal_phones_the_one_that_registered_last_shows_the_number_and_does_not_pick_up() {
    with("", async |_, [ann, bob]| {
        let at_home = ann.desk().with_other("home", "");
        // Registrations are timed in whole seconds.
        tokio::time::sleep(std::time::Duration::from_millis(1_100)).await;
        at_home.act("register");
        until("it has registered again", || at_home.act("state")["registered"] == true).await;
        let call = done(ann.make_call(&bob.line()).await);
        at_home.has(&["ringing"]).await;
        assert_eq!(at_home.calls("party"), std::slice::from_ref(&bob.phone));
        assert_eq!((at_home.count("asked_to_pick_up"), ann.desk().count("rings")), (0, 0));
        ann.shows_call(&call, Initiated).await;
        done(ann.hang_up(&call).await);
    });
}

#[test]
#[ignore = "needs Asterisk and root"]
fn a_call_from_the_client_does_not_follow_the_phones_own_forwarding() {
    with_all(Wanted { special: &[("4108", 4108)], ..Wanted::default() }, async |site, [by_uri, ann, bob]| {
        bob.at_phone("mode auto");
        for user in [ann, by_uri] {
            user.at_phone(&format!("forward {}", bob.phone));
            let number = user.customer().number;
            let reply = user.make_call(&format!("tel:{number}")).await.unwrap();
            // Asterisk may report the call's failure before its channel.
            match reply.call() {
                Some(made) => until("the call has ended", || user.view().has_ended(&made.call)).await,
                None => assert_eq!(refused(Ok(reply)), "callingDeviceOutOfService"),
            }
            // This call is later than any that the forwarding could have caused.
            let probe = done(bob.make_call(&format!("tel:{}", bob.customer().number)).await);
            bob.shows_one(Talking).await;
            done(bob.hang_up(&probe).await);
            bob.shows(&[]).await;
            assert_eq!(site.dialled(&number), 0);
        }
    });
}
