//! Reads users from a table: our own columns, or an export of Lync or Active Directory. Reports every wrong line.
//!
//! A row that does not control a phone is left out. A faulty row is returned with its fault, because it still identifies
//! its person. So does a disabled person's row, which has no faults.

use std::sync::Arc;

use lyncpin_config::Diagnostic;
use lyncpin_core::numbers::tel::Tel;
use lyncpin_core::people::user_index::{Appearance, user_hash};
use lyncpin_core::people::user_list::Person;
use lyncpin_protocol::text::counted;

use super::columns::{
    COLUMNS, CONTROLLED, DEPARTMENT, DEVICE, DISPLAY_NAME, EXTENSION, FULL_NAME, JOB_TITLE, LAST_NAME, LICENSED, LINE,
    MAIL, MOBILE, NAME, OF_USERS_FILE, PARTITION, SIP, SYSTEM, TITLE, resolve_ambiguous,
};
use super::load::FAULTS_MAX;
use super::phone::{BusinessNumbers, PhoneColumn};
use super::records::{BadLine, Malformed, Record};
use super::row::{Absent, Place, Row};
use super::skipped::{is_total, total_rows};
use super::status::{self, Status, Statuses, parse_boolean};
use super::table::{Table, diagnostic_of};
use super::{employee_id, person};
use crate::user_list::leavers::{Leavers, still_out};

/// Columns whose text is used unchanged.
const TEXTS: [usize; 5] = [SIP, LINE, DEVICE, PARTITION, SYSTEM];

/// Parameters of a Line URI. A field that begins with one shows that the separator `;` has cut the URI.
const LINE_PARAMETERS: [&str; 5] = ["ext=", "phone-context=", "isub=", "device=", "partition="];

/// Returns the enabled rows in order and all diagnostics. Stops after `rows_max` rows or `diagnostics_max` diagnostics.
/// `leavers`: those of the previous file, and afterwards those of this one.
pub(super) fn read(
    text: &str,
    file: &Arc<str>,
    rows_max: usize,
    diagnostics_max: usize,
    leavers: &mut Leavers,
) -> (Vec<Row>, Vec<Diagnostic>) {
    match Table::open(text, &OF_USERS_FILE) {
        Ok(table) => {
            let (mut rows, mut diagnostics) =
                read_rows(as_users_file(table), PhoneColumn::Device, text, file, rows_max, diagnostics_max);
            // A file with too many rows is not read to its end, so it must remain too long.
            let is_whole = rows.iter().filter(|row| !row.is_disabled).count() < rows_max;
            let mut disabled = Vec::from_iter(rows.extract_if(.., |row| row.is_disabled));
            if let Some(first) = disabled.first() {
                diagnostics.push(first.locate(disabled_rows(disabled.len()), None));
            }
            let former = std::mem::take(leavers);
            if is_whole && !former.is_empty() {
                let out = Vec::from_iter(rows.extract_if(.., |row| row.absent.status && former.has(&row.describe())));
                if let Some(first) = out.first() {
                    diagnostics.push(first.locate(still_out(out.len(), &first.describe()), Some("status")));
                }
                disabled.extend(out);
            }
            leavers.update(disabled.iter().map(Row::describe), rows.iter().map(Row::describe));
            (rows, diagnostics)
        }
        Err(faults) => {
            (Vec::new(), faults.into_iter().map(|fault| Diagnostic { file: Some(file.to_string()), ..fault }).collect())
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
    text: &str,
    file: &Arc<str>,
    rows_max: usize,
    diagnostics_max: usize,
) -> (Vec<Row>, Vec<Diagnostic>) {
    let in_file = |diagnostic: Diagnostic| Diagnostic { file: Some(file.to_string()), ..diagnostic };
    let mut diagnostics: Vec<Diagnostic> = device_column(&table).into_iter().map(in_file).collect();
    if diagnostics.iter().any(Diagnostic::is_fault) {
        return (Vec::new(), diagnostics);
    }

    let columns = column_numbers(&table);
    let absent = absent_columns(&table);
    let mut rows = Vec::new();
    let mut disabled = Vec::new();
    let mut left_out = 0;
    let (mut phoneless_lines, mut total_lines) = (Vec::new(), Vec::new());
    let mut statuses = Statuses::new(&status::today(), &table);
    let mut numbers = BusinessNumbers::default();
    let (mut without_mail, mut faulty_count) = (None, 0);
    let unended_line = (!text.ends_with('\n')).then(|| text.lines().count());
    while rows.len() < rows_max && diagnostics.len() < diagnostics_max && faulty_count < FAULTS_MAX {
        let Some((record, shift)) = next_record(&mut table) else { break };
        diagnostics.extend(swallowed_rows(&record, &table).map(in_file));

        let person = Person { mobile: person::short(table.value(&record, MOBILE)), ..person::read(&record, &table) };
        if is_total(&record, &table, &person.name) {
            total_lines.push(record.line);
            continue;
        }

        let is_shifted = shift.is_some();
        let cells = record.fields.len();
        let open_cell = (unended_line == Some(record.line) && cells <= table.width()).then_some(cells);
        let status = match (is_shifted, open_cell) {
            (true, Some(_)) => Status::Unstated,
            (true, None) => status::of_shifted_row(&record, &table),
            (false, _) => statuses.read(&record, &table),
        };
        let is_disabled = status.is_disabled();
        let (appearance, fault) = match shift.map(Box::new).map_or_else(|| user(&record, &table, phones), Err) {
            _ if is_disabled => (unchecked_entry(&record, &table, phones), None),
            Ok(Some(appearance)) if !appearance.device.is_empty() => (appearance, None),
            Ok(None) if matches!(phones, PhoneColumn::Device) => {
                left_out += 1;
                continue;
            }
            Ok(_) => {
                phoneless_lines.push(record.line);
                continue;
            }
            Err(fault) => (unchecked_entry(&record, &table, phones), Some(in_file(fault.at(Some(record.line))))),
        };

        faulty_count += usize::from(fault.as_ref().is_some_and(Diagnostic::is_fault));
        let mut row = Row {
            absent: Absent {
                partition: absent.partition && appearance.partition.is_none(),
                status: status == Status::Unstated,
                ..absent
            },
            appearance,
            person,
            employee_id: employee_id::read(&record, &table),
            is_disabled,
            fault: fault.map(Box::new),
            open_cell,
            place: Place::Line { file: file.clone(), line: record.line, columns: columns.clone() },
        };
        if is_shifted {
            find_keys(&mut row, &record, &table);
        }
        // As a key, `TBD` would make this row another person.
        if !row.person.mail.is_empty() && !row.person.mail.trim_matches('@').contains('@') {
            let cell = std::mem::take(&mut row.person.mail);
            without_mail.get_or_insert_with(|| in_cell(no_mail_address(&cell), &record, &table, MAIL));
        }
        if !is_disabled {
            if !is_shifted {
                numbers.note(phones, &row, &record, &table);
            }
            rows.push(row);
        } else if disabled.len() < rows_max {
            disabled.push(row);
        }
    }

    match statuses.finish() {
        Ok(warnings) => diagnostics.extend(warnings.into_iter().map(in_file)),
        Err(fault) => return (Vec::new(), vec![in_file(*fault)]),
    }
    // A file with too many rows is not read to its end, so it must remain too long.
    let shared = if rows.len() < rows_max { numbers.take_shared(&mut rows) } else { None };
    diagnostics.extend(without_mail.into_iter().chain(shared).chain(total_rows(&total_lines)).map(in_file));
    if let Some(first) = phoneless_lines.first() {
        diagnostics.push(in_file(without_phone(phoneless_lines.len()).at(Some(*first))));
    } else if rows.is_empty() && rows_max > 0 && diagnostics.iter().all(|diagnostic| !diagnostic.is_fault()) {
        diagnostics.push(in_file(no_user(left_out, disabled.len()).at(Some(table.line))));
    }
    rows.append(&mut disabled);
    employee_id::remove_shared(&mut rows);
    (rows, diagnostics)
}

fn absent_columns(table: &Table<'_>) -> Absent {
    Absent {
        line: !table.has(LINE),
        licensed: !table.has(LICENSED),
        partition: !table.has(PARTITION),
        system: !table.has(SYSTEM),
        department: !table.has(DEPARTMENT),
        title: !table.has(JOB_TITLE) && !table.has(TITLE),
        mobile: !table.has(MOBILE),
        ..Absent::default()
    }
}

/// The next row, and the fault by which its cells may be in the wrong columns.
fn next_record(table: &mut Table<'_>) -> Option<(Record, Option<Diagnostic>)> {
    let fault = match table.next_row()? {
        Ok(record) => {
            let shift = shifted(&record, table);
            let has_lines = shift.is_some() && record.fields.iter().any(|field| field.contains('\n'));
            let mut keys =
                TEXTS.into_iter().chain(DISPLAY_NAME..=LAST_NAME).chain([MAIL]).map(|key| table.value(&record, key));
            if !has_lines && !keys.any(|cell| cell.contains('\n') && cell.contains(table.separator)) {
                return Some((record, shift));
            }
            // A quote of a later row has closed a stray one. The rows up to it must not be lost.
            diagnostic_of(BadLine { line: record.line, reason: Malformed::OpenQuote })
        }
        Err(fault) => fault,
    };
    Some((table.reread_line(), Some(fault)))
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

/// The cell of this form that is nearest to its column.
pub(super) fn nearest(
    record: &Record,
    table: &Table<'_>,
    column: usize,
    has_form: impl Fn(&str) -> bool,
) -> Option<String> {
    let field = table.field(column)?;
    // The row may have another separator than the table.
    let cells = record.fields.iter().flat_map(|cell| cell.split([',', ';', '\t'])).map(str::trim).enumerate();
    let (_, cell) = cells.filter(|(_, cell)| has_form(cell)).min_by_key(|(at, _)| at.abs_diff(field))?;
    Some(cell.to_owned())
}

/// Identifies the person of a row with shifted cells. An address and a number show by their form; a name and an id do not.
fn find_keys(row: &mut Row, record: &Record, table: &Table<'_>) {
    let [sip, mail] = [SIP, MAIL].map(|column| nearest(record, table, column, |cell| user_hash(cell).is_some()));
    let is_phone =
        |cell: &str| cell.contains(|c: char| c.is_ascii_digit()) && !cell.contains(['@', ':', '=', ',', ';']);
    let phone = Some(row.appearance.device.clone()).filter(|cell| is_phone(cell));
    let phone = phone.or_else(|| nearest(record, table, DEVICE, is_phone));
    if sip.is_some() || mail.is_some() || phone.is_some() {
        row.person = Person { mail: mail.unwrap_or_default(), ..Person::default() };
        row.appearance = Appearance::new(sip.unwrap_or_default(), "", phone.unwrap_or_default());
        row.employee_id = None;
    }
}

fn no_mail_address(cell: &str) -> Diagnostic {
    Diagnostic::warning("mail_address", "mail")
        .value(format!("{cell:?}"))
        .allowed("a cell without a mail address counts as empty; this is the first one")
        .remedy("enter an address such as alice@contoso.com, or empty the cell")
}

fn disabled_rows(rows: usize) -> Diagnostic {
    Diagnostic::warning("rows_disabled", "entry")
        .value(counted(rows, "row"))
        .allowed("rows that mark their person as disabled give no access; this is the first one")
        .remedy("if these people have not left, correct the column with their status")
}

/// The entry of a disabled or faulty row. It only identifies the person, so it needs no line or phone.
fn unchecked_entry(record: &Record, table: &Table<'_>, phones: PhoneColumn<'_>) -> Appearance {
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
pub(super) fn swallowed_rows(record: &Record, table: &Table<'_>) -> Option<Diagnostic> {
    if table.width() <= 1 {
        return None;
    }
    let further_lines = record.fields.iter().flat_map(|field| field.lines().skip(1));
    let rows = further_lines.filter(|line| line.matches(table.separator).count() + 1 >= table.width()).count();
    if rows == 0 {
        return None;
    }

    let rows = counted(rows, "row");
    let diagnostic = Diagnostic::warning("csv_rows_in_cell", "entry")
        .at(Some(record.line))
        .allowed(format!("a quoted cell seems to contain {rows} of the table, so people may be missing"))
        .remedy("remove the quote that begins in this line, or close it in this line");
    Some(diagnostic)
}

fn without_phone(rows: usize) -> Diagnostic {
    Diagnostic::warning("no_phone", "entry")
        .value(counted(rows, "row"))
        .allowed("rows without a phone at work are left out; this is the first one")
        .remedy("if another column has the phones, choose it (--columns device=NAME)")
}

/// `left_out`: rows of an export whose users do not control a phone.
fn no_user(left_out: usize, disabled: usize) -> Diagnostic {
    let diagnostic = Diagnostic::warning("no_user", "entry");
    match left_out {
        0 if disabled > 0 => diagnostic.allowed("every row marks its person as disabled").remedy("check the export"),
        0 => diagnostic.allowed("there is no row below the header").remedy("if an export has failed, repeat it"),
        _ => diagnostic
            .value(format!("{} rows", left_out + disabled))
            .allowed("none has a Line URI and is enabled for remote call control")
            .remedy("enable the users in Lync (docs/features/lync.md#4-the-users), then export them again"),
    }
}

/// An export of Lync has no column for phones, so the extensions of the lines name them. Our own table must have it.
fn device_column(table: &Table<'_>) -> Option<Diagnostic> {
    if table.field(DEVICE).is_some() {
        return None;
    }
    let diagnostic = if table.is_alias(LINE) {
        Diagnostic::warning("device_from_line", "header")
            .allowed("there is no column `device`, so each phone is called as the `;ext=` of its Line URI")
            .remedy("add the column if the call manager gives phones other names")
    } else {
        Diagnostic::fault("csv_header", "header")
            .allowed("the column `device` is missing")
            .remedy("add it; it holds the call manager's name for each phone")
    };
    Some(diagnostic.at(Some(table.line)))
}

/// `None`: according to the export, this user does not control a phone.
fn user(record: &Record, table: &Table<'_>, phones: PhoneColumn<'_>) -> Result<Option<Appearance>, Box<Diagnostic>> {
    let Some((mut device, partition)) = phones.read(record, table) else { return Ok(None) };
    let flag = |column: usize, name: &str| read_flag(record, table, column, name);
    let line = table.value(record, LINE);
    // Users of the pool who use only instant messaging have no line.
    if !flag(CONTROLLED, "remote call control")? || (line.is_empty() && table.is_alias(LINE)) {
        return Ok(None);
    }
    if let Some(warning) = phones.unfinished_number(record, table) {
        return Err(in_cell(warning, record, table, DEVICE).into());
    }
    let licensed = flag(LICENSED, "licensed")?;

    if !table.has(DEVICE) {
        let Some(extension) = extension(line) else {
            let diagnostic = Diagnostic::fault("no_device", "line")
                .value(format!("{line:?}"))
                .allowed("without `;ext=` the Line URI does not name the phone")
                .remedy("add a column `device` with the call manager's names for all phones");
            return Err(in_cell(diagnostic, record, table, LINE).into());
        };
        device = extension;
    }
    Ok(Some(Appearance { licensed, ..entry(record, table, device, partition) }))
}

/// Reads a cell with true or false. An empty one counts as true.
fn read_flag(record: &Record, table: &Table<'_>, column: usize, name: &str) -> Result<bool, Box<Diagnostic>> {
    let word = table.value(record, column);
    if word.is_empty() {
        return Ok(true);
    }
    parse_boolean(word).ok_or_else(|| {
        let diagnostic = Diagnostic::fault("csv_licensed", name)
            .value(format!("{word:?}"))
            .allowed("allowed is true or false, in any language; nothing means true");
        in_cell(diagnostic.remedy("write one of the two"), record, table, column).into()
    })
}

/// Gives a diagnostic the line and the column of its cell.
pub(super) fn in_cell(diagnostic: Diagnostic, record: &Record, table: &Table<'_>, column: usize) -> Diagnostic {
    Diagnostic { column: table.field(column).map(|field| field + 1), ..diagnostic.at(Some(record.line)) }
}

fn is_line_parameter(field: &str) -> bool {
    let field = field.to_ascii_lowercase();
    LINE_PARAMETERS.iter().any(|name| field.starts_with(name))
}

/// Detects that values may be in the wrong columns. Spreadsheets only omit or add empty fields at the end of a row.
fn shifted(record: &Record, table: &Table<'_>) -> Option<Diagnostic> {
    let fields = &record.fields;
    if table.separator == ';'
        && let Some(cut) = fields.iter().find(|field| is_line_parameter(field))
    {
        let diagnostic = Diagnostic::fault("line_cut", "line").value(format!("{cut:?}"));
        let diagnostic = diagnostic.allowed("semicolons separate the fields, and one has cut the Line URI in two");
        return Some(diagnostic.remedy("put each Line URI into quotes: \"tel:+14255550101;ext=5101\""));
    }

    // `…,5101,no` below `…,device,partition,licensed`: the last value given may belong to a later column.
    let last = fields.last().map_or("", String::as_str);
    let is_shifted = fields.len() < table.width()
        && table.field(PARTITION) == Some(fields.len() - 1)
        && parse_boolean(last).is_some();
    // In our own table each user has a line. In an export most users have none.
    let is_absent = |&column: &usize| table.field(column).is_some_and(|field| field >= fields.len());
    let is_cut_off = table.has(LINE) && !table.is_alias(LINE) && [SIP, LINE, DEVICE].iter().any(is_absent);
    let is_too_long = fields.iter().skip(table.width()).any(|field| !field.is_empty());
    // A cell before them is deleted, so a line stands below `sip`, or a mail address below the extensions.
    let has_moved =
        table.value(record, SIP).starts_with("tel:") || (!table.has(LINE) && table.value(record, DEVICE).contains('@'));
    if !(is_shifted || is_cut_off || is_too_long || has_moved) {
        return None;
    }
    let diagnostic = Diagnostic::fault("csv_fields", "entry").value(format!("{} fields", fields.len()));
    let diagnostic = diagnostic.allowed(format!("the header names {} columns", table.width()));
    Some(diagnostic.remedy("give each line as many; quote fields that hold the separator"))
}
