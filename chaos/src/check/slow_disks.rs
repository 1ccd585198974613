//! Part of I8: slow disks slow commands down, and nothing more. No process exits, no session changes its owner, and
//! commands continue. This holds in runs without another fault.

use std::collections::BTreeMap;

use super::{Breach, Checked};
use crate::history::{Done, EntryKind, FaultSeen, History};

/// A shorter fault may end before the first command does.
const COMMAND_WITHIN_US: u64 = 8_000_000;
const CALL_COMMANDS: [&str; 3] = ["HoldCall", "RetrieveCall", "ClearConnection"];

pub fn check(history: &History) -> Checked {
    let faults = history.faults();
    let Some(first) = faults.first().filter(|_| faults.iter().all(|fault| fault.kind.slows_disks())) else {
        return (0, Vec::new());
    };
    let mut breaches = disturbances(history, first);
    for fault in &faults {
        let is_long = |healed_us: &u64| healed_us - fault.began_us >= COMMAND_WITHIN_US;
        let Some(healed_us) = fault.healed_us.filter(is_long) else { continue };
        let is_done = history.operations().any(|(at_us, operation)| {
            let is_within = operation.start_us > fault.began_us && at_us < healed_us;
            // The few users of a simulation may all be in calls already.
            let is_wanted = operation.op == "MakeCall"
                || history.run.is_simulated && CALL_COMMANDS.contains(&operation.op.as_str());
            is_within && is_wanted && operation.result == Done::Ok
        });
        if !is_done {
            breaches.push(Breach::at(healed_us, format!("{}: no call was made meanwhile", fault.kind.text())));
        }
    }
    (faults.len(), breaches)
}

/// Exits, and the first takeover, since the start of this fault.
fn disturbances(history: &History, fault: &FaultSeen) -> Vec<Breach> {
    let (mut breaches, name) = (Vec::new(), fault.kind.text());
    // By user: the process that has acted last, and since when the user is served by another one without a sign-in.
    let (mut owners, mut moved) = (BTreeMap::new(), BTreeMap::new());
    for entry in &history.entries {
        let has_begun = entry.at_us >= fault.began_us;
        match &entry.kind {
            EntryKind::Process { node, .. } if has_begun && breaches.is_empty() => {
                breaches.push(Breach::at(entry.at_us, format!("{name}: node {node} has exited")));
            }
            EntryKind::PbxRequest(request) => {
                let (Some(user), owner) = (&request.user, (request.node, request.incarnation)) else { continue };
                if owners.insert(user, owner).is_some_and(|previous| previous != owner) && has_begun {
                    moved.entry(user).or_insert(entry.at_us);
                }
            }
            _ => {}
        }
    }
    // A user who signs in again may reach the other node.
    for entry in history.entries.iter().filter(|entry| entry.at_us >= fault.began_us) {
        if let EntryKind::SignedIn { user, .. } = &entry.kind {
            moved.remove(user);
        }
    }
    let first = moved.into_iter().min_by_key(|(_, at_us)| *at_us);
    breaches.extend(first.map(|(user, at_us)| Breach::at(at_us, format!("{name}: user {user} was taken over"))));
    breaches
}

#[cfg(test)]
mod tests {
    use super::check;
    use crate::check::golden::{Golden, broken, holds};
    use crate::fault::Kind;
    use crate::history::{Done, EntryKind, ProcessChange};

    fn slow() -> Golden {
        Golden::default().pbx_asked((1, 1), "10001").fault(Kind::DisksSlow, &[1, 2, 3]).wait_ms(9_000)
    }

    #[test]
    fn slow_disks_may_only_slow_commands_down() {
        let served = || slow().dialled("10001", "555", Done::Ok).healed(1);
        holds(check, &served().pbx_asked((1, 1), "10001"));
        holds(check, &served().pbx_asked((2, 1), "10001").signed_in("10001", "b", "2"));
        broken(check, &slow().asked_ok("10001").healed(1), "no call was made");
        broken(check, &slow().simulated().pbx_dials(1, "10001", "555").healed(1), "no call was made");
        let crawling = Golden::default().fault(Kind::DisksCrawl, &[1, 2, 3]).wait_ms(9_000);
        broken(check, &crawling.healed(1), "no call was made");
        broken(check, &served().pbx_asked((2, 1), "10001"), "user 10001 was taken over");
        let exit = EntryKind::Process { node: 2, incarnation: 1, change: ProcessChange::Ended };
        broken(check, &served().add(exit), "node 2 has exited");
    }
}
