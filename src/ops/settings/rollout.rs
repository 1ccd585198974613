//! Follows the stored versions, and decides when this node needs a new gateway.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use lyncpin_cluster::runtime::polls;
use lyncpin_config::files;
use lyncpin_config::site::{ConfigFile, Merged, Version};
use lyncpin_node::clock::now_ms;
use lyncpin_node::history::{Entry, Kind};
use lyncpin_node::runtime::spawn_blocking;
use tokio::time::{Instant, sleep};

use super::node_settings::{Failure, NodeSettings};
use super::{Settings, versions};
use crate::restart_lock::{self, BALANCER_DELAY};

const POLL_INTERVAL: Duration = Duration::from_millis(200);
const FILE_INTERVAL: Duration = Duration::from_secs(1);
/// A version that cannot be used is tried again after this time: its key may have arrived.
const RETRY_DELAY: Duration = Duration::from_secs(1);
/// Older changes are not rolled back: a node that returns after a week must not undo that week.
const ROLLBACK_WITHIN_MS: u64 = 10 * 60_000;

impl Settings {
    /// Resolves when it is this node's turn to replace its gateway by one with these settings.
    pub async fn next_settings(&self) -> Arc<Merged> {
        let settings = match self.process.as_deref() {
            Some(settings) if !self.node.serves_alone => settings,
            _ => return std::future::pending().await,
        };
        tokio::select! {
            next = self.follow_versions(settings) => next,
            never = self.compare_settings(settings) => match never {},
            never = self.follow_file(settings) => match never {},
        }
    }

    async fn follow_versions(&self, settings: &NodeSettings) -> Arc<Merged> {
        let records = &self.node.records;
        let mut ready_since = Instant::now();
        let mut key_in_use = None;
        loop {
            polls::pause(POLL_INTERVAL).await;
            if self.node.links.are_awaited(self.node.clock.now()) {
                ready_since = Instant::now();
            }
            if ready_since.elapsed() > BALANCER_DELAY {
                restart_lock::pass_on(records, &self.name).await;
            }

            let in_use = settings.in_use();
            let file = settings.file.lock().clone();
            let Some(record) = versions::newest_record(records) else {
                settings.seed(records).await;
                continue;
            };
            if key_in_use.as_ref() == Some(&record.key) && Arc::ptr_eq(&file, &in_use.file) {
                continue;
            }

            let Some(next) = self.usable(settings, file, versions::decode(&record)).await else {
                sleep(RETRY_DELAY).await;
                continue;
            };
            if next.config() == in_use.config() {
                if next.version != in_use.version || !Arc::ptr_eq(&next.file, &in_use.file) {
                    settings.set_in_use(next).await;
                }
                key_in_use = Some(record.key);
            } else if restart_lock::take_for_settings(records, &self.name).await
                && versions::newest_record(records).is_some_and(|newest| newest.key == record.key)
            {
                let message = format!("stops and starts its parts for version {} of the settings", next.version.number);
                self.node.history.record(Entry::new(Kind::Node, message));
                return next;
            }
        }
    }

    /// `None`: this node cannot use the version, and reports the reason.
    async fn usable(
        &self,
        settings: &NodeSettings,
        file: Arc<ConfigFile>,
        version: Option<Version>,
    ) -> Option<Arc<Merged>> {
        let version = version?;
        let failure = settings.failure.lock().clone();
        if let Some(failure) = failure
            && failure.is_final
            && failure.version == version.number
        {
            self.roll_back(&settings.in_use().version, &version, &failure.reason).await;
            return None;
        }
        let merged = spawn_blocking(move || Merged::of(file, version)).await.ok()?;
        let Some(fault) = merged.checked.diagnostics.iter().find(|diagnostic| diagnostic.is_fault()) else {
            settings.failure.lock().take();
            return Some(Arc::new(merged));
        };
        let reason = format!("{}: {}; {}", fault.key, fault.allowed, fault.remedy);
        settings.fail(Failure { version: merged.version.number, reason, is_final: false });
        None
    }

    /// Stores the working version again, so that the nodes do not differ.
    async fn roll_back(&self, working: &Version, failed: &Version, reason: &str) {
        let is_old =
            |version: &Version| version.number > working.number && version.at_ms + ROLLBACK_WITHIN_MS < now_ms();
        let stored = versions::all(&self.node.records);
        // Without a local copy, the settings that work here are not the site's.
        let is_of_site = stored.contains(working) || failed.number == 1;
        if failed.is_rollback || !is_of_site || stored.iter().any(is_old) {
            return;
        }
        let comment = format!("rolled back version {} to version {}: {reason}", failed.number, working.number);
        let number = failed.number + 1;
        let author = self.name.clone();
        let at_ms = now_ms();
        let rollback = Version { number, author, at_ms, comment, is_rollback: true, ..working.clone() };
        if versions::append(&self.node.records, &rollback).await == Ok(true) {
            let entry = Entry::new(Kind::Change, format!("changed the settings: {}", rollback.comment));
            self.node.history.record(Entry { by: rollback.author, is_problem: true, ..entry });
        }
    }

    /// Accepts a changed file if its sections have only moved into the store. Reports any other change.
    async fn follow_file(&self, settings: &NodeSettings) -> ! {
        let mut compared = None;
        loop {
            polls::pause(FILE_INTERVAL).await;
            let in_use = settings.in_use();
            let file = in_use.file.clone();
            let Ok(modified) = spawn_blocking(move || files::stamp(&file.path).ok()).await else { continue };
            let stamp = Some((modified, in_use.version.number));
            if compared == stamp {
                continue;
            }
            compared = stamp;
            let Ok(change) = spawn_blocking(move || FileChange::since(&in_use)).await else { continue };
            settings.is_file_changed.store(matches!(change, FileChange::NeedsRestart), Ordering::Relaxed);
            if let FileChange::Adopted(file) = change {
                *settings.file.lock() = file;
            }
        }
    }
}

/// The result of reading the configuration file again.
enum FileChange {
    None,
    Adopted(Arc<ConfigFile>),
    NeedsRestart,
}

impl FileChange {
    fn since(in_use: &Merged) -> Self {
        let old = &in_use.file;
        let new = Arc::new(ConfigFile::read(&in_use.file.path));
        if (&new.site, &new.machine) == (&old.site, &old.machine) {
            return Self::None;
        }
        let merged = Merged::of(new.clone(), in_use.version.clone());
        if new.is_adoption_of(old) && merged.shared_values() == in_use.shared_values() {
            Self::Adopted(new)
        } else {
            Self::NeedsRestart
        }
    }
}
