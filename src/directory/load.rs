//! Merges all sources into one directory, or reports the faults of all of them.

use std::collections::BTreeSet;
use std::io::Read;
use std::path::Path;
use std::sync::Arc;

use super::csv;
use super::file_users::FileUsers;
use super::row::{Place, Row};
use crate::config::{Config, Lines, Problem, SAVE_AS_UTF8, Text, UserEntry, examine_users, sort};
use crate::machine::directory::{Appearance, Directory, EntryFault, Fault};
use crate::machine::user_list::{PERSON_CHARS_MAX, People, Person};

/// The setting that names the users file.
const KEY: &str = "users.file";

/// Limit of reported problems. A damaged spreadsheet may have one in each line.
pub const PROBLEMS_MAX: usize = 200;

/// A valid directory, with warnings for the administrator.
#[derive(Clone, Debug)]
pub struct Loaded {
    pub users: FileUsers,
    pub warnings: Vec<Problem>,
}

/// Reads `[[user]]` and the users file of a checked configuration. `lines` has the line of each configuration
/// key. Blocks while it reads the file. After an `Err` the caller keeps its present directory, or does not
/// start.
pub fn load(config: &Config, lines: &Lines) -> Result<Loaded, Vec<Problem>> {
    let users_max = config.users.users_max;
    let lines = Arc::new(lines.clone());
    let mut rows = from_tables(&config.user, None, &lines);
    let (mut faults, mut warnings) = (Vec::new(), Vec::new());
    if let Some(path) = &config.users.file {
        let (more, problems) = from_file(path, config.users.file_bytes_max, (users_max + 1).saturating_sub(rows.len()));
        rows.extend(more);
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
        Ok(directory) if faults.is_empty() => {
            warnings.extend(shared_stations(&directory, &rows));
            warnings.extend(systems(config, &directory, &rows));
            warnings.extend(rows.iter().filter_map(Row::damage).take(PROBLEMS_MAX));
            let people = Arc::new(People::new(rows.iter().map(|row| &row.person)));
            let users = FileUsers { directory: Arc::new(directory), people };
            Ok(Loaded { users, warnings: shortened(warnings) })
        }
        Ok(_) => Err(shortened(faults)),
        Err(more) => {
            faults.extend(more.iter().map(|entry| problem_of(entry, &rows)));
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

fn shared_stations(directory: &Directory, rows: &[Row]) -> Vec<Problem> {
    let shared = directory.shared_stations().into_iter();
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
fn systems(config: &Config, directory: &Directory, rows: &[Row]) -> Vec<Problem> {
    let linked: BTreeSet<Option<String>> = config.cti.iter().map(|link| config.system_of(link)).collect();
    let used = directory.systems();
    let names: Vec<&str> = config.cti.iter().filter_map(|link| link.system.as_deref()).collect();
    let remedy = match names.is_empty() {
        true => "add system = \"...\" to the [[cti]] links of that system, or leave the user's empty".to_owned(),
        false => format!("write a system that a link has: {}", names.join(", ")),
    };
    let is_unlinked = |row: &&Row| !config.cti.is_empty() && !linked.contains(&row.appearance.system);
    let unlinked = rows.iter().filter(is_unlinked).take(PROBLEMS_MAX).map(|row| {
        let problem = Problem::warning("system_unknown", "")
            .value(format!("{:?}", row.appearance.system.as_deref().unwrap_or_default()))
            .allowed(format!("no [[cti]] link leads to this phone system, so {} cannot sign in", row.appearance.sip));
        row.locate(problem.remedy(remedy.clone()), Some("system"))
    });
    let idle = config.cti.iter().enumerate().filter(|(_, link)| !used.contains(&config.system_of(link).as_deref()));
    let idle = idle.filter(|_| linked.len() > 1 && !directory.is_empty()).map(|(n, link)| {
        Problem::warning("system_without_users", format!("cti[{n}].system"))
            .value(format!("{:?}", link.system.as_deref().unwrap_or_default()))
            .allowed(format!("no user belongs to this phone system, so the link {} carries nothing", link.name))
            .remedy("write the same name into the column `system` of its users")
    });
    unlinked.chain(idle).collect()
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

fn from_tables(users: &[UserEntry], file: Option<&Arc<str>>, lines: &Arc<Lines>) -> Vec<Row> {
    let short =
        |text: &Option<String>| text.iter().flat_map(|text| text.trim().chars()).take(PERSON_CHARS_MAX).collect();
    let row = |(index, user): (usize, &UserEntry)| Row {
        appearance: Appearance {
            sip: user.sip.trim().to_owned(),
            line: user.line.trim().to_owned(),
            device: user.device.trim().to_owned(),
            partition: user.partition.as_deref().map(|partition| partition.trim().to_owned()),
            licensed: user.licensed,
            system: user.system.clone(),
        },
        person: Person {
            name: short(&user.name),
            department: short(&user.department),
            title: short(&user.title),
            mail: short(&user.mail),
        },
        place: Place::Table { file: file.cloned(), index, lines: lines.clone() },
    };
    users.iter().enumerate().map(row).collect()
}

fn from_file(path: &Path, bytes_max: usize, rows_max: usize) -> (Vec<Row>, Vec<Problem>) {
    match content(path, KEY, bytes_max) {
        Ok(bytes) => from_bytes(path, &bytes, rows_max, PROBLEMS_MAX + 1),
        Err(faults) => (Vec::new(), faults),
    }
}

/// The bytes of the file that the setting `key` names.
pub(super) fn content(path: &Path, key: &str, bytes_max: usize) -> Result<Vec<u8>, Vec<Problem>> {
    let mut bytes = Vec::new();
    let opened = std::fs::File::open(path);
    if let Err(error) = opened.and_then(|file| file.take(bytes_max as u64 + 1).read_to_end(&mut bytes)) {
        let why = match error.kind() {
            std::io::ErrorKind::NotFound => "there is no such file".to_owned(),
            _ => format!("the file cannot be read: {error}"),
        };
        return Err(vec![fault_of_file(path, key, "unreadable", why, "check the path and its permissions")]);
    }
    if bytes.len() > bytes_max {
        let allowed = format!("the file has more than file_bytes_max = {bytes_max} bytes");
        let remedy = "raise [users] file_bytes_max, or check that this is the right file";
        return Err(vec![fault_of_file(path, key, "too_long", allowed, remedy)]);
    }
    Ok(bytes)
}

/// Reads the rows of a users file. The end of its name selects the format. Stops after `rows_max` rows or
/// `problems_max` problems.
pub(super) fn from_bytes(path: &Path, bytes: &[u8], rows_max: usize, problems_max: usize) -> (Vec<Row>, Vec<Problem>) {
    let name: Arc<str> = path.file_name().unwrap_or_default().to_string_lossy().into();
    let text = match Text::of(bytes) {
        Ok(text) => text,
        Err(error) => return whole(path, "csv_text", error.to_string(), SAVE_AS_UTF8),
    };
    let extension = path.extension().map(|extension| extension.to_string_lossy().to_lowercase()).unwrap_or_default();
    match extension.as_str() {
        "csv" | "txt" | "tsv" => csv::read(&text, &name, rows_max, problems_max),
        "toml" => {
            let (users, problems, lines) = examine_users(&text);
            let problems: Vec<_> =
                problems.into_iter().map(|problem| Problem { file: Some(name.to_string()), ..problem }).collect();
            if !problems.is_empty() {
                return (Vec::new(), problems);
            }
            (from_tables(&users, Some(&name), &Arc::new(lines)), problems)
        }
        _ => {
            let allowed = "a users file ends in .csv, .txt, .tsv or .toml".to_owned();
            whole(path, "users_file_kind", allowed, "rename it")
        }
    }
}

/// No rows, and a fault of the file as a whole.
pub(super) fn whole(path: &Path, rule: &'static str, allowed: String, remedy: &str) -> (Vec<Row>, Vec<Problem>) {
    (Vec::new(), vec![fault_of_file(path, KEY, rule, allowed, remedy)])
}

/// A fault of a file as a whole. `key`: the setting that names it.
pub(super) fn fault_of_file(path: &Path, key: &str, rule: &'static str, allowed: String, remedy: &str) -> Problem {
    Problem::fault(rule, key).value(path.display().to_string()).allowed(allowed).remedy(remedy)
}

#[cfg(test)]
#[path = "load_tests.rs"]
mod tests;
