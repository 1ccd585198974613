//! The entries that a restore has brought back. They have a folder of their own, with one file for each day, because
//! the other files are in the order of their writing.

use std::cmp::Reverse;
use std::fs::DirBuilder;
use std::io;
use std::os::unix::fs::DirBuilderExt;
use std::path::Path;

use lyncpin_config::write_private;

use super::entry::{Entry, Filter};
use super::index::Index;
use super::log::{self, DAY_MS, Limits, Segment};

/// Below the folder of the history.
const FOLDER: &str = "restored";

fn days(history: &Path) -> io::Result<Vec<Segment>> {
    let folder = history.join(FOLDER);
    // The history's own folder may be unusable, and its entries are then still shown from memory.
    if !folder.is_dir() {
        return Ok(Vec::new());
    }
    let mut days = log::segments(&folder)?;
    for day in &mut days {
        day.last_ms = day.first_ms + DAY_MS;
    }
    Ok(days)
}

pub(super) fn add(history: &Path, mut entries: Vec<Entry>) -> io::Result<()> {
    let folder = history.join(FOLDER);
    DirBuilder::new().recursive(true).mode(0o700).create(&folder)?;
    for day in days(history)? {
        entries.extend(log::entries(&log::read(&day)?));
    }
    entries.sort_by_key(|entry| entry.at_ms);
    for day in entries.chunk_by(|one, other| one.at_ms / DAY_MS == other.at_ms / DAY_MS) {
        let mut lines = Vec::new();
        for entry in day {
            serde_json::to_writer(&mut lines, entry)?;
            lines.push(b'\n');
        }
        write_private(&log::segment_path(&folder, day[0].at_ms / DAY_MS * DAY_MS), &lines)?;
    }
    Ok(())
}

/// Merges the selected ones into `found`, which is newest first.
pub(super) fn select(history: &Path, filter: &Filter, found: &mut Vec<Entry>) -> io::Result<()> {
    let mut restored = Vec::new();
    Index::default().select(&days(history)?, filter, &mut restored)?;
    if !restored.is_empty() {
        found.append(&mut restored);
        found.sort_by_key(|entry| Reverse(entry.at_ms));
        found.truncate(filter.query.max);
    }
    Ok(())
}

pub(super) fn prune(history: &Path, limits: Limits, now_ms: u64) -> io::Result<()> {
    log::prune(&mut days(history)?, limits, now_ms, 0)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::history::people::Lookup;
    use crate::history::{Kind, Query};

    #[test]
    fn restored_entries_are_selected_by_their_own_times_until_they_expire() {
        let folder = tempfile::tempdir().unwrap();
        let entry = |day: u64, ms: u64| Entry { at_ms: day * DAY_MS + ms, ..Entry::new(Kind::Change, "changed") };
        add(folder.path(), vec![entry(9, 3), entry(1, 0)]).unwrap();
        add(folder.path(), vec![entry(9, 1)]).unwrap();
        let newest = |max: usize| {
            let mut found = vec![entry(9, 2)];
            let filter = Filter::new(Query { max, ..Query::default() }, Lookup::new(None));
            select(folder.path(), &filter, &mut found).unwrap();
            found
        };
        assert_eq!(newest(2), [entry(9, 3), entry(9, 2)]);
        assert_eq!(newest(9), [entry(9, 3), entry(9, 2), entry(9, 1), entry(1, 0)]);
        prune(folder.path(), Limits { days_max: 5, bytes_max: u64::MAX }, 10 * DAY_MS).unwrap();
        assert_eq!(newest(9), [entry(9, 3), entry(9, 2), entry(9, 1)]);
    }
}
