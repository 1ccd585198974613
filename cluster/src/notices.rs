//! Tells the tasks of a node what it has applied.
//!
//! Each subscriber has its own queue and filter. So a change wakes only the tasks that it concerns, and a burst of one kind
//! of records makes no reader of another kind fall behind.

use std::collections::VecDeque;
use std::fmt;
use std::sync::Arc;

use parking_lot::Mutex;
use tokio::sync::Notify;
use tokio::task::coop::consume_budget;

use crate::mutant::{Mutant, mutant};
use crate::record::Incarnation;

/// A change that this node has applied.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Notice {
    Joined {
        node: Arc<str>,
        incarnation: Incarnation,
        inherited: u64,
    },
    /// A snapshot from another node has replaced all records: the subscriber scans.
    Replaced,
    /// A new feature level.
    Raised {
        level: u32,
    },
    /// One notice for all moved records: the successor scans for them.
    Fenced {
        incarnation: Incarnation,
        successor: Incarnation,
        moved: u64,
    },
    Put {
        key: Arc<str>,
        owner: Incarnation,
        version: u64,
    },
    Deleted {
        key: Arc<str>,
        version: u64,
    },
    Taken {
        key: Arc<str>,
        owner: Incarnation,
        version: u64,
    },
}

impl Notice {
    /// The key of the record that it is about. `None`: it is about the nodes, or about all records.
    pub fn key(&self) -> Option<&str> {
        match self {
            Self::Put { key, .. } | Self::Deleted { key, .. } | Self::Taken { key, .. } => Some(key),
            Self::Joined { .. } | Self::Replaced | Self::Raised { .. } | Self::Fenced { .. } => None,
        }
    }

    /// Whether it is about a record with this prefix, or about no single record.
    pub fn concerns(&self, prefix: &str) -> bool {
        self.key().is_none_or(|key| key.starts_with(prefix))
    }

    /// Whether this ends the incarnation `local` of the node `name`: it was fenced, or the node has joined again. The
    /// second may be an earlier `Join` of this node that was applied late.
    pub fn ends(&self, local: Incarnation, name: &str) -> bool {
        let is_later = |other: Incarnation| other > local || (mutant(Mutant::OwnJoinEndsLife) && other == local);
        match self {
            _ if mutant(Mutant::FencedLivesOn) => false,
            Self::Fenced { incarnation, .. } => *incarnation == local,
            Self::Joined { node, incarnation, .. } => **node == *name && is_later(*incarnation),
            _ => false,
        }
    }
}

/// An item of a subscription.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Watched {
    Notice(Notice),
    /// The subscriber was slow and missed this many notices: it scans, then continues.
    Missed(u64),
}

/// A bounded subscription in log order.
#[derive(Debug)]
pub struct Watch(Arc<Inbox>);

#[derive(Default)]
struct Inbox {
    queue: Mutex<Queue>,
    changed: Notify,
}

type Filter = Box<dyn Fn(&Notice) -> bool + Send>;

#[derive(Default)]
struct Queue {
    /// `None`: all notices are wanted.
    filter: Option<Filter>,
    notices: VecDeque<Notice>,
    /// Those that were dropped before the first of `notices`.
    missed: u64,
    is_closed: bool,
}

impl fmt::Debug for Inbox {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Inbox").finish_non_exhaustive()
    }
}

impl Queue {
    /// Returns whether the notice is wanted.
    fn offer(&mut self, notice: &Notice) -> bool {
        if self.filter.as_ref().is_some_and(|is_wanted| !is_wanted(notice)) {
            return false;
        }
        if self.notices.len() == Watch::NOTICES_MAX {
            self.notices.pop_front();
            self.missed += 1;
        }
        self.notices.push_back(notice.clone());
        true
    }

    fn take(&mut self) -> Option<Watched> {
        match std::mem::take(&mut self.missed) {
            0 => self.notices.pop_front().map(Watched::Notice),
            missed => Some(Watched::Missed(missed)),
        }
    }
}

impl Watch {
    /// Notices kept for a slow subscriber.
    pub const NOTICES_MAX: usize = 4096;

    /// Leaves out all other notices. `is_wanted` runs while the records are locked, so it must not read them.
    #[must_use]
    pub fn only(self, is_wanted: impl Fn(&Notice) -> bool + Send + 'static) -> Self {
        let mut queue = self.0.queue.lock();
        queue.notices.retain(&is_wanted);
        queue.filter = Some(Box::new(is_wanted));
        drop(queue);
        self
    }

    /// The next notice; `None` when the store is closed. Cancel-safe.
    pub async fn next(&mut self) -> Option<Watched> {
        // A long queue must not keep the other tasks of this thread waiting.
        consume_budget().await;
        loop {
            {
                let mut queue = self.0.queue.lock();
                let next = queue.take();
                if next.is_some() || queue.is_closed {
                    return next;
                }
            }
            self.0.changed.notified().await;
        }
    }

    /// The next notice, if one is waiting.
    pub fn try_next(&mut self) -> Option<Watched> {
        self.0.queue.lock().take()
    }
}

/// The subscriptions of one store. Dropping it closes them.
#[derive(Debug, Default)]
pub(crate) struct Subscribers(Mutex<Vec<Arc<Inbox>>>);

impl Subscribers {
    pub fn subscribe(&self) -> Watch {
        let inbox = Arc::<Inbox>::default();
        let mut inboxes = self.0.lock();
        inboxes.retain(|inbox| Arc::strong_count(inbox) > 1);
        inboxes.push(inbox.clone());
        Watch(inbox)
    }

    pub fn is_empty(&self) -> bool {
        self.0.lock().is_empty()
    }

    pub fn send(&self, notices: &[Notice]) {
        let mut inboxes = self.0.lock();
        inboxes.retain(|inbox| Arc::strong_count(inbox) > 1);
        for inbox in inboxes.iter() {
            let mut queue = inbox.queue.lock();
            if notices.iter().filter(|notice| queue.offer(notice)).count() > 0 {
                drop(queue);
                inbox.changed.notify_one();
            }
        }
    }
}

impl Drop for Subscribers {
    fn drop(&mut self) {
        for inbox in self.0.get_mut() {
            inbox.queue.lock().is_closed = true;
            inbox.changed.notify_one();
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// If the reply to a node's `Join` is lost, the node joins again, and the first `Join` may be applied
    /// last. Then that incarnation is the active one, and the node must notice that its own has ended. Found
    /// by `chaos sim`, seed 3.
    #[test]
    fn an_incarnation_ends_when_it_is_fenced_or_its_node_joins_again() {
        let joined =
            |node: &str, other| Notice::Joined { node: node.into(), incarnation: Incarnation(other), inherited: 0 };
        let fenced = |other| Notice::Fenced { incarnation: Incarnation(other), successor: Incarnation(9), moved: 0 };
        let local = Incarnation(3);
        assert!(joined("node-1", 4).ends(local, "node-1") && fenced(3).ends(local, "node-1"));
        assert!(!joined("node-1", 3).ends(local, "node-1"), "its own beginning");
        assert!(!joined("node-2", 4).ends(local, "node-1") && !fenced(2).ends(local, "node-1"));
    }

    fn deleted(key: &str, version: u64) -> Notice {
        Notice::Deleted { key: key.into(), version }
    }

    #[test]
    fn unwanted_notices_displace_no_wanted_one() {
        let subscribers = Subscribers::default();
        let (mut all, some) = (subscribers.subscribe(), subscribers.subscribe());
        subscribers.send(&[deleted("b/early", 1), deleted("a/1", 2)]);
        let mut some = some.only(|notice| notice.concerns("a/"));
        subscribers.send(&vec![deleted("b/1", 3); Watch::NOTICES_MAX]);
        subscribers.send(&[Notice::Replaced]);

        let wanted = [deleted("a/1", 2), Notice::Replaced].map(Watched::Notice);
        assert_eq!(Vec::from_iter(std::iter::from_fn(|| some.try_next())), wanted);
        assert_eq!(all.try_next(), Some(Watched::Missed(3)));
        assert_eq!(all.try_next(), Some(Watched::Notice(deleted("b/1", 3))));
    }

    #[tokio::test]
    async fn a_waiting_subscriber_gets_the_last_notices_of_a_store_that_closes() {
        let subscribers = Subscribers::default();
        let mut watch = subscribers.subscribe();
        let closing = async move {
            tokio::task::yield_now().await;
            subscribers.send(&[Notice::Replaced]);
        };
        let reading = async { [watch.next().await, watch.next().await, watch.next().await] };
        assert_eq!(tokio::join!(reading, closing).0, [Some(Watched::Notice(Notice::Replaced)), None, None]);
    }
}
