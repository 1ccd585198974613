//! A decrypted file that has a path and is on no disk.

use std::fs::File;
use std::io::{self, Write};
use std::os::fd::AsRawFd;
use std::sync::{Arc, Weak};

use parking_lot::Mutex;
use rustix::fs::{MemfdFlags, memfd_create};

/// Its path is valid in this process, until it is dropped.
pub(super) struct MemoryFile {
    file: File,
    content: Vec<u8>,
}

impl MemoryFile {
    /// The same content has the same path, so two configurations can be compared.
    pub fn of(content: Vec<u8>) -> io::Result<Arc<Self>> {
        static OPEN: Mutex<Vec<Weak<MemoryFile>>> = Mutex::new(Vec::new());
        let mut open = OPEN.lock();
        open.retain(|file| file.strong_count() > 0);
        if let Some(same) = open.iter().filter_map(Weak::upgrade).find(|file| file.content == content) {
            return Ok(same);
        }
        let mut file = File::from(memfd_create("setting", MemfdFlags::CLOEXEC)?);
        file.write_all(&content)?;
        let file = Arc::new(Self { file, content });
        open.push(Arc::downgrade(&file));
        Ok(file)
    }

    pub fn path(&self) -> String {
        format!("/proc/self/fd/{}", self.file.as_raw_fd())
    }
}
