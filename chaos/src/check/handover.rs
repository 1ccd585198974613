//! I21: while only one node reaches the PBX, that node serves all users. Links that flap move a session twice at most.

use std::collections::{BTreeMap, BTreeSet};

use super::{Breach, Checked, stalled_us};
use crate::fault::Kind;
use crate::history::{Done, EntryKind, FaultSeen, History};

/// A fault counts only if every other one ended this long before it. The other node's link is steady by then.
const CALM_US: u64 = 3_000_000;
/// A node has the other one's report this long after its connections were closed.
const REPORTED_US: u64 = 1_000_000;
/// The PBX's clock may be behind the clients' by this much.
const SKEW_US: u64 = 100_000;
/// Links that fail in turn may move a session there and back before both are in their hold-down.
const MOVES_MAX: usize = 2;

pub fn check(history: &History) -> Checked {
    let faults = history.faults();
    let mut found = (0, Vec::new());
    for fault in &faults {
        let Some(until_us) = fault.healed_us else { continue };
        let disturbs = |other: &FaultSeen| {
            other.fault != fault.fault
                && other.began_us < until_us
                && other.healed_us.is_none_or(|healed_us| healed_us + CALM_US > fault.began_us)
        };
        if faults.iter().any(disturbs) {
            continue;
        }
        let during = During { history, fault, until_us };
        match (fault.kind, fault.kind.handover_ms()) {
            (Kind::LinkFlaps | Kind::LinksFlapInTurn, _) => during.sessions_rest(&mut found),
            (Kind::RestartWithoutLink, _) => during.node_is_not_ready(&mut found),
            (kind, Some(ms)) if fault.began_us + ms * 1000 < until_us => {
                during.sessions_move(ms, &mut found);
                let settled_us = if kind == Kind::LinkRefused { REPORTED_US } else { ms * 1000 };
                during.sign_ins_work(fault.began_us + settled_us, &mut found);
            }
            _ => {}
        }
    }
    found
}

/// One fault, with no other one at the same time.
struct During<'a> {
    history: &'a History,
    fault: &'a FaultSeen,
    until_us: u64,
}

impl During<'_> {
    /// Each session of the node acts at the other one within `ms`, unless its user signs out.
    fn sessions_move(&self, ms: u64, (observed, breaches): &mut Checked) {
        let FaultSeen { began_us, nodes, kind, .. } = self.fault;
        let by_us = began_us + ms * 1000 + stalled_us(self.history, *began_us, began_us + ms * 1000);
        let (mut signed_in, mut acting) = (BTreeSet::new(), BTreeMap::new());
        for entry in self.history.entries.iter().take_while(|entry| entry.at_us <= by_us) {
            match &entry.kind {
                EntryKind::SignedIn { user, .. } if entry.at_us < *began_us => drop(signed_in.insert(user)),
                EntryKind::SignedOut { user } => drop(signed_in.remove(user)),
                // The next owner starts its monitor before it has the session.
                EntryKind::PbxRequest(request) if request.service != "MonitorStart" => {
                    acting.extend(request.user.as_ref().map(|user| (user, request.node)));
                }
                _ => {}
            }
        }
        for (user, node) in acting.into_iter().filter(|(user, _)| signed_in.contains(user)) {
            *observed += 1;
            if nodes.contains(&node) {
                let description = format!("{}: user {user} is still at node {node} after {ms} ms", kind.text());
                breaches.push(Breach::at(by_us, description));
            }
        }
    }

    /// A user who signs in after `from_us` gets a monitor at the PBX at once.
    fn sign_ins_work(&self, from_us: u64, (observed, breaches): &mut Checked) {
        let mut invited = BTreeMap::new();
        let mut breach = |at_us, description: String| {
            breaches.push(Breach::at(at_us, format!("{}: {description}", self.fault.kind.text())))
        };
        for entry in self.history.entries.iter().take_while(|entry| entry.at_us < self.until_us) {
            match &entry.kind {
                EntryKind::Operation(operation) if operation.start_us >= from_us => {
                    match (&*operation.op, &operation.result) {
                        ("INVITE" | "RequestSystemStatus", Done::Ok) => {
                            invited.insert(&operation.user, operation.start_us);
                        }
                        ("MonitorStart", Done::Failed(0, reason)) => {
                            breach(entry.at_us, format!("user {} cannot sign in: {reason}", operation.user));
                        }
                        _ => {}
                    }
                }
                EntryKind::SignedIn { user, .. } => {
                    let Some(since_us) = invited.remove(user) else { continue };
                    *observed += 1;
                    let mut requests = self
                        .history
                        .pbx_requests()
                        .filter(|(at_us, _)| (since_us..entry.at_us + SKEW_US).contains(&(at_us + 1_000)));
                    if !requests
                        .any(|(_, request)| request.service == "MonitorStart" && request.user.as_ref() == Some(user))
                    {
                        breach(entry.at_us, format!("user {user} was signed in at a node without a link"));
                    }
                }
                _ => {}
            }
        }
    }

    fn sessions_rest(&self, (observed, breaches): &mut Checked) {
        // The node of each session, and how often it has changed.
        let mut sessions: BTreeMap<(&str, Option<&str>), (u32, usize)> = BTreeMap::new();
        let moves_max = if self.fault.kind == Kind::LinkFlaps { 1 } else { MOVES_MAX };
        for entry in self.history.entries.iter().take_while(|entry| entry.at_us < self.until_us) {
            match &entry.kind {
                EntryKind::SignedIn { user, .. } | EntryKind::SignedOut { user } => {
                    _ = sessions.remove(&(user.as_str(), None))
                }
                EntryKind::PbxRequest(request) if request.service != "MonitorStart" => {
                    let Some(user) = request.user.as_deref() else { continue };
                    let (node, moves) = sessions.entry((user, request.session.as_deref())).or_insert((request.node, 0));
                    if std::mem::replace(node, request.node) == request.node || entry.at_us < self.fault.began_us {
                        continue;
                    }
                    *moves += 1;
                    if *moves == moves_max + 1 {
                        let description =
                            format!("{}: the session of user {user} moved {moves} times", self.fault.kind.text());
                        breaches.push(Breach::at(entry.at_us, description));
                    }
                }
                _ => {}
            }
        }
        *observed += sessions.len();
    }

    fn node_is_not_ready(&self, (observed, breaches): &mut Checked) {
        *observed += 1;
        let during =
            self.history.entries.iter().filter(|entry| (self.fault.began_us..self.until_us).contains(&entry.at_us));
        for entry in during {
            if let EntryKind::Health { node, serves: true } = &entry.kind
                && self.fault.nodes.contains(node)
            {
                breaches
                    .push(Breach::at(entry.at_us, format!("node {node} is ready after its restart, and has no link")));
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::check;
    use crate::check::golden::{Golden, broken, holds};
    use crate::fault::Kind;
    use crate::history::{Done, EntryKind, Operation};

    fn at_node_1(kind: Kind) -> Golden {
        Golden::default().signed_in("10001", "a", "t").looked((1, 1), "10001").fault(kind, &[1])
    }

    #[test]
    fn a_session_moves_within_the_time_of_its_fault() {
        let moved = |kind, ms| at_node_1(kind).wait_ms(ms).looked((2, 1), "10001").wait_ms(16_000).healed(1);
        holds(check, &moved(Kind::LinkRefused, 4_900));
        broken(check, &moved(Kind::LinkRefused, 5_100), "still at node 1 after 5000 ms");
        holds(check, &moved(Kind::LinkSilent, 14_900));
        broken(check, &moved(Kind::LinkSilent, 15_100), "still at node 1 after 15000 ms");
        let prepared = at_node_1(Kind::LinkRefused).monitored((2, 1), "10001").wait_ms(6_000).healed(1);
        broken(check, &prepared, "still at node 1");
    }

    #[test]
    fn a_short_fault_and_one_beside_another_promise_nothing() {
        assert_eq!(check(&at_node_1(Kind::LinkRefused).wait_ms(4_000).healed(1).history()), (0, Vec::new()));
        assert_eq!(check(&at_node_1(Kind::LinkRefused).kill(2).wait_ms(9_000).healed(1).history()), (0, Vec::new()));
    }

    #[test]
    fn a_sign_in_gets_its_monitor() {
        let (user, op, result) = ("10002".to_owned(), "INVITE".to_owned(), Done::Ok);
        let invite = Operation { user, op, number: None, call: None, cseq: 1, start_us: 6_000_000, result };
        let invited = || {
            Golden::default().fault(Kind::LinkRefused, &[1]).wait_ms(6_000).add(EntryKind::Operation(invite.clone()))
        };
        holds(check, &invited().monitored((2, 1), "10002").signed_in("10002", "b", "t").healed(1));
        broken(check, &invited().signed_in("10002", "b", "t").healed(1), "at a node without a link");
    }

    #[test]
    fn a_session_that_follows_flapping_links_is_seen() {
        let moved = |kind, to: &[u32]| {
            to.iter().fold(at_node_1(kind), |golden, node| golden.looked((*node, 1), "10001")).healed(1)
        };
        holds(check, &moved(Kind::LinkFlaps, &[1, 2, 2]));
        broken(check, &moved(Kind::LinkFlaps, &[2, 1]), "moved 2 times");
        holds(check, &moved(Kind::LinksFlapInTurn, &[2, 1]));
        broken(check, &moved(Kind::LinksFlapInTurn, &[2, 1, 2]), "moved 3 times");
    }

    #[test]
    fn a_restarted_node_is_ready_only_with_its_link() {
        let restarted = || at_node_1(Kind::RestartWithoutLink).health(1, false);
        holds(check, &restarted().healed(1).health(1, true));
        broken(check, &restarted().health(1, true).healed(1), "has no link");
    }
}
