//! The free space that a machine keeps for its store.

use std::io;
use std::path::Path;

const FREE_BYTES_MIN: u64 = 64 << 20;
const FREE_INODES_MIN: u64 = 256;

/// Fails with [`io::ErrorKind::StorageFull`] if the disk of `folder` has too little space left after `bytes` more.
pub fn require_space(folder: &Path, bytes: u64) -> io::Result<()> {
    let disk = rustix::fs::statvfs(folder)?;
    let needed = FREE_BYTES_MIN + bytes;
    if disk.f_bavail.saturating_mul(disk.f_frsize) < needed {
        return Err(io::Error::new(io::ErrorKind::StorageFull, format!("less than {} MB are free", needed >> 20)));
    }
    // A file system without a fixed number of inodes, such as Btrfs, reports none.
    if disk.f_files > 0 && disk.f_favail < FREE_INODES_MIN {
        return Err(io::Error::new(io::ErrorKind::StorageFull, format!("less than {FREE_INODES_MIN} inodes are free")));
    }
    Ok(())
}
