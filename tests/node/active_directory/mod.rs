//! Users from a real Active Directory. The domain controller is started by `tests/active_directory/lab`, and
//! `fill.py` there defines its accounts.

pub mod administrator;
mod changes;
mod contacts;
mod deleted;
mod gateway;
pub mod lab;
mod log_on;
mod program;
mod reading;
mod replicas;
mod servers;
mod sign_in;
