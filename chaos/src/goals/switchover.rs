//! The longest pause of a user at a planned switchover, beside the time of the same command when nothing moves.

use std::time::{Duration, Instant};

use anyhow::Result;
use lyncpin_lab::pair::Addresses;
use tokio::time::sleep;

use super::place::{Build, Place, commands_during, ms_since};
use super::table::{Goal, Table, median, percentile};

const ROUNDS: usize = 5;
const CALM: Duration = Duration::from_secs(1);
const USERS: usize = 200;
/// Users who send commands all the time.
const ASKING: usize = 50;

/// In ms.
struct Round {
    calm_p99: f64,
    longest_p99: f64,
    /// The duration of the whole switchover.
    took: f64,
}

async fn round(place: &Place) -> Result<Round> {
    place.until_ready().await?;
    place.switch_over(2).await?;
    place.until_ready().await?;
    let users = &place.users[..ASKING];
    let ((), calm) = commands_during(users, sleep(CALM)).await?;
    let began = Instant::now();
    let (took, moving) = commands_during(users, async { place.switch_over(1).await.map(|()| ms_since(began)) }).await?;
    let longest = moving.into_iter().map(|of_user| percentile(of_user, 100));
    Ok(Round { calm_p99: percentile(calm.concat(), 99), longest_p99: percentile(longest, 99), took: took? })
}

pub async fn measure(builds: &[Build], table: &mut Table) -> Result<()> {
    let mut places: Vec<(Place, Vec<Round>)> = Vec::new();
    for build in builds {
        let place = Place::start(build, USERS, Addresses::free()?).await?;
        place.sign_in(&place.pair.addresses.sip).await?;
        places.push((place, Vec::new()));
    }
    for _ in 0..ROUNDS {
        for (place, rounds) in &mut places {
            rounds.push(round(place).await?);
        }
    }
    let mut add = |name, of: fn(&Round) -> f64| {
        table.add(name, Goal::None, places.iter().map(|(_, rounds)| median(rounds.iter().map(of))));
    };
    add("switchover: longest pause p99, times a normal command's p99", |round| round.longest_p99 / round.calm_p99);
    add("switchover: longest pause p99, ms", |round| round.longest_p99);
    add("switchover: until all 200 sessions have moved, ms", |round| round.took);
    Ok(())
}
