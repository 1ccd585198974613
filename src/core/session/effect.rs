//! Everything that a session can request from outside: a closed list, with its services and their failures.

use lyncpin_protocol::csta::{Failure, Service};
use lyncpin_protocol::id::Timestamp;
use lyncpin_protocol::sip::Message;
use serde::{Deserialize, Serialize};

use super::command::{CommandId, CommandResult};
use super::input::FlowId;
use crate::people::appearance::Appearance;

/// Effects are carried out in order, after the record is committed.
#[derive(Clone, Debug, PartialEq)]
pub enum Effect {
    /// Answer a request on its flow, and on the flows in `others`, over which copies of it arrived. If all are
    /// closed, the session actor finds another flow to the client.
    Respond { flow: FlowId, message: Message, others: Vec<(FlowId, Message)> },
    /// Send a request to `next_hop`, over an open flow or a new one. If neither works,
    /// [`super::input::Input::Undeliverable`] follows.
    Send { message: Message, next_hop: NextHop },
    /// Answer each copy of this command that waits.
    Answer { id: CommandId, result: CommandResult },
    /// Request a service from the PBX. [`super::input::Input::Completed`] follows by `deadline`.
    Invoke { request_id: RequestId, service: Service, deadline: Timestamp },
    /// This session has recovered; the link may admit the next one.
    Recovered,
    /// The number of calls went to or from zero.
    HasCalls(bool),
    /// The session controls another phone, perhaps over another link.
    PhoneChanged { former: Box<Appearance>, former_link: String },
    /// A note for the log and the counters.
    Note(Note),
    /// The session has ended. The record is deleted, and no effect follows.
    End(EndReason),
}

/// The next hop of a request (RFC 3261 §8.1.2).
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct NextHop {
    pub host: String,
    pub port: u16,
    pub secure: bool,
}

/// Why a session ended; each is counted under its `name`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum EndReason {
    SignedOut,
    Expired,
    /// The client or a proxy answered that the dialog or the endpoint is gone (481, 410, 404).
    Gone,
    /// No ACK and no request followed our 200.
    NeverConfirmed,
    RouteLost,
    Superseded,
    Closed,
}

impl EndReason {
    pub const ALL: [Self; 7] = [
        Self::SignedOut,
        Self::Expired,
        Self::Gone,
        Self::NeverConfirmed,
        Self::RouteLost,
        Self::Superseded,
        Self::Closed,
    ];

    pub fn name(self) -> &'static str {
        match self {
            Self::SignedOut => "signed_out",
            Self::Expired => "expired",
            Self::Gone => "gone",
            Self::NeverConfirmed => "never_confirmed",
            Self::RouteLost => "route_lost",
            Self::Superseded => "superseded",
            Self::Closed => "closed",
        }
    }

    /// The reason in words, for the history of the user.
    pub fn description(self) -> &'static str {
        match self {
            Self::SignedOut => "signed out",
            Self::Expired => "the client stopped renewing its session",
            Self::Gone => "the client no longer had the session",
            Self::NeverConfirmed => "the client did not confirm its sign-in",
            Self::RouteLost => "the client could not be reached any more",
            Self::Superseded => "session replaced by a new sign-in",
            Self::Closed => "Lyncpin ended the session",
        }
    }
}

/// Log entries and counters. The gateway recovers by itself unless a variant notes otherwise.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Note {
    /// A request's CSeq was lower than one already seen, and was accepted (tolerant mode).
    LateCSeq { seen: u32, got: u32 },
    /// An event INFO got no answer in time.
    EventUnanswered,
    /// The client does not answer events. From now on each event is sent at once.
    AnswersNoEvents,
    /// An event INFO was answered with this status; the event is not repeated.
    EventDisliked { status: u16 },
    /// The front end does not trust the gateway (401, 403, 407): an administrator must act.
    NotTrusted { status: u16 },
    /// Events were dropped because the client could not be reached; a reconciliation follows.
    OutboxOverflow,
    /// Reconciliation after a link or flow loss sent this many events.
    Reconciled { events: usize },
    /// The PBX refused or did not answer the monitor.
    MonitorFailed,
    /// The PBX gave no usable snapshot; the client keeps its view until the next one.
    SnapshotFailed,
    /// A CSTA body could not be read.
    BadBody,
    /// A user's service that the gateway refused instead of sending it to the PBX: link down, not offered, or
    /// too many open.
    RefusedHere { service: &'static str },
    /// Result of a command whose answer was lost with its link or its node.
    Resolved { service: &'static str, resolution: &'static str },
    /// The user of a watch is no longer signed in to the phone page with this entry.
    SignedOut { phone: Box<Appearance>, began: Timestamp },
    /// The client is answered with this error. Questions have no such note.
    CommandFailed { service: Box<Service>, error: CommandError },
}

/// The answer to a client's command that has not succeeded.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum CommandError {
    /// A CSTA failure: the command was not carried out.
    Refused(Failure),
    /// A SIP status that asks the client to try again.
    TooManyOpen,
    /// 504: the command may have been carried out.
    Unanswered,
}

impl Note {
    /// Stable name in counters and log lines.
    pub fn name(&self) -> &'static str {
        match self {
            Self::LateCSeq { .. } => "late_cseq",
            Self::EventUnanswered => "event_unanswered",
            Self::AnswersNoEvents => "answers_no_events",
            Self::EventDisliked { .. } => "event_disliked",
            Self::NotTrusted { .. } => "not_trusted",
            Self::OutboxOverflow => "outbox_overflow",
            Self::Reconciled { .. } => "reconciled",
            Self::MonitorFailed => "monitor_failed",
            Self::SnapshotFailed => "snapshot_failed",
            Self::BadBody => "bad_body",
            Self::RefusedHere { .. } => "refused_here",
            Self::Resolved { .. } => "settled",
            Self::SignedOut { .. } => "signed_out",
            Self::CommandFailed { .. } => "command_failed",
        }
    }
}

/// Identifies a service that a session requests from its link; unique within the session. The record holds it
/// while a client's service is open.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct RequestId(pub u64);

/// Why a service has no outcome.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
pub enum LinkFailed {
    /// Definite: the link was down or full, and the PBX never received the service.
    #[error("the CTI link did not accept the service")]
    NotSent,
    /// Unresolved: the link was lost after sending; ask for a snapshot.
    #[error("the CTI link was lost before the PBX answered")]
    Lost,
    /// Unresolved: no answer by the deadline.
    #[error("the PBX did not answer in time")]
    TimedOut,
}
