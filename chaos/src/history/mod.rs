//! The recorded history of a run: one JSON object a line, and a seal at the end.

mod alone;
pub mod convert;
mod faults;
mod message;
mod page;
mod presence;
mod store;
mod trunk;
mod verdict;
mod watched;

use std::collections::BTreeMap;
use std::io::{self, BufRead, Write};
use std::path::Path;

use serde::{Deserialize, Serialize};

pub use self::alone::{AloneSeen, CALLED_AFTER, SEEN_WITHIN, ServingMode, is_last_resort};
pub use self::faults::FaultSeen;
pub use self::message::Message;
pub use self::page::{PAGE_CALL, PageSeen};
pub use self::presence::PresenceSeen;
pub use self::store::{StoreOp, StoreResult};
pub use self::trunk::TrunkSeen;
pub use self::verdict::HealthSeen;
pub use self::watched::{WATCHED_PREFIX, WatchedSeen};
use crate::fault::Kind;

/// A whole run. Entries are in order of time.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct History {
    pub run: Run,
    pub entries: Vec<Entry>,
}

/// How the run was made, and the limits that it must keep.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Run {
    pub seed: u64,
    pub scenario: String,
    /// The command that repeats this run.
    pub replay: String,
    /// Every option derived from the seed.
    pub options: BTreeMap<String, String>,
    /// Users that send requests without pauses. Interruptions are measured with them.
    pub probers: Vec<String>,
    /// Factor for the recovery goals: for slow or shared machines, and for builds without optimisation.
    pub slack: u64,
    /// Factor for the users' pauses. The minimum load is divided by it. 0 in older histories.
    pub ease: u32,
    /// On simulated time. Only users and PBX observed the run, and the network between nodes delays packets.
    pub is_simulated: bool,
    pub has_standby_monitors: bool,
    /// The time that a simulated PBX needs for the requests which follow all phones again (I33).
    pub monitoring_ms: u64,
    pub bounds: Bounds,
    /// Entries that were lost because a buffer was full. If not 0, the run proves nothing.
    pub lost: u64,
}

/// Limits for a node under flood (I11).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Bounds {
    pub rss_bytes_max: u64,
    pub files_max: u64,
    pub threads_max: u64,
    pub log_bytes_max: u64,
    /// The 99th percentile of users' request times during the flood.
    pub p99_ms_max: u64,
    /// For a request that never ends: how long the node may read it, and how many bytes the peer may send. The
    /// buffers of both kernels count, too.
    pub endless_ms_max: u64,
    pub endless_bytes_max: u64,
}

impl Default for Bounds {
    fn default() -> Self {
        let mib = 1024 * 1024;
        Self {
            rss_bytes_max: 512 * mib,
            files_max: 2_000,
            threads_max: 64,
            log_bytes_max: 64 * mib,
            p99_ms_max: 500,
            endless_ms_max: 12_000,
            endless_bytes_max: 16 * mib,
        }
    }
}

/// `at_us`: microseconds since the start of the run. All entries use one clock.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Entry {
    pub at_us: u64,
    #[serde(flatten)]
    pub kind: EntryKind,
}

/// The run option that is set if an operator's tools observed the nodes.
pub(crate) const OPERATOR: &str = "operator";

/// `user` is the device of a user's line, e.g. `10001`, for clients and PBX alike.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "snake_case")]
pub enum EntryKind {
    /// The conductor starts the next phase.
    Phase {
        phase: Phase,
    },
    /// A node's process. `incarnation` counts its starts, from 1.
    Process {
        node: u32,
        #[serde(rename = "life")]
        incarnation: u32,
        #[serde(rename = "turn")]
        change: ProcessChange,
    },
    /// A node has started or stopped answering OPTIONS with 200.
    Health {
        node: u32,
        serves: bool,
    },
    Fault {
        fault: u32,
        name: Kind,
        nodes: Vec<u32>,
        #[serde(rename = "turn")]
        change: FaultChange,
    },
    /// The fault, or its end, was visible from outside at this node.
    Notice {
        fault: u32,
        node: u32,
        shown: bool,
        how: String,
        #[serde(default)]
        by: By,
    },
    /// Client: signed in, with a dialog and a monitor.
    SignedIn {
        user: String,
        call_id: String,
        tag: String,
    },
    /// Client: BYE was sent.
    SignedOut {
        user: String,
    },
    /// Client: a request and its outcome. The entry's time is the end.
    Operation(Operation),
    /// Client: an event was applied.
    Event {
        user: String,
        cseq: u32,
        event: String,
        call: String,
    },
    /// Client: the gateway violated a rule.
    Broke {
        user: String,
        rule: String,
        detail: String,
    },
    /// Client: a message of a dialog, as sent or received on a connection.
    Message(Message),
    /// PBX: received a service from this process of this node.
    #[serde(rename = "asked")]
    PbxRequest(PbxRequest),
    /// PBX: sent an event to the monitors of this device.
    #[serde(rename = "told")]
    PbxEvent {
        user: String,
        event: String,
        call: String,
        /// The new state, of `DoNotDisturbEvent`.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        on: Option<bool>,
    },
    /// All views, compared while no request is open. `differ`: users for whom client, PBX and
    /// operator's view disagree.
    Compared {
        users: usize,
        differ: Vec<Difference>,
    },
    /// PBX: these signed-in users of a node have no monitor at its link. `reported`: the node's own count of them.
    Unmonitored {
        node: u32,
        users: Vec<String>,
        reported: usize,
    },
    /// A client without permission tried to get in.
    Intruder {
        manner: String,
        bytes_back: u64,
        got_in: bool,
    },
    /// A request that never ended: how long the node read it, and how many bytes it accepted.
    Endless {
        ms: u64,
        bytes: u64,
    },
    /// A front end that read slowly: how many requests it had, and how many answers it received.
    SlowReader {
        requests: u64,
        answers: u64,
    },
    Page(PageSeen),
    Watched(WatchedSeen),
    /// Contact centre and Lync pool: what they show of a person.
    Presence(PresenceSeen),
    /// Mediation Server and phone system: what became of a call between them.
    Trunk(TrunkSeen),
    Alone(AloneSeen),
    #[serde(rename = "verdict")]
    HealthStatus(HealthSeen),
    /// The leader of the voters has changed; `None`: it is unknown.
    Leader {
        node: Option<u32>,
    },
    Sample {
        node: u32,
        rss_bytes: u64,
        files: u64,
        threads: u64,
        log_bytes: u64,
    },
    /// The machine did not schedule the stall detector for this long, until the entry's time.
    Stall {
        us: u64,
    },
    /// A read or write of the record store at this node. The entry's time is the end.
    Store {
        node: u32,
        key: String,
        start_us: u64,
        op: StoreOp,
        result: StoreResult,
    },
}

/// Where an outside observer sees a fault.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum By {
    /// OPTIONS, the process, the log.
    #[default]
    Service,
    /// `/metrics`.
    Metrics,
    /// `/api/v1/cluster`.
    Api,
}

/// The stages of a run, in their order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Phase {
    SignIn,
    /// The workload runs without faults.
    Calm,
    Faults,
    /// Every fault is repaired, and no new call is made.
    Healing,
    /// Everything must work again.
    Convergence,
    Over,
}

/// The start or the exit of a process.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ProcessChange {
    Started,
    Ended,
}

/// The progress of one injected fault.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum FaultChange {
    Began,
    /// The fault is proven to have taken effect. The text is the proof.
    Bit(String),
    Healed,
}

/// One request of a client, with its result.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Operation {
    pub user: String,
    /// The CSTA service, or the SIP method when there was none.
    pub op: String,
    /// The digits dialled.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub number: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub call: Option<String>,
    pub cseq: u32,
    pub start_us: u64,
    pub result: Done,
}

/// The outcome, as far as a client can determine it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Done {
    Ok,
    /// It was not done and will not be. The SIP status (0: none), and the reason.
    Failed(u16, String),
    Unknown(String),
}

/// A service that reached the PBX, and the node that sent it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PbxRequest {
    pub node: u32,
    #[serde(rename = "life")]
    pub incarnation: u32,
    /// `None`: the service concerns no device.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub user: Option<String>,
    /// The session that sent it, if the simulation has identified it. A user who signs in again has two for a moment.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub session: Option<String>,
    pub service: String,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub number: Option<String>,
    /// The call that the service answers, holds, retrieves or clears.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub call: Option<String>,
    /// Whether the PBX carried it out.
    pub was_done: bool,
}

/// A user's calls in views that should agree, but do not.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Difference {
    pub user: String,
    pub client: Vec<String>,
    pub pbx: Vec<String>,
    /// The states of the calls in the operator's view; `None`: nothing read it, or the node did not answer.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub operator: Option<Vec<String>>,
}

/// The last line of the file.
#[derive(Serialize, Deserialize)]
struct Seal {
    sealed: usize,
    digest: String,
}

/// Why a file cannot be read as a complete history.
#[derive(Debug, thiserror::Error)]
pub enum OpenError {
    #[error(transparent)]
    Io(#[from] io::Error),
    #[error("line {line} cannot be read: {why}")]
    Line { line: usize, why: serde_json::Error },
    #[error("the checksum is missing or wrong: the file was changed after the run")]
    Unsealed,
}

/// FNV-1a of 64 bits.
pub(crate) fn digest(bytes: &[u8], start: u64) -> u64 {
    bytes.iter().fold(start, |hash, byte| (hash ^ u64::from(*byte)).wrapping_mul(0x0100_0000_01b3))
}

pub(crate) const DIGEST_START: u64 = 0xcbf2_9ce4_8422_2325;

impl History {
    /// Sorts the entries by time.
    pub(crate) fn new(run: Run, mut entries: Vec<Entry>) -> Self {
        entries.sort_by_key(|entry| entry.at_us);
        Self { run, entries }
    }

    pub(crate) fn save(&self, out: &mut impl Write) -> io::Result<()> {
        let mut hash = DIGEST_START;
        let mut line = |value: serde_json::Result<String>| {
            let text = value? + "\n";
            hash = digest(text.as_bytes(), hash);
            out.write_all(text.as_bytes())
        };
        line(serde_json::to_string(&self.run))?;
        for entry in &self.entries {
            line(serde_json::to_string(entry))?;
        }
        let seal = Seal { sealed: self.entries.len(), digest: format!("{hash:016x}") };
        writeln!(out, "{}", serde_json::to_string(&seal)?)
    }

    pub(crate) fn open(path: &Path) -> Result<Self, OpenError> {
        Self::read(&mut io::BufReader::new(std::fs::File::open(path)?))
    }

    /// `Err`: the file was truncated or changed after the run.
    pub(crate) fn read(input: &mut impl BufRead) -> Result<Self, OpenError> {
        let lines: Vec<String> = input.lines().collect::<io::Result<_>>()?;
        let (last, body) = lines.split_last().ok_or(OpenError::Unsealed)?;
        let seal: Seal = serde_json::from_str(last).map_err(|_| OpenError::Unsealed)?;
        let hash = body.iter().fold(DIGEST_START, |hash, line| digest(b"\n", digest(line.as_bytes(), hash)));
        if seal.sealed + 1 != body.len() || seal.digest != format!("{hash:016x}") {
            return Err(OpenError::Unsealed);
        }

        let run = serde_json::from_str(&body[0]).map_err(|why| OpenError::Line { line: 1, why })?;
        let mut entries = Vec::new();
        for (line, text) in (2..).zip(&body[1..]) {
            entries.push(serde_json::from_str(text).map_err(|why| OpenError::Line { line, why })?);
        }
        Ok(Self { run, entries })
    }

    pub(crate) fn operations(&self) -> impl Iterator<Item = (u64, &Operation)> {
        self.entries.iter().filter_map(|entry| match &entry.kind {
            EntryKind::Operation(operation) => Some((entry.at_us, operation)),
            _ => None,
        })
    }

    pub(crate) fn pbx_requests(&self) -> impl Iterator<Item = (u64, &PbxRequest)> {
        self.entries.iter().filter_map(|entry| match &entry.kind {
            EntryKind::PbxRequest(request) => Some((entry.at_us, request)),
            _ => None,
        })
    }

    /// Start time of a phase.
    pub(crate) fn phase_at(&self, wanted: Phase) -> Option<u64> {
        self.entries.iter().find_map(|entry| match &entry.kind {
            EntryKind::Phase { phase } if *phase == wanted => Some(entry.at_us),
            _ => None,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::check::golden::Golden;

    #[test]
    fn a_saved_history_is_read_back_and_an_altered_one_is_rejected() {
        let golden = Golden::default().signed_in("10001", "a", "t").kill(1).pbx_event("10001", "HeldEvent", "c");
        let golden = golden.dialled("10001", "+1", Done::Unknown("late".to_owned())).compared(&["10001"]);
        let history = golden.invite("a", "c", "g").intruder(3, false).healed(1).history();
        let mut saved = Vec::new();
        history.save(&mut saved).expect("memory takes it");
        assert_eq!(History::read(&mut saved.as_slice()).expect("as saved"), history);
        let text = String::from_utf8(saved).expect("text");
        for touched in [text.replace("10001", "10002"), text.lines().rev().skip(1).collect(), String::new()] {
            assert!(matches!(History::read(&mut touched.as_bytes()), Err(OpenError::Unsealed)), "{touched}");
        }
    }
}
