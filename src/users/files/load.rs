//! Merges all sources into one user list, or reports the faults of all of them.

use std::collections::BTreeSet;
use std::io::Read;
use std::path::Path;
use std::sync::Arc;

use super::file_users::FileUsers;
use super::row::{Offset, Row};
use super::table::empty_file;
use super::{csv, user_tables};
use crate::config::{Config, Lines, Problem, SAVE_AS_UTF8, Text, sort};
use crate::machine::directory::{Directory, EntryFault, Fault};
use crate::machine::user_list::People;
use crate::memory::{FILE_USER, ListSize, NoRoom, Room};

/// The setting that names the users file.
pub(super) const KEY: &str = "users.file";

/// Limit of reported problems. A damaged spreadsheet may have one in each line.
pub const PROBLEMS_MAX: usize = 200;

/// Faults that are counted. A file with more is no table of users.
pub(super) const FAULTS_MAX: usize = 10_000;

/// A valid user list, with warnings for the administrator.
#[derive(Clone, Debug)]
pub struct Loaded {
    pub users: FileUsers,
    pub warnings: Vec<Problem>,
}

/// Reads `[[user]]` and the users file of a checked configuration. `lines` has the line of each configuration
/// key. Blocks while it reads the file. After an `Err` the caller keeps its present user list, or does not
/// start.
pub fn load(config: &Config, lines: &Lines) -> Result<Loaded, Vec<Problem>> {
    load_within(config, lines, Room::now())
}

/// As [`load`]. A file whose users do not fit into `room` is a fault.
pub(super) fn load_within(config: &Config, lines: &Lines, room: Room) -> Result<Loaded, Vec<Problem>> {
    let users_max = config.users.users_max;
    let mut rows = Row::of_tables(&config.user, None, lines, Offset::default());
    let (mut faults, mut warnings) = (Vec::new(), Vec::new());
    if let Some(path) = &config.users.file {
        let rows_max = (users_max + 1).saturating_sub(rows.len());
        let (mut more, problems) = from_file(path, config.users.file_bytes_max, rows_max, room);
        let mut size = ListSize::default();
        more.iter().for_each(|row| size.add_user(&row.appearance, &row.person));
        room.check_list(size, FILE_USER, config).map_err(|error| no_room(path, KEY, error))?;
        // The rows of the file are many, and are not copied.
        more.splice(..0, rows);
        rows = more;
        (faults, warnings) = problems.into_iter().partition(Problem::is_fault);
    }
    if rows.len() > users_max {
        let problem = Problem::fault("too_many_users", "").value(format!("{} users or more", rows.len()));
        let problem = problem.allowed(format!("at most users_max = {users_max} users are held"));
        let problem = problem.remedy("raise [users] users_max (up to 200000), or remove users");
        faults.push(rows[users_max].locate(problem, None));
        rows.truncate(users_max);
    }
    for row in &mut rows {
        row.appearance.system = config.system_named(row.appearance.system.as_deref());
    }
    match Directory::new(rows.iter().map(|row| row.appearance.clone())) {
        Ok(user_list) if faults.is_empty() => {
            warnings.extend(shared_stations(&user_list, &rows));
            warnings.extend(systems(config, &user_list, &rows));
            warnings.extend(rows.iter().filter_map(Row::damage).take(PROBLEMS_MAX));
            let people = Arc::new(People::new(rows.iter().map(|row| &row.person)));
            let users = FileUsers { directory: Arc::new(user_list), people };
            Ok(Loaded { users, warnings: shortened(warnings) })
        }
        Ok(_) => Err(shortened(faults)),
        Err(more) => {
            faults.extend(more.iter().take(FAULTS_MAX).map(|entry| problem_of(entry, &rows)));
            Err(shortened(faults))
        }
    }
}

pub(super) fn problem_of(entry: &EntryFault, rows: &[Row]) -> Problem {
    let first = match entry.fault {
        Fault::Duplicate { first_row } => rows.get(first_row),
        _ => None,
    };
    rows[entry.row].problem(&entry.fault, first)
}

fn shared_stations(user_list: &Directory, rows: &[Row]) -> Vec<Problem> {
    let shared = user_list.shared_stations().into_iter().take(FAULTS_MAX);
    let reported = shared.map(|shared| {
        let (first, row) = (&rows[shared.first_row], &rows[shared.row]);
        let problem = Problem::warning("station_shared", "").value(format!("{:?}", row.appearance.device));
        let whose = format!("{} and {}", row.appearance.sip, first.appearance.sip);
        let problem =
            problem.allowed(format!("{whose} ({}) have one station; only one can be signed in", first.name()));
        row.locate(problem.remedy("give each a station of their own, if that is not meant"), Some("device"))
    });
    reported.collect()
}

/// Warns of users whose phone system has no link, and of links whose system has no users. These are warnings,
/// so that all other users are served.
fn systems(config: &Config, user_list: &Directory, rows: &[Row]) -> Vec<Problem> {
    let linked: BTreeSet<Option<String>> = config.cti.iter().map(|link| config.system_of(link)).collect();
    let used = user_list.systems();
    let unlinked = rows.iter().filter_map(|row| {
        let problem = unlinked_system(config, row.appearance.system.as_deref())?;
        let allowed = format!("{}, so {} cannot sign in", problem.allowed, row.appearance.sip);
        Some(row.locate(problem.allowed(allowed), Some("system")))
    });
    let unlinked = unlinked.take(PROBLEMS_MAX);
    let idle = config.cti.iter().enumerate().filter(|(_, link)| !used.contains(&config.system_of(link).as_deref()));
    let idle = idle.filter(|_| linked.len() > 1 && !user_list.is_empty()).map(|(n, link)| {
        Problem::warning("system_without_users", format!("cti[{n}].system"))
            .value(format!("{:?}", link.system.as_deref().unwrap_or_default()))
            .allowed(format!("no user belongs to this phone system, so the link {} carries nothing", link.name))
            .remedy("write the same name into the column `system` of its users")
    });
    unlinked.chain(idle).collect()
}

/// A warning if no link leads to the phone system that a user's entry names.
pub(crate) fn unlinked_system(config: &Config, written: Option<&str>) -> Option<Problem> {
    let system = config.system_named(written);
    if config.cti.is_empty() || system.is_none() || config.cti.iter().any(|link| config.system_of(link) == system) {
        return None;
    }
    let names: Vec<&str> = config.cti.iter().filter_map(|link| link.system.as_deref()).collect();
    let hint = match names.is_empty() {
        true => "add system = \"...\" to the [[cti]] links of that system, or leave the user's empty".to_owned(),
        false => format!("write a system that a link has: {}", names.join(", ")),
    };
    let problem = Problem::warning("system_unknown", "system").value(format!("{:?}", system.unwrap_or_default()));
    Some(problem.allowed("no [[cti]] link leads to this phone system").remedy(hint))
}

/// Keeps at most [`PROBLEMS_MAX`] problems. The last one has the number of the others.
pub(super) fn shortened(mut problems: Vec<Problem>) -> Vec<Problem> {
    sort(&mut problems);
    let more = problems.len().saturating_sub(PROBLEMS_MAX);
    problems.truncate(PROBLEMS_MAX);
    if let Some(last) = problems.last_mut().filter(|_| more > 0) {
        last.remedy.push_str(&format!(" (and {more} more problems; fix these first)"));
    }
    problems
}

fn from_file(path: &Path, bytes_max: usize, rows_max: usize, room: Room) -> (Vec<Row>, Vec<Problem>) {
    match content(path, KEY, bytes_max, rows_max, room) {
        Ok(bytes) => from_bytes(path, bytes, bytes_max, rows_max, PROBLEMS_MAX + 1, csv::read),
        Err(faults) => (Vec::new(), faults),
    }
}

/// The bytes of the file that the setting `key` names, if there is room to parse `rows_max` of its rows.
pub(super) fn content(
    path: &Path,
    key: &str,
    bytes_max: usize,
    rows_max: usize,
    room: Room,
) -> Result<Vec<u8>, Vec<Problem>> {
    // Err: opening it fails too, with the reason.
    let length = std::fs::metadata(path).map_or(0, |file| file.len());
    if length > bytes_max as u64 {
        return Err(vec![too_long(path, key, bytes_max, "")]);
    }
    let mut bytes = room.buffer(length).map_err(|reason| no_room(path, key, reason))?;
    let opened = std::fs::File::open(path);
    if let Err(error) = opened.and_then(|file| file.take(bytes_max as u64 + 1).read_to_end(&mut bytes)) {
        let reason = match error.kind() {
            std::io::ErrorKind::NotFound => "there is no such file".to_owned(),
            _ => format!("the file cannot be read: {error}"),
        };
        return Err(vec![fault_of_file(path, key, "unreadable", reason, "check the path and its permissions")]);
    }
    // A pipe has no length, and a file may have grown.
    if bytes.len() > bytes_max {
        return Err(vec![too_long(path, key, bytes_max, "")]);
    }
    room.check_rows(&bytes, rows_max).map_err(|reason| no_room(path, key, reason))?;
    Ok(bytes)
}

pub(super) fn no_room(path: &Path, key: &str, reason: NoRoom) -> Vec<Problem> {
    let hint = "raise the memory limit of each node and of the witness, or remove rows or columns";
    vec![fault_of_file(path, key, "memory", reason.to_string(), hint)]
}

fn too_long(path: &Path, key: &str, bytes_max: usize, how: &str) -> Problem {
    let allowed = format!("the file has more than file_bytes_max = {bytes_max} bytes{how}");
    fault_of_file(path, key, "too_long", allowed, "raise [users] file_bytes_max, or check that this is the right file")
}

/// Decodes the file that the setting `key` names. The limit applies to the result too, which may be three times as long.
pub(super) fn text_of(path: &Path, key: &str, bytes: Vec<u8>, bytes_max: usize) -> Result<Text, Vec<Problem>> {
    match Text::of_owned(bytes) {
        Ok(text) if text.text.len() > bytes_max => Err(vec![too_long(path, key, bytes_max, " in UTF-8")]),
        Ok(text) => Ok(text),
        Err(error) => Err(vec![fault_of_file(path, key, "csv_text", error.to_string(), SAVE_AS_UTF8)]),
    }
}

/// Reads the rows of a users file. The end of its name selects the format. Stops after `rows_max` rows or
/// `problems_max` problems. `read_table` is called as [`csv::read`] is.
pub(super) fn from_bytes(
    path: &Path,
    bytes: Vec<u8>,
    bytes_max: usize,
    rows_max: usize,
    problems_max: usize,
    read_table: impl FnOnce(&Text, &Arc<str>, usize, usize) -> (Vec<Row>, Vec<Problem>),
) -> (Vec<Row>, Vec<Problem>) {
    let name: Arc<str> = path.file_name().unwrap_or_default().to_string_lossy().into();
    let text = match text_of(path, KEY, bytes, bytes_max) {
        Ok(text) => text,
        Err(faults) => return (Vec::new(), faults),
    };
    let extension = path.extension().map(|extension| extension.to_string_lossy().to_lowercase()).unwrap_or_default();
    let wrong_kind = |allowed: &str, hint: &str| whole(path, "users_file_kind", allowed.to_owned(), hint);
    match extension.as_str() {
        "csv" | "txt" | "tsv" => read_table(&text, &name, rows_max, problems_max),
        "toml" => user_tables::read(&text, &name, rows_max, problems_max),
        _ if text.text.trim().is_empty() => {
            let (rows, faults) = wrong_kind("", "");
            (rows, faults.into_iter().map(empty_file).collect())
        }
        // Reports of web applications are often HTML or CSV under the name of a workbook.
        "xlsx" | "xlsm" | "xlsb" | "xls" | "ods" => wrong_kind(
            "the file has the name of a workbook, but it is a text or a web page",
            "open it in the spreadsheet, and save it as \"CSV UTF-8\"",
        ),
        _ => wrong_kind(
            "a users file ends in .csv, .txt, .tsv or .toml",
            "save it as \"CSV UTF-8\", or rename it if it is such a table already",
        ),
    }
}

/// No rows, and a fault of the file as a whole.
pub(super) fn whole(path: &Path, rule: &'static str, allowed: String, hint: &str) -> (Vec<Row>, Vec<Problem>) {
    (Vec::new(), vec![fault_of_file(path, KEY, rule, allowed, hint)])
}

/// A fault of a file as a whole. `key`: the setting that names it.
pub(super) fn fault_of_file(path: &Path, key: &str, rule: &'static str, allowed: String, hint: &str) -> Problem {
    Problem::fault(rule, key).value(path.display().to_string()).allowed(allowed).remedy(hint)
}

#[cfg(test)]
#[path = "load_tests.rs"]
mod tests;
