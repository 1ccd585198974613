//! Resident memory for each signed-in user of a pair, and the size of a session's record.

use std::path::PathBuf;
use std::time::Duration;

use lyncpin_cluster::backup;

use crate::place::{self, users_at};
use crate::support::pair::Pair;
use crate::table::{Goal, Table, median};

const USERS: usize = 10_000;
const SETTLE: Duration = Duration::from_secs(3);

/// Of each voter, in KB.
async fn resident(pair: &Pair) -> [f64; 3] {
    tokio::time::sleep(SETTLE).await;
    [1, 2, 3].map(|id| pair.resident_bytes(id) as f64 / 1_000.0)
}

async fn record_bytes(pair: &Pair) -> f64 {
    let file = pair.folder().join("backup");
    pair.order(1, &format!("backup {}", file.display())).await;
    let records = backup::records_of(backup::read(&std::fs::read(file).expect("written")).expect("a backup"));
    median(records.iter().filter(|record| record.key.starts_with("session/")).map(|record| record.body.len() as f64))
}

/// Returns the size of a session's record in each build.
pub async fn measure(builds: &[PathBuf], table: &mut Table) -> Vec<f64> {
    let (mut grown, mut sizes) = (Vec::new(), Vec::new());
    for build in builds {
        let pair = place::start(build, USERS, false).await;
        let before = resident(&pair).await;
        let _signed_in = users_at(pair.sip_address(1), USERS).await;
        let after = resident(&pair).await;
        grown.push([0, 1, 2].map(|at| (after[at] - before[at]) / USERS as f64));
        sizes.push(record_bytes(&pair).await);
    }
    for (at, (voter, goal)) in [("serving node", 10.0), ("standby", 4.0), ("witness", 4.0)].into_iter().enumerate() {
        let name = format!("memory for a signed-in user: {voter}, KB");
        table.add(&name, Goal::AtMost(goal), grown.iter().map(|voters| voters[at]));
    }
    table.add("record of a session, bytes", Goal::None, sizes.clone());
    sizes
}
