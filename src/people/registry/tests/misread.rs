//! A list whose names were read in the wrong encoding, and its correction.

use super::*;

/// First and last names: as Windows-1252 shows them, and correct.
const NAMES: [[(&str, &str); 2]; 8] = [
    [("£ukasz", "W¹sik"), ("Łukasz", "Wąsik")],
    [("Èâàí", "Ïåòðîâ"), ("Иван", "Петров")],
    [("Îëüãà", "Ñìèðíîâà"), ("Ольга", "Смирнова")],
    [("Àííà", "Êîçëîâà"), ("Анна", "Козлова")],
    [("Íßêïò", "ÐáððÜò"), ("Νίκος", "Παππάς")],
    [("‘¾˜Y", "\u{8d}²“¡"), ("太郎", "佐藤")],
    [("‰ÔŽq", "ŽR“c"), ("花子", "山田")],
    [("RenÃ©", "MÃ¼ller"), ("René", "Müller")],
];

/// `key`: a further column that identifies each person.
fn table(names: &[(&str, &str)], key: &str) -> String {
    let mut table = format!("First Name,Last Name,device,line,{key}\n");
    for (at, (first, last)) in names.iter().enumerate() {
        let value = if key == "employee_id" { format!("E10{at}") } else { format!("u{at}@x.test") };
        table += &format!("{first},{last},510{at},tel:510{at},{value}\n");
    }
    table
}

async fn with_accounts(source: Source, table: &str) -> People {
    let people = People::in_memory().await;
    people.publish(source, table).await;
    for at in 0..NAMES.len() {
        people.add_account(&format!("account{at}"), &format!("510{at}")).await;
    }
    people
}

#[tokio::test]
async fn corrected_names_keep_their_accounts() {
    let [garbled, correct] = [0, 1].map(|form| NAMES.map(|name| name[form]));
    let imports = ["remark", "mail", "sip", "employee_id"].into_iter().flat_map(|key| [(key, false), (key, true)]);
    for (source, (key, replaces)) in imports.map(|how| (Source::Manual, how)).chain([(Source::File, ("sip", true))]) {
        let people = with_accounts(source, &table(&garbled, key)).await;
        if replaces {
            people.publish(source, &table(&correct, key)).await;
        } else {
            people.import_table(&table(&correct, key), false, &Answers::default()).await;
        }
        assert_eq!(people.asked().await, 0, "{source:?} {key}");
        let rows = Vec::from_iter(crate::user_list::source_rows::all(&people.list));
        assert_eq!(rows.len(), NAMES.len(), "{source:?} {key}");
        for (at, (_, last)) in correct.iter().enumerate() {
            assert_eq!(people.phones_of(&format!("account{at}")), [format!("510{at}")], "{source:?} {key} {last}");
            assert!(rows.iter().any(|row| row.user.person.name.contains(last)), "{key} {last}");
        }
    }
}

#[tokio::test]
async fn a_successor_in_the_corrected_list_gets_no_account() {
    let [garbled, mut correct] = [0, 1].map(|form| NAMES.map(|name| name[form]));
    correct[1] = ("Олег", "Волков");
    for (source, key) in [(Source::Manual, "remark"), (Source::Manual, "sip"), (Source::File, "sip")] {
        let people = with_accounts(source, &table(&garbled, key)).await;
        people.publish(source, &table(&correct, key)).await;
        assert_eq!(people.phones_of("account1"), [""; 0], "{source:?} {key}");
        assert_eq!(people.phones_of("account2"), ["5102"], "{source:?} {key}");
    }
}
