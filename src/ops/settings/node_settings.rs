//! The settings that this process uses. They outlast its gateways.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use lyncpin_config::site::{ConfigFile, Merged, SettingsFolder};
use lyncpin_config::{Checked, Diagnostic};
use lyncpin_core::alert::{Alert, AlertKind};
use lyncpin_node::runtime::spawn_blocking;
use lyncpin_node::store::Records;
use parking_lot::Mutex;
use tracing::{error, info, warn};

use super::versions;
use super::view::DifferenceView;

/// Keys that the alert names. `ctl config diff` lists all.
const NAMED_MAX: usize = 6;

pub struct NodeSettings {
    pub(super) folder: SettingsFolder,
    /// The checks of `lyncpin check-config`.
    pub(super) check: fn(Checked) -> Vec<Diagnostic>,
    in_use: Mutex<Arc<Merged>>,
    /// The file for the next gateway. It only changes when sections have moved from it into the store.
    pub(super) file: Mutex<Arc<ConfigFile>>,
    /// The file has other changes, which need a restart.
    pub(super) is_file_changed: AtomicBool,
    pub(super) failure: Mutex<Option<Failure>>,
    pub(super) differences: Mutex<Vec<DifferenceView>>,
}

/// Why a version is not in use.
#[derive(Clone, PartialEq)]
pub(super) struct Failure {
    pub version: u64,
    pub reason: String,
    /// A gateway did not start with it. That is not tried again, because each attempt moves the users.
    pub is_final: bool,
}

impl NodeSettings {
    pub fn new(merged: Arc<Merged>, check: fn(Checked) -> Vec<Diagnostic>) -> Self {
        Self {
            folder: merged.file.settings_folder(),
            check,
            file: Mutex::new(merged.file.clone()),
            in_use: Mutex::new(merged),
            is_file_changed: AtomicBool::new(false),
            failure: Mutex::default(),
            differences: Mutex::default(),
        }
    }

    pub(crate) fn in_use(&self) -> Arc<Merged> {
        self.in_use.lock().clone()
    }

    /// Stores the version in use if the store is new. Backups, restores and rollbacks look for it there.
    pub async fn seed(&self, records: &Records) {
        if versions::newest_record(records).is_none() && self.in_use().version.number > 0 {
            // Err: the rollout tries again.
            let _ = versions::append(records, &self.in_use().version).await;
        }
    }

    /// The gateway runs with these settings. So does the next start of the process.
    pub async fn set_in_use(&self, merged: Arc<Merged>) {
        let folder = self.folder.clone();
        let version = merged.version.clone();
        if let Ok(Err(error)) = spawn_blocking(move || folder.set_current(&version)).await {
            warn!(reason = %error, "the settings cannot be copied to [node] data_dir; the next start begins with older ones");
        }
        info!("version {} of the settings is in use", merged.version.number);
        *self.in_use.lock() = merged;
        *self.failure.lock() = None;
    }

    /// A gateway did not start with this version.
    pub fn reject(&self, version: u64, reason: String) {
        self.fail(Failure { version, reason, is_final: true });
    }

    pub(super) fn fail(&self, failure: Failure) {
        if self.failure.lock().replace(failure.clone()).as_ref() != Some(&failure) {
            error!(reason = failure.reason, "version {} of the settings cannot be used; correct it", failure.version);
        }
    }

    pub(super) fn error(&self) -> Option<String> {
        let Failure { version, reason, .. } = self.failure.lock().clone()?;
        Some(format!("version {version} of the settings cannot be used: {reason}"))
    }

    /// `name`: this node. Viewers read alerts, so these name no values.
    pub(crate) fn alerts(&self, name: &str) -> Vec<Alert> {
        let alert = |description: AlertKind, sentence, remedy: &str| Alert::new(description, sentence, remedy);
        let hint = "the previous settings stay in use; correct the setting, or restore an earlier version";
        let mut alerts = Vec::from_iter(self.error().map(|error| alert(AlertKind::SettingsUnusable, error, hint)));
        for of_node in self.differences.lock().chunk_by(|one, next| one.node == next.node) {
            let mut keys: Vec<&str> = of_node.iter().take(NAMED_MAX).map(|one| one.key.as_str()).collect();
            keys.extend((of_node.len() > NAMED_MAX).then_some("..."));
            let other = of_node[0].node.as_str();
            let message =
                format!("the settings of {} and {} differ: {}", name.min(other), name.max(other), keys.join(", "));
            let hint =
                "`lyncpin ctl config diff` shows the values; make the files equal, or run `lyncpin ctl config adopt`";
            alerts.push(alert(AlertKind::SettingsDiffer, message, hint));
        }
        if self.is_file_changed.load(Ordering::Relaxed) {
            let message = "the configuration file has changed, and the change is not in use".to_owned();
            alerts.push(alert(AlertKind::RestartNeeded, message, "run `lyncpin check-config`, then restart this node"));
        }
        alerts
    }
}
