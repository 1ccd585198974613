//! Limits the memory of a running program.

use rustix::process::{Pid, Resource, Rlimit, prlimit};

/// Limits the memory that the process can allocate from now on.
pub fn limit_memory(pid: u32, bytes: u64) {
    let pid = Pid::from_raw(pid.try_into().unwrap()).unwrap();
    prlimit(Some(pid), Resource::Data, Rlimit { current: Some(bytes), maximum: Some(bytes) }).unwrap();
}
