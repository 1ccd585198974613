//! I22 to I26: a node without a quorum serves alone. I2 checks that no command is carried out twice meanwhile.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use super::{Breach, Checked, stalled_us};
use crate::history::{AloneSeen, Done, Entry, EntryKind, History, Message, Phase, ServingMode};

/// The invariants that judge the history as it is. The others judge [`with_lost_dialogs_excused`].
pub const INVARIANTS: [&str; 5] = ["I22", "I23", "I24", "I25", "I26"];

pub(super) const SERVES_WITHIN_US: u64 = 15_000_000;
/// A balancer has followed a change of the nodes after this time, and requests from before it are answered.
const BALANCER_US: u64 = 2_500_000;
/// A client finds out this late that its dialog was lost: its request may wait for a connection first.
const FOUND_OUT_US: u64 = 5_000_000;

/// A time in which neither node changed how it serves.
#[derive(Clone, Copy)]
struct Period {
    from_us: u64,
    to_us: u64,
    nodes: [ServingMode; 2],
}

impl Period {
    /// Whether users depend on a node that is alone.
    fn is_last_resort(&self) -> bool {
        crate::history::is_last_resort(self.nodes)
    }
}

fn seen(history: &History) -> impl Iterator<Item = (u64, &AloneSeen)> {
    history.entries.iter().filter_map(|entry| match &entry.kind {
        EntryKind::Alone(seen) => Some((entry.at_us, seen)),
        _ => None,
    })
}

/// Empty if the nodes of this run may not serve alone.
fn periods(history: &History) -> Vec<Period> {
    let mut periods: Vec<Period> = Vec::new();
    for (at_us, seen) in seen(history) {
        let AloneSeen::Node { node, mode } = seen else { continue };
        let mut nodes = periods.last().map(|last| last.nodes).unwrap_or_default();
        nodes[usize::from(*node == 2)] = *mode;
        if let Some(last) = periods.last_mut() {
            last.to_us = at_us;
        }
        periods.push(Period { from_us: at_us, to_us: u64::MAX, nodes });
    }
    periods
}

/// Whether the nodes of this run may serve alone, and none did.
pub fn was_never_alone(history: &History) -> bool {
    let periods = periods(history);
    !periods.is_empty() && periods.iter().all(|period| !period.nodes.contains(&ServingMode::Alone))
}

/// Whether this node served alone at about this time. Its observer notices a change a little late.
pub(super) fn was_alone(history: &History, node: u32, at_us: u64) -> bool {
    let is_it = |period: &Period| period.nodes[usize::from(node == 2)] == ServingMode::Alone;
    periods(history).iter().any(|period| is_it(period) && period.from_us < at_us + BALANCER_US && at_us < period.to_us)
}

/// A time in which clients may lose their dialogs.
struct Excuse {
    during_us: Range<u64>,
    /// How many each user may lose: one for each change of the nodes, because it may move the users.
    dialogs_max: usize,
    /// Whether a node began to serve alone twice. The second time, it ends the dialogs that it could not replicate.
    has_relapse: bool,
}

/// One for each time from when users depend on a node that is alone until no node is alone, or until they depend on one
/// again. A quorum in between has replicated their new dialogs, so the next node that is alone must end those, too.
fn excuses(periods: &[Period]) -> Vec<Excuse> {
    let is_alone = |period: &Period| period.nodes.contains(&ServingMode::Alone);
    let is_same_time = |before: &Period, after: &Period| before.is_last_resort() || !after.is_last_resort();
    let times_alone = periods.split(|period| !is_alone(period)).flat_map(|periods| periods.chunk_by(is_same_time));
    let excuse = |alone: &[Period]| {
        let alone = &alone[alone.iter().position(Period::is_last_resort)?..];
        let last = alone.last()?;
        let from_us = alone.first()?.from_us.saturating_sub(BALANCER_US);
        let to_us = last.to_us.saturating_add(FOUND_OUT_US);
        let dialogs_max = alone.len() + usize::from(is_overtaken(last, periods));
        Some(Excuse { during_us: from_us..to_us, dialogs_max, has_relapse: has_relapse(alone) })
    };
    times_alone.filter_map(excuse).collect()
}

fn has_relapse(periods: &[Period]) -> bool {
    (0..2).any(|node| {
        let times_alone = periods.split(|period| period.nodes[node] != ServingMode::Alone);
        times_alone.filter(|periods| !periods.is_empty()).count() > 1
    })
}

/// Whether the other node takes the users while the one that was alone in `last` still replicates their dialogs.
fn is_overtaken(last: &Period, periods: &[Period]) -> bool {
    let mut later = periods.iter().filter(|period| period.from_us >= last.to_us);
    let Some(next) = later.find(|period| period.nodes.contains(&ServingMode::Paired)) else { return false };
    last.is_last_resort()
        && std::iter::zip(last.nodes, next.nodes).any(|change| change == (ServingMode::Alone, ServingMode::Out))
}

/// The dialogs that users have lost with an excuse.
#[derive(Default)]
struct Losses {
    /// By excuse and user.
    counts: BTreeMap<(usize, String), usize>,
    /// The users who have not signed in since.
    without_dialog: BTreeSet<String>,
}

impl Losses {
    /// Whether this loss is excused. Further signs of the same loss are not counted again. A BYE is excused only as
    /// the first loss or after a relapse, because a node that is alone ends only dialogs from before that time.
    fn excuse(&mut self, excuses: &[Excuse], at_us: u64, user: &str, is_bye: bool) -> bool {
        for (number, excuse) in excuses.iter().enumerate().filter(|(_, excuse)| excuse.during_us.contains(&at_us)) {
            if self.without_dialog.contains(user) {
                return true;
            }
            let count = self.counts.entry((number, user.to_owned())).or_default();
            if *count == 0 || (*count < excuse.dialogs_max && (!is_bye || excuse.has_relapse)) {
                *count += 1;
                return self.without_dialog.insert(user.to_owned());
            }
        }
        false
    }
}

/// The history for the other invariants. While users depend on a node that is alone, a lost dialog counts as a sign-out,
/// and the outcome of its last request as unknown. If the other node has a quorum throughout, nothing is excused.
pub fn with_lost_dialogs_excused(history: &History) -> Cow<'_, History> {
    let excuses = excuses(&periods(history));
    if excuses.is_empty() {
        return Cow::Borrowed(history);
    }
    let mut losses = Losses::default();
    let (mut entries, mut first_tags) = (Vec::with_capacity(history.entries.len()), BTreeMap::new());
    for Entry { at_us, mut kind } in history.entries.iter().cloned() {
        let is_excused = excuses.iter().any(|excuse| excuse.during_us.contains(&at_us));
        // If the balancer changes nodes, each may accept a copy of one INVITE. The client keeps the first dialog.
        if let EntryKind::Message(message) = &kind
            && let Some(tag) = gateway_tag(message)
            && *first_tags.entry(message.call_id.clone()).or_insert_with(|| tag.to_owned()) != tag
            && is_excused
        {
            continue;
        }
        let lost_by = match &mut kind {
            EntryKind::SignedIn { user, .. } => {
                losses.without_dialog.remove(user);
                None
            }
            _ if !is_excused => None,
            EntryKind::Broke { user, rule, .. }
                if matches!(rule.as_str(), "DialogDenied" | "ByeReceived")
                    && losses.excuse(&excuses, at_us, user, rule == "ByeReceived") =>
            {
                Some(user.clone())
            }
            EntryKind::Operation(operation)
                if matches!(operation.result, Done::Failed(481, _))
                    && losses.excuse(&excuses, at_us, &operation.user, false) =>
            {
                operation.result = Done::Unknown("the dialog is lost".to_owned());
                Some(operation.user.clone())
            }
            EntryKind::Message(message) if message.status == Some(481) => continue,
            // A replicated session resumes until the node that has its successor has rejoined. It only reads.
            EntryKind::PbxRequest(request) if request.session.is_none() && is_reading(&request.service) => continue,
            _ => None,
        };
        entries.extend(lost_by.map(|user| Entry { at_us, kind: EntryKind::SignedOut { user } }));
        entries.push(Entry { at_us, kind });
    }
    Cow::Owned(History { run: history.run.clone(), entries })
}

/// In a 2xx or a request of the gateway, or in the client's answer to that request.
fn gateway_tag(message: &Message) -> Option<&str> {
    match (message.is_from_client, message.status) {
        (false, Some(200..300)) => Some(&message.to_tag),
        (false, None) | (true, Some(_)) => Some(&message.from_tag),
        _ => None,
    }
}

pub(super) fn is_reading(service: &str) -> bool {
    ["Monitor", "Snapshot", "Get"].iter().any(|prefix| service.starts_with(prefix))
}

/// I22: within 15 s, a user who keeps trying is served, and an idle one sees calls. In these runs one data node always runs.
pub fn users_are_served(history: &History) -> Checked {
    let Some(end_us) = history.phase_at(Phase::Healing).filter(|_| !periods(history).is_empty()) else {
        return (0, Vec::new());
    };
    let is_idle = |name: &str| seen(history).any(|(_, seen)| matches!(seen, AloneSeen::Idle { user } if user == name));
    let mut served: BTreeMap<&str, Vec<u64>> = BTreeMap::new();
    for (at_us, operation) in history.operations().filter(|(at_us, _)| *at_us < end_us) {
        let is_prober = history.run.is_simulated || history.run.probers.contains(&operation.user);
        // The gateway answers a sign-in without the phone system.
        let has_reached_pbx = !matches!(operation.op.as_str(), "RequestSystemStatus" | "GetCSTAFeatures");
        if is_prober && has_reached_pbx && operation.result == Done::Ok {
            served.entry(&operation.user).or_default().push(at_us);
        }
    }
    served.retain(|user, _| !is_idle(user));
    let (called, mut breaches) = judge(history, |seen| match seen {
        AloneSeen::Called { has_seen, .. } => Some(*has_seen),
        _ => None,
    });
    for (user, times) in &served {
        for (from_us, to_us) in times.iter().zip(times.iter().skip(1).chain([&end_us])) {
            if to_us - from_us > SERVES_WITHIN_US
                && to_us - from_us > SERVES_WITHIN_US + stalled_us(history, *from_us, *to_us)
            {
                breaches.push(Breach::at(
                    *to_us,
                    format!("user {user} was not served for {} ms", (to_us - from_us) / 1000),
                ));
            }
        }
    }
    (served.len() + called, breaches)
}

/// I23: a node that is alone fails the ordinary health check. So no command passes it while the other one has a quorum.
/// If both are alone, node 1 has all.
pub fn is_last_resort(history: &History) -> Checked {
    let (mut observed, mut breaches) = judge(history, |seen| match seen {
        AloneSeen::HealthCheck { has_passed, .. } => Some(!has_passed),
        _ => None,
    });
    for period in periods(history) {
        let unused = match period.nodes {
            [ServingMode::Alone, ServingMode::Paired] => 1,
            [ServingMode::Paired | ServingMode::Alone, ServingMode::Alone] => 2,
            _ => continue,
        };
        let settled = period.from_us + BALANCER_US..period.to_us;
        for (at_us, request) in
            history.pbx_requests().filter(|(at_us, request)| settled.contains(at_us) && request.number.is_some())
        {
            observed += 1;
            if request.node == unused {
                let description =
                    format!("{} came from node {unused}, while the nodes were {:?}", request.service, period.nodes);
                breaches.push(Breach::at(at_us, description));
            }
        }
    }
    (observed, breaches)
}

/// I24: a node that is alone accepts no request in a dialog that began while a node had a quorum.
pub fn no_dialog_continues(history: &History) -> Checked {
    let periods = periods(history);
    let mut started_at: BTreeMap<&str, u64> = BTreeMap::new();
    let (mut observed, mut breaches) = (0, Vec::new());
    for entry in &history.entries {
        let answer = match &entry.kind {
            EntryKind::SignedIn { call_id, .. } => {
                started_at.insert(call_id, entry.at_us);
                continue;
            }
            EntryKind::Message(message) if !message.is_from_client && message.status.is_some() => message,
            _ => continue,
        };
        // The observer sees a node rejoin a little late.
        let is_now =
            |period: &&Period| (period.from_us..period.to_us.saturating_sub(BALANCER_US)).contains(&entry.at_us);
        let Some(period) = periods.iter().find(is_now).filter(|period| period.is_last_resort()) else { continue };
        let Some(began_us) = started_at.get(answer.call_id.as_str()) else { continue };
        let is_then = |then: &&Period| then.from_us <= *began_us && *began_us < then.to_us;
        let then = periods.iter().find(is_then).filter(|then| then.to_us <= period.from_us);
        if then.is_some_and(|then| then.nodes == [ServingMode::Paired; 2]) {
            observed += 1;
            if answer.status.is_some_and(|status| (200..300).contains(&status)) {
                let description = format!("{} of the replicated dialog {} was accepted", answer.method, answer.call_id);
                breaches.push(Breach::at(entry.at_us, description));
            }
        }
    }
    (observed, breaches)
}

/// I25: a node that is alone refuses to change a replicated record.
pub fn no_record_changes(history: &History) -> Checked {
    judge(history, |seen| match seen {
        AloneSeen::Edit { was_accepted, .. } => Some(!was_accepted),
        _ => None,
    })
}

/// I26: when the pair is whole again, each client has exactly one session: that of its dialog.
pub fn each_has_one_session(history: &History) -> Checked {
    judge(history, |seen| match seen {
        AloneSeen::Sessions { dialog, sessions, .. } => Some(sessions == std::slice::from_ref(dialog)),
        _ => None,
    })
}

/// `is_good`: `None` for an observation of another invariant.
fn judge(history: &History, is_good: impl Fn(&AloneSeen) -> Option<bool>) -> Checked {
    let judged: Vec<_> = seen(history).filter_map(|(at_us, seen)| Some((at_us, seen, is_good(seen)?))).collect();
    let bad = judged.iter().filter(|(.., is_good)| !is_good);
    (judged.len(), bad.map(|(at_us, seen, _)| Breach::at(*at_us, seen.to_string())).collect())
}

#[cfg(test)]
mod tests {
    use super::ServingMode::{Alone, Out, Paired};
    use super::*;
    use crate::check::golden::{Golden, broken, holds};

    fn with(golden: Golden, nodes: [ServingMode; 2]) -> Golden {
        let modes = (1..).zip(nodes);
        modes.fold(golden, |golden, (node, mode)| golden.add(EntryKind::Alone(AloneSeen::Node { node, mode })))
    }

    fn whole() -> Golden {
        with(Golden::default(), [Paired; 2]).signed_in("10001", "a", "t1")
    }

    #[test]
    fn a_lost_dialog_is_excused_only_while_no_node_has_a_quorum() {
        let sessions = |history: &History| crate::check::sessions::check(&with_lost_dialogs_excused(history));
        let lost = |nodes| with(whole(), nodes).refused("10001", 481).signed_in("10001", "b", "t2");
        holds(sessions, &lost([Out, Alone]));
        broken(sessions, &lost([Paired, Alone]), "answered 481");
        let whole_again = with(with(whole(), [Alone, Out]), [Paired; 2]);
        broken(sessions, &whole_again.wait_ms(6_000).refused("10001", 481), "answered 481");
    }

    #[test]
    fn each_time_alone_excuses_one_lost_dialog_and_the_time_between_none() {
        let sessions = |history: &History| crate::check::sessions::check(&with_lost_dialogs_excused(history));
        let once = || with(whole(), [Out, Alone]).broke("10001", "ByeReceived").signed_in("10001", "b", "t2");
        let between = || with(once(), [Paired; 2]).wait_ms(20_000);
        holds(sessions, &with(between(), [Out, Alone]).refused("10001", 481));
        let replicated = with(with(once(), [Paired, Alone]).wait_ms(5_000), [Alone, Alone]);
        holds(sessions, &replicated.broke("10001", "ByeReceived"));
        broken(sessions, &once().refused("10001", 481), "answered 481");
        broken(sessions, &with(once(), [Paired, Alone]).broke("10001", "ByeReceived"), "ByeReceived");
        broken(sessions, &with(between().refused("10001", 481).wait_ms(20_000), [Out, Alone]), "answered 481");
    }

    #[test]
    fn a_second_bye_is_excused_only_if_a_node_serves_alone_again() {
        let sessions = |history: &History| crate::check::sessions::check(&with_lost_dialogs_excused(history));
        let once = || with(whole(), [Alone, Alone]).broke("10001", "ByeReceived").signed_in("10001", "b", "t2");
        let rejoining = || with(once(), [Out, Alone]);
        holds(sessions, &with(rejoining(), [Alone, Alone]).broke("10001", "ByeReceived"));
        broken(sessions, &rejoining().broke("10001", "ByeReceived"), "ByeReceived");
    }

    #[test]
    fn a_second_dialog_may_be_lost_only_if_the_other_node_serves_before_the_merge() {
        let sessions = |history: &History| crate::check::sessions::check(&with_lost_dialogs_excused(history));
        let then = |nodes| {
            let once = with(whole(), [Alone, Out]).refused("10001", 481).signed_in("10001", "b", "t2");
            with(with(once, [Out, Out]), nodes).refused("10001", 481)
        };
        holds(sessions, &then([Out, Paired]));
        broken(sessions, &then([Paired, Out]), "answered 481");
    }

    #[test]
    fn an_idle_user_who_misses_a_call_is_seen() {
        let called = |has_seen| whole().add(EntryKind::Alone(AloneSeen::Called { user: "10001".into(), has_seen }));
        holds(users_are_served, &called(true).phase(Phase::Healing));
        broken(users_are_served, &called(false).phase(Phase::Healing), "has not seen a call");
    }

    #[test]
    fn a_pause_of_more_than_15_s_is_seen() {
        let paused = |ms| whole().prober("10001").asked_ok("10001").wait_ms(ms).phase(Phase::Healing);
        holds(users_are_served, &paused(14_000));
        broken(users_are_served, &paused(15_100), "was not served");
    }

    #[test]
    fn a_command_through_the_wrong_node_is_seen() {
        let dials = |nodes, node| with(whole(), nodes).wait_ms(3_000).pbx_dials(node, "10001", "19001");
        holds(is_last_resort, &dials([Alone, Paired], 2));
        holds(is_last_resort, &dials([Alone, Alone], 1));
        broken(is_last_resort, &dials([Alone, Paired], 1), "came from node 1");
        broken(is_last_resort, &dials([Alone, Alone], 2), "came from node 2");
    }

    #[test]
    fn a_passed_health_check_is_seen() {
        let checked = |has_passed| whole().add(EntryKind::Alone(AloneSeen::HealthCheck { node: 1, has_passed }));
        holds(is_last_resort, &checked(false));
        broken(is_last_resort, &checked(true), "passes the health check");
    }

    #[test]
    fn a_replicated_dialog_that_continues_is_seen() {
        let answered = |status| with(whole(), [Out, Alone]).answer("a", 3, (status, 7));
        holds(no_dialog_continues, &answered(481));
        broken(no_dialog_continues, &answered(200), "was accepted");
    }

    #[test]
    fn a_missing_session_and_a_second_one_are_seen() {
        let has = |sessions: &[&str]| {
            let sessions = sessions.iter().map(ToString::to_string).collect();
            whole().add(EntryKind::Alone(AloneSeen::Sessions { user: "10001".into(), dialog: "t1".into(), sessions }))
        };
        holds(each_has_one_session, &has(&["t1"]));
        for sessions in [&[][..], &["t0"], &["t0", "t1"]] {
            broken(each_has_one_session, &has(sessions), "is in dialog t1");
        }
    }
}
