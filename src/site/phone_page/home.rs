//! Which node runs the clients: the home node, which is the one that has run longest. So each person has one session.
//! The other node copies the views of its open pages from there, and sends their commands there.
//!
//! ```text
//!            this node is the oldest, or the oldest has no phone page that others can use
//!  Unknown ──────────────────────────────────────────────────────────────────────────▶ Here
//!     │                                                                                 ▲
//!     └──── the oldest has answered ────▶ At(node) ──── that node was fenced ───────────┘
//! ```

use std::time::Duration;

use lyncpin_node::store::{Incarnation, job};
use lyncpin_proto::id::Timestamp;
use parking_lot::{Mutex, MutexGuard};
use tokio::sync::watch;
use tracing::info;

use super::PhonePage;
use super::phone_order::NodeTime;

/// Interval between two checks of the members.
const CHECK_EVERY: Duration = Duration::from_millis(100);
/// If the home node has not answered for this long, this node does not serve its pages.
const SILENT_AFTER_MS: u64 = 1_500;
/// A longer interval between two checks means that the process was frozen.
const FROZEN_AFTER_MS: u64 = 1_000;
/// The requests that arrived during a freeze are read within this time after it.
const BACKLOG_READ_MS: u64 = 2_000;

/// See the diagram above.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) enum Location {
    #[default]
    Unknown,
    Here,
    At(String),
}

pub(super) struct ClientOwner {
    pub location: watch::Sender<Location>,
    /// Names this node's clock.
    pub clock: u32,
    times: Mutex<Times>,
}

#[derive(Debug, Default)]
struct Times {
    /// The time in the last answer of the home node, and when it was received.
    of_home: Option<(NodeTime, Timestamp)>,
    checked: Option<Timestamp>,
    /// Start and end of the last freeze.
    frozen: Option<(Timestamp, Timestamp)>,
}

impl Times {
    fn check(&mut self, now: Timestamp) {
        if let Some(last) = self.checked.replace(now).filter(|last| now.ms_from(*last) > FROZEN_AFTER_MS) {
            self.frozen = Some((last, now));
        }
    }

    fn earliest_arrival(&mut self, now: Timestamp) -> Timestamp {
        self.check(now);
        self.frozen.filter(|(_, end)| now.ms_from(*end) < BACKLOG_READ_MS).map_or(now, |(start, _)| start)
    }
}

impl ClientOwner {
    pub fn new() -> Self {
        // Err: the kernel provides no random numbers. Then no person can sign in either.
        Self {
            location: watch::Sender::default(),
            clock: getrandom::u32().unwrap_or_default(),
            times: Mutex::default(),
        }
    }

    fn times(&self) -> MutexGuard<'_, Times> {
        self.times.lock()
    }

    pub fn is_here(&self) -> bool {
        *self.location.borrow() == Location::Here
    }

    /// Waits until the clients run on this node, or until they do not.
    pub async fn until_here(&self, is_here: bool) {
        // Err: never, `self` has the sender.
        let _ = self.location.subscribe().wait_for(|location| (*location == Location::Here) == is_here).await;
    }

    fn set_location(&self, location: Location) {
        self.location.send_if_modified(|current| std::mem::replace(current, location.clone()) != location);
    }

    pub fn answered(&self, node: &str, time: NodeTime, now: Timestamp) {
        self.times().of_home = Some((time, now));
        self.set_location(Location::At(node.to_owned()));
    }

    /// The earliest time at which a request that is read now may have arrived.
    pub fn earliest_arrival(&self, now: Timestamp) -> Timestamp {
        self.times().earliest_arrival(now)
    }
}

impl PhonePage {
    /// A recent time of the home node, never a future one. `None`: no command can be carried out through this node.
    pub(super) fn home_time(&self) -> Option<NodeTime> {
        let now = self.node.clock.now();
        match (self.node.may_act(), self.home.is_here()) {
            (false, _) => None,
            (true, true) => Some(NodeTime { clock: self.home.clock, at: now }),
            (true, false) => {
                let (time, received) = self.home.times().of_home?;
                (now.ms_from(received) < SILENT_AFTER_MS).then_some(time)
            }
        }
    }

    /// `None`: this node is the oldest.
    fn older_node(&self) -> Option<(Incarnation, String)> {
        let oldest = job::worker(&self.node.records)?;
        (oldest.incarnation < self.node.records.incarnation()).then(|| (oldest.incarnation, oldest.node.to_string()))
    }

    /// Keeps [`ClientOwner::place`] up to date, and the views while the clients run on another node.
    pub(super) async fn follow_home(&self) -> ! {
        loop {
            let older = self.older_node();
            let serving = async {
                if let Some((_, node)) = &older {
                    self.home.set_location(Location::Unknown);
                    self.mirror(node).await;
                    info!(node, "this node runs its own phone page: the other one has none");
                }
                self.home.set_location(Location::Here);
                std::future::pending::<()>().await;
            };
            let changed = async {
                while self.older_node() == older {
                    self.home.times().check(self.node.clock.now());
                    // A takeover ends this wait, so the clients sign in before the links are busy with idle phones.
                    self.node.routes.until(CHECK_EVERY, || self.older_node() != older).await;
                }
            };
            tokio::select! {
                () = serving => {}
                () = changed => {}
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_request_that_is_read_after_a_freeze_may_be_as_old_as_the_freeze() {
        let mut times = Times::default();
        times.check(Timestamp(1_000));
        assert_eq!(times.earliest_arrival(Timestamp(1_100)), Timestamp(1_100));
        assert_eq!(times.earliest_arrival(Timestamp(40_000)), Timestamp(1_100), "read before the next check");
        for (now, earliest) in [(40_900, 1_100), (41_800, 1_100), (42_000, 42_000)] {
            assert_eq!(times.earliest_arrival(Timestamp(now)), Timestamp(earliest));
        }
    }
}
