//! Counts the work of a run, or of a batch of runs. A batch that did too little proves nothing. A
//! single seed may do little.

use std::collections::BTreeMap;
use std::ops::AddAssign;

use serde::Serialize;

use super::plan::Profile;
use crate::history::{Done, EntryKind, History, StoreResult, TrunkSeen};

/// Minimum for each run, on average.
const ANSWERED_MIN: usize = 10;
const WRITTEN_MIN: usize = 20;
const TRUNK_USES_MIN: usize = 20;
const PAGE_COMMANDS_MIN: usize = 10;
const UNKNOWN_PERCENT_MAX: usize = 20;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Did {
    /// Reads and writes of plain records.
    pub records: usize,
    /// Acknowledged writes.
    pub written: usize,
    /// Requests of users with a definite response.
    pub answered: usize,
    /// Requests of users with an unknown outcome.
    pub unknown: usize,
    pub calls: usize,
    /// Sessions for which another incarnation acted than before.
    pub takeovers: usize,
    /// Holds, transfers and hang-ups in calls of the trunk.
    pub trunk_uses: usize,
    /// Commands of pages that reached the PBX.
    pub page_commands: usize,
}

impl Did {
    pub(crate) fn of(history: &History) -> Self {
        let mut did = Self::default();
        let mut owners: BTreeMap<&str, u32> = BTreeMap::new();
        let clicked = history.deadlines();
        for entry in &history.entries {
            match &entry.kind {
                EntryKind::Store { result, .. } => {
                    did.records += 1;
                    did.written += usize::from(matches!(result, StoreResult::Version(_)));
                }
                EntryKind::Operation(operation) => {
                    let is_unknown = matches!(operation.result, Done::Unknown(_));
                    did.unknown += usize::from(is_unknown);
                    did.answered += usize::from(!is_unknown);
                    did.calls += usize::from(operation.number.is_some());
                }
                EntryKind::PbxRequest(asked) => {
                    let before = asked.session.as_deref().and_then(|session| owners.insert(session, asked.incarnation));
                    did.takeovers += usize::from(before.is_some_and(|before| before != asked.incarnation));
                    did.page_commands += usize::from(asked.mark().is_some_and(|mark| clicked.contains_key(&*mark)));
                }
                EntryKind::Trunk(TrunkSeen::Used { .. }) => did.trunk_uses += 1,
                _ => {}
            }
        }
        did
    }

    /// Why these runs of a profile prove nothing.
    pub(crate) fn too_little(&self, profile: Profile, runs: usize) -> Vec<String> {
        let mut reasons = Vec::new();
        let mut few = |description: &str, is: usize, min: usize| {
            if is < min {
                reasons.push(format!("{is} {description}, fewer than {min}"));
            }
        };
        few("requests of users were answered", self.answered, runs * ANSWERED_MIN);
        few("writes were acknowledged", self.written, runs * WRITTEN_MIN);
        // In every other profile at least every second run has a fault that takes an owner. In
        // `Lease` every lease holds.
        if profile != Profile::Lease {
            few("sessions were taken over", self.takeovers, runs / 4);
        }
        if profile == Profile::Trunk {
            few("calls of the trunk were held, transferred or ended", self.trunk_uses, runs * TRUNK_USES_MIN);
        }
        if profile == Profile::Pages {
            few("commands of pages reached the PBX", self.page_commands, runs * PAGE_COMMANDS_MIN);
        }
        let all = self.answered + self.unknown;
        if self.unknown * 100 > all * UNKNOWN_PERCENT_MAX {
            reasons.push(format!("{} of {all} results are unknown, more than {UNKNOWN_PERCENT_MAX} %", self.unknown));
        }
        reasons
    }
}

impl AddAssign for Did {
    fn add_assign(&mut self, other: Self) {
        self.records += other.records;
        self.written += other.written;
        self.answered += other.answered;
        self.unknown += other.unknown;
        self.calls += other.calls;
        self.takeovers += other.takeovers;
        self.trunk_uses += other.trunk_uses;
        self.page_commands += other.page_commands;
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::check::golden::Golden;

    #[test]
    fn a_batch_that_did_too_little_names_the_missing_work() {
        let begun = Golden::default().pbx_asked_in((1, 1), "1", Some("a")).pbx_asked_in((2, 2), "1", Some("a"));
        let asked = (0..12).fold(begun, |golden, _| golden.asked_ok("1"));
        let mut did = Did::of(&asked.clone().dialled("1", "19001", Done::Unknown("late".to_owned())).history());
        assert_eq!((did.answered, did.unknown, did.calls, did.takeovers), (12, 1, 1, 1));
        assert_eq!(did.too_little(Profile::Mixed, 1), ["0 writes were acknowledged, fewer than 20"]);
        did.written = 20;
        assert_eq!(did.too_little(Profile::Mixed, 1), Vec::<String>::new());
        did += Did { unknown: 5, ..Did::default() };
        assert_eq!(did.too_little(Profile::Mixed, 1), ["6 of 18 results are unknown, more than 20 %"]);
    }
}
