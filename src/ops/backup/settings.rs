//! Restores the site's settings.
//!
//! The backup's settings always become a version. The version in use gets each of its sections, except those that an
//! administrator has changed at this site.

use std::collections::BTreeSet;
use std::sync::Arc;

use lyncpin_config::Config;
use lyncpin_config::site::{ConfigFile, Merged, SECTIONS, Version, is_within, set};
use lyncpin_core::restore::{Skip, Tally};
use lyncpin_http::ApiError;
use lyncpin_node::clock::now_ms;
use lyncpin_node::store::{Record, Records};

use super::RestoreRefusal;
use crate::settings::{NodeSettings, versions};

/// What a restore does to the settings.
#[derive(Default)]
pub(super) struct Plan {
    /// The number of the version before the restore.
    pub base: u64,
    /// The sections that change.
    pub replaced: Vec<String>,
    /// This node's configuration afterwards. `None`: it stays.
    pub config: Option<Config>,
    /// The versions to add.
    new: Vec<Version>,
    pub versions: Tally,
    /// The sections that were left out.
    pub sections: Tally,
    /// The secrets that must be entered again.
    pub secrets: Tally,
    /// The number of the version that has the backup's settings, unchanged.
    pub saved_as: u64,
}

impl Plan {
    pub async fn store(&self, records: &Records) -> Result<(), ApiError> {
        if self.new.is_empty() || versions::append_all(records, &self.new).await? {
            return Ok(());
        }
        Err(ApiError::failed(RestoreRefusal::SettingsChanged))
    }
}

/// `saved`: the newest version in the backup.
pub(super) fn plan(records: &Records, settings: Option<&NodeSettings>, saved: Option<&Record>) -> Plan {
    let stored = versions::all(records);
    let present = stored.last().cloned().unwrap_or_default();
    let mut plan = Plan { base: present.number, ..Plan::default() };
    let Some(record) = saved else { return plan };
    let (Some(saved), Some(settings)) = (versions::decode(record), settings) else {
        plan.versions.skip(Skip::Unreadable, &record.key);
        return plan;
    };
    let name = format!("version {}", saved.number);
    if present.sections == saved.sections {
        plan.versions.skip(Skip::Present, &name);
        return plan;
    }

    let version = Version { at_ms: now_ms(), is_rollback: false, restored_from_ms: Some(saved.at_ms), ..saved.clone() };
    let whole = Version { number: present.number + 1, comment: format!("{name} of a backup"), ..version.clone() };
    let draft = Version { number: whole.number, comment: format!("restored {name} from a backup"), ..version };
    let mut kept = own_sections(&stored, saved.at_ms);
    let (mut next, config, secrets) = merge(&draft, &present, &mut kept, &settings.in_use().file);
    for key in &secrets {
        plan.secrets.skip(Skip::NoKey, key);
    }
    for section in kept {
        if present.sections.get(section) != saved.sections.get(section) {
            plan.sections.skip(Skip::Changed, section);
        }
    }

    let is_changed = next.sections != present.sections;
    plan.versions.restored = usize::from(is_changed);
    plan.config = is_changed.then_some(config);
    let is_replaced = |name: &&str| next.sections.get(*name) != present.sections.get(*name);
    plan.replaced = SECTIONS.into_iter().filter(is_replaced).map(str::to_owned).collect();
    let existing = stored.iter().rfind(|version| version.sections == saved.sections);
    plan.saved_as = existing.map_or(whole.number, |version| version.number);
    plan.new = if existing.is_none() && next.sections != saved.sections {
        next.number += 1;
        vec![whole, next]
    } else if is_changed {
        vec![next]
    } else {
        Vec::new()
    };
    plan
}

/// The sections that were changed here by anything else than `lyncpin init`, or an earlier restore of the same settings.
fn own_sections(stored: &[Version], saved_ms: u64) -> BTreeSet<&'static str> {
    SECTIONS.into_iter().filter(|name| is_own_section(name, stored, saved_ms)).collect()
}

fn is_own_section(name: &str, stored: &[Version], saved_ms: u64) -> bool {
    let Some(first) = stored.first() else { return false };
    // The earliest versions are no longer stored, so any section may have been changed.
    if first.number > 1 {
        return true;
    }
    // `init` writes the first version, without a phone system.
    if first.sections.contains_key("cti")
        && first.sections.contains_key(name)
        && first.restored_from_ms != Some(saved_ms)
    {
        return true;
    }
    for (before, version) in stored.iter().zip(&stored[1..]) {
        if version.restored_from_ms != Some(saved_ms) && before.sections.get(name) != version.sections.get(name) {
            return true;
        }
    }
    false
}

/// The saved version with the `kept` sections of the present one, its configuration, and the keys of the secrets that it
/// has lost. A saved section with which this site could not start is added to `kept`.
fn merge(
    saved: &Version,
    present: &Version,
    kept: &mut BTreeSet<&'static str>,
    file: &Arc<ConfigFile>,
) -> (Version, Config, Vec<String>) {
    loop {
        let mut next = saved.clone();
        next.files.extend(present.files.clone());
        for name in &*kept {
            set(&mut next.sections, name, present.sections.get(*name).cloned());
        }
        let secrets = next.replace_unreadable(&file.settings_folder());
        let Merged { version, checked, .. } = Merged::of(file.clone(), next);
        if !checked.has_faults() || kept.len() == SECTIONS.len() {
            return (version, checked.config, secrets);
        }
        let is_faulty = |name: &&str| {
            checked.diagnostics.iter().any(|diagnostic| diagnostic.is_fault() && is_within(&diagnostic.key, name))
        };
        match SECTIONS.into_iter().filter(is_faulty).find(|name| !kept.contains(name)) {
            Some(name) => kept.extend([name]),
            None => kept.extend(SECTIONS),
        }
    }
}
