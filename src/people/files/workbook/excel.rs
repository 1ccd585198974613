//! Reads the sheets of Excel's three formats.

use std::collections::{BTreeMap, BTreeSet};
use std::io::{Read, Seek};

use calamine::{Data, Error, Reader, SheetType, SheetVisible, Xls, Xlsb, Xlsx};
use zip::ZipArchive;

use super::sheet::{ROWS_MAX, Sheet};
use super::xml::{Piece, walk};
use super::{Found, WorkbookError};

/// Reads cell by cell, with the formats of numbers.
pub(super) fn read_xlsx<F: Read + Seek>(mut archive: ZipArchive<F>, found: Found<'_>) -> Result<(), WorkbookError> {
    // Err: the parts have unusual names. Hidden rows are read in any case; only the note about them is missing.
    let mut hidden_rows = hidden_rows(&mut archive).unwrap_or_default();
    let mut workbook = Xlsx::new(archive.into_inner()).map_err(Error::from)?;
    for mut sheet in empty_sheets(&workbook) {
        sheet.hidden_rows = hidden_rows.remove(&sheet.name).unwrap_or_default();
        let mut cells = workbook.worksheet_cells_reader(&sheet.name).map_err(Error::from)?;
        while let Some((cell, style)) = cells.next_cell_with_style_id().map_err(Error::from)? {
            let format = cells.styles().get(style).and_then(|style| style.number_format.as_ref());
            let (row, column) = cell.get_position();
            let format = format.map(|format| format.format_code.as_str());
            sheet.push(row, column, &text_of(&cell.get_value().clone().into(), format))?;
        }
        found(sheet.finished())?;
    }
    Ok(())
}

pub(super) fn read_xls(file: impl Read + Seek, found: Found<'_>) -> Result<(), WorkbookError> {
    read_without_formats(Xls::new(file).map_err(Error::from)?, found)
}

pub(super) fn read_xlsb(file: impl Read + Seek, found: Found<'_>) -> Result<(), WorkbookError> {
    read_without_formats(Xlsb::new(file).map_err(Error::from)?, found)
}

/// The library gives the binary formats only as whole rectangles of values.
fn read_without_formats<F: Read + Seek, W: Reader<F>>(mut workbook: W, found: Found<'_>) -> Result<(), WorkbookError>
where
    Error: From<W::Error>,
{
    for mut sheet in empty_sheets(&workbook) {
        let range = workbook.worksheet_range(&sheet.name).map_err(Error::from)?;
        let (top, left) = range.start().unwrap_or_default();
        for (row, column, value) in range.used_cells() {
            let row = top + row as u32;
            let column = left + column as u32;
            if matches!(value, Data::Int(_) | Data::Float(_)) {
                sheet.unformatted.insert(column);
            }
            sheet.push(row, column, &text_of(value, None))?;
        }
        found(sheet.finished())?;
    }
    Ok(())
}

/// Without charts and macros.
fn empty_sheets<F: Read + Seek>(workbook: &impl Reader<F>) -> Vec<Sheet> {
    let sheets = workbook.sheets_metadata().iter().filter(|sheet| sheet.typ == SheetType::WorkSheet);
    sheets.map(|sheet| Sheet::new(sheet.name.clone(), sheet.visible != SheetVisible::Visible)).collect()
}

fn text_of(value: &Data, format: Option<&str>) -> String {
    let number = |value: f64| format.map_or_else(|| plain_number(value), |format| shown_number(value, format));
    match value {
        Data::Int(value) => number(*value as f64),
        Data::Float(value) => number(*value),
        // Not as its number of days, which looks like an extension.
        Data::DateTime(date) => {
            let (year, month, day, ..) = date.to_ymd_hms_milli();
            format!("{year:04}-{month:02}-{day:02}")
        }
        other => other.to_string(),
    }
}

/// For each sheet its hidden rows, which the library does not report.
fn hidden_rows<F: Read + Seek>(archive: &mut ZipArchive<F>) -> Result<BTreeMap<String, BTreeSet<u32>>, WorkbookError> {
    let mut pairs = |part: &str, element: &str, [key, value]: [&str; 2]| {
        let mut pairs = BTreeMap::new();
        walk(archive.by_name(part)?, |piece| {
            match piece {
                Piece::Open(name, tag) if name == element => pairs.extend(tag.attribute(key).zip(tag.attribute(value))),
                _ => {}
            }
            Ok(())
        })?;
        Ok::<_, WorkbookError>(pairs)
    };
    let sheets = pairs("xl/workbook.xml", "sheet", ["name", "id"])?;
    let parts = pairs("xl/_rels/workbook.xml.rels", "Relationship", ["Id", "Target"])?;
    let mut all = BTreeMap::new();
    for (sheet, part) in sheets.into_iter().filter_map(|(sheet, id)| Some((sheet, parts.get(&id)?))) {
        let part = part.strip_prefix('/').map_or_else(|| format!("xl/{part}"), str::to_owned);
        let mut hidden = BTreeSet::new();
        let mut number = 0_u32;
        walk(archive.by_name(&part)?, |piece| {
            if let Piece::Open("row", tag) = piece {
                number = tag.number("r").unwrap_or(number.saturating_add(1));
                let is_hidden = matches!(tag.attribute("hidden").as_deref(), Some("1" | "true"));
                hidden.extend(number.checked_sub(1).filter(|row| is_hidden && *row < ROWS_MAX));
            }
            Ok(())
        })?;
        all.insert(sheet, hidden);
    }
    Ok(all)
}

// A number as its cell shows it, as far as that matters for a phone: `0000` makes `0512` of 512, and `+0` adds a plus.
//
// Separators between the digits, decimals and exponents only affect the display, and are left out.

/// From here on, a spreadsheet has lost the last digits.
const EXACT_MAX: f64 = 1e15;

/// A number in a format of Excel (ECMA-376 §18.8.31).
pub fn shown_number(value: f64, format: &str) -> String {
    let layout = is_whole(value).then(|| Layout::parse(format)).flatten();
    match layout {
        Some(Layout { before, zeros, after }) => framed(&before, &format!("{value:0>zeros$}"), &after),
        None => plain_number(value),
    }
}

/// Formats the number in a cell of LibreOffice, which stores the text that it shows.
pub(super) fn number_shown_as(value: f64, displayed: &str) -> String {
    let plain = plain_number(value);
    let is_digit = |c: char| c.is_ascii_digit();
    let Some((first, last)) = displayed.find(is_digit).zip(displayed.rfind(is_digit)) else { return plain };
    let middle = &displayed[first..=last];
    let digits: String = middle.chars().filter(|c| is_digit(*c)).collect();
    let has_decimals = middle.rsplit_once(['.', ',']).is_some_and(|(whole, part)| {
        part.bytes().all(|digit| digit == b'0') && whole.replace(|c: char| !is_digit(c), "").ends_with(&plain)
    });
    if is_whole(value) && digits.ends_with(&plain) && !has_decimals && !middle.contains(char::is_alphabetic) {
        framed(&displayed[..first], &digits, &displayed[last + 1..])
    } else {
        plain
    }
}

/// A number whose last digits are lost gets an exponent, by which the import reports it.
pub(super) fn plain_number(value: f64) -> String {
    if value.abs() < EXACT_MAX { value.to_string() } else { format!("{value:E}").replace('E', "E+") }
}

fn is_whole(value: f64) -> bool {
    (0.0..EXACT_MAX).contains(&value) && value.fract() == 0.0
}

fn framed(before: &str, digits: &str, after: &str) -> String {
    [before, digits, after].concat().replace(|c: char| c.is_whitespace() || c == '(' || c == ')', "")
}

/// The part of a format for positive numbers.
#[derive(Default)]
struct Layout {
    before: String,
    /// Least number of digits.
    zeros: usize,
    after: String,
}

impl Layout {
    /// `None`: the format shows no whole number, or has words between its digits.
    fn parse(format: &str) -> Option<Self> {
        /// Excel's limit.
        const FORMAT_CHARS_MAX: usize = 255;
        let mut layout = Self::default();
        let mut has_digits = false;
        let mut rest = format.char_indices().nth(FORMAT_CHARS_MAX).map_or(format, |(end, _)| &format[..end]);
        while let Some(c) = rest.chars().next() {
            let is_general = rest.get(.."General".len()).is_some_and(|word| word.eq_ignore_ascii_case("General"));
            let (first, tail) = rest.split_at(if is_general { "General".len() } else { c.len_utf8() });
            let next = || tail.split_at(tail.chars().next().map_or(0, char::len_utf8));
            let literal;
            (literal, rest) = match c {
                _ if is_general || matches!(c, '0' | '#' | '?') => {
                    if std::mem::take(&mut layout.after).contains(char::is_alphanumeric) {
                        return None;
                    }
                    has_digits = true;
                    layout.zeros += usize::from(c == '0');
                    ("", tail)
                }
                ';' => break,
                // Decimals, per cent, an exponent, text, a fraction or date.
                '.' | '%' | 'E' | 'e' | '@' | '/' => return None,
                '"' => tail.split_once('"')?,
                '\\' => next(),
                // A colour or condition; a blank of a character's width; a fill character.
                '[' => ("", tail.split_once(']')?.1),
                '_' | '*' => ("", next().1),
                _ => (first, tail),
            };
            if has_digits { &mut layout.after } else { &mut layout.before }.push_str(literal);
        }
        has_digits.then_some(layout)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn zeros_and_signs_in_front_stay_and_looks_do_not() {
        for (value, format, in_libre_office, expected) in [
            (512.0, "General", "512", "512"),
            (512.0, "00000", "00512", "00512"),
            (493_012_345_101.0, "+0", "+493012345101", "+493012345101"),
            (493_012_345_101.0, "\\+0;[Red]\\-0", "+493012345101", "+493012345101"),
            (3_012_345.0, "\"+49 \"General", "+49 3012345", "+493012345"),
            (1_122_334_455.0, "\"SEP\"000000000000", "SEP001122334455", "SEP001122334455"),
            (512_345.0, "000\\-0000", "051-2345", "0512345"),
            (4_255_550_101.0, "\\(###\\)\\ ###\\-####", "(425) 555-0101", "4255550101"),
            (5101.0, "#,##0_);(#,##0)", "5,101 ", "5101"),
            (5101.0, "0.00", "5101.00", "5101"),
            (0.0, "0.00", "0,00", "0"),
            (493_012_345_101.0, "0.00E+00", "4.93E+11", "493012345101"),
            (5101.0, "@", "###", "5101"),
            (5101.5, "0000", "5102", "5101.5"),
            (4.930_123_451_012_34e15, "0", "4930123451012340", "4.93012345101234E+15"),
        ] {
            assert_eq!(
                [shown_number(value, format), number_shown_as(value, in_libre_office)],
                [expected; 2],
                "{format}"
            );
        }
    }
}
