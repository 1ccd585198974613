//! `lyncpin ctl config`: shows and changes the site's settings.

mod adopt;
mod upload;

use std::io::Write;
use std::path::{Path, PathBuf};
use std::thread::sleep;
use std::time::{Duration, Instant};

use clap::Subcommand;
use lyncpin_node::clock::utc;
use lyncpin_node::countdown::StallTimer;
use lyncpin_proto::config::site::{SECTIONS, set};
use lyncpin_site::settings::view::{SettingsChange, SettingsChangedView, SettingsVersionView, SettingsView};
use serde_json::{Value, json};

use super::{Call, Ctl, Failed, Method, print_json, read, table};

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
                return ctl.done(&adopt::adopt(&ctl.node, call, present.version, sections)?, out);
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
    let file = upload::read_upload(path)?;
    let mut sections = upload::with_contents(file.site.clone(), file.parent())?;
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
