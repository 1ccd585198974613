//! A session's record, and the state machine that changes it.

use std::sync::{Arc, LazyLock};

use bytes::Bytes;
use lyncpin::gateway::session_config;
use lyncpin_cluster::{Limit, compression, envelope};
use lyncpin_config::Config;
use lyncpin_core::dialog::sign_in::{SignIn, sign_in};
use lyncpin_core::dialog::transaction::OpenRequest;
use lyncpin_core::numbers::dial_plan::DialPlan;
use lyncpin_core::people::user_index::{Appearance, UserIndex};
use lyncpin_core::session::config::SessionConfig;
use lyncpin_core::session::effect::{Effect, RequestId};
use lyncpin_core::session::input::{FlowId, Input, Retire};
use lyncpin_core::session::{Context, Session};
use lyncpin_node::store::RecordBody;
use lyncpin_protocol::csta::{Payload, decode};
use lyncpin_protocol::id::{SessionId, Timestamp};
use lyncpin_protocol::sip::Message;

const FLOW: FlowId = FlowId(1);
const BEGAN: Timestamp = Timestamp(1_700_000_000_000);
/// A dialog of a real user has fewer steps. Longer scripts only take time.
const STEPS_MAX: usize = 200;

static CONFIG: LazyLock<SessionConfig> = LazyLock::new(|| {
    let alice = Appearance::new("sip:alice@contoso.com", "tel:+14255550101;ext=5101", "5101");
    let bob = Appearance::new("sip:bob@contoso.com", "tel:+14255550102;ext=5102", "5102");
    let user_index = UserIndex::new([alice, bob]).expect("good entries");
    session_config(&Config::embedded(), Arc::new(user_index), DialPlan::default(), 5060)
});

const INVITE: &str = include_str!("../../samples/rcc/A01-c2g-INVITE-RequestSystemStatus.sip");
const INFO: &str = include_str!("../../samples/rcc/A05-c2g-INFO-GetCSTAFeatures.sip");

fn sample(text: &'static str) -> Message {
    Message::parse(&Bytes::from_static(text.as_bytes())).expect("good SIP")
}

fn signed_in() -> Session {
    let cx = Context { config: &CONFIG, now: BEGAN };
    let invite = sample(INVITE);
    let open = OpenRequest::of(FLOW, &invite).expect("a good INVITE");
    match sign_in(cx, SessionId::new("gw1-5f7a2c19"), FLOW, &invite, &open, |_| None, |_| Some("cm1".to_owned())) {
        SignIn::Welcome { session, .. } => *session,
        SignIn::Refused { response, .. } => panic!("{response:?}"),
    }
}

/// Checks that the session's messages are well-formed. Collects its open services.
fn carried_out(effects: Vec<Effect>, request_ids: &mut Vec<RequestId>) -> bool {
    let mut is_over = false;
    for effect in effects {
        match effect {
            Effect::Respond { message, .. } | Effect::Send { message, .. } => {
                let read = Message::parse(&message.to_bytes()).expect("what is written can be read");
                read.check().expect("what is written makes sense");
            }
            Effect::Invoke { request_id, .. } => request_ids.push(request_id),
            Effect::End(_) => is_over = true,
            _ => {}
        }
    }
    is_over
}

fn record_of(session: &Session) -> Vec<u8> {
    envelope::encode(Session::KIND, session, &Default::default()).expect("a record is JSON")
}

/// A damaged record is refused, or a new owner can continue with it.
pub fn record(data: &[u8]) {
    if let Ok(expanded) = compression::expand(data, Session::DICTIONARY) {
        assert!(expanded.len() <= data.len().max(Limit::BodyBytesMax.value()), "a short block claims much memory");
    }
    // Adds the envelope's two bytes: a seed has only the JSON after them.
    let body = [&[1, Session::KIND][..], data].concat();
    let Ok((mut session, unknown)) = envelope::decode::<Session>(Session::KIND, Session::KEYS, &body) else { return };
    let written = envelope::encode(Session::KIND, &session, &unknown).expect("a record is JSON");
    let compressed = compression::compress(written.clone(), Session::DICTIONARY);
    assert_eq!(compression::expand(&compressed, Session::DICTIONARY).expect("it was just compressed"), written);
    let (again, _) = envelope::decode::<Session>(Session::KIND, Session::KEYS, &written).expect("it was just written");
    assert_eq!(record_of(&again), record_of(&session));
    let cx = Context { config: &CONFIG, now: BEGAN };
    let mut request_ids = Vec::new();
    // The messages may repeat damaged content of the record, so they are not checked.
    session.resume(cx);
    for input in [Input::LinkUp { features: None }, Input::Tick, Input::Retire { why: Retire::Closed }] {
        session.deadline();
        request_ids
            .extend(session.step(cx, input).into_iter().filter(|effect| matches!(effect, Effect::Invoke { .. })));
    }
}

/// One input for each line: `I` an INFO with this body, `E` an event of the phone system, `O` its response
/// to the oldest open service, `T` a time in milliseconds, `U` and `D` the link goes up or down, `R`
/// another node takes over.
pub fn steps(data: &[u8]) {
    let (mut session, mut request_ids, mut now, mut cseq) = (signed_in(), Vec::new(), BEGAN, 1_u32);
    for line in super::lines(data).take(STEPS_MAX) {
        let Some((word, text)) = line.split_at_checked(1) else { continue };
        let payload = || decode(text.as_bytes()).ok().map(|document| document.payload.sent_by_switch());
        let input = match word {
            "I" => {
                let mut info = sample(INFO);
                cseq += 1;
                info.headers.set("CSeq", format!("{cseq} INFO"));
                info.body = Bytes::copy_from_slice(text.as_bytes());
                Input::Request { flow: FLOW, message: Box::new(info) }
            }
            "E" => match payload() {
                Some(Payload::Event(event)) => Input::PbxEvent { event },
                _ => continue,
            },
            "O" if request_ids.is_empty() => continue,
            "O" => match payload() {
                Some(Payload::Outcome(outcome)) => {
                    Input::Completed { request_id: request_ids.remove(0), result: Ok(outcome) }
                }
                _ => continue,
            },
            "T" => {
                now = now.after_ms(text.trim().parse().unwrap_or(1_000));
                Input::Tick
            }
            "U" => Input::LinkUp { features: None },
            "D" => Input::LinkDown,
            "R" => {
                let body = record_of(&session);
                let (read, unknown) = envelope::decode::<Session>(Session::KIND, Session::KEYS, &body)
                    .expect("a session reads its own record");
                assert!(unknown.is_empty());
                session = read;
                request_ids.clear();
                if carried_out(session.resume(Context { config: &CONFIG, now }), &mut request_ids) {
                    return;
                }
                continue;
            }
            _ => continue,
        };
        if carried_out(session.step(Context { config: &CONFIG, now }, input), &mut request_ids) {
            return;
        }
        session.deadline();
    }
}
