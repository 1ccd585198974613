//! Handles the documents that arrive over a link.

use lyncpin_cti::csta::frame::Frame;
use lyncpin_protocol::csta::writer::Writer;
use lyncpin_protocol::csta::{
    DeviceRef, EventBody, Failure, MonitorObject, Namespace, Outcome, Payload, Service, XmlError, decode, encode,
    namespace,
};
use tokio::time::Instant;

use super::history::{Did, Occurrence};
use super::model::Applied;
use super::options::{Snapshots, Unknown};
use super::session::Dialect;
use super::switch::{FlowState, Switch, Task};
use super::{aes, documents};

/// Limit of waiting requests. A connection that sends a further one is closed.
const WAITING_MAX: usize = 100_000;

/// A request that the limit of requests delays.
pub struct Waiting {
    flow: u64,
    invoke: u16,
    arrived: Arrived,
}

/// A received document, interpreted as far as possible without the state of the PBX.
pub enum Arrived {
    Service(Box<Service>, Namespace),
    Session(documents::SessionRequest),
    /// An answer to one of our own requests, or an event, which a PBX ignores.
    Ignored,
    /// Well-formed, but unknown or wrong, with the failure for the answer.
    Wrong(Namespace, &'static str),
    Malformed,
}

pub fn understand(frame: &Frame) -> Arrived {
    match decode(&frame.body) {
        Ok(document) => match document.payload {
            Payload::Service(Service::MonitorStart { object: MonitorObject::Device(device), .. })
                if device.is_empty() =>
            {
                Arrived::Session(documents::SessionRequest::MonitorSession)
            }
            Payload::Service(service) => Arrived::Service(Box::new(service), document.namespace),
            Payload::Outcome(_) | Payload::Event(_) => Arrived::Ignored,
            Payload::Unknown { .. } => match documents::read(&frame.body) {
                Some(request) => Arrived::Session(request),
                None => Arrived::Wrong(document.namespace, "serviceNotSupported"),
            },
        },
        Err(XmlError::Missing { .. } | XmlError::Invalid { .. }) => {
            Arrived::Wrong(namespace(lyncpin_protocol::csta::ED3), "invalidParameterValue")
        }
        Err(_) => Arrived::Malformed,
    }
}

impl Switch {
    /// Handles a document as soon as the limit of requests allows it.
    pub fn arrived(&mut self, flow: u64, invoke: u16, arrived: Arrived) {
        if matches!(arrived, Arrived::Ignored) {
            return;
        }
        if self.waiting.len() >= WAITING_MAX {
            self.stats.flows_overflowed += 1;
            return self.close(flow, FlowState::Closing);
        }
        let now = Instant::now();
        let delay = self.limit.reserve(now) - now;
        if delay.is_zero() && self.waiting.is_empty() {
            return self.handle(flow, invoke, arrived);
        }
        self.waiting.push_back(Waiting { flow, invoke, arrived });
        self.set_timer(delay, Task::Request);
    }

    /// If the request's connection has closed meanwhile, it has used its time, but has no effect.
    pub(super) fn handle_oldest(&mut self) {
        if let Some(Waiting { flow, invoke, arrived }) = self.waiting.pop_front()
            && self.flows.contains_key(&flow)
        {
            self.handle(flow, invoke, arrived);
        }
    }

    fn handle(&mut self, flow: u64, invoke: u16, arrived: Arrived) {
        match arrived {
            Arrived::Service(service, namespace) => self.service(flow, invoke, *service, namespace),
            Arrived::Session(request) => self.on_session_request(flow, invoke, request),
            Arrived::Ignored => {}
            Arrived::Wrong(namespace, value) => self.refuse(flow, invoke, namespace, value),
            Arrived::Malformed => self.malformed(flow),
        }
    }

    /// Answers with the CSTAErrorCode `operation`, or not at all if the PBX ignores unknown requests.
    pub(super) fn refuse(&mut self, flow: u64, invoke: u16, namespace: Namespace, value: &str) {
        if self.options.unknown == Unknown::Refuse {
            let outcome = Outcome::Failed(Failure::Operation(value.to_owned()));
            self.answer(flow, invoke, &encode(&Payload::Outcome(outcome), &namespace));
        }
    }

    fn service(&mut self, flow: u64, invoke: u16, service: Service, namespace: Namespace) {
        let Some(end) = self.flows.get(&flow) else { return };
        let (link, peer, session) = (end.link, end.peer, end.session);
        self.stats.services += 1;
        let application = session.and_then(|id| self.sessions.get(&id)).map(|session| session.application.clone());
        let mut applied = match session {
            Some(session) => self.serve(link, session, &service, &namespace),
            None => Applied {
                outcome: Outcome::Failed(Failure::Operation("generic".to_owned())),
                events: Vec::new(),
                later: Vec::new(),
            },
        };

        let did = Did::of(&applied.outcome);
        let is_meant = |names: &[String]| names.iter().any(|name| name == service.name());
        let is_ignored = self.options.unknown == Unknown::Silent && (session.is_none() || is_unknown(&did));
        let is_silent = is_ignored || is_meant(&self.options.unanswered);
        let is_empty = is_meant(&self.options.answered_empty);
        let mut is_answered = false;
        if !is_silent {
            self.rename_outcome(session, &mut applied.outcome);
            let outcome = std::mem::replace(&mut applied.outcome, Outcome::SystemStatus);
            let dialect = session.and_then(|id| self.sessions.get(&id)).map(|session| &session.dialect);
            let body = if is_empty {
                Writer::document(&format!("{}Response", service.name()), &namespace, |_| {})
            } else {
                self.habits.written(aes::written(dialect, outcome, &namespace))
            };
            is_answered = self.answer(flow, invoke, &body);
        }

        let correlator = match &service {
            Service::MakeCall { correlator, .. } | Service::ConsultationCall { correlator, .. } => correlator.clone(),
            _ => None,
        };
        let link = self.links[link].name.clone();
        let application = application.unwrap_or_default();
        self.record(Occurrence::Service { link, peer, application, invoke, service, correlator, did, is_answered });
        self.execute(applied);
    }

    fn rename_outcome(&self, session: Option<u64>, outcome: &mut Outcome) {
        if self.habits.names_trunks {
            self.model.name_trunks(outcome);
        }
        let Some(session) = session.and_then(|session| self.sessions.get(&session)) else { return };
        let Dialect::Dmcc { switch, .. } = &session.dialect else { return };
        outcome.for_each_connection_mut(|connection| self.rename(&mut connection.device, switch));
        outcome.for_each_device_mut(|device| self.rename_device(device, switch));
    }

    fn serve(&mut self, link: usize, session: u64, service: &Service, namespace: &Namespace) -> Applied {
        if self.sessions.get(&session).is_some_and(|session| session.lacks_device_id(service)) {
            let outcome = Outcome::Failed(Failure::invalid_device_id());
            return Applied { outcome, events: Vec::new(), later: Vec::new() };
        }
        if self.habits.refusal(&self.model, service).is_some() {
            return self.habits.apply(&mut self.model, service);
        }

        let lacks_licences = self.habits.links_without_licences.contains(&self.links[link].name);
        let lacks_phones = self.habits.links_without_phones.contains(&self.links[link].name);
        let mut events = Vec::new();
        let outcome = match service {
            Service::MonitorStart { .. } if lacks_licences => Outcome::Failed(Failure::resource_limit_exceeded()),
            Service::MonitorStart { object: object @ MonitorObject::Device(name), .. } if lacks_phones => {
                let device = DeviceRef::device(name.as_str());
                events.push((name.as_str().into(), EventBody::OutOfService { device, cause: None }));
                self.monitor_start(session, object, namespace)
            }
            Service::MakeCall { .. } if lacks_phones => Outcome::Failed(Failure::device_out_of_service()),
            Service::RequestSystemStatus { .. } => {
                Outcome::RequestSystemStatus { system_status: self.links[link].faults.system_status.clone() }
            }
            Service::SystemStatus { .. } => Outcome::SystemStatus,
            Service::SystemRegister => {
                if let Some(session) = self.sessions.get_mut(&session) {
                    session.wants_status = true;
                }
                Outcome::SystemRegister { register_id: session.to_string() }
            }
            Service::MonitorStart { object, .. } => self.monitor_start(session, object, namespace),
            Service::MonitorStop { xref } => self.monitor_stop(session, xref),
            Service::SnapshotDevice { device }
                if self.options.snapshots == Snapshots::ReferenceOnly && self.model.device_named(device).is_some() =>
            {
                Outcome::SnapshotDevice { calls: Vec::new(), service_xref: Some(session.to_string()) }
            }
            other => return self.habits.apply(&mut self.model, other),
        };
        Applied { outcome, events, later: Vec::new() }
    }

    fn monitor_start(&mut self, session: u64, object: &MonitorObject, namespace: &Namespace) -> Outcome {
        let failed = |value: &str| Outcome::Failed(Failure::Operation(value.to_owned()));
        let MonitorObject::Device(device) = object else { return failed("invalidMonitorObject") };
        let Some(device) = self.model.device_named(device).map(|device| device.name.clone()) else {
            return failed("invalidDeviceID");
        };
        if self.stats.monitors >= self.habits.monitors_max.unwrap_or(self.options.monitors_max) {
            return Outcome::Failed(Failure::SystemResource("overallMonitorLimitExceeded".to_owned()));
        }
        let monitors = self.monitors.get(&device).map_or(0, Vec::len);
        if self.habits.monitors_per_phone_max.is_some_and(|max| monitors >= max) {
            return Outcome::Failed(Failure::object_monitor_limit_exceeded());
        }
        match self.add_monitor(session, device, namespace.clone()) {
            Some(xref) => Outcome::MonitorStart { xref: xref.to_string(), existing_calls: None },
            None => failed("generic"),
        }
    }

    fn monitor_stop(&mut self, session: u64, xref: &str) -> Outcome {
        let device = self.sessions.get_mut(&session).and_then(|session| session.monitors.remove(xref));
        let Some(device) = device else {
            return Outcome::Failed(Failure::Operation("invalidMonitorCrossRefID".to_owned()));
        };
        self.remove_monitor(&device, session, xref);
        Outcome::MonitorStop
    }

    /// Reports a changed system status of a link to the sessions that have registered for it.
    pub(super) fn report_status(&mut self, link: usize) {
        for flow in self.flows_of(link) {
            self.report_status_to(flow);
        }
    }

    pub(super) fn report_status_to(&mut self, flow: u64) {
        let Some(end) = self.flows.get_mut(&flow) else { return };
        let Some(session) = end.session.and_then(|session| self.sessions.get(&session)) else { return };
        if session.wants_status {
            let invoke = end.next_invoke;
            end.next_invoke = if invoke == 9_998 { 1 } else { invoke + 1 };
            let service = Service::SystemStatus { system_status: self.links[end.link].faults.system_status.clone() };
            let body = encode(&Payload::Service(service), &session.namespace);
            self.send(flow, invoke, &body, None);
        }
    }
}

/// Whether a service was refused because the PBX has no such device, object or service.
fn is_unknown(did: &Did) -> bool {
    let Did::Refused(Failure::Operation(value)) = did else { return false };
    let unknown = ["invalidDeviceID", "invalidCallingDeviceID", "invalidMonitorObject", "serviceNotSupported"];
    unknown.contains(&value.as_str())
}
