//! The disk of a store whose log is in files: sled has everything else.

use std::io;
use std::sync::Arc;

use super::disk::{Disk, Visitor, Write};
use super::files::FileDisk;
use super::fragments::IN_FILES;
use super::sled::SledDisk;

pub struct StoreDisk {
    sled: Arc<SledDisk>,
    log: FileDisk,
}

impl StoreDisk {
    pub fn new(sled: Arc<SledDisk>, log: FileDisk) -> Self {
        Self { sled, log }
    }
}

fn is_of_log(key: &[u8]) -> bool {
    IN_FILES.iter().any(|prefix| key.starts_with(prefix))
}

impl Disk for StoreDisk {
    /// A power cut can separate the log's writes from the others of a batch. Only jobs that do not wait for each other
    /// share a batch, and none needs writes of both kinds to be done together.
    fn commit(&self, writes: &[Write]) -> io::Result<()> {
        let (log, others): (Vec<&Write>, Vec<&Write>) = writes.iter().partition(|write| is_of_log(write.key()));
        if !log.is_empty() {
            self.log.write(log)?;
        }
        if others.is_empty() { Ok(()) } else { self.sled.write(others) }
    }

    fn each(&self, prefix: &[u8], see: Visitor<'_>) -> io::Result<()> {
        if is_of_log(prefix) { self.log.each(prefix, see) } else { self.sled.each(prefix, see) }
    }

    fn bytes(&self) -> u64 {
        self.sled.bytes()
    }
}
