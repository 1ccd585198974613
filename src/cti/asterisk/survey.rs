//! Lists phones, queues and mailboxes for an administrator. So the phone book also has people without Lync. Asterisk has
//! no list of caller IDs, and the details of an endpoint would include its password.

use std::collections::BTreeSet;
use std::sync::Arc;

use lyncpin_protocol::id::Timestamp;
use tokio::sync::mpsc;

use super::Output;
use super::block::{Action, Block};
use super::plan::setting;

/// ActionID of all queries.
pub const SURVEY: &str = "survey";

/// After the log-in, the users' monitors start first.
const FIRST_AFTER_MS: u64 = 5_000;
const AGAIN_AFTER_MS: u64 = 3_600_000;
/// Pause after each answer. Calls have priority.
const DELAY_MS: u64 = 20;
const REQUESTED_DELAY_MS: u64 = 1;
const RESPONSE_TIMEOUT_MS: u64 = 30_000;
/// Phones in one round.
const PHONES_MAX: usize = 20_000;

#[derive(Debug, Default)]
pub struct Survey {
    /// When the next round may begin.
    due: Option<Timestamp>,
    /// A query is open until `until`, or else the next one follows then.
    is_pending: bool,
    until: Option<Timestamp>,
    waiting: Vec<Arc<str>>,
    /// The phone of the open query.
    pending: Option<Arc<str>>,
    /// The phones of this round.
    listed: BTreeSet<Arc<str>>,
    /// An administrator waits for the result, on a connection without users.
    pub is_requested: bool,
}

impl Survey {
    /// Ends the running round.
    pub fn reset(&mut self) {
        *self = Self { is_requested: self.is_requested, ..Self::default() };
    }

    /// The link has logged in.
    pub fn begin(&mut self, now: Timestamp) {
        self.reset();
        self.due = Some(if self.is_requested { now } else { now.after_ms(FIRST_AFTER_MS) });
    }

    /// Called for everything that Asterisk sends. Begins a round if it is due.
    pub fn begin_if_due(&mut self, now: Timestamp) -> Option<Output> {
        self.due.filter(|due| *due <= now)?;
        (self.due, self.pending) = (None, None);
        Some(self.query(Action::new("PJSIPShowEndpoints"), now))
    }

    fn query(&mut self, action: Action, now: Timestamp) -> Output {
        (self.is_pending, self.until) = (true, Some(now.after_ms(RESPONSE_TIMEOUT_MS)));
        Output::Write(action.written(SURVEY))
    }

    /// Handles a row of the list of phones.
    pub fn listed(&mut self, block: &Block) {
        if block.get("ActionID") == SURVEY && self.waiting.len() < PHONES_MAX && !is_trunk(block) {
            let phone: Arc<str> = block.get("ObjectName").into();
            self.waiting.push(phone.clone());
            self.listed.insert(phone);
        }
    }

    /// The phone of the next query.
    pub fn next_phone(&self) -> Option<&str> {
        self.waiting.last().map(AsRef::as_ref)
    }

    /// The next phone needs no query. [`Self::answered`] must follow.
    pub fn skip_phone(&mut self) {
        self.waiting.pop();
    }

    /// A query is answered or refused. Returns the phones of this round if it has ended.
    pub fn answered(&mut self, now: Timestamp) -> Option<BTreeSet<Arc<str>>> {
        let is_over = self.waiting.is_empty() && self.is_pending;
        self.is_pending = false;
        let delay_ms = if self.is_requested { REQUESTED_DELAY_MS } else { DELAY_MS };
        self.until = (!self.waiting.is_empty()).then(|| now.after_ms(delay_ms));
        is_over.then(|| {
            self.due = Some(now.after_ms(AGAIN_AFTER_MS));
            std::mem::take(&mut self.listed)
        })
    }

    pub fn deadline(&self) -> Option<Timestamp> {
        self.until
    }

    pub fn tick(&mut self, now: Timestamp) -> Option<Output> {
        self.until.take_if(|until| *until <= now)?;
        if self.is_pending {
            // Asterisk has too much to do.
            self.waiting.clear();
            self.listed.clear();
            (self.is_pending, self.due) = (false, Some(now.after_ms(AGAIN_AFTER_MS)));
        }
        let phone = self.waiting.pop()?;
        self.pending = Some(phone.clone());
        Some(self.query(setting(&phone, "callerid"), now))
    }

    /// The phone that an answer is about.
    pub fn pending(&self) -> Option<&str> {
        self.pending.as_deref()
    }
}

/// A trunk has a password only for its own calls, or a fixed address without a user. FreePBX gives phones the same
/// password for both directions.
fn is_trunk(row: &Block) -> bool {
    let (outbound, contacts) = (row.get("OutboundAuths"), row.get("Contacts"));
    (!outbound.is_empty() && outbound != row.get("Auths")) || (!contacts.is_empty() && !contacts.contains('@'))
}

/// ActionID of the list.
pub const REQUESTED_LIST: &str = "requested-list";
const ROWS_MAX: usize = 20_000;

/// What is listed. Each row has a name and a value.
#[derive(Clone, Copy, Debug)]
pub enum ListOf {
    /// Their rows have no value.
    Queues,
    /// Each number with its mail addresses. Asterisk counts the messages of every mailbox for this list, and no caller
    /// reaches a mailbox meanwhile (`manager_list_voicemail_users` in app_voicemail.c). So never ask for it regularly.
    Mailboxes,
}

#[derive(Debug)]
pub struct RequestedList {
    of: ListOf,
    rows: Vec<(String, String)>,
    reply: mpsc::Sender<Vec<(String, String)>>,
}

impl RequestedList {
    pub fn new(of: ListOf, reply: mpsc::Sender<Vec<(String, String)>>) -> Self {
        Self { of, rows: Vec::new(), reply }
    }

    pub fn query(&self) -> Output {
        let action = match self.of {
            ListOf::Queues => "QueueStatus",
            ListOf::Mailboxes => "VoicemailUsersList",
        };
        Output::Write(Action::new(action).written(REQUESTED_LIST))
    }

    /// Handles the response or a row. `None`: the list is complete, and the reply is sent.
    pub fn received(mut self, block: &Block) -> Option<Self> {
        match block.get("Event") {
            _ if self.rows.len() >= ROWS_MAX => {}
            "QueueParams" => self.rows.push((block.get("Queue").to_owned(), String::new())),
            "VoicemailUserEntry" => {
                self.rows.push((block.get("VoiceMailbox").to_owned(), block.get("Email").to_owned()))
            }
            _ => {}
        }
        // Without the module, or without any mailbox, Asterisk sends a response and no list.
        let has_no_list = !block.get("Response").is_empty() && block.get("EventList") != "start";
        if !has_no_list && block.get("EventList") != "Complete" {
            return Some(self);
        }
        // Err: the administrator no longer waits.
        let _ = self.reply.try_send(self.rows);
        None
    }
}
