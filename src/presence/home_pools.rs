//! The pool of each person. Several pools can have the same SIP domain: the first one is asked, and names the
//! person's home pool.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use lyncpin_proto::config::PresencePool;
use tokio::time::Instant;
use tracing::error;

use super::person::address_of;

/// While a person is moved, two pools can name each other. Then one of them is asked this often.
const MOVES_EVERY: Duration = Duration::from_secs(10);

#[derive(Default)]
pub struct HomePools {
    /// People who are not in the first pool of their domain, by address, with the time of their last move.
    found: BTreeMap<Arc<str>, (usize, Instant)>,
    /// People who are not registered in their new pool yet, and when they may be.
    moving: BTreeSet<(Instant, Arc<str>)>,
}

impl HomePools {
    pub fn pool_of(&self, address: &str, pools: &[PresencePool]) -> Option<usize> {
        let found = self.found.get(address).map(|(at, _)| *at);
        found.or_else(|| {
            let (_, domain) = address.split_once('@')?;
            pools.iter().position(|pool| pool.domain.as_str() == domain)
        })
    }

    /// The pool `from` has named the host of another one. False: no such pool is configured.
    pub fn moved(&mut self, sip: &str, from: usize, host: &str, pools: &[PresencePool]) -> bool {
        let to = pools.iter().position(|pool| pool.address.host.eq_ignore_ascii_case(host));
        let (Some(to), Some(address)) = (to.filter(|to| *to != from), address_of(sip)) else {
            error!(%sip, pool = host, "no presence for this person: their Lync pool is not configured");
            return false;
        };
        let now = Instant::now();
        let at = self.found.get(&address).map_or(now, |(_, last)| now.max(*last + MOVES_EVERY));
        self.found.insert(address.clone(), (to, at));
        self.moving.insert((at, address));
        true
    }

    /// The next person who can be registered in their new pool.
    pub fn next_moved(&mut self) -> Option<Arc<str>> {
        let is_due = self.moving.first().is_some_and(|(at, _)| *at <= Instant::now());
        if is_due { self.moving.pop_first().map(|(_, address)| address) } else { None }
    }

    /// The person is in no source any more.
    pub fn forget(&mut self, address: &str) {
        self.found.remove(address);
    }
}
