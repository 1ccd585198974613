//! Two persons do the same on a drawn dial plan, one in the client and one at the phone. Asterisk must write the same
//! call records for both. `SEED=7` draws another plan and other calls, `CALLS=20` more of them.

use std::time::{Duration, Instant};

use lyncpin::client::Phase::{Alerting, Held, Ringing, Talking};
use lyncpin::lab::random::Rng;

use super::generated::{PARK, Plan, ROUTES, assert_unharmed};
use super::random::setting;
use super::rig::{Person, Wanted, done, with_on};
use super::site::{Phone, channels};
use crate::support::asterisk_lab::Lab;
use crate::support::wait::until;

/// Long enough to show in a billed time, which has whole seconds.
const RING_TIME: Duration = Duration::from_millis(2_500);

#[derive(Clone, Copy, Debug, PartialEq)]
enum Ending {
    GiveUp,
    HangUp,
    Transfer,
    Park,
}

#[derive(Clone, Copy, Debug)]
struct Script {
    route: &'static str,
    holds: bool,
    ending: Ending,
}

/// Calls an outside number that rings, and carries out the script. Returns the time from the answer to the end.
async fn run(lab: &Lab, script: Script, [user, colleague]: [&Person<'_>; 2], is_in_client: bool) -> Duration {
    let callee = Phone::outside(lab, &format!("030{}2", user.phone));
    let number = format!("{}{}", script.route, callee.number);
    if is_in_client {
        done(user.make_call(&format!("tel:{number}")).await);
    } else {
        user.at_phone(&format!("dial {number}"));
    }
    let call = user.shows_one(Ringing).await;
    tokio::time::sleep(RING_TIME).await;
    let answered_at = Instant::now();
    if script.ending != Ending::GiveUp {
        callee.act("answer");
        user.shows_one(Talking).await;
        user.is_joined().await;
    }
    if script.holds && script.ending != Ending::GiveUp {
        if is_in_client {
            done(user.hold(&call).await);
            done(user.retrieve(&call).await);
        } else {
            user.at_phone("hold");
            user.shows_one(Held).await;
            user.at_phone("resume");
        }
        user.shows_one(Talking).await;
    }
    let target = match script.ending {
        Ending::GiveUp | Ending::HangUp => None,
        Ending::Transfer => Some(colleague.phone.as_str()),
        Ending::Park => Some(PARK),
    };
    match (target, is_in_client) {
        (None, true) => drop(done(user.hang_up(&call).await)),
        (None, false) => user.at_phone("hangup"),
        (Some(target), true) => drop(done(user.blind_transfer(&call, &format!("tel:{target}")).await)),
        (Some(target), false) => user.at_phone(&format!("transfer {target}")),
    }
    user.phone_has(&[]).await;
    if script.ending == Ending::Transfer {
        colleague.shows_one(Alerting).await;
        colleague.at_phone("answer");
        colleague.shows_one(Talking).await;
    }
    if target.is_some() {
        callee.has(&["up"]).await;
        callee.act("hangup");
    }
    until("the call has ended", || channels(lab, "").is_empty()).await;
    answered_at.elapsed()
}

/// Removes and returns Asterisk's call records: source, destination, disposition, and whether more time was billed
/// than has passed since the answer.
async fn take_records(lab: &Lab, colleague: &Person<'_>, since_answer: Duration) -> Vec<String> {
    // Asterisk writes records in order, so the record of a further call shows that the others are complete.
    let last = Phone::outside(lab, "0999");
    last.dial(&colleague.phone);
    colleague.shows_one(Alerting).await;
    last.act("hangup");
    colleague.shows(&[]).await;
    let path = lab.folders[0].join("log/cdr-csv/Master.csv");
    let text = || std::fs::read_to_string(&path).unwrap_or_default();
    until("the last record is written", || text().contains("\"0999\"")).await;
    let text = text();
    std::fs::remove_file(&path).unwrap();
    let mut records = Vec::new();
    for record in csv::ReaderBuilder::new().has_headers(false).from_reader(text.as_bytes()).records() {
        let record = record.unwrap();
        let is_ring_time_billed = record[13].parse::<u64>().unwrap() > since_answer.as_secs() + 1;
        if &record[1] != "0999" {
            let remark = if is_ring_time_billed { ", with ring time" } else { "" };
            records.push(format!("{} to {}: {}{remark}", &record[1], &record[2], &record[14]));
        }
    }
    records.sort();
    records
}

#[test]
#[ignore = "needs Asterisk and root"]
fn the_client_causes_the_same_call_records_as_the_phone() {
    let mut random = Rng::new(setting("SEED", 1));
    let lab = Plan::drawn(&mut random, "ulaw").start();
    with_on(&lab, Wanted::default(), async |_, [ann, bob]| {
        let endings = [Ending::GiveUp, Ending::HangUp, Ending::Transfer, Ending::Park];
        for ending in endings.into_iter().cycle().take(setting("CALLS", 4) as usize) {
            let script = Script { route: random.pick(&ROUTES).unwrap(), holds: random.percent(50), ending };
            let at_phone = take_records(&lab, bob, run(&lab, script, [ann, bob], false).await).await;
            let in_client = take_records(&lab, bob, run(&lab, script, [ann, bob], true).await).await;
            assert!(!at_phone.is_empty(), "{script:?}");
            assert_eq!(in_client, at_phone, "{script:?}");
        }
    });
    assert_unharmed(&lab);
}
