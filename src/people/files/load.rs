//! Merges all sources into one user list, or reports the faults of all of them.

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::Arc;

use lyncpin_config::{Config, Diagnostic, Lines, NotText, SAVE_AS_UTF8, Severity, decode, files, sort};
use lyncpin_core::people::user_index::{EntryFault, Fault, USERS_MAX, UserIndex};
use lyncpin_core::people::user_list::People;
use lyncpin_node::memory_limit::{FILE_USER, ListSize, NoRoom, Room};

use super::row::{Offset, Row};
use super::skipped::{Skipped, mark_words};
use super::table::empty_file;
use super::{Decoding, FileUsers, csv, user_tables};
use crate::user_list::leavers::Leavers;

/// The setting that names the users file.
pub(super) const KEY: &str = "users.file";

/// Limit of reported diagnostics. A damaged spreadsheet may have one in each line.
pub const DIAGNOSTICS_MAX: usize = 200;

/// Faults that are counted. A file with more is no table of users.
pub(super) const FAULTS_MAX: usize = 10_000;

/// A valid user list, with warnings for the administrator.
#[derive(Clone, Debug)]
pub struct Loaded {
    pub users: FileUsers,
    pub leavers: Leavers,
    pub warnings: Vec<Diagnostic>,
}

/// Reads `[[user]]` and the users file of a checked configuration. `lines` has the line of each configuration
/// key. Blocks while it reads the file. After an `Err` the caller keeps its present user list, or does not
/// start.
pub fn load(config: &Config, lines: &Lines) -> Result<Loaded, Vec<Diagnostic>> {
    load_after(config, lines, &FileUsers::default, Leavers::default())
}

/// Loads the users like [`load`]. If a row cannot be used, its person keeps the entries in `previous`.
/// `leavers`: those of the previous file. A row without a status gives them no access.
pub fn load_after(
    config: &Config,
    lines: &Lines,
    previous: &dyn Fn() -> FileUsers,
    leavers: Leavers,
) -> Result<Loaded, Vec<Diagnostic>> {
    load_within(config, lines, Room::now(), previous, leavers)
}

/// Loads the users like [`load_after`]. A file whose users do not fit into `room` is a fault.
pub(super) fn load_within(
    config: &Config,
    lines: &Lines,
    room: Room,
    previous: &dyn Fn() -> FileUsers,
    mut leavers: Leavers,
) -> Result<Loaded, Vec<Diagnostic>> {
    let users_max = config.users.users_max;
    let mut rows = Row::from_tables(&config.user, None, lines, Offset::default());
    let mut faults = Vec::new();
    let mut warnings = Vec::new();
    let mut skipped = Skipped::default();
    if let Some(path) = &config.users.file {
        let rows_max = (users_max + 1).saturating_sub(rows.len());
        let (mut more, mut diagnostics) = from_file(path, config, rows_max, room, &mut leavers);
        // A file with too many rows is not read to its end, so it must remain too long.
        if more.len() < rows_max {
            mark_words(&mut more, previous);
            skipped = Skipped::take(&mut more);
        }
        if skipped.reasons.iter().filter(|reason| reason.is_fault()).count() >= FAULTS_MAX {
            return Err(too_many_faults(path));
        }
        if more.is_empty() || skipped.cut_off.is_some() {
            let reasons = skipped.reasons.drain(..).chain(skipped.cut_off.take());
            diagnostics.extend(reasons.map(|reason| Diagnostic { severity: Severity::Fault, ..reason }));
        }
        let mut size = ListSize::default();
        for row in &more {
            size.add_user(&row.appearance, &row.person);
        }
        room.check_list(size, FILE_USER, config).map_err(|error| no_room(path, KEY, error))?;
        // The rows of the file are many, and are not copied.
        more.splice(..0, rows);
        rows = more;
        (faults, warnings) = diagnostics.into_iter().partition(Diagnostic::is_fault);
    }
    for row in rows.iter_mut().chain(&mut skipped.rows) {
        row.appearance.system = config.system_named(row.appearance.system.as_deref());
    }
    if !skipped.rows.is_empty() {
        skipped.keep_entries(&mut rows, &previous());
    }

    if rows.len() > users_max {
        let diagnostic = Diagnostic::fault("too_many_users", "").value(format!("{} users or more", rows.len()));
        let diagnostic = diagnostic.allowed(format!("at most users_max = {users_max} users are held"));
        let diagnostic = diagnostic.remedy(remedy_for_too_many(users_max));
        faults.push(rows[users_max].locate(diagnostic, None));
        rows.truncate(users_max);
    }

    let user_list = match skipped.take_repeated(&mut rows) {
        Ok(user_list) => user_list,
        Err(more) => {
            faults.extend(more.iter().take(FAULTS_MAX).map(|entry| diagnostic_of(entry, &rows)));
            return Err(shortened(faults));
        }
    };
    if !faults.is_empty() {
        return Err(shortened(faults));
    }

    warnings.extend(
        skipped.diagnostics().into_iter().map(|diagnostic| Diagnostic { severity: Severity::Warning, ..diagnostic }),
    );
    warnings.extend(shared_stations(&user_list, &rows));
    warnings.extend(systems(config, &user_list, &rows));
    warnings.extend(rows.iter().filter_map(Row::damage).take(DIAGNOSTICS_MAX));
    let people = People::with_employee_ids(rows.iter().map(|row| (&row.person, row.employee_id.as_deref())));
    let users = FileUsers { user_index: Arc::new(user_list), people: Arc::new(people) };
    Ok(Loaded { users, leavers, warnings: shortened(warnings) })
}

pub(super) fn diagnostic_of(entry: &EntryFault, rows: &[Row]) -> Diagnostic {
    let first = match entry.fault {
        Fault::Duplicate { first_row } => rows.get(first_row),
        _ => None,
    };
    rows[entry.row].diagnostic(&entry.fault, first)
}

fn shared_stations(user_list: &UserIndex, rows: &[Row]) -> Vec<Diagnostic> {
    let mut warnings = Vec::new();
    for shared in user_list.shared_stations().into_iter().take(FAULTS_MAX) {
        let first = &rows[shared.first_row];
        let row = &rows[shared.row];
        let diagnostic = Diagnostic::warning("station_shared", "").value(format!("{:?}", row.appearance.device));
        let whose = format!("{} and {}", row.appearance.sip, first.appearance.sip);
        let diagnostic =
            diagnostic.allowed(format!("{whose} ({}) have one station; only one can be signed in", first.name()));
        let diagnostic = diagnostic.remedy("give each a station of their own, if that is not meant");
        warnings.push(row.locate(diagnostic, Some("device")));
    }
    warnings
}

/// Warns of users whose phone system has no link, and of links whose system has no users. These are warnings,
/// so that all other users are served.
fn systems(config: &Config, user_list: &UserIndex, rows: &[Row]) -> Vec<Diagnostic> {
    let mut diagnostics = Vec::new();
    for row in rows {
        let Some(diagnostic) = unlinked_system(config, row.appearance.system.as_deref()) else { continue };
        let allowed = format!("{}, so {} cannot sign in", diagnostic.allowed, row.appearance.sip);
        diagnostics.push(row.locate(diagnostic.allowed(allowed), Some("system")));
        if diagnostics.len() == DIAGNOSTICS_MAX {
            break;
        }
    }

    let linked: BTreeSet<Option<String>> = config.cti.iter().map(|link| config.system_of(link)).collect();
    if linked.len() <= 1 || user_list.is_empty() {
        return diagnostics;
    }
    let used = user_list.systems();
    for (n, link) in config.cti.iter().enumerate() {
        if used.contains(&config.system_of(link).as_deref()) {
            continue;
        }
        let diagnostic = Diagnostic::warning("system_without_users", format!("cti[{n}].system"))
            .value(format!("{:?}", link.system.as_deref().unwrap_or_default()))
            .allowed(format!("no user belongs to this phone system, so the link {} carries nothing", link.name))
            .remedy("write the same name into the column `system` of its users");
        diagnostics.push(diagnostic);
    }
    diagnostics
}

/// A warning if no link leads to the phone system that a user's entry names.
pub(crate) fn unlinked_system(config: &Config, written: Option<&str>) -> Option<Diagnostic> {
    let system = config.system_named(written);
    if config.cti.is_empty() || system.is_none() || config.cti.iter().any(|link| config.system_of(link) == system) {
        return None;
    }
    let names: Vec<&str> = config.cti.iter().filter_map(|link| link.system.as_deref()).collect();
    let hint = if names.is_empty() {
        "add system = \"...\" to the [[cti]] links of that system, or leave the user's empty".to_owned()
    } else {
        format!("write a system that a link has: {}", names.join(", "))
    };
    let diagnostic = Diagnostic::warning("system_unknown", "system").value(format!("{:?}", system.unwrap_or_default()));
    Some(diagnostic.allowed("no [[cti]] link leads to this phone system").remedy(hint))
}

/// Keeps at most [`DIAGNOSTICS_MAX`] diagnostics. The last one has the number of the others.
pub(super) fn shortened(mut diagnostics: Vec<Diagnostic>) -> Vec<Diagnostic> {
    sort(&mut diagnostics);
    let more = diagnostics.len().saturating_sub(DIAGNOSTICS_MAX);
    diagnostics.truncate(DIAGNOSTICS_MAX);
    if more > 0
        && let Some(last) = diagnostics.last_mut()
    {
        last.remedy.push_str(&format!(" (and {more} more problems; fix these first)"));
    }
    diagnostics
}

fn from_file(
    path: &Path,
    config: &Config,
    rows_max: usize,
    room: Room,
    leavers: &mut Leavers,
) -> (Vec<Row>, Vec<Diagnostic>) {
    let bytes_max = config.users.file_bytes_max;
    let decoding = Decoding::of_setting("users.file_encoding", config.users.file_encoding);
    let read_table = |text: &str, file: &Arc<str>, rows_max: usize, diagnostics_max: usize| {
        csv::read(text, file, rows_max, diagnostics_max, leavers)
    };
    match content(path, KEY, bytes_max, rows_max, room) {
        Ok(bytes) => from_bytes(path, bytes, decoding, bytes_max, rows_max, DIAGNOSTICS_MAX + 1, read_table),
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
) -> Result<Vec<u8>, Vec<Diagnostic>> {
    // Err: opening it fails too, with the reason.
    let length = files::stamp(path).map_or(0, |(_, length)| length);
    if length > bytes_max as u64 {
        return Err(vec![too_long(path, key, bytes_max, "")]);
    }
    let buffer = room.buffer(length).map_err(|reason| no_room(path, key, reason))?;
    let bytes = files::read_into(buffer, path, bytes_max as u64 + 1).map_err(|error| {
        let reason = match error.kind() {
            std::io::ErrorKind::NotFound => "there is no such file".to_owned(),
            _ => format!("the file cannot be read: {error}"),
        };
        vec![fault_of_file(path, key, "unreadable", reason, "check the path and its permissions")]
    })?;
    // A pipe has no length, and a file may have grown.
    if bytes.len() > bytes_max {
        return Err(vec![too_long(path, key, bytes_max, "")]);
    }
    room.check_rows(&bytes, rows_max).map_err(|reason| no_room(path, key, reason))?;
    Ok(bytes)
}

pub(super) fn remedy_for_too_many(users_max: usize) -> String {
    if users_max < USERS_MAX {
        format!("raise [users] users_max (up to {USERS_MAX}), or remove users")
    } else {
        "remove users, or divide them between several pairs".to_owned()
    }
}

pub(super) fn no_room(path: &Path, key: &str, reason: NoRoom) -> Vec<Diagnostic> {
    let hint = "raise the memory limit of each node and of the witness, or remove rows or columns";
    vec![fault_of_file(path, key, "memory", reason.to_string(), hint)]
}

fn too_long(path: &Path, key: &str, bytes_max: usize, how: &str) -> Diagnostic {
    let allowed = format!("the file has more than file_bytes_max = {bytes_max} bytes{how}");
    fault_of_file(path, key, "too_long", allowed, "raise [users] file_bytes_max, or check that this is the right file")
}

/// Decodes the file that the setting `key` names. The limit applies to the result too, which may be three times as long.
pub(super) fn text_of(
    path: &Path,
    key: &str,
    bytes: Vec<u8>,
    decoding: Decoding,
    is_table: bool,
    bytes_max: usize,
) -> Result<String, Vec<Diagnostic>> {
    let fault = match decode(bytes, decoding.stated) {
        Ok(text) if text.len() <= bytes_max => return Ok(text),
        Ok(_) => too_long(path, key, bytes_max, " in UTF-8"),
        Err(error @ NotText::Workbook) => fault_of_file(path, key, "csv_text", error.to_string(), SAVE_AS_UTF8),
        Err(error) => {
            let file = path.file_name().map(|name| name.to_string_lossy().into_owned());
            Diagnostic { file, ..decoding.fault(error, is_table) }
        }
    };
    Err(vec![fault])
}

/// Reads the rows of a users file. The end of its name selects the format. Stops after `rows_max` rows or
/// `diagnostics_max` diagnostics. `read_table` gets the text, the file's name and these two limits.
pub(super) fn from_bytes(
    path: &Path,
    bytes: Vec<u8>,
    decoding: Decoding,
    bytes_max: usize,
    rows_max: usize,
    diagnostics_max: usize,
    read_table: impl FnOnce(&str, &Arc<str>, usize, usize) -> (Vec<Row>, Vec<Diagnostic>),
) -> (Vec<Row>, Vec<Diagnostic>) {
    let name: Arc<str> = path.file_name().unwrap_or_default().to_string_lossy().into();
    let extension = path.extension().map(|extension| extension.to_string_lossy().to_lowercase()).unwrap_or_default();
    let text = match text_of(path, KEY, bytes, decoding, extension != "toml", bytes_max) {
        Ok(text) => text,
        Err(faults) => return (Vec::new(), faults),
    };
    let wrong_kind = |allowed: &str, hint: &str| whole(path, "users_file_kind", allowed.to_owned(), hint);
    match extension.as_str() {
        "csv" | "txt" | "tsv" => read_table(&text, &name, rows_max, diagnostics_max),
        "toml" => user_tables::read(&text, &name, rows_max, diagnostics_max),
        _ if text.trim().is_empty() => {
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

pub(super) fn too_many_faults(path: &Path) -> Vec<Diagnostic> {
    let allowed = format!("{FAULTS_MAX} rows or more are faulty, so none is used");
    whole(path, "too_many_faults", allowed, "check that this is a table of users").1
}

/// No rows, and a fault of the file as a whole.
pub(super) fn whole(path: &Path, rule: &'static str, allowed: String, hint: &str) -> (Vec<Row>, Vec<Diagnostic>) {
    (Vec::new(), vec![fault_of_file(path, KEY, rule, allowed, hint)])
}

/// A fault of a file as a whole. `key`: the setting that names it.
pub(super) fn fault_of_file(path: &Path, key: &str, rule: &'static str, allowed: String, hint: &str) -> Diagnostic {
    Diagnostic::fault(rule, key).value(path.display().to_string()).allowed(allowed).remedy(hint)
}

#[cfg(test)]
mod tests {
    use std::path::PathBuf;

    use lyncpin_core::dialog::refusal::Refusal;
    use lyncpin_core::people::user_index::Appearance;
    use lyncpin_core::people::user_list::Person;

    use super::*;

    /// A configuration with a users file of this text. The file is deleted when the first element is dropped.
    fn with_file(name: &str, text: impl AsRef<[u8]>) -> (tempfile::TempDir, Config) {
        let folder = tempfile::tempdir().expect("folder");
        let path = folder.path().join(name);
        std::fs::write(&path, text).expect("write");
        (folder, config(Some(path)))
    }

    fn config(file: Option<PathBuf>) -> Config {
        let mut config = Config::embedded();
        config.user.truncate(1);
        config.users.file = file;
        config
    }

    fn users(name: &str, text: impl AsRef<[u8]>) -> Vec<Appearance> {
        let (_folder, config) = with_file(name, text);
        let loaded = load(&config, &Lines::default()).unwrap_or_else(|diagnostics| panic!("{diagnostics:#?}"));
        loaded.users.user_index.iter().skip(1).map(Appearance::from).collect()
    }

    /// `line:column key rule` of each diagnostic.
    fn diagnostics(name: &str, text: impl AsRef<[u8]>) -> Vec<String> {
        let (_folder, config) = with_file(name, text);
        let diagnostics =
            load(&config, &Lines::default()).map(|loaded| loaded.warnings).unwrap_or_else(|diagnostics| diagnostics);
        let place = |at: Option<usize>| at.map(|at| at.to_string()).unwrap_or_default();
        let describe = |p: &Diagnostic| format!("{}:{} {} {}", place(p.line), place(p.column), p.key, p.rule);
        diagnostics.iter().map(describe).collect()
    }

    #[test]
    fn columns_stand_in_any_order_and_blanks_byte_order_marks_and_comments_are_taken() {
        let text = "\u{feff}Device, LICENSED ,sip,line,partition\r\n# remark\r\n\r\n\
                    5102,,sip:bob@contoso.com,\"tel:+14255550102;ext=5102\",\r\n\
                    SEP3,No,sip:carol@contoso.com,tel:73124,BE_INT\r\n";
        let bob = Appearance::new("sip:bob@contoso.com", "tel:+14255550102;ext=5102", "5102");
        let mut carol = Appearance::new("sip:carol@contoso.com", "tel:73124", "SEP3");
        carol.licensed = false;
        carol.partition = Some("BE_INT".into());
        assert_eq!(users("users.csv", text), [bob.clone(), carol]);
        assert_eq!(users("users.csv", "sip,line,device\nsip:bob@contoso.com,tel:+14255550102;ext=5102,5102"), [bob]);
        assert_eq!(users("users.csv", "sip,line,device\n"), []);
    }

    #[test]
    fn every_wrong_line_of_a_csv_file_is_reported_with_line_and_column() {
        let mut text =
            b"sip,line,device,licensed\nbob,5102,,maybe\nsip:bob@c.com,tel:1-800-FLOWERS,1\nbob,5102,5102,\n".to_vec();
        text.extend(b"sip:alice@contoso.com,tel:+14255550101;ext=5101,5101,true\n");
        let expected = [
            "2: entry rows_skipped",
            "2:4 licensed csv_licensed",
            "3:2 line line_uri",
            "4:1 sip sip_address",
            "5: entry user_twice",
        ];
        assert_eq!(diagnostics("users.csv", &text), expected);
        assert_eq!(users("users.csv", &text), []);
    }

    #[test]
    fn a_wrong_header_is_reported_instead_of_every_line() {
        assert_eq!(
            diagnostics("users.csv", "sip,lien,device,sip\na,b,c,d\n"),
            ["1: header csv_header", "1:2 header csv_column", "1:4 header csv_column_twice"]
        );
        assert_eq!(diagnostics("users.csv", ""), ["1: header csv_header"]);
        assert_eq!(
            diagnostics("users.csv", "sip,line,device,licenced\n"),
            ["1:4 header csv_column"],
            "not ignored: it is a slip"
        );
        assert_eq!(diagnostics("users.csv", "sip,line\n"), ["1: header csv_header"]);
        assert_eq!(diagnostics("users.csv", "sip:bob@contoso.com,tel:2,5102\n"), ["1: header csv_header"]);
    }

    fn utf16(text: &str) -> Vec<u8> {
        format!("\u{feff}{text}").encode_utf16().flat_map(u16::to_le_bytes).collect()
    }

    #[test]
    fn users_are_the_same_however_the_file_was_saved() {
        let bob = Appearance::new("sip:bob@contoso.com", "tel:+14255550102;ext=5102", "5102");
        let mut carol = Appearance::new("sip:carol@contoso.com", "tel:73124", "SEP3");
        carol.licensed = false;
        let expected = [bob, carol];
        let plain = "sip,line,device,partition,licensed\r\nsip:bob@contoso.com,tel:+14255550102;ext=5102,5102,,TRUE\r\n\
                     sip:carol@contoso.com,tel:73124,SEP3,,FALSE\r\n";
        let tabs = plain.replace(',', "\t");
        let semicolons = plain.replace("tel:+14255550102;ext=5102", "\"tel:+14255550102;ext=5102\"").replace(',', ";");
        let quoted = "\"sip\",\"line\",\"device\",\"licensed\"\r\n\"sip:bob@contoso.com\",\"tel:+14255550102;ext=5102\",\"5102\",\
                      \"True\"\r\n\"sip:carol@contoso.com\",\"tel:73124\",\"SEP3\",\"False\"\r\n";
        let files: [(&str, Vec<u8>); 13] = [
            ("Excel, CSV UTF-8", format!("\u{feff}{plain}").into_bytes()),
            ("Excel, Unicode text", utf16(&tabs)),
            ("Excel in Germany", semicolons.replace("TRUE", "WAHR").replace("FALSE", "FALSCH").into_bytes()),
            ("Excel in Russia", semicolons.replace("TRUE", "").replace("FALSE", "ЛОЖЬ").into_bytes()),
            ("Excel's separator line", format!("sep=;\r\n{semicolons}").into_bytes()),
            (
                "PowerShell 5",
                utf16(&format!("#TYPE Selected.Microsoft.Rtc.Management.ADConnect.Schema.OCSADUser\r\n{quoted}")),
            ),
            ("an old Mac", plain.replace("\r\n", "\r").into_bytes()),
            ("empty rows", plain.replace("\r\n", "\r\n,,,,\r\n").into_bytes()),
            ("empty columns", plain.replace("\r\n", ",,\r\n").into_bytes()),
            ("a title", format!("Users of the pool,,,,\r\n2026-12-20,,,,\r\n\r\n{plain}").into_bytes()),
            (
                "other columns",
                plain.replace("\r\n", ",Jörg & \"Co\"\r\n").replacen("Jörg & \"Co\"", "Name", 1).into_bytes(),
            ),
            ("blanks", plain.replace(',', " , ").into_bytes()),
            ("formulas for texts", plain.replace(",5102,", ",\"=\"\"5102\"\"\",").into_bytes()),
        ];
        for (program, bytes) in files {
            assert_eq!(users("users.csv", &bytes), expected, "{program}: {}", String::from_utf8_lossy(&bytes));
        }
        assert_eq!(users("USERS.TXT", utf16(&tabs)), expected);
    }

    #[test]
    fn an_export_of_lync_has_the_users_with_remote_call_control() {
        let header = "\"Identity\",\"DisplayName\",\"LineServerURI\",\"RemoteCallControlTelephonyEnabled\",\"LineURI\",\"SipAddress\",\"Enabled\"";
        let row = |name: &str, controlled: &str, line: &str, enabled: &str| {
            format!(
                "\r\n\"CN={name},OU=Sales\",\"{name} Müller\",\"sip:rccgw@rccgw.contoso.com\",\"{controlled}\",\"{line}\",\"sip:{name}@contoso.com\",\"{enabled}\""
            )
        };
        let bob = row("bob", "True", "tel:+14255550102;ext=5102", "True");
        let others = [
            row("voice", "False", "tel:+14255550103", "True"),
            row("gone", "True", "tel:+14255550104;ext=5104", "False"),
            row("chat", "True", "", "True"),
        ];
        let text =
            format!("#TYPE Microsoft.Rtc.Management.ADConnect.Schema.OCSADUser\r\n{header}{bob}{}", others.concat());
        let expected = [Appearance::new("sip:bob@contoso.com", "tel:+14255550102;ext=5102", "5102")];
        assert_eq!(users("users.csv", &text), expected);
        assert_eq!(
            diagnostics("users.csv", &text),
            ["2: header device_from_line", "5: entry rows_disabled"],
            "a warning: the call manager may call phones otherwise"
        );
        let user_index =
            "DN,msRTCSIP-Line,msRTCSIP-PrimaryUserAddress\nX,tel:+14255550102;ext=5102,sip:bob@contoso.com\n";
        assert_eq!(users("users.csv", user_index), expected);
        let without = format!("{header}{}", row("dave", "True", "tel:+14255550105", "True"));
        assert_eq!(diagnostics("users.csv", without), ["2:5 line no_device"]);
        let without_user = format!("{header}{}", others.concat());
        assert_eq!(
            diagnostics("users.csv", without_user),
            ["1: entry no_user", "1: header device_from_line", "3: entry rows_disabled"]
        );
    }

    #[test]
    fn a_number_damaged_by_a_spreadsheet_rejects_only_its_row() {
        let rows = ["4.93012E+11", "5102.0", "\"5,103\"", "#N/A", "\"=\"\"5105\"\"\"", "512"];
        let row =
            |(n, device): (usize, &&str)| format!("sip:u{n}@contoso.com,tel:+1425555010{n};ext=0512,{device}\r\n");
        let text = format!("sip,line,device\r\n\r\n{}", rows.iter().enumerate().map(row).collect::<String>());
        let changed = |line: usize| format!("{line}:3 device number_changed");
        let skipped = "3: entry rows_skipped".to_owned();
        let expected = [skipped, changed(3), changed(4), changed(5), "6:3 device no_value".to_owned(), changed(8)];
        assert_eq!(diagnostics("users.csv", &text), expected);
        let (_folder, config) = with_file("users.csv", &text);
        let loaded = load(&config, &Lines::default()).expect("no fault");
        assert_eq!(
            loaded.users.user_index.appearance("sip:u4@contoso.com", None).map(|user| user.device),
            Ok("5105".to_owned())
        );
        let warning = loaded.warnings[1].to_string();
        assert!(
            warning.contains("the spreadsheet shortened a long number")
                && warning.contains("format the column as text"),
            "{warning}"
        );
    }

    #[test]
    fn an_unusable_row_keeps_its_person_and_no_leaver() {
        let read = |rows: &str, previous: &FileUsers| {
            let (_folder, config) = with_file("users.csv", format!("sip,line,device,name\n{rows}"));
            load_after(&config, &Lines::default(), &|| previous.clone(), Leavers::default()).map(|loaded| loaded.users)
        };
        let carl = "c@x.test,tel:3,3,Carl\n";
        let previous = read(&format!("a@x.test,tel:1,1,Anna\nb@x.test,tel:2,2,Bert\n{carl}"), &FileUsers::default());
        let previous = previous.expect("good");
        for (row, expected) in [
            ("a@x.test,tel:1,#N/A,Anna", vec!["3", "1"]),
            ("a@x.test,#N/A,#N/A,#N/A", vec!["3", "1"]),
            ("a@x.test,TBD,TBD,Anna", vec!["3", "1"]),
            ("a@x.test,tel:1,1,Anna\na@x.test,TBD,TBD,Anna", vec!["1", "3"]),
            ("a@x.test,TBD,TBD,Successor", vec!["3"]),
            ("d@x.test,TBD,TBD,Dirk", vec!["3"]),
            ("a@x.test,tel:1,Remote,Anna", vec!["3", "1"]),
            ("a@x.test,tel:1,PJSIP/anna,Anna", vec!["PJSIP/anna", "3"]),
            ("a@x.test,tel:1,ANNA-DESK,Anna", vec!["ANNA-DESK", "3"]),
            ("a@x.test,tel:1,1,Anna\na@x.test,tel:1,anna,Anna", vec!["1", "anna", "3"]),
            ("d@x.test,tel:4,reception,Dirk", vec!["reception", "3"]),
            ("a.x.test,tel:1,1,Anna", vec!["3", "1"]),
            ("d.x.test,tel:1,1,Successor", vec!["3"]),
            ("a@x.test,tel:1,9,Berg, Anna", vec!["3", "1"]),
            (",a@x.test,tel:1,1,Anna", vec!["3", "1"]),
            ("tel:1,1,Anna,", vec!["3", "1"]),
            ("a@x.test;tel:1;1;Anna", vec!["3", "1"]),
            ("a@x.test,tel:1", vec!["3", "1"]),
            ("a@x.test,tel:1,1,\"Anna", vec!["3", "1"]),
            ("a@x.test,tel:1,1,Anna\na@x.test,tel:1,1,Anna", vec!["1", "3"]),
            ("\"d@x.test\",\"tel:4\",\"4\",\"Dirk\n\"a@x.test\",\"tel:1\",\"1\",\"Anna\"", vec!["1", "3"]),
            ("Total,,3", vec!["3"]),
            ("Ask Bert about changes", vec!["3"]),
        ] {
            let users = read(&format!("{row}\n{carl}"), &previous).expect("usable");
            assert_eq!(Vec::from_iter(users.user_index.iter().skip(1).map(|entry| entry.device)), expected, "{row}");
        }
        assert!(read("a@x.test,tel:1,#N/A,Anna\n", &previous).is_err(), "no row is usable");
    }

    #[test]
    fn a_file_that_ends_within_a_row_is_refused() {
        for (header, rest) in [
            ("sip,line,device", "b@x"),
            ("sip,line,device", "b@x.test,tel:2"),
            ("sip,line,device", "b@x.test,tel:2,\"2"),
            ("sip,line,device,licensed", "b@x.test,tel:2,2,tr"),
        ] {
            let text = format!("{header}\na@x.test,tel:1,1\n{rest}");
            let (_folder, config) = with_file("users.csv", &text);
            let faults = load(&config, &Lines::default()).expect_err(&text);
            assert!(faults.iter().any(|fault| fault.rule == "cut_off"), "{faults:?}");
            assert_eq!(users("users.csv", text + "\n").len(), 1);
        }
        for last in ["b,tel:2,2", "b@x.test,tel:2,#N/A", "b@x.test,tel:2,2,remark"] {
            assert_eq!(users("users.csv", format!("sip,line,device\na@x.test,tel:1,1\n{last}")).len(), 1, "{last}");
        }
    }

    #[test]
    fn a_row_that_could_be_read_in_two_ways_is_not_guessed() {
        // A Line URI without quotes, between semicolons.
        let cut = "sip;line;device;partition\nsip:bob@contoso.com;tel:+14255550102;ext=5102;5102\n";
        assert_eq!(diagnostics("users.csv", cut), ["2: line line_cut"]);
        let shifted = "sip,line,device,partition,licensed\nsip:bob@contoso.com,tel:2,5102,no\n";
        assert_eq!(diagnostics("users.csv", shifted), ["2: entry csv_fields"]);
        // In which code page?
        assert_eq!(
            diagnostics("users.csv", b"sip,line,device\nsip:bob@contoso.com,tel:2,B\xfcro\n"),
            ["2: users.file_encoding encoding"]
        );
        let open = "sip,line,device\n\"sip:bob@contoso.com,tel:2,5102\nx,tel:3,5103\n";
        assert_eq!(diagnostics("users.csv", open), ["2: entry csv_quote", "3:1 sip sip_address"]);
        assert_eq!(diagnostics("users.csv", b"PK\x03\x04\x14\0"), [": users.file csv_text"]);
    }

    #[test]
    fn users_files_may_be_toml_and_nothing_else() {
        let user = "[[user]]\nsip = \"sip:bob@contoso.com\"\nline = \"tel:+14255550102\"\ndevice = \"5102\"\n";
        assert_eq!(users("users.toml", user), [Appearance::new("sip:bob@contoso.com", "tel:+14255550102", "5102")]);
        assert_eq!(diagnostics("users.toml", format!("{user}licenced = true\n")), ["5: user[0].licenced unknown_key"]);
        assert!(diagnostics("users.toml", user.replace("sip:bob", "bob")).is_empty(), "an address of record will do");
        assert_eq!(diagnostics("users.toml", user.replace("tel:", "")), ["3: user[0].line line_uri"]);
        assert_eq!(
            users("users.toml", user.replace("5102\"\n", " 5102 \"\n"))[0].device,
            "5102",
            "blanks around are cut"
        );
        assert_eq!(diagnostics("users.json", user), [": users.file users_file_kind"]);
    }

    #[test]
    fn a_file_that_is_absent_too_long_or_holds_too_many_users_is_a_fault() {
        let absent = load(&config(Some("absent.csv".into())), &Lines::default()).expect_err("absent");
        assert_eq!(absent[0].rule, "unreadable");
        let text = "sip,line,device\nsip:a@c.com,tel:1,1\nsip:b@c.com,tel:2,2\n";
        let (_folder, mut config) = with_file("users.csv", text);
        config.users.users_max = 2;
        let diagnostics = load(&config, &Lines::default()).expect_err("three users");
        assert_eq!((diagnostics[0].rule, diagnostics[0].line), ("too_many_users", Some(3)));
        config.users.users_max = 3;
        assert!(load(&config, &Lines::default()).is_ok());
        config.users.file_bytes_max = text.len() - 1;
        assert_eq!(load(&config, &Lines::default()).expect_err("too long")[0].rule, "too_long");
        config.users.file_bytes_max = text.len();
        assert!(load(&config, &Lines::default()).is_ok());
    }

    #[test]
    fn two_users_on_one_station_are_a_warning_that_names_both() {
        let (_folder, config) = with_file("users.csv", "sip,line,device\nsip:bob@contoso.com,tel:2,5101\n");
        let loaded = load(&config, &Lines::default()).expect("usable");
        assert_eq!(loaded.warnings.len(), 1);
        let warning = &loaded.warnings[0];
        assert!(!warning.is_fault());
        assert!(warning.allowed.starts_with("sip:bob@contoso.com and sip:alice@contoso.com"), "{}", warning.allowed);
        let device = loaded.users.user_index.appearance("sip:bob@contoso.com", None).map(|found| found.device);
        assert_eq!(device, Ok("5101".to_owned()));
    }

    #[test]
    fn users_of_both_places_are_found() {
        let (_folder, config) = with_file("users.csv", "sip,line,device,licensed\nsip:bob@contoso.com,tel:2,5102,no\n");
        let user_index = load(&config, &Lines::default()).expect("good").users.user_index;
        assert!(user_index.appearance("sip:alice@contoso.com", None).is_ok());
        assert_eq!(user_index.appearance("sip:bob@contoso.com", None), Err(Refusal::NoClientLicense));
    }

    #[test]
    fn a_spreadsheet_with_many_faults_is_reported_in_part() {
        let text = format!("sip,line,device\n{}", "x,y,z\n".repeat(5000));
        let diagnostics = diagnostics("users.csv", text);
        assert_eq!(diagnostics.len(), DIAGNOSTICS_MAX);
    }

    proptest::proptest! {
        #[test]
        fn any_csv_is_answered(text in "(sip|line|device|licensed|[,;\"\n]|[a-z:@.0-9]{0,6}){0,30}") {
            let _ = csv::read(&text, &"users.csv".into(), 100, 100, &mut Leavers::default());
        }
    }

    #[test]
    fn names_departments_titles_and_mail_addresses_are_read_from_every_form() {
        let people = |name: &str, text: &str| {
            let (_folder, config) = with_file(name, text);
            load(&config, &Lines::default()).expect("good").users.people.get(1)
        };
        let bob = |department: &str| Person {
            name: "Bob Çelik".into(),
            department: department.into(),
            title: "Dr.".into(),
            mail: "b@contoso.com".into(),
            mobile: String::new(),
        };
        let table = "sip,line,device,name,department,title,mail\nsip:bob@contoso.com,tel:5102,5102,Bob Çelik,R&D,Dr.,b@contoso.com\n";
        assert_eq!(people("users.csv", table), bob("R&D"));
        let export = "Name;DisplayName;SipAddress;LineURI;Title;WindowsEmailAddress\n\
                      bcelik;Bob Çelik;sip:bob@contoso.com;\"tel:+14255550102;ext=5102\";Dr.;b@contoso.com\n";
        assert_eq!(people("users.csv", export), bob(""), "the name of the account is no person's");
        let toml = "[[user]]\nsip = \"sip:bob@contoso.com\"\nline = \"tel:5102\"\ndevice = \"5102\"\nname = \" Bob Çelik\"\n\
                    department = \"R&D\"\ntitle = \"Dr.\"\nmail = \"b@contoso.com\"\n";
        assert_eq!(people("users.toml", toml), bob("R&D"));
    }
}
