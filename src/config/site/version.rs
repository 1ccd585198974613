//! One version of the site's settings.

use std::collections::BTreeMap;

use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::folder::SettingsFolder;
use super::key_ring::{Key, Sealed};
use super::sections::{KeyChange, Sections, changes, values, visit};
use crate::Diagnostic;
use crate::reader::Kind;

/// A key that names a file has this value, followed by a name in [`Version::files`].
pub const STORED: &str = "stored:";

/// The default is version 0: nothing is stored.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Version {
    pub number: u64,
    pub author: String,
    pub at_ms: u64,
    pub comment: String,
    /// A node has written it, because it could not start with the version before.
    pub is_rollback: bool,
    /// A restore has written it, from the backup's version of this time.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub restored_from_ms: Option<u64>,
    pub sections: Sections,
    /// Passwords, certificates and other files.
    pub files: BTreeMap<String, Sealed>,
}

impl Version {
    /// Moves the content of `{"text": ...}` and `{"base64": ...}` into the files. Returns the faults.
    pub fn seal_uploads(&mut self, folder: &SettingsFolder) -> Vec<Diagnostic> {
        let mut faults = Vec::new();
        visit(&mut self.sections, &mut |key, field, value| {
            let Some(content) = uploaded(value).filter(|_| field.is_file()) else { return };
            match folder.sealing_key().and_then(|key| key.seal(content)) {
                Ok((name, sealed)) => {
                    *value = format!("{STORED}{name}").into();
                    self.files.entry(name).or_insert(sealed);
                }
                Err(error) => faults.push(
                    Diagnostic::fault("no_key", key)
                        .allowed(format!("it cannot be encrypted: {error}"))
                        .remedy("let the service write to [node] data_dir"),
                ),
            }
        });
        faults
    }

    /// Removes the files whose key this node lacks, and returns the keys of the settings that named them. A password is
    /// replaced by a random one, because its section would be faulty without any.
    pub fn replace_unreadable(&mut self, folder: &SettingsFolder) -> Vec<String> {
        let keys = folder.keys();
        let mut replaced = Vec::new();
        visit(&mut self.sections, &mut |key, field, value| {
            let stored = stored_name(value).filter(|_| field.is_file()).and_then(|name| self.files.get_key_value(name));
            if stored.is_some_and(|(name, sealed)| keys.open(name, sealed).is_none()) {
                replaced.push(key.to_owned());
                // The secret of a webhook must have this form.
                let random = Key::generate().ok().filter(|_| field.kind == Kind::Password);
                *value = random.map_or(Value::Null, |random| json!({ "text": format!("whsec_{}", random.0) }));
            }
        });
        self.seal_uploads(folder);
        self.remove_unused_files();
        replaced
    }

    pub fn remove_unused_files(&mut self) {
        let mut all = std::mem::take(&mut self.files);
        visit(&mut self.sections, &mut |_, _, value| {
            self.files.extend(stored_name(value).and_then(|name| all.remove_entry(name)));
        });
    }

    pub fn changes_since(&self, earlier: &Self) -> Vec<KeyChange> {
        let [from, to] = [earlier, self].map(|version| values(&version.sections, |_, name| name.to_owned()));
        changes(&from, &to)
    }
}

pub(super) fn stored_name(value: &Value) -> Option<&str> {
    value.as_str()?.strip_prefix(STORED)
}

fn uploaded(value: &Value) -> Option<Vec<u8>> {
    match value.get("text") {
        Some(text) => Some(text.as_str()?.into()),
        None => BASE64_STANDARD.decode(value.get("base64")?.as_str()?).ok(),
    }
}
