//! Moves sections from a node's file into the store. Each step can be repeated after an interruption.

use std::fs::{self, File};
use std::io::{self, Write};
use std::os::unix::fs::{MetadataExt, fchown};
use std::path::Path;

use lyncpin_admin::Done;
use lyncpin_proto::config::site::MACHINE_KEYS;
use lyncpin_proto::config::{UNREADABLE, decode_settings, write_private_with};
use lyncpin_site::settings::view::SettingsChange;
use serde_json::json;
use toml_edit::{DocumentMut, Item};

use super::{SETTINGS, post, until_in_use, upload};
use crate::cli::ctl::{Call, Failed, NodeOptions};

const INSTALLED: &str = "/etc/lyncpin/lyncpin.toml";

/// `only`: names of sections; empty for all.
pub(super) fn adopt(node: &NodeOptions, call: &Call, base: u64, only: &[String]) -> Result<Done, Failed> {
    if node.admin.is_some() && node.config.is_none() {
        return Err(Failed::Reason("run this on the node itself: without --admin, or with --config FILE".to_owned()));
    }
    let path = node.config.as_deref().unwrap_or(Path::new(INSTALLED));
    let file = upload::read_upload(path)?;
    let mut sections = file.shared();
    sections.retain(|name, _| only.is_empty() || only.contains(name));
    let names: Vec<String> = sections.keys().cloned().collect();
    if names.is_empty() {
        return Ok(Done::new(format!("{} has no section to move", path.display())));
    }
    let unwritable = |error: io::Error| Failed::Reason(format!("{} cannot be rewritten: {error}", path.display()));
    let original = fs::read(path).map_err(unwritable)?;
    let rest = without(&original, &names).map_err(unwritable)?;
    let copy = path.with_extension("toml.before-adopt");
    if !copy.exists() {
        write_like(path, &copy, &original).map_err(unwritable)?;
    }

    let sections = upload::with_contents(sections, file.parent())?;
    let comment = format!("moved from {}", path.display());
    let stored =
        post(call, SETTINGS, &json!(SettingsChange { base, sections, comment, force: false, is_adoption: true }))?;
    // The node has its copy of that version before the file depends on it.
    until_in_use(call, stored.version, |_| true)?;
    path.canonicalize().and_then(|target| write_like(path, &target, rest.as_bytes())).map_err(unwritable)?;
    let nodes = until_in_use(call, stored.version, |view| !view.in_file.iter().any(|name| names.contains(name)))?;
    Ok(Done::new(format!(
        "moved {} into the store; {nodes}. The previous file is {}",
        names.join(", "),
        copy.display()
    )))
}

/// The file without these sections. Its comments and the keys of the machine stay.
fn without(file: &[u8], sections: &[String]) -> io::Result<String> {
    let text = decode_settings(file.to_vec()).map_err(io::Error::other)?.replace(UNREADABLE, "?");
    let mut document: DocumentMut = text.parse().map_err(io::Error::other)?;
    document.retain(|name, item| !sections.iter().any(|moved| moved == name) || keep_machine_keys(name, item));
    let node = document.entry("node").or_insert_with(toml_edit::table).as_table_like_mut();
    node.ok_or_else(|| io::Error::other("`node` is no table"))?.insert("stored_settings", toml_edit::value(true));
    Ok(document.to_string())
}

/// Returns whether anything is left of the item.
fn keep_machine_keys(key: &str, item: &mut Item) -> bool {
    let Some(table) = item.as_table_like_mut() else { return MACHINE_KEYS.contains(&key) };
    for (name, item) in table.iter_mut() {
        if !keep_machine_keys(&format!("{key}.{}", name.get()), item) {
            *item = Item::None;
        }
    }
    !table.is_empty()
}

/// Writes a file completely or not at all, with the owner and the permissions of `model`.
fn write_like(model: &Path, path: &Path, bytes: &[u8]) -> io::Result<()> {
    let model = fs::metadata(model)?;
    write_private_with(path, |file: &mut File| {
        fchown(&*file, Some(model.uid()), Some(model.gid()))?;
        file.set_permissions(model.permissions())?;
        file.write_all(bytes)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn comments_and_the_keys_of_the_machine_stay() {
        let file = "# Rack 4\n[node]\nid = 2\n[sip]\nfqdn = \"a\"\nlisten = [] # ours\n[sip.limits]\nflows_max = 9\n\
                    [sip.tls]\ncert = \"c\"\nca = \"d\"\n[[cti]]\nname = \"b\"\n[dial_plan]\narea_code = \"89\"\n";
        let rest = "# Rack 4\n[node]\nid = 2\nstored_settings = true\n[sip]\nlisten = [] # ours\n\
                    [sip.tls]\ncert = \"c\"\n[dial_plan]\narea_code = \"89\"\n";
        assert_eq!(without(file.as_bytes(), &["sip".to_owned(), "cti".to_owned()]).unwrap(), rest);
    }
}
