//! Notices when a file has changed, and whether it is still being written.

use std::path::Path;
use std::time::SystemTime;

use lyncpin_proto::config::files;

/// Modification time and length of a file; `None` if there is no file.
type Stamp = Option<files::Stamp>;

/// A file that is checked from time to time.
#[derive(Debug, Default)]
pub(super) struct SeenFile {
    /// The file as last read, valid or not.
    read: Stamp,
    /// The file at the last check.
    last: Stamp,
}

/// Result of one check.
pub(super) enum PollOutcome<T> {
    Unchanged,
    /// The file has just changed. It is read when the next check finds it unchanged, so that no half-written file is
    /// used.
    Settling,
    Read(T),
}

impl SeenFile {
    /// The file as it is now, which the caller reads next.
    pub fn before_reading(path: Option<&Path>) -> Self {
        let now = file_stamp(path);
        Self { read: now, last: now }
    }

    /// Calls `read` if the file has changed and is no longer being written.
    pub fn poll<T>(&mut self, path: Option<&Path>, read: impl FnOnce() -> T) -> PollOutcome<T> {
        let now = file_stamp(path);
        let is_at_rest = std::mem::replace(&mut self.last, now) == now;
        if now == self.read {
            PollOutcome::Unchanged
        } else if is_at_rest {
            self.read_as(now, path, read)
        } else {
            PollOutcome::Settling
        }
    }

    /// The next check reads the file, even if it has not changed.
    pub fn forget(&mut self) {
        self.read = None;
    }

    /// Calls `read` now, whether the file has changed or not.
    pub fn read<T>(&mut self, path: Option<&Path>, read: impl FnOnce() -> T) -> PollOutcome<T> {
        let now = file_stamp(path);
        self.last = now;
        self.read_as(now, path, read)
    }

    fn read_as<T>(&mut self, now: Stamp, path: Option<&Path>, read: impl FnOnce() -> T) -> PollOutcome<T> {
        let content = read();
        let after = file_stamp(path);
        if after != now {
            self.last = after;
            return PollOutcome::Settling;
        }
        self.read = now;
        PollOutcome::Read(content)
    }

    /// When the file that was read last was changed.
    pub fn modified(&self) -> Option<SystemTime> {
        Some(self.read?.0)
    }
}

/// A file's time in milliseconds since 1970 of the pair's time.
pub(super) fn pair_ms(modified: SystemTime) -> Option<u64> {
    let since_epoch = modified.duration_since(SystemTime::UNIX_EPOCH).ok()?;
    u64::try_from(since_epoch.as_millis()).ok().map(lyncpin_node::clock::from_wall_ms)
}

fn file_stamp(file: Option<&Path>) -> Stamp {
    files::stamp(file?).ok()
}
