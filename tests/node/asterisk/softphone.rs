//! The real softphone baresip as the desk phone. It has no remote control, ends a call on a NOTIFY that it does not
//! know, and holds its first call when it takes a second one.

use lyncpin_lab::client::Phase::{Alerting, Held, Initiated, Talking};

use super::rig::{Person, Site, done, with};
use super::site::{Phone, channels};
use crate::support::asterisk::lab_command;
use crate::support::programs::{Program, require};
use crate::support::wait::until;

fn baresip<'a>(site: &Site<'a>, person: &Person<'_>) -> Phone<'a> {
    require(Program::Baresip);
    let name = format!("{}~baresip", person.phone);
    lab_command(site.lab, &format!("baresip {name}"));
    Phone::named(site.lab, &name)
}

#[test]
#[ignore = "needs Asterisk, baresip and root"]
fn a_call_taken_at_baresip_beside_a_desk_phone_is_held_and_transferred() {
    with("", async |site, [ann, bob]| {
        let (softphone, customer) = (baresip(site, ann), ann.customer());
        customer.dial(&ann.phone);
        softphone.has(&["ringing"]).await;
        let call = ann.shows_one(Alerting).await;
        softphone.act("answer");
        ann.talks_to_numbers(&[&customer.number]).await;
        done(ann.hold(&call).await);
        ann.shows_one(Held).await;
        done(ann.retrieve(&call).await);
        done(ann.blind_transfer(&call, &bob.line()).await);
        softphone.has(&[]).await;
        done(bob.answer(&bob.shows_one(Alerting).await).await);
        done(bob.hang_up(&bob.talks_to_numbers(&[&customer.number]).await).await);
    });
}

#[test]
#[ignore = "needs Asterisk, baresip and root"]
fn after_a_consultation_baresip_is_back_with_the_caller_from_the_client_and_from_its_own_key() {
    with("", async |site, [ann, bob]| {
        let (softphone, customer) = (baresip(site, ann), ann.customer());
        ann.desk().unregister().await;
        customer.act("mode audio");
        customer.dial(&ann.phone);
        softphone.has(&["ringing"]).await;
        softphone.act("answer");
        let held = ann.shows_one(Talking).await;
        for is_from_client in [true, false] {
            let active = done(ann.consult(&held, &bob.line()).await);
            ann.shows(&[Held, Initiated]).await;
            softphone.has(&["up", "ringing"]).await;
            softphone.act("answer");
            done(bob.answer(&bob.shows_one(Alerting).await).await);
            ann.shows(&[Held, Talking]).await;
            let own = || channels(site.lab, &format!("PJSIP/{}-", ann.phone));
            until("baresip holds its first call", || own().iter().any(|channel| channel["state"] == "Held")).await;
            customer.hears("music").await;
            if is_from_client {
                done(ann.reconnect(&active, &held).await);
            } else {
                softphone.act("hangup");
            }
            assert_eq!(ann.shows_one(Talking).await, held);
            bob.shows(&[]).await;
            let bridge = own()[0]["bridge"].clone();
            until("the music has left", || {
                channels(site.lab, "").iter().filter(|one| one["bridge"] == bridge).count() == 2
            })
            .await;
        }
        customer.act("hangup");
    });
}
