//! Recovery without a quorum, on an operator's command: the survivor becomes a cluster of one, in a new epoch.
//! Changes that only the lost voters had are gone. Voters of the old epoch are rejected permanently.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::{Path, PathBuf};
use std::time::Duration;

use openraft::entry::RaftEntry;
use openraft::storage::{RaftLogReader, RaftLogStorage};
use openraft::{EntryPayload, Membership};

use crate::log::identity::Identity;
use crate::log::{Log, OpenError, store_folder};
use crate::machine::Machine;
use crate::raft::{LogId, SnapshotMeta, StoredMembership, Vote, Voter};
use crate::snapshot::{SnapshotImage, SnapshotStore};

/// Folder in which the recovered store is built before it replaces the old one.
const NEXT: &str = "recovering";

#[derive(Debug, thiserror::Error)]
pub enum RecoverError {
    #[error("there is no record store in {}", .0.display())]
    NoStore(PathBuf),
    #[error("a process has the store open: stop this node first")]
    InUse,
    #[error("the store is damaged ({0}) and nothing can be recovered from it; use the other node's, or a backup")]
    Damaged(String),
    #[error("this store has no membership: it never took part in a cluster")]
    NoMembership,
    #[error("the store cannot be read or written")]
    Io(#[from] io::Error),
}

impl From<OpenError> for RecoverError {
    fn from(error: OpenError) -> Self {
        match error {
            OpenError::Damaged(reason) => Self::Damaged(reason),
            OpenError::InUse => Self::InUse,
            OpenError::Io(error) => Self::Io(error),
        }
    }
}

/// The content of the survivor's store.
pub struct Survey {
    pub identity: Identity,
    /// Every voter of its last membership.
    pub voters: BTreeMap<u64, Voter>,
    /// The last entry known to be committed here. Entries up to `last` may be committed, too.
    pub committed: Option<u64>,
    pub last: Option<u64>,
    /// The records with every log entry applied, committed or not. This includes everything that was acknowledged by
    /// a majority of which only this node is left.
    pub machine: Machine,
    last_id: Option<LogId>,
}

/// Reads the store of a stopped node.
pub async fn survey(folder: &Path) -> Result<Survey, RecoverError> {
    let next = folder.join(NEXT);
    if Identity::read(folder).is_ok_and(|current| current.is_none())
        && Identity::read(&next).is_ok_and(|made| made.is_some())
    {
        // A recovery was interrupted after the old store had been moved aside.
        store_folder::take_place(&next, folder)?;
    }
    let identity = Identity::read(folder)?.ok_or_else(|| RecoverError::NoStore(folder.to_owned()))?;
    let mut log = open_when_free(folder, &identity).await?;
    let loaded = log.snapshots().load().await?;
    let (mut machine, mut membership, mut last_id) = (Machine::default(), StoredMembership::default(), None);
    if let Some((meta, image)) = loaded {
        machine = Machine::restore(image.snapshot().clone());
        (membership, last_id) = (meta.last_membership, meta.last_log_id);
    }
    let from = last_id.map_or(0, |id: LogId| id.index() + 1);
    for entry in log.try_get_log_entries(from..).await? {
        let id = entry.log_id();
        match entry.payload {
            EntryPayload::Normal(command) => {
                machine.apply(command);
            }
            EntryPayload::Membership(named) => membership = StoredMembership::new(Some(id), named),
            EntryPayload::Blank => {}
        }
        last_id = Some(id);
    }
    let committed = log.read_committed().await?.map(|id| id.index());
    close(log).await;
    let voters: BTreeMap<u64, Voter> = membership.nodes().map(|(id, voter)| (*id, voter.clone())).collect();
    if voters.is_empty() {
        return Err(RecoverError::NoMembership);
    }
    Ok(Survey { identity, voters, committed, last: last_id.map(|id| id.index()), machine, last_id })
}

/// Turns the survivor into a cluster of one. Returns the new epoch and the old store's new folder. If interrupted,
/// it leaves either the old store unchanged or the new one in its place.
pub async fn recover(folder: &Path, survey: &Survey) -> Result<(u64, PathBuf), RecoverError> {
    let Survey { identity, voters, .. } = survey;
    let local_voter = voters.get(&identity.node_id).cloned().ok_or(RecoverError::NoMembership)?;
    let last = survey.last_id.ok_or(RecoverError::NoMembership)?;
    let epoch = identity.epoch + 1;
    let next = folder.join(NEXT);
    if next.exists() {
        std::fs::remove_dir_all(&next)?;
    }
    let fresh = Identity::fresh(&identity.cluster_id, epoch, identity.node_id)?;
    let mut log = store_folder::create(&next, &fresh)?;
    let alone =
        Membership::new(vec![BTreeSet::from([identity.node_id])], BTreeMap::from([(identity.node_id, local_voter)]))
            .map_err(io::Error::other)?;
    let membership = StoredMembership::new(Some(last), alone);
    let meta = SnapshotMeta { last_log_id: Some(last), last_membership: membership };
    log.snapshots().save(meta, SnapshotImage::new(survey.machine.snapshot())).await?;
    log.purge(last).await?;
    // The next term must be later than that of the last entry. Otherwise new entries would look older than it.
    log.save_vote(&Vote::new(last.committed_leader_id().term, identity.node_id)).await?;
    close(log).await;
    let aside = store_folder::set_aside(folder)?;
    store_folder::take_place(&next, folder)?;
    Ok((epoch, aside))
}

async fn close(log: Log) {
    log.close().await;
}

async fn open_when_free(folder: &Path, identity: &Identity) -> Result<Log, OpenError> {
    for _ in 0..store_folder::IN_USE_TURNS {
        match store_folder::open(folder, identity) {
            Err(OpenError::InUse) => tokio::time::sleep(Duration::from_millis(10)).await,
            opened => return opened,
        }
    }
    Err(OpenError::InUse)
}
