//! Users from a real Active Directory. The domain controller is started by `tests/active_directory/lab`, and
//! `fill.py` and `sites.py` there define its accounts.

pub mod administrator;
mod changes;
mod contacts;
mod deleted;
mod forests;
mod gateway;
mod hardened;
mod imports;
pub mod lab;
mod licenses;
mod log_on;
mod program;
mod reading;
mod replicas;
mod servers;
mod sign_in;
mod site;
mod two_pairs;
mod without_lync;
