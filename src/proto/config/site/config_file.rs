//! A node's file, as it was read.

use std::path::{Path, PathBuf};

use super::folder::SettingsFolder;
use super::sections::{MACHINE_KEYS, SECTIONS, Sections, set, value_at};
use crate::config::Checked;
use crate::config::load::load_file;

pub struct ConfigFile {
    pub path: PathBuf,
    /// The file without stored settings.
    pub checked: Checked,
    /// Its sections of the site.
    pub site: Sections,
    /// Its other sections. `None`: it is no TOML.
    pub machine: Option<Sections>,
}

impl ConfigFile {
    pub fn read(path: &Path) -> Self {
        let (checked, text) = load_file(path);
        let mut machine: Option<Sections> = text.and_then(|text| toml::from_str(&text).ok());
        let site = SECTIONS.iter().filter_map(|name| machine.as_mut()?.remove_entry(*name)).collect();
        Self { path: path.to_owned(), checked, site, machine }
    }

    /// Relative paths start here.
    pub fn parent(&self) -> &Path {
        self.path.parent().unwrap_or(Path::new(""))
    }

    pub fn settings_folder(&self) -> SettingsFolder {
        SettingsFolder::of(&self.checked.config.node.data_dir)
    }

    /// Its sections of the site, without the keys of the machine.
    pub fn shared(&self) -> Sections {
        let mut shared = self.site.clone();
        MACHINE_KEYS.iter().for_each(|key| set(&mut shared, key, None));
        shared
    }

    /// The sections, and the keys of other sections, for which stored settings do not count.
    pub fn overrides(&self) -> Vec<String> {
        let shared = self.shared();
        let is_in_shared = |key: &str| key.split_once('.').is_some_and(|(name, _)| shared.contains_key(name));
        let keys = MACHINE_KEYS.into_iter().filter(|key| value_at(&self.site, key).is_some() && !is_in_shared(key));
        shared.keys().cloned().chain(keys.map(str::to_owned)).collect()
    }

    /// Whether this is `earlier` after `lyncpin ctl config adopt`: it has lost sections of the site, and nothing else
    /// has changed.
    pub fn is_adoption_of(&self, earlier: &Self) -> bool {
        let mut machine = earlier.machine.clone().unwrap_or_default();
        set(&mut machine, "node.stored_settings", Some(true.into()));
        let is_same = |key: &str| value_at(&self.site, key) == value_at(&earlier.site, key);
        self.machine == Some(machine) && self.shared().keys().map(String::as_str).chain(MACHINE_KEYS).all(is_same)
    }

    /// Stored sections, with those of this file in their place.
    pub fn over(&self, mut stored: Sections) -> Sections {
        for key in self.overrides() {
            set(&mut stored, &key, value_at(&self.site, &key).cloned());
        }
        stored
    }
}
