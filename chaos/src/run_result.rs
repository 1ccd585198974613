//! The result of a run: green, red, or invalid. A run that did too little proves nothing, and is not green.

use std::collections::BTreeMap;
use std::path::Path;
use std::{fmt, fs, io};

use serde::{Deserialize, Serialize};

use crate::check::intruders::ATTEMPTS_MIN;
use crate::check::presence::CHANGES_MIN;
use crate::check::trunk::USES_MIN;
use crate::check::{self, Finding, Recovery};
use crate::fault::Kind;
use crate::history::{Done, EntryKind, FaultSeen, History, Phase};

/// A run with fewer operations proves nothing.
const OPERATIONS_PER_S_MIN: u64 = 50;
const OPERATIONS_MIN: usize = 1_000;
const UNKNOWN_PERCENT_MAX: usize = 20;
/// Time limit for a new owner after a fault that takes the owner.
const OWNER_CHANGE_US: u64 = 10_000_000;
/// Part of a run's time. If the machine was stalled for longer, that may be why the run did too little.
const STALLED_PERCENT_MAX: u64 = 5;
/// The run option that identifies the build of the product.
pub(crate) const PRODUCT: &str = "product";

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Outcome {
    Green,
    Red,
    /// Too little was done to prove anything.
    Invalid,
}

/// The result of a run. It is written as JSON to `verdict.json`, and as text through `Display`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RunResult {
    pub outcome: Outcome,
    pub scenario: String,
    pub seed: u64,
    pub replay: String,
    /// The build of the product that was tested.
    #[serde(default)]
    pub product: String,
    /// Time from the first call to the end of the faults.
    #[serde(default)]
    pub lasted_ms: u64,
    /// How long the machine did not run the tests during that time.
    #[serde(default)]
    pub stalled_ms: u64,
    /// Why the run proves nothing.
    pub invalid: Vec<String>,
    pub operations: Operations,
    pub findings: Vec<Finding>,
    pub recoveries: Vec<Recovery>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Operations {
    pub acknowledged: usize,
    pub failed: usize,
    pub unknown: usize,
    pub per_s: u64,
    /// The latency percentiles of the acknowledged operations.
    pub p50_us: u64,
    pub p99_us: u64,
}

impl Operations {
    fn of(history: &History) -> Self {
        let mut counted = Self::default();
        let mut took_us = Vec::new();
        for (at_us, operation) in history.operations() {
            match operation.result {
                Done::Ok | Done::Failed(0, _) => {
                    counted.acknowledged += 1;
                    took_us.push(at_us.saturating_sub(operation.start_us));
                }
                Done::Failed(..) => counted.failed += 1,
                Done::Unknown(_) => counted.unknown += 1,
            }
        }
        took_us.sort_unstable();
        let at = |percent: usize| took_us.get((took_us.len() * percent).div_ceil(100).saturating_sub(1)).copied();
        counted.p50_us = at(50).unwrap_or(0);
        counted.p99_us = at(99).unwrap_or(0);
        let begun_us = history.phase_at(Phase::Calm).or(history.phase_at(Phase::Faults)).unwrap_or(0);
        let end_us = history.phase_at(Phase::Healing).or(history.entries.last().map(|entry| entry.at_us)).unwrap_or(0);
        let during = history.operations().filter(|(at_us, operation)| {
            (begun_us..=end_us).contains(at_us) && matches!(operation.result, Done::Ok | Done::Failed(0, _))
        });
        let served_us = end_us.saturating_sub(begun_us).saturating_sub(dark_us(history, begun_us, end_us));
        counted.per_s = during.count() as u64 * 1_000_000 / served_us.max(1);
        counted
    }
}

/// How long no node had power between these two times. No user can be served then.
fn dark_us(history: &History, from_us: u64, to_us: u64) -> u64 {
    let faults = history.faults().into_iter().filter(|fault| fault.kind == Kind::PowerCutAll);
    let dark =
        |fault: FaultSeen| fault.healed_us.unwrap_or(to_us).min(to_us).saturating_sub(fault.began_us.max(from_us));
    faults.map(dark).sum()
}

pub(crate) fn judge(history: &History) -> RunResult {
    let operations = Operations::of(history);
    let findings = check::all(history);
    let invalid = too_little(history, &operations, &findings);
    let is_broken = findings.iter().any(|finding| !finding.breaches.is_empty());
    let outcome = match (is_broken, invalid.is_empty()) {
        (true, _) => Outcome::Red,
        (false, true) => Outcome::Green,
        (false, false) => Outcome::Invalid,
    };
    let History { run, entries } = history;
    let begun_us = history.phase_at(Phase::Calm).unwrap_or(0);
    let stalls = entries.iter().filter(|entry| entry.at_us > begun_us).map(|entry| match entry.kind {
        EntryKind::Stall { us } => us,
        _ => 0,
    });
    RunResult {
        outcome,
        scenario: run.scenario.clone(),
        seed: run.seed,
        replay: run.replay.clone(),
        product: run.options.get(PRODUCT).cloned().unwrap_or_default(),
        lasted_ms: entries.last().map_or(0, |entry| entry.at_us.saturating_sub(begun_us)) / 1000,
        stalled_ms: stalls.sum::<u64>() / 1000,
        invalid,
        operations,
        findings,
        recoveries: check::recoveries(history),
    }
}

fn too_little(history: &History, operations: &Operations, findings: &[Finding]) -> Vec<String> {
    let mut reasons = Vec::new();
    if history.entries.is_empty() {
        return vec!["the history is empty".to_owned()];
    }
    if history.run.lost > 0 {
        reasons.push(format!("{} entries of the history were lost", history.run.lost));
    }
    if operations.acknowledged < OPERATIONS_MIN {
        reasons.push(format!("{} operations were acknowledged, fewer than {OPERATIONS_MIN}", operations.acknowledged));
    }
    let per_s_min = OPERATIONS_PER_S_MIN / u64::from(history.run.ease.max(1));
    if operations.per_s < per_s_min {
        reasons.push(format!("{} operations/s were acknowledged, fewer than {per_s_min}", operations.per_s));
    }
    let all = operations.acknowledged + operations.failed + operations.unknown;
    if operations.unknown * 100 > all * UNKNOWN_PERCENT_MAX {
        reasons.push(format!("{} of {all} results are unknown, more than {UNKNOWN_PERCENT_MAX} %", operations.unknown));
    }
    let faults = history.faults();
    for fault in faults.iter().filter(|fault| fault.proof.is_none()) {
        reasons.push(format!("nothing shows that fault {} ({}) did anything", fault.fault, fault.kind.text()));
    }
    reasons.extend(no_takeover(history, &faults));
    let observed = |id| findings.iter().find(|finding| finding.id == id).map_or(0, |finding| finding.observed);
    let (attempts, changes, uses) = (observed("I12"), observed("I16"), observed("I18"));
    if faults.iter().any(|fault| fault.kind == Kind::Intruders) && attempts < ATTEMPTS_MIN {
        reasons.push(format!("{attempts} intruders tried, fewer than {ATTEMPTS_MIN}"));
    }
    let has = |kind, upgrade| faults.iter().any(|fault| fault.kind == kind) || history.run.scenario == upgrade;
    if has(Kind::PoolRestart, "presence-upgrade") && changes < CHANGES_MIN {
        reasons.push(format!("{changes} changes of a status were followed, fewer than {CHANGES_MIN}"));
    }
    if has(Kind::PlannedRestart, "trunk-upgrade") && uses < USES_MIN {
        reasons.push(format!("calls of the trunk were held, transferred or ended {uses} times, fewer than {USES_MIN}"));
    }
    if check::alone::was_never_alone(history) {
        reasons.push("no node served alone".to_owned());
    }
    if history.run.scenario == "phone-page" && observed("I27") < check::page::OBSERVED_MIN {
        reasons.push(format!("the phone page was observed only {} times", observed("I27")));
    }
    if history.run.scenario == "long-outage" && observed("I29") == 0 {
        reasons.push("the verdict was never read as well".to_owned());
    }
    if history.run.scenario == "watched-phones" {
        reasons.extend(check::watched::too_little(history, observed("I28")));
    }
    let has = |wanted: fn(&EntryKind) -> bool| history.entries.iter().any(|entry| wanted(&entry.kind));
    let has_browser =
        has(|entry_kind| matches!(entry_kind, EntryKind::Page(crate::history::PageSeen::InBrowser { .. })));
    if history.run.scenario.starts_with("address") && !has_browser {
        reasons.push("the person in the browser has not finished".to_owned());
    }
    if !has(|entry_kind| matches!(entry_kind, EntryKind::PbxRequest(_))) {
        reasons.push("the PBX's account is empty".to_owned());
    }
    if !has(|entry_kind| matches!(entry_kind, EntryKind::Compared { .. })) {
        reasons.push("the views were never compared".to_owned());
    }
    reasons
}

/// Checks the faults that must take the owner: each needs a new owner afterwards, and at least
/// one must hit an owner.
fn no_takeover(history: &History, faults: &[FaultSeen]) -> Vec<String> {
    let mut reasons = Vec::new();
    let owner_faults: Vec<_> = faults.iter().filter(|fault| fault.takes_owner()).collect();
    let mut hit_an_owner = owner_faults.is_empty();
    for fault in owner_faults {
        let mut acting: BTreeMap<&str, u32> = BTreeMap::new();
        let mut was_taken_over = false;
        for (at_us, request) in history.pbx_requests().filter(|(at_us, _)| *at_us <= fault.began_us + OWNER_CHANGE_US) {
            let Some(user) = request.user.as_deref() else { continue };
            if at_us < fault.began_us {
                acting.insert(user, request.node);
            } else if !fault.nodes.contains(&request.node) {
                was_taken_over |= acting.get(user).is_some_and(|owner| fault.nodes.contains(owner));
            }
        }
        let is_owner = acting.values().any(|owner| fault.nodes.contains(owner));
        hit_an_owner |= is_owner;
        if is_owner && !was_taken_over {
            reasons.push(format!("no session changed its owner after fault {} ({})", fault.fault, fault.kind.text()));
        }
    }
    if !hit_an_owner {
        reasons.push("no fault hit a node that owned a session".to_owned());
    }
    reasons
}

impl RunResult {
    /// Reads the verdict from a run's folder.
    pub(crate) fn open(folder: &Path) -> io::Result<Self> {
        Ok(serde_json::from_slice(&fs::read(folder.join("verdict.json"))?)?)
    }

    /// Whether the run proves nothing, perhaps because this machine was stalled. A broken invariant is never retried.
    pub(crate) fn is_worth_another_try(&self) -> bool {
        self.outcome == Outcome::Invalid && self.stalled_ms * 100 > self.lasted_ms * STALLED_PERCENT_MAX
    }

    /// The first broken invariant, or why the run proves nothing; `None`: it is green.
    pub(crate) fn first_reason(&self) -> Option<String> {
        let breaches =
            self.findings.iter().flat_map(|finding| finding.breaches.iter().map(move |breach| (&finding.id, breach)));
        let first = breaches.min_by_key(|(_, breach)| breach.at_us);
        let reason = first
            .map(|(id, breach)| format!("{id} broken at {:.1} s: {}", breach.at_us as f64 / 1e6, breach.description));
        reason.or_else(|| self.invalid.first().map(|cause| format!("proves nothing: {cause}")))
    }

    /// 0 green, 1 red, 3 invalid.
    pub(crate) fn exit_code(&self) -> u8 {
        match self.outcome {
            Outcome::Green => 0,
            Outcome::Red => 1,
            Outcome::Invalid => 3,
        }
    }
}

impl fmt::Display for RunResult {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let label = match self.outcome {
            Outcome::Green => "GREEN",
            Outcome::Red => "RED",
            Outcome::Invalid => "INVALID",
        };
        let Operations { acknowledged, failed, unknown, per_s, p50_us, p99_us } = self.operations;
        writeln!(f, "{label}  {}, seed {}", self.scenario, self.seed)?;
        writeln!(
            f,
            "  operations  {acknowledged} acknowledged ({per_s}/s), {failed} refused, {unknown} unknown; p50 {:.1} ms, p99 {:.1} ms",
            p50_us as f64 / 1000.0,
            p99_us as f64 / 1000.0
        )?;
        for recovery in &self.recoveries {
            let goal = match (recovery.goal_ms, recovery.limit_ms) {
                (Some(goal), Some(limit)) => format!("goal {goal} ms, here at most {limit} ms"),
                _ => "no promise".to_owned(),
            };
            writeln!(
                f,
                "  {:<44} longest pause p50 {} ms, p99 {} ms, max {} ms ({goal}, {} users)",
                recovery.kind.text(),
                recovery.p50_ms,
                recovery.p99_ms,
                recovery.max_ms,
                recovery.users
            )?;
        }
        for finding in &self.findings {
            match (finding.observed, finding.breaches.as_slice()) {
                (0, []) => {}
                (observed, []) => {
                    writeln!(f, "  {:<4} holds   {observed:>8} looked at  {}", finding.id, finding.title)?
                }
                (observed, breaches) => {
                    writeln!(f, "  {:<4} BROKEN  {observed:>8} looked at  {}", finding.id, finding.title)?;
                    for breach in breaches.iter().take(5) {
                        writeln!(f, "         at {:>9.3} s  {}", breach.at_us as f64 / 1e6, breach.description)?;
                    }
                    if breaches.len() > 5 {
                        writeln!(f, "         and {} more", breaches.len() - 5)?;
                    }
                }
            }
        }
        let silent: Vec<&str> = self.findings.iter().filter(|f| f.observed == 0).map(|f| f.id.as_str()).collect();
        if !silent.is_empty() {
            writeln!(f, "  not checked in this run: {}", silent.join(", "))?;
        }
        self.invalid.iter().try_for_each(|reason| writeln!(f, "  proves nothing: {reason}"))?;
        write!(f, "  again: {}", self.replay)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::check::golden::Golden;
    use crate::history::FaultChange;

    /// 1,200 operations in 3 s, a kill, a takeover, and agreement of all views.
    fn enough() -> Golden {
        let begun = Golden::default().phase(Phase::Calm).signed_in("10001", "a", "t").pbx_asked((1, 1), "10001");
        let request = (0..1_200).fold(begun, |golden, _| golden.asked_ok("10001"));
        let killed = request.kill(1).notice(1, 1, true).pbx_asked((2, 1), "10001").healed(1).notice(1, 1, false);
        killed.phase(Phase::Healing).compared(&[]).phase(Phase::Convergence).asked_ok("10001")
    }

    #[test]
    fn a_run_that_did_enough_and_broke_nothing_is_green() {
        let result = judge(&enough().history());
        assert_eq!((result.outcome, result.invalid.clone()), (Outcome::Green, Vec::new()), "{result}");
        assert_eq!((result.exit_code(), result.operations.acknowledged), (0, 1_201));
    }

    #[test]
    fn without_power_no_user_must_be_served() {
        let per_s = |kind| {
            let begun = (0..300).fold(Golden::default().phase(Phase::Calm), |golden, _| golden.asked_ok("10001"));
            let cut = begun.fault(kind, &[1, 2, 3]).wait_ms(20_000).healed(1).phase(Phase::Healing);
            judge(&cut.history()).operations.per_s
        };
        assert_eq!(per_s(Kind::PowerCutOne), 14);
        assert_eq!(per_s(Kind::PowerCutAll), 496);
    }

    #[test]
    fn a_breach_makes_it_red_and_names_the_invariant() {
        let result = judge(&enough().refused("10001", 481).history());
        assert_eq!((result.outcome, result.exit_code()), (Outcome::Red, 1));
        assert!(result.to_string().contains("I1   BROKEN"), "{result}");
    }

    #[test]
    fn only_an_invalid_run_on_a_stalled_machine_is_retried() {
        let few =
            |stalled_ms| Golden::default().phase(Phase::Calm).asked_ok("10001").wait_ms(1_000).stalled_ms(stalled_ms);
        assert!(judge(&few(300).history()).is_worth_another_try());
        assert!(!judge(&few(20).history()).is_worth_another_try());
        assert!(!judge(&few(300).signed_in("10001", "a", "t").refused("10001", 481).history()).is_worth_another_try());
        assert!(!judge(&enough().stalled_ms(3_000).history()).is_worth_another_try());
    }

    #[test]
    fn a_run_that_did_too_little_is_invalid_with_a_reason() {
        let assert_reason = |history: History, wanted: &str| {
            let result = judge(&history);
            assert_eq!(result.outcome, Outcome::Invalid, "{result}");
            assert!(result.invalid.iter().any(|why| why.contains(wanted)), "{wanted}: {:?}", result.invalid);
        };
        assert_reason(History::default(), "empty");
        assert_reason(Golden::default().asked_ok("10001").history(), "fewer than 1000");
        let mut slow = enough().history();
        slow.entries
            .iter_mut()
            .filter(|entry| matches!(entry.kind, EntryKind::Phase { phase: Phase::Calm }))
            .for_each(|entry| entry.at_us = 0);
        slow.entries.iter_mut().skip(1).for_each(|entry| entry.at_us += 60_000_000);
        assert_reason(slow, "operations/s");
        let mut lost = enough().history();
        lost.run.lost = 1;
        assert_reason(lost, "lost");
        let mut toothless = enough().history();
        toothless.entries.retain(|e| !matches!(&e.kind, EntryKind::Fault { change: FaultChange::Bit(_), .. }));
        assert_reason(toothless, "did anything");
        let mut unmoved = enough().history();
        unmoved.entries.retain(|e| !matches!(&e.kind, EntryKind::PbxRequest(request) if request.node == 2));
        assert_reason(unmoved, "changed its owner");
        let mut elsewhere = enough().history();
        elsewhere.entries.retain(|e| !matches!(&e.kind, EntryKind::PbxRequest(request) if request.node == 1));
        assert_reason(elsewhere, "owned a session");
        let unknown = (0..400).fold(enough(), |golden, n| {
            golden.dialled("10001", &format!("+{n}"), Done::Unknown("no answer".to_owned()))
        });
        let mut unknown = unknown.history();
        unknown.entries.retain(|entry| !matches!(entry.kind, EntryKind::Phase { phase: Phase::Convergence }));
        assert_reason(unknown, "unknown");
        assert_reason(enough().fault(Kind::Intruders, &[]).intruder(0, false).history(), "fewer than 200");
    }
}
