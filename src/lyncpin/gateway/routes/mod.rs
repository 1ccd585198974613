//! The routes of the node as a whole. Those of a feature are in its folder.

pub mod commands;
pub mod customers;
pub mod history;
pub mod log_level;
pub mod status;
pub mod trace;
