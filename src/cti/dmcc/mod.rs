//! Driver for Avaya AES (Device, Media and Call Control), with a log-in and its own device ids.

mod devices;
mod messages;
#[cfg(test)]
mod tests;

use std::collections::HashMap;

use lyncpin_config::{Cti, Secret};
use lyncpin_core::link::{InvokeId, LinkRequest, LoginRefusal, Received, SystemStatus};
use lyncpin_protocol::csta::tree::Tree;
use lyncpin_protocol::csta::{self, ConnectionId, EventBody, Failure, Outcome, Payload, Service};
use lyncpin_protocol::id::Timestamp;

use self::devices::{Devices, InUse};
use self::messages::Private;
use super::csta::app_session::AppSession;
use super::csta::connection::{Connection, Content, Decoded, RequestKind};
use super::csta::frame::Frame;
use super::csta::parameters::Parameters;
use super::csta::{encode_own, for_the_switch, interpret};
use super::party_origins::{IsAmbiguous, PartyOrigins};
use super::{Driver, EncodeError, LinkBroken, Output};
use crate::csta::app_session::{self, LoginInfo};
use crate::csta::refusal;

/// The remedy for a refusal whose cause the Communication Manager does not name.
pub fn station_remedy(failure: &Failure) -> Option<&'static str> {
    match failure {
        Failure::SubscribedResource(reason) if !reason.contains("LimitExceeded") => {
            Some("if it is a SIP station, set its \"Type of 3PCC Enabled\" to \"Avaya\"")
        }
        Failure::StateIncompatibility(_) => {
            Some("a station without a loudspeaker needs its handset lifted to dial or answer")
        }
        _ => None,
    }
}

/// Limit of services that wait for device ids. More are refused.
const WAITING_MAX: usize = 1_000;
/// Limit of device ids that are released at a time.
const RELEASES_MAX: usize = 200;

/// Each connection has a new session. A resumed one would not show which monitors the switch has ended meanwhile.
#[derive(Debug)]
pub struct DmccDriver {
    link: Cti,
    password: Secret,
    connection: Connection,
    session_id: Option<String>,
    devices: Devices,
    in_use: InUse,
    waiting: Vec<Waiting>,
    parameters: Parameters,
    endings: Endings,
    registration: Registration,
    origins: PartyOrigins,
    /// Until the link takes them, after each call of the driver.
    warnings: Vec<String>,
}

/// This connection's registration for reports of the switch's state.
#[derive(Debug, Default)]
enum Registration {
    #[default]
    NotRequested,
    /// Not answered yet, or refused.
    Requested,
    Granted(String),
}

/// A service that cannot be sent before its devices have ids.
#[derive(Debug)]
struct Waiting {
    invoke_id: InvokeId,
    service: Service,
}

impl DmccDriver {
    pub(crate) fn new(link: &Cti, password: &Secret) -> Self {
        Self {
            link: link.clone(),
            password: password.clone(),
            connection: Connection::default(),
            session_id: None,
            devices: Devices::default(),
            in_use: InUse::default(),
            waiting: Vec::new(),
            parameters: Parameters::default(),
            endings: Endings::default(),
            registration: Registration::default(),
            origins: PartyOrigins::default(),
            warnings: Vec::new(),
        }
    }

    fn frame(&mut self, frame: Frame, now: Timestamp) -> Result<Vec<Output>, LinkBroken> {
        let switch = match messages::read_private(&frame.body, self.switch_name()) {
            Some(Private::Exception { failure, text }) => {
                let decoded = self.exception(frame.invoke, failure, text);
                return self.interpret(decoded, now);
            }
            Some(Private::RegisterAborted) => {
                // The next heartbeat registers again.
                self.registration = Registration::NotRequested;
                return Ok(vec![Output::Received(Received::Noise)]);
            }
            switch => switch,
        };

        let decoded = self.connection.sort(frame)?;
        if let (Some(Private::OtherSwitches), Decoded::Service { invoke, .. }) = (&switch, &decoded) {
            let answer = self.connection.answer(*invoke, Outcome::SystemStatus)?;
            return Ok(vec![Output::Write(answer), Output::Received(Received::Noise)]);
        }

        let mut outputs = self.interpret(decoded, now)?;
        if let Some(Private::OwnSwitch { is_up, is_alone }) = switch
            && let [Output::Received(received)] = &mut outputs[..]
            && let Received::Status(status) | Received::StatusReport { status, .. } = received
        {
            // `systemStatus` may describe the AES, or another of its switches.
            if !is_up {
                *status = SystemStatus::SwitchLost;
            } else if !is_alone && *status == SystemStatus::SwitchLost {
                *status = SystemStatus::Usable;
            }
        }
        Ok(outputs)
    }

    /// An exception refuses the request with its invoke id.
    fn exception(&mut self, invoke: u16, failure: Failure, text: String) -> Decoded {
        self.warnings.push(format!("the AES reports {text}"));
        let Some(purpose) = self.connection.invokes.answered(invoke) else { return Decoded::Noise };
        let content = match purpose {
            RequestKind::Login => Content::Session(AppSession::StartRefused(LoginRefusal::Application(text.into()))),
            RequestKind::ResetTimer => Content::Session(AppSession::ResetRefused { reason: text }),
            _ => Content::Outcome(Outcome::Failed(failure)),
        };
        Decoded::Answer { purpose, content }
    }

    fn interpret(&mut self, mut decoded: Decoded, now: Timestamp) -> Result<Vec<Output>, LinkBroken> {
        if let Decoded::Answer { purpose: RequestKind::Service(invoke_id), content: Content::Outcome(outcome) } =
            &mut decoded
            && let Some(service) =
                self.parameters.again(*invoke_id, outcome).or_else(|| self.endings.next(*invoke_id, outcome))
        {
            return Ok(vec![self.send_service(*invoke_id, service, now)?, Output::Received(Received::Noise)]);
        }

        match decoded {
            Decoded::Answer { purpose: RequestKind::Login, content } => {
                Ok(vec![Output::Received(self.logged_in(content))])
            }
            Decoded::Answer { purpose: RequestKind::DeviceId { device }, content } => {
                self.device_named(&device, &content, now)
            }
            Decoded::Answer { purpose: RequestKind::Register, content } => {
                if let Content::Outcome(Outcome::SystemRegister { register_id }) = content {
                    self.registration = Registration::Granted(register_id);
                }
                Ok(vec![Output::Write(self.request_status(now)?), Output::Received(Received::Noise)])
            }
            Decoded::Terminated => {
                self.session_id = None;
                Ok(vec![Output::Received(Received::Terminated)])
            }
            other => {
                let mut output = interpret(&mut self.connection, other)?;
                if let Output::Received(received) = &mut output {
                    self.adapt(received, now);
                }
                Ok(vec![output])
            }
        }
    }

    /// Applies what is special about an AES to a message that all CSTA drivers share.
    fn adapt(&mut self, received: &mut Received, now: Timestamp) {
        match received {
            Received::Answer { outcome, .. } => self.devices.show_outcome(outcome),
            Received::Event(event) => {
                if event.body == EventBody::MonitorStopped {
                    self.in_use.monitor_stopped(&event.xref, now);
                }
                self.devices.show_event(&mut event.body);
            }
            // The AES itself is in service, or it would not answer. So the status is that of the switch.
            Received::Status(status) | Received::StatusReport { status, .. } if *status == SystemStatus::Unusable => {
                *status = SystemStatus::SwitchLost;
            }
            Received::TimerRefused | Received::LoggedOut => self.session_id = None,
            _ => {}
        }
    }

    fn switch_name(&self) -> &str {
        self.link.switch_name.as_deref().unwrap_or_default()
    }

    /// Registers for reports of the switch's state; after that, requests the state. It does so even if the
    /// AES refused the registration.
    fn request_status(&mut self, now: Timestamp) -> Result<Vec<u8>, EncodeError> {
        let namespace = self.connection.namespace();
        let switch = self.switch_name();
        let (purpose, message) = match &self.registration {
            Registration::NotRequested => (RequestKind::Register, messages::system_register(namespace, switch)),
            Registration::Requested => (RequestKind::Status, messages::switch_query(namespace, None, switch)),
            Registration::Granted(id) => {
                (RequestKind::Status, messages::switch_query(namespace, Some(id.as_str()), switch))
            }
        };
        if purpose == RequestKind::Register {
            self.registration = Registration::Requested;
        }
        self.connection.invokes.abandon(now, |open| *open == purpose);
        self.connection.request(purpose, &message, now)
    }

    fn device_named(&mut self, device: &str, content: &Content, now: Timestamp) -> Result<Vec<Output>, LinkBroken> {
        if let Content::Other(body) = content
            && let Some(opaque) = Self::third_party_device_id(body)
        {
            self.devices.named(device, &opaque);
            self.in_use.release_later(now);
            return self.send_queued(now);
        }

        let refusal = match content {
            Content::Outcome(outcome) => outcome.clone(),
            // The services themselves were never sent.
            _ => Outcome::Failed(Failure::resource_out_of_service()),
        };
        Ok(self.refuse_waiting(device, &refusal))
    }

    /// The id in a GetThirdPartyDeviceIdResponse. `None`: this is another document, or it has no id.
    fn third_party_device_id(body: &[u8]) -> Option<String> {
        let tree = Tree::parse(body).ok()?;
        let root = tree.root();
        if root.name() != "GetThirdPartyDeviceIdResponse" {
            return None;
        }
        let id = root.child("device")?.token().into_owned();
        if id.is_empty() { None } else { Some(id) }
    }

    fn device_query(&mut self, device: &str, now: Timestamp) -> Result<Vec<u8>, EncodeError> {
        let query = messages::device_query(self.switch_name(), device);
        self.connection.request(RequestKind::DeviceId { device: device.to_owned() }, &query, now)
    }

    /// Drops queries that no service waits for any more. The AES may never answer for an unknown device.
    fn forget_idle_queries(&mut self, devices: &[String], now: Timestamp) {
        for device in devices {
            let is_waited_for = |waiting: &Waiting| self.devices.unnamed(&waiting.service).contains(device);
            if !self.waiting.iter().any(is_waited_for) {
                self.devices.forget_query(device);
                let purpose = RequestKind::DeviceId { device: device.clone() };
                self.connection.invokes.abandon(now, |open| *open == purpose);
            }
        }
    }

    fn send_queued(&mut self, now: Timestamp) -> Result<Vec<Output>, LinkBroken> {
        let mut outputs = Vec::new();
        let (ready, waiting) = std::mem::take(&mut self.waiting)
            .into_iter()
            .partition(|waiting| self.devices.unnamed(&waiting.service).is_empty());
        self.waiting = waiting;
        for Waiting { invoke_id, service } in ready {
            outputs.push(self.send_service(invoke_id, service, now)?);
        }
        // `Noise`: the answer also proves that the AES responds.
        outputs.push(Output::Received(Received::Noise));
        Ok(outputs)
    }

    /// Refuses the services that wait for this device's id.
    fn refuse_waiting(&mut self, device: &str, refusal: &Outcome) -> Vec<Output> {
        self.devices.forget_query(device);
        let mut outputs = Vec::new();
        for waiting in std::mem::take(&mut self.waiting) {
            if self.devices.unnamed(&waiting.service).iter().any(|unnamed| unnamed == device) {
                outputs.push(Output::Received(Received::Answer {
                    invoke_id: waiting.invoke_id,
                    outcome: refusal.clone(),
                }));
            } else {
                self.waiting.push(waiting);
            }
        }
        outputs.push(Output::Received(Received::Noise));
        outputs
    }

    fn send_service(
        &mut self,
        invoke_id: InvokeId,
        mut service: Service,
        now: Timestamp,
    ) -> Result<Output, EncodeError> {
        service.for_each_device_mut(|device| self.devices.hide(device));
        service.for_each_connection_mut(|connection| self.devices.hide(&mut connection.device));
        let payload = Payload::Service(service);
        let body = devices::with_attributes(&csta::encode(&payload, self.connection.namespace()));
        let bytes = self.connection.request(RequestKind::Service(invoke_id), &body, now)?;
        Ok(Output::WriteFor { invoke_id, bytes })
    }
}

impl Driver for DmccDriver {
    fn connected(&mut self) {
        self.connection = Connection::default();
        self.waiting.clear();
        self.in_use = InUse::default();
        self.parameters = Parameters::default();
        self.endings = Endings::default();
        self.registration = Registration::default();
        self.devices = Devices::default();
        self.session_id = None;
    }

    fn received(&mut self, bytes: &[u8], now: Timestamp) -> Result<Vec<Output>, LinkBroken> {
        let mut outputs = Vec::new();
        for frame in self.connection.frames(bytes)? {
            outputs.extend(self.frame(frame, now)?);
        }
        for output in &outputs {
            match output {
                Output::Received(Received::Answer { invoke_id, outcome }) => {
                    self.in_use.ended(*invoke_id, Some(outcome), now)
                }
                Output::Received(Received::Unreadable { invoke_id: Some(invoke_id), .. }) => {
                    self.in_use.ended(*invoke_id, None, now);
                }
                _ => {}
            }
        }
        self.origins.mark(&mut outputs);
        Ok(outputs)
    }

    fn send_own(&mut self, request: LinkRequest, now: Timestamp) -> Result<Vec<Output>, EncodeError> {
        let bytes = match request {
            LinkRequest::Login => self.login(now),
            LinkRequest::QueryStatus => self.request_status(now),
            request => {
                encode_own(&mut self.connection, request, self.session_id.as_deref(), self.link.session_duration_s, now)
            }
        };
        Ok(vec![Output::Write(bytes?)])
    }

    /// Requests the missing device ids, or sends the service itself if none is missing.
    fn send(&mut self, invoke_id: InvokeId, service: &Service, now: Timestamp) -> Result<Vec<Output>, EncodeError> {
        let service = self.parameters.first(invoke_id, for_the_switch(service));
        self.endings.sent(invoke_id, &service);
        let unnamed = self.devices.unnamed(&service);
        if unnamed.is_empty() {
            let request = self.send_service(invoke_id, service.clone(), now)?;
            self.in_use.sent(invoke_id, &service);
            return Ok(vec![request]);
        }

        if self.waiting.len() >= WAITING_MAX {
            return Err(EncodeError::DevicesFull);
        }
        let mut bytes = Vec::new();
        for device in &unnamed {
            if self.devices.begin_query(device) {
                match self.device_query(device, now) {
                    Ok(query) => bytes.extend(query),
                    Err(error) => {
                        self.forget_idle_queries(&unnamed, now);
                        return Err(error);
                    }
                }
            }
        }

        self.in_use.sent(invoke_id, &service);
        self.waiting.push(Waiting { invoke_id, service });
        Ok(if bytes.is_empty() { Vec::new() } else { vec![Output::Write(bytes)] })
    }

    fn abandon(&mut self, invoke_id: InvokeId, now: Timestamp) {
        self.parameters.abandon(invoke_id);
        self.endings.abandon(invoke_id);
        self.in_use.ended(invoke_id, None, now);
        self.connection.invokes.abandon(now, |purpose| *purpose == RequestKind::Service(invoke_id));
        if let Some(at) = self.waiting.iter().position(|waiting| waiting.invoke_id == invoke_id) {
            let waiting = self.waiting.remove(at);
            let unnamed = self.devices.unnamed(&waiting.service);
            self.forget_idle_queries(&unnamed, now);
        }
    }

    fn mark_parties(&mut self, is_ambiguous: IsAmbiguous) {
        self.origins = PartyOrigins::new(is_ambiguous);
    }

    fn take_warnings(&mut self) -> Vec<String> {
        std::mem::take(&mut self.warnings)
    }

    fn deadline(&self) -> Option<Timestamp> {
        self.session_id.as_ref().and(self.in_use.deadline())
    }

    /// Releases the device ids that are no longer in use.
    fn tick(&mut self, now: Timestamp) -> Result<Vec<Output>, LinkBroken> {
        let Some(in_use) = self.in_use.due(now) else { return Ok(Vec::new()) };
        let ids = self.devices.release(&in_use, RELEASES_MAX);
        if ids.len() == RELEASES_MAX {
            self.in_use.release_later(now);
        }
        // Unanswered releases must not use up the invoke ids.
        self.connection.invokes.abandon(now, |purpose| *purpose == RequestKind::Aside);
        let mut bytes = Vec::new();
        for id in &ids {
            bytes.extend(self.connection.request(RequestKind::Aside, &messages::release_device_id(id), now)?);
        }
        Ok(if bytes.is_empty() { Vec::new() } else { vec![Output::Write(bytes)] })
    }
}

// Communication Manager clears only an active connection, so a held call is resumed before it is ended.
//
// ```text
// ClearConnection ──refused for its state──▶ RetrieveCall ──done──▶ ClearConnection
//                                                 └──refused──▶ the first refusal
// ```

/// Each open ClearConnection, with its refusal while the call is being resumed.
#[derive(Debug, Default)]
struct Endings(HashMap<InvokeId, (ConnectionId, Option<Outcome>)>);

impl Endings {
    pub fn sent(&mut self, invoke_id: InvokeId, service: &Service) {
        if let Service::ClearConnection { connection, .. } = service {
            self.0.insert(invoke_id, (connection.clone(), None));
        }
    }

    /// The service to send next. `None`: `outcome` is the result now.
    pub fn next(&mut self, invoke_id: InvokeId, outcome: &mut Outcome) -> Option<Service> {
        let (connection, refusal) = self.0.remove(&invoke_id)?;
        match (refusal, &*outcome) {
            (None, Outcome::Failed(Failure::StateIncompatibility(_))) => {
                self.0.insert(invoke_id, (connection.clone(), Some(outcome.clone())));
                Some(Service::RetrieveCall { call: connection })
            }
            (None, _) => None,
            (Some(_), Outcome::RetrieveCall) => Some(Service::ClearConnection { connection, reason: None }),
            (Some(refusal), _) => {
                *outcome = refusal;
                None
            }
        }
    }

    pub fn abandon(&mut self, invoke_id: InvokeId) {
        self.0.remove(&invoke_id);
    }
}

// The log-in, which always starts a new session.

const APPLICATION_ID: &str = "lyncpin";
/// Requested protocol versions, best first. The AES grants one, and that string is then the namespace.
const PROTOCOL_VERSIONS: [&str; 4] = ["ed3/priv7", "ed3/priv5", "ed3/priv3", "ed3/priv1"];
const PROTOCOL_BASE: &str = "http://www.ecma-international.org/standards/ecma-323/csta/";

impl DmccDriver {
    fn login(&mut self, now: Timestamp) -> Result<Vec<u8>, EncodeError> {
        let start = AppSession::Start {
            application_id: APPLICATION_ID.into(),
            login: Some(LoginInfo {
                user_name: self.link.user().unwrap_or_default().to_owned(),
                password: self.password.reveal().to_owned(),
                cleanup_delay_s: self.link.cleanup_delay_s,
                session_id: String::new(),
            }),
            protocol_versions: PROTOCOL_VERSIONS.map(|version| format!("{PROTOCOL_BASE}{version}")).into(),
            duration_s: self.link.session_duration_s,
        };
        self.connection.request(RequestKind::Login, &app_session::write(&start), now)
    }

    fn logged_in(&mut self, content: Content) -> Received {
        match content {
            Content::Session(AppSession::Started { session_id, protocol_version, duration_s }) => {
                self.connection.granted(&protocol_version);
                self.session_id = Some(session_id);
                Received::Granted { duration_ms: u64::from(duration_s) * 1000, resumed: false }
            }
            refused => Received::LoginRefused(refusal(refused)),
        }
    }
}
