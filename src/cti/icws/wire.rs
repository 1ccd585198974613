//! The messages between the driver and its HTTP client: one JSON object a line.
//!
//! The client adds server, session id and credentials to each request, so none of them can reach a log.

use std::collections::BTreeMap;
use std::sync::Arc;

use lyncpin_core::link::Unreadable;
use lyncpin_core::people::phone_book::NamedPhone;
use lyncpin_protocol::id::Timestamp;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::refusal::message_of;
use super::{IcwsDriver, Output, kind};
use crate::centre::CentreAccount;

/// Longest line. It is longer than the longest answer that the client accepts.
pub(crate) const LINE_BYTES_MAX: usize = 8 * 1024 * 1024;

/// The id of the client's own reports about the accounts file: `Failed`, or `Alive` if it is good. No request has it.
pub(super) const ACCOUNTS_FILE: u64 = 0;

/// A request of the driver.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Request {
    pub id: u64,
    /// The phone whose user's session is meant; empty: the gateway's own session.
    pub session: String,
    #[serde(rename = "what")]
    pub target: RequestTarget,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum RequestTarget {
    /// Opens the session at this server.
    LogIn { host: String },
    /// A request in the open session. `path` begins after the session id.
    Resource { method: Method, path: String, body: Value },
    /// Receives the session's messages as they occur (server-sent events).
    Listen,
    /// Reads the accounts file.
    Accounts,
    /// Reads the names of all users.
    Names,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Method {
    Get,
    Put,
    Post,
    Delete,
}

/// A message of the client. `id` is that of the request.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Reply {
    pub id: u64,
    #[serde(rename = "came")]
    pub arrival: Arrival,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Arrival {
    /// The session is open. `station` and `remote_number` are those of the accounts file.
    LoggedIn { body: Value, station: Option<String>, remote_number: Option<String> },
    /// Any other answer of the server. `body` is `null` if it has none.
    Answer { status: u16, body: Value },
    /// A message of the session, or a list of them. A text: it was no JSON.
    Message { message: Value },
    /// The server is alive, but has no message.
    Alive,
    /// The accounts file does not have exactly one account for this phone.
    NoAccount,
    /// All people whose presence is synchronised, by phone.
    Accounts { accounts: BTreeMap<Arc<str>, CentreAccount> },
    /// All people who have a name and an extension.
    Names { phones: Vec<NamedPhone> },
    /// No answer: the server was not reached, or the connection broke.
    Failed { why: String },
}

impl Arrival {
    /// Why this is not the expected answer.
    pub(super) fn reason(&self) -> String {
        match self {
            Self::Answer { status, body } => message_of(*status, body),
            Self::Failed { why: cause } => cause.clone(),
            _ => "the answer does not fit the request".to_owned(),
        }
    }
}

/// The client's bytes are no message. The connection is unusable.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum LineError {
    #[error("a line is longer than {LINE_BYTES_MAX} bytes")]
    TooLong,
    #[error("a line is no message of the HTTP client, at column {0}")]
    NoMessage(usize),
}

pub(crate) fn written(message: &impl Serialize) -> Vec<u8> {
    let mut line = serde_json::to_vec(message).expect("plain data with text keys");
    line.push(b'\n');
    line
}

/// Splits the client's bytes into messages.
#[derive(Debug, Default)]
pub struct LineReader {
    held: Vec<u8>,
}

impl LineReader {
    pub(crate) fn received(&mut self, bytes: &[u8]) -> Result<Vec<Reply>, LineError> {
        let mut replies = Vec::new();
        let mut rest = bytes;
        while let Some(end) = rest.iter().position(|byte| *byte == b'\n') {
            self.held.extend_from_slice(&rest[..end]);
            let reply = serde_json::from_slice(&self.held).map_err(|fault| LineError::NoMessage(fault.column()))?;
            replies.push(reply);
            self.held.clear();
            rest = &rest[end + 1..];
        }
        self.held.extend_from_slice(rest);
        if self.held.len() > LINE_BYTES_MAX { Err(LineError::TooLong) } else { Ok(replies) }
    }
}

/// One segment of a path (RFC 3986 §3.3).
pub(crate) fn segment(text: &str) -> String {
    // Dots are escaped too: a segment of dots alone would mean another path.
    const RESERVED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'_').remove(b'~');
    utf8_percent_encode(text, RESERVED).to_string()
}

// Messages that lack a part which the driver needs. They are reported, and all calls and statuses are requested again.

/// The new lists may be unreadable too, so they are requested only once in this time.
const RENEW_EVERY_MS: u64 = 30_000;

/// When the subscriptions are renewed after an unreadable message.
#[derive(Debug, Default)]
pub struct Renewal {
    pub due: Option<Timestamp>,
    not_before: Option<Timestamp>,
}

impl IcwsDriver {
    pub(super) fn report_if_unreadable(&mut self, message: &Value, now: Timestamp, outputs: &mut Vec<Output>) {
        let why = match (kind(message), bad_member(message)) {
            _ if !message.is_object() => "a message is no JSON object".into(),
            ("", _) => "a message has no valid __type".into(),
            (kind, Some(member)) => format!("{kind} has no valid {member}").into(),
            (_, None) => return,
        };
        let error = Unreadable { why, is_well_formed: message.is_object() };
        outputs.push(Output::EventUnreadable { xref: None, error });
        self.renewal.due = self.renewal.not_before.max(Some(now));
        self.renew_if_due(now, outputs);
    }

    pub(super) fn renew_if_due(&mut self, now: Timestamp, outputs: &mut Vec<Output>) {
        if self.renewal.due.take_if(|at| *at <= now).is_some() {
            self.renewal.not_before = Some(now.after_ms(RENEW_EVERY_MS));
            self.subscribe_again(outputs);
        }
    }
}

/// The first member that is missing or has the wrong form. A list may be absent.
fn bad_member(message: &Value) -> Option<&'static str> {
    let one = |name: &'static str, is_valid: fn(&Value) -> bool| (!is_valid(&message[name])).then_some(name);
    let list = |name: &'static str, is_valid: fn(&Value) -> bool| match &message[name] {
        Value::Null => None,
        Value::Array(all) if all.iter().all(is_valid) => None,
        _ => Some(name),
    };
    match kind(message) {
        "queueContentsMessage" => one("subscriptionId", Value::is_string)
            .or(one("isDelta", |is_delta| is_delta.is_boolean() || is_delta.is_null()))
            .or(list("interactionsAdded", is_interaction))
            .or(list("interactionsChanged", is_interaction))
            .or(list("interactionsRemoved", Value::is_string)),
        "queueSubscriptionStateMessage" => one("subscriptionId", Value::is_string),
        "userStatusMessage" => list("userStatusList", |status| status["userId"].is_string()),
        _ => None,
    }
}

fn is_interaction(interaction: &Value) -> bool {
    let has_texts = match &interaction["attributes"] {
        Value::Object(attributes) => attributes.values().all(|value| value.is_string() || value.is_null()),
        other => other.is_null(),
    };
    has_texts && interaction["interactionId"].is_string()
}
