//! Calls that change their parties: consultation, transfer, conference, deflection.

use lyncpin_lab::client::Phase::{Alerting, Held, Ringing, Talking};

use super::generated::Plan;
use super::rig::{Person, Wanted, done, refused, talk, with, with_all, with_on};
use super::site::{Phone, call_records, queue_log, until_queue_log, until_stored};
use crate::support::asterisk::{PATIENCE, lab_command};
use crate::support::users::number_in;
use crate::support::wait::until;

/// Ann holds a call with Bob and consults Carol.
async fn consult(ann: &Person<'_>, bob: &Person<'_>, carol: &Person<'_>) -> [String; 2] {
    let (first, _) = talk(ann, bob).await;
    let second = done(ann.consult(&first, &carol.line()).await);
    assert_eq!(ann.shows(&[Held, Ringing]).await, [first.clone(), second.clone()]);
    carol.shows_one(Alerting).await;
    [first, second]
}

/// Waits for a ringing call from this number.
async fn rings_from(person: &Person<'_>, number: &str) -> String {
    let is_from =
        |call: &&lyncpin_lab::client::Call| call.calling.as_device().is_some_and(|caller| number_in(caller) == number);
    let found = person.until(PATIENCE, |view| Some(view.calls().iter().find(is_from)?.id.clone())).await;
    found.unwrap_or_else(|| panic!("{:#?} has no call from {number}", person.view().calls()))
}

#[test]
#[ignore = "needs Asterisk and root"]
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
#[ignore = "needs Asterisk and root"]
fn a_call_is_transferred_to_a_phone_that_still_rings() {
    with("", async |_, [ann, bob, carol]| {
        let [held, active] = consult(ann, bob, carol).await;
        done(ann.transfer(&held, &active).await);
        ann.shows(&[]).await;
        ann.phone_has(&[]).await;
        done(carol.answer(&rings_from(carol, &bob.phone).await).await);
        bob.talks_to(&[carol]).await;
        done(carol.hang_up(&carol.talks_to(&[bob]).await).await);
    });
}

#[test]
#[ignore = "needs Asterisk and root"]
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
#[ignore = "needs Asterisk and root"]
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
#[ignore = "needs Asterisk and root"]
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
#[ignore = "needs Asterisk and root"]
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

/// Not even the catch-all matches the number. Asterisk would drop the caller.
#[test]
#[ignore = "needs Asterisk and root"]
fn a_call_is_not_lost_to_a_number_that_does_not_exist() {
    with("", async |_, [ann, bob]| {
        let (call, theirs) = talk(ann, bob).await;
        assert!(!ann.blind_transfer(&call, "tel:*4999").await.unwrap().is_done());
        ann.shows_one(Talking).await;
        bob.phone_has(&["up"]).await;
        done(bob.hang_up(&theirs).await);

        ann.at_phone(&format!("dial {}", bob.phone));
        let rings = bob.shows_one(Alerting).await;
        assert!(!bob.deflect(&rings, "tel:*4999").await.unwrap().is_done());
        bob.phone_has(&["ringing"]).await;
        done(bob.answer(&rings).await);
        done(bob.hang_up(&bob.shows_one(Talking).await).await);
    });
}

#[test]
#[ignore = "needs Asterisk and root"]
fn a_caller_who_is_transferred_before_the_answer_reaches_voicemail() {
    with("", async |site, [ann, bob, carol]| {
        for (colleague, declines) in [(bob, false), (carol, true)] {
            lab_command(site.lab, &format!("cli database put AMPUSER {}/ringtimer 3", colleague.phone));
            let (customer, held) = ann.takes_call("").await;
            let active = done(ann.consult(&held, &colleague.line()).await);
            ann.shows(&[Held, Ringing]).await;
            done(ann.transfer(&held, &active).await);
            if declines {
                done(colleague.hang_up(&rings_from(colleague, &customer.number).await).await);
            }
            until_stored(site.lab, &format!("VOICEMAIL {}", colleague.phone), &customer.number).await;
            colleague.phone_has(&[]).await;
            customer.has(&["up"]).await;
            customer.act("hangup");
            ann.shows(&[]).await;
        }
    });
}

#[test]
#[ignore = "needs Asterisk and root"]
fn a_caller_is_transferred_to_a_group_that_rings_and_to_a_queue_that_waits() {
    with("", async |site, [ann, bob, carol]| {
        let (customer, held) = ann.takes_call("").await;
        let active = done(ann.consult(&held, &format!("tel:*1{}", bob.phone)).await);
        carol.shows_one(Alerting).await;
        bob.shows_one(Alerting).await;
        done(ann.transfer(&held, &active).await);
        done(carol.answer(&rings_from(carol, &customer.number).await).await);
        assert_eq!(bob.desk().count("missed"), 0);

        let held = carol.talks_to_numbers(&[&customer.number]).await;
        let active = done(carol.consult(&held, &format!("tel:64{}", ann.phone)).await);
        carol.shows(&[Held, Talking]).await;
        // `Answer()` waits for audio before the dial plan goes on to the queue.
        until_queue_log(site.lab, &ann.phone, &["ENTERQUEUE"]).await;
        done(carol.transfer(&held, &active).await);
        // The customer enters while the consultation leaves, each in a thread of its own.
        until("the customer has taken the consultation's place in the queue", || {
            let mut events = queue_log(site.lab, &ann.phone);
            events.sort();
            events == ["ABANDON", "ENTERQUEUE", "ENTERQUEUE"]
        })
        .await;
        carol.shows(&[]).await;
        customer.has(&["up"]).await;
        customer.act("hangup");
    });
}

#[test]
#[ignore = "needs Asterisk and root"]
fn a_transferred_queue_call_stays_in_its_queue_and_keeps_its_records() {
    with("audio", async |site, [ann, bob]| {
        let (customer, held) = ann.takes_call("62").await;
        let active = done(ann.consult(&held, &bob.line()).await);
        done(bob.answer(&bob.shows_one(Alerting).await).await);
        ann.shows(&[Held, Talking]).await;
        done(ann.transfer(&held, &active).await);
        let call = bob.talks_to_numbers(&[&customer.number]).await;
        customer.hears("voice").await;
        assert_eq!(queue_log(site.lab, &ann.phone), ["ENTERQUEUE", "CONNECT"]);
        done(bob.hang_up(&call).await);
        customer.has(&[]).await;
        until_queue_log(site.lab, &ann.phone, &["ENTERQUEUE", "CONNECT", "COMPLETEAGENT"]).await;
        let queue = format!("62{}", ann.phone);
        assert_eq!(
            call_records(site.lab, &customer.number, 3).await,
            [&*ann.phone, &*ann.phone, &*queue].map(|to| format!("{to} ANSWERED"))
        );
    });
}

#[test]
#[ignore = "needs Asterisk and root"]
fn a_queue_without_local_channels_is_only_transferred_if_the_site_accepts_its_log() {
    for cti in ["", "side_effects = [\"transfer\"]"] {
        with_all(Wanted { cti, ..Wanted::default() }, async |_, [ann, bob]| {
            let (customer, held) = ann.takes_call("63").await;
            let active = if cti.is_empty() {
                assert_eq!(refused(ann.consult(&held, &bob.line()).await), "privilegeViolationSpecifiedDevice");
                done(ann.hold(&held).await);
                done(ann.make_call(&bob.line()).await)
            } else {
                done(ann.consult(&held, &bob.line()).await)
            };
            done(bob.answer(&bob.shows_one(Alerting).await).await);
            ann.shows(&[Held, Talking]).await;
            if cti.is_empty() {
                assert_eq!(refused(ann.transfer(&held, &active).await), "privilegeViolationSpecifiedDevice");
                done(ann.hang_up(&active).await);
            } else {
                done(ann.transfer(&held, &active).await);
                bob.talks_to_numbers(&[&customer.number]).await;
            }
            customer.act("hangup");
        });
    }
}

#[test]
#[ignore = "needs Asterisk and root"]
fn an_agent_behind_a_local_pair_sees_the_caller_who_was_transferred_at_the_phone() {
    with("", async |_, [ann, agent]| {
        let (customer, _) = ann.takes_call("").await;
        ann.at_phone("hold");
        ann.shows_one(Held).await;
        ann.at_phone(&format!("dial 62{}", agent.phone));
        done(agent.answer(&agent.shows_one(Alerting).await).await);
        agent.talks_to(&[ann]).await;
        ann.is_joined().await;
        ann.at_phone("join");
        let call = agent.talks_to_numbers(&[&customer.number]).await;
        done(agent.hold(&call).await);
        done(agent.hang_up(&agent.shows_one(Held).await).await);
    });
}

#[test]
#[ignore = "needs Asterisk and root"]
fn a_conference_gets_a_fourth_party() {
    for mode in ["audio", "audio plain"] {
        with(mode, async |_, [ann, bob, carol]| {
            let (customer, mut call) = ann.takes_call("").await;
            let mut parties = vec![customer.number.clone()];
            for added in [bob, carol] {
                let active = done(ann.consult(&call, &added.line()).await);
                added.shows_one(Alerting).await;
                added.at_phone("answer");
                ann.shows(&[Held, Talking]).await;
                done(ann.conference(&call, &active).await);
                parties.push(added.phone.clone());
                call = ann.talks_to_numbers(&parties).await;
            }
            bob.talks_to_numbers(&[&customer.number, &ann.phone, &carol.phone]).await;
            customer.hears("voice").await;
            done(ann.clear_call(&call).await);
            customer.has(&[]).await;
        });
    }
}

#[test]
#[ignore = "needs Asterisk and root"]
fn the_last_guest_of_a_conference_hears_music_and_is_transferred() {
    with("audio", async |_, [ann, bob, carol]| {
        let (customer, held) = ann.takes_call("").await;
        let active = done(ann.consult(&held, &bob.line()).await);
        done(bob.answer(&bob.shows_one(Alerting).await).await);
        ann.shows(&[Held, Talking]).await;
        done(ann.conference(&held, &active).await);
        done(bob.hang_up(&bob.talks_to_numbers(&[&customer.number, &ann.phone]).await).await);
        let call = ann.talks_to_numbers(&[&customer.number]).await;
        done(ann.hold(&call).await);
        customer.hears("music").await;
        done(ann.blind_transfer(&call, &carol.line()).await);
        done(carol.answer(&carol.shows_one(Alerting).await).await);
        done(carol.hang_up(&carol.talks_to_numbers(&[&customer.number]).await).await);
        customer.has(&[]).await;
    });
}

#[test]
#[ignore = "needs Asterisk and root"]
fn a_redirect_takes_no_caller_from_a_queue_unless_the_site_accepts_it() {
    for cti in ["", "side_effects = [\"redirect\"]"] {
        with_all(Wanted { cti, ..Wanted::default() }, async |_, [ann, carol]| {
            let customer = ann.customer();
            customer.dial(&format!("63{}", ann.phone));
            let call = ann.shows_one(Alerting).await;
            if cti.is_empty() {
                assert_eq!(refused(ann.deflect(&call, &carol.line()).await), "privilegeViolationSpecifiedDevice");
                ann.phone_has(&["ringing"]).await;
            } else {
                done(ann.deflect(&call, &carol.line()).await);
                carol.shows_one(Alerting).await;
            }
            customer.act("hangup");
        });
    }
}

#[test]
#[ignore = "needs Asterisk and root"]
fn an_agent_redirects_a_call_without_taking_it_from_the_queue() {
    with("", async |site, [agent, bob]| {
        let customer = agent.customer();
        customer.dial(&format!("62{}", agent.phone));
        done(agent.deflect(&agent.shows_one(Alerting).await, &bob.line()).await);
        done(bob.answer(&rings_from(bob, &customer.number).await).await);
        until_queue_log(site.lab, &agent.phone, &["ENTERQUEUE", "CONNECT"]).await;
        customer.act("hangup");
    });
}

#[test]
#[ignore = "needs Asterisk and root"]
fn an_outside_number_is_not_dialled_again_in_the_callers_name() {
    let extensions = "exten => _91X./_5XXX,1,Dial(PJSIP/${EXTEN:2}@1234567,60)\n\
                      exten => _92X./_5XXX,1,Ringing()\n same => n,Wait(5)\n\
                      exten => _93X./_5XXX,1,Answer()\n same => n,Read(PIN,,4,,1,60)\n\
                      exten => 4990,1,Dial(Local/9101715552@from-internal)\n";
    let lab = Plan { extensions: extensions.to_owned(), ..Plan::default() }.start();
    for is_freepbx in [true, false] {
        with_on(&lab, Wanted { is_freepbx, ..Wanted::default() }, async |site, [ann]| {
            let (mobile, before) = (Phone::outside(&lab, "01715552"), site.dialled("01715552"));
            let (customer, held) = ann.takes_call("").await;
            // Routes that have not dialled yet, and a short number for the mobile.
            for (number, phase) in [("9201715552", None), ("9301715552", Some(Talking)), ("4990", Some(Ringing))] {
                let active = done(ann.consult(&held, &format!("tel:{number}")).await);
                ann.phone_has(&["held", "up"]).await;
                if let Some(phase) = phase {
                    ann.shows_call(&active, phase).await;
                }
                refused(ann.transfer(&held, &active).await);
                done(ann.reconnect(&active, &held).await);
                mobile.has(&[]).await;
            }
            let active = done(ann.consult(&held, "tel:9101715552").await);
            ann.shows(&[Held, Ringing]).await;
            assert_eq!(refused(ann.transfer(&held, &active).await), "requestIncompatibleWithConnection");
            mobile.act("answer");
            ann.shows(&[Held, Talking]).await;
            done(ann.transfer(&held, &active).await);
            ann.phone_has(&[]).await;
            customer.has(&["up"]).await;
            assert_eq!(site.dialled(&mobile.number), before + 2);
            customer.act("hangup");
            mobile.has(&[]).await;
        });
    }
}
