//! A receiver's state as administrators see it. It is stored, so it outlasts the sending node.

use lyncpin_proto::id::Timestamp;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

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

    pub(super) fn note_failure(&mut self, reason: &str, now: Timestamp) {
        let message: String = reason.chars().take(REASON_CHARS_MAX).collect();
        self.failures_in_a_row = self.failures_in_a_row.saturating_add(1);
        self.failures.retain(|failure| failure.message != message);
        self.failures.insert(0, WebhookFailure { at_ms: now.0, message });
        self.failures.truncate(FAILURES_MAX);
    }
}
