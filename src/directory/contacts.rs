//! The contacts file: people without Lync and without a phone of this site, such as suppliers. It is a table like the
//! users file, or an export of Outlook.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::load::{PROBLEMS_MAX, content, fault_of_file, shortened};
use super::records::Record;
use super::seen_file::{Looked, SeenFile};
use super::spreadsheet::Damage;
use super::table::{Column, Table};
use crate::config::{Config, Problem, SAVE_AS_UTF8, Text};
use crate::machine::dial_plan::DialPlan;
use crate::machine::directory::USERS_MAX;
use crate::machine::phone_book::{Contact, uri_of_number};
use crate::machine::user_list::{PERSON_CHARS_MAX, Person};

/// The setting that names the file.
const KEY: &str = "users.contacts_file";

/// A file with more wrong numbers has none in this column.
const WARNINGS_MAX: usize = 10_000;

const fn column(name: &'static str, aliases: &'static [&'static str]) -> Column {
    Column { name, aliases, is_required: false }
}

/// The aliases are those of Outlook, of address books and of Active Directory's attributes.
const COLUMNS: [Column; 11] = [
    column("name", &["displayname", "fullname"]),
    column("phone", &["businessphone", "telephonenumber", "telephone", "phonenumber", "workphone", "officephone"]),
    column("", &["phone2", "businessphone2", "companymainphone"]),
    column("", &["mobile", "mobilephone", "cellphone"]),
    column("", &["firstname", "givenname"]),
    column("", &["lastname", "surname", "familyname", "sn"]),
    column("", &["company", "companyname", "organization", "organisation"]),
    column("", &["department"]),
    // `Title` of Outlook is "Dr.", and comes first.
    column("", &["jobtitle", "position"]),
    column("", &["title"]),
    column("", &["mail", "email", "emailaddress"]),
];
const NAME: usize = 0;
const PHONES: [usize; 3] = [1, 2, 3];
const FIRST_AND_LAST_NAME: [usize; 2] = [4, 5];
const COMPANY_AND_DEPARTMENT: [usize; 2] = [6, 7];
const TITLES: [usize; 2] = [8, 9];
const MAIL: usize = 10;

/// The people of a valid file, with warnings for the administrator.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct LoadedContacts {
    /// Each with an id that stays the same while name and first number do.
    pub people: Vec<(String, Contact)>,
    pub warnings: Vec<Problem>,
}

/// Reads the contacts file of a configuration, if it names one. Blocks while it reads the file.
pub fn contacts(config: &Config, plan: &DialPlan) -> Result<LoadedContacts, Vec<Problem>> {
    let Some(path) = &config.users.contacts_file else { return Ok(LoadedContacts::default()) };
    let bytes = content(path, KEY, config.users.file_bytes_max)?;
    let whole = |rule, allowed: String, remedy: &str| vec![fault_of_file(path, KEY, rule, allowed, remedy)];
    let text = Text::of(&bytes).map_err(|why| whole("csv_text", why.to_string(), SAVE_AS_UTF8))?;
    let name = path.file_name().unwrap_or_default().to_string_lossy();
    let loaded = read(&text, plan);
    let in_file = |problem: Problem| Problem { file: Some(name.to_string()), ..problem };
    let loaded = loaded.map_err(|faults| shortened(faults.into_iter().map(in_file).collect()))?;
    if loaded.people.len() > USERS_MAX {
        let allowed = format!("the file has more than {USERS_MAX} people");
        return Err(whole("too_many_contacts", allowed, "remove some"));
    }
    Ok(LoadedContacts { warnings: shortened(loaded.warnings.into_iter().map(in_file).collect()), ..loaded })
}

fn read(text: &Text, plan: &DialPlan) -> Result<LoadedContacts, Vec<Problem>> {
    let mut table = Table::open(&text.text, &COLUMNS)?;
    let lacks = |columns: &[usize]| columns.iter().all(|column| table.field(*column).is_none());
    let missing = [("name", lacks(&[NAME]) && lacks(&FIRST_AND_LAST_NAME)), ("phone", lacks(&PHONES))];
    if let Some((name, _)) = missing.into_iter().find(|(_, is_missing)| *is_missing) {
        let problem = Problem::fault("csv_header", "header").at(Some(table.line));
        let problem = problem.allowed(format!("the column `{name}` is missing"));
        return Err(vec![problem.remedy("name it in this line; the columns are name,phone,mobile,company,title,mail")]);
    }
    let (mut people, mut faults, mut warnings) = (BTreeMap::new(), Vec::new(), Vec::new());
    while people.len() <= USERS_MAX && faults.len() <= PROBLEMS_MAX {
        match table.next_row() {
            None => break,
            Some(Err(fault)) => faults.push(fault),
            Some(Ok(record)) => {
                let contact = person(&record, &table, plan, &mut warnings);
                if let Some(first) = contact.numbers.first() {
                    // A row that is there twice is one person.
                    let id = format!("{} {first}", contact.person.name.to_lowercase());
                    people.entry(id).or_insert(contact);
                }
            }
        }
    }
    if !faults.is_empty() {
        return Err(faults);
    }
    Ok(LoadedContacts { people: people.into_iter().collect(), warnings })
}

fn person(record: &Record, table: &Table<'_>, plan: &DialPlan, warnings: &mut Vec<Problem>) -> Contact {
    let texts = |columns: &[usize]| {
        let texts = columns.iter().map(|column| table.value(record, *column));
        texts.filter(|text| !text.is_empty()).map(str::to_owned).collect::<Vec<String>>()
    };
    let short = |text: String| text.chars().take(PERSON_CHARS_MAX).collect::<String>();
    let name = texts(&[NAME]).pop().unwrap_or_else(|| texts(&FIRST_AND_LAST_NAME).join(" "));
    let person = Person {
        // A supplier's switchboard has no name but the company's.
        name: short(if name.is_empty() { texts(&COMPANY_AND_DEPARTMENT).join(", ") } else { name }),
        department: short(texts(&COMPANY_AND_DEPARTMENT).join(", ")),
        title: short(texts(&TITLES).into_iter().next().unwrap_or_default()),
        mail: short(table.value(record, MAIL).to_owned()),
    };
    let mut numbers = Vec::new();
    for column in PHONES {
        let number = table.value(record, column);
        match uri_of_number(plan, number) {
            _ if number.is_empty() || warnings.len() >= WARNINGS_MAX => {}
            Some(uri) if Damage::of_text(number).is_none() => numbers.push(uri),
            _ => {
                let damage = Damage::of_text(number);
                let allowed = damage.map_or("this number cannot be dialled".to_owned(), |why| why.to_string());
                let problem = Problem::warning("contact_number", "phone").value(format!("{number:?}"));
                let problem =
                    problem.allowed(allowed).remedy(damage.map_or("write e.g. +49 89 1234-5130", Damage::remedy));
                let column = table.field(column).map(|field| field + 1);
                warnings.push(Problem { column, ..problem.at(Some(record.line)) });
            }
        }
    }
    Contact { person, numbers, ..Contact::default() }
}

/// Follows the contacts file of a node.
#[derive(Debug)]
pub struct ContactsFile {
    config: Config,
    plan: Arc<DialPlan>,
    seen: SeenFile,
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
        Self { config: config.clone(), plan, seen: SeenFile::default() }
    }

    /// Reads the file if it has changed since the last call; `is_ordered`: in any case. `None`: nothing new. Blocks
    /// while it reads.
    pub fn look(&mut self, is_ordered: bool) -> Option<Result<NewContacts, Vec<Problem>>> {
        let path = self.config.users.contacts_file.as_deref()?;
        let read = || contacts(&self.config, &self.plan);
        let looked = match is_ordered {
            true => self.seen.read(Some(path), read),
            false => self.seen.look(Some(path), read),
        };
        let Looked::Read(content) = looked else { return None };
        let modified_ms = self.seen.modified_ms().unwrap_or_default();
        Some(content.map(|loaded| NewContacts { loaded, modified_ms }))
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
        match read(&Text::of(bytes).unwrap(), &DialPlan::default()) {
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
            assert_eq!(read_text(bytes), (expected.to_vec(), vec![]));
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
    fn a_damaged_number_costs_itself_and_a_damaged_table_everything() {
        let text = "name,phone\nA,4.93012E+11\nB,see intranet\nC,+49 89 5550103\nC,+49 89 5550103\n";
        let good = "C, , , : tel:+49895550103".to_owned();
        assert_eq!(
            read_text(text.as_bytes()),
            (vec![good], vec!["2 contact_number".into(), "3 contact_number".into()])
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
