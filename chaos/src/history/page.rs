//! The phone page. Calls that are dialled on it are operations, like those of Lync.

use serde::{Deserialize, Serialize};

/// The name of the operation that dials on the page.
pub const PAGE_CALL: &str = "PageCall";

/// The observations of open pages, and of the operator.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "seen", rename_all = "snake_case")]
pub enum PageSeen {
    /// The page had no node that serves since `since_us`. Short times are not recorded.
    Unserved { user: String, since_us: u64 },
    /// At the end of a run with a real browser. `problem`: what the page shows, if it no longer works.
    InBrowser { calls: usize, problem: Option<String> },
    /// The number of this person's sessions in the operator's list.
    Sessions { user: String, count: usize },
}
