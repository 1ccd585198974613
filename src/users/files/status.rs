//! Reads whether the person of a row has left. Only a known word for an active person, or no status at all, gives access.

use std::collections::BTreeSet;

use lyncpin_node::clock::{now_ms, utc};
use lyncpin_proto::config::Problem;
use lyncpin_proto::text::plural::listed;

use super::boolean::parse_boolean;
use super::columns::{ACCOUNT_DISABLED, ACCOUNT_ENABLED, COLUMNS, ENABLED, HIRED_ON, LEFT_ON, STATUS};
use super::csv::{in_cell, nearest};
use super::person::short;
use super::records::Record;
use super::spreadsheet::Damage;
use super::table::{Table, folded};

/// Folded words for a person who is employed.
const ACTIVE: &str = "active enabled current employed employee activeemployee working hired rehired new newhire \
    fulltime parttime permanent temporary regular fixedterm casual seasonal contractor intern trainee apprentice probation \
    probationary noticeperiod onnotice leave onleave leaveofabsence loa paidleave unpaidleave parentalleave \
    maternityleave paternityleave sickleave sabbatical aktiv aktiviert beschaftigt angestellt vollzeit teilzeit \
    probezeit elternzeit mutterschutz actif activo activa attivo ativo actief aktywny 在籍 在職 休職";
/// Folded words for a person who has left. Any other word counts so too, but is named in a warning.
const LEFT: &str = "disabled deactivated inactive suspended archived terminated left leaver former \
    formeremployee retired resigned deaktiviert inaktiv ausgeschieden ausgetreten 退職";
/// The columns in which a word states the status.
const WORD_COLUMNS: [usize; 3] = [ENABLED, ACCOUNT_ENABLED, STATUS];
/// Unknown words that a message names.
const NAMED_MAX: usize = 10;
/// Programs write an earlier date, such as 1900-01-01, for none.
const YEAR_MIN: u16 = 1971;

/// Year, month and day.
type Date = [u16; 3];

/// The status of a row. If its cells differ, the last of these counts.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Status {
    /// The person stays as before: see [`crate::Leavers`].
    Unstated,
    Active,
    Unknown(String),
    Left,
}

impl Status {
    pub fn is_disabled(&self) -> bool {
        matches!(self, Self::Unknown(_) | Self::Left)
    }

    fn of_word(cell: &str) -> Self {
        let mut parts = cell.split(['-', '(', ')', ',', '/']).filter(|part| !part.trim().is_empty()).peekable();
        let has_only_active_parts = parts.peek().is_some() && parts.all(|part| is_among(part, ACTIVE));
        let first_word = cell.split(|c: char| !c.is_alphabetic()).next().unwrap_or_default();
        match parse_boolean(cell) {
            _ if cell.is_empty() => Self::Unstated,
            Some(true) => Self::Active,
            Some(false) => Self::Left,
            None if is_among(cell, ACTIVE) || has_only_active_parts => Self::Active,
            None if is_among(cell, LEFT) || is_among(first_word, LEFT) => Self::Left,
            None => Self::Unknown(short(cell)),
        }
    }
}

/// Reads the statuses of one table, and collects what its warnings name.
pub(super) struct Statuses {
    today: Date,
    rows_count: usize,
    active_count: usize,
    unknown_count: usize,
    unknown_words: BTreeSet<String>,
    first_unknown_line: Option<usize>,
    unread: Option<Problem>,
}

/// The present date in UTC, as `2026-05-10`.
pub(super) fn today() -> String {
    utc(now_ms()).chars().take_while(|c| *c != ' ').collect()
}

impl Statuses {
    pub fn new(today: &str) -> Self {
        Self {
            today: readings(today).pop().unwrap_or_default(),
            rows_count: 0,
            active_count: 0,
            unknown_count: 0,
            unknown_words: BTreeSet::new(),
            first_unknown_line: None,
            unread: None,
        }
    }

    /// An `Err` refuses the whole table.
    pub fn read(&mut self, record: &Record, table: &Table<'_>) -> Result<Status, Box<Problem>> {
        let words = WORD_COLUMNS.map(|column| Status::of_word(table.value(record, column)));
        let is_past = self.has_past_date(record, table)?;
        let cell = table.value(record, ACCOUNT_DISABLED);
        let is_marked = !cell.is_empty() && parse_boolean(cell) != Some(false);
        // A column that marks only the leavers states all other people as active.
        let marks_leavers = table.has(ACCOUNT_DISABLED) || table.has(LEFT_ON);
        let status = if is_past || is_marked {
            Status::Left
        } else if marks_leavers && !WORD_COLUMNS.into_iter().any(|column| table.has(column)) {
            Status::Active
        } else {
            words.into_iter().max().unwrap_or(Status::Unstated)
        };

        self.rows_count += 1;
        match &status {
            Status::Active => self.active_count += 1,
            Status::Unknown(word) => {
                self.unknown_count += 1;
                self.first_unknown_line.get_or_insert(record.line);
                if self.unknown_words.len() < NAMED_MAX {
                    self.unknown_words.insert(format!("{word:?}"));
                }
            }
            Status::Unstated if self.unread.is_none() => self.unread = unread_status(record, table),
            Status::Unstated | Status::Left => {}
        }
        Ok(status)
    }

    /// Whether the date of leaving is before today, and the person was not hired again after it.
    fn has_past_date(&self, record: &Record, table: &Table<'_>) -> Result<bool, Box<Problem>> {
        let cell = table.value(record, LEFT_ON);
        let is_blank = !cell.contains(|c: char| c.is_alphanumeric() && c != '0');
        if is_blank || Damage::find_in_text(cell) == Some(Damage::Placeholder) {
            return Ok(false);
        }
        let hired = readings(table.value(record, HIRED_ON)).into_iter().min();
        let is_past =
            |date: &Date| date[0] >= YEAR_MIN && *date < self.today && hired.is_none_or(|hired| hired <= *date);
        let verdicts = BTreeSet::from_iter(readings(cell).iter().map(is_past));
        if verdicts.len() == 1 {
            return Ok(verdicts.contains(&true));
        }
        let heading = table.field(LEFT_ON).map_or("", |field| &table.header[field]);
        let fault = Problem::fault("leaving_date", "left_on")
            .value(format!("{:?}", short(cell)))
            .allowed(format!("the column {heading:?} states who has left, but this cell is no certain date"))
            .remedy("write its dates as 2026-05-31; if it means something else, rename it or leave it out (--columns left_on=)");
        Err(in_cell(fault, record, table, LEFT_ON).into())
    }

    /// The warnings, or the fault that the table has its own word for active people. That would lock all of them out.
    pub fn finish(self) -> Result<Vec<Problem>, Box<Problem>> {
        let words = listed(&Vec::from_iter(self.unknown_words));
        if self.active_count == 0 && self.unknown_count > 1 && self.unknown_count * 2 > self.rows_count {
            let fault = Problem::fault("status_unknown", "status")
                .at(self.first_unknown_line)
                .allowed(format!("no row has a known status for active people, and most have one of these: {words}"))
                .remedy("write `Active` or `Left`; if the column means something else, rename it or leave it out (--columns enabled=)");
            return Err(fault.into());
        }
        let unknown = self.first_unknown_line.map(|line| {
            Problem::warning("status_unknown", "status")
                .at(Some(line))
                .value(words)
                .allowed("people with an unknown status have no access")
                .remedy("if they have not left, write `Active`")
        });
        Ok(unknown.into_iter().chain(self.unread).collect())
    }
}

/// The status of a row whose cells may be in the wrong columns. Only a plain word for a leaver counts.
pub(super) fn of_shifted_row(record: &Record, table: &Table<'_>) -> Status {
    let is_left = |column: usize| Status::of_word(table.value(record, column)) == Status::Left;
    let has_left = is_left(ENABLED)
        || is_left(ACCOUNT_ENABLED)
        || parse_boolean(table.value(record, ACCOUNT_DISABLED)) == Some(true)
        || nearest(record, table, STATUS, |cell| is_among(cell, LEFT)).is_some();
    if has_left { Status::Left } else { Status::Unstated }
}

fn is_among(status: &str, words: &str) -> bool {
    let status = folded(status);
    !status.is_empty() && words.split(' ').any(|word| word == status)
}

/// The dates that a cell can mean. `3/4/2026` has two, and `3.4.2026` one. A time after the date is ignored.
fn readings(cell: &str) -> Vec<Date> {
    let date = cell.split([' ', 'T']).next().unwrap_or_default();
    let parts = Vec::from_iter(date.split(['-', '/', '.']));
    let numbers: Option<Vec<u16>> = parts.iter().map(|part| part.parse().ok()).collect();
    let Some(&[first, second, third]) = numbers.as_deref() else { return Vec::new() };
    let mut dates = match (parts[0].len(), parts[2].len()) {
        (4, _) => vec![[first, second, third]],
        (_, 4) if date.contains('.') => vec![[third, second, first]],
        (_, 4) => vec![[third, second, first], [third, first, second]],
        _ => Vec::new(),
    };
    dates.retain(|date| matches!(date, [_, 1..=12, 1..=31]));
    dates
}

/// Warns of a cell such as `Terminated` in a table without a known status column. A new leaver would keep access.
fn unread_status(record: &Record, table: &Table<'_>) -> Option<Problem> {
    if WORD_COLUMNS.into_iter().any(|column| table.has(column)) {
        return None;
    }
    // In the export of a phone system, many features are "disabled".
    let is_state = |cell: &str| is_among(cell, LEFT) && !is_among(cell, "disabled");
    let is_read = |field: usize| (0..COLUMNS.len()).any(|column| table.field(column) == Some(field));
    let (_, cell) = record.fields.iter().enumerate().find(|(field, cell)| is_state(cell) && !is_read(*field))?;
    let warning = Problem::warning("status_unread", "status")
        .value(format!("{cell:?}"))
        .allowed("this column is not read, so it ends no access")
        .remedy("if it states who has left, call that column `Status`");
    Some(warning.at(Some(record.line)))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Whether the only row of a table is disabled on 10 May 2026. `None`: the table is refused.
    fn is_disabled(header: &str, cells: &str) -> Option<bool> {
        let text = format!("Name,Extension,{header}\nAnna,5101,{cells}\n");
        let mut table = Table::find(&text, &COLUMNS).unwrap();
        let record = table.next_row().unwrap().unwrap();
        Statuses::new("2026-05-10").read(&record, &table).ok().map(|status| status.is_disabled())
    }

    #[test]
    fn only_a_known_word_or_an_empty_cell_gives_access() {
        for header in ["Status", "enabled", "Active"] {
            for word in ["", "ACTIVE", "yes", "Full-time", "Active - On Leave", "Beschäftigt"] {
                assert_eq!(is_disabled(header, word), Some(false), "{header} {word}");
            }
            for word in ["FALSE", "Left 31.12.", "Not active", "Active until 31.12.", "T", "-", "#N/A"] {
                assert_eq!(is_disabled(header, word), Some(true), "{header} {word}");
            }
        }
        assert_eq!(["", "no", "x"].map(|cell| is_disabled("Disabled", cell)), [false, false, true].map(Some));
    }

    #[test]
    fn a_past_date_of_leaving_ends_the_access() {
        for (cell, expected) in [
            ("2024-03-31", Some(true)),
            ("2026-05-09T17:00:00", Some(true)),
            ("31.03.2024", Some(true)),
            ("3/4/2026 12:00 AM", Some(true)),
            ("2026-05-10", Some(false)),
            ("12/31/9999", Some(false)),
            ("", Some(false)),
            ("N/A", Some(false)),
            ("0000-00-00", Some(false)),
            ("1900-01-01", Some(false)),
            ("3/9/2026", None),
            ("31.03.24", None),
            ("45382", None),
            ("end of March", None),
        ] {
            assert_eq!(is_disabled("Termination Date", cell), expected, "{cell}");
        }
        let header = "Status,Termination Date,Rehire Date";
        assert_eq!(is_disabled(header, "Active,2024-03-31,"), Some(true));
        assert_eq!(is_disabled(header, "Active,2024-03-31,2025-01-01"), Some(false));
    }
}
