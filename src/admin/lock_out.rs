//! Locks out addresses after repeated wrong tokens or passwords.

use std::collections::HashMap;
use std::hash::Hash;
use std::net::IpAddr;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

/// Wrong guesses from one address until it is locked out.
pub const FAILURES_MAX: u32 = 10;
/// Counted from the last wrong guess.
const LOCKED_OUT: Duration = Duration::from_secs(60);
/// If the table is full, the oldest failure is removed.
const ADDRESSES_MAX: usize = 1_024;

/// Wrong guesses of each address, and the time of the last one. `K` may identify the client further.
pub struct LockOut<K = IpAddr>(Mutex<HashMap<K, (u32, Instant)>>);

impl<K> Default for LockOut<K> {
    fn default() -> Self {
        Self(Mutex::default())
    }
}

impl<K: Eq + Hash + Clone> LockOut<K> {
    pub fn is_on(&self, from: K, now: Instant) -> bool {
        let mut failures = self.failures();
        match failures.get(&from) {
            Some((_, since)) if now.duration_since(*since) >= LOCKED_OUT => {
                failures.remove(&from);
                false
            }
            Some((count, _)) => *count >= FAILURES_MAX,
            None => false,
        }
    }

    pub fn failed(&self, from: K, now: Instant) {
        let mut failures = self.failures();
        if failures.len() >= ADDRESSES_MAX && !failures.contains_key(&from) {
            let oldest = failures.iter().min_by_key(|(_, (_, since))| *since).map(|(address, _)| address.clone());
            oldest.map(|oldest| failures.remove(&oldest));
        }
        let entry = failures.entry(from).or_insert((0, now));
        *entry = (entry.0 + 1, now);
    }

    /// The last guess was right, or was not checked.
    pub fn take_back(&self, from: K) {
        if let Some((count, _)) = self.failures().get_mut(&from) {
            *count = count.saturating_sub(1);
        }
    }

    pub fn forget(&self, from: K) {
        self.failures().remove(&from);
    }

    fn failures(&self) -> MutexGuard<'_, HashMap<K, (u32, Instant)>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const HERE: IpAddr = IpAddr::V4(std::net::Ipv4Addr::LOCALHOST);
    const THERE: IpAddr = IpAddr::V4(std::net::Ipv4Addr::new(10, 0, 0, 9));

    #[test]
    fn an_address_with_wrong_guesses_is_locked_out_for_a_minute() {
        let (lock_out, now) = (LockOut::default(), Instant::now());
        for _ in 0..FAILURES_MAX {
            assert!(!lock_out.is_on(THERE, now));
            lock_out.failed(THERE, now);
        }
        assert!(lock_out.is_on(THERE, now) && !lock_out.is_on(HERE, now));
        assert!(!lock_out.is_on(THERE, now + LOCKED_OUT));
    }

    #[test]
    fn addresses_are_remembered_up_to_a_bound() {
        let (lock_out, now) = (LockOut::default(), Instant::now());
        for n in 0..5_000_u32 {
            let from = IpAddr::from(std::net::Ipv4Addr::from(0x0a00_0000 + n));
            lock_out.failed(from, now + Duration::from_millis(u64::from(n)));
        }
        assert_eq!(lock_out.failures().len(), ADDRESSES_MAX);
    }
}
