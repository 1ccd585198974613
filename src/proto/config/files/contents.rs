//! The last answer of each file that this process has read. It is only in memory, because it may be a secret.
//!
//! A time limit counts from the beginning of the access, not of the call. So a file that hangs delays its callers once.

use std::collections::BTreeMap;
use std::fs::File;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};

use parking_lot::{Condvar, Mutex};

use super::{READ_TIMEOUT, SERVES_USERS, Stamp, pending, read_directly, stamp_directly, timed_out};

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
pub(super) enum Access {
    Read,
    ReadIfChanged,
}

/// The result of one access. The content is not older than the stamp.
pub(super) struct Answer {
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
                let has_hanging_neighbour = pending::unanswered().iter().any(|other| other.parent() == path.parent());
                let timeout = if has_hanging_neighbour { NEIGHBOUR_TIMEOUT } else { READ_TIMEOUT };
                let reusable = if access == Access::ReadIfChanged { self.last.clone() } else { None };
                pending::spawn_pending(path, timeout, move |path| fetch_and_store(path, reusable))?;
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
pub(super) fn last_answer(path: &Path, access: Access) -> io::Result<Arc<Answer>> {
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

fn fetch_and_store(path: &Path, reusable: Option<Arc<Answer>>) {
    let began_at = Instant::now();
    let answer = fetch(path, reusable);
    let is_slow = began_at.elapsed() > SERVING_WAIT;
    if let Some(file) = FILES.lock().get_mut(path) {
        *file = KnownFile { last: Some(answer), running: None, finished_count: file.finished_count + 1, is_slow };
    }
    ANSWERED.notify_all();
}

/// It opens the file in any case, because the kernel may answer `stat` from its cache while the server hangs.
fn fetch(path: &Path, reusable: Option<Arc<Answer>>) -> Arc<Answer> {
    let stamp = stamp_directly(path);
    if let Some(last) = reusable
        && last.content.is_ok()
        && last.stamp.as_ref().ok() == stamp.as_ref().ok()
    {
        drop(File::open(path));
        return last;
    }
    let length = stamp.as_ref().map_or(0, |(_, length)| *length);
    Arc::new(Answer { stamp, content: content_to_keep(path, length) })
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
