//! The voters' reports on whether they can store, by name.

use std::time::Duration;

use lyncpin_cluster::health::Obstacle;
use lyncpin_cluster::node::Status;

use super::ClusterNode;

/// Why changes are not stored, although heartbeats may arrive.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum StoreProblem {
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
    pub fn store_problems(&self) -> Vec<StoreProblem> {
        let voters = self.0.node.voters();
        let name = |id: &u64| voters.get(id).map(|voter| voter.name.clone());
        let mut problems = Vec::new();
        for (id, report) in self.0.node.replica().health_reports() {
            let Some(from) = name(&id) else { continue };
            problems.extend(report.obstacle.map(|obstacle| match obstacle {
                Obstacle::DiskHangs => StoreProblem::DiskHangs(from.clone()),
                Obstacle::DiskFails => StoreProblem::DiskFails(from.clone()),
                Obstacle::Stalled => StoreProblem::Stalled(from.clone()),
            }));
            let unreached = report.unreached.iter().filter_map(name);
            problems.extend(unreached.map(|to| StoreProblem::LargePacketsLost { from: from.clone(), to }));
            let silent = report.silent.iter().filter_map(name);
            problems.extend(silent.map(|to| StoreProblem::AllPacketsLost { from: from.clone(), to }));
            let distant = report.distant.iter().filter_map(|(id, round_trip)| Some((name(id)?, *round_trip)));
            problems.extend(distant.map(|(to, round_trip)| StoreProblem::TooFar {
                from: from.clone(),
                to,
                round_trip,
            }));
        }
        problems
    }
}
