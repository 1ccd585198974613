//! The folder of a store: creates, opens, moves and discards it.

use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use super::disk::{Disk, StoreDisk};
use super::files::FileDisk;
use super::fragments::{Name, put, read_one};
use super::high_water_mark::HighWaterMark;
use super::identity::{IDENTITY, MARK, STORE};
use super::migration::{self, FILES_SINCE};
use super::sled::SledDisk;
use super::{Identity, Log, Mode, codec};
use crate::mutant::{Mutant, mutant};

/// Beside a store that is set aside with changes which the cluster lacks: its users, accounts and settings.
pub(crate) const LOST_BACKUP: &str = "lost.backup";
const GIVEN_UP: &str = "given-up";
const FEATURE_LEVEL: &str = "feature-level";

/// Creates a store in a folder that has none.
pub fn create(folder: &Path, identity: &Identity) -> Result<Log, OpenError> {
    fs::create_dir_all(folder)?;
    // An empty mark may exist: an earlier start was interrupted, or is in progress and holds the store's lock.
    if !folder.join(MARK).exists() {
        HighWaterMark::create(&folder.join(MARK))?;
    }
    if let Some(parent) = folder.parent().filter(|parent| !parent.as_os_str().is_empty()) {
        File::open(parent)?.sync_all()?;
    }
    let disk = SledDisk::open(&folder.join(STORE))?;
    let mut writes = Vec::new();
    put(&mut writes, Name::Identity, &codec::encode(identity)?);
    disk.commit(&writes)?;
    identity.write(folder)?;
    open_log(folder, identity, disk, FILES_SINCE)
}

/// sled releases the lock of a closed store on another thread. So a store counts as in use only after these turns of 10 ms.
pub(crate) const IN_USE_TURNS: u32 = 200;

/// Opens the store of a folder. `Damaged`: its identity differs from the one beside it, or files are missing.
pub fn open(folder: &Path, identity: &Identity) -> Result<Log, OpenError> {
    if !folder.join(STORE).join("db").exists() {
        return Err(OpenError::Damaged("its files are gone".to_owned()));
    }
    if !folder.join(MARK).exists() {
        return Err(OpenError::Damaged("the mark file is gone".to_owned()));
    }
    let disk = SledDisk::open(&folder.join(STORE))?;
    check(&disk, identity)?;
    open_log(folder, identity, disk, feature_level(folder))
}

/// Opens the log, in files or in sled. If this feature level allows it, a log in sled is moved first.
fn open_log(folder: &Path, identity: &Identity, sled: SledDisk, feature_level: u32) -> Result<Log, OpenError> {
    let (records, sled) = (folder.join(STORE), Arc::new(sled));
    let open = |disk: Arc<dyn Disk>, mode: Mode| -> Result<Log, OpenError> {
        Log::open(disk, Some(HighWaterMark::open(&folder.join(MARK))?), mode)
    };
    if !migration::is_done(&sled)? {
        if feature_level < FILES_SINCE {
            return open(sled, Mode::Thread);
        }
        // Only a log without damage is copied.
        drop(open(sled.clone(), Mode::Inline)?);
        let copied = FileDisk::create(&records, &identity.store_id)
            .and_then(|files| migration::copy(&sled, &files).map_err(OpenError::from));
        if let Err(error) = copied {
            tracing::warn!(%error, "the log cannot be moved into files; it stays where it is until the next start");
            // The disk may be full. Err: the next start removes them.
            let _ = FileDisk::remove(&records);
            return open(sled, Mode::Thread);
        }
        migration::switch(&sled)?;
    }
    migration::clean(&sled)?;
    let files = FileDisk::open(&records, &identity.store_id)?;
    open(Arc::new(StoreDisk::new(sled, files)), Mode::Thread)
}

fn check(disk: &dyn Disk, identity: &Identity) -> Result<(), OpenError> {
    let damaged = |error: io::Error| OpenError::Damaged(format!("its identity: {error}"));
    let found = read_one(disk, Name::Identity).map_err(damaged)?;
    let Some(bytes) = found else {
        return if mutant(Mutant::DamageIgnored) {
            Ok(())
        } else {
            Err(OpenError::Damaged("it has no identity".to_owned()))
        };
    };
    let local_identity: Identity = codec::decode(&bytes).map_err(damaged)?;
    if local_identity.store_id != identity.store_id {
        return Err(OpenError::Damaged("it is another node's, or an older copy's".to_owned()));
    }
    Ok(())
}

/// Records for the next start that the cluster continued without this store, in a newer epoch.
pub(crate) fn give_up(folder: &Path, epoch: u64) -> io::Result<()> {
    fs::write(folder.join(GIVEN_UP), epoch.to_string())?;
    File::open(folder.join(GIVEN_UP))?.sync_all()
}

/// The message for the operator, if [`give_up`] was called.
pub(crate) fn given_up(folder: &Path) -> Option<String> {
    let epoch = fs::read_to_string(folder.join(GIVEN_UP)).ok()?;
    Some(format!("the cluster was recovered without this node and is in epoch {epoch} now"))
}

/// Stores the feature level that a release must support to open this store.
pub fn keep_feature_level(folder: &Path, level: u32) -> io::Result<()> {
    fs::write(folder.join(FEATURE_LEVEL), level.to_string())?;
    File::open(folder.join(FEATURE_LEVEL))?.sync_all()
}

/// The level stored by [`keep_feature_level`]; 0: none. It is stored beside the log, because a release that is too
/// old would treat a log with newer commands as damaged.
pub fn feature_level(folder: &Path) -> u32 {
    fs::read_to_string(folder.join(FEATURE_LEVEL)).ok().and_then(|level| level.parse().ok()).unwrap_or_default()
}

/// Moves a store into a folder that has none. Its identity is moved last and makes it valid.
pub(crate) fn take_place(from: &Path, folder: &Path) -> io::Result<()> {
    for name in [STORE, MARK, IDENTITY] {
        if from.join(name).exists() {
            fs::rename(from.join(name), folder.join(name))?;
        }
    }
    fs::remove_dir(from)?;
    File::open(folder)?.sync_all()
}

/// Whether the folder has only the remains of a [`create`] that has failed, for example on a full disk.
pub(crate) fn is_unused(folder: &Path) -> bool {
    let mark = HighWaterMark::open(&folder.join(MARK));
    !folder.join(IDENTITY).exists() && mark.map_or_else(|_| !folder.join(STORE).exists(), |mark| mark.is_blank())
}

/// Removes a store that was never used.
pub(crate) fn discard(folder: &Path) -> io::Result<()> {
    let unless_gone = |outcome: io::Result<()>| match outcome {
        Err(error) if error.kind() != io::ErrorKind::NotFound => Err(error),
        _ => Ok(()),
    };
    unless_gone(fs::remove_file(folder.join(IDENTITY)))?;
    unless_gone(fs::remove_file(folder.join(MARK)))?;
    unless_gone(fs::remove_dir_all(folder.join(STORE)))
}

/// Moves a damaged store aside. Returns its new folder.
pub fn set_aside(folder: &Path) -> io::Result<PathBuf> {
    set_aside_as(folder, "damaged")
}

/// Moves a store into a numbered folder of this name, and returns that.
pub(crate) fn set_aside_as(folder: &Path, kind: &str) -> io::Result<PathBuf> {
    let free = (1..).map(|n| folder.join(format!("{kind}-{n}"))).find(|path| !path.exists());
    let aside = free.ok_or_else(|| io::Error::other("no free name"))?;
    fs::create_dir_all(&aside)?;
    for name in [LOST_BACKUP, STORE, MARK, IDENTITY, GIVEN_UP, FEATURE_LEVEL] {
        match fs::rename(folder.join(name), aside.join(name)) {
            Err(error) if error.kind() != io::ErrorKind::NotFound => return Err(error),
            _ => {}
        }
    }
    Ok(aside)
}

/// Why a store cannot be opened.
#[derive(Debug, thiserror::Error)]
pub enum OpenError {
    /// The node must not vote with it. [`set_aside`], then rejoin under a new node id.
    #[error("the record store is damaged: {0}")]
    Damaged(String),
    /// One process at a time.
    #[error("the record store is open in another process")]
    InUse,
    #[error("the record store cannot be read or written")]
    Io(#[from] io::Error),
}
