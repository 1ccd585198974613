//! `lyncpin ctl recover`: the last voter continues alone after the quorum is lost, if an administrator confirms it.

use std::collections::BTreeSet;
use std::io::Write;
use std::net::{TcpStream, ToSocketAddrs};
use std::path::{Path, PathBuf};
use std::time::Duration;

use clap::Args;
use lyncpin_config::load;
use lyncpin_node::store::cluster_node::recovery::{self, Survey};
use serde_json::json;

use super::Failed;
use crate::cli::check_config::Report;
use crate::cli::installed::restore_ownership;

/// Limit of users listed by name. For the others only their number is shown.
const USERS_NAMED_MAX: usize = 20;
const CONNECT_TIMEOUT: Duration = Duration::from_secs(2);

/// Continue alone after all other machines are lost permanently.
#[derive(Debug, Args)]
pub struct Recover {
    /// The configuration of this node, which must be stopped.
    pub file: PathBuf,
    /// Recover now; changes that only the lost voters have stored are lost. Without this option, only show
    /// the effect.
    #[arg(long)]
    pub accept_data_loss: bool,
}

impl Recover {
    pub(super) fn run(&self, as_json: bool, out: &mut impl Write) -> Result<(), Failed> {
        let failure = |error: &dyn std::fmt::Display| Failed::Reason(error.to_string());
        let report = Report::of_file(&self.file);
        if !report.is_good() {
            return Err(failure(&report));
        }
        let folder = load(&self.file).config.node.data_dir;
        let outcome = self.continue_alone(&folder, as_json, out);
        // Also after a mere survey, because it writes files, too.
        restore_ownership(&folder).map_err(|error| Failed::Reason(format!("{}: {error}", folder.display())))?;
        outcome
    }

    fn continue_alone(&self, folder: &Path, as_json: bool, out: &mut impl Write) -> Result<(), Failed> {
        let failure = |error: &dyn std::fmt::Display| Failed::Reason(error.to_string());
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
        let survey = runtime.block_on(recovery::survey(folder)).map_err(|error| failure(&error))?;
        let answering: Vec<String> = survey
            .others()
            .into_iter()
            .filter(|(_, address)| answers(address))
            .map(|(name, address)| format!("{name} ({address})"))
            .collect();
        if !answering.is_empty() {
            return Err(Failed::Reason(format!(
                "{} answers: recovery is refused while another voter runs. If it has no quorum, stop \
                 it first; the newer of the two stores is the one to recover",
                answering.join(" and ")
            )));
        }
        let users: BTreeSet<String> = survey.users().collect();
        let mut facts = json!({
            "node": survey.name(),
            "epoch": survey.epoch(),
            "committed": survey.committed(),
            "last": survey.last(),
            "sessions": survey.sessions(),
            "given_up": survey.others(),
            "users": users,
        });
        if !as_json {
            print(out, &survey, &users)?;
        }
        if !self.accept_data_loss {
            let reason = "nothing was changed; with --accept-data-loss this node continues alone, and the lost voters cannot rejoin \
                       as they were";
            if as_json {
                facts["error"] = reason.into();
                super::print_json(out, &facts)?;
                return Err(Failed::Reported);
            }
            return Err(failure(&reason));
        }
        let (epoch, aside) = runtime.block_on(recovery::recover(folder, &survey)).map_err(|error| failure(&error))?;
        if as_json {
            facts["epoch"] = epoch.into();
            facts["former_store"] = json!(aside);
            return super::print_json(out, &facts);
        }
        writeln!(
            out,
            "\nThis node is the only voter now, in epoch {epoch}. The former store is in {}.",
            aside.display()
        )?;
        writeln!(
            out,
            "Start it as usual. Then start the other voters: each sets its outdated data aside and joins again. Until one of"
        )?;
        writeln!(out, "them has joined, this machine must not fail.")?;
        Ok(())
    }
}

fn print(out: &mut impl Write, survey: &Survey, users: &BTreeSet<String>) -> Result<(), Failed> {
    let index = |index: Option<u64>| index.map_or_else(|| "none".to_owned(), |index| index.to_string());
    writeln!(out, "Store of {}, epoch {}", survey.name(), survey.epoch())?;
    writeln!(out, "  last entry known to be committed  {}", index(survey.committed()))?;
    writeln!(out, "  last entry in the log             {}  (all of it is kept)", index(survey.last()))?;
    writeln!(out, "  sessions                          {}", survey.sessions())?;
    for (name, address) in survey.others() {
        writeln!(out, "  given up                          {name} ({address})")?;
    }
    writeln!(out, "  users concerned                   {}", users.len())?;
    for user in users.iter().take(USERS_NAMED_MAX) {
        writeln!(out, "    {user}")?;
    }
    if users.len() > USERS_NAMED_MAX {
        writeln!(out, "    and {} more", users.len() - USERS_NAMED_MAX)?;
    }
    Ok(())
}

fn answers(address: &str) -> bool {
    let addresses = address.to_socket_addrs().map(Iterator::collect::<Vec<_>>).unwrap_or_default();
    addresses.iter().any(|address| TcpStream::connect_timeout(address, CONNECT_TIMEOUT).is_ok())
}
