//! Reads users from a table: our own columns, or an export of Lync or Active Directory. Reports every wrong line.
//!
//! A row that does not control a phone is left out. A row whose cells may have shifted is a fault. A disabled person's
//! row has no faults, because it only identifies the person.

use std::collections::BTreeSet;
use std::sync::Arc;

use lyncpin_proto::config::{Problem, SAVE_AS_UTF8, Text};
use lyncpin_proto::machine::directory::Appearance;
use lyncpin_proto::machine::tel::Tel;
use lyncpin_proto::text::plural::{counted, listed};

use super::boolean::parse_boolean;
use super::columns::{
    ACCOUNT_DISABLED, ACCOUNT_ENABLED, COLUMNS, CONTROLLED, DEVICE, ENABLED, EXTENSION, FULL_NAME, LICENSED, LINE,
    NAME, OF_USERS_FILE, PARTITION, SIP, STATUS, SYSTEM, resolve_ambiguous,
};
use super::phone::PhoneColumn;
use super::records::Record;
use super::row::{Absent, Place, Row};
use super::table::{Table, folded, uncertain_name};
use super::{employee_id, person};

/// Columns whose text is used unchanged.
const TEXTS: [usize; 5] = [SIP, LINE, DEVICE, PARTITION, SYSTEM];

/// Parameters of a Line URI. A field that begins with one shows that the separator `;` has cut the URI.
const LINE_PARAMETERS: [&str; 5] = ["ext=", "phone-context=", "isub=", "device=", "partition="];

/// The folded values of a status column that mark a person as disabled.
const DISABLED_STATES: &str = "disabled deactivated inactive suspended archived terminated left leaver former \
    formeremployee retired deaktiviert inaktiv ausgeschieden ausgetreten";
/// Those that leave a person enabled without a warning.
const ENABLED_STATES: &str = "active enabled current employed onleave fulltime parttime aktiv aktiviert actif activo";
/// Unknown states that the warning names.
const STATES_NAMED_MAX: usize = 10;
/// The cells with which a list states that a person has no phone, in lower case.
const NO_PHONE: [&str; 10] = ["", "-", "--", "–", "—", "n/a", "none", "null", "nan", "keine"];

/// Returns the enabled rows in order and all problems. Stops after `rows_max` rows or `problems_max` problems.
pub(super) fn read(text: &Text, file: &Arc<str>, rows_max: usize, problems_max: usize) -> (Vec<Row>, Vec<Problem>) {
    match Table::open(&text.text, &OF_USERS_FILE) {
        Ok(table) => {
            let (mut rows, mut problems) =
                read_rows(as_users_file(table), PhoneColumn::Device, text, file, rows_max, problems_max);
            let disabled = Vec::from_iter(rows.extract_if(.., |row| row.is_disabled));
            if let Some(first) = disabled.first() {
                problems.push(first.locate(disabled_rows(disabled.len()), None));
            }
            (rows, problems)
        }
        Err(faults) => {
            (Vec::new(), faults.into_iter().map(|fault| Problem { file: Some(file.to_string()), ..fault }).collect())
        }
    }
}

/// Decides about the columns of a users file. Its own `name`, and the `;ext=` of Lync's lines, count before the columns of
/// other programs.
pub(super) fn as_users_file(mut table: Table<'_>) -> Table<'_> {
    resolve_ambiguous(&mut table);
    if table.has(NAME) {
        table.set_field(FULL_NAME, None);
    }
    if !table.has(DEVICE) && !table.is_alias(LINE) {
        table.set_field(DEVICE, table.field(EXTENSION));
    }
    table
}

/// Reads the rows like [`read`], below a header that is already found. Up to `rows_max` disabled rows follow them.
pub(super) fn read_rows(
    mut table: Table<'_>,
    phones: PhoneColumn<'_>,
    text: &Text,
    file: &Arc<str>,
    rows_max: usize,
    problems_max: usize,
) -> (Vec<Row>, Vec<Problem>) {
    let in_file = |problem: Problem| Problem { file: Some(file.to_string()), ..problem };
    let mut problems: Vec<Problem> = device_column(&table).into_iter().map(in_file).collect();
    if problems.iter().any(Problem::is_fault) {
        return (Vec::new(), problems);
    }

    let columns = column_numbers(&table);
    let absent = Absent {
        address: false,
        line: !table.has(LINE),
        licensed: !table.has(LICENSED),
        partition: !table.has(PARTITION),
        system: !table.has(SYSTEM),
    };
    let mut rows = Vec::new();
    let mut disabled = Vec::new();
    let mut left_out = 0;
    let mut phoneless_lines = Vec::new();
    let mut unknown_states = BTreeSet::new();
    let mut uncertain = None;
    while rows.len() < rows_max && problems.len() < problems_max {
        let Some(record) = table.next_row() else { break };
        let record = match record {
            Ok(record) => record,
            Err(fault) => {
                problems.push(in_file(fault));
                continue;
            }
        };
        problems.extend(swallowed_rows(&record, &table).map(in_file));

        let is_disabled = is_disabled(&record, &table, text);
        let appearance = match user(&record, &table, phones, text) {
            _ if is_disabled => disabled_user(&record, &table, phones),
            Ok(Some(appearance)) if !NO_PHONE.contains(&appearance.device.to_lowercase().as_str()) => appearance,
            Ok(None) if matches!(phones, PhoneColumn::Device) => {
                left_out += 1;
                continue;
            }
            Ok(_) => {
                phoneless_lines.push(record.line);
                continue;
            }
            Err(faults) => {
                problems.extend(faults.into_iter().map(in_file));
                continue;
            }
        };

        let row = Row {
            absent: Absent { partition: absent.partition && appearance.partition.is_none(), ..absent },
            appearance,
            person: person::read(&record, &table),
            employee_id: employee_id::read(&record, &table),
            is_disabled,
            place: Place::Line { file: file.clone(), line: record.line, columns: columns.clone() },
        };
        if !is_disabled {
            if uncertain.is_none() {
                uncertain = uncertain_name(text, row.person.texts(), record.line);
            }
            if unknown_states.len() < STATES_NAMED_MAX {
                unknown_states.extend(unknown_state(&record, &table, text));
            }
            rows.push(row);
        } else if disabled.len() < rows_max {
            disabled.push(row);
        }
    }

    problems.extend(uncertain.map(in_file));
    if !unknown_states.is_empty() {
        problems.push(in_file(with_unknown_states(&Vec::from_iter(unknown_states))));
    }
    if let Some(first) = phoneless_lines.first() {
        problems.push(in_file(without_phone(phoneless_lines.len()).at(Some(*first))));
    } else if rows.is_empty() && rows_max > 0 && problems.iter().all(|problem| !problem.is_fault()) {
        problems.push(in_file(no_user(left_out, disabled.len()).at(Some(table.line))));
    }
    rows.append(&mut disabled);
    employee_id::remove_shared(&mut rows);
    (rows, problems)
}

/// The columns of a users file that this table has, each with its position from 1.
fn column_numbers(table: &Table<'_>) -> Arc<[(&'static str, usize)]> {
    let mut numbers = Vec::new();
    for (n, column) in COLUMNS.iter().enumerate() {
        if let Some(field) = table.field(n)
            && !column.name.is_empty()
        {
            numbers.push((column.name, field + 1));
        }
    }
    numbers.into()
}

/// Whether the row states that its person is disabled. An unknown word does not, nor does a row with shifted cells.
fn is_disabled(record: &Record, table: &Table<'_>, text: &Text) -> bool {
    let flag = |column: usize| parse_boolean(table.first_value(record, [column])?, text);
    let status = table.first_value(record, [STATUS, ACCOUNT_ENABLED]).unwrap_or_default();
    let is_marked = flag(ENABLED) == Some(false)
        || flag(ACCOUNT_ENABLED) == Some(false)
        || flag(ACCOUNT_DISABLED) == Some(true)
        || is_among(status, DISABLED_STATES);
    is_marked && shifted(record, table, text).is_none()
}

fn is_among(status: &str, states: &str) -> bool {
    let status = folded(status);
    !status.is_empty() && states.split(' ').any(|state| state == status)
}

/// The status of an enabled row in quotes, if it may mean that the person has left.
fn unknown_state(record: &Record, table: &Table<'_>, text: &Text) -> Option<String> {
    let status = table.first_value(record, [STATUS, ACCOUNT_ENABLED])?;
    if is_among(status, ENABLED_STATES) || parse_boolean(status, text) == Some(true) {
        return None;
    }
    Some(format!("{:?}", person::short(status)))
}

fn with_unknown_states(states: &[String]) -> Problem {
    Problem::warning("status_unknown", "status")
        .value(listed(states))
        .allowed("people with an unknown status keep their access")
        .remedy("if they have left, write `inactive`, or remove them")
}

fn disabled_rows(rows: usize) -> Problem {
    Problem::warning("rows_disabled", "entry")
        .value(counted(rows, "row"))
        .allowed("rows that mark their person as disabled give no access, first this one")
        .remedy("if these people have not left, correct the column with their status")
}

/// The entry of a disabled person. It only identifies the person, so it needs no line or phone.
fn disabled_user(record: &Record, table: &Table<'_>, phones: PhoneColumn<'_>) -> Appearance {
    let line = table.value(record, LINE);
    let (mut device, partition) = phones.read(record, table).unwrap_or_default();
    if !table.has(DEVICE) {
        device = extension(line).unwrap_or_default();
    }
    entry(record, table, device, partition)
}

/// The `;ext=` of a Line URI.
fn extension(line: &str) -> Option<String> {
    Tel::parse(line).ok()?.ext
}

/// `partition`: the one in the phone's cell, which a column of partitions overrides.
fn entry(record: &Record, table: &Table<'_>, device: String, partition: Option<&str>) -> Appearance {
    let mut appearance = Appearance::new(table.value(record, SIP), table.value(record, LINE), device);
    appearance.partition = table.first_value(record, [PARTITION]).or(partition).map(str::to_owned);
    appearance.system = Some(table.value(record, SYSTEM).to_owned());
    appearance
}

/// Warns of two stray quotes, which turn the rows between them into one cell.
pub(super) fn swallowed_rows(record: &Record, table: &Table<'_>) -> Option<Problem> {
    if table.width() <= 1 {
        return None;
    }
    let further_lines = record.fields.iter().flat_map(|field| field.lines().skip(1));
    let rows = further_lines.filter(|line| line.matches(table.separator).count() + 1 >= table.width()).count();
    if rows == 0 {
        return None;
    }

    let rows = counted(rows, "row");
    let problem = Problem::warning("csv_rows_in_cell", "entry")
        .at(Some(record.line))
        .allowed(format!("a quoted cell seems to contain {rows} of the table, so people may be missing"))
        .remedy("remove the quote that begins in this line, or close it in this line");
    Some(problem)
}

fn without_phone(rows: usize) -> Problem {
    Problem::warning("no_phone", "entry")
        .value(counted(rows, "row"))
        .allowed("rows without a phone at work are left out, first this one")
        .remedy("if another column has the phones, choose it (--columns device=NAME)")
}

/// `left_out`: rows of an export whose users do not control a phone.
fn no_user(left_out: usize, disabled: usize) -> Problem {
    let problem = Problem::warning("no_user", "entry");
    match left_out {
        0 if disabled > 0 => problem.allowed("every row marks its person as disabled").remedy("check the export"),
        0 => problem.allowed("there is no row below the header").remedy("if an export has failed, repeat it"),
        _ => problem
            .value(format!("{} rows", left_out + disabled))
            .allowed("none has a Line URI and is enabled for remote call control")
            .remedy("enable the users in Lync (docs/features/lync.md#4-the-users), then export them again"),
    }
}

/// An export of Lync has no column for phones, so the extensions of the lines name them. Our own table must have it.
fn device_column(table: &Table<'_>) -> Option<Problem> {
    if table.field(DEVICE).is_some() {
        return None;
    }
    let problem = if table.is_alias(LINE) {
        Problem::warning("device_from_line", "header")
            .allowed("there is no column `device`, so each phone is called as the `;ext=` of its Line URI")
            .remedy("add the column if the call manager gives phones other names")
    } else {
        Problem::fault("csv_header", "header")
            .allowed("the column `device` is missing")
            .remedy("add it; it holds the call manager's name for each phone")
    };
    Some(problem.at(Some(table.line)))
}

/// `None`: according to the export, this user does not control a phone.
fn user(
    record: &Record,
    table: &Table<'_>,
    phones: PhoneColumn<'_>,
    text: &Text,
) -> Result<Option<Appearance>, Vec<Problem>> {
    let Some((mut device, partition)) = phones.read(record, table) else { return Ok(None) };
    if let Some(problem) = shifted(record, table, text) {
        return Err(vec![problem.at(Some(record.line))]);
    }

    let mut faults = Vec::new();
    let licensed = read_flag(record, table, text, LICENSED, "licensed", &mut faults);
    let is_controlled = read_flag(record, table, text, ENABLED, "enabled", &mut faults)
        && read_flag(record, table, text, CONTROLLED, "remote call control", &mut faults);
    let line = table.value(record, LINE);
    // Users of the pool who use only instant messaging have no line.
    if !is_controlled || (line.is_empty() && table.is_alias(LINE)) {
        return if faults.is_empty() { Ok(None) } else { Err(faults) };
    }

    for column in TEXTS {
        let value = table.value(record, column);
        if !text.is_certain(value) {
            let problem = Problem::fault("csv_text", COLUMNS[column].name).value(format!("{value:?}"));
            let problem = problem.allowed("the file's encoding is unknown, so these letters may be others");
            faults.push(in_cell(problem.remedy(SAVE_AS_UTF8), record, table, column));
        }
    }
    if !faults.is_empty() {
        return Err(faults);
    }

    if !table.has(DEVICE) {
        let Some(extension) = extension(line) else {
            let problem = Problem::fault("no_device", "line")
                .value(format!("{line:?}"))
                .allowed("without `;ext=` the Line URI does not name the phone")
                .remedy("add a column `device` with the call manager's names for the phones");
            return Err(vec![in_cell(problem, record, table, LINE)]);
        };
        device = extension;
    }
    Ok(Some(Appearance { licensed, ..entry(record, table, device, partition) }))
}

/// Reads a cell with true or false. An empty one counts as true. So does an unknown word, which also adds a fault.
fn read_flag(
    record: &Record,
    table: &Table<'_>,
    text: &Text,
    column: usize,
    name: &str,
    faults: &mut Vec<Problem>,
) -> bool {
    let word = table.value(record, column);
    if word.is_empty() {
        return true;
    }
    if let Some(flag) = parse_boolean(word, text) {
        return flag;
    }
    let problem = Problem::fault("csv_licensed", name)
        .value(format!("{word:?}"))
        .allowed("allowed is true or false, in any language; nothing means true")
        .remedy("write one of the two");
    faults.push(in_cell(problem, record, table, column));
    true
}

/// Gives a problem the line and the column of its cell.
fn in_cell(problem: Problem, record: &Record, table: &Table<'_>, column: usize) -> Problem {
    Problem { column: table.field(column).map(|field| field + 1), ..problem.at(Some(record.line)) }
}

fn is_line_parameter(field: &str) -> bool {
    let field = field.to_ascii_lowercase();
    LINE_PARAMETERS.iter().any(|name| field.starts_with(name))
}

/// Detects that values may be in the wrong columns. Spreadsheets only omit or add empty fields at the end of a row.
fn shifted(record: &Record, table: &Table<'_>, text: &Text) -> Option<Problem> {
    let fields = &record.fields;
    if table.separator == ';'
        && let Some(cut) = fields.iter().find(|field| is_line_parameter(field))
    {
        let problem = Problem::fault("line_cut", "line").value(format!("{cut:?}"));
        let problem = problem.allowed("semicolons separate the fields, and one has cut the Line URI in two");
        return Some(problem.remedy("put each Line URI into quotes: \"tel:+14255550101;ext=5101\""));
    }

    // `…,5101,no` below `…,device,partition,licensed`: the last value given may belong to a later column.
    let last = fields.last().map_or("", String::as_str);
    let is_shifted = fields.len() < table.width()
        && table.field(PARTITION) == Some(fields.len() - 1)
        && parse_boolean(last, text).is_some();
    // In our own table each user has a line. In an export most users have none.
    let is_absent = |&column: &usize| table.field(column).is_some_and(|field| field >= fields.len());
    let is_cut_off = table.has(LINE) && !table.is_alias(LINE) && [SIP, LINE, DEVICE].iter().any(is_absent);
    let is_too_long = fields.iter().skip(table.width()).any(|field| !field.is_empty());
    if !(is_shifted || is_cut_off || is_too_long) {
        return None;
    }
    let problem = Problem::fault("csv_fields", "entry").value(format!("{} fields", fields.len()));
    let problem = problem.allowed(format!("the header names {} columns", table.width()));
    Some(problem.remedy("give each line as many; quote fields that hold the separator"))
}
