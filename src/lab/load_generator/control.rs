//! Requests and answers of the workload's control port: one JSON object per line.

use serde::{Deserialize, Serialize};

use super::traffic::Counted;
use crate::workload::RequestCounts;

/// A command or a query on the control port.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(tag = "op", rename_all = "snake_case", deny_unknown_fields)]
pub enum Request {
    /// Answered by [`LoadGeneratorStatus`].
    Status,
    /// Starts the load. Some users send one request after the other; others, who have no call, give commands.
    /// Answered by [`LoadMix`].
    Work(LoadMix),
    /// During the load, and after this delay, calls idle users who take no part in it. Answered by the time until each
    /// has seen the call, in ms.
    RingIdle { after_ms: u64 },
    /// Stops the load. Each user first waits for its open answer, or for the time-out. Answered by [`LoadResults`].
    Rest,
    /// A request in each dialog, then a refresh of it. Answered by [`RollCall`].
    RollCall,
    /// Users who still see other calls than the PBX has after this time. Answered by a text for each.
    WrongViews { within_ms: u64 },
}

/// The answer to every request. `Err`: the request cannot be executed now.
pub type Answer<T> = Result<T, String>;

/// The progress of the sign-ins, and the counters of the traffic.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct LoadGeneratorStatus {
    pub signed_in: usize,
    /// All have signed in, and their calls are placed.
    pub is_open: bool,
    /// Until then, the last failure of a sign-in or a call. It is repeated.
    pub failed: Option<String>,
    pub wire: Counted,
}

/// The number of users for each task: at most half of all users each.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub struct LoadMix {
    pub asking: usize,
    pub working: usize,
    /// Pause between a user's requests, or commands.
    pub pause_ms: u64,
    /// Below 10,000 and unique within a run, because it is a part of the dialled numbers, which identify commands.
    pub round: u32,
}

/// The requests that the users have sent, and their results.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct LoadResults {
    /// One entry for each user who sent requests.
    pub asked: Vec<RequestCounts>,
    /// Each command by its name, with the result that its user got.
    #[serde(rename = "told")]
    pub results: Vec<(String, CommandResult)>,
}

/// The result of a command, with the text of a refusal.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum CommandResult {
    Done,
    Refused(String),
    Unknown,
}

/// The result of checking that every user still has a session.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct RollCall {
    /// Time until a request in every dialog was answered. All were sent at once.
    pub answered_ms: u64,
    /// Users who have not kept the dialog and monitor of their sign-in, with the reason.
    pub lost: Vec<String>,
}
