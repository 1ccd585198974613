//! Segments: log entries that were appended together are stored as one value, under the index of the first.
//!
//! sled copies a node of its tree for each value, so fewer values cost less.

use std::collections::BTreeMap;
use std::io;

use super::disk::Write;
use super::fragments::{self, Name};

/// Version of the format.
const VERSION: u8 = 2;
/// Maximum size: truncating a segment rewrites it.
const SEGMENT_BYTES: usize = 64 * 1024;

/// By the index of their first entry.
#[derive(Default)]
pub struct Segments(BTreeMap<u64, Segment>);

struct Segment {
    last: u64,
    fragments: u16,
}

impl Segments {
    /// Adds the writes of consecutive entries. `first`: the index of the first one.
    pub fn append(&mut self, writes: &mut Vec<Write>, mut first: u64, entries: &[Vec<u8>]) {
        let mut rest = entries;
        while !rest.is_empty() {
            let all: usize = rest.iter().map(|entry| size_of::<u32>() + entry.len()).sum();
            let mut bytes = Vec::with_capacity(1 + all.min(SEGMENT_BYTES));
            bytes.push(VERSION);
            let mut count = 0;
            while count < rest.len() && (count == 0 || bytes.len() + rest[count].len() <= SEGMENT_BYTES) {
                // The limits of an entry keep it far below 4 GB.
                bytes.extend(u32::try_from(rest[count].len()).unwrap_or(u32::MAX).to_be_bytes());
                bytes.extend(&rest[count]);
                count += 1;
            }
            let fragments = fragments::put(writes, Name::Entry(first), &bytes);
            let next = first + count as u64;
            self.0.insert(first, Segment { last: next - 1, fragments });
            (first, rest) = (next, &rest[count..]);
        }
    }

    /// Registers a segment found in the store.
    pub fn found(&mut self, first: u64, count: u64, fragments: u16) {
        self.0.insert(first, Segment { last: (first + count).saturating_sub(1), fragments });
    }

    /// Adds the writes that remove every segment with this entry or a later one. Returns an index: the entries from
    /// there up to `index` were in the same segment and must be appended again.
    pub fn cut(&mut self, writes: &mut Vec<Write>, index: u64) -> u64 {
        let gone: Vec<u64> =
            self.0.iter().rev().take_while(|(_, segment)| segment.last >= index).map(|(first, _)| *first).collect();
        for first in &gone {
            if let Some(segment) = self.0.remove(first) {
                fragments::delete(writes, Name::Entry(*first), segment.fragments);
            }
        }
        gone.last().map_or(index, |first| index.min(*first))
    }

    /// Removes the segments that hold no entry after this one, and returns their names.
    pub fn forget(&mut self, upto: u64) -> Vec<(Name, u16)> {
        let gone: Vec<u64> =
            self.0.iter().take_while(|(_, segment)| segment.last <= upto).map(|(first, _)| *first).collect();
        gone.into_iter().filter_map(|first| Some((Name::Entry(first), self.0.remove(&first)?.fragments))).collect()
    }
}

/// The entries of a segment.
pub fn decode(segment: &[u8]) -> io::Result<Vec<&[u8]>> {
    let invalid = |reason: &str| io::Error::new(io::ErrorKind::InvalidData, reason.to_owned());
    let (version, mut rest) = segment.split_first().ok_or_else(|| invalid("an empty segment"))?;
    if *version != VERSION {
        return Err(invalid(&format!("segments of format {version}, this version of Lyncpin reads {VERSION}")));
    }
    let mut entries = Vec::new();
    while let Some((length, behind)) = rest.split_first_chunk() {
        let (entry, behind) = behind
            .split_at_checked(u32::from_be_bytes(*length) as usize)
            .ok_or_else(|| invalid("a segment is truncated"))?;
        entries.push(entry);
        rest = behind;
    }
    if rest.is_empty() && !entries.is_empty() { Ok(entries) } else { Err(invalid("a segment is truncated")) }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::log::disk::{Disk, MemoryDisk};

    /// First indexes and counts on the disk.
    fn on(disk: &MemoryDisk) -> Vec<(u64, usize)> {
        let mut found = Vec::new();
        fragments::read_each(disk, fragments::ENTRIES, |(first, bytes, _)| {
            found.push((first, decode(&bytes)?.len()));
            Ok(())
        })
        .expect("readable");
        found
    }

    #[test]
    fn runs_are_closed_cut_and_forgotten_whole() {
        let (disk, mut segments) = (MemoryDisk::default(), Segments::default());
        let entries = vec![vec![7; 30_000]; 5];
        let commit = |writes: Vec<Write>| disk.commit(&writes).expect("memory");
        let mut writes = Vec::new();
        segments.append(&mut writes, 10, &entries);
        segments.append(&mut writes, 15, &[vec![1; 200_000], vec![2], vec![3]]);
        commit(writes);
        assert_eq!(on(&disk), [(10, 2), (12, 2), (14, 1), (15, 1), (16, 2)]);
        let mut writes = Vec::new();
        assert_eq!(segments.cut(&mut writes, 13), 12);
        commit(writes);
        assert_eq!(on(&disk), [(10, 2)]);
        let mut writes = Vec::new();
        assert_eq!(segments.cut(&mut writes, 13), 13, "nothing is there");
        segments.append(&mut writes, 12, &entries[..1]);
        commit(writes);
        assert!(segments.forget(10).is_empty(), "11 is in it");
        assert_eq!(segments.forget(11), [(Name::Entry(10), 12)]);
        assert_eq!(on(&disk), [(10, 2), (12, 1)], "the caller removes it");
    }

    #[test]
    fn a_run_cut_at_any_byte_is_refused() {
        let (disk, mut writes) = (MemoryDisk::default(), Vec::new());
        Segments::default().append(&mut writes, 0, &[vec![1, 2, 3], vec![], vec![4]]);
        disk.commit(&writes).expect("memory");
        let segment = fragments::read_one(&disk, Name::Entry(0)).expect("readable").expect("there");
        assert_eq!(decode(&segment).expect("whole"), [&[1, 2, 3][..], &[], &[4]]);
        let whole = [8, 12, segment.len()];
        for length in 0..segment.len() {
            assert_eq!(decode(&segment[..length]).is_ok(), whole.contains(&length), "{length}");
        }
        assert!(decode(&[&[1], &segment[1..]].concat()).is_err(), "of another form");
    }
}
