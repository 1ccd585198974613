//! Users from a real Active Directory. The domain controller is started by `tests/active_directory/lab`, and
//! `fill.py` there says who is in it.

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
