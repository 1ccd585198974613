//! Reads a users file in TOML. The parser needs up to 500 times the size of its text, so it gets the file in parts.

use std::sync::Arc;

use lyncpin_config::{Diagnostic, examine_users};

use super::row::{Offset, Row};
use super::table::{empty_file, too_many_lines};

/// A part ends at the next `[[user]]` after this many bytes.
const PART_BYTES: usize = 16 * 1024;
/// Largest part. It limits one `[[user]]` table, and a list that is written as `user = [...]`.
const PART_BYTES_MAX: usize = 256 * 1024;

/// Returns the rows in order, or all faults. Stops after `rows_max` rows or `diagnostics_max` diagnostics.
pub(super) fn read(
    text: &str,
    file: &Arc<str>,
    rows_max: usize,
    diagnostics_max: usize,
) -> (Vec<Row>, Vec<Diagnostic>) {
    let mut rows = Vec::new();
    let mut diagnostics = Vec::from_iter(too_many_lines(text));
    let mut rest = if diagnostics.is_empty() { text } else { "" };
    let mut offset = Offset::default();
    while !rest.is_empty() && offset.tables < rows_max && diagnostics.len() < diagnostics_max {
        let (part, after) = match first_part(rest) {
            Ok(bytes) => rest.split_at(bytes),
            Err(TooLong { line }) => {
                let diagnostic = Diagnostic::fault("toml_table_too_long", "user").at(Some(offset.lines + line));
                let diagnostic = diagnostic.allowed(format!("a table or list has at most {PART_BYTES_MAX} bytes"));
                diagnostics.push(diagnostic.remedy("write a [[user]] table for each user, or use a CSV file"));
                break;
            }
        };
        let (users, faults, lines) = examine_users(part);
        diagnostics.extend(faults.into_iter().map(|fault| moved(fault, offset)));
        if diagnostics.is_empty() {
            rows.extend(Row::from_tables(&users, Some(file), &lines, offset));
        }
        offset = Offset { tables: offset.tables + users.len(), lines: offset.lines + part.lines().count() };
        rest = after;
    }
    if text.trim().is_empty() {
        diagnostics.push(empty_file(Diagnostic::warning("no_user", "user")));
    }
    diagnostics.truncate(diagnostics_max);
    diagnostics.iter_mut().for_each(|diagnostic| diagnostic.file = Some(file.to_string()));
    (if diagnostics.is_empty() { rows } else { Vec::new() }, diagnostics)
}

/// The part exceeds its limit on this line, counted from 1.
struct TooLong {
    line: usize,
}

/// The length of the first part of a text.
fn first_part(text: &str) -> Result<usize, TooLong> {
    let mut bytes = 0;
    let mut counted = 0;
    for (line, n) in text.split_inclusive('\n').zip(1..) {
        let code = line.trim_start();
        if bytes >= PART_BYTES && code.starts_with("[[") {
            break;
        }
        bytes += line.len();
        // A comment costs the parser little, and an administrator may comment out thousands of users.
        counted += if code.starts_with('#') { 2 + line.len() / 64 } else { line.len() };
        if counted > PART_BYTES_MAX {
            return Err(TooLong { line: n });
        }
    }
    Ok(bytes)
}

/// A diagnostic of a part, with its place in the whole file.
fn moved(diagnostic: Diagnostic, offset: Offset) -> Diagnostic {
    let key = diagnostic.key.strip_prefix("user[").and_then(|key| {
        let (index, field) = key.split_once(']')?;
        Some(format!("user[{}]{field}", index.parse::<usize>().ok()? + offset.tables))
    });
    let line = diagnostic.line.map(|line| line + offset.lines);
    Diagnostic { key: key.unwrap_or(diagnostic.key), line, ..diagnostic }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Line, key and rule of a diagnostic.
    type Found = (Option<usize>, String, &'static str);

    fn read_text(text: String) -> (Vec<Row>, Vec<Found>) {
        let (rows, diagnostics) = read(&text, &"users.toml".into(), 10_000, 10);
        (rows, diagnostics.into_iter().map(|diagnostic| (diagnostic.line, diagnostic.key, diagnostic.rule)).collect())
    }

    #[test]
    fn places_are_counted_over_all_parts() {
        let user = |n: usize| format!("[[user]]\nsip = \"u{n}@contoso.com\"\nline = \"tel:{n}\"\ndevice = \"{n}\"\n");
        let users: String = (0..1_000).map(user).collect();
        assert!(users.len() > 3 * PART_BYTES);
        let (rows, diagnostics) = read_text("# [[user]] of last year\n".repeat(20_000) + &users);
        assert_eq!((rows.len(), diagnostics), (1_000, Vec::new()));
        let located = rows[999].locate(Diagnostic::fault("", ""), Some("device"));
        assert_eq!((located.line, located.key.as_str()), (Some(24_000), "user[999].device"));
        let (rows, diagnostics) = read_text(users + "licenced = true\n");
        assert_eq!((rows.len(), diagnostics), (0, vec![(Some(4_001), "user[999].licenced".to_owned(), "unknown_key")]));
    }

    #[test]
    fn a_long_list_is_refused_unparsed() {
        let (_, diagnostics) = read_text(format!("\na = [{}]", "1,".repeat(PART_BYTES_MAX)));
        assert_eq!(diagnostics, [(Some(2), "user".to_owned(), "toml_table_too_long")]);
    }
}
