//! Moves sessions to another node, after a failure or as planned.

pub(crate) mod following;
pub mod handover;
pub(super) mod kept_flows;
pub(crate) mod lost_link;
mod offers;
pub(crate) mod phone_moves;
pub(crate) mod reports;
mod separate_server;
pub(crate) mod standby;
pub mod successor;
mod summaries;
pub mod switchover;
pub mod takeover;
