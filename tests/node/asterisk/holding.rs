//! Hold on phones without remote control, and on slow ones. The site must not notice that Asterisk does it.

use lyncpin_lab::client::Phase::{Held, Talking};

use super::rig::{Wanted, done, refused, talk, with, with_all, with_wanted};
use super::site::{call_records, channels, is_recorded, queue_log, until_queue_log, until_stored};
use crate::support::asterisk::{lab, lab_command};
use crate::support::wait::until;

#[test]
#[ignore = "needs Asterisk and root"]
fn a_held_queue_call_stays_connected_recorded_and_in_the_logs() {
    with("plain audio", async |site, [ann]| {
        let (customer, call) = ann.takes_call("62").await;
        for _ in 0..3 {
            done(ann.hold(&call).await);
            ann.shows_one(Held).await;
            customer.hears("music").await;
            ann.desk().hears("silence").await;
            done(ann.retrieve(&call).await);
            ann.talks_to_numbers(&[&customer.number]).await;
            customer.hears("voice").await;
            ann.desk().hears("voice").await;
        }
        assert!(is_recorded(site.lab, &format!("Local/{}@from-queue", ann.phone)));
        assert_eq!(queue_log(site.lab, &ann.phone), ["ENTERQUEUE", "CONNECT"]);
        customer.act("hangup");
        until_queue_log(site.lab, &ann.phone, &["ENTERQUEUE", "CONNECT", "COMPLETECALLER"]).await;
        let records = [format!("{} ANSWERED", ann.phone), format!("62{} ANSWERED", ann.phone)];
        assert_eq!(call_records(site.lab, &customer.number, 2).await, records);
    });
}

#[test]
#[ignore = "needs Asterisk and root"]
fn a_held_outside_call_keeps_its_call_record_and_its_hangup_extension() {
    with("brittle", async |site, [ann]| {
        let customer = ann.customer();
        let call = done(ann.make_call(&format!("tel:{}", customer.number)).await);
        ann.shows_one(Talking).await;
        done(ann.hold(&call).await);
        done(ann.retrieve(&call).await);
        done(ann.hang_up(&call).await);
        until_stored(site.lab, &format!("ENDED {}", ann.phone), "s").await;
        assert_eq!(call_records(site.lab, &ann.phone, 1).await, [format!("{} ANSWERED", customer.number)]);
    });
}

#[test]
#[ignore = "needs Asterisk and root"]
fn a_held_call_ends_for_both_when_either_hangs_up() {
    with("plain", async |_, [ann]| {
        for ends_at_phone in [true, false] {
            let (customer, call) = ann.takes_call("").await;
            done(ann.hold(&call).await);
            if ends_at_phone { ann.desk() } else { ann.customer() }.act("hangup");
            customer.has(&[]).await;
            ann.phone_has(&[]).await;
            ann.shows(&[]).await;
        }
    });
}

#[test]
#[ignore = "needs Asterisk and root"]
fn without_music_the_caller_waits_in_silence() {
    let lab = lab(&[]);
    let settings = lab.folders[0].join("etc/musiconhold.conf");
    std::fs::write(settings, "[default]\nmode = files\ndirectory = /var/local\n").unwrap();
    lab_command(&lab, "cli moh reload");
    with_wanted(&lab, Wanted { phones: 1, mode: "plain audio", ..Wanted::default() }, async |site| {
        site.sign_in().await;
        let ann = &site.people[0];
        let (customer, call) = ann.takes_call("").await;
        customer.hears("voice").await;
        done(ann.hold(&call).await);
        customer.hears("silence").await;
        done(ann.retrieve(&call).await);
        customer.hears("voice").await;
    });
}

#[test]
#[ignore = "needs Asterisk and root"]
fn a_hold_in_a_room_leaves_the_others_there() {
    with("plain audio", async |site, [ann, bob]| {
        [ann, bob].iter().for_each(|one| one.at_phone(&format!("dial 65{}", ann.phone)));
        let call = ann.talks_to(&[bob]).await;
        bob.desk().hears("voice").await;
        done(ann.hold(&call).await);
        ann.shows_one(Held).await;
        bob.desk().hears("silence").await;
        assert_eq!(channels(site.lab, &format!("PJSIP/{}-", bob.phone))[0]["application"], "ConfBridge");
        done(ann.retrieve(&call).await);
        bob.desk().hears("voice").await;
        [ann, bob].iter().for_each(|one| one.at_phone("hangup"));
    });
}

#[test]
#[ignore = "needs Asterisk and root"]
fn each_hold_lasts_until_its_owner_ends_it() {
    with("plain audio", async |_, [ann, bob]| {
        let call = done(ann.make_call(&bob.line()).await);
        bob.phone_has(&["ringing"]).await;
        bob.at_phone("answer");
        let theirs = bob.talks_to(&[ann]).await;
        ann.talks_to(&[bob]).await;
        done(ann.hold(&call).await);
        done(bob.hold(&theirs).await);
        done(bob.retrieve(&theirs).await);
        bob.desk().hears("music").await;
        ann.shows_one(Held).await;
        done(ann.retrieve(&call).await);
        bob.desk().hears("voice").await;
        done(ann.hang_up(&call).await);
    });
}

#[test]
#[ignore = "needs Asterisk and root"]
fn the_phones_own_key_ends_a_hold_from_the_client_and_the_music_plays_until_then() {
    with("plain audio", async |site, [ann]| {
        let (customer, call) = ann.takes_call("").await;
        done(ann.hold(&call).await);
        ann.at_phone("hold");
        let own = || channels(site.lab, &format!("PJSIP/{}-", ann.phone));
        until("the phone holds the call", || own().iter().any(|channel| channel["state"] == "Held")).await;
        // Long enough for music that has stopped to fade from what the customer has heard.
        tokio::time::sleep(std::time::Duration::from_secs(1)).await;
        customer.hears("music").await;
        ann.at_phone("resume");
        ann.shows_one(Talking).await;
        customer.hears("voice").await;
        customer.act("hangup");
    });
}

#[test]
#[ignore = "needs Asterisk and root"]
fn a_call_that_the_phone_holds_is_resumed_by_a_second_call_if_the_site_accepts_it() {
    for cti in ["side_effects = [\"answer\"]", ""] {
        with_all(Wanted { mode: "plain audio", cti, ..Wanted::default() }, async |_, [ann]| {
            let (customer, call) = ann.takes_call("").await;
            ann.at_phone("hold");
            ann.shows_one(Held).await;
            if !cti.is_empty() {
                assert_eq!(refused(ann.retrieve(&call).await), "privilegeViolationSpecifiedDevice");
            } else {
                done(ann.retrieve(&call).await);
                assert_eq!(ann.talks_to_numbers(&[&customer.number]).await, call);
                ann.phone_has(&["up"]).await;
                customer.hears("voice").await;
            }
            customer.act("hangup");
        });
    }
}

#[test]
#[ignore = "needs Asterisk and root"]
fn by_default_no_resumption_ends_a_recording() {
    for cti in ["", "side_effects = [\"resume\", \"transfer\"]"] {
        with_all(Wanted { mode: "plain", cti, ..Wanted::default() }, async |site, [ann]| {
            ann.at_phone("dial 0398550");
            let call = ann.shows_one(Talking).await;
            ann.at_phone("hold");
            ann.shows_one(Held).await;
            let answer = ann.retrieve(&call).await;
            if cti.is_empty() {
                assert_eq!(refused(answer), "privilegeViolationSpecifiedDevice");
                ann.at_phone("resume");
            } else {
                done(answer);
            }
            ann.shows_one(Talking).await;
            ann.phone_has(&["up"]).await;
            let own = format!("PJSIP/{}-", ann.phone);
            until("the recording is as the site has chosen", || is_recorded(site.lab, &own) == cti.is_empty()).await;
            done(ann.hang_up(&call).await);
        });
    }
}

#[test]
#[ignore = "needs Asterisk and root"]
fn a_consultation_without_call_waiting_does_not_end_a_recording() {
    with("single plain", async |site, [ann, bob]| {
        ann.at_phone("dial 0398550");
        let call = ann.shows_one(Talking).await;
        assert_eq!(refused(ann.consult(&call, &bob.line()).await), "privilegeViolationSpecifiedDevice");
        ann.shows_one(Talking).await;
        assert!(is_recorded(site.lab, &format!("PJSIP/{}-", ann.phone)));
        done(ann.hang_up(&call).await);
    });
}

#[test]
#[ignore = "needs Asterisk and root"]
fn a_consultation_is_not_ended_if_the_held_call_may_not_be_resumed() {
    with_all(Wanted { mode: "plain", cti: "side_effects = []", ..Wanted::default() }, async |_, [ann, bob]| {
        let (customer, held) = ann.takes_call("").await;
        ann.at_phone("hold");
        ann.shows_one(Held).await;
        ann.at_phone(&format!("dial {}", bob.phone));
        bob.phone_has(&["ringing"]).await;
        bob.at_phone("answer");
        let active = ann.shows(&[Held, Talking]).await.remove(1);
        assert_eq!(refused(ann.reconnect(&active, &held).await), "privilegeViolationSpecifiedDevice");
        bob.phone_has(&["up"]).await;
        bob.at_phone("hangup");
        customer.act("hangup");
    });
}

#[test]
#[ignore = "needs Asterisk and root"]
fn a_slow_phone_keeps_its_remote_control() {
    with("", async |_, [ann, bob]| {
        let (call, _) = talk(ann, bob).await;
        ann.at_phone("mode slow");
        for _ in 0..2 {
            done(ann.hold(&call).await);
            ann.phone_has(&["held"]).await;
            done(ann.retrieve(&call).await);
            ann.phone_has(&["up"]).await;
        }
        done(ann.hang_up(&call).await);
    });
}

#[test]
#[ignore = "needs Asterisk and root"]
fn another_gateway_resumes_a_call_that_asterisk_holds() {
    with("plain audio", async |site, [ann]| {
        let (customer, call) = ann.takes_call("62").await;
        done(ann.hold(&call).await);
        let (_gateway, again) = site.second_gateway(ann).await;
        assert_eq!(again.shows_one(Held).await, call);
        done(again.retrieve(&call).await);
        again.talks_to_numbers(&[&customer.number]).await;
        customer.hears("voice").await;
        customer.act("hangup");
    });
}

/// The ids of the first and the tenth command's calls differ only in a last digit.
#[test]
#[ignore = "needs Asterisk and root"]
fn a_call_whose_id_is_the_beginning_of_another_one_is_not_mistaken_for_it() {
    with("plain", async |site, [ann]| {
        let numbers = ["1", "2"].map(|which| format!("030{}{which}0", ann.phone));
        let first = done(ann.make_call(&format!("tel:{}", numbers[0])).await);
        ann.shows_one(Talking).await;
        done(ann.hold(&first).await);
        for _ in 0..7 {
            done(ann.set_do_not_disturb(false).await);
        }
        let second = done(ann.make_call(&format!("tel:{}", numbers[1])).await);
        assert!(second.starts_with(&first), "{first} {second}");
        ann.shows(&[Held, Talking]).await;
        for [held, active] in [[&first, &second], [&second, &first]].repeat(3) {
            done(ann.alternate(held, active).await);
            assert_eq!(ann.shows(&[Talking, Held]).await.len(), 2);
            ann.shows_call(held, Talking).await;
        }
        for (call, number) in [(&first, &numbers[0]), (&second, &numbers[1])] {
            assert_eq!(ann.parties_of(call), [number.clone()].into());
            done(ann.hang_up(call).await);
        }
        until("no channel is left", || channels(site.lab, &format!("PJSIP/{}-", ann.phone)).is_empty()).await;
    });
}

#[test]
#[ignore = "needs Asterisk and root"]
fn the_phones_own_key_ends_a_hold_also_after_the_user_has_signed_out() {
    with("plain audio", async |site, [ann]| {
        let (customer, call) = ann.takes_call("").await;
        done(ann.hold(&call).await);
        customer.hears("music").await;
        ann.sign_out().await.unwrap();
        ann.at_phone("hold");
        let own = || channels(site.lab, &format!("PJSIP/{}-", ann.phone));
        until("the phone holds the call", || own().iter().any(|channel| channel["state"] == "Held")).await;
        ann.at_phone("resume");
        customer.hears("voice").await;
        ann.desk().hears("voice").await;
        ann.sign_in().await.unwrap();
        customer.act("hangup");
    });
}
