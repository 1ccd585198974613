//! The time until a command is answered, when the leading node is lost and every commit needs a distant witness.

use std::time::Duration;

use anyhow::Result;
use futures_util::future::try_join_all;
use lyncpin_lab::client::RccUser;
use lyncpin_lab::pair::Addresses;
use tokio::time::sleep;

use super::place::{Build, Place, command, commands_during, until};
use super::relay;
use super::table::{Goal, Table, median, percentile};

const ROUND_TRIP_MS: u32 = 80;
const USERS: usize = 8;
/// Time for the election and the fence.
const SETTLE: Duration = Duration::from_secs(4);
const RUN: Duration = Duration::from_secs(6);
/// After this time, the event of a command has been sent and acknowledged.
const REST: Duration = Duration::from_secs(1);

/// The times of commands that follow each other at once, and of commands after a rest.
async fn times(build: &Build) -> Result<[Vec<f64>; 2]> {
    let (mut addresses, delay) = (Addresses::free()?, Duration::from_millis((ROUND_TRIP_MS / 2).into()));
    for (from, to) in [(0, 2), (1, 2), (2, 0), (2, 1)] {
        addresses.voters[from][to] = relay::start(addresses.voters[to][to], delay).await?;
    }
    let place = Place::start(&Build { pace: "wan".to_owned(), ..build.clone() }, USERS, addresses).await?;
    place.sign_in(&addresses.sip[1..]).await?;
    // As after a loss of power: no farewell, and no connection is closed.
    place.pair.signal(1, "STOP")?;
    sleep(SETTLE).await;
    until("the other node serves", async || command(&place.users[0], false).await.is_ok()).await?;
    let ((), busy) = commands_during(&place.users, sleep(RUN)).await?;
    let rested = try_join_all((0..).zip(&place.users).map(|(nth, user)| after_rest(nth, user))).await?;
    Ok([busy.concat(), rested])
}

/// The users begin at different moments, so that they do not share their commits.
async fn after_rest(nth: u32, user: &RccUser) -> Result<f64> {
    sleep(REST + Duration::from_millis(30) * nth).await;
    command(user, true).await
}

pub async fn measure(builds: &[Build], table: &mut Table) -> Result<()> {
    let mut all = Vec::new();
    for build in builds {
        all.push(times(build).await?);
    }
    let round_trips = |times: &[f64]| median(times.iter().copied()) / f64::from(ROUND_TRIP_MS);
    let name =
        format!("answer to a command; {USERS} busy users, one node lost, witness {ROUND_TRIP_MS} ms away: round trips");
    table.add(&name, Goal::None, all.iter().map(|[busy, _]| round_trips(busy)));
    let longest = all.iter().map(|[busy, _]| percentile(busy.iter().copied(), 99));
    table.add("distant witness: answer to a command p99, ms", Goal::None, longest);
    let rested = all.iter().map(|[_, rested]| round_trips(rested));
    table.add("distant witness: round trips if the user's last command is a second ago", Goal::None, rested);
    Ok(())
}
