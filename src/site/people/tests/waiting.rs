//! Waiting rows over time: a restart, an answer that is undone, and a change that is held back.

use super::*;

const HEADER: &str = "sip,line,device,name\n";

pub(super) async fn publish(people: &People, source: Source, rows: &str) {
    let table = format!("{HEADER}{rows}");
    if source == Source::File {
        people.read_file(&table).await;
    } else {
        people.import_table(&table, true, &Answers::default()).await;
    }
}

pub(super) async fn answer(people: &People, word: &str, id: &str) -> String {
    people.answer(&serde_json::from_value(serde_json::json!({ word: id })).unwrap()).await.unwrap().done
}

fn names(people: &People) -> Vec<String> {
    people.list.entries().map(|entry| entry.user.person.name).collect()
}

#[tokio::test]
async fn each_answer_can_be_undone_after_a_restart_and_then_be_given_differently() {
    for source in [Source::File, Source::Entered] {
        for address in ["anna", "roth"] {
            for wrong in ["same", "successor", "colleague"] {
                let case = format!("{source:?} {address} {wrong}");
                let people = People::in_memory().await;
                publish(&people, source, "anna@x.test,tel:5101,5101,Anna Berg\n").await;
                people.add_account("anna", "5101").await;
                let person = people.register.person_at(&people.user_at("5101"));
                publish(&people, source, &format!("{address}@x.test,tel:5101,5101,Anna Roth\n")).await;
                let id = people.open_questions().await.unwrap()[0].id();
                assert!(answer(&people, wrong, &id).await.contains("Anna Berg"), "{case}");
                assert_eq!((names(&people), people.asked().await), (vec!["Anna Roth".to_owned()], 0), "{case}");

                *people.last_review.lock() = LastReview::default();
                people.request_review();
                answer(&people, "undo", &people.recent_answers()[0].id).await;
                assert_eq!((names(&people), people.asked().await), (vec!["Anna Berg".to_owned()], 1), "{case}");
                assert!(people.phones_of("anna").is_empty() && people.recent_answers().is_empty(), "{case}");

                answer(&people, "same", &id).await;
                assert_eq!(people.phones_of("anna"), ["5101"], "{case}");
                assert_eq!(people.register.person_at(&people.user_at("5101")), person, "{case}");
            }
        }
    }
}

#[tokio::test]
async fn the_data_of_a_leaver_is_kept_for_a_week_only() {
    let mut people = People::in_memory().await;
    publish(&people, Source::File, "a@x.test,tel:5101,5101,Anna\n").await;
    people.add_account("anna", "5101").await;
    publish(&people, Source::File, "a@x.test,tel:5101,5101,Carl\n").await;
    answer(&people, "successor", "all").await;
    assert_eq!(people.recent_answers()[0].says, "successor: Anna");
    people.clock = people.clock.ahead(2 * machine::AWAY_MS_MAX);
    people.review().await.unwrap();
    assert!(people.recent_answers().is_empty());
}

#[tokio::test]
async fn a_new_column_is_held_back_although_only_one_person_has_an_account() {
    let rows = |suffix: &str| {
        String::from_iter((1..=6).map(|n| format!("u{n}@x.test,tel:510{n},510{n},Kim{n} Lee{suffix}\n")))
    };
    for source in [Source::File, Source::Entered] {
        let people = People::in_memory().await;
        publish(&people, source, &rows("")).await;
        publish(&people, source, &rows(" (HQ)")).await;
        assert!(people.questions_alert().is_none(), "no person has anything to inherit");
        people.add_account("kim", "5101").await;
        publish(&people, source, &rows(" (Sales)")).await;
        assert_eq!(people.phones_of("kim"), ["5101"], "{source:?}");
        assert!(people.questions_alert().unwrap().says.contains("held back"), "{source:?}");
        answer(&people, "same", "name").await;
        assert!(names(&people).iter().all(|name| name.ends_with("(Sales)")), "{source:?}");
        assert!(people.questions_alert().is_none(), "{source:?}");
    }
}

#[tokio::test]
async fn ids_that_slip_into_other_rows_give_no_account_another_phone() {
    const NAMES: [&str; 3] = ["anna", "bert", "carl"];
    /// The id 0 stands for no row.
    async fn publish_ids(people: &People, source: Source, ids: [usize; 3]) {
        let mut lines = vec!["sip,line,device,name,employee_id\n".to_owned()];
        for (n, name) in NAMES.iter().enumerate().filter(|(n, _)| ids[*n] != 0) {
            lines.push(format!("{name}@x.test,tel:510{n},510{n},{name},{}\n", ids[n]));
        }
        if source == Source::File {
            people.read_file(&lines.concat()).await;
        } else {
            people.import_table(&lines.concat(), true, &Answers::default()).await;
        }
    }

    for source in [Source::File, Source::Entered] {
        for (ids, while_asked, answered) in [
            ([2, 1, 3], ["", "", "5102"], ["5100", "5101", "5102"]),
            ([2, 3, 1], ["5100", "5101", "5102"], ["5100", "5101", "5102"]),
            ([1, 0, 2], ["5100", "", ""], ["5100", "", "5102"]),
        ] {
            let people = People::in_memory().await;
            let phones = || NAMES.map(|name| people.phones_of(name).concat());
            publish_ids(&people, source, [1, 2, 3]).await;
            for (n, name) in NAMES.iter().enumerate() {
                people.add_account(name, &format!("510{n}")).await;
            }
            publish_ids(&people, source, ids).await;
            assert_eq!(phones(), while_asked, "{source:?} {ids:?}");
            answer(&people, "same", "employee_id").await;
            publish_ids(&people, source, ids).await;
            assert_eq!(phones(), answered, "{source:?} {ids:?}");
            assert_eq!(people.asked().await, 0, "{source:?} {ids:?}");
        }

        let people = People::in_memory().await;
        publish_ids(&people, source, [1, 2, 3]).await;
        people.add_account("bert", "5101").await;
        for _ in 0..2 {
            publish_ids(&people, source, [1, 0, 2]).await;
            assert!(people.phones_of("bert").is_empty(), "{source:?}: a colleague without an account has his id");
        }
    }
}

#[tokio::test]
async fn new_extensions_close_no_page_although_all_other_people_are_proved() {
    let table = "Name,Extension,E-Mail\nAnna Berg,5101,a@x.test\nBert Ulm,5102,b@x.test\nDora Lenz,5103,\n";
    let people = People::in_memory().await;
    people.import_table(table, true, &Answers::default()).await;
    people.add_account("dora", "5103").await;
    people.import_table(&table.replace(",510", ",511"), true, &Answers::default()).await;
    assert_eq!(people.phones_of("dora"), ["5103"]);
    answer(&people, "same", "all").await;
    assert_eq!(people.phones_of("dora"), ["5113"]);
}
