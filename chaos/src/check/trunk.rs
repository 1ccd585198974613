//! I17 to I20: calls between Lync and the phone system, while the nodes that handle them fail.

use super::{Breach, Checked, stalled_us};
use crate::history::{EntryKind, History, TrunkSeen};

/// With fewer holds, transfers and hang-ups a run proves nothing.
pub const USES_MIN: usize = 50;
const WITHIN_US: u64 = 5_000_000;
/// People notice within this time that a node serves again.
const NOTICED_US: u64 = 1_000_000;

fn seen(history: &History) -> impl Iterator<Item = (u64, &TrunkSeen)> {
    history.entries.iter().filter_map(|entry| match &entry.kind {
        EntryKind::Trunk(seen) => Some((entry.at_us, seen)),
        _ => None,
    })
}

/// I17: no call is left at one side.
pub fn no_call_is_left(history: &History) -> Checked {
    at_the_end(history, |at_us, left, _| {
        left.iter().map(|call| Breach::at(at_us, format!("a call is left: {call}"))).collect()
    })
}

/// I19: after a takeover, a call that was placed is not placed again.
pub fn none_is_placed_twice(history: &History) -> Checked {
    at_the_end(history, |at_us, _, repeated| {
        repeated.iter().map(|number| Breach::at(at_us, format!("{number} was called more than once"))).collect()
    })
}

fn at_the_end(history: &History, breaches: impl Fn(u64, &[String], &[String]) -> Vec<Breach>) -> Checked {
    let (mut observed, mut found) = (0, Vec::new());
    for (at_us, seen) in seen(history) {
        if let TrunkSeen::Counted { calls, left, repeated } = seen {
            observed += *calls as usize;
            found.extend(breaches(at_us, left, repeated));
        }
    }
    (observed, found)
}

/// I18: what a person does with a call that is up has its effect in time, at whichever node.
pub fn calls_stay_usable(history: &History) -> Checked {
    let (mut observed, mut breaches) = (0, Vec::new());
    let limit_us = WITHIN_US * history.run.slack.max(1);
    for (at_us, seen) in seen(history) {
        let TrunkSeen::Used { number, how, start_us, failed } = seen else { continue };
        observed += 1;
        let took_us = at_us.saturating_sub(*start_us);
        if let Some(shows) = failed {
            breaches.push(Breach::at(*start_us, format!("{how} of the call to {number} failed: {shows}")));
        } else if took_us > limit_us && took_us > limit_us + stalled_us(history, *start_us, at_us) {
            breaches.push(Breach::at(at_us, format!("{how} of the call to {number} took {} ms", took_us / 1000)));
        }
    }
    (observed, breaches)
}

/// I20: a call may fail if a node is lost while it is set up. A planned restart is no excuse.
pub fn no_set_up_is_lost(history: &History) -> Checked {
    let (mut observed, mut breaches) = (0, Vec::new());
    let faults = history.faults();
    for (at_us, seen) in seen(history) {
        let TrunkSeen::SetUp { number, start_us, failed } = seen else { continue };
        observed += 1;
        let is_excused = faults.iter().filter(|fault| !fault.kind.is_planned()).any(|fault| {
            fault.began_us <= at_us && fault.healed_us.is_none_or(|healed_us| *start_us <= healed_us + NOTICED_US)
        });
        if let Some(reason) = failed.as_ref().filter(|_| !is_excused) {
            breaches.push(Breach::at(*start_us, format!("the call to {number} was lost: {reason}")));
        }
    }
    (observed, breaches)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::check::golden::{Golden, broken, holds};
    use crate::fault::Kind;

    const NUMBER: &str = "+49300000001";

    fn counted(left: &[&str], repeated: &[&str]) -> Golden {
        let owned = |texts: &[&str]| texts.iter().map(|text| (*text).to_owned()).collect();
        let (left, repeated) = (owned(left), owned(repeated));
        Golden::default().add(EntryKind::Trunk(TrunkSeen::Counted { calls: 9, left, repeated }))
    }

    fn used(golden: Golden, start_us: u64, failed: Option<&str>) -> Golden {
        let (number, how, failed) = (NUMBER.to_owned(), "hold".to_owned(), failed.map(str::to_owned));
        golden.add(EntryKind::Trunk(TrunkSeen::Used { number, how, start_us, failed }))
    }

    fn set_up(golden: Golden, start_us: u64, failed: Option<&str>) -> Golden {
        let (number, failed) = (NUMBER.to_owned(), failed.map(str::to_owned));
        golden.add(EntryKind::Trunk(TrunkSeen::SetUp { number, start_us, failed }))
    }

    #[test]
    fn a_call_that_is_left_and_one_that_was_placed_twice_are_seen() {
        for check in [no_call_is_left, none_is_placed_twice] {
            holds(check, &counted(&[], &[]));
        }
        let both = counted(&["Lync: Talking"], &[NUMBER]);
        broken(no_call_is_left, &both, "a call is left: Lync: Talking");
        broken(none_is_placed_twice, &both, "+49300000001 was called more than once");
    }

    #[test]
    fn a_hold_must_arrive_in_time_also_after_a_kill() {
        let killed = |ms| Golden::default().kill(1).wait_ms(ms);
        holds(calls_stay_usable, &used(killed(4_900), 0, None));
        broken(calls_stay_usable, &used(killed(5_100), 0, None), "hold of the call to +49300000001 took 51");
        holds(calls_stay_usable, &used(killed(5_100).stalled_ms(200), 0, None));
        broken(calls_stay_usable, &used(killed(0), 0, Some("not held")), "failed: not held");
    }

    #[test]
    fn a_call_may_be_lost_with_its_node_and_not_by_a_planned_restart() {
        let during = |kind| Golden::default().fault(kind, &[1]);
        let lost = |golden, start_us| set_up(golden, start_us, Some("no answer"));
        holds(no_set_up_is_lost, &lost(during(Kind::Kill), 0));
        holds(no_set_up_is_lost, &set_up(during(Kind::PlannedRestart), 0, None));
        broken(no_set_up_is_lost, &lost(during(Kind::PlannedRestart), 0), "was lost: no answer");
        broken(no_set_up_is_lost, &lost(Golden::default(), 0), "was lost: no answer");
        // It began after the node was back.
        let later = during(Kind::Kill).healed(1).wait_ms(3_000);
        broken(no_set_up_is_lost, &lost(later, 2_000_000), "was lost: no answer");
    }

    #[test]
    fn observations_are_read_back_from_the_file() {
        let history = set_up(used(counted(&["a"], &["b"]), 1, None), 2, Some("why")).history();
        let mut saved = Vec::new();
        history.save(&mut saved).expect("memory takes it");
        assert_eq!(History::read(&mut saved.as_slice()).expect("as saved"), history);
    }
}
