//! The people of a tenant, their presence sessions and Graph's quotas. Time is an argument, in milliseconds.

use std::collections::{BTreeMap, VecDeque};

use crate::random::Rng;

/// The requests that a tenant has received.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Counts {
    pub requests: u64,
    pub lookups: u64,
    pub sets: u64,
    pub clears: u64,
    /// Sessions that were neither renewed nor cleared in time.
    pub expired: u64,
    /// Requests beyond a quota.
    pub throttled: u64,
    /// Requests that Microsoft's documents do not allow.
    pub violations: u64,
}

#[derive(Clone, Copy, Debug)]
pub enum Service {
    Directory,
    Presence,
}

impl Service {
    /// Requests, and the time in which they are counted. These are the lowest published limits. The directory allows
    /// 3,500 units, and a query for users costs two.
    fn quota(self) -> (usize, u64) {
        match self {
            Self::Directory => (1_750, 10_000),
            Self::Presence => (1_500, 30_000),
        }
    }
}

/// How a request is treated.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Fate {
    Served,
    Slow {
        ms: u64,
    },
    Throttled {
        retry_after_ms: u64,
    },
    /// 503, before or after the request took effect.
    Unavailable {
        takes_effect: bool,
    },
}

#[derive(Debug)]
pub struct Person {
    pub name: String,
    pub sip: String,
    pub principal_name: String,
    pub mail: String,
}

/// A person is identified by the position in `people`.
#[derive(Default)]
pub struct Tenant {
    pub people: Vec<Person>,
    /// The names of the people whose presence the application may not change.
    pub forbidden: Vec<String>,
    /// `Some`: one request in twenty has a mishap.
    pub mishaps: Option<Rng>,
    pub counts: Counts,
    /// Whether each session is "In a call", and when it expires.
    sessions: BTreeMap<usize, (bool, u64)>,
    /// The recent requests of each [`Service`].
    arrivals: [VecDeque<u64>; 2],
}

impl Tenant {
    /// Counts a request against its quota. A throttled request counts, too.
    pub fn admit(&mut self, service: Service, now: u64) -> Fate {
        let ((requests_max, window_ms), arrivals) = (service.quota(), &mut self.arrivals[service as usize]);
        self.counts.requests += 1;
        arrivals.push_back(now);
        if arrivals.len() > requests_max && arrivals.pop_front().is_some_and(|oldest| oldest + window_ms > now) {
            self.counts.throttled += 1;
            return Fate::Throttled { retry_after_ms: arrivals[0] + window_ms - now };
        }
        let Some(rng) = &mut self.mishaps else { return Fate::Served };
        match rng.between(0, 399) {
            0 => Fate::Throttled { retry_after_ms: rng.between(100, 1_128) },
            1..=4 => Fate::Unavailable { takes_effect: rng.percent(50) },
            5..20 => Fate::Slow { ms: rng.between(100, 1_000) },
            _ => Fate::Served,
        }
    }

    pub fn set(&mut self, person: usize, is_in_call: bool, lasts_ms: u64, now: u64) {
        self.counts.sets += 1;
        let former = self.sessions.insert(person, (is_in_call, now + lasts_ms));
        self.counts.expired += u64::from(former.is_some_and(|(_, until)| until <= now));
    }

    /// Returns whether the session existed.
    pub fn clear(&mut self, person: usize, now: u64) -> bool {
        self.counts.clears += 1;
        let Some((_, until)) = self.sessions.remove(&person) else { return false };
        self.counts.expired += u64::from(until <= now);
        until > now
    }

    pub(crate) fn expire(&mut self, now: u64) {
        let before = self.sessions.len();
        self.sessions.retain(|_, (_, until)| *until > now);
        self.counts.expired += (before - self.sessions.len()) as u64;
    }

    pub fn in_call(&mut self, now: u64) -> Vec<usize> {
        self.expire(now);
        self.sessions.iter().filter(|(_, (is_in_call, _))| *is_in_call).map(|(person, _)| *person).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_quota_slides_and_counts_throttled_requests() {
        let mut tenant = Tenant::default();
        assert!((0..1_500).all(|at| tenant.admit(Service::Presence, at) == Fate::Served));
        assert_eq!(tenant.admit(Service::Directory, 2_000), Fate::Served);
        assert_eq!(tenant.admit(Service::Presence, 27_873), Fate::Throttled { retry_after_ms: 2_128 });
        assert_eq!(tenant.admit(Service::Presence, 30_000), Fate::Throttled { retry_after_ms: 2 });
        assert_eq!(tenant.admit(Service::Presence, 30_002), Fate::Served);
    }
}
