//! A call from the client is a call from the phone.

use lyncpin_lab::client::Phase::{Alerting, Ringing, Talking};

use super::generated::{PARK, Plan, route};
use super::rig::{Person, Wanted, done, refused, with, with_all, with_on};
use super::site::{Phone, call_records, channels, is_recorded, records_of, until_stored, until_value};
use crate::support::asterisk::lab_command;
use crate::support::wait::until;

/// Columns of a call record.
const CHANNEL: usize = 5;
const ANSWER_TIME: usize = 10;
const DURATION: usize = 12;
const BILLED: usize = 13;
/// Account, source, destination, context, caller ID, application, its arguments, disposition.
const SAME: [usize; 8] = [0, 1, 2, 3, 4, 7, 8, 14];
const RING_S: u64 = 2;

async fn dial(ann: &Person<'_>, number: &str, is_from_client: bool) {
    if is_from_client {
        done(ann.make_call(&format!("tel:{number}")).await);
    } else {
        ann.at_phone(&format!("dial {number}"));
    }
}

#[test]
#[ignore = "needs Asterisk and root"]
fn a_call_has_the_same_record_as_from_the_phone_and_its_ring_time_is_not_billed() {
    with_all(Wanted { special: &[("4123", 4123)], ..Wanted::default() }, async |site, [ann]| {
        let callee = Phone::outside(site.lab, "03041232");
        let mut records = Vec::new();
        for (round, is_from_client) in [false, true].into_iter().enumerate() {
            for is_answered in [true, false] {
                dial(ann, &callee.number, is_from_client).await;
                ann.shows_one(Ringing).await;
                // The client shows that already while Asterisk calls Ann's own phone.
                callee.has(&["ringing"]).await;
                if is_answered {
                    tokio::time::sleep(std::time::Duration::from_secs(RING_S)).await;
                    callee.act("answer");
                    ann.talks_to_numbers(&[&callee.number]).await;
                }
                ann.at_phone("hangup");
                site.is_quiet().await;
            }
            // A busy number has two records: of the dial, and of the tone.
            dial(ann, "03041231", is_from_client).await;
            call_records(site.lab, "4123", 4 * (round + 1)).await;
            site.is_quiet().await;
            let mut same = Vec::new();
            for record in &records_of(site.lab, "4123")[4 * round..] {
                let seconds = |column: usize| record[column].parse::<u64>().unwrap();
                if &record[14] == "ANSWERED" {
                    assert!(seconds(BILLED) + RING_S <= seconds(DURATION), "{record:?}");
                } else {
                    assert_eq!((&record[ANSWER_TIME], seconds(BILLED)), ("", 0), "{record:?}");
                }
                same.push(SAME.map(|column| record[column].to_owned()));
            }
            same.sort();
            records.push(same);
        }
        assert_eq!(records[0], records[1]);

        dial(ann, &callee.number, true).await;
        let call = ann.shows_one(Ringing).await;
        let halves = channels(site.lab, "Local/4123@");
        let name = halves.iter().filter_map(|one| one["channel"].as_str()).find(|name| name.ends_with(";2")).unwrap();
        let shown = lab_command(site.lab, &format!("cli core show channel {name}")).to_string();
        assert!(shown.contains("Language: de"), "{shown}");
        done(ann.hang_up(&call).await);
    });
}

#[test]
#[ignore = "needs Asterisk and root"]
fn a_transferred_call_keeps_the_record_of_the_user_who_dialled_it() {
    with("plain", async |site, [ann, bob]| {
        let callee = ann.customer();
        dial(ann, &callee.number, true).await;
        let call = ann.shows_one(Talking).await;
        done(ann.hold(&call).await);
        done(ann.blind_transfer(&call, &bob.line()).await);
        done(bob.answer(&bob.shows_one(Alerting).await).await);
        bob.talks_to_numbers(&[&callee.number]).await;
        assert_eq!(call_records(site.lab, &ann.phone, 1).await, [format!("{} ANSWERED", callee.number)]);
        callee.act("hangup");
    });
}

#[test]
#[ignore = "needs Asterisk and root"]
fn a_dial_plan_that_may_read_the_phones_channel_runs_on_it() {
    for (is_freepbx, cti, channel) in [
        (false, "", "PJSIP/"),
        (true, "", "Local/"),
        (false, "dial_channel = \"local\"", "Local/"),
        (true, "dial_channel = \"phone\"", "PJSIP/"),
    ] {
        with_all(Wanted { is_freepbx, cti, ..Wanted::default() }, async |site, [ann]| {
            dial(ann, &ann.customer().number, true).await;
            done(ann.hang_up(&ann.shows_one(Talking).await).await);
            call_records(site.lab, &ann.phone, 1).await;
            let records = records_of(site.lab, &ann.phone);
            assert!(records[0][CHANNEL].starts_with(channel), "{cti}: {records:?}");
        });
    }
}

#[test]
#[ignore = "needs Asterisk and root"]
fn a_barring_by_a_variable_of_the_phone_holds_for_its_client() {
    for (phone, technology) in [(4125, "PJSIP"), (4126, "PJSIP"), (4127, "PJSIP"), (4128, "Local")] {
        let device = phone.to_string();
        with_all(Wanted { special: &[(&device, phone)], ..Wanted::default() }, async |site, [ann]| {
            let number = format!("030{phone}0");
            done(ann.make_call(&format!("tel:{number}")).await);
            until_stored(site.lab, &format!("barred {phone}"), technology).await;
            assert_eq!(site.dialled(&number), 0);
        });
    }
}

#[test]
#[ignore = "needs Asterisk and root"]
fn a_phone_that_has_restarted_picks_up_at_its_new_port() {
    for old_port in [3999, 4001] {
        with("", async |site, [ann]| {
            ann.at_phone(&format!("restarted {old_port}"));
            let contacts =
                || lab_command(site.lab, &format!("variable PJSIP_DIAL_CONTACTS({})", ann.phone)).to_string();
            until("both contacts are registered", || contacts().contains('&')).await;
            dial(ann, &ann.customer().number, true).await;
            done(ann.hang_up(&ann.shows_one(Talking).await).await);
        });
    }
}

#[test]
#[ignore = "needs Asterisk and root"]
fn the_pickup_code_answers_the_call_of_a_colleague() {
    with_all(Wanted { special: &[("4121", 4121), ("4122", 4122)], ..Wanted::default() }, async |_, [ann, bob]| {
        let customer = bob.customer();
        customer.dial(&bob.phone);
        bob.shows_one(Alerting).await;
        let call = done(ann.make_call("tel:*8").await);
        assert_eq!(ann.talks_to_numbers(&[&customer.number]).await, call);
        bob.phone_has(&[]).await;
        done(ann.hang_up(&call).await);
        customer.has(&[]).await;
    });
}

#[test]
#[ignore = "needs Asterisk and root"]
fn if_the_site_allows_no_side_effect_a_consultation_without_call_waiting_is_refused_and_the_caller_is_resumed() {
    for mode in ["single audio", "single audio plain"] {
        with_all(Wanted { mode, cti: "side_effects = []", ..Wanted::default() }, async |_, [ann, bob]| {
            let (customer, call) = ann.takes_call("").await;
            refused(ann.consult(&call, &bob.line()).await);
            ann.phone_has(&["up"]).await;
            assert_eq!(ann.talks_to_numbers(&[&customer.number]).await, call);
            customer.hears("voice").await;
            customer.act("hangup");
        });
    }
}

#[test]
#[ignore = "needs Asterisk and root"]
fn the_dial_plan_gets_the_dialled_and_the_redirecting_number() {
    let extensions = route("91", &["Set(GLOBAL(SEEN)=${CALLERID(dnid)}/${CALLERID(rdnis)}/${CONNECTEDLINE(num)})"]);
    let lab = Plan { extensions, ..Plan::default() }.start();
    let seen = || lab_command(&lab, "variable GLOBAL(SEEN)")["value"].as_str().unwrap().to_owned();
    for is_freepbx in [false, true] {
        with_on(&lab, Wanted { is_freepbx, ..Wanted::default() }, async |site, [ann]| {
            let number = format!("91{}", ann.customer().number);
            dial(ann, &number, true).await;
            let call = ann.shows_one(Talking).await;
            assert!(seen().starts_with(&format!("{number}//")) && !seen().ends_with("call"), "{}", seen());
            done(ann.hang_up(&call).await);
            site.is_quiet().await;

            let caller = Phone::outside(&lab, "0999");
            caller.dial(&ann.phone);
            done(ann.deflect(&ann.shows_one(Alerting).await, &format!("tel:{number}")).await);
            caller.has(&["up"]).await;
            assert_eq!(seen().split('/').nth(1), Some(ann.phone.as_str()));
            caller.act("hangup");
        });
    }
}

#[test]
#[ignore = "needs Asterisk and root"]
fn after_a_transfer_with_the_phones_key_the_call_is_no_longer_the_users() {
    let extensions = route("91", &["Set(GROUP(concurrency_limit)=user)", "MixMonitor(${UNIQUEID}.wav)"]);
    let lab = Plan { extensions, ..Plan::default() }.start();
    with_on(&lab, Wanted::default(), async |_, [ann, bob]| {
        let callee = ann.customer();
        dial(ann, &format!("91{}", callee.number), true).await;
        ann.shows_one(Talking).await;
        ann.is_joined().await;
        until_value(&lab, "GROUP_COUNT(user@concurrency_limit)", "1").await;
        assert!(is_recorded(&lab, "Local/"));

        ann.at_phone(&format!("transfer {}", bob.phone));
        let call = bob.shows_one(Alerting).await;
        assert_ne!(bob.desk().calls("party"), ["call"]);
        done(bob.answer(&call).await);
        until_value(&lab, "GROUP_COUNT(user@concurrency_limit)", "0").await;
        until("the recording ends", || !is_recorded(&lab, "Local/")).await;
        bob.phone_has(&["up"]).await;
        callee.act("hangup");
    });
}

#[test]
#[ignore = "needs Asterisk and root"]
fn a_parked_call_returns_to_the_phone_after_a_reload_of_the_dial_plan() {
    let lab = Plan { parking_s: 8, ..Plan::default() }.start();
    with_on(&lab, Wanted::default(), async |_, [ann]| {
        let callee = ann.customer();
        dial(ann, &callee.number, true).await;
        done(ann.blind_transfer(&ann.shows_one(Talking).await, &format!("tel:{PARK}")).await);
        lab_command(&lab, "cli dialplan reload");
        ann.shows_one(Alerting).await;
        callee.act("hangup");
    });
}

#[test]
#[ignore = "needs Asterisk and root"]
fn an_emergency_number_is_dialled_on_the_phones_channel_also_after_a_reload() {
    let numbers = ["112", "999", "0110", "9911", "010111"];
    let extension = |number| {
        format!("exten => {number},1,Set(GLOBAL(HELP)=${{EXTEN}}/${{CHANNEL(endpoint)}})\n same => n,Hangup()\n")
    };
    let lab = Plan { extensions: numbers.map(extension).concat(), ..Plan::default() }.start();
    for cti in ["", "dial_channel = \"local\""] {
        with_on(&lab, Wanted { mode: "manual", cti, ..Wanted::default() }, async |site, [ann]| {
            for number in numbers {
                dial(ann, number, true).await;
                ann.phone_has(&["ringing"]).await;
                lab_command(&lab, "cli dialplan reload");
                ann.at_phone("answer");
                until_value(&lab, "GLOBAL(HELP)", &format!("{number}/{}", ann.phone)).await;
                site.is_quiet().await;
            }
        });
    }
}
