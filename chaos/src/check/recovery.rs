//! I8: recovery: the longest pause of each probing user, for each fault, compared with its goal.

use std::collections::BTreeMap;

use lyncpin_cluster::backoff::Backoff;
use lyncpin_config::Cti;
use serde::{Deserialize, Serialize};

use super::{Breach, Checked, slow_disks, stalled_us};
use crate::fault::Kind;
use crate::history::{Done, FaultSeen, History, Phase};

/// A pause that ends within this time after the fault still counts for it.
const AFTER_US: u64 = 5_000_000;
/// A value of the run's option `balancer`.
pub(crate) const EXAMPLE_BALANCER: &str = "HAProxy, as in the example";
pub(crate) const PAIR_ADDRESS: &str = "none, the pair has its own address";
/// The example leaves a frozen node after `inter`, two times `timeout check`, and `fastinter` between them.
const EXAMPLE_CHECKS_MS: u64 = 500 + 2 * 500 + 100;

/// The effect of one fault on the users that send requests without pauses.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Recovery {
    pub fault: u32,
    pub kind: Kind,
    pub began_us: u64,
    pub users: usize,
    pub p50_ms: u64,
    pub p90_ms: u64,
    pub p99_ms: u64,
    pub max_ms: u64,
    /// The goal on a dedicated machine.
    pub goal_ms: Option<u64>,
    /// The limit in this run. It includes the run's slack, the usual waiting time without faults, and
    /// stalls of the machine.
    #[serde(default)]
    pub limit_ms: Option<u64>,
    /// The user with the longest pause, and when that ended.
    pub worst: Option<(String, u64)>,
}

/// Times of the responses to each probing user. `with_refusals`: a refusal by the PBX (status 0) counts, too.
fn answers(history: &History, with_refusals: bool) -> BTreeMap<&str, Vec<u64>> {
    let mut answers: BTreeMap<&str, Vec<u64>> =
        history.run.probers.iter().map(|user| (user.as_str(), Vec::new())).collect();
    for (at_us, operation) in history.operations() {
        if (operation.result == Done::Ok || (with_refusals && matches!(&operation.result, Done::Failed(0, _))))
            && let Some(times) = answers.get_mut(operation.user.as_str())
        {
            times.push(at_us);
        }
    }
    answers
}

/// The longest pause that overlaps the fault: its length and its end.
fn longest_pause(times: &[u64], fault: &FaultSeen, next_us: u64, end_us: u64) -> Option<(u64, u64)> {
    let until_us = fault.healed_us.map_or(end_us, |healed| (healed + AFTER_US).min(next_us.max(healed))).min(end_us);
    // Without a response before the fault, the pause had another cause.
    times.iter().find(|at| **at <= fault.began_us)?;
    let mut last = fault.began_us;
    let mut longest = (0, last);
    for at in times.iter().copied().filter(|at| *at > fault.began_us).chain([u64::MAX]) {
        if last >= until_us {
            break;
        }
        // If there is no response by the end of the measurement, the pause lasts until then.
        let answered = at.min(until_us);
        longest = longest.max((answered - last, answered));
        last = at;
    }
    Some(longest)
}

/// The longest pause of any user before the faults: the usual waiting time on this machine.
fn usual_ms(history: &History) -> u64 {
    let phase = |phase| history.phase_at(phase);
    let (Some(from_us), Some(to_us)) = (phase(Phase::Calm), phase(Phase::Faults)) else { return 0 };
    let calm = |times: &Vec<u64>| {
        let calm: Vec<u64> = times.iter().copied().filter(|at| (from_us..to_us).contains(at)).collect();
        calm.windows(2).map(|pair| pair[1] - pair[0]).max()
    };
    answers(history, true).values().filter_map(calm).max().unwrap_or(0) / 1000
}

/// How long the links of a node wait after this reset before they connect again. Commands can wait for them.
fn backoff_ms(before: &[FaultSeen], reset: &FaultSeen) -> u64 {
    let link = Cti::default();
    let backoff = Backoff { first_ms: link.backoff_min_ms, ceiling_ms: link.backoff_max_ms };
    let resets = before.iter().filter(|fault| fault.kind == Kind::Reset && fault.nodes == reset.nodes);
    resets.fold(backoff.first_ms, |last_ms, _| backoff.after_ms(last_ms))
}

/// The goal of a fault that follows these.
fn goal_ms(history: &History, before: &[FaultSeen], fault: &FaultSeen) -> Option<u64> {
    let kind = fault.kind;
    let is_example = history.run.options.get("balancer").is_some_and(|name| name == EXAMPLE_BALANCER);
    let has_address = history.run.options.get("balancer").is_some_and(|name| name == PAIR_ADDRESS);
    match kind {
        Kind::Kill | Kind::Isolate if has_address => Some(1_000),
        Kind::Pause if has_address => Some(2_000),
        // Clients connect again.
        Kind::PlannedRestart | Kind::Upgrade if has_address => Some(300),
        Kind::Pause if is_example => Some(EXAMPLE_CHECKS_MS),
        Kind::Reset => kind.goal_ms().map(|goal_ms| goal_ms + backoff_ms(before, fault)),
        _ => kind.goal_ms(),
    }
}

/// One result for each fault, in the order of their start.
pub fn recoveries(history: &History) -> Vec<Recovery> {
    let (answers, successes) = (answers(history, true), answers(history, false));
    let faults = history.faults();
    // After this phase starts, users end their calls and the views are compared: no more probing.
    let end_us = history.phase_at(Phase::Healing).or(history.entries.last().map(|entry| entry.at_us)).unwrap_or(0);
    let (slack, usual_ms) = (history.run.slack.max(1), usual_ms(history));
    let of = |(n, fault): (usize, &FaultSeen)| {
        let goal_ms = goal_ms(history, &faults[..n], fault);
        let next_us = faults.get(n + 1).map_or(end_us, |next| next.began_us);
        let pause = |(user, times): (&&str, &Vec<u64>)| {
            longest_pause(times, fault, next_us, end_us).map(|(us, at)| (us, at, (*user).to_owned()))
        };
        // A node without a link refuses at once, and its users have no phone.
        let answers = if fault.kind.tests_handover() || fault.kind.silences_names() { &successes } else { &answers };
        let mut pauses: Vec<(u64, u64, String)> = answers.iter().filter_map(pause).collect();
        pauses.sort();
        let at = |percent: usize| match pauses.len() {
            0 => 0,
            len => pauses[(len * percent).div_ceil(100).clamp(1, len) - 1].0 / 1000,
        };
        let stalled_ms =
            pauses.last().map_or(0, |(us, at_us, _)| stalled_us(history, at_us.saturating_sub(*us), *at_us) / 1000);
        let with_slack = || goal_ms.map(|goal_ms| (goal_ms + usual_ms) * slack);
        Recovery {
            fault: fault.fault,
            kind: fault.kind,
            began_us: fault.began_us,
            users: pauses.len(),
            p50_ms: at(50),
            p90_ms: at(90),
            p99_ms: at(99),
            max_ms: at(100),
            goal_ms,
            limit_ms: fault.kind.handover_ms().or_else(with_slack).map(|limit_ms| limit_ms + stalled_ms),
            worst: pauses.last().map(|(_, at, user)| (user.clone(), *at)),
        }
    };
    faults.iter().enumerate().map(of).collect()
}

pub fn check(history: &History) -> Checked {
    let (mut observed, mut breaches) = slow_disks::check(history);
    for recovery in recoveries(history) {
        let Some(limit_ms) = recovery.limit_ms else { continue };
        observed += recovery.users;
        if let Some((user, at_us)) = recovery.worst.filter(|_| recovery.max_ms > limit_ms) {
            let (name, max_ms) = (recovery.kind.text(), recovery.max_ms);
            breaches.push(Breach::at(
                at_us,
                format!("{name}: the limit of this run is {limit_ms} ms, and user {user} waited {max_ms} ms"),
            ));
        }
    }
    (observed, breaches)
}

#[cfg(test)]
mod tests {
    use super::{check, recoveries};
    use crate::check::golden::{Golden, broken, holds};
    use crate::fault::Kind;
    use crate::history::Phase;

    #[test]
    fn normal_latency_does_not_count_against_a_fault() {
        let calm = |ms| {
            let begun =
                Golden::default().prober("10001").phase(Phase::Calm).asked_ok("10001").wait_ms(ms).asked_ok("10001");
            let killed = begun.phase(Phase::Faults).asked_ok("10001").kill(1).healed(1).wait_ms(300);
            killed.asked_ok("10001").wait_ms(5).asked_ok("10001")
        };
        holds(check, &calm(200));
        broken(check, &calm(20), "the limit of this run");
    }

    #[test]
    fn a_stall_of_the_machine_does_not_count_against_a_fault() {
        let after = |stalled_ms| {
            let begun = Golden::default().prober("10001").asked_ok("10001").kill(1).healed(1).wait_ms(200);
            begun.stalled_ms(stalled_ms).asked_ok("10001").wait_ms(5).asked_ok("10001")
        };
        holds(check, &after(120));
        broken(check, &after(20), "the limit of this run is 170 ms");
        // A stall before the pause explains nothing.
        let early = Golden::default().prober("10001").stalled_ms(120).wait_ms(5).asked_ok("10001").kill(1).healed(1);
        broken(
            check,
            &early.wait_ms(200).asked_ok("10001").wait_ms(5).asked_ok("10001"),
            "the limit of this run is 150 ms",
        );
    }

    #[test]
    fn the_goal_of_a_reset_includes_the_back_off_of_that_node() {
        let resets = [1, 2, 1].iter().fold(Golden::default(), |golden, node| golden.fault(Kind::Reset, &[*node]));
        let goals_ms = Vec::from_iter(recoveries(&resets.history()).iter().map(|reset| reset.goal_ms));
        assert_eq!(goals_ms, [Some(400), Some(400), Some(650)]);
    }

    fn asked_after_ms(ms: u64) -> Golden {
        let begun = Golden::default().prober("10001").asked_ok("10001").wait_ms(5).asked_ok("10001").kill(1).healed(1);
        begun.wait_ms(ms).asked_ok("10001").wait_ms(5).asked_ok("10001")
    }

    #[test]
    fn a_pause_within_the_goal_is_good() {
        let golden = asked_after_ms(100);
        holds(check, &golden);
        let found = recoveries(&golden.history());
        assert!((100..110).contains(&found[0].max_ms), "{found:?}");
    }

    #[test]
    fn a_pause_beyond_the_goal_and_a_user_never_answered_again_are_seen() {
        broken(check, &asked_after_ms(200), "the limit of this run is 150 ms");
        let never = Golden::default().prober("10001").asked_ok("10001").kill(1).healed(1).wait_ms(400);
        broken(check, &never.pbx_event("1", "X", "c"), "the limit of this run is 150 ms");
    }
}
