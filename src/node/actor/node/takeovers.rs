//! Requests to start the sessions that this node owns and no actor serves, and the result of the last takeover.

use std::collections::VecDeque;
use std::time::Duration;

use lyncpin_core::failover::outage::Outages;
use lyncpin_protocol::id::{SessionId, Timestamp};
use parking_lot::{Mutex, MutexGuard};
use tokio::sync::Notify;
use tokio::time::Instant;

/// Beyond this number, the oldest woken sessions start in their turn.
const WOKEN_MAX: usize = 1_024;

#[derive(Default)]
pub struct Takeovers {
    wanted: Notify,
    /// Held while sessions are started.
    pub in_progress: tokio::sync::Mutex<()>,
    lost: Mutex<Vec<Lost>>,
    /// Sessions whose phones have had a call, the latest first. At a standby they wait here for the takeover.
    woken: Mutex<VecDeque<SessionId>>,
    is_woken: Notify,
    /// A session that starts again after one of them must not serve its old requests.
    pub(crate) outages: Mutex<Outages>,
}

/// A fenced node, and when it last answered.
pub struct Lost {
    pub name: Option<String>,
    pub last_contact: Instant,
    /// Number of records that it owned.
    pub moved: usize,
}

impl Takeovers {
    pub(crate) fn request(&self) {
        self.wanted.notify_one();
        // Woken sessions may belong to this node now.
        self.is_woken.notify_one();
    }

    pub(crate) async fn requested(&self) {
        self.wanted.notified().await;
    }

    /// The phone of a session that does not run here has a call.
    pub(crate) fn wake(&self, session: &SessionId) {
        let mut woken = self.woken.lock();
        if woken.front() != Some(session) {
            woken.truncate(WOKEN_MAX - 1);
            woken.push_front(session.clone());
        }
        self.is_woken.notify_one();
    }

    /// Waits for woken sessions that this node owns, and returns the latest ones. The others stay, because a node
    /// regains its lease, and so begins to start sessions, before it has inherited those of a failed node.
    pub(crate) async fn woken(&self, count_max: usize, is_own: impl Fn(&SessionId) -> bool) -> Vec<SessionId> {
        loop {
            let mut own = Vec::new();
            self.woken.lock().retain(|session| {
                let is_taken = own.len() < count_max && is_own(session);
                own.extend(is_taken.then(|| session.clone()));
                !is_taken
            });
            if !own.is_empty() {
                return own;
            }
            self.is_woken.notified().await;
        }
    }

    /// This node inherits the sessions of a fenced one.
    pub(crate) fn add_lost(&self, lost: Lost) {
        self.lock().push(lost);
    }

    pub(crate) fn take_lost(&self) -> Vec<Lost> {
        std::mem::take(&mut *self.lock())
    }

    fn lock(&self) -> MutexGuard<'_, Vec<Lost>> {
        self.lost.lock()
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Takeover {
    /// When it ended.
    pub at: Timestamp,
    /// True: an administrator requested it. False: the other node failed.
    pub is_planned: bool,
    pub from: Option<String>,
    pub to: String,
    pub moved: usize,
    pub stayed: usize,
    /// The longest time that a session may have been without service.
    pub gap: Duration,
}

#[derive(Default)]
pub struct LastTakeover(Mutex<Option<Takeover>>);

impl LastTakeover {
    pub fn was(&self, takeover: Takeover) {
        *self.0.lock() = Some(takeover);
    }

    pub fn last(&self) -> Option<Takeover> {
        self.0.lock().clone()
    }
}

#[cfg(test)]
mod tests {
    use std::cell::Cell;
    use std::pin::pin;

    use futures_util::FutureExt;

    use super::*;

    #[test]
    fn a_session_that_is_woken_before_it_is_inherited_starts_afterwards() {
        let takeovers = Takeovers::default();
        let is_inherited = Cell::new(false);
        takeovers.wake(&SessionId::new("alice"));
        let mut woken = pin!(takeovers.woken(16, |_| is_inherited.get()));
        assert_eq!(woken.as_mut().now_or_never(), None);

        is_inherited.set(true);
        takeovers.request();
        assert_eq!(woken.now_or_never(), Some(vec![SessionId::new("alice")]));
    }
}
