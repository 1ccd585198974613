//! The columns of all tables of people: the users file, an import, and the contacts file.
//!
//! They have their names in Lync, Active Directory, Cisco CUCM, FreePBX, Google Contacts and Google Workspace, and in
//! Outlook in English, German, French, Spanish and Japanese.

use std::ops::Range;

use lyncpin_config::Diagnostic;

use super::employee_id;
use super::records::Record;
use super::spreadsheet::Damage;
use super::table::{Column, Table, folded};

/// A column of the users file. A similar name is reported as misspelt.
const fn own(name: &'static str, aliases: &'static [&'static str]) -> Column {
    Column { name, aliases, is_required: false }
}

/// Any other column. `site` is no misspelt `title`, and `Photo` no misspelt `phone`.
const fn column(aliases: &'static [&'static str]) -> Column {
    own("", aliases)
}

/// In the order of the constants below.
#[rustfmt::skip]
pub(super) const COLUMNS: [Column; HIRED_ON + 1] = [
    own("sip", &["sipaddress", "msrtcsipprimaryuseraddress"]),
    own("line", &["lineuri", "msrtcsipline"]),
    own("device", &["Device Name"]),
    own("partition", &[]),
    own("licensed", &[]),
    own("system", &["Phone System"]),
    column(&["Enabled", "msRTCSIP-UserEnabled"]),
    column(&["RemoteCallControlTelephonyEnabled"]),
    column(&[
        "Extension", "Ext", "Extension Number", "Directory Number", "ipPhone", "Durchwahl", "Nebenstelle", "Poste",
        "Interno", "内線", "内線番号", "Work Extension", "Phone Extension", "Work Ext", "Extn",
        "Work Phone Extension", "Office Extension", "Telephone Extension", "Desk Extension", "Phone Ext",
    ]),
    column(&["Directory Number 1", "Primary Extension 1", "Primary Extension"]),
    column(&["Route Partition 1"]),
    // Names.
    column(&["Display Name"]),
    column(&["Full Name", "Anzeigename", "Nom complet", "Nombre completo", "氏名"]),
    column(&["Name", "Employee Name", "Staff Name", "Worker Name", "Legal Name", "Mitarbeitername"]),
    column(&["Alerting Name 1"]),
    column(&["Display 1"]),
    column(&["Line Text Label 1"]),
    column(&["Description"]),
    column(&[
        "First Name", "Given Name", "First Name [Required]", "Forename", "Vorname", "Prénom", "Nombre", "名",
        "Legal First Name",
    ]),
    column(&[
        "Last Name", "Surname", "Family Name", "Last Name [Required]", "Nachname", "Familienname", "Nom de famille",
        "Nom", "Apellidos", "Apellido", "姓", "Legal Last Name",
    ]),
    column(&["sn"]),
    // Details.
    column(&[
        "Company", "Company Name", "Organization", "Organisation", "Organization Name", "Organization 1 - Name",
        "Firma", "Société", "Organización", "Compañía", "Empresa", "会社名",
    ]),
    column(&[
        "Department", "Organization Department", "Organization 1 - Department", "Abteilung", "Departamento", "部署",
        "Service",
    ]),
    column(&[
        "Job Title", "Position", "Organization Title", "Organization 1 - Title", "Employee Title", "Fonction", "Puesto",
        "役職",
    ]),
    column(&["Title", "Titre"]),
    column(&[
        "Mail", "E-mail", "E-mail Address", "WindowsEmailAddress", "E-Mail-Adresse", "voicemail_email", "Mail ID",
        "E-mail 1 - Value", "Email Address [Required]", "Adresse de messagerie", "Dirección de correo electrónico",
        "電子メール アドレス", "Work Email", "Work Email Address", "Business Email", "Company Email", "Employee Email",
        "Email - Work", "Primary Work Email", "Primary Email", "E-Mail geschäftlich",
    ]),
    // Telephone numbers. The first one that a person has is that of the desk.
    column(&[
        "Phone", "Business Phone", "Work Phone", "Office Phone", "Telephone Number", "Telephone", "Phone Number",
        "Telefon geschäftlich", "Telefon", "Telefonnummer", "Téléphone (bureau)", "Teléfono del trabajo", "Teléfono",
        "会社電話", "電話番号", "Tel", "Rufnummer", "Phone 1", "Telefon 1",
    ]),
    column(&[
        "Phone 2", "Business Phone 2", "Telefon geschäftlich 2", "Téléphone 2 (bureau)", "Teléfono del trabajo 2",
        "会社電話 2", "Telefon 2",
    ]),
    column(&[
        "Company Main Phone", "Telefon Firma", "Téléphone société", "Número de centralita de la organización",
        "会社代表電話",
    ]),
    column(&["Primary Phone", "Haupttelefon", "Téléphone principal", "Teléfono principal", "通常の電話"]),
    column(&[
        "Mobile", "Mobile Phone", "Mobile Number", "Cell Phone", "Mobiltelefon", "Mobil", "Handy", "Tél. mobile",
        "Téléphone mobile", "Portable", "Teléfono móvil", "Móvil", "携帯電話",
    ]),
    column(&["Mobile Phone 2", "Mobiltelefon 2"]),
    column(&[
        "Home Phone", "Home Number", "Telefon privat", "Téléphone (domicile)", "Teléfono particular", "Particular",
        "自宅電話",
    ]),
    column(&["Home Phone 2", "Telefon privat 2", "Téléphone 2 (domicile)", "Número particular 2", "自宅電話 2"]),
    column(&["Other Phone", "Weiteres Telefon", "Téléphone (autre)", "Otro teléfono", "その他の電話"]),
    column(&["Car Phone", "Autotelefon", "Téléphone (voiture)", "Teléfono del coche", "自動車電話"]),
    column(&["Phone 1 - Value"]),
    column(&["Phone 2 - Value"]),
    column(&["Phone 3 - Value"]),
    column(&["Phone 4 - Value"]),
    column(&["Phone 1 - Label", "Phone 1 - Type"]),
    column(&["Phone 2 - Label", "Phone 2 - Type"]),
    column(&["Phone 3 - Label", "Phone 3 - Type"]),
    column(&["Phone 4 - Label", "Phone 4 - Type"]),
    // The person's account.
    column(&[
        "Employee ID", "Employee Number", "Employee No", "Personnel Number", "Staff ID", "Staff Number", "Worker ID",
        "Personalnummer", "Personalnr", "Pers.-Nr.", "Mitarbeiternummer", "Matricule", "Número de empleado", "社員番号",
    ]),
    column(&["objectGUID", "Guid", "Object ID", "entryUUID", "UUID", "id"]),
    column(&["Account Enabled", "Is Enabled", "Active", "Is Active", "Activated", "Aktiv", "Aktiviert", "Actif", "Activo"]),
    column(&[
        "Disabled", "Account Disabled", "Is Disabled", "Suspended", "Inactive", "Block credential", "Deaktiviert",
        "Deactivated", "Is Inactive", "Inaktiv", "Archived",
    ]),
    column(&[
        "Account Status", "User Status", "Employee Status", "Employment Status", "Status [READ ONLY]", "Status",
        "Worker Status", "Position Status", "Emp. Status",
    ]),
    column(&[
        "Termination Date", "Date of Termination", "Date Terminated", "Terminated On", "Term Date", "Leaving Date",
        "Date of Leaving", "Date Left", "Left On", "Exit Date", "Separation Date", "Departure Date",
        "Employment End Date", "Last Day", "Last Working Day", "Last Day of Work", "Last Day Worked", "End Date",
        "Austrittsdatum", "Austritt", "Ausgeschieden am", "Date de sortie", "Fecha de baja", "退職日", "退職年月日",
    ]),
    column(&[
        "Terminated", "Is Terminated", "Termination", "Termination Flag", "Left", "Has Left", "Left Company",
        "Left the Company", "Leaver", "Is Leaver", "Former Employee", "Ex-Employee", "Separated", "Departed", "Exited",
        "Offboarded", "Resigned", "Retired", "Ausgeschieden", "Ausgetreten", "退職", "退職済", "退職済み",
    ]),
    column(&[
        "Rehire Date", "Most Recent Hire Date", "Hire Date", "Date of Hire", "Start Date", "Wiedereintritt",
        "Eintrittsdatum", "Eintritt", "Date d'entrée", "Fecha de alta", "入社日",
    ]),
];
pub(super) const SIP: usize = 0;
pub(super) const LINE: usize = 1;
pub(super) const DEVICE: usize = 2;
pub(super) const PARTITION: usize = 3;
pub(super) const LICENSED: usize = 4;
pub(super) const SYSTEM: usize = 5;
pub(super) const ENABLED: usize = 6;
pub(super) const CONTROLLED: usize = 7;
pub(super) const EXTENSION: usize = 8;
/// Its headings from this position on are those of HR exports, in which some people have only a direct number.
pub(super) const EXTENSION_OF_HR: usize = 11;
pub(super) const CUCM_LINE: usize = 9;
pub(super) const CUCM_PARTITION: usize = 10;
pub(super) const DISPLAY_NAME: usize = 11;
pub(super) const FULL_NAME: usize = 12;
/// A whole name, or the part that has no column of its own. In an export of Lync, it is the name of the account.
pub(super) const NAME: usize = 13;
/// The texts of a phone at CUCM, whose export has no other name.
pub(super) const CUCM_LABELS: Range<usize> = 14..18;
pub(super) const FIRST_NAME: usize = 18;
pub(super) const LAST_NAME: usize = 19;
/// The last name in LDAP, but a serial number in a list of phones.
pub(super) const SN: usize = 20;
pub(super) const COMPANY: usize = 21;
pub(super) const DEPARTMENT: usize = 22;
pub(super) const JOB_TITLE: usize = 23;
/// In Outlook this is "Dr.", so the job title counts first.
pub(super) const TITLE: usize = 24;
pub(super) const MAIL: usize = 25;
pub(super) const WORK_PHONE: usize = 26;
pub(super) const WORK_PHONE_2: usize = 27;
pub(super) const MOBILE: usize = 30;
pub(super) const MOBILE_2: usize = 31;
pub(super) const HOME_PHONE: usize = 32;
pub(super) const HOME_PHONE_2: usize = 33;
pub(super) const OTHER_PHONE: usize = 34;
pub(super) const PHONES: Range<usize> = 26..40;
/// Google's numbers. The columns of their labels follow.
pub(super) const LABELLED_PHONES: Range<usize> = 36..40;
pub(super) const EMPLOYEE_ID: usize = 44;
pub(super) const GUID: usize = 45;
pub(super) const ACCOUNT_ENABLED: usize = 46;
pub(super) const ACCOUNT_DISABLED: usize = 47;
pub(super) const STATUS: usize = 48;
pub(super) const LEFT_ON: usize = 49;
/// Its cells are `Yes` and `No`, or dates.
pub(super) const HAS_LEFT: usize = 50;
/// A person who was hired again may still have the former date of leaving.
pub(super) const HIRED_ON: usize = 51;

pub const SIP_COLUMN: Column = Column { is_required: true, ..COLUMNS[SIP] };
pub const LINE_COLUMN: Column = Column { is_required: true, ..COLUMNS[LINE] };

/// The same columns for a users file, which needs addresses and lines.
pub(super) const OF_USERS_FILE: [Column; COLUMNS.len()] = {
    let mut columns = COLUMNS;
    columns[SIP] = SIP_COLUMN;
    columns[LINE] = LINE_COLUMN;
    columns
};

/// Decides about the columns whose meaning depends on the others.
pub(super) fn resolve_ambiguous(table: &mut Table<'_>) {
    if !table.has(CUCM_LINE) {
        for label in CUCM_LABELS {
            table.set_field(label, None);
        }
    }
    if !table.has(LAST_NAME) && (table.has(FIRST_NAME) || !table.has(NAME)) {
        table.set_field(LAST_NAME, table.field(SN));
    }
    employee_id::choose_column(table);
}

/// The values of a cell, into which Google puts several.
pub(super) fn values(cell: &str) -> impl Iterator<Item = &str> {
    cell.split(":::").map(str::trim).filter(|value| !value.is_empty())
}

/// Whether Google's label of a number, such as `Work Fax`, has this word in lower case.
pub(super) fn is_labelled(record: &Record, table: &Table<'_>, phone: usize, word: &str) -> bool {
    LABELLED_PHONES.contains(&phone) && table.value(record, phone + LABELLED_PHONES.len()).to_lowercase().contains(word)
}

/// Parts of folded names.
const PREFIX_NAMES: [&str; 7] = ["areacode", "countrycode", "dialcode", "vorwahl", "indicatif", "prefijo", "市外局番"];
const FAX_NAMES: [&str; 2] = ["fax", "telecopie"];
/// A postcode has fewer digits.
const NUMBER_DIGITS_MIN: usize = 7;

/// The columns that no field of a contact uses, without those of fax numbers. They are counted from 0.
pub(super) struct UnreadColumns {
    prefixes: Vec<usize>,
    /// Those without a warning so far.
    others: Vec<usize>,
}

impl UnreadColumns {
    pub fn new(table: &Table<'_>) -> Self {
        let read = Vec::from_iter((0..COLUMNS.len()).filter_map(|column| table.field(column)));
        let mut prefixes = Vec::new();
        let mut others = Vec::new();
        for (field, name) in table.header.iter().enumerate() {
            if read.contains(&field) || is_named(name, &FAX_NAMES) {
                continue;
            }
            if is_named(name, &PREFIX_NAMES) {
                prefixes.push(field);
            } else {
                others.push(field);
            }
        }
        Self { prefixes, others }
    }

    /// Whether this row has an area code or country code in a cell of its own.
    pub fn has_prefix(&self, record: &Record) -> bool {
        self.prefixes.iter().filter_map(|field| record.fields.get(*field)).any(|cell| digits(cell) > 0)
    }

    /// Warns of each column whose first number is in this row.
    pub fn warnings(&mut self, record: &Record, table: &Table<'_>) -> Vec<Diagnostic> {
        let has_number = |field: &mut usize| record.fields.get(*field).is_some_and(|cell| is_like_a_number(cell));
        let mut warnings = Vec::new();
        for field in self.others.extract_if(.., has_number) {
            let warning = Diagnostic::warning("contact_column", "header")
                .at(Some(record.line))
                .value(format!("{:?}", table.header[field]))
                .allowed("this column is not read, but seems to have numbers")
                .remedy("rename it to `phone 2`, `mobile` or `other phone`, or choose it in an import (--columns)");
            warnings.push(warning);
        }
        warnings
    }
}

fn is_named(name: &str, parts: &[&str]) -> bool {
    let name = folded(name);
    parts.iter().any(|part| name.contains(part))
}

fn digits(cell: &str) -> usize {
    cell.bytes().filter(u8::is_ascii_digit).count()
}

fn is_like_a_number(cell: &str) -> bool {
    cell.chars().all(|c| c.is_ascii_digit() || "+-/(). ".contains(c))
        && digits(cell) >= NUMBER_DIGITS_MIN
        && Damage::find_in_text(cell).is_none()
}
