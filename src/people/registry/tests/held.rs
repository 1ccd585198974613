//! Changes of many people: when they are held back, what applies meanwhile, and their answers.

use std::ops::Range;

use super::*;

const HEADER: &str = "sip,line,device,name,enabled\n";
const SOURCES: [Source; 2] = [Source::File, Source::Manual];

/// The people `kim0`, `kim1` and so on, at the phones from 5100 on.
fn rows(name: &str, numbers: Range<u32>, domain: &str) -> String {
    String::from_iter(numbers.map(|n| format!("{name}{n}@{domain},tel:{0},{0},{name}{n},yes\n", 5100 + n)))
}

async fn publish(people: &People, source: Source, rows: &[String]) {
    people.publish(source, &format!("{HEADER}{}", rows.concat())).await;
}

/// The first twelve people have accounts.
async fn with_staff(source: Source, count: u32) -> People {
    let people = People::in_memory().await;
    publish(&people, source, &[rows("kim", 0..count, "x.test")]).await;
    for n in 0..count.min(12) {
        people.add_account(&format!("kim{n}"), &(5100 + n).to_string()).await;
    }
    people
}

#[tokio::test]
async fn only_more_than_a_fifth_and_a_handful_of_the_people_are_held_back() {
    for source in SOURCES {
        for (count, changed, is_held) in
            [(250, 10, false), (50, 10, false), (49, 10, true), (5, 5, false), (6, 6, true)]
        {
            let people = with_staff(source, count).await;
            publish(&people, source, &[rows("lee", 0..changed, "x.test"), rows("kim", changed..count, "x.test")]).await;
            let kim_works = people.phones_of("kim0") == ["5100"];
            let lee_waits = people.user_at("5100") != Address::of("lee0@x.test");
            let signs = [kim_works, lee_waits, people.questions_alert().is_some()];
            assert_eq!(signs, [is_held; 3], "{source:?}, {changed} of {count}");
        }
    }
}

#[tokio::test]
async fn leavers_end_and_new_people_work_while_a_new_domain_is_held_back() {
    for source in SOURCES {
        let people = with_staff(source, 60).await;
        let disabled = rows("kim", 1..11, "y.test").replace("yes", "no");
        publish(&people, source, &[rows("lee", 0..1, "y.test"), disabled, rows("kim", 11..61, "y.test")]).await;
        let phones = || ["kim0", "kim1", "kim11"].map(|name| people.phones_of(name).concat());
        assert_eq!(phones(), ["", "", "5111"], "{source:?}");
        let users = ["5100", "5111", "5160"].map(|phone| people.user_at(phone));
        assert_eq!(users, ["lee0@y.test", "kim11@x.test", "kim60@y.test"].map(Address::of), "{source:?}");

        people.answer(&answers("same", "mail_domain")).await.unwrap();
        assert_eq!(phones(), ["", "", "5111"], "{source:?}");
        assert!(people.list.entries().all(|entry| entry.user.appearance.sip.ends_with("y.test")), "{source:?}");
        assert_eq!((people.list.entries().count(), people.asked().await), (51, 0), "{source:?}");
    }
}

#[tokio::test]
async fn a_corrected_list_ends_the_questions() {
    for source in SOURCES {
        let people = with_staff(source, 6).await;
        for (domain, asked) in [("y.test", 6), ("y.test", 6), ("x.test", 0)] {
            publish(&people, source, &[rows("kim", 0..6, domain)]).await;
            assert_eq!((people.asked().await, people.phones_of("kim0").len()), (asked, 1), "{source:?}");
        }
    }
}

#[tokio::test]
async fn each_answer_can_be_undone_after_a_restart_and_then_be_given_differently() {
    for source in SOURCES {
        for wrong in ["same", "successor", "colleague"] {
            let case = format!("{source:?} {wrong}");
            let mut people = with_staff(source, 6).await;
            let call = people.miss_call("5100");
            publish(&people, source, &[rows("kim", 0..6, "y.test")]).await;
            let id = people.open_conflicts().await.unwrap()[0].id();
            people.answer(&answers(wrong, &id)).await.unwrap();
            assert_eq!((people.user_at("5100").as_str(), people.asked().await), ("kim0@y.test", 5), "{case}");
            assert_eq!(people.page_of("kim0")(&call), wrong == "same", "{case}");

            *people.last_review.lock() = LastReview::default();
            people.request_review();
            people.answer(&answers("undo", &people.recent_answers()[0].id)).await.unwrap();
            assert_eq!((people.user_at("5100").as_str(), people.asked().await), ("kim0@x.test", 6), "{case}");
            people.answer(&answers("same", &id)).await.unwrap();
            assert!(people.page_of("kim0")(&call), "{case}");

            people.clock = people.clock.ahead(2 * crate::registry::machine::AWAY_MS_MAX);
            people.review().await.unwrap();
            assert_eq!((people.recent_answers().len(), people.phones_of("kim1").len()), (0, 1), "{case}");
        }
    }
}
