//! Named values in the store, split into fragments with checksums.
//!
//! sled keeps large values in files of their own, which the log's sync does not reach.

use std::io;

use super::disk::{Disk, Write};
use crate::mutant::{Mutant, mutant};

/// sled stores a page of 128 KiB or more in a separate file, and a page holds up to about 18 values.
const FRAGMENT_BYTES: usize = 5 * 1024;
/// Added to each fragment: the number of fragments, and a checksum.
const SEAL_BYTES: usize = 6;

/// Prefix of the keys of entries. The index follows.
pub const ENTRIES: &[u8] = b"l";
/// Prefix of the keys of chunks. The snapshot's number and the chunk's number follow; [`read_each`] returns both as
/// one number, 32 bits each.
pub const CHUNKS: &[u8] = b"x";

/// Prefixes of the keys that are in files, if the store's log is: the vote, the commit index, the entries. The purge index
/// belongs to the snapshot that replaces the purged entries.
pub const IN_FILES: [&[u8]; 3] = [b"v", b"c", ENTRIES];

/// Prefix of the keys of one snapshot's chunks.
pub fn chunks_of(snapshot: u32) -> Vec<u8> {
    [CHUNKS, &snapshot.to_be_bytes()].concat()
}

/// The names of all values in the store.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Name {
    Identity,
    /// Present if the log is in files, not in sled.
    LogInFiles,
    Vote,
    Committed,
    Purged,
    /// A segment of entries, by the index of the first one.
    Entry(u64),
    /// Identifies the current snapshot.
    Snapshot,
    /// A chunk of a snapshot: the snapshot's number and the chunk's.
    Chunk(u32, u32),
}

impl Name {
    fn prefix(self) -> Vec<u8> {
        let (kind, rest): (u8, Vec<u8>) = match self {
            Self::Identity => (b'i', Vec::new()),
            Self::LogInFiles => (b'f', Vec::new()),
            Self::Vote => (b'v', Vec::new()),
            Self::Committed => (b'c', Vec::new()),
            Self::Purged => (b'p', Vec::new()),
            Self::Entry(index) => (ENTRIES[0], index.to_be_bytes().to_vec()),
            Self::Snapshot => (b's', Vec::new()),
            Self::Chunk(snapshot, chunk) => (CHUNKS[0], [snapshot.to_be_bytes(), chunk.to_be_bytes()].concat()),
        };
        [&[kind][..], &rest[..]].concat()
    }

    fn key(self, fragment: u16) -> Vec<u8> {
        let mut key = self.prefix();
        key.extend(fragment.to_be_bytes());
        key
    }
}

/// Adds the writes of one value. Returns its number of fragments.
pub fn put(writes: &mut Vec<Write>, name: Name, value: &[u8]) -> u16 {
    let count = value.len().div_ceil(FRAGMENT_BYTES).max(1);
    for fragment in 0..count {
        let bytes = &value[fragment * FRAGMENT_BYTES..value.len().min((fragment + 1) * FRAGMENT_BYTES)];
        let key = name.key(number(fragment));
        let mut sealed = Vec::with_capacity(bytes.len() + SEAL_BYTES);
        sealed.extend(number(count).to_be_bytes());
        sealed.extend(bytes);
        let sum = checksum(&key, &sealed);
        sealed.extend(sum.to_be_bytes());
        writes.push(Write::Put(key, sealed));
    }
    number(count)
}

/// Approximate number of keys removed at once. Each takes 0.15 ms, and later appends wait for it.
const REMOVED_KEYS: usize = 64;

/// Adds the writes that remove one value.
pub fn delete(writes: &mut Vec<Write>, name: Name, fragments: u16) {
    writes.extend((0..fragments).map(|fragment| Write::Delete(name.key(fragment))));
}

/// The batches that remove these values. No value is split between batches.
pub fn removals(values: &[(Name, u16)]) -> Vec<Vec<Write>> {
    let mut batches = vec![Vec::new()];
    for (name, fragments) in values {
        if batches.last().is_some_and(|batch: &Vec<Write>| batch.len() >= REMOVED_KEYS) {
            batches.push(Vec::new());
        }
        if let Some(batch) = batches.last_mut() {
            delete(batch, *name, *fragments);
        }
    }
    batches.retain(|batch| !batch.is_empty());
    batches
}

/// A value as read: the number in its key after the prefix, its bytes, and its number of fragments.
pub type Value = (u64, Vec<u8>, u16);

/// Calls `see` with every value whose key begins with `prefix`, in order: [`ENTRIES`],
/// [`chunks_of`], or a name's own.
pub fn read_each(disk: &dyn Disk, prefix: &[u8], mut see: impl FnMut(Value) -> io::Result<()>) -> io::Result<()> {
    let mut open: Option<Open> = None;
    disk.each(prefix, &mut |key, sealed| {
        let (stem, fragment) =
            key.split_at_checked(key.len().wrapping_sub(2)).ok_or_else(|| invalid("a key too short"))?;
        let fragment = u16::from_be_bytes([fragment[0], fragment[1]]);
        let (count, bytes) = unseal(key, sealed)?;
        let mut value = match open.take() {
            Some(value) if value.stem == stem => value,
            Some(_) => return Err(invalid("a value's last pieces are missing")),
            None => Open { stem: stem.to_vec(), bytes: Vec::new(), next: 0, count },
        };
        if fragment != value.next || count != value.count {
            return Err(invalid("a piece is missing"));
        }
        value.bytes.extend(bytes);
        value.next += 1;
        if value.next == count {
            return see((index_of(stem, prefix), value.bytes, count));
        }
        open = Some(value);
        Ok(())
    })?;
    match open {
        Some(_) => Err(invalid("the last value's last pieces are missing")),
        None => Ok(()),
    }
}

/// A value of which more fragments follow.
struct Open {
    stem: Vec<u8>,
    bytes: Vec<u8>,
    next: u16,
    count: u16,
}

/// The value of this name.
pub fn read_one(disk: &dyn Disk, name: Name) -> io::Result<Option<Vec<u8>>> {
    let mut found = None;
    read_each(disk, &name.prefix(), |(_, bytes, _)| {
        found = Some(bytes);
        Ok(())
    })?;
    Ok(found)
}

fn index_of(stem: &[u8], prefix: &[u8]) -> u64 {
    stem[prefix.len().min(stem.len())..].iter().fold(0, |index, byte| index << 8 | u64::from(*byte))
}

fn unseal<'a>(key: &[u8], sealed: &'a [u8]) -> io::Result<(u16, &'a [u8])> {
    let (body, sum) = sealed.split_at_checked(sealed.len().wrapping_sub(4)).ok_or_else(|| invalid("cut short"))?;
    if checksum(key, body).to_be_bytes() != sum && !mutant(Mutant::DamageIgnored) {
        return Err(invalid("the checksum is wrong"));
    }
    let (count, bytes) = body.split_at_checked(2).ok_or_else(|| invalid("cut short"))?;
    Ok((u16::from_be_bytes([count[0], count[1]]), bytes))
}

fn checksum(key: &[u8], bytes: &[u8]) -> u32 {
    let mut sum = crc32fast::Hasher::new();
    sum.update(key);
    sum.update(bytes);
    sum.finalize()
}

fn number(count: usize) -> u16 {
    // 65,535 fragments are 335 MB; a batch's limits keep it under 270 MB.
    u16::try_from(count).unwrap_or(u16::MAX)
}

fn invalid(reason: &str) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, reason.to_owned())
}
