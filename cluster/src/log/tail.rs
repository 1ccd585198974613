//! The log in memory: all entries that are not purged, and how they are stored on the disk.

use std::collections::BTreeMap;
use std::io;

use openraft::entry::RaftEntry;

use super::codec;
use super::disk::Write;
use super::segments::Segments;
use crate::raft::{Entry, LogId, Vote};

/// Everything written or queued.
#[derive(Default)]
pub(super) struct Tail {
    pub vote: Option<Vote>,
    pub committed: Option<LogId>,
    pub purged: Option<LogId>,
    pub entries: BTreeMap<u64, TailEntry>,
    /// How the entries are stored on the disk.
    pub segments: Segments,
    pub bytes: u64,
}

pub(super) struct TailEntry {
    pub entry: Entry,
    pub bytes: u64,
}

impl Tail {
    pub fn last(&self) -> Option<LogId> {
        self.entries.last_key_value().map(|(_, kept)| kept.entry.log_id()).or(self.purged)
    }

    pub fn keep(&mut self, entry: Entry, bytes: u64) {
        self.bytes += bytes;
        self.entries.insert(entry.index(), TailEntry { entry, bytes });
    }

    /// Removes and returns the entries before this one.
    pub fn take_before(&mut self, index: u64) -> BTreeMap<u64, TailEntry> {
        let rest = self.entries.split_off(&index);
        let gone = std::mem::replace(&mut self.entries, rest);
        self.bytes -= gone.values().map(|kept| kept.bytes).sum::<u64>();
        gone
    }

    /// Removes this entry and all later ones. Returns the writes that remove them from the disk.
    pub fn cut(&mut self, index: u64) -> io::Result<Vec<Write>> {
        let mut writes = Vec::new();
        let from = self.segments.cut(&mut writes, index);
        self.bytes -= self.entries.split_off(&index).values().map(|kept| kept.bytes).sum::<u64>();
        // Earlier entries of the same segment are written again.
        if let Some(first) = self.entries.range(from..).next().map(|(first, _)| *first) {
            let before = self.entries.range(first..).map(|(_, kept)| codec::encode(&kept.entry));
            let before = before.collect::<io::Result<Vec<_>>>()?;
            self.segments.append(&mut writes, first, &before);
        }
        Ok(writes)
    }
}
