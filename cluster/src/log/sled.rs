//! The store on sled 0.34. No other file uses sled.
//!
//! sled's `flush` calls `sync_file_range`, which neither writes file sizes nor empties the disk's cache:
//! 15 of 15 power cuts lost everything (measured). So each batch is followed by an `fdatasync`, and
//! sled's own flushing is off.
//!
//! A damaged file makes sled panic while it opens, so it opens on a separate thread.

use std::fs::{self, File};
use std::io;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::{Path, PathBuf};

use super::disk::{Disk, Visitor, Write};
use super::store_folder::OpenError;
use crate::mutant::{Mutant, mutant};

const CACHE_BYTES: u64 = 64 * 1024 * 1024;

/// Makes a file's bytes durable.
pub type Sync = Box<dyn Fn(&File) -> io::Result<()> + Send + std::marker::Sync>;

pub struct SledDisk {
    db: sled::Db,
    file: File,
    folder: PathBuf,
    sync: Sync,
}

impl SledDisk {
    pub fn open(folder: &Path) -> Result<Self, OpenError> {
        Self::open_with(folder, Box::new(File::sync_data))
    }

    /// With another sync function, for tests.
    pub fn open_with(folder: &Path, sync: Sync) -> Result<Self, OpenError> {
        fs::create_dir_all(folder)?;
        let path = folder.to_owned();
        let opening = std::thread::Builder::new().name("sled".into()).spawn(move || {
            let config = sled::Config::new().path(path).cache_capacity(CACHE_BYTES).flush_every_ms(None);
            config.open()
        })?;
        let db = match opening.join() {
            Ok(Ok(db)) => db,
            Ok(Err(sled::Error::Io(error))) if error.to_string().contains("acquire lock") => {
                return Err(OpenError::InUse);
            }
            Ok(Err(sled::Error::Io(error))) if !is_of_damage(&error) => return Err(error.into()),
            Ok(Err(error)) => return Err(OpenError::Damaged(error.to_string())),
            Err(_) => return Err(OpenError::Damaged("sled panicked while it opened it".to_owned())),
        };
        let file = File::open(folder.join("db"))?;
        // The files themselves must survive a power cut, not only their content.
        file.sync_all()?;
        File::open(folder)?.sync_all()?;
        if let Some(parent) = folder.parent() {
            File::open(parent)?.sync_all()?;
        }
        Ok(Self { db, file, folder: folder.to_owned(), sync })
    }
}

/// Turns a panic into an error: sled panics whenever it reads a damaged page.
fn catch_panic<T>(work: impl FnOnce() -> io::Result<T>) -> io::Result<T> {
    catch_unwind(AssertUnwindSafe(work))
        .unwrap_or_else(|_| Err(io::Error::new(io::ErrorKind::InvalidData, "sled panicked over a page it cannot read")))
}

impl Disk for SledDisk {
    fn commit(&self, writes: &[Write]) -> io::Result<()> {
        self.write(writes)
    }

    fn each(&self, prefix: &[u8], see: Visitor<'_>) -> io::Result<()> {
        catch_panic(|| {
            self.db.scan_prefix(prefix).try_for_each(|pair| {
                let (key, value) = pair.map_err(failed)?;
                see(&key, &value)
            })
        })
    }

    /// Includes the log's files, which are in the same folder.
    fn bytes(&self) -> u64 {
        let sizes = fs::read_dir(&self.folder).into_iter().flatten().filter_map(|entry| entry.ok()?.metadata().ok());
        sizes.map(|metadata| metadata.len()).sum()
    }
}

impl SledDisk {
    /// Writes one batch, with the guarantees of [`Disk::commit`].
    pub(super) fn write<'a>(&self, writes: impl IntoIterator<Item = &'a Write>) -> io::Result<()> {
        let mut batch = sled::Batch::default();
        for write in writes {
            match write {
                Write::Put(key, value) => batch.insert(key.as_slice(), value.as_slice()),
                Write::Delete(key) => batch.remove(key.as_slice()),
            }
        }
        catch_panic(|| {
            self.db.apply_batch(batch).map_err(failed)?;
            self.db.flush().map_err(failed)?;
            if mutant(Mutant::NoFsync) {
                return Ok(());
            }
            (self.sync)(&self.file)
        })
    }
}

/// Whether the cause is a damaged file, not an unreadable disk.
fn is_of_damage(error: &io::Error) -> bool {
    use io::ErrorKind::{InvalidData, InvalidInput, UnexpectedEof};
    matches!(error.kind(), InvalidData | InvalidInput | UnexpectedEof)
}

fn failed(error: sled::Error) -> io::Error {
    match error {
        sled::Error::Io(error) => error,
        other => io::Error::other(other),
    }
}

#[cfg(test)]
mod tests {
    use std::os::fd::OwnedFd;

    use super::*;

    /// The power-cut tests in `tests/records/log.rs` use their own sync function; this test covers the one in production. A
    /// pipe cannot be synced, which only a real call detects (fsync(2): EINVAL; sled's own call gives ESPIPE).
    #[test]
    fn a_store_is_synced_by_the_kernels_own_call() {
        let folder = tempfile::tempdir().unwrap();
        let disk = SledDisk::open(folder.path()).unwrap();
        let (pipe, _other_end) = io::pipe().unwrap();
        let refused = (disk.sync)(&File::from(OwnedFd::from(pipe)));
        assert_eq!(refused.map_err(|error| error.kind()), Err(io::ErrorKind::InvalidInput));
    }
}
