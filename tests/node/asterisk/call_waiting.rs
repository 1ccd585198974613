//! Consultations at a phone that has call waiting off, and so refuses a second call as busy.

use lyncpin_lab::client::Phase::{Alerting, Failed, Held, Ringing, Talking};

use super::generated::Plan;
use super::rig::{Person, Wanted, done, with, with_on};
use super::site::channels;
use crate::support::wait::until;

/// Consults a colleague, who answers. Returns the id of that call.
async fn consult(ann: &Person<'_>, held: &str, colleague: &Person<'_>) -> String {
    let active = done(ann.consult(held, &colleague.line()).await);
    colleague.shows_one(Alerting).await;
    colleague.at_phone("answer");
    assert_eq!(ann.shows(&[Held, Talking]).await, [held, &active]);
    ann.phone_has(&["up"]).await;
    active
}

#[test]
#[ignore = "needs Asterisk and root"]
fn the_user_consults_alternates_and_returns_to_the_caller() {
    for mode in ["single audio", "single audio plain"] {
        with(mode, async |_, [ann, bob]| {
            let (customer, held) = ann.takes_call("").await;
            let active = consult(ann, &held, bob).await;
            assert_eq!(ann.events_of(&active)[..2], ["ServiceInitiatedEvent", "OriginatedEvent"]);
            customer.hears("music").await;
            bob.desk().hears("voice").await;

            done(ann.alternate(&held, &active).await);
            assert_eq!(ann.shows(&[Talking, Held]).await, [&*held, &active]);
            customer.hears("voice").await;
            bob.desk().hears("music").await;

            done(ann.alternate(&active, &held).await);
            done(ann.reconnect(&active, &held).await);
            assert_eq!(ann.talks_to_numbers(&[&customer.number]).await, held);
            customer.hears("voice").await;
            done(ann.hang_up(&held).await);
            customer.has(&[]).await;
        });
    }
}

#[test]
#[ignore = "needs Asterisk and root"]
fn a_consultation_ends_in_a_transfer_or_a_conference() {
    for ending in ["transfer", "transfer while it rings", "conference"] {
        with("audio", async |_, [ann, bob]| {
            ann.at_phone("mode single audio");
            let customer = ann.customer();
            customer.act("mode audio");
            let held = done(ann.make_call(&format!("tel:{}", customer.number)).await);
            ann.talks_to_numbers(&[&customer.number]).await;
            match ending {
                "transfer" => drop(done(ann.transfer(&held, &consult(ann, &held, bob).await).await)),
                "conference" => {
                    done(ann.conference(&held, &consult(ann, &held, bob).await).await);
                    done(ann.hang_up(&ann.talks_to_numbers(&[&customer.number, &bob.phone]).await).await);
                }
                _ => {
                    let active = done(ann.consult(&held, &bob.line()).await);
                    ann.shows(&[Held, Ringing]).await;
                    done(ann.transfer(&held, &active).await);
                    until("the caller rings", || {
                        bob.view().calls().iter().any(|call| bob.parties_of(&call.id).contains(&customer.number))
                    })
                    .await;
                    bob.at_phone("answer");
                }
            }
            let call = bob.talks_to_numbers(&[&customer.number]).await;
            customer.hears("voice").await;
            done(bob.hang_up(&call).await);
            customer.has(&[]).await;
        });
    }
}

#[test]
#[ignore = "needs Asterisk and root"]
fn if_the_consultation_ends_the_phone_rings_for_the_caller_also_without_a_translator() {
    let lab = Plan { codec: "g729", ..Plan::default() }.start();
    with_on(&lab, Wanted { mode: "single", ..Wanted::default() }, async |site, [ann, bob]| {
        let (customer, held) = ann.takes_call("").await;
        consult(ann, &held, bob).await;
        let (_gateway, again) = site.second_gateway(ann).await;
        assert_eq!(again.shows(&[Held, Talking]).await[0], held);
        bob.at_phone("hangup");
        ann.phone_has(&["ringing"]).await;
        assert_eq!(ann.desk().calls("party"), [&*customer.number]);
        ann.at_phone("answer");
        assert_eq!(ann.talks_to_numbers(&[&customer.number]).await, held);

        consult(ann, &held, bob).await;
        ann.at_phone("hangup");
        ann.phone_has(&["ringing"]).await;
        customer.act("hangup");
        until("no channel is left", || channels(&lab, "").is_empty()).await;
    });
}

#[test]
#[ignore = "needs Asterisk and root"]
fn a_phone_that_refuses_for_another_reason_keeps_its_call() {
    with("audio", async |site, [ann, bob]| {
        let (customer, call) = ann.takes_call("").await;
        ann.at_phone("mode dnd audio");
        assert!(!ann.consult(&call, &bob.line()).await.unwrap().is_done());
        assert_eq!(ann.talks_to_numbers(&[&customer.number]).await, call);
        customer.hears("voice").await;
        assert!(channels(site.lab, &format!("Local/{}@", ann.phone)).is_empty());
        customer.act("hangup");
    });
}

#[test]
#[ignore = "needs Asterisk and root"]
fn the_caller_is_resumed_during_the_busy_tone() {
    with("single", async |_, [ann]| {
        let (customer, held) = ann.takes_call("").await;
        let active = done(ann.consult(&held, "tel:0991").await);
        ann.shows_call(&active, Failed).await;
        done(ann.retrieve(&held).await);
        assert_eq!(ann.talks_to_numbers(&[&customer.number]).await, held);
        customer.act("hangup");
    });
}

#[test]
#[ignore = "needs Asterisk and root"]
fn the_phone_that_rings_for_a_kept_call_shows_no_withheld_number() {
    with("single", async |_, [ann, bob, carol]| {
        carol.at_phone("mode withheld");
        carol.at_phone(&format!("dial {}", ann.phone));
        let held = ann.shows_one(Alerting).await;
        ann.at_phone("answer");
        ann.shows_one(Talking).await;
        consult(ann, &held, bob).await;
        bob.at_phone("hangup");
        ann.phone_has(&["ringing"]).await;
        assert_eq!(ann.desk().calls("party"), ["anonymous"]);
        carol.at_phone("hangup");
    });
}
