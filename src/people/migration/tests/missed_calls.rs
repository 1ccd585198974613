//! The missed calls of versions up to 0.6.

use lyncpin_core::call_records::call_journal::CallResult;
use lyncpin_core::people::user_profile::UserProfile;
use lyncpin_node::actor::user_profile;
use lyncpin_node::calls::PhoneCall;

use super::*;

fn phone_record(people: &People, user: &str) -> UserProfile {
    people.registry.0.load(&user_profile::key(user)).unwrap().unwrap().value
}

/// The results in a user's journals, newest first.
async fn results(people: &People, user: &str) -> Vec<CallResult> {
    people.calls.read_all().await;
    let calls = people.calls.recent(user);
    // Otherwise version 0.9.0 would convert the call again.
    assert!(calls.iter().all(|call| call.is_decided || call.answered_ms.is_some()));
    calls.iter().map(PhoneCall::result).collect()
}

/// An incoming call in a journal of 0.6 that has ended at this second. Its caller has the number 030 and that second.
fn older_call(user: &str, second: u64) -> Value {
    let at_ms = earlier_ms() + second * 1_000;
    json!({
        "id": format!("{user}-{second}"), "users": [format!("sip:{user}")], "line": "tel:5101", "is_outgoing": false,
        "number": format!("tel:030{second}"), "name": "", "started_ms": at_ms, "answered_ms": null, "ended_ms": at_ms,
        "has_failed": false, "pbx_id": second.to_string(),
    })
}

/// The entry for that call in a person's record of 0.6.
fn older_entry(second: u64) -> Value {
    let at_ms = earlier_ms() + second * 1_000 + 900;
    json!({ "id": second.to_string(), "number": format!("tel:030{second}"), "at_ms": at_ms, "is_seen": false })
}

async fn put_journal(people: &People, name: &str, calls: Vec<Value>) {
    let users = calls[0]["users"].clone();
    let journal =
        json!({ "ended": calls.len(), "recent": calls, "users": users, "open": [], "just_ended": [], "reporters": [] });
    put::<80>(people, &format!("site/calls/phones/{}", hash(name)), journal).await;
}

/// Anna has called back the caller 200, has declined 300, and has answered 400 in Lync. No journal has 100. She has talked to
/// 500 since, was signed out for 600, and the journal has masked 700. A colleague has called back 900.
async fn store_missed_calls(people: &People) {
    let at_ms = |second: u64| earlier_ms() + second * 1_000 + 900;
    let mut calls = Vec::from_iter((2..=10).map(|n| older_call("anna@x.test", n * 100)));
    calls[5]["number"] = json!("xxxx00");
    calls[6]["result"] = json!("unknown");
    calls[7]["key"] = json!("group");
    calls[8]["number"] = json!("tel:030500");
    calls[8]["answered_ms"] = calls[8]["started_ms"].clone();
    put_journal(people, "5101", calls).await;
    put_journal(
        people,
        "group",
        vec![json!({ "id": "", "users": [], "started_ms": at_ms(950), "answered_by": "tel:5102" })],
    )
    .await;
    let handled =
        json!({ "last_digits": "00", "at_ms": at_ms(400), "within_ms": 2_500, "is_answered_elsewhere": true });
    let record = json!({
        "missed": [older_entry(700), older_entry(200), older_entry(100)],
        "elsewhere": { "number": "tel:030400", "at_ms": at_ms(400), "within_ms": 2_500 },
        "dismissed": [{ "id": "300", "at_ms": at_ms(300) }],
        "favourites": ["tel:112"],
        "marks": { "cleared_ms": 0, "seen_ms": 7, "handled": [handled], "returned_ms": [at_ms(200)], "is_of_former_holder": false },
    });
    put::<30>(people, "site/phones/anna@x.test", record).await;
}

#[tokio::test]
async fn each_missed_call_of_0_6_becomes_one_call_back_with_its_state() {
    use CallResult::{Answered, AnsweredElsewhere, Declined, Missed, Unknown};
    upgrade(store_missed_calls, async |people| {
        let states = [(100, true), (200, false), (500, false), (600, true), (700, true), (800, true), (900, false)];
        assert_eq!(call_backs(people, "anna@x.test"), states.map(|(n, is_open)| (format!("tel:030{n}"), is_open)));
        let expected = [Answered, Missed, Unknown, Missed, Missed, Missed, AnsweredElsewhere, Declined, Missed];
        assert_eq!(results(people, "sip:anna@x.test").await, expected);
        let record = phone_record(people, "sip:anna@x.test");
        assert_eq!((record.favourites, record.marks.seen_ms), (vec!["tel:112".to_owned()], 7));
    })
    .await;
}

#[tokio::test]
async fn calls_of_0_3_without_ids_keep_their_callers_and_results() {
    let store = async |people: &People| {
        let mut calls = Vec::from_iter([1, 2, 3, 17].map(|second| older_call("anna@x.test", second)));
        for call in &mut calls {
            call.as_object_mut().unwrap().remove("pbx_id");
        }
        calls[2]["number"] = json!("xx03");
        put_journal(people, "5101", calls).await;
        let dismissed = json!({ "id": "1", "at_ms": earlier_ms() + 1_000 });
        let record = json!({ "missed": [older_entry(3), older_entry(2)], "dismissed": [dismissed] });
        put::<30>(people, "site/phones/anna@x.test", record).await;
    };
    upgrade(store, async |people| {
        assert_eq!(owes(people, "anna@x.test"), ["tel:03017", "tel:0302", "tel:0303"]);
        assert_eq!(results(people, "sip:anna@x.test").await[3], CallResult::Declined);
    })
    .await;
}

#[tokio::test]
async fn a_call_back_that_was_converted_or_cleared_does_not_return() {
    let store = async |people: &People| {
        for (user, marks) in [
            ("anna@x.test", json!({ "converted_ms": earlier_ms() + 200_900, "handled": [], "returned_ms": [] })),
            ("bert@x.test", json!({ "cleared_ms": earlier_ms() + 200_900, "handled": [], "returned_ms": [] })),
        ] {
            put_journal(people, user, [100, 200, 300].map(|second| older_call(user, second)).into()).await;
            let missed = if user == "anna@x.test" { vec![older_entry(200)] } else { Vec::new() };
            put::<30>(people, &format!("site/phones/{user}"), json!({ "missed": missed, "marks": marks })).await;
        }
    };
    upgrade(store, async |people| {
        assert_eq!([owes(people, "anna@x.test"), owes(people, "bert@x.test")], [["tel:030300"]; 2]);
    })
    .await;
}

#[tokio::test]
async fn a_person_who_never_signed_in_gets_the_call_backs_of_a_shared_phone() {
    let store = async |people: &People| {
        let mut calls = [100, 200].map(|second| older_call("anna@x.test", second));
        for call in &mut calls {
            call["users"] = json!(["sip:anna@x.test", "sip:bert@x.test"]);
        }
        put_journal(people, "5101", calls.into()).await;
        put::<30>(people, "site/phones/anna@x.test", json!({ "missed": [older_entry(100)] })).await;
    };
    upgrade(store, async |people| {
        assert_eq!([owes(people, "anna@x.test"), owes(people, "bert@x.test")], [["tel:030100", "tel:030200"]; 2]);
        assert_eq!(people.registry.0.store().scan(CALL_BACKS).len(), 2);
    })
    .await;
}

#[tokio::test]
async fn an_earlier_call_gets_its_result_and_no_call_back() {
    const KEY: &str = "site/calls/earlier/0000000000000001/1-1";
    let store = async |people: &People| {
        put::<95>(people, KEY, json!({ "calls": [older_call("anna@x.test", 100), older_call("anna@x.test", 200)] }))
            .await;
        let dismissed = json!({ "id": "100", "at_ms": earlier_ms() + 100_000 });
        put::<30>(people, "site/phones/anna@x.test", json!({ "dismissed": [dismissed] })).await;
    };
    upgrade(store, async |people| {
        let calls = people.calls.of_last_week("sip:anna@x.test", &[1]);
        assert_eq!(Vec::from_iter(calls.iter().map(PhoneCall::result)), [CallResult::Missed, CallResult::Declined]);
        assert!(call_backs(people, "anna@x.test").is_empty());
    })
    .await;
}

#[tokio::test]
async fn the_calls_of_an_account_that_has_left_an_address_wait_for_it_unseen() {
    let store = async |people: &People| {
        let set_aside = json!([{ "id": "guid", "chosen": null, "missed": [older_entry(100)] }]);
        let record = json!({ "holders": { "domain": "successor", "set_aside": set_aside } });
        put::<30>(people, "site/phones/desk@x.test", record).await;
    };
    upgrade(store, async |people| {
        assert!(owes(people, "desk@x.test").is_empty() && !stored_text(people, "site/phones/").contains("030100"));
        let mut call_back = people.registry.0.load_all::<CallBack>(CALL_BACKS).next().unwrap().unwrap().value;
        assert_eq!(json!(call_back.accounts), json!({ "guid": id("desk@x.test") }));
        let moved = people.registry.person_at(&Address::of("anna@x.test"));
        call_back.move_account("guid", &moved);
        assert!(call_back.owed_by.contains(&Owner::Person(moved)) && call_back.call.number == "tel:030100");
    })
    .await;
}

/// A node of 0.9.0 can restore this record after the mark is set.
#[tokio::test]
async fn the_stored_bytes_keep_no_number_beyond_its_retention_also_after_the_mark() {
    let expired = json!({ "id": "1", "number": "tel:030999", "at_ms": 1_000, "is_seen": true });
    let record = json!({ "missed": [older_entry(100), expired], "favourites": ["tel:112"] });
    let (mut people, _) = old_site(async |_| {}).await;
    follow(&people).await;
    put::<30>(&people, "site/phones/anna@x.test", record).await;
    assert!(stored_text(&people, "").contains("030999"));

    people.restart(None);
    // This load makes the node remember `missed` as an unknown member.
    let mut phone = phone_record(&people, "sip:anna@x.test");
    follow(&people).await;
    phone.add_favourite("tel:110");
    let put = |_: Option<&UserProfile>| Ok::<_, !>(Edit::Put(phone.clone()));
    people.registry.0.edit("site/phones/anna@x.test", put).await.unwrap();
    assert_eq!(owes(&people, "anna@x.test"), ["tel:030100"]);
    assert!(!stored_text(&people, "").contains("030999") && !stored_text(&people, "site/phones/").contains("030100"));
}
