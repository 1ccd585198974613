//! Keeps the kernel from closing the connection of a peer that is only slow.
//!
//! The kernel closes a connection after [`UNACKNOWLEDGED_MAX`] without progress, also if the peer's window is merely
//! full. A proxy in front of a slow reader opens its window less often than that. So a peer that sends or reads
//! while our writes are blocked gets more time. A peer that is lost does neither, and is detected as early as before.

use std::io;
use std::pin::Pin;
use std::task::{Context, Poll};
use std::time::Duration;

use socket2::SockRef;
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::time::Instant;

use super::Stream;
use super::stream::UNACKNOWLEDGED_MAX;

/// The kernel takes no more than this ahead of the peer's window. By default it takes megabytes, and reports room only
/// when a third is free: a slow reader would look like one that reads nothing.
const UNSENT_BYTES_MAX: u32 = 128 * 1024;

/// A stream whose peer may be slow.
#[derive(Debug)]
pub(crate) struct SlowPeerStream {
    stream: Stream,
    patience: Duration,
    is_blocked: bool,
    /// When the peer last made progress while a write was blocked. `None`: the usual time-out applies.
    slow_at: Option<Instant>,
    has_timed_out: bool,
}

impl SlowPeerStream {
    /// `timeout`: the kernel's time-out for a slow peer.
    pub fn new(stream: Stream, timeout: Duration) -> Self {
        // Err: the socket has closed, and the next read shows it.
        let _ = stream.socket().map(|socket| SockRef::from(socket).set_tcp_notsent_lowat(UNSENT_BYTES_MAX));
        Self { stream, patience: timeout, is_blocked: false, slow_at: None, has_timed_out: false }
    }

    /// Whether the kernel has closed the connection because the peer accepted nothing.
    pub fn has_timed_out(&self) -> bool {
        self.has_timed_out
    }

    /// Whether the peer has the longer time-out.
    pub fn is_slow(&self) -> bool {
        self.slow_at.is_some()
    }

    fn note<T>(&mut self, polled: &Poll<io::Result<T>>) {
        let timeout = match polled {
            Poll::Pending => None,
            Poll::Ready(Err(error)) => {
                self.has_timed_out |= error.kind() == io::ErrorKind::TimedOut;
                None
            }
            Poll::Ready(Ok(_)) if self.is_blocked => {
                self.slow_at.replace(Instant::now()).is_none().then_some(self.patience)
            }
            Poll::Ready(Ok(_)) => self.slow_at.take_if(|at| at.elapsed() > self.patience).map(|_| UNACKNOWLEDGED_MAX),
        };
        if let (Some(timeout), Some(socket)) = (timeout, self.stream.socket()) {
            // Err: as in `new`.
            let _ = SockRef::from(socket).set_tcp_user_timeout(Some(timeout));
        }
    }

    fn note_write<T>(&mut self, polled: Poll<io::Result<T>>) -> Poll<io::Result<T>> {
        self.note(&polled);
        self.is_blocked = polled.is_pending();
        polled
    }
}

impl AsyncRead for SlowPeerStream {
    fn poll_read(mut self: Pin<&mut Self>, cx: &mut Context<'_>, buffer: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        let polled = Pin::new(&mut self.stream).poll_read(cx, buffer);
        self.note(&polled);
        polled
    }
}

impl AsyncWrite for SlowPeerStream {
    fn poll_write(mut self: Pin<&mut Self>, cx: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        let polled = Pin::new(&mut self.stream).poll_write(cx, bytes);
        self.note_write(polled)
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        let polled = Pin::new(&mut self.stream).poll_flush(cx);
        self.note_write(polled)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_shutdown(cx)
    }
}
