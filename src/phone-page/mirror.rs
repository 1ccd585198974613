//! Copies views from the home node to the pages of the other node.
//!
//! The other node asks which views have changed, then reads those of its pages. The home node stores nothing about it.
//! So a lost answer only needs the same question again, and one request is open however many pages there are.

use std::collections::{BTreeSet, VecDeque};
use std::time::Duration;

use parking_lot::{Mutex, MutexGuard};
use serde::{Deserialize, Serialize};
use tokio::sync::{Notify, watch};
use tokio::time::{sleep, timeout};

use crate::PhonePage;
use crate::commands::NodeTime;
use crate::home::{PeerError, Request};
use crate::view::{PhoneStatus, PhoneView};

/// Changes that the home node remembers. A node that has missed more reads all its views again.
const CHANGES_MAX: usize = 4_096;
/// Views in one answer.
const VIEWS_MAX: usize = 64;
/// The home node answers after this time if nothing changes.
const WAIT_MAX: Duration = Duration::from_millis(500);
const RETRY_AFTER: Duration = Duration::from_millis(100);

#[derive(Default)]
pub(super) struct Mirror {
    /// On the home node.
    log: watch::Sender<ChangeLog>,
    /// On the other node: keys of the views that must be read. At most one for each client.
    stale: Mutex<BTreeSet<String>>,
    has_stale: Notify,
}

/// The keys of the last changed views, oldest first.
#[derive(Debug, Default)]
struct ChangeLog {
    keys: VecDeque<String>,
    count: u64,
}

/// A position in the changes of one run of a node.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub(super) struct Cursor {
    clock: u32,
    count: u64,
}

#[derive(Debug, Serialize, Deserialize)]
pub(super) struct Changes {
    time: NodeTime,
    next: Cursor,
    /// `None`: any view may have changed.
    keys: Option<BTreeSet<String>>,
}

impl ChangeLog {
    fn push(&mut self, key: String) {
        if self.keys.len() >= CHANGES_MAX {
            self.keys.pop_front();
        }
        self.keys.push_back(key);
        self.count += 1;
    }

    fn since(&self, count: u64) -> Option<BTreeSet<String>> {
        let missed = usize::try_from(self.count.checked_sub(count)?).ok()?;
        Some(self.keys.range(self.keys.len().checked_sub(missed)?..).cloned().collect())
    }
}

impl Mirror {
    fn stale(&self) -> MutexGuard<'_, BTreeSet<String>> {
        self.stale.lock()
    }

    /// A client on this node has a new view.
    pub fn changed(&self, key: String) {
        self.log.send_modify(|log| log.push(key));
    }

    /// A page on this node needs this view.
    pub fn request(&self, key: String) {
        self.stale().insert(key);
        self.has_stale.notify_one();
    }
}

impl PhonePage {
    /// The home node's answer to [`Request::Changes`].
    pub(super) async fn changes(&self, since: Option<Cursor>, may_wait: bool) -> Result<Changes, PeerError> {
        let clock = self.home.clock;
        let since = since.filter(|since| since.clock == clock).map(|since| since.count);
        if may_wait {
            // Err: nothing has changed.
            let _ = timeout(WAIT_MAX, self.mirror.log.subscribe().wait_for(|log| Some(log.count) != since)).await;
        }
        let time = self.home_time().ok_or(PeerError::NotNow)?;
        let log = self.mirror.log.borrow();
        Ok(Changes { time, next: Cursor { clock, count: log.count }, keys: since.and_then(|since| log.since(since)) })
    }

    /// The home node's answer to [`Request::Views`]. Starts the clients that are missing.
    pub(super) fn views(&self, users: &[String]) -> Vec<PhoneView> {
        let view = |user: &String| match self.client(user) {
            Ok(client) => PhoneView::clone(&client.watch().borrow()),
            Err(error) => PhoneView {
                user: user.clone(),
                status: PhoneStatus::Refused,
                problem: Some(error.to_string()),
                problem_code: error.code,
                ..PhoneView::default()
            },
        };
        users.iter().map(view).collect()
    }

    /// Copies views until it is dropped. Returns if that node cannot provide them.
    pub(super) async fn mirror(&self, node: &str) {
        let mut cursor = None;
        loop {
            match self.mirror_once(node, &mut cursor).await {
                Ok(()) => {}
                Err(PeerError::NotSupported) => return,
                Err(PeerError::NotNow | PeerError::Unanswered) => sleep(RETRY_AFTER).await,
            }
        }
    }

    async fn mirror_once(&self, node: &str, cursor: &mut Option<Cursor>) -> Result<(), PeerError> {
        let may_wait = self.mirror.stale().is_empty();
        let Changes { time, next, keys } = tokio::select! {
            changes = self.send_request(node, Request::Changes { since: *cursor, may_wait }) => changes?,
            () = self.mirror.has_stale.notified(), if may_wait => return Ok(()),
        };
        *cursor = Some(next);
        self.home.answered(node, time, self.node.clock.now());
        let desired: Vec<_> = {
            let clients = self.clients();
            let mut stale = self.mirror.stale();
            stale.extend(keys.unwrap_or_else(|| clients.keys().cloned().collect()));
            let keys = std::iter::from_fn(|| stale.pop_first());
            keys.filter_map(|key| Some((clients.get(&key)?.client.clone(), key))).take(VIEWS_MAX).collect()
        };
        if desired.is_empty() {
            return Ok(());
        }
        let users = desired.iter().map(|(client, _)| client.user.clone()).collect();
        match self.send_request::<Vec<PhoneView>>(node, Request::Views { users }).await {
            Ok(views) => {
                for ((client, _), view) in desired.iter().zip(views) {
                    client.publish(view);
                }
                Ok(())
            }
            Err(error) => {
                self.mirror.stale().extend(desired.into_iter().map(|(_, key)| key));
                Err(error)
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_node_that_has_missed_too_many_changes_reads_all_views() {
        let mut log = ChangeLog::default();
        (0..=CHANGES_MAX).for_each(|n| log.push((n % 3).to_string()));
        let since = |count: usize| log.since(count as u64).map(|keys| keys.len());
        assert_eq!([since(CHANGES_MAX + 1), since(CHANGES_MAX), since(1)], [Some(0), Some(1), Some(3)]);
        assert_eq!([since(0), since(CHANGES_MAX + 2)], [None, None]);
    }
}
