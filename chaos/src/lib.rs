//! Chaos tests: break a pair of nodes on purpose, and judge it by what its clients and its PBX saw.
//!
//! | module | content |
//! |---|---|
//! | [`history`] | the recorded observations of a run, sealed |
//! | [`check`] | the invariants I1 to I33: pure functions over a history |
//! | [`live`] | a pair on this machine, broken while users make calls |
//! | `sim` (feature `sim`) | consensus, records and sessions on simulated time, network and disks; a seed is a run |
//! | `goals` | speed and size, beside a released version |
//! | [`report`] | one HTML file about a run |
//! | [`soak`] | repeats all of it for hours |
//! | [`tally`] | adds up runs |
//! | [`run_result`] | green, red, or invalid because the run did too little |

#![cfg_attr(not(test), deny(clippy::unwrap_used))]

pub mod check;
pub mod cli;
pub mod fault;
mod fill;
mod goals;
pub mod history;
pub mod live;
#[cfg(feature = "mutants")]
pub mod mutants;
pub mod report;
pub mod run_result;
#[cfg(feature = "sim")]
pub mod sim;
pub mod soak;
pub mod tally;
mod trunk;
mod usage;

pub use lyncpin_lab::random;
