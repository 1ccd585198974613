//! Locks out clients after repeated wrong tokens or passwords.

use std::collections::HashMap;
use std::hash::Hash;
use std::net::IpAddr;
use std::time::{Duration, Instant};

use parking_lot::{Mutex, MutexGuard};

/// Wrong guesses from one client until it is locked out.
pub const FAILURES_MAX: u32 = 10;
/// Wrong guesses count for this long after the first one. A lock-out lasts as long.
const LOCKED_OUT: Duration = Duration::from_secs(60);
/// If the table is full, the client with the fewest failures is removed. So other guesses cannot end a lock-out.
const CLIENTS_MAX: usize = 1_024;

/// Wrong guesses of each address, and when they are forgotten. `K` may identify the client further.
pub struct LockOut<K = IpAddr, const MAX: u32 = FAILURES_MAX>(Mutex<HashMap<K, (u32, Instant)>>);

impl<K, const MAX: u32> Default for LockOut<K, MAX> {
    fn default() -> Self {
        Self(Mutex::default())
    }
}

impl<K: Eq + Hash + Copy, const MAX: u32> LockOut<K, MAX> {
    pub fn is_on(&self, from: K, now: Instant) -> bool {
        self.failures().get(&from).is_some_and(|(count, until)| *count >= MAX && now < *until)
    }

    /// Counts a guess as wrong. False: the client is locked out, and the guess must not be checked.
    pub fn count(&self, from: K, now: Instant) -> bool {
        let mut failures = self.failures();
        if failures.len() >= CLIENTS_MAX && !failures.contains_key(&from) {
            let least = failures.iter().min_by_key(|(_, (count, until))| (now < *until, *count, *until));
            least.map(|(client, _)| *client).map(|client| failures.remove(&client));
        }
        let (count, until) = failures.entry(from).or_insert((0, now));
        if *until <= now || *count == 0 {
            (*count, *until) = (0, now + LOCKED_OUT);
        }
        if *count >= MAX {
            return false;
        }
        *count += 1;
        if *count == MAX {
            *until = now + LOCKED_OUT;
        }
        true
    }

    /// The last guess was right, or was not checked.
    pub fn refund(&self, from: K) {
        if let Some((count, _)) = self.failures().get_mut(&from) {
            *count = count.saturating_sub(1);
        }
    }

    pub fn forget(&self, from: K) {
        self.failures().remove(&from);
    }

    fn failures(&self) -> MutexGuard<'_, HashMap<K, (u32, Instant)>> {
        self.0.lock()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const HERE: IpAddr = IpAddr::V4(std::net::Ipv4Addr::LOCALHOST);
    const THERE: IpAddr = IpAddr::V4(std::net::Ipv4Addr::new(10, 0, 0, 9));

    #[test]
    fn an_address_with_wrong_guesses_is_locked_out_for_a_minute() {
        let (lock_out, now) = (<LockOut>::default(), Instant::now());
        assert!(lock_out.count(THERE, now));
        let last = now + LOCKED_OUT / 2;
        assert!((1..FAILURES_MAX).all(|_| lock_out.count(THERE, last)));
        assert!(!lock_out.count(THERE, now + LOCKED_OUT) && !lock_out.is_on(HERE, last));
        assert!(!lock_out.is_on(THERE, last + LOCKED_OUT));
    }

    #[test]
    fn mistakes_of_a_whole_day_do_not_add_up() {
        let (lock_out, now) = (<LockOut>::default(), Instant::now());
        assert!((0..3_000).all(|n| lock_out.count(THERE, now + LOCKED_OUT / 2 * n)));
    }

    #[test]
    fn addresses_are_remembered_up_to_a_bound_and_a_lock_out_outlasts_a_flood() {
        let (lock_out, now) = (<LockOut>::default(), Instant::now());
        while lock_out.count(HERE, now) {}
        for n in 0..5_000_u32 {
            let from = IpAddr::from(std::net::Ipv4Addr::from(0x0a00_0000 + n));
            lock_out.count(from, now + Duration::from_millis(u64::from(n)));
        }
        assert_eq!(lock_out.failures().len(), CLIENTS_MAX);
        assert!(lock_out.is_on(HERE, now));
    }
}
