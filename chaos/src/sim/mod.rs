//! The simulation. One seed is one run: a plan of faults, three voters on one thread with a simulated clock, and
//! checkers that judge the recorded history.
//!
//! Nothing here waits for real time, opens a file or a socket, or uses randomness of the operating system.
//! A node runs the product's own code: flows, router, session and call actors, link actor, takeover, switchover and handover,
//! above the cluster's replica, log, failure detector and watchdog. Network, disks, front end, the link's driver and
//! the phone system are simulated.

mod alone;
pub mod batch;
mod capacity;
pub mod cli;
pub mod clocks;
mod disk;
mod disk_faults;
mod faults;
mod gateway;
mod healing;
pub mod host;
mod lasting_store;
mod lines;
mod link;
mod link_faults;
mod monitors;
pub mod net;
mod node_log;
mod notes;
mod ops;
mod pages;
mod pbx;
pub mod plan;
mod random;
mod reverts;
mod run;
pub mod run_log;
mod serve;
mod servers;
mod shrink;
mod stalls;
mod trunk;
mod users;
mod work_done;

pub use plan::{Plan, Profile};
pub use run::{Outcome, Violation, run, run_beside};
