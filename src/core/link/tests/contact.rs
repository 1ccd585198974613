//! Whether a link answers, as a pair sees it.

use super::*;

fn contact(received: u64, unanswered_since: Option<u64>) -> Option<Contact> {
    Some(Contact { received: Some(Timestamp(received)), unanswered_since: unanswered_since.map(Timestamp) })
}

#[test]
fn the_first_unanswered_heartbeat_counts_until_any_message_arrives() {
    assert_eq!(Rig::new().link.contact(), None);
    let mut rig = Rig::up();
    assert_eq!(rig.link.contact(), contact(10_000, None));
    rig.next();
    rig.next();
    assert_eq!(rig.link.contact(), contact(10_000, Some(11_000)));
    rig.received(Received::Noise);
    assert_eq!(rig.link.contact(), contact(12_000, None));
}

#[test]
fn a_probe_is_sent_once_and_does_not_hasten_the_loss() {
    let mut rig = Rig::up();
    assert_eq!([0; 2].map(|_| rig.link.probe(rig.now)), [Some(Effect::LinkRequest(LinkRequest::QueryStatus)), None]);
    assert_eq!(rig.link.contact(), contact(10_000, Some(10_000)));
    let states = [0; 4].map(|_| (rig.next().0, rig.link.state() == LinkState::Up));
    assert_eq!(states, [(1_000, true), (1_000, true), (1_000, true), (1_000, false)]);
}

#[test]
fn a_system_that_answers_no_heartbeats_is_silent_only_if_a_service_times_out() {
    let mut rig = Rig::new();
    rig.step(Input::Start);
    rig.step(Input::Connected { generation: 1 });
    rig.received(Received::Granted { duration_ms: 0, resumed: false });
    for _ in 0..8 {
        rig.next();
    }
    assert_eq!(rig.link.contact(), Some(Contact { received: None, unanswered_since: None }));
    rig.step(Input::Request { invoke_id: InvokeId(1), kind: ServiceKind::Command, timeout_ms: 1 });
    rig.next();
    assert!(rig.link.is_unresponsive() && rig.link.contact().is_some_and(|now| now.unanswered_since.is_some()));
}

#[test]
fn a_refused_login_is_not_tried_again_early() {
    let mut rig = Rig::up();
    assert!(!rig.link.may_retry_early());
    rig.closed();
    assert!(rig.link.may_retry_early());
    rig.next();
    rig.step(Input::Connected { generation: 2 });
    rig.received(Received::LoginRefused(LoginRefusal::InvalidApplicationInfo));
    assert!(!rig.link.may_retry_early());
}

#[test]
fn a_heartbeat_for_the_status_shows_silence_and_hastens_nothing() {
    let mut rig = Rig::up();
    let before = (rig.link.contact(), rig.link.deadline());
    let sent = [12_499, 12_500, 12_501].map(|at| rig.link.ping_if_idle(Timestamp(at)));
    assert_eq!(sent, [None, Some(Effect::LinkRequest(LinkRequest::QueryStatus)), None]);
    assert_eq!([14_299, 14_300].map(|at| rig.link.is_overdue(Timestamp(at))), [false, true]);
    assert_eq!((rig.link.contact(), rig.link.deadline()), before);
    rig.received(Received::Noise);
    assert!(!rig.link.is_overdue(Timestamp(14_300)));
}
