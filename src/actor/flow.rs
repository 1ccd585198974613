//! A flow: reads messages from one connection and writes messages to it. One task handles both directions, and
//! an idle flow needs no buffers. If the peer reads slowly, `throttle` makes the flow read as slowly.

pub mod connection;
pub mod outbound;
#[cfg(test)]
mod tests;
mod throttle;

use std::future::poll_fn;
use std::io;
use std::pin::Pin;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use bytes::{Buf, Bytes, BytesMut};
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::time::{Sleep, sleep};
use tracing::warn;

use self::throttle::Throttle;
use crate::actor::node::flows::{FlowHandle, FlowOptions, WAITING_BYTES_MAX};
use crate::mutant::{Mutant, mutant};
use crate::sip::Message;
use crate::sip::stream::{Frame, Framer};
use crate::trace::Tap;

/// Limit for one write.
const WRITE_BYTES_MAX: usize = 64 * 1024;
/// Messages that a flow handles before the other flows of its thread get their turn. A peer that sends as fast
/// as it can must not delay the load balancer's health check: the balancer would close every user's connection.
const MESSAGES_IN_A_ROW_MAX: usize = 16;
/// Pause after [`MESSAGES_IN_A_ROW_MAX`] requests in a row that belong to no session. This limits the peer to
/// 800 requests a second, so that a flood leaves CPU time for users.
const STRANGER_PAUSE_MS: u64 = 20;
/// A peer that accepts none of our bytes for this long counts as gone.
const WRITE_TIMEOUT_MS: u64 = 20_000;

/// Why a flow ended; stable names for the counters.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FlowEnd {
    ClosedByPeer,
    ClosedByUs,
    Malformed,
    HeadTimeout,
    /// The peer has read nothing for `WRITE_TIMEOUT_MS`.
    WriteTimeout,
    /// The queue of messages for this peer was full, although its requests were no longer read.
    TooSlow,
    Broken,
}

impl FlowEnd {
    /// Whether the peer did not close the flow: it may not have read the last messages.
    pub fn is_broken(self) -> bool {
        matches!(self, Self::HeadTimeout | Self::WriteTimeout | Self::TooSlow | Self::Broken)
    }

    pub fn name(self) -> &'static str {
        match self {
            Self::ClosedByPeer => "closed_by_peer",
            Self::ClosedByUs => "closed_by_us",
            Self::Malformed => "malformed",
            Self::HeadTimeout => "head_timeout",
            Self::WriteTimeout => "write_timeout",
            Self::TooSlow => "too_slow",
            Self::Broken => "broken",
        }
    }
}

/// Runs a flow until it ends. `on_message` receives each message in order. Answers are sent through
/// `handle.outgoing`.
pub async fn run<S>(
    stream: S,
    handle: &FlowHandle,
    options: FlowOptions,
    tap: &Tap,
    on_message: impl FnMut(Box<Message>),
) -> FlowEnd
where
    S: AsyncRead + AsyncWrite + Unpin,
{
    let mut limits = options.limits;
    if mutant(Mutant::HeadUnbounded) {
        limits.head_bytes_max = usize::MAX;
    }
    let mut flow = Flow {
        stream,
        handle,
        options,
        tap,
        on_message,
        framer: Framer::new(limits),
        writing: BytesMut::new(),
        needs_flush: false,
        ending: None,
        head_timer: None,
        write_timer: None,
        strange: 0,
        pause: None,
        throttle: Throttle::default(),
        is_throttled: false,
        was_behind: false,
    };
    let end = poll_fn(|cx| flow.poll(cx)).await;
    let _ =
        tokio::time::timeout(Duration::from_secs(1), poll_fn(|cx| Pin::new(&mut flow.stream).poll_shutdown(cx))).await;
    end
}

struct Flow<'a, S, F> {
    stream: S,
    handle: &'a FlowHandle,
    options: FlowOptions,
    tap: &'a Tap,
    on_message: F,
    framer: Framer,
    /// Taken from the queue, not yet accepted by the kernel.
    writing: BytesMut,
    /// The kernel (or TLS) has accepted bytes that are not yet flushed.
    needs_flush: bool,
    /// Set when reading has stopped. The flow then ends after the last write.
    ending: Option<FlowEnd>,
    head_timer: Option<Pin<Box<Sleep>>>,
    write_timer: Option<Pin<Box<Sleep>>>,
    /// Requests in a row that belong to no session.
    strange: usize,
    pause: Option<Pin<Box<Sleep>>>,
    throttle: Throttle,
    is_throttled: bool,
    /// The log says already that this peer reads slowly.
    was_behind: bool,
}

/// Whether this is a request outside a dialog that does not begin one, such as OPTIONS.
fn is_out_of_dialog_query(message: &Message) -> bool {
    message.method().is_some_and(|method| method != "INVITE") && message.headers.to().is_ok_and(|to| to.tag().is_none())
}

impl<S: AsyncRead + AsyncWrite + Unpin, F: FnMut(Box<Message>)> Flow<'_, S, F> {
    fn poll(&mut self, cx: &mut Context<'_>) -> Poll<FlowEnd> {
        if self.ending.is_none()
            && let Poll::Ready(end) = self.poll_read(cx)
        {
            self.ending = Some(end);
            self.handle.outgoing.close();
        }
        if self.handle.outgoing.is_cut() {
            return Poll::Ready(FlowEnd::TooSlow);
        }
        match self.poll_write(cx) {
            Poll::Ready(Ok(())) => return Poll::Ready(self.ending.unwrap_or(FlowEnd::ClosedByUs)),
            Poll::Ready(Err(end)) => return Poll::Ready(self.ending.unwrap_or(end)),
            Poll::Pending => {}
        }
        if self.ending == Some(FlowEnd::Broken) {
            return Poll::Ready(FlowEnd::Broken);
        }
        // The write may have made room.
        if self.is_throttled && self.poll_throttle(cx).is_ready() {
            cx.waker().wake_by_ref();
        }
        if let Some(timer) = &mut self.head_timer
            && timer.as_mut().poll(cx).is_ready()
        {
            return Poll::Ready(FlowEnd::HeadTimeout);
        }
        if let Some(timer) = &mut self.write_timer
            && timer.as_mut().poll(cx).is_ready()
        {
            return Poll::Ready(FlowEnd::WriteTimeout);
        }
        Poll::Pending
    }

    /// Reads until no more data is available. Ready: the flow must end.
    fn poll_read(&mut self, cx: &mut Context<'_>) -> Poll<FlowEnd> {
        if let Some(pause) = &mut self.pause {
            ready!(pause.as_mut().poll(cx));
            self.pause = None;
        }
        let mut left = MESSAGES_IN_A_ROW_MAX;
        loop {
            ready!(self.poll_throttle(cx));
            // Frames of the last read, or those left over from the previous turn.
            if let Err(end) = self.take_frames(&mut left) {
                return Poll::Ready(end);
            }
            if left == 0 {
                if self.strange >= MESSAGES_IN_A_ROW_MAX {
                    self.pause = Some(Box::pin(sleep(Duration::from_millis(STRANGER_PAUSE_MS))));
                }
                // Unlike a wake-up, this lets tasks run that other threads have woken: sessions after a commit.
                let _ = std::pin::pin!(tokio::task::yield_now()).poll(cx);
                return Poll::Pending;
            }
            self.watch_head();
            let framer = &mut self.framer;
            let read = crate::transport::poll_read_with(&mut self.stream, cx, |bytes| {
                framer.push(bytes);
                bytes.len()
            });
            match ready!(read) {
                Ok(0) => return Poll::Ready(FlowEnd::ClosedByPeer),
                Ok(_) => {}
                Err(error) if error.kind() == io::ErrorKind::Interrupted => continue,
                Err(_) => return Poll::Ready(FlowEnd::Broken),
            }
        }
    }

    /// Ready: the flow may read.
    fn poll_throttle(&mut self, cx: &mut Context<'_>) -> Poll<()> {
        let backlog = self.handle.outgoing.backlog();
        if backlog.bytes > WAITING_BYTES_MAX && !std::mem::replace(&mut self.was_behind, true) {
            warn!(peer = %self.handle.peer, "this peer reads slowly; its requests are read more slowly, too");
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
    fn take_frames(&mut self, left: &mut usize) -> Result<(), FlowEnd> {
        while *left > 0 {
            *left -= 1;
            match self.framer.next_frame() {
                Ok(None) => return Ok(()),
                Ok(Some(Frame::Message(message))) => {
                    self.head_timer = None;
                    self.tap.received(|| self.handle.ends(), &message);
                    self.strange = if is_out_of_dialog_query(&message) { self.strange + 1 } else { 0 };
                    self.throttle.received(&message);
                    (self.on_message)(message);
                }
                Ok(Some(Frame::Ping)) => {
                    self.handle.outgoing.push(Bytes::from_static(b"\r\n"));
                }
                Ok(Some(Frame::Malformed { reply, .. })) => {
                    self.head_timer = None;
                    if let Some(reply) = reply {
                        self.handle.outgoing.push(reply.to_bytes());
                    }
                }
                Err(error) => {
                    if let Some(reply) = error.reply() {
                        self.handle.outgoing.push(reply.to_bytes());
                    }
                    return Err(FlowEnd::Malformed);
                }
            }
        }
        Ok(())
    }

    /// The time-out of a message runs from its first byte to its last.
    fn watch_head(&mut self) {
        if !self.framer.is_mid_message() || mutant(Mutant::HeadNeverTimesOut) {
            self.head_timer = None;
        } else if self.head_timer.is_none() {
            self.head_timer = Some(Box::pin(sleep(Duration::from_millis(self.options.head_timeout_ms))));
        }
    }

    /// Writes until the queue is empty or the kernel's buffer is full. Ready: the flow has ended.
    fn poll_write(&mut self, cx: &mut Context<'_>) -> Poll<Result<(), FlowEnd>> {
        self.handle.outgoing.wake_on_change(cx);
        loop {
            let mut is_last = false;
            while self.writing.len() < WRITE_BYTES_MAX {
                match self.handle.outgoing.poll_next(cx) {
                    Poll::Ready(Some(message)) => {
                        self.tap.sent(|| self.handle.ends(), &message);
                        self.writing.extend_from_slice(&message);
                    }
                    Poll::Ready(None) => {
                        is_last = true;
                        break;
                    }
                    Poll::Pending => break,
                }
            }
            if self.writing.is_empty() {
                self.writing = BytesMut::new();
                if self.needs_flush {
                    match Pin::new(&mut self.stream).poll_flush(cx) {
                        Poll::Ready(Ok(())) => self.needs_flush = false,
                        Poll::Ready(Err(_)) => return Poll::Ready(Err(FlowEnd::Broken)),
                        Poll::Pending => return self.blocked(),
                    }
                }
                self.write_timer = None;
                return if is_last { Poll::Ready(Ok(())) } else { Poll::Pending };
            }
            match Pin::new(&mut self.stream).poll_write(cx, &self.writing) {
                Poll::Ready(Ok(0) | Err(_)) => return Poll::Ready(Err(FlowEnd::Broken)),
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

    fn blocked<T>(&mut self) -> Poll<T> {
        self.write_timer.get_or_insert_with(|| Box::pin(sleep(Duration::from_millis(WRITE_TIMEOUT_MS))));
        Poll::Pending
    }
}
