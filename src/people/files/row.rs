//! An entry with its place in the configuration or in a file.

use std::collections::BTreeSet;
use std::sync::Arc;

use lyncpin_config::{Diagnostic, Lines, Severity, UserEntry};
use lyncpin_core::numbers::tel::Tel;
use lyncpin_core::people::user_index::{Appearance, Fault, user_hash};
use lyncpin_core::people::user_list::Person;
use serde::{Deserialize, Serialize};

use super::completion::unused_address;
use super::person::short;
use super::spreadsheet::{Damage, has_lost_letters, has_lost_zeros, is_error_value};
use super::visible;
use crate::identity::Description;

/// The fields of an entry that a diagnostic can name.
const FIELDS: [&str; 5] = ["sip", "line", "device", "partition", "system"];

/// The place of an entry.
#[derive(Clone, Debug)]
pub(super) enum Place {
    /// A `[[user]]` table: of the configuration (`file` is `None`) or of a TOML file.
    /// `lines`: that of the table, then those of [`FIELDS`]; 0: unknown.
    Table { file: Option<Arc<str>>, index: u32, lines: [u32; 1 + FIELDS.len()] },
    /// A line of a CSV file, with the field number of each column.
    Line { file: Arc<str>, line: usize, columns: Arc<[(&'static str, usize)]> },
}

/// A cell with one of these has a typed remark, as in `5101 (old)` or `1042?`.
pub(super) const REMARK_SIGNS: [char; 2] = ['(', '?'];

/// The optional columns that a file does not have. Their values in the entry are only defaults.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Absent {
    pub address: bool,
    pub line: bool,
    pub licensed: bool,
    pub partition: bool,
    pub system: bool,
    /// An empty cell counts as absent too.
    #[serde(default)]
    pub status: bool,
    #[serde(default = "is_absent_by_default")]
    pub department: bool,
    #[serde(default = "is_absent_by_default")]
    pub title: bool,
    #[serde(default = "is_absent_by_default")]
    pub mobile: bool,
}

fn is_absent_by_default() -> bool {
    true
}

/// An entry as a file states it.
#[derive(Clone, Debug)]
pub(super) struct Row {
    pub appearance: Appearance,
    pub person: Person,
    pub employee_id: Option<String>,
    /// The file marks this person as disabled. The entry may be incomplete.
    pub is_disabled: bool,
    /// Why the row cannot be used, if its entry does not show that.
    pub fault: Option<Box<Diagnostic>>,
    /// The cell of this row, counted from 1, in which the file ends without a line break.
    pub open_cell: Option<usize>,
    pub absent: Absent,
    pub place: Place,
}

/// Tables and lines of a file before the part that was parsed.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Offset {
    pub tables: usize,
    pub lines: usize,
}

/// The `lines` of [`Place::Table`] for the table with this index.
fn table_lines(lines: &Lines, index: usize, offset: Offset) -> [u32; 1 + FIELDS.len()] {
    let mut found = [0; 1 + FIELDS.len()];
    for (at, field) in std::iter::once("").chain(FIELDS).enumerate() {
        if let Some(line) = lines.of(&format!("user[{index}].{field}")) {
            found[at] = (line + offset.lines) as u32;
        }
    }
    found
}

fn person_text(text: &Option<String>) -> String {
    short(text.as_deref().unwrap_or_default().trim())
}

impl Row {
    /// The `[[user]]` tables of a text, whose keys have these `lines`.
    pub fn from_tables(users: &[UserEntry], file: Option<&Arc<str>>, lines: &Lines, offset: Offset) -> Vec<Self> {
        let mut rows = Vec::with_capacity(users.len());
        for (n, user) in users.iter().enumerate() {
            let own_lines = table_lines(lines, n, offset);
            rows.push(Self {
                appearance: Appearance {
                    sip: visible(&user.sip).trim().to_owned(),
                    line: visible(&user.line).trim().to_owned(),
                    device: visible(&user.device).trim().to_owned(),
                    partition: user.partition.as_deref().map(|partition| partition.trim().to_owned()),
                    licensed: user.licensed,
                    system: user.system.clone(),
                },
                person: Person {
                    name: person_text(&user.name),
                    department: person_text(&user.department),
                    title: person_text(&user.title),
                    mail: person_text(&user.mail),
                    mobile: String::new(),
                },
                employee_id: None,
                is_disabled: false,
                fault: None,
                open_cell: None,
                absent: Absent {
                    address: false,
                    line: false,
                    licensed: !lines.has(&format!("user[{n}].licensed")),
                    partition: user.partition.is_none(),
                    system: user.system.is_none(),
                    status: true,
                    department: user.department.is_none(),
                    title: user.title.is_none(),
                    mobile: true,
                },
                place: Place::Table { file: file.cloned(), index: (n + offset.tables) as u32, lines: own_lines },
            });
        }
        rows
    }

    pub fn describe(&self) -> Description {
        Description { employee_id: self.employee_id.clone(), ..Description::new(&self.appearance, &self.person) }
    }

    /// The line on which the entry begins.
    pub fn line(&self) -> Option<usize> {
        match &self.place {
            Place::Table { lines, .. } => Some(lines[0] as usize).filter(|line| *line > 0),
            Place::Line { line, .. } => Some(*line),
        }
    }

    /// Fills in the diagnostic's key, file, line and column. `field` is `None` for the entry as a whole.
    pub fn locate(&self, diagnostic: Diagnostic, field: Option<&str>) -> Diagnostic {
        match &self.place {
            Place::Table { file, index, lines } => {
                let key = match field {
                    Some(field) => format!("user[{index}].{field}"),
                    None => format!("user[{index}]"),
                };
                let at = FIELDS.iter().position(|name| Some(*name) == field).map_or(0, |at| at + 1);
                let line = Some(lines[at] as usize).filter(|line| *line > 0);
                Diagnostic { file: file.as_deref().map(str::to_owned), line, key, ..diagnostic }
            }
            Place::Line { file, line, columns } => {
                let column = columns.iter().find(|(name, _)| Some(*name) == field).map(|(_, column)| *column);
                let key = field.unwrap_or("entry").to_owned();
                Diagnostic { file: Some(file.to_string()), line: Some(*line), column, key, ..diagnostic }
            }
        }
    }

    /// `user[3]` or `users.csv line 17`, for the text of another entry's diagnostic.
    pub fn name(&self) -> String {
        match &self.place {
            Place::Table { file, index, .. } => {
                let file = file.as_deref().map(|file| format!("{file} ")).unwrap_or_default();
                match self.line() {
                    Some(line) => format!("{file}line {line}"),
                    None => format!("{file}user[{index}]"),
                }
            }
            Place::Line { file, line, .. } => format!("{file} line {line}"),
        }
    }

    fn field(&self, name: &str) -> &str {
        match name {
            "sip" => &self.appearance.sip,
            "line" => &self.appearance.line,
            "device" => &self.appearance.device,
            "system" => self.appearance.system.as_deref().unwrap_or_default(),
            _ => self.appearance.partition.as_deref().unwrap_or_default(),
        }
    }

    /// Describes a fault of this entry for the administrator. `first` is the entry that a duplicate repeats.
    pub fn diagnostic(&self, fault: &Fault, first: Option<&Row>) -> Diagnostic {
        const ENTER_LINE: &str = "enter the number as in Lync, such as tel:+14255550101;ext=5101";
        let (rule, allowed, hint) = match fault {
            Fault::Sip => {
                ("sip_address", "this is not a SIP address".to_owned(), "enter an address such as alice@contoso.com")
            }
            Fault::LineScheme if self.appearance.line.is_empty() => (
                "line_uri",
                "the number is missing".to_owned(),
                "enter the phone's number; for a Lync user as in Lync, such as tel:+14255550101;ext=5101",
            ),
            Fault::LineScheme => ("line_uri", "a Line URI begins with tel: or sip:".to_owned(), ENTER_LINE),
            Fault::Line(error) => ("line_uri", format!("the Line URI {error}"), ENTER_LINE),
            Fault::DeviceEmpty => (
                "no_device",
                "the phone is missing".to_owned(),
                "enter its name in the phone system, such as 5101 or SEP001122334455",
            ),
            Fault::TooLong { .. } => ("too_long", format!("the text {fault}"), "shorten it"),
            Fault::Duplicate { .. } => {
                let first = first.map(Row::name).unwrap_or_default();
                ("user_twice", format!("{first} has the same user, line and device"), "remove one of the two")
            }
            Fault::TooMany => {
                ("too_many_users", format!("this entry {fault}"), "distribute the users over several pairs")
            }
        };

        // If a spreadsheet has changed the value, the message names that cause.
        let written = fault.field().map(|field| self.field(field)).unwrap_or_default();
        let number = written.trim_start_matches("tel:");
        let is_bare_number = !number.is_empty() && number.bytes().all(|b| b.is_ascii_digit());
        let (allowed, hint) = match (fault, Damage::find_in_text(number)) {
            (Fault::Sip | Fault::LineScheme | Fault::Line(_), Some(damage)) => (damage.to_string(), damage.remedy()),
            (Fault::LineScheme, None) if is_bare_number => (
                allowed,
                "enter the number as in Lync, such as tel:+14255550101;ext=5101. In a spreadsheet, format the column as text",
            ),
            _ => (allowed, hint),
        };

        let diagnostic = Diagnostic::fault(rule, "").allowed(allowed).remedy(hint);
        let diagnostic = match fault.field() {
            Some(field) => diagnostic.value(format!("{:?}", self.field(field))),
            None => diagnostic.value(format!("{} {} {}", self.field("sip"), self.field("line"), self.field("device"))),
        };
        self.locate(diagnostic, fault.field())
    }

    /// The faults of an entry that is new to the list. A line break counts here, although stored entries may have one.
    pub fn faults(&self) -> Vec<Diagnostic> {
        let faults: Vec<Fault> = self.appearance.faults().collect();
        let mut diagnostics: Vec<Diagnostic> = faults.iter().map(|fault| self.diagnostic(fault, None)).collect();
        for field in FIELDS {
            let is_reported = faults.iter().any(|fault| fault.field() == Some(field));
            if !is_reported {
                diagnostics.extend(self.control_character(field));
            }
        }
        diagnostics
    }

    /// Why this row of a file is skipped. It is only a warning if the row lacks nothing but a usable phone.
    pub fn unusable(&self) -> Option<Diagnostic> {
        if let Some(diagnostic) = self.fault.as_deref().cloned().or_else(|| self.damaged_device()) {
            return Some(diagnostic);
        }
        let Appearance { line, device, .. } = &self.appearance;
        // A line that is made from the phone has no cell of its own.
        if (self.absent.line && line.is_empty()) || !device.contains(char::is_alphanumeric) {
            let remedy = "enter the extension; if this is the phone's name, give its number in a column `line`";
            return Some(self.device_warning("no_number", "this is not a number".to_owned(), remedy));
        }
        let fault = self.faults().into_iter().next()?;
        let is_of_phone = fault.key.ends_with("line") || fault.key.ends_with("device");
        Some(if is_of_phone { Diagnostic { severity: Severity::Warning, ..fault } } else { fault })
    }

    /// Leaves only the cells that can show whose row this is. A remark in the phone's cell often fills further ones.
    pub fn clear_unusable_keys(&mut self) {
        for cell in [&mut self.person.name, &mut self.person.mail] {
            if is_error_value(cell) || *cell == self.appearance.device {
                cell.clear();
            }
        }
        if user_hash(&self.appearance.sip).is_none() {
            self.appearance.sip = unused_address(&self.person.name, &self.appearance, &mut BTreeSet::new());
            self.absent.address = true;
        }
    }

    fn control_character(&self, field: &str) -> Option<Diagnostic> {
        let value = self.field(field);
        if !value.contains(char::is_control) {
            return None;
        }
        let diagnostic = Diagnostic::fault("control_character", "").value(format!("{value:?}"));
        let diagnostic = diagnostic.allowed("the text has a line break or another control character");
        Some(self.locate(diagnostic.remedy("write it in one line"), Some(field)))
    }

    /// Warns if a program has damaged a value of a row that is used.
    pub fn damage(&self) -> Option<Diagnostic> {
        if let Some(diagnostic) = self.damaged_device().or_else(|| self.lost_zeros()).or_else(|| self.lost_letters()) {
            return Some(diagnostic);
        }
        let diagnostic = FIELDS.into_iter().find_map(|field| self.control_character(field))?;
        Some(Diagnostic { severity: Severity::Warning, ..diagnostic })
    }

    fn lost_letters(&self) -> Option<Diagnostic> {
        // After the host, `?` begins the headers of a SIP URI.
        let user = self.appearance.sip.split_inclusive('@').next().unwrap_or_default();
        let of_entry = [("sip", user), ("device", self.field("device")), ("partition", self.field("partition"))];
        let of_person = ["name", "department", "title", "mail"].into_iter().zip(self.person.texts());
        let (field, text) = of_entry.into_iter().chain(of_person).find(|(_, text)| has_lost_letters(text))?;

        let value = if field == "sip" { self.field(field) } else { text };
        let diagnostic = Diagnostic::warning("letters_lost", "").value(format!("{value:?}"));
        let diagnostic =
            diagnostic.allowed("letters such as ö were lost, because the file was saved in the wrong encoding");
        let hint = "export it again as UTF-8 (PowerShell: Export-Csv -Encoding UTF8; Excel: \"CSV UTF-8\")";
        Some(self.locate(diagnostic.remedy(hint), Some(field)))
    }

    /// Warns if the phone's name is what a spreadsheet makes of a number or of a failed formula.
    fn damaged_device(&self) -> Option<Diagnostic> {
        let damage = Damage::find_in_device(&self.appearance.device)?;
        Some(self.device_warning(damage.rule(), damage.to_string(), damage.remedy()))
    }

    fn lost_zeros(&self) -> Option<Diagnostic> {
        let ext = Tel::parse(&self.appearance.line).ok()?.ext?;
        if !has_lost_zeros(&self.appearance.device, &ext) {
            return None;
        }
        let allowed = format!("the line has the extension {ext}; a spreadsheet drops zeros in front of a number");
        let hint = "format the column as text in the spreadsheet, enter the value again, then save";
        Some(self.device_warning("number_changed", allowed, hint))
    }

    fn device_warning(&self, rule: &'static str, allowed: String, hint: &str) -> Diagnostic {
        let diagnostic = Diagnostic::warning(rule, "").value(format!("{:?}", self.appearance.device)).allowed(allowed);
        self.locate(diagnostic.remedy(hint), Some("device"))
    }
}
