//! Messages and decisions: parsers, and transcripts of sessions and trunk calls. No socket, no process and no clock.

mod csta;
mod session_flows;
mod sip;
#[path = "../support/size.rs"]
mod size;
mod trunk_flows;
