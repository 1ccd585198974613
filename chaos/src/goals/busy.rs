//! A pair without a fault, beside processes that use all processor time. Every takeover is a false one.

use std::process::Command;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use lyncpin::lab::pair::{Addresses, WITNESS, log_of};
use lyncpin::lab::process::{Launch, Process};

use super::place::{Build, Place, command};
use super::table::{Goal, Table, percentile};

const PROCESSES: usize = 40;
const USERS: usize = 200;
const COMMAND_INTERVAL: Duration = Duration::from_millis(50);
/// A busy loop that ends with this process, also after `kill -9`.
const SPIN: &str = "while kill -0 $PPID; do :; done";
const UNIT: &str = include_str!("../../../deploy/systemd/lyncpin.service");

pub async fn measure(build: &Build, duration: Duration, table: &mut Table) -> Result<()> {
    let place = Place::start(build, USERS, Addresses::free()?).await?;
    place.sign_in(&place.pair.addresses.sip).await?;
    set_priority_of_unit(&place)?;
    tokio::spawn(place.pair.keep_running());
    let before = incidents(build, &place)?;
    let (arguments, log) = (vec!["-c".to_owned(), SPIN.to_owned()], build.folder.join("busy.log"));
    let launch = Launch { program: "sh".into(), arguments, log, ..Launch::default() };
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
    let [fences, restarts, leases] = [0_usize, 1, 2].map(|at| (after[at] - before[at]) as f64);
    let name = format!("false takeovers in {} s beside {PROCESSES} busy processes", duration.as_secs());
    // A fenced node exits, so a takeover counts even if its line is missing from the log.
    table.add(&name, Goal::AtMost(0.0), [fences.max(restarts)]);
    table.add("busy machine: leases that expired", Goal::None, [leases]);
    table.add("busy machine: commands done", Goal::None, [times.len() as f64]);
    table.add("busy machine: commands refused or unanswered", Goal::None, [failed]);
    table.add("busy machine: longest command, ms", Goal::None, [percentile(times, 100)]);
    Ok(())
}

/// Linux has a priority for each thread. New threads inherit it.
fn set_priority_of_unit(place: &Place) -> Result<()> {
    let nice = UNIT.lines().find_map(|line| line.strip_prefix("Nice=")).context("the unit sets no priority")?;
    for id in 1..=WITNESS {
        let pid = place.pair.pid(id).context("a voter has exited")?;
        for thread in std::fs::read_dir(format!("/proc/{pid}/task"))? {
            let thread = thread?;
            let status = Command::new("renice").args([nice, "-p"]).arg(thread.file_name()).output()?.status;
            ensure!(status.success() || !thread.path().exists(), "only root can set the unit's priority");
        }
    }
    Ok(())
}

/// Fences, starts and expired leases of both nodes so far.
fn incidents(build: &Build, place: &Place) -> Result<[usize; 3]> {
    let (mut logs, mut starts) = (String::new(), 0);
    for id in [1, 2] {
        logs += &std::fs::read_to_string(log_of(&build.folder, id))?;
        starts += place.pair.voter(id, |voter| voter.starts) as usize;
    }
    Ok([logs.matches("a node was fenced").count(), starts, logs.matches("no quorum: this node does not act").count()])
}
