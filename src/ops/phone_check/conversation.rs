//! Tests a phone system over one link, with the same driver and actor as a serving node.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use actix::{Actor, Addr, Context, Handler};
use lyncpin_config::{Cti, PhoneSystem, Secret};
use lyncpin_core::people::phone_book::NamedPhone;
use lyncpin_cti::asterisk::Forbidden;
use lyncpin_cti::icws::Refusal;
use lyncpin_cti::{Driver, LinkFailed, RequestId, dmcc, driver};
pub use lyncpin_http::Trouble;
use lyncpin_node::actor::link::LinkActor;
use lyncpin_node::actor::link::connection::link_connector;
use lyncpin_node::actor::messages::{Bind, FromLink, Invoke, PHONE_TEST, Recovered, Unbind};
use lyncpin_node::actor::node::link_status::{DrainLink, QueryStatus};
use lyncpin_node::actor::node::links::LinkMail;
use lyncpin_protocol::csta::{
    ConnectionId, Event, EventBody, Failure, Features, LocalState, MonitorObject, Outcome, Service,
};
use lyncpin_protocol::id::SessionId;
use tokio::sync::mpsc;
use tokio::time::{Instant, sleep, timeout};

use super::function::{ANSWER, END, HOLD, MAKE, RESUME};
use super::phone_systems::{FunctionView, Works};

/// Extra time after the login: the phone system may still be starting, or the driver may still be identifying
/// it.
const SETTLE_TIMEOUT: Duration = Duration::from_secs(8);
/// Interval between two checks of the link's status.
const POLL_INTERVAL: Duration = Duration::from_millis(5);
/// Answers and events that can wait to be read. A test of a phone causes only a few.
const INBOX_MAX: usize = 1_024;
/// Time-out for a clean logout.
const LOGOUT_TIMEOUT: Duration = Duration::from_secs(1);

/// A test's session on a CTI link. It sends services, and receives their outcomes and events.
pub struct Conversation {
    link: Arc<LinkMail>,
    /// `None`: the link is a running one of the node.
    own_link: Option<Addr<LinkActor>>,
    session: SessionId,
    from_link: mpsc::Receiver<FromLink>,
    events: VecDeque<Event>,
    phones: mpsc::Receiver<Vec<NamedPhone>>,
    requests_sent: u64,
    request_timeout: Duration,
    /// Advice for the phone system's administrator. The link works without it.
    pub advice: Option<&'static str>,
}

/// Why a service was not executed.
#[derive(Clone, Debug, PartialEq)]
pub enum ServiceError {
    Refused(Failure),
    Failed(LinkFailed),
}

/// Passes the link's messages to a [`Conversation`].
struct Inbox(mpsc::Sender<FromLink>);

impl Actor for Inbox {
    type Context = Context<Self>;
}

impl Handler<FromLink> for Inbox {
    type Result = ();

    fn handle(&mut self, message: FromLink, _: &mut Self::Context) {
        // Err: the conversation has ended, or its queue is full.
        let _ = self.0.try_send(message);
    }
}

impl Conversation {
    /// Connects and logs in once. Returns the first error.
    pub(crate) async fn begin(config: &Cti) -> Result<Self, Trouble> {
        Self::begin_with(config, |password| driver(config, password)).await
    }

    /// Uses the running link with its monitors, or else logs in.
    pub(super) async fn over(config: &Cti, running: Option<Arc<LinkMail>>) -> Result<Self, Trouble> {
        let Some(link) = running else { return Self::begin(config).await };
        let advice = link.status.send(QueryStatus).await.ok().and_then(|status| status.advice);
        Ok(Self { advice, ..Self::bind(config, link) })
    }

    /// Like `begin`, with a driver that is made from the password.
    pub(super) async fn begin_with(
        config: &Cti,
        driver: impl FnOnce(&Secret) -> Box<dyn Driver>,
    ) -> Result<Self, Trouble> {
        let password = match config.password().map(|source| source.load()).transpose() {
            Ok(password) => password.unwrap_or_else(|| Secret::new("")),
            Err(error) => {
                return Err(Trouble::new(
                    format!("the password cannot be read: {error}"),
                    "correct password_file or password_env",
                ));
            }
        };
        let (phones_sender, phones) = mpsc::channel(1);
        let on_phones = Arc::new(move |phones: Vec<NamedPhone>, is_all: bool| {
            if is_all {
                // Err: an earlier list is unread.
                let _ = phones_sender.try_send(phones);
            }
        });
        let link =
            LinkActor::new(config.clone(), driver(&password), link_connector(config)).on_phones(on_phones).start();
        let time_max = Duration::from_millis(config.connect_timeout_ms + config.request_timeout_ms) + SETTLE_TIMEOUT;
        let started_at = Instant::now();
        let advice = loop {
            let Ok(status) = link.send(QueryStatus).await else {
                return Err(Trouble::new("the link ended by itself", "please report this"));
            };
            if status.state == "up" {
                break status.advice;
            }
            let is_over = started_at.elapsed() > time_max || (status.state == "down" && status.last_error.is_some());
            if is_over || status.generation > 1 {
                let cause =
                    status.last_error.unwrap_or_else(|| "the phone system does not finish the log-in".to_owned());
                return Err(Trouble::new(cause, status.remedy.unwrap_or("look at the phone system's log")));
            }
            sleep(POLL_INTERVAL).await;
        };
        let bound = Self::bind(config, Arc::new(LinkActor::mail(&link)));
        Ok(Self { own_link: Some(link), phones, advice, ..bound })
    }

    fn bind(config: &Cti, link: Arc<LinkMail>) -> Self {
        let (inbox_sender, from_link) = mpsc::channel(INBOX_MAX);
        let session = SessionId::new(PHONE_TEST);
        link.bind.do_send(Bind {
            session: session.clone(),
            inbox: Inbox(inbox_sender).start().recipient(),
            has_calls: false,
        });
        link.recovered.do_send(Recovered { session: session.clone() });
        let request_timeout = Duration::from_millis(config.request_timeout_ms);
        Self {
            link,
            own_link: None,
            session,
            from_link,
            events: VecDeque::new(),
            phones: mpsc::channel(1).1,
            requests_sent: 0,
            request_timeout,
            advice: None,
        }
    }

    /// The features that the phone system reports. `None`: it reports none.
    pub(crate) async fn features(&mut self) -> Option<Features> {
        self.features_of(None).await
    }

    /// The features that the phone system reports, for one phone if `line` names one. `None`: it reports none.
    pub(super) async fn features_of(&mut self, line: Option<String>) -> Option<Features> {
        match self.request(Service::GetCstaFeatures { line }).await {
            Ok(Outcome::GetCstaFeatures { features }) => Some(features),
            _ => None,
        }
    }

    /// Waits until the driver has listed all phones. Not every driver does.
    pub async fn phones(&mut self, time_max: Duration) -> Option<Vec<NamedPhone>> {
        timeout(time_max, self.phones.recv()).await.ok()?
    }

    pub(crate) async fn monitor(&mut self, device: &str) -> Result<String, ServiceError> {
        let service = Service::MonitorStart { object: MonitorObject::Device(device.to_owned()), line: None };
        match self.request(service).await? {
            Outcome::MonitorStart { xref, .. } => Ok(xref),
            _ => Err(ServiceError::Refused(Failure::Unspecified)),
        }
    }

    /// Sends a service to the phone system and waits for the result.
    pub(crate) async fn request(&mut self, service: Service) -> Result<Outcome, ServiceError> {
        self.requests_sent += 1;
        let request_id = RequestId(self.requests_sent);
        let deadline_ms = self.request_timeout.as_millis() as u64;
        self.link.invoke.do_send(Invoke { session: self.session.clone(), request_id, service, deadline_ms });
        // The link answers each in time, but events may have filled the queue.
        let time_max = self.request_timeout + SETTLE_TIMEOUT;
        loop {
            let message = match timeout(time_max, self.from_link.recv()).await {
                Ok(Some(message)) => message,
                Ok(None) => return Err(ServiceError::Failed(LinkFailed::Lost)),
                Err(_) => return Err(ServiceError::Failed(LinkFailed::TimedOut)),
            };
            match message {
                FromLink::Completed { request_id: settled, result } if settled == request_id => {
                    return match result {
                        Ok(Outcome::Failed(failure)) => Err(ServiceError::Refused(failure)),
                        Ok(outcome) => Ok(outcome),
                        Err(reason) => Err(ServiceError::Failed(reason)),
                    };
                }
                FromLink::Event(event) => self.events.push_back(event),
                FromLink::Up { .. } | FromLink::Down | FromLink::Completed { .. } | FromLink::Missed => {}
            }
        }
    }

    /// Returns the next event that `select` accepts, including events that have already arrived. Events before it
    /// are dropped.
    pub(crate) async fn event<T>(&mut self, time_max: Duration, select: impl Fn(&Event) -> Option<T>) -> Option<T> {
        let selecting = async {
            loop {
                while let Some(event) = self.events.pop_front() {
                    if let Some(found) = select(&event) {
                        return Some(found);
                    }
                }
                match self.from_link.recv().await? {
                    FromLink::Event(event) => self.events.push_back(event),
                    FromLink::Down => return None,
                    FromLink::Up { .. } | FromLink::Completed { .. } | FromLink::Missed => {}
                }
            }
        };
        timeout(time_max, selecting).await.ok().flatten()
    }

    /// Stops the monitors and logs out.
    pub(crate) async fn end(self) {
        self.link.unbind.do_send(Unbind { session: self.session.clone() });
        let Some(link) = &self.own_link else { return };
        let ending = async {
            while link.send(QueryStatus).await.is_ok_and(|status| status.monitors + status.outstanding > 0) {
                sleep(POLL_INTERVAL).await;
            }
            link.do_send(DrainLink);
            while link.send(QueryStatus).await.is_ok_and(|status| status.state != "down") {
                sleep(POLL_INTERVAL).await;
            }
        };
        // Err: time-out. The phone system ends the session by itself.
        let _ = timeout(LOGOUT_TIMEOUT, ending).await;
    }
}

/// The cause of a refusal at this link, and its remedy.
pub(super) fn refusal_at(link: &Cti, failure: &Failure, phone: &str) -> Trouble {
    if let Some(forbidden) = Forbidden::from_failure(link, failure) {
        let cause = format!("the link's setting {} forbids this", forbidden.setting());
        return Trouble::new(cause, "change it if you accept the effects that docs/reference/asterisk.md describes");
    }
    let mut trouble = ServiceError::Refused(failure.clone()).trouble(phone);
    if link.address.system == PhoneSystem::Dmcc
        && let Some(remedy) = dmcc::station_remedy(failure)
    {
        trouble.remedy = format!("{}; {remedy}", trouble.remedy);
    }
    trouble
}

impl ServiceError {
    /// The cause and its remedy, for the report.
    pub(crate) fn trouble(&self, phone: &str) -> Trouble {
        let failure = match self {
            Self::Failed(error) => {
                return Trouble::new(
                    error.to_string(),
                    "check whether the phone system is overloaded, or raise request_timeout_ms",
                );
            }
            Self::Refused(failure) => failure,
        };
        let cause = format!("the phone system refuses: {failure}");
        let value = failure.value().unwrap_or_default();
        if let Some(refusal) = Refusal::named(value) {
            return Trouble::new(refusal.advice().cause, refusal.advice().remedy);
        }
        let hint = match value {
            "invalidDeviceID" | "invalidMonitorObject" | "objectNotKnown" | "invalidCallingDeviceID" => {
                format!("it has no phone {phone}, or not for this user: compare the name with the phone system's list")
            }
            "invalidCalledDeviceID" | "invalidDestination" | "invalidForwardingDestination" => {
                "its dial plan has no such number, or not for this phone".to_owned()
            }
            "requestIncompatibleWithDevice" => {
                "the phone does not obey: allow remote control, auto-answer and call waiting in its settings".to_owned()
            }
            _ if value.starts_with("privilegeViolation") || value.starts_with("security") => {
                "give the link's user the right to control this phone".to_owned()
            }
            "resourceOutOfService" => {
                "check that the link is up and the phone is registered, then try again".to_owned()
            }
            _ if value.contains("OutOfService") => "connect the phone, and check whether it is registered".to_owned(),
            _ if value.contains("LimitExceeded") => {
                "its licences or monitors are used up: end other applications, or add licences".to_owned()
            }
            "serviceNotSupported" => {
                "the phone system does not have this function, or it is switched off there".to_owned()
            }
            _ => "see the phone system's log for the reason".to_owned(),
        };
        Trouble::new(cause, hint)
    }

    pub(crate) fn is_not_supported(&self) -> bool {
        *self == Self::Refused(Failure::service_not_supported())
    }
}

// A test call to the phone, from the first ring to the last event.

/// Time-out until the phone rings. The user may have to lift the caller's phone first.
const RING_TIMEOUT: Duration = Duration::from_secs(10);
const RINGS_FOR: Duration = Duration::from_secs(2);
const EVENT_TIMEOUT: Duration = Duration::from_secs(5);

/// Makes a test call and records for each function whether it works. The first failure ends the call.
pub async fn test_call(link: &mut Conversation, caller: &str, phone: &str, functions: &mut [FunctionView]) {
    let mut placed = None;
    let mut rung = None;
    for step in [MAKE, ANSWER, HOLD, RESUME, END] {
        if functions.iter().any(|function| function.name == step && function.works == Works::No && step == ANSWER) {
            break;
        }
        let result = match step {
            MAKE => ring(link, caller, phone, &mut placed).await.map(|call| rung = Some(call)),
            _ => control(link, step, rung.clone().unwrap_or_default()).await,
        };
        let is_done = result.is_ok();
        if let Some(function) = functions.iter_mut().find(|function| function.name == step) {
            function.works = if is_done { Works::Yes } else { Works::No };
            function.trouble = result.err();
        }
        if !is_done {
            break;
        }
    }
    // Clear whatever is left of the call. A refusal means that nothing is left.
    for connection in [rung, placed].into_iter().flatten() {
        let _ = link.request(Service::ClearConnection { connection, reason: None }).await;
    }
}

/// Rings the phone and returns its connection. The call may have another id at the caller's end.
async fn ring(
    link: &mut Conversation,
    caller: &str,
    phone: &str,
    placed: &mut Option<ConnectionId>,
) -> Result<ConnectionId, Trouble> {
    let seen = link.monitor(phone).await.map_err(|error| error.trouble(phone))?;
    let calling = caller.to_owned();
    let called = phone.to_owned();
    let auto_originate = Some("doNotPrompt".to_owned());
    let made = link.request(Service::MakeCall { calling, called, auto_originate, correlator: None }).await;
    match made.map_err(|error| error.trouble(caller))? {
        Outcome::MakeCall { calling } => *placed = Some(calling),
        _ => return Err(Trouble::new("the answer to MakeCall names no call", "please report this")),
    }
    let tested_phone = phone.to_owned();
    let is_ringing = move |event: &Event| match &event.body {
        EventBody::Delivered { connection, local: Some(LocalState::Alerting) | None, .. } if event.xref == seen => {
            Some(ConnectionId::new(connection.call.clone(), tested_phone.clone()))
        }
        _ => None,
    };
    let rung = link.event(RING_TIMEOUT, is_ringing).await.ok_or_else(|| {
        Trouble::new(
            format!("{caller} calls, and the phone system does not report that {phone} rings"),
            format!("lift {caller} if it rings itself; check whether {phone} is registered, free, and not forwarded"),
        )
    })?;
    tokio::time::sleep(RINGS_FOR).await;
    Ok(rung)
}

/// Sends a service for the phone's connection, and waits for the event that proves it.
async fn control(link: &mut Conversation, step: &str, call: ConnectionId) -> Result<(), Trouble> {
    let phone = call.device.clone();
    let id = call.call.clone();
    let service = match step {
        ANSWER => Service::AnswerCall { call },
        HOLD => Service::HoldCall { call },
        RESUME => Service::RetrieveCall { call },
        _ => Service::ClearConnection { connection: call, reason: None },
    };
    link.request(service).await.map_err(|error: ServiceError| error.trouble(&phone))?;
    let is_reported = |event: &Event| {
        let is_it = match &event.body {
            EventBody::Established { .. } => step == ANSWER,
            EventBody::Held { .. } => step == HOLD,
            EventBody::Retrieved { .. } => step == RESUME,
            EventBody::ConnectionCleared { .. } | EventBody::CallCleared { .. } => step == END,
            _ => false,
        };
        (is_it && event.body.call().is_some_and(|call| call == id)).then_some(())
    };
    link.event(EVENT_TIMEOUT, is_reported).await.ok_or_else(|| {
        Trouble::new(
            "the phone system has accepted the command, but no event confirms it",
            "check whether the phone allows remote control; see your system in docs/phone-systems/overview.md",
        )
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_refusal_of_a_contact_centre_has_its_own_remedy() {
        let trouble = ServiceError::Refused(Refusal::NoClientLicense.failure()).trouble("5101");
        let expected = Trouble::new(
            "Cs_NoClientLicense: a user has no client licence",
            "assign Client Access to the user or to the station in Interaction Administrator",
        );
        assert_eq!(trouble, expected);
    }
}
