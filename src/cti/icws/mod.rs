//! Genesys PureConnect (Customer Interaction Center), through its web services (ICWS).
//!
//! ```text
//! driver ─▶ wire ─▶ client (HTTP, sessions, credentials) ─▶ contact centre
//! messages ─▶ queue (interactions) ─▶ calls of a phone ─▶ report (CSTA events)
//! service ─▶ plan (requests) ─▶ job ─▶ outcome
//! ```
//!
//! The gateway's own session watches the queues and statuses of all users: one connection carries every message.
//! A session controls the calls of its own user only. So each monitored phone also has a session of its user, who
//! is logged on to their station, or to a remote number.

mod accounts;
mod client;
mod http;
mod jobs;
mod login;
mod people;
mod phone;
mod plan;
mod queue;
mod refusal;
mod report;
mod servers;
mod sign_in;
pub mod sse;
mod status;
mod subscriptions;
#[cfg(test)]
mod tests;
pub mod wire;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use lyncpin_config::Cti;
use lyncpin_core::alert::{Alert, AlertKind};
use lyncpin_core::link::{InvokeId, LinkRequest, Received, SystemStatus, Unreadable};
use lyncpin_protocol::csta::{ConnectionId, Failure, MonitorObject, Outcome, Service};
use lyncpin_protocol::id::Timestamp;
use serde_json::Value;

pub use self::accounts::{Accounts, AccountsError};
pub use self::client::HttpConnector;
use self::jobs::Job;
use self::login::Login;
use self::people::{Names, People, names_read};
use self::phone::{Phone, Stage};
pub use self::refusal::Refusal;
use self::refusal::words;
use self::servers::{Servers, Switchover};
use self::status::{StatusList, Statuses};
use self::subscriptions::UserWatch;
use self::wire::{ACCOUNTS_FILE, Arrival, LineReader, Method, Renewal, Reply, Request, RequestTarget};
use super::centre::CentreRequest;
use super::party_origins::{IsAmbiguous, PartyOrigins};
use super::{Driver, EncodeError, LinkBroken, Output};

/// Translates CSTA services into ICWS requests, and changes of the users' queues into CSTA events.
#[derive(Debug)]
pub struct IcwsDriver {
    lines: LineReader,
    last_request: u64,
    open: BTreeMap<u64, RequestKind>,
    servers: Servers,
    login: Login,
    switchover: Switchover,
    statuses: Statuses,
    phones: BTreeMap<Arc<str>, Phone>,
    /// When to look after which phone.
    due: BTreeSet<(Timestamp, Arc<str>)>,
    /// Phones by the cross-reference ids of their monitors.
    monitors: BTreeMap<String, Arc<str>>,
    last_xref: u64,
    user_watch: UserWatch,
    status_list: StatusList,
    renewal: Renewal,
    jobs: BTreeMap<InvokeId, Job>,
    people: People,
    names: Names,
    origins: PartyOrigins,
    request_timeout_ms: u64,
    /// Until the link takes them, after each call of the driver.
    warnings: Vec<String>,
    /// By name.
    faults: BTreeMap<AlertKind, Alert>,
    have_faults_changed: bool,
}

/// The purpose of an open request.
#[derive(Clone, Debug, PartialEq)]
enum RequestKind {
    LogIn,
    /// A log-in that only shows whether another server has become the active one.
    ProbeBackup,
    StatusList,
    WatchStatusList,
    Listen,
    Poll,
    Check,
    LogOut,
    /// A step of the log-in of this phone's user.
    SignIn(Arc<str>, Stage),
    KeepAlive(Arc<str>),
    /// The subscription to the queue of a phone in service is renewed.
    WatchQueue(Arc<str>),
    WatchUsers,
    Job(InvokeId),
    /// The snapshot of this phone waits for a sign that the server answers.
    Snapshot(InvokeId, Arc<str>),
    Accounts,
    Names,
    /// Sets the status of the person with this phone.
    SetStatus(Arc<str>, String),
    /// The person's status is read before this one is set again.
    ReadStatus(Arc<str>, String),
    /// The answer changes nothing.
    Aside,
}

impl IcwsDriver {
    pub(crate) fn new(link: &Cti) -> Self {
        Self {
            lines: LineReader::default(),
            last_request: 0,
            open: BTreeMap::new(),
            servers: Servers::new(&link.address.host),
            login: Login::default(),
            switchover: Switchover::default(),
            statuses: Statuses::default(),
            phones: BTreeMap::new(),
            due: BTreeSet::new(),
            monitors: BTreeMap::new(),
            last_xref: 0,
            user_watch: UserWatch::default(),
            status_list: StatusList::default(),
            renewal: Renewal::default(),
            jobs: BTreeMap::new(),
            people: People::default(),
            names: Names::default(),
            origins: PartyOrigins::default(),
            request_timeout_ms: link.request_timeout_ms,
            warnings: Vec::new(),
            faults: BTreeMap::new(),
            // Those of the link's former driver are over.
            have_faults_changed: true,
        }
    }

    /// A call that a colleague has dialled may ring here after a blind transfer, and its party is then no caller.
    fn note_dialled_calls(&mut self, outputs: &[Output]) {
        for output in outputs {
            if let Output::Received(Received::Event(event)) = output
                && let Some(device) = self.monitors.get(&event.xref)
                && let Some(phone) = self.phones.get(device)
                && let Some(call) = event.body.call()
                && let Some(leg) = phone.legs().get(call)
            {
                self.origins.note_origin(event, leg.origin);
            }
        }
    }

    /// Writes a request; `session` is a phone, or empty for the gateway's own session.
    fn request(&mut self, session: &str, purpose: RequestKind, target: RequestTarget) -> Vec<u8> {
        self.last_request += 1;
        self.open.insert(self.last_request, purpose);
        wire::written(&Request { id: self.last_request, session: session.to_owned(), target })
    }

    fn resource(&mut self, session: &str, purpose: RequestKind, method: Method, path: &str, body: Value) -> Vec<u8> {
        self.request(session, purpose, RequestTarget::Resource { method, path: path.to_owned(), body })
    }

    /// Begins, changes or ends a fault. The log gets each new text.
    fn set_fault(&mut self, kind: AlertKind, fault: Option<Alert>) {
        if self.faults.get(&kind) != fault.as_ref() {
            self.have_faults_changed = true;
            self.warnings.extend(fault.iter().map(|fault| format!("{}; {}", fault.message, fault.remedy)));
            self.faults.remove(&kind);
            self.faults.extend(fault.map(|fault| (kind, fault)));
        }
    }

    fn on_reply(&mut self, reply: Reply, now: Timestamp, outputs: &mut Vec<Output>) {
        if reply.id == ACCOUNTS_FILE {
            return self.accounts_file_checked(reply.arrival, now, outputs);
        }
        // A message arrives with the id of the request for all messages, which stays open.
        let purpose = match reply.arrival {
            Arrival::Message { .. } | Arrival::Alive => self.open.get(&reply.id).cloned(),
            _ => self.open.remove(&reply.id),
        };
        if purpose != Some(RequestKind::ProbeBackup) {
            self.switchover.note_reply(&reply.arrival);
        }
        match purpose {
            Some(RequestKind::ProbeBackup) => outputs.extend(self.switchover.judge_backup(&reply.arrival)),
            Some(RequestKind::LogIn) => self.logged_in(reply.id, reply.arrival, now, outputs),
            Some(RequestKind::StatusList) => self.status_list_read(&reply.arrival, now, outputs),
            Some(RequestKind::WatchStatusList) => self.status_list_watched(&reply.arrival, now),
            Some(RequestKind::Listen) => self.listened(reply.id, reply.arrival, now, outputs),
            Some(RequestKind::Poll) => self.polled(reply.arrival, now, outputs),
            Some(RequestKind::Check) => outputs.extend(checked(&reply.arrival)),
            Some(RequestKind::LogOut) => outputs.push(Output::Received(Received::LoggedOut)),
            Some(RequestKind::SignIn(device, stage)) => self.signed_in(&device, stage, reply.arrival, now, outputs),
            Some(RequestKind::KeepAlive(device)) => self.on_keep_alive(&device, &reply.arrival, now, outputs),
            Some(RequestKind::WatchQueue(device)) => self.queue_watched(&device, &reply.arrival, now, outputs),
            Some(RequestKind::WatchUsers) => outputs.extend(self.users_watched(&reply.arrival, now)),
            Some(RequestKind::Job(invoke_id)) => self.job_answered(invoke_id, reply.arrival, outputs),
            Some(RequestKind::Snapshot(invoke_id, device)) => {
                outputs.extend(self.snapshot_confirmed(invoke_id, &device, &reply.arrival));
            }
            Some(RequestKind::Accounts) => self.accounts_read(reply.arrival, outputs),
            Some(RequestKind::Names) => outputs.extend(names_read(reply.arrival)),
            Some(RequestKind::SetStatus(device, status)) => self.status_answered(device, status, &reply, now, outputs),
            Some(RequestKind::ReadStatus(device, status)) => {
                outputs.extend(self.status_read(device, status, &reply, now))
            }
            Some(RequestKind::Aside) | None => {}
        }
    }

    /// Reads recorded messages, with a monitor on each queue that they name.
    pub(crate) fn replay(&mut self, bytes: &[u8], now: Timestamp) -> Result<Vec<Output>, LinkBroken> {
        let mut outputs = Vec::new();
        for reply in self.lines.received(bytes)? {
            let message = match reply.arrival {
                Arrival::Message { message } => message,
                // Only the answer to a request for messages is a list, or the text of a damaged one.
                Arrival::Answer { status: 200, body } if body.is_array() || body.is_string() => body,
                _ => continue,
            };
            let all = message.as_array().into_iter().flatten().chain([&message]);
            for device in all.filter_map(|one| one["subscriptionId"].as_str()) {
                self.phones.entry(device.into()).or_insert_with(|| Phone::new(now)).xrefs = vec![device.to_owned()];
            }
            self.message(&message, now, &mut outputs);
        }
        Ok(outputs)
    }

    /// Handles a message of the gateway's own session, or a list of them.
    fn message(&mut self, message: &Value, now: Timestamp, outputs: &mut Vec<Output>) {
        if let Some(all) = message.as_array() {
            for one in all {
                self.message(one, now, outputs);
            }
            return;
        }
        // Its readable parts still apply.
        self.report_if_unreadable(message, now, outputs);
        match kind(message) {
            "queueContentsMessage" => {
                let device = message["subscriptionId"].as_str().unwrap_or_default();
                let Some((device, phone)) = self.phone(device) else { return };
                phone.queue_changed(&device, message, outputs);
                self.has_calls(&device, now, outputs);
            }
            "userStatusMessage" => {
                for status in message["userStatusList"].as_array().into_iter().flatten() {
                    self.status_changed(status, outputs);
                    self.person_changed(status, outputs);
                }
            }
            "statusMessagesMessage" => outputs.extend(self.read_status_list()),
            "queueSubscriptionStateMessage" => self.subscription_changed(message, now, outputs),
            "connectionStateChangeMessage" if is_down(&message["newConnectionState"]) => {
                let reason = words(&message["reason"]);
                self.warnings.extend(reason.map(|reason| format!("the gateway's session was ended: {reason}")));
                outputs.push(Output::Received(Received::Terminated));
            }
            _ => {}
        }
    }

    fn status_changed(&mut self, status: &Value, outputs: &mut Vec<Output>) {
        let Some(user) = status["userId"].as_str() else { return };
        let mut moved = Vec::new();
        for (name, phone) in self.phones.iter_mut().filter(|(_, phone)| phone.user.eq_ignore_ascii_case(user)) {
            if phone.station.follow(status) && phone.stage == Stage::In {
                moved.push(name.clone());
            }
            phone.status_changed(name, status, &self.statuses, outputs);
        }
        // The messages of the user's own session show whether it has ended, and why.
        outputs.extend(moved.iter().map(|device| self.keep_alive(device)));
    }

    fn phone(&mut self, device: &str) -> Option<(Arc<str>, &mut Phone)> {
        let name = self.phones.get_key_value(device)?.0.clone();
        self.phones.get_mut(&name).map(|phone| (name, phone))
    }

    fn snapshot_device(&self, device: &str) -> Outcome {
        match self.phones.get(device) {
            Some(phone) if phone.queue.is_loaded => phone.snapshot(device),
            _ => Outcome::Failed(Failure::invalid_device_id()),
        }
    }

    fn snapshot_call(&self, call: &ConnectionId) -> Outcome {
        let phone = self.phones.get(&*call.device);
        phone.map_or_else(|| Outcome::Failed(Failure::invalid_call_id()), |phone| phone.snapshot_call(call))
    }
}

/// The type of a message, without its namespace.
fn kind(message: &Value) -> &str {
    message["__type"].as_str().and_then(|name| name.rsplit(':').next()).unwrap_or_default()
}

/// Whether a member of an enumeration has this value. Some versions write names instead of numbers.
fn is_value(member: &Value, number: u64, name: &str) -> bool {
    member.as_u64() == Some(number) || member.as_str().is_some_and(|text| text.eq_ignore_ascii_case(name))
}

fn is_down(connection_state: &Value) -> bool {
    is_value(connection_state, 2, "down")
}

/// The answer to the check of the gateway's own session.
fn checked(arrival: &Arrival) -> Option<Output> {
    let Arrival::Answer { status, body } = arrival else { return None };
    Some(Output::Received(match status {
        200 if is_down(&body["connectionState"]) => Received::Terminated,
        200 if body.is_object() => Received::Status(SystemStatus::Usable),
        401 | 403 | 404 | 410 => Received::Terminated,
        503 => Received::Status(SystemStatus::Unusable),
        // The page of a proxy proves nothing about the contact centre.
        200 | 502 | 504 => {
            let reason = format!("the answer to the heartbeat is not JSON, and its status is {status}").into();
            Received::Unreadable { invoke_id: None, error: Unreadable { why: reason, is_well_formed: false } }
        }
        _ => Received::Noise,
    }))
}

impl Driver for IcwsDriver {
    /// Everything else ends with the connection: the client has closed it all.
    fn connected(&mut self) {
        if self.login.is_in() {
            self.servers.lost();
        }
        self.lines = LineReader::default();
        self.login = Login::default();
        self.switchover = Switchover::default();
        self.open.clear();
        self.phones.clear();
        self.due.clear();
        self.monitors.clear();
        self.forget_user_watch();
        self.status_list = StatusList::default();
        self.renewal = Renewal::default();
        self.jobs.clear();
        self.people.forget_connection();
        self.names = Names::default();
    }

    fn received(&mut self, bytes: &[u8], now: Timestamp) -> Result<Vec<Output>, LinkBroken> {
        let mut outputs = Vec::new();
        for reply in self.lines.received(bytes)? {
            self.on_reply(reply, now, &mut outputs);
        }
        self.note_dialled_calls(&outputs);
        self.origins.mark(&mut outputs);
        Ok(outputs)
    }

    fn send_own(&mut self, request: LinkRequest, now: Timestamp) -> Result<Vec<Output>, EncodeError> {
        Ok(match request {
            LinkRequest::Login => {
                self.servers.begin();
                vec![self.attempt(now)]
            }
            LinkRequest::QueryStatus => {
                self.switchover.note_heartbeat(now);
                vec![Output::Write(self.resource("", RequestKind::Check, Method::Get, "/connection", Value::Null))]
            }
            LinkRequest::Logout => {
                let phones: Vec<Arc<str>> = self.phones.keys().cloned().collect();
                let mut outputs: Vec<Output> = phones.iter().map(|device| self.log_out(device)).collect();
                outputs.push(Output::Write(self.resource(
                    "",
                    RequestKind::LogOut,
                    Method::Delete,
                    "/connection",
                    Value::Null,
                )));
                outputs
            }
            LinkRequest::ResetTimer | LinkRequest::AnswerStatus { .. } => Vec::new(),
        })
    }

    fn send(&mut self, invoke_id: InvokeId, service: &Service, now: Timestamp) -> Result<Vec<Output>, EncodeError> {
        let mut outputs = Vec::new();
        let outcome = match service {
            Service::RequestSystemStatus { .. } => Outcome::RequestSystemStatus { system_status: "normal".to_owned() },
            Service::GetCstaFeatures { .. } => Outcome::GetCstaFeatures { features: self.statuses.offered() },
            Service::MonitorStart { object: MonitorObject::Device(device), .. } => {
                self.monitor_start(invoke_id, device, now, &mut outputs);
                return Ok(outputs);
            }
            Service::MonitorStop { xref } => self.monitor_stop(xref, now),
            Service::SnapshotDevice { device } => {
                outputs.extend(self.check_calls(device, now));
                if let Some(request) = self.confirm_snapshot(invoke_id, device) {
                    outputs.push(request);
                    return Ok(outputs);
                }
                self.snapshot_device(device)
            }
            Service::SnapshotCall { call } => self.snapshot_call(call),
            service => {
                self.begin(invoke_id, service, &mut outputs);
                return Ok(outputs);
            }
        };
        outputs.push(Output::Received(Received::Answer { invoke_id, outcome }));
        self.origins.mark(&mut outputs);
        Ok(outputs)
    }

    /// The last request may still take effect. The requests after it are dropped.
    fn abandon(&mut self, invoke_id: InvokeId, _: Timestamp) {
        self.abandon_job(invoke_id);
        for phone in self.phones.values_mut() {
            phone.waiting.retain(|waiting| *waiting != invoke_id);
            phone.services.retain(|(waiting, _)| *waiting != invoke_id);
        }
    }

    fn take_status_ids(&mut self) -> Option<Vec<String>> {
        self.statuses.take_ids()
    }

    fn send_to_centre(&mut self, request: CentreRequest, now: Timestamp) -> Vec<Output> {
        self.on_centre_request(request, now)
    }

    fn mark_parties(&mut self, is_ambiguous: IsAmbiguous) {
        self.origins = PartyOrigins::new(is_ambiguous);
    }

    fn take_warnings(&mut self) -> Vec<String> {
        std::mem::take(&mut self.warnings)
    }

    fn take_changed_faults(&mut self) -> Option<Vec<Alert>> {
        std::mem::take(&mut self.have_faults_changed).then(|| self.faults.values().cloned().collect())
    }

    fn deadline(&self) -> Option<Timestamp> {
        let of_phones = self.due.first().map(|(at, _)| *at);
        let of_lists = [self.people.deadline(), self.names.deadline(), self.status_list.deadline(), self.renewal.due];
        let of_sessions = [of_phones, self.user_watch.deadline(), self.login.deadline(), self.switchover.deadline()];
        of_sessions.into_iter().chain(of_lists).flatten().min()
    }

    fn tick(&mut self, now: Timestamp) -> Result<Vec<Output>, LinkBroken> {
        let mut outputs = Vec::new();
        self.login_tick(now, &mut outputs);
        self.probe_backups_if_due(now, &mut outputs);
        self.renew_if_due(now, &mut outputs);
        outputs.extend(self.user_watch_tick(now));
        if self.status_list.deadline().is_some_and(|at| at <= now) {
            outputs.extend(self.read_status_list());
        }
        if self.people.deadline().is_some_and(|at| at <= now) {
            outputs.extend(self.read_accounts(now));
        }
        if self.names.deadline().is_some_and(|at| at <= now) {
            outputs.push(self.read_names(now));
        }
        while self.due.first().is_some_and(|(at, _)| *at <= now) {
            let Some((_, device)) = self.due.pop_first() else { break };
            self.run_due(&device, now, &mut outputs);
        }
        Ok(outputs)
    }
}
