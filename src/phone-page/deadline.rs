//! The deadline of a command. It is in the pair's time: the page receives that time with the events, and adds the time that
//! is left. So the browser's clock does not matter, and a request that has waited in a socket is recognised as late.

use std::fmt;
use std::str::FromStr;
use std::time::Duration;

use lyncpin_protocol::id::Timestamp;
use serde::Deserialize;
use tokio::time::{sleep, timeout};

use crate::PhonePage;

const LEASE_POLL: Duration = Duration::from_millis(5);
const CHECK_EVERY: Duration = Duration::from_millis(250);
/// A longer interval between two checks means that the process was frozen.
const FROZEN_AFTER_MS: u64 = 1_000;
/// The requests that arrived during a freeze are read within this time after it.
const BACKLOG_READ_MS: u64 = 2_000;

/// The pair's time, written as `00000000.1766744589000`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize)]
pub struct NodeTime {
    /// A node of 0.9.0 accepts only deadlines with the name of its own clock. This release ignores it.
    pub clock: u32,
    pub at: Timestamp,
}

impl fmt::Display for NodeTime {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:08x}.{}", self.clock, self.at.0)
    }
}

impl FromStr for NodeTime {
    type Err = std::num::ParseIntError;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let (clock, ms) = text.split_once('.').unwrap_or((text, ""));
        Ok(Self { clock: u32::from_str_radix(clock, 16)?, at: Timestamp(ms.parse()?) })
    }
}

/// Notices a freeze of the process. The time of a request without a deadline counts from its arrival.
#[derive(Debug, Default)]
pub(super) struct Freezes {
    checked: Option<Timestamp>,
    /// Start and end of the last one.
    last: Option<(Timestamp, Timestamp)>,
}

impl Freezes {
    /// The earliest time at which a request that is read now may have arrived.
    pub fn earliest_arrival(&mut self, now: Timestamp) -> Timestamp {
        if let Some(checked) = self.checked.replace(now).filter(|checked| now.ms_from(*checked) > FROZEN_AFTER_MS) {
            self.last = Some((checked, now));
        }
        self.last.filter(|(_, end)| now.ms_from(*end) < BACKLOG_READ_MS).map_or(now, |(start, _)| start)
    }
}

impl PhonePage {
    /// `None`: no command can be carried out through this node. A node of 0.9.0 takes none for the watches that a drain
    /// has moved there.
    pub(super) fn time(&self) -> Option<NodeTime> {
        let former_clock = *self.former_clock.lock();
        let serves = self.node.may_act() && !(former_clock.is_some() && self.node.is_draining());
        serves.then(|| NodeTime { clock: former_clock.unwrap_or(0), at: self.node.clock.now() })
    }

    /// Returns whether this node serves by the end of the wait. Only one of thousands of pages polls the lease.
    pub(super) async fn until_serving(&self, within: Duration) -> bool {
        let polling = async {
            let _turn = self.awaiting_lease.lock().await;
            while self.time().is_none() {
                sleep(LEASE_POLL).await;
            }
        };
        self.time().is_some() || timeout(within, polling).await.is_ok()
    }

    pub(super) async fn follow_freezes(&self) -> ! {
        loop {
            self.freezes.lock().earliest_arrival(self.node.clock.now());
            sleep(CHECK_EVERY).await;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_request_that_is_read_after_a_freeze_may_be_as_old_as_the_freeze() {
        let mut freezes = Freezes::default();
        for (now, earliest) in
            [(1_000, 1_000), (1_100, 1_100), (40_000, 1_100), (40_900, 1_100), (41_800, 1_100), (42_000, 42_000)]
        {
            assert_eq!(freezes.earliest_arrival(Timestamp(now)), Timestamp(earliest));
        }
    }
}
