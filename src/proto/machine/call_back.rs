//! A call-back that a team owes: a caller has reached no person of a queue, a group or a forwarding.
//!
//! A call that only one person has missed is in [that person's record](super::personal_phone::PersonalPhone::missed).

use serde::{Deserialize, Serialize};

use super::call_journal::PhoneCall;
use super::person_id::PersonId;

/// Call-backs of all teams. Of more, the settled ones are deleted first, and then the oldest.
pub const CALL_BACKS_MAX: usize = 20_000;

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct CallBack {
    /// The missed call, with the key of the whole call as its id.
    pub call: PhoneCall,
    pub owed_by: Vec<Owner>,
    /// The name or number of the person who has talked to the caller since, or has pressed Done. `None`: it is open.
    pub settled_by: Option<String>,
}

/// Who sees a call-back, and can settle it.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Owner {
    /// The person's phone has rung, or was busy.
    Person(PersonId),
    /// Its members, while they are logged in.
    Queue { system: Option<String>, name: String },
    /// It has the calls for which no person is known.
    FrontDesk,
}

impl CallBack {
    /// Whether a phone's missed call from this number, which ended at this time, was a part of this call.
    pub fn includes(&self, number: &str, at_ms: u64) -> bool {
        // Each node notes its own times, and the first report counts.
        const APART_MS_MAX: u64 = 2_000;
        self.call.number == number && (self.call.started_ms..=self.call.last_ms() + APART_MS_MAX).contains(&at_ms)
    }
}
