//! Whether the session's calls are all calls of the phone. Only then may an answer deny that a call exists.

use super::View;
use crate::machine::session::Session;

/// How far the session's calls cover those of the phone.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::machine::session) enum Coverage {
    /// A snapshot has ended, and no event was lost since. If the PBX cannot list calls, no more can be learned.
    Complete,
    /// A call may be missing, until the link, a snapshot or the answer to a MakeCall arrives.
    Pending,
    /// A call may be missing, because the link, the monitor or the snapshot has failed.
    Failed,
}

impl Session {
    pub(in crate::machine::session) fn coverage(&self) -> Coverage {
        match self.pbx.view {
            View::Down { .. } if self.is_out_of_service && self.pbx.is_unreachable() => Coverage::Failed,
            View::Unknown | View::Down { .. } | View::Syncing(_) => Coverage::Pending,
            View::Up if !self.pbx.has_snapshot => Coverage::Failed,
            View::Up if self.pbx.has_hidden || self.pbx.has_early() => Coverage::Pending,
            View::Up => Coverage::Complete,
        }
    }
}
