//! Webhooks by the Standard Webhooks specification: what is sent when, what an answer means, and the signature.

mod queue;
#[cfg(test)]
mod tests;

use std::fmt;

use base64::prelude::{BASE64_STANDARD, Engine};
use lyncpin_config::Secret;
use lyncpin_protocol::id::Timestamp;
use ring::hmac;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

pub(crate) use self::queue::{Event, Queue};

/// The result of one request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Attempt {
    Accepted,
    /// The receiver runs, and may accept other events.
    Refused {
        status: u16,
    },
    /// The receiver asks for fewer requests.
    Busy {
        status: u16,
        retry_after_ms: Option<u64>,
    },
    /// The receiver asks for no more requests.
    Gone,
    Unanswered {
        reason: String,
    },
}

impl Attempt {
    pub fn answered(status: u16, retry_after_ms: Option<u64>) -> Self {
        match status {
            200..=299 => Self::Accepted,
            410 => Self::Gone,
            429 | 502..=504 => Self::Busy { status, retry_after_ms },
            _ => Self::Refused { status },
        }
    }
}

impl fmt::Display for Attempt {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Accepted => f.write_str("it accepted the event"),
            Self::Refused { status: status @ 300..=399 } => {
                write!(f, "it answered {status}; redirects are not followed")
            }
            Self::Refused { status: status @ (401 | 403) } => write!(f, "it answered {status}; check the secret"),
            Self::Refused { status } | Self::Busy { status, .. } => write!(f, "it answered {status}"),
            Self::Gone => f.write_str("it answered 410 Gone"),
            Self::Unanswered { reason } => f.write_str(reason),
        }
    }
}

// A receiver's state as administrators see it. It is stored, so it outlasts the sending node.

const FAILURES_MAX: usize = 5;
const REASON_CHARS_MAX: usize = 300;
/// Fewer failures in a row are no problem for an administrator.
const FAILING_FROM: u32 = 3;

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Report {
    pub queued: u64,
    pub delivered: u64,
    /// Events of calls in progress that were given up.
    pub late: u64,
    /// Ends of calls that were given up.
    pub dropped: u64,
    pub dropped_at: Option<Timestamp>,
    pub is_behind: bool,
    pub is_gone: bool,
    /// From `Retry-After`.
    pub held_until: Timestamp,
    pub failures_in_a_row: u32,
    /// Newest first.
    pub failures: Vec<WebhookFailure>,
}

/// A reason why requests failed, and the last time.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct WebhookFailure {
    pub at_ms: u64,
    #[serde(rename = "says")]
    pub message: String,
}

/// `behind`: the end of a call has waited for five minutes. `gone`: the receiver has answered 410, and gets nothing.
/// `not_reached`: its URL has accepted no event yet, or none since a test has failed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum ReceiverState {
    Working,
    NotReached,
    Behind,
    Failing,
    Gone,
}

impl Report {
    pub fn state(&self) -> ReceiverState {
        match self {
            Self { is_gone: true, .. } => ReceiverState::Gone,
            Self { failures_in_a_row: FAILING_FROM.., .. } => ReceiverState::Failing,
            Self { is_behind: true, .. } => ReceiverState::Behind,
            _ => ReceiverState::Working,
        }
    }

    fn note_failure(&mut self, reason: &str, now: Timestamp) {
        let message: String = reason.chars().take(REASON_CHARS_MAX).collect();
        self.failures_in_a_row = self.failures_in_a_row.saturating_add(1);
        self.failures.retain(|failure| failure.message != message);
        self.failures.insert(0, WebhookFailure { at_ms: now.0, message });
        self.failures.truncate(FAILURES_MAX);
    }
}

#[derive(Debug, thiserror::Error)]
#[error("a signing secret is \"whsec_\" and 24 to 64 random bytes in base64")]
pub struct MalformedSecret;

pub struct SigningKey(hmac::Key);

impl SigningKey {
    pub fn from_secret(secret: &Secret) -> Result<Self, MalformedSecret> {
        let bytes = secret.reveal().trim().strip_prefix("whsec_").and_then(|text| BASE64_STANDARD.decode(text).ok());
        let bytes = bytes.filter(|bytes| (24..=64).contains(&bytes.len())).ok_or(MalformedSecret)?;
        Ok(Self(hmac::Key::new(hmac::HMAC_SHA256, &bytes)))
    }

    /// One entry of the header `webhook-signature`.
    pub(crate) fn sign(&self, id: &str, unix_s: u64, body: &str) -> String {
        format!("v1,{}", BASE64_STANDARD.encode(hmac::sign(&self.0, format!("{id}.{unix_s}.{body}").as_bytes())))
    }
}
