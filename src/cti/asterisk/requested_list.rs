//! Lists all queues or all mailboxes once, for an administrator who waits for them.

use tokio::sync::mpsc;

use super::Output;
use super::block::{Action, Block};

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
