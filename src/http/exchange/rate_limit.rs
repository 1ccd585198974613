//! Token-bucket rate limit per client address, or per another key.

use std::collections::HashMap;
use std::hash::Hash;
use std::net::IpAddr;
use std::time::{Duration, Instant};

use axum::http::{HeaderValue, StatusCode, header};
use axum::response::Response;
use parking_lot::Mutex;

use super::error_response;

/// Requests at once: several pages behind one address, each of which reads everything when it is opened.
const BURST: u32 = 400;
/// One request per interval: 100 a second, four times what a page needs when much changes.
const REFILL: Duration = Duration::from_millis(10);
/// If the table is full, the address with the fewest recent requests is removed.
const ADDRESSES_MAX: usize = 1_024;

/// The sender of a request to the admin API.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Sender {
    Address(IpAddr),
    /// By a hash of the account's name.
    Person(u64),
}

/// The time at which the bucket of an address is full again. Full buckets are not stored.
pub struct RateLimit<K = IpAddr>(Mutex<HashMap<K, Instant>>);

impl<K> Default for RateLimit<K> {
    fn default() -> Self {
        Self(Mutex::default())
    }
}

impl<K: Copy + Eq + Hash> RateLimit<K> {
    /// Counts one request. `Err`: the limit is reached for this time.
    pub(crate) fn check(&self, from: K, now: Instant) -> Result<(), Duration> {
        let mut full_at = self.0.lock();
        let next = full_at.get(&from).map_or(now, |at| now.max(*at)) + REFILL;
        let over = next.duration_since(now).saturating_sub(REFILL * BURST);
        if !over.is_zero() {
            return Err(over);
        }
        if full_at.len() >= ADDRESSES_MAX && !full_at.contains_key(&from) {
            full_at.retain(|_, at| *at > now);
            let fullest = full_at.iter().min_by_key(|(_, at)| **at).map(|(address, _)| *address);
            fullest.filter(|_| full_at.len() >= ADDRESSES_MAX).map(|address| full_at.remove(&address));
        }
        full_at.insert(from, next);
        Ok(())
    }
}

/// The answer to a client that has sent too many requests.
pub fn too_fast<K: Copy + Eq + Hash>(limit: &RateLimit<K>, from: K) -> Option<Response> {
    let wait = limit.check(from, Instant::now()).err()?;
    let mut refused = error_response(StatusCode::TOO_MANY_REQUESTS, "too many requests at once; ask more slowly");
    refused.headers_mut().insert(header::RETRY_AFTER, HeaderValue::from(wait.as_secs().max(1)));
    Some(refused)
}

#[cfg(test)]
mod tests {
    use super::*;

    const HERE: IpAddr = IpAddr::V4(std::net::Ipv4Addr::LOCALHOST);

    #[test]
    fn an_address_over_the_limit_waits_and_others_do_not() {
        let (rate_limit, now) = (<RateLimit>::default(), Instant::now());
        let let_in = (0..10 * BURST).filter(|_| rate_limit.check(HERE, now).is_ok()).count();
        assert_eq!(let_in, BURST as usize);
        assert_eq!(rate_limit.check(HERE, now), Err(REFILL), "what was refused is not counted");
        assert_eq!(rate_limit.check([10, 0, 0, 9].into(), now), Ok(()));
        assert_eq!(rate_limit.check(HERE, now + REFILL), Ok(()));
        assert_eq!(rate_limit.check(HERE, now + REFILL), Err(REFILL));
        let later = now + Duration::from_secs(3_600);
        let let_in = (0..10 * BURST).filter(|_| rate_limit.check(HERE, later).is_ok()).count();
        assert_eq!(let_in, BURST as usize, "a bucket is never more than full");
    }

    #[test]
    fn addresses_are_remembered_up_to_a_bound_and_the_busiest_longest() {
        let (rate_limit, now) = (RateLimit::default(), Instant::now());
        while rate_limit.check(HERE, now).is_ok() {}
        for n in 0..5_000_u32 {
            assert_eq!(rate_limit.check(std::net::Ipv4Addr::from(0x0a00_0000 + n).into(), now), Ok(()));
        }
        assert_eq!(rate_limit.0.lock().len(), ADDRESSES_MAX);
        assert!(rate_limit.check(HERE, now).is_err());
    }
}
