//! Traces: shows one user's SIP and CSTA messages to an administrator, and copies all SIP messages to a
//! collector.
//!
//! Actors pass each message to [`Tap`]. If there is neither a trace nor a collector, this costs one load. A
//! trace never delays an actor: if its reader is too slow, lines are dropped, and the reader receives their
//! number.

mod hep;
mod mask;
mod pcap;
pub mod recording;
mod tap;
#[cfg(test)]
mod tests;

use std::net::SocketAddr;

pub use hep::{Collector, packet};
pub use mask::{masked, masked_head, masked_xml, strictly_masked};
pub use pcap::Capture;
pub use tap::{Direction, Filter, Line, LineKind, TRACE_LINES_MAX, Tap, TooMany, Tracing};

/// The two ends of a flow.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Ends {
    pub flow: u64,
    /// `None`: the flow belongs to another node or is in memory.
    pub local: Option<SocketAddr>,
    pub peer: SocketAddr,
    pub is_secure: bool,
}
