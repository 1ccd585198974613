//! Detects phone systems that neither carry out nor refuse SnapshotCall.

use crate::csta::Service;

/// How the link treats a service that is not answered.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ServiceKind {
    /// It may change something. Without an answer, it may have been carried out.
    Command,
    /// It changes nothing and can be repeated.
    Query,
    /// SnapshotCall: useful, but optional. A phone system that leaves two unanswered gets no more on this connection.
    CallSnapshot,
}

impl ServiceKind {
    pub fn of(service: &Service) -> Self {
        match service {
            Service::SnapshotCall { .. } => Self::CallSnapshot,
            service if service.changes_world() => Self::Command,
            _ => Self::Query,
        }
    }
}

/// Missing answers after which the service counts as not supported.
const SILENCES_MAX: u32 = 2;

/// Counts unanswered SnapshotCalls. One counts only when the phone system answers a later heartbeat, because a
/// system that was frozen has not refused anything.
#[derive(Debug, Default)]
pub(super) struct SnapshotSupport {
    /// The service was answered once, so it is supported.
    has_answered: bool,
    counted: u32,
    /// Unanswered requests that wait for a heartbeat's answer.
    suspected: u32,
}

impl SnapshotSupport {
    pub(super) fn is_unsupported(&self) -> bool {
        !self.has_answered && self.counted >= SILENCES_MAX
    }

    pub(super) fn note_answer(&mut self) {
        *self = Self { has_answered: true, ..Self::default() };
    }

    /// A request timed out. Returns whether a heartbeat is needed.
    pub(super) fn note_time_out(&mut self) -> bool {
        self.suspected += 1;
        !self.has_answered
    }

    pub(super) fn heartbeat_answered(&mut self) {
        self.counted = self.counted.saturating_add(std::mem::take(&mut self.suspected));
    }

    /// An unexpected message was received. It may be the late answer.
    pub(super) fn maybe_late(&mut self) {
        self.suspected = 0;
    }

    /// The phone system may run another version now, so the service is tried once more.
    pub(super) fn new_generation(&mut self) {
        self.suspected = 0;
        self.counted = self.counted.min(SILENCES_MAX - 1);
    }
}
