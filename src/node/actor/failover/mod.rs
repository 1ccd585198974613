//! Moves sessions to another node, after a failure or as planned.

pub mod handover;
pub(super) mod kept_flows;
pub(crate) mod reports;
mod standby;
pub mod successor;
mod summaries;
pub mod switchover;
pub mod takeover;
