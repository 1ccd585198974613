//! The gateway's own session: its log-in at the active server, and the arrival of its messages.

use serde_json::Value;

use super::wire::{Arrival, Method, What};
use super::{IcwsDriver, Output, Purpose, Received};
use crate::id::Moment;
use crate::machine::link::LoginRefusal;

/// How long a server may take to answer the log-in. After that, the next one is tried.
const ATTEMPT_MS: u64 = 1_500;
/// Interval of requests for messages, if the server cannot send them as they occur.
const POLL_MS: u64 = 500;
/// If the stream of messages ends within this time, it is not opened again.
const STREAM_MIN_MS: u64 = 10_000;
/// Longest text of a refusal, in characters.
const MESSAGE_CHARS_MAX: usize = 256;

#[derive(Debug, Default)]
pub struct Login {
    /// The request of the present attempt, and until when it may be answered.
    attempt: Option<(u64, Moment)>,
    is_open: bool,
    pub has_statuses: bool,
    has_messages: bool,
    is_granted: bool,
    stream: Option<Stream>,
    /// When to ask for messages, without a stream.
    poll_at: Option<Moment>,
}

/// The stream of messages.
#[derive(Debug)]
struct Stream {
    request: u64,
    since: Moment,
}

impl Login {
    pub fn is_attempt(&self, request: u64) -> bool {
        self.attempt.is_some_and(|(attempt, _)| attempt == request)
    }

    /// Whether the session was opened on this connection.
    pub fn is_in(&self) -> bool {
        self.is_open
    }

    pub fn deadline(&self) -> Option<Moment> {
        [self.attempt.map(|(_, until)| until), self.poll_at].into_iter().flatten().min()
    }

    /// Completes the log-in, once.
    pub fn granted(&mut self) -> Option<Output> {
        let is_complete = self.has_statuses && self.has_messages && !self.is_granted;
        self.is_granted |= is_complete;
        is_complete.then_some(Output::Received(Received::Granted { duration_ms: 0, resumed: false }))
    }
}

impl IcwsDriver {
    pub(super) fn attempt(&mut self, now: Moment) -> Output {
        let host = self.servers.current().to_owned();
        let line = self.request("", Purpose::LogIn, What::LogIn { host });
        self.login.attempt = Some((self.last_request, now.after_ms(ATTEMPT_MS)));
        Output::Write(line)
    }

    pub(super) fn logged_in(&mut self, arrival: Arrival, now: Moment, outputs: &mut Vec<Output>) {
        self.login.attempt = None;
        let why = match arrival {
            Arrival::LoggedIn { body, .. } => return self.opened(&body, now, outputs),
            Arrival::Answer { status, body } => {
                self.servers.learn(&body, false);
                let message: String =
                    body["message"].as_str().unwrap_or_default().chars().take(MESSAGE_CHARS_MAX).collect();
                if (400..500).contains(&status) {
                    let is_account = status == 401 || is_about_account(&body);
                    let refusal = match is_account || message.is_empty() {
                        true => LoginRefusal::InvalidApplicationInfo,
                        false => LoginRefusal::Application(message.into()),
                    };
                    return outputs.push(Output::Received(Received::LoginRefused(refusal)));
                }
                if message.is_empty() { format!("answers {status}") } else { message }
            }
            Arrival::Failed { why } => why,
            Arrival::NoAccount
            | Arrival::Message { .. }
            | Arrival::Alive
            | Arrival::Accounts { .. }
            | Arrival::Names { .. } => return,
        };
        self.try_next(&why, now, outputs);
    }

    fn try_next(&mut self, why: &str, now: Moment, outputs: &mut Vec<Output>) {
        match self.servers.next(why) {
            Ok(_) => outputs.push(self.attempt(now)),
            Err(all) => {
                outputs.push(Output::Received(Received::LoginRefused(LoginRefusal::NoServerActive(all.into()))))
            }
        }
    }

    fn opened(&mut self, body: &Value, now: Moment, outputs: &mut Vec<Output>) {
        self.servers.learn(body, true);
        self.login.is_open = true;
        let features = body["features"].as_array().into_iter().flatten();
        let streams = features
            .filter(|feature| feature["featureId"].as_str() == Some("messaging"))
            .any(|feature| feature["version"].as_u64().is_some_and(|version| version >= 2));
        let connection = "/messaging/subscriptions/connection";
        outputs.push(Output::Write(self.resource("", Purpose::Aside, Method::Put, connection, Value::Null)));
        let list = "/status/status-messages";
        outputs.push(Output::Write(self.resource("", Purpose::StatusList, Method::Get, list, Value::Null)));
        match streams {
            true => outputs.push(self.listen(now)),
            false => self.poll(now, outputs),
        }
        outputs.extend(self.read_accounts(now));
        self.names.begin(now);
    }

    fn listen(&mut self, now: Moment) -> Output {
        let line = self.request("", Purpose::Listen, What::Listen);
        self.login.stream = Some(Stream { request: self.last_request, since: now });
        Output::Write(line)
    }

    /// Asks for messages from now on.
    fn poll(&mut self, now: Moment, outputs: &mut Vec<Output>) {
        self.login.stream = None;
        self.login.poll_at = Some(now);
        self.login.has_messages = true;
        outputs.extend(self.login.granted());
    }

    pub(super) fn listened(&mut self, request: u64, arrival: Arrival, now: Moment, outputs: &mut Vec<Output>) {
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
                self.open.insert(request, Purpose::Listen);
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

    pub(super) fn polled(&mut self, arrival: Arrival, now: Moment, outputs: &mut Vec<Output>) {
        match arrival {
            Arrival::Answer { status: 200, body } => {
                // No JSON is the page of a proxy.
                outputs.extend((!body.is_null()).then_some(Output::Received(Received::Noise)));
                self.login.poll_at = Some(now.after_ms(POLL_MS));
                self.message(&body, now, outputs);
            }
            Arrival::Answer { status: 500.., .. } => self.login.poll_at = Some(now.after_ms(POLL_MS)),
            _ => outputs.push(Output::Received(Received::Terminated)),
        }
    }

    pub(super) fn login_tick(&mut self, now: Moment, outputs: &mut Vec<Output>) {
        if self.login.attempt.is_some_and(|(_, until)| until <= now) {
            self.login.attempt = None;
            self.try_next("no answer", now, outputs);
        }
        if self.login.poll_at.is_some_and(|at| at <= now) {
            self.login.poll_at = None;
            outputs.push(Output::Write(self.resource(
                "",
                Purpose::Poll,
                Method::Get,
                "/messaging/messages",
                Value::Null,
            )));
        }
    }
}

/// Whether the answer is about user or password.
pub fn is_about_account(body: &Value) -> bool {
    body["errorId"].as_str().is_some_and(|id| id.to_ascii_lowercase().contains("authentic"))
}
