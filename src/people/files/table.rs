//! A table whose header names the columns. They may have any order and any usual separator, below titles and remarks.
//!
//! The first rows are split with each separator. The header is the row with all required columns and the most known
//! names. If no row has all required columns, the most known names decide.

use std::collections::{BTreeMap, BTreeSet};

use icu_normalizer::DecomposingNormalizerBorrowed;
use lyncpin_config::Diagnostic;

use super::records::{BadLine, FIELDS_MAX, Malformed, ROW_BYTES_MAX, Record, Records};

/// Rows in which the header is searched. A title or the date of an export may stand above it.
pub(super) const HEADER_ROWS_MAX: usize = 100;
/// Bytes in which the header is searched.
const HEAD_BYTES_MAX: usize = 256 * 1024;
/// Most lines of a file: twice the rows of a spreadsheet.
const LINES_MAX: usize = 2 * 1024 * 1024;
/// Characters of a column's name that are compared.
const NAME_CHARS_MAX: usize = 64;
const SEPARATORS: [char; 4] = [',', ';', '\t', '|'];

/// A column that a reader supports.
#[derive(Clone, Copy, Debug)]
pub struct Column {
    /// Empty for a column that exists only in exports of other programs.
    pub name: &'static str,
    /// Names in other programs, the best one first. Case, accents, blanks and punctuation do not count.
    pub aliases: &'static [&'static str],
    pub is_required: bool,
}

/// The header of a table, and the rows below it.
#[derive(Debug)]
pub struct Table<'t> {
    /// For each column its field, counted from 0, and whether the header uses an alias.
    fields: Vec<Option<(usize, bool)>>,
    /// The names in the header, supported or not.
    pub(super) header: Vec<String>,
    /// The line of the header.
    pub line: usize,
    pub separator: char,
    records: Records<'t>,
}

impl<'t> Table<'t> {
    /// Finds the header, and with it the separator. An `Err` describes the row that is most like a header.
    pub fn open(text: &'t str, columns: &[Column]) -> Result<Self, Vec<Diagnostic>> {
        let table = Self::find(text, columns)?;
        let faults = table.faults(columns);
        if faults.is_empty() { Ok(table) } else { Err(faults) }
    }

    /// The table below the row that is most like a header, even if columns are missing or misspelt.
    pub(super) fn find(text: &'t str, columns: &[Column]) -> Result<Self, Vec<Diagnostic>> {
        Self::find_by(text, columns, |_| 0)
    }

    /// Finds the table like [`Self::find`], for a header whose names may all be unknown. Of equal rows, that with most
    /// values counts.
    pub(super) fn find_widest(text: &'t str, columns: &[Column]) -> Result<Self, Vec<Diagnostic>> {
        Self::find_by(text, columns, |record| record.fields.iter().filter(|field| !field.is_empty()).count())
    }

    fn find_by(text: &'t str, columns: &[Column], tie_break: fn(&Record) -> usize) -> Result<Self, Vec<Diagnostic>> {
        if let Some(diagnostic) = too_many_lines(text) {
            return Err(vec![diagnostic]);
        }

        let end = text.floor_char_boundary(HEAD_BYTES_MAX);
        let head = &text[..end];
        let names = Names::from_columns(columns);
        let mut best: Option<((usize, usize), char, usize)> = None;
        for separator in head.lines().next().and_then(separator_named).into_iter().chain(SEPARATORS) {
            for record in Records::new(head, separator).take(HEADER_ROWS_MAX).flatten() {
                let likeness = (names.likeness(&record, columns), tie_break(&record));
                if best.is_none_or(|(most, ..)| likeness > most) {
                    best = Some((likeness, separator, record.line));
                }
            }
        }
        let Some((_, separator, line)) = best else {
            let diagnostic = no_header(columns, 1);
            return Err(vec![if text.trim().is_empty() { empty_file(diagnostic) } else { diagnostic }]);
        };

        let mut records = Records::starting_at(text, separator, line);
        match records.next() {
            Some(Ok(header)) => {
                Ok(Self { fields: names.fields(&header), header: header.fields, line, separator, records })
            }
            Some(Err(bad)) => Err(vec![diagnostic_of(bad)]),
            None => Err(vec![no_header(columns, line)]),
        }
    }

    /// Number of supported columns in the header.
    pub(super) fn known(&self) -> usize {
        self.fields.iter().flatten().count()
    }

    pub(super) fn faults(&self, columns: &[Column]) -> Vec<Diagnostic> {
        if self.known() == 0 {
            return vec![no_header(columns, self.line).value(format!("{:?}", self.header.join(" ")))];
        }
        let mut missing = Vec::new();
        for (column, field) in columns.iter().zip(&self.fields) {
            if field.is_none() && !column.name.is_empty() {
                missing.push(column);
            }
        }

        let mut faults = Vec::new();
        let known = Names::from_columns(columns);
        let mut seen = BTreeSet::new();
        for (n, name) in self.header.iter().enumerate() {
            let folded = folded(name);
            if folded.is_empty() {
                continue;
            }
            if columns.iter().any(|column| column.name == folded) && !seen.insert(folded.clone()) {
                let diagnostic = self.fault_of_name("csv_column_twice", n).allowed("each column is named once");
                faults.push(diagnostic.remedy("remove one of the two"));
            } else if !known.ranks.contains_key(&folded)
                && let Some(meant) = misspelt(&folded, &missing)
            {
                let diagnostic = self.fault_of_name("csv_column", n).allowed("there is no such column");
                faults.push(diagnostic.remedy(format!("did you mean `{meant}`?")));
            }
        }

        for column in missing.into_iter().filter(|column| column.is_required) {
            let diagnostic = Diagnostic::fault("csv_header", "header").at(Some(self.line));
            let diagnostic = diagnostic.allowed(format!("the column `{}` is missing", column.name));
            faults.push(diagnostic.remedy(format!("name it in this line; the columns are {}", names(columns))));
        }
        faults
    }

    /// A fault of the name in this field of the header.
    fn fault_of_name(&self, rule: &'static str, field: usize) -> Diagnostic {
        let diagnostic = Diagnostic::fault(rule, "header").value(format!("{:?}", self.header[field]));
        Diagnostic { column: Some(field + 1), ..diagnostic.at(Some(self.line)) }
    }

    /// The field of a column, counted from 0.
    pub(crate) fn field(&self, column: usize) -> Option<usize> {
        self.fields[column].map(|(field, _)| field)
    }

    pub(super) fn has(&self, column: usize) -> bool {
        self.fields[column].is_some()
    }

    /// Reads a column from another field, or from none.
    pub(super) fn set_field(&mut self, column: usize, field: Option<usize>) {
        if self.field(column) != field {
            self.fields[column] = field.map(|field| (field, false));
        }
    }

    /// Whether the header uses the name of another program for this column.
    pub(crate) fn is_alias(&self, column: usize) -> bool {
        self.fields[column].is_some_and(|(_, is_alias)| is_alias)
    }

    /// Number of columns in the header, supported or not.
    pub(crate) fn width(&self) -> usize {
        self.header.len()
    }

    /// The value of a column; empty if there is none.
    pub fn value<'r>(&self, row: &'r Record, column: usize) -> &'r str {
        self.field(column).and_then(|field| row.fields.get(field)).map_or("", String::as_str)
    }

    /// The value of the first of these columns that is not empty.
    pub(super) fn first_value<'r>(&self, row: &'r Record, columns: impl IntoIterator<Item = usize>) -> Option<&'r str> {
        columns.into_iter().map(|column| self.value(row, column)).find(|value| !value.is_empty())
    }

    /// The next row, which stays unread.
    pub(super) fn peek_row(&self) -> Option<Record> {
        self.records.clone().next()?.ok()
    }

    /// The readable rows that follow. They stay unread.
    pub(super) fn rows_ahead(&self) -> impl Iterator<Item = Record> {
        self.records.clone().flatten()
    }

    /// See [`Records::reread_line`].
    pub(super) fn reread_line(&mut self) -> Record {
        self.records.reread_line(self.header.len())
    }

    /// The next row, or the diagnostic of an unreadable line.
    pub fn next_row(&mut self) -> Option<Result<Record, Diagnostic>> {
        Some(self.records.next()?.map_err(diagnostic_of))
    }
}

/// For each folded name its column, and its rank there: 0 is the column's own name.
struct Names {
    ranks: BTreeMap<String, (usize, usize)>,
    columns: usize,
}

impl Names {
    fn from_columns(columns: &[Column]) -> Self {
        let mut ranks = BTreeMap::new();
        for (n, column) in columns.iter().enumerate() {
            for (rank, name) in std::iter::once(&column.name).chain(column.aliases).enumerate() {
                if !name.is_empty() {
                    ranks.insert(folded(name), (n, rank));
                }
            }
        }
        Self { ranks, columns: columns.len() }
    }

    /// How much a row is like a header. One with all required columns outranks all others.
    fn likeness(&self, record: &Record, columns: &[Column]) -> usize {
        let fields = self.fields(record);
        let mut known = fields.iter().flatten().count();
        // `Anna;5101;Service` is no header, although a column may be named `Service`.
        if known == 1 && record.fields.iter().any(|field| field.parse::<u64>().is_ok()) {
            known = 0;
        }
        let is_complete = columns.iter().zip(&fields).all(|(column, at)| at.is_some() || !column.is_required);
        if is_complete { known + columns.len() } else { known }
    }

    /// Finds the field of each column, and whether it has an alias. The best name counts, then the first field.
    fn fields(&self, record: &Record) -> Vec<Option<(usize, bool)>> {
        let mut best: Vec<Option<(usize, usize)>> = vec![None; self.columns];
        for (field, name) in record.fields.iter().enumerate() {
            if let Some(&(column, rank)) = self.ranks.get(&folded(name))
                && best[column].is_none_or(|(_, first)| rank < first)
            {
                best[column] = Some((field, rank));
            }
        }
        best.into_iter().map(|found| found.map(|(field, rank)| (field, rank > 0))).collect()
    }
}

/// The name of the missing column from which this name differs only by a typing error.
fn misspelt(name: &str, missing: &[&Column]) -> Option<&'static str> {
    let nearest = missing.iter().min_by_key(|column| strsim::damerau_levenshtein(name, column.name))?.name;
    let errors_max = if nearest.len() > 3 { 2 } else { 1 };
    (strsim::damerau_levenshtein(name, nearest) <= errors_max).then_some(nearest)
}

/// Reduces `SIP Address`, `sip_address` and `SipAddress` to the same name, and `Móvil` to `movil`.
pub(crate) fn folded(name: &str) -> String {
    if name.len() <= NAME_CHARS_MAX && name.is_ascii() {
        let mut letters = name.to_ascii_lowercase();
        letters.retain(|c| c.is_ascii_alphanumeric());
        return letters;
    }
    let name = name.chars().take(NAME_CHARS_MAX);
    let letters = DecomposingNormalizerBorrowed::new_nfkd().normalize_iter(name);
    letters.filter(|c| c.is_alphanumeric()).flat_map(char::to_lowercase).collect()
}

pub(super) fn diagnostic_of(BadLine { line, reason }: BadLine) -> Diagnostic {
    let diagnostic = match reason {
        Malformed::OpenQuote => Diagnostic::fault("csv_quote", "entry")
            .allowed("a quote is opened here and never closed")
            .remedy("close it, or remove it"),
        Malformed::TooLong => Diagnostic::fault("csv_row_too_long", "entry")
            .allowed(format!("a row has at most {FIELDS_MAX} fields and {ROW_BYTES_MAX} bytes"))
            .remedy("check that this is the right file"),
    };
    diagnostic.at(Some(line))
}

/// Empty lines cost time, but no other limit counts them.
pub(super) fn too_many_lines(text: &str) -> Option<Diagnostic> {
    if memchr::memchr_iter(b'\n', text.as_bytes()).count() <= LINES_MAX {
        return None;
    }
    let diagnostic = Diagnostic::fault("too_many_lines", "file")
        .allowed(format!("the file has more than {LINES_MAX} lines"))
        .remedy("remove the empty ones, or check that this is the right file");
    Some(diagnostic)
}

pub(super) fn empty_file(diagnostic: Diagnostic) -> Diagnostic {
    diagnostic.allowed("the file is empty").remedy("save or export it again")
}

/// Reads `sep=;`, with which a file declares its separator to Excel.
fn separator_named(line: &str) -> Option<char> {
    let (word, rest) = line.trim_matches('"').split_at_checked(4)?;
    if !word.eq_ignore_ascii_case("sep=") {
        return None;
    }
    let separator = rest.chars().next()?;
    if separator.is_alphanumeric() || separator == '"' {
        return None;
    }
    Some(separator)
}

fn names(columns: &[Column]) -> String {
    columns.iter().filter(|column| !column.name.is_empty()).map(|column| column.name).collect::<Vec<_>>().join(",")
}

fn no_header(columns: &[Column], line: usize) -> Diagnostic {
    Diagnostic::fault("csv_header", "header")
        .at(Some(line))
        .allowed(format!("a line above the first user names the columns: {}", names(columns)))
        .remedy("add it; commas, semicolons or tabs separate the names")
}
