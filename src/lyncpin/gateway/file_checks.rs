//! Checks a machine's files and its data folder at intervals, so that the status need not touch them.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use lyncpin_config::{Config, files};
use lyncpin_core::alert::{Alert, AlertKind};
use lyncpin_http::feature::Alerts;
use lyncpin_node::logging;
use lyncpin_node::runtime::{polls, run_blocking};
use lyncpin_protocol::text::listed;

use super::backend::store_alerts::full_disk;
use super::history;

const INTERVAL: Duration = Duration::from_secs(3);
/// Below `[node] data_dir`: the folder of a voter's store.
const STORE: &str = "records";

/// The task that raises the alerts about a full disk, a deleted store, and a hanging file that a start needs.
#[derive(Clone)]
pub(super) struct FileChecks {
    data_dir: PathBuf,
    is_voter: bool,
    /// The files and folders that a start does not need, most of them because it has a copy.
    dispensable: Vec<PathBuf>,
    alerts: Arc<Alerts>,
}

impl FileChecks {
    pub fn new(config: &Config, alerts: Arc<Alerts>) -> Self {
        let data_dir = config.node.data_dir.clone();
        let named = [
            &config.users.file,
            &config.users.contacts_file,
            &config.dial_plan.address_book_rules,
            &config.active_directory.attribute_file,
            &config.presence.rules,
            &config.sip.tls.cert,
            &config.sip.tls.ca,
            &config.cluster.tls.cert,
            &config.cluster.tls.ca,
            &config.admin.cert,
            &config.phone_page.cert,
            &config.backup.folder,
        ];
        let mut dispensable = vec![data_dir.join(history::FOLDER), PathBuf::from(logging::PATH)];
        dispensable.extend(named.into_iter().flatten().cloned());
        Self { data_dir, is_voter: !config.cluster.voter.is_empty(), dispensable, alerts }
    }

    pub async fn run(self) -> ! {
        loop {
            let this = self.clone();
            run_blocking(move || this.check()).await;
            polls::pause(INTERVAL).await;
        }
    }

    fn check(self) {
        files::probe_all();
        let Self { data_dir, is_voter, dispensable, alerts } = self;
        alerts.set(AlertKind::FileWithoutCopy, without_copy(&dispensable));
        // Err: the folder hangs, which `unanswered_alert` reports.
        let _ = files::attempt(&data_dir, files::READ_TIMEOUT, move |data_dir| {
            alerts.set(AlertKind::DiskFull, full_disk(data_dir));
            if is_voter {
                alerts.set(AlertKind::StoreMissing, missing_store(data_dir));
            }
            Ok(())
        });
    }
}

fn without_copy(dispensable: &[PathBuf]) -> Option<Alert> {
    let path = files::unanswered().into_iter().find(|path| !dispensable.contains(path))?;
    let message = format!("a start needs {}, which does not answer and has no copy", path.display());
    let remedy = "do not restart this machine until the file answers";
    Some(Alert::new(AlertKind::FileWithoutCopy, message, remedy))
}

/// A voter continues to write to its open files after they were deleted.
fn missing_store(data_dir: &Path) -> Option<Alert> {
    if data_dir.join(STORE).try_exists().ok()? {
        return None;
    }
    let message = format!("the files of its store are gone from {}", data_dir.display());
    let remedy = "stop no other machine. Make a backup, then see docs/operate/recovery.md#replacing-a-machine";
    Some(Alert::new(AlertKind::StoreMissing, message, remedy))
}

/// Files that hang.
#[derive(Debug, thiserror::Error)]
#[error("{} {} not answer", listed(&self.0), if self.0.len() == 1 { "does" } else { "do" })]
pub(crate) struct UnansweredFiles(Vec<String>);

/// Fails if a file hangs at present. It touches no file.
pub(crate) fn require_answers() -> Result<(), UnansweredFiles> {
    let paths: Vec<String> = files::unanswered().iter().map(|path| path.display().to_string()).collect();
    if paths.is_empty() { Ok(()) } else { Err(UnansweredFiles(paths)) }
}

pub(super) fn unanswered_alert() -> Option<Alert> {
    let message = require_answers().err()?.to_string();
    let remedy = "check that disk or file server. Until it answers, the last content stays in use";
    Some(Alert::new(AlertKind::FileUnanswered, message, remedy))
}
