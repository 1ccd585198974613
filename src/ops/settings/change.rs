//! Turns an administrator's change into the next version.

use std::sync::Arc;

use lyncpin_config::site::{ConfigFile, KeyChange, Merged, SECTIONS, Version, is_within, set, three_way, value_at};
use lyncpin_config::{Checked, Config, Diagnostic, Users};
use lyncpin_http::{ApiError, Refusal};
use lyncpin_node::clock::now_ms;
use lyncpin_node::runtime::spawn_blocking;

use super::peers::Report;
use super::view::{SettingsChange, SettingsChangedView};
use super::{Settings, SettingsError, SettingsFailure, versions};

/// A version with its encrypted files. It must fit into one record, with author and comment.
const VERSION_BYTES_MAX: usize = 240 * 1024;
const TEXT_CHARS_MAX: usize = 200;
/// Attempts to store a change while other administrators store theirs.
const ATTEMPTS_MAX: usize = 8;

/// The next version, without faults and not stored yet.
pub(super) struct Draft {
    pub merged: Arc<Merged>,
    changes: Vec<KeyChange>,
    warnings: Vec<Diagnostic>,
}

impl Draft {
    pub fn view(self) -> SettingsChangedView {
        SettingsChangedView {
            version: self.merged.version.number - u64::from(self.changes.is_empty()),
            changes: self.changes,
            problems: self.warnings.into_iter().map(Into::into).collect(),
        }
    }

    /// Refuses the change if it concerns a section in that node's file: the nodes would differ afterwards.
    fn check_against_file(&self, node: &str, in_file: &[String]) -> Result<(), SettingsError> {
        let is_changed = |name: &&String| self.changes.iter().any(|change| is_within(&change.key, name));
        let sections = in_file.iter().filter(|name| SECTIONS.contains(&name.as_str())).filter(is_changed);
        let fault = |name: &String| {
            Diagnostic::fault("in_file", name)
                .allowed(format!("the configuration file of {node} has this section, so it is read-only here"))
                .remedy(format!("run `sudo lyncpin ctl config adopt` on {node} to move it into the store"))
        };
        refuse(sections.map(fault).collect())
    }
}

impl Settings {
    pub(super) async fn draft(&self, change: &SettingsChange) -> Result<Draft, SettingsError> {
        let settings = self.node_settings()?;
        let records = &self.node.records;
        records.store().catch_up().await.map_err(ApiError::failed)?;
        let mut stored = versions::all(records);
        if stored.is_empty() {
            stored.push(settings.in_use().version.clone());
        }
        let file = settings.file.lock().clone();
        let check = settings.check;
        let requested = change.clone();
        let drafting = spawn_blocking(move || {
            let (version, changes) = next_version(requested, stored, &file)?;
            let merged = Arc::new(Merged::of(file, version));
            let diagnostics = diagnostics_of(&merged, check);
            if diagnostics.iter().any(Diagnostic::is_fault) {
                Err(SettingsError::Invalid(diagnostics))
            } else {
                Ok(Draft { merged, changes, warnings: diagnostics })
            }
        });
        let draft = drafting.await.map_err(ApiError::failed)??;
        if !change.is_adoption {
            draft.check_against_file(&self.name, &draft.merged.file.overrides())?;
        }
        Ok(draft)
    }

    pub(super) async fn store_settings(
        &self,
        change: SettingsChange,
        author: String,
    ) -> Result<SettingsChangedView, SettingsError> {
        let settings = self.node_settings()?;
        if self.node.serves_alone {
            return Err(ApiError::from(Refusal::ServesAlone).into());
        }
        for _ in 0..ATTEMPTS_MAX {
            let draft = self.draft(&change).await?;
            if draft.changes.is_empty() {
                return Ok(draft.view());
            }
            let mut reports: Vec<Report> = vec![self.settings_report(settings).await];
            // This also sends a new key to the other node, before a version needs it.
            for (node, answer) in self.settings_of_peers(settings).await {
                // A node that is down applies the change when it returns.
                if let Ok(report) = answer
                    && !change.is_adoption
                {
                    draft.check_against_file(&node, &report.in_file)?;
                    reports.push(report);
                }
            }
            if !change.force {
                refuse(self.lock_outs(&settings.in_use(), &draft.merged, &reports).await?)?;
            }
            let author = one_line(&author);
            let comment = one_line(&change.comment);
            let version = Version { author, comment, at_ms: now_ms(), ..draft.merged.version.clone() };
            if versions::append(&self.node.records, &version).await? {
                return Ok(draft.view());
            }
        }
        Err(ApiError::failed(SettingsFailure::Contended).into())
    }
}

/// `stored`: oldest first.
fn next_version(
    change: SettingsChange,
    stored: Vec<Version>,
    file: &ConfigFile,
) -> Result<(Version, Vec<KeyChange>), SettingsError> {
    let none = Version::default();
    let newest = stored.last().unwrap_or(&none);
    let base = stored.iter().chain([&none]).find(|version| version.number == change.base);
    let base = base.ok_or_else(|| conflicts(vec![String::new()]))?;
    let mut next = Version {
        number: newest.number + 1,
        sections: base.sections.clone(),
        files: stored.iter().flat_map(|version| version.files.clone()).collect(),
        ..Version::default()
    };
    refuse(
        change
            .sections
            .keys()
            .filter(|name| !SECTIONS.contains(&name.as_str()))
            .map(|name| not_of_site(name))
            .collect(),
    )?;
    next.sections.extend(change.sections);
    if !change.is_adoption {
        for key in file.overrides().iter() {
            // Clients see the file's values, and may send them back or leave them out.
            if value_at(&next.sections, key)
                .is_none_or(|value| value.is_null() || Some(value) == value_at(&file.site, key))
            {
                set(&mut next.sections, key, value_at(&base.sections, key).cloned());
            }
        }
    }
    refuse(next.seal_uploads(&file.settings_folder()))?;
    next.sections = three_way(&base.sections, &next.sections, &newest.sections).map_err(conflicts)?;
    next.remove_unused_files();
    if serde_json::to_vec(&next).is_ok_and(|bytes| bytes.len() > VERSION_BYTES_MAX) {
        let limit = format!("the settings with their encrypted files may have {} KiB", VERSION_BYTES_MAX / 1024);
        let hint = "keep the section with the largest file in the configuration file of each node";
        refuse(vec![Diagnostic::fault("too_long", "").allowed(limit).remedy(hint)])?;
    }
    let changes = next.changes_since(newest);
    if change.is_adoption {
        let is_stored = |change: &&KeyChange| newest.sections.keys().any(|name| is_within(&change.key, name));
        refuse(changes.iter().filter(is_stored).map(differs_from_store).collect())?;
    }
    Ok((next, changes))
}

/// The findings of `check-config`, except those that an administrator can only fix on the machine.
fn diagnostics_of(merged: &Merged, check: fn(Checked) -> Vec<Diagnostic>) -> Vec<Diagnostic> {
    // Many users take long to read.
    let config = Config { users: Users::default(), user: Vec::new(), ..merged.config().clone() };
    let in_file = merged.file.overrides();
    let is_stored = |key: &str| {
        SECTIONS.iter().any(|name| is_within(key, name)) && !in_file.iter().any(|name| is_within(key, name))
    };
    let prevents_start =
        |diagnostic: &Diagnostic| diagnostic.is_fault() && merged.checked.diagnostics.contains(diagnostic);
    let found = check(Checked { config, ..merged.checked.clone() }).into_iter();
    let relevant = |diagnostic: Diagnostic| {
        let is_fatal = prevents_start(&diagnostic);
        let diagnostic = merged.at_its_key(diagnostic);
        (is_fatal || is_stored(&diagnostic.key)).then_some(Diagnostic { line: None, ..diagnostic })
    };
    found.filter_map(relevant).collect()
}

fn refuse(faults: Vec<Diagnostic>) -> Result<(), SettingsError> {
    if faults.is_empty() { Ok(()) } else { Err(SettingsError::Invalid(faults)) }
}

pub(super) fn conflicts(keys: Vec<String>) -> SettingsError {
    let fault = |key| {
        Diagnostic::fault("conflict", key)
            .allowed("another administrator has changed this in the meantime")
            .remedy("load the settings again, and repeat your change")
    };
    SettingsError::Invalid(keys.into_iter().map(fault).collect())
}

fn not_of_site(name: &str) -> Diagnostic {
    Diagnostic::fault("not_of_site", one_line(name))
        .allowed(format!("these sections can be stored: {}", SECTIONS.join(", ")))
        .remedy("leave it in the configuration file of each machine")
}

fn differs_from_store(change: &KeyChange) -> Diagnostic {
    Diagnostic::fault("differs", &change.key)
        .allowed(format!(
            "the store already has this section, with {}",
            change.from.as_deref().unwrap_or("the default")
        ))
        .remedy("make this file equal to `lyncpin ctl config show` of the other node")
}

fn one_line(text: &str) -> String {
    text.chars().map(|c| if c.is_control() { ' ' } else { c }).take(TEXT_CHARS_MAX).collect()
}
