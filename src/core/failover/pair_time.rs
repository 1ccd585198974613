//! The pair's time: the one time in which all machines write and read the times in records.
//!
//! A process takes it over from the machines that run, and then adds monotonic time. The wall clocks set it only if all
//! machines have started again. After that they only pull it, a little each second.
//!
//! All values are milliseconds ahead of this process's monotonic clock, so they do not change as time passes.

use serde::{Deserialize, Serialize};

/// Times that differ by less count as equal: a reading is late by up to half of its time-out.
const EQUAL_MS: u64 = 500;
/// Wall clocks that differ by more disagree.
pub const AGREE_MS: u64 = 5_000;

/// The reliability of a machine's value of the pair's time.
///
/// ```text
///           joins the pair            serves alone
///   Unset ─────────────────▶ Serving ◀────────────▶ Kept
///     └───────────── the witness reads a node ────────▲
/// ```
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ClockSync {
    /// It is only this machine's wall clock, as it was at the start.
    Unset,
    /// The machine had it from the pair, and writes no replicated records.
    Kept,
    /// The node writes replicated records in this time.
    Serving,
}

/// The two clocks of one machine.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Clocks {
    pub wall_ms: i64,
    pub pair_ms: i64,
    pub sync: ClockSync,
}

/// The wall-clock time that most of these machines show, within `tolerance_ms`.
pub fn agreed_wall(own: Clocks, others: &[Clocks], tolerance_ms: u64) -> Option<i64> {
    let walls = walls(own, others);
    let median = walls[(walls.len() - 1) / 2];
    let agreeing = walls.iter().filter(|wall| wall.abs_diff(median) <= tolerance_ms).count();
    (agreeing * 2 > walls.len()).then_some(median)
}

/// Earliest first.
fn walls(own: Clocks, others: &[Clocks]) -> Vec<i64> {
    let mut walls: Vec<i64> = others.iter().chain([&own]).map(|clocks| clocks.wall_ms).collect();
    walls.sort_unstable();
    walls
}

/// The time in which a node serves that has just joined. `last_written`: the latest time in the records.
pub fn at_join(own: Clocks, others: &[Clocks], last_written: impl FnOnce() -> Option<i64>) -> i64 {
    // A monotonic clock stands still while its machine is suspended. So of two equal ones, the later one is right.
    let best = others.iter().chain([&own]).max_by_key(|clocks| (clocks.sync, clocks.pair_ms)).unwrap_or(&own);
    let chosen = match (own.sync, best.sync) {
        (ClockSync::Serving, _) => own.pair_ms,
        (_, ClockSync::Serving | ClockSync::Kept) => best.pair_ms,
        (_, ClockSync::Unset) => agreed_wall(own, others, AGREE_MS).unwrap_or_else(|| {
            // Without records the earliest one is chosen.
            let written = last_written().unwrap_or(i64::MIN);
            walls(own, others).into_iter().min_by_key(|wall| wall.abs_diff(written)).unwrap_or(own.wall_ms)
        }),
    };
    // A node that was alone corrects small differences, too: its sign-ins are ordered against those of the other node.
    let is_right = own.sync == ClockSync::Unset && chosen.abs_diff(own.pair_ms) < EQUAL_MS;
    if is_right { own.pair_ms } else { chosen }
}

/// The time of a node that serves, if one has answered.
pub fn served(others: &[Clocks]) -> Option<i64> {
    others.iter().filter(|other| other.sync == ClockSync::Serving).map(|other| other.pair_ms).max()
}

/// In which direction a node that serves must move its time: -1, 0 or 1. The other node counts more than wall clocks.
pub fn pull(own: Clocks, others: &[Clocks]) -> i64 {
    let aims = [served(others), agreed_wall(own, others, AGREE_MS)];
    let aim = aims.into_iter().flatten().find(|aim| aim.abs_diff(own.pair_ms) >= EQUAL_MS);
    aim.map_or(0, |aim| aim.saturating_sub(own.pair_ms).signum())
}

#[cfg(test)]
mod tests {
    use super::ClockSync::{Kept, Serving, Unset};
    use super::*;

    const HOUR: i64 = 3_600_000;

    fn started(wall_ms: i64) -> Clocks {
        Clocks { wall_ms, pair_ms: wall_ms, sync: Unset }
    }

    fn has(pair_ms: i64, sync: ClockSync) -> Clocks {
        Clocks { wall_ms: 0, pair_ms, sync }
    }

    #[test]
    fn a_node_joins_in_the_time_of_those_that_run() {
        let cases = [
            ("a wrong clock", started(HOUR), vec![has(0, Serving)], 0),
            ("only the witness has run", started(-HOUR), vec![started(-HOUR), has(7_000, Kept)], 7_000),
            ("the records count, not the right time", started(0), vec![has(HOUR, Serving)], HOUR),
            ("a node before the witness", started(0), vec![has(HOUR, Kept), has(-HOUR, Serving)], -HOUR),
            ("both were alone, one was suspended", has(-HOUR, Kept), vec![has(0, Kept)], 0),
            ("new settings", has(HOUR, Serving), vec![has(2 * HOUR, Serving)], HOUR),
            ("a late reading", started(0), vec![has(200, Serving)], 0),
            ("it has drifted while it was alone", has(-250, Kept), vec![has(0, Serving)], 0),
            ("older versions do not answer", started(HOUR), vec![], HOUR),
        ];
        for (name, own, others, expected) in cases {
            assert_eq!(at_join(own, &others, || unreachable!("{name}")), expected, "{name}");
        }
    }

    #[test]
    fn after_a_start_of_all_the_majority_decides_and_otherwise_the_records() {
        for wrong in [HOUR, -HOUR] {
            assert_eq!(at_join(started(wrong), &[started(0), started(0)], || Some(wrong)), 0);
            assert_eq!(at_join(started(wrong), &[started(0)], || Some(-60_000)), 0);
            assert_eq!(at_join(started(0), &[started(wrong)], || Some(-60_000)), 0);
            assert_eq!(at_join(started(0), &[started(wrong)], || None), wrong.min(0));
        }
        let corrected = Clocks { wall_ms: 0, ..started(HOUR) };
        assert_eq!(at_join(corrected, &[], || None), 0);
    }

    #[test]
    fn the_time_follows_the_other_node_and_then_most_wall_clocks() {
        let jumped = Clocks { wall_ms: HOUR, ..has(0, Serving) };
        assert_eq!(pull(jumped, &[has(0, Serving), has(0, Kept)]), 0);
        assert_eq!(pull(jumped, &[has(0, Serving)]), 0);
        assert_eq!(pull(has(HOUR, Serving), &[has(HOUR, Serving)]), -1);
        assert_eq!(pull(has(HOUR, Serving), &[has(HOUR + 900, Serving)]), 1);
        assert_eq!(pull(has(-HOUR, Serving), &[]), 1);
    }
}
