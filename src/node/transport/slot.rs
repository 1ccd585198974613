//! Limits the connections, in total and per address.

use std::collections::HashMap;
use std::io;
use std::net::IpAddr;
use std::os::fd::{AsFd, AsRawFd, OwnedFd};
use std::sync::Arc;
use std::time::{Duration, Instant};

use parking_lot::Mutex;
use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};

use super::Refused;

#[derive(Debug)]
pub(super) struct Slots {
    total_max: usize,
    per_peer_max: usize,
    taken: Mutex<Taken>,
}

#[derive(Debug, Default)]
struct Taken {
    total: usize,
    per_peer: HashMap<IpAddr, usize>,
}

/// One connection's place in the limits. Released when its stream is dropped.
#[derive(Debug)]
pub(super) struct Slot {
    slots: Arc<Slots>,
    address: IpAddr,
}

impl Slots {
    pub(super) fn new(total_max: usize, per_peer_max: usize) -> Arc<Self> {
        Arc::new(Self { total_max, per_peer_max, taken: Mutex::default() })
    }

    pub(super) fn take(self: &Arc<Self>, address: IpAddr) -> Result<Slot, Refused> {
        let address = address.to_canonical();
        let mut taken = self.taken.lock();
        if taken.total >= self.total_max {
            return Err(Refused::TooManyConnections);
        }
        if taken.per_peer.get(&address).is_some_and(|count| *count >= self.per_peer_max) || self.per_peer_max == 0 {
            return Err(Refused::TooManyConnectionsOfPeer);
        }
        taken.total += 1;
        *taken.per_peer.entry(address).or_default() += 1;
        Ok(Slot { slots: Arc::clone(self), address })
    }

    pub(super) fn taken(&self) -> usize {
        self.taken.lock().total
    }
}

impl Drop for Slot {
    fn drop(&mut self) {
        let mut taken = self.slots.taken.lock();
        taken.total -= 1;
        if let Some(count) = taken.per_peer.get_mut(&self.address) {
            *count -= 1;
            if *count == 0 {
                taken.per_peer.remove(&self.address);
            }
        }
    }
}

// Reserves file descriptors for CTI links, voters, the store and the admin API, in case SIP connections use
// all others.

/// Descriptors reserved for everything but SIP connections. If the limit is small, an eighth of it.
pub const RESERVE_MAX: u64 = 128;
const RESERVE_PART: u64 = 8;
/// After a connection was refused for lack of descriptors, the process counts as short of them for this long.
const SHORT_FOR: Duration = Duration::from_secs(3);

static TURNED_AWAY: Mutex<Option<Instant>> = Mutex::new(None);

/// Descriptors in use, and their limit.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct OpenFiles {
    pub open: u64,
    pub open_max: u64,
}

impl OpenFiles {
    /// The current numbers of this process.
    pub fn now() -> Self {
        let open_max = limit();
        // Err: no descriptor is left to read the folder.
        let open = std::fs::read_dir("/proc/self/fd").map_or(open_max, |files| files.count() as u64 - 1);
        Self { open, open_max }
    }
}

/// The current limit. An administrator may change it while the process runs.
fn limit() -> u64 {
    getrlimit(Resource::Nofile).current.unwrap_or(u64::MAX)
}

/// Raises the limit to the system's hard limit. Returns the limit now in force.
pub fn raise_limit() -> u64 {
    let maximum = getrlimit(Resource::Nofile).maximum;
    // Err: the limit stays as it was.
    let _ = setrlimit(Resource::Nofile, Rlimit { current: maximum, maximum });
    limit()
}

/// Whether a descriptor is one of the reserved ones. The kernel assigns the lowest free number, so a high
/// number means that all lower ones are in use.
pub(super) fn is_of_reserve(descriptor: &impl AsRawFd) -> bool {
    let limit = limit();
    let reserve = RESERVE_MAX.min(limit / RESERVE_PART);
    u64::try_from(descriptor.as_raw_fd()).is_ok_and(|number| number >= limit - reserve)
}

/// A connection was refused for lack of descriptors.
pub(super) fn turned_away() {
    *TURNED_AWAY.lock() = Some(Instant::now());
}

/// Occupies one descriptor by duplicating one that is always open.
pub(super) fn spare() -> io::Result<OwnedFd> {
    io::stderr().as_fd().try_clone_to_owned()
}

/// Whether the next SIP connection would be refused.
pub fn are_short() -> bool {
    let was_turned_away = *TURNED_AWAY.lock();
    was_turned_away.is_some_and(|at| at.elapsed() < SHORT_FOR) || spare().map_or(true, |spare| is_of_reserve(&spare))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_dropped_slot_is_freed_and_no_address_is_kept() {
        let slots = Slots::new(3, 2);
        let (a, b): (IpAddr, IpAddr) = ("192.0.2.1".parse().unwrap(), "192.0.2.2".parse().unwrap());
        let first = slots.take(a).unwrap();
        let second = slots.take("::ffff:192.0.2.1".parse().unwrap()).unwrap();
        assert_eq!(slots.take(a).unwrap_err(), Refused::TooManyConnectionsOfPeer);
        let third = slots.take(b).unwrap();
        assert_eq!(slots.take(b).unwrap_err(), Refused::TooManyConnections);
        drop(first);
        let fourth = slots.take(a).unwrap();
        drop((second, third, fourth));
        assert_eq!(slots.taken(), 0);
        assert!(slots.taken.lock().per_peer.is_empty());
    }
}
