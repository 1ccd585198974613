//! Calls between Lync and the phone system.

use serde::{Deserialize, Serialize};

/// The observations of both sides. Each number is called once.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "seen", rename_all = "snake_case")]
pub enum TrunkSeen {
    /// A person called this number at `start_us`. `failed`: why the two could not talk.
    SetUp { number: String, start_us: u64, failed: Option<String> },
    /// A person held, resumed, transferred or ended a call that was up. `failed`: what both sides showed when the person
    /// gave up.
    Used { number: String, how: String, start_us: u64, failed: Option<String> },
    /// At the end of the run, when all people have ended their calls.
    Counted {
        /// Calls that have reached the other side.
        calls: u64,
        /// The calls that still ring or are up at one side.
        left: Vec<String>,
        /// Numbers at which a call has arrived more than once.
        repeated: Vec<String>,
    },
}
