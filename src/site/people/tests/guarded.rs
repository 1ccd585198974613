//! Phones in question: a leaver whose row stays, and the new phone of a waiting row.

use super::waiting::{answer, publish};
use super::*;
use crate::people::lync_access::{bar_for, is_removed};

/// Anna and Bert have these phones. `None`: the source lacks her.
async fn seat(people: &People, source: Source, anna: Option<u32>, bert: u32) {
    let mut table = format!("sip,line,device,name,title\nbert@x.test,tel:{bert},{bert},Bert Ulm,2\n");
    table.extend(anna.map(|phone| format!("anna@x.test,tel:{phone},{phone},Anna Berg,1\n")));
    if source == Source::File { people.read_file(&table).await } else { people.read_domain(&table).await }
}

/// Bert has moved to Anna's phone, and the answer is that she has left.
async fn after_anna_has_left(source: Source) -> People {
    let people = People::in_memory().await;
    seat(&people, source, Some(5101), 5102).await;
    people.add_account("anna", "5101").await;
    people.add_account("bert", "5102").await;
    seat(&people, source, Some(5101), 5101).await;
    answer(&people, "successor", "shared_phone").await;
    people
}

fn anna(people: &People) -> machine::Holder {
    people.register.address_record(&Address::of("anna@x.test")).holder
}

#[tokio::test]
async fn a_leaver_stays_closed_while_a_source_lists_her_at_the_phone() {
    for source in [Source::File, Source::ActiveDirectory] {
        let people = after_anna_has_left(source).await;
        assert!(anna(&people).is_closed(), "{source:?}");
        assert_eq!((people.phones_of("bert"), people.asked().await), (vec!["5101".to_owned()], 0), "{source:?}");
        let called_ms = people.clock.now().0;
        seat(&people, source, None, 5101).await;
        seat(&people, source, Some(5101), 5101).await;
        assert!(anna(&people).is_closed() && anna(&people).awaits_answer(), "{source:?}");
        seat(&people, source, Some(5103), 5101).await;
        let moved = anna(&people);
        assert!(!moved.is_closed() && moved.guard.withholds(called_ms, &[&moved.id]), "{source:?}");
    }
}

#[tokio::test]
async fn a_possible_successor_closes_lync_together_with_the_page() {
    let before =
        "anna@x.test,tel:5101,5101,Anna Berg\nbert@x.test,tel:5102,5102,Bert Ulm\nkai@x.test,tel:5103,5103,Kai Roth\n";
    let one = before.replace("anna@", "carl@").replace("Anna Berg", "Carl Ott");
    let all =
        "carl@x.test,tel:5101,5101,Carl Ott\neva@x.test,tel:5102,5102,Eva Pohl\nudo@x.test,tel:5103,5103,Udo Zahn\n";
    for source in [Source::File, Source::Entered] {
        for (case, has_account, after, is_closed) in [
            ("a successor", true, one.as_str(), true),
            ("a change of many", true, all, false),
            ("only Lync", false, one.as_str(), false),
        ] {
            let people = People::in_memory().await;
            publish(&people, source, before).await;
            if has_account {
                people.add_account("anna", "5101").await;
                people.add_account("bert", "5102").await;
                people.add_account("kai", "5103").await;
            }
            publish(&people, source, after).await;
            assert_eq!(people.asked().await > 0, has_account, "{case}, {source:?}");
            let anna = anna(&people);
            assert_eq!((anna.is_closed(), bar_for(&anna).is_some()), (is_closed, is_closed), "{case}, {source:?}");
        }
    }
}

#[tokio::test]
async fn a_new_address_is_no_removal_but_a_successor_is() {
    for word in ["same", "successor"] {
        let people = People::in_memory().await;
        publish(&people, Source::File, "anna@x.test,tel:5101,5101,Anna Berg\n").await;
        people.add_account("anna", "5101").await;
        publish(&people, Source::File, "roth@x.test,tel:5101,5101,Anna Roth\n").await;
        answer(&people, word, "all").await;
        let record = people.register.address_record(&Address::of("anna@x.test"));
        assert_eq!(is_removed(&record), word == "successor");
    }
}

#[tokio::test]
async fn a_second_source_signs_out_no_user_at_a_site_with_only_lync() {
    let people = People::in_memory().await;
    publish(&people, Source::Entered, "anna@x.test,tel:5101,5101,Anna Berg\n").await;
    // Her first call would add this record.
    let keep = |_: &mut machine::AddressRecord| Ok::<_, std::convert::Infallible>(());
    assert!(people.register.edit(&[Address::of("anna@x.test")], keep).await.is_ok());
    people.request_review();
    people.review().await.unwrap();
    publish(&people, Source::File, "anna@x.test,tel:5107,5107,Anna Berg\n").await;
    assert!(anna(&people).is_closed());
    assert_eq!(bar_for(&anna(&people)), None);
}

#[tokio::test]
async fn the_answer_that_she_has_left_can_be_undone() {
    for source in [Source::File, Source::ActiveDirectory] {
        let people = after_anna_has_left(source).await;
        answer(&people, "undo", &people.recent_answers()[0].id).await;
        assert!(people.phones_of("anna").is_empty(), "{source:?}");
        answer(&people, "colleague", "shared_phone").await;
        assert_eq!([people.phones_of("anna"), people.phones_of("bert")], [["5101"], ["5101"]], "{source:?}");
    }
}

#[tokio::test]
async fn a_call_at_the_new_phone_of_a_waiting_row_follows_the_answer_also_after_an_undo() {
    for source in [Source::File, Source::Entered] {
        let mut people = People::in_memory().await;
        publish(&people, source, "anna@x.test,tel:5101,5101,Anna Berg\n").await;
        people.add_account("berg", "5101").await;
        publish(&people, source, "anna@x.test,tel:5107,5107,Anna Kurz\n").await;
        let call = people.miss_call("5107").unwrap();
        answer(&people, "same", "all").await;
        assert!(people.page_of("berg")(&call), "{source:?}");
        answer(&people, "undo", &people.recent_answers()[0].id).await;
        answer(&people, "successor", "all").await;
        people.add_account("kurz", "5107").await;
        assert!(people.page_of("kurz")(&call) && !people.page_of("berg")(&call), "{source:?}");
        assert!(people.register.all().all(|record| record.watched_phones().is_empty()), "{source:?}");
    }
}

#[tokio::test]
async fn a_waiting_row_at_the_phone_of_a_leaver_closes_her_page_and_keeps_its_calls() {
    let zoe = "zoe@x.test,tel:5102,5102,Zoe Winter\n";
    let [moved, has_left] = [("same", "several"), ("successor", "shared_phone")];
    for source in [Source::File, Source::Entered] {
        for answers in [[moved, has_left], [has_left, moved]] {
            let mut people = People::in_memory().await;
            publish(&people, source, &format!("{zoe}anna@x.test,tel:5101,5101,Anna Berg\n")).await;
            people.add_account("anna", "5101").await;
            people.add_account("zoe", "5102").await;
            publish(&people, source, &format!("{zoe}anna@x.test,tel:5102,5102,Anna Lenz\n")).await;
            assert!(people.phones_of("zoe").is_empty(), "{source:?}");
            let call = people.miss_call("5102").unwrap();
            for (word, group) in answers {
                answer(&people, word, group).await;
            }
            assert!(people.page_of("anna")(&call) && !people.page_of("zoe")(&call), "{source:?}, {answers:?}");
        }
    }
}
