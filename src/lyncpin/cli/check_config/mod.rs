//! `lyncpin check-config`: reports every fault of a configuration, its users and the files it names.

pub(super) mod named_files;

use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use clap::Args;
use lyncpin_config::{
    Checked, Config, Diagnostic, LastGood, Lines, NO_NAME, Network, Severity, VoterRole, load, reference, sort,
};
use lyncpin_people::active_directory::{attribute_faults, filter_fault};
use lyncpin_people::files::{UsersFileWatch, contacts, dial_plan, unknown_groups, unstated_prefix};
use lyncpin_presence as presence;
use lyncpin_protocol::text::counted;
use serde::Serialize;

use super::installed::usual_config;

#[derive(Debug, Args)]
pub struct CheckConfig {
    /// The configuration file [default: lyncpin.toml here, else the installed one].
    pub file: Option<PathBuf>,
    /// Report as one JSON object, for programs.
    #[arg(long)]
    pub json: bool,
    /// Print every key with its meaning and default instead, as a file to start from.
    #[arg(long, conflicts_with_all = ["file", "json"])]
    pub reference: bool,
}

/// The result of the check of one configuration.
#[derive(Clone, Debug, Serialize)]
pub struct Report {
    pub file: String,
    pub faults: usize,
    pub warnings: usize,
    /// Number of links and users, if there is no fault.
    pub links: Option<usize>,
    pub users: Option<usize>,
    pub problems: Vec<Diagnostic>,
    /// The defaults in effect that a site may want to turn off. They are no diagnostics.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub notes: Vec<String>,
}

impl CheckConfig {
    /// Returns exit status 0 if the file can be used, with or without warnings; otherwise 1.
    pub fn run(&self, out: &mut impl Write, err: &mut impl Write) -> io::Result<ExitCode> {
        if self.reference {
            out.write_all(reference().as_bytes())?;
            return Ok(ExitCode::SUCCESS);
        }
        let report = Report::strict(&self.file.clone().unwrap_or_else(usual_config));
        match (self.json, report.is_good()) {
            (true, _) => writeln!(out, "{}", serde_json::to_string_pretty(&report).map_err(io::Error::from)?)?,
            (false, true) => out.write_all(report.to_string().as_bytes())?,
            (false, false) => err.write_all(report.to_string().as_bytes())?,
        }
        Ok(if report.is_good() { ExitCode::SUCCESS } else { ExitCode::FAILURE })
    }
}

/// Names a node's file whose meaning has changed with the default. The running node does not warn, because it is safe.
fn unstated_without_quorum(Checked { config, lines, .. }: &Checked) -> Option<Diagnostic> {
    const KEY: &str = "cluster.without_quorum";
    (config.cluster.voter.len() > 1 && !config.is_witness() && !lines.has(KEY)).then(|| {
        Diagnostic::warning("unstated_without_quorum", KEY)
            .allowed("without this key, a node that has no quorum serves alone; the previous release stopped")
            .remedy(
                "state \"serve_alone\", or \"stop\" if the pair must never split; see docs/operate/serving-alone.md",
            )
    })
}

impl Report {
    /// Checks the file and everything that it names.
    pub(crate) fn of_file(path: &Path) -> Self {
        Self::read(path).0
    }

    /// Like `of_file`, with the faults that do not prevent a start. A node without a name must still start after an
    /// upgrade, and one whose users file is held back starts with its copy.
    fn strict(path: &Path) -> Self {
        let checked = load(path);
        let of_access = if checked.has_faults() { Vec::new() } else { check_access(&checked.config, &checked.lines) };
        let notes = costly_defaults(&checked);
        let changed_default = unstated_without_quorum(&checked);
        let (Self { file, links, users, problems: mut diagnostics, .. }, config, users_file) =
            Self::from_checked(path, checked);
        diagnostics.extend(changed_default);
        diagnostics.extend(of_access);
        for diagnostic in diagnostics.iter_mut().filter(|diagnostic| diagnostic.rule == NO_NAME) {
            diagnostic.severity = Severity::Fault;
        }
        diagnostics.extend(users_file.and_then(|users_file| users_file.loss_fault(&LastGood::of(&config))));
        let report = Self::new(file, diagnostics);
        if report.is_good() { Self { links, users, notes, ..report } } else { report }
    }

    /// Like `of_file`, but also returns what was read, because many users take long to load. The user list is
    /// `None` if it has faults.
    pub(crate) fn read(path: &Path) -> (Self, Config, Option<UsersFileWatch>) {
        Self::from_checked(path, load(path))
    }

    /// Builds the report like `read`, for a file that has been loaded.
    pub(super) fn from_checked(path: &Path, checked: Checked) -> (Self, Config, Option<UsersFileWatch>) {
        let mut diagnostics = checked.diagnostics;
        let mut users_file = None;
        if diagnostics.iter().all(|diagnostic| !matches!(diagnostic.rule, "unreadable" | "syntax" | "too_long")) {
            let mut of_files = named_files::check(&checked.config);
            // A key that is missing names no file.
            of_files.retain(|of_file| !diagnostics.iter().any(|one| one.rule == "missing" && one.key == of_file.key));
            diagnostics.extend(of_files);
            // Do not report a fault of a `[[user]]` table a second time as a fault of the users.
            let is_reported = |key: &str| {
                diagnostics.iter().any(|reported| reported.is_fault() && reported.file.is_none() && reported.key == key)
            };
            let more = match UsersFileWatch::open(&checked.config, &checked.lines) {
                Ok((read, warnings)) => {
                    users_file = Some(read);
                    warnings
                }
                Err(faults) => faults,
            };
            let more: Vec<_> = more
                .into_iter()
                .filter(|diagnostic| diagnostic.file.is_some() || !is_reported(&diagnostic.key))
                .collect();
            diagnostics.extend(more);
            match dial_plan(&checked.config) {
                Ok(plan) => {
                    diagnostics.extend(unstated_prefix(&checked.config));
                    diagnostics.extend(unknown_groups(&checked.config, &plan));
                    diagnostics
                        .extend(contacts(&checked.config, &plan).map_or_else(|faults| faults, |read| read.warnings))
                }
                Err(faults) => diagnostics.extend(faults),
            }
            let is_name_checked =
                checked.config.is_witness() || diagnostics.iter().any(|one| one.key == "sip.fqdn" && one.is_fault());
            if !is_name_checked {
                diagnostics.extend(checked.config.sip.unreachable_name());
            }
            diagnostics.extend(filter_fault(&checked.config));
            diagnostics.extend(attribute_faults(&checked.config));
            diagnostics.extend(presence::check(&checked.config.presence));
            let users = users_file.as_ref().map(|users| users.current());
            let pools = &checked.config.presence.pools;
            diagnostics.extend(users.and_then(|users| presence::domains_without_pool(&users, pools)));
            for diagnostic in diagnostics.iter_mut().filter(|diagnostic| diagnostic.file.is_none()) {
                diagnostic.line = diagnostic.line.or_else(|| checked.lines.of(&diagnostic.key));
            }
        }
        let mut report = Self::new(path.display().to_string(), diagnostics);
        if report.is_good() {
            report.links = Some(checked.config.cti.len());
            report.users = users_file.as_ref().map(|users_file| users_file.current().len());
        }
        (report, checked.config, users_file)
    }

    pub(crate) fn new(file: impl Into<String>, mut diagnostics: Vec<Diagnostic>) -> Self {
        sort(&mut diagnostics);
        let faults = diagnostics.iter().filter(|diagnostic| diagnostic.is_fault()).count();
        let warnings = diagnostics.len() - faults;
        Self { file: file.into(), faults, warnings, links: None, users: None, problems: diagnostics, notes: Vec::new() }
    }

    pub(crate) fn is_good(&self) -> bool {
        self.faults == 0
    }
}

impl std::fmt::Display for Report {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{}: ", self.file)?;
        match self.faults {
            0 => write!(
                f,
                "good ({}, {})",
                counted(self.links.unwrap_or(0), "CTI link"),
                counted(self.users.unwrap_or(0), "user")
            )?,
            faults => write!(f, "{}", counted(faults, "fault"))?,
        }
        match self.warnings {
            0 => writeln!(f)?,
            warnings => writeln!(f, ", {}", counted(warnings, "warning"))?,
        }
        for diagnostic in &self.problems {
            writeln!(f, "\n{diagnostic}")?;
        }
        for note in &self.notes {
            writeln!(f, "\nnote: {note}")?;
        }
        Ok(())
    }
}

// Warnings about a configuration that may rely on access for programs on its own machine, which no default grants.

const PEERS: &str = "sip.trusted_peers";

fn check_access(config: &Config, lines: &Lines) -> Vec<Diagnostic> {
    let diagnostics = [new_token(config), no_front_ends(config, lines), whole_machine(config)].into_iter().flatten();
    diagnostics.map(|diagnostic| Diagnostic { line: lines.of(&diagnostic.key), ..diagnostic }).collect()
}

/// Ends with the next start, which creates the file.
fn new_token(config: &Config) -> Option<Diagnostic> {
    let file = config.own_token_file().filter(|file| !file.exists())?;
    let diagnostic = Diagnostic::warning("new_token", "admin.secret_file").allowed(format!(
        "the admin port needs a token, also on this machine; the next start writes one to {}",
        file.display()
    ));
    Some(diagnostic.remedy("`lyncpin ctl` finds it there; give it to other programs that use the port"))
}

/// The settings seem to be meant for Lync, but no front end may connect.
fn no_front_ends(config: &Config, lines: &Lines) -> Option<Diagnostic> {
    let sip = &config.sip;
    let has_other_users = config.phone_page.is_on() || config.trunk.is_on();
    let has_tls = sip.listen.iter().any(|address| address.security.is_secure());
    let expects_lync = !has_other_users || has_tls || lines.has("sip.listen");
    (expects_lync && sip.trusted_peers.is_empty() && !lines.has(PEERS) && !config.is_witness()).then(|| {
        Diagnostic::warning("no_front_ends", PEERS)
            .allowed("no front end may connect, not even one on this machine")
            .remedy("list their addresses, with \"127.0.0.1\" for a proxy on this machine; without Lync, write []")
    })
}

/// The admin page of the previous release has filled these two addresses in, and has stored them with the front ends.
fn whole_machine(config: &Config) -> Option<Diagnostic> {
    let is_listed = |text: &str| text.parse::<Network>().is_ok_and(|own| config.sip.trusted_peers.contains(&own));
    (is_listed("127.0.0.1") && is_listed("::1")).then(|| {
        Diagnostic::warning("machine_trusted", PEERS)
            .allowed("with 127.0.0.1 and ::1, every program on this machine can call from any phone")
            .remedy("remove both; keep one only for a proxy on this machine")
    })
}

// Names the defaults that record more calls, or use more monitors, than the file shows.

fn costly_defaults(Checked { config, lines, .. }: &Checked) -> Vec<String> {
    let mut notes = Vec::new();
    if config.calls.watch.is_none() && config.has_webhooks() {
        notes.push(
            "webhooks get the calls of all phones. To send only those of people who are signed in, set watch = false in [calls]"
                .to_owned(),
        );
    }
    let is_pair = config.cluster.voter.iter().filter(|voter| voter.role != VoterRole::Witness).count() > 1;
    for (n, link) in config.cti.iter().enumerate() {
        let is_default = !lines.has(&format!("cti[{n}].standby_monitors"));
        if is_pair && is_default && link.has_standby_monitors() && !link.has_whole_calls() {
            let name = &link.name;
            notes.push(format!(
                "the link {name} uses two monitors for each phone. If you pay for each, set standby_monitors = false"
            ));
        }
    }
    notes
}

#[cfg(test)]
mod tests {
    use lyncpin_config::examine;

    use super::*;

    #[test]
    fn only_a_file_that_may_rely_on_local_access_is_named() {
        const TOKEN: &str = "[admin]\nsecret_file = 'token'\n";
        const PAGE: &str = "[phone_page]\nlisten = ['tcp://127.0.0.1:8080']\n";
        for (parts, expected) in [
            (["", ""], "new_token no_front_ends"),
            (["[admin]\nlisten = []\n", PAGE], ""),
            ([TOKEN, PAGE], ""),
            ([TOKEN, "[sip]\ntrusted_peers = []"], ""),
            ([TOKEN, "[sip]\ntrusted_peers = ['127.0.0.1']"], ""),
            ([TOKEN, "[sip]\ntrusted_peers = ['127.0.0.1', '::1', '192.0.2.10']"], "machine_trusted"),
            ([PAGE, "[sip]\nlisten = ['tcp://127.0.0.1:5070']"], "new_token no_front_ends"),
        ] {
            let checked = examine(&parts.concat());
            let rules: Vec<_> =
                check_access(&checked.config, &checked.lines).iter().map(|diagnostic| diagnostic.rule).collect();
            assert_eq!(rules.join(" "), expected, "{parts:?}");
        }
    }
}
