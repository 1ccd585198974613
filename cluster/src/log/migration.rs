//! Moves the log of a store from sled to files, at the first start after the cluster's feature level allows it.
//!
//! ```text
//!   in sled ──copy──▶ in sled, with a copy in files ──switch──▶ in files, with remains in sled ──clean──▶ in files
//! ```
//!
//! The switch is one batch of sled. If a start is interrupted before it, the next one copies the log again; after it, the
//! next one removes the remains.

use std::io;

use super::disk::{Disk, Write};
use super::files::FileDisk;
use super::fragments::{IN_FILES, Name, delete, put, read_one};
use super::sled::SledDisk;
use super::store_folder::OpenError;

/// The feature level from which on the log is in files. Versions of lower levels cannot read them.
pub const FILES_SINCE: u32 = 3;
/// The size of a copied batch, and the number of keys that are removed at once.
const BATCH_BYTES: usize = 1024 * 1024;
const BATCH_KEYS: usize = 1024;

/// Whether the log is in files. If there is a vote in sled, an older version has begun a log there, because the one in
/// the files was never used.
pub(crate) fn is_done(sled: &SledDisk) -> Result<bool, OpenError> {
    let has = |name| read_one(sled, name).map(|found| found.is_some()).map_err(unreadable);
    Ok(has(Name::LogInFiles)? && !has(Name::Vote)?)
}

/// Copies the log into files that have none yet.
pub fn copy(sled: &SledDisk, files: &FileDisk) -> io::Result<()> {
    let (mut some, mut bytes) = (Vec::new(), 0);
    for prefix in IN_FILES {
        sled.each(prefix, &mut |key, value| {
            some.push(Write::Put(key.to_vec(), value.to_vec()));
            bytes += value.len();
            if bytes < BATCH_BYTES {
                return Ok(());
            }
            bytes = 0;
            files.commit(&std::mem::take(&mut some))
        })?;
    }
    if some.is_empty() { Ok(()) } else { files.commit(&some) }
}

/// From now on the log in the files counts. Without the vote, an older version takes the store for damaged and does not
/// vote with it.
pub fn switch(sled: &SledDisk) -> io::Result<()> {
    let mut writes = Vec::new();
    put(&mut writes, Name::LogInFiles, &[]);
    delete(&mut writes, Name::Vote, 1);
    sled.commit(&writes)
}

/// Removes what sled still has of the log.
pub fn clean(sled: &SledDisk) -> Result<(), OpenError> {
    let mut remains = Vec::new();
    for prefix in IN_FILES {
        let found = sled.each(prefix, &mut |key, _| {
            remains.push(Write::Delete(key.to_vec()));
            Ok(())
        });
        found.map_err(unreadable)?;
    }
    remains.chunks(BATCH_KEYS).try_for_each(|some| sled.commit(some))?;
    Ok(())
}

fn unreadable(error: io::Error) -> OpenError {
    OpenError::Damaged(format!("the place of its log: {error}"))
}
