//! Shared by the test programs and the benchmarks: a gateway in the test's process, a pair as processes, a real Asterisk.

#![allow(dead_code, unused_imports, reason = "each program uses its own part")]

pub mod asterisk;
pub mod asterisk_lab;
pub mod gateway;
pub mod http;
pub mod lines;
pub mod load;
pub mod memory;
pub mod pair;
pub mod programs;
pub mod retry;
pub mod users;
pub mod voters;
pub mod wait;

/// The size of a costly test. `LYNCPIN_LONG` selects the larger one, as `.ci/long` does.
pub fn size(usual: usize, long: usize) -> usize {
    if std::env::var_os("LYNCPIN_LONG").is_some() { long } else { usual }
}

/// Sends a signal by its name, such as `STOP`. It uses the shell's own `kill`, because a small system has no such program.
pub fn signal(pid: u32, name: &str) {
    let sent = std::process::Command::new("sh").args(["-c", &format!("kill -{name} {pid}")]).status();
    assert!(sent.unwrap().success(), "SIG{name} to process {pid}");
}
