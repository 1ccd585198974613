//! Driver for standard CSTA: XML over TCP (ECMA-323) in an application session (ECMA-354). Sessions are not resumed.

pub mod app_session;
pub(super) mod connection;
pub mod frame;
pub mod lab_front_desk;
pub(super) mod parameters;

use lyncpin_config::{ApplicationSession, Cti, Secret};
use lyncpin_core::call_records::whole_call::CallNews;
use lyncpin_core::link::{InvokeId, LinkRequest, LoginRefusal, Received, SystemStatus, Unreadable};
use lyncpin_protocol::csta::{ED3, ED4, ED5, Failure, Outcome, Service};
use lyncpin_protocol::id::Timestamp;

use self::app_session::{AppSession, LoginInfo};
use self::connection::{Connection, Content, Decoded, RequestKind, StatusReader};
use self::parameters::Parameters;
use super::party_origins::{IsAmbiguous, PartyOrigins};
use super::{Driver, EncodeError, LinkBroken, Output};

const APPLICATION_ID: &str = "lyncpin";

/// The protocol state of one link to a PBX with standard CSTA.
#[derive(Debug)]
pub struct CstaDriver {
    connection: Connection,
    parameters: Parameters,
    session_id: Option<String>,
    duration_s: u32,
    session: ApplicationSession,
    login: Option<LoginInfo>,
    news: Vec<CallNews>,
    origins: PartyOrigins,
}

impl CstaDriver {
    pub(crate) fn new(link: &Cti) -> Self {
        Self {
            connection: Connection::default(),
            parameters: Parameters::default(),
            session_id: None,
            duration_s: link.session_duration_s,
            session: link.application_session,
            login: None,
            news: Vec::new(),
            origins: PartyOrigins::default(),
        }
    }

    pub(crate) fn with_login(self, link: &Cti, password: &Secret) -> Self {
        let login = link.user().map(|user| LoginInfo {
            user_name: user.to_owned(),
            password: password.reveal().to_owned(),
            cleanup_delay_s: 0,
            session_id: String::new(),
        });
        Self { login, ..self }
    }

    fn interpret(&mut self, decoded: Decoded, now: Timestamp) -> Result<Vec<Output>, LinkBroken> {
        if let Decoded::Answer { purpose: RequestKind::Service(invoke_id), content: Content::Outcome(outcome) } =
            &decoded
            && let Some(service) = self.parameters.again(*invoke_id, outcome)
        {
            let bytes = self.connection.send_request(RequestKind::Service(*invoke_id), service, now)?;
            // `Noise`: the refusal also proves that the phone system responds.
            return Ok(vec![Output::WriteFor { invoke_id: *invoke_id, bytes }, Output::Received(Received::Noise)]);
        }

        let output = match decoded {
            Decoded::Answer { purpose: RequestKind::Login, content } => Output::Received(self.logged_in(content)),
            Decoded::FrontDesk(desk) => {
                self.news.push(CallNews::FrontDesk(desk));
                Output::Received(Received::Noise)
            }
            other => interpret(&mut self.connection, other)?,
        };
        Ok(vec![output])
    }

    fn logged_in(&mut self, content: Content) -> Received {
        match content {
            Content::Session(AppSession::Started { session_id, protocol_version, duration_s }) => {
                self.session_id = Some(session_id);
                self.connection.granted(&protocol_version);
                Received::Granted { duration_ms: u64::from(duration_s) * 1000, resumed: false }
            }
            // The system has no application sessions (ECMA-354 is optional) and serves without them.
            Content::Outcome(Outcome::Failed(failure)) if failure == Failure::service_not_supported() => NO_SESSION,
            refused => Received::LoginRefused(refusal(refused)),
        }
    }
}

/// Result of the log-in on a link without an application session.
const NO_SESSION: Received = Received::Granted { duration_ms: 0, resumed: false };

/// Why the log-in was refused, with the phone system's own text if it sent any.
pub(super) fn refusal(content: Content) -> LoginRefusal {
    match content {
        Content::Session(AppSession::StartRefused(refusal)) => refusal,
        Content::Outcome(Outcome::Failed(failure)) => LoginRefusal::Application(failure.to_string().into()),
        Content::Unreadable(error) => LoginRefusal::Unreadable(error.why),
        _ => LoginRefusal::Unspecified,
    }
}

impl Driver for CstaDriver {
    fn connected(&mut self) {
        self.connection = Connection::default();
        self.parameters = Parameters::default();
        self.session_id = None;
    }

    fn received(&mut self, bytes: &[u8], now: Timestamp) -> Result<Vec<Output>, LinkBroken> {
        let mut outputs = Vec::new();
        for decoded in self.connection.read(bytes)? {
            outputs.extend(self.interpret(decoded, now)?);
        }
        self.origins.mark(&mut outputs);
        Ok(outputs)
    }

    fn send_own(&mut self, request: LinkRequest, now: Timestamp) -> Result<Vec<Output>, EncodeError> {
        match (request, &self.session_id) {
            (LinkRequest::Login, _) if self.session == ApplicationSession::None => {
                return Ok(vec![Output::Received(NO_SESSION)]);
            }
            (LinkRequest::Logout, None) => return Ok(vec![Output::Received(Received::LoggedOut)]),
            _ => {}
        }
        if request == LinkRequest::Login {
            let start = AppSession::Start {
                application_id: APPLICATION_ID.into(),
                login: self.login.clone(),
                protocol_versions: [ED3, ED4, ED5].map(String::from).into(),
                duration_s: self.duration_s,
            };
            let login =
                self.connection.request(RequestKind::Login, &app_session::write_with_plain_login(&start), now)?;
            return Ok(vec![Output::Write(login)]);
        }
        let bytes = encode_own(&mut self.connection, request, self.session_id.as_deref(), self.duration_s, now)?;
        Ok(vec![Output::Write(bytes)])
    }

    fn send(&mut self, invoke_id: InvokeId, service: &Service, now: Timestamp) -> Result<Vec<Output>, EncodeError> {
        let service = self.parameters.first(invoke_id, for_the_switch(service));
        let bytes = self.connection.send_request(RequestKind::Service(invoke_id), service, now)?;
        Ok(vec![Output::WriteFor { invoke_id, bytes }])
    }

    fn mark_parties(&mut self, is_ambiguous: IsAmbiguous) {
        self.origins = PartyOrigins::new(is_ambiguous);
    }

    fn take_call_news(&mut self) -> Vec<CallNews> {
        std::mem::take(&mut self.news)
    }

    fn abandon(&mut self, invoke_id: InvokeId, now: Timestamp) {
        self.parameters.abandon(invoke_id);
        self.connection.invokes.abandon(now, |purpose| *purpose == RequestKind::Service(invoke_id));
    }
}

/// Removes the line URI: it is Microsoft's private data between client and gateway.
pub(super) fn for_the_switch(service: &Service) -> Service {
    let mut service = service.clone();
    if let Service::RequestSystemStatus { line }
    | Service::GetCstaFeatures { line }
    | Service::MonitorStart { line, .. } = &mut service
    {
        *line = None;
    }
    service
}

/// Encodes the link's own requests except the log-in, which each driver encodes itself.
pub(super) fn encode_own(
    connection: &mut Connection,
    request: LinkRequest,
    session_id: Option<&str>,
    duration_s: u32,
    now: Timestamp,
) -> Result<Vec<u8>, EncodeError> {
    let session_id = || session_id.map(str::to_owned).ok_or(EncodeError::NoSession);
    match request {
        LinkRequest::Login => Err(EncodeError::NoSession),
        LinkRequest::ResetTimer => {
            let reset = AppSession::ResetTimer { session_id: session_id()?, duration_s };
            connection.invokes.abandon(now, |purpose| *purpose == RequestKind::ResetTimer);
            connection.request(RequestKind::ResetTimer, &app_session::write(&reset), now)
        }
        LinkRequest::QueryStatus => {
            connection.invokes.abandon(now, |purpose| *purpose == RequestKind::Status);
            connection.send_request(RequestKind::Status, Service::RequestSystemStatus { line: None }, now)
        }
        LinkRequest::AnswerStatus { invoke } => connection.answer(invoke, Outcome::SystemStatus),
        LinkRequest::Logout => {
            let stop = AppSession::Stop { session_id: session_id()? };
            connection.request(RequestKind::Logout, &app_session::write(&stop), now)
        }
    }
}

/// Interprets the documents that all CSTA drivers share. Answers to a driver's own requests are `Noise` here.
pub(super) fn interpret(connection: &mut Connection, decoded: Decoded) -> Result<Output, LinkBroken> {
    let received = match decoded {
        Decoded::Answer { purpose, content } => answered(&mut connection.status, purpose, content),
        Decoded::Service { invoke, service: Service::SystemStatus { system_status } } => {
            Received::StatusReport { invoke, status: connection.status.report(&system_status) }
        }
        Decoded::Service { invoke, .. } => {
            let refusal = Outcome::Failed(Failure::Operation("serviceNotSupported".into()));
            return Ok(Output::Write(connection.answer(invoke, refusal)?));
        }
        Decoded::Event(event) => Received::Event(event),
        Decoded::EventUnreadable { xref, error } => return Ok(Output::EventUnreadable { xref, error }),
        Decoded::Terminated => Received::Terminated,
        Decoded::FrontDesk(_) | Decoded::Noise => Received::Noise,
    };
    Ok(Output::Received(received))
}

fn odd(reason: &str) -> Unreadable {
    Unreadable { why: reason.into(), is_well_formed: true }
}

fn answered(status: &mut StatusReader, purpose: RequestKind, content: Content) -> Received {
    if matches!(content, Content::Outcome(Outcome::MonitorStart { .. })) {
        status.monitor_granted();
    }
    match (purpose, content) {
        (RequestKind::Service(invoke_id), Content::Outcome(outcome)) => Received::Answer { invoke_id, outcome },
        (RequestKind::Service(invoke_id), Content::Unreadable(error)) => {
            Received::Unreadable { invoke_id: Some(invoke_id), error }
        }
        (RequestKind::Service(invoke_id), Content::Session(_) | Content::Other(_)) => {
            Received::Unreadable { invoke_id: Some(invoke_id), error: odd("the answer belongs to another service") }
        }
        (RequestKind::Status, Content::Outcome(Outcome::RequestSystemStatus { system_status })) => {
            Received::Status(status.answer(&system_status))
        }
        // An answer without a status still proves that the system responds.
        (RequestKind::Status, Content::Unreadable(error)) if error.is_well_formed => {
            Received::Status(SystemStatus::Usable)
        }
        (_, Content::Unreadable(error)) => Received::Unreadable { invoke_id: None, error },
        // A switch that refuses this request still responds, and has no other way to report that it serves.
        (RequestKind::Status, Content::Outcome(Outcome::Failed(_))) => Received::Status(SystemStatus::Usable),
        (RequestKind::ResetTimer, Content::Session(AppSession::TimerReset { duration_s })) => {
            Received::TimerReset { duration_ms: u64::from(duration_s) * 1000 }
        }
        (RequestKind::ResetTimer, Content::Session(AppSession::ResetRefused { .. })) => Received::TimerRefused,
        (RequestKind::Logout, _) => Received::LoggedOut,
        _ => Received::Noise,
    }
}

#[cfg(test)]
mod tests {
    use super::frame::FrameReader;
    use super::*;

    const NOW: Timestamp = Timestamp(0);

    fn document(outputs: &[Output]) -> (u16, String) {
        let [Output::Write(bytes) | Output::WriteFor { bytes, .. }] = outputs else { panic!("{outputs:?}") };
        let frame = FrameReader::default().received(bytes).unwrap().remove(0);
        (frame.invoke, String::from_utf8(frame.body).unwrap())
    }

    fn reply(driver: &mut CstaDriver, invoke: u16, body: &str) -> Vec<Output> {
        driver.received(&frame::encode(invoke, body.as_bytes()).unwrap(), NOW).unwrap()
    }

    /// Without any namespace, as observed on an independent server.
    fn logged_in() -> CstaDriver {
        let mut driver = CstaDriver::new(&Cti::default());
        driver.connected();
        let (invoke, _) = document(&driver.send_own(LinkRequest::Login, NOW).unwrap());
        let started = "<StartApplicationSessionPosResponse><sessionID>7</sessionID>\
            <actualProtocolVersion>3.0</actualProtocolVersion><actualSessionDuration>60</actualSessionDuration>\
            </StartApplicationSessionPosResponse>";
        let granted = Received::Granted { duration_ms: 60_000, resumed: false };
        assert_eq!(reply(&mut driver, invoke, started), [Output::Received(granted)]);
        driver
    }

    #[test]
    fn a_session_is_prolonged_and_closed_by_its_id() {
        let mut driver = logged_in();
        let (invoke, reset) = document(&driver.send_own(LinkRequest::ResetTimer, NOW).unwrap());
        assert!(reset.contains("<sessionID>7</sessionID><requestedSessionDuration>180</requestedSessionDuration>"));
        let body = "<ResetApplicationSessionTimerPosResponse><actualSessionDuration>90</actualSessionDuration>\
            </ResetApplicationSessionTimerPosResponse>";
        assert_eq!(reply(&mut driver, invoke, body), [Output::Received(Received::TimerReset { duration_ms: 90_000 })]);
        let (_, stop) = document(&driver.send_own(LinkRequest::Logout, NOW).unwrap());
        assert!(stop.contains("<sessionEndReason><definedEndReason>normal</definedEndReason></sessionEndReason>"));
        driver.connected();
        assert_eq!(
            driver.send_own(LinkRequest::ResetTimer, NOW),
            Err(EncodeError::NoSession),
            "the session ended with its connection"
        );
    }

    #[test]
    fn the_status_is_understood_asked_for_or_not() {
        let mut driver = logged_in();
        for (word, status) in [("normal", SystemStatus::Usable), ("disabled", SystemStatus::Unusable)] {
            let (invoke, _) = document(&driver.send_own(LinkRequest::QueryStatus, NOW).unwrap());
            let body = format!(
                "<RequestSystemStatusResponse><systemStatus>{word}</systemStatus></RequestSystemStatusResponse>"
            );
            assert_eq!(reply(&mut driver, invoke, &body), [Output::Received(Received::Status(status))]);
            let body = format!("<SystemStatus><systemStatus>{word}</systemStatus></SystemStatus>");
            assert_eq!(reply(&mut driver, 3, &body), [Output::Received(Received::StatusReport { invoke: 3, status })]);
        }
    }

    #[test]
    fn an_answer_without_a_known_status_is_one_and_an_unreadable_one_is_not() {
        let mut driver = logged_in();
        let mut request = |body: &str| {
            let (invoke, _) = document(&driver.send_own(LinkRequest::QueryStatus, NOW).unwrap());
            reply(&mut driver, invoke, body).remove(0)
        };
        for empty in [
            "<RequestSystemStatusResponse/>",
            "<RequestSystemStatusResponse><systemStatus/></RequestSystemStatusResponse>",
        ] {
            assert_eq!(request(empty), Output::Received(Received::Status(SystemStatus::Usable)), "{empty}");
        }
        let word = "<RequestSystemStatusResponse><systemStatus>fine</systemStatus></RequestSystemStatusResponse>";
        assert_eq!(request(word), Output::Received(Received::Status(SystemStatus::Usable)));
        let torn = request("<RequestSystemStatusResponse>");
        let Output::Received(Received::Unreadable { invoke_id: None, error }) = &torn else { panic!("{torn:?}") };
        assert!(!error.is_well_formed, "{}", error.why);
    }

    #[test]
    fn an_answer_that_lacks_an_element_names_it() {
        let mut driver = logged_in();
        let service = Service::SnapshotDevice { device: "5101".into() };
        let (invoke, _) = document(&driver.send(InvokeId(4), &service, NOW).unwrap());
        let received = reply(
            &mut driver,
            invoke,
            "<SnapshotDeviceResponse><serviceCrossRefID>0</serviceCrossRefID></SnapshotDeviceResponse>",
        );
        let reason = "SnapshotDeviceResponse lacks its mandatory crossRefIDorSnapshotData".into();
        let error = Unreadable { why: reason, is_well_formed: true };
        assert_eq!(received, [Output::Received(Received::Unreadable { invoke_id: Some(InvokeId(4)), error })]);
    }

    #[test]
    fn a_refused_login_is_reported_with_the_phone_systems_text() {
        let cases = [
            (
                "<StartApplicationSessionNegResponse><errorCode><applError>licence used up</applError></errorCode>\
                 </StartApplicationSessionNegResponse>",
                "the server reports: licence used up",
            ),
            (
                "<CSTAErrorCode><security>userNotAuthorised</security></CSTAErrorCode>",
                "the server reports: security/userNotAuthorised",
            ),
        ];
        for (body, text) in cases {
            let mut driver = CstaDriver::new(&Cti::default());
            let (invoke, _) = document(&driver.send_own(LinkRequest::Login, NOW).unwrap());
            let received = reply(&mut driver, invoke, body);
            let [Output::Received(Received::LoginRefused(refusal))] = &received[..] else { panic!("{received:?}") };
            assert_eq!(refusal.to_string(), text);
        }
    }

    #[test]
    fn a_link_with_a_user_logs_in_as_at_openscape_business() {
        let link = Cti { user: Some("AMHOST".into()), ..Cti::default() };
        let mut driver = crate::driver(&link, &Secret::new("7<7"));
        let (_, start) = document(&driver.send_own(LinkRequest::Login, NOW).unwrap());
        let login = "<applicationSpecificInfo><user>AMHOST</user><password>7&lt;7</password></applicationSpecificInfo>";
        assert!(start.contains(login), "{start}");
    }

    #[test]
    fn a_system_without_application_sessions_needs_no_login() {
        let granted = [Output::Received(Received::Granted { duration_ms: 0, resumed: false })];
        let mut driver = CstaDriver::new(&Cti::default());
        let (invoke, _) = document(&driver.send_own(LinkRequest::Login, NOW).unwrap());
        let unknown = "<CSTAErrorCode><operation>serviceNotSupported</operation></CSTAErrorCode>";
        assert_eq!(reply(&mut driver, invoke, unknown), granted);
        let mut driver = CstaDriver::new(&Cti { application_session: ApplicationSession::None, ..Cti::default() });
        assert_eq!(driver.send_own(LinkRequest::Login, NOW).unwrap(), granted);
        assert_eq!(driver.send_own(LinkRequest::Logout, NOW).unwrap(), [Output::Received(Received::LoggedOut)]);
    }

    #[test]
    fn an_unanswered_question_does_not_keep_its_number_in_use() {
        let mut driver = logged_in();
        for _ in 0..10 {
            driver.send_own(LinkRequest::QueryStatus, NOW).unwrap();
        }
        assert_eq!(driver.connection.invokes.open_count(), 1);
    }

    #[test]
    fn a_service_the_gateway_does_not_offer_is_refused_to_the_pbx() {
        let (invoke, refusal) = document(&reply(&mut logged_in(), 42, "<SystemRegister/>"));
        assert_eq!(invoke, 42);
        assert!(refusal.contains("<operation>serviceNotSupported</operation>"), "{refusal}");
    }

    /// The call is still placed at most once, because the second request follows a refusal. It carries the
    /// invoke id, so it is written only while this node may act.
    #[test]
    fn a_call_refused_for_its_correlator_is_placed_without_it() {
        let mut driver = logged_in();
        let call = Service::MakeCall {
            calling: "5101".into(),
            called: "5102".into(),
            auto_originate: Some("doNotPrompt".into()),
            correlator: Some("3336".into()),
        };
        let (invoke, first) = document(&driver.send(InvokeId(7), &call, NOW).unwrap());
        assert!(first.contains("<correlatorData><string>3336</string></correlatorData>"), "{first}");
        let refusal = "<CSTAErrorCode><operation>parameterNotSupported</operation></CSTAErrorCode>";
        let outputs = reply(&mut driver, invoke, refusal);
        let [again @ Output::WriteFor { invoke_id: InvokeId(7), .. }, Output::Received(Received::Noise)] = &outputs[..]
        else {
            panic!("{outputs:?}")
        };
        let (invoke, second) = document(std::slice::from_ref(again));
        assert_eq!(second, first.replace("<correlatorData><string>3336</string></correlatorData>", ""));
        let placed = "<MakeCallResponse><callingDevice><callID>1</callID></callingDevice></MakeCallResponse>";
        let outcome = Outcome::MakeCall { calling: lyncpin_protocol::csta::ConnectionId::new("1", "") };
        assert_eq!(
            reply(&mut driver, invoke, placed),
            [Output::Received(Received::Answer { invoke_id: InvokeId(7), outcome })]
        );
        assert_eq!(document(&driver.send(InvokeId(8), &call, NOW).unwrap()).1, second, "the link remembers");
    }

    #[test]
    fn the_clients_line_does_not_reach_the_pbx() {
        let object = lyncpin_protocol::csta::MonitorObject::Device("5101".into());
        let service = Service::MonitorStart { object, line: Some("tel:+14255550101".into()) };
        let (_, monitor) = document(&logged_in().send(InvokeId(1), &service, NOW).unwrap());
        assert!(monitor.contains("<deviceObject>5101</deviceObject>") && !monitor.contains("tel:"), "{monitor}");
    }
}
