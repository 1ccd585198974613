//! People who are only watched.

use lyncpin_protocol::sip::Message;

use super::rig::{Rig, presence};
use crate::document::{
    CATEGORIES_TYPE, Categories, Category, RLMI_TYPE, ResourceList, State, StateKind, SubscriptionResult, related,
};
use crate::machine::pool::{Input, PoolRequest};

const NOTHING: [&str; 0] = [];

fn watch(rig: &mut Rig, name: &str) -> Vec<String> {
    rig.step(Input::Request(PoolRequest::Watch { sip: format!("sip:{name}@lab.example").into() }))
}

fn fill(message: &mut Message, people: &[(&str, Option<u32>)], fates: Vec<(&str, SubscriptionResult)>) {
    let sip = |name: &str| format!("sip:{name}@lab.example");
    let fates = fates.into_iter().map(|(name, fate)| (sip(name), fate)).collect();
    let list = ResourceList { watcher: sip("lyncpin"), people: fates };
    let mut documents = vec![(RLMI_TYPE, "list".to_owned(), list.write())];
    for (name, availability) in people {
        let state = availability.map(|number| State { kind: StateKind::Aggregate, presence: presence(number, "") });
        let category = Category { name: "state".to_owned(), instance: Some(1), state, ..Category::default() };
        let categories = Categories { uri: sip(name), all: vec![category] };
        documents.push((CATEGORIES_TYPE, (*name).to_owned(), categories.write()));
    }
    message.body = related(&mut message.headers, &documents).into();
}

/// The application's own endpoint is registered, and Bob is watched.
fn watching() -> Rig {
    let mut rig = Rig::connected();
    assert_eq!(watch(&mut rig, "bob"), ["REGISTER lyncpin"]);
    assert_eq!(rig.answer(200), ["SUBSCRIBE lyncpin +bob"]);
    rig
}

#[test]
fn one_subscription_serves_all_and_the_answer_is_the_first_notification() {
    let mut rig = watching();
    assert_eq!(watch(&mut rig, "eve"), NOTHING, "one request at a time");
    let reported = rig.answer_with(200, |answer, _| fill(answer, &[("bob", Some(6_500))], Vec::new()));
    assert_eq!(reported, ["presence bob 6500", "SUBSCRIBE lyncpin +eve"]);
    assert!(rig.open[0].headers.get("To").is_some_and(|to| to.ends_with(";tag=far")), "in the same dialog");
    rig.answer_with(200, |answer, _| fill(answer, &[("eve", Some(3_500)), ("bob", Some(6_500))], Vec::new()));
    let mut notification = rig.notification("BENOTIFY");
    fill(&mut notification, &[("eve", None)], Vec::new());
    assert_eq!(rig.receive(notification), ["presence eve 18500"], "she can no longer be seen");
    let forget = PoolRequest::Forget { sip: "sip:Bob@lab.example".into() };
    assert_eq!(rig.step(Input::Request(forget)), ["SUBSCRIBE lyncpin -bob"]);
}

#[test]
fn people_of_another_pool_are_subscribed_to_there() {
    let mut rig = watching();
    watch(&mut rig, "eve");
    rig.answer(200);
    let fates = vec![
        ("bob", SubscriptionResult::Resubscribe { pool: Some("pool02.lab.example".to_owned()) }),
        ("eve", SubscriptionResult::Resubscribe { pool: None }),
    ];
    let mut output = rig.answer_with(200, |answer, _| fill(answer, &[], fates));
    output.sort();
    assert_eq!(output, ["SUBSCRIBE eve +eve", "SUBSCRIBE pool02.lab.example +bob"]);
}

#[test]
fn a_lost_subscription_is_made_again_for_all_people() {
    let mut rig = watching();
    rig.answer(200);
    watch(&mut rig, "eve");
    rig.answer(481);
    assert_eq!(rig.until_next(), (4_000, vec!["SUBSCRIBE lyncpin +bob,eve".to_owned()]));
    assert!(rig.open[0].headers.get("To").is_some_and(|to| !to.contains("tag=")), "in a new dialog");
    rig.answer(200);
    assert_eq!(rig.step(Input::Lost { why: "closed".to_owned() }), ["down: closed"]);
    rig.pass(500);
    assert_eq!(rig.connect(), ["REGISTER lyncpin"]);
    assert_eq!(rig.answer(200), ["up", "SUBSCRIBE lyncpin +bob,eve"]);
}

#[test]
fn a_thousand_people_are_added_in_portions_and_no_more() {
    let mut rig = watching();
    let output: Vec<_> = (1..1_001).flat_map(|n| watch(&mut rig, &format!("user{n}"))).collect();
    assert_eq!(output, ["refused user1000: more people are watched than one subscription can hold"]);
    let mut sizes = Vec::new();
    while !rig.open.is_empty() {
        let output = rig.answer(200);
        sizes.extend(output.iter().map(|line| line.split(',').count()));
    }
    assert_eq!((sizes.len(), sizes.iter().sum()), (10, 999));
}
