//! I4: within 5 s after the last fault, clients, PBX and operator's view show the same calls.

use super::{Breach, Checked, stalled_us};
use crate::history::{EntryKind, History, Phase};

const WITHIN_US: u64 = 5_000_000;

pub fn check(history: &History) -> Checked {
    let compared: Vec<_> = history
        .entries
        .iter()
        .filter_map(|entry| match &entry.kind {
            EntryKind::Compared { users, differ } => Some((entry.at_us, *users, differ)),
            _ => None,
        })
        .collect();
    let Some((last_us, users, differ)) = compared.last() else { return (0, Vec::new()) };
    let describe = |differ: &crate::history::Difference| {
        let operator = differ.operator.as_ref().map_or(String::new(), |calls| format!(", the operator sees {calls:?}"));
        format!("user {} shows {:?}, the PBX has {:?}{operator}", differ.user, differ.client, differ.pbx)
    };
    let mut breaches: Vec<Breach> = differ.iter().map(|one| Breach::at(*last_us, describe(one))).collect();
    let healed_us = history.faults().iter().filter_map(|fault| fault.healed_us).max();
    let begun_us = healed_us.into_iter().chain(history.phase_at(Phase::Healing)).max();
    let agreed_us = compared.iter().find(|(at_us, _, differ)| begun_us <= Some(*at_us) && differ.is_empty());
    if let (Some(begun), Some((agreed, ..))) = (begun_us, agreed_us)
        && agreed - begun > WITHIN_US + stalled_us(history, begun, *agreed)
    {
        breaches.push(Breach::at(*agreed, format!("all agree only {} ms after healing", (agreed - begun) / 1000)));
    }
    (compared.len() * users, breaches)
}

#[cfg(test)]
mod tests {
    use super::check;
    use crate::check::golden::{Golden, broken, holds};
    use crate::history::{Difference, EntryKind};

    #[test]
    fn a_difference_that_goes_away_in_time_is_good() {
        holds(check, &Golden::default().kill(1).healed(1).compared(&["10001"]).wait_ms(900).compared(&[]));
    }

    #[test]
    fn a_ghost_that_the_operator_alone_sees_is_seen() {
        let differ = Difference {
            user: "10001".to_owned(),
            operator: Some(vec!["connected".to_owned()]),
            ..Difference::default()
        };
        let ghost = Golden::default().kill(1).healed(1).add(EntryKind::Compared { users: 10, differ: vec![differ] });
        broken(check, &ghost, "the operator sees [\"connected\"]");
    }

    #[test]
    fn a_ghost_that_stays_or_goes_late_is_seen() {
        broken(check, &Golden::default().kill(1).healed(1).compared(&["10001"]), "user 10001 shows");
        let late = Golden::default().kill(1).healed(1).wait_ms(5_100).compared(&[]);
        broken(check, &late, "after healing");
    }
}
