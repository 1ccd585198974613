//! Carries a voter's [`ExclusionReason`] over its exit, in a file beside the store. The next start acts on it.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io;
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};

use super::Node;
use crate::backup;
use crate::log::identity::Identity;
use crate::log::store_folder::{self, LOST_BACKUP};
use crate::membership::node_number;
use crate::raft::Voter;
use crate::recover::{self, RecoverError};
use crate::voter_states::{Exclusion, ExclusionReason};

const EXCLUDED: &str = "excluded.json";
/// The beginnings of the names of folders that hold a former store.
const OLDER: &str = "older";
const DIVERGED: &str = "diverged";

/// It stays after its store is gone: it has the addresses of voters that a reverted machine does not know.
#[derive(Serialize, Deserialize)]
pub(super) struct Note {
    store_id: String,
    exclusion: Exclusion,
}

impl Note {
    /// `None`: there is none, or it is damaged. The other voters then decide again.
    pub fn read(folder: &Path) -> Option<Self> {
        serde_json::from_slice(&fs::read(folder.join(EXCLUDED)).ok()?).ok()
    }

    fn write(&self, folder: &Path) -> io::Result<()> {
        fs::write(folder.join(EXCLUDED), serde_json::to_vec_pretty(self)?)?;
        File::open(folder.join(EXCLUDED))?.sync_all()?;
        File::open(folder)?.sync_all()
    }

    /// By node number.
    pub fn voters(&self) -> BTreeMap<u64, Voter> {
        self.exclusion.members.iter().map(|(id, voter)| (node_number(*id), voter.clone())).collect()
    }

    /// The exclusion of this store.
    pub fn about(&self, identity: &Identity) -> Option<&Exclusion> {
        (self.store_id == identity.store_id).then_some(&self.exclusion)
    }

    /// Sets the store aside, if its voter must join again.
    pub async fn carry_out(&self, folder: &Path) -> io::Result<()> {
        let identity = Identity::read(folder).ok().flatten();
        let aside = match identity.and_then(|identity| Some(self.about(&identity)?.exclusion_reason)) {
            Some(ExclusionReason::Older) => store_folder::set_aside_as(folder, OLDER)?,
            Some(ExclusionReason::Diverged) => save_and_set_aside(folder).await?,
            Some(ExclusionReason::Replaced) | None => return Ok(()),
        };
        tracing::warn!(aside = %aside.display(), "the record store was set aside; this node copies the others' data");
        Ok(())
    }
}

/// Sets a store aside that may have changes which the cluster lacks. It moves only with a whole backup, unless it is
/// too damaged for one. Returns its new folder.
pub(super) async fn save_and_set_aside(folder: &Path) -> io::Result<PathBuf> {
    let saved = match recover::survey(folder).await {
        Ok(survey) => write_backup(&survey, folder),
        Err(RecoverError::Io(error)) if error.kind() != io::ErrorKind::InvalidData => Err(error),
        Err(error @ RecoverError::InUse) => Err(io::Error::other(error)),
        Err(_) => return store_folder::set_aside(folder),
    };
    saved.map_err(|error| {
        // Err: it was not created.
        let _ = fs::remove_file(folder.join(LOST_BACKUP));
        let folder = folder.display();
        let remedy = format!("the store in {folder} must be saved before this machine joins again; free space there");
        io::Error::new(error.kind(), format!("{remedy}: {error}"))
    })?;
    store_folder::set_aside_as(folder, DIVERGED)
}

fn write_backup(survey: &recover::Survey, folder: &Path) -> io::Result<()> {
    let mut file =
        File::options().write(true).create(true).truncate(true).mode(0o600).open(folder.join(LOST_BACKUP))?;
    backup::write_to(survey.machine.snapshot().of_site(), &mut file)?;
    file.sync_all()
}

/// The backups of the diverged stores in this folder.
pub(super) fn lost_backups(folder: &Path) -> Vec<PathBuf> {
    let entries = fs::read_dir(folder).into_iter().flatten().flatten();
    let diverged = entries.filter(|entry| entry.file_name().to_string_lossy().starts_with(DIVERGED));
    let mut backups: Vec<PathBuf> = diverged.map(|entry| entry.path().join(LOST_BACKUP)).collect();
    backups.sort();
    backups
}

/// Resolves with the reason for the exit, when the other voters have excluded this one.
pub(super) async fn until_excluded(node: &Node) -> String {
    // A replaced machine keeps running after its restart, so that its status states the reason.
    if Note::read(&node.0.folder).is_some_and(|note| note.about(node.identity()).is_some()) {
        return std::future::pending().await;
    }
    let exclusion = node.replica().until_excluded().await;
    let reason = match exclusion.exclusion_reason {
        ExclusionReason::Older => "this machine has older data than it had; at its next start it joins again",
        ExclusionReason::Diverged => {
            "the other machines lack changes that this one has; at its next start it saves them and joins again"
        }
        ExclusionReason::Replaced => "this machine was replaced or removed; switch it off",
    };
    let note = Note { store_id: node.identity().store_id.clone(), exclusion };
    // Err: the other voters decide again after the next start.
    let _ = note.write(&node.0.folder);
    reason.to_owned()
}

impl Node {
    /// Backups with committed changes that the cluster has lost. Each is listed until its folder is removed.
    pub fn lost_backups(&self) -> Vec<PathBuf> {
        // Only the folders that the start has found are looked up, so a healthy node's status never waits for its disk.
        self.0.lost_backups.iter().filter(|backup| backup.parent().is_some_and(Path::exists)).cloned().collect()
    }
}
