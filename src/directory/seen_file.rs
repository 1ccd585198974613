//! Notices when a file has changed, and whether it is still being written.

use std::path::Path;
use std::time::SystemTime;

/// Modification time and length of a file; `None` if there is no file.
type Stamp = Option<(SystemTime, u64)>;

/// A file that is checked from time to time.
#[derive(Debug, Default)]
pub(super) struct SeenFile {
    /// The file as last read, valid or not.
    read: Stamp,
    /// The file at the last check.
    last: Stamp,
}

/// Result of one check.
pub(super) enum Looked<T> {
    Unchanged,
    /// The file has just changed. It is read when the next check finds it unchanged, so that no half-written file is
    /// used.
    Settling,
    Read(T),
}

impl SeenFile {
    /// The file as it is now, which the caller reads next.
    pub fn before_reading(path: Option<&Path>) -> Self {
        let now = print(path);
        Self { read: now, last: now }
    }

    /// Calls `read` if the file has changed and is no longer being written.
    pub fn look<T>(&mut self, path: Option<&Path>, read: impl FnOnce() -> T) -> Looked<T> {
        let now = print(path);
        let is_at_rest = std::mem::replace(&mut self.last, now) == now;
        match now == self.read {
            true => Looked::Unchanged,
            false if !is_at_rest => Looked::Settling,
            false => self.read_as(now, path, read),
        }
    }

    /// The next check reads the file, even if it has not changed.
    pub fn forget(&mut self) {
        self.read = None;
    }

    /// Calls `read` now, whether the file has changed or not.
    pub fn read<T>(&mut self, path: Option<&Path>, read: impl FnOnce() -> T) -> Looked<T> {
        let now = print(path);
        self.last = now;
        self.read_as(now, path, read)
    }

    fn read_as<T>(&mut self, now: Stamp, path: Option<&Path>, read: impl FnOnce() -> T) -> Looked<T> {
        let content = read();
        let after = print(path);
        if after != now {
            self.last = after;
            return Looked::Settling;
        }
        self.read = now;
        Looked::Read(content)
    }

    /// When the file that was read last was changed, in milliseconds since 1970.
    pub fn modified_ms(&self) -> Option<u64> {
        let since_epoch = self.read?.0.duration_since(SystemTime::UNIX_EPOCH).ok()?;
        u64::try_from(since_epoch.as_millis()).ok()
    }
}

fn print(file: Option<&Path>) -> Stamp {
    let data = std::fs::metadata(file?).ok()?;
    Some((data.modified().ok()?, data.len()))
}
