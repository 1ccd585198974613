//! The gateway's own session: its log-in at the active server, and the arrival of its messages.

use std::collections::BTreeMap;

use lyncpin_core::link::LoginRefusal;
use lyncpin_protocol::id::Timestamp;
use serde_json::Value;

use super::refusal::{is_about_account, message_of, words};
use super::wire::{Arrival, Method, RequestTarget};
use super::{IcwsDriver, Output, Received, RequestKind};

/// If a server has not answered the log-in after this time, the next one is tried too. A slow server may still
/// answer, until the link's `request_timeout_ms`.
const NEXT_SERVER_MS: u64 = 1_500;
/// Interval of requests for messages, if the server cannot send them as they occur.
const POLL_MS: u64 = 500;
/// If the stream of messages ends within this time, it is not opened again.
const STREAM_MIN_MS: u64 = 10_000;
/// The log warns if the gateway's password expires within this time.
const EXPIRY_WARNED_DAYS: i64 = 14;

#[derive(Debug, Default)]
pub struct Login {
    /// The servers that have not answered yet, by request.
    attempts: BTreeMap<u64, String>,
    next_attempt: Option<Timestamp>,
    is_open: bool,
    pub has_statuses: bool,
    has_messages: bool,
    is_granted: bool,
    stream: Option<Stream>,
    /// When to ask for messages, without a stream.
    poll_at: Option<Timestamp>,
}

/// The stream of messages.
#[derive(Debug)]
struct Stream {
    request: u64,
    since: Timestamp,
}

impl Login {
    fn end_attempts(&mut self) {
        self.attempts.clear();
        self.next_attempt = None;
    }

    fn refused(&mut self, refusal: LoginRefusal) -> Output {
        self.end_attempts();
        Output::Received(Received::LoginRefused(refusal))
    }

    /// Whether the session was opened on this connection.
    pub fn is_in(&self) -> bool {
        self.is_open
    }

    pub fn deadline(&self) -> Option<Timestamp> {
        [self.next_attempt, self.poll_at].into_iter().flatten().min()
    }

    /// Completes the log-in, once.
    pub fn granted(&mut self) -> Option<Output> {
        let is_complete = self.has_statuses && self.has_messages && !self.is_granted;
        self.is_granted |= is_complete;
        is_complete.then_some(Output::Received(Received::Granted { duration_ms: 0, resumed: false }))
    }
}

impl IcwsDriver {
    pub(super) fn attempt(&mut self, now: Timestamp) -> Output {
        let host = self.servers.current().to_owned();
        let line = self.request("", RequestKind::LogIn, RequestTarget::LogIn { host: host.clone() });
        self.login.attempts.insert(self.last_request, host);
        self.login.next_attempt = Some(now.after_ms(NEXT_SERVER_MS));
        Output::Write(line)
    }

    pub(super) fn logged_in(&mut self, request: u64, arrival: Arrival, now: Timestamp, outputs: &mut Vec<Output>) {
        let Some(host) = self.login.attempts.remove(&request) else { return };
        let reason = match arrival {
            Arrival::LoggedIn { body, .. } => {
                self.login.end_attempts();
                self.servers.choose(&host);
                return self.opened(&body, now, outputs);
            }
            Arrival::Answer { status, body } if is_about_account(status, &body) => {
                self.warnings
                    .extend(words(&body["message"]).map(|words| format!("{host} refuses the log-in: {words}")));
                return outputs.push(self.login.refused(LoginRefusal::InvalidApplicationInfo));
            }
            Arrival::Answer { status, body } => {
                self.servers.learn(&body, false);
                // Without a message it is the page of a proxy, or of another service.
                if let Some(words) = words(&body["message"]).filter(|_| (400..500).contains(&status)) {
                    return outputs.push(self.login.refused(LoginRefusal::Application(words.into())));
                }
                message_of(status, &body)
            }
            Arrival::Failed { why: reason } => reason,
            Arrival::NoAccount
            | Arrival::Message { .. }
            | Arrival::Alive
            | Arrival::Accounts { .. }
            | Arrival::Names { .. } => return,
        };
        self.servers.refused(&host, &reason);
        if self.servers.turn() {
            outputs.push(self.attempt(now));
        } else if self.login.attempts.is_empty() {
            outputs.push(self.login.refused(LoginRefusal::NoServerActive(self.servers.refusals().into())));
        }
    }

    fn opened(&mut self, body: &Value, now: Timestamp, outputs: &mut Vec<Output>) {
        self.servers.learn(body, true);
        self.login.is_open = true;
        let features = body["features"].as_array().into_iter().flatten();
        let streams = features
            .filter(|feature| feature["featureId"].as_str() == Some("messaging"))
            .any(|feature| feature["version"].as_u64().is_some_and(|version| version >= 2));
        if let Some(days) = body["daysUntilPasswordExpiration"].as_i64().filter(|days| *days <= EXPIRY_WARNED_DAYS) {
            self.warnings.push(format!("the password of the gateway's account expires in {days} days; change it"));
        }
        outputs.extend(self.read_status_list());
        match streams {
            true => outputs.push(self.listen(now)),
            false => self.poll(now, outputs),
        }
        outputs.extend(self.read_accounts(now));
        self.names.begin(now);
    }

    fn listen(&mut self, now: Timestamp) -> Output {
        let line = self.request("", RequestKind::Listen, RequestTarget::Listen);
        self.login.stream = Some(Stream { request: self.last_request, since: now });
        Output::Write(line)
    }

    /// Asks for messages from now on.
    fn poll(&mut self, now: Timestamp, outputs: &mut Vec<Output>) {
        self.login.stream = None;
        self.login.poll_at = Some(now);
        self.login.has_messages = true;
        outputs.extend(self.login.granted());
    }

    pub(super) fn listened(&mut self, request: u64, arrival: Arrival, now: Timestamp, outputs: &mut Vec<Output>) {
        let Some(since) = self.login.stream.as_ref().filter(|one| one.request == request).map(|one| one.since) else {
            return;
        };
        match arrival {
            Arrival::Message { message } => {
                outputs.push(Output::Received(Received::Noise));
                self.message(&message, now, outputs);
            }
            Arrival::Alive => outputs.push(Output::Received(Received::Noise)),
            Arrival::Answer { status: 200, .. } => {
                // The request stays open for the messages.
                self.open.insert(request, RequestKind::Listen);
                self.login.has_messages = true;
                outputs.extend(self.login.granted());
            }
            Arrival::Answer { status: 401 | 410, .. } => outputs.push(Output::Received(Received::Terminated)),
            // A server or a proxy that does not stream.
            Arrival::Answer { .. } => self.poll(now, outputs),
            Arrival::Failed { .. } if !self.login.has_messages => outputs.push(Output::Received(Received::Terminated)),
            // A proxy may end long streams. Messages may be missing, so all calls are requested again. If the server
            // is gone, the next requests fail, too.
            Arrival::Failed { .. } => {
                self.login.has_messages = false;
                match now.ms_from(since) >= STREAM_MIN_MS {
                    true => outputs.push(self.listen(now)),
                    false => self.poll(now, outputs),
                }
                self.subscribe_again(outputs);
            }
            Arrival::LoggedIn { .. } | Arrival::NoAccount | Arrival::Accounts { .. } | Arrival::Names { .. } => {}
        }
    }

    pub(super) fn polled(&mut self, arrival: Arrival, now: Timestamp, outputs: &mut Vec<Output>) {
        match arrival {
            Arrival::Answer { status: 200, body } => {
                self.login.poll_at = Some(now.after_ms(POLL_MS));
                // No JSON is the page of a proxy.
                if !body.is_null() {
                    outputs.push(Output::Received(Received::Noise));
                    self.message(&body, now, outputs);
                }
            }
            Arrival::Answer { status: 500.., .. } => self.login.poll_at = Some(now.after_ms(POLL_MS)),
            _ => outputs.push(Output::Received(Received::Terminated)),
        }
    }

    pub(super) fn login_tick(&mut self, now: Timestamp, outputs: &mut Vec<Output>) {
        if self.login.next_attempt.take_if(|at| *at <= now).is_some() && self.servers.turn() {
            outputs.push(self.attempt(now));
        }
        if self.login.poll_at.is_some_and(|at| at <= now) {
            self.login.poll_at = None;
            outputs.push(Output::Write(self.resource(
                "",
                RequestKind::Poll,
                Method::Get,
                "/messaging/messages",
                Value::Null,
            )));
        }
    }
}
