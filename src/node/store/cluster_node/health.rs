//! What the voters report about each other: whether they can store, were reverted, or were killed.

use std::path::PathBuf;
use std::sync::atomic::Ordering;
use std::time::Duration;

use lyncpin_cluster::health::Obstacle;
use lyncpin_cluster::node::Status;
use lyncpin_cluster::stop_notice::ExitMessage;
use lyncpin_cluster::voter_states::ExclusionReason;
pub use lyncpin_cluster::voter_states::PeerFault;
use serde::{Deserialize, Serialize};

use super::{ClusterNode, ClusterNodeError, certificates};

/// Why changes are not stored, although heartbeats may arrive.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum StoreFault {
    DiskHangs(String),
    DiskFails(String),
    Stalled(String),
    LargePacketsLost {
        from: String,
        to: String,
    },
    /// Both machines reach this one, so they would miss each other only after its loss.
    AllPacketsLost {
        from: String,
        to: String,
    },
    /// The lease would expire if one of them needed the other.
    TooFar {
        from: String,
        to: String,
        round_trip: Duration,
    },
}

impl ClusterNode {
    /// Whether a commit could wait for seconds, if it needed the other voter. `own` must be read before `other`.
    pub fn is_far_behind(&self, other: &Status, own: &Status) -> bool {
        self.0.node.is_far_behind(other, own)
    }

    /// The store problems of all voters. Their reports are small, so they also arrive if the answers to status requests
    /// do not.
    pub fn store_faults(&self) -> Vec<StoreFault> {
        let voters = self.0.node.voters();
        let name = |id: &u64| voters.get(id).map(|voter| voter.name.clone());
        let mut faults = Vec::new();
        for (id, report) in self.0.node.replica().health_reports() {
            let Some(from) = name(&id) else { continue };
            faults.extend(report.obstacle.map(|obstacle| match obstacle {
                Obstacle::DiskHangs => StoreFault::DiskHangs(from.clone()),
                Obstacle::DiskFails => StoreFault::DiskFails(from.clone()),
                Obstacle::Stalled => StoreFault::Stalled(from.clone()),
            }));
            let unreached = report.unreached.iter().filter_map(name);
            faults.extend(unreached.map(|to| StoreFault::LargePacketsLost { from: from.clone(), to }));
            let silent = report.silent.iter().filter_map(name);
            faults.extend(silent.map(|to| StoreFault::AllPacketsLost { from: from.clone(), to }));
            let distant = report.distant.iter().filter_map(|(id, round_trip)| Some((name(id)?, *round_trip)));
            faults.extend(distant.map(|(to, round_trip)| StoreFault::TooFar { from: from.clone(), to, round_trip }));
        }
        faults
    }
}

/// All the watcher needs. Changes with the membership and the certificates.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ExitNotice {
    exit_message: ExitMessage,
    /// Certificate, key and authority; `None`: every voter is on this machine.
    tls: Option<[PathBuf; 3]>,
    /// How often those files were read again.
    reloads: usize,
}

impl ClusterNode {
    /// `None`: this node has not joined yet.
    pub fn exit_notice(&self) -> Option<ExitNotice> {
        let exit_message = self.0.node.exit_message()?;
        let reloads = self.0.reloads.load(Ordering::Relaxed);
        let tls = match self.certificate_failure() {
            Some(_) => certificates::copied(&self.0.tls, &self.0.copies),
            None => self.0.tls.clone(),
        };
        Some(ExitNotice { exit_message, tls, reloads })
    }
}

impl ExitNotice {
    /// Notifies the other nodes once `ended` confirms that the process has exited.
    pub async fn send_after(&self, ended: impl Future<Output = bool>) -> Result<(), ClusterNodeError> {
        self.exit_message.send_after(certificates::load(&self.tls)?, ended).await;
        Ok(())
    }
}

// The voter's findings about stores that went back in time, and about replaced machines.

impl ClusterNode {
    /// Whether the pair has replaced or removed this machine. It must serve no user then.
    pub fn is_replaced(&self) -> bool {
        self.0.node.replica().exclusion_reason() == Some(ExclusionReason::Replaced)
    }

    pub fn peer_faults(&self) -> Vec<PeerFault> {
        self.0.node.replica().peer_faults()
    }

    /// The names of the voters that have lost their data, and have not joined again.
    pub fn emptied_voters(&self) -> Vec<String> {
        let node = &self.0.node;
        let is_emptied = |id: u64| id != node.id() && node.links().to(id).is_some_and(|link| link.has_lost_its_store());
        node.voters().into_iter().filter(|(id, _)| is_emptied(*id)).map(|(_, voter)| voter.name).collect()
    }

    /// Backups with changes that the pair has lost, and that only this machine had.
    pub fn lost_backups(&self) -> Vec<PathBuf> {
        self.0.node.lost_backups()
    }
}
