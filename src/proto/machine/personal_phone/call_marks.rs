//! How far a person has seen and cleared the list of recent calls. The calls are in the journals of the phones.

use serde::{Deserialize, Serialize};

use super::PersonalPhone;

/// Times are milliseconds since 1970.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct CallMarks {
    /// Calls that had ended by this time are not listed, unless their call-backs are open.
    pub cleared_ms: u64,
    /// Missed calls until this time have been looked at.
    pub seen_ms: u64,
    /// The address has lost its holder. The next sign-in clears the list.
    pub is_of_former_holder: bool,
    /// The time of that sign-in. Earlier call-backs were the former holder's.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub holder_since_ms: Option<u64>,
}

impl CallMarks {
    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    pub(crate) fn of_former_holder() -> Self {
        Self { is_of_former_holder: true, ..Self::default() }
    }
}

impl PersonalPhone {
    pub fn clear_recent(&mut self, now_ms: u64) {
        let holder_since_ms = self.marks.holder_since_ms;
        self.marks = CallMarks { cleared_ms: now_ms, seen_ms: now_ms, holder_since_ms, ..CallMarks::default() };
    }
}
