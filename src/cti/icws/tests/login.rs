//! The log-in of the gateway's own session.

use lyncpin_core::link::LoginRefusal;

use super::*;

/// The configured server is not active, and names two others. The first of them has not answered yet.
fn waiting_for_ic2() -> (Talk, u64) {
    let mut talk = Talk::new();
    let passive = json!({"errorId": "error.server.notAcceptingConnections", "alternateHostList": ["ic2", "ic3"]});
    assert_eq!(talk.answer("", "LogIn ic1", 503, passive), []);
    let (slow, _) = talk.next("", "LogIn ic2");
    assert_eq!(talk.tick(), []);
    (talk, slow)
}

fn failed(reason: &str) -> Arrival {
    Arrival::Failed { why: reason.into() }
}

fn refused(refusal: LoginRefusal) -> [Output; 1] {
    [Output::Received(Received::LoginRefused(refusal))]
}

#[test]
fn a_slow_server_is_awaited_while_the_next_one_is_tried() {
    let (mut talk, slow) = waiting_for_ic2();
    assert_eq!(talk.answer("", "LogIn ic3", 503, Value::Null), []);
    talk.reply(slow, Arrival::LoggedIn { body: Value::Null, station: None, remote_number: None });
    assert_eq!(talk.answer("", "GET /status/status-messages", 200, json!({"statusMessageList": []})), [GRANTED]);
    talk.next("", "Put /messaging/subscriptions/status/status-messages");
    talk.send(1, &monitor());
    talk.next("5101", "LogIn ic2");
}

#[test]
fn a_silent_server_does_not_delay_the_active_one() {
    let (mut talk, silent) = waiting_for_ic2();
    talk.logged_in("", "ic3", Value::Null);
    assert_eq!(talk.answer("", "GET /status/status-messages", 200, json!({"statusMessageList": []})), [GRANTED]);
    assert_eq!(talk.reply(silent, failed("no answer in time")), []);
}

#[test]
fn the_refusal_has_the_answer_of_each_server() {
    let (mut talk, slow) = waiting_for_ic2();
    let (id, _) = talk.next("", "LogIn ic3");
    assert_eq!(talk.reply(id, failed("connection refused")), []);
    let all = "ic1: answers 503; ic3: connection refused; ic2: no answer in time";
    assert_eq!(talk.reply(slow, failed("no answer in time")), refused(LoginRefusal::NoServerActive(all.into())));
}

#[test]
fn only_an_answer_about_the_account_is_a_refused_password() {
    let wrong = json!({"errorId": "error.request.connection.authenticationFailure", "message": "failed"});
    for (status, body, refusal) in [
        (400, wrong.clone(), LoginRefusal::InvalidApplicationInfo),
        (400, json!({"message": "The password has expired."}), LoginRefusal::InvalidApplicationInfo),
        (403, json!({"message": "no licence for ICWS"}), LoginRefusal::Application("no licence for ICWS".into())),
        (404, Value::Null, LoginRefusal::NoServerActive("ic1: answers 404".into())),
        (500, wrong, LoginRefusal::NoServerActive("ic1: failed".into())),
    ] {
        assert_eq!(Talk::new().answer("", "LogIn ic1", status, body), refused(refusal));
    }
}

#[test]
fn a_password_that_expires_soon_is_logged() {
    for (days, warnings) in [(3, 1), (90, 0)] {
        let mut talk = Talk::new();
        talk.logged_in("", "ic1", json!({"daysUntilPasswordExpiration": days}));
        assert_eq!(talk.driver.take_warnings().len(), warnings);
    }
}

/// The primary has left a heartbeat unanswered, so the backup is being asked.
fn with_silent_primary() -> Talk {
    let (mut talk, _) = Talk::up();
    let outputs = talk.driver.send_own(LinkRequest::QueryStatus, talk.now).unwrap();
    talk.kept(outputs);
    assert_eq!(talk.tick(), []);
    talk
}

#[test]
fn a_silent_primary_is_left_only_when_the_backup_accepts_log_ins() {
    let mut talk = with_silent_primary();
    talk.next("", "GET /connection");
    assert_eq!(talk.answer("", "LogIn ic2", 503, Value::Null), []);
    assert_eq!(talk.tick(), []);
    assert_eq!(talk.answer("", "LogIn ic2", 201, Value::Null), [Output::Received(Received::Terminated)]);
    talk.driver.connected();
    talk.log_in();
    talk.next("", "LogIn ic2");
}

#[test]
fn a_slow_primary_keeps_its_sessions() {
    let mut talk = with_silent_primary();
    talk.answer("", "GET /connection", 200, json!({"connectionState": 1}));
    assert_eq!(talk.answer("", "LogIn ic2", 201, Value::Null), []);
    assert_eq!(talk.driver.switchover.deadline(), None);
}

#[test]
fn a_backup_that_refuses_the_password_is_not_asked_again() {
    let mut talk = with_silent_primary();
    talk.next("", "GET /connection");
    assert_eq!(talk.answer("", "LogIn ic2", 401, Value::Null), []);
    assert_eq!(talk.driver.switchover.deadline(), None);
}
