//! Turns a workbook of Excel or LibreOffice into the table that an import reads.
//!
//! A small workbook can need any amount of memory. So a node and the command read it in a process with limits.

mod excel;
mod open_document;
pub mod process;
mod sheet;
pub(crate) mod write;
mod xml;

use std::io::{Read, Seek};

use serde::{Deserialize, Serialize};
use zip::ZipArchive;

pub use self::excel::shown_number;
use self::sheet::{Content, Sheet, SheetTable};

/// The sheet with the users.
#[derive(Debug, Serialize, Deserialize)]
pub struct UsersSheet {
    /// The sheet as CSV. Its lines are the rows of the sheet, so that a report names the right one.
    pub table: String,
    /// For the administrator: which sheet this is, and what was not read.
    pub notes: Vec<String>,
    /// No sheet was named, and another visible one has users too.
    pub is_ambiguous: bool,
    /// The names of the sheets that have cells, this one first.
    pub(crate) sheets: Vec<String>,
}

/// Why a workbook gives no table. Each message ends with its remedy, or [`WorkbookError::is_damaged`] holds.
#[derive(Debug, thiserror::Error)]
pub enum WorkbookError {
    #[error(transparent)]
    Excel(#[from] calamine::Error),
    #[error(transparent)]
    Zip(#[from] zip::result::ZipError),
    #[error(transparent)]
    Xml(#[from] xml::XmlError),
    #[error(transparent)]
    Io(#[from] std::io::Error),
    #[error("the sheet {sheet:?} is larger than any list of users; copy the users into a new workbook")]
    TooLarge { sheet: String },
    #[error("the workbook has no visible cells; check that this is the right file")]
    Empty,
    #[error("only the hidden sheet {sheet:?} has users; if it is the right one, make it visible or name it (--sheet)")]
    OnlyHidden { sheet: String },
    #[error("there is no such sheet; name one of {sheets:?}")]
    NoSuchSheet { sheets: Vec<String> },
}

impl WorkbookError {
    /// Whether the file is damaged, encrypted, or no workbook.
    pub(crate) fn is_damaged(&self) -> bool {
        matches!(self, Self::Excel(_) | Self::Zip(_) | Self::Xml(_) | Self::Io(_))
    }
}

/// Finds the users of a workbook: those of the sheet `wanted`, or else of the first visible sheet that has some.
pub(crate) fn users_of(mut file: impl Read + Seek, wanted: Option<&str>) -> Result<UsersSheet, WorkbookError> {
    let mut choice = Choice::new(wanted);
    let mut found = |sheet: Sheet| choice.consider(&sheet);
    let mut magic = [0; 2];
    file.read_exact(&mut magic)?;
    file.rewind()?;
    if magic != *b"PK" {
        excel::read_xls(file, &mut found)?;
        return choice.finish();
    }
    let mut archive = ZipArchive::new(file)?;
    if archive.index_for_name("content.xml").is_some() {
        open_document::read(archive.by_name("content.xml")?, &mut found)?;
    } else if archive.index_for_name("xl/workbook.bin").is_some() {
        excel::read_xlsb(archive.into_inner(), &mut found)?;
    } else {
        excel::read_xlsx(archive, &mut found)?;
    }
    choice.finish()
}

/// Finds the users in `content.xml` of a LibreOffice workbook, for the fuzzer.
pub fn users_of_open_document(xml: &[u8]) -> Result<UsersSheet, WorkbookError> {
    let mut choice = Choice::new(None);
    open_document::read(xml, &mut |sheet| choice.consider(&sheet))?;
    choice.finish()
}

/// Receives the sheets of a workbook in order.
type Found<'f> = &'f mut dyn FnMut(Sheet) -> Result<(), WorkbookError>;

/// Chooses a sheet. Only the table of the best one stays in memory.
struct Choice<'w> {
    wanted: Option<&'w str>,
    sheets: Vec<Summary>,
    best: Option<(usize, SheetTable)>,
}

/// The facts about one sheet by which the sheet to import is chosen.
struct Summary {
    name: String,
    is_hidden: bool,
    content: Content,
}

impl Summary {
    fn why_not_read(&self) -> &'static str {
        if self.is_hidden {
            return "it is hidden";
        }
        match self.content {
            Content::Users | Content::Extensions => "it has users too; choose it to import them (--sheet)",
            Content::SomeColumns => "it has no rows below the columns `sip` and `line`",
            _ => "it does not have the columns of users",
        }
    }
}

impl<'w> Choice<'w> {
    fn new(wanted: Option<&'w str>) -> Self {
        Self { wanted, sheets: Vec::new(), best: None }
    }

    fn consider(&mut self, sheet: &Sheet) -> Result<(), WorkbookError> {
        let header = sheet.header()?;
        let is_better = match self.wanted {
            Some(wanted) => self.best.is_none() && sheet.name.trim().to_lowercase() == wanted.trim().to_lowercase(),
            None => {
                let best = self.best.as_ref().map_or(Content::Nothing, |(at, _)| self.sheets[*at].content);
                !sheet.is_hidden && header.content > best
            }
        };
        if is_better {
            self.best = Some((self.sheets.len(), sheet.table(&header)?));
        }
        self.sheets.push(Summary { name: sheet.name.clone(), is_hidden: sheet.is_hidden, content: header.content });
        Ok(())
    }

    fn finish(self) -> Result<UsersSheet, WorkbookError> {
        let Self { wanted, sheets, best } = self;
        let has_visible_users = sheets.iter().any(|sheet| sheet.content == Content::Users && !sheet.is_hidden);
        if wanted.is_none()
            && !has_visible_users
            && let Some(hidden) = sheets.iter().find(|sheet| sheet.content == Content::Users)
        {
            return Err(WorkbookError::OnlyHidden { sheet: hidden.name.clone() });
        }
        let Some((at, SheetTable { text, notes: of_cells })) = best else {
            let sheets = sheets.into_iter().map(|sheet| sheet.name).collect();
            return Err(if wanted.is_some() { WorkbookError::NoSuchSheet { sheets } } else { WorkbookError::Empty });
        };

        let mut names = vec![sheets[at].name.clone()];
        let mut notes = vec![format!("The sheet {:?} is read.", sheets[at].name)];
        notes.extend(of_cells);
        let mut has_rival = false;
        for (n, other) in sheets.iter().enumerate() {
            if n == at || other.content == Content::Nothing {
                continue;
            }
            names.push(other.name.clone());
            notes.push(format!("The sheet {:?} is not read: {}.", other.name, other.why_not_read()));
            has_rival |= other.content >= Content::Extensions && !other.is_hidden;
        }
        Ok(UsersSheet { table: text, notes, is_ambiguous: wanted.is_none() && has_rival, sheets: names })
    }
}

#[cfg(test)]
mod tests {
    use std::io::Cursor;

    use super::*;
    use crate::files::import;

    #[test]
    fn the_users_of_a_workbook_are_read_and_a_faulty_row_has_its_number() {
        let file = Cursor::new(include_bytes!("../../../../tests/samples/users/workbook.xlsx"));
        let read = import("users.csv", users_of(file, None).unwrap().table.as_bytes(), 100);
        let [(alice, person)] = &read.users[..] else { panic!("{read:?}") };
        assert_eq!((alice.device.as_str(), person.name.as_str()), ("5101", "Weiß, \"Zoë\""));
        let faults: Vec<_> =
            read.diagnostics.iter().map(|diagnostic| (diagnostic.line, diagnostic.key.as_str())).collect();
        assert_eq!(faults, [(Some(5), "entry"), (Some(5), "sip")]);
    }

    #[test]
    fn a_broken_workbook_has_its_reason() {
        for bytes in [&b"PK\x03\x04 and nothing more"[..], b"\xd0\xcf\x11\xe0 and nothing more"] {
            assert!(users_of(Cursor::new(bytes), None).unwrap_err().is_damaged());
        }
    }
}
