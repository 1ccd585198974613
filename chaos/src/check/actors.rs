//! I5: the PBX receives a session's services from one owner at a time. An owner that was replaced never acts again,
//! unless the session is handed back to it. The same holds for the writers of each record.

use std::collections::{BTreeMap, BTreeSet};

use super::{Breach, Checked, alone, watched};
use crate::fault::Kind;
use crate::history::{Entry, EntryKind, FaultSeen, History, PAGE_CALL, StoreOp, StoreResult, WatchedSeen};

/// One process of one node: node, and number of its start.
type Actor = (u32, u32);

/// On a simulated network the former owner may still act this soon after its successor's first act: its commit was
/// acknowledged before the fence, and the reply was delayed. The margin is that of the failure detector.
const ON_ITS_WAY_US: u64 = 100_000;

/// A session may start its monitor this long after its switchover.
const AFTER_SWITCHOVER_US: u64 = 2_000_000;
/// A link may need this long to return after its fault.
const BACK_OFF_US: u64 = 15_000_000;

/// A takeover has started its monitors this long after the last fault, as I4 requires.
const AFTER_FAULT_US: u64 = 5_000_000;

/// A node that is fenced may act for up to one lease longer (`cluster/src/lease.rs`).
const LEASE_US: u64 = 1_000_000;

/// The services of a watch. If its phone has a second session, each has an owner of its own.
const OF_WATCHES: [&str; 4] = ["MonitorStart", "SnapshotDevice", "GetDoNotDisturb", "GetForwarding"];

fn loses_link(kind: Kind) -> bool {
    kind.tests_handover() || kind.loses_links() || kind == Kind::CutPbx
}

fn hits_another(fault: &FaultSeen, node: u32) -> bool {
    fault.shows_at().iter().any(|other| *other != node)
}

/// Any fault can delay a takeover, or its monitors.
fn may_delay_takeover(fault: &FaultSeen, at_us: u64) -> bool {
    fault.contains(at_us, 0, if loses_link(fault.kind) { BACK_OFF_US } else { AFTER_FAULT_US })
}

/// When each actor has sent its first and its last command, for any user.
fn commands(history: &History) -> BTreeMap<Actor, Acts> {
    let mut commands = BTreeMap::new();
    for (at_us, request) in
        history.pbx_requests().filter(|(_, request)| request.user.is_some() && !alone::is_reading(&request.service))
    {
        let first = Acts { first_us: at_us, last_us: at_us };
        commands.entry((request.node, request.incarnation)).or_insert(first).last_us = at_us;
    }
    commands
}

/// Whether the other node's process has stopped serving permanently, as a fenced one does. A fault does not tell which
/// node is fenced: a one-way cut of the leader can fence its follower.
fn is_other_node_gone(commands: &BTreeMap<Actor, Acts>, node: u32, at_us: u64) -> bool {
    let mut others = commands.iter().filter(|((other, _), acts)| *other != node && acts.first_us < at_us);
    others.all(|(_, acts)| acts.last_us <= at_us + LEASE_US)
}

/// Whether `node` has a reason to get sessions back at this time: from a handover, or from a takeover after it has
/// given them away.
fn may_get_sessions(history: &History, faults: &[FaultSeen], node: u32, at_us: u64, is_other_gone: bool) -> bool {
    let may_take_over = is_other_gone && faults.iter().any(|fault| may_delay_takeover(fault, at_us));
    for fault in faults {
        if loses_link(fault.kind) && hits_another(fault, node) && fault.contains(at_us, 0, BACK_OFF_US) {
            return true;
        }
        // In a live run, the node exits after its switchover.
        let is_switchover = fault.kind == Kind::Switchover && history.run.is_simulated;
        if is_switchover && fault.contains(at_us, 0, AFTER_SWITCHOVER_US) {
            return true;
        }

        let may_have_moved_sessions = (loses_link(fault.kind) || is_switchover) && fault.began_us < at_us;
        let has_further = faults.iter().any(|other| other.began_us < at_us && other.began_us != fault.began_us);
        if may_have_moved_sessions && may_take_over && has_further {
            return true;
        }
    }
    false
}

/// Whether a fault loses what this node sends, but not what it receives. It then learns of its fence a lease late.
fn is_unheard(faults: &[FaultSeen], node: u32, at_us: u64) -> bool {
    let mut one_way = faults.iter().filter(|fault| matches!(fault.kind, Kind::CutOneWay | Kind::HoldOld));
    one_way.any(|fault| fault.nodes.first() == Some(&node) && fault.contains(at_us, 0, 0))
}

/// When an actor was first and last seen in a session.
#[derive(Clone, Copy)]
struct Acts {
    first_us: u64,
    last_us: u64,
}

pub fn check(history: &History) -> Checked {
    let on_its_way_us = if history.run.is_simulated { ON_ITS_WAY_US } else { 0 };
    let mut sessions: BTreeMap<(&str, Option<&str>), BTreeMap<Actor, Acts>> = BTreeMap::new();
    let (mut observed, mut breaches) = check_writers(history);
    let mut preparing = BTreeSet::new();
    let mut returns: BTreeMap<(&str, Option<&str>, Actor), usize> = BTreeMap::new();
    let (faults, commands) = (history.faults(), commands(history));
    // In these runs a link also follows the other node's phones: as a standby, or because its stops are still queued.
    let has_spare_monitors =
        history.run.is_simulated && matches!(&*history.run.scenario, "capacity" | "servers" | "unserved");
    let has_watches = watched::observations(history).next().is_some();
    let mut only_watched: BTreeSet<&str> = watched::phones(history).collect();
    let page_calls = history.operations().filter(|(_, operation)| operation.op == PAGE_CALL);
    let on_page: BTreeSet<&str> = page_calls.map(|(_, operation)| operation.user.as_str()).collect();

    for &Entry { at_us, ref kind } in &history.entries {
        let request = match kind {
            EntryKind::Watched(WatchedSeen::Visited { user }) => {
                only_watched.remove(user.as_str());
                continue;
            }
            EntryKind::PbxRequest(request) => request,
            // A new session may start at any node.
            EntryKind::SignedIn { user, .. } | EntryKind::SignedOut { user } => {
                sessions.remove(&(user.as_str(), None));
                continue;
            }
            _ => continue,
        };
        let Some(user) = request.user.as_deref() else { continue };

        // The PBX's record does not show which of a phone's two sessions has sent a service.
        let may_be_of_watch =
            has_watches && !only_watched.contains(user) && OF_WATCHES.contains(&request.service.as_str());
        // A node that serves alone opens a session of its own for each person who is signed in to the page.
        let is_reading = alone::is_reading(&request.service);
        let may_be_of_page = on_page.contains(user) && is_reading && alone::was_alone(history, request.node, at_us);
        let may_be_of_spare_monitor = has_spare_monitors && request.session.is_none() && is_reading;
        if may_be_of_watch || may_be_of_page || may_be_of_spare_monitor {
            continue;
        }

        observed += 1;
        let actor = (request.node, request.incarnation);
        let is_monitor = request.service == "MonitorStart";
        let is_other_gone = is_other_node_gone(&commands, request.node, at_us);
        let may_return_at = |at_us| may_get_sessions(history, &faults, request.node, at_us, is_other_gone);
        if is_monitor && may_return_at(at_us) {
            for (_, actors) in sessions.iter_mut().filter(|((own, _), _)| *own == user) {
                actors.remove(&actor);
            }
        }
        let actors = sessions.entry((user, request.session.as_deref())).or_default();
        // At a switchover the next owner first starts its monitor and takes one snapshot. These have no session yet.
        if is_monitor && request.session.is_none() && !actors.contains_key(&actor) {
            preparing.insert((user, actor));
            continue;
        }
        if preparing.remove(&(user, actor)) && request.session.is_none() && request.service == "SnapshotDevice" {
            continue;
        }
        // With a spare monitor, no MonitorStart shows that the session has returned. A fault explains one return.
        if has_spare_monitors
            && let Some(last_us) = actors.values().map(|acts| acts.last_us).max()
            && actors.get(&actor).is_some_and(|own| own.last_us < last_us)
            && faults.iter().any(|fault| may_return_at((fault.began_us + 1).clamp(last_us, at_us)))
        {
            let count = returns.entry((user, request.session.as_deref(), actor)).or_default();
            *count += 1;
            if *count <= faults.iter().filter(|fault| fault.began_us < at_us).count() {
                actors.remove(&actor);
            }
        }

        // A node that has not yet learned of its fence can commit nothing, so it can only read.
        let is_just_replaced = actors.get(&actor).is_some_and(|own| {
            actors.values().any(|other| other.first_us > own.first_us && at_us <= other.first_us + LEASE_US)
        });
        if is_reading && is_just_replaced && is_unheard(&faults, request.node, at_us) {
            continue;
        }

        let own = actors.entry(actor).or_insert(Acts { first_us: at_us, last_us: at_us });
        own.last_us = at_us;
        let began_us = own.first_us;
        // Of any two actors, one must have stopped before the other started.
        let is_between =
            |other: &Acts| at_us > other.first_us + on_its_way_us && other.last_us > began_us + on_its_way_us;
        if let Some(((node, incarnation), _)) = actors.iter().find(|(other, acts)| **other != actor && is_between(acts))
        {
            breaches.push(Breach::at(
                at_us,
                format!(
                    "{} for user {user} came from node {} (incarnation {}) after node {node} (incarnation {incarnation}) had acted",
                    request.service, request.node, request.incarnation
                ),
            ));
        }
    }
    (observed, breaches)
}

/// Checks the writers of each record, in order of versions.
fn check_writers(history: &History) -> Checked {
    let mut keys: BTreeMap<&str, BTreeMap<u64, (u64, u64)>> = BTreeMap::new();
    for entry in &history.entries {
        if let EntryKind::Store {
            key, op: StoreOp::Write { writer, .. }, result: StoreResult::Version(version), ..
        } = &entry.kind
        {
            keys.entry(key).or_default().insert(*version, (*writer, entry.at_us));
        }
    }
    let mut breaches = Vec::new();
    for (key, writes) in &keys {
        let mut writers: Vec<(u64, u64)> = writes.values().copied().collect();
        writers.dedup_by_key(|(writer, _)| *writer);
        let mut before = BTreeSet::new();
        if let Some((writer, at_us)) = writers.iter().find(|(writer, _)| !before.insert(*writer)) {
            breaches.push(Breach::at(*at_us, format!("incarnation {writer} wrote {key} again after another one")));
        }
    }
    (keys.values().map(BTreeMap::len).sum(), breaches)
}

#[cfg(test)]
mod tests {
    use super::check;
    use crate::check::golden::{Golden, broken, holds};
    use crate::fault::Kind;
    use crate::history::{EntryKind, StoreOp, StoreResult, WatchedSeen};

    #[test]
    fn a_takeover_and_a_return_as_a_new_incarnation_are_good() {
        let good = Golden::default().pbx_asked((1, 1), "10001").pbx_asked((2, 1), "10001").pbx_asked((1, 2), "10001");
        holds(check, &good.pbx_asked((2, 1), "10002"));
        let again = Golden::default().pbx_asked((1, 1), "10001").pbx_asked((2, 1), "10001").signed_out("10001");
        holds(check, &again.signed_in("10001", "b", "t").pbx_asked((1, 1), "10001"));
    }

    #[test]
    fn an_owner_that_acts_after_its_successor_is_seen() {
        let bad = Golden::default().pbx_asked((1, 1), "10001").pbx_asked((2, 1), "10001").pbx_asked((1, 1), "10001");
        broken(check, &bad, "came from node 1 (incarnation 1) after node 2");
    }

    #[test]
    fn a_former_owner_may_not_even_query_the_pbx() {
        let bad = Golden::default().pbx_asked((1, 1), "10001").pbx_asked((2, 1), "10001").looked((1, 1), "10001");
        broken(check, &bad, "SnapshotDevice for user 10001 came from node 1");
    }

    #[test]
    fn a_former_owner_whose_answers_are_lost_may_query_for_one_lease_and_send_no_command() {
        let replaced = |from, to| {
            let cut = Golden::default().pbx_asked((1, 1), "10001").fault(Kind::CutOneWay, &[from, to]);
            cut.pbx_asked((2, 1), "10001")
        };
        holds(check, &replaced(1, 2).looked((1, 1), "10001").pbx_asked((2, 1), "10001"));
        broken(check, &replaced(1, 2).wait_ms(1_001).looked((1, 1), "10001"), "came from node 1");
        broken(check, &replaced(1, 2).pbx_asked((1, 1), "10001"), "came from node 1");
        broken(check, &replaced(2, 1).looked((1, 1), "10001"), "came from node 1");
    }

    #[test]
    fn the_next_owner_may_start_its_monitor_early_and_a_former_one_may_not_start_any() {
        let prepared =
            || Golden::default().pbx_asked((1, 1), "10001").monitored((2, 1), "10001").looked((2, 1), "10001");
        let moved = || prepared().pbx_asked((1, 1), "10001").looked((2, 1), "10001");
        holds(check, &moved());
        broken(check, &moved().monitored((1, 1), "10001"), "MonitorStart for user 10001 came from node 1");
    }

    #[test]
    fn a_session_returns_only_from_a_node_that_has_lost_its_link() {
        let returned = |node| {
            let moved = Golden::default().pbx_asked((1, 1), "10001").pbx_asked((2, 1), "10001");
            moved.fault(Kind::LinkRefused, &[node]).monitored((1, 1), "10001").looked((1, 1), "10001")
        };
        holds(check, &returned(2));
        broken(check, &returned(1), "came from node 1");
        broken(check, &returned(2).looked((1, 1), "10001").pbx_asked((2, 1), "10001"), "came from node 2");
    }

    #[test]
    fn a_session_returns_by_a_takeover_only_soon_after_a_fault() {
        let returned = |ms| {
            let lost = Golden::default().pbx_asked((1, 1), "10001").fault(Kind::LinkRefused, &[1]);
            let moved = lost.pbx_asked((2, 1), "10001").healed(1).wait_ms(20_000).kill(2).healed(2);
            moved.wait_ms(ms).monitored((1, 1), "10001")
        };
        holds(check, &returned(4_000));
        broken(check, &returned(6_000), "came from node 1");
    }

    #[test]
    fn a_session_returns_by_a_takeover_only_from_a_node_that_has_stopped_whichever_node_the_fault_names() {
        for named in [1, 2] {
            let lost = Golden::default().pbx_asked((1, 1), "10001").fault(Kind::LinkRefused, &[1]);
            let moved = lost.pbx_asked((2, 1), "10001").healed(1).wait_ms(20_000).fault(Kind::CutOneWay, &[named]);
            let returned = moved.monitored((1, 1), "10001").wait_ms(2_000);
            holds(check, &returned.clone().pbx_asked((2, 2), "10002"));
            broken(check, &returned.pbx_asked((2, 1), "10002"), "came from node 1");
        }
    }

    #[test]
    fn with_spare_monitors_a_switchover_does_not_excuse_two_owners() {
        let mut golden = Golden::default().simulated().fault(Kind::Switchover, &[1]);
        for (node, is_good) in [(1, true), (2, true), (1, true), (2, true), (1, false)] {
            golden = golden.wait_ms(200).pbx_asked_in((node, 1), "10001", Some("a"));
            let mut history = golden.history();
            history.run.scenario = "capacity".to_owned();
            assert_eq!(check(&history).1.is_empty(), is_good);
        }
    }

    #[test]
    fn a_watch_has_one_owner_until_its_phone_gets_a_second_session() {
        let user = || "30001".to_owned();
        let watched = Golden::default()
            .pbx_asked((1, 1), "10001")
            .add(EntryKind::Watched(WatchedSeen::Call { user: user(), number: "1".to_owned() }));
        let returned = |golden: Golden| golden.looked((1, 1), "30001").looked((2, 1), "30001").looked((1, 1), "30001");
        broken(check, &returned(watched.clone()), "came from node 1");
        holds(check, &returned(watched.add(EntryKind::Watched(WatchedSeen::Visited { user: user() }))));
    }

    #[test]
    fn each_session_of_a_user_has_its_own_owner_if_sessions_are_identified() {
        let begun = || Golden::default().pbx_asked_in((1, 1), "10001", Some("a"));
        let two = begun().pbx_asked_in((2, 1), "10001", Some("b"));
        holds(check, &two.pbx_asked_in((1, 1), "10001", Some("a")));
        let one = begun().pbx_asked_in((2, 1), "10001", Some("a"));
        broken(check, &one.pbx_asked_in((1, 1), "10001", Some("a")), "came from node 1");
    }

    #[test]
    fn an_action_may_be_delayed_on_a_simulated_network() {
        let taken = || Golden::default().simulated().pbx_asked((1, 1), "10001").wait_ms(200).pbx_asked((2, 1), "10001");
        holds(check, &taken().wait_ms(90).pbx_asked((1, 1), "10001"));
        broken(check, &taken().wait_ms(110).pbx_asked((1, 1), "10001"), "came from node 1");
    }

    #[test]
    fn a_delayed_action_may_be_the_first_one_seen_of_an_owner() {
        let successor = || Golden::default().simulated().pbx_asked((2, 1), "10001");
        let late = || successor().wait_ms(90).pbx_asked((1, 1), "10001").wait_ms(500).pbx_asked((2, 1), "10001");
        holds(check, &late());
        broken(check, &late().pbx_asked((1, 1), "10001"), "came from node 1");
    }

    #[test]
    fn an_incarnation_that_writes_after_its_successor_is_seen() {
        let wrote = |golden: Golden, writer, version| {
            let op = StoreOp::Write { writer, expected: version - 1, value: version };
            golden.store((version, version + 1), op, StoreResult::Version(version))
        };
        let taken = wrote(wrote(wrote(Golden::default(), 1, 1), 1, 2), 2, 3);
        holds(check, &taken);
        broken(check, &wrote(taken, 1, 4), "incarnation 1 wrote k again");
    }
}
