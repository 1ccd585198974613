//! Phone systems that deviate from the standards and are supported all the same.

use lyncpin_protocol::csta::Failure;

use super::*;

fn unreadable(invoke_id: Option<u64>, is_well_formed: bool) -> Received {
    let error = Unreadable { why: "it lacks an element".into(), is_well_formed };
    Received::Unreadable { invoke_id: invoke_id.map(InvokeId), error }
}

fn granted(duration_ms: u64) -> Received {
    Received::Granted { duration_ms, resumed: false }
}

fn up(generation: u64) -> Effect {
    Effect::Up { generation, resumed: false }
}

impl Rig {
    /// A new connection.
    fn connected() -> Self {
        let mut rig = Self::new();
        rig.step(Input::Start);
        rig.step(Input::Connected { generation: 1 });
        rig
    }

    fn reconnect(&mut self) {
        self.closed();
        self.next();
        let generation = self.link.generation();
        self.step(Input::Connected { generation });
    }

    fn snapshot_unanswered(&mut self, number: u64) -> Vec<Effect> {
        let invoke_id = InvokeId(number);
        let request = Input::Request { invoke_id, kind: ServiceKind::CallSnapshot, timeout_ms: 500 };
        assert_eq!(self.step(request), [Effect::Send { invoke_id }]);
        self.next().1
    }
}

#[test]
fn a_granted_session_is_enough_to_serve() {
    let mut rig = Rig::connected();
    assert_eq!(rig.received(granted(60_000)), [Effect::LinkRequest(LinkRequest::QueryStatus)]);
    let started_at = rig.now;
    let served = loop {
        let (_, effects) = rig.next();
        if effects != [Effect::LinkRequest(LinkRequest::QueryStatus)] {
            break effects;
        }
    };
    assert_eq!((served, rig.now.ms_from(started_at)), (vec![up(1)], 3 * TIMING.heartbeat_ms));
    // From now on, the session's timer is the heartbeat.
    assert_eq!(rig.next().1, [Effect::LinkRequest(LinkRequest::ResetTimer)]);
    assert_eq!(rig.received(Received::TimerReset { duration_ms: 60_000 }), []);
    assert!(rig.link.heartbeat_rtt_ms().is_some());
    // The next connection does not wait for a status.
    rig.reconnect();
    assert_eq!(rig.received(granted(60_000)), [Effect::LinkRequest(LinkRequest::QueryStatus), up(2)]);
}

#[test]
fn a_status_that_cannot_be_read_is_neither_a_heartbeat_nor_waited_for_permanently() {
    let mut rig = Rig::connected();
    rig.received(granted(0));
    let started_at = rig.now;
    while rig.link.state() == LinkState::Syncing {
        assert!(rig.now.ms_from(started_at) <= TIMING.request_timeout_ms);
        rig.next();
        rig.received(unreadable(None, false));
    }
    assert_eq!(rig.link.state(), LinkState::Up);

    let mut rig = Rig::up();
    for _ in 0..3 {
        assert_eq!(rig.next(), (1_000, vec![Effect::LinkRequest(LinkRequest::QueryStatus)]));
        assert_eq!(rig.received(unreadable(None, false)), []);
    }
    let down = Effect::Down { reason: DownReason::HeartbeatMissed };
    assert_eq!(rig.next(), (1_000, vec![Effect::Disconnect { generation: 1 }, down]));
}

#[test]
fn a_link_that_waits_for_its_phone_system_reports_the_cause_once() {
    let mut rig = Rig::connected();
    rig.received(granted(0));
    let mut output = Vec::new();
    for _ in 0..20 {
        rig.received(Received::Status(SystemStatus::Unusable));
        output
            .extend(rig.next().1.into_iter().filter(|effect| *effect != Effect::LinkRequest(LinkRequest::QueryStatus)));
    }
    assert_eq!(output, [Effect::Waiting { reason: DownReason::SystemNotInService }]);
    assert_eq!(rig.link.state(), LinkState::Syncing);
    assert_eq!(rig.received(Received::Status(SystemStatus::Usable)), [up(1)]);
}

#[test]
fn a_status_that_was_answered_before_is_waited_for_until_heartbeats_are_missed() {
    let mut rig = Rig::up();
    rig.reconnect();
    rig.received(granted(0));
    let mut output = Vec::new();
    while rig.link.state() == LinkState::Syncing {
        output
            .extend(rig.next().1.into_iter().filter(|effect| *effect != Effect::LinkRequest(LinkRequest::QueryStatus)));
    }
    let reason = DownReason::HeartbeatMissed;
    let lost = [Effect::Disconnect { generation: 2 }, Effect::Down { reason }];
    assert_eq!(output.split_last_chunk().unwrap().1, &lost);
    // Since an update it may no longer answer: after one more such connection, the link serves without a status.
    rig.next();
    rig.step(Input::Connected { generation: 3 });
    rig.received(granted(0));
    while rig.link.state() == LinkState::Syncing {
        rig.next();
    }
    assert_eq!(rig.link.state(), LinkState::Up);
}

#[test]
fn without_application_sessions_a_reported_status_is_enough() {
    let report = || Received::StatusReport { invoke: 7, status: SystemStatus::Usable };
    let answer = || Effect::LinkRequest(LinkRequest::AnswerStatus { invoke: 7 });
    let mut rig = Rig::connected();
    assert_eq!(rig.received(report()), [answer()]);
    assert_eq!(rig.next(), (TIMING.request_timeout_ms, vec![up(1)]));
    // The next connection does not wait for an answer to the log-in.
    rig.reconnect();
    assert_eq!(rig.received(report()), [answer(), up(2)]);
    // A session that is granted late is extended like any other.
    assert_eq!(rig.received(granted(800)), []);
    assert_eq!(rig.next(), (400, vec![Effect::LinkRequest(LinkRequest::ResetTimer)]));
}

#[test]
fn a_system_out_of_service_does_not_replace_the_login() {
    let mut rig = Rig::connected();
    rig.received(Received::StatusReport { invoke: 7, status: SystemStatus::Unusable });
    let down = Effect::Down { reason: DownReason::LoginTimedOut };
    assert_eq!(rig.next().1, [Effect::Disconnect { generation: 1 }, down]);
}

#[test]
fn an_idle_system_that_never_answered_a_heartbeat_is_not_given_up() {
    let mut rig = Rig::connected();
    rig.received(granted(0));
    for _ in 0..50 {
        assert_eq!(rig.next().1.iter().find(|effect| matches!(effect, Effect::Down { .. })), None);
    }
    assert_eq!(rig.link.state(), LinkState::Up);
    // It is given up if it leaves services unanswered too.
    rig.step(send_request(1));
    let ended = (0..20).flat_map(|_| rig.next().1).find(|effect| matches!(effect, Effect::Down { .. }));
    assert_eq!(ended, Some(Effect::Down { reason: DownReason::HeartbeatMissed }));
}

#[test]
fn an_answer_that_lacks_an_element_refuses_a_question_and_leaves_a_command_unsettled() {
    let mut rig = Rig::up();
    let invoke_id = InvokeId(1);
    rig.step(Input::Request { invoke_id, kind: ServiceKind::Query, timeout_ms: 500 });
    let refused = Outcome::Failed(Failure::service_not_supported());
    assert_eq!(rig.received(unreadable(Some(1), true)), [completed(1, Ok(refused))]);
    rig.step(send_request(2));
    assert_eq!(rig.received(unreadable(Some(2), true)), [completed(2, Err(LinkFailed::TimedOut))]);
}

#[test]
fn after_two_silences_call_snapshots_are_refused_at_once() {
    let mut rig = Rig::up();
    for number in 1..=2 {
        let unanswered = completed(number, Err(LinkFailed::TimedOut));
        // The heartbeat distinguishes a system without the service from a frozen one.
        assert_eq!(rig.snapshot_unanswered(number), [unanswered, Effect::LinkRequest(LinkRequest::QueryStatus)]);
        rig.received(Received::Status(SystemStatus::Usable));
    }
    let request =
        |number| Input::Request { invoke_id: InvokeId(number), kind: ServiceKind::CallSnapshot, timeout_ms: 500 };
    let refused = || Ok(Outcome::Failed(Failure::service_not_supported()));
    assert_eq!(rig.step(request(3)), [completed(3, refused())]);
    // A new connection tries once.
    rig.reconnect();
    rig.received(granted(0));
    rig.received(Received::Status(SystemStatus::Usable));
    rig.snapshot_unanswered(4);
    rig.received(Received::Status(SystemStatus::Usable));
    assert_eq!(rig.step(request(5)), [completed(5, refused())]);
}

#[test]
fn a_system_that_was_frozen_or_has_answered_before_is_asked_again() {
    let mut rig = Rig::up();
    for number in 1..=5 {
        rig.snapshot_unanswered(number);
        // It resumes: the late answer comes first.
        rig.received(Received::Noise);
        rig.received(Received::Status(SystemStatus::Usable));
    }
    let invoke_id = InvokeId(6);
    rig.step(Input::Request { invoke_id, kind: ServiceKind::CallSnapshot, timeout_ms: 500 });
    rig.received(answer(6));
    for number in 7..=9 {
        assert_eq!(rig.snapshot_unanswered(number), [completed(number, Err(LinkFailed::TimedOut))]);
        rig.received(Received::Status(SystemStatus::Usable));
    }
}
