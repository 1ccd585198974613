//! Limits the memory of a running program.

use rustix::process::{Pid, Resource, Rlimit, prlimit};

/// Limits the memory that the process can allocate from now on.
///
/// `RLIMIT_DATA` also counts about 4 MB that each thread only reserves, so an idle node can need 100 MB of it. The
/// number of threads varies: leave a wide margin, and enlarge the input that must be refused.
pub fn limit_memory(pid: u32, bytes: u64) {
    let pid = Pid::from_raw(pid.try_into().unwrap()).unwrap();
    prlimit(Some(pid), Resource::Data, Rlimit { current: Some(bytes), maximum: Some(bytes) }).unwrap();
}
