//! The cells of one sheet, and the table that they form. Empty cells take no memory, however far apart the others are.

use std::collections::BTreeSet;

use super::WorkbookError;
use crate::files::columns::{DEVICE, LINE, SIP};
use crate::files::import_columns::ImportTable;
use crate::files::table::HEADER_ROWS_MAX;

/// The size of a sheet in Excel and LibreOffice. Cells beyond it are dropped.
pub(super) const ROWS_MAX: u32 = 1_048_576;
pub(super) const COLUMNS_MAX: u32 = 16_384;
/// Most cells with a value: 200,000 users with 40 columns.
const CELLS_MAX: usize = 8 * 1024 * 1024;
/// Most text of a sheet, and of its table.
const BYTES_MAX: usize = 64 * 1024 * 1024;
/// Longer than any valid field, so a cut value is still reported.
const CELL_CHARS_MAX: usize = 1024;

/// Rows and columns are counted from 0.
#[derive(Debug, Default)]
pub(super) struct Sheet {
    pub name: String,
    pub is_hidden: bool,
    pub hidden_rows: BTreeSet<u32>,
    /// Columns with numbers whose format is unknown.
    pub unformatted: BTreeSet<u32>,
    /// In the order of rows, then of columns.
    cells: Vec<Cell>,
    texts: String,
}

#[derive(Clone, Copy, Debug)]
struct Cell {
    row: u32,
    column: u16,
    bytes: u16,
    start: u32,
}

/// How much a sheet looks like a list of users.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Content {
    Nothing,
    Other,
    SomeColumns,
    /// Rows below a column with phones.
    Extensions,
    /// Rows below the required columns.
    Users,
}

/// The row that is most like a header.
pub(super) struct Header {
    pub content: Content,
    row: u32,
    /// The columns that have a name.
    columns: Vec<u16>,
    device: Option<u16>,
}

pub(super) struct SheetTable {
    pub text: String,
    pub notes: Vec<String>,
}

impl Sheet {
    pub fn new(name: String, is_hidden: bool) -> Self {
        Self { name, is_hidden, ..Self::default() }
    }

    pub fn push(&mut self, row: u32, column: u32, text: &str) -> Result<(), WorkbookError> {
        let text = text.char_indices().nth(CELL_CHARS_MAX).map_or(text, |(end, _)| &text[..end]);
        if text.trim().is_empty() || row >= ROWS_MAX || column >= COLUMNS_MAX {
            return Ok(());
        }
        if self.cells.len() == CELLS_MAX || self.texts.len() + text.len() > BYTES_MAX {
            return Err(self.too_large());
        }
        let column = column as u16;
        let bytes = text.len() as u16;
        let start = self.texts.len() as u32;
        self.cells.push(Cell { row, column, bytes, start });
        self.texts.push_str(text);
        Ok(())
    }

    /// Call it after the last cell. Not every program writes them in order.
    pub fn finished(mut self) -> Self {
        self.cells.sort_unstable_by_key(|cell| (cell.row, cell.column, cell.start));
        self.cells.dedup_by_key(|cell| (cell.row, cell.column));
        self
    }

    fn too_large(&self) -> WorkbookError {
        WorkbookError::TooLarge { sheet: self.name.clone() }
    }

    fn rows(&self) -> impl Iterator<Item = &[Cell]> {
        self.cells.chunk_by(|one, next| one.row == next.row)
    }

    pub fn header(&self) -> Result<Header, WorkbookError> {
        let first: Vec<&[Cell]> = self.rows().take(HEADER_ROWS_MAX).collect();
        let mut head = String::new();
        for cells in &first {
            self.write_row(&mut head, cells, &columns_of(cells))?;
        }
        let table = ImportTable::guess(&head).ok().map(|found| found.table);
        let Some(cells) = first.get(table.as_ref().map_or(0, |table| table.line - 1)) else {
            return Ok(Header { content: Content::Nothing, row: 0, columns: Vec::new(), device: None });
        };
        let row = cells[0].row;
        let columns = columns_of(cells);
        let column = |column: usize| columns.get(table.as_ref()?.field(column)?).copied();
        let has_rows = |column: u16| self.cells.iter().any(|cell| cell.row > row && cell.column == column);
        let content = match (column(SIP), column(LINE)) {
            (Some(sip), Some(_)) if has_rows(sip) => Content::Users,
            _ if column(DEVICE).is_some_and(has_rows) => Content::Extensions,
            (None, None) => Content::Other,
            _ => Content::SomeColumns,
        };
        Ok(Header { content, row, device: column(DEVICE), columns })
    }

    /// The header and the rows below it, as CSV.
    pub fn table(&self, header: &Header) -> Result<SheetTable, WorkbookError> {
        let is_named = |cell: &Cell| header.columns.binary_search(&cell.column).is_ok();
        let mut text = String::new();
        let mut lines = 0;
        let mut hidden = Vec::new();
        for cells in self.rows().filter(|cells| cells[0].row >= header.row && cells.iter().any(is_named)) {
            let row = cells[0].row;
            text.extend((lines..row).map(|_| '\n'));
            self.write_row(&mut text, cells, &header.columns)?;
            lines = row + 1;
            if row > header.row {
                hidden.extend(self.hidden_rows.get(&row));
            }
        }
        let mut notes = Vec::new();
        if let Some(first) = hidden.first().map(|row: &u32| row + 1) {
            notes.push(format!("Hidden and filtered rows are read too: {}, the first is row {first}.", hidden.len()));
        }
        let mut stray = self.cells.iter().filter(|cell| cell.row > header.row && !is_named(cell));
        if let Some(first) = stray.next() {
            let count = stray.count() + 1;
            let first = reference(first);
            notes.push(format!("Cells in columns without a name are ignored: {count}, the first is {first}."));
        }
        if header.device.is_some_and(|device| self.unformatted.contains(&device.into())) {
            let note = "The column `device` has numbers, and this kind of workbook is read without their formats. \
                        If a cell shows zeros or a plus in front, they are lost: save the workbook as .xlsx.";
            notes.push(note.to_owned());
        }
        Ok(SheetTable { text, notes })
    }

    /// Writes these columns of a row as one line.
    fn write_row(&self, text: &mut String, cells: &[Cell], columns: &[u16]) -> Result<(), WorkbookError> {
        for (n, column) in columns.iter().enumerate() {
            if n > 0 {
                text.push(',');
            }
            if let Ok(at) = cells.binary_search_by_key(column, |cell| cell.column) {
                let value = &self.texts[cells[at].start as usize..][..cells[at].bytes.into()];
                text.extend(["\"", &value.replace(['\r', '\n'], " ").replace('"', "\"\""), "\""]);
            }
        }
        text.push('\n');
        if text.len() > BYTES_MAX { Err(self.too_large()) } else { Ok(()) }
    }
}

fn columns_of(cells: &[Cell]) -> Vec<u16> {
    cells.iter().map(|cell| cell.column).collect()
}

/// `B7`, `XFD1048576`.
fn reference(cell: &Cell) -> String {
    let mut letters = String::new();
    let mut rest = cell.column + 1;
    while rest > 0 {
        letters.insert(0, char::from(b'A' + ((rest - 1) % 26) as u8));
        rest = (rest - 1) / 26;
    }
    format!("{letters}{}", cell.row + 1)
}
