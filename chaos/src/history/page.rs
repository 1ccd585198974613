//! The phone page. Calls that are dialled on it are operations, like those of Lync.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::{EntryKind, History, Operation, PbxRequest};

/// The name of the operation that dials on the page.
pub const PAGE_CALL: &str = "PageCall";

/// Identifies a command in the PBX's record: by its number, or else by its service and call. A simulated person at
/// the page gives each command only once for a call.
fn mark(service: &str, number: Option<&str>, call: Option<&str>) -> Option<String> {
    number.map(str::to_owned).or_else(|| Some(format!("{service} of call {}", call?)))
}

impl Operation {
    pub(crate) fn mark(&self) -> Option<String> {
        mark(&self.op, self.number.as_deref(), self.call.as_deref())
    }
}

impl PbxRequest {
    pub(crate) fn mark(&self) -> Option<String> {
        mark(&self.service, self.number.as_deref(), self.call.as_deref())
    }
}

impl History {
    /// The deadline of each command of a simulated page, by its mark.
    pub(crate) fn deadlines(&self) -> BTreeMap<&str, u64> {
        let mut deadlines = BTreeMap::new();
        for entry in &self.entries {
            if let EntryKind::Page(PageSeen::Clicked { mark, deadline_us }) = &entry.kind {
                deadlines.insert(mark.as_str(), *deadline_us);
            }
        }
        deadlines
    }
}

/// The observations of open pages, and of the operator.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "seen", rename_all = "snake_case")]
pub enum PageSeen {
    /// The page had no node that serves since `since_us`. Short times are not recorded.
    Unserved { user: String, since_us: u64 },
    /// At the end of a run with a real browser. `problem`: what the page shows, if it no longer works.
    InBrowser { calls: usize, problem: Option<String> },
    /// In a simulation: a person gives the command with this mark. It must not be sent after `deadline_us`. Each
    /// result of one of its copies is an operation.
    Clicked { mark: String, deadline_us: u64 },
    /// The number of this person's sessions in the operator's list.
    Sessions { user: String, count: usize },
}
