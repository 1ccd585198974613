//! The status and the control of a link, for administrators.

use std::collections::BTreeMap;

use actix::{Message, MessageResponse};
use lyncpin_cti::LinkFailed;
use lyncpin_protocol::csta::{Failure, Outcome};
use parking_lot::Mutex;
use serde::Serialize;

/// Requests the status of a link.
#[derive(Clone, Copy, Debug, Message)]
#[rtype(result = "LinkStatus")]
pub struct QueryStatus;

/// Administrator → link: accept no new services, finish the pending ones, log out and stay down.
#[derive(Clone, Copy, Debug, Message)]
#[rtype(result = "()")]
pub struct DrainLink;

/// Administrator → link: serve again after a drain.
#[derive(Clone, Copy, Debug, Message)]
#[rtype(result = "()")]
pub struct StartLink;

/// Handover, status or reload → link.
#[derive(Clone, Copy, Debug, Message)]
#[rtype(result = "()")]
pub enum LinkCheck {
    /// Send a heartbeat: a move of sessions depends on its answer.
    Probe,
    /// Send a heartbeat if the link is idle, so that the status shows a silent phone system early.
    PingIfIdle,
    /// Close a silent connection and discard its unsent bytes. No command may arrive after its session has moved.
    CloseIfSilent,
    /// End a back-off: the phone system has returned at another node.
    Retry,
    /// End the rests after refused passwords: an administrator may have corrected the accounts.
    RetryPasswords,
}

/// The status of a link at one moment.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, MessageResponse)]
pub struct LinkStatus {
    pub name: String,
    /// Without the password.
    pub address: String,
    /// down, connecting, authenticating, syncing, up or draining.
    pub state: &'static str,
    /// It is up, but a heartbeat has no answer.
    pub is_silent: bool,
    /// Connections made or attempted since the process started.
    pub generation: u64,
    /// Why the link went down last, or why it does not come up.
    pub last_error: Option<String>,
    /// How an administrator can fix that.
    pub remedy: Option<&'static str>,
    /// Advice for the phone system's administrator. The link works without it.
    pub advice: Option<&'static str>,
    /// While the link is down: milliseconds until the next attempt. `None` after a drain.
    pub next_try_in_ms: Option<u64>,
    pub sessions: usize,
    pub monitors: usize,
    /// Phones of sessions that wait for their monitor or its snapshot, while the link is up.
    pub recovering: usize,
    /// Further sessions that are about to recover.
    pub waiting: usize,
    /// Services the PBX has not answered yet.
    pub outstanding: usize,
    pub heartbeat_rtt_ms: Option<u64>,
    /// Events of unknown monitors since the process started.
    pub stray_events: u64,
    /// Events dropped because a session's mailbox was full, since the process started.
    pub missed_events: u64,
    /// The last decoding error since the process started.
    pub unreadable: Option<String>,
}

#[derive(Clone, Debug, Default)]
pub struct Results {
    pub done: u64,
    pub refused: u64,
    /// Includes failures without a reason, after which the service may have been done.
    pub unanswered: u64,
    pub last_refusal: Option<Failure>,
}

/// By the name of the service.
#[derive(Debug, Default)]
pub struct ServiceResults(Mutex<BTreeMap<&'static str, Results>>);

impl ServiceResults {
    pub(crate) fn count(&self, service: &'static str, result: &Result<Outcome, LinkFailed>) {
        let mut all = self.0.lock();
        let results = all.entry(service).or_default();
        match result {
            Ok(Outcome::Failed(failure)) => {
                if failure.is_uncertain() {
                    results.unanswered += 1;
                } else {
                    results.refused += 1;
                }
                results.last_refusal = Some(failure.clone());
            }
            Ok(_) => results.done += 1,
            Err(_) => results.unanswered += 1,
        }
    }

    pub fn all(&self) -> BTreeMap<&'static str, Results> {
        self.0.lock().clone()
    }
}
