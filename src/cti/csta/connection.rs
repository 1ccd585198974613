//! The layer that all CSTA XML/TCP drivers share. It reads frames, classifies documents and matches answers
//! to requests.

use std::collections::{BTreeSet, HashMap};

use lyncpin_core::call_records::whole_call::FrontDesk;
use lyncpin_core::link::{InvokeId, SystemStatus, Unreadable};
use lyncpin_protocol::csta::{self, ED3, Event, Namespace, Outcome, Payload, Service, XmlError};
use lyncpin_protocol::id::Timestamp;

use super::app_session::{self, AppSession};
use super::frame::{self, EVENT_ID, Frame, FrameReader, REQUEST_ID_MAX, REQUEST_ID_MIN};
use super::lab_front_desk;
use crate::{EncodeError, LinkBroken, UNREADABLE_IN_A_ROW_MAX};

/// The purpose of one of our open requests.
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum RequestKind {
    Login,
    ResetTimer,
    Logout,
    Status,
    Service(InvokeId),
    /// The answer is ignored. The entry exists so that it is recognized as an answer.
    Aside,
    /// Registration for reports of the state of the switch.
    Register,
    DeviceId {
        device: String,
    },
}

/// One classified document.
#[derive(Debug, PartialEq)]
pub(crate) enum Decoded {
    Answer { purpose: RequestKind, content: Content },
    Service { invoke: u16, service: Service },
    Event(Event),
    EventUnreadable { xref: Option<String>, error: Unreadable },
    Terminated,
    FrontDesk(FrontDesk),
    Noise,
}

/// A received document, classified for the driver.
#[derive(Debug, PartialEq)]
pub(crate) enum Content {
    Outcome(Outcome),
    Session(AppSession),
    /// A document that only one driver uses.
    Other(Vec<u8>),
    Unreadable(Unreadable),
}

/// State of one connection.
#[derive(Debug)]
pub(crate) struct Connection {
    frames: FrameReader,
    pub(crate) invokes: InvokeTable<RequestKind>,
    pub(super) status: StatusReader,
    unreadable_in_a_row: u32,
    namespace: Namespace,
}

impl Default for Connection {
    fn default() -> Self {
        Self {
            frames: FrameReader::default(),
            invokes: InvokeTable::default(),
            status: StatusReader::default(),
            unreadable_in_a_row: 0,
            namespace: csta::namespace(ED3),
        }
    }
}

impl Connection {
    /// Uses the granted protocol version as the namespace of CSTA if it is a URL. Some servers grant `3.0`,
    /// others nothing.
    pub(crate) fn granted(&mut self, protocol_version: &str) {
        if protocol_version.contains("://") {
            self.namespace = csta::namespace(protocol_version);
        }
    }

    pub(crate) fn namespace(&self) -> &Namespace {
        &self.namespace
    }

    pub(crate) fn request(
        &mut self,
        purpose: RequestKind,
        body: &[u8],
        now: Timestamp,
    ) -> Result<Vec<u8>, EncodeError> {
        let invoke = self.invokes.open(purpose, now)?;
        match frame::encode(invoke, body) {
            Ok(bytes) => Ok(bytes),
            Err(too_long) => {
                // Nothing is sent, so no answer would free the invoke id.
                self.invokes.answered(invoke);
                Err(EncodeError::TooLong(too_long))
            }
        }
    }

    pub(crate) fn send_request(
        &mut self,
        purpose: RequestKind,
        service: Service,
        now: Timestamp,
    ) -> Result<Vec<u8>, EncodeError> {
        let body = csta::encode(&Payload::Service(service), &self.namespace);
        self.request(purpose, &body, now)
    }

    pub(crate) fn answer(&self, invoke: u16, outcome: Outcome) -> Result<Vec<u8>, EncodeError> {
        Ok(frame::encode(invoke, &csta::encode(&Payload::Outcome(outcome), &self.namespace))?)
    }

    pub(crate) fn read(&mut self, bytes: &[u8]) -> Result<Vec<Decoded>, LinkBroken> {
        let frames = self.frames(bytes)?;
        frames.into_iter().map(|frame| self.sort(frame)).collect()
    }

    /// Returns the frames for [`Connection::sort`]. A driver that sends requests in between sorts one frame at a
    /// time. Then it makes no difference whether frames arrived together.
    pub(crate) fn frames(&mut self, bytes: &[u8]) -> Result<Vec<Frame>, LinkBroken> {
        Ok(self.frames.received(bytes)?)
    }

    /// Classifies a document by its content, not by its invoke id. A PBX may use our ids for its own requests.
    pub(crate) fn sort(&mut self, frame: Frame) -> Result<Decoded, LinkBroken> {
        let invoke = frame.invoke;
        let payload = match csta::decode(&frame.body) {
            Ok(document) => document.payload.sent_by_switch(),
            Err(error) => return self.unreadable(&frame, &error),
        };
        self.unreadable_in_a_row = 0;
        Ok(match payload {
            Payload::Event(event) => Decoded::Event(event),
            Payload::Service(service) => Decoded::Service { invoke, service },
            Payload::Outcome(outcome) => self.answered(invoke, Content::Outcome(outcome)),
            Payload::Unknown { root } if root == lab_front_desk::ROOT => {
                lab_front_desk::read(&frame.body).map_or(Decoded::Noise, Decoded::FrontDesk)
            }
            Payload::Unknown { root } if root == "UnreadableJtapi" => unreadable_at_cisco(&frame.body),
            Payload::Unknown { root } => match app_session::read(&frame.body) {
                Ok(Some(AppSession::Terminated { .. })) => Decoded::Terminated,
                Ok(Some(document)) if document.is_response() => self.answered(invoke, Content::Session(document)),
                Ok(None) if root.ends_with("Response") => self.answered(invoke, Content::Other(frame.body)),
                Ok(_) | Err(_) => Decoded::Noise,
            },
        })
    }

    fn answered(&mut self, invoke: u16, content: Content) -> Decoded {
        match self.invokes.answered(invoke) {
            Some(purpose) => Decoded::Answer { purpose, content },
            None => Decoded::Noise,
        }
    }

    /// The frame was valid, so the connection continues. But the session that waits for this document must
    /// learn that it is lost.
    fn unreadable(&mut self, frame: &Frame, error: &XmlError) -> Result<Decoded, LinkBroken> {
        let root = error.as_bad_parameter().map(|(root, _)| root);
        let unreadable = Unreadable { why: error.to_string().into(), is_well_formed: root.is_some() };
        self.unreadable_in_a_row = if unreadable.is_well_formed { 0 } else { self.unreadable_in_a_row + 1 };
        if self.unreadable_in_a_row >= UNREADABLE_IN_A_ROW_MAX {
            return Err(LinkBroken::Unreadable);
        }

        let xref = text_of(&frame.body, "monitorCrossRefID");
        Ok(match root {
            Some("SystemStatus") => Decoded::Service {
                invoke: frame.invoke,
                service: Service::SystemStatus { system_status: String::new() },
            },
            Some(root) if root.ends_with("Response") => self.answered(frame.invoke, Content::Unreadable(unreadable)),
            Some(root) if root.ends_with("Event") => Decoded::EventUnreadable { xref, error: unreadable },
            Some(_) => Decoded::Noise,
            None if frame.invoke == EVENT_ID => Decoded::EventUnreadable { xref, error: unreadable },
            None => match self.answered(frame.invoke, Content::Unreadable(unreadable.clone())) {
                Decoded::Noise => Decoded::EventUnreadable { xref, error: unreadable },
                answer => answer,
            },
        })
    }
}

/// The Cisco connector's report of an event of its library that it cannot read. It then closes the connection.
fn unreadable_at_cisco(body: &[u8]) -> Decoded {
    let [event, exception] = ["libraryEvent", "exceptionClass"].map(|name| text_of(body, name).unwrap_or_default());
    let why = format!("the Cisco connector cannot read {event}: {exception}").into();
    Decoded::EventUnreadable { xref: None, error: Unreadable { why, is_well_formed: true } }
}

/// The text of the first element with this local name in a document that is not valid XML; `None` above 64 bytes.
fn text_of(body: &[u8], name: &str) -> Option<String> {
    let text = String::from_utf8_lossy(body);
    let (_, rest) = text.split_once(&format!("{name}>"))?;
    let (value, _) = rest.split_once('<')?;
    let value = value.trim();
    if value.is_empty() || value.len() > 64 {
        return None;
    }
    Some(value.to_owned())
}

// Invoke ids of our own requests on one connection.

/// How long the id of an abandoned request is not reused. A late answer within this time matches no other
/// request. Later answers are not expected: this time is many heartbeat intervals long.
pub(crate) const QUARANTINE_MS: u64 = 600_000;

/// Every id is in use or in quarantine; the service was not sent.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("all invoke ids of the connection are in use")]
pub struct InvokeTableFull;

/// The purpose of each open request, by invoke id. Ids are assigned in a circle, so a free one is reused as
/// late as possible. Each connection has its own table.
#[derive(Debug)]
pub struct InvokeTable<P> {
    next: u16,
    open: HashMap<u16, P>,
    /// Abandoned ids, and when each is free again.
    quarantine: HashMap<u16, Timestamp>,
    /// The abandoned ids by the time when each is free again, earliest first.
    releases: BTreeSet<(Timestamp, u16)>,
}

impl<P> Default for InvokeTable<P> {
    fn default() -> Self {
        Self { next: REQUEST_ID_MIN, open: HashMap::new(), quarantine: HashMap::new(), releases: BTreeSet::new() }
    }
}

impl<P> InvokeTable<P> {
    pub(crate) fn open(&mut self, purpose: P, now: Timestamp) -> Result<u16, InvokeTableFull> {
        while let Some((_, invoke)) = self.releases.first().copied().filter(|(until, _)| *until <= now) {
            self.release(invoke);
        }
        for _ in REQUEST_ID_MIN..=REQUEST_ID_MAX {
            let invoke = self.next;
            self.next = if invoke == REQUEST_ID_MAX { REQUEST_ID_MIN } else { invoke + 1 };
            if !self.open.contains_key(&invoke) && !self.quarantine.contains_key(&invoke) {
                self.open.insert(invoke, purpose);
                return Ok(invoke);
            }
        }
        Err(InvokeTableFull)
    }

    /// Returns the purpose of the request that was answered; `None` if it was abandoned or never existed. A
    /// late answer ends the quarantine of its id. A PBX may answer twice, but not minutes apart.
    pub(crate) fn answered(&mut self, invoke: u16) -> Option<P> {
        self.release(invoke);
        self.open.remove(&invoke)
    }

    /// Gives up the matching requests and puts their ids into quarantine.
    pub(crate) fn abandon(&mut self, now: Timestamp, is_meant: impl Fn(&P) -> bool) {
        let until = now.after_ms(QUARANTINE_MS);
        let mut meant: Vec<u16> =
            self.open.iter().filter(|(_, purpose)| is_meant(purpose)).map(|(invoke, _)| *invoke).collect();
        meant.sort_unstable();
        for invoke in meant {
            self.open.remove(&invoke);
            self.quarantine.insert(invoke, until);
            self.releases.insert((until, invoke));
        }
    }

    fn release(&mut self, invoke: u16) {
        if let Some(until) = self.quarantine.remove(&invoke) {
            self.releases.remove(&(until, invoke));
        }
    }

    #[cfg(test)]
    pub(crate) fn open_count(&self) -> usize {
        self.open.len()
    }
}

// Reads the system status of one connection (ECMA-269 §12.2.25). Two values depend on what came before:
//
// * `enabled` means that no monitor exists. As a greeting it is harmless. If monitors were granted, the phone system has
//   restarted, so the link must connect again and renew them.
// * During `partiallyDisabled` some monitors send no events. When it ends, the sessions must take snapshots.
//
// A value that the standard lacks does not mean "out of service".

const ENABLED: &str = "enabled";
const PARTIALLY_DISABLED: &str = "partiallyDisabled";

/// What a connection must remember to understand the next status.
#[derive(Debug, Default)]
pub(crate) struct StatusReader {
    last: Option<String>,
    has_granted_monitors: bool,
}

impl StatusReader {
    pub(crate) fn monitor_granted(&mut self) {
        self.has_granted_monitors = true;
    }

    /// A status that the phone system has sent by itself.
    pub(crate) fn report(&mut self, name: &str) -> SystemStatus {
        self.read(name, name == ENABLED)
    }

    /// The answer to RequestSystemStatus. A system may repeat `enabled` in every answer, so only a change is a restart.
    pub(crate) fn answer(&mut self, name: &str) -> SystemStatus {
        let has_changed = self.last.as_deref().is_some_and(|last| last != name);
        self.read(name, name == ENABLED && has_changed)
    }

    fn read(&mut self, name: &str, has_restarted: bool) -> SystemStatus {
        let last = self.last.replace(name.to_owned());
        if has_restarted && self.has_granted_monitors {
            return SystemStatus::Unusable;
        }
        let status = SystemStatus::named(name).unwrap_or(SystemStatus::Usable);
        let is_whole_again = last.as_deref() == Some(PARTIALLY_DISABLED) && name != PARTIALLY_DISABLED;
        if status == SystemStatus::Usable && is_whole_again { SystemStatus::Lossy } else { status }
    }
}

#[cfg(test)]
mod tests {
    use lyncpin_core::link::SystemStatus::{Lossy, Unusable, Usable};
    use lyncpin_protocol::csta::EventBody;

    use super::*;

    fn framed(invoke: u16, body: &str) -> Vec<u8> {
        frame::encode(invoke, body.as_bytes()).unwrap()
    }

    #[test]
    fn a_request_of_the_pbx_with_the_number_of_ours_is_not_our_answer() {
        let mut connection = Connection::default();
        connection
            .send_request(RequestKind::Status, Service::RequestSystemStatus { line: None }, Timestamp(0))
            .unwrap();
        let bytes = framed(1, "<SystemStatus><systemStatus>normal</systemStatus></SystemStatus>");
        let service = Service::SystemStatus { system_status: "normal".into() };
        assert_eq!(connection.read(&bytes).unwrap(), [Decoded::Service { invoke: 1, service }]);
        assert_eq!(connection.invokes.open_count(), 1);
    }

    #[test]
    fn an_event_is_an_event_whatever_its_number() {
        let body = "<MonitorStop><monitorCrossRefID>0</monitorCrossRefID></MonitorStop>";
        let event = Event { xref: "0".into(), body: EventBody::MonitorStopped };
        for invoke in [9999, 3] {
            assert_eq!(Connection::default().read(&framed(invoke, body)).unwrap(), [Decoded::Event(event.clone())]);
        }
    }

    #[test]
    fn an_unreadable_event_names_its_monitor_and_an_unreadable_answer_its_request() {
        let mut connection = Connection::default();
        let torn = "<DeliveredEvent><monitorCrossRefID>17</monitorCrossRefID><connection>";
        let [Decoded::EventUnreadable { xref: Some(xref), error }] = &connection.read(&framed(9999, torn)).unwrap()[..]
        else {
            panic!("not an event")
        };
        assert_eq!((xref.as_str(), error.is_well_formed), ("17", false));
        connection.send_request(RequestKind::Service(InvokeId(5)), Service::SystemRegister, Timestamp(0)).unwrap();
        let read = connection.read(&framed(1, "<MakeCallResponse>")).unwrap();
        let [Decoded::Answer { purpose: RequestKind::Service(InvokeId(5)), content: Content::Unreadable(_) }] =
            &read[..]
        else {
            panic!("{read:?}")
        };
    }

    #[test]
    fn a_request_of_the_pbx_that_lacks_an_element_is_not_our_answer() {
        let mut connection = Connection::default();
        connection.send_request(RequestKind::Service(InvokeId(5)), Service::SystemRegister, Timestamp(0)).unwrap();
        let service = Service::SystemStatus { system_status: String::new() };
        assert_eq!(connection.read(&framed(1, "<SystemStatus/>")).unwrap(), [Decoded::Service { invoke: 1, service }]);
        assert_eq!(connection.invokes.open_count(), 1);
    }

    #[test]
    fn a_peer_that_sends_only_invalid_documents_is_dropped() {
        let mut connection = Connection::default();
        for _ in 1..UNREADABLE_IN_A_ROW_MAX {
            assert!(matches!(
                connection.read(&framed(4, "hello")).unwrap()[..],
                [Decoded::EventUnreadable { xref: None, .. }]
            ));
        }
        assert_eq!(connection.read(&framed(4, "hello")), Err(LinkBroken::Unreadable));
    }

    #[test]
    fn the_granted_protocol_is_the_namespace_if_it_is_one() {
        let mut connection = Connection::default();
        connection.granted("3.0");
        assert_eq!(&**connection.namespace(), ED3);
        connection.granted("http://example/ed3/priv5");
        assert_eq!(&**connection.namespace(), "http://example/ed3/priv5");
    }

    #[test]
    fn numbers_run_from_1_to_9998_and_round() {
        let mut table = InvokeTable::default();
        for number in 1..=9998u16 {
            assert_eq!(table.open(number, Timestamp(0)), Ok(number));
            assert_eq!(table.answered(number), Some(number));
        }
        assert_eq!(table.open(0, Timestamp(0)), Ok(1));
    }

    #[test]
    fn an_answer_finds_its_request_once() {
        let mut table = InvokeTable::default();
        let invoke = table.open("make call", Timestamp(0)).unwrap();
        assert_eq!(table.answered(invoke), Some("make call"));
        assert_eq!(table.answered(invoke), None);
    }

    #[test]
    fn the_number_of_an_abandoned_request_is_not_reused_while_its_answer_may_come() {
        let mut table = InvokeTable::default();
        let invoke = table.open("late", Timestamp(0)).unwrap();
        table.abandon(Timestamp(0), |purpose| *purpose == "late");
        assert_eq!(table.answered(invoke), None);

        let invoke = table.open("never", Timestamp(0)).unwrap();
        table.abandon(Timestamp(0), |purpose| *purpose == "never");
        for _ in 0..9997 {
            assert_ne!(table.open("other", Timestamp(QUARANTINE_MS - 1)).unwrap(), invoke);
        }
        assert_eq!(table.open("one more", Timestamp(QUARANTINE_MS - 1)), Err(InvokeTableFull));
        assert_eq!(table.open("one more", Timestamp(QUARANTINE_MS)), Ok(invoke));
    }

    #[test]
    fn enabled_is_a_restart_only_after_a_monitor() {
        let mut reader = StatusReader::default();
        assert_eq!([reader.answer("initializing"), reader.report(ENABLED)], [Unusable, Usable]);
        reader.monitor_granted();
        assert_eq!([reader.answer(ENABLED), reader.report(ENABLED)], [Usable, Unusable]);
        assert_eq!([reader.answer("normal"), reader.answer(ENABLED)], [Usable, Unusable]);
    }

    #[test]
    fn a_partially_disabled_system_serves_and_has_lost_events_afterwards() {
        let mut reader = StatusReader::default();
        let names = [PARTIALLY_DISABLED, PARTIALLY_DISABLED, "normal", "normal"];
        assert_eq!(names.map(|name| reader.answer(name)), [Usable, Usable, Lossy, Usable]);
    }
}
