//! Decides when a flow stops reading, so that TCP slows its peer down.
//!
//! | the peer | the flow reads again |
//! |---|---|
//! | is behind: more than [`WAITING_BYTES_MAX`] are queued for it | when it has read enough |
//! | is ahead: [`UNANSWERED_MAX`] of its requests have no answer yet | with the next answer |
//!
//! The second rule bounds what the first one cannot see: answers that a session, here or on the other node, has yet
//! to give. Both give way after [`STALL`] without progress. A peer that is behind may be blocked in a write, and read
//! only after it: the flow then reads on, as far as the queue's reserve goes. Some requests never get an answer on their
//! flow: they are no longer counted.

use std::pin::Pin;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use lyncpin_proto::machine::rules::TIMER_F_MS;
use lyncpin_proto::sip::Message;
use tokio::time::{Instant, Sleep, sleep};

use super::queue::{Backlog, WAITING_BYTES_MAX};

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
