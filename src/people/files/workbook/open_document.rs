//! Reads the sheets of LibreOffice (OpenDocument 1.3, part 3, §9.1).
//!
//! The library for workbooks is not used here: it drops what a cell shows, and fills the space up to the last cell.

use std::collections::BTreeSet;
use std::io::Read;

use super::excel::number_shown_as;
use super::sheet::{COLUMNS_MAX, ROWS_MAX, Sheet};
use super::xml::{Piece, Tag, walk};
use super::{Found, WorkbookError};

/// Text of a cell that is collected. The sheet cuts it further.
const CELL_BYTES_MAX: usize = 4096;

/// `content`: the part `content.xml`.
pub(super) fn read(content: impl Read, found: Found<'_>) -> Result<(), WorkbookError> {
    let mut reader = Reader::default();
    walk(content, |piece| {
        if let Some(cell) = &mut reader.cell {
            if cell.is_ended_by(&piece) {
                reader.end_cell();
            }
            return Ok(());
        }
        match piece {
            Piece::Open(name, tag) => reader.open(name, &tag),
            Piece::Close("table-row") => reader.end_row()?,
            Piece::Close("table") => found(std::mem::take(&mut reader.sheet).finished())?,
            Piece::Close(_) | Piece::Text(_) => {}
        }
        Ok(())
    })
}

#[derive(Default)]
struct Reader {
    /// The style that is being defined, and those that hide a sheet.
    style: String,
    hiding_styles: BTreeSet<String>,
    sheet: Sheet,
    row: Row,
    cell: Option<Cell>,
}

#[derive(Default)]
struct Row {
    number: u32,
    repeats: u32,
    is_hidden: bool,
    next_column: u32,
    /// First column, the column after the last one, and text.
    cells: Vec<(u32, u32, String)>,
}

struct Cell {
    repeats: u32,
    number: Option<f64>,
    date: Option<String>,
    text: String,
    /// Open elements within the cell.
    depth: usize,
    /// The outermost one is a paragraph, and not a comment or picture.
    is_in_paragraph: bool,
}

impl Reader {
    fn open(&mut self, name: &str, tag: &Tag<'_>) {
        let text = |name: &str| tag.attribute(name).unwrap_or_default();
        match name {
            "style" => self.style = text("name"),
            "table-properties" if text("display") == "false" => {
                self.hiding_styles.insert(self.style.clone());
            }
            "table" => {
                self.sheet = Sheet::new(text("name"), self.hiding_styles.contains(&text("style-name")));
                self.row = Row::default();
            }
            "table-row" => {
                let repeats = tag.number("number-rows-repeated").unwrap_or(1);
                let is_hidden = matches!(text("visibility").as_str(), "collapse" | "filter");
                self.row = Row { number: self.row.number, repeats, is_hidden, ..Row::default() };
            }
            "table-cell" | "covered-table-cell" => {
                let is_text_or_boolean = matches!(&*text("value-type"), "string" | "boolean");
                self.cell = Some(Cell {
                    repeats: tag.number("number-columns-repeated").unwrap_or(1),
                    number: if is_text_or_boolean { None } else { text("value").parse().ok() },
                    date: tag.attribute("date-value").map(|date| date.chars().take("2026-05-10".len()).collect()),
                    text: String::new(),
                    depth: 0,
                    is_in_paragraph: false,
                });
            }
            _ => {}
        }
    }

    fn end_cell(&mut self) {
        let Some(Cell { repeats, number, date, text, .. }) = self.cell.take() else { return };
        let text = date.or_else(|| number.map(|number| number_shown_as(number, &text))).unwrap_or(text);
        let first = self.row.next_column;
        self.row.next_column = first.saturating_add(repeats).min(COLUMNS_MAX);
        if first < self.row.next_column && !text.trim().is_empty() {
            self.row.cells.push((first, self.row.next_column, text));
        }
    }

    fn end_row(&mut self) -> Result<(), WorkbookError> {
        let Row { number, repeats, is_hidden, cells, .. } = std::mem::take(&mut self.row);
        self.row.number = number.saturating_add(repeats).min(ROWS_MAX);
        // A sheet ends with a million repetitions of an empty row.
        for row in (number..self.row.number).take_while(|_| !cells.is_empty()) {
            self.sheet.hidden_rows.extend(is_hidden.then_some(row));
            for (first, end, text) in &cells {
                (*first..*end).try_for_each(|column| self.sheet.push(row, column, text))?;
            }
        }
        Ok(())
    }
}

impl Cell {
    /// Collects the text of the cell, and returns whether this piece closes it.
    fn is_ended_by(&mut self, piece: &Piece<'_>) -> bool {
        let text = match piece {
            Piece::Close(_) if self.depth == 0 => return true,
            Piece::Close(_) => {
                self.depth -= 1;
                ""
            }
            Piece::Open(name, _) => {
                if self.depth == 0 {
                    self.is_in_paragraph = *name == "p";
                }
                self.depth += 1;
                if matches!(*name, "p" | "s" | "tab" | "line-break") && !self.text.is_empty() { " " } else { "" }
            }
            Piece::Text(text) => text,
        };
        if self.depth > 0 && self.is_in_paragraph {
            self.text.extend(text.chars().take(CELL_BYTES_MAX.saturating_sub(self.text.len())));
        }
        false
    }
}
