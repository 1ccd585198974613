//! How far a person has seen and cleared the list of recent calls. The calls are in the journals of the phones.

use serde::{Deserialize, Serialize};

use super::UserProfile;

/// Times are milliseconds since 1970.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct CallMarks {
    /// Calls that had ended by this time are not listed, unless their call-backs are open.
    pub cleared_ms: u64,
    /// Missed calls until this time have been looked at.
    pub seen_ms: u64,
    /// The address has lost its owner. The next sign-in clears the list.
    #[serde(rename = "is_of_former_holder")]
    pub is_of_former_owner: bool,
    /// The time of that sign-in. Earlier call-backs were the former owner's.
    #[serde(rename = "holder_since_ms", skip_serializing_if = "Option::is_none")]
    pub owner_since_ms: Option<u64>,
}

impl CallMarks {
    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    pub(crate) fn of_former_owner() -> Self {
        Self { is_of_former_owner: true, ..Self::default() }
    }
}

impl UserProfile {
    pub fn clear_recent(&mut self, now_ms: u64) {
        let owner_since_ms = self.marks.owner_since_ms;
        self.marks = CallMarks { cleared_ms: now_ms, seen_ms: now_ms, owner_since_ms, ..CallMarks::default() };
    }
}
