//! Users and phones act in a random order, on a dial plan that is drawn as well. After each action every client must
//! show what Asterisk has, and no party may be gone that had no reason to. `SEED=7` runs another sequence on another
//! plan, `STEPS=500` a longer one.

use std::collections::{BTreeMap, BTreeSet};

use lyncpin_lab::client::Phase::{self, Alerting, Held, Ringing, Talking};
use lyncpin_lab::random::Rng;
use serde_json::Value;

use super::generated::{PARK, Plan, ROUTES, assert_unharmed};
use super::requests::assert_only_listed_requests;
use super::rig::{Person, Site, Wanted, with_wanted};
use super::site::channels;
use crate::support::asterisk::lab_command;
use crate::support::wait::{Lazy, until};

/// Calls of one person, beyond which only ending calls is drawn.
const CALLS_MAX: usize = 2;

pub fn setting(name: &str, default: u64) -> u64 {
    std::env::var(name).map_or(default, |value| value.parse().unwrap())
}

fn text<'a>(channel: &'a Value, field: &str) -> &'a str {
    channel[field].as_str().unwrap_or_default()
}

/// Whether the channel's only peer is a chain of Local pairs whose last half still dials. That remains of a conference whose host
/// has transferred the call to a phone that rings.
fn waits_behind_local_pair(all: &[Value], own: &Value) -> bool {
    let is_peer = |other: &&Value| other["bridge"] == own["bridge"] && other["id"] != own["id"];
    let peers: Vec<&Value> = all.iter().filter(is_peer).collect();
    let [peer] = peers[..] else { return false };
    let Some((pair, _)) = text(peer, "channel").split_once(';') else { return false };
    let is_other_half = |half: &&Value| text(half, "channel").starts_with(pair) && half["id"] != peer["id"];
    let Some(half) = all.iter().find(is_other_half).filter(|_| !text(own, "bridge").is_empty()) else { return false };
    if text(half, "bridge").is_empty() {
        text(half, "application") == "Dial"
    } else {
        waits_behind_local_pair(all, half)
    }
}

/// Whether the channel is on its way through the dial plan, for example in the catch-all, which is about to end it.
fn is_in_dial_plan(channel: &Value) -> bool {
    let waits = match text(channel, "application") {
        "Dial" | "Queue" => true,
        "AppDial" | "AppQueue" => !matches!(text(channel, "state"), "Up" | "Held"),
        _ => text(channel, "id").starts_with("lyncpin-hold-"),
    };
    text(channel, "bridge").is_empty() && !waits
}

/// Whether only the music of its own hold is left with the channel. The gateway is about to end such a call.
fn is_deserted(all: &[Value], own: &Value) -> bool {
    let is_party = |other: &Value| other["id"] != own["id"] && !text(other, "id").starts_with("lyncpin-hold-");
    !all.iter().any(|other| other["bridge"] == own["bridge"] && is_party(other))
}

/// The phases that the client must show, from Asterisk's channels alone.
fn expected(all: &[Value], person: &Person<'_>) -> Vec<&'static str> {
    let has_hold =
        |own: &Value| all.iter().any(|other| text(other, "id") == format!("lyncpin-hold-{}~", text(own, "id")));
    let own = all.iter().filter(|channel| text(channel, "channel").starts_with(&format!("PJSIP/{}-", person.phone)));
    let phase = |own: &Value| match text(own, "state") {
        "Held" => "held",
        "Up" if has_hold(own) && is_deserted(all, own) => "between two states",
        "Up" if has_hold(own) => "held",
        "Up" if waits_behind_local_pair(all, own) => "calling",
        "Up" if !text(own, "bridge").is_empty() => "talking",
        "Up" | "Ring" if matches!(text(own, "application"), "Dial" | "Queue") => "calling",
        "Ringing" if text(own, "application") != "AppDial2" => "ringing",
        _ => "between two states",
    };
    let mut phases: Vec<_> = own.map(phase).collect();
    phases.sort_unstable();
    phases
}

fn shown(person: &Person<'_>) -> Vec<&'static str> {
    let phase = |call: &lyncpin_lab::client::Call| match call.phase() {
        Held => "held",
        Talking => "talking",
        Ringing => "calling",
        Alerting => "ringing",
        _ => "in another phase",
    };
    let mut phases: Vec<_> = person.view().calls().iter().map(phase).collect();
    phases.sort_unstable();
    phases
}

/// Waits until clients, phones and Asterisk agree twice in a row. Returns the parties' channels, and whether each rings.
async fn settled(site: &Site<'_>, log: &[String]) -> BTreeMap<String, bool> {
    let last = std::cell::RefCell::new(Vec::new());
    let agree = || {
        let all = channels(site.lab, "");
        let agrees = |person: &Person<'_>| {
            let (phases, at_phone) = (shown(person), person.desk().calls("state"));
            let held_at_phone = at_phone.iter().filter(|state| *state == "held").count();
            let own = format!("PJSIP/{}-", person.phone);
            let held =
                all.iter().filter(|one| text(one, "channel").starts_with(&own) && one["state"] == "Held").count();
            expected(&all, person) == phases && at_phone.len() == phases.len() && held_at_phone == held
        };
        let is_same = *last.borrow() == all;
        let is_so = is_same && !all.iter().any(is_in_dial_plan) && site.people.iter().all(agrees);
        last.replace(all);
        is_so
    };
    let description = || {
        let views: Vec<_> = site.people.iter().map(|person| (&person.phone, person.view().calls().to_vec())).collect();
        format!("after {log:#?}\nAsterisk has {:#?}\nthe clients show {views:?}", last.borrow())
    };
    until(Lazy(description), agree).await;
    let parties = last.take().into_iter().filter(|one| text(one, "channel").starts_with("PJSIP/"));
    parties.map(|one| (text(&one, "channel").to_owned(), one["state"] == "Ringing")).collect()
}

/// Carries out one action. Returns its name, and how many channels of other parties that do not ring may end by it.
async fn act(random: &mut Rng, site: &Site<'_>, person: &Person<'_>) -> (&'static str, usize) {
    let other =
        random.pick(&site.people).filter(|other| other.phone != person.phone && other.view().calls().len() < CALLS_MAX);
    let [alerting, talking, held, ringing] =
        [Alerting, Talking, Held, Ringing].map(|phase: Phase| person.view().in_phase(phase));
    let count = person.view().calls().len();
    let (active, may_call) = (talking.clone().or(ringing), count < CALLS_MAX);
    let outside = format!("tel:{}{}", random.pick(&ROUTES).unwrap(), person.customer().number);
    // The client may be refused: a phone without remote control cannot resume what it holds itself.
    let (name, answer) = match (random.between(0, 18), other, &alerting, &talking, &held, &active) {
        (0 | 1, Some(other), None, _, _, None) if may_call => ("call", person.make_call(&other.line()).await),
        (2, _, None, _, _, None) if may_call => ("call outside", person.make_call(&outside).await),
        (3, Some(other), None, _, None, None) => {
            person.at_phone(&format!("dial {}", other.phone));
            person.shows_one(Ringing).await;
            return ("dial at the phone", 0);
        }
        (4, _, None, ..) if may_call => {
            person.customer().dial(&format!("{}{}", random.pick(&["", "67", "68"]).unwrap(), person.phone));
            until("it rings", || person.view().in_phase(Alerting).is_some()).await;
            return ("is called from outside", 0);
        }
        (0..=6, _, Some(call), ..) => ("answer", person.answer(call).await),
        (7, Some(other), Some(call), ..) => ("deflect", person.deflect(call, &other.line()).await),
        (5 | 6, _, _, Some(call), None, _) => ("hold", person.hold(call).await),
        (5 | 6, _, _, None, Some(call), None) => ("retrieve", person.retrieve(call).await),
        (5, _, _, Some(active), Some(held), _) => ("alternate", person.alternate(held, active).await),
        (7..=9, Some(other), _, Some(call), ..) if may_call => ("consult", person.consult(call, &other.line()).await),
        (6..=8, _, _, _, Some(held), Some(active)) => ("transfer", person.transfer(held, active).await),
        (9 | 10, _, _, Some(active), Some(held), _) => ("conference", person.conference(held, active).await),
        (10, Some(other), _, Some(call), ..) => ("blind transfer", person.blind_transfer(call, &other.line()).await),
        (11, _, None, Some(_), None, _) if count == 1 => {
            person.at_phone("hold");
            person.shows_one(Held).await;
            return ("hold at the phone", 0);
        }
        (11 | 12, _, None, None, Some(_), None) if count == 1 && person.desk().calls("state") == ["held"] => {
            person.at_phone("resume");
            person.shows_one(Talking).await;
            return ("resume at the phone", 0);
        }
        (13, _, None, ..) if count > 0 => {
            let call = person.view().calls()[0].id.clone();
            super::rig::done(person.hang_up(&call).await);
            return ("hang up", 1);
        }
        (14, _, Some(call), ..) => ("deflect to outside", person.deflect(call, &outside).await),
        (14, _, _, Some(call), ..) => ("blind transfer", person.blind_transfer(call, &outside).await),
        (15, _, None, Some(call), ..) => ("park", person.blind_transfer(call, &format!("tel:{PARK}")).await),
        (16, _, None, Some(call), ..) => {
            // The catch-all ends the call, as after the same mistake at the phone.
            let is_done = person.blind_transfer(call, "tel:4999").await.unwrap().is_done();
            return if is_done { ("transfer to a wrong number", 1) } else { ("refused", 0) };
        }
        (17, _, None, Some(_), ..) => {
            super::rig::done(person.forward(Some(&outside)).await);
            ("forward", person.forward(None).await)
        }
        _ => return ("", 0),
    };
    let reply = answer.unwrap();
    println!("{} {name}: {:?}", person.phone, reply.refusal());
    (if reply.is_done() { name } else { "refused" }, 0)
}

#[test]
#[ignore = "needs Asterisk and root"]
fn clients_show_what_asterisk_has_and_no_party_is_dropped() {
    run("ulaw", 120);
}

#[test]
#[ignore = "needs Asterisk and root"]
fn no_party_is_dropped_if_asterisk_cannot_translate_the_codec() {
    run("g729", 80);
}

fn run(codec: &'static str, steps: u64) {
    let (seed, steps) = (setting("SEED", 1), setting("STEPS", steps) as usize);
    let mut random = Rng::new(seed);
    let lab = Plan::drawn(&mut random, codec).start();
    let cti = "side_effects = [\"answer\", \"resume\"]";
    with_wanted(&lab, Wanted { phones: 6, is_relayed: true, cti, ..Wanted::default() }, async |site| {
        for person in &site.people[3..] {
            lab_command(&lab, &format!("phone {} brittle", person.phone));
        }
        site.sign_in().await;
        let (mut log, mut names) = (vec![format!("SEED={seed}")], BTreeSet::new());
        let mut before = settled(site, &log).await;
        while log.len() <= steps {
            let person = random.pick(&site.people).unwrap();
            let (name, may_end) = act(&mut random, site, person).await;
            if name.is_empty() {
                continue;
            }
            log.push(format!("{} {name}", person.phone));
            names.insert(name);
            let after = settled(site, &log).await;
            let own = format!("PJSIP/{}-", person.phone);
            let may_leave = name.contains("transfer") || matches!(name, "hang up" | "park" | "conference");
            // A call that is resumed by a second call has another channel at the user's phone.
            let count = |all: &BTreeMap<String, bool>| all.keys().filter(|channel| channel.starts_with(&own)).count();
            let may_leave = may_leave || matches!(name, "retrieve" | "alternate") && count(&before) == count(&after);
            let is_dropped = |(channel, rings): &(&String, &bool)| {
                !(after.contains_key(*channel) || **rings || may_leave && channel.starts_with(&own))
            };
            let dropped: Vec<_> = before.iter().filter(is_dropped).collect();
            assert!(dropped.len() <= may_end, "{dropped:?} ended after {log:#?}");
            before = after;
        }
        assert!(names.len() >= 12, "only {names:?} were drawn");
        site.people.iter().for_each(|person| assert_eq!(person.violations(), [], "{} after {log:#?}", person.phone));
    });
    assert_unharmed(&lab);
    assert_only_listed_requests(&lab);
}
