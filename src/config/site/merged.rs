//! A node's configuration: its file, merged with one version of the site's settings.

use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use ring::digest::{SHA256, digest};
use serde_json::{Value, json};

use super::folder::{MemoryFile, SettingsFolder};
use super::sections::{MACHINE_KEYS, SECTIONS, Sections, Values, set, value_at, values, visit};
use super::version::{Version, stored_name};
use crate::load::{CONFIG_BYTES_MAX, load_file, read_bounded};
use crate::reader::Kind;
use crate::{Checked, Config, Diagnostic, SecretSource, examine};

/// The paths of stored files are valid until this is dropped.
pub struct Merged {
    pub file: Arc<ConfigFile>,
    pub version: Version,
    pub checked: Checked,
    /// The sections in force, with paths for stored files.
    site: Sections,
    files: Files,
}

/// Each with the key that names it.
type Files = Vec<(String, Arc<MemoryFile>)>;

impl Merged {
    /// Reads a file, and the node's copy of the stored settings.
    pub fn load(path: &Path) -> Self {
        let file = Arc::new(ConfigFile::read(path));
        let copy = file.settings_folder().current().map_err(|error| error.to_string());
        let mut merged = Self::of(file.clone(), copy.clone().unwrap_or_default());
        let no_key = merged.checked.diagnostics.iter().find(|diagnostic| diagnostic.rule == "no_key");
        let failure = copy.err().or(no_key.map(|diagnostic| diagnostic.allowed.clone()));
        if failure.is_some() {
            merged = Self::of(file.clone(), Version::default());
        }
        let awaits_settings = merged.version.number == 0 && file.checked.config.node.stored_settings;
        if awaits_settings && merged.checked.has_faults() && file.machine.is_some() {
            // The file's keys may be incomplete without the stored ones. The node must still start to receive those.
            merged.site = Sections::from_iter([("sip".to_owned(), json!({ "listen": ["tcp://127.0.0.1:0"] }))]);
            merged.checked = checked(&file, merged.site.clone());
        }
        merged.checked.diagnostics.extend(failure.map(|reason| {
            Diagnostic::warning("settings_copy", "node.data_dir")
                .allowed(format!("this node's copy of the stored settings cannot be used: {reason}"))
                .remedy("start the node; it reads the settings from the store, and their key from the other node")
        }));
        merged
    }

    pub fn of(file: Arc<ConfigFile>, version: Version) -> Self {
        if version.number == 0 || file.machine.is_none() {
            return Self { checked: file.checked.clone(), site: file.site.clone(), files: Vec::new(), file, version };
        }
        let mut stored = version.sections.clone();
        let (files, faults) = open_files(&mut stored, &version, &file);
        fit_to_machine(&mut stored, &file);
        let site = file.over(stored);
        let mut checked = checked(&file, site.clone());
        checked.diagnostics.retain(|diagnostic| faults.iter().all(|fault| fault.key != diagnostic.key));
        checked.diagnostics.extend(faults);
        Self { file, version, checked, site, files }
    }

    pub fn config(&self) -> &Config {
        &self.checked.config
    }

    /// For a command that uses one configuration: the stored files stay open until the process ends.
    pub(crate) fn into_checked(self) -> Checked {
        std::mem::forget(self.files);
        self.checked
    }

    /// Moves a problem inside a stored file to the key that names the file.
    pub fn at_its_key(&self, mut diagnostic: Diagnostic) -> Diagnostic {
        for (key, file) in &self.files {
            let path = file.path();
            if diagnostic.file.take_if(|file| *file == path).is_some() {
                let line = diagnostic.line.take().map(|line| format!("line {line}: ")).unwrap_or_default();
                (diagnostic.key, diagnostic.allowed) = (key.clone(), line + &diagnostic.allowed);
            }
            if diagnostic.key == *key {
                diagnostic.value = None;
                diagnostic.allowed = diagnostic.allowed.replace(&path, "the file");
                diagnostic.remedy = diagnostic.remedy.replace(&path, "FILE");
            }
        }
        diagnostic
    }

    /// The keys that must be the same on every node. Reads the files that they name.
    pub fn shared_values(&self) -> Values {
        let password = |source: SecretSource| source.load().ok().map(|secret| secret.reveal().as_bytes().to_vec());
        let mut shared = values(&self.site, |field, name| {
            let content = match field.kind {
                Kind::File => read_bounded(&self.file.parent().join(name), CONFIG_BYTES_MAX).ok(),
                Kind::Password => password(SecretSource::File(self.file.parent().join(name))),
                _ => password(SecretSource::Environment(name.to_owned())),
            };
            format!("{:?}", content.map(|content: Vec<u8>| digest(&SHA256, &content)))
        });
        // Each node may have a certificate of its own.
        shared
            .retain(|key, _| !MACHINE_KEYS.contains(&key.as_str()) && !key.ends_with("cert") && !key.ends_with("key"));
        let Config { phone_page, trunk, .. } = self.config();
        for (key, is_on) in [("phone_page.listen", phone_page.is_on()), ("trunk.listen", trunk.is_on())] {
            shared.insert(key.to_owned(), if is_on { "(on)" } else { "(off)" }.to_owned());
        }
        shared
    }
}

/// Reads these sections together with those of the machine. Lines refer to the file.
fn checked(file: &ConfigFile, mut sections: Sections) -> Checked {
    sections.extend(file.machine.clone().unwrap_or_default());
    set(&mut sections, "node.stored_settings", Some(true.into()));
    let Checked { mut config, mut diagnostics, .. } = match toml::to_string(&sections) {
        Ok(text) => examine(&text),
        Err(error) => {
            let fault = Diagnostic::fault("type", "").allowed(format!("a value cannot be written as TOML: {error}"));
            return Checked { diagnostics: vec![fault.remedy("remove it")], ..file.checked.clone() };
        }
    };
    config.rebase(file.parent());
    config.node.stored_settings = file.checked.config.node.stored_settings;
    let lines = file.checked.lines.clone();
    diagnostics
        .iter_mut()
        .for_each(|diagnostic| (diagnostic.line, diagnostic.column) = (lines.of(&diagnostic.key), None));
    diagnostics.extend(file.checked.diagnostics.iter().filter(|diagnostic| diagnostic.rule == "encoding").cloned());
    Checked { config, diagnostics, lines }
}

/// Replaces the names of stored files by paths. Other paths and environment variables are faults: with them, the admin
/// page could send any secret of the machine to a server of its choice.
fn open_files(sections: &mut Sections, version: &Version, file: &ConfigFile) -> (Files, Vec<Diagnostic>) {
    let folder = file.settings_folder();
    let (keys, mut files, mut faults) = (folder.keys(), Files::new(), Vec::new());
    visit(sections, &mut |key, field, value| {
        if !field.is_file() && !field.name.ends_with("_env") {
            return;
        }
        let named = std::mem::replace(value, "/dev/null".into());
        let stored = stored_name(&named).filter(|_| field.is_file()).and_then(|name| version.files.get_key_value(name));
        let Some((name, sealed)) = stored else {
            let fault = Diagnostic::fault("not_stored", key).allowed("stored settings can only use stored files");
            return faults.push(fault.remedy("upload the file, or enter the password"));
        };
        match keys.open(name, sealed).map(MemoryFile::of) {
            Some(Ok(file)) => {
                *value = file.path().into();
                files.push((key.to_owned(), file));
            }
            Some(Err(error)) => faults.push(
                Diagnostic::fault("no_memory", key)
                    .allowed(format!("it cannot be opened: {error}"))
                    .remedy("try again"),
            ),
            None => faults.push(
                Diagnostic::fault("no_key", key)
                    .allowed(format!("it is encrypted with {}.key, which this node does not have", sealed.key))
                    .remedy(format!("copy that file into {}, or enter the value again", folder.keys_path().display())),
            ),
        }
    });
    (files, faults)
}

/// Fills in the parts of stored settings that depend on the machine.
fn fit_to_machine(stored: &mut Sections, file: &ConfigFile) {
    if stored.contains_key("phone_page") && value_at(stored, "phone_page.cert").is_none() {
        for (key, of_admin) in [("phone_page.cert", "admin.cert"), ("phone_page.key", "admin.key")] {
            set(stored, key, file.machine.as_ref().and_then(|machine| value_at(machine, of_admin)).cloned());
        }
    }
    // Nodes on loopback addresses share one machine, so none of them can listen on all addresses.
    let config = &file.checked.config;
    let voter = config.cluster.voter.iter().find(|voter| voter.id == config.node.id);
    let address = voter.and_then(|voter| voter.address.parse::<SocketAddr>().ok()).map(|address| address.ip());
    let Some(loopback) = address.filter(|address| address.is_loopback() && address.is_ipv4()) else { return };
    visit(stored, &mut |_, field, value| {
        for listener in value.as_array_mut().filter(|_| field.name == "listen").into_iter().flatten() {
            if let Value::String(text) = listener {
                *text = text.replace("://0.0.0.0:", &format!("://{loopback}:"));
            }
        }
    });
}

/// A node's file, as it was read.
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
