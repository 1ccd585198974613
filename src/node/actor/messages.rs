//! Messages to and between session actors and link actors.

use std::sync::Arc;

use actix::{Message, MessageResponse, Recipient};
use lyncpin_core::failover::server_choice::Presence;
use lyncpin_core::session::command::{Command, CommandResult};
use lyncpin_core::session::control::Assignment;
use lyncpin_core::session::input::{FlowId, Retire};
use lyncpin_cti::centre::CentreRequest;
use lyncpin_cti::{LinkFailed, RequestId};
use lyncpin_protocol::csta::{Event, Outcome, Service};
use lyncpin_protocol::id::{SessionId, Timestamp};
use tokio::sync::mpsc;

/// The id under which the test of a phone binds. The phone system itself must confirm its monitors.
pub const PHONE_TEST: &str = "check-phones";
/// The id under which a phone is followed for a [`Purpose::Trial`]. No session has it.
pub(crate) const TRIAL: &str = "trial";

/// Session → link: bind this session to the link. If the link is down, it answers [`FromLink::Down`] at once.
/// If it is up, it answers [`FromLink::Up`]. A second `Bind` of the
/// same session replaces the first (restart, takeover).
#[derive(Message)]
#[rtype(result = "()")]
pub struct Bind {
    pub session: SessionId,
    pub inbox: Recipient<FromLink>,
    /// It has a call, or an open command that may have begun one. Such sessions are recovered first.
    pub has_calls: bool,
}

/// Session → link, after its [`Bind`]: the session has had a monitor for this phone, and will ask for it after its next
/// commit. The link only counts the phone as unmonitored until then.
#[derive(Message)]
#[rtype(result = "()")]
pub(crate) struct Announce {
    pub session: SessionId,
    pub device: String,
}

/// Session → link: remove the session. The link stops the monitors that only it has used, and drops the
/// results of its pending services.
#[derive(Message)]
#[rtype(result = "()")]
pub struct Unbind {
    pub session: SessionId,
}

/// Node → link: follow the phone of a session that is about to come from another node.
#[derive(Message)]
#[rtype(result = "()")]
pub struct Prepare {
    pub session: SessionId,
    pub device: String,
    /// Dropped when the phone has a monitor and a snapshot, or is refused, or if the phone system is not asked.
    pub pending: mpsc::Sender<!>,
}

/// Node → link: follow these phones for sessions that do not run here. Must be repeated every few seconds.
#[derive(Message)]
#[rtype(result = "()")]
pub(crate) struct Follow {
    pub purpose: Purpose,
    pub phones: Vec<Phone>,
    /// Dropped when the phone system has answered for all of them.
    pub pending: Option<mpsc::Sender<!>>,
}

/// Node → link: stop the standby monitors, because the phone system has no further monitor.
#[derive(Message)]
#[rtype(result = "()")]
pub(crate) struct EndStandby;

/// Node → link: the state of each of these devices. `None`: the link has no monitor for it, and needs none.
#[derive(Message)]
#[rtype(result = "Vec<Option<PhoneState>>")]
pub(crate) struct QueryPhones(pub Vec<Arc<str>>);

/// A phone in the table of a link.
#[derive(Clone, Debug, Default)]
pub(crate) struct PhoneState {
    /// It has a monitor and a snapshot.
    pub is_followed: bool,
    pub presence: Presence,
    /// The sessions of this node that use it.
    pub sessions: Vec<SessionId>,
    pub has_calls: bool,
}

/// Node → link: the bound sessions. Those with calls come first.
#[derive(Message)]
#[rtype(result = "Vec<SessionId>")]
pub(crate) struct QuerySessions;

/// Switchover → link: the other node needs this phone's monitor, so stop it as soon as its last session has left.
/// Returns those sessions.
#[derive(Message)]
#[rtype(result = "Vec<SessionId>")]
pub(crate) struct Release {
    pub device: String,
}

/// The phone that a session monitors.
#[derive(Clone)]
pub(crate) struct Phone {
    pub session: SessionId,
    /// The position of its link.
    pub link: usize,
    /// See `Appearance::phone_hash`.
    pub hash: u64,
    pub device: Arc<str>,
    /// The phone system's id of the call in the session's record, if that is its only one and all parties talk.
    pub call: Option<Arc<str>>,
    /// The session's own server refuses the phone, or reports it as out of service.
    pub is_declined: bool,
}

/// Session → link: a request of the user waits for this session's recovery.
#[derive(Message)]
#[rtype(result = "()")]
pub(crate) struct Prioritise {
    pub session: SessionId,
}

/// Why a phone is monitored before its session runs here.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Purpose {
    /// The other node is about to hand the session over.
    Switchover,
    /// The session runs at no node, and waits for its turn.
    Takeover,
    /// The other node may fail.
    Standby,
    /// A session of this node moves to this server if the phone turns out to be there.
    Trial,
}

/// Session → link: the session's first call has begun, or its last one has ended.
#[derive(Message)]
#[rtype(result = "()")]
pub struct HasCalls {
    pub session: SessionId,
    pub has_calls: bool,
}

/// Session → link: the recovery after an `Up` or `Missed` is done or has failed: monitors restarted, snapshot
/// taken. The link ends the subscriptions that the session has not renewed.
#[derive(Message)]
#[rtype(result = "()")]
pub struct Recovered {
    pub session: SessionId,
}

/// Session → link: send this service to the PBX. A bound session always receives exactly one
/// [`FromLink::Completed`], at the latest after `deadline_ms` or the link's `request_timeout_ms`, whichever is
/// shorter. Only a MonitorStart first waits for its turn, and then has the link's time-out.
#[derive(Message)]
#[rtype(result = "()")]
pub struct Invoke {
    pub session: SessionId,
    pub request_id: RequestId,
    pub service: Service,
    pub deadline_ms: u64,
}

/// Session → link: a monitor, a snapshot or a setting that the session needs for itself. The link answers from its table
/// of phones if it can. Otherwise the service waits for its turn. One [`FromLink::Completed`] follows.
#[derive(Debug, Message)]
#[rtype(result = "()")]
pub(crate) struct Synchronise {
    pub session: SessionId,
    pub request_id: RequestId,
    pub service: Service,
    /// Whether the setting is on in the session's record.
    pub recorded: Option<bool>,
    /// A phone page asks for its first monitor.
    pub is_sign_in: bool,
    /// The phone system's ids of the calls in the session's record.
    pub known_calls: Vec<String>,
}

/// Node → link: a request about the statuses of people at a contact centre. Lost if the link is down.
#[derive(Message)]
#[rtype(result = "()")]
pub struct ToCentre(pub CentreRequest);

/// Node → link: the node has gained or lost its lease. Without a lease another node may take over.
#[derive(Message)]
#[rtype(result = "()")]
pub enum Lease {
    Found,
    Over,
}

/// Link → session, in the order in which the PBX sent them.
#[derive(Clone, Debug, PartialEq, Message)]
#[rtype(result = "()")]
pub enum FromLink {
    /// The link is up in this generation: restart the monitors, take a snapshot, reconcile, then send
    /// [`Recovered`]. After an interruption, it arrives when the link follows the session's phone again.
    Up { generation: u64 },
    /// The link is down. Pending services have already been settled as failed.
    Down,
    /// The result of a service. If a MonitorStart succeeds, the link routes all later messages with its
    /// cross-reference id to this session.
    Completed { request_id: RequestId, result: Result<Outcome, LinkFailed> },
    /// An event of one of this session's monitors. `xref` is assigned by the PBX and valid in this generation.
    Event(Event),
    /// Events for this session were dropped because its mailbox was full: take a snapshot and reconcile.
    Missed,
}

/// Node → session. These ignore the mailbox's bound, because each is sent once per occasion.
#[derive(Clone, Debug, Message)]
#[rtype(result = "()")]
pub enum SessionNotice {
    /// Ends the session from outside.
    End(Retire),
    /// This link has a new actor.
    BindAgain {
        link: Arc<str>,
    },
    /// This link is lost, or another one has the phone: its sessions choose their link again.
    LeaveLink {
        link: Arc<str>,
    },
    /// The session's user may have chosen another phone.
    PhoneChosen,
    /// The flow has closed. `is_broken`: the far side did not close it, so the last messages may be lost.
    FlowClosed {
        flow: FlowId,
        is_broken: bool,
    },
    /// For a watch. `reply` is dropped if the actor exits first. The connections of the pages bound these.
    Command {
        command: Box<Command>,
        arrived: Timestamp,
        reply: mpsc::Sender<CommandResult>,
    },
    Assign(Box<Assignment>),
    ReadSettings,
}

/// Node → session: stop here, because another node continues the session.
#[derive(Message)]
#[rtype(result = "StopOutcome")]
pub struct StopForSwitchover {
    /// Stop even if the PBX has not answered a service.
    pub at_once: bool,
}

/// The reply to [`StopForSwitchover`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, MessageResponse)]
pub enum StopOutcome {
    /// The session has stopped. `version`: of its record.
    At { version: u64 },
    /// The PBX has not answered a service, or a commit is pending.
    Busy,
    /// The session has ended.
    Gone,
}
