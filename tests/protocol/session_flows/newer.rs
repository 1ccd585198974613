//! A newer release has written unknown members into a record. This release must preserve them, because the newer
//! one may take the session over again.

use std::path::Path;
use std::sync::Arc;

use bytes::Bytes;
use lyncpin_core::dialog::sign_in::{SignIn, sign_in};
use lyncpin_core::dialog::transaction::OpenRequest;
use lyncpin_core::session::effect::Effect;
use lyncpin_core::session::input::{FlowId, Input};
use lyncpin_core::session::{Context, Session, Waiting};
use lyncpin_node::store::{Claims, MemoryStore, RecordBody, Records};
use lyncpin_protocol::csta::Outcome;
use lyncpin_protocol::id::{SessionId, Timestamp};
use lyncpin_protocol::sip::Message;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::notation::ID;
use super::rig::session_config;

const LISTS: [&str; 4] = ["monitors", "asked", "waiting", "answered"];

/// The record as the newer release reads it.
#[derive(Serialize, Deserialize)]
struct Newer(Value);

impl RecordBody for Newer {
    const KIND: u8 = Session::KIND;
    const DICTIONARY: &'static [u8] = Session::DICTIONARY;
}

fn sample(name: &str) -> Message {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/samples/rcc").join(name);
    Message::parse(&Bytes::from(std::fs::read(path).unwrap())).unwrap()
}

fn request(name: &str) -> Input {
    Input::Request { flow: FlowId(1), message: Box::new(sample(name)) }
}

fn completed(effects: &[Effect], outcome: Outcome) -> Input {
    let request_id = effects.iter().find_map(|effect| match effect {
        Effect::Invoke { request_id, .. } => Some(*request_id),
        _ => None,
    });
    Input::Completed { request_id: request_id.expect("the PBX is asked"), result: Ok(outcome) }
}

/// A monitored session, with two open services and two waiting requests.
fn busy(cx: Context<'_>) -> Session {
    let invite = sample("A01-c2g-INVITE-RequestSystemStatus.sip");
    let open = OpenRequest::of(FlowId(1), &invite).unwrap();
    let signed_in = sign_in(cx, SessionId::new(ID), FlowId(1), &invite, &open, |_| None, |_| Some("cm1".to_owned()));
    let SignIn::Welcome { mut session, .. } = signed_in else { panic!("{signed_in:?}") };
    session.step(cx, request("A04-c2g-ACK.sip"));
    session.step(cx, Input::LinkUp { features: None });
    let asked = session.step(cx, request("A07-c2g-INFO-MonitorStart.sip"));
    let asked = session.step(cx, completed(&asked, Outcome::MonitorStart { xref: "x1".into(), existing_calls: None }));
    session.step(cx, completed(&asked, Outcome::SnapshotDevice { calls: Vec::new(), service_xref: None }));
    session.step(cx, request("I01-c2g-INFO-SetForwarding.sip"));
    session.step(cx, request("I07-c2g-INFO-SetDoNotDisturb.sip"));
    for asked in &session.pending_commands {
        let (reply_to, namespace, service) = (asked.reply_to.clone(), asked.namespace.clone(), asked.service.clone());
        session.waiting.push(Waiting { reply_to, namespace, service, until: asked.answer_by });
    }
    *session
}

fn colours(record: &Value, list: &str) -> Vec<Value> {
    record[list].as_array().unwrap().iter().map(|element| element["colour"].clone()).collect()
}

#[tokio::test]
async fn newer_fields_of_a_list_element_stay_with_that_element() {
    let config = session_config();
    let cx = Context { config: &config, now: Timestamp(1_000_000) };
    let session = busy(cx);
    let mut record = serde_json::to_value(&session).unwrap();
    for list in LISTS {
        let elements = record[list].as_array_mut().unwrap().iter_mut().enumerate();
        elements.for_each(|(n, element)| element["colour"] = json!(n));
    }
    let were = LISTS.map(|list| colours(&record, list));
    assert_eq!(were.each_ref().map(Vec::len), [1, 2, 2, 2], "{record:#}");

    let store = Arc::new(MemoryStore::new());
    let newer = Records::join(store.clone(), "newer").await.unwrap();
    newer.commit(ID, 0, Claims::default(), &Newer(record)).await.unwrap();
    let older = Records::join(store, "older").await.unwrap();
    older.fence(newer.incarnation()).await.unwrap();
    let loaded = older.load::<Session>(ID).unwrap().unwrap();
    let mut taken = loaded.value;
    // One service gets its response, the other one changes. The request that waited longest has been handled.
    let first = taken.pending_commands[0].request_id;
    taken.step(cx, Input::Completed { request_id: first, result: Ok(Outcome::SetForwarding) });
    taken.pending_commands[0].is_unresolved = true;
    taken.waiting.remove(0);
    older.commit(ID, loaded.version, Claims::default(), &taken).await.unwrap();

    let Newer(back) = older.load::<Newer>(ID).unwrap().unwrap().value;
    assert_eq!(colours(&back, "monitors"), [json!(0)]);
    assert_eq!(colours(&back, "asked"), [json!(1)]);
    assert_eq!(colours(&back, "waiting"), [json!(1)]);
    assert_eq!(colours(&back, "answered"), [json!(0), json!(1), Value::Null]);
}
