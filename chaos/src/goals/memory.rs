//! Resident memory for each signed-in user of a pair.

use std::time::Duration;

use anyhow::Result;
use lyncpin_lab::pair::Addresses;

use super::place::{Build, Place};
use super::table::{Goal, Table};
use crate::usage::memory_bytes;

const SETTLE: Duration = Duration::from_secs(3);

/// The resident memory of each voter, in KB.
async fn resident(place: &Place) -> Result<Vec<f64>> {
    tokio::time::sleep(SETTLE).await;
    place.of_voters(|pid| Some(memory_bytes(pid, "VmRSS:")? as f64 / 1_000.0))
}

pub async fn measure(builds: &[Build], users: usize, table: &mut Table) -> Result<()> {
    let mut grown = Vec::new();
    for build in builds {
        let place = Place::start(build, users, Addresses::free()?).await?;
        let before = resident(&place).await?;
        place.sign_in(&place.pair.addresses.sip[..1]).await?;
        let after = resident(&place).await?;
        grown.push([0_usize, 1, 2].map(|at| (after[at] - before[at]) / users as f64));
    }
    for (at, voter) in ["serving node", "standby", "witness"].into_iter().enumerate() {
        let name = format!("memory for a signed-in user: {voter}, KB");
        table.add(&name, Goal::None, grown.iter().map(|voters| voters[at]));
    }
    Ok(())
}
