//! `lyncpin link`: the acceptance test, the results of services, and recordings.

use std::fs::File;
use std::io::{self, BufRead, IsTerminal, Read, Write};
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::Duration;

use clap::{Args, Subcommand};
use lyncpin_config::create_private;
use lyncpin_cti::recording::{Entry, Kind, RECORDING_BYTES_MAX, Replayed, replay};
use lyncpin_ops::phone_check::acceptance::{AcceptanceRequest, AcceptanceView, StepResult, StepView};
use lyncpin_ops::phone_check::phone_systems::ServiceResultsView;
use serde_json::json;

use super::ctl::{Call, Failed, Method, NodeOptions, escaped, exit_status, print_json, printable, read, table};
use super::duration;

const ACCEPTANCE: &str = "/api/v1/acceptance";
const POLL_INTERVAL: Duration = Duration::from_millis(200);

const EXAMPLES: &str = "\
Examples:
  lyncpin link test 5101 5102 5103
  lyncpin link record cm1 transfer.jsonl --for 5m";

/// The arguments of `lyncpin link`.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub(crate) struct Link {
    #[command(flatten)]
    node: NodeOptions,
    #[command(subcommand)]
    action: Action,
}

/// A subcommand of `lyncpin link`.
#[derive(Debug, Subcommand)]
enum Action {
    /// The acceptance test: try every service with real calls between three phones.
    Test {
        /// The extensions of three users, or their mail or SIP addresses. The first phone is tested.
        #[arg(num_args = 3, required = true, value_name = "PHONE")]
        phones: Vec<String>,
        /// Do not ask before the phones ring.
        #[arg(long)]
        yes: bool,
        /// Report as JSON, for programs.
        #[arg(long, requires = "yes")]
        json: bool,
    },
    /// Stop a running acceptance test. Ctrl-C does not, because the node runs it.
    Stop,
    /// How often each service was done and refused, with the last reason.
    Services,
    /// Write the messages of a link and of the clients to a file, with substitutes for numbers and names.
    Record {
        /// The name of the link.
        link: String,
        /// The file to write.
        file: PathBuf,
        /// At most 10m. Ctrl-C ends it earlier.
        #[arg(long = "for", value_name = "TIME", default_value = "2m", value_parser = duration::parse)]
        length: Duration,
    },
    /// Show what Lyncpin reads in a recording, and fail if it cannot read a message. Needs no node.
    Replay {
        /// The recording.
        file: PathBuf,
    },
}

impl Link {
    pub fn run(&self, out: &mut impl Write, err: &mut impl Write) -> io::Result<ExitCode> {
        exit_status(self.execute(out), "link", matches!(self.action, Action::Test { json: true, .. }), out, err)
    }

    fn execute(&self, out: &mut impl Write) -> Result<(), Failed> {
        let call = || Call::new(&self.node);
        match &self.action {
            Action::Test { phones, yes, json } => {
                let view = if *json {
                    test(&call()?, phones, true, &mut io::sink())
                } else {
                    test(&call()?, phones, *yes, out)
                }?;
                if *json { print_json(out, &json!(view)) } else { show_results(&view, out) }?;
                if view.has_passed { Ok(()) } else { Err(Failed::Reported) }
            }
            Action::Stop => {
                let answer = call()?.send(Method::Delete, ACCEPTANCE, &[])?;
                Ok(writeln!(out, "{}", answer["done"].as_str().unwrap_or_default())?)
            }
            Action::Services => show_services(read(call()?.get("/api/v1/services")?)?, out),
            Action::Record { link, file, length } => record(&call()?, link, file, *length, out),
            Action::Replay { file } => show_replay(file, out),
        }
    }
}

fn test(
    call: &Call,
    phones: &[String],
    is_confirmed: bool,
    progress: &mut impl Write,
) -> Result<AcceptanceView, Failed> {
    let begin = |dry_run| {
        let request = json!(AcceptanceRequest { phones: phones.to_vec(), dry_run });
        read::<AcceptanceView>(call.send(Method::Post, ACCEPTANCE, request.to_string().as_bytes())?)
    };
    let mut view = begin(!is_confirmed)?;
    writeln!(progress, "In this test, {}.", printable(&view.message))?;
    if !is_confirmed {
        let mut answer = String::new();
        if io::stdin().is_terminal() {
            writeln!(progress, "Begin? [y/N]")?;
            io::stdin().read_line(&mut answer)?;
        }
        if !["y", "yes"].contains(&answer.trim().to_lowercase().as_str()) {
            return Err(Failed::Reason("no phone has rung; answer y, or add --yes".to_owned()));
        }
        view = begin(false)?;
    }
    writeln!(progress, "`lyncpin link stop` ends it early.")?;
    while view.is_running {
        std::thread::sleep(POLL_INTERVAL);
        let before = std::mem::replace(&mut view, read(call.get(ACCEPTANCE)?)?);
        if view.is_running && view.message != before.message {
            writeln!(progress, "  {}", printable(&view.message))?;
        }
    }
    if view.message.is_empty() {
        return Err(Failed::Reason("the node has restarted during the test; hang up at the three phones".to_owned()));
    }
    Ok(view)
}

fn show_results(view: &AcceptanceView, out: &mut impl Write) -> Result<(), Failed> {
    let row = |StepView { name, result, trouble }: &StepView| {
        let result = match result {
            StepResult::Works => "works",
            StepResult::Accepted => "accepted",
            StepResult::Fails => "FAILS",
            StepResult::NotOffered => "not offered",
            StepResult::NotTried => "not tried",
        };
        vec![name.clone(), result.to_owned(), trouble.as_ref().map(ToString::to_string).unwrap_or_default()]
    };
    writeln!(out)?;
    table(out, &["SERVICE", "RESULT", ""], &Vec::from_iter(view.steps.iter().map(row)))?;
    writeln!(out)?;
    for line in view.numbers.iter().chain([&view.message]) {
        writeln!(out, "{}", printable(line))?;
    }
    Ok(())
}

fn show_services(all: Vec<ServiceResultsView>, out: &mut impl Write) -> Result<(), Failed> {
    let row = |ServiceResultsView { link, node, service, done, refused, unanswered, last_refusal }| {
        let last_refusal = last_refusal.map(|trouble| trouble.to_string()).unwrap_or_default();
        vec![link, service, node, done.to_string(), refused.to_string(), unanswered.to_string(), last_refusal]
    };
    let head = ["LINK", "SERVICE", "NODE", "DONE", "REFUSED", "UNANSWERED", "LAST REFUSAL"];
    Ok(table(out, &head, &Vec::from_iter(all.into_iter().map(row)))?)
}

fn about(path: &Path, error: impl std::fmt::Display) -> Failed {
    Failed::Reason(format!("{}: {error}", path.display()))
}

/// Each line is written at once, so Ctrl-C leaves a whole file.
fn record(call: &Call, link: &str, path: &Path, length: Duration, out: &mut impl Write) -> Result<(), Failed> {
    let request = json!({ "for_s": length.as_secs() }).to_string();
    let stream = call.stream(&format!("/api/v1/links/{}/recording", escaped(link)), request.as_bytes())?;
    let mut file = create_private(path).map_err(|error| about(path, error))?;
    writeln!(out, "Recording for {} s, or until Ctrl-C. Now repeat what has failed.", length.as_secs())?;
    for line in stream.lines().map_while(Result::ok) {
        let Ok(Entry { kind, text, .. }) = serde_json::from_str(&line) else { continue };
        file.write_all((line + "\n").as_bytes()).map_err(|error| about(path, error))?;
        if kind == Kind::Ended {
            return Ok(writeln!(out, "The recording is in {}; {text}.", path.display())?);
        }
    }
    Err(about(path, "the node has ended the recording early"))
}

fn show_replay(path: &Path, out: &mut impl Write) -> Result<(), Failed> {
    let mut text = String::new();
    let reading = File::open(path).and_then(|file| file.take(2 * RECORDING_BYTES_MAX as u64).read_to_string(&mut text));
    reading.map_err(|error| about(path, error))?;
    let Replayed { read, unreadable } = replay(&text).map_err(|error| about(path, error))?;
    for line in &read {
        writeln!(out, "{line}")?;
    }
    for line in &unreadable {
        writeln!(out, "UNREADABLE {}", printable(line))?;
    }
    if unreadable.is_empty() { Ok(()) } else { Err(Failed::Reported) }
}
