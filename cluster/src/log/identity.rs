//! Which node and cluster a store belongs to.
//!
//! The identity is kept twice: in the store and in a file beside it. If they differ, the node does
//! not vote with the store.

use std::fs::{self, File};
use std::io;
use std::path::Path;

use serde::{Deserialize, Serialize};

use super::high_water_mark::HighWaterMark;
pub use super::store_folder::OpenError;

pub(super) const IDENTITY: &str = "identity.json";
pub(super) const MARK: &str = "mark";
pub(super) const STORE: &str = "records";

/// The cluster and node that a store belongs to.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Identity {
    pub cluster_id: String,
    /// Rises when a cluster is recovered by force. From then on, voters of older epochs are rejected.
    pub epoch: u64,
    pub node_id: u64,
    /// Random, drawn when the store was created.
    pub store_id: String,
}

/// The content of the identity file.
#[derive(Serialize, Deserialize)]
struct IdentityFile {
    #[serde(flatten)]
    identity: Identity,
    checksum: u32,
}

impl Identity {
    /// Creates the identity of a new store.
    pub fn fresh(cluster_id: &str, epoch: u64, node_id: u64) -> io::Result<Self> {
        let bits = || getrandom::u64().map_err(|error| io::Error::other(error.to_string()));
        let store_id = format!("{:016x}{:016x}", bits()?, bits()?);
        Ok(Self { cluster_id: cluster_id.to_owned(), epoch, node_id, store_id })
    }

    /// The identity of the store in this folder; `None`: there is no store.
    pub fn read(folder: &Path) -> Result<Option<Self>, OpenError> {
        match fs::read(folder.join(IDENTITY)) {
            Ok(bytes) => {
                let kept: IdentityFile = serde_json::from_slice(&bytes)
                    .map_err(|reason| OpenError::Damaged(format!("{IDENTITY} cannot be read: {reason}")))?;
                if kept.checksum != kept.identity.checksum() {
                    return Err(OpenError::Damaged(format!("{IDENTITY} does not match its checksum")));
                }
                Ok(Some(kept.identity))
            }
            Err(error) if error.kind() == io::ErrorKind::NotFound => {
                let is_store = folder.join(STORE).exists() || folder.join(MARK).exists();
                if is_store && !is_unfinished(folder)? {
                    return Err(OpenError::Damaged(format!("{IDENTITY} is missing")));
                }
                Ok(None)
            }
            Err(error) => Err(error.into()),
        }
    }

    fn checksum(&self) -> u32 {
        let Self { cluster_id, epoch, node_id, store_id } = self;
        crc32fast::hash(format!("{cluster_id} {epoch} {node_id} {store_id}").as_bytes())
    }

    /// Writes the file atomically.
    pub(crate) fn write(&self, folder: &Path) -> io::Result<()> {
        let next = folder.join("identity.next");
        fs::write(
            &next,
            serde_json::to_vec_pretty(&IdentityFile { checksum: self.checksum(), identity: self.clone() })?,
        )?;
        File::open(&next)?.sync_all()?;
        fs::rename(&next, folder.join(IDENTITY))?;
        File::open(folder)?.sync_all()
    }
}

/// Whether a store was created but never used: the identity is written last, after an empty mark.
fn is_unfinished(folder: &Path) -> Result<bool, OpenError> {
    Ok(folder.join(MARK).exists() && HighWaterMark::open(&folder.join(MARK))?.is_blank())
}
