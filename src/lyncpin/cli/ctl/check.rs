//! `lyncpin ctl check`: the verdict, with the output and the exit status of a Nagios plugin.

use std::io::{self, Write};
use std::process::ExitCode;
use std::sync::mpsc;
use std::time::Duration;

use clap::Args;
use lyncpin_http::{ClusterView, HealthStatus, Level};
use serde_json::json;

use super::call::{Call, NodeOptions};
use super::table::printable;
use super::{Failed, exit_status, read};
use crate::cli::duration;

const UNKNOWN: u8 = 3;

/// For monitoring: exit with 0 if all is well, 1 for a warning, 2 if critical, 3 if the node cannot be asked.
#[derive(Debug, Args)]
pub struct Check {
    /// Wait this long for the node.
    #[arg(long, value_name = "TIME", value_parser = duration::parse, default_value = "8s")]
    timeout: Duration,
}

impl Check {
    pub(super) fn run(&self, node: &NodeOptions, as_json: bool, out: &mut impl Write) -> io::Result<ExitCode> {
        let health = match Call::new(node).and_then(|call| self.request_in_time(call)) {
            Ok(health) => health,
            Err(Failed::Reason(reason)) if !as_json => {
                writeln!(out, "LYNCPIN UNKNOWN - {}", plugin_text(&reason))?;
                return Ok(UNKNOWN.into());
            }
            Err(failed) => {
                return exit_status(Err(failed), "ctl", as_json, out, &mut io::sink()).map(|_| UNKNOWN.into());
            }
        };
        if as_json {
            writeln!(out, "{:#}", json!(health))?;
        } else {
            report(&health, out)?;
        }
        Ok(ExitCode::from(match health.level {
            Level::Ok => 0,
            Level::Warn => 1,
            Level::Bad => 2,
        }))
    }

    /// One time-out for all requests. After it, the thread ends with the process.
    fn request_in_time(&self, call: Call) -> Result<HealthStatus, Failed> {
        let (reply, answer) = mpsc::sync_channel(1);
        std::thread::spawn(move || drop(reply.send(send_request(call))));
        let late = |_| Failed::Reason(format!("the node has not answered within {} s", self.timeout.as_secs()));
        answer.recv_timeout(self.timeout).map_err(late)?
    }
}

fn send_request(call: Call) -> Result<HealthStatus, Failed> {
    let node = read(call.get("/api/v1/node")?)?;
    let cluster = call.get_if_any("/api/v1/cluster")?.map(read::<ClusterView>).transpose()?;
    Ok(HealthStatus::new(&node, cluster.as_ref()))
}

fn report(health: &HealthStatus, out: &mut impl Write) -> io::Result<()> {
    let HealthStatus { level, headline, message, problems, sessions, calls, .. } = health;
    let figures = format!("sessions={sessions} calls={calls} problems={}", problems.len());
    writeln!(out, "LYNCPIN {} - {} | {figures}\n{}", level.label(), plugin_text(headline), plugin_text(message))?;
    for problem in problems {
        let (message, remedy) = (plugin_text(&problem.to_string()), plugin_text(&problem.remedy));
        writeln!(out, "{}: {message}\n  -> {remedy}", problem.level.label())?;
    }
    Ok(())
}

/// A `|` would begin the performance data.
fn plugin_text(text: &str) -> String {
    printable(text).replace('|', "/")
}
