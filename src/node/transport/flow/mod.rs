//! A flow: reads SIP messages from one connection and writes messages to it. Sessions, the trunk, presence and the
//! client all use this loop.
//!
//! One task handles both directions, and an idle flow needs no buffers. If the peer reads slowly, `queue` makes the
//! flow read as slowly.

mod queue;
#[cfg(test)]
mod tests;

use std::future::poll_fn;
use std::io;
use std::net::SocketAddr;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::task::{Context, Poll, ready};
use std::time::Duration;

use bytes::{Buf, Bytes, BytesMut};
use lyncpin_cluster::mutant::{Mutant, mutant};
use lyncpin_protocol::sip::Message;
use lyncpin_protocol::sip::stream::{Frame, FrameError, Framer, Limits, StreamFault};
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::time::{Sleep, sleep, timeout};
use tracing::warn;

use self::queue::Throttle;
pub use self::queue::{Backlog, Outgoing, WAITING_BYTES_MAX};
use super::poll_read_with;
use super::refused::is_log_due;
use crate::clock::now_ms;

/// Time-out for a message, from its first byte to its last, unless configured otherwise.
pub const HEAD_TIMEOUT_MS: u64 = 10_000;
/// Limit for one write.
const WRITE_BYTES_MAX: usize = 64 * 1024;
/// Messages that a flow handles before the other flows of its thread get their turn. A peer that sends as fast
/// as it can must not delay the load balancer's health check: the balancer would close every user's connection.
const MESSAGES_IN_A_ROW_MAX: usize = 16;
/// Pause after [`MESSAGES_IN_A_ROW_MAX`] requests in a row that belong to no session. This limits the peer to
/// 800 requests a second, so that a flood leaves CPU time for users.
const STRANGER_DELAY_MS: u64 = 20;
/// A peer that accepts none of our bytes for this long counts as gone.
pub(crate) const WRITE_TIMEOUT_MS: u64 = 20_000;

/// Limits for reading a flow.
#[derive(Clone, Copy, Debug)]
pub struct FlowOptions {
    pub limits: Limits,
    pub head_timeout_ms: u64,
}

impl Default for FlowOptions {
    fn default() -> Self {
        Self { limits: Limits::default(), head_timeout_ms: HEAD_TIMEOUT_MS }
    }
}

/// Why a flow ended.
#[derive(Debug, thiserror::Error)]
pub enum Closed {
    #[error("the peer has closed it")]
    ByPeer,
    #[error("this side has closed it")]
    ByUs,
    #[error("the peer sends something that is not SIP: {0}")]
    Malformed(FrameError),
    #[error("the peer has stopped in the middle of a message")]
    HeadTimeout,
    #[error("the peer has read nothing for {} s", WRITE_TIMEOUT_MS / 1000)]
    WriteTimeout,
    /// The queue was full, although the peer's requests were no longer read.
    #[error("the peer reads too slowly")]
    TooSlow,
    #[error(transparent)]
    Broken(#[from] io::Error),
}

/// A message that passes a flow.
pub enum Event<'a> {
    Received(Box<Message>),
    /// A received message cannot be used. The flow has answered or logged it.
    Malformed,
    /// Taken from the queue to be written.
    Sending(&'a Bytes),
}

/// One connection. Messages for its peer are pushed to its [`Outgoing`].
pub struct Flow<S> {
    stream: S,
    outgoing: Arc<Outgoing>,
    /// The peer's address, for the log. `None`: not known.
    peer: Option<SocketAddr>,
    head_timeout_ms: u64,
    has_timeouts: bool,
    framer: Framer,
    /// Taken from the queue, not yet accepted by the kernel.
    writing: BytesMut,
    /// The kernel (or TLS) has accepted bytes that are not yet flushed.
    needs_flush: bool,
    /// Set when reading has stopped. The flow then ends after the last write.
    ending: Option<Closed>,
    head_timer: Option<Pin<Box<Sleep>>>,
    write_timer: Option<Pin<Box<Sleep>>>,
    /// Requests in a row that belong to no session.
    out_of_dialog_count: usize,
    pause: Option<Pin<Box<Sleep>>>,
    throttle: Throttle,
    is_throttled: bool,
    has_logged_slow_peer: bool,
}

/// Whether this is a request outside a dialog that does not begin one, such as OPTIONS.
fn is_out_of_dialog_query(message: &Message) -> bool {
    message.method().is_some_and(|method| method != "INVITE") && message.headers.to().is_ok_and(|to| to.tag().is_none())
}

/// Logs a message that can neither be used nor answered, such as a malformed response. At most one line a second for
/// all flows; it counts the messages since the last line.
fn log_dropped(peer: Option<SocketAddr>, reason: &dyn std::fmt::Display) {
    static LOGGED_MS: AtomicU64 = AtomicU64::new(0);
    static DROPPED: AtomicU64 = AtomicU64::new(0);
    DROPPED.fetch_add(1, Ordering::Relaxed);
    if is_log_due(&LOGGED_MS, now_ms()) {
        let count = DROPPED.swap(0, Ordering::Relaxed);
        warn!(peer = peer.map(tracing::field::display), %reason, count, "dropped a malformed SIP message that cannot be answered");
    }
}

impl<S: AsyncRead + AsyncWrite + Unpin> Flow<S> {
    pub fn new(stream: S, outgoing: Arc<Outgoing>, options: FlowOptions, peer: Option<SocketAddr>) -> Self {
        Self {
            stream,
            outgoing,
            peer,
            head_timeout_ms: options.head_timeout_ms,
            has_timeouts: true,
            framer: Framer::new(options.limits),
            writing: BytesMut::new(),
            needs_flush: false,
            ending: None,
            head_timer: None,
            write_timer: None,
            out_of_dialog_count: 0,
            pause: None,
            throttle: Throttle::default(),
            is_throttled: false,
            has_logged_slow_peer: false,
        }
    }

    /// The flow waits for a frozen peer as long as the connection is open.
    pub fn without_timeouts(self) -> Self {
        Self { has_timeouts: false, ..self }
    }

    pub fn stream_mut(&mut self) -> &mut S {
        &mut self.stream
    }

    /// Runs the flow until it ends, and shuts the connection down.
    pub(crate) async fn run(&mut self, mut on_event: impl FnMut(Event<'_>)) -> Closed {
        let closed = poll_fn(|cx| self.poll(cx, &mut on_event)).await;
        self.shut_down().await;
        closed
    }

    pub async fn shut_down(&mut self) {
        // Err: the peer is gone.
        let _ = timeout(Duration::from_secs(1), poll_fn(|cx| Pin::new(&mut self.stream).poll_shutdown(cx))).await;
    }

    /// One turn: reads up to [`MESSAGES_IN_A_ROW_MAX`] messages, and writes. An owner that cannot take more messages
    /// stops polling. Ready: the flow has ended, and must not be polled again.
    pub fn poll(&mut self, cx: &mut Context<'_>, on_event: &mut impl FnMut(Event<'_>)) -> Poll<Closed> {
        if self.ending.is_none()
            && let Poll::Ready(end) = self.poll_read(cx, on_event)
        {
            self.ending = Some(end);
            self.outgoing.close();
        }

        if self.outgoing.is_cut() {
            return Poll::Ready(Closed::TooSlow);
        }
        if let Poll::Ready(end) = self.poll_write(cx, on_event) {
            return Poll::Ready(self.ending.take().unwrap_or(end));
        }
        // A broken connection does not wait for its last write.
        if let Some(broken) = self.ending.take_if(|end| matches!(end, Closed::Broken(_))) {
            return Poll::Ready(broken);
        }
        // The write may have made room.
        if self.is_throttled && self.poll_throttle(cx).is_ready() {
            cx.waker().wake_by_ref();
        }

        if let Some(timer) = &mut self.head_timer
            && timer.as_mut().poll(cx).is_ready()
        {
            return Poll::Ready(Closed::HeadTimeout);
        }
        if let Some(timer) = &mut self.write_timer
            && timer.as_mut().poll(cx).is_ready()
        {
            return Poll::Ready(Closed::WriteTimeout);
        }
        Poll::Pending
    }

    /// Reads until no more data is available. Ready: the flow must end.
    fn poll_read(&mut self, cx: &mut Context<'_>, on_event: &mut impl FnMut(Event<'_>)) -> Poll<Closed> {
        if let Some(delay) = &mut self.pause {
            ready!(delay.as_mut().poll(cx));
            self.pause = None;
        }

        let mut left = MESSAGES_IN_A_ROW_MAX;
        loop {
            ready!(self.poll_throttle(cx));
            // Frames of the last read, or those left over from the previous turn.
            if let Err(end) = self.take_frames(&mut left, on_event) {
                return Poll::Ready(end);
            }
            if left == 0 {
                if self.out_of_dialog_count >= MESSAGES_IN_A_ROW_MAX {
                    self.pause = Some(Box::pin(sleep(Duration::from_millis(STRANGER_DELAY_MS))));
                }
                // Unlike a wake-up, this lets tasks run that other threads have woken: sessions after a commit.
                let _ = std::pin::pin!(tokio::task::yield_now()).poll(cx);
                return Poll::Pending;
            }

            self.watch_head();
            let framer = &mut self.framer;
            let read = poll_read_with(&mut self.stream, cx, |bytes| {
                framer.push(bytes);
                bytes.len()
            });
            match ready!(read) {
                Ok(0) => return Poll::Ready(Closed::ByPeer),
                Ok(_) => {}
                Err(error) if error.kind() == io::ErrorKind::Interrupted => continue,
                Err(error) => return Poll::Ready(error.into()),
            }
        }
    }

    /// Ready: the flow may read.
    fn poll_throttle(&mut self, cx: &mut Context<'_>) -> Poll<()> {
        let backlog = self.outgoing.backlog();
        if backlog.bytes > WAITING_BYTES_MAX && !self.has_logged_slow_peer {
            self.has_logged_slow_peer = true;
            warn!(
                peer = self.peer.map(tracing::field::display),
                "this peer reads slowly; its requests are read more slowly, too"
            );
        }
        let polled = self.throttle.poll(cx, backlog);
        self.is_throttled = polled.is_pending();
        if self.is_throttled {
            // The rest of the message is late because of us.
            self.head_timer = None;
        }
        polled
    }

    /// Handles up to `left` complete frames.
    fn take_frames(&mut self, left: &mut usize, on_event: &mut impl FnMut(Event<'_>)) -> Result<(), Closed> {
        while *left > 0 {
            *left -= 1;
            match self.framer.next_frame() {
                Ok(None) => return Ok(()),
                Ok(Some(Frame::Message(message))) => {
                    self.head_timer = None;
                    self.out_of_dialog_count =
                        if is_out_of_dialog_query(&message) { self.out_of_dialog_count + 1 } else { 0 };
                    self.throttle.received(&message);
                    on_event(Event::Received(message));
                }
                Ok(Some(Frame::Ping)) => {
                    self.outgoing.push(Bytes::from_static(b"\r\n"));
                }
                Ok(Some(Frame::Malformed { error, reply })) => {
                    self.head_timer = None;
                    self.refuse(reply.as_deref(), &error);
                    on_event(Event::Malformed);
                }
                Err(error) => {
                    // Port scans and health checks in other protocols are no messages.
                    if error.fault != StreamFault::NotSip {
                        self.refuse(error.reply(), &error);
                    }
                    return Err(Closed::Malformed(error));
                }
            }
        }
        Ok(())
    }

    fn refuse(&self, reply: Option<&Message>, reason: &dyn std::fmt::Display) {
        match reply {
            Some(reply) => _ = self.outgoing.push(reply.to_bytes()),
            None => log_dropped(self.peer, reason),
        }
    }

    /// The time-out of a message runs from its first byte to its last.
    fn watch_head(&mut self) {
        if !self.has_timeouts || !self.framer.is_mid_message() || mutant(Mutant::HeadNeverTimesOut) {
            self.head_timer = None;
        } else if self.head_timer.is_none() {
            self.head_timer = Some(Box::pin(sleep(Duration::from_millis(self.head_timeout_ms))));
        }
    }

    /// Writes until the queue is empty or the kernel's buffer is full. Ready: the flow has ended.
    fn poll_write(&mut self, cx: &mut Context<'_>, on_event: &mut impl FnMut(Event<'_>)) -> Poll<Closed> {
        self.outgoing.wake_on_change(cx);
        loop {
            let is_last = self.fill_write_buffer(cx, on_event);
            if self.writing.is_empty() {
                // An idle flow keeps no buffer.
                self.writing = BytesMut::new();
                if self.needs_flush {
                    match Pin::new(&mut self.stream).poll_flush(cx) {
                        Poll::Ready(Ok(())) => self.needs_flush = false,
                        Poll::Ready(Err(error)) => return Poll::Ready(error.into()),
                        Poll::Pending => return self.blocked(),
                    }
                }
                self.write_timer = None;
                return if is_last { Poll::Ready(Closed::ByUs) } else { Poll::Pending };
            }

            match Pin::new(&mut self.stream).poll_write(cx, &self.writing) {
                Poll::Ready(Ok(0)) => return Poll::Ready(Closed::Broken(io::ErrorKind::WriteZero.into())),
                Poll::Ready(Err(error)) => return Poll::Ready(error.into()),
                Poll::Ready(Ok(written)) => {
                    self.writing.advance(written);
                    self.throttle.written(written);
                    self.needs_flush = true;
                    self.write_timer = None;
                }
                Poll::Pending => return self.blocked(),
            }
        }
    }

    /// Takes queued messages until there are enough for one write. True: the queue is closed and empty.
    fn fill_write_buffer(&mut self, cx: &mut Context<'_>, on_event: &mut impl FnMut(Event<'_>)) -> bool {
        while self.writing.len() < WRITE_BYTES_MAX {
            match self.outgoing.poll_next(cx) {
                Poll::Ready(Some(message)) => {
                    on_event(Event::Sending(&message));
                    self.writing.extend_from_slice(&message);
                }
                Poll::Ready(None) => return true,
                Poll::Pending => break,
            }
        }
        false
    }

    /// The peer accepts no more bytes now. Starts the write time-out, unless it is running.
    fn blocked<T>(&mut self) -> Poll<T> {
        if self.has_timeouts {
            self.write_timer.get_or_insert_with(|| Box::pin(sleep(Duration::from_millis(WRITE_TIMEOUT_MS))));
        }
        Poll::Pending
    }
}
