//! I16: within 5 s after a person's last change, the contact centre and Lync both show it, whatever fails meanwhile. A
//! change never comes back: the gateway sends each one once, and compares both sides once for each person.

use super::{Breach, Checked, stalled_us};
use crate::fault::Kind;
use crate::history::{EntryKind, History, PresenceSeen};

/// With fewer changes a run proves nothing.
pub const CHANGES_MIN: usize = 100;
const WITHIN_US: u64 = 5_000_000;

pub fn check(history: &History) -> Checked {
    let (mut observed, mut breaches) = (0, Vec::new());
    let limit_us = WITHIN_US * history.run.slack.max(1);
    for entry in &history.entries {
        let EntryKind::Presence(seen) = &entry.kind else { continue };
        let at_us = entry.at_us;
        match seen {
            PresenceSeen::Agreed { user, start_us } => {
                observed += 1;
                let took_us = at_us.saturating_sub(*start_us);
                if took_us > limit_us && took_us > limit_us + stalled_us(history, *start_us, at_us) {
                    let took_ms = took_us / 1000;
                    let description = format!("both sides show the change of person {user} only after {took_ms} ms");
                    breaches.push(Breach::at(at_us, description));
                }
            }
            PresenceSeen::Lost { user, start_us, shows } => {
                observed += 1;
                breaches.push(Breach::at(*start_us, format!("a change of person {user} is lost: they show {shows}")));
            }
            PresenceSeen::Counted { people, at_centre, in_lync, sets, publications, complaints } => {
                // Lync needs a device for each person: ours, until they use their own. What a pool has lost, it gets again.
                // Two versions publish different states.
                let is_restart =
                    |kind: Kind| matches!(kind, Kind::PoolRestart | Kind::PoolLoss) || kind.replaces_program();
                let restarts = history.faults().iter().filter(|fault| is_restart(fault.kind)).count() as u64;
                for (description, sent, changes, more) in [
                    ("publications", publications, at_centre, people * (1 + restarts)),
                    ("statuses", sets, in_lync, *people),
                ] {
                    if *sent > changes + more {
                        let allowed = format!("{changes} changes on the other side and {more} comparisons");
                        breaches.push(Breach::at(at_us, format!("{sent} {description} were sent for {allowed}")));
                    }
                }
                let complaint =
                    |description: &String| Breach::at(at_us, format!("the Lync pool found a fault: {description}"));
                breaches.extend(complaints.iter().map(complaint));
            }
        }
    }
    (observed, breaches)
}

#[cfg(test)]
mod tests {
    use super::check;
    use crate::check::golden::{Golden, broken, holds};
    use crate::fault::Kind;
    use crate::history::{EntryKind, History, PresenceSeen};

    fn agreed(golden: Golden, start_us: u64) -> Golden {
        golden.add(EntryKind::Presence(PresenceSeen::Agreed { user: "7".to_owned(), start_us }))
    }

    fn counted(golden: Golden, sets: u64, publications: u64) -> Golden {
        let (people, at_centre, in_lync, complaints) = (10, 100, 200, Vec::new());
        agreed(golden, 0).add(EntryKind::Presence(PresenceSeen::Counted {
            people,
            at_centre,
            in_lync,
            sets,
            publications,
            complaints,
        }))
    }

    #[test]
    fn a_change_must_show_on_both_sides_in_time() {
        holds(check, &agreed(Golden::default().kill(1).wait_ms(4_900), 0));
        broken(check, &agreed(Golden::default().kill(1).wait_ms(5_100), 0), "only after 51");
        // A stall of the machine does not count.
        holds(check, &agreed(Golden::default().wait_ms(5_100).stalled_ms(200), 0));
    }

    #[test]
    fn a_lost_change_is_seen() {
        let (user, shows) = ("7".to_owned(), "\"Available\" and 9500".to_owned());
        let lost = Golden::default().add(EntryKind::Presence(PresenceSeen::Lost { user, start_us: 0, shows }));
        broken(check, &lost, "a change of person 7 is lost");
    }

    #[test]
    fn a_change_that_comes_back_is_seen() {
        let restarted = || Golden::default().fault(Kind::PoolRestart, &[]).kill(1);
        holds(check, &counted(restarted(), 210, 120));
        broken(check, &counted(restarted(), 211, 120), "211 statuses were sent for 200 changes");
        broken(check, &counted(restarted(), 210, 121), "121 publications were sent for 100 changes");
        broken(check, &counted(Golden::default(), 210, 111), "and 10 comparisons");
        let lost = || restarted().fault(Kind::PoolLoss, &[]);
        holds(check, &counted(lost(), 210, 130));
        broken(check, &counted(lost(), 210, 131), "and 30 comparisons");
    }

    #[test]
    fn observations_are_read_back_from_the_file() {
        let history = counted(Golden::default(), 1, 2).history();
        let mut saved = Vec::new();
        history.save(&mut saved).expect("memory takes it");
        assert_eq!(History::read(&mut saved.as_slice()).expect("as saved"), history);
    }
}
