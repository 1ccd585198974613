//! I3: each event of the PBX reaches its monitor once and in order, or a later one covers it.

use std::collections::{BTreeMap, BTreeSet};

use super::{Breach, Checked};
use crate::history::{EntryKind, FaultSeen, History, PbxRequest};

/// A fault excuses missing events until this long after its end, if later events cover them.
const EXCUSED_US: u64 = 5_000_000;
/// In a live run the PBX has its own clock, which seems to be ahead by this much at most.
const PBX_CLOCK_ERROR_US: u64 = 500_000;
/// The result of a `GetForwarding` reaches the client within this time.
const READING_US: u64 = 1_000_000;

/// Events about a phone's features. They belong to no call, so their call is empty.
const FEATURES: [&str; 3] = ["ForwardingEvent", "DoNotDisturbEvent", "MessageWaitingEvent"];

#[derive(Default)]
struct OneCall<'a> {
    sent: Vec<(u64, &'a str)>,
    received: Vec<(u64, &'a str)>,
    /// When the phone's forwarding was read in a run with the previous release. 0.9.0 then reports one that is not new.
    readings: Vec<u64>,
}

impl OneCall<'_> {
    fn is_over(&self) -> bool {
        self.received.iter().any(|(_, event)| *event == "ConnectionClearedEvent")
    }
}

pub fn check(history: &History) -> Checked {
    let mut calls: BTreeMap<(&str, &str), OneCall> = BTreeMap::new();
    let mut watched: BTreeSet<&str> = BTreeSet::new();
    // A user who signed out during a call gets other events about it after the next sign-in. The same holds
    // for the phone's features.
    let mut left: BTreeSet<(&str, &str)> = BTreeSet::new();
    let mut agreed_us = None;
    let mut breaches = Vec::new();
    let faults = history.faults();
    let has_previous_release = faults.iter().any(|fault| fault.kind.replaces_program());
    for entry in &history.entries {
        match &entry.kind {
            EntryKind::SignedIn { user, .. } => drop(watched.insert(user)),
            EntryKind::SignedOut { user } => {
                watched.remove(user.as_str());
                calls.retain(|key, call| {
                    let is_left = key.0 == user && !call.is_over();
                    if is_left {
                        left.insert(*key);
                    }
                    !is_left
                });
                left.insert((user, ""));
            }
            EntryKind::PbxEvent { user, call, .. } | EntryKind::Event { user, call, .. }
                if left.contains(&(user, call)) => {}
            EntryKind::PbxEvent { user, event, call, .. } if watched.contains(user.as_str()) => {
                calls.entry((user, call)).or_default().sent.push((entry.at_us, event));
            }
            // Events without a call come from the gateway itself, except those about a phone's features.
            EntryKind::Event { user, event, call, .. } if !call.is_empty() || FEATURES.contains(&event.as_str()) => {
                calls.entry((user, call)).or_default().received.push((entry.at_us, event));
            }
            EntryKind::PbxRequest(PbxRequest { user: Some(user), service, .. })
                if service == "GetForwarding" && has_previous_release =>
            {
                calls.entry((user, "")).or_default().readings.push(entry.at_us);
            }
            EntryKind::Compared { differ, .. } if differ.is_empty() => agreed_us = Some(entry.at_us),
            // Reconciliation reports the current state, not the events before it. The calls of a simulation are
            // simple, so their events must be in order.
            EntryKind::Broke { rule, .. }
                if rule == "Call: OutOfOrder" && !history.run.is_simulated && is_excused(&faults, entry.at_us) => {}
            EntryKind::Broke { user, rule, detail } if rule.starts_with("Call: ") || rule == "WrongXref" => {
                breaches.push(Breach::at(entry.at_us, format!("user {user}: {detail}")));
            }
            _ => {}
        }
    }
    let observed = calls.values().map(|call| call.sent.len()).sum();
    for ((user, id), call) in &calls {
        compare(call, &faults, agreed_us, |at_us, description| {
            let of_call = if id.is_empty() { String::new() } else { format!(", call {id}") };
            breaches.push(Breach::at(at_us, format!("user {user}{of_call}: {description}")));
        });
    }
    (observed, breaches)
}

fn is_excused(faults: &[FaultSeen], at_us: u64) -> bool {
    faults.iter().any(|fault| fault.contains(at_us, EXCUSED_US, EXCUSED_US))
}

fn compare(call: &OneCall, faults: &[FaultSeen], agreed_us: Option<u64>, mut breach: impl FnMut(u64, String)) {
    let mut matched = vec![false; call.sent.len()];
    let mut from = 0;
    let mut readings = call.readings.clone();
    for (received, (at_us, event)) in call.received.iter().enumerate() {
        let mut alike = (from..call.sent.len()).filter(|n| call.sent[*n].1 == *event).peekable();
        let left = call.received[received..].iter().filter(|(_, other)| other == event).count();
        // Each reading explains one event more than the PBX has sent.
        if let Some(reading) = readings.iter().position(|read_us| read_us.abs_diff(*at_us) <= READING_US)
            && *event == "ForwardingEvent"
            && left > alike.clone().count()
        {
            readings.remove(reading);
            continue;
        }
        // If fewer equal events were received than sent, the missing ones are those that a fault explains.
        let mut lost = alike.clone().count().saturating_sub(left);
        while lost > 0 && alike.next_if(|n| is_excused(faults, call.sent[*n].0)).is_some() {
            lost -= 1;
        }
        // An event that a reconciliation has added is not one that the PBX sends later.
        let may_be_added = is_excused(faults, *at_us) && is_excused(faults, at_us + PBX_CLOCK_ERROR_US);
        let next = alike.next().filter(|n| call.sent[*n].0 <= *at_us || !may_be_added);
        match next {
            Some(n) => {
                matched[n] = true;
                from = n + 1;
            }
            // Reconciliation after a takeover may repeat an event of the PBX, or report the same
            // state with another event.
            None if is_excused(faults, *at_us) => {}
            None => {
                let is_known = call.sent.iter().any(|(_, sent)| sent == event);
                let description = if is_known { "came twice or late" } else { "was never sent by the PBX" };
                breach(*at_us, format!("{event} {description}"));
            }
        }
    }
    for (n, (at_us, event)) in call.sent.iter().enumerate().filter(|(n, _)| !matched[*n]) {
        let is_followed =
            matched[n..].iter().any(|matched| *matched) || call.received.iter().any(|(received, _)| received > at_us);
        let is_covered = is_followed || agreed_us.is_some_and(|agreed| agreed >= *at_us);
        if !is_excused(faults, *at_us) {
            breach(*at_us, format!("{event} never reached the client, and no fault explains it"));
        } else if !is_covered {
            breach(*at_us, format!("{event} never reached the client, and nothing later covers it"));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::check;
    use crate::check::golden::{Golden, broken, holds};
    use crate::fault::Kind;

    fn sent_and_received(events: &[&str]) -> Golden {
        let begun = Golden::default().signed_in("10001", "a", "t");
        events
            .iter()
            .fold(begun, |golden, event| golden.pbx_event("10001", event, "c1").client_event("10001", event, "c1"))
    }

    #[test]
    fn each_event_once_and_in_order_is_good() {
        holds(check, &sent_and_received(&["OriginatedEvent", "DeliveredEvent", "EstablishedEvent"]));
    }

    #[test]
    fn a_phones_features_are_events_too() {
        let sent = Golden::default().signed_in("10001", "a", "t").pbx_event("10001", "ForwardingEvent", "");
        holds(
            check,
            &sent.clone().client_event("10001", "ForwardingEvent", "").client_event("10001", "OutOfServiceEvent", ""),
        );
        broken(check, &sent.compared(&[]), "no fault explains it");
    }

    #[test]
    fn among_equal_events_a_fault_explains_the_missing_one() {
        let lost = sent_and_received(&[]).pbx_event("10001", "ForwardingEvent", "").kill(1).healed(1).wait_ms(9_000);
        let later = lost.pbx_event("10001", "ForwardingEvent", "");
        holds(check, &later.clone().client_event("10001", "ForwardingEvent", ""));
        broken(check, &later.compared(&[]), "no fault explains it");
    }

    #[test]
    fn an_event_of_a_reconciliation_does_not_stand_for_a_later_one() {
        let added =
            sent_and_received(&[]).kill(1).client_event("10001", "ForwardingEvent", "").healed(1).wait_ms(9_000);
        let sent = added.pbx_event("10001", "ForwardingEvent", "");
        broken(check, &sent.clone().compared(&[]), "no fault explains it");
        let received = sent.client_event("10001", "ForwardingEvent", "");
        holds(check, &received);
        broken(check, &received.client_event("10001", "ForwardingEvent", ""), "twice");
    }

    #[test]
    fn only_the_previous_release_may_report_a_forwarding_once_more() {
        let forward = |golden: Golden| golden.pbx_event("10001", "ForwardingEvent", "");
        let report = |golden: Golden| golden.client_event("10001", "ForwardingEvent", "");
        let forwarded = report(forward(sent_and_received(&[])));
        let read =
            forwarded.clone().fault(Kind::Upgrade, &[1]).healed(1).wait_ms(20_000).read_forwarding((2, 1), "10001");
        holds(check, &read.clone().compared(&[]));
        holds(check, &report(read.clone()));
        holds(check, &report(forward(read.clone())));
        holds(check, &report(forward(report(read.clone()))));
        broken(check, &report(report(read.clone())), "twice");
        broken(check, &report(read.wait_ms(2_000)), "twice");
        broken(check, &report(forwarded.kill(1).healed(1).wait_ms(20_000).read_forwarding((2, 1), "10001")), "twice");
    }

    #[test]
    fn an_event_may_seem_to_arrive_before_it_was_sent_while_a_fault_stops_excusing() {
        let received = sent_and_received(&[]).kill(1).healed(1).wait_ms(4_950).client_event("10001", "HeldEvent", "c1");
        holds(check, &received.wait_ms(100).pbx_event("10001", "HeldEvent", "c1"));
    }

    #[test]
    fn an_event_missed_at_a_takeover_is_covered_by_a_later_one_or_by_agreement() {
        let missed = sent_and_received(&["OriginatedEvent"]).kill(1).pbx_event("10001", "DeliveredEvent", "c1");
        let later =
            missed.clone().pbx_event("10001", "EstablishedEvent", "c1").client_event("10001", "EstablishedEvent", "c1");
        holds(check, &later);
        holds(check, &missed.clone().compared(&[]));
        broken(check, &missed, "nothing later covers it");
    }

    #[test]
    fn after_a_new_sign_in_a_call_is_reported_again() {
        let out =
            sent_and_received(&["OriginatedEvent"]).pbx_event("10001", "DeliveredEvent", "c1").signed_out("10001");
        let back = out.signed_in("10001", "b", "t").client_event("10001", "OriginatedEvent", "c1").pbx_event(
            "10001",
            "HeldEvent",
            "c2",
        );
        holds(check, &back.clone().client_event("10001", "HeldEvent", "c2"));
        broken(check, &back.compared(&[]), "no fault explains it");
        let over = sent_and_received(&["OriginatedEvent", "ConnectionClearedEvent"]).signed_out("10001");
        broken(check, &over.client_event("10001", "OriginatedEvent", "c1"), "twice");
    }

    #[test]
    fn a_lost_a_doubled_a_late_and_an_invented_event_are_seen() {
        let lost = sent_and_received(&["OriginatedEvent"]).pbx_event("10001", "DeliveredEvent", "c1").compared(&[]);
        broken(check, &lost, "no fault explains it");
        broken(check, &sent_and_received(&["OriginatedEvent"]).client_event("10001", "OriginatedEvent", "c1"), "twice");
        let late = sent_and_received(&[]).pbx_event("10001", "DeliveredEvent", "c1").pbx_event(
            "10001",
            "EstablishedEvent",
            "c1",
        );
        let late = late.client_event("10001", "EstablishedEvent", "c1").client_event("10001", "DeliveredEvent", "c1");
        broken(check, &late, "DeliveredEvent came twice or late");
        broken(check, &sent_and_received(&[]).client_event("10001", "HeldEvent", "c9"), "never sent by the PBX");
        broken(check, &sent_and_received(&[]).broke("10001", "Call: AfterEnd"), "AfterEnd");
        broken(check, &sent_and_received(&[]).broke("10001", "Call: OutOfOrder"), "OutOfOrder");
        holds(check, &sent_and_received(&["HeldEvent"]).kill(1).broke("10001", "Call: OutOfOrder"));
        broken(check, &sent_and_received(&[]).simulated().kill(1).broke("10001", "Call: OutOfOrder"), "OutOfOrder");
    }
}
