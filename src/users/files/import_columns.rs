//! Which column of an imported table fills which field: guessed from the header, or chosen by the administrator.

use lyncpin_proto::config::Problem;
use lyncpin_proto::machine::user_list::PERSON_CHARS_MAX;
use serde::Deserialize;

use super::csv::{
    ACCOUNT_NAME, COLUMNS, DEPARTMENT, DEVICE, LICENSED, LINE, MAIL, NAME, PARTITION, SIP, SYSTEM, TITLE,
};
use super::table::{Column, Table, folded};

/// Columns that are offered for a choice. An export of FreePBX has about 130.
const OFFERED_MAX: usize = 256;

/// The fields whose column can be chosen.
const FIELDS: [(&str, usize); 10] = [
    ("name", NAME),
    ("device", DEVICE),
    ("mail", MAIL),
    ("department", DEPARTMENT),
    ("title", TITLE),
    ("sip", SIP),
    ("line", LINE),
    ("system", SYSTEM),
    ("partition", PARTITION),
    ("licensed", LICENSED),
];

/// The columns of a list of extensions, as phone systems export it and offices keep it.
#[rustfmt::skip]
const OF_EXTENSIONS: [Column; COLUMNS.len()] = {
    let mut columns = COLUMNS;
    columns[SIP].is_required = false;
    columns[LINE].is_required = false;
    columns[DEVICE].aliases = &[
        "Device Name", "Extension", "Ext", "Extension Number", "Directory Number", "ipPhone", "Durchwahl",
        "Nebenstelle", "Poste", "Interno", "内線", "内線番号",
    ];
    columns[NAME].aliases = &["Display Name", "Full Name", "Anzeigename", "Nom complet", "Nombre completo", "氏名"];
    columns[DEPARTMENT].aliases = &["Department", "Abteilung", "Departamento", "部署"];
    columns[MAIL].aliases =
        &["Mail", "E-Mail", "E-Mail Address", "WindowsEmailAddress", "E-Mail-Adresse", "voicemail_email"];
    columns
};

/// Corrections of the guess: `device=Extension,name=2,mail=`. A column has a name, or a number from 1.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(try_from = "String")]
pub(crate) struct ColumnChoice(Vec<(usize, String)>);

#[derive(Debug, thiserror::Error)]
#[error("{:?} is not FIELD=COLUMN; the fields are {}", .0, field_names())]
pub(crate) struct BadChoice(String);

fn field_names() -> String {
    FIELDS.map(|(name, _)| name).join(", ")
}

impl TryFrom<String> for ColumnChoice {
    type Error = BadChoice;

    fn try_from(text: String) -> Result<Self, BadChoice> {
        let parse = |pair: &str| {
            let (field, column) = pair.split_once('=')?;
            let (_, field) = FIELDS.into_iter().find(|(name, _)| *name == field.trim())?;
            Some((field, column.trim().to_owned()))
        };
        let pairs = text.split_terminator(',').map(|pair| parse(pair).ok_or_else(|| BadChoice(pair.to_owned())));
        pairs.collect::<Result<_, _>>().map(Self)
    }
}

/// A column of the file.
#[derive(Debug)]
pub(crate) struct ImportColumn {
    pub name: String,
    /// The fields that it fills.
    pub fields: Vec<&'static str>,
}

/// The table of an import.
pub(super) struct ImportTable<'t> {
    pub table: Table<'t>,
    /// It is read as a users file is: each row needs an address and a line.
    pub is_users_file: bool,
}

impl<'t> ImportTable<'t> {
    /// Finds the header and guesses the columns.
    pub fn guess(text: &'t str) -> Result<Self, Vec<Problem>> {
        let table = Table::find(text, &COLUMNS)?;
        let is_users_file = match (table.field(SIP), table.field(LINE)) {
            (Some(_), Some(_)) => true,
            (None, None) => false,
            // A misspelt `sip` must not turn Lync's users into people without Lync.
            _ => table.faults(&COLUMNS).iter().any(|fault| fault.rule == "csv_column"),
        };
        let table = if is_users_file { table } else { Table::find_widest(text, &OF_EXTENSIONS)? };
        Ok(Self { table, is_users_file })
    }

    /// Applies the choice. Returns the faults of the header; with one, no row can be read.
    pub fn choose(&mut self, choice: &ColumnChoice) -> Vec<Problem> {
        let table = &mut self.table;
        if self.is_users_file && choice.0.is_empty() {
            return table.faults(&COLUMNS);
        }
        self.is_users_file = false;
        let fault = Problem::fault("csv_header", "header").at(Some(table.line));
        for (field, column) in &choice.0 {
            let position = match column.parse::<usize>() {
                Ok(number) => number.checked_sub(1).filter(|position| *position < table.width()),
                Err(_) if column.is_empty() => None,
                Err(_) => table.header.iter().position(|name| folded(name) == folded(column)),
            };
            if position.is_none() && !column.is_empty() {
                let fault = fault.value(format!("{column:?}")).allowed("the file has no such column");
                return vec![fault.remedy("choose a name of the header, or a column's number")];
            }
            table.set_field(*field, position);
            if *field == NAME {
                table.set_field(ACCOUNT_NAME, None);
            }
        }
        if table.field(DEVICE).is_some() || table.is_alias(LINE) {
            return Vec::new();
        }
        let hint = "choose it (--columns device=NAME). A line above the first user must name the columns";
        vec![fault.allowed("the column with the extensions was not found").remedy(hint)]
    }

    pub fn columns(&self) -> Vec<ImportColumn> {
        let table = &self.table;
        let position_of = |field: usize| {
            if field == NAME { table.field(NAME).or(table.field(ACCOUNT_NAME)) } else { table.field(field) }
        };
        let column = |(position, name): (usize, &String)| {
            let filled = FIELDS.into_iter().filter(|(_, field)| position_of(*field) == Some(position));
            let fields = filled.map(|(field, _)| field).collect();
            ImportColumn { name: name.chars().take(PERSON_CHARS_MAX).collect(), fields }
        };
        table.header.iter().take(OFFERED_MAX).enumerate().map(column).collect()
    }
}
