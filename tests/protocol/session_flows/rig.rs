//! One session whose whole environment is controlled by a script.

use std::collections::{BTreeMap, VecDeque};
use std::fmt::Write;
use std::sync::Arc;

use bytes::Bytes;
use lyncpin_core::dialog::sign_in::{SignIn, sign_in};
use lyncpin_core::dialog::transaction::OpenRequest;
use lyncpin_core::people::user_index::{Appearance, UserIndex};
use lyncpin_core::session::command::{Command, CommandId, CommandResult};
use lyncpin_core::session::config::SessionConfig;
use lyncpin_core::session::control::Assignment;
use lyncpin_core::session::effect::{Effect, Note};
use lyncpin_core::session::input::{FlowId, Input, Retire};
use lyncpin_core::session::shown::ShownCall;
use lyncpin_core::session::{Batch, Context, OpenQueries, Session};
use lyncpin_cti::{LinkFailed, RequestId};
use lyncpin_protocol::csta::{
    CallInSnapshot, ConnectionId, DeviceRef, Event, EventBody, Features, LocalState, Outcome, PartyInSnapshot, Payload,
    decode, encode,
};
use lyncpin_protocol::id::{SessionId, Timestamp};
use lyncpin_protocol::sip::{Message, StartLine};

use super::notation::{ID, LINE, compact, event, expand, service};

const LYNC_2010: &str = "UCCAPI/4.0.7577.314 OC/4.0.7577.314 (Microsoft Lync 2010)";
const SHOWN_HEADERS: [&str; 15] = [
    "Contact",
    "Require",
    "Session-Expires",
    "Min-SE",
    "Unsupported",
    "Accept",
    "Accept-Encoding",
    "Supported",
    "Allow",
    "Retry-After",
    "Warning",
    "Route",
    "Record-Route",
    "Via",
    "To",
];

pub fn session_config() -> SessionConfig {
    let mut unlicensed = Appearance::new("sip:dave@contoso.com", "tel:+14255550404", "5404");
    unlicensed.licensed = false;
    let user_index = UserIndex::new([
        Appearance::new("sip:alice@contoso.com", LINE, "5101"),
        Appearance::new("sip:bob@contoso.com", "tel:+14255550202", "5202"),
        Appearance::new("sip:carol@contoso.com", "tel:+14255550303", "5303"),
        unlicensed,
        Appearance::new("sip:erin@contoso.com", "tel:+14255550505", "5505"),
        Appearance::new("sip:erin@contoso.com", "tel:+14255550506", "5506"),
    ])
    .expect("a good directory");
    SessionConfig {
        contact: "<sip:rccgw@rccgw.contoso.com:5065;transport=tls>".into(),
        sent_by: "rccgw.contoso.com:5065".into(),
        via_transport: "TLS",
        product: "Lyncpin".into(),
        session_expires_s: 1800,
        min_se_s: 90,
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
        dial_plan: Default::default(),
        phone_context: "dialstring".into(),
        features: Arc::new(Features::standard()),
        switches: Vec::new(),
        user_index: Arc::new(user_index),
    }
}

pub struct Rig {
    session_config: SessionConfig,
    now: Timestamp,
    session: Option<Session>,
    /// The session's stored record: all that remains after a restart.
    record: Vec<u8>,
    open_queries: OpenQueries,
    cseq: u32,
    /// Headers of each client request, unless its line sets another value; `-` removes one.
    client: Vec<(String, String)>,
    /// Headers of the gateway's messages that the transcript shows.
    show: Vec<String>,
    /// The transcript shows the notes about failed commands.
    shows_failures: bool,
    last: BTreeMap<String, Message>,
    /// Our last request, which the client may answer.
    last_sent: Option<Message>,
    /// The message sent with each of our CSeq numbers. A number is never used for two different messages.
    sent: BTreeMap<u32, Bytes>,
    hop: String,
    open: VecDeque<RequestId>,
    failed: Option<RequestId>,
    generation: u32,
    /// The user whose page sends the commands.
    sender: String,
    /// The link is up, but the session has not been notified yet.
    is_link_ahead: bool,
    /// `Some`: steps share commits, which take this many milliseconds.
    batching: Option<(Batch, u64)>,
    pub transcript: String,
}

impl Rig {
    pub fn new() -> Self {
        Self {
            session_config: session_config(),
            now: Timestamp(1_000_000),
            session: None,
            record: Vec::new(),
            open_queries: OpenQueries::default(),
            cseq: 0,
            client: Vec::new(),
            show: ["Unsupported", "Min-SE", "Accept", "Accept-Encoding", "Retry-After", "Warning", "Session-Expires"]
                .map(str::to_owned)
                .into(),
            shows_failures: false,
            last: BTreeMap::new(),
            last_sent: None,
            sent: BTreeMap::new(),
            hop: "contoso.com".into(),
            open: VecDeque::new(),
            failed: None,
            generation: 0,
            sender: "alice".into(),
            is_link_ahead: false,
            batching: None,
            transcript: String::new(),
        }
    }

    pub fn session(&self) -> &Session {
        self.session.as_ref().expect("signed in")
    }

    pub fn run(&mut self, line: &str) {
        let (verb, rest) = line.split_once(' ').unwrap_or((line, ""));
        let (verb, flow) = match verb.split_once('@') {
            Some((verb, flow)) => (verb, FlowId(flow.parse().expect("a flow's number"))),
            None => (verb, FlowId(1)),
        };
        match verb {
            "rule" => self.rule(rest),
            "client" => self.client = headers(rest),
            "show" => {
                self.show = rest.split(' ').map(str::to_owned).collect();
                assert!(self.show.iter().all(|name| SHOWN_HEADERS.contains(&name.as_str())), "{rest}");
            }
            "signed" => {
                for line in ["invite", "link up", "ack", "info MonitorStart(monitorObject(deviceObject=$line))"] {
                    self.run(line);
                }
                self.run("pbx monitor");
                self.run("pbx calls");
                self.transcript = "< signed in\n".into();
            }
            "watch" => {
                self.session = Session::watch(1, Assignment::Watched(phone_of("alice")), "cm1".into(), self.now);
            }
            "page" => self.open_page(),
            "assign" => self.assign(rest),
            "sender" => rest.clone_into(&mut self.sender),
            "command" => self.command(rest),
            "control" => self.control(),
            "shown" => self.shown_calls(),
            "cseq" => self.cseq = rest.parse::<u32>().expect("a number") - 1,
            "invite" => self.invite(flow, rest),
            "info" | "update" | "bye" | "options" | "cancel" => self.plain(flow, &verb.to_ascii_uppercase(), rest),
            "method" => {
                let (method, rest) = rest.split_once(' ').unwrap_or((rest, ""));
                self.plain(flow, method, rest);
            }
            "again" => {
                let message = self.last.get(&rest.to_ascii_uppercase()).expect("one came before").clone();
                self.arrives(flow, message);
            }
            "ack" => {
                self.cseq -= 1;
                self.plain(flow, "ACK", rest);
            }
            "answer" => self.answer(rest),
            "pbx" => self.pbx(rest),
            "later" => self.open.rotate_left(1),
            "late" => match decode(expand(rest).as_bytes()).expect("the script's XML is good").payload {
                Payload::Outcome(outcome) => {
                    let request_id = self.failed.expect("one failed before");
                    self.step(Input::Completed { request_id, result: Ok(outcome) });
                }
                other => panic!("not an outcome: {other:?}"),
            },
            "times" => {
                let (times, line) = rest.split_once(' ').expect("times N LINE");
                for n in 0..times.parse().expect("a number") {
                    self.run(&line.replace("{n}", &format!("{n}")));
                }
            }
            "lost" => self.fails(LinkFailed::Lost),
            "silent" => self.fails(LinkFailed::TimedOut),
            "unsent" => self.fails(LinkFailed::NotSent),
            "event" => {
                let xml = event(rest, &format!("x{}", self.generation));
                match decode(xml.as_bytes()).expect("the script's XML is good").payload {
                    Payload::Event(event) => self.step(Input::PbxEvent { event }),
                    other => panic!("not an event: {other:?}"),
                }
            }
            "stopped" => {
                let event = Event { xref: format!("x{}", self.generation), body: EventBody::MonitorStopped };
                self.step(Input::PbxEvent { event });
            }
            "link" if rest == "down" => self.step(Input::LinkDown),
            "link" if rest == "ahead" => self.is_link_ahead = true,
            "link" if rest == "silent" => self.session.as_mut().expect("signed in").set_link_silent(true),
            "link" => {
                self.session.iter_mut().for_each(|session| session.set_link_silent(false));
                self.open.clear();
                self.is_link_ahead = false;
                let few = || Features {
                    services: vec![("callControlServList".into(), vec!["makeCall".into()])],
                    events: vec![],
                };
                let features = rest.ends_with(" few").then(|| Arc::new(few()));
                self.step(Input::LinkUp { features });
            }
            "chosen" => {
                let (device, link) = rest.split_once(" over ").unwrap_or((rest, "cm1"));
                let present = self.session.as_ref().expect("signed in").appearance.clone();
                let appearance = Box::new(Appearance { device: device.into(), ..present });
                self.step(Input::Chosen { appearance, link: link.into() });
            }
            "missed" => self.step(Input::Missed),
            "undeliverable" => {
                let cseq = self.session().client.as_ref().expect("it has a client").dialog.local_cseq;
                self.step(Input::Undeliverable { cseq });
            }
            "reachable" => self.step(Input::Reachable),
            "flow" => self.step(Input::FlowLost),
            "retire" if rest == "superseded" => self.step(Input::Retire { why: Retire::Superseded }),
            "retire" => self.step(Input::Retire { why: Retire::Closed }),
            "wait" => self.wait(rest.parse().expect("milliseconds")),
            "resume" => self.resume(),
            "restart" => {
                let queries = self.open_queries.take();
                self.resume();
                for (flow, message) in queries {
                    self.step(Input::Request { flow, message });
                }
            }
            "failures" => self.shows_failures = true,
            "batches" => self.batching = Some((Batch::default(), rest.parse().expect("milliseconds"))),
            "commit" => self.commit(),
            "views" => self.views(),
            "recorded" => {
                let is_recorded = self.session.as_ref().expect("signed in").is_to_be_recorded();
                self.add_line(if is_recorded { "yes" } else { "no" });
            }
            "profile" => {
                let profile = self.session().client.as_ref().expect("it has a client").profile;
                self.add_line(&format!("profile {}", profile.name()));
            }
            other => panic!("unknown input `{other}`"),
        }
    }

    fn open_page(&mut self) {
        self.session = Session::watch(1, Assignment::SignedIn(phone_of("alice")), "cm1".into(), self.now);
        for line in [
            "link up",
            "pbx monitor",
            "pbx calls",
            "wait 0",
            "pbx GetDoNotDisturbResponse(doNotDisturbOn=false)",
            "pbx GetForwardingResponse(forwardingList)",
            "pbx GetMessageWaitingIndicatorResponse(messageWaitingOn=false)",
        ] {
            self.run(line);
        }
        assert!(self.session().is_ready() && self.open.is_empty(), "{}", self.transcript);
        self.transcript = "< ready\n".into();
    }

    fn assign(&mut self, rest: &str) {
        let assignment = match Vec::from_iter(rest.split(' '))[..] {
            ["signed-in", user] => Assignment::SignedIn(phone_of(user)),
            ["lent", user, ms] => {
                Assignment::Lent(phone_of(user), self.now.after_ms(ms.parse().expect("milliseconds")))
            }
            ["watched", user] => Assignment::Watched(phone_of(user)),
            ["unwanted"] => Assignment::Unwanted,
            _ => panic!("unknown assignment `{rest}`"),
        };
        self.step(Input::Assign(Box::new(assignment)));
    }

    fn command(&mut self, rest: &str) {
        let [id, ms, body] = Vec::from_iter(rest.splitn(3, ' '))[..] else { panic!("command ID MS BODY") };
        let id = CommandId(id.parse().expect("a number"));
        let deadline = self.now.after_ms(ms.parse().expect("milliseconds"));
        let command = Command { id, user: phone_of(&self.sender).sip, service: service(body), deadline, server: None };
        self.step(Input::Command(Box::new(command)));
    }

    fn control(&mut self) {
        let session = self.session();
        let loan = session.control.as_ref().and_then(|control| control.lent_until);
        let loan = loan.map(|until| format!(", lent until {} ms", until.0 - 1_000_000)).unwrap_or_default();
        self.add_line(&format!("{} of {}{loan}", session.client_name(), session.appearance.sip));
    }

    /// Reads the record, as every node does that draws the page.
    fn shown_calls(&mut self) {
        let session: Session = serde_json::from_slice(&self.record).expect("and reads back");
        let calls = session.shown_calls();
        if calls.is_empty() {
            self.add_line("no call");
        }
        for call in calls {
            self.add_line(&shown_call(&call));
        }
        if let Some(failed) = session.control.and_then(|control| control.failed) {
            self.add_line(&format!("last failed: {} to {}, {}", failed.id, failed.party, failed.cause));
        }
    }

    fn rule(&mut self, rest: &str) {
        let (name, value) = rest.split_once('=').expect("rule name=value");
        let number = || value.parse().expect("a number");
        match name {
            "keepalive_s" => self.session_config.keepalive_s = number(),
            "cseq_tolerant" => self.session_config.cseq_tolerant = value == "true",
            "directory" => {
                self.session_config.user_index = Arc::new(UserIndex::new([]).expect("an empty directory is valid"))
            }
            "chosen_device" => {
                let bob = Appearance::new("sip:bob@contoso.com", "tel:+14255550202", value);
                let alice = Appearance::new("sip:alice@contoso.com", LINE, "5101");
                self.session_config.user_index = Arc::new(UserIndex::new([alice, bob]).expect("a good directory"));
            }
            "partition" => {
                let mut alice = Appearance::new("sip:alice@contoso.com", LINE, "5101");
                alice.partition = Some(value.to_owned());
                self.session_config.user_index = Arc::new(UserIndex::new([alice]).expect("a good directory"));
                self.session_config.partitioned_systems = [None].into();
            }
            switch => {
                let mut switches = self.session_config.switches("");
                match switch {
                    "extra_clear_after_transfer" => switches.extra_clear_after_transfer = value == "true",
                    "service_initiated" => switches.service_initiated = value == "true",
                    "catch_up_events" => switches.catch_up_events = value == "true",
                    other => panic!("unknown rule `{other}`"),
                }
                self.session_config.switches = vec![(String::new(), switches)];
            }
        }
    }

    /// Parses `[Header: value | Header: value ||] [body]`.
    fn message(&mut self, method: &str, rest: &str) -> Message {
        let (extra, body) = match rest.split_once(" ||") {
            Some((extra, body)) => (extra, body.trim_start()),
            None if rest.contains(": ") => (rest, ""),
            None => ("", rest),
        };
        self.cseq += 1;
        let tag = self.session.as_ref().map(|session| format!(";tag={}", session.id)).unwrap_or_default();
        let mut message = Message::request(method, "sip:rccgw@rccgw.contoso.com");
        let mut fields = vec![
            ("Via".to_owned(), format!("SIP/2.0/TLS 10.0.0.10:58201;branch=z9hG4bK{method}{}", self.cseq)),
            ("Max-Forwards".into(), "69".into()),
            ("From".into(), "<sip:alice@contoso.com>;tag=9c41d7e2b0;epid=bd23d94254".into()),
            ("To".into(), format!("<sip:rccgw@rccgw.contoso.com>{tag}")),
            ("Call-ID".into(), "c7a1f0b2e4d94c6f8a35d1907be2c4aa".into()),
            ("CSeq".into(), format!("{} {method}", self.cseq)),
            ("User-Agent".into(), LYNC_2010.into()),
        ];
        if matches!(method, "INVITE" | "UPDATE") {
            fields.push(("Contact".into(), "<sip:alice@contoso.com;opaque=user:epid:Qx3m;gruu>".into()));
            fields.push(("Supported".into(), "timer".into()));
        }
        let body = if body == "none" { "" } else { body };
        if !body.is_empty() {
            fields.push(("Content-Type".into(), "application/csta+xml".into()));
            fields.push(("Content-Disposition".into(), "signal;handling=required".into()));
        }
        let refresh = matches!(method, "INVITE" | "UPDATE");
        let standing = self.client.iter().filter(|(name, _)| refresh || !is_refresh_only(name)).cloned();
        for (name, value) in standing.chain(headers(extra)) {
            match fields.iter_mut().find(|(known, _)| known.eq_ignore_ascii_case(&name)) {
                Some(field) => field.1 = value,
                None => fields.push((name, value)),
            }
        }
        for (name, value) in fields.iter().filter(|(_, value)| value != "-") {
            for value in value.split(" && ") {
                message.headers.push(name, value);
            }
        }
        message.body = Bytes::from(expand(body));
        message
    }

    fn plain(&mut self, flow: FlowId, method: &str, rest: &str) {
        let request = self.message(method, rest);
        self.last.insert(method.to_owned(), request.clone());
        self.arrives(flow, request);
    }

    fn invite(&mut self, flow: FlowId, rest: &str) {
        let asks_nothing = rest.is_empty() || (rest.contains(": ") && !rest.contains("||"));
        let status =
            if asks_nothing { "|| RequestSystemStatus(extensions(privateData(private(line=$line))))" } else { "" };
        let rest =
            if rest.is_empty() { status[3..].to_owned() } else { format!("{rest} {status}").trim_end().to_owned() };
        let invite = self.message("INVITE", &rest);
        self.last.insert("INVITE".into(), invite.clone());
        if self.session.is_some() {
            return self.arrives(flow, invite);
        }
        let invite = Message::parse(&invite.to_bytes()).expect("the rig writes good SIP");
        let open = OpenRequest::of(flow, &invite).expect("a good INVITE");
        let cx = Context { config: &self.session_config, now: self.now };
        match sign_in(cx, SessionId::new(ID), flow, &invite, &open, |_| None, |_| Some("cm1".to_owned())) {
            SignIn::Welcome { session, effects } => {
                self.record = serde_json::to_vec(&session).expect("a record is JSON");
                self.session = Some(*session);
                self.add_effects(effects);
            }
            SignIn::Refused { response, refusal, .. } => {
                self.add_effects(vec![Effect::Respond { flow, message: response, others: Vec::new() }]);
                if let Some(refusal) = refusal {
                    self.add_line(&format!("refused {refusal}"));
                }
            }
        }
    }

    fn arrives(&mut self, flow: FlowId, message: Message) {
        // Converted to bytes and parsed again, as on a real connection.
        let message = Message::parse(&message.to_bytes()).expect("the rig writes good SIP");
        self.step(Input::Request { flow, message: Box::new(message) });
    }

    fn answer(&mut self, rest: &str) {
        let (status, extra) = rest.split_once(' ').unwrap_or((rest, ""));
        let (status, cseq) = status.split_once('/').unwrap_or((status, ""));
        let mut request = self.last_sent.clone().expect("a request of ours went out");
        if !cseq.is_empty() {
            let number = cseq.parse().expect("a CSeq of ours");
            request = Message::parse(&self.sent[&number]).expect("we write good SIP");
        }
        let mut response = Message::reply_to(&request, status.parse().expect("a status"), "Whatever");
        for (name, value) in headers(extra) {
            for value in value.split(" && ") {
                response.headers.push(&name, value);
            }
        }
        self.step(Input::Response { message: Box::new(response) });
    }

    fn pbx(&mut self, rest: &str) {
        let (verb, words) = rest.split_once(' ').unwrap_or((rest, ""));
        let pairs: Vec<(&str, &str)> = words.split(' ').filter_map(|word| word.split_once('=')).collect();
        // `-`: the snapshot omits this state.
        let stated = |word: &str| (word != "-").then(|| state_of(word));
        let outcome = match verb {
            "monitor" => {
                self.generation += 1;
                Outcome::MonitorStart { xref: format!("x{}", self.generation), existing_calls: None }
            }
            "calls" => {
                let of = |(call, state): &(&str, &str)| CallInSnapshot {
                    connection: ConnectionId::new(*call, "5101"),
                    states: state.split(',').filter_map(stated).collect(),
                };
                Outcome::SnapshotDevice { calls: pairs.iter().map(of).collect(), service_xref: None }
            }
            "call" => {
                let named = |name: &str| pairs.iter().find(|pair| pair.0 == name).map(|pair| pair.1);
                let is_party = |pair: &&(&str, &str)| !matches!(pair.0, "calling" | "called" | "correlator");
                let party = |(device, state): &(&str, &str)| PartyInSnapshot {
                    device: if device.starts_with('?') { DeviceRef::NotKnown } else { DeviceRef::device(*device) },
                    connection: ConnectionId::new("", device.trim_start_matches('?')),
                    state: stated(state),
                };
                Outcome::SnapshotCall {
                    parties: pairs.iter().filter(is_party).map(party).collect(),
                    calling: named("calling").map(DeviceRef::device),
                    called: named("called").map(DeviceRef::device),
                    correlator: named("correlator").map(str::to_owned),
                }
            }
            _ => match decode(expand(rest).as_bytes()).expect("the script's XML is good").payload {
                Payload::Outcome(outcome) => outcome,
                other => panic!("not an outcome: {other:?}"),
            },
        };
        let request_id = self.open.pop_front().expect("a service is open");
        self.step(Input::Completed { request_id, result: Ok(outcome) });
    }

    fn fails(&mut self, why: LinkFailed) {
        let request_id = self.open.pop_front().expect("a service is open");
        self.failed = Some(request_id);
        self.step(Input::Completed { request_id, result: Err(why) });
    }

    fn step(&mut self, input: Input) {
        let Some(session) = &mut self.session else { return };
        if let Some((batch, commit_ms)) = &mut self.batching {
            batch.step(session, Context { config: &self.session_config, now: self.now }, input, *commit_ms);
            assert_eq!(session.check_invariants(&batch.effects), Ok(()), "after\n{}", self.transcript);
            if batch.is_closed() {
                self.commit();
            }
            return;
        }
        let before = serde_json::to_value(&*session).expect("a record is JSON");
        let is_keepalive = matches!(input, Input::Tick | Input::Response { .. });
        let request = match &input {
            Input::Request { flow, message } => Some((*flow, message.clone())),
            _ => None,
        };
        let effects = session.step(Context { config: &self.session_config, now: self.now }, input);
        assert_eq!(session.check_invariants(&effects), Ok(()), "after\n{}", self.transcript);
        self.open_queries.update(session, request);
        let record = serde_json::to_value(&*session).expect("a record is JSON");
        let again: Session = serde_json::from_value(record.clone()).expect("and reads back");
        assert_eq!(serde_json::to_value(&again).expect("JSON"), record);
        match session.is_to_be_recorded() {
            true => self.record = serde_json::to_vec(&*session).expect("JSON"),
            false => assert!(is_keepalive || record == before, "a change that is not recorded"),
        }
        self.add_effects(effects);
    }

    fn commit(&mut self) {
        let batch = std::mem::take(&mut self.batching.as_mut().expect("after `batches`").0);
        let session = self.session.as_mut().expect("signed in");
        if session.is_to_be_recorded() {
            self.record = serde_json::to_vec(&*session).expect("JSON");
            let calls = calls_of(session);
            let delay_ms = if batch.is_closed() { 0 } else { batch.due().expect("it has a step").ms_from(self.now) };
            self.add_line(&format!("commit after {delay_ms} ms: {calls}"));
        }
        self.add_effects(batch.effects);
    }

    fn wait(&mut self, ms: u64) {
        let end = self.now.after_ms(ms);
        while let Some(deadline) = self.session.as_ref().map(Session::deadline).filter(|deadline| *deadline <= end) {
            self.now = self.now.max(deadline);
            if self.is_link_ahead {
                let cx = Context { config: &self.session_config, now: self.now };
                self.session.as_mut().expect("signed in").awaits_its_turn(cx);
                if self.session.as_ref().is_some_and(|session| session.deadline() > self.now) {
                    continue;
                }
            }
            self.add_line(&format!("at {} ms", self.now.0 - 1_000_000));
            self.step(Input::Tick);
        }
        self.now = end;
    }

    fn resume(&mut self) {
        let mut session: Session = serde_json::from_slice(&self.record).expect("and reads back");
        self.open.clear();
        self.batching = None;
        self.open_queries = OpenQueries::default();
        session.begin_as_recorded();
        let effects = session.resume(Context { config: &self.session_config, now: self.now });
        assert_eq!(session.check_invariants(&effects), Ok(()), "after\n{}", self.transcript);
        self.session = Some(session);
        self.add_effects(effects);
    }

    fn views(&mut self) {
        let session = self.session.as_ref().expect("signed in");
        let agree =
            if session.client.iter().all(|client| client.reported_calls == session.calls) { "agree" } else { "differ" };
        let line = format!("views {agree}: {}", calls_of(session));
        self.add_line(&line);
    }

    fn add_line(&mut self, line: &str) {
        writeln!(self.transcript, "< {line}").expect("a string takes it");
    }

    fn add_effects(&mut self, effects: Vec<Effect>) {
        for effect in effects {
            let line = match effect {
                Effect::Respond { flow, message, others } => {
                    let others = others.into_iter().map(|(flow, _)| flow);
                    let flows: Vec<_> = std::iter::once(flow).chain(others).map(|flow| flow.0.to_string()).collect();
                    let place = if flows == ["1"] { String::new() } else { format!(" (flow {})", flows.join(", ")) };
                    format!("{}{place}", self.shown(&message))
                }
                Effect::Send { message, next_hop } => {
                    let cseq = message.headers.cseq().expect("ours").number;
                    let bytes = message.to_bytes();
                    let earlier = self.sent.insert(cseq, bytes.clone());
                    let again = match earlier {
                        Some(earlier) => {
                            assert_eq!(earlier, bytes, "one CSeq, two messages");
                            " (again, byte for byte)"
                        }
                        None => "",
                    };
                    let hop = if next_hop.host == self.hop {
                        String::new()
                    } else {
                        self.hop.clone_from(&next_hop.host);
                        format!(" via {}:{}", next_hop.host, next_hop.port)
                    };
                    let line = format!("{}{again}{hop}", self.shown(&message));
                    self.last_sent = Some(message);
                    line
                }
                Effect::Invoke { request_id, service, .. } => {
                    self.open.push_back(request_id);
                    format!("pbx {}", compact(&encode(&Payload::Service(service), "")))
                }
                Effect::Answer { id, result } => format!("command {}: {}", id.0, shown_result(result)),
                Effect::Recovered => continue,
                Effect::HasCalls(_) => continue,
                Effect::PhoneChanged { former, former_link } => {
                    format!("phone changed, was {} over {former_link}", former.device)
                }
                Effect::Note(Note::CommandFailed { .. }) if !self.shows_failures => continue,
                Effect::Note(Note::CommandFailed { service, error }) => format!("failed {} {error:?}", service.name()),
                Effect::Note(note) => format!("note {}", note.name()),
                Effect::End(reason) => {
                    self.session = None;
                    format!("end {}", reason.name())
                }
            };
            self.add_line(&line);
        }
    }

    /// A message as a transcript shows it: its start line, the requested headers, and the body.
    fn shown(&self, message: &Message) -> String {
        let mut line = match &message.start {
            StartLine::Request { method, uri } => {
                let cseq = message.headers.cseq().expect("ours").number;
                let to = if *uri == "sip:alice@contoso.com;opaque=user:epid:Qx3m;gruu" {
                    String::new()
                } else {
                    format!(" {uri}")
                };
                format!("{method} {cseq}{to}")
            }
            StartLine::Response { status, .. } => {
                format!("{status} {}", message.headers.get("CSeq").unwrap_or_default())
            }
        };
        for name in &self.show {
            for value in message.headers.fields(name) {
                write!(line, " | {name}: {value}").expect("a string takes it");
            }
        }
        if !message.body.is_empty() {
            write!(line, " {}", compact(&message.body)).expect("a string takes it");
        }
        line
    }
}

/// Alice's phone, which Bob shares.
pub fn phone_of(user: &str) -> Appearance {
    Appearance::new(format!("sip:{user}@contoso.com"), LINE, "5101")
}

fn shown_result(result: CommandResult) -> String {
    match result {
        CommandResult::Done { call: Some(call) } => format!("Done, call {call}"),
        CommandResult::Done { call: None } => "Done".to_owned(),
        CommandResult::Refused(failure) => compact(&encode(&Payload::Outcome(Outcome::Failed(failure)), "")),
        other => format!("{other:?}"),
    }
}

fn shown_call(call: &ShownCall) -> String {
    let ShownCall { id, phase, is_outgoing, party, others, began, held_at, failure, typed, consults_for } = call;
    let direction = if *is_outgoing { "to" } else { "from" };
    let parts = [
        Some(format!("{id} {phase:?} {direction} `{party}` since {} ms", began.0 - 1_000_000)),
        (*others != 1).then(|| format!("{others} others")),
        held_at.map(|at| format!("held at {} ms", at.0 - 1_000_000)),
        failure.as_ref().map(|cause| format!("cause {cause}")),
        typed.as_ref().map(|number| format!("typed {number}")),
        consults_for.as_ref().map(|held| format!("consults for {held}")),
    ];
    Vec::from_iter(parts.into_iter().flatten()).join(", ")
}

fn calls_of(session: &Session) -> String {
    let calls: Vec<String> = session.calls.0.iter().map(|(id, call)| format!("{id}={}", call.local.as_str())).collect();
    if calls.is_empty() { "no call".to_owned() } else { calls.join(" ") }
}

fn is_refresh_only(name: &str) -> bool {
    ["Contact", "Supported", "Session-Expires", "Min-SE", "Record-Route", "Allow", "P-Asserted-Identity"]
        .iter()
        .any(|only| only.eq_ignore_ascii_case(name))
}

fn headers(text: &str) -> Vec<(String, String)> {
    let parts = text.split(" | ").filter(|part| !part.is_empty());
    parts
        .map(|part| {
            let (name, value) = part.split_once(": ").unwrap_or_else(|| panic!("`{part}` is no header"));
            (name.to_owned(), value.to_owned())
        })
        .collect()
}

fn state_of(text: &str) -> LocalState {
    serde_json::from_value(text.into()).unwrap_or_else(|_| panic!("{text} is no state"))
}
