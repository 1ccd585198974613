//! Records of separated text (RFC 4180), as spreadsheets and people write them.
//!
//! The reader of the csv crate loses users silently. It takes `#N/A` for a remark, counts lines wrongly after
//! empty ones, and reads the rest of the file as one field if a quote is not closed.

use super::person::short;
use super::spreadsheet::{is_error_value, plain_value};

/// Longest quoted field in bytes. A longer one lacks its closing quote: a cell of a spreadsheet has at most
/// 32,767 characters.
const QUOTED_BYTES_MAX: usize = 128 * 1024;
/// Longest row in bytes.
pub(super) const ROW_BYTES_MAX: usize = 1024 * 1024;
/// Most fields of a row: the columns of a spreadsheet.
pub(super) const FIELDS_MAX: usize = 16_384;

/// One row, and the line on which it begins, counted from 1.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Record {
    pub line: usize,
    pub fields: Vec<String>,
}

/// A line that is no record. Only this line is skipped.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct BadLine {
    pub line: usize,
    pub reason: Malformed,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Malformed {
    /// A field begins with a quote that is never closed.
    OpenQuote,
    /// More than [`ROW_BYTES_MAX`] or [`FIELDS_MAX`].
    TooLong,
}

/// The records of a text whose lines end with `\n`, without empty rows and remarks.
#[derive(Clone, Debug)]
pub(super) struct Records<'t> {
    rest: &'t str,
    line: usize,
    separator: char,
    /// The text from the first line of the last record on, and the number of that line.
    last: (&'t str, usize),
}

impl<'t> Records<'t> {
    pub fn new(text: &'t str, separator: char) -> Self {
        Self { rest: text, line: 1, separator, last: (text, 1) }
    }

    /// The records from this line on. The line must be the first one of a record.
    pub fn starting_at(text: &'t str, separator: char, line: usize) -> Self {
        let before: usize = text.split_inclusive('\n').take(line - 1).map(str::len).sum();
        Self { line, ..Self::new(&text[before..], separator) }
    }

    /// Splits the first line of the last record without regard to quotes. The next record begins below that line.
    pub fn reread_line(&mut self, fields_max: usize) -> Record {
        let (text, line) = self.last;
        let (first, rest) = text.split_once('\n').unwrap_or((text, ""));
        (self.rest, self.line) = (rest, line + 1);
        let fields = first.split(self.separator).take(fields_max);
        Record { line, fields: fields.map(|field| short(field.trim_matches(['"', ' ']))).collect() }
    }

    fn skip(&mut self, bytes: usize) {
        let (skipped, rest) = self.rest.split_at(bytes);
        self.line += memchr::memchr_iter(b'\n', skipped.as_bytes()).count();
        self.rest = rest;
    }

    /// Whether to skip a line: a remark, or the marks around a table that was copied from a chat. A remark
    /// begins with `#`, unless the first field is the error value of a formula.
    fn is_remark(&self, line: &str) -> bool {
        let first = line.split(self.separator).next().unwrap_or_default().trim();
        first.starts_with("```") || (first.starts_with('#') && !is_error_value(first))
    }
}

impl Iterator for Records<'_> {
    type Item = Result<Record, BadLine>;

    fn next(&mut self) -> Option<Self::Item> {
        while !self.rest.is_empty() {
            let (line, end) = match self.rest.find('\n') {
                Some(end) => (&self.rest[..end], end + 1),
                None => (self.rest, self.rest.len()),
            };
            let is_short = line.len() <= ROW_BYTES_MAX;
            if is_short && (line.trim_start_matches(self.separator).is_empty() || self.is_remark(line)) {
                self.skip(end);
                continue;
            }
            let line = self.line;
            self.last = (self.rest, line);
            let found = if is_short { split(self.rest, self.separator) } else { Err(Malformed::TooLong) };
            let (fields, bytes) = match found {
                Ok(found) => found,
                Err(error) => {
                    self.skip(end);
                    return Some(Err(BadLine { line, reason: error }));
                }
            };
            self.skip(bytes);
            if fields.iter().any(|field| !field.is_empty()) {
                return Some(Ok(Record { line, fields }));
            }
        }
        None
    }
}

/// The fields of the first record of a text, and its length in bytes.
fn split(text: &str, separator: char) -> Result<(Vec<String>, usize), Malformed> {
    let is_end = |c: char| c == separator || c == '\n';
    let mut fields = Vec::new();
    let mut rest = text;
    while fields.len() < FIELDS_MAX {
        if let Some(more) = rest.strip_prefix(separator) {
            fields.push(String::new());
            rest = more;
            continue;
        }
        let field = rest.trim_start_matches(|c: char| c.is_whitespace() && !is_end(c));
        let (quoted, after) = match field.strip_prefix('"') {
            Some(inside) => quoted(inside).ok_or(Malformed::OpenQuote)?,
            None => (String::new(), field),
        };
        let (plain, after) = after.split_at(after.find(is_end).unwrap_or(after.len()));
        if text.len() - after.len() > ROW_BYTES_MAX {
            break;
        }
        fields.push(plain_value(&(quoted + plain)));
        match after.strip_prefix(separator) {
            Some(more) => rest = more,
            None => {
                let after = after.trim_prefix('\n');
                return Ok((fields, text.len() - after.len()));
            }
        }
    }
    Err(Malformed::TooLong)
}

/// Returns the text up to the closing quote, with `""` as a quote, and the text after it.
fn quoted(inside: &str) -> Option<(String, &str)> {
    let mut value = String::new();
    let mut rest = inside;
    loop {
        let (before, after) = rest.split_once('"')?;
        if value.len() + before.len() > QUOTED_BYTES_MAX {
            return None;
        }
        value.push_str(before);
        match after.strip_prefix('"') {
            Some(more) => {
                value.push('"');
                rest = more;
            }
            None => return Some((value, after)),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn records(text: &str, separator: char) -> Vec<(usize, Vec<String>)> {
        let record = |record: Result<Record, BadLine>| record.map(|record| (record.line, record.fields));
        Records::new(text, separator).map(record).collect::<Result<_, _>>().expect("closed quotes")
    }

    fn row(line: usize, fields: &[&str]) -> (usize, Vec<String>) {
        (line, fields.iter().map(|field| (*field).to_owned()).collect())
    }

    #[test]
    fn fields_are_split_unquoted_and_trimmed() {
        let text = "a, \"b;\"\"1\"\"\" ,c\n\"two\nlines\",,\"\u{a0}x \"\n\n d ,e,";
        let expected = [row(1, &["a", "b;\"1\"", "c"]), row(2, &["two\nlines", "", "x"]), row(5, &["d", "e", ""])];
        assert_eq!(records(text, ','), expected);
        assert_eq!(records("a;b,c\td", ';'), [row(1, &["a", "b,c\td"])]);
        assert_eq!(records("a\t\tb", '\t'), [row(1, &["a", "", "b"])]);
    }

    #[test]
    fn lines_are_counted_over_remarks_and_empty_rows() {
        let text = "#TYPE Selected\n\na,b\n,,\n  \n# it's \"open\n\"#N/A\",c\n#N/A,d\n";
        assert_eq!(records(text, ','), [row(3, &["a", "b"]), row(7, &["#N/A", "c"]), row(8, &["#N/A", "d"])]);
    }

    #[test]
    fn an_open_quote_costs_its_own_line_only() {
        let read: Vec<_> = Records::new("a,b\n\"c,d\ne,f\n", ',').collect();
        let record = |line, fields: [&str; 2]| Ok(Record { line, fields: fields.map(str::to_owned).to_vec() });
        assert_eq!(
            read,
            [record(1, ["a", "b"]), Err(BadLine { line: 2, reason: Malformed::OpenQuote }), record(3, ["e", "f"])]
        );
    }

    #[test]
    fn a_row_beyond_a_limit_costs_its_own_line_only() {
        let lines = |row: String| -> Vec<_> {
            Records::new(&format!("{row}\nb\n"), ',').map(|record| record.map(|record| record.line)).collect()
        };
        let too_long = [Err(BadLine { line: 1, reason: Malformed::TooLong }), Ok(2)];
        assert_eq!(lines(",".repeat(FIELDS_MAX - 1) + "a"), [Ok(1), Ok(2)]);
        assert_eq!(lines(",".repeat(FIELDS_MAX) + "a"), too_long);
        assert_eq!(lines("a".repeat(ROW_BYTES_MAX + 1)), too_long);
    }
}
