//! The receivers of webhooks.

use serde::Serialize;
use utoipa::ToSchema;

use super::machine::{ReceiverState, WebhookFailure};

/// The counts are those of the whole pair, since the receiver was added.
#[derive(Debug, Serialize, ToSchema)]
pub struct ReceiverView {
    pub name: String,
    /// Its URL without path and query, which may hold a secret.
    pub address: String,
    pub state: ReceiverState,
    pub queued: u64,
    pub delivered: u64,
    /// Ringing and answered events that were not delivered within 30 seconds.
    pub late: u64,
    /// Ends of calls that were not delivered within the queue's limits.
    pub dropped: u64,
    /// The last five reasons, newest first.
    pub failures: Vec<WebhookFailure>,
}
