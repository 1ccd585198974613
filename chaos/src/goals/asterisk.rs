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

pub fn measure(builds: &[Build], users: usize, table: &mut Table) -> Result<()> {
    ensure!(shell::is_root(), "this part needs root");
    ensure!(users <= USERS_MAX, "this part has at most {USERS_MAX} users");
    let mut of_builds = Vec::new();
    for build in builds {
        of_builds.push(rows(build, users).context(build.name)?);
    }
    for (at, Row { name, calls, diallers, .. }) in of_builds[0].iter().enumerate() {
        let mut add = |what: &str, goal, of: fn(&Row) -> f64| {
            let values = of_builds.iter().map(|rows| rows.get(at).map_or(f64::NAN, of));
            table.add(&format!("{users} phones at two Asterisks, {name}: {what}"), goal, values);
        };
        add(&format!("calls never shown, of {calls}"), Goal::AtMost(0.0), |row| row.never_shown.into());
        add("latest call shown, s", Goal::AtMost(LATEST_CALL_S), |row| row.latest_s.unwrap_or(f64::NAN));
        let cannot_dial = |row: &Row| f64::from(row.diallers - row.have_dialled);
        add(&format!("users who cannot dial, of {diallers}"), Goal::AtMost(0.0), cannot_dial);
        add("AMI actions", Goal::None, |row| row.actions.into());
    }
    Ok(())
}

/// The job has a network of its own. Its output is kept in the build's folder.
fn rows(build: &Build, users: usize) -> Result<Vec<Row>> {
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
    Ok(rows.map(serde_json::from_str).collect::<Result<_, _>>()?)
}
