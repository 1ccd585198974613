//! The features with which administrators set a site up, change it, test it and back it up.

#![cfg_attr(not(test), deny(clippy::unwrap_used, clippy::disallowed_methods))]

pub mod backup;
pub mod failover_test;
pub mod node_status;
pub mod page_certificate;
pub mod phone_check;
pub mod restart_lock;
pub mod settings;
pub mod setup;
pub mod virtual_ip;
