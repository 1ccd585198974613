//! Processor time of the voters for a question, a command and a call. That of clients and phone system does not count.

use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use futures_util::future::try_join_all;
use lyncpin_lab::client::RccUser;
use lyncpin_lab::workload::talk;

use super::place::{Build, PATIENCE, Place, Variant};
use super::table::{Goal, Table, median};
use crate::usage::processor_s;

const RUN: Duration = Duration::from_secs(2);
/// Single rounds differ by a fifth.
const ROUNDS: usize = 9;
const CALLERS: usize = 64;

/// The operation whose processor time is measured.
#[derive(Clone, Copy)]
enum Work {
    /// GetDoNotDisturb.
    Query,
    /// SetDoNotDisturb, and its event.
    Command,
    /// Dial, ring, answer and hang up, between two users.
    Call,
}

/// The cost of one operation.
#[derive(Clone, Copy)]
struct Cost {
    voters_us: f64,
    simulated_us: f64,
    per_second: f64,
}

/// Processor time of the voters and of this process so far, in us.
fn used(place: &Place) -> Result<[f64; 2]> {
    let own = processor_s(std::process::id()).context("this needs Linux")?;
    Ok([place.of_voters(processor_s)?.iter().sum::<f64>() * 1e6, own * 1e6])
}

async fn round(place: &Place, work: Work) -> Result<Cost> {
    let before = used(place)?;
    let began = Instant::now();
    let parties = place.users.chunks(if matches!(work, Work::Call) { 2 } else { 1 });
    let count: f64 = try_join_all(parties.map(|users| repeat(work, users, began + RUN))).await?.iter().sum();
    let per_second = count / began.elapsed().as_secs_f64();
    let after = used(place)?;
    Ok(Cost { voters_us: (after[0] - before[0]) / count, simulated_us: (after[1] - before[1]) / count, per_second })
}

/// Returns how often the work was done.
async fn repeat(work: Work, users: &[RccUser], until: Instant) -> Result<f64> {
    let mut count = 0_u32;
    // An even number, so that the next round's first command changes the phone, too.
    while Instant::now() < until || !count.is_multiple_of(2) {
        let reply = match work {
            Work::Query => users[0].do_not_disturb().await?,
            Work::Command => users[0].set_do_not_disturb(count.is_multiple_of(2)).await?,
            Work::Call => users[0].hang_up(&talk(&users[0], &users[1], PATIENCE).await?.0).await?,
        };
        ensure!(reply.is_done(), "a service was refused: {:?}", reply.refusal());
        if matches!(work, Work::Call) {
            for user in users.iter() {
                user.until(PATIENCE, |view| view.calls().is_empty().then_some(()))
                    .await
                    .context("a call does not end")?;
            }
        }
        count += 1;
    }
    Ok(count.into())
}

pub async fn measure(builds: &[Build], table: &mut Table) -> Result<()> {
    let mut places = Vec::new();
    for build in builds {
        places.push(Place::with_variant(build, CALLERS, Variant::default()).await?);
    }
    for (work, one, many, time_goal) in [
        (Work::Command, "command with its event", "commands", Goal::None),
        (Work::Call, "call between two users", "calls", Goal::NOT_WORSE),
        (Work::Query, "question", "questions", Goal::None),
    ] {
        let mut costs: Vec<Vec<Cost>> = vec![Vec::new(); places.len()];
        for _ in 0..ROUNDS {
            for (place, rounds) in places.iter().zip(&mut costs) {
                rounds.push(round(place, work).await?);
            }
        }
        let mut add = |name: String, goal, of: fn(&Cost) -> f64| {
            table.add(&name, goal, costs.iter().map(|rounds| median(rounds.iter().map(of))));
        };
        add(format!("{one}: processor time of all voters, us"), time_goal, |cost| cost.voters_us);
        add(format!("{one}: processor time of the simulated parts, us"), Goal::None, |cost| cost.simulated_us);
        add(format!("{many} a second through a pair"), Goal::None, |cost| cost.per_second);
    }
    Ok(())
}
