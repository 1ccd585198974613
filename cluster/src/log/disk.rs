//! The storage under the log: keys and values, durable when `commit` returns.

use std::io;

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
