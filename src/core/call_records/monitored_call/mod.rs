//! Whole calls at phone systems that report only through monitors.
//!
//! A monitor shows one phone. The phones of one call may be at different links and nodes, and two nodes may monitor one
//! phone. So a link only reports what it has seen, and the result is decided in the store, where all reports meet.
//!
//! ```text
//!  events ──▶ PhoneTracker ──Leg──▶ Ledger ──▶ MonitoredCall ──▶ the phones' entries, call.completed, the lost caller
//!             at each link          one commit
//! ```

mod ledger;
mod leg;
mod part;
#[cfg(test)]
mod tests;
mod tracker;
mod whole;

use lyncpin_protocol::id::Timestamp;
use serde::{Deserialize, Serialize};

pub use self::ledger::{Draft, Ledger, journal_of_call};
pub use self::leg::Leg;
pub use self::tracker::PhoneTracker;
pub use self::whole::{CallBackDecision, MonitoredCall};

/// Two links receive one step of a call within this time, unless one of them is disturbed.
const SKEW_MS: u64 = 500;
/// See [`LegReport::yields_until`].
const YIELD_MS: u64 = 2_500;

/// One run of one link's actor.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Observer {
    /// The incarnation of its node.
    pub node: u64,
    pub run: u64,
}

/// The present state of a leg, as one link sees it. A repeated report changes nothing.
#[derive(Clone, Debug, Default)]
pub struct LegReport {
    pub observer: Observer,
    pub system: Option<String>,
    /// The hash that names the phone's journal.
    pub phone: u64,
    pub line: String,
    pub users: Vec<String>,
    /// See [`PhoneCall::history_users`](super::call_journal::PhoneCall::history_users).
    pub history_users: Vec<String>,
    /// The link cannot have seen a call that has left the phone before this time.
    pub monitored_since: Timestamp,
    /// A snapshot has shown the link all earlier calls of the phone, so it cannot have missed the ringing of a new one.
    pub has_snapshot: bool,
    /// The node's former gateway could not write the report, so it may be very late.
    pub is_inherited: bool,
    pub at: Timestamp,
    pub leg: Leg,
}

impl LegReport {
    /// Whether the phone's calls are recorded. If not, its answer still counts for its colleagues.
    pub fn is_recorded(&self) -> bool {
        !self.users.is_empty() || !self.history_users.is_empty()
    }

    /// If the link may have missed the call's beginning: until when another link's reports should go first. Those may
    /// have an earlier id of the call, so they could not be matched with this one afterwards.
    pub fn yields_until(&self) -> Option<Timestamp> {
        let leg = &self.leg;
        let is_monitor_new = !self.has_snapshot && leg.started_at < self.monitored_since.after_ms(YIELD_MS);
        let has_missed_ringing = is_monitor_new && leg.answered_at == Some(leg.started_at);
        if !leg.is_partial && !has_missed_ringing {
            return None;
        }
        Some(leg.started_at.after_ms(YIELD_MS))
    }

    pub fn has_leg_of(&self, other: &Self) -> bool {
        self.observer == other.observer && self.leg.serial == other.leg.serial
    }
}

/// The passing of time for one stored call.
#[derive(Clone, Debug, Default)]
pub struct Check {
    pub key: String,
    pub at: Timestamp,
    /// These links no longer run.
    pub lost: Vec<Observer>,
    /// A part that no link has followed since this time has ended, because a snapshot would have found it.
    pub searched_until: Timestamp,
}
