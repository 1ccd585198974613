//! The current snapshot, in the same store as the log.

use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use futures_util::future::BoxFuture;
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use tokio::sync::oneshot;

use super::codec;
use super::disk::{Disk, Write};
use super::fragments::{CHUNKS, Name, chunks_of, put, read_each, read_one, removals};
use super::writer::{Done, Job, Queue, gone};
use crate::raft::{LogId, Membership, SnapshotMeta};
use crate::snapshot::{ChunkSource, SnapshotDecoder, SnapshotImage, SnapshotStore, SnapshotTransfer};

/// Clones share the store.
#[derive(Clone)]
pub struct DiskSnapshots {
    disk: Arc<dyn Disk>,
    queue: Arc<Queue>,
    /// The stored chunks, each with its number of fragments. Reading a large snapshot again only to remove it would
    /// take long. Locked while a snapshot is saved, so that saves run one at a time.
    chunks: Arc<tokio::sync::Mutex<Vec<(Name, u16)>>>,
    membership: Arc<Mutex<Membership>>,
    chunks_sent: Arc<AtomicU64>,
}

/// Identifies the chunks of the current snapshot.
#[derive(Debug, Serialize, Deserialize)]
struct Current {
    snapshot: u32,
    chunks: u32,
    meta: SnapshotMeta,
}

impl Current {
    fn read(disk: &dyn Disk) -> io::Result<Option<Self>> {
        read_one(disk, Name::Snapshot)?.map(|bytes| codec::decode(&bytes)).transpose()
    }
}

/// The snapshot data in an opened store.
pub(super) struct Held {
    /// The log is not needed up to this entry.
    pub last: Option<LogId>,
    pub membership: Membership,
    /// The current snapshot's chunks, each with its number of fragments.
    pub chunks: Vec<(Name, u16)>,
    /// Chunks of an interrupted save or removal, each with its number of fragments.
    pub stale: Vec<(Name, u16)>,
}

/// Reads every chunk. `Err`: the current snapshot is incomplete.
pub(super) fn verify(disk: &dyn Disk) -> io::Result<Held> {
    let current = Current::read(disk)?;
    // The number of the current snapshot's chunks that were found without a gap.
    let mut next = 0;
    let mut chunks = Vec::new();
    let mut stale = Vec::new();
    read_each(disk, CHUNKS, |(number, _, fragments)| {
        let (snapshot, chunk) = ((number >> 32) as u32, number as u32);
        if current.as_ref().is_none_or(|current| current.snapshot != snapshot) {
            stale.push((Name::Chunk(snapshot, chunk), fragments));
        } else {
            next += u32::from(chunk == next);
            chunks.push((Name::Chunk(snapshot, chunk), fragments));
        }
        Ok(())
    })?;
    match current {
        Some(current) if current.chunks != next => {
            Err(io::Error::new(io::ErrorKind::InvalidData, format!("{next} chunks of {} are there", current.chunks)))
        }
        Some(Current { meta, .. }) => {
            Ok(Held { last: meta.last_log_id, membership: meta.last_membership.membership().clone(), chunks, stale })
        }
        None => Ok(Held { last: None, membership: Membership::default(), chunks, stale }),
    }
}

impl DiskSnapshots {
    /// `chunks`: those of the current snapshot, each with its number of fragments.
    pub(super) fn new(
        disk: Arc<dyn Disk>,
        queue: Arc<Queue>,
        chunks: Vec<(Name, u16)>,
        membership: Membership,
    ) -> Self {
        Self {
            disk,
            queue,
            chunks: Arc::new(tokio::sync::Mutex::new(chunks)),
            membership: Arc::new(Mutex::new(membership)),
            chunks_sent: Arc::default(),
        }
    }

    /// The number of chunks that transfers to other voters have read. A transfer to a voter that is down reads none.
    pub(crate) fn chunks_sent(&self) -> u64 {
        self.chunks_sent.load(Ordering::Relaxed)
    }

    /// The membership of the current snapshot.
    pub(super) fn membership(&self) -> Membership {
        self.membership.lock().clone()
    }

    async fn write(&self, writes: Vec<Write>) -> io::Result<()> {
        let (reply, receiver) = oneshot::channel();
        self.queue.push(Job { writes, acknowledged: None, done: Done::Reply(reply) });
        receiver.await.map_err(|_| gone())?
    }

    /// Writes the new chunks under a new number, makes them the current snapshot, then queues the old ones for removal.
    async fn replace(&self, meta: SnapshotMeta, image: SnapshotImage) -> io::Result<()> {
        let mut held = self.chunks.lock().await;
        let previous = Current::read(&*self.disk)?.map_or(0, |current| current.snapshot);
        // Chunks of an abandoned save.
        for writes in removals_of_others(&held, previous) {
            self.write(writes).await?;
        }
        held.retain(|(name, _)| is_chunk_of(*name, previous));

        let snapshot = previous.wrapping_add(1);
        let mut chunks = 0;
        for chunk in image.chunks() {
            let mut writes = Vec::new();
            let name = Name::Chunk(snapshot, chunks);
            held.push((name, put(&mut writes, name, &chunk)));
            self.write(writes).await?;
            chunks += 1;
        }

        let membership = meta.last_membership.membership().clone();
        let mut writes = Vec::new();
        put(&mut writes, Name::Snapshot, &codec::encode(&Current { snapshot, chunks, meta })?);
        self.write(writes).await?;
        *self.membership.lock() = membership;

        // Not awaited: a returning voter serves only after this save. If the removal is interrupted, the next open ends it.
        let job = |writes| Job { writes, acknowledged: None, done: Done::Nothing };
        let removals = removals_of_others(&held, snapshot).into_iter().map(job).collect();
        self.queue.push(Job { done: Done::Then(removals), ..job(Vec::new()) });
        held.retain(|(name, _)| is_chunk_of(*name, snapshot));
        Ok(())
    }
}

fn is_chunk_of(name: Name, snapshot: u32) -> bool {
    matches!(name, Name::Chunk(of, _) if of == snapshot)
}

/// The batches that remove the chunks of all other snapshots.
fn removals_of_others(held: &[(Name, u16)], snapshot: u32) -> Vec<Vec<Write>> {
    removals(&held.iter().copied().filter(|(name, _)| !is_chunk_of(*name, snapshot)).collect::<Vec<_>>())
}

impl SnapshotStore for DiskSnapshots {
    fn save(&self, meta: SnapshotMeta, image: SnapshotImage) -> BoxFuture<'static, io::Result<()>> {
        let snapshots = self.clone();
        Box::pin(async move { snapshots.replace(meta, image).await })
    }

    fn load(&self) -> BoxFuture<'static, io::Result<Option<(SnapshotMeta, SnapshotImage)>>> {
        let snapshots = self.clone();
        Box::pin(async move {
            let Some(current) = Current::read(&*snapshots.disk)? else { return Ok(None) };
            let mut assembly = SnapshotDecoder::default();
            read_each(&*snapshots.disk, &chunks_of(current.snapshot), |(_, chunk, _)| assembly.push(&chunk))?;
            Ok(Some((current.meta, assembly.finish()?)))
        })
    }

    fn open_transfer(&self) -> BoxFuture<'static, io::Result<Option<(SnapshotMeta, SnapshotTransfer)>>> {
        let disk = self.disk.clone();
        let chunks_sent = self.chunks_sent.clone();
        Box::pin(async move {
            let Some(Current { snapshot, chunks, meta }) = Current::read(&*disk)? else { return Ok(None) };
            let stored = StoredChunks { disk, snapshot, chunks, chunks_sent };
            Ok(Some((meta, SnapshotTransfer::Stored(Arc::new(stored)))))
        })
    }
}

/// The chunks of the snapshot that was current when the transfer started.
struct StoredChunks {
    disk: Arc<dyn Disk>,
    snapshot: u32,
    chunks: u32,
    chunks_sent: Arc<AtomicU64>,
}

impl ChunkSource for StoredChunks {
    fn chunk(&self, number: u32) -> io::Result<Option<Vec<u8>>> {
        if number == self.chunks {
            return Ok(None);
        }
        self.chunks_sent.fetch_add(1, Ordering::Relaxed);
        let chunk = read_one(&*self.disk, Name::Chunk(self.snapshot, number))?;
        chunk.map(Some).ok_or_else(|| io::Error::other("a newer snapshot has taken this one's place"))
    }
}
