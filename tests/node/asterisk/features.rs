//! Forwarding, do-not-disturb, and failed calls.

use lyncpin::client::Phase::{Alerting, Ringing, Talking};
use lyncpin::csta::Outcome;

use super::rig::{done, until, with};
use crate::support::asterisk::{PATIENCE, lab_command};

#[test]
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
