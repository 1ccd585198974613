//! I29: the verdict is true. If a user cannot telephone for 20 s, no node shows "All is well". If a node has promised
//! that the pair survives the loss of any one machine, users are served without that machine.

use std::collections::BTreeMap;

use super::{Breach, Checked, stalled_us};
use crate::fault::Kind;
use crate::history::{Done, EntryKind, FaultSeen, HealthSeen, History, Phase};

const SHOWS_WITHIN_US: u64 = 20_000_000;
/// A shorter loss proves nothing: the machine may be back before a takeover on a busy host has ended.
const LOSS_MIN_US: u64 = 5_000_000;
/// A recorded verdict may be this old, so it may precede a fault that has begun within this time.
const READ_WITHIN_US: u64 = 3_000_000;

/// The time during which a node has shown one verdict.
struct Shown<'a> {
    from_us: u64,
    to_us: u64,
    health: &'a HealthSeen,
}

/// For each probing user, the start and end of each request that the phone system has carried out.
type Served<'a> = BTreeMap<&'a str, Vec<(u64, u64)>>;

pub fn check(history: &History) -> Checked {
    // Users stop probing then.
    let Some(end_us) = history.phase_at(Phase::Healing) else { return (0, Vec::new()) };
    let (shown, served) = (shown(history), served(history, end_us));
    let mut breaches = Vec::new();
    breaches.extend(hidden_outages(history, &shown, &served, end_us));
    breaches.extend(broken_promises(history, &shown, &served, end_us));
    let claims = shown.iter().filter(|shown| shown.health.is_well() || shown.health.promises_survival);
    (claims.count(), breaches)
}

fn shown(history: &History) -> Vec<Shown<'_>> {
    let mut all: Vec<Shown<'_>> = Vec::new();
    for entry in &history.entries {
        let EntryKind::HealthStatus(health) = &entry.kind else { continue };
        if let Some(previous) = all.iter_mut().rfind(|shown| shown.health.node == health.node) {
            previous.to_us = entry.at_us;
        }
        all.push(Shown { from_us: entry.at_us, to_us: u64::MAX, health });
    }
    all
}

fn served(history: &History, end_us: u64) -> Served<'_> {
    let mut served = Served::new();
    for (at_us, operation) in history.operations().filter(|(at_us, _)| *at_us < end_us) {
        // Some probers ask only what the gateway answers without the phone system. They are not judged.
        let has_reached_pbx = operation.op == "GetDoNotDisturb";
        if has_reached_pbx && operation.result == Done::Ok && history.run.probers.contains(&operation.user) {
            served.entry(&operation.user).or_default().push((operation.start_us, at_us));
        }
    }
    served
}

fn hidden_outages(history: &History, shown: &[Shown<'_>], served: &Served<'_>, end_us: u64) -> Vec<Breach> {
    let mut breaches = Vec::new();
    for (user, requests) in served {
        let times = || requests.iter().map(|(_, at_us)| *at_us);
        let pauses = times().zip(times().skip(1).chain([end_us]));
        for (from_us, to_us) in pauses.filter(|(from_us, to_us)| to_us - from_us > SHOWS_WITHIN_US) {
            let due_us = from_us + SHOWS_WITHIN_US + stalled_us(history, from_us, to_us);
            for Shown { from_us: well_from_us, to_us: well_to_us, health } in shown {
                let at_us = due_us.max(*well_from_us);
                // At the end of an outage, the verdict may be well before the user's next attempt.
                let is_ending = *well_from_us > due_us && to_us < well_from_us + READ_WITHIN_US;
                if health.is_well() && at_us < to_us.min(*well_to_us) && !is_ending {
                    let s = (at_us - from_us) / 1_000_000;
                    breaches
                        .push(Breach::at(at_us, format!("user {user} could not telephone for {s} s, and {health}")));
                }
            }
        }
    }
    breaches
}

fn is_loss_of_one_machine(fault: &FaultSeen) -> bool {
    let is_loss = fault.kind.takes_owner() || fault.kind.leaves_a_node_alone() || fault.kind == Kind::CutWitness;
    is_loss && fault.nodes.len() == 1
}

fn broken_promises(history: &History, shown: &[Shown<'_>], served: &Served<'_>, end_us: u64) -> Vec<Breach> {
    let faults = history.faults();
    let mut breaches = Vec::new();
    for loss in faults.iter().filter(|fault| is_loss_of_one_machine(fault)) {
        let began_us = loss.began_us;
        let promises =
            |shown: &&Shown<'_>| shown.health.promises_survival && (shown.from_us..shown.to_us).contains(&began_us);
        let Some(promise) = shown.iter().find(promises) else { continue };
        // The promise does not cover a second fault.
        let others = faults.iter().filter(|other| other.fault != loss.fault).map(|other| other.began_us);
        let ends = others.filter(|other_us| other_us + READ_WITHIN_US > began_us).chain(loss.healed_us);
        let until_us = ends.fold(end_us.min(began_us + SHOWS_WITHIN_US), u64::min);
        if until_us < began_us + LOSS_MIN_US + stalled_us(history, began_us, until_us) {
            continue;
        }
        for (user, requests) in served {
            if !requests.iter().any(|(start_us, at_us)| *start_us > began_us && *at_us <= until_us) {
                let (node, fault, s) = (promise.health.node, loss.kind.text(), (until_us - began_us) / 1_000_000);
                let text =
                    format!("node {node} promised to survive a loss, but after {fault} user {user} waited {s} s");
                breaches.push(Breach::at(until_us, text));
            }
        }
    }
    breaches
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::check::golden::{Golden, broken, holds};

    fn health(headline: &str, promises_survival: bool) -> EntryKind {
        EntryKind::HealthStatus(HealthSeen { node: 2, headline: headline.to_owned(), promises_survival })
    }

    fn begun(headline: &str, promises_survival: bool) -> Golden {
        Golden::default().prober("10001").add(health(headline, promises_survival)).asked_ok("10001")
    }

    #[test]
    fn an_outage_shows_within_20_s_and_until_its_end() {
        let shown_after = |ms| begun("All is well", true).wait_ms(ms).add(health("no link", false)).wait_ms(9_000);
        let ended = |golden: Golden| golden.asked_ok("10001").phase(Phase::Healing);
        holds(check, &ended(shown_after(19_000)));
        broken(check, &ended(shown_after(21_000)), "could not telephone for 20 s");
        let well_again = shown_after(19_000).add(health("All is well", true));
        holds(check, &ended(well_again.clone().wait_ms(1_000)));
        broken(check, &well_again.wait_ms(4_000).phase(Phase::Healing), "could not telephone for 28 s");
    }

    #[test]
    fn a_promised_loss_is_survived_before_the_machine_returns() {
        let healed = |golden: Golden| golden.wait_ms(6_000).healed(1).asked_ok("10001").phase(Phase::Healing);
        holds(check, &healed(begun("All is well", true).kill(1).asked_ok("10001")));
        broken(check, &healed(begun("All is well", true).kill(1)), "promised to survive");
        broken(check, &healed(begun("a file is rejected", true).kill(1).refused("10001", 503)), "promised to survive");
        let withdrawn = begun("All is well", true).add(health("the witness does not answer", false));
        holds(check, &healed(withdrawn.kill(1)));
        holds(check, &healed(begun("All is well", true).kill(1).kill(3)));
    }
}
