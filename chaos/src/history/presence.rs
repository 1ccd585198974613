//! People whose status changes in the contact centre and in Lync.

use serde::{Deserialize, Serialize};

/// The observations of both sides.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "seen", rename_all = "snake_case")]
pub enum PresenceSeen {
    /// Both sides show the person's last change. One of them has shown something else since `start_us`.
    Agreed { user: String, start_us: u64 },
    /// One side has shown something else for so long that the change is lost.
    Lost { user: String, start_us: u64, shows: String },
    /// Totals at the end of the run.
    Counted {
        people: u64,
        /// Changes that people made in the contact centre.
        at_centre: u64,
        /// Changes that people made in Lync.
        in_lync: u64,
        /// Statuses that the gateway has set.
        sets: u64,
        /// Publications of the gateway that the pool has accepted.
        publications: u64,
        /// Faults that the pool found and could not answer.
        complaints: Vec<String>,
    },
}
