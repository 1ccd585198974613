//! The flows of this node: [`run`] gives the loop of `transport` its queue and shows its messages to the traces.

pub mod connection;
pub mod outbound;

use lyncpin_cluster::mutant::{Mutant, mutant};
use lyncpin_proto::sip::Message;
use tokio::io::{AsyncRead, AsyncWrite};

use crate::actor::node::flows::FlowHandle;
pub use crate::actor::node::flows::FlowOptions;
use crate::trace::Tap;
pub(crate) use crate::transport::flow::WRITE_TIMEOUT_MS;
use crate::transport::flow::{Closed, Event, Flow};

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
pub(crate) async fn run<S>(
    stream: S,
    handle: &FlowHandle,
    mut options: FlowOptions,
    tap: &Tap,
    on_message: impl FnMut(Box<Message>),
) -> FlowEnd
where
    S: AsyncRead + AsyncWrite + Unpin,
{
    if mutant(Mutant::HeadUnbounded) {
        options.limits.head_bytes_max = usize::MAX;
    }
    let mut flow = Flow::new(stream, handle.outgoing.clone(), options, Some(handle.peer));
    run_flow(&mut flow, handle, tap, on_message).await
}

/// Runs a flow until it ends, like [`run`]. If the future is dropped, the flow can be run again, and loses nothing.
pub async fn run_flow<S: AsyncRead + AsyncWrite + Unpin>(
    flow: &mut Flow<S>,
    handle: &FlowHandle,
    tap: &Tap,
    mut on_message: impl FnMut(Box<Message>),
) -> FlowEnd {
    let on_event = |event: Event<'_>| match event {
        Event::Received(message) => {
            tap.received(|| handle.ends(), &message);
            on_message(message);
        }
        Event::Sending(bytes) => tap.sent(|| handle.ends(), bytes),
        Event::Malformed => {}
    };
    match flow.run(on_event).await {
        Closed::ByPeer => FlowEnd::ClosedByPeer,
        Closed::ByUs => FlowEnd::ClosedByUs,
        Closed::Malformed(_) => FlowEnd::Malformed,
        Closed::HeadTimeout => FlowEnd::HeadTimeout,
        Closed::WriteTimeout => FlowEnd::WriteTimeout,
        Closed::TooSlow => FlowEnd::TooSlow,
        Closed::Broken(_) => FlowEnd::Broken,
    }
}
