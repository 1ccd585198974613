//! Contacts files as programs write them.

use super::*;

/// `name, department, title, mail: numbers` of each person, and `line rule` of each diagnostic.
fn read_text(bytes: &[u8]) -> (Vec<String>, Vec<String>) {
    read_stated(bytes, None)
}

fn read_stated(bytes: &[u8], encoding: Option<Encoding>) -> (Vec<String>, Vec<String>) {
    let describe = |diagnostics: &[Diagnostic]| {
        let describe = |diagnostic: &Diagnostic| format!("{} {}", diagnostic.line.unwrap_or_default(), diagnostic.rule);
        diagnostics.iter().map(describe).collect()
    };
    let decoding = Decoding::of_import(encoding);
    let text = text_of_contacts(Path::new(""), KEY, bytes.to_vec(), decoding, usize::MAX);
    match text.and_then(|text| read_file(&text, decoding, &DialPlan::default())) {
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
fn outlook_is_read_in_its_language_and_a_stated_code_page() {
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
        assert_eq!(read_stated(&page.encode(&text).0, page.name().parse().ok()), expected, "{header}");
        assert_eq!(read_text(text.as_bytes()), expected, "{header}");
    }
    let unstated = read_text(b"name,phone\nEve,+74955550100\n\xc8\xe2\xe0\xed,+74955550101\n");
    assert_eq!(unstated, (vec![], vec!["3 encoding".to_owned()]));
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
    let text = include_str!("../../../../tests/fuzz/seeds/contacts/cards.vcf");
    let people = [
        "Acme; Sons, Acme; Sons, , : tel:+14255550100;ext=12",
        "Jörg Weiß, , , : tel:+49305550100",
        "Lang, Zoë, Acme, Sales, Head of Sales, zoe@acme.example: tel:+49895550101 tel:+491705550101",
    ];
    let warnings = ["35 contact_number", "32 contact_without_number"];
    let expected = (people.map(String::from).to_vec(), warnings.map(String::from).to_vec());
    for text in
        [text.replace("=\n", "= \n"), text.replace('\n', "\r\n"), text.replace("BEGIN:VCARD", "\u{feff}begin:vCard")]
    {
        assert_eq!(read_text(text.as_bytes()), expected);
    }
}

#[test]
fn a_card_without_an_end_or_in_an_unknown_encoding_is_reported() {
    let card = "BEGIN:VCARD\nFN;ENCODING=QUOTED-PRINTABLE:J=C3=B6rg\nTEL:+49305550100\n";
    for text in [card.to_owned(), format!("{card}{card}END:VCARD"), format!("{card}END:VCARD{card}END:VCARD")] {
        assert_eq!(read_text(text.as_bytes()), (vec![], vec!["1 vcard_end".to_owned()]), "{text}");
    }
    let quoted = format!("{card}END:VCARD").replace("=C3=B6", "=F6").into_bytes();
    let unquoted = b"BEGIN:VCARD\nFN:J\xf6rg\nTEL:+49305550100\nEND:VCARD".to_vec();
    for bytes in [quoted, unquoted] {
        assert_eq!(read_text(&bytes), (vec![], vec!["2 encoding".to_owned()]));
        let expected = (vec!["Jörg, , , : tel:+49305550100".to_owned()], vec![]);
        assert_eq!(read_stated(&bytes, "windows-1252".parse().ok()), expected);
    }
}

#[test]
fn a_card_is_read_in_the_character_set_that_it_names() {
    let cases: [(&[u8], &str); 5] = [
        (b"FN;CHARSET=windows-1250:\xa3ucja", "Łucja"),
        (b"FN;CHARSET=\"ISO-8859-2\";QUOTED-PRINTABLE:=A3ucja", "Łucja"),
        ("FN;CHARSET=windows-1250:Łucja".as_bytes(), "Łucja"),
        (b"N;CHARSET=SHIFT_JIS:\x94\x5c;\x82\xa0", "能 あ"),
        (b"NOTE;CHARSET=windows-1252:\r\n \xa3\r\nFN:\xc5\x81ucja", "Łucja"),
    ];
    for (property, name) in cases {
        let card = [b"BEGIN:VCARD\n".as_slice(), property, b"\nTEL:+48225550100\nEND:VCARD".as_slice()].concat();
        assert_eq!(read_text(&card), (vec![format!("{name}, , , : tel:+48225550100")], vec![]));
    }
}

#[test]
fn a_damaged_number_costs_itself_and_a_damaged_table_everything() {
    let text = "name,phone\nA,4.93012E+11\nB,see intranet\nC,+49 89 5550103\nC,+49 89 5550103\n";
    let good = "C, , , : tel:+49895550103".to_owned();
    assert_eq!(
        read_text(text.as_bytes()),
        (vec![good], ["2 contact_number", "3 contact_number", "2 contact_without_number"].map(String::from).to_vec())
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
    let names = |read: Option<Result<NewContacts, Vec<Diagnostic>>>| {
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

#[test]
fn a_pin_is_left_out_with_a_warning() {
    let expected = (vec!["Bridge, , , : tel:+49695550".to_owned()], vec!["2 contact_pin".to_owned()]);
    assert_eq!(read_text(b"name;phone\nBridge;+49 69 5550,,820445#\n"), expected);
}
