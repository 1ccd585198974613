//! Changes that are held back: many newcomers at once, and the removals and disabled rows of an import.

use std::ops::Range;

use lyncpin_users::identity::Answer;

use super::waiting::answer;
use super::*;

const SOURCES: [Source; 3] = [Source::Entered, Source::File, Source::ActiveDirectory];

/// The people `kim0`, `kim1` and so on, at the phones from `first` on.
fn rows(name: &str, numbers: Range<u32>, first: u32) -> String {
    String::from_iter(numbers.map(|n| format!("{name}{n}@x.test,tel:{0},{0},{name}{n},{name}{n}\n", first + n)))
}

async fn publish(people: &People, source: Source, rows: &[String]) {
    let table = format!("sip,line,device,name,title\n{}", rows.concat());
    match source {
        Source::Entered => people.import_table(&table, true, &Answers::default()).await,
        Source::File => people.read_file(&table).await,
        Source::ActiveDirectory => people.read_domain(&table).await,
    }
}

/// The Kims and `lee0` have accounts. Then `lee0` moves to the first Kim's phone, and new Lees get the other ones.
async fn with_many_newcomers(source: Source, count: u32) -> People {
    let people = People::in_memory().await;
    publish(&people, source, &[rows("kim", 0..count, 5100), rows("lee", 0..1, 5200)]).await;
    for n in 0..count {
        people.add_account(&format!("kim{n}"), &format!("510{n}")).await;
    }
    people.add_account("lee0", "5200").await;
    publish(&people, source, &[rows("kim", 0..count, 5100), rows("lee", 0..count, 5100)]).await;
    people
}

#[track_caller]
fn assert_is_held_back(people: &People, source: Source) {
    assert_eq!([people.phones_of("kim0"), people.phones_of("lee0")], [["5100"], ["5200"]], "{source:?}");
    assert_eq!(people.users_at("5101"), [Address::of("kim1@x.test")], "{source:?}");
    assert!(people.list.entries().all(|entry| entry.source == source), "{source:?}");
    assert!(people.alerts()[0].says.contains("people have a further person"), "{source:?}");
}

#[tokio::test]
async fn many_newcomers_wait_for_the_answer_also_after_a_restart() {
    for source in SOURCES {
        for (word, shares) in [("successor", false), ("colleague", true)] {
            let mut people = with_many_newcomers(source, 3).await;
            *people.last_review.lock() = LastReview::default();
            people.request_review();
            people.review().await.unwrap();
            assert_is_held_back(&people, source);
            let call = people.miss_call("5100").unwrap();
            assert!(!people.page_of("lee0")(&call), "{source:?}");

            answer(&people, word, "shared_phone").await;
            assert_eq!(
                (people.phones_of("lee0").concat(), people.asked().await),
                ("5100".into(), 0),
                "{source:?} {word}"
            );
            assert_eq!(["kim0", "lee0"].map(|name| people.page_of(name)(&call)), [shares, !shares], "{source:?}");

            answer(&people, "undo", &people.recent_answers()[0].id).await;
            // Imported rows stay, so the returning Kim is also a further person at the phone of `lee0`.
            let asked = if source == Source::Entered && !shares { 4 } else { 3 };
            assert_eq!(people.asked().await, asked, "{source:?} {word}");
            answer(&people, "colleague", "shared_phone").await;
            assert_eq!([people.phones_of("kim0"), people.phones_of("lee0")], [["5100"]; 2], "{source:?} {word}");
        }
    }
}

#[tokio::test]
async fn one_answer_releases_no_other_newcomer_and_a_corrected_list_ends_the_questions() {
    for source in SOURCES {
        let people = with_many_newcomers(source, 5).await;
        let colleague = people.open_questions().await.unwrap()[4].id();
        let is_applied = people.answer(&Answers { colleague, ..Answers::default() }).await.is_ok();
        assert_eq!([is_applied, people.users_at("5104").len() == 2], [source != Source::Entered; 2], "{source:?}");
        assert_is_held_back(&people, source);
        publish(&people, source, &[rows("kim", 0..5, 5100), rows("lee", 0..1, 5200)]).await;
        assert_eq!((people.asked().await, people.alerts().len()), (0, 0), "{source:?}");
    }
}

#[tokio::test]
async fn the_guard_never_closes_a_person_whose_newcomer_an_answer_has_admitted() {
    let people = with_many_newcomers(Source::Entered, 3).await;
    let answered = people.open_questions().await.unwrap().into_iter().map(|question| (question, Answer::Colleague));
    people.answer_imports(answered.collect()).await.unwrap();
    assert_eq!([people.phones_of("kim0"), people.phones_of("lee0")], [["5100"]; 2]);
}

#[tokio::test]
async fn many_newcomers_open_no_closed_page() {
    let people = with_many_newcomers(Source::File, 4).await;
    let open_pages = || ["kim0", "kim1", "kim2", "kim3"].map(|name| !people.phones_of(name).is_empty());
    let [kims, lees] = ["kim", "lee"].map(|name| rows(name, 0..4, 5100));
    for count in [1, 4] {
        publish(&people, Source::File, &[kims.clone(), lees.clone(), rows("max", 0..count, 5100)]).await;
        assert_eq!(open_pages(), [false, true, true, true], "a single successor is no part of either change");
    }
}

#[tokio::test]
async fn many_leavers_who_return_do_not_displace_their_successors() {
    let people = with_many_newcomers(Source::ActiveDirectory, 3).await;
    publish(&people, Source::ActiveDirectory, &[rows("lee", 0..3, 5100)]).await;
    publish(&people, Source::ActiveDirectory, &[rows("lee", 0..3, 5100), rows("kim", 0..3, 5100)]).await;
    assert!(people.phones_of("kim1").is_empty() && people.users_at("5101").len() == 2);
}

const HEADER: &str = "Name,Extension,E-Mail,Enabled\n";

fn staff(numbers: Range<u32>, domain: &str, is_enabled: bool) -> String {
    String::from_iter(numbers.map(|n| format!("Kim{n},{},m{n}@{domain},{is_enabled}\n", 5100 + n)))
}

async fn import(people: &People, rows: &str, replaces: bool) {
    people.import_table(&format!("{HEADER}{rows}"), replaces, &Answers::default()).await;
}

/// The first and the last person have accounts.
async fn with_staff(count: u32) -> People {
    let people = People::in_memory().await;
    import(&people, &staff(0..count, "x.test", true), true).await;
    people.add_account("first", "5100").await;
    people.add_account("last", &(5099 + count).to_string()).await;
    people
}

#[tokio::test]
async fn a_held_import_names_its_removals_before_and_after_the_answer() {
    let people = with_staff(5).await;
    import(&people, &staff(0..4, "y.test", true), true).await;
    let reason = people.questions_view().await.unwrap().held_back.unwrap();
    assert!(reason.ends_with("will remove entries of Kim4"), "{reason}");
    assert!(answer(&people, "same", "all").await.ends_with("has removed entries of Kim4"));
}

#[tokio::test]
async fn a_held_import_ends_the_access_of_disabled_people_only_if_they_are_few() {
    for (enabled, phone) in [(23, ""), (14, "5123")] {
        let people = with_staff(24).await;
        import(&people, &(staff(0..enabled, "y.test", true) + &staff(enabled..24, "x.test", false)), true).await;
        assert!(people.alerts()[0].says.contains("held back"));
        assert_eq!(["first", "last"].map(|name| people.phones_of(name).concat()), ["5100", phone]);
    }
}

#[tokio::test]
async fn a_disabled_row_with_another_name_is_a_question() {
    for (word, phone) in [("same", ""), ("colleague", "5100")] {
        let people = with_staff(2).await;
        import(&people, "Zoe Winter,5100,m0@x.test,false\n", false).await;
        answer(&people, "same", "all").await;
        assert_eq!((people.users_at("5100").len(), people.asked().await), (1, 1));
        answer(&people, word, "disabled").await;
        assert_eq!((people.phones_of("first").concat(), people.asked().await), (phone.into(), 0));
    }
}

#[tokio::test]
async fn all_new_extensions_of_a_held_import_are_watched() {
    let people = with_staff(300).await;
    import(&people, &staff(0..300, "y.test", true).replace(",5", ",6"), true).await;
    let watched = people.register.all().flat_map(|record| record.watched_phones());
    assert_eq!(watched.filter(|phone| phone.device.starts_with('6')).count(), 300);
}
