//! Statuses that the gateway sets for a person.

use serde_json::{Value, json};

use super::Talk;
use crate::cti::Driver;
use crate::cti::centre::{CentreAccount, CentreAsk};
use crate::cti::icws::wire::Arrival;

const SET: &str = "Put /status/user-statuses/Ann";

fn accepted() -> Arrival {
    Arrival::Answer { status: 202, body: Value::Null }
}

/// All people are followed, and Ann has an account.
fn following() -> Talk {
    let (mut talk, _) = Talk::up();
    let outputs = talk.driver.ask_centre(CentreAsk::Follow, talk.now);
    assert_eq!(talk.kept(outputs), []);
    let (id, _) = talk.next("", "Accounts");
    let account = CentreAccount { user: "Ann".into(), kind: Default::default() };
    assert_eq!(talk.reply(id, Arrival::Accounts { accounts: [("5101".into(), account)].into() }), []);
    talk.next("", "Put /messaging/subscriptions/status/user-statuses");
    talk
}

fn set(talk: &mut Talk, status: &str) {
    let ask = CentreAsk::SetStatus { device: "5101".into(), status: status.to_owned() };
    let outputs = talk.driver.ask_centre(ask, talk.now);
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
