//! The storage under the log, on a disk or in memory: keys and values, durable when `commit` returns.

use std::collections::BTreeMap;
use std::io;
use std::sync::Arc;

use parking_lot::{Mutex, MutexGuard};

use super::files::FileDisk;
use super::fragments::IN_FILES;
use super::sled::SledDisk;

/// One change of a batch.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Write {
    Put(Vec<u8>, Vec<u8>),
    Delete(Vec<u8>),
}

impl Write {
    pub(crate) fn key(&self) -> &[u8] {
        let (Self::Put(key, _) | Self::Delete(key)) = self;
        key
    }
}

/// Receives a key and its value.
pub type Visitor<'a> = &'a mut dyn FnMut(&[u8], &[u8]) -> io::Result<()>;

pub trait Disk: Send + Sync + 'static {
    /// Carries out a batch in order. After it has returned, a power cut cannot undo it. After an error the
    /// disk is not written again.
    fn commit(&self, writes: &[Write]) -> io::Result<()>;

    /// Calls `see` with each pair whose key begins with `prefix`, in order of keys, until the first error.
    fn each(&self, prefix: &[u8], see: Visitor<'_>) -> io::Result<()>;

    /// Size on disk.
    fn bytes(&self) -> u64;
}

// A disk in memory, for simulations and tests. Committed data outlives its log; nothing else does.

/// Clones share the disk.
#[derive(Clone, Debug, Default)]
pub struct MemoryDisk(Arc<Mutex<BTreeMap<Vec<u8>, Vec<u8>>>>);

impl MemoryDisk {
    fn pairs(&self) -> MutexGuard<'_, BTreeMap<Vec<u8>, Vec<u8>>> {
        self.0.lock()
    }
}

impl Disk for MemoryDisk {
    fn commit(&self, writes: &[Write]) -> io::Result<()> {
        let mut pairs = self.pairs();
        for write in writes {
            match write {
                Write::Put(key, value) => pairs.insert(key.clone(), value.clone()),
                Write::Delete(key) => pairs.remove(key),
            };
        }
        Ok(())
    }

    fn each(&self, prefix: &[u8], see: Visitor<'_>) -> io::Result<()> {
        let pairs = self.pairs();
        let mut found = pairs.range(prefix.to_vec()..).take_while(|(key, _)| key.starts_with(prefix));
        found.try_for_each(|(key, value)| see(key, value))
    }

    fn bytes(&self) -> u64 {
        self.pairs().iter().map(|(key, value)| (key.len() + value.len()) as u64).sum()
    }
}

/// The disk of a store whose log is in files: sled has everything else.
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
