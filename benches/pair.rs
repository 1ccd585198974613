//! A whole INFO round trip through two nodes and a witness as real processes. A question needs no commit. For a
//! command, one commit stores the request before the PBX gets it, and one the answer before the client gets it. If the
//! PBX reports the change, that event and the client's answer to it need two more. Clients, PBX and all three voters
//! share the machine's cores and its disk.
//!
//! `BESIDE=/path/to/lyncpin` measures another build in the same run: both take turns in each round.

#[allow(dead_code, reason = "the goals use the rest")]
#[path = "goals/place.rs"]
mod place;
#[path = "../tests/support/mod.rs"]
mod support;

use std::path::PathBuf;
use std::time::{Duration, Instant};

use futures_util::future::join_all;
use lyncpin::client::RccUser;
use support::pair;

const RUN: Duration = Duration::from_secs(2);
const ROUNDS: usize = 3;
const USERS: [usize; 3] = [1, 64, 1_000];
/// Answers and events for all users at once can be more than a node queues for one connection.
const FRONT_ENDS: usize = 4;

#[derive(Clone, Copy)]
enum Asked {
    Set,
    Get,
}

/// The duration of each round trip, in microseconds.
async fn one(user: &RccUser, asked: Asked, until: Instant) -> Vec<u128> {
    let mut took = Vec::new();
    while Instant::now() < until {
        let began = Instant::now();
        let reply = match asked {
            Asked::Set => user.set_do_not_disturb(took.len() % 2 == 0).await,
            Asked::Get => user.do_not_disturb().await,
        };
        assert!(reply.expect("answered").is_done());
        took.push(began.elapsed().as_micros());
    }
    took
}

/// Round trips a second, p50 and p99.
async fn round(users: &[RccUser], asked: Asked) -> (u128, u128, u128) {
    let began = Instant::now();
    let mut took = join_all(users.iter().map(|user| one(user, asked, began + RUN))).await.concat();
    took.sort_unstable();
    let at = |per_cent: usize| took[(took.len() - 1) * per_cent / 100];
    (took.len() as u128 * 1_000 / began.elapsed().as_millis(), at(50), at(99))
}

fn main() {
    let mut builds = vec![("this", PathBuf::from(env!("CARGO_BIN_EXE_lyncpin")))];
    builds.extend(std::env::var_os("BESIDE").map(|other| ("beside", other.into())));
    pair::run(async {
        let mut places = Vec::new();
        for (_, program) in &builds {
            let pair = place::start(program, USERS[2], false).await;
            let front_ends = join_all([(); FRONT_ENDS].map(|()| place::front_end_at(pair.sip_address(1)))).await;
            let users: Vec<RccUser> =
                (0..USERS[2]).map(|n| front_ends[n % FRONT_ENDS].user(pair::account(n))).collect();
            place::sign_in(&users).await;
            places.push((users, front_ends, pair));
        }
        println!("| operation | users | build | operations/s | p50, us | p99, us |\n|---|---|---|---|---|---|");
        for (name, asked) in [("GetDoNotDisturb", Asked::Get), ("SetDoNotDisturb and its event", Asked::Set)] {
            for count in USERS {
                let mut rounds = vec![Vec::new(); places.len()];
                for _ in 0..ROUNDS {
                    for ((users, ..), rounds) in places.iter().zip(&mut rounds) {
                        rounds.push(round(&users[..count], asked).await);
                    }
                }
                for ((build, _), mut rounds) in builds.iter().zip(rounds) {
                    rounds.sort_unstable();
                    let (rate, p50, p99) = rounds[ROUNDS / 2];
                    println!("| {name} | {count} | {build} | {rate} | {p50} | {p99} |");
                }
            }
        }
    });
}
