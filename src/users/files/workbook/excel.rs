//! Reads the sheets of Excel's three formats.

use std::collections::{BTreeMap, BTreeSet};
use std::io::{Read, Seek};

use calamine::{Data, Error, Reader, SheetType, SheetVisible, Xls, Xlsb, Xlsx};
use zip::ZipArchive;

use super::number_format::{plain_number, shown_number};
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
