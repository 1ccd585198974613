//! The log's output, which never waits for its reader.
//!
//! A line is written at once while the reader has room, so an exit loses none. Otherwise lines are queued, and a thread
//! of their own waits. A file always has room: if its disk hangs, the node gives way as for any thread that hangs.

use std::io::{self, Write};
use std::os::fd::AsFd;
use std::sync::Arc;

use parking_lot::Mutex;
use rustix::event::{PollFd, PollFlags, Timespec, poll};
use rustix::io::{Errno, retry_on_intr};

/// Further lines are dropped, and counted.
const QUEUED_BYTES_MAX: usize = 4 * 1024 * 1024;
/// A pipe or socket that has room takes this much without waiting (`PIPE_BUF`).
const AT_ONCE_BYTES: usize = 4096;

pub(super) struct Output<F>(Arc<Shared<F>>);

struct Shared<F> {
    reader: F,
    /// `Some`: the thread is writing.
    queue: Mutex<Option<Queue>>,
}

struct Queue {
    bytes: Vec<u8>,
    dropped: u64,
}

impl<F> Output<F> {
    pub fn new(reader: F) -> Self {
        Self(Arc::new(Shared { reader, queue: Mutex::default() }))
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
            Some(queue) => queue.bytes.extend(line),
            queue @ None => {
                let rest = self.0.write_within(line, Some(&Timespec::default()))?;
                if !rest.is_empty() {
                    let shared = self.0.clone();
                    std::thread::Builder::new().name("log".into()).spawn(move || shared.write_queue())?;
                    *queue = Some(Queue { bytes: rest.to_vec(), dropped: 0 });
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
        let dropped = loop {
            let mut queue = self.queue.lock();
            if let Some(empty) = queue.take_if(|queue| queue.bytes.is_empty()) {
                break empty.dropped;
            }
            let bytes = queue.as_mut().map(|queue| std::mem::take(&mut queue.bytes)).unwrap_or_default();
            drop(queue);
            // Err: the reader has gone.
            let _ = self.write_within(&bytes, None);
        };
        if dropped > 0 {
            tracing::warn!(dropped, "log lines were dropped, because the log's reader did not read");
        }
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
