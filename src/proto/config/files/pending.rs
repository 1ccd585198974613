//! The work on files that is in progress. Work that lasts beyond its time limit makes its file *unanswered*.

use std::io;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use parking_lot::Mutex;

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
pub(super) fn spawn_pending(
    path: &Path,
    timeout: Duration,
    work: impl FnOnce(&Path) + Send + 'static,
) -> io::Result<()> {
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
