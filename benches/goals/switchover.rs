//! The longest pause of a user at a planned switchover, beside the time of the same command when nothing moves.

use std::cell::Cell;
use std::path::PathBuf;
use std::time::{Duration, Instant};

use futures_util::future::join_all;
use lyncpin::client::RccUser;
use tokio::time::sleep;

use crate::place::{self, sign_in, switch_over, until_ready};
use crate::support::pair::Pair;
use crate::table::{Goal, Table, median, percentile};

const ROUNDS: usize = 5;
const CALM: Duration = Duration::from_secs(1);
const USERS: usize = 200;
/// Users who send commands all the time.
const ASKING: usize = 50;
const FRONT_ENDS: usize = 8;
/// Pause between two commands of a user. A session is handed over when it has no open command.
const PAUSE: Duration = Duration::from_millis(2);

/// In ms.
#[derive(Clone, Copy)]
struct Round {
    calm_p99: f64,
    longest_p99: f64,
    /// Of the whole switchover.
    took: f64,
}

fn ms_since(began: Instant) -> f64 {
    began.elapsed().as_secs_f64() * 1_000.0
}

/// Some users send commands while this happens. Returns how long it took, and the durations of the commands by user.
async fn during(users: &[RccUser], happens: impl Future<Output = ()>) -> (f64, Vec<Vec<f64>>) {
    let (is_over, began) = (Cell::new(false), Instant::now());
    let happens = async {
        happens.await;
        is_over.set(true);
        ms_since(began)
    };
    tokio::join!(happens, join_all(users.iter().take(ASKING).map(|user| commands(user, &is_over))))
}

/// Sends one command after the other until `is_over`, and one after that.
async fn commands(user: &RccUser, is_over: &Cell<bool>) -> Vec<f64> {
    let mut took = Vec::new();
    loop {
        let (began, is_last) = (Instant::now(), is_over.get());
        assert!(user.set_do_not_disturb(took.len() % 2 == 0).await.expect("answered").is_done());
        took.push(ms_since(began));
        if is_last {
            return took;
        }
        sleep(PAUSE).await;
    }
}

/// Begins and ends with all sessions at node 1.
async fn round(pair: &Pair, users: &[RccUser]) -> Round {
    until_ready(pair).await;
    let (_, calm) = during(users, sleep(CALM)).await;
    let (took, moving) = during(users, switch_over(pair, 1)).await;
    until_ready(pair).await;
    switch_over(pair, 2).await;
    let longest = moving.into_iter().map(|of_user| percentile(of_user, 100));
    Round { calm_p99: percentile(calm.concat(), 99), longest_p99: percentile(longest, 99), took }
}

pub async fn measure(builds: &[PathBuf], table: &mut Table) {
    let mut places = Vec::new();
    for build in builds {
        let mut pair = place::start(build, USERS, false).await;
        let users = pair.users(USERS, FRONT_ENDS).await;
        sign_in(&users).await;
        switch_over(&pair, 2).await;
        places.push((pair, users, Vec::new()));
    }
    for _ in 0..ROUNDS {
        for (pair, users, rounds) in &mut places {
            rounds.push(round(pair, users).await);
        }
    }
    let mut add = |name, goal, of: fn(&Round) -> f64| {
        table.add(name, goal, places.iter().map(|(.., rounds)| median(rounds.iter().map(of))));
    };
    add("switchover: longest pause p99, times a normal command's p99", Goal::AtMost(1.5), |round| {
        round.longest_p99 / round.calm_p99
    });
    add("switchover: longest pause p99, ms", Goal::None, |round| round.longest_p99);
    add("switchover: until all 200 sessions have moved, ms", Goal::None, |round| round.took);
}
