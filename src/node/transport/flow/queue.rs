//! The messages that wait for a flow's peer, and when the flow stops reading.

use std::collections::VecDeque;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::task::{Context, Poll, ready};
use std::time::Duration;

use bytes::Bytes;
use futures_util::task::AtomicWaker;
use lyncpin_core::session::config::TIMER_F_MS;
use lyncpin_protocol::sip::Message;
use parking_lot::{Mutex, MutexGuard};
use tokio::time::{Instant, Sleep, sleep};

/// If more is queued for one flow, its peer reads slowly, and its requests are not read.
pub const WAITING_BYTES_MAX: usize = 1024 * 1024;
/// The queue's limit in place of [`WAITING_BYTES_MAX`] for a peer that reads nothing: it may read only after it has
/// written all its requests.
pub(crate) const RESERVE_BYTES_MAX: usize = 32 * 1024 * 1024;
/// If more is queued, the flow is closed. Events and the answers to requests in progress cannot be held back.
const FLOW_BYTES_MAX: usize = 64 * 1024 * 1024;
/// The limit of the queues of all flows together. It closes only flows with more than [`WAITING_BYTES_MAX`]. Reserves
/// end at half of it.
const ALL_BYTES_MAX: usize = 256 * 1024 * 1024;
/// Memory for a queued message in addition to its bytes. An answer to a ping has only two bytes.
const ENTRY_BYTES: usize = 96;

/// Messages queued for one flow. Uses no heap memory while empty.
#[derive(Debug, Default)]
pub struct Outgoing {
    queue: Mutex<Queue>,
    waker: AtomicWaker,
    /// A session has sent a message here, not only the router.
    is_used: AtomicBool,
    /// Bytes queued for all flows of this node.
    all_bytes: Arc<AtomicUsize>,
}

/// The state of one flow's queue.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Backlog {
    pub bytes: usize,
    /// Final responses that were ever queued.
    pub answers: u64,
    /// Whether the queue may grow for a peer that reads nothing.
    pub has_reserve: bool,
}

/// The part of an [`Outgoing`] that its lock protects.
#[derive(Debug, Default)]
struct Queue {
    messages: VecDeque<Bytes>,
    bytes: usize,
    answers: u64,
    is_closed: bool,
    /// Closed because the peer reads too slowly. The messages still queued are dropped.
    is_cut: bool,
}

fn is_final_response(message: &[u8]) -> bool {
    message.starts_with(b"SIP/2.0 ") && !message.starts_with(b"SIP/2.0 1")
}

impl Drop for Outgoing {
    fn drop(&mut self) {
        self.all_bytes.fetch_sub(self.lock().bytes, Ordering::Relaxed);
    }
}

impl Outgoing {
    /// A queue that shares the limit for all flows with the others that count in `all_bytes`.
    pub(crate) fn counted_in(all_bytes: Arc<AtomicUsize>) -> Self {
        let (queue, waker, is_used) = Default::default();
        Self { queue, waker, is_used, all_bytes }
    }

    pub fn set_used(&self) {
        self.is_used.store(true, Ordering::Relaxed);
    }

    pub fn is_used(&self) -> bool {
        self.is_used.load(Ordering::Relaxed)
    }

    /// False: the flow is closed, or has just been closed because its peer reads too slowly.
    pub fn push(&self, message: Bytes) -> bool {
        let mut queue = self.lock();
        if queue.is_closed {
            return false;
        }
        let bytes = message.len() + ENTRY_BYTES;
        let all_bytes = self.all_bytes.fetch_add(bytes, Ordering::Relaxed) + bytes;
        queue.bytes += bytes;
        if is_final_response(&message) {
            queue.answers += 1;
        }

        if queue.bytes > FLOW_BYTES_MAX || (queue.bytes > WAITING_BYTES_MAX && all_bytes > ALL_BYTES_MAX) {
            self.all_bytes.fetch_sub(queue.bytes, Ordering::Relaxed);
            *queue = Queue { is_closed: true, is_cut: true, ..Queue::default() };
        } else {
            queue.messages.push_back(message);
        }
        let is_open = !queue.is_closed;
        drop(queue);
        self.waker.wake();
        is_open
    }

    /// Ends the flow after the queued messages have been written.
    pub fn close(&self) {
        self.lock().is_closed = true;
        self.waker.wake();
    }

    /// Whether the flow was closed because its peer reads too slowly.
    pub(crate) fn is_cut(&self) -> bool {
        self.lock().is_cut
    }

    pub fn backlog(&self) -> Backlog {
        let Queue { bytes, answers, .. } = *self.lock();
        let has_reserve = bytes < RESERVE_BYTES_MAX && self.all_bytes.load(Ordering::Relaxed) < ALL_BYTES_MAX / 2;
        Backlog { bytes, answers, has_reserve }
    }

    /// Wakes this task once, when a message is queued or the flow is closed.
    pub(crate) fn wake_on_change(&self, cx: &Context<'_>) {
        self.waker.register(cx.waker());
    }

    /// The next message. `None`: the flow must end.
    pub fn poll_next(&self, cx: &mut Context<'_>) -> Poll<Option<Bytes>> {
        self.wake_on_change(cx);
        let mut queue = self.lock();
        match queue.messages.pop_front() {
            Some(message) => {
                queue.bytes -= message.len() + ENTRY_BYTES;
                self.all_bytes.fetch_sub(message.len() + ENTRY_BYTES, Ordering::Relaxed);
                if queue.messages.is_empty() {
                    queue.messages = VecDeque::new();
                }
                Poll::Ready(Some(message))
            }
            None if queue.is_closed => Poll::Ready(None),
            None => Poll::Pending,
        }
    }

    fn lock(&self) -> MutexGuard<'_, Queue> {
        self.queue.lock()
    }
}

// Decides when a flow stops reading, so that TCP slows its peer down.
//
// | the peer | the flow reads again |
// |---|---|
// | is behind: more than [`WAITING_BYTES_MAX`] are queued for it | when it has read enough |
// | is ahead: [`UNANSWERED_MAX`] of its requests have no answer yet | with the next answer |
//
// The second rule bounds what the first one cannot see: answers that a session, here or on the other node, has yet
// to give. Both give way after [`STALL`] without progress. A peer that is behind may be blocked in a write, and read
// only after it: the flow then reads on, as far as the queue's reserve goes. Some requests never get an answer on their
// flow: they are no longer counted.

pub(super) const UNANSWERED_MAX: u64 = 4_096;
pub(super) const STALL: Duration = Duration::from_secs(1);

/// The progress of one flow's peer, by which both rules decide.
#[derive(Default)]
pub(super) struct Throttle {
    /// Requests that were read and need an answer. Comparable with [`Backlog::answers`].
    requests: u64,
    /// When the unanswered requests were last written off.
    counted_since: Option<Instant>,
    written_bytes: u64,
    behind: Stall,
    ahead: Stall,
}

/// Notices that a counter has not changed for [`STALL`]. Needs no heap memory while it is not used.
#[derive(Default)]
struct Stall(Option<(u64, Pin<Box<Sleep>>)>);

impl Stall {
    fn poll(&mut self, cx: &mut Context<'_>, count: u64) -> Poll<()> {
        // Each change of the counter starts a new timer.
        self.0.take_if(|(seen, _)| *seen != count);
        let (_, timer) = self.0.get_or_insert_with(|| (count, Box::pin(sleep(STALL))));
        timer.as_mut().poll(cx)
    }
}

impl Throttle {
    pub fn received(&mut self, message: &Message) {
        let needs_answer = !matches!(message.method(), None | Some("ACK" | "BENOTIFY"));
        if needs_answer {
            self.requests += 1;
        }
    }

    pub fn written(&mut self, bytes: usize) {
        self.written_bytes += bytes as u64;
    }

    /// Ready: the flow may read. The caller polls again when the backlog has changed.
    pub fn poll(&mut self, cx: &mut Context<'_>, backlog: Backlog) -> Poll<()> {
        self.requests = self.requests.max(backlog.answers);
        if backlog.bytes <= WAITING_BYTES_MAX {
            self.behind = Stall::default();
        } else if self.behind.poll(cx, self.written_bytes).is_pending() || !backlog.has_reserve {
            return Poll::Pending;
        }

        if self.requests - backlog.answers >= UNANSWERED_MAX {
            // Otherwise requests without an answer would add up over the days, and leave a busy flow no room.
            let counted = self.counted_since.get_or_insert_with(Instant::now).elapsed();
            if counted < Duration::from_millis(TIMER_F_MS) {
                ready!(self.ahead.poll(cx, backlog.answers));
            }
            self.requests = backlog.answers;
            self.counted_since = None;
        }
        self.ahead = Stall::default();
        Poll::Ready(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn small_messages_count_with_what_they_cost_and_too_many_cut_the_flow() {
        // Regression: only the two bytes of each pong counted, so half a million entries were allowed.
        let outgoing = Outgoing::default();
        let pong = || Bytes::from_static(b"\r\n");
        let taken = (0..1_000_000).take_while(|_| outgoing.push(pong())).count();
        assert_eq!(taken, FLOW_BYTES_MAX / (2 + ENTRY_BYTES));
        assert!(outgoing.is_cut() && !outgoing.push(pong()));
        assert_eq!(outgoing.lock().messages.capacity(), 0);
    }

    #[test]
    fn all_queues_together_are_bounded_and_a_short_one_is_never_cut() {
        let (all_bytes, mib) = (Arc::<AtomicUsize>::default(), Bytes::from(vec![0; WAITING_BYTES_MAX - ENTRY_BYTES]));
        let open = || Outgoing::counted_in(all_bytes.clone());
        let full: Vec<Outgoing> = (0..ALL_BYTES_MAX / FLOW_BYTES_MAX).map(|_| open()).collect();
        for flow in &full {
            assert!((0..FLOW_BYTES_MAX / WAITING_BYTES_MAX).all(|_| flow.push(mib.clone())));
        }
        let last = open();
        assert!(last.push(mib.clone()) && !last.backlog().has_reserve);
        assert!(!last.push(mib) && last.is_cut());
        drop(full);
        assert_eq!(all_bytes.load(Ordering::Relaxed), 0);
    }

    #[test]
    fn sent_messages_free_their_queue_space() {
        let outgoing = Outgoing::default();
        let mut cx = Context::from_waker(std::task::Waker::noop());
        for _ in 0..10 {
            assert!(outgoing.push(Bytes::from(vec![0; WAITING_BYTES_MAX - ENTRY_BYTES])));
            assert!(matches!(outgoing.poll_next(&mut cx), Poll::Ready(Some(_))));
        }
        outgoing.close();
        assert!(!outgoing.is_cut() && matches!(outgoing.poll_next(&mut cx), Poll::Ready(None)));
    }
}
