//! `lyncpin witness`: runs the third voter of a pair until a signal stops it.

use std::io::{self, Write};
use std::path::PathBuf;
use std::pin::pin;
use std::process::ExitCode;

use clap::Args;
use lyncpin_config::{LastGood, load};
use lyncpin_node::store::cluster_node::ClusterNode;
use tracing::{error, info};

use super::check_config::Report;
use super::hanging_files::read_at_start;
use super::opening::with_admin_api;
use super::serve::{chain, log_diagnostic};
use super::signals::{self, Request, Signals};
use super::{end_at_once, notify};
use crate::gateway::WitnessBackend;

/// Run the witness of a pair: it stores the log and votes, but has no users.
#[derive(Debug, Args)]
pub struct Witness {
    /// The configuration file: [node], [cluster] and, if wanted, [log].
    #[arg(long, value_name = "FILE")]
    pub config: PathBuf,
}

impl Witness {
    /// Votes until a signal stops the witness. Returns exit status 1 if it did not start, or if its store failed.
    pub fn run(&self, err: &mut impl Write) -> io::Result<ExitCode> {
        let read = || {
            let report = Report::of_file(&self.config);
            let checked = load(&self.config);
            let copies = LastGood::of(&checked.config);
            // The same rule as in `serve`.
            if checked.has_faults() || !report.is_good() && !copies.has_started() {
                return Err(report);
            }
            Ok((report, checked.config, copies))
        };
        let Some((report, config, copies)) = read_at_start(err, read)? else { return Ok(ExitCode::FAILURE) };
        if !config.is_witness() {
            let id = config.node.id;
            writeln!(
                err,
                "lyncpin: node {id} is not a witness: give its [[cluster.voter]] role = \"witness\", or start it with `lyncpin serve`"
            )?;
            return Ok(ExitCode::FAILURE);
        }
        lyncpin_node::logging::start(&config.log);
        lyncpin_node::clock::use_pair_time();
        tokio::runtime::Builder::new_current_thread().enable_all().build()?.block_on(async {
            for diagnostic in &report.problems {
                log_diagnostic(diagnostic);
            }
            let mut signals = Signals::listen()?;
            let started = tokio::select! {
                started = with_admin_api(&config, Some(copies.clone()), ClusterNode::start(&config)) => started,
                () = signals.stop() => std::process::exit(0),
            };
            let (admin, pair) = match started {
                Ok((admin, Ok(pair))) => (admin, pair),
                Ok((_, Err(diagnostic))) => {
                    writeln!(err, "lyncpin: {}", chain(&diagnostic))?;
                    return Ok(ExitCode::FAILURE);
                }
                Err(diagnostic) => {
                    writeln!(err, "lyncpin: {}", chain(&diagnostic))?;
                    return Ok(ExitCode::FAILURE);
                }
            };
            let backend = WitnessBackend::of(pair.clone(), &config);
            admin.switch_to(backend.clone());
            // After an error, the voter has already reported that it cannot write there.
            let _ = copies.serves();
            info!(node = config.node.id, "the witness votes");
            let mut failed = pair.failed();
            let mut watchdog = pin!(notify::while_healthy(async || true));
            let mut tasks = pin!(backend.run());
            let code = loop {
                tokio::select! {
                    request = signals.next() => match request {
                        Request::Reload => signals::reload(backend.clone()),
                        Request::Stop => {
                            backend.note_stop();
                            break ExitCode::SUCCESS;
                        }
                    },
                    never = &mut tasks => match never {},
                    () = &mut watchdog => break ExitCode::FAILURE,
                    Ok(reason) = failed.wait_for(Option::is_some) => {
                        error!(reason = reason.clone().unwrap_or_default(), "the witness exits");
                        end_at_once()
                    }
                }
            };
            notify::stopping();
            pair.stop().await;
            Ok(code)
        })
    }
}
