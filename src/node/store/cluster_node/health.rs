//! The voters' reports on whether they can store, by name.

use std::time::Duration;

use lyncpin_cluster::health::Obstacle;
use lyncpin_cluster::node::Status;

use super::ClusterNode;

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
