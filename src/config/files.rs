//! Access to files that may hang, such as those on a file server. A file that does not answer keeps its last content.
//!
//! A system call that hangs cannot be cancelled. So each access runs on a thread of its own, one at a time for each
//! file, and the caller waits for a limited time. A late answer is stored for the next caller.
//!
//! | the caller | uses | if the file hangs |
//! |---|---|---|
//! | needs a file's content, or follows its changes | [`read`], [`stamp`] | gets the last answer, or else `TimedOut` |
//! | does other work, and must continue | [`attempt`] | gets `TimedOut` |
//! | does other work, and delays only itself | [`watch`] | waits |
//!
//! In each case, [`unanswered`] names the file. The store has its own rules for a disk that hangs.

use std::cell::Cell;
use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::{self, Read};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::sync_channel;
use std::time::{Duration, Instant, SystemTime};

use parking_lot::{Condvar, Mutex};
use rustix::io::Errno;

/// After this time, a read counts as unanswered.
pub const READ_TIMEOUT: Duration = Duration::from_secs(2);
/// After this time, a small write counts as unanswered.
pub const WRITE_TIMEOUT: Duration = Duration::from_secs(5);
/// After this time, work on many megabytes counts as unanswered.
pub const BULK_TIMEOUT: Duration = Duration::from_secs(45);

/// The time of a file's last change, and its length.
pub type Stamp = (SystemTime, u64);

static IS_SERVICE: AtomicBool = AtomicBool::new(false);

thread_local! {
    static SERVES_USERS: Cell<bool> = const { Cell::new(false) };
}

/// Turns the time limits on for this process. A command has none, because it may read from a terminal.
pub fn limit_waiting() {
    IS_SERVICE.store(true, Ordering::Relaxed);
}

/// Declares that users wait for this thread. It prefers a file's last answer to a slow one.
pub fn mark_serving_thread() {
    SERVES_USERS.set(true);
}

/// The files of stored settings are in memory. Their paths are reused, so a last answer could be another file's.
fn is_direct(path: &Path) -> bool {
    !IS_SERVICE.load(Ordering::Relaxed) || path.starts_with("/proc/self/fd")
}

/// Reads a whole file.
pub fn read(path: &Path) -> io::Result<Vec<u8>> {
    read_at_most(path, u64::MAX)
}

/// Reads the beginning of a file.
pub fn read_at_most(path: &Path, bytes_max: u64) -> io::Result<Vec<u8>> {
    read_into(Vec::new(), path, bytes_max)
}

/// Reads like [`read_at_most`], into memory that the caller has reserved.
pub fn read_into(mut buffer: Vec<u8>, path: &Path, bytes_max: u64) -> io::Result<Vec<u8>> {
    if is_direct(path) {
        return read_directly(buffer, path, bytes_max);
    }
    match &last_answer(path, Access::Read)?.content {
        Ok(Some(bytes)) => {
            bytes.as_slice().take(bytes_max).read_to_end(&mut buffer)?;
            Ok(buffer)
        }
        Ok(None) => attempt(path, BULK_TIMEOUT, move |path| read_directly(buffer, path, bytes_max)),
        Err(error) => Err(copy_of(error)),
    }
}

/// The present stamp of a file. A later [`read`] never returns older content.
pub fn stamp(path: &Path) -> io::Result<Stamp> {
    if is_direct(path) {
        return stamp_directly(path);
    }
    let answer = last_answer(path, Access::ReadIfChanged)?;
    if matches!(answer.content, Ok(None)) && is_unanswered(path) {
        // No content belongs to the last stamp. The caller must see a change when the file answers again.
        return Err(timed_out());
    }
    answer.stamp.as_ref().copied().map_err(copy_of)
}

/// Does other work on a file or folder. After `TimedOut`, the work may still happen.
pub fn attempt<T: Send + 'static>(
    path: &Path,
    timeout: Duration,
    work: impl FnOnce(&Path) -> io::Result<T> + Send + 'static,
) -> io::Result<T> {
    if is_direct(path) {
        return work(path);
    }
    if is_unanswered(path) {
        return Err(timed_out());
    }
    let (sender, result) = sync_channel(1);
    spawn_pending(path, timeout, move |path| {
        // Err: the caller no longer waits.
        let _ = sender.send(work(path));
    })?;
    result.recv_timeout(timeout).map_err(|_| timed_out())?
}

fn read_directly(mut buffer: Vec<u8>, path: &Path, bytes_max: u64) -> io::Result<Vec<u8>> {
    File::open(path)?.take(bytes_max).read_to_end(&mut buffer)?;
    Ok(buffer)
}

fn stamp_directly(path: &Path) -> io::Result<Stamp> {
    let metadata = fs::metadata(path)?;
    Ok((metadata.modified()?, metadata.len()))
}

fn timed_out() -> io::Error {
    io::Error::new(io::ErrorKind::TimedOut, "it does not answer")
}

fn copy_of(error: &io::Error) -> io::Error {
    io::Error::new(error.kind(), error.to_string())
}

// The last answer of each file that this process has read. It is only in memory, because it may be a secret.
//
// A time limit counts from the beginning of the access, not of the call. So a file that hangs delays its callers once.

/// A larger file is not kept in memory. If it does not answer, it cannot be read.
const KEPT_BYTES_MAX: u64 = 8 << 20;
/// The longest wait of a thread that serves users, if there is a last answer.
const SERVING_WAIT: Duration = Duration::from_millis(50);
/// The time limit beside a file that hangs already. A start would otherwise wait for each file of that folder in full.
const NEIGHBOUR_TIMEOUT: Duration = Duration::from_millis(300);

/// Only the machine's configuration names paths, so their number is limited.
static FILES: Mutex<BTreeMap<PathBuf, KnownFile>> = Mutex::new(BTreeMap::new());
static ANSWERED: Condvar = Condvar::new();

/// How much of a file an access reads.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Access {
    Read,
    ReadIfChanged,
}

/// The result of one access. The content is not older than the stamp.
struct Answer {
    pub stamp: io::Result<Stamp>,
    /// `None`: it has more than [`KEPT_BYTES_MAX`].
    pub content: io::Result<Option<Vec<u8>>>,
}

/// One file, and its accesses so far.
#[derive(Default)]
struct KnownFile {
    last: Option<Arc<Answer>>,
    /// The beginning and the time limit of the access in progress.
    running: Option<(Instant, Duration)>,
    finished_count: u64,
    /// The last access took longer than [`SERVING_WAIT`].
    is_slow: bool,
}

impl KnownFile {
    /// Starts an access, unless one is in progress. Returns until when this thread may wait for it.
    fn start(&mut self, path: &Path, access: Access) -> io::Result<Instant> {
        let (began_at, timeout) = match self.running {
            Some(running) => running,
            None => {
                let has_hanging_neighbour = unanswered().iter().any(|other| other.parent() == path.parent());
                let timeout = if has_hanging_neighbour { NEIGHBOUR_TIMEOUT } else { READ_TIMEOUT };
                let last = self.last.clone();
                spawn_pending(path, timeout, move |path| fetch_and_store(path, access, last))?;
                *self.running.insert((Instant::now(), timeout))
            }
        };
        if self.last.is_none() || !SERVES_USERS.get() {
            return Ok(began_at + timeout);
        }
        Ok(if self.is_slow { began_at } else { began_at + SERVING_WAIT })
    }
}

/// The answer of an access that begins after this call. If that takes too long, it is the last answer.
fn last_answer(path: &Path, access: Access) -> io::Result<Arc<Answer>> {
    let mut files = FILES.lock();
    let file = files.entry(path.to_owned()).or_default();
    // An access in progress may have missed a change that the caller expects.
    let wanted_count = file.finished_count + if file.running.is_some() { 2 } else { 1 };
    loop {
        let file = files.entry(path.to_owned()).or_default();
        if file.finished_count >= wanted_count
            && let Some(answer) = &file.last
        {
            return Ok(answer.clone());
        }
        let deadline = match file.start(path, access) {
            Ok(deadline) => deadline,
            Err(no_thread) => return file.last.clone().ok_or(no_thread),
        };
        if deadline <= Instant::now() {
            return file.last.clone().ok_or_else(timed_out);
        }
        ANSWERED.wait_until(&mut files, deadline);
    }
}

/// Starts an access to each known file, without waiting. So a file that hangs is noticed before it is needed.
pub fn probe_all() {
    for (path, file) in FILES.lock().iter_mut() {
        // Err: no thread can be started. The next probe tries again.
        let _ = file.start(path, Access::ReadIfChanged);
    }
}

/// Drops the last answer of a file that this process has replaced.
pub fn forget(path: &Path) {
    if let Some(file) = FILES.lock().get_mut(path) {
        file.last = None;
    }
}

fn fetch_and_store(path: &Path, access: Access, last: Option<Arc<Answer>>) {
    let began_at = Instant::now();
    let answer = fetch(path, access, last);
    let is_slow = began_at.elapsed() > SERVING_WAIT;
    if let Some(file) = FILES.lock().get_mut(path) {
        *file = KnownFile { last: Some(answer), running: None, finished_count: file.finished_count + 1, is_slow };
    }
    ANSWERED.notify_all();
}

/// It opens the file in any case, because the kernel may answer `stat` from its cache while the server hangs.
fn fetch(path: &Path, access: Access, last: Option<Arc<Answer>>) -> Arc<Answer> {
    let stamp = stamp_directly(path);
    let unchanged = last.filter(|last| last.content.is_ok() && last.stamp.as_ref().ok() == stamp.as_ref().ok());
    if access == Access::ReadIfChanged
        && let Some(last) = unchanged
    {
        drop(File::open(path));
        return last;
    }
    let length = stamp.as_ref().map_or(0, |(_, length)| *length);
    match (content_to_keep(path, length), unchanged) {
        // An operator's token must work when the process has no descriptor left. The stamp needs none.
        (Err(error), Some(last)) if matches!(Errno::from_io_error(&error), Some(Errno::MFILE | Errno::NFILE)) => last,
        (content, _) => Arc::new(Answer { stamp, content }),
    }
}

fn content_to_keep(path: &Path, length: u64) -> io::Result<Option<Vec<u8>>> {
    if length > KEPT_BYTES_MAX {
        File::open(path)?;
        return Ok(None);
    }
    let mut buffer = Vec::new();
    buffer.try_reserve_exact(length as usize)?;
    let bytes = read_directly(buffer, path, KEPT_BYTES_MAX + 1)?;
    Ok((bytes.len() as u64 <= KEPT_BYTES_MAX).then_some(bytes))
}

// The work on files that is in progress. Work that lasts beyond its time limit makes its file *unanswered*.

/// The path and the deadline of each [`Pending`].
static ALL: Mutex<Vec<(PathBuf, Instant)>> = Mutex::new(Vec::new());

/// One piece of work. It is listed until it is dropped.
struct Pending {
    path: PathBuf,
    deadline: Instant,
}

impl Pending {
    fn begin(path: &Path, timeout: Duration) -> Self {
        let deadline = Instant::now() + timeout;
        ALL.lock().push((path.to_owned(), deadline));
        Self { path: path.to_owned(), deadline }
    }
}

impl Drop for Pending {
    fn drop(&mut self) {
        let mut all = ALL.lock();
        if let Some(at) = all.iter().position(|(path, deadline)| *path == self.path && *deadline == self.deadline) {
            all.swap_remove(at);
        }
    }
}

/// Does work on a file or folder on this thread, however long it takes.
pub fn watch<T>(path: &Path, timeout: Duration, work: impl FnOnce() -> T) -> T {
    let _pending = Pending::begin(path, timeout);
    work()
}

/// Does work on a new thread. It belongs to no runtime, because a runtime waits for its threads when it ends.
fn spawn_pending(path: &Path, timeout: Duration, work: impl FnOnce(&Path) + Send + 'static) -> io::Result<()> {
    let pending = Pending::begin(path, timeout);
    std::thread::Builder::new().name("file".into()).spawn(move || {
        work(&pending.path);
        drop(pending);
    })?;
    Ok(())
}

/// The files and folders that hang at present, sorted.
pub fn unanswered() -> Vec<PathBuf> {
    let now = Instant::now();
    let mut paths = Vec::new();
    for (path, deadline) in ALL.lock().iter() {
        if *deadline <= now {
            paths.push(path.clone());
        }
    }
    paths.sort();
    paths.dedup();
    paths
}

pub fn is_unanswered(path: &Path) -> bool {
    unanswered().iter().any(|unanswered| unanswered == path)
}
