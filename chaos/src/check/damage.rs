//! I10: a damaged store causes no wrong response. Its node moves the store aside, reports that, and serves again.

use super::{Breach, Checked, calls, dialog, sessions};
use crate::history::{By, EntryKind, History};

pub fn check(history: &History) -> Checked {
    let damages: Vec<_> = history.faults().into_iter().filter(|fault| fault.kind.damages_store()).collect();
    let Some(first_us) = damages.iter().map(|fault| fault.began_us).min() else { return (0, Vec::new()) };
    let mut breaches = Vec::new();
    for (check, description) in
        [(sessions::check as fn(&History) -> Checked, "I1"), (calls::check, "I2"), (dialog::check, "I6")]
    {
        let wrong = check(history).1.into_iter().filter(|breach| breach.at_us >= first_us);
        breaches.extend(wrong.map(|breach| {
            Breach::at(breach.at_us, format!("after the damage ({description}): {}", breach.description))
        }));
    }
    for fault in &damages {
        for node in &fault.nodes {
            let output = |shown: bool| {
                history.entries.iter().any(|entry| {
                    matches!(&entry.kind, EntryKind::Notice { fault: of, node: at, shown: is, by: By::Service, .. }
                        if of == &fault.fault && at == node && *is == shown)
                })
            };
            if !output(true) && fault.kind.may_harm_nothing() {
                continue;
            }
            if !output(true) {
                breaches
                    .push(Breach::at(fault.began_us, format!("node {node} did not notice that its store is damaged")));
            }
            if !output(false) {
                breaches.push(Breach::at(
                    fault.began_us,
                    format!("node {node} did not come back after its store was damaged"),
                ));
            }
        }
    }
    (damages.len(), breaches)
}

#[cfg(test)]
mod tests {
    use super::check;
    use crate::check::golden::{Golden, broken, holds};
    use crate::fault::Kind;
    use crate::history::Done;

    fn damaged(kind: Kind) -> Golden {
        Golden::default().signed_in("10001", "a", "t").fault(kind, &[2])
    }

    fn flipped() -> Golden {
        damaged(Kind::FlipByte)
    }

    #[test]
    fn an_unread_bit_need_not_be_noticed() {
        holds(check, &flipped().asked_ok("10001"));
    }

    #[test]
    fn a_node_that_reports_damage_and_recovers_is_good() {
        holds(check, &flipped().notice(1, 2, true).asked_ok("10001").notice(1, 2, false));
    }

    #[test]
    fn damage_that_is_unnoticed_unrepaired_or_served_is_seen() {
        broken(check, &damaged(Kind::Truncate).asked_ok("10001").notice(1, 2, false), "did not notice");
        broken(check, &flipped().notice(1, 2, true), "did not come back");
        let healed = || flipped().notice(1, 2, true).notice(1, 2, false);
        broken(check, &healed().refused("10001", 481), "after the damage (I1)");
        broken(check, &healed().dialled("10001", "+1900", Done::Ok), "after the damage (I2)");
    }
}
