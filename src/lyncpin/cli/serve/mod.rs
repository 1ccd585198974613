//! `lyncpin serve`: runs one data node until a signal stops it.

mod process;

use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::sync::Arc;
use std::thread::available_parallelism;

use clap::Args;
use lyncpin_config::site::Merged;
use lyncpin_config::{Checked, Config, Diagnostic, LastGood, Lines, load};
use lyncpin_lab::embedded;
use lyncpin_lab::pbx::PbxLab;
use lyncpin_node::transport::{RESERVE_MAX, raise_limit, take_inherited_sockets};
use lyncpin_ops::settings::NodeSettings;
use lyncpin_people::files::{NO_COPY, UsersFileWatch};
use tracing::{error, info, warn};

use self::process::Process;
use super::check_config::Report;
use super::exit_watch;
use super::hanging_files::{ExitDeadline, read_at_start};
use super::installed::demo_config;
use super::opening::{admin_link, open_admin_api};
use super::signals::Signals;
use crate::gateway::{self, Gateway, Membership, StartingBackend};

const MORE: &str = "\
SIGTERM hands the users to the other node, then ends this one; SIGHUP reloads changed users and certificates.

A file to start from is /usr/share/doc/lyncpin/examples/pair.toml. This command explains every key:
  lyncpin check-config --reference";

/// Run a node that serves users; without --config, a demo on loopback with a simulated phone system and demo users.
#[derive(Debug, Default, Args)]
#[command(after_help = MORE)]
pub struct Serve {
    /// The configuration file.
    #[arg(long, value_name = "FILE")]
    pub config: Option<PathBuf>,
    /// Threads for sessions; 0 uses one thread for everything [default: one per core].
    #[arg(long, value_name = "N")]
    pub threads: Option<usize>,
}

/// A checked configuration and its user list.
#[derive(Debug)]
pub struct Prepared {
    pub config: Config,
    pub users_file: Arc<UsersFileWatch>,
    /// Warnings, and faults with which the node can start. They are logged as soon as logging has started.
    pub diagnostics: Vec<Diagnostic>,
}

impl Serve {
    /// Serves until a signal stops the node. Returns exit status 1 if it did not start, or if a part failed
    /// permanently.
    pub(crate) fn run(&self, out: &mut impl Write, err: &mut impl Write) -> io::Result<ExitCode> {
        take_inherited_sockets();
        let read = || {
            let merged = self.config.as_deref().map(Merged::load).map(Arc::new);
            let prepared = match &merged {
                Some(merged) => prepare(merged)?,
                None => self.prepare()?,
            };
            Ok((merged, prepared))
        };
        let Some((merged, mut prepared)) = read_at_start(err, read)? else { return Ok(ExitCode::FAILURE) };
        if prepared.config.is_witness() {
            writeln!(err, "lyncpin: node {} is a witness: start it with `lyncpin witness`", prepared.config.node.id)?;
            return Ok(ExitCode::FAILURE);
        }

        lyncpin_node::logging::start(&prepared.config.log);
        let threads = self.threads.unwrap_or_else(|| available_parallelism().map_or(1, usize::from));
        let is_demo = self.config.is_none();
        let flows_max = prepared.config.sip.limits.flows_max;
        let mut exit_deadline = None;
        gateway::block_on(async {
            let signals = Signals::listen()?;
            for diagnostic in &prepared.diagnostics {
                log_diagnostic(diagnostic);
            }
            let files = raise_limit();
            if !is_demo && files < flows_max as u64 + RESERVE_MAX {
                warn!(
                    "sip.limits.flows_max is {flows_max}, but this process may open {files} files: connections beyond that \
                     are refused; raise LimitNOFILE of the unit (or `ulimit -Hn`), or lower flows_max"
                );
            }

            let config = &mut prepared.config;
            let users_file = prepared.users_file.clone();
            let pbx = match embedded::start(config).await {
                Ok(pbx) => pbx,
                Err(error) => {
                    writeln!(err, "lyncpin: the simulated phone system does not start: {}", chain(&error))?;
                    return Ok(ExitCode::FAILURE);
                }
            };
            let starting = StartingBackend::of(config);
            let admin = match open_admin_api(config, users_file.copies().cloned(), starting.clone()).await {
                Ok(admin) => admin,
                Err(error) => {
                    writeln!(err, "lyncpin: {}", chain(&error))?;
                    return Ok(ExitCode::FAILURE);
                }
            };

            if !config.cluster.voter.is_empty() {
                lyncpin_node::clock::use_pair_time();
            }
            let mut membership = Membership::new(config.cluster.without_quorum);
            membership.admin_backend = Some(starting.clone());
            let check = |checked| Report::from_checked(Path::new(""), checked).0.problems;
            membership.settings = merged.map(|merged| Arc::new(NodeSettings::new(merged, check)));
            let phone_page = config.phone_page.clone();
            let token_file = config.own_token_file().filter(|_| is_demo);
            let admin_page = admin.addresses().first().zip(token_file).map(|(at, file)| admin_link(*at, &file));
            let process = Process { in_use: prepared, phone_page, threads, admin, starting, membership, signals };
            let serving = process.run(|gateway| {
                after_first_start(gateway, &users_file);
                if is_demo && let Err(error) = print_addresses(out, gateway, admin_page.as_deref(), pbx.as_ref()) {
                    warn!(reason = %error, "the addresses of the demo cannot be printed");
                }
            });
            let ended = serving.await;

            if let Some(pbx) = pbx {
                pbx.stop().await;
            }
            exit_deadline.replace(ExitDeadline::start(*ended.as_ref().unwrap_or(&ExitCode::FAILURE)));
            match ended {
                Ok(code) => Ok(code),
                Err(error) => {
                    writeln!(err, "lyncpin: {}", chain(&*error))?;
                    Ok(ExitCode::FAILURE)
                }
            }
        })
    }

    /// An `Err` is a report to print; nothing has been started.
    pub fn prepare(&self) -> Result<Prepared, Report> {
        let Some(path) = &self.config else {
            let config = demo_config();
            return match UsersFileWatch::open(&config, &Lines::default()) {
                Ok((users_file, diagnostics)) => Ok(Prepared { config, users_file: Arc::new(users_file), diagnostics }),
                Err(diagnostics) => Err(Report::new("the built-in configuration", diagnostics)),
            };
        };
        read_named_files(path, &load(path))
    }
}

fn prepare(merged: &Merged) -> Result<Prepared, Report> {
    read_named_files(&merged.file.path, &merged.checked)
}

fn read_named_files(path: &Path, checked: &Checked) -> Result<Prepared, Report> {
    match Report::from_checked(path, checked.clone()) {
        (report, config, Some(users_file)) if report.is_good() => {
            let (users_file, more) = users_file.keeping(LastGood::of(&config));
            let diagnostics = report.problems.into_iter().chain(more).collect();
            Ok(Prepared { config, users_file: Arc::new(users_file), diagnostics })
        }
        (report, ..) => work_around(checked, report),
    }
}

/// Starts a node that has served before, although a file named in its configuration has faults. That file can
/// be fixed while the node runs. The configuration itself must have no faults.
fn work_around(checked: &Checked, report: Report) -> Result<Prepared, Report> {
    let copies = LastGood::of(&checked.config);
    if checked.has_faults() || !copies.has_started() {
        return Err(report);
    }
    let Ok((users_file, reported)) = UsersFileWatch::begin(&checked.config, &checked.lines, copies) else {
        return Err(report);
    };
    // The report already contains all other diagnostics.
    let more = reported.into_iter().filter(|diagnostic| diagnostic.rule == NO_COPY);
    let diagnostics = report.problems.into_iter().chain(more).collect();
    Ok(Prepared { config: checked.config.clone(), users_file: Arc::new(users_file), diagnostics })
}

/// Logs a diagnostic with which the node starts nevertheless.
pub(super) fn log_diagnostic(diagnostic: &Diagnostic) {
    if diagnostic.is_fault() {
        error!("starting with the last good copy; fix the file, it is read again while the node runs: {diagnostic}");
    } else {
        warn!("{diagnostic}");
    }
}

/// Prints the addresses of the demo, and the next command to try.
fn print_addresses(
    out: &mut impl Write,
    gateway: &Gateway,
    admin_page: Option<&str>,
    pbx: Option<&PbxLab>,
) -> io::Result<()> {
    writeln!(out, "Lyncpin is running on loopback, with a simulated phone system and twenty demo users.")?;
    if let Some(link) = admin_page {
        writeln!(out, "  admin page    {link}")?;
    }
    for address in gateway.addresses() {
        writeln!(out, "  SIP           tcp://{address}")?;
    }
    if let Some(pbx) = pbx {
        for address in pbx.addresses() {
            writeln!(out, "  phone system  csta://{address}  (phones 5101 to 5199)")?;
        }
        if let Some(address) = pbx.control_address() {
            writeln!(out, "  its control   tcp://{address}  (one JSON object a line, e.g. {{\"op\":\"calls\"}})")?;
        }
    }
    writeln!(out, "\nIn another terminal, sign alice in and let her call bob:")?;
    let program = std::env::args().next().unwrap_or_else(|| "lyncpin".to_owned());
    writeln!(out, "  {program} lab users --demo\n\nCtrl-C stops it.")?;
    out.flush()
}

fn after_first_start(gateway: &Gateway, users_file: &UsersFileWatch) {
    if let Some(Err(error)) = users_file.copies().map(LastGood::serves) {
        warn!(reason = %error, "the next start cannot work around a broken file: nothing can be kept in [node] data_dir");
    }
    if let Some(pair) = &gateway.node().pair {
        exit_watch::start(pair.clone());
    }
    for address in gateway.addresses() {
        info!(%address, "listening for SIP");
    }
}

/// An error and its causes on one line.
pub(super) fn chain(error: &dyn std::error::Error) -> String {
    let mut text = error.to_string();
    let mut source = error.source();
    while let Some(cause) = source {
        text.push_str(": ");
        text.push_str(&cause.to_string());
        source = cause.source();
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn without_a_file_the_demo_users_are_there() {
        let prepared = Serve::default().prepare().expect("built in");
        assert!(prepared.config.lab.embedded_pbx);
        assert!(prepared.users_file.current().appearance("sip:carol@contoso.com", None).is_ok());
    }

    #[test]
    fn a_wrong_file_yields_its_whole_report_and_nothing_is_started() {
        let folder = tempfile::tempdir().expect("folder");
        let path = folder.path().join("lyncpin.toml");
        std::fs::write(&path, "[users]\nfile = \"absent.csv\"\n").expect("write");
        let report = Serve { config: Some(path), ..Serve::default() }.prepare().expect_err("wrong");
        let rules: Vec<_> = report.problems.iter().map(|diagnostic| diagnostic.rule).collect();
        assert_eq!(rules, ["no_link", "unreadable"]);
    }

    #[test]
    fn a_node_that_has_served_starts_although_a_file_is_broken_and_the_first_start_does_not() {
        let folder = tempfile::tempdir().expect("folder");
        let file = |name: &str| folder.path().join(name);
        let text = "[[cti]]\nname = \"cm1\"\naddress = \"csta://127.0.0.1:8800\"\npassword_file = \"password\"\n[users]\nfile = \"users.csv\"\n";
        std::fs::write(file("lyncpin.toml"), text).expect("write");
        std::fs::write(file("password"), "secret").expect("write");
        std::fs::write(file("users.csv"), "sip,line,device\nsip:bob@contoso.com,tel:2,5102\n").expect("write");
        let prepare = || Serve { config: Some(file("lyncpin.toml")), ..Serve::default() }.prepare();
        let config = |diagnostics: &[Diagnostic]| {
            diagnostics
                .iter()
                .filter(|diagnostic| diagnostic.is_fault())
                .map(|diagnostic| diagnostic.rule)
                .collect::<Vec<_>>()
        };

        let prepared = prepare().expect("good");
        assert_eq!(config(&prepared.diagnostics), [""; 0]);
        std::fs::remove_file(file("password")).expect("remove");
        assert_eq!(config(&prepare().expect_err("it has never served").problems), ["unreadable"]);
        prepared.users_file.copies().expect("they are kept").serves().expect("written");
        std::fs::write(file("users.csv"), "sip,line,device\nx\n").expect("write");
        let prepared = prepare().expect("it has served");
        assert_eq!(config(&prepared.diagnostics), ["unreadable", "csv_fields"], "both are reported");
        assert!(prepared.users_file.current().appearance("sip:bob@contoso.com", None).is_ok());
        std::fs::write(file("lyncpin.toml"), format!("{text}reload = 1\n")).expect("write");
        assert!(config(&prepare().expect_err("the configuration itself").problems).contains(&"unknown_key"));
    }
}
