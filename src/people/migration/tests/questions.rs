//! The registers and the open questions of versions 0.5 to 0.7.

use futures_util::TryFutureExt;
use lyncpin_core::people::user_list::Source;
use lyncpin_node::calls::PhoneCall;

use super::*;

const HEADER: &str = "sip,line,device,name\n";

/// One row of a user list.
#[derive(Clone, Copy)]
struct Row<'r>(&'r str, &'r str, &'r str);

fn table(rows: &[Row<'_>]) -> String {
    let lines = rows.iter().map(|Row(address, phone, name)| format!("{address},tel:{phone},{phone},{name}\n"));
    format!("{HEADER}{}", String::from_iter(lines))
}

impl Row<'_> {
    fn appearance(self) -> Value {
        let Self(address, phone, _) = self;
        json!({ "sip": format!("sip:{address}"), "line": format!("tel:{phone}"), "device": phone, "partition": null, "licensed": true })
    }

    fn user(self, id: &str) -> Value {
        json!({ "id": id, "appearance": self.appearance(), "person": { "name": self.2 } })
    }

    fn description(self) -> Value {
        json!({ "address": self.0, "names": [self.2], "mails": [], "phones": [self.1] })
    }

    fn imported(self) -> Value {
        let absent = json!({ "address": false, "line": false, "licensed": true, "partition": true, "system": true });
        json!({ "user": self.user(""), "employee_id": null, "is_disabled": false, "absent": absent, "line": 2 })
    }

    /// The registry's record of 0.7 for this listed person, without a question.
    fn record(self, people: &People) -> Value {
        let entry = people.list.entries().find(|entry| Address::of(&entry.user.appearance.sip).as_str() == self.0);
        let mut person =
            json!({ "id": id(self.0), "state": "listed", "since_ms": 0, "description": self.description() });
        if let Some(entry) = entry.filter(|entry| entry.source == Source::Manual) {
            person["marks"] = json!({ "entries": [entry.user.id] });
        } else {
            person["marks"] = json!({ "in_file": { "name": self.2, "device": self.1 } });
            person["file_rows"] = json!([self.user(self.0)]);
        }
        person["guard"] = json!({ "phones": [{ "hash": self.phone_hash(), "asked_ms": 0 }] });
        json!({ "address": self.0, "holder": person, "generation": 0 })
    }

    /// The same while a question closes the person's page.
    fn closed_record(self, people: &People) -> Value {
        let mut record = self.record(people);
        record["holder"]["closed_since_ms"] = json!(earlier_ms());
        record["holder"]["is_closed_in_lync"] = json!(true);
        record["kept_calls"] = self.kept_calls(true);
        record
    }

    fn kept_calls(self, is_watched: bool) -> Value {
        let stay = json!({ "address": self.0, "from_ms": earlier_ms(), "until_ms": u64::MAX });
        json!([{ "person": id(self.0), "stay": stay, "phone": self.appearance(), "other_lines": [], "is_watched": is_watched }])
    }

    fn phone_hash(self) -> u64 {
        fingerprint(format!("\n{}", self.1).as_bytes())
    }

    /// The question of 0.7 about this person and a row of an import.
    fn conflict(self, candidate: Row<'_>, kind: &str, is_held_back: bool) -> Value {
        json!({
            "address": self.0, "before": self.description(), "candidates": [[candidate.0, candidate.description()]],
            "is_listed": false, "kind": kind, "is_held_back": is_held_back, "since_ms": earlier_ms(),
            "rows": { "imported": [candidate.imported()], "hidden": [], "kept": [], "kept_accounts": [] },
        })
    }

    /// The same for a row of the users file.
    fn file_conflict(self, candidate: Row<'_>, kind: &str) -> Value {
        let mut conflict = self.conflict(candidate, kind, false);
        conflict["rows"] = json!({ "imported": [], "hidden": [["file", candidate.0]], "kept": [self.user(self.0)], "kept_accounts": [] });
        conflict
    }
}

async fn put_record(people: &People, record: Value) {
    put::<31>(people, &format!("site/people/{}", hash(record["address"].as_str().unwrap())), record).await;
}

async fn put_conflict(people: &People, conflict: Value) {
    let folder = if conflict["rows"]["imported"] == json!([]) { "list" } else { "import" };
    let key = format!("site/users/waiting/{folder}/{}", hash(conflict["address"].as_str().unwrap()));
    put::<24>(people, &key, conflict).await;
    people.list.rebuild().await;
}

/// Stores the placeholder of 0.7 for a phone that only a waiting row has, and returns its address.
async fn put_placeholder(people: &People, phone: &str) -> String {
    let address = placeholder(phone);
    let person = json!({ "id": id(&address), "state": "vacant", "marks": {}, "since_ms": 0 });
    let kept_calls = Row(&address, phone, "").kept_calls(true);
    put_record(people, json!({ "address": address, "holder": person, "generation": 0, "kept_calls": kept_calls }))
        .await;
    address
}

fn placeholder(phone: &str) -> String {
    format!("phone.{:016x}@lyncpin.invalid", Row("", phone, "").phone_hash())
}

/// A missed call of 0.7 that is credited to these addresses.
fn missed_call(phone: &str, addresses: &[&str], started_ms: u64) -> Value {
    json!({
        "id": format!("{phone}-{started_ms}"), "key": format!("{phone}-{started_ms}"),
        "users": Vec::from_iter(addresses.iter().map(|address| format!("sip:{address}"))),
        "people": Vec::from_iter(addresses.iter().copied().map(id)),
        "line": format!("tel:{phone}"), "is_outgoing": false, "number": format!("tel:+4930{phone}"), "has_origin": true,
        "name": "", "started_ms": started_ms, "answered_ms": null, "ended_ms": started_ms + 1, "has_failed": false,
        "is_decided": true,
    })
}

/// Stores the call-back of a call during the questions.
async fn put_call_back(people: &People, phone: &str, addresses: &[&str]) {
    let call = missed_call(phone, addresses, earlier_ms() + 1_000);
    let owed_by = Vec::from_iter(addresses.iter().map(|address| json!({ "person": id(address) })));
    let key = format!("site/calls/back/{}", call["key"].as_str().unwrap());
    put::<94>(people, &key, json!({ "call": call, "owed_by": owed_by, "settled_by": null })).await;
}

/// Whether an account's page lists that call.
fn lists(people: &People, account: &str, phone: &str, addresses: &[&str]) -> bool {
    people.page_of(account)(&serde_json::from_value(missed_call(phone, addresses, earlier_ms() + 1_000)).unwrap())
}

async fn add_accounts(people: &People, rows: &[Row<'_>]) {
    for Row(address, phone, _) in rows {
        people.add_account(address.split('@').next().unwrap(), phone).await;
    }
}

fn name_at(people: &People, phone: &str) -> String {
    people.list.entries().find(|entry| entry.user.appearance.device == phone).unwrap().user.person.name
}

#[tokio::test]
async fn the_keys_decide_the_open_questions_of_0_7_and_successors_inherit_the_calls() {
    let [anna, bert] = [Row("anna@x.test", "5101", "Ana Berg"), Row("bert@x.test", "5102", "Bert Ulm")];
    let [dora, emil] = [Row("dora@x.test", "5103", "Dora Lang"), Row("emil@x.test", "5104", "Emil Roth")];
    let (new_anna, carl) = (Row(anna.0, "5101", "Anna Berg"), Row("carl@x.test", "5102", "Carl Kern"));
    let (new_dora, finn) = (Row(dora.0, "5103", "Dora Kurz"), Row(emil.0, "5104", "Finn Wolf"));
    let store = async |people: &People| {
        people.read_file(&table(&[dora, emil])).await;
        people.publish(Source::Manual, &table(&[anna, bert])).await;
        add_accounts(people, &[anna, bert, dora, emil]).await;
        for row in [anna, bert, dora, emil] {
            put_record(people, row.closed_record(people)).await;
            put_call_back(people, row.1, &[row.0]).await;
        }
        put_conflict(people, anna.conflict(new_anna, "name", false)).await;
        put_conflict(people, bert.conflict(carl, "phone", false)).await;
        put_conflict(people, dora.file_conflict(new_dora, "name")).await;
        put_conflict(people, emil.file_conflict(finn, "several")).await;
        people.take_file(&table(&[new_dora, finn])).await;
    };
    upgrade(store, async |people| {
        assert_eq!(people.asked().await, 0);
        let names = ["5101", "5102", "5103", "5104"].map(|phone| name_at(people, phone));
        assert_eq!(names, ["Anna Berg", "Carl Kern", "Dora Kurz", "Finn Wolf"]);
        assert_eq!(
            ["anna", "bert", "dora", "emil"].map(|name| people.phones_of(name).concat()),
            ["5101", "", "5103", ""]
        );
        people.add_account("carl", "5102").await;
        people.add_account("finn", "5104").await;
        for (account, now, before) in
            [("anna", anna, anna), ("carl", carl, bert), ("dora", dora, dora), ("finn", finn, emil)]
        {
            assert!(lists(people, account, before.1, &[before.0]), "{account}");
            assert_eq!(owes(people, now.0), [format!("tel:+4930{}", now.1)], "{account}");
        }
        people.read_file(&table(&[new_dora, emil])).await;
        assert_eq!(people.phones_of("emil"), ["5104"]);
        assert!(!lists(people, "emil", "5104", &[emil.0]));
    })
    .await;
}

#[tokio::test]
async fn the_calls_that_0_7_has_kept_go_to_a_newcomer_and_follow_a_move() {
    let [anna, carl] = [Row("anna@x.test", "5101", "Anna Berg"), Row("carl@x.test", "5103", "Carl Roth")];
    let [bert, sue] = [Row("bert@x.test", "5101", "Bert Ulm"), Row("sue@x.test", "5101", "Sue Dahl")];
    let store = async |people: &People| {
        people.publish(Source::Manual, &table(&[anna, carl])).await;
        add_accounts(people, &[anna, carl]).await;
        people.publish(Source::Manual, &table(&[anna, carl, bert, sue])).await;
        let mut guarded = anna.record(people);
        guarded["holder"]["guard"]["phones"][0] = json!({ "hash": anna.phone_hash(), "sharers": [id(sue.0)], "newcomers": [id(bert.0)], "asked_ms": earlier_ms() });
        guarded["kept_calls"] = anna.kept_calls(true);
        put_record(people, guarded).await;
        put_call_back(people, "5101", &[anna.0, bert.0]).await;

        put_record(people, carl.closed_record(people)).await;
        put_conflict(people, carl.conflict(Row(carl.0, "5104", "Karl Roth"), "several", false)).await;
        put_call_back(people, "5104", &[&put_placeholder(people, "5104").await]).await;
    };
    upgrade(store, async |people| {
        assert_eq!([people.phones_of("anna"), people.phones_of("carl")], [["5101"], ["5104"]]);
        let owed = [anna, bert, sue, carl].map(|row| owes(people, row.0).concat());
        assert_eq!(owed, ["", "tel:+49305101", "", "tel:+49305104"]);
        assert!(!lists(people, "anna", "5101", &[anna.0, bert.0]));
        assert!(people.page_of("anna")(&serde_json::from_value(missed_call("5101", &[anna.0], 1)).unwrap()));
        assert!(lists(people, "carl", "5104", &[&placeholder("5104")]));

        // The calls of Carl's former phone wait for its next person.
        assert!(people.has_waiting_forms().await && lists(people, "carl", "5103", &[carl.0]));
        let rows = [anna, bert, sue, Row(carl.0, "5104", "Karl Roth"), Row("dan@x.test", "5103", "Dan Moor")];
        people.publish(Source::Manual, &table(&rows)).await;
        follow(people).await;
        people.add_account("dan", "5103").await;
        assert_eq!(["carl", "dan"].map(|account| lists(people, account, "5103", &[carl.0])), [false, true]);
    })
    .await;
}

/// Six people get another domain, Yusuf replaces Zoe, and Vera is new. Version 0.7 has held back the whole file.
async fn store_held_import(people: &People) {
    let names = ["Anna Berg", "Bert Ulm", "Carl Roth", "Dora Lang", "Emil Voss", "Finn Wolf"];
    let texts = Vec::from_iter((0..6).map(|n| [format!("u{n}@x.test"), format!("u{n}@y.test"), format!("510{n}")]));
    let mut before = Vec::from_iter(texts.iter().zip(names).map(|([old, _, phone], name)| Row(old, phone, name)));
    let mut after = Vec::from_iter(texts.iter().zip(names).map(|([_, new, phone], name)| Row(new, phone, name)));
    before.push(Row("zoe@x.test", "5107", "Zoe Winter"));
    after.extend([Row("yusuf@y.test", "5107", "Yusuf Demir"), Row("vera@y.test", "5108", "Vera Ott")]);
    people.publish(Source::Manual, &table(&before)).await;
    add_accounts(people, &before).await;
    for (row, next) in before.iter().zip(&after) {
        let is_held_back = row.2 == next.2;
        let mut record = if is_held_back { row.record(people) } else { row.closed_record(people) };
        record["kept_calls"] = row.kept_calls(!is_held_back);
        put_record(people, record).await;
        put_conflict(people, row.conflict(*next, if is_held_back { "mail_domain" } else { "phone" }, is_held_back))
            .await;
    }
    for (number, part) in after.chunks(5).enumerate() {
        let rows = Vec::from_iter(part.iter().map(|row| row.imported()));
        let held = json!({ "rows": rows, "count": after.len(), "replaces": true });
        put::<25>(people, &format!("site/users/held/{number:04}"), held).await;
    }
    put_call_back(people, "5108", &[&put_placeholder(people, "5108").await]).await;
}

async fn check_held_import(people: &People) {
    assert_eq!((people.asked().await, name_at(people, "5107")), (6, "Yusuf Demir".to_owned()));
    assert_eq!((people.user_at("5100"), people.users_at("5108")), (Address::of("u0@x.test"), vec![]));
    assert_eq!([people.phones_of("u0").concat(), people.phones_of("zoe").concat()], ["5100", ""]);

    people.give_answers("same", "mail_domain").await;
    follow(people).await;
    assert_eq!(
        (people.user_at("5100"), people.phones_of("u0").concat()),
        (Address::of("u0@y.test"), "5100".to_owned())
    );
    people.add_account("vera", "5108").await;
    assert!(lists(people, "vera", "5108", &[&placeholder("5108")]));
    assert_eq!(owes(people, "vera@y.test"), ["tel:+49305108"]);
    assert_eq!(people.registry.0.store().scan("site/users/held/"), []);
}

#[tokio::test]
async fn an_import_that_0_7_has_held_back_waits_for_its_answer() {
    upgrade(store_held_import, check_held_import).await;
}

#[tokio::test]
async fn a_leaver_of_0_7_stays_out_until_her_exception_is_removed() {
    let [anna, carl] = [Row("anna@x.test", "5101", "Anna Berg"), Row("carl@x.test", "5101", "Carl Kern")];
    let store = async |people: &People| {
        people.read_file(&table(&[anna])).await;
        add_accounts(people, &[anna]).await;
        let mut record = anna.record(people);
        record["holder"]["guard"] = json!({ "phones": [], "has_returned": true, "left_phones": [anna.phone_hash()] });
        put_record(people, record).await;
        people.take_file(&table(&[anna, carl])).await;
    };
    upgrade(store, async |people| {
        let has_access = || {
            let has_lync = people.list.in_use().user_index.appearance("sip:anna@x.test", None).is_ok();
            [has_lync, !people.phones_of("anna").is_empty()]
        };
        assert_eq!(has_access(), [false; 2]);
        // It removes all other entries, and so her exception.
        people.publish(Source::Manual, &table(&[Row("gus@x.test", "5107", "Gus Holm")])).await;
        assert_eq!(has_access(), [false; 2]);

        let exception = people.list.entries().find(|entry| !entry.user.appearance.licensed).unwrap().user.id;
        let removal = crate::user_list::source_rows::revise(&people.list, vec![(exception.clone(), None)]);
        people.around_removal(&exception, removal.map_err(crate::user_list::api_error)).await.unwrap();
        assert_eq!(has_access(), [true; 2]);
        assert!(!lists(people, "anna", "5101", &[anna.0]));
    })
    .await;
}

#[tokio::test]
async fn a_contested_person_of_0_7_sees_no_earlier_call() {
    let desk = Row("desk@x.test", "5101", "Anna Berg");
    let store = async |people: &People| {
        people.publish(Source::Manual, &table(&[desk])).await;
        add_accounts(people, &[desk]).await;
        let mut record = desk.record(people);
        record["holder"]["is_contested"] = json!(true);
        record["holder"]["description"]["names"] = json!(["Anna Berg", "Carl Kern"]);
        put_record(people, record).await;
    };
    upgrade(store, async |people| {
        assert_eq!(people.phones_of("desk"), ["5101"]);
        assert!(!lists(people, "desk", "5101", &[desk.0]));
    })
    .await;
}

#[tokio::test]
async fn the_people_of_0_5_keep_their_accounts_and_calls_without_a_question() {
    let [dora, emil] = [Row("dora@x.test", "5104", "Dora Lang"), Row("emil@x.test", "5105", "")];
    let [bert, namesake] = [Row("b1@x.test", "5102", "Bert"), Row("b2@x.test", "5103", "Bert")];
    let store = async |people: &People| {
        people.read_file(&table(&[dora, emil])).await;
        people.publish(Source::Manual, &table(&[bert, namesake])).await;
        add_accounts(people, &[dora, emil, bert, namesake]).await;
        for row in [dora, emil, bert, namesake] {
            let mut marks = row.record(people)["holder"]["marks"].take();
            if let Some(in_file) = marks.get_mut("in_file") {
                // That version has read one column of a name.
                in_file["name"] = json!(row.2.split(' ').next());
            }
            let person = json!({ "id": id(row.0), "state": "listed", "marks": marks, "since_ms": 0, "subject": row.1 });
            put_record(people, json!({ "address": row.0, "holder": person, "generation": 0 })).await;
        }
    };
    upgrade(store, async |people| {
        people.publish(Source::Manual, &table(&[bert, namesake])).await;
        assert_eq!(people.asked().await, 0);
        for (account, row) in [("dora", dora), ("emil", emil), ("b1", bert), ("b2", namesake)] {
            assert_eq!(people.phones_of(account), [row.1]);
            assert!(lists(people, account, row.1, &[row.0]), "{account}");
            let binding = people.registry.address_record(&Address::of(row.0)).person.binding.unwrap();
            assert_eq!([&binding.registration, &binding.name], ["provider", row.0]);
        }
    })
    .await;
}

const DESK: &str = "desk@x.test";
/// When a doubtful row came to version 0.6. That is more than a week ago.
const ASKED_MS: u64 = 1_000;

fn candidate() -> Value {
    json!({ "first_address": DESK, "generation": ASKED_MS })
}

fn desk_file(address: &str, name: &str, phone: &str) -> String {
    format!("sip,line,device,name,mail\n{address},tel:{phone},{phone},{name},team@x.test\n")
}

/// Finn Berg, who is missing, and may be the present holder of the desk.
fn missing(address: &str, phone: &str) -> Value {
    json!({
        "id": id(address), "state": "away", "since_ms": 0, "left_ms": ASKED_MS,
        "marks": { "in_file": { "name": "Finn Berg", "device": phone } },
        "description": { "address": address, "names": ["Finn Berg"], "mails": ["team@x.test"], "phones": [phone] },
        "candidates": [candidate()],
    })
}

/// Gives Finn an account, and then stores a registry in which the desk's row has this name, and is a new person.
async fn store_candidate(people: &People, finn: Row<'_>, name: &str, moved: Value, missing: Vec<(&str, Value)>) {
    people.read_file(&desk_file(finn.0, finn.2, finn.1)).await;
    people.add_account("finn", finn.1).await;
    // Version 0.6 has given an account its person before it moved that person.
    let person = people.registry.person_at(&Address::of(finn.0));
    people.change_accounts(vec![person], |book, id| book.name_person("finn", id.clone())).await.unwrap();
    let registered = json!({
        "id": candidate(), "state": "listed", "since_ms": ASKED_MS,
        "marks": { "in_file": { "name": name, "device": "5101" } },
        "description": { "address": DESK, "names": [name], "mails": ["team@x.test"], "phones": ["5101"] },
    });
    put_record(people, json!({ "address": DESK, "holder": registered, "generation": ASKED_MS, "moved": moved })).await;
    for (address, registered) in missing {
        put_record(people, json!({ "address": address, "holder": registered, "generation": 0 })).await;
    }
    people.take_file(&desk_file(DESK, name, "5101")).await;
}

#[tokio::test]
async fn the_key_decides_a_question_of_0_6_and_a_successor_inherits_no_call() {
    const WAITING: &str = "waiting.0123456789abcdef@lyncpin.invalid";
    let call_of = |person| serde_json::from_value(json!({ "users": [format!("sip:{DESK}")], "people": [person] }));
    let calls: [PhoneCall; 2] = [id(DESK), candidate()].map(|person| call_of(person).unwrap());
    for (name, is_same) in [("Fynn Berg", true), ("Vera Ott", false)] {
        let store = async |people: &People| {
            let mut finn = missing(DESK, "5101");
            finn["former"] = json!([{ "address": DESK, "from_ms": 0, "until_ms": ASKED_MS }]);
            let moved = json!([[id(DESK), WAITING]]);
            store_candidate(people, Row(DESK, "5101", "Finn Berg"), name, moved, vec![(WAITING, finn)]).await;
        };
        upgrade(store, async |people| {
            assert_eq!(people.asked().await, 0);
            assert_eq!(calls.each_ref().map(people.page_of("finn")), [is_same; 2], "{name}");
            if !is_same {
                people.add_account("vera", "5101").await;
                assert_eq!(calls.each_ref().map(people.page_of("vera")), [false, true]);
                people.read_file(&desk_file(DESK, "Finn Berg", "5101")).await;
                assert_eq!(calls.each_ref().map(people.page_of("finn")), [true, false]);
            }
        })
        .await;
    }
}

#[tokio::test]
async fn a_candidate_of_two_namesakes_becomes_neither() {
    let store = async |people: &People| {
        let namesakes = [("a@x.test", "5102"), ("b@x.test", "5103")].map(|(at, phone)| (at, missing(at, phone)));
        store_candidate(people, Row("a@x.test", "5102", "Finn Berg"), "Finn Berg", json!([]), namesakes.into()).await;
    };
    upgrade(store, async |people| {
        assert_eq!(people.asked().await, 0);
        assert_eq!(json!(people.registry.person_at(&Address::of(DESK))), candidate());
        assert_eq!(people.address_of_account("finn"), Some(Address::of("a@x.test")));
    })
    .await;
}

#[tokio::test]
async fn a_page_stays_closed_and_a_removed_person_keeps_the_call_backs_until_the_migration() {
    let anna = Row("anna@x.test", "5101", "Anna Berg");
    let (people, _) = old_site(async |people| {
        people.publish(Source::Manual, &table(&[anna])).await;
        add_accounts(people, &[anna]).await;
        let mut record = anna.closed_record(people);
        record["kept_calls"][0]["person"]["generation"] = json!(7);
        put_record(people, record).await;
    })
    .await;
    let person =
        |generation| lyncpin_core::people::person_id::PersonId { first_address: Address::of(anna.0), generation };
    assert!(people.phones_of("anna").is_empty());
    assert_eq!([7, 8].map(|generation| people.registry.is_forgotten(&person(generation))), [false, true]);
    follow(&people).await;
    assert!(people.phones_of("anna") == ["5101"] && people.registry.is_forgotten(&person(7)));
}

#[tokio::test]
async fn the_copies_for_an_undo_lose_their_old_members() {
    let store = async |people: &People| {
        let record = Row("anna@x.test", "5101", "Anna Berg").closed_record(people);
        let phone = json!({ "missed": [{ "id": "1", "number": "tel:0301", "at_ms": 1 }], "favourites": ["tel:112"] });
        let key = format!("site/users/answered/{:012x}/0", earlier_ms());
        put::<26>(people, &key, json!({ "record": record, "ended": [[], phone] })).await;
    };
    upgrade(store, async |people| {
        let text = stored_text(people, "site/users/answered/");
        assert!(text.contains("Anna Berg") && text.contains("tel:112") && !text.contains("tel:0301"), "{text}");
    })
    .await;
}
