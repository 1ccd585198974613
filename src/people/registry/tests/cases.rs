//! Changes that the model does not make: edits, exceptions, shared phones, people without an account, and time.

use super::super::machine::AWAY_MS_MAX;
use super::*;
use crate::user_list::source_rows;

const NO_PHONE: [&str; 0] = [];
const DOMAIN: &str = "sip,line,device,name,mail,title\n";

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
async fn only_the_same_person_inherits_a_mail_address_that_the_file_lacks() {
    for (name, mail) in [("Anna Berg", "anna@x.test"), ("Carl", "")] {
        let people = imported("sip,line,device,name,mail\na@x.test,tel:5101,5101,Anna,anna@x.test\n").await;
        people.import_table(&file(name), false, &Answers::default()).await;
        assert_eq!(Vec::from_iter(people.list.entries().map(|entry| entry.user.person.mail)), [mail]);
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
    assert_eq!(people.phones_of("carl"), ["5104"]);
    let users = ["5101", "5102", "5103", "5104"].map(|phone| people.user_at(phone));
    assert_eq!(users, ["a@x.test", "a@x.test", "b@x.test", "c@x.test"].map(Address::of));
    assert_eq!((people.list.entries().count(), people.asked().await), (5, 0));
}

#[tokio::test]
async fn a_missing_person_is_kept_for_a_week_even_if_another_one_has_the_address() {
    for (meanwhile, after_ms, is_kept) in [
        (String::new(), AWAY_MS_MAX / 2, true),
        (String::new(), 2 * AWAY_MS_MAX, false),
        (file("Carl"), AWAY_MS_MAX / 2, true),
    ] {
        let mut people = anna_in_a_file().await;
        people.read_file(&meanwhile).await;
        people.clock = people.clock.ahead(after_ms);
        people.read_file(&file("Anna")).await;
        assert_eq!((people.phones_of("anna") == ["5101"], people.asked().await), (is_kept, 0), "{meanwhile}");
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
        assert!(people.registry.all().all(|record| record.person.state == crate::registry::machine::State::Listed));
        people.read_domain(&domain("right", "left")).await;
        assert_eq!([people.phones_of("anna"), people.phones_of("bert")], [["5101"], ["5102"]]);
    }
}

#[tokio::test]
async fn a_record_of_an_older_version_accepts_a_fuller_name_but_no_other_one() {
    for (name, phone) in [("Anna", "5101"), ("Anna Berg", "5101"), ("Carl", "")] {
        let people = anna_in_a_file().await;
        let forget =
            |record: &mut crate::registry::machine::AddressRecord| record.person.description.take().map(drop).ok_or(());
        people.registry.edit(&[people.user_at("5101")], forget).await.unwrap();
        people.read_file(&file(name)).await;
        assert_eq!(people.phones_of("anna").concat(), phone, "{name}");
    }
}

/// Each row has the name, the local parts of the address and the mail address, and the phone.
fn table(rows: &[[&str; 4]]) -> String {
    let row =
        |[name, user, mail, phone]: &[&str; 4]| format!("{user}@x.test,tel:{phone},{phone},{name},{mail}@x.test,\n");
    format!("{DOMAIN}{}", String::from_iter(rows.iter().map(row)))
}

async fn publish(people: &People, source: Source, rows: &[[&str; 4]]) {
    people.publish(source, &table(rows)).await;
}

const ANN: [&str; 4] = ["Ann Lee", "ann", "ann", "5101"];

/// An administrator gives the entry of this phone another address.
async fn edit_address(people: &People, phone: &str, address: &str) {
    let mut entry = people.list.entries().find(|entry| entry.user.appearance.device == phone).unwrap();
    entry.user.appearance.sip = format!("sip:{address}@x.test");
    people.list.save(entry.user, entry.revision).await.unwrap();
    people.list.rebuild().await;
    people.review().await.unwrap();
}

#[tokio::test]
async fn an_edit_to_the_address_of_a_colleague_merges_no_people() {
    for source in [Source::File, Source::Manual] {
        let people = People::in_memory().await;
        publish(&people, source, &[ANN]).await;
        people.import_table(&table(&[["Bert Ulm", "bert", "bert", "5102"]]), false, &Answers::default()).await;
        people.add_account("ann", "5101").await;
        people.add_account("bert", "5102").await;
        let phones = || ["ann", "bert"].map(|name| people.phones_of(name));
        edit_address(&people, "5102", "ann").await;
        assert_eq!(people.phones_of("bert"), NO_PHONE, "{source:?}");
        edit_address(&people, "5102", "bert").await;
        assert_eq!(phones(), [["5101"], ["5102"]], "{source:?}");
        assert_eq!(people.asked().await, 0, "{source:?}");
    }
}

#[tokio::test]
async fn a_domain_account_with_an_exception_can_be_renamed_without_a_question() {
    let people = People::in_memory().await;
    let domain = |name| format!("{DOMAIN}ann@x.test,tel:5101,5101,{name},ann@x.test,1\n");
    people.read_domain(&domain("Ann Lee")).await;
    people.add_account("ann", "5101").await;
    publish(&people, Source::Manual, &[["Ann Lee", "ann", "ann", "5103"]]).await;
    people.read_domain(&domain("Ann Roth")).await;
    assert_eq!((people.phones_of("ann").concat().as_str(), people.asked().await), ("5103", 0));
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
    assert!(people.alerts()[0].message.contains("held back"));
    people.answer(&answers("same", "all")).await.unwrap();
    assert!(people.list.entries().all(|entry| entry.user.person.mail.starts_with("kim.lee")));
    assert_eq!((people.phones_of("anna").len(), people.list.entries().count(), people.alerts().len()), (1, 24, 0));
}

#[tokio::test]
async fn an_unchanged_list_keeps_a_mail_address_from_the_card() {
    let table = "Name,Extension\nAnna Berg,5101\n";
    let people = imported(table).await;
    let mut entry = source_rows::manual_rows(&people.list).next().unwrap();
    entry.user.person.mail = "anna@x.test".into();
    let user = entry.user.clone();
    source_rows::revise(&people.list, vec![(user.id.clone(), Some(entry))]).await.unwrap();
    people.list.rebuild().await;
    people.import_table(table, false, &Answers::default()).await;
    assert_eq!(Vec::from_iter(people.list.entries().map(|entry| entry.user)), [user]);
    assert_eq!((people.phones_of("anna").len(), people.asked().await), (1, 0));
}

#[tokio::test]
async fn an_employee_id_proves_a_person_who_keeps_only_a_part_of_the_name() {
    let table = |row: &str| format!("Employee ID,Name,Extension,E-Mail\n{row}\n");
    let people = imported(&table("E17,Anna Berg,5101,anna@x.test")).await;
    people.import_table(&table("E17,Anna Roth,5107,nan@y.test"), false, &Answers::default()).await;
    assert_eq!((people.phones_of("anna").concat().as_str(), people.asked().await), ("5107", 0));
}

#[tokio::test]
async fn a_successor_whose_row_comes_before_the_leaver_goes_is_a_new_person() {
    for source in [Source::File, Source::Manual] {
        let amy = ["Amy Low", "ann", "amy", "5102"];
        let people = People::in_memory().await;
        publish(&people, source, &[ANN]).await;
        people.add_account("ann", "5101").await;
        publish(&people, source, &[ANN, amy]).await;
        publish(&people, source, &[amy]).await;
        assert_eq!(people.phones_of("ann"), NO_PHONE, "{source:?}");
    }
}

#[tokio::test]
async fn namesakes_without_addresses_stay_apart() {
    let people = imported("Name,Extension\nMüller,5101\nMüller,5102\n").await;
    people.publish(Source::Manual, "Name,Extension\nMüller,5103\nMüller,5102\n").await;
    assert_eq!(people.phones_of("anna"), ["5103"]);
    people.publish(Source::Manual, "Name,Extension\nMüller,5102\n").await;
    assert_eq!(people.phones_of("anna"), NO_PHONE);
}

#[tokio::test]
async fn a_leaver_does_not_get_the_new_phone_of_a_namesake_without_an_account() {
    let people = imported("Name,Extension\nMüller,5101\nMüller,5102\n").await;
    people.publish(Source::Manual, "Name,Extension\nMüller,5103\n").await;
    assert_eq!(people.phones_of("anna"), NO_PHONE);
    people.publish(Source::Manual, "Name,Extension\nMüller,5101\nMüller,5103\n").await;
    assert_eq!(people.phones_of("anna"), ["5101"]);
}

#[tokio::test]
async fn a_partial_import_warns_if_only_the_name_moves_a_person() {
    let people = imported("Name,Extension\nMüller,5101\n").await;
    for (rows, replace, warns) in
        [("Müller,5102", false, true), ("Müller,5102", true, false), ("Müller,5101\nMüller,5102", false, false)]
    {
        let plan = people.preview(&format!("Name,Extension\n{rows}\n"), replace, &Answers::default());
        assert_eq!(plan.view.problems.iter().any(|one| one.message.contains("moves to this phone")), warns, "{rows}");
    }
}

#[tokio::test]
async fn a_disabled_leaver_does_not_become_a_successor_with_her_address_and_surname() {
    let header = "Name,Extension,E-Mail,Status\n";
    let people = imported(&format!("{header}Anna Miller,5101,am@x.test,Active\n")).await;
    let next = format!("{header}Anna Miller,5101,am@x.test,Left\nAdam Miller,5101,am@x.test,Active\n");
    for _ in 0..2 {
        people.publish(Source::Manual, &next).await;
        assert_eq!((people.phones_of("anna").len(), people.users_at("5101").len()), (0, 1));
    }
}

#[tokio::test]
async fn a_failed_formula_keeps_the_phone_of_its_person_and_no_leaver() {
    for header in ["Name,Extension,Note", "Name,Extension,E-Mail", "Name,Extension,sip"] {
        for (cell, replace, phones) in [("a@x.test", true, 2), ("#N/A", true, 2), ("a@x.test", false, 3)] {
            let people = imported(&format!("{header}\nAnna,5101,a@x.test\nBert,5102,b@x.test\n")).await;
            let next = format!("{header}\nAnna,#N/A,{cell}\nDave,#REF!,#REF!\nCarl,5103,c@x.test\n");
            let problems = people.preview(&next, replace, &Answers::default()).view.problems;
            assert!(problems.iter().any(|one| one.value.as_deref() == Some("2 rows")), "{problems:?}");
            people.import_table(&next, replace, &Answers::default()).await;
            assert_eq!(
                (people.phones_of("anna").concat().as_str(), people.list.entries().count()),
                ("5101", phones),
                "{next}"
            );
        }
    }
}

#[tokio::test]
async fn a_typed_cell_is_named_and_keeps_the_phone_of_its_person_and_no_leaver() {
    for cell in ["TBD", "Remote", "NA", "?", "ask Bert", "5101.0"] {
        let header = "Name,Extension,E-Mail";
        let people = imported(&format!("{header}\nAnna,5101,a@x.test\nBert,5102,b@x.test\n")).await;
        let next = format!("{header}\nAnna,{cell},a@x.test\nDirk,{cell},{cell}\nCarl,5103,c@x.test\n");
        let problems = people.preview(&next, true, &Answers::default()).view.problems;
        assert!(problems.iter().any(|one| one.value == Some(format!("{cell:?}"))), "{problems:?}");
        people.publish(Source::Manual, &next).await;
        assert_eq!((people.phones_of("anna").concat().as_str(), people.list.entries().count()), ("5101", 2), "{cell}");
    }
}

#[tokio::test]
async fn a_successor_with_a_failed_formula_inherits_no_phone() {
    for successor in ["", "all"] {
        let people = imported(&file("Anna")).await;
        people.import_table(&file("Carl").replace("5101", "#N/A"), false, &answers("successor", successor)).await;
        assert_eq!(people.users_at("5101"), []);
    }
}

#[tokio::test]
async fn ids_that_slip_into_other_rows_give_no_account_another_phone() {
    const NAMES: [&str; 4] = ["anna", "bert", "carl", "dora"];
    // The id 0 stands for no row.
    let table = |ids: [usize; 4]| {
        let mut lines = vec!["sip,line,device,name,employee_id\n".to_owned()];
        for (n, name) in NAMES.iter().enumerate().filter(|(n, _)| ids[*n] != 0) {
            lines.push(format!("{name}@x.test,tel:510{n},510{n},{name},{}\n", ids[n]));
        }
        lines.concat()
    };
    for source in [Source::File, Source::Manual] {
        for (accounts, ids) in [
            (0..3, [2, 1, 3, 0]),
            (0..3, [2, 3, 1, 0]),
            (0..3, [1, 0, 2, 0]),
            (0..3, [0, 1, 2, 3]),
            (0..3, [2, 3, 4, 1]),
            (1..2, [2, 1, 3, 0]),
            (1..2, [1, 0, 2, 0]),
        ] {
            let people = People::in_memory().await;
            people.publish(source, &table([1, 2, 3, 0])).await;
            for n in accounts.clone() {
                people.add_account(NAMES[n], &format!("510{n}")).await;
            }
            if source == Source::Manual {
                let problems = people.preview(&table(ids), true, &Answers::default()).view.problems;
                assert!(problems.iter().any(|one| one.message.contains("id is ignored")), "{ids:?} {problems:?}");
            }
            for round in 0..3 {
                people.publish(source, &table(ids)).await;
                for n in accounts.clone() {
                    let own = if ids[n] == 0 { String::new() } else { format!("510{n}") };
                    assert_eq!(people.phones_of(NAMES[n]).concat(), own, "{source:?} {ids:?} {round}");
                }
                assert_eq!(people.asked().await, 0, "{source:?} {ids:?}");
            }
        }
    }
}

/// A table of people who are given as id, name, the name in the address, and phone.
fn table_with_ids(rows: &[(&str, &str, &str, &str)]) -> String {
    let line = |(id, name, address, phone): &(&str, &str, &str, &str)| {
        format!("{address}@x.test,tel:{},{phone},{name},{id}\n", if *phone == "TBD" { "5199" } else { phone })
    };
    format!("sip,line,device,name,employee_id\n{}", String::from_iter(rows.iter().map(line)))
}

const ANNA: (&str, &str, &str, &str) = ("1", "Anna Berg", "anna", "5101");
const BERT: (&str, &str, &str, &str) = ("2", "Bert Ulm", "bert", "5102");
const ZOE_WITH_ID_OF_BERT: (&str, &str, &str, &str) = ("2", "Zoe Young", "zoe", "5130");

#[tokio::test]
async fn a_leaver_does_not_return_by_his_id_in_the_row_of_a_newcomer() {
    for source in [Source::File, Source::Manual] {
        let people = People::in_memory().await;
        people.publish(source, &table_with_ids(&[ANNA, BERT])).await;
        people.add_account("bert", "5102").await;
        people.publish(source, &table_with_ids(&[ANNA])).await;
        for _ in 0..2 {
            people.publish(source, &table_with_ids(&[ANNA, ZOE_WITH_ID_OF_BERT])).await;
            assert_eq!(people.phones_of("bert"), NO_PHONE, "{source:?}");
        }
        people.publish(source, &table_with_ids(&[ANNA, BERT, ("3", "Zoe Young", "zoe", "5130")])).await;
        assert_eq!(people.phones_of("bert"), ["5102"], "{source:?}");
    }
}

#[tokio::test]
async fn a_person_keeps_his_phone_if_a_newcomer_displaces_his_id_or_his_row_has_a_remark() {
    for source in [Source::File, Source::Manual] {
        for changed in [
            vec![ANNA, ZOE_WITH_ID_OF_BERT, ("3", "Bert Ulm", "bert", "5102")],
            vec![ANNA, ZOE_WITH_ID_OF_BERT, ("3", "Bert Ulm", "bert", "TBD")],
            vec![ANNA, ("2 (check)", "Bert Ulm", "bert", "5102")],
        ] {
            let people = People::in_memory().await;
            people.publish(source, &table_with_ids(&[ANNA, BERT])).await;
            people.add_account("bert", "5102").await;
            let corrected = vec![ANNA, BERT, ("3", "Zoe Young", "zoe", "5130")];
            for rows in [&changed, &changed, &corrected, &corrected] {
                people.publish(source, &table_with_ids(rows)).await;
                assert_eq!(people.phones_of("bert"), ["5102"], "{source:?} {changed:?} {rows:?}");
            }
        }
    }
}

#[tokio::test]
async fn ids_that_are_sorted_together_with_the_names_are_held_back() {
    let names = ["Anna", "Bert", "Carl", "Dora", "Emil", "Finn", "Greta", "Hugo"];
    let table = |shift: usize| {
        let line = |(n, name): (usize, &&str)| {
            let other = (n + shift) % names.len();
            format!("{name}@x.test,tel:510{n},510{n},{},{}\n", names[other], other + 1)
        };
        format!("sip,line,device,name,employee_id\n{}", String::from_iter(names.iter().enumerate().map(line)))
    };
    for source in [Source::File, Source::Manual] {
        let people = People::in_memory().await;
        people.publish(source, &table(0)).await;
        for (n, name) in names.iter().enumerate() {
            people.add_account(&name.to_lowercase(), &format!("510{n}")).await;
        }
        for shift in [1, 1, 0] {
            people.publish(source, &table(shift)).await;
            for (n, name) in names.iter().enumerate() {
                assert_eq!(people.phones_of(&name.to_lowercase()), [format!("510{n}")], "{source:?} {shift}");
            }
            assert_eq!(people.asked().await, shift * names.len(), "{source:?}");
        }
    }
}

#[tokio::test]
async fn a_newcomer_inherits_nothing_by_an_id_that_counts_the_rows() {
    let table = |rows: &str| format!("Employee ID,Name,Extension,E-Mail\n{rows}\n");
    let people = imported(&table("1,Bert,5102,b@x.test\n2,Carl,5103,c@x.test\n3,Anna,5101,a@x.test")).await;
    people.publish(Source::Manual, &table("1,Carl,5103,c@x.test\n2,Dora,5104,d@x.test\n3,Emil,5105,e@x.test")).await;
    assert_eq!(people.phones_of("anna"), NO_PHONE);
}

#[tokio::test]
async fn the_advice_about_a_move_by_name_gives_both_namesakes_their_phones() {
    let people = imported("Name,Extension\nMüller,5101\n").await;
    for rows in ["Müller,5102", "Müller,5101", "Müller,5101\nMüller,5102"] {
        people.import_table(&format!("Name,Extension\n{rows}\n"), false, &Answers::default()).await;
    }
    assert_eq!((people.phones_of("anna").concat().as_str(), people.users_at("5102").len()), ("5101", 1));
}

#[tokio::test]
async fn a_marriage_a_new_address_and_a_namesake_keep_their_ids() {
    let table = |rows: &str| format!("Employee ID,Name,Extension,E-Mail\n{rows}\n");
    for (next, phone) in [
        ("1,Anna Roth,5101,roth2@x.test\n2,Anna Roth,5102,roth@x.test", "5101"),
        ("1,Anna Roth,5101,roth@x.test", "5101"),
        ("1,Anna Berg,5102,roth@x.test\n2,Anna Roth,5101,berg@x.test", "5102"),
        ("1,Anna Lind,5101,lind@x.test\n3,Anna Berg,5103,berg@x.test", "5101"),
    ] {
        let people = imported(&table("1,Anna Berg,5101,berg@x.test\n2,Anna Roth,5102,roth@x.test")).await;
        people.publish(Source::Manual, &table(next)).await;
        assert_eq!(people.phones_of("anna"), [phone], "{next}");
    }
}
