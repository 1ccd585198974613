//! A table whose header names the columns. They may have any order and any usual separator, below titles and remarks.

use std::collections::BTreeSet;

use super::records::{OpenQuote, Record, Records};
use crate::config::Problem;

/// Rows in which the header is searched. A title or the date of an export may stand above it.
const HEADER_ROWS_MAX: usize = 20;
const SEPARATORS: [char; 4] = [',', ';', '\t', '|'];

/// A column that a reader supports.
#[derive(Clone, Copy, Debug)]
pub struct Column {
    /// Empty for a column that exists only in exports of other programs.
    pub name: &'static str,
    /// Names in other programs, in lower case and without blanks, `-` and `_`.
    pub aliases: &'static [&'static str],
    pub is_required: bool,
}

/// The header of a table, and the rows below it.
#[derive(Debug)]
pub struct Table<'t> {
    /// For each column its field, counted from 0, and whether the header uses an alias.
    fields: Vec<Option<(usize, bool)>>,
    width: usize,
    /// The line of the header.
    pub line: usize,
    pub separator: char,
    records: Records<'t>,
}

impl<'t> Table<'t> {
    /// Finds the header, and with it the separator. An `Err` describes the row that is most like a header.
    pub fn open(text: &'t str, columns: &[Column]) -> Result<Self, Vec<Problem>> {
        let named = text.lines().next().and_then(separator_named);
        let mut best: Option<(usize, Self, Record)> = None;
        for separator in named.into_iter().chain(SEPARATORS) {
            let mut records = Records::new(text, separator);
            for _ in 0..HEADER_ROWS_MAX {
                let record = match records.next() {
                    Some(Ok(record)) => record,
                    Some(Err(_)) => continue,
                    None => break,
                };
                let fields = known(&record, columns);
                let known = fields.iter().flatten().count();
                let is_complete = columns.iter().zip(&fields).all(|(column, at)| at.is_some() || !column.is_required);
                let likeness = known + if is_complete { columns.len() } else { 0 };
                if best.as_ref().is_none_or(|(most, ..)| likeness > *most) {
                    let (width, line, records) = (record.fields.len(), record.line, records.clone());
                    best = Some((likeness, Self { fields, width, line, separator, records }, record));
                }
            }
        }
        let Some((_, table, record)) = best else { return Err(vec![no_header(columns, 1)]) };
        let faults = table.faults(&record, columns);
        if faults.is_empty() { Ok(table) } else { Err(faults) }
    }

    fn faults(&self, header: &Record, columns: &[Column]) -> Vec<Problem> {
        if self.fields.iter().all(Option::is_none) {
            let first = header.fields.iter().map(String::as_str).collect::<Vec<_>>().join(" ");
            return vec![no_header(columns, header.line).value(format!("{first:?}"))];
        }
        let at = |problem: Problem, n: usize| Problem { column: Some(n + 1), ..problem.at(Some(header.line)) };
        let is_missing = |(column, field): &(&Column, &Option<_>)| field.is_none() && !column.name.is_empty();
        let missing: Vec<&Column> =
            columns.iter().zip(&self.fields).filter(is_missing).map(|(column, _)| column).collect();
        let mut faults = Vec::new();
        let mut seen = BTreeSet::new();
        for (n, name) in header.fields.iter().enumerate() {
            let problem = |rule| Problem::fault(rule, "header").value(format!("{name:?}"));
            let folded = folded(name);
            if folded.is_empty() {
                continue;
            }
            if columns.iter().any(|column| column.name == folded) && !seen.insert(folded.clone()) {
                let problem = problem("csv_column_twice").allowed("each column is named once");
                faults.push(at(problem.remedy("remove one of the two"), n));
                continue;
            }
            let is_known = columns.iter().any(|column| column.is_named(&folded));
            let distance = |column: &&&Column| strsim::damerau_levenshtein(&folded, column.name);
            let near = missing.iter().filter(|_| !is_known).min_by_key(distance);
            if let Some(near) = near.filter(|near| distance(near) <= if near.name.len() > 3 { 2 } else { 1 }) {
                let problem = problem("csv_column").allowed("there is no such column");
                faults.push(at(problem.remedy(format!("did you mean `{}`?", near.name)), n));
            }
        }
        for column in missing.into_iter().filter(|column| column.is_required) {
            let problem = Problem::fault("csv_header", "header").at(Some(header.line));
            let problem = problem.allowed(format!("the column `{}` is missing", column.name));
            faults.push(problem.remedy(format!("name it in this line; the columns are {}", names(columns))));
        }
        faults
    }

    /// The field of a column, counted from 0.
    pub fn field(&self, column: usize) -> Option<usize> {
        self.fields[column].map(|(field, _)| field)
    }

    /// Whether the header uses the name of another program for this column.
    pub fn is_alias(&self, column: usize) -> bool {
        self.fields[column].is_some_and(|(_, is_alias)| is_alias)
    }

    /// Number of columns in the header, supported or not.
    pub fn width(&self) -> usize {
        self.width
    }

    /// The value of a column; empty if there is none.
    pub fn value<'r>(&self, row: &'r Record, column: usize) -> &'r str {
        self.field(column).and_then(|field| row.fields.get(field)).map_or("", String::as_str)
    }

    /// The next row, or the problem of an unreadable line.
    pub fn next_row(&mut self) -> Option<Result<Record, Problem>> {
        Some(self.records.next()?.map_err(|OpenQuote { line }| {
            let problem = Problem::fault("csv_quote", "entry").at(Some(line));
            problem.allowed("a quote is opened here and never closed").remedy("close it, or remove it")
        }))
    }
}

impl Column {
    fn is_named(&self, folded: &str) -> bool {
        self.name == folded || self.aliases.contains(&folded)
    }
}

/// Finds the field of each column. Its own name has priority over an alias, and the first field over the second.
fn known(record: &Record, columns: &[Column]) -> Vec<Option<(usize, bool)>> {
    let names: Vec<String> = record.fields.iter().map(|name| folded(name)).collect();
    let find = |column: &Column| {
        let own = names.iter().position(|name| name == column.name && !name.is_empty()).map(|field| (field, false));
        let alias = || names.iter().position(|name| column.aliases.contains(&name.as_str())).map(|field| (field, true));
        own.or_else(alias)
    };
    columns.iter().map(find).collect()
}

/// Reduces `SIP Address`, `sip_address` and `SipAddress` to the same name.
fn folded(name: &str) -> String {
    name.chars().filter(|c| c.is_alphanumeric()).flat_map(char::to_lowercase).collect()
}

/// Reads `sep=;`, with which a file declares its separator to Excel.
fn separator_named(line: &str) -> Option<char> {
    let line = line.trim_matches('"');
    let named = line.get(..4).filter(|word| word.eq_ignore_ascii_case("sep=")).and_then(|_| line[4..].chars().next());
    named.filter(|separator| !separator.is_alphanumeric() && *separator != '"')
}

fn names(columns: &[Column]) -> String {
    columns.iter().filter(|column| !column.name.is_empty()).map(|column| column.name).collect::<Vec<_>>().join(",")
}

fn no_header(columns: &[Column], line: usize) -> Problem {
    Problem::fault("csv_header", "header")
        .at(Some(line))
        .allowed(format!("a line above the first user names the columns: {}", names(columns)))
        .remedy("add it; commas, semicolons or tabs separate the names")
}
