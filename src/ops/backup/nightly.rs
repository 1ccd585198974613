//! Writes a backup every night, and keeps the last ones. A night that the node has missed is made up for.

use std::fs::{self, DirBuilder, File};
use std::io;
use std::os::unix::fs::DirBuilderExt;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, UNIX_EPOCH};

use lyncpin_config::{Cluster, Config, create_private, files};
use lyncpin_core::alert::{Alert, AlertKind};
use lyncpin_http::BackupView;
use lyncpin_node::actor::node::Node;
use lyncpin_node::clock::{utc, wall_ms};
use lyncpin_node::disk_space::require_space;
use lyncpin_node::runtime::spawn_blocking;
use lyncpin_node::store::backup::{self, Snapshot};
use parking_lot::{Mutex, MutexGuard};
use tokio::time::sleep;
use tracing::{error, info};

/// Below `[node] data_dir`.
const FOLDER: &str = "backups";
const EXTENSION: &str = ".backup";
/// Interval between two checks whether a backup is due, and between two attempts.
const POLL_INTERVAL: Duration = Duration::from_secs(30);
const HOUR_MS: u64 = 3_600_000;
const DAY_MS: u64 = 24 * HOUR_MS;

/// The schedule and the folder of this node's automatic backups.
pub(crate) struct NightlyBackups {
    folder: PathBuf,
    /// Begins the names of this node's files. Other files in the folder are left alone.
    prefix: String,
    files_max: usize,
    hour_utc: u64,
    began_ms: u64,
    state: Mutex<State>,
}

/// The times of the written backups, and the last failure.
#[derive(Default)]
struct State {
    /// When each file was written, the newest last.
    written_ms: Vec<u64>,
    /// Why the last attempt failed.
    failure: Option<String>,
}

fn modified_ms(path: &Path) -> io::Result<u64> {
    let since_epoch = fs::metadata(path)?.modified()?.duration_since(UNIX_EPOCH).unwrap_or_default();
    Ok(u64::try_from(since_epoch.as_millis()).unwrap_or(u64::MAX))
}

impl NightlyBackups {
    /// `None`: they are turned off. `has_files`: false for the demo and for tests.
    pub fn from_config(config: &Config, has_files: bool) -> Option<Arc<Self>> {
        let settings = &config.backup;
        if !has_files || settings.files_max == 0 {
            return None;
        }
        Some(Arc::new(Self {
            folder: settings.folder.clone().unwrap_or_else(|| config.node.data_dir.join(FOLDER)),
            prefix: format!("{}-", Cluster::voter_name(config.node.id)),
            files_max: settings.files_max,
            hour_utc: settings.hour_utc.into(),
            began_ms: wall_ms(),
            state: Mutex::default(),
        }))
    }

    pub fn view(&self) -> BackupView {
        let folder = self.folder.display().to_string();
        let written_ms = &self.state().written_ms;
        BackupView { folder, files: written_ms.len(), newest_at_ms: written_ms.last().copied() }
    }

    pub fn alert(&self) -> Option<Alert> {
        self.state().failure.as_ref().map(|error| {
let message = format!("the nightly backup cannot be written to {}: {error}", self.folder.display());
let remedy = "make room on that disk, let the service write there, or name another [backup] folder; the node \
              retries automatically";
Alert::new(AlertKind::Backup, message, remedy)
        })
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock()
    }

    pub(super) async fn run(self: Arc<Self>, node: &Arc<Node>) -> ! {
        loop {
            let failure = self.write_if_due(node).await.err().map(|error| error.to_string());
            let previous = std::mem::replace(&mut self.state().failure, failure.clone());
            if let (None, Some(reason)) = (previous, failure) {
                let folder = self.folder.display();
                error!(%folder, reason, "the nightly backup cannot be written: make room, or let the service write there");
            }
            sleep(POLL_INTERVAL).await;
        }
    }

    async fn write_if_due(self: &Arc<Self>, node: &Arc<Node>) -> io::Result<()> {
        let this = self.clone();
        let is_due = move || files::watch(&this.folder, files::WRITE_TIMEOUT, || this.is_due(wall_ms()));
        if !spawn_blocking(is_due).await?? {
            return Ok(());
        }
        // Err: there is no quorum. This node's copy is the best there is.
        let _ = node.records.store().catch_up().await;
        let this = self.clone();
        let (snapshot, bytes) = super::snapshot(node).await;
        let write =
            move || files::watch(&this.folder, files::BULK_TIMEOUT, || this.write(snapshot, bytes as u64, wall_ms()));
        let path = spawn_blocking(write).await??;
        info!(file = %path.display(), "the nightly backup is written");
        Ok(())
    }

    /// A new folder waits for its first night: at a first start there is nothing to save.
    fn is_due(&self, now_ms: u64) -> io::Result<bool> {
        DirBuilder::new().recursive(true).mode(0o700).create(&self.folder)?;
        rustix::fs::access(&self.folder, rustix::fs::Access::WRITE_OK)?;
        let night_ms = now_ms.saturating_sub((now_ms + DAY_MS - self.hour_utc * HOUR_MS) % DAY_MS);
        let files = self.list()?;
        if files.is_empty() {
            // The folder's time survives a restart, but the other node's files change it.
            return Ok(modified_ms(&self.folder)?.min(self.began_ms) < night_ms || self.state().failure.is_some());
        }
        // A file of the future was written while the clock was wrong.
        Ok(!files.iter().any(|(at_ms, _)| (night_ms..now_ms + HOUR_MS).contains(at_ms)))
    }

    /// This node's backups with their times, the newest last. Updates the view.
    fn list(&self) -> io::Result<Vec<(u64, PathBuf)>> {
        let mut files = Vec::new();
        for entry in fs::read_dir(&self.folder)? {
            let entry = entry?;
            let name = entry.file_name();
            let time = name.to_str().and_then(|name| name.strip_circumfix(&self.prefix, EXTENSION));
            if time.is_some_and(|time| time.bytes().all(|byte| byte.is_ascii_digit() || byte == b'-')) {
                files.push((modified_ms(&entry.path())?, entry.path()));
            }
        }
        files.sort();
        self.state().written_ms = files.iter().map(|(at_ms, _)| *at_ms).collect();
        Ok(files)
    }

    /// Older files are removed only when the new one is complete and on the disk.
    fn write(&self, snapshot: Snapshot, bytes: u64, now_ms: u64) -> io::Result<PathBuf> {
        require_space(&self.folder, bytes)?;
        let time = utc(now_ms).replace(' ', "-").replace(':', "");
        let path = self.folder.join(format!("{}{time}{EXTENSION}", self.prefix));
        let partial = self.folder.join(format!("{}next.partial", self.prefix));
        let written = create_private(&partial).and_then(|mut file| {
            backup::write_to(snapshot, &mut file)?;
            file.sync_all()?;
            fs::rename(&partial, &path)
        });
        if let Err(error) = written {
            // Err: it was not created.
            let _ = fs::remove_file(&partial);
            return Err(error);
        }
        File::open(&self.folder)?.sync_all()?;

        let older = self.list()?.into_iter().rev().filter(|(_, other)| *other != path);
        for (_, other) in older.skip(self.files_max - 1) {
            fs::remove_file(other)?;
        }
        // This updates the view.
        self.list()?;
        Ok(path)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_backup_is_due_each_night_also_after_a_wrong_clock() {
        let folder = tempfile::tempdir().unwrap();
        let mut config = Config::default();
        config.node.data_dir = folder.path().to_owned();
        let backups = NightlyBackups::from_config(&config, true).unwrap();
        assert!(!backups.is_due(backups.began_ms).unwrap(), "a first start waits for the night");
        assert!(backups.is_due(wall_ms() + DAY_MS).unwrap());
        let night_ms = 20_000 * DAY_MS + 2 * HOUR_MS;
        let file = File::create(backups.folder.join("node1-2024-10-04-020010.backup")).unwrap();
        file.set_modified(UNIX_EPOCH + Duration::from_millis(night_ms + 10_000)).unwrap();
        let times = [night_ms + 40_000, night_ms + DAY_MS - 1, night_ms + DAY_MS, night_ms - 9 * DAY_MS];
        assert_eq!(times.map(|now_ms| backups.is_due(now_ms).unwrap()), [false, false, true, true]);
        config.backup.files_max = 0;
        assert!(NightlyBackups::from_config(&config, true).is_none());
    }
}
