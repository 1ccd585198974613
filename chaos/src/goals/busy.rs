//! A pair without a fault, beside processes that use all processor time. Every takeover is a false one.

use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use lyncpin_lab::pair::log_of;
use lyncpin_lab::process::{Launch, Process};

use super::machines::Machines;
use super::place::{Build, Place, Variant, command};
use super::table::{Goal, Table, percentile};

const PROCESSES: usize = 40;
const USERS: usize = 200;
const COMMAND_INTERVAL: Duration = Duration::from_millis(50);
/// A busy loop that ends with this process, also after `kill -9`.
const SPIN: &str = "while kill -0 $PPID; do :; done";
/// In its namespaces, this process and its voters have the priority of the systemd units. This returns to the usual one.
const NICER_BY: &str = "10";
const ROWS: [(&str, Goal); 6] = [
    ("false takeovers", Goal::AtMost(0.0)),
    ("moves of the address", Goal::AtMost(0.0)),
    ("leases that expired", Goal::None),
    ("commands done", Goal::None),
    ("commands refused or unanswered", Goal::None),
    ("longest command, ms", Goal::None),
];

pub async fn measure(builds: &[Build], duration: Duration, table: &mut Table) -> Result<()> {
    let mut of_builds = Vec::new();
    for build in builds {
        of_builds.push(figures(build, duration).await?);
    }
    for (at, (description, goal)) in ROWS.into_iter().enumerate() {
        let name = format!("{} s beside {PROCESSES} busy processes: {description}", duration.as_secs());
        table.add(&name, goal, of_builds.iter().map(|figures| figures[at]));
    }
    Ok(())
}

/// One for each of [`ROWS`].
async fn figures(build: &Build, duration: Duration) -> Result<[f64; 6]> {
    let place = Place::with_variant(build, USERS, Variant { has_address: true, ..Variant::default() }).await?;
    // A node without a record is not fenced for its silence, so both need users.
    let holder = place.machines.as_ref().and_then(Machines::holder).context("no node has the address")?;
    place.switch_over(holder).await?;
    for user in &place.users[..USERS / 2] {
        user.sign_out().await?;
        user.sign_in().await?;
    }
    ensure!(place.pair.sessions(1).await? > 0 && place.pair.sessions(2).await? > 0, "a node has no users");
    tokio::spawn(place.pair.keep_running());
    let before = incidents(build, &place)?;
    let (arguments, log) =
        (["-n", NICER_BY, "sh", "-c", SPIN].map(str::to_owned).into(), build.folder.join("busy.log"));
    let launch = Launch { program: "nice".into(), arguments, log, ..Launch::default() };
    let mut busy: Vec<Process> = std::iter::repeat_n(launch, PROCESSES).map(Process::new).collect();
    busy.iter_mut().try_for_each(Process::start)?;
    let (began, mut times, mut failed) = (Instant::now(), Vec::new(), 0.0);
    for (nth, user) in place.users.iter().cycle().enumerate().take_while(|_| began.elapsed() < duration) {
        if user.refresh_in().is_some_and(|left| left.is_zero()) && user.refresh().await.is_err() {
            failed += 1.0;
        }
        match command(user, (nth / USERS).is_multiple_of(2)).await {
            Ok(ms) => times.push(ms),
            Err(_) => failed += 1.0,
        }
        tokio::time::sleep(COMMAND_INTERVAL).await;
    }
    ensure!(busy.iter_mut().all(|process| process.exit_status().is_none()), "a busy process has exited");
    drop(busy);
    let after = incidents(build, &place)?;
    let [fences, restarts, leases, moves] = [0_usize, 1, 2, 3].map(|at| (after[at] - before[at]) as f64);
    // A fenced node exits, so a takeover counts even if its line is missing from the log.
    Ok([fences.max(restarts), moves, leases, times.len() as f64, failed, percentile(times, 100)])
}

/// Fences, starts, expired leases and moves of the address at both nodes so far.
fn incidents(build: &Build, place: &Place) -> Result<[usize; 4]> {
    let (mut logs, mut starts) = (String::new(), 0);
    for id in [1, 2] {
        logs += &std::fs::read_to_string(log_of(&build.folder, id))?;
        logs += &std::fs::read_to_string(build.folder.join(format!("agent{id}.log")))?;
        starts += place.pair.voter(id, |voter| voter.starts) as usize;
    }
    let lines = ["a node was fenced", "no quorum: this node does not act", "Entering MASTER STATE"];
    let [fences, leases, moves] = lines.map(|line| logs.matches(line).count());
    ensure!(moves > 0, "the log of keepalived does not show which node has the address");
    Ok([fences, starts, leases, moves])
}
