use std::path::PathBuf;

use super::*;
use crate::machine::directory::Appearance;
use crate::machine::refusal::Refusal;
use crate::machine::user_list::Person;

/// A configuration with a users file of this text. The file is deleted when the first element is dropped.
fn with_file(name: &str, text: impl AsRef<[u8]>) -> (tempfile::TempDir, Config) {
    let folder = tempfile::tempdir().expect("folder");
    let path = folder.path().join(name);
    std::fs::write(&path, text).expect("write");
    (folder, config(Some(path)))
}

fn config(file: Option<PathBuf>) -> Config {
    let mut config = Config::embedded();
    config.user.truncate(1);
    config.users.file = file;
    config
}

fn users(name: &str, text: impl AsRef<[u8]>) -> Vec<Appearance> {
    let (_folder, config) = with_file(name, text);
    let loaded = load(&config, &Lines::default()).unwrap_or_else(|problems| panic!("{problems:#?}"));
    loaded.users.directory.iter().skip(1).map(Appearance::from).collect()
}

/// `line:column key rule` of each problem.
fn problems(name: &str, text: impl AsRef<[u8]>) -> Vec<String> {
    let (_folder, config) = with_file(name, text);
    let problems = load(&config, &Lines::default()).map(|loaded| loaded.warnings).unwrap_or_else(|problems| problems);
    let place = |at: Option<usize>| at.map(|at| at.to_string()).unwrap_or_default();
    let describe = |p: &Problem| format!("{}:{} {} {}", place(p.line), place(p.column), p.key, p.rule);
    problems.iter().map(describe).collect()
}

#[test]
fn columns_stand_in_any_order_and_blanks_byte_order_marks_and_comments_are_taken() {
    let text = "\u{feff}Device, LICENSED ,sip,line,partition\r\n# remark\r\n\r\n\
                5102,,sip:bob@contoso.com,\"tel:+14255550102;ext=5102\",\r\n\
                SEP3,No,sip:carol@contoso.com,tel:73124,BE_INT\r\n";
    let bob = Appearance::new("sip:bob@contoso.com", "tel:+14255550102;ext=5102", "5102");
    let mut carol = Appearance::new("sip:carol@contoso.com", "tel:73124", "SEP3");
    (carol.licensed, carol.partition) = (false, Some("BE_INT".into()));
    assert_eq!(users("users.csv", text), [bob.clone(), carol]);
    assert_eq!(users("users.csv", "sip,line,device\nsip:bob@contoso.com,tel:+14255550102;ext=5102,5102"), [bob]);
    assert_eq!(users("users.csv", "sip,line,device\n"), []);
}

#[test]
fn every_wrong_line_of_a_csv_file_is_reported_with_line_and_column() {
    let mut text =
        b"sip,line,device,licensed\nbob,5102,,maybe\nsip:bob@c.com,tel:1-800-FLOWERS,\nbob,5102,5102,\n".to_vec();
    text.extend(b"sip:alice@contoso.com,tel:+14255550101;ext=5101,5101,true\nsip:\xff@c.com,tel:1,1,1\n");
    assert_eq!(
        problems("users.csv", &text),
        [
            "2:4 licensed csv_licensed",
            "3:2 line line_uri",
            "3:3 device no_device",
            "4:1 sip sip_address",
            "4:2 line line_uri",
            "6:1 sip csv_text"
        ]
    );
    let twice = "sip,line,device\nsip:alice@contoso.com,tel:+14255550101;ext=5101,5101\nsip:b@c.com,tel:1,\n";
    assert_eq!(
        problems("users.csv", twice),
        ["3:3 device no_device"],
        "duplicates are looked for in good entries only"
    );
    let twice = "sip,line,device\nsip:alice@contoso.com,tel:+14255550101;ext=5101,5101\n";
    assert_eq!(problems("users.csv", twice), ["2: entry user_twice"]);
}

#[test]
fn a_wrong_header_is_reported_instead_of_every_line() {
    assert_eq!(
        problems("users.csv", "sip,lien,device,sip\na,b,c,d\n"),
        ["1: header csv_header", "1:2 header csv_column", "1:4 header csv_column_twice"]
    );
    assert_eq!(problems("users.csv", ""), ["1: header csv_header"]);
    assert_eq!(
        problems("users.csv", "sip,line,device,licenced\n"),
        ["1:4 header csv_column"],
        "not ignored: it is a slip"
    );
    assert_eq!(problems("users.csv", "sip,line\n"), ["1: header csv_header"]);
    assert_eq!(problems("users.csv", "sip:bob@contoso.com,tel:2,5102\n"), ["1: header csv_header"]);
}

fn utf16(text: &str) -> Vec<u8> {
    format!("\u{feff}{text}").encode_utf16().flat_map(u16::to_le_bytes).collect()
}

#[test]
fn users_are_the_same_however_the_file_was_saved() {
    let bob = Appearance::new("sip:bob@contoso.com", "tel:+14255550102;ext=5102", "5102");
    let mut carol = Appearance::new("sip:carol@contoso.com", "tel:73124", "SEP3");
    carol.licensed = false;
    let expected = [bob, carol];
    let plain = "sip,line,device,partition,licensed\r\nsip:bob@contoso.com,tel:+14255550102;ext=5102,5102,,TRUE\r\n\
                 sip:carol@contoso.com,tel:73124,SEP3,,FALSE\r\n";
    let tabs = plain.replace(',', "\t");
    let semicolons = plain.replace("tel:+14255550102;ext=5102", "\"tel:+14255550102;ext=5102\"").replace(',', ";");
    let quoted = "\"sip\",\"line\",\"device\",\"licensed\"\r\n\"sip:bob@contoso.com\",\"tel:+14255550102;ext=5102\",\"5102\",\
                  \"True\"\r\n\"sip:carol@contoso.com\",\"tel:73124\",\"SEP3\",\"False\"\r\n";
    let cyrillic = [semicolons.replace("TRUE", "").replace("FALSE\r\n", "").as_bytes(), b"\xcb\xce\xc6\xdc"].concat();
    let files: [(&str, Vec<u8>); 13] = [
        ("Excel, CSV UTF-8", format!("\u{feff}{plain}").into_bytes()),
        ("Excel, Unicode text", utf16(&tabs)),
        ("Excel in Germany", semicolons.replace("TRUE", "WAHR").replace("FALSE", "FALSCH").into_bytes()),
        ("Excel in Russia, windows-1251", cyrillic),
        ("Excel's separator line", format!("sep=;\r\n{semicolons}").into_bytes()),
        (
            "PowerShell 5",
            utf16(&format!("#TYPE Selected.Microsoft.Rtc.Management.ADConnect.Schema.OCSADUser\r\n{quoted}")),
        ),
        ("an old Mac", plain.replace("\r\n", "\r").into_bytes()),
        ("empty rows", plain.replace("\r\n", "\r\n,,,,\r\n").into_bytes()),
        ("empty columns", plain.replace("\r\n", ",,\r\n").into_bytes()),
        ("a title", format!("Users of the pool,,,,\r\n2026-12-20,,,,\r\n\r\n{plain}").into_bytes()),
        (
            "other columns",
            plain.replace("\r\n", ",Jörg & \"Co\"\r\n").replacen("Jörg & \"Co\"", "Name", 1).into_bytes(),
        ),
        ("blanks", plain.replace(',', " , ").into_bytes()),
        ("formulas for texts", plain.replace(",5102,", ",\"=\"\"5102\"\"\",").into_bytes()),
    ];
    for (program, bytes) in files {
        assert_eq!(users("users.csv", &bytes), expected, "{program}: {}", String::from_utf8_lossy(&bytes));
    }
    assert_eq!(users("USERS.TXT", utf16(&tabs)), expected);
}

#[test]
fn an_export_of_lync_has_the_users_with_remote_call_control() {
    let header = "\"Identity\",\"DisplayName\",\"LineServerURI\",\"RemoteCallControlTelephonyEnabled\",\"LineURI\",\"SipAddress\",\"Enabled\"";
    let row = |name: &str, controlled: &str, line: &str, enabled: &str| {
        format!(
            "\r\n\"CN={name},OU=Sales\",\"{name} Müller\",\"sip:rccgw@rccgw.contoso.com\",\"{controlled}\",\"{line}\",\"sip:{name}@contoso.com\",\"{enabled}\""
        )
    };
    let bob = row("bob", "True", "tel:+14255550102;ext=5102", "True");
    let others = [
        row("voice", "False", "tel:+14255550103", "True"),
        row("gone", "True", "tel:+14255550104;ext=5104", "False"),
        row("chat", "True", "", "True"),
    ];
    let text = format!("#TYPE Microsoft.Rtc.Management.ADConnect.Schema.OCSADUser\r\n{header}{bob}{}", others.concat());
    let expected = [Appearance::new("sip:bob@contoso.com", "tel:+14255550102;ext=5102", "5102")];
    assert_eq!(users("users.csv", &text), expected);
    assert_eq!(
        problems("users.csv", &text),
        ["2: header device_from_line"],
        "a warning: the call manager may call phones otherwise"
    );
    let directory = "DN,msRTCSIP-Line,msRTCSIP-PrimaryUserAddress\nX,tel:+14255550102;ext=5102,sip:bob@contoso.com\n";
    assert_eq!(users("users.csv", directory), expected);
    let without = format!("{header}{}", row("dave", "True", "tel:+14255550105", "True"));
    assert_eq!(problems("users.csv", without), ["2:5 line no_device"]);
    let without_user = format!("{header}{}", others.concat());
    assert_eq!(problems("users.csv", without_user), ["1: entry no_user", "1: header device_from_line"]);
}

#[test]
fn a_number_damaged_by_a_spreadsheet_rejects_only_its_row() {
    let rows = ["4.93012E+11", "5102.0", "\"5,103\"", "#N/A", "\"=\"\"5105\"\"\"", "512"];
    let row = |(n, device): (usize, &&str)| format!("sip:u{n}@contoso.com,tel:+1425555010{n};ext=0512,{device}\r\n");
    let text = format!("sip,line,device\r\n\r\n{}", rows.iter().enumerate().map(row).collect::<String>());
    let changed = |line: usize| format!("{line}:3 device number_changed");
    let expected = [changed(3), changed(4), changed(5), "6:3 device no_value".to_owned(), changed(8)];
    assert_eq!(problems("users.csv", &text), expected);
    let (_folder, config) = with_file("users.csv", &text);
    let loaded = load(&config, &Lines::default()).expect("no fault");
    assert_eq!(
        loaded.users.directory.appearance("sip:u4@contoso.com", None).map(|user| user.device),
        Ok("5105".to_owned())
    );
    let warning = loaded.warnings[0].to_string();
    assert!(
        warning.contains("the spreadsheet shortened a long number") && warning.contains("format the column as text"),
        "{warning}"
    );
}

#[test]
fn a_row_that_could_be_read_in_two_ways_is_not_guessed() {
    // A Line URI without quotes, between semicolons.
    let cut = "sip;line;device;partition\nsip:bob@contoso.com;tel:+14255550102;ext=5102;5102\n";
    assert_eq!(problems("users.csv", cut), ["2: line line_cut"]);
    let shifted = "sip,line,device,partition,licensed\nsip:bob@contoso.com,tel:2,5102,no\n";
    assert_eq!(problems("users.csv", shifted), ["2: entry csv_fields"]);
    // In which code page?
    assert_eq!(problems("users.csv", b"sip,line,device\nsip:bob@contoso.com,tel:2,B\xfcro\n"), ["2:3 device csv_text"]);
    let open = "sip,line,device\n\"sip:bob@contoso.com,tel:2,5102\nx,tel:3,5103\n";
    assert_eq!(problems("users.csv", open), ["2: entry csv_quote", "3:1 sip sip_address"]);
    assert_eq!(problems("users.csv", b"PK\x03\x04\x14\0"), [": users.file csv_text"]);
}

#[test]
fn users_files_may_be_toml_and_nothing_else() {
    let user = "[[user]]\nsip = \"sip:bob@contoso.com\"\nline = \"tel:+14255550102\"\ndevice = \"5102\"\n";
    assert_eq!(users("users.toml", user), [Appearance::new("sip:bob@contoso.com", "tel:+14255550102", "5102")]);
    assert_eq!(problems("users.toml", format!("{user}licenced = true\n")), ["5: user[0].licenced unknown_key"]);
    assert!(problems("users.toml", user.replace("sip:bob", "bob")).is_empty(), "an address of record will do");
    assert_eq!(problems("users.toml", user.replace("tel:", "")), ["3: user[0].line line_uri"]);
    assert_eq!(users("users.toml", user.replace("5102\"\n", " 5102 \"\n"))[0].device, "5102", "blanks around are cut");
    assert_eq!(problems("users.json", user), [": users.file users_file_kind"]);
}

#[test]
fn a_file_that_is_absent_too_long_or_holds_too_many_users_is_a_fault() {
    let absent = load(&config(Some("absent.csv".into())), &Lines::default()).expect_err("absent");
    assert_eq!(absent[0].rule, "unreadable");
    let text = "sip,line,device\nsip:a@c.com,tel:1,1\nsip:b@c.com,tel:2,2\n";
    let (_folder, mut config) = with_file("users.csv", text);
    config.users.users_max = 2;
    let problems = load(&config, &Lines::default()).expect_err("three users");
    assert_eq!((problems[0].rule, problems[0].line), ("too_many_users", Some(3)));
    config.users.users_max = 3;
    assert!(load(&config, &Lines::default()).is_ok());
    config.users.file_bytes_max = text.len() - 1;
    assert_eq!(load(&config, &Lines::default()).expect_err("too long")[0].rule, "too_long");
    config.users.file_bytes_max = text.len();
    assert!(load(&config, &Lines::default()).is_ok());
}

#[test]
fn two_users_on_one_station_are_a_warning_that_names_both() {
    let (_folder, config) = with_file("users.csv", "sip,line,device\nsip:bob@contoso.com,tel:2,5101\n");
    let loaded = load(&config, &Lines::default()).expect("usable");
    assert_eq!(loaded.warnings.len(), 1);
    let warning = &loaded.warnings[0];
    assert!(!warning.is_fault());
    assert!(warning.allowed.starts_with("sip:bob@contoso.com and sip:alice@contoso.com"), "{}", warning.allowed);
    let device = loaded.users.directory.appearance("sip:bob@contoso.com", None).map(|found| found.device);
    assert_eq!(device, Ok("5101".to_owned()));
}

#[test]
fn users_of_both_places_are_found() {
    let (_folder, config) = with_file("users.csv", "sip,line,device,licensed\nsip:bob@contoso.com,tel:2,5102,no\n");
    let directory = load(&config, &Lines::default()).expect("good").users.directory;
    assert!(directory.appearance("sip:alice@contoso.com", None).is_ok());
    assert_eq!(directory.appearance("sip:bob@contoso.com", None), Err(Refusal::NoClientLicense));
}

#[test]
fn a_spreadsheet_with_many_faults_is_reported_in_part() {
    let text = format!("sip,line,device\n{}", "x,y,\n".repeat(5000));
    let problems = problems("users.csv", text);
    assert_eq!(problems.len(), PROBLEMS_MAX);
}

proptest::proptest! {
    #[test]
    fn any_csv_is_answered(text in "(sip|line|device|licensed|[,;\"\n]|[a-z:@.0-9]{0,6}){0,30}") {
        let _ = csv::read(&Text { text, is_guess: true }, &"users.csv".into(), 100, 100);
    }
}

#[test]
fn names_departments_titles_and_mail_addresses_are_read_from_every_form() {
    let people = |name: &str, text: &str| {
        let (_folder, config) = with_file(name, text);
        load(&config, &Lines::default()).expect("good").users.people.get(1)
    };
    let bob = |department: &str| Person {
        name: "Bob Çelik".into(),
        department: department.into(),
        title: "Dr.".into(),
        mail: "b@contoso.com".into(),
    };
    let table = "sip,line,device,name,department,title,mail\nsip:bob@contoso.com,tel:5102,5102,Bob Çelik,R&D,Dr.,b@contoso.com\n";
    assert_eq!(people("users.csv", table), bob("R&D"));
    let export = "Name;DisplayName;SipAddress;LineURI;Title;WindowsEmailAddress\n\
                  bcelik;Bob Çelik;sip:bob@contoso.com;\"tel:+14255550102;ext=5102\";Dr.;b@contoso.com\n";
    assert_eq!(people("users.csv", export), bob(""), "the name of the account is no person's");
    let toml = "[[user]]\nsip = \"sip:bob@contoso.com\"\nline = \"tel:5102\"\ndevice = \"5102\"\nname = \" Bob Çelik\"\n\
                department = \"R&D\"\ntitle = \"Dr.\"\nmail = \"b@contoso.com\"\n";
    assert_eq!(people("users.toml", toml), bob("R&D"));
}
