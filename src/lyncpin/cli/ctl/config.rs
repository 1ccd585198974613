//! `lyncpin ctl config`: shows and changes the site's settings.

use std::fs::{self, File};
use std::io::{self, Read, Write};
use std::os::unix::fs::{MetadataExt, fchown};
use std::path::{Path, PathBuf};
use std::thread::sleep;
use std::time::{Duration, Instant};

use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use clap::Subcommand;
use lyncpin_config::site::{ConfigFile, Kind, MACHINE_KEYS, SECTIONS, STORED, Sections, set, visit};
use lyncpin_config::{SecretSource, UNREADABLE, decode_settings, write_private_with};
use lyncpin_http::Done;
use lyncpin_node::clock::utc;
use lyncpin_node::stall_timer::StallTimer;
use lyncpin_ops::settings::view::{SettingsChange, SettingsChangedView, SettingsVersionView, SettingsView};
use serde_json::{Value, json};
use toml_edit::{DocumentMut, Item};

use super::{Call, Ctl, Failed, Method, print_json, read, table};
use crate::cli::ctl::NodeOptions;

const SETTINGS: &str = "/api/v1/settings";
const VERSIONS: &str = "/api/v1/settings/versions";
const POLL_INTERVAL: Duration = Duration::from_millis(250);
/// It begins again whenever a node has handed further users over.
const ROLLOUT_TIMEOUT: Duration = Duration::from_secs(180);
/// A node that does not answer for this long is down, and is not waited for.
const SILENT_MAX: Duration = Duration::from_secs(10);

/// A subcommand of `lyncpin ctl config`.
#[derive(Debug, Subcommand)]
pub enum ConfigCommand {
    /// Print the settings as a file for `apply`, without passwords.
    Show,
    /// List the keys that `apply FILE` would change; without a file, those that differ between the nodes. Exit status 1
    /// if there are any.
    Diff {
        /// A TOML file with the site's settings.
        file: Option<PathBuf>,
    },
    /// Replace the stored settings by those of a file, and wait until the nodes use them.
    Apply {
        /// A TOML file with the site's settings, such as `show` prints.
        file: PathBuf,
        /// Stored with the version, such as a commit.
        #[arg(long, default_value = "", hide_default_value = true)]
        comment: String,
        /// Also if it would stop all links, lock everyone out, or remove all settings.
        #[arg(long)]
        force: bool,
    },
    /// List the versions with their authors.
    Versions,
    /// Return to the settings of an earlier version.
    Restore {
        /// Its number, as `versions` lists it.
        #[arg(value_name = "VERSION")]
        number: u64,
        /// Also if it would stop all links or lock everyone out.
        #[arg(long)]
        force: bool,
    },
    /// Move sections from this node's configuration file into the store. Run it on each node.
    Adopt {
        /// Only these [default: all sections of the site].
        #[arg(value_name = "SECTION", value_parser = SECTIONS)]
        sections: Vec<String>,
    },
}

impl ConfigCommand {
    pub(super) fn run(&self, ctl: &Ctl, call: &Call, out: &mut impl Write) -> Result<(), Failed> {
        let present: SettingsView = read(call.get(SETTINGS)?)?;
        let stored = match self {
            Self::Show if ctl.json => return print_json(out, &json!(present)),
            Self::Show => return show(present, out),
            Self::Versions if ctl.json => return print_json(out, &call.get(VERSIONS)?),
            Self::Versions => return versions(read(call.get(VERSIONS)?)?, out),
            Self::Diff { file: None } => return differences(&present, ctl.json, out),
            Self::Diff { file: Some(file) } => {
                let checked = post(call, "/api/v1/settings/check", &json!(change_to(file, &present)?))?;
                print_changes(&checked, ctl.json, out)?;
                return if checked.changes.is_empty() { Ok(()) } else { Err(Failed::Reported) };
            }
            Self::Adopt { sections } => {
                return ctl.done(&adopt(&ctl.node, call, present.version, sections)?, out);
            }
            Self::Apply { file, comment, force } => {
                let change = SettingsChange { comment: comment.clone(), force: *force, ..change_to(file, &present)? };
                if !force && change.sections.values().all(Value::is_null) {
                    let reason =
                        "has no section, so all stored settings would be removed; if that is meant, add --force";
                    return Err(Failed::Reason(format!("{} {reason}", file.display())));
                }
                post(call, SETTINGS, &json!(change))?
            }
            Self::Restore { number, force } => {
                post(call, &format!("{VERSIONS}/{number}/restore"), &json!({ "force": force }))?
            }
        };
        let nodes = until_in_use(call, stored.version, |_| true)?;
        print_changes(&stored, ctl.json, out)?;
        if !ctl.json {
            writeln!(out, "{nodes}")?;
        }
        Ok(())
    }
}

fn post(call: &Call, path: &str, body: &Value) -> Result<SettingsChangedView, Failed> {
    read(call.send(Method::Post, path, body.to_string().as_bytes())?)
}

/// Stored sections that the file lacks are removed.
fn change_to(path: &Path, present: &SettingsView) -> Result<SettingsChange, Failed> {
    let file = read_upload(path)?;
    let mut sections = with_contents(file.site.clone(), file.parent())?;
    for name in SECTIONS.into_iter().chain(file.machine.iter().flatten().map(|(name, _)| name.as_str())) {
        // The node refuses the name of any other section.
        sections.entry(name).or_insert(Value::Null);
    }
    Ok(SettingsChange { base: present.version, sections, ..SettingsChange::default() })
}

/// Waits until all running nodes use a version, and the settings are as wanted. Returns the state of the nodes in words.
fn until_in_use(call: &Call, version: u64, is_wanted: impl Fn(&SettingsView) -> bool) -> Result<String, Failed> {
    let mut stall_timer = StallTimer::begin();
    let mut all_answered_at = Instant::now();
    let mut failure = None;
    while stall_timer.stalled_for() < ROLLOUT_TIMEOUT {
        sleep(POLL_INTERVAL);
        // Err: the node is replacing its gateway.
        let (Ok(view), Ok(all)) = (call.get(SETTINGS), call.get(VERSIONS)) else { continue };
        let view: SettingsView = read(view)?;
        stall_timer.observe(view.nodes.iter().filter_map(|node| node.sessions_to_move).sum());
        let all: Vec<SettingsVersionView> = read(all)?;
        if let Some(rollback) = all.iter().find(|later| later.version > version && later.is_rollback) {
            return Err(Failed::Reason(format!("{} {}", rollback.author, rollback.comment)));
        }

        // A node's error or silence counts only when it has lasted for `SILENT_MAX`.
        failure = view.nodes.iter().find_map(|node| Some(format!("{}: {}", node.name, node.error.as_ref()?)));
        if failure.is_none() && view.nodes.iter().all(|node| node.version.is_some()) {
            all_answered_at = Instant::now();
        }
        let is_late = all_answered_at.elapsed() > SILENT_MAX;
        if failure.is_some() && is_late {
            break;
        }
        let is_rolled_out = view.nodes.iter().all(|node| match node.version {
            Some(in_use) => in_use >= version,
            None => is_late,
        });
        if is_wanted(&view) && is_rolled_out {
            return Ok(versions_in_use(&view));
        }
    }
    Err(Failed::Reason(
        failure.unwrap_or(format!("version {version} is stored, but not in use yet; see `lyncpin ctl status`")),
    ))
}

fn versions_in_use(view: &SettingsView) -> String {
    let mut states = Vec::new();
    for node in &view.nodes {
        states.push(match node.version {
            Some(in_use) => format!("{} uses version {in_use}", node.name),
            None => format!("{} does not answer, and applies it when it returns", node.name),
        });
    }
    states.join("; ")
}

fn show(mut view: SettingsView, out: &mut impl Write) -> Result<(), Failed> {
    writeln!(out, "# Version {} of the site's settings.", view.version)?;
    if !view.in_file.is_empty() {
        writeln!(out, "# This node's configuration file sets {}.", view.in_file.join(", "))?;
    }
    for key in &view.in_file {
        set(&mut view.sections, key, None);
    }
    let text = toml::to_string(&view.sections).map_err(|error| Failed::Reason(error.to_string()))?;
    Ok(write!(out, "\n{text}")?)
}

fn versions(all: Vec<SettingsVersionView>, out: &mut impl Write) -> Result<(), Failed> {
    let row = |version: SettingsVersionView| {
        let mut sections: Vec<&str> =
            version.changes.iter().filter_map(|one| one.key.split(['.', '[']).next()).collect();
        sections.dedup();
        vec![version.version.to_string(), utc(version.at_ms), version.author, sections.join(", "), version.comment]
    };
    let rows: Vec<_> = all.into_iter().map(row).collect();
    Ok(table(out, &["VERSION", "TIME", "AUTHOR", "CHANGED", "COMMENT"], &rows)?)
}

fn differences(view: &SettingsView, as_json: bool, out: &mut impl Write) -> Result<(), Failed> {
    if let Some(silent) = view.nodes.iter().find(|node| node.version.is_none()) {
        return Err(Failed::Reason(silent.error.clone().unwrap_or(format!("{} does not answer", silent.name))));
    }
    let all = view.differences.iter();
    let rows: Vec<_> =
        all.map(|one| vec![one.key.clone(), cell(&one.here), one.node.clone(), cell(&one.there)]).collect();
    if as_json {
        print_json(out, &json!(view.differences))?;
    } else if rows.is_empty() {
        writeln!(out, "all nodes use the same settings")?;
    } else {
        table(out, &["KEY", "HERE", "NODE", "THERE"], &rows)?;
    }
    if rows.is_empty() { Ok(()) } else { Err(Failed::Reported) }
}

fn print_changes(view: &SettingsChangedView, as_json: bool, out: &mut impl Write) -> Result<(), Failed> {
    let rows: Vec<_> = view.changes.iter().map(|one| vec![one.key.clone(), cell(&one.from), cell(&one.to)]).collect();
    if as_json {
        return print_json(out, &json!(view));
    }
    if rows.is_empty() {
        writeln!(out, "no key changes")?;
    } else {
        table(out, &["KEY", "BEFORE", "AFTER"], &rows)?;
    }
    for warning in &view.problems {
        writeln!(out, "warning: {}: {}\n  -> {}", warning.key, warning.allowed, warning.remedy)?;
    }
    Ok(())
}

fn cell(value: &Option<String>) -> String {
    value.clone().unwrap_or_else(|| "(not set)".to_owned())
}

pub(in crate::cli) fn until_newest_is_in_use(call: &Call) -> Result<(), Failed> {
    until_in_use(call, 0, is_newest_in_use).map(drop)
}

fn is_newest_in_use(view: &SettingsView) -> bool {
    view.nodes.iter().filter_map(|node| node.version).all(|in_use| in_use >= view.version)
}

// Moves sections from a node's file into the store. Each step can be repeated after an interruption.

const INSTALLED: &str = "/etc/lyncpin/lyncpin.toml";

/// `only`: names of sections; empty for all.
fn adopt(node: &NodeOptions, call: &Call, base: u64, only: &[String]) -> Result<Done, Failed> {
    if node.admin.is_some() && node.config.is_none() {
        return Err(Failed::Reason("run this on the node itself: without --admin, or with --config FILE".to_owned()));
    }
    let path = node.config.as_deref().unwrap_or(Path::new(INSTALLED));
    let file = read_upload(path)?;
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

    let sections = with_contents(sections, file.parent())?;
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

/// More than the store accepts, so a file that is cut off here is refused there.
const FILE_BYTES_MAX: u64 = 256 * 1024;

/// The node checks the keys and values.
fn read_upload(path: &Path) -> Result<ConfigFile, Failed> {
    let file = ConfigFile::read(path);
    let mut diagnostics = file.checked.diagnostics.iter();
    match diagnostics.find(|diagnostic| matches!(diagnostic.rule, "unreadable" | "syntax" | "too_long" | "encoding")) {
        Some(fault) => Err(Failed::Reason(format!("{}: {fault}", path.display()))),
        None if file.machine.is_none() => Err(Failed::Reason(format!("{} is not valid TOML", path.display()))),
        None => Ok(file),
    }
}

/// Replaces the names of files and of environment variables by their content. Relative paths start at `folder`.
fn with_contents(mut sections: Sections, folder: &Path) -> Result<Sections, Failed> {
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
