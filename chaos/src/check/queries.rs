//! Part of I7: the answer to a question was true at some time between the request and the answer. Only GetDoNotDisturb
//! is checked, because the PBX reports every change of that state.

use std::collections::BTreeMap;

use super::{Breach, Checked};
use crate::history::{EntryKind, History};

/// The PBX of a live run has a clock of its own, with a resolution of 1 ms.
const CLOCKS_US: u64 = 10_000;

pub fn check(history: &History) -> Checked {
    let mut users: BTreeMap<&str, &str> = BTreeMap::new();
    let mut changes: BTreeMap<&str, Vec<(u64, bool)>> = BTreeMap::new();
    // The time of the first copy.
    let mut request: BTreeMap<(&str, u32), u64> = BTreeMap::new();
    for entry in &history.entries {
        match &entry.kind {
            EntryKind::SignedIn { user, call_id, .. } => drop(users.insert(call_id, user)),
            EntryKind::PbxEvent { user, on: Some(on), .. } => changes.entry(user).or_default().push((entry.at_us, *on)),
            EntryKind::Message(message) if message.is_query => {
                request.entry((message.call_id.as_str(), message.cseq)).or_insert(entry.at_us);
            }
            _ => {}
        }
    }
    let (mut observed, mut breaches) = (0, Vec::new());
    for entry in &history.entries {
        let EntryKind::Message(answer) = &entry.kind else { continue };
        let Some(on) = answer.do_not_disturb else { continue };
        let Some(asked_us) = request.get(&(answer.call_id.as_str(), answer.cseq)) else { continue };
        let Some(user) = users.get(answer.call_id.as_str()) else { continue };
        let Some(changes) = changes.get(user) else { continue };
        observed += 1;
        if !was_so(changes, on, asked_us.saturating_sub(CLOCKS_US), entry.at_us + CLOCKS_US) {
            let description =
                format!("GetDoNotDisturb of user {user} was answered {on}, which was not true at that time");
            breaches.push(Breach::at(entry.at_us, description));
        }
    }
    (observed, breaches)
}

/// Whether the phone was in this state at any time in between. At first "do not disturb" is off.
fn was_so(changes: &[(u64, bool)], on: bool, from_us: u64, to_us: u64) -> bool {
    let before = changes.iter().rev().find(|(at_us, _)| *at_us <= from_us).is_some_and(|(_, was_on)| *was_on);
    before == on || changes.iter().any(|(at_us, now)| (from_us..=to_us).contains(at_us) && *now == on)
}

#[cfg(test)]
mod tests {
    use super::check;
    use crate::check::golden::{Golden, broken, holds};

    fn signed_in() -> Golden {
        Golden::default().signed_in("10001", "a", "t").sets_do_not_disturb("10001", true).wait_ms(100)
    }

    #[test]
    fn an_answer_that_was_true_meanwhile_is_good() {
        holds(check, &signed_in().query_out("a", 3, 1).query_answer("a", 3, true));
        let changed = || signed_in().query_out("a", 3, 1).wait_ms(100).sets_do_not_disturb("10001", false).wait_ms(100);
        holds(check, &changed().query_answer("a", 3, true));
        holds(check, &changed().query_answer("a", 3, false));
    }

    #[test]
    fn an_answer_from_before_the_question_is_seen() {
        let old = "which was not true";
        broken(check, &signed_in().query_out("a", 3, 1).query_answer("a", 3, false), old);
        let changed = signed_in().sets_do_not_disturb("10001", false).wait_ms(100).query_out("a", 3, 1);
        broken(check, &changed.query_answer("a", 3, true), old);
    }
}
