//! `lyncpin check-directory`: reads the users from Active Directory as a node does, and shows them.

use std::collections::BTreeMap;
use std::io::{self, Write};
use std::path::PathBuf;
use std::process::ExitCode;
use std::sync::Arc;
use std::time::Instant;

use clap::Args;
use lyncpin_config::{Config, load, sort};
use lyncpin_core::people::user_list::ListedUser;
use lyncpin_node::trace::masked;
use lyncpin_ops::phone_check::conversation::Trouble;
use lyncpin_people::active_directory::{self, Survey, attribute_faults, filter_fault};
use lyncpin_people::files::dial_plan;
use lyncpin_protocol::text::counted;
use serde::Serialize;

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
        let mut directory = lyncpin_people::active_directory::poll::active_directory(config);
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

/// Users that are shown without `--all`, and accounts that are left out for the same reason.
const ROWS_MAX: usize = 5;

#[derive(Debug, Serialize)]
pub struct Report {
    /// Nothing must be fixed.
    pub works: bool,
    pub server: Server,
    /// The first trouble.
    pub trouble: Option<Trouble>,
    pub more_troubles: Vec<Trouble>,
    #[serde(flatten)]
    pub findings: Findings,
    pub users: Vec<User>,
    pub left_out: Vec<LeftOut>,
}

#[derive(Debug, Serialize)]
pub struct Server {
    /// `None`: no domain controller could be read.
    pub address: Option<String>,
    pub account: String,
    pub read_in_ms: u64,
    /// Deletions cost little then, also in a large domain.
    pub sees_deleted: bool,
}

/// How the site is built.
#[derive(Debug, Serialize)]
pub struct Findings {
    pub has_lync: bool,
    pub reads_users: bool,
    /// In the phone book. `None`: they are not read.
    pub people: Option<usize>,
    #[serde(flatten)]
    pub survey: Survey,
}

#[derive(Debug, Serialize)]
pub struct User {
    pub user: String,
    pub name: String,
    pub line: String,
    pub device: String,
    pub is_licensed: bool,
}

/// An account with remote call control that cannot control a phone.
#[derive(Debug, Serialize)]
pub struct LeftOut {
    pub user: String,
    #[serde(flatten)]
    pub trouble: Trouble,
}

impl Report {
    pub fn new<'u>(
        server: Server,
        findings: Findings,
        problems: Vec<Trouble>,
        users: impl Iterator<Item = &'u ListedUser>,
        left_out: impl Iterator<Item = &'u active_directory::LeftOut>,
        shows_numbers: bool,
    ) -> Self {
        let number = |text: &str| if shows_numbers { text.to_owned() } else { masked(text) };
        let user = |user: &ListedUser| User {
            user: user.appearance.sip.clone(),
            name: user.person.name.clone(),
            line: number(&user.appearance.line),
            device: number(&user.appearance.device),
            is_licensed: user.appearance.licensed,
        };
        let mut users: Vec<User> = users.map(user).collect();
        users.sort_by(|a, b| a.user.cmp(&b.user));
        let left_out = left_out.map(|account| LeftOut {
            user: account.user.clone(),
            trouble: Trouble::new(account.why.to_string(), account.why.remedy()),
        });
        let mut left_out: Vec<LeftOut> = left_out.collect();
        left_out.sort_by(|a, b| a.user.cmp(&b.user));
        let mut problems = problems.into_iter();
        let problem = problems.next().or_else(|| {
            let hint = if findings.has_lync {
                "enable remote call control in Lync: docs/features/lync.md"
            } else {
                "check filter"
            };
            (users.is_empty() && findings.reads_users).then(|| Trouble::new("no user can control a phone", hint))
        });
        Self {
            works: problem.is_none(),
            server,
            trouble: problem,
            more_troubles: problems.collect(),
            findings,
            users,
            left_out,
        }
    }

    pub fn write(&self, out: &mut impl Write, shows_all: bool) -> io::Result<()> {
        let Server { address, account, read_in_ms, sees_deleted } = &self.server;
        if let Some(address) = address {
            writeln!(out, "{address}, read as {} in {read_in_ms} ms", printable(account))?;
        }
        if *sees_deleted {
            writeln!(out, "deleted accounts are visible to this account")?;
        }
        self.findings.write(out)?;
        let rows_max = if shows_all { usize::MAX } else { ROWS_MAX };
        if !self.users.is_empty() {
            let licensed = self.users.iter().filter(|user| user.is_licensed).count();
            writeln!(out, "\n{}, {licensed} of them may sign in", counted(self.users.len(), "user"))?;
            for user in self.users.iter().take(rows_max) {
                let barred = if user.is_licensed { "" } else { "  may not sign in" };
                let [sip, name] = [&user.user, &user.name].map(|text| printable(text));
                writeln!(out, "  {sip}  {}  phone {}  {name}{barred}", printable(&user.line), printable(&user.device))?;
            }
            more(out, self.users.len(), rows_max)?;
        }
        if !self.left_out.is_empty() {
            let although = if self.findings.has_lync { ", although remote call control is enabled" } else { "" };
            writeln!(out, "\n{} left out{although}", self.left_out.len())?;
        }
        let mut by_problem: BTreeMap<String, Vec<String>> = BTreeMap::new();
        for account in &self.left_out {
            by_problem.entry(account.trouble.to_string()).or_default().push(printable(&account.user));
        }
        for (problem, users) in &by_problem {
            writeln!(out, "  {}: {}", users.len(), printable(problem))?;
            users.iter().take(rows_max).try_for_each(|user| writeln!(out, "    {user}"))?;
            more(out, users.len(), rows_max)?;
        }
        let mut problems = self.trouble.iter().chain(&self.more_troubles);
        problems.try_for_each(|problem| writeln!(out, "\nFAILED   {}", printable(&problem.to_string())))
    }
}

impl Findings {
    fn write(&self, out: &mut impl Write) -> io::Result<()> {
        let Survey { domains_read, domains_left_out, is_global_catalog, not_in_catalog, groups } = &self.survey;
        let list = |names: &[String]| printable(&names.join(", "));
        if domains_read.len() + domains_left_out.len() > 1 {
            writeln!(out, "domains that are read: {}", list(domains_read))?;
        }
        if !domains_left_out.is_empty() {
            let port = if *is_global_catalog { "" } else { "write port 3269 in servers and " };
            writeln!(out, "domains that are left out: {} -> to read all, {port}set no base", list(domains_left_out))?;
        }
        if !not_in_catalog.is_empty() {
            let guide = "docs/reference/active-directory.md#several-domains";
            writeln!(out, "attributes that the global catalogue lacks: {} -> {guide}", list(not_in_catalog))?;
        }
        if !self.has_lync {
            let users = if self.reads_users { "users come from telephone attributes" } else { "no users are read" };
            writeln!(out, "without Lync: {users}")?;
        }
        for group in groups {
            let members = match group.members {
                None => "not found".to_owned(),
                Some(0) => "no member is visible".to_owned(),
                Some(members) => counted(members, "member"),
            };
            writeln!(out, "{} {:?}: {members}", group.key, group.name)?;
        }
        self.people.map_or(Ok(()), |people| writeln!(out, "people for the phone book: {people}"))
    }
}

fn more(out: &mut impl Write, all: usize, rows_max: usize) -> io::Result<()> {
    if all > rows_max { writeln!(out, "    and {} more; --all shows them", all - rows_max) } else { Ok(()) }
}

/// Control characters are escaped, so that a name in the directory cannot control the terminal.
fn printable(text: &str) -> String {
    let escaped = |c: char| if c.is_control() { c.escape_default().to_string() } else { c.to_string() };
    text.chars().map(escaped).collect()
}

#[cfg(test)]
mod tests {
    use lyncpin_core::people::user_index::Appearance;
    use lyncpin_core::people::user_list::Person;

    use super::*;

    fn listed(name: &str) -> ListedUser {
        let appearance = Appearance::new("sip:alice@contoso.com", "tel:+14255550101;ext=5101", "5101");
        ListedUser { id: "1".to_owned(), appearance, person: Person { name: name.to_owned(), ..Person::default() } }
    }

    fn text(users: &[ListedUser], shows_numbers: bool, shows_all: bool) -> String {
        let address = Some("ldaps://dc1.contoso.com".to_owned());
        let server = Server { address, account: "lyncpin@contoso.com".to_owned(), read_in_ms: 7, sees_deleted: false };
        let findings = Findings { has_lync: true, reads_users: true, people: None, survey: Survey::default() };
        let report = Report::new(server, findings, Vec::new(), users.iter(), std::iter::empty(), shows_numbers);
        assert_eq!(report.works, !users.is_empty());
        let mut out = Vec::new();
        report.write(&mut out, shows_all).unwrap();
        String::from_utf8(out).unwrap()
    }

    #[test]
    fn numbers_are_masked_and_names_cannot_move_the_cursor() {
        let alice = [listed("Alice\u{1b}[2J")];
        let masked = text(&alice, false, false);
        assert!(masked.contains("1 user, 1 of them") && masked.contains("phone 5101  Alice\\u{1b}[2J\n"), "{masked}");
        assert!(!masked.contains("555") && text(&alice, true, false).contains("tel:+14255550101;ext=5101"));
    }

    #[test]
    fn a_long_list_is_cut_and_an_empty_one_is_a_fault() {
        let many = vec![listed("Alice"); 12];
        assert!(text(&many, false, false).ends_with("    and 7 more; --all shows them\n"));
        assert_eq!(text(&many, false, true).matches("Alice").count(), 12);
        assert!(text(&[], false, false).contains("FAILED   no user can control a phone -> "));
    }
}
