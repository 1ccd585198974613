//! The subscriptions to the users' statuses and to the list of statuses.

use super::*;

const USERS: &str = "Put /messaging/subscriptions/status/user-statuses";
const LIST: &str = "GET /status/status-messages";

/// Follows the users `u0`, `u1` and so on. The subscription is requested.
fn following(count: usize) -> (Talk, u64) {
    let (mut talk, stream) = Talk::up();
    let outputs = talk.driver.send_to_centre(CentreRequest::Follow, talk.now);
    talk.kept(outputs);
    let (id, _) = talk.next("", "Accounts");
    let account = |n| (format!("{n}").into(), CentreAccount { user: format!("u{n}").into(), kind: Default::default() });
    talk.reply(id, Arrival::Accounts { accounts: (0..count).map(account).collect() });
    (talk, stream)
}

/// Refuses each request with an unknown name. Returns the number of requests, and of the users in the last one.
fn serve(talk: &mut Talk, is_unknown: impl Fn(&str) -> bool) -> (usize, usize) {
    let (mut requests, mut users) = (0, 0);
    while !talk.requests.is_empty() {
        let (id, body) = talk.next("", USERS);
        let names: Vec<&str> = body["userIds"].as_array().unwrap().iter().filter_map(Value::as_str).collect();
        (requests, users) = (requests + 1, names.len());
        let status = if names.into_iter().any(&is_unknown) { 400 } else { 200 };
        talk.reply(id, Arrival::Answer { status, body: json!({"message": "unknown"}) });
    }
    (requests, users)
}

fn faults(talk: &Talk) -> Vec<&str> {
    talk.driver.faults.values().map(|fault| fault.message.as_str()).collect()
}

#[test]
fn an_unknown_name_costs_one_person_until_it_is_known() {
    let (mut talk, _) = following(1_000);
    let (requests, users) = serve(&mut talk, |user| ["u17", "u900"].contains(&user));
    assert!(requests < 100 && users == 998, "{requests} requests, {users} users");
    assert_eq!(faults(&talk), ["the contact centre does not report the status of u17, u900: unknown"]);
    talk.tick();
    assert_eq!(serve(&mut talk, |_| false), (1, 1_000));
    assert_eq!(faults(&talk), [""; 0]);
}

#[test]
fn a_user_who_is_deleted_later_is_found_too() {
    let (mut talk, _) = following(8);
    serve(&mut talk, |_| false);
    talk.driver.watch_users_soon(talk.now);
    talk.tick();
    assert_eq!(serve(&mut talk, |user| user == "u3").1, 7);
}

#[test]
fn the_search_ends_if_every_name_is_refused() {
    let (mut talk, _) = following(8);
    assert_eq!(serve(&mut talk, |_| true), (12, 0));
    assert!(faults(&talk)[0].contains("u4 and 3 more"));
}

#[test]
fn a_new_status_is_reported_with_its_text() {
    let (mut talk, stream) = following(1);
    serve(&mut talk, |_| false);
    talk.message(stream, json!({"__type": "urn:inin.com:status:statusMessagesMessage", "isDelta": true}));
    let users = json!([{"userId": "u0", "statusId": "Training"}]);
    let chosen = json!({"__type": "urn:inin.com:status:userStatusMessage", "userStatusList": users});
    assert_eq!(talk.message(stream, chosen), []);
    assert_eq!(talk.answer("", LIST, 503, Value::Null), []);
    talk.tick();
    let list = json!({"statusMessageList": [{"statusId": "Training", "messageText": "Schulung"}]});
    let outputs = talk.answer("", LIST, 200, list);
    let is_reported =
        matches!(&outputs[..], [Output::Centre(CentreReport::Shown { status, .. })] if status.text == "Schulung");
    assert!(is_reported, "{outputs:?}");
}

#[test]
fn a_snapshot_of_a_long_call_requests_the_calls_again_and_so_ends_a_ghost() {
    let (mut talk, stream) = Talk::monitored(json!([call("7", "C")]));
    talk.requests.clear();
    talk.now = talk.now.after_ms(55_000);
    for invoke_id in [2, 3] {
        talk.send(invoke_id, &Service::SnapshotDevice { device: "5101".into() });
    }
    talk.answer("", "Put /messaging/subscriptions/queues/5101", 200, Value::Null);
    assert!(talk.requests.is_empty(), "two sessions cause one request");
    assert!(format!("{:?}", talk.queue(stream, false, json!([]))).contains("ConnectionCleared"));
}

#[test]
fn after_an_unanswered_command_a_snapshot_waits_for_an_answer_of_the_server() {
    let (mut talk, _) = Talk::monitored(json!([]));
    let snapshot = Service::SnapshotDevice { device: "5101".into() };
    let no_calls = |invoke_id| answer(invoke_id, Outcome::SnapshotDevice { calls: Vec::new(), service_xref: None });
    talk.requests.clear();
    talk.send(2, &Service::SetDoNotDisturb { device: "5101".into(), on: true });
    talk.driver.abandon(InvokeId(2), talk.now);
    talk.requests.clear();

    assert_eq!(talk.send(3, &snapshot), []);
    assert_eq!(talk.answer("", "GET /connection", 504, Value::Null), [], "a proxy does not answer for the server");
    assert_eq!(talk.send(4, &snapshot), []);
    assert_eq!(talk.answer("", "GET /connection", 200, json!({"connectionState": 1})), [no_calls(4)]);

    assert_eq!(talk.send(5, &snapshot), [no_calls(5)]);
    assert_eq!(talk.requests, []);
}

#[test]
fn an_unreadable_message_is_reported_and_renews_the_subscriptions_at_a_bounded_rate() {
    let queue = |member: &str, value: Value| {
        let mut message = json!({"__type": "queueContentsMessage", "subscriptionId": "5101", "isDelta": true});
        message[member] = value;
        (message, format!("queueContentsMessage has no valid {member}"))
    };
    let renewals = |talk: &Talk| format!("{:?}", talk.requests).matches("/queues/5101").count();
    for (message, why) in [
        (json!("{torn"), "a message is no JSON object".to_owned()),
        (json!([{}]), "a message has no valid __type".to_owned()),
        queue("subscriptionId", Value::Null),
        queue("isDelta", json!("yes")),
        queue("interactionsAdded", json!([{"id": "7"}])),
        queue("interactionsChanged", json!([{"interactionId": "7", "attributes": []}])),
        queue("interactionsRemoved", json!("7")),
    ] {
        let (mut talk, stream) = Talk::monitored(json!([]));
        let error = Unreadable { why: why.into(), is_well_formed: !message.is_string() };
        let reported = [Output::EventUnreadable { xref: None, error }];
        for _ in 0..3 {
            assert_eq!(talk.message(stream, message.clone()), reported);
        }
        let next = talk.now.after_ms(30_000);
        while talk.now < next {
            assert_eq!(renewals(&talk), 1);
            talk.tick();
        }
        assert_eq!(renewals(&talk), 2);
    }
}
