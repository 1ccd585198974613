//! One node as a process, from the view of its service manager and its administrator.

mod defaults;
mod files;
mod log_level;
mod name_servers;
mod signals;
mod sip_peers;
mod start;
mod systemd;
