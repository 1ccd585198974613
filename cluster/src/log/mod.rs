//! The durable log: openraft's log storage over a [`Disk`].
//!
//! A voter's disk is a [`StoreDisk`](disk::StoreDisk): the log is in files, snapshots and identity are in sled.
//! Until [`migration`] has moved it, the log of an old store is in sled, too. Simulations use disks of their own.
//!
//! All entries that are not purged are also kept in memory, so readers never wait for the disk.
//! It is read only at open.
//!
//! One writer drains a queue: it writes everything queued as one batch, syncs once, then calls every callback
//! in order. Entries are acknowledged only after that sync, and so are votes outside the terms that [`vote`] reserves.
//! After a failed sync, nothing is acknowledged any more.

mod codec;
pub mod disk;
mod disk_snapshots;
pub mod files;
mod fragments;
mod frame;
mod high_water_mark;
pub mod identity;
pub mod migration;
mod segments;
pub mod sled;
pub mod store_folder;
mod tail;
mod vote;
mod writer;

use std::fmt::Debug;
use std::io;
use std::ops::RangeBounds;
use std::sync::Arc;
use std::time::Duration;

use openraft::entry::RaftEntry;
use openraft::storage::{IOFlushed, LogState, RaftLogReader, RaftLogStorage};
use parking_lot::{Mutex, MutexGuard};
use serde::de::DeserializeOwned;
use tokio::sync::{oneshot, watch};

use self::disk::Disk;
pub use self::disk_snapshots::DiskSnapshots;
use self::fragments::{ENTRIES, Name, read_each, read_one, removals};
pub use self::identity::Identity;
pub use self::store_folder::OpenError;
use self::tail::Tail;
pub(crate) use self::vote::{FoundVote, NO_CANDIDATE};
use self::vote::{StoredVote, StoredVotes};
pub(crate) use self::writer::LogProgress;
pub use self::writer::Mode;
use crate::log::disk::Write;
use crate::log::fragments::put;
use crate::log::writer::{Done, Job, Queue};
use crate::mutant::{Mutant, mutant};
use crate::raft::{Entry, LogId, Types, Vote};
use crate::runtime::polls;

/// A disk that works on one batch for this long hangs. Shorter pauses are normal on a busy disk.
const HUNG: Duration = Duration::from_secs(3);
const POLL_INTERVAL: Duration = Duration::from_millis(250);

/// Clones are the same log.
#[derive(Clone)]
pub struct Log(Arc<Shared>);

struct Shared {
    tail: Mutex<Tail>,
    queue: Arc<Queue>,
    disk: Arc<dyn Disk>,
    snapshots: DiskSnapshots,
    failed: watch::Receiver<Option<String>>,
    progress: LogProgress,
}

impl Drop for Shared {
    fn drop(&mut self) {
        // The writer ends when it has written the queue, and releases the store.
        self.queue.close();
    }
}

impl Log {
    /// Reads the store. `mark`: the file beside the store with the state that it must contain; simulations have none.
    pub fn open(
        disk: Arc<dyn Disk>,
        mark: Option<high_water_mark::HighWaterMark>,
        mode: Mode,
    ) -> Result<Self, OpenError> {
        let (tail, chunks) = load(&*disk)?;
        if let Some(mark) = mark.as_ref().filter(|_| !mutant(Mutant::DamageIgnored)) {
            mark.check(tail.vote, tail.last())?;
        }
        let (reply, failed) = watch::channel(None);
        let progress = LogProgress::new(tail.last().map(|id| id.index()));
        let queue = Queue::new(disk.clone(), mark, reply, progress.clone(), mode)?;
        let snapshots = DiskSnapshots::new(disk.clone(), queue.clone(), chunks, tail.snapshot_membership.clone());
        Ok(Self(Arc::new(Shared { tail: Mutex::new(tail), queue, disk, snapshots, failed, progress })))
    }

    /// The reason, once the store has failed. The process must exit then.
    pub fn failed(&self) -> watch::Receiver<Option<String>> {
        self.0.failed.clone()
    }

    /// Resolves when the disk hangs: this voter acknowledges no further entry.
    pub async fn hangs(&self) {
        self.hangs_for(HUNG).await;
    }

    /// Resolves when one write has taken this long. Checks are counted instead of time, so that a frozen process does
    /// not blame its disk.
    pub(crate) async fn hangs_for(&self, time: Duration) {
        let (mut seen, mut looks) = (None, 0);
        while POLL_INTERVAL * looks < time {
            polls::pause(POLL_INTERVAL).await;
            let now = self.0.queue.in_flight();
            looks = if now.is_some() && now == seen { looks + 1 } else { 0 };
            seen = now;
        }
    }

    /// Writes a stored value again, and waits for its sync.
    pub(crate) async fn sync(&self) -> io::Result<()> {
        let mut writes = Vec::new();
        let committed = self.tail().committed;
        if let Some(committed) = committed {
            put(&mut writes, Name::Committed, &codec::encode(&committed)?);
        }
        self.durable(writes, None).await
    }

    /// Syncs after each such time without a write, so that an idle voter notices a bad disk. It never returns.
    pub(crate) async fn sync_while_idle(&self, interval: Duration) {
        loop {
            let steps = self.0.queue.steps();
            polls::pause(interval).await;
            if self.0.queue.steps() == steps && self.0.queue.in_flight().is_none() {
                // Err: the store has failed, and reports it.
                let _ = self.sync().await;
            }
        }
    }

    /// The snapshots in the same store.
    pub fn snapshots(&self) -> DiskSnapshots {
        self.0.snapshots.clone()
    }

    /// Whether this store was never used: it has no vote and no entry.
    pub fn is_blank(&self) -> bool {
        let tail = self.tail();
        tail.vote.is_none() && tail.last().is_none()
    }

    /// Bytes of the entries that are not purged.
    pub fn log_bytes(&self) -> u64 {
        self.tail().bytes
    }

    /// Size of the store on disk.
    pub fn disk_bytes(&self) -> u64 {
        self.0.disk.bytes()
    }

    /// Resolves when something is queued; only in [`Mode::Turns`].
    pub async fn waits(&self) {
        self.0.queue.waits().await;
    }

    /// Whether the queue is empty.
    pub fn is_written(&self) -> bool {
        self.0.queue.is_empty()
    }

    /// Writes the queue as one batch; only in [`Mode::Turns`].
    pub fn write_waiting(&self) {
        self.0.queue.write_waiting();
    }

    /// Waits until everything queued is durable and the writer has ended. Another process can open the store when the
    /// last clone, and the last `DiskSnapshots`, is dropped.
    pub async fn close(&self) {
        // Err: the store failed earlier and has reported it.
        let _ = self.store_exact_vote().await;
        self.0.queue.close();
        if self.0.queue.has_thread() {
            let mut failed = self.failed();
            // Err: the writer has ended.
            while failed.changed().await.is_ok() {}
        }
    }

    /// The size of the entries after `held`, up to `last`. `None`: some of them are purged.
    pub(crate) fn bytes_between(&self, held: u64, last: u64) -> Option<u64> {
        let tail = self.tail();
        let missing = tail.entries.range(held.saturating_add(1)..).take_while(|(index, _)| **index <= last);
        tail.purged.is_none_or(|purged| purged.index() <= held).then(|| missing.map(|(_, kept)| kept.bytes).sum())
    }

    fn tail(&self) -> MutexGuard<'_, Tail> {
        self.0.tail.lock()
    }

    async fn durable(
        &self,
        writes: Vec<Write>,
        acknowledged: Option<high_water_mark::AcknowledgedState>,
    ) -> io::Result<()> {
        let (reply, receiver) = oneshot::channel();
        self.0.queue.push(Job { writes, acknowledged, done: Done::Reply(reply) });
        receiver.await.map_err(|_| writer::gone())?
    }
}

impl RaftLogReader<Types> for Log {
    async fn try_get_log_entries<R>(&mut self, range: R) -> Result<Vec<Entry>, io::Error>
    where
        R: RangeBounds<u64> + Clone + Debug + Send,
    {
        Ok(self.tail().entries.range(range).map(|(_, kept)| kept.entry.clone()).collect())
    }

    async fn read_vote(&mut self) -> Result<Option<Vote>, io::Error> {
        Ok(self.tail().vote)
    }
}

impl RaftLogStorage<Types> for Log {
    type LogReader = Self;

    async fn get_log_state(&mut self) -> Result<LogState<Types>, io::Error> {
        let tail = self.tail();
        Ok(LogState { last_purged_log_id: tail.purged, last_log_id: tail.last() })
    }

    async fn get_log_reader(&mut self) -> Self {
        self.clone()
    }

    async fn save_vote(&mut self, vote: &Vote) -> Result<(), io::Error> {
        self.store_vote(*vote).await
    }

    async fn save_committed(&mut self, committed: Option<LogId>) -> Result<(), io::Error> {
        let Some(committed) = committed else { return Ok(()) };
        let mut writes = Vec::new();
        put(&mut writes, Name::Committed, &codec::encode(&committed)?);
        self.tail().committed = Some(committed);
        // No caller waits for it, and a start may find an older one.
        self.0.queue.push_with_next(Job { writes, acknowledged: None, done: Done::Nothing });
        Ok(())
    }

    async fn read_committed(&mut self) -> Result<Option<LogId>, io::Error> {
        let tail = self.tail();
        // It may name an entry that was not yet durable: then the last durable entry counts.
        Ok(tail.committed.min(tail.last()))
    }

    async fn append<I>(&mut self, entries: I, callback: IOFlushed<Types>) -> Result<(), io::Error>
    where
        I: IntoIterator<Item = Entry> + Send,
        I::IntoIter: Send,
    {
        let entries: Vec<Entry> = entries.into_iter().collect();
        let encoded = entries.iter().map(codec::encode).collect::<io::Result<Vec<_>>>()?;
        let mut writes = Vec::new();
        let acknowledged = {
            let mut tail = self.tail();
            if let Some(first) = entries.first().map(RaftEntry::index) {
                if tail.entries.range(first..).next().is_some() {
                    writes = tail.cut(first)?;
                }
                tail.segments.append(&mut writes, first, &encoded);
            }
            let changes_nodes = entries.iter().any(|entry| entry.get_membership().is_some());
            for (entry, bytes) in entries.into_iter().zip(&encoded) {
                tail.keep(entry, bytes.len() as u64);
            }
            if changes_nodes {
                tail.renew_vote(&mut writes)?;
            }
            let acknowledged = tail.count_change();
            self.0.progress.set_appended(tail.changes);
            acknowledged
        };
        self.0.queue.push(Job { writes, acknowledged: Some(acknowledged), done: Done::Flushed(callback) });
        Ok(())
    }

    async fn truncate_after(&mut self, last: Option<LogId>) -> Result<(), io::Error> {
        let (writes, acknowledged) = {
            let mut tail = self.tail();
            let first = last.map_or(0, |id| id.index() + 1);
            // In one batch, so that a power cut cannot leave half of a tail.
            let mut writes = tail.cut(first)?;
            if mutant(Mutant::TruncateForgotten) {
                writes.clear();
            }
            tail.renew_vote(&mut writes)?;
            (writes, tail.count_change())
        };
        self.durable(writes, Some(acknowledged)).await
    }

    async fn purge(&mut self, upto: LogId) -> Result<(), io::Error> {
        let mut writes = Vec::new();
        put(&mut writes, Name::Purged, &codec::encode(&upto)?);
        let (gone, removals, acknowledged) = {
            let mut tail = self.tail();
            if tail.purged >= Some(upto) {
                return Ok(());
            }
            tail.purged = Some(upto);
            let gone = tail.take_before(upto.index() + 1);
            tail.snapshot_membership = self.0.snapshots.membership();
            tail.renew_vote(&mut writes)?;
            (gone, removals(&tail.segments.forget(upto.index())), tail.count_change())
        };
        self.0.queue.free(gone);
        // The purge index first. If the purge is interrupted, the rest is removed at the next open. Not awaited: the
        // snapshot is durable, and consensus would answer no heartbeat meanwhile.
        let removals =
            removals.into_iter().map(|writes| Job { writes, acknowledged: None, done: Done::Nothing }).collect();
        self.0.queue.push(Job { writes, acknowledged: Some(acknowledged), done: Done::Then(removals) });
        Ok(())
    }
}

// Reads an opened store once. An inconsistent store counts as damaged.

/// The log, and the chunks of the current snapshot.
fn load(disk: &dyn Disk) -> Result<(Tail, Vec<(Name, u16)>), OpenError> {
    let stored_vote = one(disk, Name::Vote, "the vote")?;
    let mut tail = Tail {
        vote: stored_vote.as_ref().map(StoredVote::upper_bound),
        stored_votes: StoredVotes::loaded(stored_vote),
        committed: one(disk, Name::Committed, "the commit index")?,
        purged: one(disk, Name::Purged, "the purge index")?,
        ..Tail::default()
    };
    let held = disk_snapshots::verify(disk).map_err(|error| damaged("the snapshot", &error))?;
    if held.last < tail.purged {
        return Err(OpenError::Damaged("there is no snapshot of what the log no longer holds".to_owned()));
    }
    tail.snapshot_membership = held.membership;
    let mut stale = held.stale;
    let first = tail.purged.map_or(0, |id| id.index() + 1);
    let mut next = first;
    read_each(disk, ENTRIES, |(begins, bytes, fragments)| {
        let segment = segments::decode(&bytes)?;
        if begins + segment.len() as u64 <= first {
            stale.push((Name::Entry(begins), fragments));
            return Ok(());
        }
        tail.segments.found(begins, segment.len() as u64, fragments);
        // A segment may be purged in part: skip its purged entries.
        for (index, bytes) in (begins..).zip(segment).filter(|(index, _)| *index >= first) {
            let entry: Entry = codec::decode(bytes)?;
            if index != next || entry.index() != index {
                return Err(io::Error::new(io::ErrorKind::InvalidData, format!("entry {next} is missing")));
            }
            next += 1;
            tail.keep(entry, bytes.len() as u64);
        }
        Ok(())
    })
    .map_err(|error| damaged("the log", &error))?;
    // Removes the rest of interrupted purges and saves, before the same keys are written again.
    removals(&stale).iter().try_for_each(|writes| disk.commit(writes))?;
    Ok((tail, held.chunks))
}

fn one<T: DeserializeOwned>(disk: &dyn Disk, name: Name, description: &str) -> Result<Option<T>, OpenError> {
    let read = read_one(disk, name).and_then(|found| found.map(|bytes| codec::decode(&bytes)).transpose());
    read.map_err(|error| damaged(description, &error))
}

fn damaged(description: &str, error: &io::Error) -> OpenError {
    OpenError::Damaged(format!("{description}: {error}"))
}
