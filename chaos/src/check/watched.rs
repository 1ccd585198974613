//! I28: each call at a watched phone is once in the call list, ended at the receiver under one id, and cleared in Teams.

use std::collections::{BTreeMap, BTreeSet};

use super::{Breach, Checked};
use crate::history::{EntryKind, History, WatchedSeen};

/// With fewer calls, or fewer that Teams has shown, a run proves nothing.
const CALLS_MIN: usize = 1_000;
const SHOWN_MIN: usize = 300;

/// All observations of one call.
#[derive(Default)]
struct Call<'a> {
    first_us: u64,
    was_made: bool,
    times_listed: usize,
    ids: BTreeSet<&'a str>,
    is_cleared: bool,
}

pub fn observations(history: &History) -> impl Iterator<Item = (u64, &WatchedSeen)> {
    history.entries.iter().filter_map(|entry| match &entry.kind {
        EntryKind::Watched(seen) => Some((entry.at_us, seen)),
        _ => None,
    })
}

/// The phones that have calls without a client.
pub fn phones(history: &History) -> impl Iterator<Item = &str> {
    observations(history).filter_map(|(_, seen)| match seen {
        WatchedSeen::Call { user, .. } => Some(user.as_str()),
        _ => None,
    })
}

pub fn check(history: &History) -> Checked {
    let (mut calls, mut breaches) = (BTreeMap::new(), Vec::new());
    for (at_us, seen) in observations(history) {
        let new = Call { first_us: at_us, ..Call::default() };
        match seen {
            WatchedSeen::Call { user, number } => calls.entry((user, number)).or_insert(new).was_made = true,
            WatchedSeen::Listed { user, number } => calls.entry((user, number)).or_insert(new).times_listed += 1,
            WatchedSeen::Ended { user, number, id } => _ = calls.entry((user, number)).or_insert(new).ids.insert(id),
            WatchedSeen::Cleared { user, number, .. } => calls.entry((user, number)).or_insert(new).is_cleared = true,
            WatchedSeen::Visited { .. } => {}
            WatchedSeen::Complaint { description } => breaches.push(Breach::at(at_us, description)),
        }
    }
    let mut used_ids = BTreeSet::new();
    for ((user, number), call) in &calls {
        let mut breach = |description: &str| {
            breaches.push(Breach::at(call.first_us, format!("call {number:?} of user {user} {description}")))
        };
        if !call.was_made {
            breach("was reported and never made");
            continue;
        }
        if call.times_listed != 1 {
            breach(&format!("is {} times in the call list", call.times_listed));
        }
        if call.ids.len() != 1 {
            breach(&format!("has ended at the receiver under {} ids", call.ids.len()));
        }
        if !call.ids.iter().all(|id| used_ids.insert(*id)) {
            breach("has the id of another call");
        }
        if !call.is_cleared {
            breach("was not cleared in Teams");
        }
    }
    (calls.values().filter(|call| call.was_made).count(), breaches)
}

/// Why a run with this number of calls proves too little.
pub fn too_little(history: &History, calls: usize) -> Option<String> {
    let shown = observations(history).filter(|(_, seen)| matches!(seen, WatchedSeen::Cleared { was_shown: true, .. }));
    let shown = shown.count();
    (calls < CALLS_MIN || shown < SHOWN_MIN).then(|| {
        format!("watched phones had {calls} calls, and Teams showed {shown}; {CALLS_MIN} and {SHOWN_MIN} are needed")
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::check::golden::{Golden, broken, holds};

    /// A call is made, listed, ended and cleared.
    fn call(number: &str, id: &str) -> [WatchedSeen; 4] {
        let (user, number) = (|| "30001".to_owned(), || number.to_owned());
        [
            WatchedSeen::Call { user: user(), number: number() },
            WatchedSeen::Listed { user: user(), number: number() },
            WatchedSeen::Ended { user: user(), number: number(), id: id.to_owned() },
            WatchedSeen::Cleared { user: user(), number: number(), was_shown: true },
        ]
    }

    fn run(seen: &[&WatchedSeen]) -> Golden {
        seen.iter().map(|seen| EntryKind::Watched((*seen).clone())).fold(Golden::default(), Golden::add)
    }

    #[test]
    fn a_missing_an_uncleared_and_an_invented_call_are_seen() {
        let [made, listed, ended, cleared] = &call("+18001", "a");
        broken(check, &run(&[made, ended, cleared]), "is 0 times in the call list");
        broken(check, &run(&[made, listed, cleared]), "under 0 ids");
        broken(check, &run(&[made, listed, ended]), "was not cleared in Teams");
        broken(check, &run(&[listed]), "never made");
        broken(check, &run(&[&WatchedSeen::Complaint { description: "wrong signature".into() }]), "wrong signature");
    }

    #[test]
    fn only_a_webhook_may_be_repeated_and_only_under_its_own_id() {
        let [made, listed, ended, cleared] = &call("+18001", "a");
        holds(check, &run(&[made, listed, ended, ended, cleared]));
        broken(check, &run(&[made, listed, listed, ended, cleared]), "is 2 times in the call list");
        broken(check, &run(&[made, listed, ended, &call("+18001", "b")[2], cleared]), "under 2 ids");
        let [second, _, same_id, _] = &call("+18002", "a");
        broken(check, &run(&[made, ended, second, same_id]), "has the id of another call");
    }

    #[test]
    fn a_run_needs_enough_calls_and_enough_that_teams_has_shown() {
        let [.., cleared] = &call("+18001", "a");
        let is_enough = |calls, shown| too_little(&run(&vec![cleared; shown]).history(), calls).is_none();
        assert!(is_enough(CALLS_MIN, SHOWN_MIN));
        assert!(!is_enough(CALLS_MIN - 1, SHOWN_MIN) && !is_enough(CALLS_MIN, SHOWN_MIN - 1));
    }
}
