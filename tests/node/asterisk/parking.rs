//! Transfers to a parking lot. Asterisk accepts them before it has parked the caller.

use lyncpin_lab::client::Phase::{Held, Talking};

use super::generated::{PARK, Plan};
use super::rig::{Wanted, done, refused, with_on};
use super::site::until_value;
use crate::support::asterisk::lab_command;
use crate::support::asterisk_lab::Lab;
use crate::support::wait::until;

/// The name of the channel in this space, or nothing.
fn parked_in(lab: &Lab, space: usize) -> String {
    let answer = lab_command(lab, &format!("variable PARK_GET_CHANNEL({space},default)"));
    answer["value"].as_str().unwrap().to_owned()
}

#[test]
#[ignore = "needs Asterisk and root"]
fn a_caller_is_parked_beside_a_catch_all_and_stays_connected_if_the_lot_is_full() {
    // The lot's own number has no argument, like the first step of the catch-all. This one has.
    let extensions = "exten => 80,1,Park(default)\n".to_owned();
    let lab = Plan { extensions, parking_spaces: 1, ..Plan::default() }.start();
    with_on(&lab, Wanted { mode: "audio", ..Wanted::default() }, async |site, [ann, bob]| {
        let (first, call) = ann.takes_call("").await;
        done(ann.blind_transfer(&call, "tel:80").await);
        ann.shows(&[]).await;
        assert!(parked_in(site.lab, 701).starts_with("PJSIP/1234567-"));

        let (second, call) = bob.takes_call("").await;
        assert_eq!(refused(bob.blind_transfer(&call, "tel:80").await), "resourceBusy");
        assert_eq!(bob.talks_to_numbers(&[&second.number]).await, call);
        second.hears("voice").await;

        first.act("hangup");
        until_value(site.lab, "PARK_GET_CHANNEL(701,default)", "").await;
        done(bob.blind_transfer(&call, &format!("tel:{PARK}")).await);
        assert!(parked_in(site.lab, 701).starts_with("PJSIP/1234567-"));
        second.act("hangup");
    });
}

#[test]
#[ignore = "needs Asterisk and root"]
fn after_a_consultation_the_caller_waits_in_the_announced_space() {
    let lab = Plan::default().start();
    with_on(&lab, Wanted::default(), async |site, [ann, bob]| {
        let (customer, held) = ann.takes_call("").await;
        let active = done(ann.consult(&held, &format!("tel:{PARK}")).await);
        until("the consultation is parked", || !parked_in(site.lab, 701).is_empty()).await;
        ann.shows(&[Held, Talking]).await;
        done(ann.transfer(&held, &active).await);
        ann.phone_has(&[]).await;
        bob.at_phone("dial 701");
        done(bob.hang_up(&bob.talks_to_numbers(&[&customer.number]).await).await);
        customer.has(&[]).await;
    });
}
