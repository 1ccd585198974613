//! What users notice when a real Asterisk fails over to its spare. `tests/systems/spare_goal.py` makes the calls.

use std::path::Path;
use std::process::{Command, Stdio};

use anyhow::{Context, Result, ensure};
use serde::Deserialize;

use super::place::Build;
use super::table::{Goal, Table};
use crate::live::shell;

/// The dial plan of the Asterisks has no further extensions.
const USERS_MAX: usize = 3_000;
const LATEST_CALL_S: f64 = 0.5;
const IN_SERVICE_S: f64 = 2.0;
const ACTIONS_PER_PHONE: f64 = 5.0;

/// The figures of one state of the servers, or of one fault.
#[derive(Deserialize)]
struct Row {
    name: String,
    calls: u32,
    never_shown: u32,
    /// From the phone's ringing until Lync shows the call. `None`: no call was shown.
    latest_s: Option<f64>,
    diallers: u32,
    have_dialled: u32,
    /// Of both nodes to both servers, without heartbeats.
    actions: u32,
}

/// The figures of what belongs to the whole office.
#[derive(Deserialize)]
struct Office {
    /// They wait or are parked at the spare, after the primary's restart.
    customers: u32,
    /// On the pages of both nodes.
    customers_seen: u32,
    /// `None`: no customer was seen.
    latest_seen_s: Option<f64>,
    forwardings: u32,
    forwardings_held: u32,
    /// During a graceful stop of the primary.
    diallers: u32,
    have_dialled: u32,
    /// From a restart of the primary until the last client is in service. `None`: one has stayed out of service.
    in_service_s: Option<f64>,
    /// After a node's restart, at the server that gets more. Without heartbeats and the front desk's readings.
    actions_per_phone: f64,
}

pub fn measure(builds: &[Build], users: usize, table: &mut Table) -> Result<()> {
    ensure!(shell::is_root(), "this part needs root");
    ensure!(users <= USERS_MAX, "this part has at most {USERS_MAX} users");
    let (mut of_builds, mut offices) = (Vec::new(), Vec::new());
    for build in builds {
        let (rows, office) = figures(build, users).context(build.name)?;
        of_builds.push(rows);
        offices.push(office);
    }
    for (at, Row { name, calls, diallers, .. }) in of_builds[0].iter().enumerate() {
        let mut add = |description: &str, goal, of: fn(&Row) -> f64| {
            let values = of_builds.iter().map(|rows| rows.get(at).map_or(f64::NAN, of));
            table.add(&format!("{users} phones at two Asterisks, {name}: {description}"), goal, values);
        };
        add(&format!("calls never shown, of {calls}"), Goal::AtMost(0.0), |row| row.never_shown.into());
        add("latest call shown, s", Goal::AtMost(LATEST_CALL_S), |row| row.latest_s.unwrap_or(f64::NAN));
        let cannot_dial = |row: &Row| f64::from(row.diallers - row.have_dialled);
        add(&format!("users who cannot dial, of {diallers}"), Goal::AtMost(0.0), cannot_dial);
        add("AMI actions", Goal::None, |row| row.actions.into());
    }
    add_office(&offices, users, table);
    Ok(())
}

fn add_office(offices: &[Office], users: usize, table: &mut Table) {
    let Office { customers, forwardings, diallers, .. } = offices[0];
    let mut add = |description: &str, at_most, of: fn(&Office) -> f64| {
        table.add(
            &format!("{users} phones at two Asterisks, {description}"),
            Goal::AtMost(at_most),
            offices.iter().map(of),
        );
    };
    let description = format!("the primary is back: waiting and parked customers never seen, of {customers}");
    add(&description, 0.0, |office| f64::from(office.customers - office.customers_seen));
    add("the primary is back: latest customer seen, s", LATEST_CALL_S, |office| {
        office.latest_seen_s.unwrap_or(f64::NAN)
    });
    let description = format!("the primary is killed: forwardings lost, of {forwardings}");
    add(&description, 0.0, |office| f64::from(office.forwardings - office.forwardings_held));
    let description = format!("the primary stops gracefully: users who cannot dial, of {diallers}");
    add(&description, 0.0, |office| f64::from(office.diallers - office.have_dialled));
    add("the primary restarts: last client in service, s", IN_SERVICE_S, |office| {
        office.in_service_s.unwrap_or(f64::NAN)
    });
    add("a node restarts: AMI actions for each phone", ACTIONS_PER_PHONE, |office| office.actions_per_phone);
}

/// The job has a network of its own. Its output is kept in the build's folder.
fn figures(build: &Build, users: usize) -> Result<(Vec<Row>, Office)> {
    std::fs::create_dir_all(&build.folder)?;
    let job = Command::new(Path::new(env!("CARGO_MANIFEST_DIR")).join("../tests/run"))
        .args(["systems", "spare_goal"])
        .env("LYNCPIN", &build.program)
        .env("USERS", users.to_string())
        .env("PACE", &build.pace)
        .stderr(Stdio::inherit())
        .output()
        .context("this part needs the project's sources")?;
    let printed = String::from_utf8_lossy(&job.stdout);
    std::fs::write(build.folder.join("job.log"), &*printed)?;
    ensure!(job.status.success(), "`tests/run systems spare_goal` has failed");
    let rows = printed.lines().filter_map(|line| line.strip_prefix("row "));
    let office =
        printed.lines().find_map(|line| line.strip_prefix("office ")).context("the job has no line `office`")?;
    Ok((rows.map(serde_json::from_str).collect::<Result<_, _>>()?, serde_json::from_str(office)?))
}
