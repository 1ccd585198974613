//! I32: every signed-in phone is monitored by the node of its session, or that node reports it as not monitored or refused.

use std::collections::BTreeMap;

use super::{Breach, Checked};
use crate::history::{EntryKind, History};

/// A node needs this long to receive the PBX's last messages, or to read the records that it has taken over.
const REPORTED_WITHIN_US: u64 = 500_000;

pub fn check(history: &History) -> Checked {
    // Since when each node has reported too few. `None`: that is a breach already.
    let mut wrong_since: BTreeMap<u32, Option<u64>> = BTreeMap::new();
    let mut observed = 0;
    let mut breaches = Vec::new();
    for entry in &history.entries {
        let EntryKind::Unmonitored { node, users, reported } = &entry.kind else { continue };
        observed += 1;
        if users.len() <= *reported {
            wrong_since.remove(node);
            continue;
        }
        let since = wrong_since.entry(*node).or_insert(Some(entry.at_us));
        if since.is_some_and(|since_us| entry.at_us > since_us + REPORTED_WITHIN_US) {
            *since = None;
            let count = users.len();
            let first = &users[0];
            let description =
                format!("node {node} has no monitor for {count} phones, such as {first}, and reports {reported}");
            breaches.push(Breach::at(entry.at_us, description));
        }
    }
    (observed, breaches)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::check::golden::{Golden, broken, holds};

    /// One phone lacks its monitor, and its node gives these counts at intervals of 300 ms.
    fn reports(counts: &[usize]) -> Golden {
        let mut golden = Golden::default();
        for &reported in counts {
            golden =
                golden.add(EntryKind::Unmonitored { node: 1, users: vec!["10001".to_owned()], reported }).wait_ms(300);
        }
        golden
    }

    #[test]
    fn a_phone_without_a_monitor_must_soon_be_reported() {
        holds(check, &reports(&[0, 0, 1, 0, 0, 2]));
        broken(check, &reports(&[1, 0, 0, 0, 1]), "such as 10001, and reports 0");
    }
}
