//! The contacts file: people without Lync and without a phone of this site, such as suppliers. It is a table like the
//! users file, an export of another program, or a vCard file.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;

use lyncpin_node::memory_limit::{FILE_CONTACT, ListSize, Room};
use lyncpin_proto::config::{Config, Problem, Text};
use lyncpin_proto::machine::dial_plan::DialPlan;
use lyncpin_proto::machine::directory::USERS_MAX;
use lyncpin_proto::machine::phone_book::{Contact, uri_of_number};
use lyncpin_proto::machine::user_list::Person;

use super::columns::{
    COLUMNS, COMPANY, CUCM_LINE, DISPLAY_NAME, EXTENSION, FULL_NAME, LAST_NAME, NAME, PHONES, in_code_page,
    is_labelled, resolve_ambiguous, values,
};
use super::csv::swallowed_rows;
use super::load::{PROBLEMS_MAX, content, fault_of_file, no_room, shortened, text_of};
use super::person::{self, with_company};
use super::phone::split_cucm_line;
use super::records::Record;
use super::seen_file::{PollOutcome, SeenFile, pair_ms};
use super::spreadsheet::Damage;
use super::table::{Table, misread_name};
use super::unread_columns::UnreadColumns;
use super::vcard::{Card, CardNumber, Cards, is_vcard};
use crate::records::stable_hash;

/// The setting that names the file.
const KEY: &str = "users.contacts_file";

/// A file with more wrong numbers has none in this column.
const WARNINGS_MAX: usize = 10_000;
/// Most numbers of a person.
pub(crate) const NUMBERS_MAX: usize = 8;
/// Names of a header that a message lists.
const SHOWN_NAMES_MAX: usize = 100;

/// The people of a valid file, with warnings for the administrator.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct LoadedContacts {
    /// Each with an id that stays the same while name and first number do.
    pub people: Vec<(String, Contact)>,
    pub warnings: Vec<Problem>,
}

/// Reads the contacts file of a configuration, if it names one. Blocks while it reads the file.
pub fn contacts(config: &Config, plan: &DialPlan) -> Result<LoadedContacts, Vec<Problem>> {
    contacts_within(config, plan, Room::now()).map(|(loaded, _)| loaded)
}

/// Reads the contacts file like [`contacts`], and also returns the digest of its text. A file whose people do not fit
/// into `room` is a fault.
fn contacts_within(config: &Config, plan: &DialPlan, room: Room) -> Result<(LoadedContacts, u64), Vec<Problem>> {
    let Some(path) = &config.users.contacts_file else { return Ok((LoadedContacts::default(), 0)) };
    let bytes = content(path, KEY, config.users.file_bytes_max, USERS_MAX, room)?;
    let whole = |rule, allowed: String, hint: &str| vec![fault_of_file(path, KEY, rule, allowed, hint)];
    let text = text_of(path, KEY, bytes, config.users.file_bytes_max)?;
    let name = path.file_name().unwrap_or_default().to_string_lossy();
    let text_digest = stable_hash(&text.text);
    let loaded = read(text, &|number| uri_of_number(plan, number));
    let in_file = |problem: Problem| Problem { file: Some(name.to_string()), ..problem };
    let loaded = loaded.map_err(|faults| shortened(faults.into_iter().map(in_file).collect()))?;
    if loaded.people.len() > USERS_MAX {
        let allowed = format!("the file has more than {USERS_MAX} people");
        return Err(whole("too_many_contacts", allowed, "remove some"));
    }
    let mut size = ListSize::default();
    loaded.people.iter().for_each(|(_, contact)| size.add_contact(contact));
    room.check_list(size, FILE_CONTACT, config).map_err(|error| no_room(path, KEY, error))?;
    let warnings = shortened(loaded.warnings.into_iter().map(in_file).collect());
    Ok((LoadedContacts { warnings, people: loaded.people }, text_digest))
}

/// Returns a written number in the form in which it is kept. `None`: it cannot be dialled.
type ReadNumber<'r> = &'r dyn Fn(&str) -> Option<String>;

/// Reads a file that an administrator has sent.
pub(crate) fn import_contacts(
    bytes: Vec<u8>,
    bytes_max: usize,
    number: ReadNumber<'_>,
) -> Result<LoadedContacts, Vec<Problem>> {
    read(text_of(Path::new("contacts"), "file", bytes, bytes_max)?, number)
}

/// A row or a card.
struct Entry {
    line: usize,
    person: Person,
    numbers: Vec<Number>,
    /// Its letters beyond ASCII may be wrong.
    is_guess: bool,
    remarks: Vec<Problem>,
}

/// A number as it is written, and its place.
struct Number {
    text: String,
    line: usize,
    column: Option<usize>,
}

fn read(text: Text, read_number: ReadNumber<'_>) -> Result<LoadedContacts, Vec<Problem>> {
    if is_vcard(&text.text) { read_cards(&text, read_number) } else { read_table(&in_code_page(text), read_number) }
}

fn read_cards(text: &Text, read_number: ReadNumber<'_>) -> Result<LoadedContacts, Vec<Problem>> {
    let entry = |card: Card| {
        let number = |number: CardNumber| Number { text: number.text, line: number.line, column: None };
        let numbers = card.numbers.into_iter().map(number).collect();
        let is_guess = text.is_guess || card.is_guess;
        Entry { line: card.line, person: card.person, numbers, is_guess, remarks: Vec::new() }
    };
    let without_number = |cards| left_out(cards, "card", "").remedy("add the numbers");
    let mut cards = Cards::new(&text.text);
    collect(|| Some(cards.next()?.map(entry)), read_number, without_number)
}

fn read_table(text: &Text, read_number: ReadNumber<'_>) -> Result<LoadedContacts, Vec<Problem>> {
    // Not `open`: among the hundred columns of an export, a similar name is not misspelt.
    let mut table = Table::find(&text.text, &COLUMNS)?;
    resolve_ambiguous(&mut table);
    if table.has(NAME) {
        table.set_field(DISPLAY_NAME, None);
        table.set_field(FULL_NAME, None);
    }
    let phones = phone_columns(&table);
    if let Some(fault) = missing_columns(&table, &phones) {
        return Err(vec![fault]);
    }
    let names: Vec<&String> = phones.iter().filter_map(|column| table.header.get(table.field(*column)?)).collect();
    let place = format!(" in the columns {names:?}");
    let hint = "add the numbers; if another column has them, rename it to `phone` or `mobile`";
    let mut unread = UnreadColumns::new(&table);
    let next_entry = || {
        let row = table.next_row()?;
        Some(row.map(|record| Entry { is_guess: text.is_guess, ..read_row(&record, &table, &phones, &mut unread) }))
    };
    collect(next_entry, read_number, |rows| left_out(rows, "row", &place).remedy(hint))
}

/// Leaves out the numbers that could reach another person.
fn read_row(record: &Record, table: &Table<'_>, phones: &[usize], unread: &mut UnreadColumns) -> Entry {
    let person = with_company(person::read(record, table), table.value(record, COMPANY));
    let mut numbers = numbers(record, table, phones);
    let mut remarks = Vec::from_iter(swallowed_rows(record, table));
    if !remarks.is_empty() && person.texts().iter().any(|text| text.contains('\n')) {
        numbers.clear();
    }
    for part in numbers.extract_if(.., |number| unread.has_prefix(record) && !number.text.starts_with('+')) {
        let problem = Problem::warning("contact_prefix", "phone").at(Some(part.line)).value(format!("{:?}", part.text));
        let problem = problem.allowed("this number is left out, because its prefix may be in another column");
        remarks.push(problem.remedy("write each whole number in one cell, and remove the column of prefixes"));
    }
    remarks.extend(unread.warnings(record, table));
    Entry { line: record.line, person, numbers, is_guess: false, remarks }
}

/// The people of all entries. `without_number` words the warning for those that are left out.
fn collect(
    mut next_entry: impl FnMut() -> Option<Result<Entry, Problem>>,
    read_number: ReadNumber<'_>,
    without_number: impl FnOnce(usize) -> Problem,
) -> Result<LoadedContacts, Vec<Problem>> {
    let mut people = BTreeMap::new();
    let mut faults = Vec::new();
    let mut warnings = Vec::new();
    let mut uncertain = None;
    let mut left_out = 0;
    let mut first_left_out = None;
    while people.len() <= USERS_MAX && faults.len() <= PROBLEMS_MAX {
        match next_entry() {
            None => break,
            Some(Err(fault)) => faults.push(fault),
            Some(Ok(Entry { line, person, numbers, is_guess, remarks })) => {
                warnings.extend(remarks);
                warnings.truncate(WARNINGS_MAX);
                let numbers = uris(&numbers, read_number, &mut warnings);
                let Some(first) = numbers.first() else {
                    left_out += 1;
                    first_left_out = first_left_out.or(Some(line));
                    continue;
                };
                if is_guess && uncertain.is_none() {
                    uncertain =
                        person.texts().into_iter().find(|text| !text.is_ascii()).map(|text| misread_name(text, line));
                }
                // An entry that is there twice is one person.
                let id = format!("{} {first}", person.name.to_lowercase());
                let contact =
                    people.entry(id).or_insert_with(|| Contact { person: person.clone(), ..Contact::default() });
                warnings.extend(merge(contact, &person, numbers).map(|loss| loss.at(Some(line))));
            }
        }
    }
    if !faults.is_empty() {
        return Err(faults);
    }
    warnings.extend(uncertain);
    warnings.extend(first_left_out.map(|line| without_number(left_out).at(Some(line))));
    Ok(LoadedContacts { people: people.into_iter().collect(), warnings })
}

/// Adds an entry's numbers to its contact. Warns if a part of the entry is lost.
fn merge(contact: &mut Contact, person: &Person, mut numbers: Vec<String>) -> Option<Problem> {
    numbers.retain(|number| !contact.numbers.contains(number));
    let room = NUMBERS_MAX - contact.numbers.len();
    let surplus = numbers.split_off(room.min(numbers.len()));
    contact.numbers.reserve_exact(numbers.len());
    contact.numbers.extend(numbers);
    if let Some(number) = surplus.first() {
        let problem = Problem::warning("contact_numbers", "phone").value(format!("{number:?}"));
        let problem = problem.allowed(format!("a contact has at most {NUMBERS_MAX} numbers, so the rest is left out"));
        return Some(problem.remedy("make a second contact of them"));
    }
    let mut details = person.texts().into_iter().zip(contact.person.texts()).skip(1);
    let (lost, _) = details.find(|(own, kept)| !own.is_empty() && own != kept)?;
    let problem = Problem::warning("contact_twice", "entry").value(format!("{lost:?}"));
    let problem =
        problem.allowed("an earlier entry has this name and number; both become one contact, without this text");
    Some(problem.remedy("if they are two people, give them different names"))
}

/// The table's columns with numbers. An extension counts only alone: beside a supplier's number, it would name a
/// colleague's phone.
fn phone_columns(table: &Table<'_>) -> Vec<usize> {
    let columns: Vec<usize> = PHONES.chain([CUCM_LINE]).filter(|column| table.has(*column)).collect();
    if columns.is_empty() && table.has(EXTENSION) { vec![EXTENSION] } else { columns }
}

fn missing_columns(table: &Table<'_>, phones: &[usize]) -> Option<Problem> {
    let has_name = (DISPLAY_NAME..=LAST_NAME).chain([COMPANY]).any(|column| table.has(column));
    let missing = match (has_name, !phones.is_empty()) {
        (true, true) => return None,
        (false, true) => "the column `name` is missing",
        (true, false) => "the column `phone` is missing",
        (false, false) => "the columns `name` and `phone` are missing",
    };
    let found = table.header.iter().filter(|name| !name.is_empty()).take(SHOWN_NAMES_MAX);
    let found = found.map(String::as_str).collect::<Vec<_>>().join(", ");
    let problem = Problem::fault("csv_header", "header").at(Some(table.line)).value(format!("{found:?}"));
    let hint = "rename the columns in this line to name, phone, mobile, company, department, title and mail; \
                  if the file has no header, add one";
    Some(problem.allowed(missing).remedy(hint))
}

fn left_out(count: usize, kind: &str, place: &str) -> Problem {
    let left_out = if count == 1 {
        format!("1 {kind} is left out")
    } else {
        format!("{count} {kind}s are left out, first this one")
    };
    Problem::warning("contact_without_number", "entry").allowed(format!("{left_out}: there is no usable number{place}"))
}

/// The numbers of a row, without those of fax machines.
fn numbers(record: &Record, table: &Table<'_>, phones: &[usize]) -> Vec<Number> {
    let mut numbers = Vec::new();
    for &phone in phones.iter().filter(|phone| !is_labelled(record, table, **phone, "fax")) {
        let column = table.field(phone).map(|field| field + 1);
        for value in values(table.value(record, phone)).take(NUMBERS_MAX + 1) {
            let text = if phone == CUCM_LINE { split_cucm_line(value).0 } else { value.trim_start_matches('\\') };
            numbers.push(Number { text: text.to_owned(), line: record.line, column });
        }
    }
    numbers
}

/// The numbers as they are kept. Each one that cannot be dialled gets a warning instead.
fn uris(numbers: &[Number], read_number: ReadNumber<'_>, warnings: &mut Vec<Problem>) -> Vec<String> {
    let mut uris = Vec::new();
    for Number { text, line, column } in numbers {
        let damage = Damage::find_in_number(text);
        let uri = if damage.is_none() { read_number(text) } else { None };
        match uri {
            Some(uri) if uris.len() <= NUMBERS_MAX && !uris.contains(&uri) => uris.push(uri),
            None if warnings.len() < WARNINGS_MAX => {
                let allowed = damage.map_or("this number cannot be dialled".to_owned(), |reason| reason.to_string());
                let problem = Problem::warning("contact_number", "phone").value(format!("{text:?}"));
                let problem =
                    problem.allowed(allowed).remedy(damage.map_or("write e.g. +49 89 1234-5130", Damage::remedy));
                warnings.push(Problem { column: *column, ..problem.at(Some(*line)) });
            }
            _ => {}
        }
    }
    uris
}

/// Follows the contacts file of a node.
#[derive(Debug)]
pub struct ContactsFile {
    config: Config,
    plan: Arc<DialPlan>,
    seen: SeenFile,
    /// Identifies the last valid file, whatever the dial plan makes of its numbers.
    pub(crate) text_digest: u64,
}

/// A new, valid file.
#[derive(Debug)]
pub struct NewContacts {
    pub loaded: LoadedContacts,
    /// When the file was changed, in milliseconds since 1970.
    pub modified_ms: u64,
}

impl ContactsFile {
    pub fn new(config: &Config, plan: Arc<DialPlan>) -> Self {
        Self { config: config.clone(), plan, seen: SeenFile::default(), text_digest: 0 }
    }

    /// Reads the file if it has changed since the last call; `is_ordered`: in any case. `None`: nothing new. Blocks
    /// while it reads.
    pub fn look(&mut self, is_ordered: bool) -> Option<Result<NewContacts, Vec<Problem>>> {
        self.poll_replacing(is_ordered, 0)
    }

    /// Reads the file like [`Self::look`], at a node that holds this many people of a former file.
    pub(crate) fn poll_replacing(
        &mut self,
        is_ordered: bool,
        people: usize,
    ) -> Option<Result<NewContacts, Vec<Problem>>> {
        let path = self.config.users.contacts_file.as_deref()?;
        let read = || contacts_within(&self.config, &self.plan, Room::now().replacing(people));
        let polled = if is_ordered { self.seen.read(Some(path), read) } else { self.seen.poll(Some(path), read) };
        let PollOutcome::Read(content) = polled else { return None };
        let modified_ms = self.seen.modified().and_then(pair_ms).unwrap_or_default();
        Some(content.map(|(loaded, text_digest)| {
            self.text_digest = text_digest;
            NewContacts { loaded, modified_ms }
        }))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// `name, department, title, mail: numbers` of each person, and `line rule` of each problem.
    fn read_text(bytes: &[u8]) -> (Vec<String>, Vec<String>) {
        let describe = |problems: &[Problem]| {
            let describe = |problem: &Problem| format!("{} {}", problem.line.unwrap_or_default(), problem.rule);
            problems.iter().map(describe).collect()
        };
        match read(Text::of(bytes).unwrap(), &|number| uri_of_number(&DialPlan::default(), number)) {
            Ok(LoadedContacts { people, warnings }) => {
                let person = |(_, contact): &(String, Contact)| {
                    format!("{}: {}", contact.person.texts().join(", "), contact.numbers.join(" "))
                };
                (people.iter().map(person).collect(), describe(&warnings))
            }
            Err(faults) => (Vec::new(), describe(&faults)),
        }
    }

    #[test]
    fn a_table_of_a_spreadsheet_is_read_however_it_was_saved() {
        let text = "Suppliers 2026;;;\n\nName;Phone;Mobile;Company;Mail\nZoë Lang;+49 (0)89 1234-0;0170 5550101;Acme;zoe@acme.example\n\
                    ;\"+49 30 5550100\";;Acme;\nNo Number;;;Acme;\n";
        let expected =
            ["Acme, Acme, , : tel:+49305550100", "Zoë Lang, Acme, , zoe@acme.example: tel:+498912340 tel:01705550101"]
                .map(str::to_owned);
        let utf16: Vec<u8> = "\u{feff}".encode_utf16().chain(text.encode_utf16()).flat_map(u16::to_le_bytes).collect();
        for bytes in [text.as_bytes(), &utf16, text.replace(';', "\t").as_bytes()] {
            assert_eq!(read_text(bytes), (expected.to_vec(), vec!["6 contact_without_number".to_owned()]));
        }
    }

    #[test]
    fn an_export_of_outlook_is_read() {
        let text = "\"Title\",\"First Name\",\"Last Name\",\"Company\",\"Department\",\"Job Title\",\"Business Fax\",\"Business Phone\",\
                    \"Mobile Phone\",\"E-mail Address\"\r\n\
                    \"Dr.\",\"Eve\",\"Lang\",\"Acme\",\"Sales\",\"Head of Sales\",\"+4989999\",\"+49 89 5550101\",\"\",\"eve@acme.example\"\r\n";
        let expected = "Eve Lang, Acme, Sales, Head of Sales, eve@acme.example: tel:+49895550101";
        assert_eq!(read_text(text.as_bytes()), (vec![expected.to_owned()], vec![]));
    }

    #[test]
    fn outlook_is_read_in_its_language_and_code_page() {
        use encoding_rs::{SHIFT_JIS, UTF_8, WINDOWS_1252};
        for (page, header, row, name) in [
            (WINDOWS_1252, "Vorname,Nachname,Firma,Fax geschäftlich,Telefon geschäftlich", "Jörg,Weiß", "Jörg Weiß"),
            (WINDOWS_1252, "Prénom,Nom,Société ,Télécopie (bureau),Téléphone (domicile)", "Zoé,Noël", "Zoé Noël"),
            (WINDOWS_1252, "Nombre,Apellidos,Organización,Fax del trabajo,Teléfono movil", "José,Peña", "José Peña"),
            (SHIFT_JIS, "名,姓,会社名,会社 FAX,会社電話", "太郎,山田", "山田 太郎"),
            (UTF_8, "Vorname,Name,Firma,Fax,Telefon", "Jörg,Weiß", "Jörg Weiß"),
        ] {
            let text = format!("{header}\r\n{row},Acme,+4989999,+49 89 5550101\r\n");
            let expected = (vec![format!("{name}, Acme, , : tel:+49895550101")], vec![]);
            assert_eq!(read_text(&page.encode(&text).0), expected, "{header}");
            assert_eq!(read_text(text.as_bytes()), expected, "{header}");
        }
        let (_, warnings) = read_text(b"name,phone\n\xc8\xe2\xe0\xed,+74955550101\n\xc0\xed\xff,+74955550102\n");
        assert_eq!(warnings, ["2 name_encoding"], "these columns do not show the code page");
    }

    #[test]
    fn an_export_of_google_is_read() {
        let text = "First Name,Last Name,Photo,Organization Name,E-mail 1 - Value,Phone 1 - Label,Phone 1 - Value,Phone 2 - Label,Phone 2 - Value\n\
                    Eve,Lang,,Acme,e@acme.example ::: e@home.example,Work Fax,+4989999,Mobile,+49 170 5550101 ::: +49 170 5550102\n";
        let expected = "Eve Lang, Acme, , e@acme.example: tel:+491705550101 tel:+491705550102";
        assert_eq!(read_text(text.as_bytes()), (vec![expected.to_owned()], vec![]));
    }

    #[test]
    fn cards_of_each_version_are_read() {
        let text = include_str!("../../../tests/fuzz/seeds/contacts/cards.vcf");
        let people = [
            "Acme; Sons, Acme; Sons, , : tel:+14255550100;ext=12",
            "Jörg Weiß, , , : tel:+49305550100",
            "Lang, Zoë, Acme, Sales, Head of Sales, zoe@acme.example: tel:+49895550101 tel:+491705550101",
        ];
        let warnings = ["35 contact_number", "32 contact_without_number"];
        let expected = (people.map(String::from).to_vec(), warnings.map(String::from).to_vec());
        for text in [
            text.replace("=\n", "= \n"),
            text.replace('\n', "\r\n"),
            text.replace("BEGIN:VCARD", "\u{feff}begin:vCard"),
        ] {
            assert_eq!(read_text(text.as_bytes()), expected);
        }
    }

    #[test]
    fn a_card_without_an_end_or_in_an_unknown_encoding_is_reported() {
        let card = "BEGIN:VCARD\nFN;ENCODING=QUOTED-PRINTABLE:J=F6rg\nTEL:+49305550100\n";
        for text in [card.to_owned(), format!("{card}{card}END:VCARD"), format!("{card}END:VCARD{card}END:VCARD")] {
            assert_eq!(read_text(text.as_bytes()), (vec![], vec!["1 vcard_end".to_owned()]), "{text}");
        }
        let expected = (vec!["Jörg, , , : tel:+49305550100".to_owned()], vec!["1 name_encoding".to_owned()]);
        assert_eq!(read_text(format!("{card}END:VCARD").as_bytes()), expected);
    }

    #[test]
    fn a_damaged_number_costs_itself_and_a_damaged_table_everything() {
        let text = "name,phone\nA,4.93012E+11\nB,see intranet\nC,+49 89 5550103\nC,+49 89 5550103\n";
        let good = "C, , , : tel:+49895550103".to_owned();
        assert_eq!(
            read_text(text.as_bytes()),
            (
                vec![good],
                ["2 contact_number", "3 contact_number", "2 contact_without_number"].map(String::from).to_vec()
            )
        );
        for (text, fault) in [
            ("name,phone\n\"A,+49 89 5550101\n", "2 csv_quote"),
            ("name,mail\nA,a@acme.example\n", "1 csv_header"),
            ("phone,mail\n+49895550101,a@acme.example\n", "1 csv_header"),
            ("", "1 csv_header"),
        ] {
            assert_eq!(read_text(text.as_bytes()), (vec![], vec![fault.to_owned()]), "{text}");
        }
    }

    #[test]
    fn no_number_is_changed_or_lost_without_a_warning() {
        let nine = Vec::from_iter((1..=9).map(|n| format!("+4930555010{n}"))).join(":::");
        for (text, numbers, warning) in [
            ("name,phone\nA,301234567.0", 0, "2 contact_number"),
            ("name,phone\nA,-1234548", 0, "2 contact_number"),
            ("Name;Vorwahl;Telefon;Mobil\nA;030;123456;+491705550101", 1, "2 contact_prefix"),
            ("name,phone,phone\nA,0301111,0302222", 1, "2 contact_column"),
            ("name,phone\n\"Al,0301111\nBo,0302222\nCy\",0303333", 0, "2 csv_rows_in_cell"),
            ("name,phone,company\nA,0301111,Acme\nA,0301111,Bolt", 1, "3 contact_twice"),
            (&format!("name,phone\nA,{nine}"), 8, "2 contact_numbers"),
            ("Name;Telefon;Telefon 2;PLZ;Seit\nA;123456-0;030.1111.0;01067;01.02.1990", 2, ""),
            ("BEGIN:VCARD\nFN:A\nTEL;TYPE=voice,fax:0301111\nEND:VCARD", 1, ""),
        ] {
            let (people, warnings) = read_text(text.as_bytes());
            assert_eq!(people.concat().matches("tel:").count(), numbers, "{text}");
            assert_eq!(warnings.first().map_or("", String::as_str), warning, "{text}");
        }
    }

    #[test]
    fn a_file_is_read_again_when_it_has_changed_and_is_at_rest() {
        let folder = tempfile::tempdir().unwrap();
        let mut config = Config::default();
        let path = folder.path().join("contacts.csv");
        config.users.contacts_file = Some(path.clone());
        let mut file = ContactsFile::new(&config, Arc::default());
        let names = |read: Option<Result<NewContacts, Vec<Problem>>>| {
            let people = |new: NewContacts| new.loaded.people.into_iter().map(|(_, one)| one.person.name).collect();
            read.map(|read| read.map(people).map_err(|faults| faults[0].rule))
        };
        let people = |names: &[&str]| Some(Ok(names.iter().map(ToString::to_string).collect::<Vec<String>>()));
        assert_eq!(names(file.look(true)), Some(Err("unreadable")));
        std::fs::write(&path, "name,phone\nA,+49895550101\n").unwrap();
        assert_eq!([names(file.look(false)), names(file.look(false))], [None, people(&["A"])]);
        assert_eq!(names(file.look(false)), None);
        assert_eq!(names(file.look(true)), people(&["A"]));
        config.users.file_bytes_max = 10;
        assert_eq!(contacts(&config, &DialPlan::default()).unwrap_err()[0].rule, "too_long");
    }
}
