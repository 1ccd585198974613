//! Written messages conform to ECMA-323 edition 3: names, order, mandatory children,
//! enumerations and lexical forms.
//!
//! The rules are in `ecma-323.txt`. A separate reader checks the bytes, so a message that only the gateway's own
//! reader accepts fails here.

use std::collections::BTreeMap;

use lyncpin_config::{Cti, Secret};
use lyncpin_core::link::{InvokeId, LinkRequest};
use lyncpin_cti::csta::frame::{FrameReader, encode as encode_frame};
use lyncpin_cti::{Output, driver};
use lyncpin_protocol::csta::{
    ConnectionId, DeviceRef, ED3, Event, EventBody, Outcome, Payload, RedirectionRef, Service, encode,
};
use lyncpin_protocol::id::Timestamp;
use proptest::prelude::*;
use quick_xml::Reader;
use quick_xml::events::Event as Markup;

use super::roundtrip::payload;

/// The file itself describes its format.
const TYPES: &str = include_str!("ecma-323.txt");

/// An element as written: local name, own text, children.
#[derive(Debug, Default)]
pub struct Node {
    pub name: String,
    pub text: String,
    pub children: Vec<Node>,
}

impl Node {
    pub fn read(document: &[u8]) -> Self {
        let mut reader = Reader::from_str(std::str::from_utf8(document).expect("UTF-8"));
        let mut open = vec![Self::default()];
        loop {
            match reader.read_event().expect("well-formed") {
                Markup::Start(tag) => {
                    open.push(Self { name: tag.local_name().as_ref().to_owned(), ..Self::default() });
                }
                Markup::Empty(tag) => {
                    let node = Self { name: tag.local_name().as_ref().to_owned(), ..Self::default() };
                    open.last_mut().expect("the document").children.push(node);
                }
                Markup::End(_) => {
                    let node = open.pop().expect("it was opened");
                    open.last_mut().expect("the document").children.push(node);
                }
                Markup::Text(text) => {
                    open.last_mut().expect("the document").text.push_str(&text);
                }
                // A reference stands for text. Its value does not matter here.
                Markup::GeneralRef(_) => open.last_mut().expect("the document").text.push('?'),
                Markup::Eof => return open.remove(0).children.remove(0),
                _ => {}
            }
        }
    }
}

/// The types by name: the sign between name and content, and the content.
pub struct Schema(BTreeMap<String, (char, String)>);

impl Schema {
    pub fn new() -> Self {
        let (mut groups, mut types) = (Vec::new(), BTreeMap::new());
        for line in TYPES.lines().filter(|line| !line.is_empty() && !line.starts_with('#')) {
            let (name, rest) = line.split_once(' ').expect("a name");
            let (sign, content) = rest.split_at(1);
            let whole = |content: String, (group, children): &(&str, &str)| content.replace(group, children);
            let content = groups.iter().fold(content.trim().to_owned(), whole);
            if name.starts_with('$') {
                groups.push((name, rest[1..].trim()));
            } else {
                types.insert(name.to_owned(), (sign.chars().next().expect("a sign"), content));
            }
        }
        Self(types)
    }

    /// The violations in a document.
    pub fn faults(&self, document: &[u8]) -> Vec<String> {
        let mut root = Node::read(document);
        let mut faults = Vec::new();
        if let Some(extensions) = root.children.pop_if(|last| last.name == "extensions") {
            self.check(&extensions, "Extensions", "extensions", &mut faults);
        }
        self.check(&root, &root.name, &root.name, &mut faults);
        faults
    }

    fn check(&self, node: &Node, kind: &str, path: &str, faults: &mut Vec<String>) {
        let Some((sign, content)) = self.0.get(kind) else {
            return self.check_text(node, kind, path, faults);
        };
        if *sign == '~' {
            if !node.children.is_empty() || !content.split(' ').any(|word| word == node.text) {
                faults.push(format!("{path}: `{}` is no {kind}", node.text));
            }
            return;
        }
        if !node.text.is_empty() {
            faults.push(format!("{path}: `{}` where only elements may stand", node.text));
        }
        if (*sign == '|' && node.children.len() != 1) || (*sign == '+' && node.children.is_empty()) {
            faults.push(format!("{path}: {} children in {kind}", node.children.len()));
        }
        let mut children = node.children.iter().peekable();
        for particle in content.split(' ').filter(|particle| !particle.is_empty()) {
            let (name, kind) = particle.split_once(':').expect("name:Type");
            let (is_repeated, is_mandatory) = (name.ends_with('*'), *sign != '|' && !name.ends_with(['?', '*']));
            let name = name.trim_end_matches(['?', '*']);
            let mut count = 0;
            while let Some(child) = children.next_if(|child| child.name == name && (count == 0 || is_repeated)) {
                self.check(child, kind, &format!("{path}/{name}"), faults);
                count += 1;
            }
            if count == 0 && is_mandatory {
                faults.push(format!("{path}: no {name} at its place"));
            }
        }
        faults.extend(children.map(|child| format!("{path}: {} has no place here", child.name)));
    }

    fn check_text(&self, node: &Node, kind: &str, path: &str, faults: &mut Vec<String>) {
        let text = node.text.as_str();
        let is_good = match kind {
            "any" => return,
            "text" => true,
            "empty" => text.is_empty(),
            "word" => !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_alphanumeric()),
            "bool" => ["true", "false", "1", "0"].contains(&text),
            "number" => text.parse::<u64>().is_ok(),
            "hex" => text.len().is_multiple_of(2) && text.bytes().all(|byte| byte.is_ascii_hexdigit()),
            _ => panic!("{path}: no type {kind}"),
        };
        if !is_good || !node.children.is_empty() {
            faults.push(format!("{path}: `{text}` with {} children is no {kind}", node.children.len()));
        }
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(1_000))]

    #[test]
    fn every_document_has_the_schemas_types(
        payload in payload().prop_filter("a message of the schema", |payload| !matches!(payload, Payload::Unknown { .. })),
    ) {
        let written = encode(&payload, ED3);
        prop_assert_eq!(Schema::new().faults(&written), Vec::<String>::new(), "{}", String::from_utf8_lossy(&written));
    }
}

#[test]
fn the_schema_check_finds_violations() {
    let schema = Schema::new();
    let call = |inside: &str| {
        let document = format!(
            "<MakeCall><callingDevice>5101</callingDevice><calledDirectoryNumber>5102</calledDirectoryNumber>{inside}</MakeCall>"
        );
        schema.faults(document.as_bytes())
    };
    assert_eq!(call("<correlatorData><string>33</string></correlatorData>"), Vec::<String>::new());
    for wrong in [
        "<correlatorData>33</correlatorData>",
        "<correlatorData><string>333</string></correlatorData>",
        "<correlatorData/>",
        "<autoOriginate>maybe</autoOriginate>",
        "<correlatorData><string>33</string></correlatorData><autoOriginate>prompt</autoOriginate>",
        "<callingDevice>5101</callingDevice>",
        "text",
    ] {
        assert!(!call(wrong).is_empty(), "{wrong}");
    }
    assert!(!schema.faults(b"<MakeCall><callingDevice>5101</callingDevice></MakeCall>").is_empty());
    assert!(!schema.faults(b"<MakeCallResponse><callingDevice/></MakeCallResponse>").is_empty());
}

fn delivered(cause: &str) -> EventBody {
    EventBody::Delivered {
        connection: ConnectionId::new("77", "5101"),
        alerting: DeviceRef::device("5101"),
        calling: DeviceRef::device("5102"),
        called: DeviceRef::device("5101"),
        last_redirection: RedirectionRef::NotRequired,
        local: None,
        cause: cause.to_owned(),
    }
}

fn written_cause(body: EventBody) -> Option<String> {
    let written = encode(&Payload::Event(Event { xref: "1".to_owned(), body }), ED3);
    assert_eq!(Schema::new().faults(&written), Vec::<String>::new());
    Node::read(&written).children.into_iter().find(|child| child.name == "cause").map(|cause| cause.text)
}

/// ECMA-323: `cause` is mandatory in the events of call control, and one of a list.
#[test]
fn an_event_without_a_cause_gets_one_that_fits() {
    assert_eq!(written_cause(delivered("")).as_deref(), Some("newCall"));
    assert_eq!(written_cause(delivered("vendorsOwn")).as_deref(), Some("newCall"));
    assert_eq!(written_cause(delivered("recall")).as_deref(), Some("recall"));
    assert_eq!(written_cause(delivered("CALLFORWARD")).as_deref(), Some("callForward"));
    let connection = ConnectionId::new("77", "5101");
    let releasing = DeviceRef::NotKnown;
    let cleared = EventBody::ConnectionCleared { connection, releasing, local: None, cause: String::new() };
    assert_eq!(written_cause(cleared).as_deref(), Some("normalClearing"));
    let out_of_service =
        |cause: &str| EventBody::OutOfService { device: DeviceRef::NotKnown, cause: Some(cause.into()) };
    assert_eq!(written_cause(out_of_service("maintenance")).as_deref(), Some("maintenance"));
    assert_eq!(written_cause(out_of_service("vendorsOwn")), None);
}

/// `correlatorData` contains a `string` element (hexBinary), not text of its own.
#[test]
fn a_correlator_is_written_as_hex_binary_and_left_out_when_it_is_none() {
    let call = |correlator: &str| Service::MakeCall {
        calling: "5101".into(),
        called: "+14255550199".into(),
        auto_originate: Some("doNotPrompt".into()),
        correlator: Some(correlator.into()),
    };
    let written = |correlator| String::from_utf8(encode(&Payload::Service(call(correlator)), ED3)).expect("UTF-8");
    assert!(written("3336").ends_with(
        "<autoOriginate>doNotPrompt</autoOriginate><correlatorData><string>3336</string></correlatorData></MakeCall>"
    ));
    for none in ["333", "xy"] {
        assert!(written(none).ends_with("<autoOriginate>doNotPrompt</autoOriginate></MakeCall>"), "{none}");
    }
    let snapshot = |correlator: &str| Outcome::SnapshotCall {
        parties: Vec::new(),
        calling: None,
        called: None,
        correlator: Some(correlator.into()),
    };
    assert_eq!(Schema::new().faults(&encode(&Payload::Outcome(snapshot("3336")), ED3)), Vec::<String>::new());
}

/// The requests that a driver sends by itself: log-in, monitor for the session, heartbeat, session
/// timer, device id, log-out.
#[test]
fn the_links_own_requests_have_the_schemas_types() {
    let answers = [
        (
            "StartApplicationSession",
            "<StartApplicationSessionPosResponse><sessionID>7</sessionID><actualProtocolVersion>3.0</actualProtocolVersion>\
             <actualSessionDuration>60</actualSessionDuration></StartApplicationSessionPosResponse>",
        ),
        ("SystemRegister", "<SystemRegisterResponse><sysStatRegisterID>9</sysStatRegisterID></SystemRegisterResponse>"),
    ];
    for (address, usual) in [
        ("csta://pbx", "StartApplicationSession RequestSystemStatus ResetApplicationSessionTimer SnapshotDevice"),
        (
            "dmcc://gateway@aes",
            "StartApplicationSession SystemRegister RequestSystemStatus ResetApplicationSessionTimer \
             GetThirdPartyDeviceId",
        ),
    ] {
        let address = address.parse().expect("an address");
        let link = Cti { address, switch_name: Some("CM1".into()), ..Cti::default() };
        let mut driver = driver(&link, &Secret::new("secret"));
        let now = Timestamp(0);
        driver.connected();
        let (schema, mut written) = (Schema::new(), Vec::new());
        let service = Service::SnapshotDevice { device: "5101".into() };
        for step in 0..5 {
            let mut outputs = match step {
                0 => driver.send_own(LinkRequest::Login, now),
                1 => driver.send_own(LinkRequest::QueryStatus, now),
                2 => driver.send_own(LinkRequest::ResetTimer, now),
                3 => driver.send(InvokeId(1), &service, now),
                _ => driver.send_own(LinkRequest::Logout, now),
            }
            .expect("it can be written");
            while !outputs.is_empty() {
                let (Output::Write(bytes) | Output::WriteFor { bytes, .. }) = outputs.remove(0) else { continue };
                for frame in FrameReader::default().received(&bytes).expect("whole frames") {
                    let name = Node::read(&frame.body).name;
                    assert_eq!(schema.faults(&frame.body), Vec::<String>::new(), "{name}");
                    if let Some((_, answer)) = answers.iter().find(|(asked, _)| *asked == name) {
                        let answer = encode_frame(frame.invoke, answer.as_bytes()).expect("short");
                        outputs.extend(driver.received(&answer, now).expect("a good answer"));
                    }
                    written.push(name);
                }
            }
        }
        assert_eq!(written.join(" "), format!("{usual} StopApplicationSession"));
    }
}
