//! Changes that the model does not make: edits, exceptions, mixed rows, people without an account, and time.

use lyncpin_proto::machine::call_journal::PhoneCall;
use lyncpin_users::source_rows;

use super::super::machine::AWAY_MS_MAX;
use super::*;

const NO_PHONE: [&str; 0] = [];
const DOMAIN: &str = "sip,line,device,name,mail,title\n";

fn all(answer: &str) -> Answers {
    serde_json::from_value(serde_json::json!({ answer: "all" })).unwrap()
}

/// Anna has an account, and the phone 5101 of this table.
async fn imported(table: &str) -> People {
    let people = People::in_memory().await;
    people.import_table(table, false, &Answers::default()).await;
    people.add_account("anna", "5101").await;
    people
}

fn file(name: &str) -> String {
    format!("sip,line,device,name\na@x.test,tel:5101,5101,{name}\n")
}

async fn anna_in_a_file() -> People {
    let people = People::in_memory().await;
    people.read_file(&file("Anna")).await;
    people.add_account("anna", "5101").await;
    people
}

#[tokio::test]
async fn a_partial_import_asks_about_a_namesake_and_both_ways_of_answering_agree() {
    for (answer, phones, entries) in [("same", &["5107"][..], 1), ("successor", &[], 1), ("colleague", &["5101"], 2)] {
        for is_in_preview in [true, false] {
            let people = imported("Name,Extension\nMüller,5101\n").await;
            let next = "Name,Extension\nMüller,5107\n";
            if is_in_preview {
                people.import_table(next, false, &all(answer)).await;
            } else {
                people.import_table(next, false, &Answers::default()).await;
                assert_eq!(people.phones_of("anna"), NO_PHONE);
                people.answer(&all(answer)).await.unwrap();
            }
            assert_eq!(people.phones_of("anna"), phones, "{answer}");
            assert_eq!((people.list.entries().count(), people.asked().await), (entries, 0), "{answer}");
            assert!(people.preview(next, false, &Answers::default()).questions.is_empty());
        }
    }
}

#[tokio::test]
async fn only_the_same_person_inherits_a_mail_address_that_the_file_lacks() {
    for (answer, mail) in [("same", "anna@x.test"), ("successor", "")] {
        let people = imported("sip,line,device,name,mail\na@x.test,tel:5101,5101,Anna,anna@x.test\n").await;
        people.import_table(&file("A. Berg"), false, &Answers::default()).await;
        let mails = || Vec::from_iter(people.list.entries().map(|entry| entry.user.person.mail));
        assert_eq!(mails(), ["anna@x.test"], "the row waits");
        people.answer(&all(answer)).await.unwrap();
        assert_eq!(mails(), [mail]);
    }
}

#[tokio::test]
async fn a_domain_takes_imported_people_over_and_keeps_a_second_phone() {
    let rows =
        "Anna Berg,5101,anna@x.test\nAnna Berg,5102,anna@x.test\nBert Ulm,5103,bert@x.test\nC. Roth,5104,carl@x.test\n";
    let people = imported(&format!("Name,Extension,E-Mail\n{rows}")).await;
    people.add_account("carl", "5104").await;
    let accounts = "a@x.test,tel:5101,5101,Anna Berg,anna@x.test,1\nb@x.test,tel:5103,5103,Bert Ulm,bert@x.test,2\n\
                    c@x.test,tel:5104,5104,Carl Roth,carl@x.test,3\n";
    people.read_domain(&format!("{DOMAIN}{accounts}")).await;
    assert_eq!(people.phones_of("anna"), ["5101", "5102"]);
    assert_eq!((people.asked().await, people.phones_of("carl").len()), (2, 0));
    people.answer(&Answers { colleague: "other_phone".into(), ..all("same") }).await.unwrap();
    assert_eq!(people.phones_of("carl"), ["5104"]);
    let users = ["5101", "5102", "5103", "5104"].map(|phone| people.user_at(phone));
    assert_eq!(users, ["a@x.test", "a@x.test", "b@x.test", "c@x.test"].map(Address::of));
    assert_eq!((people.list.entries().count(), people.asked().await), (5, 0));
}

#[tokio::test]
async fn a_missing_person_is_kept_for_a_week_and_a_person_in_doubt_until_the_answer() {
    for (meanwhile, after_ms, is_kept) in [
        (String::new(), AWAY_MS_MAX / 2, true),
        (String::new(), 2 * AWAY_MS_MAX, false),
        (file("Carl"), 2 * AWAY_MS_MAX, true),
    ] {
        let mut people = anna_in_a_file().await;
        people.read_file(&meanwhile).await;
        people.clock = people.clock.ahead(after_ms);
        people.read_file(&file("Anna")).await;
        assert_eq!((people.phones_of("anna") == ["5101"], people.asked().await), (is_kept, 0), "{meanwhile}");
    }
}

#[tokio::test]
async fn an_answer_applies_only_to_the_rows_that_were_shown() {
    let people = anna_in_a_file().await;
    people.read_file(&file("Anna Berg")).await;
    let same = people.open_questions().await.unwrap()[0].id();
    people.read_file(&file("Carl")).await;
    people.answer(&Answers { same, ..Answers::default() }).await.unwrap_err();
    assert_eq!(people.phones_of("anna"), NO_PHONE);
}

#[tokio::test]
async fn an_account_that_is_added_while_a_row_waits_belongs_to_the_listed_person() {
    for (answer, has_anna_the_phone) in [("same", true), ("successor", false)] {
        let people = anna_in_a_file().await;
        people.read_file(&file("A. Berg")).await;
        people.add_account("new", "5101").await;
        people.answer(&all(answer)).await.unwrap();
        assert_eq!(people.phones_of("new"), people.phones_of("anna"));
        assert_eq!(people.phones_of("anna") == ["5101"], has_anna_the_phone);
    }
}

#[tokio::test]
async fn two_accounts_that_share_an_address_during_a_swap_both_stay_listed() {
    for [one, other] in [[1, 2], [2, 1]] {
        let people = People::in_memory().await;
        let domain = |anna, bert| {
            format!("{DOMAIN}{anna}@x.test,tel:5101,5101,Anna,,{one}\n{bert}@x.test,tel:5102,5102,Bert,,{other}\n")
        };
        people.read_domain(&domain("left", "right")).await;
        people.add_account("anna", "5101").await;
        people.add_account("bert", "5102").await;
        people.read_domain(&domain("right", "right")).await;
        assert!(people.register.all().all(|record| record.holder.state == machine::State::Listed));
        people.read_domain(&domain("right", "left")).await;
        assert_eq!([people.phones_of("anna"), people.phones_of("bert")], [["5101"], ["5102"]]);
    }
}

#[tokio::test]
async fn a_record_of_an_older_version_accepts_a_fuller_name_but_no_other_one() {
    for (name, questions) in [("Anna", 0), ("Anna Berg", 0), ("Carl", 1)] {
        let people = anna_in_a_file().await;
        let forget = |record: &mut machine::AddressRecord| record.holder.description.take().map(drop).ok_or(());
        people.register.edit(&[people.user_at("5101")], forget).await.unwrap();
        people.read_file(&file(name)).await;
        assert_eq!((people.asked().await, people.phones_of("anna").len()), (questions, 1 - questions), "{name}");
    }
}

/// Each row has the name, the local parts of the address and the mail address, and the phone.
fn table(rows: &[[&str; 4]]) -> String {
    let row =
        |[name, user, mail, phone]: &[&str; 4]| format!("{user}@x.test,tel:{phone},{phone},{name},{mail}@x.test,\n");
    format!("{DOMAIN}{}", String::from_iter(rows.iter().map(row)))
}

async fn publish(people: &People, source: Source, rows: &[[&str; 4]]) {
    let table = table(rows);
    if source == Source::File {
        people.read_file(&table).await
    } else {
        people.import_table(&table, true, &Answers::default()).await
    }
}

const ANN: [&str; 4] = ["Ann Lee", "ann", "ann", "5101"];

#[tokio::test]
async fn rows_of_one_address_that_contradict_each_other_prove_no_person() {
    for source in [Source::File, Source::Entered] {
        for amy in [["", "ann", "amy", "5102"], ["Amy Low", "ann", "amy", "5102"]] {
            let people = People::in_memory().await;
            publish(&people, source, &[ANN]).await;
            people.add_account("ann", "5101").await;
            publish(&people, source, &[ANN, amy]).await;
            assert!(people.users_at("5102").is_empty() && people.phones_of("ann").is_empty(), "{source:?} {amy:?}");
            publish(&people, source, &[amy]).await;
            assert_eq!(people.phones_of("ann"), NO_PHONE, "{source:?} {amy:?}");
            publish(&people, source, &[ANN]).await;
            assert_eq!(people.phones_of("ann"), ["5101"], "{source:?} {amy:?}");
        }
    }
}

#[tokio::test]
async fn rows_of_one_address_that_differ_from_the_beginning_are_one_person_only_after_that_answer() {
    for source in [Source::File, Source::Entered] {
        let people = People::in_memory().await;
        let rows = [ANN, ["Ann Lee (cordless)", "ann", "ann", "5102"]];
        publish(&people, source, &rows).await;
        people.add_account("ann", "5101").await;
        let successor = people.open_questions().await.unwrap()[0].id();
        people.answer(&Answers { successor, ..Answers::default() }).await.unwrap_err();
        people.answer(&all("successor")).await.unwrap();
        assert_eq!((people.asked().await, people.phones_of("ann").len()), (1, 0), "{source:?}");
        people.answer(&all("same")).await.unwrap();
        publish(&people, source, &rows).await;
        assert_eq!((people.asked().await, people.phones_of("ann").len()), (0, 2), "{source:?}");
    }
}

#[tokio::test]
async fn neither_person_of_a_shared_address_inherits_its_accounts_and_calls() {
    for source in [Source::File, Source::Entered] {
        for is_in_preview in [false, true] {
            let mut people = People::in_memory().await;
            publish(&people, source, &[ANN, ["Amy Low", "ann", "amy", "5102"]]).await;
            people.add_account("ann", "5101").await;
            let address = people.user_at("5101");
            let call_now = |people: &People| PhoneCall {
                people: vec![people.register.person_at(&address)],
                started_ms: people.clock.now().0,
                ..PhoneCall::default()
            };
            let shared = call_now(&people);
            people.clock = people.clock.ahead(1_000);
            if is_in_preview && source == Source::Entered {
                people.import_table(&table(&[ANN]), true, &all("same")).await;
            } else {
                publish(&people, source, &[ANN]).await;
            }
            assert_eq!((people.asked().await, people.phones_of("ann").len()), (0, 0), "{source:?} {is_in_preview}");
            let holder = people.register.address_record(&address).holder;
            let sees = |call| holder.stays(&address).any(|stay| holder.has_made(&call, &stay));
            assert_eq!([shared, call_now(&people)].map(sees), [false, true], "{source:?} {is_in_preview}");
        }
    }
}

/// An administrator gives the entry of this phone another address.
async fn edit_address(people: &People, phone: &str, address: &str) {
    let mut entry = people.list.entries().find(|entry| entry.user.appearance.device == phone).unwrap();
    entry.user.appearance.sip = format!("sip:{address}@x.test");
    people.list.save(entry.user, entry.revision).await.unwrap();
    people.list.rebuild().await;
    people.review().await.unwrap();
}

#[tokio::test]
async fn an_edit_to_the_address_of_a_colleague_opens_nothing_until_it_is_undone() {
    for source in [Source::File, Source::Entered] {
        let people = People::in_memory().await;
        publish(&people, source, &[ANN]).await;
        people.import_table(&table(&[["Bert Ulm", "bert", "bert", "5102"]]), false, &Answers::default()).await;
        people.add_account("ann", "5101").await;
        people.add_account("bert", "5102").await;
        let phones = || ["ann", "bert"].map(|name| people.phones_of(name));
        edit_address(&people, "5102", "ann").await;
        assert_eq!((phones().concat().len(), people.asked().await), (0, 2), "{source:?}");
        let same = people.open_questions().await.unwrap()[0].id();
        people.answer(&Answers { same, ..Answers::default() }).await.unwrap_err();
        edit_address(&people, "5102", "bert").await;
        assert_eq!(phones(), [["5101"], ["5102"]], "{source:?}");
        assert_eq!(people.asked().await, 0, "{source:?}");
    }
}

#[tokio::test]
async fn a_stranger_at_the_address_of_another_source_never_opens_that_person() {
    use Source::{ActiveDirectory, Entered, File};
    for (source, other) in [(File, Entered), (ActiveDirectory, Entered), (ActiveDirectory, File)] {
        for (has_account, remedy) in
            [true, false].into_iter().flat_map(|one| ["remove", "move", "same"].map(|r| (one, r)))
        {
            let case = format!("{source:?} {other:?} {has_account} {remedy}");
            let people = People::in_memory().await;
            let ann = format!("{DOMAIN}ann@x.test,tel:5101,5101,Ann Lee,ann@x.test,1\n");
            if source == File {
                people.read_file(&ann).await;
            } else {
                people.read_domain(&ann).await;
            }
            if has_account {
                people.add_account("ann", "5101").await;
            }
            publish(&people, other, &[["Carl Roth", "ann", "carl", "5103"]]).await;
            let row_waits = other == File && has_account;
            assert_eq!(people.users_at("5103").is_empty(), row_waits, "{case}");
            if !row_waits {
                people.add_account("carl", "5103").await;
            }
            let phones = || ["ann", "carl"].map(|name| people.phones_of(name).concat());
            assert_eq!((phones().concat().as_str(), people.asked().await), ("", 1), "{case}");
            match (remedy, other) {
                ("same", _) => _ = people.answer(&all("same")).await.unwrap(),
                ("move", Entered) => edit_address(&people, "5103", "carl").await,
                ("move", _) => publish(&people, other, &[["Carl Roth", "carl", "carl", "5103"]]).await,
                _ => publish(&people, other, &[["Dora Ulm", "dora", "dora", "5104"]]).await,
            }
            let [of_ann, of_carl] = if remedy == "same" { ["5103", "5103"] } else { ["5101", ""] };
            let of_carl = if row_waits { "" } else { of_carl };
            assert_eq!(phones(), [if has_account { of_ann } else { "" }, of_carl], "{case}");
            assert_eq!(people.asked().await, 0, "{case}");
        }
    }
}

#[tokio::test]
async fn a_second_source_with_other_phones_for_most_people_closes_no_page() {
    for (changed_count, phones) in [(1, &[][..]), (3, &["5101"])] {
        let mut entries = "Name,Extension,E-Mail\n".to_owned();
        let mut accounts = DOMAIN.to_owned();
        for (id, name) in [(1, "anna"), (2, "bert"), (3, "carl")] {
            let phone = if id <= changed_count { 6100 + id } else { 5100 + id };
            entries.push_str(&format!("{name},510{id},{name}@x.test\n"));
            accounts.push_str(&format!("{name}@x.test,tel:{phone},{phone},{name},{name}@x.test,{id}\n"));
        }
        let people = imported(&entries).await;
        people.read_domain(&accounts).await;
        assert_eq!(people.asked().await, changed_count);
        assert_eq!(people.phones_of("anna"), phones, "{changed_count} changed");
        people.answer(&all("same")).await.unwrap();
        assert_eq!(people.phones_of("anna"), ["6101"]);
    }
}

#[tokio::test]
async fn a_domain_account_with_an_exception_can_be_renamed_without_a_question() {
    let people = People::in_memory().await;
    let domain = |name| format!("{DOMAIN}ann@x.test,tel:5101,5101,{name},ann@x.test,1\n");
    people.read_domain(&domain("Ann Lee")).await;
    people.add_account("ann", "5101").await;
    publish(&people, Source::Entered, &[["Ann Lee", "ann", "ann", "5103"]]).await;
    people.answer(&Answers { colleague: "other_phone".into(), ..Answers::default() }).await.unwrap();
    people.read_domain(&domain("Ann Roth")).await;
    assert_eq!((people.phones_of("ann").concat().as_str(), people.asked().await), ("5103", 0));
}

#[tokio::test]
async fn an_imported_second_row_with_another_name_asks_once() {
    let people = imported(&table(&[ANN])).await;
    publish(&people, Source::Entered, &[ANN, ["A. Lee", "ann", "ann", "5102"]]).await;
    assert_eq!((people.asked().await, people.phones_of("anna").len()), (1, 0));
    people.answer(&all("same")).await.unwrap();
    assert_eq!((people.asked().await, people.phones_of("anna").len()), (0, 2));
}

#[tokio::test]
async fn a_leaver_does_not_become_a_namesake_who_gets_the_address() {
    for source in [Source::File, Source::Entered] {
        for (mail, phone) in [("ann2", "5102"), ("ann2", "5101"), ("ann", "5102"), ("other", "5103")] {
            let people = People::in_memory().await;
            publish(&people, source, &[ANN, ["Ann Lee", "ann2", "ann2", "5102"]]).await;
            people.add_account("leaver", "5101").await;
            people.add_account("namesake", "5102").await;
            publish(&people, source, &[["Ann Lee", "ann", mail, phone]]).await;
            assert_eq!(people.phones_of("leaver"), NO_PHONE, "{source:?} {mail} {phone}");
        }
    }
}

/// A list of people whose mail addresses are in this domain.
fn staff(count: usize, domain: &str) -> String {
    let rows = (1..=count).map(|number| format!("Kim{number} Lee{number},{},m{number}@{domain}\n", 5100 + number));
    format!("Name,Extension,E-Mail\n{}", String::from_iter(rows))
}

#[tokio::test]
async fn people_with_nothing_to_inherit_raise_no_question() {
    for replace in [false, true] {
        let people = People::in_memory().await;
        for domain in ["old.test", "new.test"] {
            people.import_table(&staff(24, domain), replace, &Answers::default()).await;
        }
        let is_new = Vec::from_iter(people.list.entries().map(|entry| entry.user.person.mail.ends_with("new.test")));
        assert_eq!((is_new, people.asked().await), (vec![true; 24], 0));
    }
}

#[tokio::test]
async fn a_whole_column_closes_no_page_although_only_one_person_has_an_account() {
    let people = imported(&staff(24, "x.test")).await;
    people.import_table(&staff(24, "x.test").replace(",m", ",kim.lee"), true, &Answers::default()).await;
    assert_eq!(people.phones_of("anna"), ["5101"]);
    assert!(people.alerts()[0].says.contains("held back"));
    people.answer(&all("same")).await.unwrap();
    assert!(people.list.entries().all(|entry| entry.user.person.mail.starts_with("kim.lee")));
    assert_eq!((people.phones_of("anna").len(), people.list.entries().count(), people.alerts().len()), (1, 24, 0));
}

#[tokio::test]
async fn an_unchanged_list_keeps_a_mail_address_from_the_card() {
    let table = "Name,Extension\nAnna Berg,5101\n";
    let people = imported(table).await;
    let mut entry = source_rows::entered(&people.list).next().unwrap();
    entry.user.person.mail = "anna@x.test".into();
    let user = entry.user.clone();
    source_rows::revise(&people.list, vec![(user.id.clone(), Some(entry))]).await.unwrap();
    people.list.rebuild().await;
    people.import_table(table, false, &Answers::default()).await;
    assert_eq!(Vec::from_iter(people.list.entries().map(|entry| entry.user)), [user]);
    assert_eq!((people.phones_of("anna").len(), people.asked().await), (1, 0));
}

#[tokio::test]
async fn an_employee_id_proves_a_person_whose_other_facts_all_change() {
    let table = |row: &str| format!("Employee ID,Name,Extension,E-Mail\n{row}\n");
    let people = imported(&table("E17,Anna Berg,5101,anna@x.test")).await;
    people.import_table(&table("E17,Nan Roth,5107,nan@y.test"), false, &Answers::default()).await;
    assert_eq!((people.phones_of("anna").concat().as_str(), people.asked().await), ("5107", 0));
}
