//! Calls that change their parties: consultation, transfer, conference, deflection.

use lyncpin::client::Phase::{Alerting, Held, Ringing, Talking};

use super::rig::{Person, done, talk, with};

/// Ann holds a call with Bob and consults Carol.
async fn consult(ann: &Person<'_>, bob: &Person<'_>, carol: &Person<'_>) -> [String; 2] {
    let (first, _) = talk(ann, bob).await;
    let second = done(ann.consult(&first, &carol.line()).await);
    assert_eq!(ann.shows(&[Held, Ringing]).await, [first.clone(), second.clone()]);
    carol.shows_one(Alerting).await;
    [first, second]
}

#[test]
fn a_consultation_call_is_transferred() {
    with("", async |_, [ann, bob, carol]| {
        let [held, active] = consult(ann, bob, carol).await;
        done(carol.answer(&carol.shows_one(Alerting).await).await);
        ann.shows(&[Held, Talking]).await;
        done(ann.transfer(&held, &active).await);
        ann.shows(&[]).await;
        ann.phone_has(&[]).await;
        let theirs = bob.talks_to(&[carol]).await;
        carol.talks_to(&[bob]).await;
        bob.phone_has(&["up"]).await;
        carol.phone_has(&["up"]).await;
        done(bob.hang_up(&theirs).await);
    });
}

#[test]
fn a_call_is_transferred_to_a_phone_that_still_rings() {
    with("", async |_, [ann, bob, carol]| {
        let [held, active] = consult(ann, bob, carol).await;
        done(ann.transfer(&held, &active).await);
        ann.shows(&[]).await;
        ann.phone_has(&[]).await;
        carol.phone_has(&["ringing"]).await;
        done(carol.answer(&carol.shows_one(Alerting).await).await);
        bob.talks_to(&[carol]).await;
        done(carol.hang_up(&carol.talks_to(&[bob]).await).await);
    });
}

#[test]
fn a_call_is_transferred_in_one_step() {
    with("", async |_, [ann, bob, carol]| {
        let (call, _) = talk(ann, bob).await;
        done(ann.blind_transfer(&call, &carol.line()).await);
        ann.shows(&[]).await;
        ann.phone_has(&[]).await;
        done(carol.answer(&carol.shows_one(Alerting).await).await);
        carol.talks_to(&[bob]).await;
        done(bob.hang_up(&bob.talks_to(&[carol]).await).await);
    });
}

#[test]
fn transfers_with_the_phones_own_keys_are_shown_in_lync() {
    with("", async |_, [ann, bob, carol]| {
        talk(ann, bob).await;
        ann.is_joined().await;
        ann.at_phone(&format!("transfer {}", carol.phone));
        ann.shows(&[]).await;
        done(carol.answer(&carol.shows_one(Alerting).await).await);
        bob.talks_to(&[carol]).await;
        // And back, with a consultation first.
        bob.at_phone("hold");
        bob.shows_one(Held).await;
        bob.at_phone(&format!("dial {}", ann.phone));
        done(ann.answer(&ann.shows_one(Alerting).await).await);
        bob.shows(&[Held, Talking]).await;
        bob.is_joined().await;
        bob.at_phone("join");
        bob.shows(&[]).await;
        carol.talks_to(&[ann]).await;
        done(ann.hang_up(&ann.talks_to(&[carol]).await).await);
    });
}

#[test]
fn three_talk_together_until_all_but_one_have_left() {
    with("", async |_, [ann, bob, carol]| {
        let [held, active] = consult(ann, bob, carol).await;
        done(carol.answer(&carol.shows_one(Alerting).await).await);
        ann.shows(&[Held, Talking]).await;
        done(ann.conference(&held, &active).await);
        let call = ann.talks_to(&[bob, carol]).await;
        bob.talks_to(&[ann, carol]).await;
        carol.talks_to(&[ann, bob]).await;
        for one in [ann, bob, carol] {
            one.phone_has(&["up"]).await;
        }
        done(ann.hang_up(&call).await);
        ann.phone_has(&[]).await;
        carol.talks_to(&[bob]).await;
        done(bob.hang_up(&bob.talks_to(&[carol]).await).await);
    });
}

#[test]
fn a_ringing_call_is_deflected() {
    with("", async |site, [ann, bob]| {
        site.outside(&format!("dial {} 0301234", ann.phone));
        done(ann.deflect(&ann.shows_one(Alerting).await, &bob.line()).await);
        ann.shows(&[]).await;
        ann.phone_has(&[]).await;
        let call = bob.shows_one(Alerting).await;
        assert_eq!(bob.parties_of(&call), ["0301234".to_owned()].into());
        done(bob.answer(&call).await);
        bob.shows_one(Talking).await;
        done(bob.hang_up(&call).await);
    });
}

/// Otherwise Asterisk would drop the caller, although `Redirect` reports success.
#[test]
fn a_call_is_not_lost_to_a_number_that_does_not_exist() {
    with("", async |_, [ann, bob]| {
        let (call, theirs) = talk(ann, bob).await;
        assert!(!ann.blind_transfer(&call, "tel:4999").await.unwrap().is_done());
        assert!(!ann.make_call("tel:4999").await.unwrap().is_done());
        ann.shows_one(Talking).await;
        bob.phone_has(&["up"]).await;
        done(bob.hang_up(&theirs).await);

        ann.at_phone(&format!("dial {}", bob.phone));
        let rings = bob.shows_one(Alerting).await;
        assert!(!bob.deflect(&rings, "tel:4999").await.unwrap().is_done());
        bob.phone_has(&["ringing"]).await;
        done(bob.answer(&rings).await);
        done(bob.hang_up(&bob.shows_one(Talking).await).await);
    });
}
