//! Starts the service of a machine that was set up, and waits until it votes.

use std::fs::{self, OpenOptions};
use std::io::{self, Write};
use std::os::unix::fs::{MetadataExt, OpenOptionsExt};
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

use lyncpin_config::site::Merged;
use lyncpin_http::NodeView;
use lyncpin_ops::setup::HTTPS_PORT;
use lyncpin_ops::setup::token::MachineRole;

use super::SetupError;
use super::installation::{ADMIN_TOKEN, Installation};
use crate::cli::ctl::{Call, Failed, NodeOptions, read};

/// A new voter may need a whole snapshot.
const VOTING_TIMEOUT: Duration = Duration::from_secs(120);
const PAGE_SOCKET: &str = "lyncpin-page.socket";
const POLL_INTERVAL: Duration = Duration::from_millis(100);
const LINES_SHOWN: usize = 5;

/// The node or the witness of this machine, with or without systemd.
pub(super) struct Service<'a> {
    installation: &'a Installation,
    subcommand: &'static str,
    /// `None`: it runs without systemd.
    unit: Option<&'static str>,
    /// The process that this command has started without systemd.
    child: Option<Child>,
    was_started_here: bool,
}

impl<'a> Service<'a> {
    pub fn new(installation: &'a Installation) -> Self {
        let (subcommand, unit) = match installation.role {
            MachineRole::Node => ("serve", "lyncpin"),
            MachineRole::Witness => ("witness", "lyncpin-witness"),
        };
        let has_systemd = installation.is_package && Path::new("/run/systemd/system").exists();
        Self { installation, subcommand, unit: has_systemd.then_some(unit), child: None, was_started_here: false }
    }

    pub fn has_unit(&self) -> bool {
        self.unit.is_some()
    }

    pub fn print_how_to_start(&self, out: &mut impl Write) -> Result<(), Failed> {
        writeln!(out, "The files are written. Let your service manager run this, and restart it after every exit:")?;
        Ok(writeln!(out, "\n  {}\n\nThen repeat this command without --no-start.", self.command_line())?)
    }

    /// Starts the service unless it runs. Returns its admin API when it votes and has finished starting.
    pub fn start(&mut self, out: &mut impl Write) -> Result<Call, Failed> {
        let config = self.installation.config();
        let token_file = self.installation.config_dir.join(ADMIN_TOKEN);
        let call =
            Call::new(&NodeOptions { config: Some(config), token_file: Some(token_file), ..NodeOptions::default() })?;
        let status = || call.get("/api/v1/node").and_then(read::<NodeView>).ok();
        self.launch(status().is_some(), out)?;

        let started_at = Instant::now();
        while !status().is_some_and(|node| has_joined(&node)) {
            if self.has_child_exited() {
                return Err(SetupError::NotStarted { log: self.last_lines() }.into());
            }
            if started_at.elapsed() > VOTING_TIMEOUT {
                return Err(SetupError::NotVoting { log: self.last_lines() }.into());
            }
            std::thread::sleep(POLL_INTERVAL);
        }
        Ok(call)
    }

    fn has_child_exited(&mut self) -> bool {
        let Some(child) = &mut self.child else { return false };
        !matches!(child.try_wait(), Ok(None))
    }

    /// Does not wait for the start: that may need machines which have not moved yet.
    pub fn restart(&self, out: &mut impl Write) -> Result<(), Failed> {
        let Some(unit) = self.unit else {
            return Ok(writeln!(out, "Stop the service, and start it again: {}", self.command_line())?);
        };
        if !systemctl(&["restart", "--no-block", unit]) {
            return Err(SetupError::NotStarted { log: self.last_lines() }.into());
        }
        Ok(writeln!(out, "The service restarts. `lyncpin ctl status` shows the address when the pair has stored it.")?)
    }

    /// Whether it did not run before this command.
    pub fn was_started_here(&self) -> bool {
        self.was_started_here
    }

    /// Takes back [`Self::start`], also for the next boot.
    pub fn stop(&mut self) -> Result<(), SetupError> {
        if let Some(mut child) = self.child.take() {
            child.kill()?;
            child.wait()?;
        }
        match self.unit {
            Some(unit) if !systemctl(&["disable", "--now", PAGE_SOCKET, unit]) => Err(SetupError::NotStopped),
            _ => Ok(()),
        }
    }

    fn launch(&mut self, is_running: bool, out: &mut impl Write) -> Result<(), SetupError> {
        if let Some(unit) = self.unit {
            let is_active = systemctl(&["is-active", unit]);
            self.was_started_here |= !is_active;
            // lyncpin-ports.service enables the socket. This start only finds a taken port before the node does.
            if !is_active && self.needs_page_socket() && !systemctl(&["start", PAGE_SOCKET]) {
                return Err(SetupError::PagePortsTaken);
            }
            if !systemctl(&["enable", "--now", unit]) {
                return Err(SetupError::NotStarted { log: self.last_lines() });
            }
        } else if !is_running && self.child.is_none() {
            let child = self.spawn()?;
            let id = child.id();
            self.child = Some(child);
            self.was_started_here = true;
            writeln!(out, "Started process {id} without systemd. Its log is {}.", self.log())?;
            writeln!(out, "Nothing restarts it. To start it again: {}\n", self.command_line())?;
        }
        Ok(())
    }

    fn needs_page_socket(&self) -> bool {
        let page = Merged::load(&self.installation.config()).checked.config.phone_page;
        page.listen.iter().any(|listener| listener.port == HTTPS_PORT)
    }

    /// In a process group of its own, so that Ctrl-C in this terminal does not reach it.
    fn spawn(&self) -> io::Result<Child> {
        let log = OpenOptions::new().append(true).create(true).mode(0o600).open(self.log_file())?;
        let mut command = Command::new(std::env::current_exe()?);
        command.args([self.subcommand, "--config"]).arg(self.installation.config());
        if self.installation.is_package {
            let owner = fs::metadata(&self.installation.data_dir)?;
            command.uid(owner.uid()).gid(owner.gid());
        }
        command.process_group(0).stdin(Stdio::null()).stdout(Stdio::null()).stderr(log).spawn()
    }

    fn command_line(&self) -> String {
        format!("lyncpin {} --config {}", self.subcommand, self.installation.config().display())
    }

    fn log_file(&self) -> PathBuf {
        let folder = if self.installation.is_package { Path::new("/var/log") } else { &self.installation.config_dir };
        folder.join("lyncpin.log")
    }

    /// What the service has printed last, without the repetitions of its restarts.
    fn last_lines(&self) -> String {
        let read = match self.unit {
            // Not by unit: journald cannot name that of a process which has already exited.
            Some(_) => Command::new("journalctl")
                .args(["--quiet", "--output=cat", "--lines=100", "--identifier=lyncpin"])
                .output(),
            None => Command::new("tail").args(["-n", "100"]).arg(self.log_file()).output(),
        };
        let text = read.map(|read| String::from_utf8_lossy(&read.stdout).into_owned()).unwrap_or_default();

        let mut newest_first = Vec::new();
        for line in text.lines().rev() {
            if line.is_empty() || line.contains(r#""level":"INFO""#) {
                continue;
            }
            if newest_first.len() == LINES_SHOWN || newest_first.contains(&line) {
                break;
            }
            newest_first.push(line);
        }
        let mut report = format!("Its log is {}:", self.log());
        for line in newest_first.into_iter().rev() {
            report += &format!("\n  {line}");
        }
        report
    }

    fn log(&self) -> String {
        match self.unit {
            Some(unit) => format!("`journalctl -u {unit}`"),
            None => self.log_file().display().to_string(),
        }
    }
}

/// Returns whether it has succeeded.
fn systemctl(arguments: &[&str]) -> bool {
    Command::new("systemctl").arg("--quiet").args(arguments).status().is_ok_and(|status| status.success())
}

fn has_joined(node: &NodeView) -> bool {
    let votes = node.voter.as_ref().is_some_and(|voter| voter.may_act && voter.voting.contains(&voter.id));
    votes && node.service.as_ref().is_none_or(|service| !service.is_starting && !service.serves_alone)
}
