//! Whether a link that is up still answers. A pair needs this earlier than missed heartbeats end the connection.

use super::{DownReason, Effect, Link, State};
use crate::id::Timestamp;

/// The status sends no heartbeat on a link that has been idle for less than this.
const IDLE_MIN_MS: u64 = 2_500;
/// The status shows a link as silent if a heartbeat has had no answer for this time.
const OVERDUE_MS: u64 = 1_800;

/// The signs of life of a link that is up.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Contact {
    /// The last message. `None`: this phone system answers no heartbeats, so an idle link shows nothing.
    pub received: Option<Timestamp>,
    /// The first heartbeat since the last message.
    pub unanswered_since: Option<Timestamp>,
}

impl Contact {
    pub fn misses_heartbeat(self, now: Timestamp) -> bool {
        self.received.is_some() && self.unanswered_since.is_some_and(|since| now.ms_from(since) >= OVERDUE_MS)
    }
}

impl Link {
    /// `None`: the link is not up.
    pub fn contact(&self) -> Option<Contact> {
        let State::Up { keep_alive, .. } = &self.state else { return None };
        let answers = self.quirks.answers_heartbeat;
        let expects_answer = answers || keep_alive.is_unresponsive;
        Some(Contact {
            received: answers.then_some(keep_alive.received_at),
            unanswered_since: if expects_answer { keep_alive.unanswered_since } else { None },
        })
    }

    /// Whether a service has timed out, and nothing was received since.
    pub fn is_unresponsive(&self) -> bool {
        matches!(&self.state, State::Up { keep_alive, .. } if keep_alive.is_unresponsive)
    }

    /// An additional heartbeat, unless one is unanswered. It does not count towards `heartbeat_misses_max`.
    pub fn probe(&mut self, now: Timestamp) -> Option<Effect> {
        let is_due = matches!(&self.state, State::Up { keep_alive, .. } if keep_alive.unanswered_since.is_none());
        if is_due { self.heartbeat(now) } else { None }
    }

    /// An early heartbeat for the status. Without an answer the link [is overdue](Self::is_overdue), but it is neither
    /// closed nor handed over any sooner.
    pub fn ping_if_idle(&mut self, now: Timestamp) -> Option<Effect> {
        let State::Up { keep_alive, .. } = &self.state else { return None };
        let is_idle = now.ms_from(keep_alive.received_at) >= IDLE_MIN_MS.max(self.timing.heartbeat_ms / 4);
        if is_idle && keep_alive.awaited_since.is_none() { self.ping(now) } else { None }
    }

    /// Whether the link is up, and the answer to a heartbeat is late.
    pub fn is_overdue(&self, now: Timestamp) -> bool {
        let State::Up { keep_alive, .. } = &self.state else { return false };
        let is_late = keep_alive.awaited_since.is_some_and(|since| now.ms_from(since) >= OVERDUE_MS);
        is_late && (self.quirks.answers_heartbeat || keep_alive.is_unresponsive)
    }

    /// Whether the link is in a back-off after a fault of the network. An early attempt then locks no account.
    pub fn may_retry_early(&self) -> bool {
        use DownReason::{Broken, ClosedByPbx, ConnectFailed, ConnectTimedOut, HeartbeatMissed};
        let Some(reason) = self.last_down_reason() else { return false };
        let is_network =
            matches!(reason, ConnectFailed(_) | ConnectTimedOut | ClosedByPbx | Broken(_) | HeartbeatMissed);
        is_network && self.next_try().is_some()
    }
}
