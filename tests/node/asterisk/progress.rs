//! A call from the client is shown as answered only when it is. The user's own phone is up long before that.

use lyncpin_lab::client::Phase::{Alerting, Failed, Ringing, Talking};

use super::rig::{Person, done, with};
use super::site::Phone;
use crate::support::asterisk::{PATIENCE, lab_command};

/// Calls a number that fails. Returns the cause.
async fn fails(ann: &Person<'_>, number: &str) -> String {
    let call = done(ann.make_call(number).await);
    let failed = ann.until(PATIENCE, |view| view.call(&call).filter(|call| call.phase() == Failed).cloned()).await;
    let failed = failed.unwrap_or_else(|| panic!("{number} does not fail: {:#?}", ann.view().calls()));
    assert!(!failed.events.contains(&"EstablishedEvent"), "{number}: {:?}", failed.events);
    ann.shows(&[]).await;
    failed.failed.unwrap_or_default()
}

#[test]
#[ignore = "needs Asterisk and root"]
fn an_outside_call_rings_until_it_is_answered_also_at_a_slow_provider_and_with_early_media() {
    with("", async |site, [ann]| {
        for behaviour in [5, 6] {
            let callee = Phone::outside(site.lab, &format!("030{}{behaviour}", ann.phone));
            let call = done(ann.make_call(&format!("tel:{}", callee.number)).await);
            ann.shows_call(&call, Ringing).await;
            assert_eq!(ann.events_of(&call), ["ServiceInitiatedEvent", "OriginatedEvent", "DeliveredEvent"]);
            callee.act("answer");
            ann.talks_to_numbers(&[&callee.number]).await;
            callee.act("hangup");
            ann.shows(&[]).await;
        }
    });
}

#[test]
#[ignore = "needs Asterisk and root"]
fn a_busy_tone_and_an_announcement_of_a_wrong_number_are_failures() {
    with("", async |site, [ann, bob]| {
        assert_eq!(fails(ann, &format!("tel:030{}7", ann.phone)).await, "busy");
        lab_command(site.lab, &format!("cli database put DND {} YES", bob.phone));
        assert_eq!(fails(ann, &bob.line()).await, "busy");
        assert_eq!(fails(ann, "tel:4999").await, "destNotObtainable");
    });
}

#[test]
#[ignore = "needs Asterisk and root"]
fn a_busy_colleague_with_voicemail_is_no_failure() {
    with("", async |site, [ann, bob]| {
        lab_command(site.lab, &format!("cli database put AMPUSER {}/ringtimer 3", bob.phone));
        bob.at_phone("mode busy");
        let call = done(ann.make_call(&bob.line()).await);
        ann.talks_to(&[bob]).await;
        done(ann.hang_up(&call).await);
    });
}

#[test]
#[ignore = "needs Asterisk and root"]
fn a_caller_in_a_queue_is_connected_to_it_and_then_to_the_agent() {
    with("", async |_, [ann, agent]| {
        let queue = format!("62{}", agent.phone);
        let call = done(ann.make_call(&format!("tel:{queue}")).await);
        let ringing = agent.shows_one(Alerting).await;
        ann.talks_to_numbers(&[&queue]).await;
        done(agent.answer(&ringing).await);
        assert_eq!(ann.talks_to(&[agent]).await, call);
        done(ann.hang_up(&call).await);
    });
}

#[test]
#[ignore = "needs Asterisk and root"]
fn a_gateway_that_connects_while_calls_ring_finds_their_parties() {
    with("", async |site, [ann, bob]| {
        let call = done(ann.make_call(&format!("tel:61{}", bob.phone)).await);
        let ringing = bob.shows_one(Alerting).await;
        let (_first, ann_again) = site.second_gateway(ann).await;
        let (_second, bob_again) = site.second_gateway(bob).await;
        assert_eq!(ann_again.shows_one(Ringing).await, call);
        assert_eq!(ann_again.parties_of(&call), [format!("61{}", bob.phone)].into());
        assert_eq!(bob_again.shows_one(Alerting).await, ringing);
        done(bob_again.answer(&ringing).await);
        ann_again.talks_to(&[bob]).await;
        bob_again.talks_to(&[ann]).await;
        done(ann.hang_up(&ann.shows_one(Talking).await).await);
    });
}
