//! Forwarding, do-not-disturb, messages, and failed calls.

use lyncpin_lab::client::Phase::{Alerting, Ringing, Talking};
use lyncpin_protocol::csta::Outcome;

use super::rig::{Wanted, done, refused, with, with_all};
use super::site::{until_stored, until_value};
use crate::support::asterisk::{PATIENCE, lab_command};
use crate::support::wait::until;

#[test]
#[ignore = "needs Asterisk and root"]
fn a_forwarded_phone_does_not_ring_and_its_target_does() {
    with("", async |site, [ann, bob]| {
        done(ann.forward(Some(&bob.line())).await);
        let Outcome::GetForwarding { list } = ann.forwarding().await.unwrap().outcome else { panic!("asked for it") };
        let targets: Vec<_> = list.iter().filter(|item| item.on).map(|item| item.to.clone()).collect();
        assert_eq!(targets, [Some(bob.line())]);
        site.outside(&format!("dial {}", ann.phone));
        let call = bob.shows_one(Alerting).await;
        ann.phone_has(&[]).await;
        done(bob.hang_up(&call).await);
        bob.shows(&[]).await;

        done(ann.forward(None).await);
        site.outside(&format!("dial {}", ann.phone));
        done(ann.hang_up(&ann.shows_one(Alerting).await).await);
        bob.phone_has(&[]).await;
    });
}

#[test]
#[ignore = "needs Asterisk and root"]
fn a_phone_that_is_not_to_be_disturbed_does_not_ring() {
    with("", async |site, [ann, bob]| {
        done(ann.set_do_not_disturb(true).await);
        assert!(matches!(ann.do_not_disturb().await.unwrap().outcome, Outcome::GetDoNotDisturb { on: true }));
        bob.at_phone(&format!("dial {}", ann.phone));
        until("the caller is refused", || bob.phone_calls().is_empty()).await;
        ann.phone_has(&[]).await;
        // Switched off in the dial plan: Asterisk sends no event, but the next query shows it.
        lab_command(site.lab, &format!("cli database del DND {}", ann.phone));
        assert!(matches!(ann.do_not_disturb().await.unwrap().outcome, Outcome::GetDoNotDisturb { on: false }));
        bob.at_phone(&format!("dial {}", ann.phone));
        done(ann.hang_up(&ann.shows_one(Alerting).await).await);
    });
}

#[test]
#[ignore = "needs Asterisk and root"]
fn a_busy_an_unknown_and_an_unavailable_number_are_distinguished() {
    with("", async |_, [ann]| {
        let mut causes = Vec::new();
        for end in ["1", "3", "4"] {
            let call = done(ann.make_call(&format!("tel:+4930{}{end}", ann.phone)).await);
            let failed = ann.until(PATIENCE, |view| match view.call(&call) {
                Some(call) => call.failed.clone(),
                None => view.has_ended(&call).then(|| "ended".to_owned()),
            });
            causes.push(failed.await.expect("it fails"));
            ann.shows(&[]).await;
        }
        assert_eq!(causes, ["busy", "destNotObtainable", "trunksBusy"]);
    });
}

#[test]
#[ignore = "needs Asterisk and root"]
fn a_caller_who_gives_up_leaves_nothing_behind() {
    with("", async |_, [ann, bob]| {
        let call = done(ann.make_call(&bob.line()).await);
        ann.shows_one(Ringing).await;
        bob.shows_one(Alerting).await;
        done(ann.hang_up(&call).await);
        bob.phone_has(&[]).await;
        done(bob.make_call(&ann.line()).await);
        done(ann.answer(&ann.shows_one(Alerting).await).await);
        done(ann.hang_up(&ann.shows_one(Talking).await).await);
    });
}

#[test]
#[ignore = "needs Asterisk and root"]
fn the_settings_of_a_phone_that_is_named_after_its_address_are_those_of_its_user() {
    with_all(Wanted { special: &[("0004f2aabbcc", 4104)], ..Wanted::default() }, async |site, [ann, bob]| {
        done(ann.set_do_not_disturb(true).await);
        until_stored(site.lab, "DND 4104", "YES").await;
        ann.until(PATIENCE, |view| view.do_not_disturb.then_some(())).await.expect("the lamp of 4104 is hers");
        done(ann.forward(Some(&bob.line())).await);
        until_stored(site.lab, "CF 4104", &bob.phone).await;
        assert_eq!(
            ann.message_waiting().await.unwrap().outcome,
            Outcome::GetMessageWaitingIndicator { on: Some(false) }
        );
        let inbox = site.lab.folders[0].join("spool/voicemail/other/4104/INBOX");
        std::fs::create_dir_all(&inbox).unwrap();
        std::fs::write(inbox.join("msg0000.txt"), "[message]\n").unwrap();
        assert_eq!(
            ann.message_waiting().await.unwrap().outcome,
            Outcome::GetMessageWaitingIndicator { on: Some(true) }
        );
    });
}

#[test]
#[ignore = "needs Asterisk and root"]
fn in_device_and_user_mode_the_settings_are_those_of_the_user_at_the_device() {
    with("", async |site, [device, user]| {
        lab_command(site.lab, &format!("cli database put DEVICE {}/user {}", device.phone, user.phone));
        done(device.set_do_not_disturb(true).await);
        until_stored(site.lab, &format!("DND {}", user.phone), "YES").await;
    });
}

#[test]
#[ignore = "needs Asterisk and root"]
fn the_client_follows_the_feature_codes_and_switches_all_lamps_off() {
    with("", async |site, [ann, bob]| {
        let lamp = |name: &str| format!("DEVICE_STATE(Custom:{name}{})", ann.phone);
        for (code, last_lamp) in [(format!("*72{}", bob.phone), "DEVCF"), ("*78".to_owned(), "DEVDND")] {
            ann.at_phone(&format!("dial {code}"));
            until_value(site.lab, &lamp(last_lamp), "BUSY").await;
        }
        let forwarded = [("forwardImmediate", Some(bob.line()))].into();
        let are_on = ann.until(PATIENCE, |view| (view.do_not_disturb && view.forwardings == forwarded).then_some(()));
        are_on.await.expect("both events come");
        done(ann.forward(None).await);
        done(ann.set_do_not_disturb(false).await);
        for (name, state) in
            [("CF", "NOT_INUSE"), ("DEVCF", "NOT_INUSE"), ("DND", "UNAVAILABLE"), ("DEVDND", "UNAVAILABLE")]
        {
            until_value(site.lab, &lamp(name), state).await;
        }
    });
}

#[test]
#[ignore = "needs Asterisk and root"]
fn a_forwarding_that_leads_back_to_its_user_is_refused() {
    with("", async |_, [ann, bob]| {
        assert_eq!(refused(ann.forward(Some(&ann.line())).await), "invalidForwardingDestination");
        done(bob.forward(Some(&ann.line())).await);
        assert_eq!(refused(ann.forward(Some(&bob.line())).await), "invalidForwardingDestination");
    });
}
