//! The laboratory: simulated parts for trials and tests without a PBX, Lync or a load balancer.

#![cfg_attr(not(test), deny(clippy::unwrap_used, clippy::disallowed_methods))]

pub mod accounts;
pub mod balancer;
pub mod client;
pub mod embedded;
pub mod graph;
pub mod icws;
pub mod lines;
pub mod load_generator;
pub mod pair;
pub mod pbx;
pub mod pbx_control;
pub mod pool;
pub mod process;
pub mod random;
pub mod trunk;
pub mod users;
pub mod views;
pub mod webhook_receiver;
pub mod workload;
