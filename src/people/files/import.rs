//! Reads a file of users that an administrator sends.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;

use lyncpin_config::{Diagnostic, Encoding, sort};
use lyncpin_core::numbers::dial_plan::DialPlan;
use lyncpin_core::people::generated_address::is_generated;
use lyncpin_core::people::user_index::{Appearance, user_hash};
use lyncpin_core::people::user_list::{ListedUser, Person};
use lyncpin_protocol::sip::transaction::fingerprint;
use serde::{Deserialize, Serialize};

use super::columns::SIP;
use super::completion::{complete_line, unused_address};
use super::import_columns::{ColumnChoice, ImportTable};
use super::load::{DIAGNOSTICS_MAX, FAULTS_MAX, from_bytes, remedy_for_too_many, too_many_faults, whole};
use super::row::{Absent, Place, Row};
use super::skipped::{Skipped, mark_nameless};
use super::spreadsheet::is_error_value;
use super::{Decoding, csv};
use crate::identity::Description;
use crate::user_list::view::ImportColumnView;

/// Replaces the phone of a skipped row.
const NO_VALUE: &str = "#N/A";

/// The content of a file of users.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Import {
    /// The valid rows, in order.
    pub users: Vec<(Appearance, Person)>,
    /// In the order of lines. The rows with faults are left out; those with warnings are among the users.
    pub diagnostics: Vec<Diagnostic>,
}

/// A row of a file.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ImportedRow {
    /// Without an id.
    pub user: ListedUser,
    pub employee_id: Option<String>,
    /// The file marks this person as disabled. The row has an address, but may lack a line and a phone.
    pub is_disabled: bool,
    pub absent: Absent,
    pub line: Option<usize>,
    /// The phone's cell of a skipped row. It can show whose row this is.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub skipped_phone: Option<String>,
}

impl ImportedRow {
    pub(crate) fn describe(&self) -> Description {
        Description { employee_id: self.employee_id.clone(), ..Description::from(&self.user) }
    }

    /// Whether the row cannot be used. It then only shows that its person has not left.
    pub(crate) fn is_skipped(&self) -> bool {
        is_error_value(&self.user.appearance.device)
    }
}

/// How a file is read.
pub struct ImportRules<'r> {
    pub bytes_max: usize,
    pub users_max: usize,
    pub encoding: Option<Encoding>,
    pub columns: &'r ColumnChoice,
    /// Turns extensions into lines.
    pub plan: &'r DialPlan,
}

/// The end of `name` selects the format, as for a users file.
pub fn import(name: &str, bytes: &[u8], users_max: usize) -> Import {
    let rules = ImportRules {
        bytes_max: usize::MAX,
        users_max,
        encoding: None,
        columns: &ColumnChoice::default(),
        plan: &DialPlan::default(),
    };
    let (mut rows, diagnostics, _) = import_rows(name, bytes.to_vec(), &rules);
    rows.retain(|row| !row.is_disabled && !row.is_skipped());
    Import { users: rows.into_iter().map(|row| (row.user.appearance, row.user.person)).collect(), diagnostics }
}

/// Imports a file like [`import`]. It holds the text and the rows in memory once, and the text only while it reads.
/// The rows of disabled people come last.
pub(crate) fn import_rows(
    name: &str,
    bytes: Vec<u8>,
    rules: &ImportRules<'_>,
) -> (Vec<ImportedRow>, Vec<Diagnostic>, Vec<ImportColumnView>) {
    let mut columns = Vec::new();
    let read_table = |text: &str, file: &Arc<str>, rows_max: usize, diagnostics_max: usize| {
        let mut found = match ImportTable::guess(text) {
            Ok(found) => found,
            Err(faults) => return (Vec::new(), faults),
        };
        let faults = found.choose(rules.columns);
        columns = found.columns();
        if !faults.is_empty() {
            return (Vec::new(), faults);
        }

        let warning = found.table.field(SIP).is_none().then(without_addresses);
        let phones = found.phones(rules.plan);
        let (mut rows, mut diagnostics) = csv::read_rows(found.table, phones, text, file, rows_max, diagnostics_max);
        if !found.is_users_file {
            mark_nameless(&mut rows);
            give_addresses(&mut rows);
        }
        for row in &mut rows {
            complete(row, found.is_users_file, rules.plan);
        }
        diagnostics.extend(warning);
        (rows, diagnostics)
    };

    let path = Path::new(name);
    let rows_max = rules.users_max.saturating_add(1);
    let decoding = Decoding::of_import(rules.encoding);
    let (rows, diagnostics) = from_bytes(path, bytes, decoding, rules.bytes_max, rows_max, FAULTS_MAX, read_table);
    let (rows, diagnostics) = valid_rows(path, rows, diagnostics, rules.users_max);
    (rows, diagnostics, columns)
}

fn without_addresses() -> Diagnostic {
    Diagnostic::warning("no_addresses", "sip")
        .allowed("no column has sign-in addresses, so new people can use the phone page, but not Lync")
        .remedy("for Lync, choose the column with the SIP addresses (--columns sip=NAME)")
}

/// Generates an address for each person who has none. Rows get the same one if they have the same employee id, or the
/// same name and mail address.
fn give_addresses(rows: &mut [Row]) {
    let generated = rows.iter().map(|row| &row.appearance.sip).filter(|sip| is_generated(sip));
    let mut taken = generated.filter_map(|sip| user_hash(sip)).collect();
    let mut first_rows = BTreeMap::new();
    for at in 0..rows.len() {
        let Row { appearance, person, employee_id, is_disabled, .. } = &rows[at];
        if !appearance.sip.is_empty() {
            continue;
        }
        let key = match employee_id {
            Some(id) => fingerprint(id.as_bytes()),
            None => Description::new(appearance, person).person_key(),
        };
        let first = *first_rows.entry((key, *is_disabled)).or_insert(at);
        rows[at].appearance.sip = if first == at {
            unused_address(&person.name, appearance, &mut taken)
        } else {
            rows[first].appearance.sip.clone()
        };
        rows[at].absent.address = true;
    }
}

/// In the form of a users file, an empty address or line stays a fault.
fn complete(row: &mut Row, is_users_file: bool, plan: &DialPlan) {
    let entry = &mut row.appearance;
    if !is_users_file || !entry.line.is_empty() {
        row.absent.line = entry.line.is_empty();
        complete_line(entry, plan);
    }
}

/// Returns the usable rows, then the skipped and the disabled ones, and adds their diagnostics.
fn valid_rows(
    path: &Path,
    mut rows: Vec<Row>,
    mut diagnostics: Vec<Diagnostic>,
    users_max: usize,
) -> (Vec<ImportedRow>, Vec<Diagnostic>) {
    let mut disabled = Vec::from_iter(rows.extract_if(.., |row| row.is_disabled));
    disabled.iter_mut().for_each(Row::clear_unusable_keys);
    if rows.len() > users_max {
        let allowed = format!("the file has more than users_max = {users_max} users");
        return (Vec::new(), whole(path, "too_many_users", allowed, &remedy_for_too_many(users_max)).1);
    }

    let mut skipped = Skipped::take(&mut rows);
    // Err: not for rows without faults.
    let _ = skipped.take_repeated(&mut rows);
    diagnostics.extend(skipped.diagnostics().into_iter().chain(skipped.cut_off));
    if diagnostics.len() >= FAULTS_MAX {
        return (Vec::new(), too_many_faults(path));
    }
    diagnostics.extend(rows.iter().filter_map(Row::damage).take(DIAGNOSTICS_MAX));
    sort(&mut diagnostics);

    let skipped = skipped.rows.into_iter().map(imported_row).map(|mut row| {
        row.skipped_phone = Some(std::mem::replace(&mut row.user.appearance.device, NO_VALUE.to_owned()));
        row
    });
    let rows = rows.into_iter().map(imported_row).chain(skipped).chain(disabled.into_iter().map(imported_row));
    (rows.collect(), diagnostics)
}

fn imported_row(row: Row) -> ImportedRow {
    let line = row.line();
    let Row { appearance, person, employee_id, is_disabled, absent, .. } = row;
    let user = ListedUser { id: String::new(), appearance: plain(appearance), person };
    ImportedRow { user, employee_id, is_disabled, absent, line, skipped_phone: None }
}

/// An empty text means the same as none.
fn plain(appearance: Appearance) -> Appearance {
    let or_none = |text: Option<String>| text.filter(|text| !text.trim().is_empty());
    Appearance { partition: or_none(appearance.partition), system: or_none(appearance.system), ..appearance }
}

/// The faults of one entry that is entered by hand. The key of each diagnostic is its field.
pub fn faults_of(appearance: &Appearance) -> Vec<Diagnostic> {
    let place = Place::Line { file: "".into(), line: 0, columns: Arc::new([]) };
    let (appearance, person, absent) = (appearance.clone(), Person::default(), Absent::default());
    Row { appearance, person, employee_id: None, is_disabled: false, fault: None, open_cell: None, absent, place }
        .faults()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// `line key rule` of each diagnostic, and the users' addresses.
    fn read(name: &str, bytes: impl AsRef<[u8]>, users_max: usize) -> (Vec<String>, Vec<String>) {
        let read = import(name, bytes.as_ref(), users_max);
        let describe = |p: &Diagnostic| format!("{} {} {}", p.line.unwrap_or_default(), p.key, p.rule);
        (read.diagnostics.iter().map(describe).collect(), read.users.into_iter().map(|(user, _)| user.sip).collect())
    }

    #[test]
    fn faulty_rows_are_reported_and_the_others_used() {
        let text = "sip;line;device\nalice@contoso.com;tel:5101;5101\nbob;tel:5102;5102\n\
                    carol@contoso.com;\"tel:+1425;ext=5103\";5103\ndave@contoso.com;1,42556E+11;5104\n\
                    alice@contoso.com;tel:5101;5101\nerin@contoso.com;tel:5105;\n";
        let (diagnostics, users) = read("users.csv", text, 100);
        assert_eq!(
            diagnostics,
            ["3 entry rows_skipped", "3 sip sip_address", "5 line line_uri", "6 entry user_twice", "7 entry no_phone"]
        );
        assert_eq!(users, ["alice@contoso.com", "carol@contoso.com"]);
    }

    #[test]
    fn an_export_of_lync_has_the_names_of_its_users() {
        let text = "#TYPE Microsoft.Rtc.Management.ADConnect.Schema.OCSADUser\r\n\
                    \"DisplayName\",\"Department\",\"SipAddress\",\"LineURI\",\"Enabled\"\r\n\
                    \"Zoë Ager\",\"Sales\",\"sip:zoe@contoso.com\",\"tel:+14255550101;ext=5101\",\"True\"\r\n\
                    \"Old Account\",\"\",\"sip:old@contoso.com\",\"tel:+14255550102;ext=5102\",\"False\"\r\n";
        let utf16: Vec<u8> = "\u{feff}".encode_utf16().chain(text.encode_utf16()).flat_map(u16::to_le_bytes).collect();
        for bytes in [text.as_bytes(), &utf16] {
            let read = import("users.csv", bytes, 100);
            let [(zoe, person)] = &read.users[..] else { panic!("{read:?}") };
            assert_eq!((zoe.sip.as_str(), zoe.device.as_str()), ("sip:zoe@contoso.com", "5101"));
            assert_eq!((person.name.as_str(), person.department.as_str()), ("Zoë Ager", "Sales"));
        }
    }

    #[test]
    fn a_file_that_is_too_long_or_no_table_is_refused_as_a_whole() {
        let row = |n: usize| format!("u{n}@contoso.com,tel:{n},{n}\n");
        let table = |rows: usize| "sip,line,device\n".to_owned() + &(1..=rows).map(row).collect::<String>();
        assert_eq!(read("users.csv", table(3), 3).1.len(), 3);
        assert_eq!(read("users.csv", table(4), 3), (vec!["0 users.file too_many_users".into()], vec![]));
        let odd = "sip,line,device\nalice@contoso.com,tel:5101,5101\n".to_owned() + &"x,y,z\n".repeat(FAULTS_MAX);
        assert_eq!(read("users.csv", odd, 200_000), (vec!["0 users.file too_many_faults".into()], vec![]));
        assert_eq!(read("users.xlsx", b"PK\x03\x04", 3).0, ["0 users.file csv_text"]);
        assert_eq!(read("users.doc", "x", 3).0, ["0 users.file users_file_kind"]);
        assert_eq!(read("users.csv", "", 3).0, ["1 header csv_header"]);
    }

    #[test]
    fn a_fault_of_an_entry_names_its_field() {
        let faults = faults_of(&Appearance::new("alice", "5101", ""));
        assert_eq!(faults.iter().map(|fault| fault.key.as_str()).collect::<Vec<_>>(), ["sip", "line", "device"]);
        assert!(faults.iter().all(|fault| !fault.remedy.is_empty()));
        assert_eq!(faults_of(&Appearance::new("alice@contoso.com", "tel:5101", "5101")), []);
    }
}
