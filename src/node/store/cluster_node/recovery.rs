//! Inspects and recovers the store of a stopped node.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

pub use lyncpin_cluster::recover::{self, RecoverError};
use lyncpin_core::session::Session;

use super::super::part_of;

/// The contents of a stopped node's store.
pub struct Survey(recover::Survey);

pub async fn survey(folder: &Path) -> Result<Survey, RecoverError> {
    recover::survey(folder).await.map(Survey)
}

/// Returns the new epoch, and the folder of the former store.
pub async fn recover(folder: &Path, survey: &Survey) -> Result<(u64, PathBuf), RecoverError> {
    recover::recover(folder, &survey.0).await
}

impl Survey {
    pub fn name(&self) -> String {
        let local_voter = self.0.voters.get(&self.0.identity.node_id);
        local_voter.map_or_else(|| format!("node {}", self.0.identity.node_id), |voter| voter.name.clone())
    }

    pub fn epoch(&self) -> u64 {
        self.0.identity.epoch
    }

    pub fn committed(&self) -> Option<u64> {
        self.0.committed
    }

    pub fn last(&self) -> Option<u64> {
        self.0.last
    }

    /// Name → address of every other voter.
    pub fn others(&self) -> BTreeMap<String, String> {
        let others = self.0.voters.iter().filter(|(id, _)| **id != self.0.identity.node_id);
        others.map(|(_, voter)| (voter.name.clone(), voter.address.clone())).collect()
    }

    pub fn sessions(&self) -> usize {
        self.0.machine.scan("session/").count()
    }

    /// Users with a session in this store.
    pub fn users(&self) -> impl Iterator<Item = String> {
        let sessions = self.0.machine.scan("session/");
        let read = sessions.filter_map(|record| part_of::<Session, Session>(record).ok());
        read.map(|session| session.appearance.sip)
    }
}
