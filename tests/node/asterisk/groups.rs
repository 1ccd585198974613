//! Calls that ring several phones: ring groups, ring groups over Local channels, queues.

use lyncpin_lab::client::Phase::{Alerting, Talking};

use super::rig::{done, with};

/// `group` is `*1`, `*2` or `*3` in the lab's dial plan: the first phone and the next one ring.
fn one_answers_for_all(group: &str) {
    with("", async |site, [ann, bob]| {
        for (taker, other) in [(ann, bob), (bob, ann)] {
            site.outside(&format!("dial {group}{} 0301234", ann.phone));
            let call = taker.shows_one(Alerting).await;
            other.shows_one(Alerting).await;
            assert_eq!(taker.parties_of(&call), ["0301234".to_owned()].into(), "the caller, and no Local channel");
            done(taker.answer(&call).await);
            taker.shows_one(Talking).await;
            taker.phone_has(&["up"]).await;
            other.shows(&[]).await;
            other.phone_has(&[]).await;
            done(taker.hold(&call).await);
            taker.phone_has(&["held"]).await;
            done(taker.retrieve(&call).await);
            taker.phone_has(&["up"]).await;
            done(taker.hang_up(&call).await);
            taker.shows(&[]).await;
        }
    });
}

#[test]
#[ignore = "needs Asterisk and root"]
fn in_a_ring_group_one_answers_for_all() {
    one_answers_for_all("*1");
}

#[test]
#[ignore = "needs Asterisk and root"]
fn in_a_ring_group_over_local_channels_one_answers_for_all() {
    one_answers_for_all("*2");
}

#[test]
#[ignore = "needs Asterisk and root"]
fn in_a_queue_one_answers_for_all() {
    one_answers_for_all("*3");
}

#[test]
#[ignore = "needs Asterisk and root"]
fn a_forwarded_call_names_the_phone_that_was_called() {
    with("", async |_, [ann, bob]| {
        ann.at_phone(&format!("forward {}", bob.phone));
        for (dialled, redirection) in [(ann, format!("NumberDialed({:?})", ann.line())), (bob, "NotRequired".into())] {
            let customer = dialled.customer();
            customer.dial(&dialled.phone);
            let call = bob.shows_one(Alerting).await;
            // A call keeps its last event.
            let shown = format!("{:?}", bob.view().call(&call));
            assert!(shown.contains(&format!("last_redirection: {redirection}")), "{shown}");
            customer.act("hangup");
            bob.shows(&[]).await;
        }
    });
}
