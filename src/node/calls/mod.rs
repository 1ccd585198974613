//! The replicated stream of call events for each phone. It feeds recent calls, webhooks, tokens' streams, Teams and
//! the history.
//!
//! ```text
//!  link ──legs or whole calls──▶ writer ──one commit──┬──▶ the phones' journals ──▶ feed, on every node
//!                                                     ├──▶ outbox ──▶ webhooks
//!                                                     └──▶ a call-back, and earlier calls ──▶ phone page
//! ```
//!
//! `call_journal` and `monitored_call` in [`lyncpin_core::call_records`] decide.

mod budget;
mod call_backs;
mod earlier;
mod feed;
mod links;
mod monitored;
mod payload;
mod privacy;
mod restore;
mod upkeep;
mod writer;

use lyncpin_core::call_records::call_back::CallBack;
use lyncpin_core::call_records::call_journal::Journal;
pub use lyncpin_core::call_records::call_journal::{CallEvent, PhoneCall, Stage};
use serde::{Deserialize, Serialize};

pub(crate) use self::call_backs::LostCall;
pub use self::call_backs::{accepts_call_backs, call_back_key, keep_call_back, new_call_back};
pub use self::feed::CallFeed;
pub use self::payload::{CallEventBody, EventPerson, payload};
pub(crate) use self::privacy::anonymous;
pub use self::writer::Queue as UnwrittenCalls;
use crate::store::RecordBody;
use crate::store::kinds::RecordType;

/// Prefix of the keys of [`QueuedEvent`]. They sort by time, and the events of one call by stage.
pub const OUTBOX: &str = RecordType::QueuedEvent.prefix();
pub(crate) const JOURNALS: &str = RecordType::CallJournal.prefix();

impl RecordBody for Journal {
    const KIND: u8 = RecordType::CallJournal as u8;
    const KEYS: &'static [&'static str] = &["/id", "/call/id"];
    const DICTIONARY: &'static [u8] = br#""line":"tel:+","is_outgoing":false,"number":"tel:+","started_ms":1"#;
}

/// Prefix of the keys of [`CallBack`]. The key of the whole call follows.
pub const CALL_BACKS: &str = RecordType::CallBack.prefix();

impl RecordBody for CallBack {
    const KIND: u8 = RecordType::CallBack as u8;
}

/// An event that waits for the receivers of webhooks.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct QueuedEvent {
    pub event: CallEvent,
    /// As they were at the event, because an address can pass to a successor while the receiver is down.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub people: Vec<EventPerson>,
    /// The receivers that no longer need it.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub done: Vec<String>,
    /// When a restore has brought it back. The settings with its receivers follow later.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub restored_ms: Option<u64>,
    /// When an end that no link has seen was entered. That can be long after the time at which it is dated.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub entered_ms: Option<u64>,
}

impl RecordBody for QueuedEvent {
    const KIND: u8 = RecordType::QueuedEvent as u8;
    const DICTIONARY: &'static [u8] = br#"{"event":{"stage":"ended","call":{"id":"","users":["sip:"],"line":"tel:+","is_outgoing":false,"number":"tel:+","name":"","started_ms":1,"answered_ms":1,"ended_ms":1"#;
}

impl QueuedEvent {
    pub fn new(event: CallEvent) -> Self {
        Self { event, people: Vec::new(), done: Vec::new(), restored_ms: None, entered_ms: None }
    }

    /// Since when it waits for its receivers.
    pub fn waiting_since_ms(&self) -> u64 {
        self.entered_ms.unwrap_or_else(|| self.event.at_ms())
    }

    pub fn key(&self) -> String {
        format!("{OUTBOX}{:015}-{}-{}", self.event.at_ms(), self.event.stage as u8, self.event.id())
    }
}
