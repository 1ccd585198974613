//! I30: a call in which nothing has changed causes no event at a takeover, a drain or a returning link.
//!
//! A client that has received exactly the PBX's events of a call is up to date, so any further event is one too many.
//! Only a simulation has one clock for the PBX and the clients.

use std::collections::BTreeMap;

use super::{Breach, Checked};
use crate::history::{EntryKind, History};

const HELD_AND_RETRIEVED: [&str; 2] = ["HeldEvent", "RetrievedEvent"];

#[derive(Default)]
struct OneCall<'a> {
    began_us: u64,
    sent: Vec<&'a str>,
    received: Vec<&'a str>,
}

pub fn check(history: &History) -> Checked {
    let mut calls: BTreeMap<(&str, &str), OneCall> = BTreeMap::new();
    let (mut observed, mut breaches) = (0, Vec::new());
    for entry in history.entries.iter().filter(|_| history.run.is_simulated) {
        match &entry.kind {
            EntryKind::PbxEvent { user, event, call, .. } if !call.is_empty() => {
                let new = || OneCall { began_us: entry.at_us, ..OneCall::default() };
                calls.entry((user, call)).or_insert_with(new).sent.push(event);
            }
            EntryKind::Event { user, event, call: id, .. } => {
                let Some(call) = calls.get_mut(&(user.as_str(), id.as_str())) else { continue };
                observed += 1;
                if call.received == call.sent && !has_reason(history, user, call, event, entry.at_us) {
                    let description = format!("user {user}, call {id}: {event}, although nothing has changed");
                    breaches.push(Breach::at(entry.at_us, description));
                }
                call.received.push(event);
            }
            _ => {}
        }
    }
    (observed, breaches)
}

fn has_reason(history: &History, user: &str, call: &OneCall, event: &str, at_us: u64) -> bool {
    let was_asked = |service: &str| {
        let mut during = history.operations().filter(|(end_us, one)| *end_us >= call.began_us && one.start_us <= at_us);
        during.any(|(_, one)| one.user == user && one.op == service)
    };
    let is_explained = match event {
        // The new owner's monitor may get its copies of both after the former owner has reported them.
        "HeldEvent" | "RetrievedEvent" => HELD_AND_RETRIEVED.iter().all(|one| call.sent.contains(one)),
        // The first one may have come from a snapshot without the caller.
        "DeliveredEvent" => call.sent == ["DeliveredEvent"],
        // A call ends for the client if the PBX ignores the request to clear it.
        "ConnectionClearedEvent" => was_asked("ClearConnection"),
        _ => false,
    };
    // A new monitor begins with the present calls.
    is_explained || was_asked("MonitorStart")
}

#[cfg(test)]
mod tests {
    use super::check;
    use crate::check::golden::{Golden, broken, holds};

    fn both(golden: Golden, event: &str) -> Golden {
        golden.pbx_event("10001", event, "c1").client_event("10001", event, "c1")
    }

    fn after_a_takeover() -> Golden {
        both(both(Golden::default().simulated(), "DeliveredEvent"), "EstablishedEvent").kill(1)
    }

    #[test]
    fn a_change_during_a_takeover_may_be_reported_by_other_events() {
        holds(check, &both(after_a_takeover(), "HeldEvent"));
        let changed = after_a_takeover().pbx_event("10001", "TransferedEvent", "c1");
        let left = changed.client_event("10001", "ConnectionClearedEvent", "c1");
        holds(check, &left.client_event("10001", "EstablishedEvent", "c1"));
    }

    #[test]
    fn an_event_without_a_change_is_seen() {
        for event in ["ConnectionClearedEvent", "EstablishedEvent", "DeliveredEvent", "HeldEvent"] {
            broken(check, &after_a_takeover().client_event("10001", event, "c1"), "nothing has changed");
        }
    }
}
