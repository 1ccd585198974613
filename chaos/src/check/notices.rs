//! I15: a node's fault, and its end, are visible from outside within 5 s: to clients, and in metrics and API if an
//! operator's tools observed this run. Time in which the machine itself was stalled does not count.

use super::{Breach, Checked, stalled_us};
use crate::fault::Kind;
use crate::history::{By, EntryKind, FaultSeen, History, OPERATOR};

const WITHIN_US: u64 = 5_000_000;
/// Interval of the observations.
const SOON_US: u64 = 1_000_000;

pub fn check(history: &History) -> Checked {
    if history.run.is_simulated {
        return (0, Vec::new());
    }
    let (mut observed, mut breaches) = (0, Vec::new());
    let end_us = history.entries.last().map_or(0, |entry| entry.at_us);
    let has_operator = history.run.options.contains_key(OPERATOR);
    let must_show = |kind: Kind, by| match by {
        By::Service => kind.must_show(),
        By::Metrics | By::Api => has_operator && kind.must_show_to_operator(),
    };
    let faults = history.faults();
    let must_be_ready = |kind: Kind| kind.replaces_program() || kind == Kind::PlannedRestart;
    for fault in faults.iter().filter(|fault| must_be_ready(fault.kind) && fault.healed_us.is_none()) {
        let (name, nodes) = (fault.kind.text(), &fault.nodes);
        breaches.push(Breach::at(fault.began_us, format!("{name}: the pair was never ready again after {nodes:?}")));
    }
    for (fault, by) in faults.iter().flat_map(|fault| [By::Service, By::Metrics, By::Api].map(|by| (fault, by))) {
        if !must_show(fault.kind, by) {
            continue;
        }
        for node in fault.shows_at() {
            observed += 1;
            let reported_us = |wanted: bool| {
                history.entries.iter().find_map(|entry| match &entry.kind {
                    EntryKind::Notice { fault: of, node: at, shown, by: seen, .. }
                        if *seen == by
                            && *of == fault.fault
                            && at == node
                            && *shown == wanted
                            // An observation after the end belongs to the next fault.
                            && (!wanted || fault.healed_us.is_none_or(|healed_us| entry.at_us <= healed_us + SOON_US)) =>
                    {
                        Some(entry.at_us)
                    }
                    _ => None,
                })
            };
            let may_pass_unseen = fault.is_brief() || (by == By::Service && fault.kind.may_harm_nothing());
            if may_pass_unseen && reported_us(true).is_none() {
                continue;
            }
            let name = match by {
                By::Service => fault.kind.text().to_owned(),
                By::Metrics => format!("in /metrics {}", fault.kind.text()),
                By::Api => format!("in the API {}", fault.kind.text()),
            };
            let mut must = |wanted, since_us: u64, description: &str| match reported_us(wanted) {
                Some(at) if at <= since_us + WITHIN_US + stalled_us(history, since_us, at) => {}
                Some(at) => {
                    let late_ms = (at - since_us) / 1000;
                    breaches
                        .push(Breach::at(at, format!("{name} of node {node} {description} only after {late_ms} ms")));
                }
                None if end_us > since_us + WITHIN_US + stalled_us(history, since_us, end_us) => {
                    breaches.push(Breach::at(since_us, format!("{name} of node {node} never {description}")));
                }
                None => {}
            };
            must(true, fault.began_us, "showed");
            // A later fault of this node hides the end of this one, and in metrics and API one of any node: they show
            // whether the pair is complete. The fault itself is in this list, too.
            let hides = |other: &&FaultSeen| {
                (other.shows_at().contains(node) || (by != By::Service && !other.shows_at().is_empty()))
                    && fault.healed_us.is_some_and(|healed_us| other.began_us < healed_us + WITHIN_US)
            };
            let ends: Option<Vec<u64>> = faults.iter().filter(hides).map(|other| other.healed_us).collect();
            if let Some(ended_us) = ends.and_then(|ends| ends.into_iter().max()) {
                must(false, ended_us, "was seen to end");
            }
        }
    }
    (observed, breaches)
}

#[cfg(test)]
mod tests {
    use super::check;
    use crate::check::golden::{Golden, broken, holds};
    use crate::fault::Kind;
    use crate::history::By;

    #[test]
    fn a_fault_must_show_in_the_metrics_and_the_api() {
        let seen = |shown: &[By], cleared: &[By]| {
            let killed = Golden::default().with_operator().kill(1);
            let killed = shown.iter().fold(killed, |golden, by| golden.notice_by(*by, 1, 1, true)).healed(1);
            cleared
                .iter()
                .fold(killed, |golden, by| golden.notice_by(*by, 1, 1, false))
                .wait_ms(6_000)
                .asked_ok("10001")
        };
        let all = [By::Service, By::Metrics, By::Api];
        holds(check, &seen(&all, &all));
        broken(check, &seen(&all[..2], &all[..2]), "in the API kill -9 of node 1 never showed");
        broken(check, &seen(&all, &[By::Service, By::Api]), "in /metrics kill -9 of node 1 never was seen to end");
    }

    #[test]
    fn a_fault_shown_and_cleared_in_time_is_good() {
        let good = Golden::default().kill(1).wait_ms(300).notice(1, 1, true).healed(1).wait_ms(900).notice(1, 1, false);
        holds(check, &good.wait_ms(6_000).asked_ok("10001"));
    }

    #[test]
    fn a_fault_that_never_shows_shows_late_or_stays_shown_is_seen() {
        let late = || Golden::default().kill(1).wait_ms(5_500);
        broken(check, &late().asked_ok("10001"), "never showed");
        broken(check, &late().notice(1, 1, true), "showed only after 55");
        let stays = Golden::default().kill(1).notice(1, 1, true).healed(1).wait_ms(5_500).asked_ok("10001");
        broken(check, &stays, "never was seen to end");
    }

    #[test]
    fn the_next_fault_of_a_node_hides_the_end_of_this_one() {
        let twice = || Golden::default().kill(1).notice(1, 1, true).healed(1).wait_ms(1_000).kill(1);
        let long = twice().notice(2, 1, true).wait_ms(6_000).healed(2).wait_ms(300);
        holds(check, &long.notice(1, 1, false).notice(2, 1, false));
    }

    #[test]
    fn a_fault_of_another_node_hides_the_end_of_this_one_only_from_operators() {
        let then = |by| {
            let first = Golden::default().with_operator().kill(1);
            let first = [By::Service, By::Metrics, By::Api].iter().fold(first, |g, by| g.notice_by(*by, 1, 1, true));
            let second = first.healed(1).wait_ms(1_000).kill(2);
            let second = [By::Service, By::Metrics, By::Api].iter().fold(second, |g, by| g.notice_by(*by, 2, 2, true));
            let others = [By::Service, By::Metrics, By::Api].into_iter().filter(|other| *other != by);
            let cleared = others.fold(second, |g, by| g.notice_by(by, 1, 1, false)).wait_ms(6_000).healed(2);
            [By::Service, By::Metrics, By::Api]
                .iter()
                .fold(cleared, |g, by| g.notice_by(*by, 2, 2, false))
                .notice_by(by, 1, 1, false)
        };
        holds(check, &then(By::Api));
        holds(check, &then(By::Metrics));
        broken(check, &then(By::Service), "kill -9 of node 1 was seen to end only after 7");
    }

    #[test]
    fn a_pair_that_is_not_ready_after_an_upgrade_is_seen() {
        let upgraded = || Golden::default().fault(Kind::Upgrade, &[3]).notice(1, 3, true).wait_ms(2_000);
        holds(check, &upgraded().healed(1).notice(1, 3, false));
        broken(check, &upgraded().asked_ok("10001"), "never ready again after [3]");
    }

    #[test]
    fn a_simulation_has_no_observer() {
        let (observed, breaches) = check(&Golden::default().simulated().kill(1).wait_ms(5_500).asked_ok("1").history());
        assert_eq!((observed, breaches), (0, Vec::new()));
    }

    #[test]
    fn a_short_silence_may_pass_unseen_and_a_long_one_not() {
        let frozen =
            |ms| Golden::default().fault(Kind::Pause, &[1]).wait_ms(ms).healed(1).wait_ms(6_000).asked_ok("10001");
        holds(check, &frozen(400));
        broken(check, &frozen(5_500), "never showed");
    }

    #[test]
    fn an_unread_bit_need_not_show_and_half_a_store_must() {
        let damaged = |kind| Golden::default().fault(kind, &[2]).wait_ms(5_500).asked_ok("10001");
        holds(check, &damaged(Kind::FlipByte));
        broken(check, &damaged(Kind::Truncate), "never showed");
        broken(check, &damaged(Kind::FlipByte).notice(1, 2, true), "showed only after 55");
    }

    #[test]
    fn a_frozen_pbx_shows_at_both_nodes() {
        let frozen = Golden::default().with_operator().fault(Kind::PbxFreeze, &[]).wait_ms(3_500);
        let shown = |nodes: &[u32]| {
            let by = [By::Metrics, By::Api];
            let all = nodes.iter().flat_map(|node| by.map(|by| (*node, by)));
            all.fold(frozen.clone(), |golden, (node, by)| golden.notice_by(by, 1, node, true)).wait_ms(6_000)
        };
        holds(check, &shown(&[1, 2]).asked_ok("10001"));
        broken(check, &shown(&[1]).asked_ok("10001"), "PBX freezes of node 2 never showed");
    }

    #[test]
    fn a_stalled_machine_is_no_missing_notice() {
        let late = |ms| Golden::default().kill(1).wait_ms(5_500).stalled_ms(ms);
        holds(check, &late(600).notice(1, 1, true));
        broken(check, &late(100).notice(1, 1, true), "showed only after 55");
        holds(check, &late(600).asked_ok("10001"));
        broken(check, &late(100).asked_ok("10001"), "never showed");
        let cleared = |ms| {
            let healed = Golden::default().kill(1).notice(1, 1, true).healed(1);
            healed.wait_ms(5_500).stalled_ms(ms).notice(1, 1, false)
        };
        holds(check, &cleared(600));
        broken(check, &cleared(100), "was seen to end only after 55");
        // A stall before the fault explains nothing.
        let early = Golden::default().wait_ms(700).stalled_ms(600).kill(1).wait_ms(5_500).notice(1, 1, true);
        broken(check, &early, "showed only after 55");
    }
}
