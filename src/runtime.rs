//! Tasks and random numbers for the actors. In the simulator they run on the task set of their simulated node, and
//! depend only on the seed.

pub use lyncpin_cluster::runtime::{blocking, random, spawn};
