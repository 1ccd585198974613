//! Reads whether the person of a row has left. Only a known word for an active person, or no status at all, gives access.

use std::collections::BTreeSet;

use lyncpin_config::{Diagnostic, Severity};
use lyncpin_node::clock::{now_ms, utc};
use lyncpin_protocol::text::listed;

use super::columns::{ACCOUNT_DISABLED, ACCOUNT_ENABLED, COLUMNS, ENABLED, HAS_LEFT, HIRED_ON, LEFT_ON, STATUS};
use super::csv::{in_cell, nearest};
use super::dates::{Date, DateOrder, YEAR_MIN, readings};
use super::person::short;
use super::records::Record;
use super::spreadsheet::is_error_value;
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
/// The columns that mark only the leavers, by a word such as `Yes` or by a date.
const MARK_COLUMNS: [usize; 3] = [ACCOUNT_DISABLED, LEFT_ON, HAS_LEFT];
/// Folded words that mark no leaver in these columns.
const NO_MARK: &str = "na nan nat null none nil undefined active aktiv employed";
/// Further ones in a column of dates.
const NO_END: &str = "tbd open current present ongoing permanent indefinite offen unbefristet";
/// Unknown words that a message names.
const NAMED_MAX: usize = 10;

/// The status of a row. If its cells differ, the last of these counts.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Status {
    /// The person stays as before: see [`crate::user_list::Leavers`].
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

/// A cell in a column that marks the leavers. If several cells differ, the last of these counts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Mark {
    Stays,
    /// The cell stands for a missing value, such as `#N/A`.
    Missing,
    /// The order of day and month decides whether the date is past.
    Ambiguous,
    Unreadable,
    Left,
}

/// Reads the statuses of one table, and collects what its warnings name.
pub(super) struct Statuses {
    today: Date,
    order: DateOrder,
    rows_count: usize,
    active_count: usize,
    unknown_count: usize,
    unknown_words: BTreeSet<String>,
    first_unknown_line: Option<usize>,
    unread: Option<Diagnostic>,
    /// The rows that have no access only because of an unreadable date.
    unreadable_count: usize,
    /// The warning of the first uncertain date that matters.
    uncertain: Option<Diagnostic>,
}

/// The present date in UTC, as `2026-05-10`.
pub(super) fn today() -> String {
    utc(now_ms()).chars().take_while(|c| *c != ' ').collect()
}

impl Statuses {
    /// Looks at all dates of the table first, because any row may show the order of day and month.
    pub fn new(today: &str, table: &Table<'_>) -> Self {
        let dates = |row: Record| [LEFT_ON, HAS_LEFT, HIRED_ON].map(|column| table.value(&row, column).to_owned());
        let has_dates = table.has(LEFT_ON) || table.has(HAS_LEFT);
        Self {
            today: readings(today, DateOrder::Unknown).pop().unwrap_or_default(),
            order: if has_dates { DateOrder::shown_by(table.rows_ahead().flat_map(dates)) } else { DateOrder::Unknown },
            rows_count: 0,
            active_count: 0,
            unknown_count: 0,
            unknown_words: BTreeSet::new(),
            first_unknown_line: None,
            unread: None,
            unreadable_count: 0,
            uncertain: None,
        }
    }

    /// If a date is uncertain, the row's status decides. Without a status, it gives no access, like an unknown word.
    pub fn read(&mut self, record: &Record, table: &Table<'_>) -> Status {
        let words = WORD_COLUMNS.map(|column| Status::of_word(table.value(record, column)));
        let stated = words.into_iter().max().unwrap_or(Status::Unstated);
        let marks = MARK_COLUMNS.map(|column| (self.mark(record, table, column), column));
        let (mark, column) = marks.into_iter().max().unwrap_or((Mark::Stays, LEFT_ON));
        if matches!(mark, Mark::Ambiguous | Mark::Unreadable) && !stated.is_disabled() {
            self.unreadable_count += usize::from(mark == Mark::Unreadable && stated == Status::Unstated);
            self.uncertain.get_or_insert_with(|| uncertain_date(record, table, column));
        }
        // A column that marks only the leavers states all other people as active.
        let has_any = |columns: [usize; 3]| columns.into_iter().any(|column| table.has(column));
        let status = match (mark, stated) {
            (Mark::Left, _) | (Mark::Ambiguous | Mark::Unreadable, Status::Unstated) => Status::Left,
            (Mark::Stays, _) if has_any(MARK_COLUMNS) && !has_any(WORD_COLUMNS) => Status::Active,
            (_, stated) => stated,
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
        status
    }

    /// A date marks a leaver if it is before today, and the person was not hired again after it.
    fn mark(&self, record: &Record, table: &Table<'_>, column: usize) -> Mark {
        let cell = table.value(record, column);
        if cell == "?" || is_error_value(cell) || is_among(cell, "unknown") {
            return Mark::Missing;
        }
        let is_blank = cell.chars().all(|c| c.is_whitespace() || "-–—./:0".contains(c));
        let is_open_ended = column == LEFT_ON && is_among(cell, NO_END);
        if is_blank || parse_boolean(cell) == Some(false) || is_among(cell, NO_MARK) || is_open_ended {
            return Mark::Stays;
        }

        let dates = readings(cell, self.order);
        if dates.is_empty() {
            let is_marked = column != LEFT_ON || parse_boolean(cell) == Some(true) || is_among(cell, LEFT);
            return if is_marked { Mark::Left } else { Mark::Unreadable };
        }
        let hired = readings(table.value(record, HIRED_ON), self.order).into_iter().min();
        let is_past =
            |date: &&Date| date[0] >= YEAR_MIN && **date < self.today && hired.is_none_or(|hired| hired <= **date);
        match dates.iter().filter(is_past).count() {
            0 => Mark::Stays,
            count if count == dates.len() => Mark::Left,
            _ => Mark::Ambiguous,
        }
    }

    /// The warnings, or the fault that the table has its own word for active people. That would lock all of them out.
    pub fn finish(self) -> Result<Vec<Diagnostic>, Box<Diagnostic>> {
        let words = listed(&Vec::from_iter(self.unknown_words));
        let locks_out = |count: usize| self.active_count == 0 && count > 1 && count * 2 > self.rows_count;
        if locks_out(self.unreadable_count)
            && let Some(warning) = self.uncertain
        {
            let fault = Diagnostic { severity: Severity::Fault, ..warning }
                .allowed("this column states who has left, but most of its cells are no dates, and no row is active")
                .remedy("write its dates as 2026-05-31; if it means something else, rename it or leave it out (--columns left_on=)");
            return Err(fault.into());
        }
        if locks_out(self.unknown_count) {
            let fault = Diagnostic::fault("status_unknown", "status")
                .at(self.first_unknown_line)
                .allowed(format!("no row has a known status for active people, and most have one of these: {words}"))
                .remedy("write `Active` or `Left`; if the column means something else, rename it or leave it out (--columns enabled=)");
            return Err(fault.into());
        }
        let unknown = self.first_unknown_line.map(|line| {
            Diagnostic::warning("status_unknown", "status")
                .at(Some(line))
                .value(words)
                .allowed("people with an unknown status have no access")
                .remedy("if they have not left, write `Active`")
        });
        Ok(unknown.into_iter().chain(self.unread).chain(self.uncertain).collect())
    }
}

/// The status of a row whose cells may be in the wrong columns. Only a plain word for a leaver counts.
pub(super) fn of_shifted_row(record: &Record, table: &Table<'_>) -> Status {
    let is_left = |column: usize| Status::of_word(table.value(record, column)) == Status::Left;
    let has_left = is_left(ENABLED)
        || is_left(ACCOUNT_ENABLED)
        || parse_boolean(table.value(record, ACCOUNT_DISABLED)) == Some(true)
        || parse_boolean(table.value(record, HAS_LEFT)) == Some(true)
        || nearest(record, table, STATUS, |cell| is_among(cell, LEFT)).is_some();
    if has_left { Status::Left } else { Status::Unstated }
}

fn is_among(status: &str, words: &str) -> bool {
    let status = folded(status);
    !status.is_empty() && words.split(' ').any(|word| word == status)
}

fn uncertain_date(record: &Record, table: &Table<'_>, column: usize) -> Diagnostic {
    let heading = table.field(column).map_or("", |field| &table.header[field]);
    let warning = Diagnostic::warning("leaving_date", "left_on")
        .value(format!("{:?}", short(table.value(record, column))))
        .allowed(format!(
            "this is the first cell under {heading:?} that is no certain date; such a row needs an active status"
        ))
        .remedy("write the dates as 2026-05-31");
    in_cell(warning, record, table, column)
}

/// Warns of a cell such as `Terminated` in a table without a known status column. A new leaver would keep access.
fn unread_status(record: &Record, table: &Table<'_>) -> Option<Diagnostic> {
    if WORD_COLUMNS.into_iter().any(|column| table.has(column)) {
        return None;
    }
    // In the export of a phone system, many features are "disabled".
    let is_state = |cell: &str| is_among(cell, LEFT) && !is_among(cell, "disabled");
    let is_read = |field: usize| (0..COLUMNS.len()).any(|column| table.field(column) == Some(field));
    let (_, cell) = record.fields.iter().enumerate().find(|(field, cell)| is_state(cell) && !is_read(*field))?;
    let warning = Diagnostic::warning("status_unread", "status")
        .value(format!("{cell:?}"))
        .allowed("this column is not read, so it ends no access")
        .remedy("if it states who has left, call that column `Status`");
    Some(warning.at(Some(record.line)))
}

const TRUE: &str = "\
    true yes y 1 -1 on wahr ja vrai oui verdadero sí si verdadeiro sim vero sì waar sand sann sant tosi \
    kyllä tõene jah patiess jā teisinga taip prawda tak pravda ano áno igaz igen adevărat adevarat da istina \
    doğru evet αληθεσ αληθήσ ναι истина да істина так тачно benar cert 真 是 はい 예 đúng";

const FALSE: &str = "\
    false no n 0 off falsch nein faux non falso não nao onwaar nee falsk nej usann nei falskt epätosi ei \
    väär aplams nepatiess nē klaidinga ne fałsz nie nepravda hamis nem fals nu neistina laž yanlış hayır \
    ψευδεσ ψευδήσ όχι ложь нет хибність ні нетачно не salah tidak 假 否 いいえ 아니요 sai";

/// `None`: neither of them.
pub(crate) fn parse_boolean(word: &str) -> Option<bool> {
    // In lower case, Greek has a second form of `σ` at the end of a word.
    let word = word.to_lowercase().replace('ς', "σ");
    let is_in = |words: &str| words.split(' ').any(|one| one == word);
    if is_in(TRUE) { Some(true) } else { is_in(FALSE).then_some(false) }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The status of the first row of a table on 10 May 2026.
    fn status(header: &str, cells: &str) -> Status {
        let text = format!("Name,Extension,{header}\nAnna,5101,{cells}\n");
        let mut table = Table::find(&text, &COLUMNS).unwrap();
        let mut statuses = Statuses::new("2026-05-10", &table);
        let record = table.next_row().unwrap().unwrap();
        statuses.read(&record, &table)
    }

    fn is_disabled(header: &str, cells: &str) -> bool {
        status(header, cells).is_disabled()
    }

    #[test]
    fn only_a_known_word_or_an_empty_cell_gives_access() {
        for header in ["Status", "enabled", "Active"] {
            for word in ["", "ACTIVE", "yes", "Full-time", "Active - On Leave", "Beschäftigt"] {
                assert!(!is_disabled(header, word), "{header} {word}");
            }
            for word in ["FALSE", "Left 31.12.", "Not active", "Active until 31.12.", "T", "-", "#N/A"] {
                assert!(is_disabled(header, word), "{header} {word}");
            }
        }
    }

    #[test]
    fn a_column_may_mark_the_leavers() {
        for header in ["Disabled", "Terminated", "Left?", "Is Leaver", "Ausgeschieden"] {
            for cell in ["", "No", "0", "-", "N/A", "Active", "2026-12-31"] {
                assert_eq!(status(header, cell), Status::Active, "{header} {cell}");
            }
            for cell in ["Yes", "1", "x", "✓", "Terminated", "31.03.26"] {
                assert_eq!(status(header, cell), Status::Left, "{header} {cell}");
            }
            assert_eq!(status(header, "#N/A"), Status::Unstated, "{header}");
        }
        assert!(is_disabled("Suspended,Terminated,Exit Date", "No,Yes,"));
    }

    #[test]
    fn a_past_date_of_leaving_ends_the_access() {
        for cell in ["2024-03-31", "2026-05-09T17:00:00", "31.03.24", "3/4/2026 12:00 AM", "31-Mar-98", "45382"] {
            assert!(is_disabled("Status,Termination Date", &format!("Active,{cell}")), "{cell}");
        }
        let empty = ["", "N/A", "0000-00-00", "1900-01-01", "1/0/1900", "00.01.1900", "0-Jan-00", "12/31/99", "open"];
        for cell in empty.into_iter().chain(["2026-05-10", "12/31/9999", "3.9.26"]) {
            assert_eq!(status("Termination Date", cell), Status::Active, "{cell}");
        }
        assert!(!is_disabled("Status,Termination Date,Rehire Date", "Active,2024-03-31,2025-01-01"));
    }

    #[test]
    fn the_status_decides_if_a_date_is_uncertain() {
        for cell in ["3/9/2026", "end of March"] {
            let with = |word: &str| is_disabled("Status,Exit Date", &format!("{word},{cell}"));
            assert_eq!(["Active", "Terminated", ""].map(with), [false, true, true], "{cell}");
            assert!(is_disabled("Exit Date", cell), "{cell}");
        }
        assert!(!is_disabled("Exit Date", "3/9/2026\nBert,5102,31/3/2026"));
        assert!(is_disabled("Status,Exit Date", "Active,3/9/2026\nBert,5102,Left,3/31/2026"));
    }

    #[test]
    fn no_word_means_both() {
        assert_eq!(TRUE.split(' ').find(|word| FALSE.split(' ').any(|other| other == *word)), None);
    }

    #[test]
    fn words_are_read_in_any_case() {
        for (word, is_true) in
            [("WAHR", true), ("Falsch", false), ("ИСТИНА", true), ("ΨΕΥΔΕΣ", false), ("FAŁSZ", false)]
        {
            assert_eq!(parse_boolean(word), Some(is_true), "{word}");
        }
        assert_eq!(parse_boolean("maybe"), None);
    }
}
