//! I14: each record is linearizable: all reads and writes are as on one single copy of it.
//!
//! Versions come from one counter and are never reused, so the order of writes is known and need not be
//! searched. A history is linearizable if its versions agree with real time, with the version that each write
//! expected, and with the reads.

use std::collections::BTreeMap;

use super::{Breach, Checked};
use crate::history::{EntryKind, History, StoreOp, StoreResult};

struct Call {
    start_us: u64,
    end_us: u64,
    op: StoreOp,
    result: StoreResult,
}

impl Call {
    /// The version that the write created or the read found; 0: there was no record.
    fn version(&self) -> Option<u64> {
        match self.result {
            StoreResult::Version(version) => Some(version),
            StoreResult::Found(found) => Some(found.map_or(0, |(version, _)| version)),
            StoreResult::Refused | StoreResult::Unknown => None,
        }
    }
}

pub fn check(history: &History) -> Checked {
    let mut keys: BTreeMap<&str, Vec<Call>> = BTreeMap::new();
    for entry in &history.entries {
        if let EntryKind::Store { key, start_us, op, result, .. } = &entry.kind {
            let call = Call { start_us: *start_us, end_us: entry.at_us, op: *op, result: *result };
            keys.entry(key).or_default().push(call);
        }
    }
    let mut breaches = Vec::new();
    for (key, calls) in &keys {
        let mut breach =
            |call: &Call, description: String| breaches.push(Breach::at(call.end_us, format!("{key}: {description}")));
        check_contents(calls, &mut breach);
        check_time(calls, &mut breach);
    }
    (keys.values().map(Vec::len).sum(), breaches)
}

/// Each version has one content and one successor.
fn check_contents(calls: &[Call], breach: &mut impl FnMut(&Call, String)) {
    let mut written: BTreeMap<u64, u64> = BTreeMap::new();
    let mut successors: BTreeMap<u64, u64> = BTreeMap::new();
    let mut outcomes: BTreeMap<u64, StoreResult> = BTreeMap::new();
    for call in calls {
        let StoreOp::Write { expected, value, .. } = call.op else { continue };
        outcomes.insert(value, call.result);
        if let StoreResult::Version(version) = call.result {
            written.insert(version, value);
            if let Some(other) = successors.insert(expected, value) {
                breach(call, format!("writes {other} and {value} both replaced version {expected}"));
            }
        }
    }
    for call in calls {
        let StoreResult::Found(Some((version, value))) = call.result else { continue };
        match (written.get(&version), outcomes.get(&value)) {
            (Some(written), _) if *written == value => {}
            (Some(written), _) => breach(call, format!("version {version} is {written}, read as {value}")),
            (None, Some(StoreResult::Refused)) => breach(call, format!("{value} was refused, and read")),
            (None, None) => breach(call, format!("{value} was never written, and read")),
            // This version was read under another number: a takeover gives a record a new
            // version and keeps its content.
            (None, Some(_)) => {}
        }
    }
}

/// An operation that starts after another one has ended sees at least its version.
fn check_time(calls: &[Call], breach: &mut impl FnMut(&Call, String)) {
    let mut by_end: Vec<(&Call, u64)> = calls.iter().filter_map(|call| Some((call, call.version()?))).collect();
    let mut by_start = by_end.clone();
    by_end.sort_by_key(|(call, _)| call.end_us);
    by_start.sort_by_key(|(call, _)| call.start_us);
    let (mut ended, mut highest) = (by_end.into_iter().peekable(), 0);
    for (call, own) in by_start {
        while let Some((_, version)) = ended.next_if(|(other, _)| other.end_us < call.start_us) {
            highest = highest.max(version);
        }
        let is_write = matches!(call.op, StoreOp::Write { .. });
        if own < highest || (is_write && own == highest) {
            breach(call, format!("{:?} {:?} misses version {highest}", call.op, call.result));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::check;
    use crate::check::golden::{Golden, broken, holds};
    use crate::history::StoreOp::{Read, Write};
    use crate::history::StoreResult::{Found, Refused, Unknown, Version};

    fn write(expected: u64, value: u64) -> crate::history::StoreOp {
        Write { writer: 1, expected, value }
    }

    #[test]
    fn a_sequential_history_is_good_with_any_outcome_of_unknown_writes() {
        let good = Golden::default().store((10, 40), write(0, 10), Version(1)).store((20, 30), Read, Found(None));
        let good = good.store((50, 90), write(1, 11), Unknown).store((60, 80), Read, Found(Some((2, 11))));
        holds(check, &good.store((100, 120), write(1, 12), Refused));
    }

    #[test]
    fn a_takeover_gives_a_record_another_version_and_keeps_its_content() {
        let good = Golden::default().store((0, 1), write(0, 10), Version(1)).store((2, 3), Read, Found(Some((7, 10))));
        holds(check, &good.store((4, 5), write(7, 11), Version(8)));
    }

    #[test]
    fn stale_reads_lost_writes_forked_versions_and_phantom_records_are_seen() {
        let one = || Golden::default().store((0, 1), write(0, 10), Version(1));
        broken(check, &one().store((2, 3), Read, Found(None)), "misses version 1");
        broken(check, &one().store((2, 3), write(1, 11), Version(1)), "misses version 1");
        broken(check, &one().store((0, 2), write(0, 11), Version(2)), "both replaced version 0");
        broken(check, &one().store((2, 3), Read, Found(Some((1, 12)))), "read as 12");
        let refused = Golden::default().store((0, 1), write(0, 10), Refused);
        broken(check, &refused.store((2, 3), Read, Found(Some((1, 10)))), "was refused, and read");
        broken(check, &one().store((2, 3), Read, Found(Some((2, 12)))), "never written");
    }
}
