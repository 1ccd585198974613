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

mod contents;
mod pending;

use std::cell::Cell;
use std::fs::{self, File};
use std::io::{self, Read};
use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::sync_channel;
use std::time::{Duration, SystemTime};

use self::contents::Access;
pub(super) use self::contents::forget;
pub use self::contents::probe_all;
pub use self::pending::{is_unanswered, unanswered, watch};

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
    match &contents::last_answer(path, Access::Read)?.content {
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
    let answer = contents::last_answer(path, Access::ReadIfChanged)?;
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
    pending::spawn_pending(path, timeout, move |path| {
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
