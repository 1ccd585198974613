//! `lyncpin check-phones`: logs in to each phone system as a node does, and lists what users can do with a phone.

use std::fmt;
use std::io::{self, Write};
use std::path::PathBuf;
use std::process::ExitCode;

use clap::Args;
use lyncpin_config::Config;
use lyncpin_ops::phone_check::phone_systems::{FunctionView, LinkTestView, Works};
use lyncpin_ops::phone_check::{ANSWER, check_link};
use lyncpin_people::files::UsersFileWatch;
use serde::Serialize;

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

/// The result of `check-phones`, for people and for programs.
#[derive(Debug, Serialize)]
pub struct Report {
    pub file: String,
    /// Every link logs in, and each phone can be used over every link of its phone system.
    pub works: bool,
    pub links: Vec<LinkTestView>,
    /// Requested phones that were not tried, because no link leads to their system.
    pub phones_unknown: Vec<String>,
}

impl Report {
    pub fn new(file: String, links: Vec<LinkTestView>, phones: &[String]) -> Self {
        let is_tried =
            |phone: &&String| links.iter().any(|link| link.phones.iter().any(|tried| tried.phone == **phone));
        let are_up = links.iter().all(|link| link.trouble.is_none());
        let phones_unknown: Vec<String> = phones.iter().filter(|phone| are_up && !is_tried(phone)).cloned().collect();
        let mut functions = links.iter().flat_map(|link| &link.phones).flat_map(|phone| &phone.functions);
        let works = are_up && phones_unknown.is_empty() && functions.all(FunctionView::is_possible);
        Self { file, works, links, phones_unknown }
    }
}

impl fmt::Display for Report {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for link in &self.links {
            let system = link.system.as_deref().map(|system| format!(", system {system}")).unwrap_or_default();
            writeln!(f, "{} ({}{system})", link.link, link.address)?;
            match (&link.trouble, link.logged_in_ms) {
                (Some(problem), _) => writeln!(f, "  FAILED   log in: {problem}")?,
                (None, took) => writeln!(f, "  works    log in, in {} ms", took.unwrap_or_default())?,
            }
            for phone in &link.phones {
                writeln!(f, "  phone {}", phone.phone)?;
                for (works, label) in [(Works::Yes, "works"), (Works::Offered, "offered"), (Works::Unknown, "untried")]
                {
                    let names: Vec<&str> =
                        phone.functions.iter().filter(|one| one.works == works).map(|one| one.name.as_str()).collect();
                    if !names.is_empty() {
                        writeln!(f, "    {label:<8} {}", names.join(", "))?;
                    }
                }
                for function in phone.functions.iter().filter(|one| one.works == Works::No) {
                    let label = if function.is_needed { "FAILED" } else { "missing" };
                    let problem = function.trouble.as_ref().map(ToString::to_string).unwrap_or_default();
                    writeln!(f, "    {label:<8} {}: {problem}", function.name)?;
                }
            }
            for advice in link.advice.iter().flat_map(|advice| advice.lines()) {
                writeln!(f, "  advice   {advice}")?;
            }
        }
        for phone in &self.phones_unknown {
            writeln!(f, "phone {phone} was not tried: no link leads to its system -> name another one with --system")?;
        }
        let mut functions = self.links.iter().flat_map(|link| &link.phones).flat_map(|phone| &phone.functions);
        let lacks_answer = functions.any(|function| function.name == ANSWER && function.works == Works::No);
        let end = match (self.works, self.links.iter().any(|link| !link.phones.is_empty())) {
            (true, true) if lacks_answer => "Ready: users can see, make and end calls. Some must answer at the phone.",
            (true, true) => "Ready: users can see, make, answer and end calls.",
            (true, false) => "Every link logs in. Try a phone with --phone.",
            (false, _) => "Not ready: fix what has FAILED.",
        };
        writeln!(f, "{end}")
    }
}
