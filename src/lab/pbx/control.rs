//! The requests of the PBX's control port: one JSON object per line, such as `{"op":"ring","device":"5101"}`.

use lyncpin_protocol::csta::{Failure, LocalState};
use serde::{Deserialize, Serialize};

use super::habits::Habits;
use super::history::HistoryPage;
use super::server::Faults;
use super::switch::Stats;
use crate::lines::LINE_BYTES_MAX;

/// The most entries or calls one reply carries.
pub const PAGE_MAX: usize = 10_000;

/// Phone actions name a device, or with a call any party of it; faults name a link.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "op", rename_all = "snake_case", deny_unknown_fields)]
pub enum Request {
    /// An outside party calls the device. Without `from`, the number is withheld.
    Ring {
        device: String,
        from: Option<String>,
    },
    /// Lifts the handset for the ringing call. Without a device, the ringing party of the call answers.
    Answer {
        device: Option<String>,
        call: Option<String>,
    },
    /// Hangs up. Without a call: the active one, else the ringing, else the oldest.
    Hangup {
        device: String,
        call: Option<String>,
    },
    Hold {
        device: String,
        call: Option<String>,
    },
    Retrieve {
        device: String,
        call: Option<String>,
    },
    Dial {
        device: String,
        to: String,
    },
    /// Without `to`, forwarding is switched off. The default type is `forwardImmediate`.
    Forward {
        device: String,
        to: Option<String>,
        forwarding_type: Option<String>,
    },
    Dnd {
        device: String,
        on: bool,
    },
    Mwi {
        device: String,
        on: bool,
    },
    /// From now on, calls can wait in the parking lot 70 and in the queue 600.
    OpenFrontDesk,
    /// Closes every connection of the link.
    Drop {
        link: String,
    },
    Refuse {
        link: String,
        on: bool,
    },
    Freeze {
        link: String,
        on: bool,
    },
    Delay {
        link: String,
        ms: u64,
    },
    /// Drops every n-th answer; 0 switches this off.
    DropAnswers {
        link: String,
        every: u64,
    },
    AnswerTwice {
        link: String,
        on: bool,
    },
    /// Simulates a restart, which ends all sessions and monitors. Without a link it affects all links. Only
    /// then can the calls be removed, too.
    Restart {
        link: Option<String>,
        #[serde(default)]
        forget_calls: bool,
    },
    /// Ends every session of the link with ApplicationSessionTerminated.
    Terminate {
        link: String,
    },
    Status {
        link: String,
        status: String,
    },
    /// The next server of the contact centre becomes the active one. All of its sessions end.
    SwitchOver,
    /// The user chooses a status in the contact centre's client.
    SetStatus {
        user: String,
        status: String,
    },
    /// The user logs in to the contact centre's client, or out.
    LoggedIn {
        user: String,
        on: bool,
    },
    /// The statuses of these users in the contact centre.
    Statuses {
        users: Vec<String>,
    },
    /// Ends every fault of the link, or of all.
    Heal {
        link: Option<String>,
    },
    History {
        #[serde(default)]
        after: u64,
        #[serde(default = "page_usual")]
        max: usize,
    },
    Calls {
        #[serde(default)]
        after: u64,
        #[serde(default = "page_usual")]
        max: usize,
    },
    Stats,
    Links,
    AddDevices {
        first: String,
        count: usize,
    },
    /// Replaces all habits.
    Habits(Box<Habits>),
    /// 0 removes the limit.
    Limit {
        requests_per_s: u32,
    },
    /// From now on, the events vary as `reporting` describes.
    Vary {
        seed: u64,
        as_avaya: bool,
    },
}

/// The requests that stop the server of a link until [`Request::Heal`]. Its calls continue.
pub fn stop_server(link: &str) -> Vec<Request> {
    vec![Request::Refuse { link: link.to_owned(), on: true }, Request::Drop { link: link.to_owned() }]
}

fn page_usual() -> usize {
    1_000
}

/// The answer to one request on the control port.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(tag = "reply", rename_all = "snake_case")]
pub enum Reply {
    Done,
    /// Done, and this is the call it made.
    Call {
        call: String,
    },
    /// The PBX refused the request.
    Refused {
        failure: Failure,
    },
    History(HistoryPage),
    Calls {
        calls: Vec<CallSeen>,
    },
    Stats(Stats),
    Statuses {
        statuses: Vec<StatusSeen>,
    },
    Links {
        links: Vec<LinkSeen>,
    },
    Error {
        error: RequestError,
    },
}

impl Reply {
    pub fn is_ok(&self) -> bool {
        !matches!(self, Self::Refused { .. } | Self::Error { .. })
    }
}

/// An invalid request. It changed nothing.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
#[serde(tag = "what", rename_all = "snake_case")]
pub enum RequestError {
    #[error("no such request, at column {column}")]
    Unreadable { column: usize },
    #[error("a line is longer than {LINE_BYTES_MAX} bytes")]
    TooLong,
    #[error("no such link")]
    NoSuchLink,
    #[error("no such device or party")]
    NoSuchParty,
    #[error("no call it could mean")]
    NoSuchCall,
    #[error("not a system status of ECMA-323")]
    NoSuchStatus,
    #[error("calls are shared by all links: only a restart of all forgets them")]
    CallsAreShared,
    #[error("devices cannot be added: not an extension, or too many")]
    CannotAddDevices,
}

/// One call, as the PBX itself sees it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct CallSeen {
    pub call: String,
    /// `None`: withheld.
    pub calling: Option<String>,
    pub called: Option<String>,
    pub correlator: Option<String>,
    pub parties: Vec<PartySeen>,
}

/// One party of a call, as the control port reports it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PartySeen {
    pub party: String,
    pub is_device: bool,
    pub state: LocalState,
}

/// A user's status in the contact centre.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct StatusSeen {
    pub user: String,
    pub status: String,
    /// How often an application has set it.
    pub sets: u64,
}

/// A link's faults and usage, as the control port reports them.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LinkSeen {
    pub link: String,
    pub faults: Faults,
    pub flows: usize,
    pub sessions: usize,
}

/// Reads one line.
pub fn read(line: &[u8]) -> Result<Request, RequestError> {
    serde_json::from_slice(line).map_err(|fault| RequestError::Unreadable { column: fault.column() })
}

/// Writes one line. `ok` comes first, for people and shell scripts.
pub fn write(reply: &Reply) -> Vec<u8> {
    #[derive(Serialize)]
    struct Line<'a> {
        ok: bool,
        #[serde(flatten)]
        reply: &'a Reply,
    }
    let line = Line { ok: reply.is_ok(), reply };
    let mut bytes = serde_json::to_vec(&line).expect("every reply is plain data with text keys");
    bytes.push(b'\n');
    bytes
}
