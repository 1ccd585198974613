//! The driver's requests and outputs, without a contact centre.

mod login;
mod sessions;
mod set_status;
mod subscriptions;

use lyncpin_core::people::centre::CentreStatus;
use lyncpin_core::people::phone_book::NamedPhone;
use lyncpin_protocol::csta::{DeviceRef, EventBody, LocalState};
use serde_json::{Value, json};

use super::wire::written;
use super::*;
use crate::centre::{CentreAccount, CentreReport};

const NOW: Timestamp = Timestamp(1_000_000);
const GRANTED: Output = Output::Received(Received::Granted { duration_ms: 0, resumed: false });

/// A driver, and the requests that it has written.
struct Talk {
    driver: IcwsDriver,
    requests: Vec<Request>,
    now: Timestamp,
}

impl Talk {
    fn new() -> Self {
        let link = Cti { address: "icws://lyncpin@ic1".parse().unwrap(), ..Cti::default() };
        let mut talk = Self { driver: IcwsDriver::new(&link), requests: Vec::new(), now: NOW };
        talk.driver.connected();
        talk.log_in();
        talk
    }

    fn log_in(&mut self) {
        let outputs = self.driver.send_own(LinkRequest::Login, self.now).unwrap();
        assert_eq!(self.kept(outputs), []);
    }

    /// Stores the requests and returns everything else.
    fn kept(&mut self, outputs: Vec<Output>) -> Vec<Output> {
        let mut rest = Vec::new();
        for output in outputs {
            match output {
                Output::Write(bytes) | Output::WriteToAct(bytes) | Output::WriteFor { bytes, .. } => {
                    let lines = bytes.split(|byte| *byte == b'\n').filter(|line| !line.is_empty());
                    self.requests.extend(lines.map(|line| serde_json::from_slice::<Request>(line).unwrap()));
                }
                Output::Received(Received::Noise) => {}
                other => rest.push(other),
            }
        }
        rest
    }

    /// The oldest request, which must be this one: `GET /connection`, or `LogIn ic1`.
    #[track_caller]
    fn next(&mut self, session: &str, wanted: &str) -> (u64, Value) {
        assert!(!self.requests.is_empty(), "no request is left: {wanted}");
        let Request { id, session: sender, target } = self.requests.remove(0);
        let (text, body) = match target {
            RequestTarget::LogIn { host } => (format!("LogIn {host}"), Value::Null),
            RequestTarget::Listen => ("Listen".to_owned(), Value::Null),
            RequestTarget::Accounts => ("Accounts".to_owned(), Value::Null),
            RequestTarget::Names => ("Names".to_owned(), Value::Null),
            RequestTarget::Resource { method, path, body } => {
                (format!("{method:?} {path}").replacen("Get", "GET", 1), body)
            }
        };
        assert_eq!((sender.as_str(), text.as_str()), (session, wanted));
        (id, body)
    }

    fn reply(&mut self, id: u64, arrival: Arrival) -> Vec<Output> {
        let outputs = self.driver.received(&written(&Reply { id, arrival }), self.now).unwrap();
        self.kept(outputs)
    }

    /// Expects a request and answers it.
    #[track_caller]
    fn answer(&mut self, session: &str, wanted: &str, status: u16, body: Value) -> Vec<Output> {
        let (id, _) = self.next(session, wanted);
        self.reply(id, Arrival::Answer { status, body })
    }

    fn logged_in(&mut self, session: &str, host: &str, body: Value) -> Vec<Output> {
        let (id, _) = self.next(session, &format!("LogIn {host}"));
        self.reply(id, Arrival::LoggedIn { body, station: None, remote_number: None })
    }

    fn tick(&mut self) -> Vec<Output> {
        self.now = self.driver.deadline().expect("a deadline");
        let outputs = self.driver.tick(self.now).unwrap();
        assert!(self.driver.deadline().is_none_or(|next| next > self.now));
        self.kept(outputs)
    }

    fn send(&mut self, invoke_id: u64, service: &Service) -> Vec<Output> {
        let outputs = self.driver.send(InvokeId(invoke_id), service, self.now).unwrap();
        self.kept(outputs)
    }

    /// Logged in, with a stream of messages. Returns the id of the stream.
    fn up() -> (Self, u64) {
        let mut talk = Self::new();
        talk.logged_in(
            "",
            "ic1",
            json!({"features": [{"featureId": "messaging", "version": 2}], "alternateHostList": ["ic2"]}),
        );
        let statuses = json!({"statusMessageList": [
            {"statusId": "Available", "isSelectableStatus": true},
            {"statusId": "At Lunch", "isDoNotDisturbStatus": true, "isSelectableStatus": true},
            {"statusId": "Do Not disturb", "isDoNotDisturbStatus": true, "isSelectableStatus": true},
        ]});
        assert_eq!(talk.answer("", "GET /status/status-messages", 200, statuses), []);
        let (stream, _) = talk.next("", "Listen");
        assert_eq!(talk.reply(stream, Arrival::Answer { status: 200, body: Value::Null }), [GRANTED]);
        talk.answer("", "Put /messaging/subscriptions/status/status-messages", 200, Value::Null);
        assert_eq!(talk.tick(), []);
        let (names, _) = talk.next("", "Names");
        let phones = vec![NamedPhone { device: "5101".into(), name: "Ann Beck".into(), number: "5101".into() }];
        let outputs = talk.reply(names, Arrival::Names { phones: phones.clone() });
        assert_eq!(outputs, [Output::Phones { phones, is_all: true }]);
        (talk, stream)
    }

    fn message(&mut self, stream: u64, message: Value) -> Vec<Output> {
        self.reply(stream, Arrival::Message { message })
    }

    fn queue(&mut self, stream: u64, is_delta: bool, added: Value) -> Vec<Output> {
        self.message(
            stream,
            json!({
                "__type": "urn:inin.com:queues:queueContentsMessage", "subscriptionId": "5101", "isDelta": is_delta,
                "interactionsAdded": added,
            }),
        )
    }

    /// Steps of the user's log-in up to the subscription, with this answer to the request for the licence.
    fn steps(&mut self, licence: Value) -> Vec<Output> {
        self.logged_in("5101", "ic1", json!({"userID": "ann"}));
        self.answer("5101", "GET /status/user-statuses/ann", 200, json!({"stations": []}));
        self.answer("5101", "Put /connection/station", 200, Value::Null);
        self.answer("5101", "Post /licenses", 200, json!({"licenseOperationResultList": [licence]}))
    }

    /// The phone 5101 is monitored and has these calls.
    fn monitored(calls: Value) -> (Self, u64) {
        let (mut talk, stream) = Self::up();
        talk.send(1, &monitor());
        talk.steps(json!({"licenseName": "I3_ACCESS_CLIENT", "isAvailable": true}));
        let (id, queue) = talk.next("", "Put /messaging/subscriptions/queues/5101");
        assert_eq!(queue["queueIds"], json!([{"queueType": 1, "queueName": "ann"}]));
        // The list of calls may overtake the answer.
        assert_eq!(talk.queue(stream, false, calls), []);
        let outputs = talk.reply(id, Arrival::Answer { status: 200, body: Value::Null });
        let outcome = Outcome::MonitorStart { xref: "1".into(), existing_calls: None };
        assert_eq!(outputs, [answer(1, outcome)]);
        (talk, stream)
    }
}

fn monitor() -> Service {
    Service::MonitorStart { object: MonitorObject::Device("5101".into()), line: None }
}

fn answer(invoke_id: u64, outcome: Outcome) -> Output {
    Output::Received(Received::Answer { invoke_id: InvokeId(invoke_id), outcome })
}

fn call(id: &str, state: &str) -> Value {
    json!({"interactionId": id, "attributes": {"Eic_State": state, "Eic_CallDirection": "I", "Eic_RemoteTn": format!("6{id}")}})
}

fn at(call: &str) -> ConnectionId {
    ConnectionId::new(call, "5101")
}

/// A proxy in front of a contact centre that is gone may answer with a page of its own.
#[test]
fn the_page_of_a_proxy_is_no_heartbeat() {
    let (mut talk, _) = Talk::up();
    let mut request = |status, body| {
        let outputs = talk.driver.send_own(LinkRequest::QueryStatus, talk.now).unwrap();
        assert_eq!(talk.kept(outputs), []);
        talk.answer("", "GET /connection", status, body)
    };
    assert_eq!(request(200, json!({"connectionState": 1})), [Output::Received(Received::Status(SystemStatus::Usable))]);
    assert_eq!(request(200, json!({"connectionState": 2})), [Output::Received(Received::Terminated)]);
    for status in [200, 502, 504] {
        let outputs = request(status, Value::Null);
        let [Output::Received(Received::Unreadable { invoke_id: None, error })] = &outputs[..] else {
            panic!("{status}: {outputs:?}")
        };
        assert!(!error.is_well_formed && error.why.contains(&status.to_string()), "{}", error.why);
    }
}

#[test]
fn after_a_lost_session_the_backup_is_asked_first() {
    let (mut talk, _) = Talk::up();
    talk.driver.connected();
    talk.log_in();
    talk.next("", "LogIn ic2");
}

#[test]
fn a_server_that_does_not_stream_is_polled() {
    let mut talk = Talk::new();
    talk.logged_in("", "ic1", json!({"features": []}));
    assert_eq!(talk.answer("", "GET /status/status-messages", 404, Value::Null), [GRANTED]);
    talk.tick();
    assert_eq!(talk.answer("", "GET /messaging/messages", 200, json!([])), []);
    talk.tick();
    let down = json!([{"__type": "urn:inin.com:connection:connectionStateChangeMessage", "newConnectionState": 2}]);
    let outputs = talk.answer("", "GET /messaging/messages", 200, down);
    assert_eq!(outputs, [Output::Received(Received::Terminated)]);
}

/// Messages may be missing each time, so everything is listed again.
#[test]
fn a_stream_that_a_proxy_ends_is_opened_again_and_one_that_fails_at_once_is_replaced_by_polls() {
    let (mut talk, stream) = Talk::monitored(json!([]));
    let ended = || Arrival::Failed { why: "the stream of messages has ended".into() };
    let lists_everything = |talk: &mut Talk| {
        talk.next("", "Put /messaging/subscriptions/queues/5101");
        talk.answer("", "Put /messaging/subscriptions/status/user-statuses", 200, Value::Null);
        talk.answer("", "GET /status/status-messages", 200, json!({"statusMessageList": []}));
    };
    talk.now = talk.now.after_ms(60_000);
    assert_eq!(talk.reply(stream, ended()), []);
    let (second, _) = talk.next("", "Listen");
    lists_everything(&mut talk);
    assert_eq!(talk.reply(second, Arrival::Answer { status: 200, body: Value::Null }), []);
    talk.now = talk.now.after_ms(100);
    assert_eq!(talk.reply(second, ended()), []);
    lists_everything(&mut talk);
    let outputs = talk.driver.tick(talk.now).unwrap();
    assert_eq!(talk.kept(outputs), []);
    talk.next("", "GET /messaging/messages");
}

#[test]
fn the_licence_shows_why_a_user_cannot_log_on() {
    for (status, refusal) in
        [(3, Refusal::NoClientLicense), (5, Refusal::UserOnAnotherStation), (7, Refusal::StationInUseByAnotherUser)]
    {
        let (mut talk, _) = Talk::up();
        talk.send(1, &monitor());
        let outputs =
            talk.steps(json!({"licenseName": "I3_ACCESS_CLIENT", "isAvailable": false, "licenseStatus": status}));
        assert_eq!(outputs, [answer(1, Outcome::Failed(refusal.failure())), Output::Advise(refusal.advice().line)]);
        talk.next("5101", "Delete /connection");
    }
}

#[test]
fn a_user_whose_session_has_ended_is_logged_in_again_and_services_wait_for_it() {
    let (mut talk, _) = Talk::monitored(json!([call("1001", "C")]));
    talk.tick();
    talk.next("", "Put /messaging/subscriptions/status/user-statuses");
    talk.tick();
    assert_eq!(talk.answer("5101", "GET /messaging/messages", 401, Value::Null), []);
    assert_eq!(talk.send(2, &Service::HoldCall { call: at("1001") }), []);
    talk.steps(json!({"licenseName": "I3_ACCESS_CLIENT", "isAvailable": true}));
    talk.answer("", "Put /messaging/subscriptions/queues/5101", 200, Value::Null);
    let (id, body) = talk.next("5101", "Post /interactions/1001/hold");
    assert_eq!(body, json!({"on": true}));
    assert_eq!(talk.reply(id, Arrival::Answer { status: 202, body: Value::Null }), [answer(2, Outcome::HoldCall)]);
}

#[test]
fn a_call_that_exists_already_is_not_dialled_again() {
    let dialled = json!([{"interactionId": "1001", "attributes": {
        "Eic_State": "R", "Eic_CallDirection": "O", "Lyncpin_Intent": "3336", "Lyncpin_Dialled": "5102",
    }}]);
    let (mut talk, _) = Talk::monitored(dialled);
    let dial = |correlator: &str| Service::MakeCall {
        calling: "5101".into(),
        called: "5102".into(),
        auto_originate: None,
        correlator: Some(correlator.into()),
    };
    assert_eq!(talk.send(2, &dial("3336")), [answer(2, Outcome::MakeCall { calling: at("1001") })]);
    assert_eq!(talk.requests, []);
    talk.send(3, &dial("3337"));
    let (_, body) = talk.next("5101", "Post /interactions");
    assert_eq!(body["additionalAttributes"], json!({"Lyncpin_Intent": "3337", "Lyncpin_Dialled": "5102"}));
    let Outcome::SnapshotCall { correlator, .. } = talk.driver.snapshot_call(&at("1001")) else { panic!() };
    assert_eq!(correlator.as_deref(), Some("3336"));
}

#[test]
fn a_party_has_its_origin_in_its_first_event_and_in_a_snapshot() {
    for (state, direction, dialled, origin) in [
        ("A", "I", "", "caller"),
        ("R", "O", "", "called"),
        ("A", "", "", "unknown"),
        // A colleague has dialled and transferred these, and this driver has not seen that.
        ("A", "O", "", "called"),
        ("A", "O", "030555012", "called"),
        ("A", "I", "030555012", "called"),
        ("A", "I", "0030555012", "unknown"),
    ] {
        let (mut talk, stream) = Talk::monitored(json!([]));
        talk.driver.mark_parties(Arc::new(|digits: &str| digits == "030555012"));
        let attributes = json!({
            "Eic_State": state, "Eic_CallDirection": direction, "Eic_RemoteTn": "030555012", "Lyncpin_Dialled": dialled,
        });
        let events = talk.queue(stream, true, json!([{"interactionId": "1001", "attributes": attributes}]));
        let snapshot = talk.send(2, &Service::SnapshotCall { call: at("1001") });
        for outputs in [events, snapshot] {
            let text = format!("{outputs:?}");
            let (_, after_digits) = text.split_once("030555012").unwrap();
            assert!(after_digits.starts_with(&format!(";phone-context={origin}.invalid")), "{text}");
        }
    }
}

/// The connection broke after the request: the calls themselves show whether it took effect.
#[test]
fn a_service_whose_answer_is_lost_has_no_outcome() {
    let (mut talk, _) = Talk::monitored(json!([call("1001", "C")]));
    talk.send(2, &Service::HoldCall { call: at("1001") });
    let (id, _) = talk.next("5101", "Post /interactions/1001/hold");
    assert_eq!(talk.reply(id, Arrival::Failed { why: "the connection broke".into() }), []);
    assert_eq!(talk.requests, []);
}

#[test]
fn a_caller_without_voicemail_is_cut_off_only_then() {
    let (mut talk, _) = Talk::monitored(json!([call("1001", "A")]));
    talk.send(2, &Service::ClearConnection { connection: at("1001"), reason: None });
    assert_eq!(talk.answer("5101", "Post /interactions/1001/send-to-voicemail", 400, Value::Null), []);
    let outputs = talk.answer("5101", "Post /interactions/1001/disconnect", 200, Value::Null);
    assert_eq!(outputs, [answer(2, Outcome::ClearConnection)]);
}

#[test]
fn a_third_party_is_added_to_the_conference_that_exists() {
    let member = |id: &str| {
        let mut member = call(id, "C");
        member["attributes"]["Eic_ConferenceId"] = "77".into();
        member
    };
    let (mut talk, stream) = Talk::monitored(json!([member("1001"), member("1002"), call("1003", "H")]));
    talk.send(2, &Service::ConferenceCall { held: at("1003"), active: at("1001") });
    let (_, body) = talk.next("5101", "Put /interactions/conferences/77");
    assert_eq!(body, json!({"interactions": ["1003"]}));
    // The conference keeps its id when the party leaves after whom it was named.
    let left = json!({
        "__type": "queueContentsMessage", "subscriptionId": "5101", "isDelta": true, "interactionsRemoved": ["1001"],
    });
    let outputs = talk.message(stream, left);
    let [Output::Received(Received::Event(event))] = &outputs[..] else { panic!("{outputs:?}") };
    let EventBody::ConnectionCleared { connection, local, .. } = &event.body else { panic!("{event:?}") };
    assert_eq!((connection, local), (&ConnectionId::new("1001", "61001"), &Some(LocalState::Connected)));
}

#[test]
fn a_service_that_the_contact_centre_lacks_is_not_offered() {
    let (mut talk, _) = Talk::monitored(json!([]));
    let outputs = talk.send(2, &Service::GetCstaFeatures { line: None });
    let [Output::Received(Received::Answer { outcome: Outcome::GetCstaFeatures { features }, .. })] = &outputs[..]
    else {
        panic!()
    };
    let offered =
        ["makeCall", "setDoNotDisturb", "setForwarding", "singleStepConference"].map(|leaf| features.offers(leaf));
    assert_eq!(offered, [true, true, false, false]);
    let on = Service::SetDoNotDisturb { device: "5101".into(), on: true };
    talk.send(3, &on);
    let (_, body) = talk.next("5101", "Put /status/user-statuses/ann");
    assert_eq!(body, json!({"statusId": "Do Not disturb"}), "and not the lunch break");
}

#[test]
fn a_phone_without_a_monitor_is_logged_out_after_a_while() {
    let (mut talk, _) = Talk::monitored(json!([]));
    talk.tick();
    talk.next("", "Put /messaging/subscriptions/status/user-statuses");
    assert_eq!(talk.send(2, &Service::MonitorStop { xref: "1".into() }), [answer(2, Outcome::MonitorStop)]);
    talk.tick();
    talk.next("", "Delete /messaging/subscriptions/queues/5101");
    talk.next("5101", "Delete /connection");
    assert_eq!(talk.driver.phones.len(), 0);
    // Nothing is left but the list of names, once an hour.
    talk.tick();
    talk.next("", "Names");
}

#[test]
fn all_accounts_are_followed_and_their_status_can_be_set() {
    let (mut talk, stream) = Talk::up();
    let request = |talk: &mut Talk, request: CentreRequest| {
        let outputs = talk.driver.send_to_centre(request, talk.now);
        talk.kept(outputs)
    };
    let account = CentreAccount { user: "Ann".into(), kind: Default::default() };
    let accounts = || Arrival::Accounts { accounts: [("5101".into(), account.clone())].into() };
    assert_eq!(request(&mut talk, CentreRequest::Follow), []);
    let (id, _) = talk.next("", "Accounts");
    assert_eq!(talk.reply(id, accounts()), []);
    let (_, users) = talk.next("", "Put /messaging/subscriptions/status/user-statuses");
    assert_eq!(users, json!({"userIds": ["Ann"]}));

    let shows = |talk: &mut Talk, status: Value| {
        let message = json!({"__type": "urn:inin.com:status:userStatusMessage", "userStatusList": [status]});
        talk.message(stream, message)
    };
    let status_report = |status: CentreStatus| {
        vec![Output::Centre(CentreReport::Shown { device: "5101".into(), account: account.clone(), status })]
    };
    let (id, text) = ("Available".to_owned(), "Available".to_owned());
    let status = CentreStatus { id, text, is_logged_in: true, ..CentreStatus::default() };
    let first = json!({"userId": "ann", "statusId": "Available", "loggedIn": true, "onPhone": false});
    assert_eq!(shows(&mut talk, first.clone()), status_report(status.clone()));
    assert_eq!(shows(&mut talk, first), []);
    let in_call = CentreStatus { is_on_phone: true, ..status };
    assert_eq!(shows(&mut talk, json!({"userId": "ann", "onPhone": true})), status_report(in_call.clone()));
    assert_eq!(shows(&mut talk, json!({"userId": "bob", "statusId": "Available"})), []);

    let set = || CentreRequest::SetStatus { device: "5101".into(), status: "At Lunch".into() };
    assert_eq!(request(&mut talk, set()), []);
    assert_eq!(talk.answer("", "Put /status/user-statuses/Ann", 202, Value::Null), []);
    assert_eq!(request(&mut talk, set()), []);
    assert_eq!(talk.answer("", "GET /status/user-statuses/Ann", 200, json!({"statusId": "Available"})), []);
    let outputs = talk.answer("", "Put /status/user-statuses/Ann", 403, json!({"message": "no right"}));
    let refused = CentreReport::NotSet { device: "5101".into(), status: "At Lunch".into(), why: "no right".into() };
    assert_eq!(outputs, [Output::Centre(refused)]);

    // A new connection reports every status, also one that has not changed.
    talk.driver.connected();
    let (same, mut outputs) =
        (json!({"userId": "ann", "statusId": "Available", "loggedIn": true, "onPhone": true}), vec![]);
    talk.driver.person_changed(&same, &mut outputs);
    assert_eq!(outputs, status_report(in_call));

    // It lists the accounts again.
    talk.driver.connected();
    talk.requests.clear();
    talk.log_in();
    talk.logged_in("", "ic2", json!({"features": []}));
    talk.next("", "GET /status/status-messages");
    let (id, _) = talk.next("", "Accounts");
    assert_eq!(talk.reply(id, accounts()), []);
    talk.next("", "Put /messaging/subscriptions/status/user-statuses");
    assert_eq!(request(&mut talk, CentreRequest::Follow), [], "no status is known yet");
}
