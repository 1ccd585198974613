//! All records in one file, to restore into a new cluster when every voter's store is lost.
//!
//! ```text
//! "LYNCPIN-BACKUP 1\n" | (length u32 | crc32 u32 | chunk)*        big endian; the chunks of a snapshot transfer
//! ```

use std::io::{self, Write};

use crate::machine::Snapshot;
use crate::record::Record;
use crate::snapshot::{SnapshotDecoder, SnapshotImage};
use crate::store::Member;

const MAGIC: &[u8] = b"LYNCPIN-BACKUP 1\n";
/// Maximum size of a chunk. Chunks are closed at 128 KiB of keys and bodies; claims and the last record add to that.
const CHUNK_BYTES_MAX: usize = 2 * 1024 * 1024;

/// A snapshot with these records, which are in order of keys.
pub fn snapshot_of(records: Vec<Record>, members: Vec<Member>, feature_level: u32) -> Snapshot {
    let live: Vec<_> = members.into_iter().map(|member| (member.incarnation, member.node)).collect();
    let incarnations = live.iter().map(|(incarnation, _)| *incarnation).chain(records.iter().map(|one| one.owner));
    let incarnation = incarnations.max().map_or(0, |latest| latest.0);
    let revision = records.iter().map(|record| record.version).max().unwrap_or(0);
    Snapshot { revision, incarnation, feature_level, live, records }
}

pub fn write(snapshot: Snapshot) -> Vec<u8> {
    let mut file = Vec::new();
    write_to(snapshot, &mut file).expect("memory takes every chunk");
    file
}

pub fn write_to(snapshot: Snapshot, file: &mut impl Write) -> io::Result<()> {
    file.write_all(MAGIC)?;
    for chunk in SnapshotImage::new(snapshot).chunks() {
        file.write_all(&u32::try_from(chunk.len()).unwrap_or(u32::MAX).to_be_bytes())?;
        file.write_all(&crc32fast::hash(&chunk).to_be_bytes())?;
        file.write_all(&chunk)?;
    }
    Ok(())
}

/// `InvalidData`: not a backup, or a damaged one.
pub fn read(file: &[u8]) -> io::Result<Snapshot> {
    let mut reader = Reader::default();
    file.chunks(CHUNK_BYTES_MAX).try_for_each(|part| reader.push(part))?;
    reader.finish()
}

/// Reads a backup in parts of any size. It holds one chunk, and the records that were not taken out.
#[derive(Debug, Default)]
pub struct Reader {
    has_begun: bool,
    /// The beginning of the next chunk.
    pending: Vec<u8>,
    decoder: SnapshotDecoder,
}

fn invalid(reason: impl std::fmt::Display) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, format!("not a whole backup: {reason}"))
}

impl Reader {
    /// `InvalidData`: not a backup, or a damaged one.
    pub fn push(&mut self, part: &[u8]) -> io::Result<()> {
        self.pending.extend_from_slice(part);
        let mut rest = &self.pending[..];
        if !self.has_begun {
            let Some((magic, after)) = rest.split_at_checked(MAGIC.len()) else { return Ok(()) };
            if magic != MAGIC {
                return Err(invalid("it does not begin as one"));
            }
            (self.has_begun, rest) = (true, after);
        }
        while let Some((head, body)) = rest.split_at_checked(8) {
            let number = |bytes: &[u8]| bytes.iter().fold(0_u32, |number, byte| number << 8 | u32::from(*byte));
            let (length, checksum) = (number(&head[..4]) as usize, number(&head[4..]));
            if length > CHUNK_BYTES_MAX {
                return Err(invalid("a chunk is too long"));
            }
            let Some((chunk, after)) = body.split_at_checked(length) else { break };
            if crc32fast::hash(chunk) != checksum {
                return Err(invalid("a checksum does not match"));
            }
            self.decoder.push(chunk).map_err(invalid)?;
            rest = after;
        }
        self.pending.drain(..self.pending.len() - rest.len());
        Ok(())
    }

    /// The records that were read since the last call. Only [`Self::finish`] shows whether the file is whole.
    pub fn take_records(&mut self) -> Vec<Record> {
        self.decoder.take_records()
    }

    /// The snapshot, without the records that were taken out. `InvalidData`: the end of the file is missing.
    pub fn finish(self) -> io::Result<Snapshot> {
        match (self.has_begun, self.pending.is_empty(), self.decoder.finish()) {
            (false, ..) => Err(invalid("it does not begin as one")),
            (true, true, Ok(image)) => Ok(image.snapshot().clone()),
            (true, ..) => Err(invalid("it is cut")),
        }
    }
}

/// The records in order of keys.
pub fn records_of(snapshot: Snapshot) -> Vec<Record> {
    snapshot.records
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::machine::{Command, Machine};
    use crate::record::{Change, Claims, Incarnation};

    fn machine() -> Machine {
        let mut machine = Machine::default();
        machine.apply(Command::Join { node: "a".into() });
        for n in 0..500 {
            let key = format!("session/{n}").into();
            let claims = Claims::new([(format!("station/{n}"), "x")]);
            let body = vec![7; 600].into();
            let change = Change::Put { writer: Incarnation(1), key, expected: 0, claims, body };
            machine.apply(Command::Batch { changes: vec![change] });
        }
        machine
    }

    #[test]
    fn a_backup_is_read_back_and_a_damaged_one_is_rejected() {
        let machine = machine();
        let file = write(machine.snapshot());
        assert_eq!(Machine::restore(read(&file).unwrap()), machine);
        for at in (0..file.len()).step_by(499) {
            let mut flipped = file.clone();
            flipped[at] ^= 1;
            assert!(read(&flipped).is_err(), "byte {at}");
            assert!(read(&file[..at]).is_err(), "cut at {at}");
        }
        assert!(read(b"").is_err());
    }

    #[test]
    fn a_backup_is_read_in_parts_of_any_size() {
        let snapshot = machine().snapshot();
        let file = write(snapshot.clone());
        for size in [1, 7, 4_096, file.len()] {
            let (mut reader, mut records) = (Reader::default(), Vec::new());
            for part in file.chunks(size) {
                reader.push(part).unwrap();
                records.extend(reader.take_records());
            }
            assert_eq!((records, reader.finish().unwrap().records), (snapshot.records.clone(), Vec::new()), "{size}");
        }
    }
}
