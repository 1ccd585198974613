//! The same columns in an import, a users file and a contacts file. The exports have only some of their many columns.

use lyncpin_config::{Config, Lines};
use lyncpin_core::numbers::dial_plan::DialPlan;

use super::{ColumnChoice, ImportRules, ImportedRow, contacts, copy, import_rows, load};

fn plan() -> DialPlan {
    let settings = lyncpin_config::DialPlan {
        country_code: Some("49".into()),
        company_number: Some("+49891234".into()),
        extension_digits: 4,
        ..lyncpin_config::DialPlan::default()
    };
    DialPlan::new(settings, Vec::new(), Vec::new())
}

/// `name|mail|device|partition` of each user, and then `line rule` of each diagnostic of a row.
fn imported(text: impl AsRef<[u8]>, choice: &str) -> Vec<String> {
    let columns = &ColumnChoice::try_from(choice.to_owned()).unwrap();
    let rules = ImportRules { bytes_max: usize::MAX, users_max: 10, encoding: None, columns, plan: &plan() };
    let (rows, diagnostics, _) = import_rows("users.csv", text.as_ref().to_vec(), &rules);
    let users = rows.into_iter().map(|row| {
        let (person, entry) = (row.user.person, row.user.appearance);
        [person.name, person.mail, entry.device, entry.partition.unwrap_or_default()].join("|")
    });
    users
        .chain(diagnostics.iter().filter_map(|diagnostic| Some(format!("{} {}", diagnostic.line?, diagnostic.rule))))
        .collect()
}

/// Reads a table that a configuration names both as its users file and as its contacts file.
fn with_file<T>(text: &str, read: impl FnOnce(&Config) -> T) -> T {
    let file = tempfile::Builder::new().suffix(".csv").tempfile().unwrap();
    std::fs::write(&file, text).unwrap();
    let mut config = Config::default();
    config.users.file = Some(file.path().into());
    config.users.contacts_file = Some(file.path().into());
    read(&config)
}

/// `name|device` of the first user of a users file.
fn watched(text: &str) -> String {
    let users = with_file(text, |config| load(config, &Lines::default()).unwrap().users);
    format!("{}|{}", users.people.get(0).name, users.user_index.view(0).device)
}

/// `name|numbers` of the first contact.
fn contact(text: &str) -> String {
    let (_, contact) = with_file(text, |config| contacts(config, &plan()).unwrap().people.remove(0));
    format!("{}|{}", contact.person.name, contact.numbers.join(" "))
}

#[test]
fn every_file_joins_the_parts_of_a_name() {
    for (header, cells, name) in [
        ("First Name;Last Name", "Anna;Berg", "Anna Berg"),
        ("last_name;first_name", "Berg;", "Berg"),
        ("Name;Vorname", "Müller;Petra", "Petra Müller"),
        ("Name;Vorname", "Jansen;Jan", "Jan Jansen"),
        ("Name;Vorname", "JANSEN, JAN;Jan", "JANSEN, JAN"),
        ("Name;Vorname", "Empfang;", "Empfang"),
        ("Name;Surname", "Anna;Berg", "Anna Berg"),
        ("Name;Surname", "Anna Berg;Berg", "Anna Berg"),
        ("Name;FirstName;LastName", "Bob Roth;Robert;Roth", "Bob Roth"),
        ("DisplayName;givenName;sn", ";Anna;Berg", "Anna Berg"),
        ("Name;S/N", "Anna Berg;FCH1234", "Anna Berg"),
        ("Name;Description", ";spare", ""),
        ("Nom;Prénom", "Noël;Zoé", "Zoé Noël"),
        ("名;姓", "太郎;山田", "山田 太郎"),
    ] {
        let list = format!("{header};Durchwahl\n{cells};5101\n");
        assert_eq!(imported(&list, ""), [format!("{name}||5101|")]);
        assert_eq!(contact(&list), format!("{name}|tel:+498912345101"));
        let file = format!("sip;line;{header};Durchwahl\na@contoso.com;tel:5101;{cells};5101\n");
        assert_eq!(watched(&file), format!("{name}|5101"));
    }
}

#[test]
fn both_exports_of_cucm_are_read() {
    let phones = "Device Name,Description,Services,Primary Phone,Directory Number 1,Route Partition 1,Alerting Name 1\n\
                  SEP001122334455,Floor 2,,,\\+14255550101,Internal,Anna Berg\n\
                  SEP001122334466,Lobby,,,5102,,\nSEP001122334477,Spare,,,,,\n";
    assert_eq!(imported(phones, ""), ["Anna Berg||+14255550101|Internal", "Lobby||5102|", "4 no_phone"]);
    assert_eq!(imported(phones, "line=Directory Number 1")[0], "Anna Berg||SEP001122334455|");
    assert_eq!(contact(phones), "Anna Berg|tel:+14255550101");
    let users = "FIRST NAME,MIDDLE NAME,LAST NAME,USER ID,TELEPHONE NUMBER,MAIL ID,PRIMARY EXTENSION 1\n\
                 Anna,,Berg,aberg,,anna@contoso.com,5101 in Internal\n,,Backup,backup,,,\n";
    assert_eq!(imported(users, ""), ["Anna Berg|anna@contoso.com|5101|Internal", "3 no_phone"]);
    assert_eq!(contact(users), "Anna Berg|tel:+498912345101");
}

#[test]
fn exports_of_freepbx_outlook_and_google_give_users_and_contacts() {
    for text in [
        "extension,password,name,sipname,description,voicemail_email\n5101,,Anna Berg,,Desk,a@contoso.com",
        "Title,First Name,Last Name,Business Fax,Business Phone,E-mail Address\nDr.,Anna,Berg,1,089 1234-5101,a@contoso.com",
        "First Name,Last Name,E-mail 1 - Value,Phone 1 - Label,Phone 1 - Value,Phone 2 - Label,Phone 2 - Value\n\
         Anna,Berg,a@contoso.com ::: a@home.example,Work Fax,+49 89 1234-5199,Work,+49 89 1234-5101",
        "First Name [Required],Last Name [Required],Email Address [Required],Work Phone\nAnna,Berg,a@contoso.com,x5101",
    ] {
        assert_eq!(imported(text, ""), ["Anna Berg|a@contoso.com|5101|"], "{text}");
        assert_eq!(contact(text), "Anna Berg|tel:+498912345101", "{text}");
    }
    let japanese = "名,姓,会社電話\r\n太郎,山田,5101\r\n";
    assert_eq!(imported(japanese, ""), ["山田 太郎||5101|"]);
}

#[test]
fn a_phone_is_read_as_people_write_it() {
    let list = "Name,Extension\nA,\\+14255550101\nB,x5103\nC,Ext. 5104\n";
    assert_eq!(imported(list, ""), ["A||+14255550101|", "B||5103|", "C||5104|"]);
    let book = "Name,Phone,Mobile\nA,+1 425 555 0100 x5101,\nB,+1 425 555 0102,\nC,,+491705550101\nD,4.93E+11,\n";
    assert_eq!(
        imported(book, ""),
        ["A||5101|", "B||+14255550102|", "D||#N/A|", "4 no_phone", "5 rows_skipped", "5 number_changed"]
    );
}

#[test]
fn columns_of_other_programs_change_no_phone_or_name_that_a_file_states() {
    let lync = "SipAddress,LineURI,ipPhone,Name,Full Name\na@contoso.com,tel:+14255550101;ext=5101,7,aberg,Anna Berg";
    assert_eq!(watched(lync), "aberg|5101");
    assert_eq!(watched("sip,line,device,Extension\na@contoso.com,tel:5101,x5101,7"), "|x5101");
    assert_eq!(contact("Name,Phone,Extension\nAcme,+49 30 5550100,5101"), "Acme|tel:+49305550100");
}

#[test]
fn chosen_columns_replace_the_guess() {
    let text = "Etunimi,Sukunimi,Name,Phone\nEva,Lang,elang,+498912345101\n";
    assert_eq!(imported(text, "first_name=1,last_name=Sukunimi"), ["Eva Lang||5101|"]);
    assert_eq!(imported(text, "name=2,device=Phone"), ["Lang||+498912345101|"]);
    assert_eq!(imported("Who,Desk,Team\nEva,5101,Service\n", "name=1,device=2"), ["Eva||5101|"]);
}

/// The rows of an import that has no fault.
fn rows(text: &str, choice: &str) -> Vec<ImportedRow> {
    let columns = &ColumnChoice::try_from(choice.to_owned()).unwrap();
    let rules = ImportRules { bytes_max: usize::MAX, users_max: 10, encoding: None, columns, plan: &plan() };
    let (rows, diagnostics, _) = import_rows("users.csv", text.into(), &rules);
    assert!(diagnostics.iter().all(|diagnostic| !diagnostic.is_fault()), "{diagnostics:?}");
    rows
}

#[test]
fn only_a_value_that_identifies_one_person_is_an_id() {
    let guid = "0f8fad5b-d9cb-469f-a165-70867728950e";
    for (header, choice, [anna, bert], expected) in [
        ("Employee ID", "", ["0042", "E7"], [Some("42"), Some("e7")]),
        ("Personalnummer", "", ["0", "extern"], [None, None]),
        ("employeeNumber", "", ["4.93E+11", "#N/A"], [None, None]),
        ("Employee ID", "", ["99999", "99999"], [None, None]),
        ("id", "", ["1", "2"], [None, None]),
        ("id", "id=id", ["1", "2"], [Some("1"), Some("2")]),
        ("id", "", [guid, ""], [Some(guid), None]),
        ("objectGUID", "id=", [guid, ""], [None, None]),
    ] {
        let rows = rows(&format!("Name,Extension,{header}\nAnna,5101,{anna}\nBert,5102,{bert}\n"), choice);
        assert_eq!(Vec::from_iter(rows.iter().map(|row| row.employee_id.as_deref())), expected, "{header} {anna}");
    }
}

#[test]
fn an_import_returns_a_disabled_row_apart_from_its_successor() {
    for (header, off, on) in [
        ("accountEnabled", "False", "True"),
        ("Enabled", "FALSCH", ""),
        ("Block credential", "True", "False"),
        ("Status [READ ONLY]", "Suspended", "Active"),
        ("Active", "no", "yes"),
        ("Status", "Left 31.12.", ""),
        ("Termination Date", "2024-03-31", "2999-01-01"),
    ] {
        let rows = rows(&format!("Name,Phone,{header}\nAnna,5101,{off}\nBert,,{off}\nAnna,5101,{on}\n"), "");
        let read = Vec::from_iter(rows.iter().map(|row| (row.user.appearance.device.as_str(), row.is_disabled)));
        assert_eq!(read, [("5101", false), ("5101", true), ("", true)], "{header}");
        assert_ne!(rows[0].user.appearance.sip, rows[1].user.appearance.sip);
    }
}

#[test]
fn the_users_file_and_its_copy_have_ids_and_no_disabled_people() {
    let text =
        "sip,line,device,employee_id,disabled\na@contoso.com,tel:5101,5101,7,yes\nb@contoso.com,tel:5101,5101,8,\n";
    let users = with_file(text, |config| load(config, &Lines::default()).unwrap().users);
    let copied = copy::read(&copy::write(&users)).unwrap();
    for users in [users, copied] {
        assert_eq!((users.user_index.len(), users.employee_id(0)), (1, Some("8".to_owned())));
    }
}

#[test]
fn the_users_file_and_its_copy_have_mobile_numbers() {
    let text = "sip,line,device,employee_id,Mobile Phone\na@x.test,tel:1,1,,0171 5550101\nb@x.test,tel:2,2,8,\n";
    let users = with_file(text, |config| load(config, &Lines::default()).unwrap().users);
    for users in [copy::read(&copy::write(&users)).unwrap(), users] {
        let read = [0, 1].map(|row| (users.people.get(row).mobile, users.employee_id(row)));
        assert_eq!(read, [("0171 5550101".to_owned(), None), (String::new(), Some("8".to_owned()))]);
    }
}

#[test]
fn a_row_without_a_phone_is_skipped() {
    let read = |driver: &str| imported(format!("Name,Extension\n{driver}\nAnna,5101\n"), "");
    for driver in ["Dave,", "Dave"] {
        assert_eq!(read(driver), ["Anna||5101|", "2 no_phone"]);
    }
    for driver in ["Dave,-", "Dave,–", "Dave,N/A", "Dave,keine", "Dave,TBD"] {
        assert_eq!(read(driver)[..3], ["Anna||5101|", "Dave||#N/A|", "2 rows_skipped"], "{driver}");
    }
}

#[test]
fn the_users_file_counts_skipped_rows_and_names_unknown_states() {
    let text = "sip,line,device,Status\na@x.test,tel:1,1,Active\nb@x.test,tel:2,2,Left\nc@x.test,tel:3,3,inactive\n\
                d@x.test,,,Active\ne@x.test,tel:5,5,Garden leave\n";
    let loaded = with_file(text, |config| load(config, &Lines::default()).unwrap());
    let mut warnings = Vec::from_iter(loaded.warnings.iter().map(|one| (one.rule, one.value.as_deref().unwrap())));
    warnings.sort_unstable();
    assert_eq!(warnings, [("no_phone", "1 row"), ("rows_disabled", "3 rows"), ("status_unknown", "\"Garden leave\"")]);
    assert_eq!(loaded.users.user_index.len(), 1);
}

#[test]
fn the_extension_of_an_hr_export_is_found() {
    for heading in ["Work Phone Extension", "Office extension", "Phone Ext."] {
        assert_eq!(imported(format!("Name,{heading}\nAnna,5101\n"), ""), ["Anna||5101|"]);
    }
}

#[test]
fn a_person_of_an_hr_export_may_have_only_a_direct_number() {
    let table = |heading| format!("Name,Work Phone,{heading}\nA,+498912340,5101\nB,+498912345102,\nC,,\n");
    for heading in ["Work Extension", "Work Ext.", "Phone Ext"] {
        assert_eq!(imported(table(heading), ""), ["A||5101|", "B||5102|", "4 no_phone"]);
    }
    assert_eq!(
        imported("Name,Work Phone,Work Ext.\nA,+498912345101,-\nB,+498912345102,N/A\n", ""),
        ["A||5101|", "B||5102|"]
    );
    let cucm = "Name,Primary Extension 1,Work Extension,Telephone Number\nA,5101 in Internal,,\n";
    assert_eq!(imported(cucm, ""), ["A||5101|Internal"]);
    for (heading, choice) in [("Extension", ""), ("内線番号", ""), ("Work Ext.", "device=3")] {
        assert_eq!(imported(table(heading), choice), ["A||5101|", "3 no_phone"]);
    }
}

#[test]
fn a_table_is_refused_if_it_has_its_own_word_for_active_people_or_mostly_unreadable_dates() {
    assert_eq!(imported("Name,Extension,Status\nAnna,5101,A\nBert,5102,A\nCarl,5103,T\n", ""), ["2 status_unknown"]);
    let dates = "Name,Extension,Exit Date\nAnna,5101,A\nBert,5102,soon\n";
    assert_eq!(imported(dates, ""), ["2 leaving_date"]);
    assert_eq!(imported(dates, "left_on="), ["Anna||5101|", "Bert||5102|"]);
}

#[test]
fn one_unreadable_date_and_an_unlabelled_total_refuse_no_table() {
    let table = "Name,Extension,Exit Date\nAnna,5101,soon\nBert,5102,\n,,2\n2,2,1\n";
    assert_eq!(imported(table, ""), ["Bert||5102|", "Anna||5101|", "2 leaving_date", "4 total_row"]);
}

#[test]
fn a_business_number_that_several_people_have_is_no_phone() {
    let main = "+49 89 1234-5101";
    for receptionist in [format!("{main},5101"), ",5101".to_owned()] {
        let table = format!("Name,Work Phone,Work Ext.\nRita,{receptionist}\nDave,089 12345101,\nEve,+498912345103,\n");
        assert_eq!(imported(table, ""), ["Rita||5101|", "Eve||5103|", "3 number_shared"]);
    }
    let table = format!("Name,Work Phone,Work Ext.\nAnna,{main},5102\nDave,{main},-\n");
    assert_eq!(imported(table, ""), ["Anna||5102|", "3 number_shared"]);
    assert_eq!(
        imported(format!("Name,Phone\nAnna,{main}\nBert,{main}\nCarl,5103\n"), ""),
        ["Carl||5103|", "2 number_shared"]
    );
    assert_eq!(imported("Name,Phone\nAnna,5101\nBert,5101\n", ""), ["Anna||5101|", "Bert||5101|"]);
}

#[test]
fn a_row_of_totals_is_skipped_without_a_fault() {
    for total in
        ["Total,,2", ",Total,2", ",Total: 2 employees,", "Summe,2,2", ",Sales Total,2", "Grand Total", "Count,,2,,"]
    {
        let table = format!("Employee ID,Name,Extension\n1,Sum Li,5101\n2,Total Rewards Desk,5102\n{total}");
        assert_eq!(imported(&table, ""), ["Sum Li||5101|", "Total Rewards Desk||5102|", "4 total_row"], "{total}");
        rows(&table, "");
    }
    let table = "Employee ID,Name,Extension\n1,Anna,5101\n,,1\n";
    assert_eq!(imported(table, ""), ["Anna||5101|", "||#N/A|", "3 rows_skipped", "3 no_name"]);
    rows(table, "");
    assert_eq!(imported("Name,Extension\n,5101\n", ""), ["||5101|"]);
}

#[test]
fn an_unfinished_business_number_is_a_bad_row() {
    for number in ["425-555-", "425-555", "+1 425 555", "+1 425 555 010", "089 123-"] {
        for table in [format!("Name,Phone\nAnna,{number}\n"), format!("Name,Work Phone,Work Ext.\nAnna,{number},\n")] {
            assert_eq!(imported(&table, ""), ["Anna||#N/A|", "2 rows_skipped", "2 number_unfinished"], "{table}");
        }
    }
    assert_eq!(imported("Name,Work Phone,Work Ext.\nAnna,425-555-,5101\n", ""), ["Anna||5101|"]);
}
