//! The simulation. One seed is one run: a plan of faults, three voters on one thread with a simulated clock, and
//! checkers that judge the recorded history.
//!
//! Nothing here waits for real time, opens a file or a socket, or uses randomness of the operating system.
//! The decisions are made by the product's own code: `lyncpin_cluster`'s replica, records, log, failure
//! detector and watchdog.

pub mod batch;
pub mod cli;
pub mod disk;
mod faults;
mod gateway;
mod healing;
mod hops;
pub mod host;
pub mod net;
mod notes;
mod ops;
mod pbx;
pub mod plan;
mod random;
mod relay;
mod resolve;
mod router;
mod run;
pub mod serve;
mod session;
mod shrink;
pub mod story;
mod users;
mod work_done;

pub use plan::{Plan, Profile};
pub use run::{Outcome, Violation, run};
