//! Inputs and effects of the link's state machine.

use lyncpin_config::Cti;
use lyncpin_protocol::csta::{Event, Outcome};

use super::ServiceKind;
use crate::session::effect::LinkFailed;

/// Identifies one request on one link; never used twice in a process. A driver maps it to its protocol's own id.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct InvokeId(pub u64);

/// A random number from 0 to 1000, as an input: the state machine has no randomness of its own.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Jitter(u16);

impl Jitter {
    #[cfg(test)]
    pub(crate) const NONE: Jitter = Jitter(1000);

    /// Accepts any number and uses its remainder.
    pub fn from_random(random: u64) -> Self {
        Self((random % 1001) as u16)
    }

    /// Between half of `ms` and all of it.
    pub(crate) fn spread(self, ms: u64) -> u64 {
        ms / 2 + (ms - ms / 2) * u64::from(self.0) / 1000
    }
}

/// Time-outs and limits of one link, from its checked configuration; 0 is read as 1.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LinkTiming {
    pub heartbeat_ms: u64,
    pub heartbeat_misses_max: u32,
    pub connect_timeout_ms: u64,
    /// Longest time for a request; also for logging in and for draining.
    pub request_timeout_ms: u64,
    pub backoff_min_ms: u64,
    pub backoff_max_ms: u64,
    pub outstanding_max: usize,
}

impl LinkTiming {
    pub fn of(link: &Cti) -> Self {
        Self {
            heartbeat_ms: u64::from(link.heartbeat_s) * 1000,
            heartbeat_misses_max: link.heartbeat_misses_max,
            connect_timeout_ms: link.connect_timeout_ms,
            request_timeout_ms: link.request_timeout_ms,
            backoff_min_ms: link.backoff_min_ms,
            backoff_max_ms: backoff_max_ms(link),
            outstanding_max: link.outstanding_max,
        }
    }
}

/// A contact centre is tried more often by default, so that presence is right within 5 s of its return.
fn backoff_max_ms(link: &Cti) -> u64 {
    const CONTACT_CENTRE_MS: u64 = 3_000;
    if link.address.system.facts().is_contact_centre && link.backoff_max_ms == Cti::default().backoff_max_ms {
        CONTACT_CENTRE_MS.max(link.backoff_min_ms)
    } else {
        link.backoff_max_ms
    }
}

/// A command, a report of the transport or the driver, or a timer that advances the link.
#[derive(Clone, Debug, PartialEq)]
pub enum Input {
    /// Connect now, and again after every loss. It is ignored while the logout of a `Drain` is under way.
    Start,
    /// Accept no new service, let the open ones finish, log out, and stay down until `Start`.
    Drain,
    /// The transport is connected.
    Connected { generation: u64 },
    /// The transport could not connect, or was closed.
    Closed { generation: u64, reason: DownReason },
    /// The driver received a message on the connection of this generation.
    Received { generation: u64, received: Received },
    /// Send a service to the PBX and complete it within `timeout_ms`, at most the link's own `request_timeout_ms`.
    Request { invoke_id: InvokeId, kind: ServiceKind, timeout_ms: u64 },
    /// The connection or the driver rejected the service of `Effect::Send`; nothing was sent.
    NotTaken { invoke_id: InvokeId },
    /// Time has passed.
    Tick,
}

/// A message of the PBX, as far as it concerns the link itself.
#[derive(Clone, Debug, PartialEq)]
pub enum Received {
    /// The application session is granted. `resumed`: the PBX kept the monitors of the previous one.
    /// `duration_ms` 0: it does not expire.
    Granted {
        duration_ms: u64,
        resumed: bool,
    },
    LoginRefused(LoginRefusal),
    /// The session was extended. It now ends after this time.
    TimerReset {
        duration_ms: u64,
    },
    TimerRefused,
    /// The PBX ended the session by itself.
    Terminated,
    /// The PBX confirmed the logout.
    LoggedOut,
    /// The answer to RequestSystemStatus.
    Status(SystemStatus),
    /// A status report of the PBX, which must be answered.
    StatusReport {
        invoke: u16,
        status: SystemStatus,
    },
    Answer {
        invoke_id: InvokeId,
        outcome: Outcome,
    },
    /// A message that cannot be read. `invoke_id`: it is the answer to this service.
    Unreadable {
        invoke_id: Option<InvokeId>,
        error: Unreadable,
    },
    Event(Event),
    /// Another message, such as a late answer or an unknown document. It only shows that the PBX is running.
    Noise,
}

/// Why a message could not be read.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Unreadable {
    /// Names what is missing or wrong.
    pub why: Box<str>,
    /// It only lacks an element or has an unknown value, so a phone system sent it. Any other text does not
    /// count as an answer to a heartbeat.
    pub is_well_formed: bool,
}

/// ECMA-269 systemStatus, grouped by its effect on a link.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SystemStatus {
    /// normal, enabled, partiallyDisabled, and the overload levels: it serves.
    Usable,
    /// messagesLost: it serves, and events are missing.
    Lossy,
    /// disabled and initializing: it does not serve.
    Unusable,
    /// The server is in service and has no connection to its phone system.
    SwitchLost,
}

impl SystemStatus {
    /// Reads the ECMA-323 name; some systems send `messageLost`. An empty name counts as usable, because the
    /// system answers and does not report a fault. `None`: the standard has no such name.
    pub fn named(name: &str) -> Option<Self> {
        match name {
            "" | "normal" | "enabled" | "partiallyDisabled" | "overloadImminent" | "overloadReached"
            | "overloadRelieved" => Some(Self::Usable),
            "messagesLost" | "messageLost" => Some(Self::Lossy),
            "disabled" | "initializing" => Some(Self::Unusable),
            _ => None,
        }
    }

    /// Why a link with an unusable status does not serve.
    pub(super) fn down_reason(self) -> DownReason {
        match self {
            Self::SwitchLost => DownReason::SwitchLost,
            _ => DownReason::SystemNotInService,
        }
    }
}

/// errorCode of a StartApplicationSession negative response (ECMA-354 §6).
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum LoginRefusal {
    #[error("user name, password or application are not accepted")]
    InvalidApplicationInfo,
    #[error("none of the protocol versions is supported")]
    ProtocolVersionNotSupported,
    #[error("the server's resources are busy")]
    ServerResourcesBusy,
    #[error("the server has reached its limit of sessions")]
    MaxNumberSessions,
    #[error("the user may log in, but lacks the rights {0}")]
    MissingRights(Box<str>),
    /// None of a phone system's servers is active. What each has answered.
    #[error("no server accepts the log-in: {0}")]
    NoServerActive(Box<str>),
    /// The server's error text, at most 256 bytes.
    #[error("the server reports: {0}")]
    Application(Box<str>),
    #[error("no reason given")]
    Unspecified,
    #[error("the answer cannot be read: {0}")]
    Unreadable(Box<str>),
}

impl LoginRefusal {
    /// Advice for the administrator.
    pub fn remedy(&self) -> &'static str {
        match self {
            Self::InvalidApplicationInfo => "check user and password, and the user's rights at the phone system",
            Self::ProtocolVersionNotSupported => "enable CSTA XML of edition 3, 4 or 5 at the phone system",
            Self::ServerResourcesBusy => "the link tries again; if it stays so, look at the phone system's load",
            Self::MaxNumberSessions => "end sessions of other applications, or raise their number at the phone system",
            Self::MissingRights(_) => "add them to the user at the phone system (manager.conf), and reload its manager",
            Self::NoServerActive(_) => "check address and port; one of the phone system's servers must be active",
            Self::Application(_) => "see the phone system's message for the reason",
            Self::Unspecified => "see the phone system's log for the reason",
            Self::Unreadable(_) => "check that the address is the phone system's CSTA port",
        }
    }
}

/// Why a link went down. The link always reconnects. After a refused password it rests first, and an
/// administrator usually has to act.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum DownReason {
    /// With the system's error text: refused, unknown host, or a certificate that is not accepted.
    #[error("cannot connect: {0}")]
    ConnectFailed(Box<str>),
    #[error("connecting timed out")]
    ConnectTimedOut,
    #[error("login refused: {0}")]
    LoginRefused(LoginRefusal),
    #[error("no answer to the login")]
    LoginTimedOut,
    #[error("the PBX closed the connection")]
    ClosedByPbx,
    #[error("the connection broke: {0}")]
    Broken(std::io::ErrorKind),
    #[error("the PBX sent bytes that are not the link's protocol")]
    ProtocolViolated,
    #[error("the PBX does not read from the connection")]
    PbxNotReading,
    #[error("the PBX is silent: its heartbeats are missed")]
    HeartbeatMissed,
    #[error("the PBX reports that its system is not in service")]
    SystemNotInService,
    #[error("the PBX does not answer RequestSystemStatus")]
    StatusUnanswered,
    #[error("the server answers, but has lost its own connection to the phone system")]
    SwitchLost,
    #[error("the PBX ended the application session")]
    SessionTerminated,
    #[error("the PBX does not prolong the application session")]
    SessionNotProlonged,
    /// Another node may own the sessions by now, so open services must no longer reach the PBX.
    #[error("no quorum, and the PBX does not answer either")]
    CutOff,
    #[error("drained")]
    Drained,
}

impl DownReason {
    /// Advice for the administrator.
    pub fn remedy(&self) -> &'static str {
        match self {
            Self::ConnectFailed(_) => {
                "check the address and the port, and whether the phone system accepts this machine"
            }
            Self::ConnectTimedOut => "check the address, and let the firewalls in between pass this port",
            Self::LoginRefused(refusal) => refusal.remedy(),
            Self::LoginTimedOut => {
                "check that it is the phone system's CTI port; for CSTA without log-in set application_session = \"none\""
            }
            Self::ClosedByPbx => "look at the phone system's log; it may accept listed addresses only, or expect TLS",
            Self::Broken(_) | Self::PbxNotReading | Self::HeartbeatMissed => {
                "check the network and the load of the phone system; the link connects again by itself"
            }
            Self::ProtocolViolated => "check that port and scheme of the address belong together, with TLS or without",
            Self::SystemNotInService | Self::StatusUnanswered => {
                "check whether the phone system is still starting; the link comes up by itself"
            }
            Self::SwitchLost => "restore the connection between that server and its phone system",
            Self::SessionTerminated | Self::SessionNotProlonged => {
                "check whether the session was ended at the phone system; the link connects again by itself"
            }
            Self::CutOff => "restore the network between the nodes",
            Self::Drained => "restart the gateway: the link was closed on purpose",
        }
    }
}

/// Messages of the link itself; the driver encodes them.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LinkRequest {
    Login,
    ResetTimer,
    QueryStatus,
    AnswerStatus { invoke: u16 },
    Logout,
}

/// An action that the link's actor must carry out.
#[derive(Clone, Debug, PartialEq)]
pub enum Effect {
    Connect {
        generation: u64,
    },
    /// Close the connection, or stop connecting.
    Disconnect {
        generation: u64,
    },
    LinkRequest(LinkRequest),
    /// Send the service with this id. If that is not possible, [`Input::NotTaken`] follows.
    Send {
        invoke_id: InvokeId,
    },
    /// The result of a request; there is exactly one for each.
    Complete {
        invoke_id: InvokeId,
        result: Result<Outcome, LinkFailed>,
    },
    Report(Event),
    /// Sessions may use the link. Without `resumed`, every monitor of an earlier generation is gone.
    Up {
        generation: u64,
        resumed: bool,
    },
    /// The PBX reports that it lost events: every session must take a snapshot.
    EventsLost,
    /// The link is logged in but does not serve, for this reason. Sent once per connection.
    Waiting {
        reason: DownReason,
    },
    /// Sessions must not use the link; everything open has been completed before this.
    Down {
        reason: DownReason,
    },
}

/// The link's state in logs and status reports.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LinkState {
    Down,
    Connecting,
    Authenticating,
    Syncing,
    Up,
    Draining,
}

impl LinkState {
    /// Name in logs, in the output of commands and on the status page.
    pub fn name(self) -> &'static str {
        match self {
            Self::Down => "down",
            Self::Connecting => "connecting",
            Self::Authenticating => "authenticating",
            Self::Syncing => "syncing",
            Self::Up => "up",
            Self::Draining => "draining",
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_contact_centre_is_tried_every_three_seconds_by_default() {
        let centre = Cti { address: "icws://lyncpin@127.0.0.1".parse().unwrap(), ..Cti::lab() };
        let chosen = Cti { backoff_max_ms: 60_000, ..centre.clone() };
        let limits = [centre, chosen, Cti::lab()].map(|link| LinkTiming::of(&link).backoff_max_ms);
        assert_eq!(limits, [3_000, 60_000, 15_000]);
    }
}
