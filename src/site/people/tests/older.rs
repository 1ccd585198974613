//! The open questions of version 0.6 and the leavers of 0.7, in the form in which they were stored.

use lyncpin_node::store::site::Edit;
use lyncpin_proto::machine::person_id::PersonId;
use serde_json::{Value, json};

use super::unreadable::RawRecord;
use super::*;

const DESK: &str = "desk@x.test";
/// When the doubtful row came. That is more than a week ago.
const ASKED_MS: u64 = 1_000;

fn id(address: &str, generation: u64) -> PersonId {
    PersonId { first_address: Address::of(address), generation }
}

fn call_of(person: PersonId) -> PhoneCall {
    PhoneCall { users: vec![person.first_address.sip()], people: vec![person], ..PhoneCall::default() }
}

/// A missing person, who may be the present holder of the desk.
fn missing(address: &str, name: &str, phone: &str) -> Value {
    json!({
        "id": id(address, 0), "state": "away", "since_ms": 0, "left_ms": ASKED_MS,
        "marks": { "in_file": { "name": name, "device": phone } },
        "description": { "address": address, "names": [name], "mails": ["team@x.test"], "phones": [phone] },
        "candidates": [id(DESK, ASKED_MS)],
    })
}

/// Reviews a register in which the desk's row has this name, and is a new person.
async fn upgrade(people: &People, name: &str, moved: Value, missing: Vec<(&str, Value)>) {
    let holder = json!({
        "id": id(DESK, ASKED_MS), "state": "listed", "since_ms": ASKED_MS,
        "marks": { "in_file": { "name": name, "device": "5101" } },
        "description": { "address": DESK, "names": [name], "mails": ["team@x.test"], "phones": ["5101"] },
    });
    let mut records = vec![json!({ "address": DESK, "holder": holder, "generation": ASKED_MS, "moved": moved })];
    for (address, holder) in missing {
        records.push(json!({ "address": address, "holder": holder, "generation": 0 }));
    }
    for record in records {
        let key = register::key(&Address::of(record["address"].as_str().unwrap()));
        let put = |_: Option<&RawRecord>| Ok::<_, !>(Edit::Put(RawRecord(record.clone())));
        people.register.0.edit(&key, put).await.unwrap();
    }
    *people.last_review.lock() = LastReview::default();
    people.read_file(&file(DESK, name, "5101")).await;
    assert_eq!(people.asked().await, 0);
}

fn file(address: &str, name: &str, phone: &str) -> String {
    format!("sip,line,device,name,mail\n{address},tel:{phone},{phone},{name},team@x.test\n")
}

async fn with_finn(address: &str, phone: &str) -> People {
    let people = People::in_memory().await;
    people.read_file(&file(address, "Finn Berg", phone)).await;
    people.add_account("finn", phone).await;
    // Version 0.6 has given an account its person before it moved that person.
    people.change_accounts(vec![id(address, 0)], |book, id| book.name_person("finn", id.clone())).await.unwrap();
    people
}

#[tokio::test]
async fn the_key_decides_a_question_and_a_successor_inherits_no_call() {
    const WAITING: &str = "waiting.0123456789abcdef@lyncpin.invalid";
    let calls = [call_of(id(DESK, 0)), call_of(id(DESK, ASKED_MS))];
    for (name, is_same) in [("Fynn Berg", true), ("Vera Ott", false)] {
        let people = with_finn(DESK, "5101").await;
        let mut finn = missing(DESK, "Finn Berg", "5101");
        finn["former"] = json!([{ "address": DESK, "from_ms": 0, "until_ms": ASKED_MS }]);
        upgrade(&people, name, json!([[id(DESK, 0), WAITING]]), vec![(WAITING, finn)]).await;
        assert_eq!(calls.each_ref().map(people.page_of("finn")), [is_same; 2], "{name}");
        if !is_same {
            people.add_account("vera", "5101").await;
            assert_eq!(calls.each_ref().map(people.page_of("vera")), [false, true]);
            people.read_file(&file(DESK, "Finn Berg", "5101")).await;
            assert_eq!(calls.each_ref().map(people.page_of("finn")), [true, false]);
        }
    }
}

#[tokio::test]
async fn a_candidate_of_two_namesakes_becomes_neither() {
    let people = with_finn("a@x.test", "5102").await;
    let namesakes = [("a@x.test", "5102"), ("b@x.test", "5103")];
    let namesakes = namesakes.map(|(address, phone)| (address, missing(address, "Finn Berg", phone)));
    upgrade(&people, "Finn Berg", json!([]), namesakes.into()).await;
    assert_eq!(people.register.person_at(&Address::of(DESK)), id(DESK, ASKED_MS));
    assert_eq!(people.address_of_account("finn"), Some(Address::of("a@x.test")));
}

const WITH_LEAVER: &str =
    "sip,line,device,name,title\nanna@x.test,tel:5101,5101,Anna Berg,1\nbert@x.test,tel:5101,5101,Bert Ulm,2\n";

/// Anna has an account, and version 0.7 has stored that she has left the phone.
async fn with_leaver(source: Source) -> People {
    let people = People::in_memory().await;
    people.publish(source, "sip,line,device,name,title\nanna@x.test,tel:5101,5101,Anna Berg,1\n").await;
    people.add_account("anna", "5101").await;
    let phone = people.list.entries().next().unwrap().user.appearance.phone_hash();
    let mark = |record: &mut machine::AddressRecord| {
        record.holder.disputed = serde_json::from_value(json!({ "left_phones": [phone] })).unwrap();
        Ok::<_, !>(())
    };
    assert!(people.register.edit(&[Address::of("anna@x.test")], mark).await.is_ok());
    people.publish(source, WITH_LEAVER).await;
    people
}

/// Whether Anna has her page, and whether she has Lync.
fn access_of_anna(people: &People) -> (bool, bool) {
    let has_lync = people.list.in_use().directory.appearance("sip:anna@x.test", None).is_ok();
    (!people.phones_of("anna").is_empty(), has_lync)
}

#[tokio::test]
async fn a_leaver_stays_out_until_her_exception_is_licensed() {
    for source in [Source::File, Source::ActiveDirectory, Source::Entered] {
        let mut people = with_leaver(source).await;
        let call = people.miss_call("5101");
        people.publish(source, WITH_LEAVER).await;
        assert_eq!(access_of_anna(&people), (false, false), "{source:?}");

        let mut entry = people.list.entries().find(|entry| !entry.user.appearance.licensed).unwrap();
        entry.user.appearance.licensed = true;
        people.list.save(entry.user, entry.revision).await.unwrap();
        people.list.rebuild().await;
        people.publish(source, WITH_LEAVER).await;
        assert_eq!(access_of_anna(&people), (true, true), "{source:?}");
        assert!(!people.page_of("anna")(&call), "{source:?}");
    }
}

#[tokio::test]
async fn an_import_lets_a_leaver_in_only_at_another_phone() {
    let people = with_leaver(Source::Entered).await;
    people.import_table(&WITH_LEAVER.replace("anna@", "berg@"), true, &answers("same", "all")).await;
    assert!(people.phones_of("anna").is_empty());
    assert!(people.list.in_use().directory.appearance("sip:berg@x.test", None).is_err());
    let moved = WITH_LEAVER.replace("anna@x.test,tel:5101,5101", "berg@x.test,tel:5103,5103");
    people.publish(Source::Entered, &moved).await;
    assert_eq!(people.phones_of("anna"), ["5103"]);
}
