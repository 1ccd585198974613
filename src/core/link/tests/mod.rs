//! Transcripts of the link's state machine: inputs and effects.

mod contact;
mod quirks;
mod rest;

use lyncpin_protocol::csta::{Event, EventBody, Outcome};

use super::*;

const TIMING: LinkTiming = LinkTiming {
    heartbeat_ms: 1_000,
    heartbeat_misses_max: 3,
    connect_timeout_ms: 2_000,
    request_timeout_ms: 4_000,
    backoff_min_ms: 100,
    backoff_max_ms: 1_600,
    outstanding_max: 2,
};

struct Rig {
    link: Link,
    now: Timestamp,
}

impl Rig {
    fn new() -> Self {
        Self { link: Link::new(TIMING), now: Timestamp(10_000) }
    }

    fn step(&mut self, input: Input) -> Vec<Effect> {
        let effects = self.link.step(input, self.now, Jitter::NONE);
        assert_eq!(self.link.check_invariants(), Ok(()), "{:?}", self.link);
        effects
    }

    fn received(&mut self, received: Received) -> Vec<Effect> {
        let generation = self.link.generation();
        self.step(Input::Received { generation, received })
    }

    /// Advances to the next deadline of the state machine.
    fn next(&mut self) -> (u64, Vec<Effect>) {
        let deadline = self.link.deadline().expect("the machine wants a tick");
        let waited = deadline.ms_from(self.now);
        self.now = self.now.max(deadline);
        (waited, self.step(Input::Tick))
    }

    fn closed(&mut self) -> Vec<Effect> {
        let generation = self.link.generation();
        self.step(Input::Closed { generation, reason: DownReason::ClosedByPbx })
    }

    fn up() -> Self {
        let mut rig = Self::new();
        rig.step(Input::Start);
        rig.step(Input::Connected { generation: 1 });
        rig.received(Received::Granted { duration_ms: 0, resumed: false });
        rig.received(Received::Status(SystemStatus::Usable));
        assert_eq!(rig.link.state(), LinkState::Up);
        rig
    }
}

fn send_request(number: u64) -> Input {
    Input::Request { invoke_id: InvokeId(number), kind: ServiceKind::Command, timeout_ms: 3_000 }
}

fn completed(number: u64, result: Result<Outcome, LinkFailed>) -> Effect {
    Effect::Complete { invoke_id: InvokeId(number), result }
}

fn answer(number: u64) -> Received {
    Received::Answer { invoke_id: InvokeId(number), outcome: Outcome::AnswerCall }
}

fn event() -> Event {
    Event { xref: "7".into(), body: EventBody::MonitorStopped }
}

#[test]
fn a_link_comes_up_in_four_steps() {
    let mut rig = Rig::new();
    assert_eq!(rig.step(Input::Start), [Effect::Connect { generation: 1 }]);
    assert_eq!(rig.step(Input::Connected { generation: 1 }), [Effect::LinkRequest(LinkRequest::Login)]);
    assert_eq!(rig.link.state(), LinkState::Authenticating);
    let granted = Received::Granted { duration_ms: 60_000, resumed: false };
    assert_eq!(rig.received(granted), [Effect::LinkRequest(LinkRequest::QueryStatus)]);
    assert_eq!(rig.link.state(), LinkState::Syncing);
    rig.now = rig.now.after_ms(12);
    let up = Effect::Up { generation: 1, resumed: false };
    assert_eq!(rig.received(Received::Status(SystemStatus::Usable)), [up]);
    assert_eq!((rig.link.state(), rig.link.heartbeat_rtt_ms()), (LinkState::Up, Some(12)));
}

#[test]
fn a_refused_login_is_shown_and_tried_again_later() {
    let mut rig = Rig::new();
    rig.step(Input::Start);
    rig.step(Input::Connected { generation: 1 });
    let reason = DownReason::LoginRefused(LoginRefusal::InvalidApplicationInfo);
    assert_eq!(
        rig.received(Received::LoginRefused(LoginRefusal::InvalidApplicationInfo)),
        [Effect::Disconnect { generation: 1 }, Effect::Down { reason: reason.clone() }]
    );
    assert_eq!((rig.link.state(), rig.link.last_down_reason()), (LinkState::Down, Some(&reason)));
    assert_eq!(rig.next(), (60_000, vec![Effect::Connect { generation: 2 }]));
}

#[test]
fn a_login_without_an_answer_is_given_up() {
    let mut rig = Rig::new();
    rig.step(Input::Start);
    rig.step(Input::Connected { generation: 1 });
    let (waited, effects) = rig.next();
    assert_eq!(waited, TIMING.request_timeout_ms);
    assert_eq!(effects[1], Effect::Down { reason: DownReason::LoginTimedOut });
}

#[test]
fn a_connect_without_an_end_is_given_up() {
    let mut rig = Rig::new();
    rig.step(Input::Start);
    let down = Effect::Down { reason: DownReason::ConnectTimedOut };
    assert_eq!(rig.next(), (TIMING.connect_timeout_ms, vec![Effect::Disconnect { generation: 1 }, down]));
}

#[test]
fn a_system_out_of_service_is_asked_repeatedly_on_the_same_connection() {
    let mut rig = Rig::new();
    rig.step(Input::Start);
    rig.step(Input::Connected { generation: 1 });
    rig.received(Received::Granted { duration_ms: 0, resumed: false });
    for _ in 0..10 {
        assert_eq!(rig.received(Received::Status(SystemStatus::Unusable)), []);
        assert_eq!(rig.step(send_request(1)), [completed(1, Err(LinkFailed::NotSent))]);
        let (waited, effects) = rig.next();
        assert_eq!((waited, effects.last()), (1_000, Some(&Effect::LinkRequest(LinkRequest::QueryStatus))));
    }
    assert_eq!(rig.link.state(), LinkState::Syncing);
    assert_eq!(rig.link.last_down_reason(), Some(&DownReason::SystemNotInService));
    let report = Received::StatusReport { invoke: 4, status: SystemStatus::Usable };
    let answer = Effect::LinkRequest(LinkRequest::AnswerStatus { invoke: 4 });
    assert_eq!(rig.received(report), [answer, Effect::Up { generation: 1, resumed: false }]);
}

#[test]
fn a_system_that_goes_out_of_service_takes_the_link_down() {
    let mut rig = Rig::up();
    rig.step(send_request(1));
    assert_eq!(
        rig.received(Received::StatusReport { invoke: 9, status: SystemStatus::Unusable }),
        [
            Effect::LinkRequest(LinkRequest::AnswerStatus { invoke: 9 }),
            Effect::Disconnect { generation: 1 },
            completed(1, Err(LinkFailed::Lost)),
            Effect::Down { reason: DownReason::SystemNotInService },
        ]
    );
}

#[test]
fn lost_events_are_passed_on() {
    let mut rig = Rig::up();
    let report = Received::StatusReport { invoke: 9, status: SystemStatus::Lossy };
    assert_eq!(
        rig.received(report),
        [Effect::LinkRequest(LinkRequest::AnswerStatus { invoke: 9 }), Effect::EventsLost]
    );
    assert_eq!(rig.link.state(), LinkState::Up);
}

#[test]
fn a_silent_pbx_is_dead_after_three_missed_heartbeats() {
    let mut rig = Rig::up();
    rig.step(Input::Request { invoke_id: InvokeId(1), kind: ServiceKind::Command, timeout_ms: 60_000 });
    for _ in 0..3 {
        assert_eq!(rig.next(), (1_000, vec![Effect::LinkRequest(LinkRequest::QueryStatus)]));
    }
    rig.now = rig.now.after_ms(999);
    assert_eq!(rig.step(Input::Tick), []);
    rig.now = rig.now.after_ms(1);
    // The service's own time-out, limited to `request_timeout_ms`, ends at the same time.
    assert_eq!(
        rig.step(Input::Tick),
        [
            completed(1, Err(LinkFailed::TimedOut)),
            Effect::Disconnect { generation: 1 },
            Effect::Down { reason: DownReason::HeartbeatMissed },
        ]
    );
}

#[test]
fn any_message_postpones_the_heartbeat() {
    let mut rig = Rig::up();
    for _ in 0..20 {
        rig.now = rig.now.after_ms(900);
        assert_eq!(rig.step(Input::Tick), []);
        assert_eq!(rig.received(Received::Event(event())), [Effect::Report(event())]);
    }
}

#[test]
fn the_session_is_prolonged_at_half_its_time_and_again_when_unanswered() {
    let mut rig = Rig::new();
    rig.step(Input::Start);
    rig.step(Input::Connected { generation: 1 });
    rig.received(Received::Granted { duration_ms: 800, resumed: false });
    rig.received(Received::Status(SystemStatus::Usable));
    assert_eq!(rig.next(), (400, vec![Effect::LinkRequest(LinkRequest::ResetTimer)]));
    assert_eq!(rig.next(), (200, vec![Effect::LinkRequest(LinkRequest::ResetTimer)]));
    assert_eq!(rig.received(Received::TimerReset { duration_ms: 1_000 }), []);
    assert_eq!(rig.next(), (500, vec![Effect::LinkRequest(LinkRequest::ResetTimer)]));
    let down = Effect::Down { reason: DownReason::SessionNotProlonged };
    assert_eq!(rig.received(Received::TimerRefused), [Effect::Disconnect { generation: 1 }, down]);
}

#[test]
fn a_terminated_session_and_an_end_of_file_are_the_same_loss() {
    for (input, reason) in [
        (Input::Received { generation: 1, received: Received::Terminated }, DownReason::SessionTerminated),
        (Input::Closed { generation: 1, reason: DownReason::ClosedByPbx }, DownReason::ClosedByPbx),
    ] {
        let mut rig = Rig::up();
        rig.step(send_request(5));
        let lost = completed(5, Err(LinkFailed::Lost));
        assert_eq!(rig.step(input), [Effect::Disconnect { generation: 1 }, lost, Effect::Down { reason }]);
    }
}

#[test]
fn late_input_of_an_old_generation_is_dropped() {
    let mut rig = Rig::up();
    rig.step(send_request(1));
    rig.closed();
    rig.next();
    for late in [answer(1), Received::Event(event()), Received::Terminated, Received::Status(SystemStatus::Usable)] {
        assert_eq!(rig.step(Input::Received { generation: 1, received: late }), []);
    }
    rig.step(Input::Connected { generation: 2 });
    let before = rig.link.state();
    assert_eq!(rig.step(Input::Closed { generation: 1, reason: DownReason::ClosedByPbx }), []);
    assert_eq!(rig.step(Input::Connected { generation: 1 }), [Effect::Disconnect { generation: 1 }]);
    let granted = Received::Granted { duration_ms: 0, resumed: false };
    assert_eq!(rig.step(Input::Received { generation: 1, received: granted }), []);
    assert_eq!(rig.link.state(), before);
}

#[test]
fn each_ask_is_settled_exactly_once() {
    let mut rig = Rig::up();
    assert_eq!(rig.step(send_request(1)), [Effect::Send { invoke_id: InvokeId(1) }]);
    assert_eq!(rig.received(answer(1)), [completed(1, Ok(Outcome::AnswerCall))]);
    assert_eq!(rig.received(answer(1)), [], "answered twice");
    rig.step(send_request(2));
    assert_eq!(rig.step(Input::NotTaken { invoke_id: InvokeId(2) }), [completed(2, Err(LinkFailed::NotSent))]);
    rig.step(send_request(3));
    rig.now = rig.now.after_ms(3_000);
    rig.received(Received::Noise);
    assert_eq!(rig.step(Input::Tick), [completed(3, Err(LinkFailed::TimedOut))]);
    assert_eq!(rig.received(answer(3)), [], "too late");
    assert_eq!(rig.link.outstanding(), 0);
}

#[test]
fn no_more_than_outstanding_max_asks_are_open() {
    let mut rig = Rig::up();
    rig.step(send_request(1));
    rig.step(send_request(2));
    assert_eq!(rig.step(send_request(3)), [completed(3, Err(LinkFailed::NotSent))]);
    rig.received(answer(1));
    assert_eq!(rig.step(send_request(4)), [Effect::Send { invoke_id: InvokeId(4) }]);
}

#[test]
fn a_link_that_is_not_up_takes_no_service() {
    let mut rig = Rig::new();
    assert_eq!(rig.step(send_request(1)), [completed(1, Err(LinkFailed::NotSent))]);
    rig.step(Input::Start);
    assert_eq!(rig.step(send_request(2)), [completed(2, Err(LinkFailed::NotSent))]);
    rig.step(Input::Connected { generation: 1 });
    assert_eq!(rig.step(send_request(3)), [completed(3, Err(LinkFailed::NotSent))]);
}

#[test]
fn the_back_off_doubles_up_to_its_cap() {
    let mut rig = Rig::new();
    rig.step(Input::Start);
    let waits: Vec<u64> = (0..7)
        .map(|_| {
            rig.closed();
            rig.next().0
        })
        .collect();
    assert_eq!(waits, [100, 200, 400, 800, 1_600, 1_600, 1_600]);
    assert_eq!(rig.link.generation(), 8);
}

#[test]
fn jitter_takes_up_to_half_of_the_back_off_away() {
    for (random, waited) in [(0, 50), (500, 75), (1000, 100)] {
        let mut link = Link::new(TIMING);
        link.step(Input::Start, Timestamp(0), Jitter::NONE);
        let closed = Input::Closed { generation: 1, reason: DownReason::ClosedByPbx };
        link.step(closed, Timestamp(0), Jitter::from_random(random));
        assert_eq!(link.next_try(), Some(Timestamp(waited)));
    }
}

#[test]
fn the_back_off_is_reset_only_after_a_stable_period() {
    let come_up = |rig: &mut Rig| {
        let generation = rig.link.generation();
        rig.step(Input::Connected { generation });
        rig.received(Received::Granted { duration_ms: 0, resumed: false });
        rig.received(Received::Status(SystemStatus::Usable));
    };
    let mut rig = Rig::up();
    let mut waits = Vec::new();
    for _ in 0..3 {
        rig.closed();
        waits.push(rig.next().0);
        come_up(&mut rig);
    }
    assert_eq!(waits, [100, 200, 400], "a link that flaps is not tried at full speed");
    rig.now = rig.now.after_ms(TIMING.backoff_max_ms);
    rig.closed();
    assert_eq!(rig.next().0, 100);
}

#[test]
fn a_drained_link_finishes_logs_out_and_stays_down() {
    let mut rig = Rig::up();
    rig.step(send_request(1));
    assert_eq!(rig.step(Input::Drain), []);
    assert_eq!(rig.link.state(), LinkState::Draining);
    assert_eq!(rig.step(send_request(2)), [completed(2, Err(LinkFailed::NotSent))]);
    assert_eq!(rig.received(Received::Event(event())), [Effect::Report(event())]);
    assert_eq!(
        rig.received(answer(1)),
        [completed(1, Ok(Outcome::AnswerCall)), Effect::LinkRequest(LinkRequest::Logout)]
    );
    assert_eq!(
        rig.received(Received::LoggedOut),
        [Effect::Disconnect { generation: 1 }, Effect::Down { reason: DownReason::Drained }]
    );
    assert_eq!((rig.link.state(), rig.link.deadline()), (LinkState::Down, None));
    assert_eq!(rig.step(Input::Start), [Effect::Connect { generation: 2 }]);
}

#[test]
fn draining_ends_even_if_the_pbx_does_not_answer() {
    let mut rig = Rig::up();
    rig.step(Input::Request { invoke_id: InvokeId(1), kind: ServiceKind::Command, timeout_ms: 500 });
    rig.step(Input::Drain);
    assert_eq!(
        rig.next(),
        (500, vec![completed(1, Err(LinkFailed::TimedOut)), Effect::LinkRequest(LinkRequest::Logout)])
    );
    for _ in 0..3 {
        rig.next();
    }
    rig.now = rig.now.after_ms(TIMING.request_timeout_ms);
    rig.step(Input::Tick);
    assert_eq!((rig.link.state(), rig.link.deadline()), (LinkState::Down, None));
}

#[test]
fn a_drain_before_login_just_stops() {
    let mut rig = Rig::new();
    rig.step(Input::Start);
    let down = Effect::Down { reason: DownReason::Drained };
    assert_eq!(rig.step(Input::Drain), [Effect::Disconnect { generation: 1 }, down]);
    assert_eq!(rig.link.deadline(), None);
    let mut rig = Rig::new();
    rig.step(Input::Start);
    rig.closed();
    assert_eq!(rig.step(Input::Drain), []);
    assert_eq!(rig.link.deadline(), None, "no try is left over");
}

#[test]
fn a_start_during_the_drain_keeps_the_connection() {
    let mut rig = Rig::up();
    rig.step(send_request(1));
    rig.step(Input::Drain);
    assert_eq!(rig.step(Input::Start), []);
    assert_eq!(rig.step(send_request(2)), [Effect::Send { invoke_id: InvokeId(2) }]);
}

#[test]
fn a_server_without_its_phone_system_is_left_and_named() {
    let mut rig = Rig::up();
    let down = Effect::Down { reason: DownReason::SwitchLost };
    assert_eq!(rig.received(Received::Status(SystemStatus::SwitchLost)), [Effect::Disconnect { generation: 1 }, down]);
    let reason = rig.link.last_down_reason().map(ToString::to_string).unwrap_or_default();
    assert_eq!(reason, "the server answers, but has lost its own connection to the phone system");
}

#[test]
fn a_link_that_goes_down_with_an_open_service_violates_an_invariant() {
    let mut rig = Rig::up();
    rig.step(send_request(1));
    rig.link.state = State::Down { next_try: None };
    assert_eq!(rig.link.check_invariants(), Err(LinkViolation::OpenWithoutConnection));
}
