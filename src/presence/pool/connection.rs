//! One open connection to a pool: messages in both directions, and nothing else.

use std::collections::VecDeque;
use std::future::poll_fn;
use std::sync::Arc;
use std::task::Poll;

use bytes::Bytes;
use lyncpin_node::transport::Stream;
use lyncpin_node::transport::flow::{Closed, Event, Flow, FlowOptions, Outgoing};
use lyncpin_proto::machine::rules::TIMER_F_MS;
use lyncpin_proto::sip::Message;
use lyncpin_proto::sip::stream::Limits;

/// A notification about 1,000 people has some 600 kB. Servers accept bodies of up to 5,000 kB.
const LIMITS: Limits = Limits { head_bytes_max: 32 * 1024, headers_max: 256, body_bytes_max: 5_000 * 1024 };

/// Why a connection ended.
#[derive(Debug, thiserror::Error)]
pub(super) enum Ended {
    #[error("the pool has closed the connection")]
    Closed,
    #[error("the connection has failed: {0}")]
    Failed(Closed),
}

pub(super) struct Connection {
    flow: Flow<Stream>,
    outgoing: Arc<Outgoing>,
    local: String,
    /// The messages of one turn of the flow. It reads on only when they are taken.
    received: VecDeque<Box<Message>>,
    closed: Option<Closed>,
}

impl Connection {
    pub fn new(stream: Stream) -> Self {
        let local = stream.local_address().map_or_else(|| "localhost".to_owned(), |address| address.to_string());
        let outgoing = Arc::<Outgoing>::default();
        let peer = stream.remote_address();
        let flow =
            Flow::new(stream, outgoing.clone(), FlowOptions { limits: LIMITS, head_timeout_ms: TIMER_F_MS }, peer);
        Self { flow, outgoing, local, received: VecDeque::new(), closed: None }
    }

    /// Our `host:port`, for Via and Contact.
    pub fn local(&self) -> String {
        self.local.clone()
    }

    /// Sends when [`Self::next`] is polled.
    pub fn send(&mut self, bytes: &[u8]) {
        self.outgoing.push(Bytes::copy_from_slice(bytes));
    }

    /// The next message. Sends at the same time. It can be dropped at any await without loss.
    pub async fn next(&mut self) -> Result<Box<Message>, Ended> {
        poll_fn(|cx| {
            if self.received.is_empty() && self.closed.is_none() {
                let polled = self.flow.poll(cx, &mut |event| {
                    if let Event::Received(message) = event {
                        self.received.push_back(message);
                    }
                });
                if let Poll::Ready(closed) = polled {
                    self.closed = Some(closed);
                }
            }
            if let Some(message) = self.received.pop_front() {
                return Poll::Ready(Ok(message));
            }
            match self.closed.take() {
                Some(Closed::ByPeer) => Poll::Ready(Err(Ended::Closed)),
                Some(closed) => Poll::Ready(Err(Ended::Failed(closed))),
                None => Poll::Pending,
            }
        })
        .await
    }
}
