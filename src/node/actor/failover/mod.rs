//! Moves sessions to another node, after a failure or as planned.

pub(crate) mod following;
pub mod handover;
pub(crate) mod lost_link;
mod offers;
pub(crate) mod phone_moves;
pub(crate) mod reports;
pub(crate) mod standby;
mod summaries;
pub mod switchover;
pub mod takeover;
