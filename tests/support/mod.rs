//! Shared by the test programs: a gateway in the test's process, a node or a pair as processes, and phone systems.

#![allow(dead_code, unused_imports, reason = "each program uses its own part")]

pub mod asterisk;
pub mod asterisk_lab;
pub mod gateway;
pub mod http;
pub mod lines;
pub mod load;
pub mod memory;
pub mod node;
pub mod pair;
pub mod pbx;
pub mod programs;
pub mod retry;
mod size;
pub mod users;
pub mod voters;
pub mod wait;

pub use self::size::size;

/// Sends a signal by its name, such as `STOP`. It uses the shell's own `kill`, because a small system has no such program.
pub fn signal(pid: u32, name: &str) {
    let sent = std::process::Command::new("sh").args(["-c", &format!("kill -{name} {pid}")]).status();
    assert!(sent.unwrap().success(), "SIG{name} to process {pid}");
}
