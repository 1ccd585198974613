//! Skips the rows that cannot be used, so that the other rows apply. A skipped row only shows that its person has not
//! left: a listed person with its key stays unchanged.

use std::collections::{BTreeMap, BTreeSet};

use lyncpin_config::{Diagnostic, Severity};
use lyncpin_core::people::user_index::{Appearance, EntryFault, Fault, UserIndex, user_hash};
use lyncpin_protocol::text::counted;

use super::FileUsers;
use super::columns::{HAS_LEFT, LEFT_ON, MAIL};
use super::load::diagnostic_of;
use super::records::Record;
use super::row::{Place, REMARK_SIGNS, Row};
use super::table::Table;
use crate::identity::{Description, Key, Resemblances};

/// The rule of the warning that counts the skipped rows.
pub(super) const ROWS_SKIPPED: &str = "rows_skipped";
/// The rule of the fault that the rest of the file may be missing. Such a file must remove no person.
pub(crate) const CUT_OFF: &str = "cut_off";
/// Rows without a usable phone that are named with their cells. More would displace the other warnings.
const NAMED_MAX: usize = 20;
/// The words with which a spreadsheet or a report labels a sum.
const TOTALS: &str = "total totals subtotal sum count headcount summe gesamt gesamtsumme gesamtergebnis zwischensumme \
    insgesamt anzahl totale totaal razem итого 合計 総計";
/// Further words in such a label.
const BESIDE_TOTALS: &str = "grand sub number of all active employees people users staff rows records extensions phones \
    général general mitarbeiter personen";

/// The rows that were taken out of a list.
#[derive(Default)]
pub(super) struct Skipped {
    pub rows: Vec<Row>,
    /// One for each row. It is a warning if only the phone is unusable, or if the row repeats another one.
    pub reasons: Vec<Diagnostic>,
    pub cut_off: Option<Diagnostic>,
}

impl Skipped {
    pub fn take(rows: &mut Vec<Row>) -> Self {
        let mut skipped = Self::default();
        for mut row in rows.extract_if(.., |row| row.unusable().is_some()) {
            let reason = row.unusable().expect("it was extracted for this reason");
            let is_at_end = row.open_cell.is_some_and(|cell| reason.column.is_none_or(|column| column == cell));
            // No part of a valid row reads as `TBD`, or lacks only the name.
            if is_at_end && !["device", "name"].contains(&reason.key.as_str()) {
                let fault =
                    Diagnostic::fault(CUT_OFF, "").allowed("the file ends within a row, so people may be missing");
                let remedy = "export it again; if it is complete, correct this row or end it with a line break";
                skipped.cut_off = Some(row.locate(fault.remedy(remedy), None));
            }
            row.clear_unusable_keys();
            skipped.reasons.push(reason);
            skipped.rows.push(row);
        }
        skipped
    }

    /// Takes out the rows of a file that repeat an earlier entry, and returns the list of the others.
    pub fn take_repeated(&mut self, rows: &mut Vec<Row>) -> Result<UserIndex, Vec<EntryFault>> {
        let list_of = |rows: &[Row]| UserIndex::new(rows.iter().map(|row| row.appearance.clone()));
        let faults = match list_of(rows) {
            Ok(list) => return Ok(list),
            Err(faults) => faults,
        };
        let mut repeated = BTreeSet::new();
        for entry in faults.iter().filter(|entry| !matches!(rows[entry.row].place, Place::Table { file: None, .. })) {
            if let Fault::Duplicate { .. } = entry.fault {
                self.reasons.push(Diagnostic { severity: Severity::Warning, ..diagnostic_of(entry, rows) });
                repeated.insert(entry.row);
            }
        }
        let mut places = 0..;
        rows.retain(|_| places.next().is_some_and(|at| !repeated.contains(&at)));
        list_of(rows)
    }

    /// The diagnostics that name the rows, and a warning that counts them.
    pub fn diagnostics(&self) -> Vec<Diagnostic> {
        let Some(first) = self.reasons.first() else { return Vec::new() };
        let place = |reason: &Diagnostic| format!("line {} ({})", reason.line.unwrap_or_default(), reason.key);
        let places = Vec::from_iter(self.reasons.iter().take(NAMED_MAX).map(place)).join(", ");
        let count = Diagnostic::warning(ROWS_SKIPPED, "entry")
            .value(counted(self.reasons.len(), "row"))
            .allowed(format!("rows that cannot be used are skipped, and their people stay unchanged: {places}"))
            .remedy("correct them; to take a phone away, empty its cell and replace the list");
        let (faults, warnings): (Vec<_>, Vec<_>) = self.reasons.iter().cloned().partition(Diagnostic::is_fault);
        let count = Diagnostic { file: first.file.clone(), line: first.line, ..count };
        faults.into_iter().chain(warnings.into_iter().take(NAMED_MAX)).chain([count]).collect()
    }

    /// Gives the people of the skipped rows of a users file their `previous` entries, unless a row has that phone
    /// for the same person, or gives it to a new one.
    pub fn keep_entries(&self, rows: &mut Vec<Row>, previous: &FileUsers) {
        let similar = Resemblances::new(self.rows.iter().map(Row::describe).enumerate());
        let stated = positions_by_user(rows);
        let is_new_phone = |entry: &&Appearance| {
            previous.user_index.appearances_of(&entry.sip).all(|had| !had.device.eq_ignore_ascii_case(&entry.device))
        };
        let given_away = BTreeSet::from_iter(
            rows.iter().map(|row| &row.appearance).filter(is_new_phone).map(Appearance::phone_hash),
        );
        for (at, entry) in previous.user_index.iter().enumerate() {
            let (person, employee_id) = (previous.people.get(at), previous.employee_id(at));
            let before = Description { employee_id: employee_id.clone(), ..Description::new(&entry.into(), &person) };
            let has_key = |row: &&Row| {
                let now = row.describe();
                match before.shared_key(&now) {
                    // A leaver may have a namesake, so a name needs the phone beside it.
                    Some(Key::Name) => before.shares_phone(&now),
                    Some(_) => true,
                    // The row's id may have slipped.
                    None => before.shares_name(&now) && before.shares_mail(&now),
                }
            };
            let Some(row) = similar.find(&before).into_iter().map(|at| &self.rows[at]).find(has_key) else { continue };

            if given_away.contains(&Appearance::from(entry).phone_hash()) {
                continue;
            }
            // The address may now be a successor's, who inherits no phone.
            let mut at_address = stated.get(&user_hash(entry.sip)).into_iter().flatten().map(|at| &rows[*at]);
            if at_address.all(|other| has_key(&other) && !other.appearance.device.eq_ignore_ascii_case(entry.device)) {
                let appearance = Appearance { licensed: entry.licensed && row.appearance.licensed, ..entry.into() };
                rows.push(Row { appearance, person, employee_id, ..row.clone() });
            }
        }
    }
}

/// Whether a row is a sum such as `Total,,2`, wherever its label stands. `name`: its cells in the columns of the name.
/// A row without a label has only numbers, and one of them counts the mail addresses or the leavers.
pub(super) fn is_total(record: &Record, table: &Table<'_>, name: &str) -> bool {
    let is_count =
        |column: usize, min: u32| table.value(record, column).parse::<u32>().is_ok_and(|n| (min..10_000).contains(&n));
    let has_count = is_count(MAIL, 1) || is_count(LEFT_ON, 1) || is_count(HAS_LEFT, 2);
    if has_count && !record.fields.iter().any(|cell| cell.contains(char::is_alphabetic)) {
        return true;
    }
    let is_in = |list: &str, word: &str| list.split(' ').any(|known| known == word);
    let words = |cell: &str| {
        Vec::from_iter(cell.split(|c: char| !c.is_alphabetic()).filter(|word| !word.is_empty()).map(str::to_lowercase))
    };
    let is_label = |words: &[String]| words.iter().all(|word| is_in(TOTALS, word) || is_in(BESIDE_TOTALS, word));
    let names_sum = |cell: &str| {
        let words = words(cell);
        // A spreadsheet labels the sum of a group as `Sales Total`.
        words.last().is_some_and(|last| last == "total")
            || (is_label(&words) && words.iter().any(|word| is_in(TOTALS, word)))
    };
    !record.fields.iter().any(|cell| cell.contains('@'))
        && (names_sum(name) || (is_label(&words(name)) && record.fields.iter().any(|cell| names_sum(cell))))
}

/// Names the sums in these lines. They are no people, so they keep no entry and fail no import.
pub(super) fn total_rows(lines: &[usize]) -> Option<Diagnostic> {
    let warning = Diagnostic::warning("total_row", "entry")
        .at(Some(*lines.first()?))
        .value(counted(lines.len(), "row"))
        .allowed("sums are skipped; this is the first one")
        .remedy("if it is a person, add a mail address");
    Some(warning)
}

/// Marks the rows without a name and an address, in a table whose other rows have one. They would be nameless users.
pub(super) fn mark_nameless(rows: &mut [Row]) {
    let is_nameless =
        |row: &Row| row.appearance.sip.is_empty() && row.person.name.is_empty() && row.person.mail.is_empty();
    if rows.iter().all(is_nameless) {
        return;
    }
    for row in rows.iter_mut().filter(|row| row.fault.is_none() && is_nameless(row)) {
        let warning = Diagnostic::warning("no_name", "name")
            .allowed("this row has neither a name nor an address")
            .remedy("if it is a person or a room, enter a name");
        row.fault = Some(Box::new(row.locate(warning, Some("name"))));
    }
}

/// Marks the rows of a users file in which [a word replaces a phone](word_for_phone).
pub(super) fn mark_words(rows: &mut [Row], previous: &dyn Fn() -> FileUsers) {
    if !rows.iter().any(|row| is_word(&row.appearance.device)) {
        return;
    }
    let previous = previous();
    for own in positions_by_user(rows).into_values() {
        let present = previous.user_index.appearances_of(&rows[own[0]].appearance.sip);
        let present = Vec::from_iter(present.map(|entry| entry.device.to_owned()));
        let stated = Vec::from_iter(own.iter().map(|at| rows[*at].appearance.device.clone()));
        for (at, device) in own.into_iter().zip(&stated) {
            if let Some(warning) = word_for_phone(device, &present, &stated) {
                let warning = rows[at].locate(warning, Some("device"));
                rows[at].fault.get_or_insert(Box::new(warning));
            }
        }
    }
}

/// A warning if `device` is a plain word, and would replace a phone whose name is none. `TBD` and `reception` look alike,
/// so only this change shows a remark. `present`: the person's phones. `stated`: those in the person's rows.
pub(crate) fn word_for_phone(device: &str, present: &[String], stated: &[String]) -> Option<Diagnostic> {
    let has = |phones: &[String], phone: &str| phones.iter().any(|other| other.eq_ignore_ascii_case(phone));
    if !is_word(device) || has(present, device) || present.iter().all(|phone| is_word(phone) || has(stated, phone)) {
        return None;
    }
    let warning = Diagnostic::warning("word_for_phone", "device")
        .value(format!("{device:?}"))
        .allowed("a plain word or a remark does not replace a phone, so this row is skipped")
        .remedy("if it is a phone's name, list it once in a further row, beside the row with the present phone");
    Some(warning)
}

/// A remark such as `5101 (old)` counts too.
fn is_word(device: &str) -> bool {
    device.contains(REMARK_SIGNS) || !device.contains(|c: char| c.is_ascii_digit() || "/-_@".contains(c))
}

fn positions_by_user(rows: &[Row]) -> BTreeMap<Option<u64>, Vec<usize>> {
    let mut positions = BTreeMap::<_, Vec<usize>>::new();
    for (at, row) in rows.iter().enumerate() {
        positions.entry(user_hash(&row.appearance.sip)).or_default().push(at);
    }
    positions
}
