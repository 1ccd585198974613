//! `lyncpin check-directory`: reads the users from Active Directory as a node does, and shows them.

mod report;

use std::io::{self, Write};
use std::path::PathBuf;
use std::process::ExitCode;
use std::sync::Arc;
use std::time::Instant;

use clap::Args;
use lyncpin_proto::config::{Config, load, sort};
use lyncpin_site::phone_check::conversation::Trouble;
use lyncpin_users::active_directory::{attribute_faults, filter_fault};
use lyncpin_users::files::dial_plan;

use self::report::{Findings, Report, Server};
use super::installed::usual_config;
use crate::gateway;

/// Show which users Active Directory would add, and who is left out and why.
#[derive(Debug, Args)]
#[command(after_help = MORE)]
pub struct CheckDirectory {
    /// The configuration file [default: lyncpin.toml here, else the installed one].
    #[arg(default_value_os_t = usual_config(), hide_default_value = true)]
    pub file: PathBuf,
    /// Show unmasked phone numbers instead of their last two digits.
    #[arg(long)]
    pub numbers: bool,
    /// Show every user instead of the first ones.
    #[arg(long)]
    pub all: bool,
    /// Report as one JSON object, for programs. It has every user.
    #[arg(long)]
    pub json: bool,
}

const MORE: &str = "\
It reads with the settings in [active_directory], also while a node runs with the same file. Nothing is changed.

Exit status: 0 when all was read; 1 when something must be fixed.";

/// Problems that make the whole file unreadable.
pub(super) const UNREADABLE: [&str; 3] = ["unreadable", "syntax", "too_long"];

impl CheckDirectory {
    pub fn run(&self, out: &mut impl Write, err: &mut impl Write) -> io::Result<ExitCode> {
        let checked = load(&self.file);
        let mut faults: Vec<_> = checked.diagnostics.into_iter().filter(|problem| problem.is_fault()).collect();
        if let Some(fault) = filter_fault(&checked.config) {
            let line = checked.lines.of(&fault.key);
            faults.push(fault.at(line));
        }
        // Active Directory can be set up before the rest.
        faults.retain(|fault| fault.key.starts_with("active_directory") || UNREADABLE.contains(&fault.rule));
        faults.extend(attribute_faults(&checked.config));
        sort(&mut faults);
        for fault in &faults {
            writeln!(err, "{fault}")?;
        }
        if !faults.is_empty() {
            return Ok(ExitCode::FAILURE);
        }
        if !checked.config.active_directory.is_used() {
            let file = self.file.display();
            writeln!(
                err,
                "{file} names no domain controller -> add [active_directory]: see docs/features/active-directory.md"
            )?;
            return Ok(ExitCode::FAILURE);
        }

        let report = gateway::block_on(self.read(&checked.config));
        if self.json {
            writeln!(out, "{}", serde_json::to_string_pretty(&report)?)?;
        } else {
            report.write(out, self.all)?;
        }
        Ok(if report.works { ExitCode::SUCCESS } else { ExitCode::FAILURE })
    }

    async fn read(&self, config: &Config) -> Report {
        let mut directory = lyncpin_users::active_directory::poll::active_directory(config);
        // Err: `check-config` names the faults of the dial plan.
        if let Ok(plan) = dial_plan(config) {
            directory.use_dial_plan(Arc::new(plan));
        }
        let started_at = Instant::now();
        let read = directory.poll().await;
        let read_in_ms = started_at.elapsed().as_millis() as u64;
        let server = Server {
            address: directory.server().map(ToString::to_string),
            account: config.active_directory.user.clone().unwrap_or_default(),
            read_in_ms,
            sees_deleted: read.is_ok() && directory.sees_deleted().await,
        };

        let surveyed = match read {
            Ok(_) => directory.survey().await,
            Err(error) => Err(error),
        };
        let mut problems = Vec::new();
        if let Err(error) = &surveyed {
            problems.push(Trouble::new(error.to_string(), error.remedy()));
        }
        let survey = surveyed.unwrap_or_default();
        problems.extend(directory.gaps().iter().map(|gap| Trouble::new(gap.to_string(), gap.remedy())));
        // A missing group for licenses is among the gaps.
        for group in &survey.groups {
            if group.key != "licensed_group"
                && let Some(error) = &group.fault
            {
                problems.push(Trouble::new(format!("{} gives no role: {error}", group.key), error.remedy()));
            }
        }

        let people = directory.read_contacts().await.map(|people| people.len());
        let findings =
            Findings { has_lync: directory.has_lync(), reads_users: directory.reads_users(), people, survey };
        Report::new(server, findings, problems, directory.users(), directory.left_out(), self.numbers)
    }
}
