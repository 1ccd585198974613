//! Reads a file with settings, and the passwords and files that it names.

use std::fs::File;
use std::io::Read;
use std::path::Path;

use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use lyncpin_proto::config::SecretSource;
use lyncpin_proto::config::site::{ConfigFile, Kind, STORED, Sections, visit};
use serde_json::{Value, json};

use crate::cli::ctl::Failed;

/// More than the store accepts, so a file that is cut off here is refused there.
const FILE_BYTES_MAX: u64 = 256 * 1024;

/// The node checks the keys and values.
pub(super) fn read_upload(path: &Path) -> Result<ConfigFile, Failed> {
    let file = ConfigFile::read(path);
    let mut diagnostics = file.checked.diagnostics.iter();
    match diagnostics.find(|diagnostic| matches!(diagnostic.rule, "unreadable" | "syntax" | "too_long" | "encoding")) {
        Some(fault) => Err(Failed::Reason(format!("{}: {fault}", path.display()))),
        None if file.machine.is_none() => Err(Failed::Reason(format!("{} is not valid TOML", path.display()))),
        None => Ok(file),
    }
}

/// Replaces the names of files and of environment variables by their content. Relative paths start at `folder`.
pub(super) fn with_contents(mut sections: Sections, folder: &Path) -> Result<Sections, Failed> {
    let mut failure = None;
    visit(&mut sections, &mut |key, field, value| {
        let Some(name) = value.as_str().filter(|name| !name.starts_with(STORED)) else { return };
        let content = match field.kind {
            Kind::File => file(&folder.join(name)),
            Kind::Password => password(&SecretSource::File(folder.join(name))),
            _ if field.name == "password_env" => password(&SecretSource::Environment(name.to_owned())),
            _ => return,
        };
        match content {
            Ok(content) => *value = content,
            Err(error) => failure = Some(Failed::Reason(format!("{key} = {name:?}: {error}"))),
        }
    });
    sections.values_mut().for_each(rename_password_env);
    failure.map_or(Ok(sections), Err)
}

fn file(path: &Path) -> std::io::Result<Value> {
    let mut bytes = Vec::new();
    File::open(path)?.take(FILE_BYTES_MAX).read_to_end(&mut bytes)?;
    Ok(json!({ "base64": BASE64_STANDARD.encode(bytes) }))
}

fn password(source: &SecretSource) -> std::io::Result<Value> {
    Ok(json!({ "text": source.load().map_err(std::io::Error::other)?.reveal() }))
}

/// The store has each password under `password_file`.
fn rename_password_env(value: &mut Value) {
    match value {
        Value::Array(tables) => tables.iter_mut().for_each(rename_password_env),
        Value::Object(table) => {
            if let Some(password) = table.remove("password_env") {
                table.entry("password_file").or_insert(password);
            }
            table.values_mut().for_each(rename_password_env);
        }
        _ => {}
    }
}
