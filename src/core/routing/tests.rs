//! Every location with every possible input.

use super::*;

const ID: &str = "0123456789abcdef";
const FLOW: FlowId = FlowId(7);
/// Another node, and the one that takes over from it.
const OWNER: u64 = 3;
const SUCCESSOR: u64 = 4;

struct Known {
    now: Timestamp,
    may_act: bool,
    has_peers: bool,
    owner: Owner,
    fenced: Option<u64>,
}

impl Default for Known {
    fn default() -> Self {
        let owner = Owner::Unowned { has_ended: false };
        Self { now: Timestamp(1_000_000), may_act: true, has_peers: true, owner, fenced: None }
    }
}

impl View for Known {
    fn now(&self) -> Timestamp {
        self.now
    }

    fn may_act(&self) -> bool {
        self.may_act
    }

    fn has_peers(&self) -> bool {
        self.has_peers
    }

    fn owner(&self, _: &SessionId) -> Owner {
        self.owner
    }

    fn is_running(&self, node: u64) -> bool {
        self.fenced != Some(node)
    }

    fn is_open(&self, _: FlowId) -> bool {
        true
    }
}

impl Known {
    fn owned_by(owner: Owner) -> Self {
        Self { owner, ..Self::default() }
    }

    fn passes(&mut self, ms: u64) {
        self.now = self.now.after_ms(ms);
    }
}

fn session() -> SessionId {
    SessionId::new(ID)
}

fn request(method: &str, cseq: u32) -> Box<Message> {
    let mut message = Message::request(method, "sip:gateway@localhost");
    message.headers.push("Call-ID", "c1");
    message.headers.push("CSeq", format!("{cseq} {method}"));
    message.headers.push("From", "<sip:anna@contoso.com>;tag=theirs");
    message.headers.push("To", format!("<sip:gateway@localhost>;tag={ID}"));
    Box::new(message)
}

fn info(cseq: u32) -> Box<Message> {
    request("INFO", cseq)
}

fn invite() -> Box<Message> {
    let mut message = request("INVITE", 1);
    message.headers.set("To", "<sip:gateway@localhost>");
    message
}

fn answer(cseq: u32, status: u16) -> Message {
    let mut message = Message::response(status, "");
    info(cseq).headers.iter().for_each(|(name, value)| message.headers.push(name, value));
    message
}

fn receive(router: &mut Router<&'static str>, known: &Known, cseq: u32) -> Vec<Effect<&'static str>> {
    router.receive(known, Sequence(u64::from(cseq)), FLOW, info(cseq))
}

fn deliver(cseq: u32) -> Effect<&'static str> {
    let sequence = Sequence(u64::from(cseq));
    Effect::Deliver { session: session(), to: "actor", sequence, flow: FLOW, message: info(cseq) }
}

fn relay(cseq: u32, node: u64) -> Effect<&'static str> {
    let (sequence, text) = (Sequence(u64::from(cseq)), info(cseq).to_bytes());
    Effect::Relay { session: session(), sequence, node, flow: FLOW, text }
}

fn refuse(cseq: u32, reason: NotRouted) -> Effect<&'static str> {
    Effect::Refuse { flow: FLOW, message: info(cseq), why: reason }
}

fn taken(cseq: u32, node: u64, is_taken: bool) -> Input {
    Input::Relayed { sequence: Sequence(u64::from(cseq)), node, is_taken }
}

fn running() -> Router<&'static str> {
    let mut router = Router::default();
    router.started(&session(), ("c1", "theirs"), "actor");
    router
}

#[test]
fn a_message_goes_where_its_session_is() {
    let unowned = |has_ended| Known::owned_by(Owner::Unowned { has_ended });
    let mut signing_in = Router::default();
    signing_in.sign_ins.begin(session(), None);
    let mut leaving = Router::default();
    leaving.switches_over(&session(), true);
    let fenced = Known { fenced: Some(OWNER), ..Known::owned_by(Owner::Node(OWNER)) };
    let alone = Known { has_peers: false, ..Known::default() };
    for (location, mut router, known, expected) in [
        ("here", running(), Known::owned_by(Owner::ThisNode), vec![deliver(1)]),
        ("signing in", signing_in, unowned(false), vec![]),
        ("starting", Router::default(), Known::owned_by(Owner::ThisNode), vec![Effect::Start { session: session() }]),
        ("switching over", leaving, Known::owned_by(Owner::ThisNode), vec![]),
        ("remote", Router::default(), Known::owned_by(Owner::Node(OWNER)), vec![relay(1, OWNER)]),
        ("at a dead node", Router::default(), fenced, vec![]),
        ("perhaps just committed", Router::default(), unowned(false), vec![Effect::Confirm { session: session() }]),
        ("ended", Router::default(), unowned(true), vec![refuse(1, NotRouted::NoDialog { has_ended: true })]),
        ("unknown", Router::default(), alone, vec![Effect::OutOfDialog { flow: FLOW, message: info(1) }]),
    ] {
        assert_eq!(receive(&mut router, &known, 1), expected, "{location}");
    }
}

#[test]
fn only_a_session_without_queued_messages_is_reached_directly() {
    let (mut router, known) = (running(), Known::owned_by(Owner::ThisNode));
    assert_eq!(router.direct(&info(1)), Some(&"actor"));
    assert_eq!(receive(&mut router, &known, 1), [deliver(1)]);
    assert_eq!(router.direct(&info(2)), None, "the first one is on its way");
    assert_eq!(receive(&mut router, &known, 2), []);
    assert_eq!(router.step(&known, &session(), Input::Delivered), [deliver(2)]);
    assert_eq!(router.step(&known, &session(), Input::Delivered), []);
    assert_eq!(router.direct(&info(3)), Some(&"actor"));
    assert!(router.is_idle());
}

#[test]
fn a_message_that_came_back_goes_before_later_ones() {
    let (mut router, known) = (running(), Known::owned_by(Owner::ThisNode));
    assert_eq!(receive(&mut router, &known, 3), [deliver(3)], "to an actor that has exited");
    // These were in its mailbox.
    assert_eq!(receive(&mut router, &known, 1), []);
    assert_eq!(receive(&mut router, &known, 2), []);
    assert_eq!(router.step(&known, &session(), Input::Undelivered { message: info(3) }), []);
    assert_eq!(router.step(&known, &session(), Input::Moved), [deliver(1)], "it has restarted");
    for next in 2..=3 {
        assert_eq!(router.step(&known, &session(), Input::Delivered), [deliver(next)]);
    }
    assert_eq!(router.step(&known, &session(), Input::Delivered), []);
}

#[test]
fn without_a_quorum_messages_wait_for_one() {
    let (mut router, mut known) = (running(), Known::owned_by(Owner::ThisNode));
    known.may_act = false;
    assert_eq!(receive(&mut router, &known, 1), []);
    assert_eq!(router.tick(&known), []);
    known.may_act = true;
    assert_eq!(router.tick(&known), [deliver(1)]);
    known.may_act = false;
    let refused = Effect::Refuse { flow: FLOW, message: invite(), why: NotRouted::Later(TryLater::NoQuorum) };
    let mut router = Router::<&str>::default();
    assert_eq!(router.receive(&known, Sequence(2), FLOW, invite()), [refused], "nothing was done for it");
}

#[test]
fn a_message_is_refused_after_two_seconds_with_the_reason() {
    let away = |owner| Known::owned_by(owner);
    for (known, reason) in [
        (away(Owner::ThisNode), NotRouted::Later(TryLater::SessionAway)),
        (Known { fenced: Some(OWNER), ..away(Owner::Node(OWNER)) }, NotRouted::Later(TryLater::OwnerAway)),
        (Known { may_act: false, ..away(Owner::ThisNode) }, NotRouted::Later(TryLater::NoQuorum)),
    ] {
        let (mut router, mut known) = (Router::default(), known);
        receive(&mut router, &known, 1);
        known.passes(QUEUED_MAX_MS - 1);
        assert!(!router.tick(&known).contains(&refuse(1, reason)));
        known.passes(1);
        assert_eq!(router.tick(&known), [refuse(1, reason)]);
        assert!(router.is_idle());
    }
}

#[test]
fn one_session_does_not_fill_the_queue_of_all() {
    let (mut router, mut known) = (running(), Known::owned_by(Owner::ThisNode));
    known.may_act = false;
    for cseq in 1..=64 {
        assert_eq!(receive(&mut router, &known, cseq), []);
    }
    assert_eq!(receive(&mut router, &known, 65), [refuse(65, NotRouted::Later(TryLater::QueueFull))]);
}

#[test]
fn an_unknown_dialog_is_refused_once_the_records_are_current() {
    let (mut router, mut known) = (Router::default(), Known::default());
    receive(&mut router, &known, 1);
    receive(&mut router, &known, 2);
    let refused = [1, 2].map(|cseq| refuse(cseq, NotRouted::NoDialog { has_ended: false }));
    assert_eq!(router.step(&known, &session(), Input::Confirmed { is_current: true }), refused);
    receive(&mut router, &known, 3);
    let refused = refuse(3, NotRouted::Later(TryLater::NoQuorum));
    assert_eq!(router.step(&known, &session(), Input::Confirmed { is_current: false }), [refused]);
    receive(&mut router, &known, 4);
    known.owner = Owner::Node(OWNER);
    assert_eq!(router.step(&known, &session(), Input::Confirmed { is_current: true }), [relay(4, OWNER)]);
}

#[test]
fn an_invite_behind_a_session_that_is_over_is_another_sign_in() {
    let (mut router, mut known) = (running(), Known::owned_by(Owner::ThisNode));
    known.may_act = false;
    assert_eq!(router.receive(&known, Sequence(1), FLOW, invite()), [], "the session of its dialog has it");
    router.stopped(&session(), ("c1", "theirs"));
    (known.may_act, known.owner) = (true, Owner::Unowned { has_ended: true });
    assert_eq!(router.tick(&known), [Effect::OutOfDialog { flow: FLOW, message: invite() }]);
    assert_eq!(router.session_of(&invite()), None);
}

#[test]
fn a_notification_is_for_no_session_even_if_its_tag_looks_like_one() {
    // RFC 6665 §4.1.3: a NOTIFY belongs to the dialog of a subscription.
    let known = Known::owned_by(Owner::Node(OWNER));
    for method in ["NOTIFY", "BENOTIFY"] {
        let effects = Router::<&str>::default().receive(&known, Sequence(1), FLOW, request(method, 1));
        assert_eq!(effects, [Effect::OutOfDialog { flow: FLOW, message: request(method, 1) }]);
    }
}

#[test]
fn a_response_that_names_no_session_is_dropped() {
    let mut response = answer(1, 200);
    // In a response to our own request, we are the From.
    response.headers.set("From", format!("<sip:gateway@localhost>;tag={ID}"));
    for has_peers in [false, true] {
        let (mut router, known) = (Router::<u32>::default(), Known { has_peers, ..Known::default() });
        let mut effects = router.receive(&known, Sequence(1), FLOW, Box::new(response.clone()));
        if has_peers {
            effects = router.step(&known, &session(), Input::Confirmed { is_current: true });
        }
        assert_eq!(effects, []);
        assert!(router.is_idle());
    }
}

#[test]
fn the_next_message_is_relayed_when_the_owner_has_the_one_before() {
    let (mut router, known) = (Router::default(), Known::owned_by(Owner::Node(OWNER)));
    assert_eq!(receive(&mut router, &known, 1), [relay(1, OWNER)]);
    assert_eq!(receive(&mut router, &known, 2), []);
    assert_eq!(router.step(&known, &session(), taken(1, OWNER, true)), [relay(2, OWNER)]);
    assert_eq!(router.step(&known, &session(), taken(2, OWNER, false)), [], "it is not asked again at once");
    assert_eq!(router.tick(&known), [relay(2, OWNER)]);
}

#[test]
fn a_frozen_owner_does_not_delay_sessions_that_have_moved() {
    let (mut router, mut known) = (Router::default(), Known::owned_by(Owner::Node(OWNER)));
    assert_eq!(receive(&mut router, &known, 1), [relay(1, OWNER)]);
    known.owner = Owner::Node(SUCCESSOR);
    assert_eq!(router.step(&known, &session(), Input::Moved), [relay(1, SUCCESSOR)]);
    assert_eq!(router.step(&known, &session(), taken(1, OWNER, true)), [], "it resumes: its report is outdated");
    assert_eq!(router.step(&known, &session(), taken(1, SUCCESSOR, false)), []);
    known.owner = Owner::ThisNode;
    assert_eq!(router.step(&known, &session(), Input::Moved), [Effect::Start { session: session() }]);
    router.started(&session(), ("c1", "theirs"), "actor");
    assert_eq!(router.step(&known, &session(), Input::Moved), [deliver(1)]);
}

#[test]
fn only_unanswered_requests_of_a_lost_owner_are_routed_again() {
    let (mut router, mut known) = (Router::default(), Known::owned_by(Owner::Node(OWNER)));
    for cseq in 1..=3 {
        assert_eq!(receive(&mut router, &known, cseq), [relay(cseq, OWNER)]);
        assert_eq!(router.step(&known, &session(), taken(cseq, OWNER, true)), []);
    }
    assert!(router.may_answer(known.now, FLOW, &answer(1, 200)));
    assert!(router.may_answer(known.now, FLOW, &answer(2, 100)), "not final");
    known.passes(super::relayed::REPEAT_MS - 1);
    assert_eq!(router.tick(&known), []);
    known.fenced = Some(OWNER);
    known.owner = Owner::Node(SUCCESSOR);
    assert_eq!(router.moved_all(&known), [Effect::Repeated, Effect::Repeated, relay(2, SUCCESSOR)]);
    assert_eq!(router.step(&known, &session(), taken(2, SUCCESSOR, true)), [relay(3, SUCCESSOR)]);
    assert_eq!(router.step(&known, &session(), taken(3, SUCCESSOR, true)), []);
    known.passes(super::relayed::REPEAT_MS);
    assert_eq!(router.tick(&known), [Effect::Repeated, Effect::Repeated, relay(2, SUCCESSOR)], "nothing has come");
}

#[test]
fn one_request_has_one_answer_on_its_connection_however_often_it_was_relayed() {
    let (mut router, known) = (Router::default(), Known::owned_by(Owner::Node(OWNER)));
    receive(&mut router, &known, 1);
    assert!(router.may_answer(known.now, FLOW, &answer(1, 200)), "faster than the confirmation of the relay");
    assert_eq!(router.step(&known, &session(), taken(1, OWNER, false)), []);
    assert_eq!(router.tick(&known), [], "it need not be relayed again");
    assert!(!router.may_answer(known.now, FLOW, &answer(1, 200)), "from the successor");
    assert!(router.may_answer(known.now, FlowId(8), &answer(1, 200)), "the client asked over another connection too");
    receive(&mut router, &known, 1);
    assert!(router.may_answer(known.now, FLOW, &answer(1, 200)), "it asked again");
    assert!(!router.may_answer(known.now, FLOW, &answer(1, 200)));
    assert!(router.may_answer(known.now, FLOW, &answer(4, 200)), "never relayed");
}

#[test]
fn a_client_that_restarts_its_cseq_gets_an_answer_to_each_request_with_the_same_number() {
    let (mut router, known) = (Router::<&'static str>::default(), Known::owned_by(Owner::Node(OWNER)));
    let of = |mut message: Message, branch: &str| {
        message.headers.push("Via", format!("SIP/2.0/TLS 10.0.0.10:58201;branch=z9hG4bK{branch}"));
        message
    };
    for (n, branch) in [(1, "before"), (2, "after")] {
        router.receive(&known, Sequence(u64::from(n)), FLOW, Box::new(of(*info(4), branch)));
        router.step(&known, &session(), taken(n, OWNER, true));
    }
    for branch in ["before", "after"] {
        assert!(router.may_answer(known.now, FLOW, &of(answer(4, 200), branch)), "{branch}");
        assert!(!router.may_answer(known.now, FLOW, &of(answer(4, 200), branch)), "{branch}, a second time");
    }
}

#[test]
fn a_relayed_request_is_forgotten_when_its_client_waits_no_longer() {
    let (mut router, mut known) = (Router::default(), Known::owned_by(Owner::Node(OWNER)));
    receive(&mut router, &known, 1);
    router.step(&known, &session(), taken(1, OWNER, true));
    assert!(router.may_answer(known.now, FLOW, &answer(1, 200)));
    known.passes(3_999);
    router.tick(&known);
    assert!(!router.may_answer(known.now, FLOW, &answer(1, 200)));
    known.passes(4_000);
    router.tick(&known);
    assert!(router.is_idle());
}

#[test]
fn a_request_that_got_504_gets_no_result_after_a_slow_takeover() {
    let (mut router, mut known) = (Router::default(), Known::owned_by(Owner::Node(OWNER)));
    receive(&mut router, &known, 1);
    router.step(&known, &session(), taken(1, OWNER, true));
    assert!(router.may_answer(known.now, FLOW, &answer(1, 504)));
    known.passes(31_000);
    router.tick(&known);
    assert!(!router.may_answer(known.now, FLOW, &answer(1, 200)));
    known.passes(32_000);
    router.tick(&known);
    assert!(router.is_idle());
}

#[test]
fn a_task_that_reports_nothing_does_not_block_its_session() {
    let (mut router, mut known) = (Router::default(), Known::default());
    assert_eq!(receive(&mut router, &known, 1), [Effect::Confirm { session: session() }]);
    known.passes(RESULT_MAX_MS);
    assert_eq!(
        receive(&mut router, &known, 2),
        [refuse(1, NotRouted::NoDialog { has_ended: false }), Effect::Confirm { session: session() }]
    );
}

#[test]
fn a_restarted_session_finds_its_connection_again() {
    let mut router = running();
    router.stopped(&session(), ("c1", "theirs"));
    router.keep_flow(&session(), FLOW);
    assert_eq!(router.started(&session(), ("c1", "theirs"), "next"), Some(FLOW));
    router.stopped(&session(), ("c1", "theirs"));
    assert_eq!(router.started(&session(), ("c1", "theirs"), "next"), None);
}

#[test]
fn a_cancel_ends_the_sign_in_it_names_until_that_is_answered() {
    let accepted = || Accepted { flow: FLOW, first: Vec::new() };
    let mut sign_ins = SignIns::default();
    sign_ins.begin(session(), Some(5));
    assert!(sign_ins.is_committing(&session()));
    assert_eq!(sign_ins.cancel(6), None);
    assert_eq!(sign_ins.cancel(5), Some(session()));
    sign_ins.committed(&session(), accepted());
    assert!(!sign_ins.is_committing(&session()));
    assert!(matches!(sign_ins.result(&session()), Some(SignInResult::Cancelled(FLOW))));
    sign_ins.begin(session(), Some(5));
    sign_ins.committed(&session(), accepted());
    assert!(matches!(sign_ins.result(&session()), Some(SignInResult::Accepted(_))));
    assert_eq!(sign_ins.cancel(5), Some(session()), "it is answered, and its 200 stands");
    assert!(sign_ins.result(&session()).is_none());
}

#[test]
fn a_service_whose_relay_is_not_confirmed_is_unsettled_and_the_one_behind_it_is_not() {
    let (mut router, mut known) = (Router::default(), Known::owned_by(Owner::Node(OWNER)));
    assert_eq!(receive(&mut router, &known, 1), [relay(1, OWNER)]);
    assert_eq!(receive(&mut router, &known, 2), []);
    known.passes(QUEUED_MAX_MS);
    assert_eq!(router.step(&known, &session(), taken(1, OWNER, false)), []);
    assert_eq!(router.tick(&known), [1, 2].map(|cseq| refuse(cseq, NotRouted::Later(TryLater::OwnerAway))));
    assert_eq!([1, 2].map(|cseq| router.is_unresolved(FLOW, &info(cseq))), [true, false]);
}

#[test]
fn a_request_that_was_relayed_before_its_session_moved_here_is_answered_on_its_flow() {
    let (mut router, mut known) = (Router::default(), Known::owned_by(Owner::Node(OWNER)));
    assert_eq!(receive(&mut router, &known, 1), [relay(1, OWNER)]);
    router.step(&known, &session(), taken(1, OWNER, true));
    known.owner = Owner::ThisNode;
    assert_eq!([1, 2].map(|cseq| router.flow_awaiting(&session(), &answer(cseq, 200))), [Some(FLOW), None]);
    assert!(router.may_answer(known.now, FLOW, &answer(1, 200)));
    known.fenced = Some(OWNER);
    assert_eq!(router.moved_all(&known), [], "it is not repeated");
}
