//! Reads and checks a configuration, from a text or from a file.

use std::path::Path;

use toml::Spanned;
use toml::de::{DeTable, DeValue};

use super::cross;
use crate::diagnostic::{Diagnostic, sort};
use crate::reader::{DIAGNOSTICS_MAX, Input, Key, Lines, Setting};
use crate::section::UsersFile;
use crate::text::{SAVE_AS_UTF8, UNREADABLE, decode_settings};
use crate::{Config, UserEntry};

/// Largest configuration file. Many users belong in a users file.
pub const CONFIG_BYTES_MAX: usize = 16 * 1024 * 1024;

/// A configuration and its diagnostics. If one of them is a fault, the configuration must not be used.
#[derive(Clone, Debug, PartialEq)]
pub struct Checked {
    pub config: Config,
    /// Sorted by place.
    pub diagnostics: Vec<Diagnostic>,
    /// Lines of the keys, for further checks.
    pub lines: Lines,
}

impl Checked {
    pub fn has_faults(&self) -> bool {
        self.diagnostics.iter().any(Diagnostic::is_fault)
    }
}

/// The configuration, or every fault and warning at once.
pub fn check(text: &str) -> Result<Config, Vec<Diagnostic>> {
    let checked = examine(text);
    if checked.has_faults() { Err(checked.diagnostics) } else { Ok(checked.config) }
}

/// Like [`check`], also with warnings and line numbers.
pub fn examine(text: &str) -> Checked {
    let text = text.trim_prefix('\u{feff}');
    if text.len() > CONFIG_BYTES_MAX {
        let diagnostic = Diagnostic::fault("too_long", "").value(format!("{} bytes", text.len()));
        let diagnostic = diagnostic.allowed(format!("a configuration has at most {CONFIG_BYTES_MAX} bytes"));
        let diagnostic = diagnostic.remedy("put the users into a file of their own and name it in [users] file");
        return Checked { config: Config::default(), diagnostics: vec![diagnostic], lines: Lines::default() };
    }
    let (mut config, mut diagnostics, lines) = read::<Config>(text);
    if diagnostics.iter().all(|diagnostic| diagnostic.rule != "syntax") {
        diagnostics.extend(cross::check(&config, &lines, &diagnostics));
    }
    super::proxy::inherit(&mut config);
    sort(&mut diagnostics);
    Checked { config, diagnostics, lines }
}

/// The `[[user]]` tables of a users file, with their diagnostics and lines.
pub fn examine_users(text: &str) -> (Vec<UserEntry>, Vec<Diagnostic>, Lines) {
    let (file, diagnostics, lines) = read::<UsersFile>(text);
    (file.user, diagnostics, lines)
}

fn read<T: Setting + Default>(text: &str) -> (T, Vec<Diagnostic>, Lines) {
    // Text that is copied from a web page has no-break spaces, which TOML does not accept as spaces.
    let text = &text.replace('\u{a0}', " ");
    let key_paths = T::keys("").into_iter().filter(|key| !key.is_table).map(|key| key.path).collect();
    let input = Input::new(text, key_paths);
    let (mut document, errors) = DeTable::parse_recoverable(text);
    for error in errors.iter().take(DIAGNOSTICS_MAX) {
        let span = error.span().unwrap_or_default();
        let diagnostic = Diagnostic::fault("syntax", "").at(Some(input.line(&span)));
        let diagnostic = Diagnostic { column: Some(input.column(&span)), ..diagnostic };
        let line = text.lines().nth(input.line(&span) - 1).unwrap_or_default();
        let mistake = if line.contains(UNREADABLE) {
            Some(("this line is not valid UTF-8", SAVE_AS_UTF8))
        } else {
            probable_mistake(line)
        };
        input.report(match mistake {
            Some((allowed, hint)) => diagnostic.allowed(allowed).remedy(hint),
            None => diagnostic
                .allowed(format!("this is not valid TOML: {}", error.message()))
                .remedy("correct the line; see toml.io"),
        });
    }

    migration(document.get_mut());
    let span = document.span();
    let document = Spanned::new(span, DeValue::Table(document.into_inner()));
    let found = T::read(&input, &document, "", "a table").unwrap_or_default();
    let (mut diagnostics, lines) = input.finish();
    drop_follow_on_diagnostics(&mut diagnostics);
    (found, diagnostics, lines)
}

/// Converts the old forms of a file to the present ones. A key that moves keeps its line.
///
/// The reference of 0.2.0 listed two keys of `[cluster]` below `[[cluster.voter]]`. The last one in the file counts.
///
/// Until 0.9.0, `without_quorum` had the default "stop". A file with `accept_manual_failover` has chosen that, and keeps it.
fn migration(file: &mut DeTable<'_>) {
    let Some(DeValue::Table(cluster)) = file.get_mut("cluster").map(Spanned::get_mut) else { return };
    let Some(DeValue::Array(voters)) = cluster.get_mut("voter").map(Spanned::get_mut) else { return };
    let mut moved = Vec::new();
    for voter in voters.iter_mut() {
        if let DeValue::Table(voter) = voter.get_mut() {
            moved.extend(["pace", "accept_manual_failover"].into_iter().filter_map(|key| voter.remove_entry(key)));
        }
    }
    for (key, value) in moved {
        // `insert` alone would keep the line of the key that it replaces.
        cluster.remove(&key);
        cluster.insert(key, value);
    }
    let accepted = cluster.get("accept_manual_failover").filter(|value| value.get_ref().as_bool() == Some(true));
    if let Some(span) = accepted.map(Spanned::span)
        && cluster.get("without_quorum").is_none()
    {
        let stop = Spanned::new(span.clone(), DeValue::String("stop".into()));
        cluster.insert(Spanned::new(span, "without_quorum".into()), stop);
    }
}

/// After a syntax error, other diagnostics may be wrong. Keys that the parser skipped are not missing, a misread line has a
/// wrong value, and keys after an invalid table header belong to another table.
fn drop_follow_on_diagnostics(diagnostics: &mut Vec<Diagnostic>) {
    let broken: Vec<_> =
        diagnostics.iter().filter(|diagnostic| diagnostic.rule == "syntax").map(|diagnostic| diagnostic.line).collect();
    let Some(first) = broken.iter().min() else { return };
    diagnostics.retain(|diagnostic| match diagnostic.rule {
        "syntax" => true,
        "missing" => false,
        "unknown_key" => diagnostic.line < *first,
        _ => !broken.contains(&diagnostic.line),
    });
}

/// The probable mistake in a line that is not TOML, and its remedy.
fn probable_mistake(line: &str) -> Option<(&'static str, &'static str)> {
    let value = line.split_once('=').map_or("", |(_, value)| value.split('#').next().unwrap_or_default().trim());
    if line.contains(['“', '”', '„', '‟', '«', '»', '‘', '’', '‚']) {
        return Some(("a word processor or web page has put typographic quotes here", "write straight ones: \"...\""));
    }
    if ["true", "false"].iter().any(|word| value.eq_ignore_ascii_case(word)) {
        return Some(("true and false are written in small letters", "write true or false"));
    }
    if line.trim_start().starts_with("```") {
        return Some(("this line marks code in a chat or web page", "remove it"));
    }
    None
}

/// Reads a file, together with the node's copy of the stored settings. Relative paths start at the file's folder. A file
/// that cannot be read is reported as a diagnostic.
pub fn load(path: &Path) -> Checked {
    super::site::Merged::load(path).into_checked()
}

/// Reads a file alone. Also returns its text, if that is within the limit.
pub(super) fn load_file(path: &Path) -> (Checked, Option<String>) {
    let unreadable = |reason: String, hint: &str| {
        let diagnostics =
            vec![Diagnostic::fault("unreadable", path.display().to_string()).allowed(reason).remedy(hint)];
        (Checked { config: Config::default(), diagnostics, lines: Lines::default() }, None)
    };
    let bytes = match read_bounded(path, CONFIG_BYTES_MAX) {
        Ok(bytes) => bytes,
        Err(error) => {
            return unreadable(format!("the file cannot be read: {error}"), "check the path and its permissions");
        }
    };
    let text = match decode_settings(bytes) {
        Ok(text) => text,
        Err(error) => return unreadable(error.to_string(), SAVE_AS_UTF8),
    };
    let mut checked = examine(&text);
    checked.config.rebase(path.parent().unwrap_or(Path::new("")));
    if text.len() > CONFIG_BYTES_MAX {
        return (checked, None);
    }
    (checked, Some(text))
}

/// Reads one byte more than allowed, which shows that a file is too long.
pub(super) fn read_bounded(path: &Path, bytes_max: usize) -> std::io::Result<Vec<u8>> {
    super::files::read_at_most(path, bytes_max as u64 + 1)
}

/// Every key with its meaning, its default and what is allowed, as a TOML file in which every key is commented out.
pub fn reference() -> String {
    let mut text = String::new();
    for Key { path, doc, default, is_required, is_table, allowed } in Config::keys("") {
        let doc: Vec<&str> = doc.iter().map(|line| line.trim()).collect();
        if is_table {
            let is_list = Config::keys("").iter().any(|key| key.path.starts_with(&format!("{path}[]")));
            let header = if is_list { format!("#[[{path}]]") } else { format!("[{path}]") };
            text.push_str(&format!("\n# {}\n{header}\n", doc.join("\n# ")));
            continue;
        }
        let name = path.rsplit('.').next().unwrap_or(&path);
        let must = if is_required { " Must be given." } else { "" };
        let value = default.unwrap_or_default();
        let line = format!("#{name} = {value}");
        text.push_str(&format!("# {} Allowed: {allowed}.{must}\n{}\n", doc.join("\n# "), line.trim_end()));
    }
    text.trim_start().to_owned()
}

#[cfg(test)]
mod tests;
