//! Calls of two users: placed in Lync, at the phone and from outside, and answered, held and ended on either side.

use lyncpin_lab::client::Phase::{Alerting, Held, Ringing, Talking};

use super::rig::{done, talk, with};
use super::site::until_stored;
use crate::support::wait::until;

#[test]
#[ignore = "needs Asterisk and root"]
fn a_call_placed_in_lync_makes_the_own_phone_pick_up_and_the_other_one_ring() {
    with("", async |_, [ann, bob]| {
        let call = done(ann.make_call(&bob.line()).await);
        assert_eq!(ann.shows_one(Ringing).await, call);
        let theirs = bob.shows_one(Alerting).await;
        ann.phone_has(&["up"]).await;
        bob.phone_has(&["ringing"]).await;
        assert_eq!(bob.phone_calls()[0].party, ann.phone, "the number on bob's phone");
        assert_eq!(ann.events_of(&call), ["ServiceInitiatedEvent", "OriginatedEvent", "DeliveredEvent"]);
        assert_eq!(bob.parties_of(&theirs), [ann.phone.clone()].into());

        done(bob.answer(&theirs).await);
        ann.shows_one(Talking).await;
        bob.shows_one(Talking).await;
        bob.phone_has(&["up"]).await;
        assert_eq!(ann.events_of(&call).last(), Some(&"EstablishedEvent"));
        assert_eq!(ann.parties_of(&call), [bob.phone.clone()].into());
        done(ann.hang_up(&call).await);
    });
}

#[test]
#[ignore = "needs Asterisk and root"]
fn a_call_dialled_and_answered_at_the_phones_is_shown_in_lync() {
    with("", async |_, [ann, bob]| {
        ann.at_phone(&format!("dial {}", bob.phone));
        ann.shows_one(Ringing).await;
        bob.shows_one(Alerting).await;
        bob.at_phone("answer");
        let call = ann.shows_one(Talking).await;
        bob.shows_one(Talking).await;
        let events = ["ServiceInitiatedEvent", "OriginatedEvent", "DeliveredEvent", "EstablishedEvent"];
        assert_eq!(ann.events_of(&call), events);
        bob.at_phone("hangup");
    });
}

#[test]
#[ignore = "needs Asterisk and root"]
fn a_call_from_outside_shows_the_callers_number() {
    with("", async |site, [ann]| {
        site.outside(&format!("dial {} 0301234", ann.phone));
        let call = ann.shows_one(Alerting).await;
        assert_eq!(ann.parties_of(&call), ["0301234".to_owned()].into());
        done(ann.answer(&call).await);
        ann.shows_one(Talking).await;
        ann.phone_has(&["up"]).await;
        done(ann.hang_up(&call).await);
    });
}

#[test]
#[ignore = "needs Asterisk and root"]
fn a_call_to_an_outside_number_is_dialled_once() {
    with("", async |site, [ann]| {
        let number = format!("+4930{}0", ann.phone);
        let call = done(ann.make_call(&format!("tel:{number}")).await);
        assert_eq!(ann.shows_one(Talking).await, call);
        assert_eq!(site.dialled(&number), 1);
        done(ann.hang_up(&call).await);
    });
}

#[test]
#[ignore = "needs Asterisk and root"]
fn a_ringing_call_that_is_declined_in_lync_stops_ringing() {
    with("", async |site, [ann]| {
        site.outside(&format!("dial {}", ann.phone));
        let call = ann.shows_one(Alerting).await;
        done(ann.hang_up(&call).await);
        ann.phone_has(&[]).await;
    });
}

#[test]
#[ignore = "needs Asterisk and root"]
fn a_call_is_held_and_resumed_in_lync() {
    with("", async |_, [ann, bob]| {
        let (call, theirs) = talk(ann, bob).await;
        done(ann.hold(&call).await);
        ann.shows_one(Held).await;
        ann.phone_has(&["held"]).await;
        bob.shows_one(Talking).await;
        done(ann.retrieve(&call).await);
        ann.shows_one(Talking).await;
        ann.phone_has(&["up"]).await;
        // The other side, too.
        done(bob.hold(&theirs).await);
        bob.phone_has(&["held"]).await;
        done(bob.retrieve(&theirs).await);
        bob.shows_one(Talking).await;
        done(bob.hang_up(&theirs).await);
    });
}

#[test]
#[ignore = "needs Asterisk and root"]
fn hold_and_resume_at_the_phone_are_shown_in_lync() {
    with("", async |_, [ann, bob]| {
        talk(ann, bob).await;
        bob.at_phone("hold");
        bob.shows_one(Held).await;
        bob.at_phone("resume");
        bob.shows_one(Talking).await;
        ann.at_phone("hangup");
    });
}

#[test]
#[ignore = "needs Asterisk and root"]
fn two_calls_are_alternated() {
    with("", async |site, [ann, bob]| {
        let (first, _) = talk(ann, bob).await;
        done(ann.hold(&first).await);
        site.outside(&format!("dial {}", ann.phone));
        let both = ann.shows(&[Held, Alerting]).await;
        assert_eq!(both[0], first);
        done(ann.answer(&both[1]).await);
        ann.shows(&[Held, Talking]).await;
        done(ann.alternate(&first, &both[1]).await);
        ann.shows_call(&first, Talking).await;
        ann.shows_call(&both[1], Held).await;
        ann.phone_has(&["held", "up"]).await;
        assert_eq!(ann.phone_calls()[0].state, "up", "the older call is the active one again");
        done(ann.hang_up(&both[1]).await);
        assert_eq!(ann.shows_one(Talking).await, first);
        done(ann.hang_up(&first).await);
    });
}

#[test]
#[ignore = "needs Asterisk and root"]
fn digits_reach_the_other_phone_in_their_order() {
    with("", async |_, [ann, bob]| {
        let (call, _) = talk(ann, bob).await;
        done(ann.send_digits(&call, "12*#").await);
        until("bob's phone gets the digits", || bob.phone_calls().first().is_some_and(|call| call.digits == "12*#"))
            .await;
        assert_eq!(ann.phone_calls()[0].digits, "", "nothing beeps in ann's ear");
        done(ann.hang_up(&call).await);
    });
}

#[test]
#[ignore = "needs Asterisk and root"]
fn digits_reach_a_menu_which_can_be_held_for_a_second_call() {
    with("", async |site, [ann, bob]| {
        let menu = done(ann.make_call(&format!("tel:66{}", ann.phone)).await);
        ann.shows_call(&menu, Talking).await;
        done(ann.send_digits(&menu, "1123").await);
        until_stored(site.lab, &format!("PIN {}", ann.phone), "1123").await;

        bob.at_phone(&format!("dial {}", ann.phone));
        let second = ann.shows(&[Talking, Alerting]).await.remove(1);
        done(ann.answer(&second).await);
        assert_eq!(ann.shows(&[Held, Talking]).await, [menu.clone(), second.clone()]);
        done(ann.reconnect(&second, &menu).await);
        done(ann.hang_up(&ann.shows_one(Talking).await).await);
    });
}

#[test]
#[ignore = "needs Asterisk and root"]
fn to_clear_a_call_in_a_room_ends_it_for_the_user_alone() {
    with("", async |_, [ann, bob]| {
        [ann, bob].iter().for_each(|one| one.at_phone(&format!("dial 65{}", ann.phone)));
        done(ann.clear_call(&ann.talks_to(&[bob]).await).await);
        done(bob.hang_up(&bob.talks_to_numbers(&[format!("65{}", ann.phone)]).await).await);
    });
}
