//! I31: a planned move hides no call, however slow the PBX is. Each call that rings from the first switchover on reaches
//! its client within half a second, until anything fails.
//!
//! Only a simulation has one clock for the PBX and the clients.

use std::collections::{BTreeMap, BTreeSet};

use super::{Breach, Checked};
use crate::fault::Kind;
use crate::history::{EntryKind, History};

pub(super) const SHOWN_WITHIN_US: u64 = 500_000;

pub fn check(history: &History) -> Checked {
    let mut moved_us = u64::MAX;
    let mut failed_us = u64::MAX;
    for fault in history.faults() {
        match fault.kind {
            Kind::Switchover if history.run.is_simulated => moved_us = moved_us.min(fault.began_us),
            Kind::PbxSlow => {}
            _ => failed_us = failed_us.min(fault.began_us),
        }
    }
    calls_are_shown(history, |at_us| moved_us <= at_us && at_us + SHOWN_WITHIN_US < failed_us, "nothing has failed")
}

/// Checks the calls that begin to ring at a promised time. `reason`: why they must be shown.
pub(super) fn calls_are_shown(history: &History, is_promised: impl Fn(u64) -> bool, reason: &str) -> Checked {
    let mut signed_in = BTreeSet::new();
    let mut calls = BTreeSet::new();
    let mut rings = Vec::new();
    let mut shown = BTreeMap::new();
    for entry in &history.entries {
        match &entry.kind {
            EntryKind::SignedIn { user, .. } => _ = signed_in.insert(user),
            EntryKind::SignedOut { user } => _ = signed_in.remove(user),
            EntryKind::PbxEvent { user, event, call, .. } => {
                // An outgoing call has other events before this one.
                let is_ring = calls.insert((user, call)) && event == "DeliveredEvent";
                if is_ring && is_promised(entry.at_us) && signed_in.contains(user) {
                    rings.push((entry.at_us, user, call));
                }
            }
            EntryKind::Event { user, call, .. } => _ = shown.entry((user, call)).or_insert(entry.at_us),
            _ => {}
        }
    }

    let mut breaches = Vec::new();
    for &(rang_us, user, call) in &rings {
        let result = match shown.get(&(user, call)) {
            Some(&at_us) if at_us <= rang_us + SHOWN_WITHIN_US => continue,
            Some(&at_us) => format!("was shown after {} ms", (at_us - rang_us) / 1000),
            None => "was never shown".to_owned(),
        };
        breaches.push(Breach::at(rang_us, format!("user {user}: call {call} {result}, although {reason}")));
    }
    (rings.len(), breaches)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::check::golden::{Golden, broken, holds};

    #[test]
    fn only_a_failure_excuses_a_late_or_missing_call() {
        let slow = Golden::default().simulated().signed_in("10001", "a", "t").fault(Kind::PbxSlow, &[1, 2]);
        let rings = slow.fault(Kind::Switchover, &[1, 2]).healed(2).pbx_event("10001", "DeliveredEvent", "c1");
        let shown_after = |ms| rings.clone().wait_ms(ms).client_event("10001", "DeliveredEvent", "c1");
        holds(check, &shown_after(490));
        broken(check, &shown_after(510), "was shown after 512 ms");
        broken(check, &rings.clone().wait_ms(510).kill(1), "was never shown");
        assert_eq!(check(&rings.kill(1).history()), (0, Vec::new()));
    }
}
