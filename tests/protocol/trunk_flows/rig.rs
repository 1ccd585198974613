//! The gateway's calls between three simple user agents: one Mediation Server and two phone systems.

use std::collections::{BTreeMap, VecDeque};
use std::fmt::Write;
use std::sync::Arc;

use bytes::Bytes;
use lyncpin_config::site::KeyRing;
use lyncpin_core::numbers::dial_plan::{DialPlan, Rule};
use lyncpin_core::people::user_index::{Appearance, UserIndex};
use lyncpin_core::session::config::SessionConfig;
use lyncpin_core::session::input::FlowId;
use lyncpin_protocol::csta::Features;
use lyncpin_protocol::id::Timestamp;
use lyncpin_protocol::sip::Message;
use lyncpin_trunk::machine::{
    AnsweredInLync, Begun, Call, Context, Effect, Input, Key, Peers, Settings, begins_call, key_of, key_replaced, stray,
};

use super::phone::Phone;
use super::standard::{Raw, faults};

pub const CONFIG: &str = r#"
[dial_plan]
country_code = "1"
outside_line = "9"
[trunk]
listen = ["tcp://0.0.0.0:5066"]
early_dialogs_max = 3
calls_max = 50
[[trunk.peers]]
name = "lync"
side = "lync"
address = "tcp://med01.lync.example:5068"
networks = ["10.0.0.1"]
[[trunk.peers]]
name = "pbx1"
address = "tcp://pbx1.phones.example:5060"
networks = ["10.0.0.2"]
[[trunk.peers]]
name = "pbx2"
address = "tcp://pbx2.phones.example:5060"
networks = ["10.0.0.3"]
priority = 2
"#;

const SHOWN: [&str; 19] = [
    "Max-Forwards",
    "Require",
    "Supported",
    "RSeq",
    "RAck",
    "Session-Expires",
    "Min-SE",
    "Unsupported",
    "Retry-After",
    "Warning",
    "Replaces",
    "P-Asserted-Identity",
    "Privacy",
    "Event",
    "Subscription-State",
    "Reason",
    "Route",
    "Diversion",
    "History-Info",
];

/// Not shown, because most requests have them. Of responses, this concerns Supported alone.
const USUAL: [(&str, &str); 5] = [
    ("Max-Forwards", "70"),
    ("Max-Forwards", "69"),
    ("Supported", "replaces, timer, 100rel"),
    ("Session-Expires", "1800;refresher=uas"),
    ("Min-SE", "90"),
];

pub fn settings(more: &str) -> Settings {
    let text = CONFIG.replacen("[trunk]\n", &format!("[trunk]\n{more}\n"), 1);
    let config = lyncpin_config::examine(&text).config;
    let sip = &config.sip;
    let user_index = UserIndex::new([
        Appearance::new("sip:alice@contoso.com", "tel:+14255550101;ext=5101", "5101"),
        Appearance::new("sip:bob@contoso.com", "tel:+14255550202;ext=5202", "5202"),
    ])
    .expect("a good directory");
    let session_config = SessionConfig {
        contact: String::new(),
        sent_by: String::new(),
        via_transport: "TCP",
        product: "Lyncpin".into(),
        session_expires_s: sip.session_expires_s,
        min_se_s: sip.min_se_s,
        session_grace_s: 60,
        idle_expires_s: 90_000,
        keepalive_s: 0,
        event_wait_ms: 3_000,
        request_timeout_ms: 5_000,
        info_timeout_ms: 28_000,
        open_max: 16,
        systems: Default::default(),
        partitioned_systems: Default::default(),
        out_of_service_after_ms: 2_000,
        status_grace_ms: 120_000,
        cseq_tolerant: true,
        dial_plan: Arc::new(DialPlan::new(config.dial_plan.clone(), Vec::new(), Vec::new())),
        phone_context: "dialstring".into(),
        features: Arc::new(Features::standard()),
        switches: Vec::new(),
        user_index: Arc::new(user_index),
    };
    Settings {
        trunk: config.trunk,
        session_config: Arc::new(session_config),
        tcp: "gw.contoso.com:5066".into(),
        tls: String::new(),
    }
}

/// A message on its way, to the gateway or from it.
#[derive(Clone, Debug)]
pub struct Packet {
    pub peer: String,
    pub text: String,
    pub is_request: bool,
    pub sent_at: Timestamp,
}

pub struct Rig {
    pub settings: Settings,
    pub now: Timestamp,
    pub peers: Peers,
    pub calls: BTreeMap<String, Call>,
    pub phones: Vec<Phone>,
    /// Messages of the gateway that are not delivered yet.
    pub wire: VecDeque<Packet>,
    /// Reasons of ended calls.
    pub ended: Vec<&'static str>,
    pub transcript: String,
    /// Headers that the transcript shows in addition to [`SHOWN`].
    pub shown: Vec<String>,
    /// Every message of the gateway.
    pub sent: Vec<Packet>,
    /// The connection over which messages arrive.
    pub flow: FlowId,
    began: u32,
    /// The peer whose message is being handled.
    from: String,
    /// The gateway's tags in responses, in the order in which they appear.
    tags: Vec<String>,
}

impl Rig {
    pub fn new(more: &str) -> Self {
        Self {
            settings: settings(more),
            now: Timestamp(1_000_000),
            peers: Peers::default(),
            calls: BTreeMap::new(),
            phones: vec![
                Phone::new("lync", "med01.lync.example:5068", ";transport=tcp;ms-opaque=7a"),
                Phone::new("pbx1", "pbx1.phones.example:5060", ""),
                Phone::new("pbx2", "pbx2.phones.example:5060", ""),
            ],
            wire: VecDeque::new(),
            ended: Vec::new(),
            transcript: String::new(),
            shown: Vec::new(),
            sent: Vec::new(),
            flow: FlowId(7),
            began: 0,
            from: String::new(),
            tags: Vec::new(),
        }
    }

    pub fn phone(&mut self, peer: &str) -> &mut Phone {
        self.phones.iter_mut().find(|phone| phone.peer == peer).expect("one of the three")
    }

    pub fn set_dial_plan(&mut self, keys: &str) {
        let plan = lyncpin_config::examine(&format!("[dial_plan]\n{keys}")).config.dial_plan;
        let config =
            plan.rule.iter().zip(1..).map(|(rule, place)| Rule::new(place, rule).expect("a pattern")).collect();
        Arc::make_mut(&mut self.settings.session_config).dial_plan = Arc::new(DialPlan::new(plan, config, Vec::new()));
    }

    pub fn use_tls(&mut self, peer: &str) {
        let peer = self.settings.trunk.peers.iter_mut().find(|known| known.name == peer);
        peer.expect("one of the three").address.secure = true;
    }

    /// `account`: user and password, with a blank between them.
    pub fn set_account(&mut self, peer: &str, account: &str) {
        let (user, password) = account.split_once(' ').expect("user and password");
        self.peers.set_password(peer, lyncpin_config::Secret::new(password));
        let peer = self.settings.trunk.peers.iter_mut().find(|known| known.name == peer);
        peer.expect("one of the three").user = Some(user.to_owned());
    }

    fn call_with(&self, key: Option<Key>) -> Option<String> {
        let key = key?;
        self.calls.iter().find(|(_, call)| call.keys().contains(&key)).map(|(id, _)| id.clone())
    }

    /// The calls that claim a message.
    pub fn calls_of(&self, message: &Message) -> Vec<String> {
        let is_its =
            |call: &Call| key_of(message).is_some_and(|key| call.keys().contains(&key)) && call.claims(message);
        self.calls.iter().filter(|(_, call)| is_its(call)).map(|(id, _)| id.clone()).collect()
    }

    /// The gateway receives a message of this peer.
    pub fn receive(&mut self, peer: &str, text: &str) {
        let message =
            Message::parse(&Bytes::copy_from_slice(text.as_bytes())).unwrap_or_else(|why| panic!("{why}\n{text}"));
        message.check().unwrap_or_else(|why| panic!("the phones write good messages: {why}\n{text}"));
        peer.clone_into(&mut self.from);
        let flow = self.flow;
        if let Some(id) = self.calls_of(&message).pop() {
            let other = self.call_with(key_replaced(&message)).map(|id| self.calls[&id].clone());
            return self.step(&id, Input::Message { flow, message: Box::new(message) }, other.as_ref());
        }
        if !begins_call(&message) {
            if let Some(message) = stray(&message, true, &self.settings) {
                self.sends(peer, &message);
            }
            return;
        }
        self.began += 1;
        let id = format!("c{}", self.began);
        let other = self.call_with(key_replaced(&message)).map(|id| self.calls[&id].clone());
        let context = Context { now: self.now, settings: &self.settings, peers: &self.peers, other: other.as_ref() };
        match Call::begin(&id, peer, flow, &message, &context) {
            Begun::Refused(message) => self.sends(peer, &message),
            Begun::Call { call, effects } => {
                self.calls.insert(id.clone(), stored(&call));
                self.peers.began(self.now);
                self.carry_out(&id, effects);
            }
        }
    }

    pub fn step(&mut self, id: &str, input: Input, other: Option<&Call>) {
        let Some(mut call) = self.calls.remove(id) else { return };
        let context = Context { now: self.now, settings: &self.settings, peers: &self.peers, other };
        let effects = call.step(input, &context);
        self.calls.insert(id.to_owned(), stored(&call));
        self.carry_out(id, effects);
    }

    fn carry_out(&mut self, id: &str, effects: Vec<Effect>) {
        let count = effects.len();
        for (n, effect) in effects.into_iter().enumerate() {
            match effect {
                Effect::Request(outgoing) => {
                    assert!(outgoing.hop.host.ends_with(".example") && outgoing.hop.port > 0, "{:?}", outgoing.hop);
                    self.sends(&outgoing.peer, &outgoing.message);
                }
                Effect::Respond { peer, message, .. } => {
                    // Without a peer, the response goes back on the connection of its request.
                    let peer = if peer.is_empty() { self.from.clone() } else { peer };
                    self.sends(&peer, &message);
                }
                Effect::Tried { peer, is_good } => self.peers.tried(&peer, is_good, self.now),
                Effect::AnsweredInLync(AnsweredInLync { called, caller, .. }) => {
                    writeln!(self.transcript, "< answered in Lync: {caller} has called {called}").expect("written");
                }
                Effect::Note(note) => writeln!(self.transcript, "< note {}", note.name()).expect("written"),
                Effect::Ended(reason) => {
                    assert_eq!(n + 1, count, "nothing follows the end");
                    self.calls.remove(id);
                    self.ended.push(reason.name());
                    writeln!(self.transcript, "< ended: {}", reason.name()).expect("written");
                }
            }
        }
    }

    /// Each message must be good by the standards' own tables, and name nothing of the other side.
    fn sends(&mut self, peer: &str, message: &Message) {
        let text = String::from_utf8(message.to_bytes().to_vec()).expect("tests use text");
        let found = faults(&text);
        assert!(found.is_empty(), "{found:?} in\n{text}");
        let foreign =
            if peer == "lync" { &["phones.example"][..] } else { &["lync.example", "ms-", "epid", "gruu"][..] };
        let raw = Raw::read(&text);
        // A response repeats the headers of its request.
        if raw.status().is_none() {
            let leak = foreign.iter().find(|word| text.contains(**word));
            assert!(leak.is_none(), "{leak:?} leaks to {peer} in\n{text}");
        }
        let tag = if raw.status().is_some() { self.tag_number(raw.tag("To")) } else { String::new() };
        let mut line = format!("< {peer}: {} | {}", raw.start.trim_end_matches(" SIP/2.0"), raw.get("CSeq"));
        if !tag.is_empty() {
            write!(line, " | tag {tag}").expect("written");
        }
        if raw.start.starts_with("INVITE") && raw.tag("To").is_empty() {
            let from = raw.get("From").split(";tag=").next().unwrap_or_default().to_owned();
            write!(line, " | From: {from}").expect("written");
        }
        let is_usual =
            |name: &str, value: &str| USUAL.contains(&(name, value)) && (raw.status().is_none() || name == "Supported");
        for name in SHOWN.into_iter().chain(self.shown.clone().iter().map(String::as_str)) {
            for value in raw.all(name).filter(|value| !is_usual(name, value)) {
                let value = match name {
                    "Replaces" => self.phone(peer).dialog_named(value),
                    // Random (RFC 3261 §14.2).
                    "Retry-After" if value.parse::<u8>().is_ok_and(|wait_s| wait_s <= 10) => "0 to 10".to_owned(),
                    _ => value.to_owned(),
                };
                write!(line, " | {name}: {value}").expect("written");
            }
        }
        if !raw.body.is_empty() {
            write!(line, " || {}", raw.body.trim_end().replace("\r\n", "\\n")).expect("written");
        }
        writeln!(self.transcript, "{line}").expect("written");
        let (peer, is_request) = (peer.to_owned(), raw.status().is_none());
        let packet = Packet { peer, text, is_request, sent_at: self.now };
        self.sent.push(packet.clone());
        self.wire.push_back(packet);
    }

    /// `1` for the first tag that appears, and so on. `none`: the response belongs to no call.
    fn tag_number(&mut self, tag: &str) -> String {
        if tag.is_empty() || tag.starts_with("none") {
            return tag.get(..4).unwrap_or_default().to_owned();
        }
        let at = self.tags.iter().position(|known| known == tag).unwrap_or_else(|| {
            self.tags.push(tag.to_owned());
            self.tags.len() - 1
        });
        (at + 1).to_string()
    }

    /// Delivers everything, and what is answered to it.
    pub fn settle(&mut self) {
        while let Some(packet) = self.wire.pop_front() {
            for reply in self.phone(&packet.peer).receive(&packet.text) {
                self.receive(&packet.peer, &reply);
            }
        }
    }

    /// The next time at which a call has something to do.
    pub fn deadline(&self) -> Option<Timestamp> {
        self.calls.values().filter_map(Call::deadline).min()
    }

    pub fn tick(&mut self) {
        let ids: Vec<String> = self.calls.keys().cloned().collect();
        for id in ids {
            if self.calls.get(&id).and_then(Call::deadline).is_some_and(|at| at <= self.now) {
                self.step(&id, Input::Tick, None);
            }
        }
    }

    /// Time passes, and everything that becomes due on the way happens.
    pub fn wait(&mut self, ms: u64) {
        let end = self.now.after_ms(ms);
        while let Some(at) = self.deadline().filter(|at| *at <= end) {
            self.now = at.max(self.now);
            self.tick();
            self.settle();
        }
        self.now = end;
    }

    /// The node fails, with everything that is on its way.
    pub fn resume(&mut self) {
        self.wire.clear();
        let ids: Vec<String> = self.calls.keys().cloned().collect();
        for id in ids {
            self.step(&id, Input::Resume, None);
        }
    }
}

/// All that another node would have. The witness has the same record without the key, and must find no secret in it.
fn stored(call: &Call) -> Call {
    let keys = KeyRing::parse(&format!("{}=", "A".repeat(43))).expect("32 bytes in base64");
    let write = || serde_json::to_string(&call.clone().sealed(&keys)).expect("a record is JSON");
    let record = write();
    assert!(!record.contains("inline:") && !record.contains("Authorization:"), "{record}");
    assert_eq!(write(), record, "an unchanged call has an unchanged record");
    let mut stored: Call = serde_json::from_str(&record).expect("a record can be read");
    assert!(stored.unseal(&keys));
    assert_eq!(stored, *call, "the record has everything");
    stored
}
