//! Which column of an imported table fills which field: guessed from the header, or chosen by the administrator.

use std::ops::Range;

use lyncpin_config::Diagnostic;
use lyncpin_core::numbers::dial_plan::DialPlan;
use lyncpin_core::people::user_list::PERSON_CHARS_MAX;
use serde::Deserialize;

use super::columns::{
    ACCOUNT_ENABLED, COLUMNS, CUCM_LABELS, CUCM_LINE, CUCM_PARTITION, DEPARTMENT, DEVICE, DISPLAY_NAME, EMPLOYEE_ID,
    EXTENSION, EXTENSION_OF_HR, FIRST_NAME, FULL_NAME, HAS_LEFT, JOB_TITLE, LABELLED_PHONES, LAST_NAME, LEFT_ON,
    LICENSED, LINE, MAIL, MOBILE, NAME, OF_USERS_FILE, PARTITION, SIP, STATUS, SYSTEM, TITLE, WORK_PHONE,
    resolve_ambiguous,
};
use super::csv::as_users_file;
use super::phone::PhoneColumn;
use super::table::{Table, folded};
use crate::user_list::view::ImportColumnView;

/// Columns that are offered for a choice. An export of FreePBX has about 130, and one of CUCM's phones over 200.
const OFFERED_MAX: usize = 512;

/// The fields whose column can be chosen.
const FIELDS: [(&str, usize); 16] = [
    ("name", NAME),
    ("first_name", FIRST_NAME),
    ("last_name", LAST_NAME),
    ("device", DEVICE),
    ("mail", MAIL),
    ("department", DEPARTMENT),
    ("title", TITLE),
    ("mobile", MOBILE),
    ("sip", SIP),
    ("line", LINE),
    ("system", SYSTEM),
    ("partition", PARTITION),
    ("licensed", LICENSED),
    ("id", EMPLOYEE_ID),
    ("enabled", ACCOUNT_ENABLED),
    ("left_on", LEFT_ON),
];

/// The columns that can fill a field, the best one first.
fn sources(field: usize) -> Range<usize> {
    match field {
        NAME => DISPLAY_NAME..CUCM_LABELS.end,
        TITLE => JOB_TITLE..TITLE + 1,
        ACCOUNT_ENABLED => ACCOUNT_ENABLED..STATUS + 1,
        LEFT_ON => LEFT_ON..HAS_LEFT + 1,
        _ => field..field + 1,
    }
}

/// Corrections of the guess: `device=Extension,name=2,mail=`. A column has a name, or a number from 1.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(try_from = "String")]
pub struct ColumnChoice(Vec<(usize, String)>);

/// A part of a choice that names no field.
#[derive(Debug, thiserror::Error)]
#[error("{pair:?} is not FIELD=COLUMN; the fields are {fields}")]
pub struct BadChoice {
    pair: String,
    fields: String,
}

impl ColumnChoice {
    /// Reads a choice among these fields.
    pub(super) fn parse(text: &str, fields: &[(&str, usize)]) -> Result<Self, BadChoice> {
        let mut choice = Vec::new();
        for pair in text.split_terminator(',') {
            let (name, column) = pair.split_once('=').unwrap_or_default();
            let Some((_, field)) = fields.iter().find(|(known, _)| *known == name.trim()) else {
                let fields = Vec::from_iter(fields.iter().map(|(name, _)| *name)).join(", ");
                return Err(BadChoice { pair: pair.to_owned(), fields });
            };
            choice.push((*field, column.trim().to_owned()));
        }
        Ok(Self(choice))
    }

    /// Makes the table read each chosen field from its column.
    pub(super) fn apply(&self, table: &mut Table<'_>) -> Result<(), Vec<Diagnostic>> {
        let fault = Diagnostic::fault("csv_header", "header").at(Some(table.line));
        for (field, column) in &self.0 {
            let position = match column.parse::<usize>() {
                Ok(number) => number.checked_sub(1).filter(|position| *position < table.width()),
                Err(_) if column.is_empty() => None,
                Err(_) => table.header.iter().position(|name| folded(name) == folded(column)),
            };
            if position.is_none() && !column.is_empty() {
                let fault = fault.value(format!("{column:?}")).allowed("the file has no such column");
                return Err(vec![fault.remedy("choose a name of the header, or a column's number")]);
            }
            for source in sources(*field) {
                table.set_field(source, None);
            }
            table.set_field(*field, position);
        }
        prefer_chosen_names(table, self);
        Ok(())
    }

    fn has(&self, field: usize) -> bool {
        self.0.iter().any(|(chosen, _)| *chosen == field)
    }
}

impl TryFrom<String> for ColumnChoice {
    type Error = BadChoice;

    fn try_from(text: String) -> Result<Self, BadChoice> {
        Self::parse(&text, &FIELDS)
    }
}

/// The table of an import.
pub(super) struct ImportTable<'t> {
    pub table: Table<'t>,
    /// It is read as a users file is: each row needs an address and a line.
    pub is_users_file: bool,
    /// It has telephone numbers, but no column for the phones.
    is_address_book: bool,
    /// Its phones are in a column of extensions that an HR program has named, beside a column of telephone numbers.
    is_hr_export: bool,
}

impl<'t> ImportTable<'t> {
    /// Finds the header and guesses the columns.
    pub fn guess(text: &'t str) -> Result<Self, Vec<Diagnostic>> {
        let table = Table::find(text, &OF_USERS_FILE)?;
        let is_users_file = match (table.field(SIP), table.field(LINE)) {
            (Some(_), Some(_)) => true,
            (None, None) => false,
            // A misspelt `sip` must not turn Lync's users into people without Lync.
            _ => table.faults(&OF_USERS_FILE).iter().any(|fault| fault.rule == "csv_column"),
        };
        if is_users_file {
            return Ok(Self {
                table: as_users_file(table),
                is_users_file,
                is_address_book: false,
                is_hr_export: false,
            });
        }
        let mut table = Table::find_widest(text, &COLUMNS)?;
        resolve_ambiguous(&mut table);
        let phones = [DEVICE, EXTENSION, CUCM_LINE].into_iter().find_map(|column| table.field(column));
        let numbers =
            if table.is_alias(LINE) { None } else { table.field(WORK_PHONE).or(table.field(LABELLED_PHONES.start)) };
        table.set_field(DEVICE, phones.or(numbers));
        let heading = phones.map(|position| folded(&table.header[position]));
        let mut of_hr = COLUMNS[EXTENSION].aliases.iter().skip(EXTENSION_OF_HR);
        let is_hr_export = numbers.is_some() && of_hr.any(|alias| Some(folded(alias)) == heading);
        Ok(Self { table, is_users_file, is_address_book: phones.is_none() && numbers.is_some(), is_hr_export })
    }

    /// Applies the choice. Returns the faults of the header; with one, no row can be read.
    pub fn choose(&mut self, choice: &ColumnChoice) -> Vec<Diagnostic> {
        let table = &mut self.table;
        if self.is_users_file && choice.0.is_empty() {
            return table.faults(&OF_USERS_FILE);
        }
        self.is_users_file = false;
        self.is_address_book &= !choice.has(DEVICE);
        self.is_hr_export &= !choice.has(DEVICE);
        // A `Device Name` of CUCM gives no line. The number gives both, and lets the person choose among the phones.
        if table.has(CUCM_LINE) && !table.has(LINE) && !choice.has(LINE) && !choice.has(DEVICE) {
            table.set_field(DEVICE, table.field(CUCM_LINE));
            table.set_field(PARTITION, table.field(PARTITION).or(table.field(CUCM_PARTITION)));
        }
        if let Err(faults) = choice.apply(table) {
            return faults;
        }
        if table.field(DEVICE).is_some() || table.is_alias(LINE) {
            return Vec::new();
        }
        let fault = Diagnostic::fault("csv_header", "header").at(Some(table.line));
        let hint = "choose it (--columns device=NAME). A line above the first user must name the columns";
        vec![fault.allowed("the column with the extensions was not found").remedy(hint)]
    }

    pub fn phones<'p>(&self, plan: &'p DialPlan) -> PhoneColumn<'p> {
        if self.is_address_book {
            PhoneColumn::WorkNumber(plan)
        } else if self.table.has(CUCM_LINE) && self.table.field(CUCM_LINE) == self.table.field(DEVICE) {
            PhoneColumn::CucmLine
        } else if self.is_hr_export {
            PhoneColumn::ExtensionOrNumber(plan)
        } else {
            PhoneColumn::Device
        }
    }

    pub fn columns(&self) -> Vec<ImportColumnView> {
        offered_columns(&self.table, &FIELDS)
    }
}

/// The columns of a table, each with those of these fields that it fills.
pub(super) fn offered_columns(table: &Table<'_>, fields: &[(&'static str, usize)]) -> Vec<ImportColumnView> {
    let position_of = |field: usize| sources(field).find_map(|source| table.field(source));
    let mut columns = Vec::new();
    for (position, name) in table.header.iter().take(OFFERED_MAX).enumerate() {
        let mut filled = Vec::new();
        for &(label, field) in fields {
            if position_of(field) == Some(position) {
                filled.push(label.to_owned());
            }
        }
        columns.push(ImportColumnView { name: name.chars().take(PERSON_CHARS_MAX).collect(), fields: filled });
    }
    columns
}

/// Ignores a guessed whole name if a part of the name was chosen. `Name` stays while it may be the other part.
fn prefer_chosen_names(table: &mut Table<'_>, choice: &ColumnChoice) {
    let is_part_chosen = [FIRST_NAME, LAST_NAME].into_iter().any(|part| choice.has(part) && table.has(part));
    if is_part_chosen && !choice.has(NAME) {
        table.set_field(DISPLAY_NAME, None);
        table.set_field(FULL_NAME, None);
        if table.has(FIRST_NAME) && table.has(LAST_NAME) {
            table.set_field(NAME, None);
        }
    }
}
