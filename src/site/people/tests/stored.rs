//! Sites as the releases before 0.9.0 have stored them. Each form is written as that release's types serialize it.

use lyncpin_node::calls::CALL_BACKS;
use lyncpin_node::store::RecordBody;
use lyncpin_node::store::site::Edit;
use lyncpin_proto::machine::call_back::{CallBack, Owner};
use lyncpin_proto::machine::call_journal::result::CallResult;
use lyncpin_proto::machine::personal_phone::{PersonalPhone, older_calls};
use lyncpin_proto::machine::transaction::fingerprint;
use serde_json::{Value, json};

use super::*;

const HEADER: &str = "sip,line,device,name\n";
const HOUR_MS: u64 = 3_600_000;

#[derive(Clone, PartialEq, serde::Serialize, serde::Deserialize)]
struct Raw<const KIND: u8>(Value);

impl<const KIND: u8> RecordBody for Raw<KIND> {
    const KIND: u8 = KIND;
}

/// Stores a site, upgrades it, and checks the result.
async fn upgrade(store: impl AsyncFn(&People), check: impl AsyncFn(&People)) {
    let mut people = People::in_memory().await;
    let config = lyncpin_proto::config::examine("[calls]\nlist = \"full\"").config;
    people.calls = CallFeed::new(people.register.0.clone(), people.clock, &config);
    store(&people).await;
    people.registration = Some("provider".into());
    *people.last_review.lock() = LastReview::default();
    people.request_review();
    people.calls.read_all().await;
    convert_missed_calls(&people).await;
    for _ in 0..3 {
        people.review().await.unwrap();
        people.import_older_rows().await.unwrap();
    }
    check(&people).await;
}

/// The steps of the phone page's task, which needs a whole node.
async fn convert_missed_calls(people: &People) {
    for user in people.calls.users() {
        let record = phone_record(people, &user);
        let mut calls = people.calls.recent(&user);
        calls.retain(|call| call.last_ms() > record.marks.cleared_ms);
        calls.iter_mut().for_each(|call| older_calls::correct_result(&record, call));
        for mut call_back in older_calls::convert(&record, &calls, people.clock.now().0).call_backs {
            call_back.settled_by = people.calls.settled_by(&call_back.call.key).or(call_back.settled_by);
            let owner = Owner::Person(people.register.person_at(&Address::of(&user)));
            let key = lyncpin_node::calls::call_back_key(&call_back.call);
            let add = |stored: Option<&CallBack>| {
                let mut call_back = stored.unwrap_or(&call_back).clone();
                call_back.owed_by.retain(|other| *other != owner);
                call_back.owed_by.push(owner.clone());
                Ok::<_, !>(Edit::Put(call_back))
            };
            people.register.0.edit(&key, add).await.unwrap();
        }
    }
}

fn phone_record(people: &People, user: &str) -> PersonalPhone {
    let stored = people.register.0.load(&lyncpin_node::actor::personal_phone::key(user)).unwrap();
    stored.map(|stored| stored.value).unwrap_or_default()
}

/// The results in a user's journals, newest first.
async fn results(people: &People, user: &str) -> Vec<CallResult> {
    let (record, mut calls) = (phone_record(people, user), people.calls.recent(user));
    calls.iter_mut().for_each(|call| older_calls::correct_result(&record, call));
    calls.iter().map(PhoneCall::result).collect()
}

/// Answers questions, and lets the node's tasks follow.
async fn answer(people: &People, word: &str, ids: &str) {
    people.answer(&answers(word, ids)).await.unwrap();
}

async fn put<const KIND: u8>(people: &People, key: &str, body: Value) {
    let put = |_: Option<&Raw<KIND>>| Ok::<_, !>(Edit::Put(Raw(body.clone())));
    people.register.0.edit(key, put).await.unwrap();
}

fn hash(text: &str) -> String {
    format!("{:016x}", fingerprint(text.as_bytes()))
}

/// When the questions began, and the calls came. It is the same in every run of a test.
fn earlier_ms() -> u64 {
    static EARLIER_MS: std::sync::LazyLock<u64> = std::sync::LazyLock::new(|| Clock::start().now().0 - 2 * HOUR_MS);
    *EARLIER_MS
}

/// One row of a user list.
#[derive(Clone, Copy)]
struct Row<'r>(&'r str, &'r str, &'r str);

fn table(rows: &[Row<'_>]) -> String {
    let lines = rows.iter().map(|Row(address, phone, name)| format!("{address},tel:{phone},{phone},{name}\n"));
    format!("{HEADER}{}", String::from_iter(lines))
}

fn id(address: &str) -> Value {
    json!({ "first_address": address, "generation": 0 })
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

    /// The register's record of 0.7 for this listed person, without a question.
    fn record(self, people: &People) -> Value {
        let entry = people.list.entries().find(|entry| Address::of(&entry.user.appearance.sip).as_str() == self.0);
        let mut holder =
            json!({ "id": id(self.0), "state": "listed", "since_ms": 0, "description": self.description() });
        if let Some(entry) = entry.filter(|entry| entry.source == Source::Entered) {
            holder["marks"] = json!({ "entries": [entry.user.id] });
        } else {
            holder["marks"] = json!({ "in_file": { "name": self.2, "device": self.1 } });
            holder["file_rows"] = json!([self.user(self.0)]);
        }
        holder["guard"] = json!({ "phones": [{ "hash": self.phone_hash(), "asked_ms": 0 }] });
        json!({ "address": self.0, "holder": holder, "generation": 0 })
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
    fn question(self, candidate: Row<'_>, kind: &str, is_held_back: bool) -> Value {
        json!({
            "address": self.0, "before": self.description(), "candidates": [[candidate.0, candidate.description()]],
            "is_listed": false, "kind": kind, "is_held_back": is_held_back, "since_ms": earlier_ms(),
            "rows": { "imported": [candidate.imported()], "hidden": [], "kept": [], "kept_accounts": [] },
        })
    }

    /// The same for a row of the users file.
    fn file_question(self, candidate: Row<'_>, kind: &str) -> Value {
        let mut question = self.question(candidate, kind, false);
        question["rows"] = json!({ "imported": [], "hidden": [["file", candidate.0]], "kept": [self.user(self.0)], "kept_accounts": [] });
        question
    }
}

async fn put_record(people: &People, record: Value) {
    put::<31>(people, &format!("site/people/{}", hash(record["address"].as_str().unwrap())), record).await;
}

async fn put_question(people: &People, question: Value) {
    let folder = if question["rows"]["imported"] == json!([]) { "list" } else { "import" };
    let key = format!("site/users/waiting/{folder}/{}", hash(question["address"].as_str().unwrap()));
    put::<24>(people, &key, question).await;
    people.list.rebuild().await;
}

/// Stores the placeholder of 0.7 for a phone that only a waiting row has, and returns its address.
async fn put_placeholder(people: &People, phone: &str) -> String {
    let address = placeholder(phone);
    let holder = json!({ "id": id(&address), "state": "vacant", "marks": {}, "since_ms": 0 });
    let kept_calls = Row(&address, phone, "").kept_calls(true);
    put_record(people, json!({ "address": address, "holder": holder, "generation": 0, "kept_calls": kept_calls }))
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

/// The numbers of a person's call-backs, sorted, each with whether it is open.
fn call_backs(people: &People, address: &str) -> Vec<(String, bool)> {
    let owner = Owner::Person(people.register.person_at(&Address::of(address)));
    let all = people.register.0.load_all::<CallBack>(CALL_BACKS).map(|stored| stored.unwrap().value);
    let mut own = Vec::from_iter(
        all.filter(|one| one.owed_by.contains(&owner)).map(|one| (one.call.number.clone(), one.is_pending())),
    );
    own.sort();
    own
}

fn owes(people: &People, address: &str) -> Vec<String> {
    call_backs(people, address).into_iter().filter(|(_, is_open)| *is_open).map(|(number, _)| number).collect()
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
        people.publish(Source::Entered, &table(&[anna, bert])).await;
        add_accounts(people, &[anna, bert, dora, emil]).await;
        for row in [anna, bert, dora, emil] {
            put_record(people, row.closed_record(people)).await;
            put_call_back(people, row.1, &[row.0]).await;
        }
        put_question(people, anna.question(new_anna, "name", false)).await;
        put_question(people, bert.question(carl, "phone", false)).await;
        put_question(people, dora.file_question(new_dora, "name")).await;
        put_question(people, emil.file_question(finn, "several")).await;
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
        people.publish(Source::Entered, &table(&[anna, carl])).await;
        add_accounts(people, &[anna, carl]).await;
        people.publish(Source::Entered, &table(&[anna, carl, bert, sue])).await;
        let mut guarded = anna.record(people);
        guarded["holder"]["guard"]["phones"][0] = json!({ "hash": anna.phone_hash(), "sharers": [id(sue.0)], "newcomers": [id(bert.0)], "asked_ms": earlier_ms() });
        guarded["kept_calls"] = anna.kept_calls(true);
        put_record(people, guarded).await;
        put_call_back(people, "5101", &[anna.0, bert.0]).await;

        put_record(people, carl.closed_record(people)).await;
        put_question(people, carl.question(Row(carl.0, "5104", "Karl Roth"), "several", false)).await;
        put_call_back(people, "5104", &[&put_placeholder(people, "5104").await]).await;
    };
    upgrade(store, async |people| {
        assert_eq!([people.phones_of("anna"), people.phones_of("carl")], [["5101"], ["5104"]]);
        let owed = [anna, bert, sue, carl].map(|row| owes(people, row.0).concat());
        assert_eq!(owed, ["", "tel:+49305101", "", "tel:+49305104"]);
        assert!(!lists(people, "anna", "5101", &[anna.0, bert.0]));
        assert!(people.page_of("anna")(&serde_json::from_value(missed_call("5101", &[anna.0], 1)).unwrap()));
        assert!(lists(people, "carl", "5104", &[&placeholder("5104")]));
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
    people.publish(Source::Entered, &table(&before)).await;
    add_accounts(people, &before).await;
    for (row, next) in before.iter().zip(&after) {
        let is_held_back = row.2 == next.2;
        let mut record = if is_held_back { row.record(people) } else { row.closed_record(people) };
        record["kept_calls"] = row.kept_calls(!is_held_back);
        put_record(people, record).await;
        put_question(people, row.question(*next, if is_held_back { "mail_domain" } else { "phone" }, is_held_back))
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

    answer(people, "same", "mail_domain").await;
    assert_eq!(
        (people.user_at("5100"), people.phones_of("u0").concat()),
        (Address::of("u0@y.test"), "5100".to_owned())
    );
    people.add_account("vera", "5108").await;
    assert!(lists(people, "vera", "5108", &[&placeholder("5108")]));
    assert_eq!(owes(people, "vera@y.test"), ["tel:+49305108"]);
    assert_eq!(people.register.0.store().scan("site/users/held/"), []);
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
            let has_lync = people.list.in_use().directory.appearance("sip:anna@x.test", None).is_ok();
            [has_lync, !people.phones_of("anna").is_empty()]
        };
        assert_eq!(has_access(), [false; 2]);
        // It removes all other entries, and so her exception.
        people.publish(Source::Entered, &table(&[Row("gus@x.test", "5107", "Gus Holm")])).await;
        assert_eq!(has_access(), [false; 2]);

        let exception = people.list.entries().find(|entry| !entry.user.appearance.licensed).unwrap().user.id;
        let removal = lyncpin_users::source_rows::revise(&people.list, vec![(exception.clone(), None)]);
        people.around_removal(&exception, removal.map_err(lyncpin_users::not_done)).await.unwrap();
        assert_eq!(has_access(), [true; 2]);
        assert!(!lists(people, "anna", "5101", &[anna.0]));
    })
    .await;
}

#[tokio::test]
async fn a_contested_person_of_0_7_sees_no_earlier_call() {
    let desk = Row("desk@x.test", "5101", "Anna Berg");
    let store = async |people: &People| {
        people.publish(Source::Entered, &table(&[desk])).await;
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
        people.publish(Source::Entered, &table(&[bert, namesake])).await;
        add_accounts(people, &[dora, emil, bert, namesake]).await;
        for row in [dora, emil, bert, namesake] {
            let mut marks = row.record(people)["holder"]["marks"].take();
            if let Some(in_file) = marks.get_mut("in_file") {
                // That version has read one column of a name.
                in_file["name"] = json!(row.2.split(' ').next());
            }
            let holder = json!({ "id": id(row.0), "state": "listed", "marks": marks, "since_ms": 0, "subject": row.1 });
            put_record(people, json!({ "address": row.0, "holder": holder, "generation": 0 })).await;
        }
    };
    upgrade(store, async |people| {
        people.publish(Source::Entered, &table(&[bert, namesake])).await;
        assert_eq!(people.asked().await, 0);
        for (account, row) in [("dora", dora), ("emil", emil), ("b1", bert), ("b2", namesake)] {
            assert_eq!(people.phones_of(account), [row.1]);
            assert!(lists(people, account, row.1, &[row.0]), "{account}");
            let binding = people.register.address_record(&Address::of(row.0)).holder.binding.unwrap();
            assert_eq!([&binding.registration, &binding.name], ["provider", row.0]);
        }
    })
    .await;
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
