//! The log's output, which never waits for its reader.
//!
//! A line is written at once while the reader has room, so an exit loses none. Otherwise lines are queued, and a thread
//! of their own waits. A file does not show whether a write would wait, so its lines are always queued.

use std::fs::File;
use std::io::{self, Write};
use std::os::fd::AsFd;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use lyncpin_config::files;
use parking_lot::{Condvar, Mutex};
use rustix::event::{PollFd, PollFlags, Timespec, poll};
use rustix::io::{Errno, retry_on_intr};

/// Further lines are dropped, and counted.
const QUEUED_BYTES_MAX: usize = 4 * 1024 * 1024;
/// A pipe or socket that has room takes this much without waiting (`PIPE_BUF`).
const AT_ONCE_BYTES: usize = 4096;
/// The thread of a file waits this long for further lines before it ends.
const LINGER: Duration = Duration::from_millis(200);
/// The longest time that an exit waits for queued lines.
const FLUSH_TIMEOUT: Duration = Duration::from_millis(500);
/// The name of the log in the status.
pub const PATH: &str = "/dev/stderr";

/// The handle through which log lines are written.
pub(super) struct Output<F>(Arc<Shared<F>>);

/// The state that the output shares with its writing thread.
struct Shared<F> {
    reader: F,
    /// The reader, if it is a regular file.
    file: Option<File>,
    /// `Some`: the thread is running.
    queue: Mutex<Option<Queue>>,
    /// Lines were queued, or written.
    changed: Condvar,
}

/// The lines that wait for the writing thread, and a count of those that were dropped.
struct Queue {
    bytes: Vec<u8>,
    dropped: u64,
    /// The thread has written all lines.
    is_written: bool,
}

impl<F: AsFd> Output<F> {
    pub fn new(reader: F) -> Self {
        let copy = reader.as_fd().try_clone_to_owned().ok().map(File::from);
        let file = copy.filter(|file| file.metadata().is_ok_and(|metadata| metadata.is_file()));
        Self(Arc::new(Shared { reader, file, queue: Mutex::default(), changed: Condvar::new() }))
    }

    /// Waits for the queued lines, at most for [`FLUSH_TIMEOUT`].
    pub fn wait_until_written(&self) {
        let has_lines = |queue: &mut Option<Queue>| queue.as_ref().is_some_and(|queue| !queue.is_written);
        self.0.changed.wait_while_for(&mut self.0.queue.lock(), has_lines, FLUSH_TIMEOUT);
    }
}

impl<F> Clone for Output<F> {
    fn clone(&self) -> Self {
        Self(self.0.clone())
    }
}

impl<F: AsFd + Send + Sync + 'static> Write for Output<F> {
    /// Takes one whole line.
    fn write(&mut self, line: &[u8]) -> io::Result<usize> {
        match &mut *self.0.queue.lock() {
            Some(queue) if queue.bytes.len() + line.len() > QUEUED_BYTES_MAX => queue.dropped += 1,
            Some(queue) => {
                queue.bytes.extend(line);
                queue.is_written = false;
                self.0.changed.notify_all();
            }
            queue @ None => {
                let rest =
                    if self.0.file.is_some() { line } else { self.0.write_within(line, Some(&Timespec::default()))? };
                if !rest.is_empty() {
                    let shared = self.0.clone();
                    std::thread::Builder::new().name("log".into()).spawn(move || shared.write_queue())?;
                    *queue = Some(Queue { bytes: rest.to_vec(), dropped: 0, is_written: false });
                }
            }
        }
        Ok(line.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

impl<F: AsFd> Shared<F> {
    /// Returns the bytes for which the reader had no room in time.
    fn write_within<'a>(&self, mut bytes: &'a [u8], patience: Option<&Timespec>) -> io::Result<&'a [u8]> {
        let has_room = || retry_on_intr(|| poll(&mut [PollFd::new(&self.reader, PollFlags::OUT)], patience));
        while !bytes.is_empty() && has_room()? > 0 {
            match rustix::io::write(&self.reader, &bytes[..bytes.len().min(AT_ONCE_BYTES)]) {
                Err(Errno::INTR | Errno::AGAIN) => {}
                written => bytes = &bytes[written?..],
            }
        }
        Ok(bytes)
    }

    fn write_queue(&self) {
        while let Some((bytes, dropped)) = self.next_lines() {
            // Err: the reader has gone.
            let _ = files::watch(Path::new(PATH), files::WRITE_TIMEOUT, || match self.file.as_ref() {
                Some(mut file) => file.write_all(&bytes),
                None => self.write_within(&bytes, None).map(drop),
            });
            if dropped > 0 {
                tracing::warn!(dropped, "log lines were dropped, because the log's reader did not read");
            }
        }
    }

    /// The queued lines, and the number of those that were dropped after them. `None`: the thread must end.
    fn next_lines(&self) -> Option<(Vec<u8>, u64)> {
        let mut slot = self.queue.lock();
        let queue = slot.as_mut()?;
        if queue.bytes.is_empty() {
            queue.is_written = true;
            self.changed.notify_all();
            if self.file.is_some() {
                self.changed.wait_for(&mut slot, LINGER);
            }
            slot.take_if(|queue| queue.bytes.is_empty());
        }
        let queue = slot.as_mut()?;
        Some((std::mem::take(&mut queue.bytes), std::mem::take(&mut queue.dropped)))
    }
}

#[cfg(test)]
mod tests {
    use std::io::Read;
    use std::os::unix::net::UnixStream;

    use super::*;

    /// Writes numbered lines while nothing reads. Returns how many then arrive, which must be whole and in order.
    fn arriving(lines: usize, (reader, writer): (impl Read, impl AsFd + Send + Sync + 'static)) -> usize {
        let mut output = Output::new(writer);
        (0..lines).for_each(|number| output.write_all(format!("{number:05000}\n").as_bytes()).unwrap());
        drop(output);
        let text = io::read_to_string(reader).unwrap();
        assert!(text.lines().all(|line| line.len() == 5_000) && text.lines().is_sorted());
        text.lines().count()
    }

    #[test]
    fn a_reader_that_hangs_delays_no_writer_and_loses_only_lines_beyond_the_queue() {
        assert_eq!(arriving(500, io::pipe().unwrap()), 500);
        assert_eq!(arriving(500, UnixStream::pair().unwrap()), 500);
        assert!((800..2_000).contains(&arriving(2_000, io::pipe().unwrap())));
    }
}
