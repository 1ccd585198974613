//! Moves sessions to another node, after a failure or as planned.

pub mod handover;
mod lookouts;
pub(crate) mod reports;
pub mod successor;
mod summaries;
pub mod switchover;
pub mod takeover;
