//! `lyncpin ctl`: operates a running node or pair over its admin API.

mod account;
mod call;
mod check;
mod config;
mod history;
mod prepare_stop;
mod recover;
mod rehearse;
pub(super) mod restore;
mod setup;
mod table;
mod trace;

use std::io::{self, Write};
use std::path::PathBuf;
use std::process::ExitCode;
use std::time::Duration;

use clap::{Args, Subcommand};
use lyncpin_config::write_private;
use lyncpin_http::{ClusterView, Done, HealthStatus, LinkView, NodeView, RefusalView, SessionView};
use serde::Deserialize;
use serde_json::{Value, json};

use self::account::{Account, CrmToken};
pub(crate) use self::call::NodeOptions;
pub(super) use self::call::{Call, Method, escaped};
use self::check::Check;
use self::config::ConfigCommand;
pub(super) use self::config::until_newest_is_in_use;
use self::history::History;
use self::prepare_stop::PrepareStop;
use self::recover::Recover;
pub(super) use self::setup::create_join_token;
use self::setup::{Certificate, NewJoinToken};
pub(super) use self::table::{printable, table};
use self::trace::Trace;
use super::duration;
use crate::gateway::routes::log_level::{LogLevelRequest, LogLevelView};

/// The arguments of `lyncpin ctl`.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub(crate) struct Ctl {
    #[command(flatten)]
    pub node: NodeOptions,
    /// Report as JSON, for programs.
    #[arg(long, global = true)]
    pub json: bool,
    #[command(subcommand)]
    pub action: Action,
}

const EXAMPLES: &str = "\
Examples:
  lyncpin ctl status                     # health and roles of the machines
  lyncpin ctl check                      # health as an exit status
  lyncpin ctl refusals                   # who could not sign in, and why
  lyncpin ctl sessions alice             # Alice's node and calls
  lyncpin ctl history alice --since 24h  # her events since yesterday
  lyncpin ctl trace alice --pcap FILE    # her SIP and CSTA, also for Wireshark
  lyncpin ctl log-level debug --for 10m  # log more for a while
  lyncpin ctl prepare-stop && reboot     # reboot as soon as that is safe
  lyncpin ctl config apply site.toml     # change the settings of both nodes
  lyncpin ctl backup pair.bak            # save settings, accounts and users
  lyncpin ctl account add grace --role operator
  lyncpin ctl status --admin https://node1:8480 --ca ca.pem --token-file token

Without --admin and --config it asks the node that is installed here (with sudo, to read its \
token), else http://127.0.0.1:8480.";

/// A subcommand of `lyncpin ctl`.
#[derive(Debug, Subcommand)]
pub(crate) enum Action {
    /// Show whether all is well, the nodes with roles, leases, versions, lag, and whether a switchover or an upgrade may begin.
    Status,
    Check(Check),
    /// Send a test mail from this node to the recipients of alerts.
    TestMail,
    /// List the sessions of all nodes, optionally only those whose user, name, line or phone contains a text.
    Sessions {
        /// Part of a user, a name, a line or a phone.
        like: Option<String>,
        /// Maximum number of sessions to list.
        #[arg(long, default_value_t = 100)]
        max: usize,
    },
    /// List the CTI links of this node.
    Links,
    /// List the users whose sign-in from Lync or the phone page was refused, each with reason and remedy.
    Refusals,
    /// Follow one user's SIP and CSTA live, numbers masked.
    Trace(Trace),
    History(History),
    /// Move this node's users to the other node, accept no new ones, and fail health checks. Before a stop, use prepare-stop.
    Drain,
    /// Accept users again after a drain.
    Undrain,
    /// Move all users and the leadership to the other node; both nodes keep running.
    Switchover,
    /// Test the failover: move the users and the virtual IP to the standby, see that their clients follow, and move them back.
    Rehearse,
    /// Reload the users file and the certificates now.
    Reload,
    /// Show or change how much this node logs while it runs: debug, or for parts info,lyncpin::actor=debug.
    LogLevel {
        /// The new level. Without it, the present one is shown.
        filter: Option<String>,
        /// Return to the configured level after this time, e.g. 10m.
        #[arg(long = "for", value_name = "TIME", value_parser = duration::parse, requires = "filter")]
        length: Option<Duration>,
        /// Return to the configured level now.
        #[arg(long, conflicts_with = "filter")]
        reset: bool,
    },
    /// Write settings, accounts, added or imported users, chosen phones and sessions to a file.
    Backup {
        /// The file to write.
        file: PathBuf,
    },
    /// Add the accounts, users and chosen phones of a backup. Existing ones are not changed.
    Restore {
        /// The backup to read.
        file: PathBuf,
        /// Also add those that were removed after the backup.
        #[arg(long)]
        also_removed: bool,
    },
    /// Print the command with which one machine joins the pair, or replaces a lost one.
    JoinToken(NewJoinToken),
    /// Print the configuration of an HAProxy load balancer for this pair.
    Balancer,
    /// Install or remove the certificate that browsers get from both pages.
    #[command(subcommand)]
    Certificate(Certificate),
    /// Remove a node or the witness from the cluster permanently; `status` shows its id.
    Remove {
        /// The voter's id.
        id: u64,
    },
    /// Enable the new version's features after all three machines were upgraded (irreversible).
    RaiseFeatureLevel,
    /// Show, compare, change or restore the site's settings.
    #[command(subcommand)]
    Config(ConfigCommand),
    /// List, add, change or remove the accounts that may sign in to the admin page and API.
    #[command(subcommand)]
    Account(Account),
    /// List, add or revoke the tokens for monitoring and for a CRM.
    #[command(subcommand, name = "token")]
    CrmToken(CrmToken),
    /// Print the Argon2 hash of a token from standard input, for [admin] secret_file.
    Hash,
    /// Continue alone on a stopped node after all other machines are lost permanently.
    Recover(Recover),
    PrepareStop(PrepareStop),
}

impl Ctl {
    /// Returns exit status 1 if the command failed, and prints the reason.
    pub fn run(&self, out: &mut impl Write, err: &mut impl Write) -> io::Result<ExitCode> {
        let outcome = match &self.action {
            Action::Recover(recover) => recover.run(self.json, out),
            Action::Check(check) => return check.run(&self.node, self.json, out),
            Action::Hash => hash(out),
            Action::PrepareStop(command) => command.execute(&self.node, self.json, out),
            _ => self.execute(out),
        };
        exit_status(outcome, "ctl", self.json, out, err)
    }

    fn execute(&self, out: &mut impl Write) -> Result<(), Failed> {
        let call = Call::new(&self.node)?;
        match &self.action {
            Action::Status => {
                let node = call.get("/api/v1/node")?;
                let cluster = call.get_if_any("/api/v1/cluster")?;
                let own: NodeView = read(node.clone())?;
                let pair = cluster.clone().map(read::<ClusterView>).transpose()?;
                if self.json {
                    let health = HealthStatus::new(&own, pair.as_ref());
                    return print_json(out, &json!({ "node": node, "cluster": cluster, "health": health }));
                }
                table::status(out, &own, pair.as_ref())?;
            }
            Action::Sessions { like, max } => {
                let like = escaped(like.as_deref().unwrap_or_default());
                let found = call.get(&format!("/api/v1/sessions?like={like}&max={max}"))?;
                if self.json {
                    return print_json(out, &found);
                }
                let Found { total, sessions } = read(found)?;
                table::sessions(out, &sessions, total)?;
            }
            Action::Links => {
                let links = call.get("/api/v1/links")?;
                if self.json {
                    return print_json(out, &links);
                }
                table::links(out, &read::<Vec<LinkView>>(links)?)?;
            }
            Action::Refusals => {
                let refusals = call.get("/api/v1/refusals")?;
                if self.json {
                    return print_json(out, &refusals);
                }
                table::refusals(out, &read::<Vec<RefusalView>>(refusals)?)?;
            }
            Action::Trace(trace) => trace.run(&call, self.json, out)?,
            Action::History(history) => history.run(&call, self.json, out)?,
            Action::Drain => self.done(&read(call.move_users("/api/v1/drain")?)?, out)?,
            Action::Undrain => self.act(&call, Method::Delete, "/api/v1/drain", out)?,
            Action::Switchover => self.done(&read(call.move_users("/api/v1/switchover")?)?, out)?,
            Action::Rehearse => rehearse::run(&call, self.json, out)?,
            Action::TestMail => self.act(&call, Method::Post, "/api/v1/mail/test", out)?,
            Action::Reload => self.act(&call, Method::Post, "/api/v1/reload", out)?,
            Action::LogLevel { filter, length, reset } => {
                let path = "/api/v1/log-level";
                let level = if *reset || filter.is_some() {
                    let request =
                        LogLevelRequest { filter: filter.clone(), for_s: length.map(|length| length.as_secs()) };
                    call.send(Method::Put, path, &serde_json::to_vec(&request).unwrap_or_default())?
                } else {
                    call.get(path)?
                };
                if self.json {
                    return print_json(out, &level);
                }
                let LogLevelView { filter, configured, returns_in_s } = read(level)?;
                writeln!(out, "{filter}")?;
                if let Some(seconds) = returns_in_s {
                    writeln!(out, "  {configured} again in {seconds} s")?;
                } else if filter != configured {
                    writeln!(out, "  until it is changed or the node restarts; configured: {configured}")?;
                }
            }
            Action::JoinToken(token) => token.run(&call, self.json, out)?,
            Action::Balancer => setup::print_balancer(&call, self.json, out)?,
            Action::Certificate(certificate) => certificate.run(self, &call, out)?,
            Action::Remove { id } => self.act(&call, Method::Delete, &format!("/api/v1/voters/{id}"), out)?,
            Action::RaiseFeatureLevel => self.act(&call, Method::Post, "/api/v1/feature-level", out)?,
            Action::Backup { file } => {
                let bytes = call.bytes("/api/v1/backup")?;
                write_private(file, &bytes).map_err(|error| Failed::Reason(format!("{}: {error}", file.display())))?;
                let done = Done::new(format!("{} bytes in {}", bytes.len(), file.display()));
                self.done(&done, out)?;
            }
            Action::Restore { file, also_removed } => restore::run(&call, file, *also_removed, self.json, out)?,
            Action::Config(command) => command.run(self, &call, out)?,
            Action::CrmToken(token) => token.run(self, &call, out)?,
            Action::Account(account) => account.run(self, &call, out)?,
            Action::Check(_) | Action::Hash | Action::Recover(_) | Action::PrepareStop(_) => {}
        }
        Ok(())
    }

    fn act(&self, call: &Call, method: Method, path: &str, out: &mut impl Write) -> Result<(), Failed> {
        self.done(&read::<Done>(call.send(method, path, &[])?)?, out)
    }

    fn done(&self, done: &Done, out: &mut impl Write) -> Result<(), Failed> {
        if self.json {
            return print_json(out, &serde_json::to_value(done).unwrap_or_default());
        }
        writeln!(out, "{}", done.done)?;
        if let Some(ms) = done.pause_max_ms {
            writeln!(out, "  sessions moved   {}", done.moved)?;
            writeln!(out, "  sessions stayed  {}", done.stayed)?;
            writeln!(out, "  longest pause    {ms} ms")?;
        }
        if done.stayed > 0 {
            let reason = "some sessions were not moved; see the log of this node, then try again";
            return Err(Failed::Reason(reason.to_owned()));
        }
        Ok(())
    }
}

/// The exit status of a command; prints why it failed.
pub(super) fn exit_status(
    outcome: Result<(), Failed>,
    command: &str,
    as_json: bool,
    out: &mut impl Write,
    err: &mut impl Write,
) -> io::Result<ExitCode> {
    match outcome {
        Ok(()) => Ok(ExitCode::SUCCESS),
        Err(Failed::Output(error)) => Err(error),
        Err(Failed::Reported) => Ok(ExitCode::FAILURE),
        Err(Failed::Reason(reason)) => {
            if as_json {
                writeln!(out, "{}", json!({ "error": reason }))?;
            } else {
                writeln!(err, "lyncpin {command}: {reason}")?;
            }
            Ok(ExitCode::FAILURE)
        }
    }
}

/// The first sessions that match a search, and the number of all matches.
#[derive(Deserialize)]
struct Found {
    total: usize,
    sessions: Vec<SessionView>,
}

/// Why a command failed.
#[derive(Debug)]
pub(super) enum Failed {
    Reason(String),
    /// The output already contains the reason.
    Reported,
    Output(io::Error),
}

impl From<super::password::PasswordError> for Failed {
    fn from(error: super::password::PasswordError) -> Self {
        Self::Reason(error.to_string())
    }
}

impl From<io::Error> for Failed {
    fn from(error: io::Error) -> Self {
        Self::Output(error)
    }
}

pub(super) fn read<T: serde::de::DeserializeOwned>(value: Value) -> Result<T, Failed> {
    serde_json::from_value(value).map_err(|error| {
        Failed::Reason(format!("the node's response cannot be read; the node may have another version: {error}"))
    })
}

pub(super) fn print_json(out: &mut impl Write, value: &Value) -> Result<(), Failed> {
    Ok(writeln!(out, "{value:#}")?)
}

fn hash(out: &mut impl Write) -> Result<(), Failed> {
    let mut token = String::new();
    io::stdin().read_line(&mut token)?;
    let token = token.trim_end_matches(['\r', '\n']);
    if token.len() < 16 {
        return Err(Failed::Reason("expected a token of 16 characters or more on standard input".to_owned()));
    }
    let hash = lyncpin_http::hash_of(token).ok_or_else(|| Failed::Reason("there is no randomness".to_owned()))?;
    Ok(writeln!(out, "{hash}")?)
}
