//! Users' sessions and subscriptions that the contact centre ends.

use lyncpin_protocol::csta::Event;

use super::*;

const POLL: &str = "GET /messaging/messages";
const QUEUE: &str = "Put /messaging/subscriptions/queues/5101";
const USERS: &str = "Put /messaging/subscriptions/status/user-statuses";

/// Ann's phone is in service, and her status is watched.
fn in_service() -> (Talk, u64) {
    let (mut talk, stream) = Talk::monitored(json!([]));
    talk.tick();
    talk.answer("", USERS, 200, Value::Null);
    (talk, stream)
}

fn service(is_in: bool) -> Output {
    let (device, cause) = (DeviceRef::device("5101"), None);
    let body =
        if is_in { EventBody::BackInService { device, cause } } else { EventBody::OutOfService { device, cause } };
    Output::Received(Received::Event(Event { xref: "1".into(), body }))
}

fn stays_out() -> [Output; 2] {
    [service(false), Output::Advise(Refusal::UserOnAnotherStation.advice().line)]
}

fn ended(should_reconnect: bool) -> Value {
    json!([{
        "__type": "urn:inin.com:connection:connectionStateChangeMessage", "newConnectionState": 2,
        "reason": "Another log-on", "shouldReconnect": should_reconnect,
    }])
}

fn stations(talk: &mut Talk, stream: u64, stations: &[&str]) {
    let status = json!({"userId": "ann", "stations": stations});
    assert_eq!(talk.message(stream, json!({"__type": "userStatusMessage", "userStatusList": [status]})), []);
}

fn state(state: u64) -> Value {
    json!({
        "__type": "urn:inin.com:queues:queueSubscriptionStateMessage", "subscriptionId": "5101", "state": state,
        "error": {"message": "Access denied"},
    })
}

fn is_quiet(talk: &mut Talk) {
    for _ in 0..10 {
        assert_eq!((talk.tick(), &talk.requests[..]), (vec![], &[][..]));
    }
}

#[test]
fn a_user_at_another_station_is_logged_on_again_when_they_have_left_it() {
    let (mut talk, stream) = in_service();
    stations(&mut talk, stream, &["HomePhone"]);
    assert_eq!(talk.answer("5101", POLL, 200, ended(false)), stays_out());
    assert_eq!(talk.driver.take_warnings(), ["the user of phone 5101 was logged off, and stays so: Another log-on"]);
    talk.next("5101", "Delete /connection");
    is_quiet(&mut talk);
    stations(&mut talk, stream, &[]);
    talk.tick();
    talk.next("5101", "LogIn ic1");
}

#[test]
fn a_user_who_was_logged_off_is_logged_on_by_a_new_sign_in_only() {
    let (mut talk, stream) = in_service();
    talk.tick();
    assert_eq!(talk.answer("5101", POLL, 200, ended(false)), stays_out());
    talk.next("5101", "Delete /connection");
    stations(&mut talk, stream, &[]);
    is_quiet(&mut talk);
    talk.send(2, &monitor());
    talk.next("5101", "LogIn ic1");
}

#[test]
fn a_session_that_is_opened_again_takes_no_station_from_its_user() {
    for (status, body) in [(200, ended(true)), (401, Value::Null)] {
        let (mut talk, _) = in_service();
        talk.tick();
        assert_eq!(talk.answer("5101", POLL, status, body), []);
        talk.logged_in("5101", "ic1", json!({"userID": "ann"}));
        let elsewhere = json!({"stations": ["HomePhone"]});
        assert_eq!(talk.answer("5101", "GET /status/user-statuses/ann", 200, elsewhere), stays_out());
        talk.next("5101", "Delete /connection");
        assert_eq!(talk.requests, []);
    }
}

#[test]
fn a_faulted_subscription_is_requested_until_it_lists_the_calls() {
    let (mut talk, stream) = in_service();
    let outputs = talk.message(stream, state(3));
    assert!(matches!(&outputs[..], [Output::Advise(_), out] if *out == service(false)), "{outputs:?}");
    let reason = "the calls of phone 5101 cannot be watched: the subscription is faulted: Access denied";
    assert_eq!(talk.driver.take_warnings(), [reason]);
    for is_faulted in [true, true, false] {
        talk.tick();
        assert_eq!(talk.answer("5101", POLL, 200, json!([])), []);
        assert_eq!(talk.answer("", QUEUE, 200, Value::Null), []);
        if is_faulted {
            assert_eq!((talk.message(stream, state(3)), talk.driver.take_warnings().len()), (vec![], 0));
        }
    }
    assert_eq!(talk.queue(stream, false, json!([])), [service(true)]);
}

#[test]
fn a_sign_in_whose_subscription_is_faulted_is_refused_at_once() {
    let (mut talk, stream) = Talk::up();
    talk.send(1, &monitor());
    talk.steps(json!({"licenseName": "I3_ACCESS_CLIENT", "isAvailable": true}));
    talk.answer("", QUEUE, 200, Value::Null);
    let (outputs, refused) = (talk.message(stream, state(3)), Outcome::Failed(Failure::resource_out_of_service()));
    assert!(matches!(&outputs[..], [Output::Advise(_), out] if *out == answer(1, refused)), "{outputs:?}");
    talk.next("5101", "Delete /connection");
}

#[test]
fn subscriptions_that_cannot_be_renewed_are_requested_again() {
    let (mut talk, stream) = in_service();
    talk.now = talk.now.after_ms(15_000);
    talk.reply(stream, Arrival::Failed { why: "the stream of messages has ended".into() });
    talk.next("", "Listen");
    assert_eq!(talk.answer("", QUEUE, 500, Value::Null).last(), Some(&service(false)));
    talk.answer("", USERS, 500, Value::Null);
    talk.next("", "GET /status/status-messages");
    talk.tick();
    talk.next("", USERS);
    talk.tick();
    talk.next("5101", POLL);
    talk.next("", QUEUE);
}

/// The answer comes in the user's session, and the message in the gateway's, so either may be first.
#[test]
fn a_changed_status_is_reported_once_also_if_the_answer_to_a_question_shows_it_first() {
    let status = |id: &str| json!({"userId": "ann", "statusId": id});
    let message = |id: &str| json!({"__type": "userStatusMessage", "userStatusList": [status(id)]});
    let is_on = answer(2, Outcome::GetDoNotDisturb { on: true });
    let body = EventBody::DoNotDisturb { device: DeviceRef::device("5101"), on: true };
    let event = Output::Received(Received::Event(Event { xref: "1".into(), body }));
    for was_known in [true, false] {
        let (mut talk, stream) = in_service();
        if was_known {
            assert_eq!(talk.message(stream, message("Available")), []);
        }
        talk.send(2, &Service::GetDoNotDisturb { device: "5101".into() });
        let mut outputs = talk.answer("5101", "GET /status/user-statuses/ann", 200, status("At Lunch"));
        outputs.extend(talk.message(stream, message("At Lunch")));
        assert_eq!(outputs, if was_known { [is_on.clone(), event.clone()] } else { [event.clone(), is_on.clone()] });
    }
}

#[test]
fn do_not_disturb_ends_with_the_former_status() {
    let (mut talk, stream) = in_service();
    let free = |id: &str| json!({"statusId": id, "isSelectableStatus": true});
    let busy = json!({"statusId": "Busy", "isSelectableStatus": true, "isDoNotDisturbStatus": true});
    talk.driver.statuses.read(&json!({"statusMessageList": [free("Available"), free("No ACD"), busy]}));
    let status = json!({"userId": "ann", "statusId": "No ACD"});
    talk.message(stream, json!({"__type": "userStatusMessage", "userStatusList": [status]}));
    talk.send(2, &Service::SetDoNotDisturb { device: "5101".into(), on: false });
    talk.answer("5101", "GET /status/user-statuses/ann", 200, json!({"statusId": "Busy"}));
    let (id, body) = talk.next("5101", "Put /status/user-statuses/ann");
    assert_eq!(body, json!({"statusId": "No ACD"}));
    let accepted = Arrival::Answer { status: 202, body: Value::Null };
    assert_eq!(talk.reply(id, accepted), [answer(2, Outcome::SetDoNotDisturb)]);
}
