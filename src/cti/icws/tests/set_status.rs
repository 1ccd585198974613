//! Statuses that the gateway sets for a person.

use serde_json::{Value, json};

use super::Talk;
use crate::centre::{CentreAccount, CentreReport, CentreRequest};
use crate::icws::wire::Arrival;
use crate::{Driver, Output};

const SET: &str = "Put /status/user-statuses/Ann";
const READ: &str = "GET /status/user-statuses/Ann";
const TIME: &str = "20261120T101500Z";
const LATER: &str = "20261120T101501Z";

fn accepted() -> Arrival {
    Arrival::Answer { status: 202, body: Value::Null }
}

/// All people are followed, and Ann has an account.
fn following() -> Talk {
    let (mut talk, _) = Talk::up();
    let outputs = talk.driver.send_to_centre(CentreRequest::Follow, talk.now);
    assert_eq!(talk.kept(outputs), []);
    let (id, _) = talk.next("", "Accounts");
    let account = CentreAccount { user: "Ann".into(), kind: Default::default() };
    assert_eq!(talk.reply(id, Arrival::Accounts { accounts: [("5101".into(), account)].into() }), []);
    talk.next("", "Put /messaging/subscriptions/status/user-statuses");
    assert_eq!(reports(&mut talk, "Available", TIME), [TIME]);
    talk
}

fn status_message(status: &str, time: &str) -> Value {
    json!({"userId": "ann", "statusId": status, "statusChanged": time})
}

/// The times of the reports that follow from a message.
fn reports(talk: &mut Talk, status: &str, time: &str) -> Vec<String> {
    let mut outputs = Vec::new();
    talk.driver.person_changed(&status_message(status, time), &mut outputs);
    let time_of = |output| match output {
        Output::Centre(CentreReport::Shown { status, .. }) => status.changed_at,
        other => panic!("{other:?}"),
    };
    outputs.into_iter().map(time_of).collect()
}

fn set(talk: &mut Talk, status: &str) {
    let request = CentreRequest::SetStatus { device: "5101".into(), status: status.to_owned() };
    let outputs = talk.driver.send_to_centre(request, talk.now);
    assert_eq!(talk.kept(outputs), []);
}

/// The request that sets this status.
#[track_caller]
fn sets(talk: &mut Talk, status: &str) -> u64 {
    let (id, body) = talk.next("", SET);
    assert_eq!(body, json!({"statusId": status}));
    id
}

#[test]
fn the_last_status_is_sent_when_the_one_before_it_is_answered() {
    let mut talk = following();
    for status in ["Do Not disturb", "Available", "In a Meeting"] {
        set(&mut talk, status);
    }
    let first = sets(&mut talk, "Do Not disturb");
    assert!(talk.requests.is_empty(), "it could arrive first: {:?}", talk.requests);
    assert_eq!(talk.reply(first, accepted()), []);
    let last = sets(&mut talk, "In a Meeting");
    // It is set again because Ann's status has not been seen yet.
    set(&mut talk, "In a Meeting");
    assert_eq!(talk.reply(last, accepted()), []);
    assert!(talk.requests.is_empty(), "Ann may have chosen something else: {:?}", talk.requests);
}

#[test]
fn a_status_does_not_wait_for_a_lost_answer() {
    let mut talk = following();
    set(&mut talk, "Do Not disturb");
    let first = sets(&mut talk, "Do Not disturb");
    set(&mut talk, "Do Not disturb");
    assert_eq!(talk.reply(first, Arrival::Failed { why: "no answer in time".to_owned() }), []);
    assert_eq!(talk.answer("", READ, 200, status_message("Available", TIME)), []);
    let second = sets(&mut talk, "Do Not disturb");
    talk.now = talk.now.after_ms(5_000);
    set(&mut talk, "Available");
    let third = sets(&mut talk, "Available");
    set(&mut talk, "In a Meeting");
    assert_eq!(talk.reply(second, accepted()), []);
    assert!(talk.requests.is_empty(), "the last request is still open: {:?}", talk.requests);
    assert_eq!(talk.reply(third, accepted()), []);
    sets(&mut talk, "In a Meeting");
}

#[test]
fn a_return_to_the_same_status_is_reported_also_within_one_second() {
    let mut talk = following();
    assert_eq!(reports(&mut talk, "Available", TIME), [""; 0]);
    assert_eq!(reports(&mut talk, "Available", LATER), [LATER]);
    assert_eq!(reports(&mut talk, "At Lunch", LATER), [format!("{LATER}+")]);
    assert_eq!(reports(&mut talk, "Available", LATER), [format!("{LATER}++")]);
}

#[test]
fn a_status_is_not_repeated_over_a_change_whose_message_is_late() {
    for (status, time) in [("Available", LATER), ("Do Not disturb", TIME), ("At Lunch", LATER)] {
        let mut talk = following();
        set(&mut talk, "Do Not disturb");
        assert_eq!(talk.answer("", SET, 202, Value::Null), []);
        set(&mut talk, "Do Not disturb");
        assert_eq!(talk.answer("", READ, 200, status_message(status, time)), []);
        assert!(talk.requests.is_empty(), "{:?}", talk.requests);
    }
}

#[test]
fn no_status_is_set_before_a_new_connection_has_reported_the_person() {
    let mut talk = following();
    talk.driver.people.forget_connection();
    set(&mut talk, "Do Not disturb");
    assert!(talk.requests.is_empty(), "{:?}", talk.requests);
    assert_eq!(reports(&mut talk, "Available", TIME), [TIME]);
    set(&mut talk, "Do Not disturb");
    sets(&mut talk, "Do Not disturb");
}
