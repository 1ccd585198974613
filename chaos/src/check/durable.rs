//! I9: after a power cut every acknowledged session is back without a new sign-in. Every acknowledged command was
//! carried out by the PBX, and is not sent again.

use std::collections::{BTreeMap, BTreeSet};

use super::{Breach, Checked};
use crate::history::{Done, EntryKind, History, Operation};

pub fn check(history: &History) -> Checked {
    let (mut observed, mut breaches) = (0, Vec::new());
    for fault in history.faults().iter().filter(|fault| fault.kind.is_power_cut()) {
        let mut sessions: BTreeMap<&str, (&str, bool)> = BTreeMap::new();
        for entry in &history.entries {
            let is_after = fault.healed_us.is_some_and(|healed| entry.at_us > healed);
            match &entry.kind {
                EntryKind::SignedIn { user, call_id, .. } if entry.at_us < fault.began_us => {
                    sessions.insert(user, (call_id, false));
                }
                EntryKind::SignedIn { user, call_id, .. } => {
                    if let Some((old, false)) = sessions.get(user.as_str())
                        && old != call_id
                    {
                        breaches.push(Breach::at(
                            entry.at_us,
                            format!("user {user} had to sign in again after the power cut"),
                        ));
                        sessions.remove(user.as_str());
                    }
                }
                EntryKind::SignedOut { user } => drop(sessions.remove(user.as_str())),
                EntryKind::Operation(operation) if is_after && operation.start_us > fault.began_us => {
                    if let Some((_, is_back)) = sessions.get_mut(operation.user.as_str()) {
                        *is_back |= matches!(operation.result, Done::Ok | Done::Failed(0, _));
                    }
                }
                _ => {}
            }
        }
        observed += sessions.len() + commands(history, fault.began_us, &mut breaches);
        let end_us = history.entries.last().map_or(0, |entry| entry.at_us);
        for (user, _) in sessions.iter().filter(|(_, (_, is_back))| !is_back) {
            breaches
                .push(Breach::at(end_us, format!("the session of user {user} did not come back after the power cut")));
        }
    }
    (observed, breaches)
}

/// Checks the commands that were acknowledged before the cut, by their unique numbers. Returns how many there were.
fn commands(history: &History, cut_us: u64, breaches: &mut Vec<Breach>) -> usize {
    let acknowledged: BTreeMap<&str, &Operation> = history
        .operations()
        .filter(|(at_us, operation)| *at_us < cut_us && operation.result == Done::Ok)
        .filter_map(|(_, operation)| Some((operation.number.as_deref()?, operation)))
        .collect();
    let mut done: BTreeSet<&str> = BTreeSet::new();
    for (at_us, request) in history.pbx_requests().filter(|(_, request)| request.was_done) {
        let Some((number, operation)) = request.number.as_deref().and_then(|number| acknowledged.get_key_value(number))
        else {
            continue;
        };
        done.insert(number);
        if at_us > cut_us {
            let Operation { op, user, .. } = operation;
            breaches
                .push(Breach::at(at_us, format!("{op} {number} of user {user} was done again after the power cut")));
        }
    }
    for (number, Operation { op, user, .. }) in acknowledged.iter().filter(|(number, _)| !done.contains(*number)) {
        breaches.push(Breach::at(cut_us, format!("{op} {number} of user {user} was acknowledged and is gone")));
    }
    acknowledged.len()
}

#[cfg(test)]
mod tests {
    use super::check;
    use crate::check::golden::{Golden, broken, holds};
    use crate::fault::Kind;
    use crate::history::Done;

    fn cut() -> Golden {
        let begun = Golden::default().signed_in("10001", "a", "t").signed_in("10002", "b", "u");
        begun.fault(Kind::PowerCutAll, &[1, 2, 3]).healed(1).asked_ok("10001")
    }

    #[test]
    fn sessions_that_answer_afterwards_are_good() {
        holds(check, &cut().asked_ok("10002"));
    }

    #[test]
    fn a_command_acknowledged_before_the_cut_is_done_once_and_stays_done() {
        let made = |golden: Golden| golden.pbx_dials(1, "10001", "+1900");
        let begun = || Golden::default().signed_in("10001", "a", "t");
        let cut = |golden: Golden| golden.fault(Kind::PowerCutAll, &[1, 2, 3]).healed(1).asked_ok("10001");
        let good = cut(made(begun()).dialled("10001", "+1900", Done::Ok));
        holds(check, &good);
        broken(check, &made(good), "done again after the power cut");
        broken(check, &cut(begun().dialled("10001", "+1900", Done::Ok)), "acknowledged and is gone");
        // For commands that were open at the power cut, only I2 applies.
        holds(check, &made(cut(begun())).dialled("10001", "+1900", Done::Ok));
    }

    #[test]
    fn a_lost_or_new_session_is_found() {
        broken(check, &cut().refused("10002", 481), "10002 did not come back");
        broken(check, &cut().signed_in("10002", "c", "v").asked_ok("10002"), "sign in again");
    }
}
