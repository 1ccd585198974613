//! A snapshot: its chunks, where it is stored, and how it is offered to another voter.
//!
//! No node holds a second copy of all bytes, and no reader has to trust a length it received.

use std::sync::Arc;
use std::{fmt, io};

use futures_util::future::BoxFuture;
use serde::{Deserialize, Serialize};

use crate::lineage::Lineage;
use crate::machine::Snapshot;
use crate::raft::SnapshotMeta;
use crate::record::{Incarnation, Record};

/// A chunk is closed when its records reach this size; one record may pass it.
pub(crate) const CHUNK_BYTES: usize = 128 * 1024;

/// The machine at one log index. Clones share it, and its records share their bytes with the machine.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SnapshotImage(Arc<Snapshot>, Option<Arc<Lineage>>);

/// One chunk. The head comes first and has the number of records that follow.
#[derive(Serialize, Deserialize)]
enum Chunk {
    Head(Head),
    Records(Vec<Record>),
}

#[derive(Clone, Debug, Serialize, Deserialize)]
struct Head {
    revision: u64,
    incarnation: u64,
    #[serde(default)]
    feature_level: u32,
    #[serde(rename = "living")]
    live: Vec<(Incarnation, Arc<str>)>,
    records: u64,
    /// A backup has none, and neither has the snapshot of an old store.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    lineage: Option<Arc<Lineage>>,
}

impl SnapshotImage {
    pub fn new(snapshot: Snapshot) -> Self {
        Self(Arc::new(snapshot), None)
    }

    pub(crate) fn with_lineage(snapshot: Snapshot, lineage: Lineage) -> Self {
        Self(Arc::new(snapshot), Some(Arc::new(lineage)))
    }

    pub(crate) fn lineage(&self) -> Option<&Lineage> {
        self.1.as_deref()
    }

    pub fn snapshot(&self) -> &Snapshot {
        &self.0
    }

    /// The chunks in order, each written when it is asked for.
    pub(crate) fn chunks(&self) -> impl Iterator<Item = Vec<u8>> + Send + use<> {
        let image = self.0.clone();
        let mut lineage = self.1.clone();
        let mut next = None;
        std::iter::from_fn(move || {
            let from = match next {
                None => {
                    next = Some(0);
                    let head = Head {
                        revision: image.revision,
                        incarnation: image.incarnation,
                        feature_level: image.feature_level,
                        live: image.live.clone(),
                        records: image.records.len() as u64,
                        lineage: lineage.take(),
                    };
                    return Some(encode(&Chunk::Head(head)));
                }
                Some(from) if from == image.records.len() => return None,
                Some(from) => from,
            };
            let mut bytes = 0;
            let taken = image.records[from..].iter().take_while(|record| {
                let has_room = bytes < CHUNK_BYTES;
                bytes += record.key.len() + record.body.len();
                has_room
            });
            let records: Vec<Record> = taken.cloned().collect();
            next = Some(from + records.len());
            Some(encode(&Chunk::Records(records)))
        })
    }
}

/// Builds the snapshot from its chunks.
#[derive(Debug, Default)]
pub struct SnapshotDecoder {
    head: Option<Head>,
    records: Vec<Record>,
    /// Records that have arrived, including those that were taken out.
    received: u64,
}

impl SnapshotDecoder {
    /// `InvalidData`: not a chunk, or not one that follows.
    pub fn push(&mut self, chunk: &[u8]) -> io::Result<()> {
        let chunk: Chunk = rmp_serde::from_slice(chunk).map_err(|error| invalid(&error.to_string()))?;
        match (chunk, &self.head) {
            (Chunk::Head(head), None) => self.head = Some(head),
            (Chunk::Records(mut records), Some(head)) => {
                self.received += records.len() as u64;
                self.records.append(&mut records);
                if self.received > head.records {
                    return Err(invalid("more records than the head announces"));
                }
            }
            _ => return Err(invalid("the head comes first, and once")),
        }
        Ok(())
    }

    /// The records so far. They are left out of the finished snapshot.
    pub(crate) fn take_records(&mut self) -> Vec<Record> {
        std::mem::take(&mut self.records)
    }

    /// `InvalidData`: chunks are missing.
    pub fn finish(self) -> io::Result<SnapshotImage> {
        let head = self.head.ok_or_else(|| invalid("there is no head"))?;
        if self.received != head.records {
            return Err(invalid(&format!("{} records of {}", self.received, head.records)));
        }
        let snapshot = Snapshot {
            revision: head.revision,
            incarnation: head.incarnation,
            feature_level: head.feature_level,
            live: head.live,
            records: self.records,
        };
        Ok(SnapshotImage(Arc::new(snapshot), head.lineage))
    }
}

fn encode(chunk: &Chunk) -> Vec<u8> {
    rmp_serde::to_vec_named(chunk).expect("memory takes every chunk")
}

fn invalid(reason: &str) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, format!("a snapshot that cannot be read: {reason}"))
}

/// Stores the current snapshot.
pub trait SnapshotStore: Send + Sync + 'static {
    /// Replaces the former snapshot. Resolves when it is durable.
    fn save(&self, meta: SnapshotMeta, image: SnapshotImage) -> BoxFuture<'static, io::Result<()>>;

    fn load(&self) -> BoxFuture<'static, io::Result<Option<(SnapshotMeta, SnapshotImage)>>>;

    /// Opens the snapshot for a transfer. Unlike `load`, it reads the chunks only when they are sent.
    fn open_transfer(&self) -> BoxFuture<'static, io::Result<Option<(SnapshotMeta, SnapshotTransfer)>>>;
}

/// In memory, or still in the store. Stored chunks are read only when they are sent, because a voter that is down
/// is offered the snapshot many times a second.
#[derive(Clone)]
pub enum SnapshotTransfer {
    SnapshotImage(SnapshotImage),
    Stored(Arc<dyn ChunkSource>),
}

/// The chunks of one snapshot, by number.
pub trait ChunkSource: Send + Sync + 'static {
    /// `None`: there are no more. `Err`: it cannot be read, or a newer snapshot has replaced it.
    fn chunk(&self, number: u32) -> io::Result<Option<Vec<u8>>>;
}

impl SnapshotTransfer {
    /// The chunks in order; nothing follows an error.
    pub fn chunks(&self) -> Box<dyn Iterator<Item = io::Result<Vec<u8>>> + Send> {
        match self {
            Self::SnapshotImage(image) => Box::new(image.chunks().map(Ok)),
            Self::Stored(chunks) => {
                let chunks = chunks.clone();
                let mut next = Some(0);
                Box::new(std::iter::from_fn(move || {
                    let number = next.take()?;
                    let chunk = chunks.chunk(number).transpose()?;
                    next = chunk.is_ok().then_some(number + 1);
                    Some(chunk)
                }))
            }
        }
    }

    /// `Err`: it cannot be read from the store.
    pub fn open(&self) -> io::Result<SnapshotImage> {
        if let Self::SnapshotImage(image) = self {
            return Ok(image.clone());
        }
        let mut assembly = SnapshotDecoder::default();
        for chunk in self.chunks() {
            assembly.push(&chunk?)?;
        }
        assembly.finish()
    }
}

impl fmt::Debug for SnapshotTransfer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::SnapshotImage(_) => "SnapshotTransfer::Image",
            Self::Stored(_) => "SnapshotTransfer::Stored",
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::machine::{Command, Machine};
    use crate::record::{Change, Claims};

    fn image(records: usize, body: usize) -> SnapshotImage {
        let mut machine = Machine::default();
        machine.apply(Command::Join { node: "a".into() });
        for n in 0..records {
            let change = Change::Put {
                writer: Incarnation(1),
                key: format!("session/{n}").into(),
                expected: 0,
                claims: Claims::new([(format!("dialog/{n}"), "x")]),
                body: vec![7; body].into(),
            };
            machine.apply(Command::Batch { changes: vec![change] });
        }
        machine.apply(Command::Raise { level: 3 });
        SnapshotImage::new(machine.snapshot())
    }

    fn assembled(chunks: impl IntoIterator<Item = Vec<u8>>) -> io::Result<SnapshotImage> {
        let mut assembly = SnapshotDecoder::default();
        chunks.into_iter().try_for_each(|chunk| assembly.push(&chunk))?;
        assembly.finish()
    }

    #[test]
    fn a_snapshot_is_read_back_from_its_chunks() {
        for image in [image(0, 0), image(1, CHUNK_BYTES * 3), image(700, 1_000)] {
            let chunks: Vec<_> = image.chunks().collect();
            assert_eq!(assembled(chunks).expect("assembled"), image);
        }
        assert!(image(700, 1_000).chunks().count() > 5, "700 KB are several chunks");
    }

    #[test]
    fn chunks_missing_doubled_cut_or_out_of_order_are_refused() {
        let chunks: Vec<_> = image(700, 1_000).chunks().collect();
        let last = chunks.len() - 1;
        for wrong in 0..chunks.len() {
            let without = chunks.iter().enumerate().filter(|(n, _)| *n != wrong).map(|(_, chunk)| chunk.clone());
            assert!(assembled(without).is_err(), "without chunk {wrong}");
            let mut doubled = chunks.clone();
            doubled.insert(wrong, chunks[wrong].clone());
            assert!(assembled(doubled).is_err(), "chunk {wrong} twice");
            let mut cut = chunks.clone();
            cut[wrong].truncate(chunks[wrong].len() / 2);
            assert!(assembled(cut).is_err(), "chunk {wrong} cut");
        }
        let mut turned = chunks;
        turned.swap(0, last);
        assert!(assembled(turned).is_err());
    }

    /// Only these chunks can be read; the next one fails.
    struct Broken(Vec<Vec<u8>>);

    impl ChunkSource for Broken {
        fn chunk(&self, number: u32) -> io::Result<Option<Vec<u8>>> {
            self.0.get(number as usize).cloned().map(Some).ok_or_else(|| io::Error::other("gone"))
        }
    }

    #[test]
    fn a_snapshot_replaced_during_its_transfer_ends_with_an_error() {
        let mut machine = Machine::default();
        machine.apply(Command::Join { node: "a".into() });
        let image = SnapshotImage::new(machine.snapshot());
        let transfer = SnapshotTransfer::Stored(Arc::new(Broken(image.chunks().collect())));
        let read: Vec<bool> = transfer.chunks().map(|chunk| chunk.is_ok()).collect();
        assert_eq!(read, [true, false]);
        assert_eq!(transfer.open().unwrap_err().to_string(), "gone");
        assert_eq!(SnapshotTransfer::SnapshotImage(image.clone()).open().unwrap(), image);
    }
}
