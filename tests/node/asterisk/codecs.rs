//! Calls with G.729, for which Asterisk has no translator. It ends such a call if a third channel enters its bridge.

use lyncpin_lab::client::Phase::{Alerting, Held, Talking};

use super::generated::{Plan, replace};
use super::rig::{Wanted, done, refused, with_on};
use crate::support::asterisk::lab_command;

#[test]
#[ignore = "needs Asterisk and root"]
fn a_call_that_asterisk_cannot_mix_is_held_resumed_and_transferred_but_joins_no_conference() {
    let lab = Plan { codec: "g729", ..Plan::default() }.start();
    let wanted = Wanted { mode: "plain", cti: "side_effects = [\"answer\", \"resume\"]", ..Wanted::default() };
    with_on(&lab, wanted, async |_, [ann, bob]| {
        let (customer, held) = ann.takes_call("").await;
        done(ann.hold(&held).await);
        ann.shows_one(Held).await;
        done(ann.retrieve(&held).await);
        ann.talks_to_numbers(&[&customer.number]).await;

        ann.at_phone("hold");
        ann.shows_one(Held).await;
        done(ann.retrieve(&held).await);
        assert_eq!(ann.talks_to_numbers(&[&customer.number]).await, held);
        ann.phone_has(&["up"]).await;

        let active = done(ann.consult(&held, &bob.line()).await);
        done(bob.answer(&bob.shows_one(Alerting).await).await);
        ann.shows(&[Held, Talking]).await;
        assert_eq!(refused(ann.conference(&held, &active).await), "requestIncompatibleWithConnection");
        done(ann.transfer(&held, &active).await);
        done(bob.hang_up(&bob.talks_to_numbers(&[&customer.number]).await).await);
        customer.has(&[]).await;
    });
}

#[test]
#[ignore = "needs Asterisk and root"]
fn two_parties_without_a_common_codec_are_not_connected() {
    let lab = Plan { codec: "g729", ..Plan::default() }.start();
    with_on(&lab, Wanted::default(), async |_, [ann, bob]| {
        let (customer, held) = ann.takes_call("").await;
        ann.at_phone("hold");
        ann.shows_one(Held).await;
        replace(&lab, "pjsip.conf", "allow = g729", "allow = ulaw");
        lab_command(&lab, "cli module reload res_pjsip.so");
        ann.at_phone(&format!("dial {}", bob.phone));
        done(bob.answer(&bob.shows_one(Alerting).await).await);
        let active = ann.shows(&[Held, Talking]).await.remove(1);
        assert_eq!(refused(ann.transfer(&held, &active).await), "requestIncompatibleWithConnection");
        bob.phone_has(&["up"]).await;
        customer.has(&["up"]).await;
        done(ann.hang_up(&active).await);
        done(ann.hang_up(&held).await);
    });
}
