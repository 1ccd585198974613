//! The history of one node: what happened, and figures for graphs.
//!
//! Nothing waits for the disk. Entries are queued in memory until a thread has written them. While the disk is full
//! or read only, the latest ones stay in memory, and the status of the node reports the problem.

mod calls;
mod commands;
mod customers;
mod entry;
mod figures;
mod index;
mod log;
mod people;
mod recorder;
mod restored;
#[cfg(test)]
mod tests;

pub use calls::follow_calls;
pub use commands::{Action, FailedCommand};
pub use customers::{Customers, Digests, GroupFigures, Row};
pub use entry::{Entry, Kind, Query};
pub use figures::{Point, Span};
pub use people::{People, Tenure};
pub use recorder::{Figure, History};

pub use crate::clock::now_ms;
