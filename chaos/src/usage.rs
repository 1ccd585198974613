//! Processor time, memory and disk space that a process uses. `None`: the process has exited.

use std::fs;
use std::os::unix::fs::MetadataExt;
use std::path::Path;

/// Clock ticks in `/proc/PID/stat`.
const TICKS_PER_S: f64 = 100.0;
/// The unit of `st_blocks`.
const BLOCK_BYTES: u64 = 512;

/// Processor time since the start of the process.
pub fn processor_s(pid: u32) -> Option<f64> {
    let stat = fs::read_to_string(format!("/proc/{pid}/stat")).ok()?;
    // The program's name may contain any character. After it, utime and stime are the 12th and 13th fields.
    let fields = stat.rsplit(')').next()?.split_whitespace().skip(11).take(2);
    fields.map(|field| Some(field.parse::<f64>().ok()? / TICKS_PER_S)).sum()
}

/// A size in `/proc/PID/status`, such as `VmRSS:`.
pub fn memory_bytes(pid: u32, name: &str) -> Option<u64> {
    Some(number(&fs::read_to_string(format!("/proc/{pid}/status")).ok()?, name)? * 1024)
}

/// A number in the text of `/proc/PID/status`.
pub fn number(status: &str, name: &str) -> Option<u64> {
    status.lines().find_map(|line| line.strip_prefix(name)?.split_whitespace().next()?.parse().ok())
}

/// The space of all files below a folder.
pub fn disk_bytes(folder: &Path) -> u64 {
    let size = |entry: fs::DirEntry| match entry.metadata() {
        Ok(found) if found.is_dir() => disk_bytes(&entry.path()),
        Ok(found) => found.blocks() * BLOCK_BYTES,
        // It was removed meanwhile.
        Err(_) => 0,
    };
    fs::read_dir(folder).into_iter().flatten().flatten().map(size).sum()
}
