//! A driver's reports about all calls of its phone system, without monitors. Numbers are as that system writes them.
//!
//! A whole call runs from the first dial to the last hang-up, through groups, queues, transfers and conferences. Each
//! phone or outside line in it has a part. The links of both nodes report the same calls under the same ids.

use std::collections::BTreeSet;

use lyncpin_config::CallerNumbers;
use lyncpin_protocol::id::Timestamp;
use serde::{Deserialize, Serialize};

use super::call_journal::{CallFailure, CallResult};
use crate::numbers::dial_plan::Origin;
use crate::numbers::number::Numbers;
use crate::numbers::party::uncertain;
use crate::numbers::tel::Tel;

/// One report of a driver to its link.
#[derive(Clone, Debug, PartialEq)]
pub enum CallNews {
    /// The link has read which calls exist. Each of them is reported next.
    Listed,
    Changed(Box<CallChange>),
    FrontDesk(FrontDesk),
}

/// The present state of a call, and how it differs from the last report.
#[derive(Clone, Debug, PartialEq)]
pub struct CallChange {
    pub call: WholeCall,
    /// The parts that have changed. One that has ended is reported only once.
    pub parts: Vec<Part>,
    /// The legs of all parts that have not ended.
    pub legs: Vec<String>,
    /// `call` differs from its last report.
    pub is_new: bool,
    /// It has just been answered, or has ended without an answer.
    pub is_decided: bool,
}

/// A party with its name. All texts are empty if they are withheld or not known.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct NamedParty {
    pub number: String,
    #[serde(skip)]
    pub origin: Origin,
    /// The caller ID is still as it has arrived, and no phone has shown it.
    #[serde(skip)]
    pub is_as_arrived: bool,
    pub name: String,
    /// The text that the dial plan has put before the name, such as `Sales`.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub label: String,
}

impl Default for NamedParty {
    fn default() -> Self {
        Self {
            number: String::new(),
            origin: Origin::Caller,
            is_as_arrived: false,
            name: String::new(),
            label: String::new(),
        }
    }
}

impl NamedParty {
    /// The URI for clients.
    ///
    /// A site may add the outside line to its callers before they arrive, or only just before a phone rings. So a
    /// caller ID that is still as it has arrived may lack it.
    pub fn shown(&self, numbers: Numbers<'_>) -> String {
        let stated = numbers.shown_from(&self.number, self.origin);
        if !self.is_as_arrived || numbers.plan.caller_numbers() != CallerNumbers::WithOutsideLine {
            return stated;
        }
        let without_line = numbers.shown_from(&self.number, Origin::Written);
        if without_line == stated || !without_line.starts_with("tel:+") {
            return stated;
        }
        if !stated.starts_with("tel:+") {
            return without_line;
        }
        Tel::parse(&self.number).map_or(stated, uncertain)
    }
}

/// The facts that all phones in a call share.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct WholeCall {
    /// The phone system's own id, which its call records have.
    pub id: String,
    /// The call began before the link came up.
    pub is_partial: bool,
    pub started_at: Timestamp,
    /// The phone or outside line that has begun it.
    pub origin: String,
    /// The caller ID of `origin`, if it is short enough for an extension. A user's second endpoint has that user's.
    pub origin_extension: String,
    pub caller: NamedParty,
    /// How often `caller` was corrected.
    pub changes: u32,
    pub called: String,
    /// The extension to which the dial plan has routed `called`. Empty: not known.
    pub called_extension: String,
    /// A number was passed to an outside line.
    pub has_called_line: bool,
    /// `origin` was in another call when it began this one.
    pub is_consultation: bool,
    /// The queue's name, or the group's number.
    pub group: String,
    /// All that have or had a part.
    pub devices: BTreeSet<String>,
    /// The first answer by a person.
    pub answer: Option<Answer>,
    pub end: Option<End>,
    /// The id of the call in which it continues.
    pub joined: String,
    /// It has ended, and no person has answered since the caller entered the queue `group`.
    pub is_abandoned: bool,
    /// It has ended, and no person has answered since the caller was sent to this number or to its mailbox. A parked
    /// caller waits for the device that has answered last.
    pub sent_to: String,
    /// It has ended, and the caller has reached no person, menu or conference room since this device has transferred it, or
    /// has put it on hold.
    pub sent_by: String,
    /// It has ended, and these devices were called since the last answer. A busy one may have had no part.
    pub unanswered_at: BTreeSet<String>,
    /// It has not ended, and these devices ring or have rung since the last answer, each for this caller.
    pub ringing: Vec<(String, NamedParty)>,
}

/// When and where a call was answered.
#[derive(Clone, Debug, PartialEq)]
pub struct Answer {
    pub at: Timestamp,
    /// A device, or the number that was passed to an outside line. Empty: a conference room.
    pub by: String,
}

/// When and how a call or a part has ended.
#[derive(Clone, Debug, PartialEq)]
pub struct End {
    pub at: Timestamp,
    pub result: CallResult,
    pub failure: Option<CallFailure>,
}

/// One phone's share in a call. If a queue rings it several times, that is one part.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Part {
    /// Its first leg.
    pub id: String,
    /// The id under which a monitor of the device has the call now.
    pub leg: String,
    pub device: String,
    pub is_outgoing: bool,
    /// A queue rings the phone directly, so a redirect would take the caller out of that queue.
    pub is_rung_by_queue: bool,
    pub other: NamedParty,
    /// How often `other`, the direction or the whole call has changed.
    pub changes: u32,
    pub started_at: Timestamp,
    pub answered_at: Option<Timestamp>,
    /// The phone that has answered instead of this one, if any, in the form of [`Answer::by`].
    pub answered_by: String,
    pub end: Option<End>,
}

/// The callers who wait for a person.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct FrontDesk {
    /// Each with the number that retrieves it.
    pub parked: Vec<(String, WaitingCaller)>,
    pub queues: Vec<Queue>,
}

/// A caller who is parked or in a queue.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct WaitingCaller {
    /// The server's id of the waiting party, which is the same at each link to that server.
    #[serde(default)]
    pub id: String,
    pub party: NamedParty,
    pub since: Timestamp,
    /// The devices that have had this parked caller as their party.
    #[serde(default)]
    pub known_to: Vec<String>,
}

/// A call queue of the PBX, with its waiting callers and its agents.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Queue {
    pub name: String,
    /// The next one first.
    pub callers: Vec<WaitingCaller>,
    pub members: Vec<QueueMember>,
    /// `None`: the link's `queue_log_in_code` applies. Only the simulated phone system reports its codes.
    pub log_in_code: Option<String>,
    /// `None`: the link's `queue_pause_code` applies.
    pub pause_code: Option<String>,
}

/// An agent's phone that is logged in to a queue.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct QueueMember {
    /// A device or an extension.
    pub phone: String,
    pub is_paused: bool,
    /// The queue's configuration names it, so it cannot log out.
    #[serde(default)]
    pub is_fixed: bool,
}
