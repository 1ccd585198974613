//! I2: a service that makes a call is done once if answered ok, never if refused, and at most once if
//! the outcome is unknown. The same holds for every command of a simulated page, and for the result of each of its copies.

use std::collections::{BTreeMap, BTreeSet};

use super::{Breach, Checked};
use crate::history::{Done, EntryKind, History};

/// The node has no quorum, or the session's owner is away: nothing was done. Any other 500
/// leaves the outcome unknown.
const LATER: [u16; 2] = [500, 503];

/// Requests in the order of their last copy: user, time of that copy, number of connections used. A response "try
/// later" to the second copy does not apply to the first one. A node that has failed since may have carried that
/// out, so the outcome is unknown to the client.
fn requests(history: &History) -> Vec<(&str, u64, usize)> {
    let mut users: BTreeMap<&str, &str> = BTreeMap::new();
    let mut flows: BTreeMap<(&str, u32), (u64, BTreeSet<u64>)> = BTreeMap::new();
    for entry in &history.entries {
        match &entry.kind {
            EntryKind::SignedIn { user, call_id, .. } => drop(users.insert(call_id, user)),
            EntryKind::Message(sent) if sent.is_from_client && sent.status.is_none() => {
                let (last_us, flows) = flows.entry((&sent.call_id, sent.cseq)).or_default();
                *last_us = entry.at_us;
                flows.insert(sent.flow);
            }
            _ => {}
        }
    }
    let sent = flows.into_iter();
    let mut sent: Vec<_> = sent
        .filter_map(|((call_id, _), (last_us, flows))| Some((*users.get(call_id)?, last_us, flows.len())))
        .collect();
    sent.sort_by_key(|(_, last_us, _)| *last_us);
    sent
}

/// Each operation dials a unique number, which identifies it in the PBX's record. Other commands of a page have a mark.
pub fn check(history: &History) -> Checked {
    let clicked = history.deadlines();
    let mut made: BTreeMap<String, Vec<u64>> = BTreeMap::new();
    let mut breaches = Vec::new();
    for (at_us, request) in history.pbx_requests() {
        let is_unique = |mark: &String| request.number.is_some() || clicked.contains_key(mark.as_str());
        let Some(mark) = request.mark().filter(is_unique) else { continue };
        if request.was_done {
            made.entry(mark).or_default().push(at_us);
        } else if made.contains_key(&mark) && clicked.contains_key(mark.as_str()) {
            // The PBX refuses to hold or clear a call twice, which would hide the second copy.
            breaches.push(Breach::at(at_us, format!("{mark} was sent again after it was carried out")));
        }
    }
    let requests = requests(history);
    // A caller sends one request at a time, so the response belongs to its last request.
    let was_repeated = |user: &str, at_us: u64| {
        let sent = requests.iter().rev().find(|(own, last_us, _)| *own == user && *last_us <= at_us);
        sent.is_some_and(|(_, _, flows)| *flows > 1)
    };
    let mut observed = 0;
    let mut wanted = BTreeSet::new();
    for (at_us, operation) in history.operations() {
        let is_unique = |mark: &String| operation.number.is_some() || clicked.contains_key(mark.as_str());
        let Some(mark) = operation.mark().filter(is_unique) else { continue };
        observed += 1;
        let times = made.get(&mark).map_or(0, Vec::len);
        let user = &operation.user;
        let command = if operation.number.is_some() { format!("{} {mark}", operation.op) } else { mark.clone() };
        wanted.insert(mark);
        match (&operation.result, times) {
            (Done::Ok, 0) => {
                breaches.push(Breach::at(at_us, format!("{command} of user {user} was answered ok and never made")));
            }
            (Done::Failed(status, _), 1) if LATER.contains(status) && was_repeated(user, at_us) => {}
            (Done::Failed(_, reason), 1..) => {
                breaches.push(Breach::at(at_us, format!("{command} of user {user} was refused ({reason}) and made")));
            }
            _ => {}
        }
    }
    for (mark, at_us) in &made {
        if let [_, second, ..] = at_us.as_slice() {
            breaches.push(Breach::at(*second, format!("{mark} was dialled {} times", at_us.len())));
        }
        if !wanted.contains(mark) {
            breaches.push(Breach::at(at_us[0], format!("{mark} was dialled without a request")));
        }
    }
    (observed, breaches)
}

#[cfg(test)]
mod tests {
    use super::check;
    use crate::check::golden::{Golden, broken, holds};
    use crate::history::Done;

    #[test]
    fn once_never_and_at_most_once_are_good() {
        let good = Golden::default()
            .pbx_dials(1, "10001", "+1900")
            .dialled("10001", "+1900", Done::Ok)
            .dialled("10001", "+1901", Done::Failed(503, "no quorum".to_owned()))
            .dialled("10001", "+1902", Done::Unknown("no answer".to_owned()))
            .pbx_dials(1, "10001", "+1903")
            .dialled("10001", "+1903", Done::Unknown("no answer".to_owned()));
        holds(check, &good);
    }

    #[test]
    fn each_answer_to_a_command_of_a_page_must_be_true() {
        let clicked = || Golden::default().clicks_hold("c1");
        let held = || clicked().pbx_holds("c1", true).hold_answered("c1", Done::Ok);
        let late = || Done::Failed(1, "Late".to_owned());
        holds(check, &held().hold_answered("c1", Done::Ok).hold_answered("c1", Done::Unknown(String::new())));
        holds(check, &clicked().pbx_holds("c1", false).hold_answered("c1", late()));
        // Users of Lync hold a call many times.
        holds(check, &held().pbx_holds("c2", true).pbx_holds("c2", true));
        broken(check, &held().hold_answered("c1", late()), "HoldCall of call c1 of user 20001 was refused (Late)");
        broken(check, &held().pbx_holds("c1", true), "2 times");
        broken(check, &held().pbx_holds("c1", false), "was sent again");
        broken(check, &clicked().pbx_holds("c2", true).hold_answered("c1", Done::Ok), "never made");
    }

    #[test]
    fn a_retry_later_answer_to_a_retransmission_leaves_the_request_open() {
        let sent = |flows: &[u64]| {
            let begun = Golden::default().signed_in("10001", "a", "t").pbx_dials(1, "10001", "+1900");
            let sent = flows.iter().fold(begun, |golden, flow| golden.info_out("a", 1, *flow));
            sent.dialled("10001", "+1900", Done::Failed(503, "ask later".to_owned()))
        };
        holds(check, &sent(&[1, 2]));
        broken(check, &sent(&[1, 1]), "refused (ask later) and made");
        let denied = Golden::default().signed_in("10001", "a", "t").info_out("a", 1, 1).info_out("a", 1, 2);
        let denied = denied.pbx_dials(1, "10001", "+1900").dialled("10001", "+1900", Done::Failed(403, String::new()));
        broken(check, &denied, "and made");
    }

    #[test]
    fn a_call_lost_doubled_made_against_its_refusal_or_unasked_is_seen() {
        let golden = Golden::default;
        broken(check, &golden().dialled("10001", "+1900", Done::Ok), "never made");
        let twice = golden().pbx_dials(1, "10001", "+1900").kill(1).pbx_dials(2, "10001", "+1900");
        broken(check, &twice.clone().dialled("10001", "+1900", Done::Ok), "dialled 2 times");
        broken(check, &twice.dialled("10001", "+1900", Done::Unknown(String::new())), "dialled 2 times");
        let refused = golden().pbx_dials(1, "10001", "+1900");
        broken(check, &refused.clone().dialled("10001", "+1900", Done::Failed(503, String::new())), "refused");
        broken(check, &refused, "without a request");
    }
}
