//! I27: the phone page has one session for each person, leaves a lost node in time, and sends no command late.

use std::collections::BTreeMap;

use super::alone::SERVES_WITHIN_US;
use super::{Breach, Checked, stalled_us};
use crate::history::{EntryKind, History, PAGE_CALL, PageSeen};

/// With fewer observations a run proves nothing.
pub const OBSERVED_MIN: usize = 50;
const UNSERVED_US_MAX: u64 = 5_000_000;
const DIALLED_WITHIN_US: u64 = 10_000_000;
/// A deadline is in the pair's time, which has whole milliseconds and differs a little between the nodes.
const CLOCKS_US: u64 = 10_000;
/// A new session replaces the old one within this time.
const REPLACED_WITHIN_US: u64 = 1_000_000;

pub fn check(history: &History) -> Checked {
    let (mut observed, mut breaches) = (0, Vec::new());
    let calls = history.operations().filter(|(_, operation)| operation.op == PAGE_CALL);
    let clicked: BTreeMap<_, _> = calls.filter_map(|(_, call)| Some((call.number.as_ref()?, call.start_us))).collect();
    let deadlines = history.deadlines();
    let faults = history.faults();
    // A node needs longer to serve alone, and to rejoin afterwards.
    let unserved_us_max = |from_us: u64, to_us: u64| {
        let mut isolating = faults.iter().filter(|fault| fault.kind.leaves_a_node_alone() && fault.began_us <= to_us);
        let may_be_alone =
            isolating.any(|fault| fault.healed_us.is_none_or(|at_us| from_us < at_us + SERVES_WITHIN_US));
        if may_be_alone { SERVES_WITHIN_US } else { UNSERVED_US_MAX }
    };
    let mut doubled: BTreeMap<&str, u64> = BTreeMap::new();
    for entry in &history.entries {
        let ran_us =
            |since_us: u64| (entry.at_us - since_us).saturating_sub(stalled_us(history, since_us, entry.at_us));
        let mut breach = |description: String| breaches.push(Breach::at(entry.at_us, description));
        match &entry.kind {
            EntryKind::Page(PageSeen::Unserved { user, since_us })
                if ran_us(*since_us) > unserved_us_max(*since_us, entry.at_us) =>
            {
                breach(format!("the page of user {user} had no node for {} ms", ran_us(*since_us) / 1000));
            }
            EntryKind::Page(PageSeen::InBrowser { calls, problem: Some(problem) }) => {
                breach(format!("after {calls} calls, the page in the browser no longer works: {problem}"));
            }
            EntryKind::Page(PageSeen::Unserved { .. } | PageSeen::InBrowser { .. }) => {}
            EntryKind::Page(PageSeen::Sessions { user, count: 0 | 1 }) => drop(doubled.remove(user.as_str())),
            EntryKind::Page(PageSeen::Sessions { user, count }) => {
                if ran_us(*doubled.entry(user).or_insert(entry.at_us)) > REPLACED_WITHIN_US {
                    breach(format!("user {user} has {count} sessions"));
                }
            }
            EntryKind::PbxRequest(request)
                if let Some(mark) = request.mark()
                    && let Some(deadline_us) = deadlines.get(mark.as_str()) =>
            {
                if entry.at_us > deadline_us + CLOCKS_US {
                    breach(format!("{mark} was sent {} ms after its deadline", (entry.at_us - deadline_us) / 1000));
                }
            }
            EntryKind::PbxRequest(request) => {
                let Some(start_us) = request.number.as_ref().and_then(|number| clicked.get(number)) else { continue };
                let after_us = entry.at_us.saturating_sub(*start_us);
                if after_us > DIALLED_WITHIN_US {
                    breach(format!("a number was dialled {} ms after the click", after_us / 1000));
                }
            }
            _ => continue,
        }
        observed += 1;
    }
    (observed, breaches)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::check::golden::{Golden, broken, holds};
    use crate::fault::Kind;
    use crate::history::{Done, Operation};

    #[test]
    fn a_page_without_a_node_for_more_than_five_seconds_is_seen() {
        let unserved = || EntryKind::Page(PageSeen::Unserved { user: "20001".into(), since_us: 0 });
        holds(check, &Golden::default().wait_ms(3_000).add(unserved()));
        broken(check, &Golden::default().wait_ms(6_000).add(unserved()), "had no node");
    }

    #[test]
    fn only_the_time_around_a_lost_quorum_has_the_longer_limit() {
        let unserved = |since_us| EntryKind::Page(PageSeen::Unserved { user: "20001".into(), since_us });
        let lost = || Golden::default().fault(Kind::VotersLost, &[2, 3]).wait_ms(9_000);
        holds(check, &lost().add(unserved(0)));
        broken(check, &lost().healed(1).wait_ms(30_000).add(unserved(30_000_000)), "had no node");
    }

    #[test]
    fn a_second_session_may_exist_only_for_a_moment() {
        let sessions = |count| EntryKind::Page(PageSeen::Sessions { user: "20001".into(), count });
        let doubled = || Golden::default().add(sessions(2)).wait_ms(1_500);
        holds(check, &doubled().add(sessions(1)).wait_ms(1_500).add(sessions(2)));
        broken(check, &doubled().add(sessions(2)), "has 2 sessions");
    }

    #[test]
    fn a_number_that_is_dialled_after_its_deadline_is_seen() {
        let dialled_after = |ms| {
            let (user, op, number) = ("20001".into(), PAGE_CALL.into(), Some("1900".into()));
            let call = Operation { user, op, number, call: None, cseq: 0, start_us: 0, result: Done::Ok };
            Golden::default().add(EntryKind::Operation(call)).wait_ms(ms).pbx_dials(1, "20001", "1900")
        };
        holds(check, &dialled_after(8_000));
        broken(check, &dialled_after(11_000), "after the click");
    }

    #[test]
    fn a_command_that_is_sent_after_its_own_deadline_is_seen_even_if_the_pbx_refuses_it() {
        let sent_after = |ms| Golden::default().clicks_hold("c1").wait_ms(ms).pbx_holds("c1", false);
        holds(check, &sent_after(990));
        broken(check, &sent_after(1_096), "HoldCall of call c1 was sent 100 ms after its deadline");
    }
}
