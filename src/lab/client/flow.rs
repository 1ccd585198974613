//! One connection of a front end: passes its requests to the loop of `transport`, and its messages back.

use std::future::poll_fn;
use std::io;
use std::sync::Arc;
use std::task::Poll;
use std::time::Duration;

use bytes::Bytes;
use lyncpin_cluster::backoff::Backoff;
use lyncpin_node::transport::flow::{Closed, Event, Flow, FlowOptions, Outgoing};
use lyncpin_protocol::sip::Message;
use lyncpin_protocol::sip::stream::Limits;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::sync::mpsc;

/// If more bytes than this are unsent, the flow takes nothing from its queue, so requesters wait for a slow peer.
const UNSENT_BYTES_MAX: usize = 256 * 1024;

/// Why a flow ended.
#[derive(Debug, thiserror::Error)]
pub enum FlowEnd {
    #[error("the gateway closed the connection")]
    ClosedByGateway,
    #[error("closed on this side")]
    ClosedHere,
    #[error("connection: {0}")]
    Broken(#[from] io::Error),
    #[error("the gateway's bytes are not SIP: {0}")]
    NotSip(#[from] lyncpin_protocol::sip::stream::FrameError),
}

/// The effects of a received message on its flow.
#[derive(Default)]
pub(super) struct Replies {
    pub messages: Vec<Message>,
    /// NEGOTIATE was answered, so the queue may be sent.
    pub opens_queue: bool,
}

/// Runs until either side closes the connection. Messages still in the queue are lost then.
///
/// `negotiate` is sent first, and the queue waits until a reply opens it. `receive` gets every message, and `None` for
/// a malformed one.
pub(super) async fn run_connection(
    stream: impl AsyncRead + AsyncWrite + Unpin,
    mut queue: mpsc::Receiver<Bytes>,
    limits: Limits,
    negotiate: Option<Bytes>,
    mut receive: impl FnMut(Option<Message>) -> Replies,
) -> FlowEnd {
    let outgoing = Arc::<Outgoing>::default();
    let (mut is_held, mut is_closing) = (negotiate.is_some_and(|request| outgoing.push(request)), false);
    // Each request has its own time-out.
    let options = FlowOptions { limits, ..FlowOptions::default() };
    let mut flow = Flow::new(stream, outgoing.clone(), options, None).without_timeouts();
    let closed = poll_fn(|cx| {
        let takes_requests = |is_held: bool| !is_held && outgoing.backlog().bytes < UNSENT_BYTES_MAX;
        while !is_closing && takes_requests(is_held) {
            match queue.poll_recv(cx) {
                Poll::Ready(Some(request)) => _ = outgoing.push(request),
                Poll::Ready(None) => {
                    is_closing = true;
                    outgoing.close();
                }
                Poll::Pending => break,
            }
        }
        let was_waiting = !takes_requests(is_held);
        let polled = flow.poll(cx, &mut |event| {
            let replies = match event {
                Event::Received(message) => receive(Some(*message)),
                Event::Malformed => receive(None),
                Event::Sending(_) => return,
            };
            is_held &= !replies.opens_queue;
            for reply in replies.messages {
                outgoing.push(reply.to_bytes());
            }
        });
        if was_waiting && takes_requests(is_held) {
            cx.waker().wake_by_ref();
        }
        polled
    })
    .await;
    match closed {
        Closed::Malformed(error) => FlowEnd::NotSip(error),
        _ if is_closing => {
            flow.shut_down().await;
            FlowEnd::ClosedHere
        }
        Closed::ByPeer => FlowEnd::ClosedByGateway,
        Closed::Broken(error) => FlowEnd::Broken(error),
        other => FlowEnd::Broken(io::Error::other(other)),
    }
}

/// A connection that lasts this long counts as successful. A load balancer without a server accepts a
/// connection and closes it; without a back-off the client would retry thousands of times a second.
const STAYED_MS: u64 = 100;
const REFUSED: Backoff = Backoff { first_ms: 20, ceiling_ms: 1_000 };
const ENDED_EARLY: Backoff = Backoff { first_ms: 1, ceiling_ms: STAYED_MS };

/// The failed attempts in a row.
pub(super) struct Redial {
    refused: u32,
    ended_early: u32,
}

impl Redial {
    pub const FIRST: Self = Self { refused: 0, ended_early: 0 };

    pub fn refused(&mut self) -> Duration {
        self.refused = self.refused.saturating_add(1);
        REFUSED.delay(self.refused)
    }

    /// The wait after a connection has ended: none if it lasted `STAYED_MS`.
    pub fn ended(&mut self, lasted: Duration) -> Duration {
        if lasted >= Duration::from_millis(STAYED_MS) {
            *self = Self::FIRST;
            return Duration::ZERO;
        }
        *self = Self { refused: 0, ended_early: self.ended_early.saturating_add(1) };
        ENDED_EARLY.delay(self.ended_early)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_short_connection_is_retried_after_a_pause_and_a_long_one_at_once() {
        let mut redial = Redial::FIRST;
        let mut ended = |lasted_ms| redial.ended(Duration::from_millis(lasted_ms)).as_millis();
        let short: Vec<u128> = (0..9).map(|_| ended(3)).collect();
        assert_eq!(short, [1, 2, 4, 8, 16, 32, 64, 100, 100]);
        assert_eq!(ended(STAYED_MS), 0);
        assert_eq!(ended(3), 1, "it begins again");
        let refused: Vec<u128> = (0..7).map(|_| redial.refused().as_millis()).collect();
        assert_eq!(refused, [20, 40, 80, 160, 320, 640, 1_000]);
    }
}
