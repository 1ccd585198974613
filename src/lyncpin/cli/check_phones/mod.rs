//! `lyncpin check-phones`: logs in to each phone system as a node does, and lists what users can do with a phone.

mod report;

use std::io::{self, Write};
use std::path::PathBuf;
use std::process::ExitCode;

use clap::Args;
use lyncpin_proto::config::Config;
use lyncpin_site::phone_check::check_link;
use lyncpin_site::phone_check::view::LinkTestView;
use lyncpin_users::files::UsersFileWatch;

use self::report::Report;
use super::check_config;
use super::installed::usual_config;
use crate::gateway;

/// Log in to each phone system, name missing permissions, and list what users will be able to do with a phone.
#[derive(Debug, Args)]
#[command(after_help = MORE)]
pub struct CheckPhones {
    /// The configuration file [default: lyncpin.toml here, else the installed one].
    #[arg(default_value_os_t = usual_config(), hide_default_value = true)]
    pub file: PathBuf,
    /// A phone to try, as the phone system names it: 5101, SEP001122334455. May be given several times.
    #[arg(long = "phone", value_name = "PHONE")]
    pub phones: Vec<String>,
    /// Call each phone from this one: it rings for two seconds, answers, holds, resumes and hangs up.
    #[arg(long, value_name = "PHONE", requires = "phones")]
    pub ring_from: Option<String>,
    /// The phone system of the phones, if there are several and no user has them yet.
    #[arg(long, value_name = "NAME")]
    pub system: Option<String>,
    /// Report as one JSON object, for programs.
    #[arg(long)]
    pub json: bool,
}

const MORE: &str = "\
It connects with the links of the configuration, also while a node runs with the same file. No phone rings without --ring-from.

Exit status: 0 when every link logs in and users can see, make, answer and end calls; 1 when something must be fixed.";

impl CheckPhones {
    pub fn run(&self, out: &mut impl Write, err: &mut impl Write) -> io::Result<ExitCode> {
        let (checked, config, users_file) = check_config::Report::read(&self.file);
        let users_file = match users_file {
            Some(users_file) if checked.is_good() => users_file,
            _ => {
                err.write_all(checked.to_string().as_bytes())?;
                return Ok(ExitCode::FAILURE);
            }
        };
        if config.cti.is_empty() {
            writeln!(
                err,
                "{} has no [[cti]] link -> add one: docs/phone-systems/overview.md shows it for each phone system",
                self.file.display()
            )?;
            return Ok(ExitCode::FAILURE);
        }
        let report = gateway::block_on(self.check_links(&config, &users_file));
        if self.json {
            writeln!(out, "{}", serde_json::to_string_pretty(&report)?)?;
        } else {
            write!(out, "{report}")?;
        }
        Ok(if report.works { ExitCode::SUCCESS } else { ExitCode::FAILURE })
    }

    /// Checks one link after the other. With two links at once, a phone would ring twice.
    async fn check_links(&self, config: &Config, users_file: &UsersFileWatch) -> Report {
        let mut links: Vec<LinkTestView> = Vec::new();
        for link in &config.cti {
            let system = config.system_of(link);
            let is_called = !links.iter().any(|earlier| earlier.system == system && earlier.trouble.is_none());
            let ring_from = if is_called { self.ring_from.as_deref() } else { None };
            let phones = self.phones.iter().filter(|phone| self.is_of(phone, system.as_deref(), config, users_file));
            links.push(check_link(link, system.clone(), phones, ring_from).await);
        }
        Report::new(self.file.display().to_string(), links, &self.phones)
    }

    /// Whether a phone belongs to this system: by `--system`, else by its users, else every system counts.
    fn is_of(&self, phone: &str, system: Option<&str>, config: &Config, user_list: &UsersFileWatch) -> bool {
        if self.system.is_some() {
            return config.system_named(self.system.as_deref()).as_deref() == system;
        }
        let user_list = user_list.current();
        let user_systems: Vec<_> = user_list
            .systems()
            .into_iter()
            .filter(|system| user_list.line_of_device(phone, *system).is_some())
            .collect();
        user_systems.is_empty() || user_systems.contains(&system)
    }
}
