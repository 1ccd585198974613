//! Ends a request whose body stalls or trickles, and a connection whose writes stall. A long body may take as long as it
//! needs at 4 KiB a second.

use std::io;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::task::{Context, Poll, ready};
use std::time::Duration;

use axum::body::{Body, Bytes, HttpBody};
use hyper::body::{Frame, SizeHint};
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::time::{Instant, Sleep, sleep};

use super::connections::Connection;

/// The longest wait for the next bytes.
const WAIT_MAX: Duration = Duration::from_secs(10);
const BYTES_PER_S_MIN: u32 = 4096;
/// A part of this size counts as progress of the connection.
const PROGRESS_BYTES: usize = 1024;

pub(super) struct BodyTimeout {
    body: Body,
    connection: Arc<Connection>,
    /// The time that the client may still let the node wait. Received bytes add to it, up to [`WAIT_MAX`].
    allowance: Duration,
    /// Runs while a read waits.
    timer: Option<Pin<Box<Sleep>>>,
    is_late: Arc<AtomicBool>,
}

impl BodyTimeout {
    /// `is_late` is set when the body fails by this time-out.
    pub fn new(body: Body, connection: Arc<Connection>, is_late: Arc<AtomicBool>) -> Self {
        Self { body, connection, allowance: WAIT_MAX, timer: None, is_late }
    }

    fn received(&mut self, bytes: usize) {
        if let Some(timer) = self.timer.take() {
            self.allowance = timer.deadline().saturating_duration_since(Instant::now());
        }
        let earned = Duration::from_secs(bytes as u64) / BYTES_PER_S_MIN;
        self.allowance = WAIT_MAX.min(self.allowance + earned);
        self.connection.set_waiting(false);
        if bytes >= PROGRESS_BYTES {
            self.connection.note_progress();
        }
    }
}

impl HttpBody for BodyTimeout {
    type Data = Bytes;
    type Error = axum::Error;

    fn poll_frame(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Option<Result<Frame<Bytes>, axum::Error>>> {
        if let Poll::Ready(frame) = Pin::new(&mut self.body).poll_frame(cx) {
            let data = frame.as_ref().and_then(|frame| frame.as_ref().ok()?.data_ref());
            self.received(data.map_or(0, Bytes::len));
            return Poll::Ready(frame);
        }
        self.connection.set_waiting(true);
        let allowance = self.allowance;
        ready!(self.timer.get_or_insert_with(|| Box::pin(sleep(allowance))).as_mut().poll(cx));
        self.is_late.store(true, Ordering::Relaxed);
        Poll::Ready(Some(Err(axum::Error::new(io::Error::from(io::ErrorKind::TimedOut)))))
    }

    fn is_end_stream(&self) -> bool {
        self.body.is_end_stream()
    }

    fn size_hint(&self) -> SizeHint {
        self.body.size_hint()
    }
}

// Closes a connection when a write stalls for 15 s, so that it no longer counts against the limit.

const TIMEOUT: Duration = Duration::from_secs(15);

/// A byte stream that fails with [`io::ErrorKind::TimedOut`] when a write makes no progress for 15 s.
pub struct WriteTimeout<S> {
    stream: S,
    /// Runs while a write waits.
    timer: Option<Pin<Box<Sleep>>>,
}

impl<S> WriteTimeout<S> {
    pub fn new(stream: S) -> Self {
        Self { stream, timer: None }
    }

    fn wait<T>(&mut self, polled: Poll<io::Result<T>>, cx: &mut Context<'_>) -> Poll<io::Result<T>> {
        if polled.is_ready() {
            self.timer = None;
            return polled;
        }
        let timer = self.timer.get_or_insert_with(|| Box::pin(sleep(TIMEOUT)));
        timer.as_mut().poll(cx).map(|()| Err(io::ErrorKind::TimedOut.into()))
    }
}

impl<S: AsyncRead + Unpin> AsyncRead for WriteTimeout<S> {
    fn poll_read(mut self: Pin<&mut Self>, cx: &mut Context<'_>, buf: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_read(cx, buf)
    }
}

impl<S: AsyncWrite + Unpin> AsyncWrite for WriteTimeout<S> {
    fn poll_write(mut self: Pin<&mut Self>, cx: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        let polled = Pin::new(&mut self.stream).poll_write(cx, bytes);
        self.wait(polled, cx)
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        let polled = Pin::new(&mut self.stream).poll_flush(cx);
        self.wait(polled, cx)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        let polled = Pin::new(&mut self.stream).poll_shutdown(cx);
        self.wait(polled, cx)
    }
}

#[cfg(test)]
mod tests {
    use futures_util::{StreamExt, stream};
    use tokio::io::{AsyncReadExt, AsyncWriteExt, duplex};
    use tokio::time::Instant;

    use super::*;
    use crate::server::connections::Connections;

    /// Whether a body of 100 such parts, one each second, arrives.
    async fn arrives(part_bytes: usize) -> bool {
        let parts = stream::iter(0..100).then(move |_| async move {
            sleep(Duration::from_secs(1)).await;
            Ok::<_, io::Error>(vec![7; part_bytes])
        });
        let (admitted, is_late) = (Connections::new(1).admit([10, 0, 0, 1].into()), Arc::<AtomicBool>::default());
        let body = BodyTimeout::new(Body::from_stream(parts), admitted.connection.clone(), is_late.clone());
        let is_whole = axum::body::to_bytes(Body::new(body), usize::MAX).await.is_ok();
        assert_ne!(is_whole, is_late.load(Ordering::Relaxed));
        is_whole
    }

    #[tokio::test(start_paused = true)]
    async fn a_slow_body_arrives_and_a_trickling_one_does_not() {
        assert_eq!([arrives(4096).await, arrives(1).await], [true, false]);
    }

    #[tokio::test(start_paused = true)]
    async fn a_stalled_write_fails_and_a_slow_one_does_not() {
        let (near, mut far) = duplex(8);
        let mut near = WriteTimeout::new(near);
        let started_at = Instant::now();
        let writing = tokio::spawn(async move { (near.write_all(&[7; 64]).await, near) });
        let mut bytes = [0; 8];
        for _ in 0..7 {
            sleep(TIMEOUT - Duration::from_secs(1)).await;
            far.read_exact(&mut bytes).await.unwrap();
        }
        let (written, mut near) = writing.await.unwrap();
        written.expect("each part was read in time");
        assert!(started_at.elapsed() > TIMEOUT * 6);
        let started_at = Instant::now();
        let stalled = near.write_all(&[7; 64]).await.map_err(|error| error.kind());
        assert_eq!((stalled, started_at.elapsed()), (Err(io::ErrorKind::TimedOut), TIMEOUT + Duration::ZERO));
    }
}
