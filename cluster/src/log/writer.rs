//! The single writer: one batch, one sync, then the callbacks in order. It tracks how much is durable.

use std::collections::VecDeque;
use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use openraft::storage::IOFlushed;
use parking_lot::{Condvar, Mutex, MutexGuard};
use tokio::sync::{Notify, oneshot, watch};

use super::disk::{Disk, Write};
use super::high_water_mark::{AcknowledgedState, HighWaterMark};
use crate::mutant::{Mutant, mutant};
use crate::raft::Types;

/// A batch with this many writes accepts no further job.
const BATCH_WRITES_MAX: usize = 8_192;

/// How the log is written.
pub enum Mode {
    /// By a dedicated thread, with one sync for many writes.
    Thread,
    /// By the caller, at once: for simulations, which have no threads.
    Inline,
    /// By [`Queue::write_waiting`], when it is called: for simulated disks with delays.
    Turns,
}

pub struct Job {
    pub writes: Vec<Write>,
    /// Acknowledged once this job is durable.
    pub acknowledged: Option<AcknowledgedState>,
    pub done: Done,
}

pub enum Done {
    Nothing,
    Reply(oneshot::Sender<io::Result<()>>),
    Flushed(IOFlushed<Types>),
    /// Jobs that can wait, for later batches. Each batch includes at least one of them, and about as many of their
    /// writes as it has of its own.
    Then(Vec<Job>),
}

impl Done {
    fn take_followers(&mut self) -> Vec<Job> {
        match self {
            Self::Then(jobs) => std::mem::take(jobs),
            _ => Vec::new(),
        }
    }

    fn complete(self, result: io::Result<()>) {
        match self {
            Self::Nothing | Self::Then(_) => {}
            // Err: the caller is gone.
            Self::Reply(failure_sender) => drop(failure_sender.send(result)),
            Self::Flushed(callback) => callback.io_completed(result),
        }
    }
}

/// Jobs in order, and jobs that can wait.
pub struct Queue {
    waiting: Mutex<Waiting>,
    wake: Condvar,
    /// `None`: a thread has the writer. Otherwise the caller writes, or [`Queue::write_waiting`].
    writer: Option<Mutex<Writer>>,
    is_inline: bool,
    /// Notified when a job is queued.
    turn: Notify,
    /// Rises with the writer's progress. It is odd while a batch is being written.
    steps: Arc<AtomicU64>,
}

#[derive(Default)]
struct Waiting {
    jobs: VecDeque<Job>,
    later: VecDeque<Job>,
    /// Written with the next batch.
    with_next: Option<Job>,
    is_closed: bool,
}

impl Waiting {
    fn batch(&mut self) -> Vec<Job> {
        let mut batch = Vec::new();
        let mut writes = 0;
        while writes < BATCH_WRITES_MAX
            && let Some(job) = self.jobs.pop_front()
        {
            writes += job.writes.len();
            batch.push(job);
        }
        // Removes as many keys as are written. Otherwise the store would grow while it is busy.
        let mut later = 0;
        while (later == 0 || later < writes)
            && let Some(job) = self.later.pop_front()
        {
            later += job.writes.len();
            batch.push(job);
        }
        self.later.extend(batch.iter_mut().flat_map(|job| job.done.take_followers()));
        // Never before a job that was queued earlier.
        if self.jobs.is_empty() && (!batch.is_empty() || self.is_closed) {
            batch.extend(self.with_next.take());
        }
        batch
    }
}

struct Writer {
    disk: Arc<dyn Disk>,
    mark: Option<HighWaterMark>,
    failure_sender: watch::Sender<Option<String>>,
    progress: LogProgress,
    failed: Option<String>,
    steps: Arc<AtomicU64>,
}

impl Queue {
    pub fn new(
        disk: Arc<dyn Disk>,
        mark: Option<HighWaterMark>,
        failure_sender: watch::Sender<Option<String>>,
        progress: LogProgress,
        mode: Mode,
    ) -> io::Result<Arc<Self>> {
        let steps = Arc::new(AtomicU64::new(0));
        let mut writer = Writer { disk, mark, failure_sender, progress, failed: None, steps: steps.clone() };
        let queue = |writer, is_inline| {
            let (waiting, wake, turn) = (Mutex::default(), Condvar::new(), Notify::new());
            Arc::new(Self { waiting, wake, writer, is_inline, turn, steps: steps.clone() })
        };
        match mode {
            Mode::Inline | Mode::Turns => Ok(queue(Some(Mutex::new(writer)), matches!(mode, Mode::Inline))),
            Mode::Thread => {
                let queue = queue(None, false);
                let thread_queue = queue.clone();
                std::thread::Builder::new().name("log".into()).spawn(move || {
                    while let Some(batch) = thread_queue.next_batch() {
                        writer.write(batch);
                    }
                    writer.end();
                })?;
                Ok(queue)
            }
        }
    }

    /// Queues a job that needs no sync of its own: it is written with the next batch, or when the queue closes. It
    /// replaces the one before.
    pub fn push_with_next(&self, job: Job) {
        match self.writer.as_ref().filter(|_| self.is_inline) {
            Some(writer) => writer.lock().write(vec![job]),
            None => self.lock().with_next = Some(job),
        }
    }

    pub fn push(&self, mut job: Job) {
        if let Some(writer) = self.writer.as_ref().filter(|_| self.is_inline) {
            let (followers, mut writer) = (job.done.take_followers(), writer.lock());
            return std::iter::once(job).chain(followers).for_each(|job| writer.write(vec![job]));
        }
        let mut waiting = self.lock();
        if waiting.is_closed {
            drop(waiting);
            return job.done.complete(Err(gone()));
        }
        waiting.jobs.push_back(job);
        self.wake.notify_one();
        self.turn.notify_one();
    }

    /// Drops a large value. With threads this happens on another one: 100 MB of log take 0.3 s, as long as a lease.
    pub fn free(&self, value: impl Send + 'static) {
        if self.has_thread() {
            // Err: no thread was started, and the value is dropped here.
            let _ = std::thread::Builder::new().name("log-free".into()).spawn(move || drop(value));
        }
    }

    pub fn has_thread(&self) -> bool {
        self.writer.is_none()
    }

    pub fn steps(&self) -> u64 {
        self.steps.load(Ordering::Relaxed)
    }

    /// The write in progress, as a number that no other one gets. A simulated disk spends its time before the write.
    pub fn in_flight(&self) -> Option<u64> {
        let steps = self.steps();
        let is_writing = if self.has_thread() { steps % 2 == 1 } else { !self.is_empty() };
        is_writing.then_some(steps)
    }

    pub fn is_empty(&self) -> bool {
        let waiting = self.lock();
        waiting.jobs.is_empty() && waiting.later.is_empty()
    }

    pub async fn waits(&self) {
        while self.is_empty() {
            self.turn.notified().await;
        }
    }

    /// Writes one batch, if anything is queued. Only for queues without a thread.
    pub fn write_waiting(&self) {
        let batch = self.lock().batch();
        if let Some(writer) = &self.writer {
            writer.lock().write(batch);
        }
    }

    /// Ends the writer after it has written the queue.
    pub fn close(&self) {
        self.lock().is_closed = true;
        self.wake.notify_one();
    }

    fn next_batch(&self) -> Option<Vec<Job>> {
        let mut waiting = self.lock();
        loop {
            let batch = waiting.batch();
            if !batch.is_empty() {
                return Some(batch);
            }
            if waiting.is_closed {
                return None;
            }
            self.wake.wait(&mut waiting);
        }
    }

    fn lock(&self) -> MutexGuard<'_, Waiting> {
        self.waiting.lock()
    }
}

impl Writer {
    fn write(&mut self, mut batch: Vec<Job>) {
        self.steps.fetch_add(1, Ordering::Relaxed);
        if self.failed.is_none()
            && let Err(error) = self.commit(&mut batch)
            && !mutant(Mutant::DiskErrorIgnored)
        {
            let reason = error.to_string();
            tracing::error!(%error, "the record store cannot be written; this node stops, so that it acknowledges nothing more");
            self.failure_sender.send_replace(Some(reason.clone()));
            self.failed = Some(reason);
        }
        match &self.failed {
            None => self.progress.advance(batch.iter().filter_map(|job| job.acknowledged)),
            Some(reason) => self.progress.end(reason.clone()),
        }
        for job in batch {
            job.done.complete(match &self.failed {
                None => Ok(()),
                Some(reason) => Err(io::Error::other(reason.clone())),
            });
        }
        self.steps.fetch_add(1, Ordering::Relaxed);
    }

    fn end(&self) {
        self.progress.end(gone().to_string());
        if let Some(Err(error)) = self.mark.as_ref().map(HighWaterMark::sync) {
            tracing::warn!(%error, "the mark beside the record store may be older than the store");
        }
    }

    fn commit(&self, batch: &mut [Job]) -> io::Result<()> {
        let acknowledged = batch.iter().rev().find_map(|job| job.acknowledged);
        if let (Some(mark), Some(acknowledged)) = (&self.mark, acknowledged) {
            mark.lower_to(acknowledged)?;
        }
        let writes: Vec<Write> = batch.iter_mut().flat_map(|job| std::mem::take(&mut job.writes)).collect();
        if !writes.is_empty() {
            // The mark has syncs of its own. Their times must not add up to that of a disk that hangs.
            self.steps.fetch_add(2, Ordering::Relaxed);
            self.disk.commit(&writes)?;
            self.steps.fetch_add(2, Ordering::Relaxed);
        }
        match (&self.mark, acknowledged) {
            (Some(mark), Some(acknowledged)) => mark.raise_to(acknowledged),
            _ => Ok(()),
        }
    }
}

pub fn gone() -> io::Error {
    io::Error::new(io::ErrorKind::BrokenPipe, "the record store is closed")
}

// How much of the log is durable.
//
// openraft assumes that a saved vote has made all earlier entries durable. A vote in a reserved term overtakes them.

/// Clones watch the same log. They do not keep its store open.
#[derive(Clone)]
pub(crate) struct LogProgress(Arc<Shared>);

struct Shared {
    state: Mutex<State>,
    /// Not tokio's `watch`: it wakes in random order, and a simulated run must repeat.
    changed: Notify,
}

#[derive(Default)]
struct State {
    /// The number of durable changes of vote and entries.
    synced: u64,
    synced_index: Option<u64>,
    /// The last change that was queued before the last vote.
    overtaken: u64,
    /// The last change that appends entries.
    appended: u64,
    /// Why no further change becomes durable.
    ended: Option<String>,
}

impl LogProgress {
    pub(crate) fn new(synced_index: Option<u64>) -> Self {
        Self(Arc::new(Shared { state: Mutex::new(State { synced_index, ..State::default() }), changed: Notify::new() }))
    }

    /// These changes have become durable.
    pub(super) fn advance(&self, changes: impl Iterator<Item = AcknowledgedState>) {
        for change in changes {
            let mut state = self.0.state.lock();
            state.synced += 1;
            state.synced_index = change.last_index();
        }
        self.0.changed.notify_waiters();
    }

    pub(super) fn end(&self, reason: String) {
        self.0.state.lock().ended.get_or_insert(reason);
        self.0.changed.notify_waiters();
    }

    pub(super) fn set_overtaken(&self, change: u64) {
        self.0.state.lock().overtaken = change;
    }

    pub(super) fn set_appended(&self, change: u64) {
        self.0.state.lock().appended = change;
    }

    /// Resolves when all entries that are queued now are durable.
    pub(crate) async fn all_synced(&self) -> io::Result<()> {
        let appended = self.0.state.lock().appended;
        self.synced(appended).await
    }

    /// The index of the last durable entry.
    pub(crate) fn synced_index(&self) -> Option<u64> {
        self.0.state.lock().synced_index
    }

    /// Resolves when an entry after this one is durable.
    pub(crate) async fn synced_beyond(&self, index: Option<u64>) {
        loop {
            let changed = self.0.changed.notified();
            if self.synced_index() > index {
                return;
            }
            changed.await;
        }
    }

    /// Whether entries from before the last vote are not durable yet. Then no entry may be acknowledged to a leader.
    pub(crate) fn is_overtaken(&self) -> bool {
        let state = self.0.state.lock();
        state.synced < state.overtaken
    }

    /// Resolves when all entries from before the last vote are durable.
    pub(crate) async fn caught_up(&self) -> io::Result<()> {
        let overtaken = self.0.state.lock().overtaken;
        self.synced(overtaken).await
    }

    /// Resolves when this change is durable. `Err`: the store has failed or is closed.
    pub(super) async fn synced(&self, change: u64) -> io::Result<()> {
        loop {
            let changed = self.0.changed.notified();
            match &*self.0.state.lock() {
                State { ended: Some(reason), .. } => return Err(io::Error::other(reason.clone())),
                State { synced, .. } if *synced >= change => return Ok(()),
                _ => {}
            }
            changed.await;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn job(writes: usize) -> Job {
        Job { writes: vec![Write::Delete(Vec::new()); writes], acknowledged: None, done: Done::Nothing }
    }

    #[test]
    fn deferred_writes_keep_up_with_new_ones() {
        let mut waiting = Waiting::default();
        waiting.later.extend((0..10).map(|_| job(64)));
        let mut taken = |writes: &[usize]| {
            waiting.jobs.extend(writes.iter().map(|writes| job(*writes)));
            waiting.batch().iter().map(|job| job.writes.len()).collect::<Vec<_>>()
        };
        assert_eq!(taken(&[]), [64], "alone");
        assert_eq!(taken(&[10, 10]), [10, 10, 64]);
        assert_eq!(taken(&[100, 50]), [100, 50, 64, 64, 64]);
        assert_eq!(taken(&[1_000]), [1_000, 64, 64, 64, 64, 64]);
        assert_eq!(taken(&[1]), [1]);
    }

    #[test]
    fn a_job_is_durable_before_those_that_follow_it_are_written() {
        let mut waiting = Waiting::default();
        waiting.jobs.push_back(Job { done: Done::Then(vec![job(7)]), ..job(1) });
        let mut taken = || waiting.batch().iter().map(|job| job.writes.len()).collect::<Vec<_>>();
        assert_eq!([taken(), taken(), taken()], [vec![1], vec![7], vec![]]);
    }

    #[test]
    fn unsynced_writes_wait_for_the_next_batch_or_the_close() {
        let mut waiting = Waiting { with_next: Some(job(1)), ..Waiting::default() };
        assert!(waiting.batch().is_empty());
        waiting.jobs.extend([job(BATCH_WRITES_MAX), job(2)]);
        assert_eq!((waiting.batch().len(), waiting.batch().len()), (1, 2), "not before the second job");
        waiting.with_next = Some(job(1));
        waiting.is_closed = true;
        assert_eq!((waiting.batch().len(), waiting.batch().len()), (1, 0));
    }
}
