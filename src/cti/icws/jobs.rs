//! The services under way: each sends one request after the other, and then has its outcome.

use std::collections::VecDeque;
use std::sync::Arc;

use lyncpin_core::link::{InvokeId, SystemStatus};
use lyncpin_protocol::csta::{ConnectionId, Failure, Outcome, Service};
use serde_json::Value;

use super::phone::{Consultation, Phone, Stage};
use super::plan::{Finish, Plan, Planner, Step};
use super::refusal::message_of;
use super::status::Setting;
use super::wire::{Arrival, Method};
use super::{IcwsDriver, Output, Received, RequestKind, checked};

/// One CSTA service in progress, with the ICWS requests that remain to be sent.
#[derive(Debug)]
pub struct Job {
    device: Arc<str>,
    steps: VecDeque<Step>,
    finish: Finish,
    /// The call that leaves the phone with this service.
    ending: Option<String>,
    /// The path to use if the open request is refused.
    otherwise: Option<String>,
}

impl IcwsDriver {
    pub(super) fn begin(&mut self, invoke_id: InvokeId, service: &Service, outputs: &mut Vec<Output>) {
        let mut refuse = |failure: Failure| {
            outputs.push(Output::Received(Received::Answer { invoke_id, outcome: Outcome::Failed(failure) }));
        };
        let found = self.phones.get_key_value(device_of(service)).map(|(device, _)| device.clone());
        let Some(device) = found else { return refuse(Failure::invalid_device_id()) };
        let Some(phone) = self.phones.get_mut(&device) else { return refuse(Failure::invalid_device_id()) };
        match phone.stage {
            Stage::In => {}
            Stage::Out | Stage::Unwatched => return refuse(Failure::device_out_of_service()),
            // After a switchover all users log in again at once.
            _ => return phone.services.push((invoke_id, service.clone())),
        }
        let planner = Planner { device: &device, phone, statuses: &self.statuses };
        let Plan { steps, finish, ending } = match planner.plan(service) {
            Ok(plan) => plan,
            Err(failure) => return refuse(failure),
        };
        let leaving = ending.as_ref().map(|(call, _)| call.clone());
        phone.endings.extend(ending);
        self.jobs.insert(invoke_id, Job { device, steps, finish, ending: leaving, otherwise: None });
        self.go_on(invoke_id, &Value::Null, outputs);
    }

    /// Sends the job's next request, or answers the service. `body` is the last answer.
    fn go_on(&mut self, invoke_id: InvokeId, body: &Value, outputs: &mut Vec<Output>) {
        let Some(job) = self.jobs.get_mut(&invoke_id) else { return };
        if let (Finish::SwitchOff(setting), None) = (&job.finish, job.steps.front())
            && let Some(phone) = self.phones.get(&job.device)
        {
            let planner = Planner { device: &job.device, phone, statuses: &self.statuses };
            let step = planner.switch_off(*setting, body);
            job.finish = Finish::Is(step.as_ref().map_or_else(|no| Outcome::Failed(no.clone()), |_| done(*setting)));
            job.steps.extend(step.ok().flatten());
        }
        if let Some(step) = job.steps.pop_front() {
            job.otherwise = step.otherwise;
            let device = job.device.clone();
            let bytes = self.resource(&device, RequestKind::Job(invoke_id), step.method, &step.path, step.body);
            return outputs.push(Output::WriteFor { invoke_id, bytes });
        }
        let Some(job) = self.jobs.remove(&invoke_id) else { return };
        let outcome = match self.phones.get_mut(&job.device) {
            Some(phone) => {
                // An answer can overtake a message, or arrive after a newer one. So it only sets the first status.
                if phone.status.id.is_empty() && matches!(job.finish, Finish::Forwarding | Finish::DoNotDisturb) {
                    phone.status_changed(&job.device, body, &self.statuses, outputs);
                }
                finished(&job, phone, body, &self.statuses)
            }
            None => Outcome::Failed(Failure::resource_out_of_service()),
        };
        outputs.push(Output::Received(Received::Answer { invoke_id, outcome }));
    }

    pub(super) fn job_answered(&mut self, invoke_id: InvokeId, arrival: Arrival, outputs: &mut Vec<Output>) {
        let (status, body) = match arrival {
            // With these two, a proxy reports that it has no answer either.
            Arrival::Answer { status, body } if !matches!(status, 502 | 504) => (status, body),
            // The request may have taken effect: the link's time-out settles the service by the calls themselves.
            _ => return,
        };
        if status < 300 {
            return self.go_on(invoke_id, &body, outputs);
        }
        let Some(job) = self.jobs.get_mut(&invoke_id) else { return };
        if let Some(path) = job.otherwise.take()
            && status < 500
        {
            job.steps.push_front(Step { method: Method::Post, path, body: Value::Null, otherwise: None });
            return self.go_on(invoke_id, &Value::Null, outputs);
        }
        let Some(job) = self.jobs.remove(&invoke_id) else { return };
        if let (Some(phone), Some(call)) = (self.phones.get_mut(&job.device), &job.ending) {
            phone.endings.remove(call);
        }
        self.warnings.push(format!("PureConnect reports for phone {}: {}", job.device, message_of(status, &body)));
        let outcome = Outcome::Failed(failure(status, &body, &job.finish));
        outputs.push(Output::Received(Received::Answer { invoke_id, outcome }));
        if matches!(status, 401 | 410) {
            // The session's last messages show whether it may be opened again.
            outputs.push(self.keep_alive(&job.device));
        }
    }

    pub(super) fn abandon_job(&mut self, invoke_id: InvokeId) {
        if let Some(job) = self.jobs.remove(&invoke_id)
            && let Some(phone) = self.phones.get_mut(&job.device)
        {
            phone.has_unanswered_request = true;
        }
    }

    /// The request whose answer a snapshot must wait for. `None`: the driver's memory answers it at once.
    ///
    /// A session concludes from a snapshot that an unanswered command was not carried out. But a server that only pauses
    /// still carries it out.
    pub(super) fn confirm_snapshot(&mut self, invoke_id: InvokeId, device: &str) -> Option<Output> {
        let (device, _) = self.phone(device).filter(|(_, phone)| phone.has_unanswered_request)?;
        let bytes =
            self.resource("", RequestKind::Snapshot(invoke_id, device), Method::Get, "/connection", Value::Null);
        Some(Output::WriteFor { invoke_id, bytes })
    }

    /// Answers the snapshot if the server is in service. Otherwise it times out, and the session requests another one.
    pub(super) fn snapshot_confirmed(
        &mut self,
        invoke_id: InvokeId,
        device: &str,
        arrival: &Arrival,
    ) -> Option<Output> {
        if checked(arrival)? != Output::Received(Received::Status(SystemStatus::Usable)) {
            return None;
        }
        if let Some(phone) = self.phones.get_mut(device) {
            phone.has_unanswered_request = false;
        }
        Some(Output::Received(Received::Answer { invoke_id, outcome: self.snapshot_device(device) }))
    }
}

fn finished(job: &Job, phone: &mut Phone, body: &Value, statuses: &super::Statuses) -> Outcome {
    let made = |id: &Value| id.as_str().map(|id| ConnectionId::new(id, &*job.device));
    let unreadable = || Outcome::Failed(Failure::generic());
    match &job.finish {
        Finish::Is(outcome) => outcome.clone(),
        Finish::MakeCall { existing: None } => {
            made(&body["interactionId"]).map_or_else(unreadable, |calling| Outcome::MakeCall { calling })
        }
        Finish::MakeCall { existing: Some(existing) } => {
            let calling = made(consulted(phone, existing, body));
            calling.map_or_else(unreadable, |calling| Outcome::MakeCall { calling })
        }
        Finish::ConsultationCall { existing } => {
            let initiated = made(consulted(phone, existing, body));
            initiated.map_or_else(unreadable, |initiated| Outcome::ConsultationCall { initiated })
        }
        Finish::SwitchOff(setting) => done(*setting),
        Finish::Forwarding => Outcome::GetForwarding { list: statuses.forward_list(&phone.status.after(body)) },
        Finish::DoNotDisturb => Outcome::GetDoNotDisturb { on: statuses.is_do_not_disturb(&phone.status.after(body)) },
    }
}

fn done(setting: Setting) -> Outcome {
    match setting {
        Setting::Forwarding => Outcome::SetForwarding,
        Setting::DoNotDisturb => Outcome::SetDoNotDisturb,
    }
}

/// Stores by which id the consultation is concluded. Returns the id of its call.
fn consulted<'a>(phone: &mut Phone, existing: &str, body: &'a Value) -> &'a Value {
    if let (Some(call), Some(id)) = (body["consultInteractionId"].as_str(), body["consultId"].as_str()) {
        phone.consults(call, Consultation { id: id.to_owned(), original: existing.to_owned() });
    }
    &body["consultInteractionId"]
}

/// Only an error about the request itself proves that nothing was dialled. After `generic`, the session looks for the call.
fn failure(status: u16, body: &Value, finish: &Finish) -> Failure {
    let dials = matches!(finish, Finish::MakeCall { .. } | Finish::ConsultationCall { .. });
    let is_about_request = body["errorId"].as_str().is_some_and(|id| id.starts_with("error.request."));
    match (status, dials) {
        (400 | 404, true) if is_about_request => Failure::invalid_called_device_id(),
        (400 | 404 | 500.., true) => Failure::generic(),
        (400, _) => Failure::invalid_connection_state(),
        (403, _) => Failure::privilege_violation_specified_device(),
        (404, _) => Failure::invalid_connection_id(),
        _ => Failure::resource_out_of_service(),
    }
}

/// The phone that requests the service.
fn device_of(service: &Service) -> &str {
    match service {
        Service::MakeCall { calling: device, .. }
        | Service::SetForwarding { device, .. }
        | Service::GetForwarding { device }
        | Service::SetDoNotDisturb { device, .. }
        | Service::GetDoNotDisturb { device } => device,
        Service::AnswerCall { call: ConnectionId { device, .. } }
        | Service::ClearConnection { connection: ConnectionId { device, .. }, .. }
        | Service::ClearCall { call: ConnectionId { device, .. } }
        | Service::HoldCall { call: ConnectionId { device, .. } }
        | Service::RetrieveCall { call: ConnectionId { device, .. } }
        | Service::AlternateCall { held: ConnectionId { device, .. }, .. }
        | Service::ReconnectCall { held: ConnectionId { device, .. }, .. }
        | Service::ConsultationCall { existing: ConnectionId { device, .. }, .. }
        | Service::TransferCall { held: ConnectionId { device, .. }, .. }
        | Service::SingleStepTransferCall { active: ConnectionId { device, .. }, .. }
        | Service::DeflectCall { call: ConnectionId { device, .. }, .. }
        | Service::ConferenceCall { held: ConnectionId { device, .. }, .. }
        | Service::GenerateDigits { connection: ConnectionId { device, .. }, .. } => device,
        _ => "",
    }
}
