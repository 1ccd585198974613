//! The client can do what its phone may do, and no more.

use lyncpin_lab::client::Phase::{Alerting, Failed, Held, Talking};

use super::generated::Plan;
use super::rig::{Wanted, done, refused, with_all, with_on};

fn at<'a>(special: &'a [(&'a str, usize)]) -> Wanted<'a> {
    Wanted { special, ..Wanted::default() }
}

#[test]
#[ignore = "needs Asterisk and root"]
fn a_phone_that_may_only_call_inside_reaches_the_provider_in_no_way() {
    for special in [("4101", 4101), ("4102", 4102)] {
        with_all(at(&[special]), async |site, [ann, bob]| {
            let number = format!("0088{}0", ann.phone);
            let barred = format!("tel:{number}");
            ann.shows_call(&done(ann.make_call(&barred).await), Failed).await;
            ann.shows(&[]).await;

            let customer = ann.customer();
            customer.dial(&ann.phone);
            done(ann.deflect(&ann.shows_one(Alerting).await, &barred).await);
            customer.has(&[]).await;
            ann.shows(&[]).await;
            let (customer, call) = ann.takes_call("").await;
            done(ann.blind_transfer(&call, &barred).await);
            customer.has(&[]).await;
            assert_eq!(site.dialled(&number), 0);
            assert_eq!(refused(ann.forward(Some(&barred)).await), "privilegeViolationCalledDevice");
            done(ann.forward(Some(&bob.line())).await);
        });
    }
}

#[test]
#[ignore = "needs Asterisk and root"]
fn a_transfer_uses_the_transfer_context_of_the_channel() {
    with_all(at(&[("4103", 4103)]), async |_, [ann, bob]| {
        let (customer, call) = ann.takes_call("").await;
        assert_eq!(refused(ann.blind_transfer(&call, "tel:*15000").await), "invalidDestination");
        done(ann.blind_transfer(&call, &bob.line()).await);
        bob.shows_one(Alerting).await;
        customer.act("hangup");
    });
}

#[test]
#[ignore = "needs Asterisk and root"]
fn a_rule_for_the_phones_caller_id_applies_and_an_unknown_number_is_refused() {
    with_all(at(&[("4107", 4107)]), async |_, [ann]| {
        assert_eq!(refused(ann.make_call("tel:4999").await), "invalidCalledDeviceID");
        done(ann.make_call("tel:03041070").await);
        done(ann.hang_up(&ann.talks_to_numbers(&["03041070"]).await).await);
    });
}

#[test]
#[ignore = "needs Asterisk and root"]
fn a_configured_context_overrides_that_of_the_phone() {
    with_all(Wanted { cti: "dial_context = \"from-internal\"", ..at(&[("4110", 4110)]) }, async |_, [ann]| {
        done(ann.make_call("tel:03041100").await);
        done(ann.hang_up(&ann.shows_one(Talking).await).await);
    });
}

#[test]
#[ignore = "needs Asterisk and root"]
fn a_phone_that_may_not_transfer_cannot_in_the_client_either() {
    with_all(at(&[("4124", 4124)]), async |_, [ann, bob]| {
        let (customer, held) = ann.takes_call("").await;
        assert_eq!(refused(ann.blind_transfer(&held, &bob.line()).await), "requestIncompatibleWithDevice");
        let active = done(ann.consult(&held, &bob.line()).await);
        done(bob.answer(&bob.shows_one(Alerting).await).await);
        ann.shows(&[Held, Talking]).await;
        assert_eq!(refused(ann.transfer(&held, &active).await), "requestIncompatibleWithDevice");
        done(ann.hang_up(&active).await);
        customer.act("hangup");
    });
}

#[test]
#[ignore = "needs Asterisk and root"]
fn the_site_decides_who_may_forward_to_outside_numbers() {
    let lab = Plan::default().start();
    for (is_freepbx, cti, allowed) in [
        (true, "", [false, true]),
        (false, "astdb = \"always=CF\"", [false, false]),
        (true, "forward_outside = [\"none\"]", [false, false]),
        (true, "forward_outside = [\"lobby\"]", [true, false]),
        (false, "astdb = \"always=CF\"\nforward_outside = [\"all\"]", [true, true]),
    ] {
        with_on(&lab, Wanted { is_freepbx, cti, ..at(&[("4101", 4101)]) }, async |_, [lobby, staff]| {
            for (person, is_allowed) in [lobby, staff].into_iter().zip(allowed) {
                for number in ["tel:00881612345", "tel:11880"] {
                    assert_eq!(person.forward(Some(number)).await.unwrap().is_done(), is_allowed, "{cti} {number}");
                }
            }
            done(lobby.forward(Some(&staff.line())).await);
        });
    }
}
