//! Limits the connections, in total and per address.

use std::collections::HashMap;
use std::net::IpAddr;
use std::sync::Arc;

use parking_lot::Mutex;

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
